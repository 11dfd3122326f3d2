"""Reports which PostgreSQL answers at each endpoint of this proxy."""

from glob import glob

from diagnosis import report_start_error
from discovery import find_service
from script import fact
from service import read_adoptions
from sql_status import report_endpoint
from system import find_listening_pid, is_ours

ENDPOINTS = {"write": 5432, "read": 5433, "pooler": 6432}
OWN_FRAGMENT = "/etc/haproxy/conf.d/30-postgresql.cfg"
# The last lines of HAProxy and PgBouncer only sum up their errors.
START_ERRORS = "ALERT.*(parsing|cannot bind)| ERROR "


def is_absent(name):
    """True if somebody else has set up this proxy without that endpoint. False if the endpoint is only stopped."""
    known = [one for one, port in ENDPOINTS.items() if port in read_adoptions() or find_listening_pid(port)]
    is_enabled = name == "pooler" and glob("/etc/systemd/system/*.wants/pgbouncer*.service")
    return "write" in known and name not in known and not is_enabled and not is_ours(OWN_FRAGMENT)


def report():
    for name, port in ENDPOINTS.items():
        if find_listening_pid(port):
            report_endpoint(name, port)
        elif is_absent(name):
            fact(name, "absent")
        else:
            fact(name, "stopped")
            unit = "pgbouncer.service" if name == "pooler" else "haproxy.service"
            report_start_error(name, find_service(port, unit), START_ERRORS)

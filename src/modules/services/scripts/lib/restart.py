"""Restarts a service. If the service is a node of a cluster, that module's own code says what to look out for."""

# needs: mariadb/node.py postgresql/raft.py

import re
from contextlib import redirect_stdout, suppress

from discovery import make_service
from listing import list_services, require_named
from node import make_node
from raft import stop_patroni
from script import applying, change, check, fact, refuse, wait_for
from service import read_adoptions
from system import listens, run, show_unit

# Most services that can't start crash within this time.
WATCH_SECONDS = 3
GALERA_PORT, REDIS_PORT, PATRONI_PORT, RAFT_PORT = 4567, 6379, 8008, 7000
# Whether one of these nodes may start depends on its cluster. A stopped node has no open port that shows what it is.
GUARDED_UNITS = {5672: "rabbitmq-server.service", REDIS_PORT: "redis-server.service", 26379: "redis-sentinel.service"}


def is_mariadb(service):
    config = service.details.get("Config", {})
    unit = run("systemctl", "cat", "--", service.boot_unit)
    text = f"{unit} {config.get('Image')} {config.get('Env')} {service.command_line}"
    return bool(re.search(r"(?i)galera|wsrep|mariadb[d:_]|mysqld[^_-]", text))


def require_start(service):
    """Refuses a service that would come up without its data, or outside its cluster."""
    service.require_startable()
    if is_mariadb(service):
        make_node(service).require_rejoin()


def stop_if_raft_node(service, ports):
    if {PATRONI_PORT, RAFT_PORT} <= set(ports):
        stop_patroni(service.identity, RAFT_PORT)


def report_starting_node(service):
    """Reports the port of a node that is about to start, so that the worker can ask the node's cluster."""
    adopted = [port for port, (_, name) in read_adoptions().items() if name == service.name]
    ports = [port for port, unit in GUARDED_UNITS.items() if unit == service.name or port in adopted]
    for port in [GALERA_PORT] if is_mariadb(service) else ports[:1]:
        # Redis is reported even if its port is open. A hung Redis still listens, but its data may be stale.
        if port == REDIS_PORT or not listens(port):
            fact("starts", port)


def is_oneshot(service):
    return show_unit(service.boot_unit, "Type")["Type"] == "oneshot"


def stays_up(service):
    # The container of a unit only gets its process some time after the unit has started.
    supervised = make_service(service.runtime, service.name)
    pid = supervised.find_pid()
    return not wait_for(lambda: not supervised.is_up() or supervised.find_pid() != pid, WATCH_SECONDS)


def try_restart(service, ports):
    # If `stop` fails, it prints an error and exits. We suppress both, so that this function returns False instead.
    with suppress(SystemExit), redirect_stdout(None):
        stop_if_raft_node(service, ports)
        # A Galera node that waits for its cluster ignores SIGTERM, and has nothing to save yet.
        if service.name == "mariadb.service" and show_unit(service.name, "SubState")["SubState"] == "start":
            service.stop(0)
        return service.try_restart() and (is_oneshot(service) or stays_up(service))
    return False


def restart(name):
    """Restarts the service with this name, or starts it if it is stopped, and reports whether it stays up."""
    service = require_named(name)
    service.require_stoppable()
    require_start(service)
    listed = next((one for one in list_services() if one.name == service.name), None)
    # Such units set up the network or the firewall, or stop other services with them.
    if not listed and (is_oneshot(service) or not service.is_enabled):
        refuse(f"{service.name} is not an enabled daemon.", "If you need to restart it, use systemctl on the host.")
    # A unit that uses `docker run -d` has no ports, so the plan couldn't tell whether it stops a node of a cluster.
    if service.is_detached:
        refuse(
            f"{service.name} starts a container that it doesn't supervise.",
            "Restart the container by its own name. If it no longer exists, start the unit on the host.",
        )
    ports, is_down = listed.ports if listed else [], service.is_down()
    if listed and not is_down:
        fact("interrupts", ",".join(map(str, ports)) or "-")
    if not applying():
        report_starting_node(service)
    change("service", service.name, "start" if is_down else "restart")
    if not applying():
        return
    # A service that is still broken is a result. A failure would pause the run, which keeps its locks.
    if try_restart(service, ports):
        check("started", "pass", "yes", f"{service.name} has started")
    else:
        check("started", "fail", "no", f"{service.name} did not stay up. See its log for the cause")

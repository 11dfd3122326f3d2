"""Questions to the HTTP APIs of Patroni and etcd."""

import json
import sys

from json_values import look_up
from script import call_within
from web import request

REQUEST_SECONDS = 3


def fetch(address, port, path, body=None):
    """Returns the status and the text of a GET, or of a POST with this body. Raises OSError without an answer."""
    method = "GET" if body is None else "POST"
    status, answer = call_within(REQUEST_SECONDS, lambda: request(address, port, method, path, body=body))
    return status, answer.decode(errors="replace").rstrip("\n")


def answers_ok(address, port, path):
    try:
        return fetch(address, port, path)[0] == 200
    except (OSError, ValueError):
        return False


def read_quota(address, port):
    """The most bytes that this etcd's database may have, or None. Before 3.6, only its metrics have that."""
    try:
        _, _, rest = fetch(address, port, "/metrics")[1].partition("\netcd_server_quota_backend_bytes ")
        return int(float(rest.partition("\n")[0]))
    except (OSError, ValueError, OverflowError):
        return None


def print_primaries(port, *addresses):
    """Prints those of the addresses where Patroni runs as primary and holds the lock, on one line."""
    print(*(address for address in addresses if answers_ok(address, port, "/primary")))


def is_healthy(address, port):
    """Exits with 0 if the node is the primary, or a replica that accepts reads."""
    sys.exit(not any(answers_ok(address, port, path) for path in ("/primary", "/replica")))


def print_field(address, port, path, *keys):
    """Prints a value of the JSON at this path, see look_up. Exits with 1 without an answer."""
    try:
        _, text = fetch(address, port, path)
    except (OSError, ValueError):
        sys.exit(1)
    print(look_up(text, *keys))


def has_role(address, port, name, role):
    """Exits with 0 if Patroni lists exactly one primary, and the member of this name as `primary` or `replica`."""
    try:
        _, text = fetch(address, port, "/cluster")
        roles = {member["name"]: member["role"] for member in json.loads(text)["members"]}
    except (OSError, ValueError, LookupError, TypeError):
        sys.exit(1)
    leaders = [member for member in roles if roles[member] == "leader"]
    sys.exit(not (name in roles and len(leaders) == 1 and (name in leaders) == (role == "primary")))

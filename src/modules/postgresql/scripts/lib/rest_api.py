"""Sends requests to the HTTP APIs of Patroni and etcd.

Source: https://patroni.readthedocs.io/en/latest/rest_api.html
"""

import json
import sys

from json_values import look_up
from script import INPUTS, call_within, refuse
from system import read_port_state
from web import request

PATRONI_PORT = 8008
REQUEST_SECONDS = 3
# Patroni only replies to a switchover or failover once the new primary runs.
PROMOTION_SECONDS = 60


def fetch(address, port, path, body=None, seconds=REQUEST_SECONDS, login=None):
    """Returns the status and the text of a GET, or of a POST with this body. Raises OSError without an answer."""
    method = "GET" if body is None else "POST"
    status, answer = call_within(
        seconds, lambda: request(address, port, method, path, seconds=seconds, body=body, login=login)
    )
    return status, answer.decode(errors="replace").rstrip("\n")


def ask_patroni(address, path, body=None, seconds=REQUEST_SECONDS, login=None):
    """Like `fetch`, but the status is 0 without an answer."""
    try:
        return fetch(address, PATRONI_PORT, path, body, seconds, login)
    except (OSError, ValueError):
        return 0, "no reply"


def request_promotion(path, login, **names):
    """Sends `/switchover` or `/failover` to this host's Patroni. Returns what `ask_patroni` returns."""
    return ask_patroni(INPUTS["address"], path, json.dumps(names), PROMOTION_SECONDS, login)


def read_name(address):
    """Returns a node's name in Patroni, or an empty text. In an adopted cluster, the name may not be the host's."""
    return look_up(ask_patroni(address, "/patroni")[1], "patroni", "name")


def is_primary(address):
    """True if the node runs as the primary and holds Patroni's lock, which only one node can do."""
    return ask_patroni(address, "/primary")[0] == 200


def list_others():
    return [address for address in INPUTS["nodes"].split() if address != INPUTS["address"]]


def find_primary():
    """Returns the address of the primary, or None."""
    return next(filter(is_primary, INPUTS["nodes"].split()), None)


def has_majority():
    """True if enough nodes respond to elect a primary."""
    nodes = INPUTS["nodes"].split()
    return 2 * sum(ask_patroni(address, "/liveness")[0] != 0 for address in nodes) > len(nodes)


def are_all_paused():
    return all(look_up(ask_patroni(address, "/patroni")[1], "pause") == "true" for address in INPUTS["nodes"].split())


def has_other_left_raft(port):
    """True if another node answers, but nothing listens on that node's RAFT port."""
    running = [address for address in list_others() if look_up(ask_patroni(address, "/patroni")[1], "state")]
    return any(read_port_state(address, port) == "closed" for address in running)


def find_other_primary():
    """Returns the address of another node that is the primary, or None."""
    return next(filter(is_primary, list_others()), None)


def require_no_other_primary():
    """Refuses if another node is a primary, too. Only call this function on a primary."""
    if other := find_other_primary():
        refuse(
            f"There are two primaries: {INPUTS['address']} and {other}.",
            "Decide which primary has the data to keep. See status postgresql.",
        )


def read_quota(address, port):
    """Returns the most bytes that etcd's database may have, or None. Before etcd 3.6, only the metrics show that."""
    try:
        _, _, rest = fetch(address, port, "/metrics")[1].partition("\netcd_server_quota_backend_bytes ")
        return int(float(rest.partition("\n")[0]))
    except (OSError, ValueError, OverflowError):
        return None


def any_answers_ok(paths, *addresses):
    """Exits with 0 if one of the nodes replies with the status 200 for one of the paths, which are joined by spaces."""
    sys.exit(not any(ask_patroni(address, path)[0] == 200 for address in addresses for path in paths.split()))


def print_field(address, path, *keys):
    """Prints a value of the JSON at this path, as `look_up` returns it. Exits with 1 without an answer."""
    status, text = ask_patroni(address, path)
    if not status:
        sys.exit(1)
    print(look_up(text, *keys))


def has_role(address, name, role):
    """Exits with 0 if Patroni lists exactly one primary, and the member of this name as `primary` or `replica`."""
    try:
        roles = {
            member["name"]: member["role"] for member in json.loads(ask_patroni(address, "/cluster")[1])["members"]
        }
    except (ValueError, LookupError, TypeError):
        sys.exit(1)
    leaders = [member for member in roles if roles[member] == "leader"]
    sys.exit(not (name in roles and len(leaders) == 1 and (name in leaders) == (role == "primary")))

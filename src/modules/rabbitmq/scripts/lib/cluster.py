"""Asks RabbitMQ's management API, and reads its lists of nodes and queues."""

import json
import re
from functools import partial
from typing import NamedTuple

import web
from script import INPUTS, SECRETS, call_within, parse_pairs

AMQP_PORT, API_PORT, CLUSTER_PORT = 5672, 15672, 25672
REQUEST_SECONDS = 3
QUEUES_PATH = "/queues?disable_stats=true&columns=vhost,name,type,leader,members,online,node,exclusive,auto_delete"
# By HTTP status. A failed health check answers 503.
STATES = {200: "answers", 503: "answers", 401: "wrong-password"}


class Reply(NamedTuple):
    # `answers`, `stopped`, `silent`, `wrong-password` or `refuses`.
    state: str
    code: int = 0
    body: str = ""


def ask_api(path, address=None):
    """Returns the reply of the node at that address. The default is this host's node."""
    login = INPUTS["monitor"], SECRETS["MONITOR_PASSWORD"]
    send = partial(web.request, address or INPUTS["address"], API_PORT, "GET", f"/api{path}", login=login)
    try:
        code, body = call_within(REQUEST_SECONDS, send)
    except ConnectionRefusedError:
        return Reply("stopped")
    except OSError:
        return Reply("silent")
    return Reply(STATES.get(code, "refuses"), code, body.decode(errors="replace"))


def get_nodes():
    """Returns the address of each of our nodes by the name of its host."""
    return parse_pairs(INPUTS["nodes"].split())


def require_list(value):
    """An error is a JSON object, which must not pass for an empty list."""
    if not isinstance(value, list):
        raise TypeError("RabbitMQ's answer is not a list")
    return value


def parse_list(text):
    return require_list(json.loads(text))


def parse_host(node):
    """Returns queue-01 for rabbit@queue-01.example, and `none` without a node."""
    match = re.search(r"@([^.\s]+)", node or "")
    return match[1] if match else "none"


def list_quorum_queues(queues):
    """Sorted, and without those of our own tests and write probes."""
    quorum = (queue for queue in queues if queue.get("type") == "quorum")
    lasting = (queue for queue in quorum if not queue["name"].startswith("keybuzz-probe-"))
    return sorted(lasting, key=lambda queue: (queue["vhost"], queue["name"]))


def list_classic_queues(queues):
    """Those that outlive their clients."""
    classic = (queue for queue in queues if queue.get("type") == "classic")
    return [queue for queue in classic if not queue.get("exclusive") and not queue.get("auto_delete")]


def read_view(address=None):
    """Returns whether each host's node is running, as the node at that address sees it. Returns None without a list."""
    reply = ask_api("/nodes?columns=name,running", address)
    if reply.code != 200:
        return None
    return {parse_host(node["name"]): node.get("running") is True for node in parse_list(reply.body)}

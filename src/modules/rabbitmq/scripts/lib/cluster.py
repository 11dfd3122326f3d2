"""Reads the lists of nodes and queues of the management API. For shell, the list is on stdin."""

import json
import re
import sys

from script import parse_pairs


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


def print_nodes():
    """Prints each node's name without `rabbit@`, one per line."""
    for node in parse_list(sys.stdin.read()):
        print(node["name"].partition("@")[2])


def print_running():
    """Prints the host of each running node, one per line."""
    for node in parse_list(sys.stdin.read()):
        if node.get("running") is True:
            print(parse_host(node["name"]))


def print_leaders():
    """Prints the host that leads each quorum queue, one per line."""
    for queue in list_quorum_queues(parse_list(sys.stdin.read())):
        print(parse_host(queue.get("leader")))


def print_classic_hosts():
    """Prints the host of each classic queue, one per line."""
    for queue in list_classic_queues(parse_list(sys.stdin.read())):
        print(parse_host(queue.get("node")))


def print_unreachable(port, *members):
    """Prints on one line the names of the members (`name=address`) that accept no connection on this port."""
    import socket

    def accepts(address):
        with socket.socket() as connection:
            connection.settimeout(2)
            return connection.connect_ex((address, int(port))) == 0

    print(*(name for name, address in parse_pairs(members).items() if not accepts(address)))

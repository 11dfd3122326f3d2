"""Prints RAFT as seen by one node: the leader, then the partners.

Argument: the node's `address:port`; stdin: the password. Runs alone in Patroni's interpreter, which has PySyncObj.
"""

import sys

from pysyncobj.utility import TcpUtility

PARTNER_PREFIX = "partner_node_status_server_"
CONNECTED = 2


def describe_partner(key, state):
    address, _, _ = key[len(PARTNER_PREFIX) :].rpartition(":")
    return f"address={address},connected={'yes' if state == CONNECTED else 'no'}"


def main(node):
    password = sys.stdin.readline().rstrip("\n")
    status = TcpUtility(password=password or None, timeout=2).executeCommand(node, ["status"])
    partners = [describe_partner(key, state) for key, state in status.items() if key.startswith(PARTNER_PREFIX)]
    print(status["leader"], *partners)


main(*sys.argv[1:])

"""Prints Patroni's configuration file as one line of JSON.

This program runs alone in Patroni's own interpreter, because only that interpreter has PyYAML and PySyncObj.
Arguments: the path of the file, and optionally this node's address. With an address, a node that uses RAFT prints its
view of RAFT as a second line.
"""

import json
import sys

import yaml


def main(path, address=None):
    with open(path) as file:
        config = yaml.safe_load(file)
    print(json.dumps(config, default=str), flush=True)
    if address and (raft := config.get("raft")):
        from pysyncobj.utility import TcpUtility

        utility = TcpUtility(password=raft.get("password") or None, timeout=2)
        port = raft["self_addr"].rpartition(":")[2]
        print(json.dumps(utility.executeCommand(f"{address}:{port}", ["status"]), default=str))


main(*sys.argv[1:])

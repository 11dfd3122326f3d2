"""Tells whether MinIO has kept its connections to the other nodes. heal.sh says why that matters.

`own` is this node's address, and `members` are the addresses of all nodes.
"""

import re
import sys

from discovery import find_listener
from system import find_listening_pid, read_text, run


def find_sockets(port, own, *members):
    """Returns `<address> <inode>` for each connection with another node, and `self <inode>` where MinIO listens."""
    pid = find_listening_pid(port)
    enter, owner = [], f"pid={pid},"
    # Behind a published port, the connections are in the container's own network.
    if read_text(f"/proc/{pid}/comm") == "docker-proxy\n" and (service := find_listener(port)):
        enter, owner = ["nsenter", "--net", "--target", str(service.find_pid())], ""
    output = run(*enter, "ss", "-Htanpe", f"( sport = :{port} or dport = :{port} )") or ""
    sockets = re.findall(rf"(?m)^(\S+) +\S+ +\S+ +\S+ +(?:\[::ffff:)?(\S+?)\]?:[\d*]+ .*{owner}.* ino:(\d+)", output)
    return [
        f"{'self' if state == 'LISTEN' else peer} {inode}"
        for state, peer, inode in sockets
        if state == "LISTEN" or (state == "ESTAB" and peer != own and peer in members)
    ]


def are_unbroken(record, own, *members):
    """True if at least one recorded socket for each node is still open.

    The file `record` lists the earlier sockets, and stdin lists the current sockets.
    """
    kept = set(read_text(record).splitlines()) & set(sys.stdin.read().splitlines())
    return {"self" if member == own else member for member in members} <= {line.split()[0] for line in kept}

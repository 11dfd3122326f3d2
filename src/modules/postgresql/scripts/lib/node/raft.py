"""Stops a Patroni that will be started again right away. Decision 0073 says why the stop has to wait."""

import re

from discovery import recall_service
from json_values import look_up
from rest_api import ask_patroni
from script import wait_for
from system import run

# This is three times Patroni's default loop_wait.
HEARTBEAT_SECONDS = 30


def find_peer(port):
    """Returns the address of another node that this node is connected to on RAFT's port, or None."""
    output = run("ss", "-Htn", "state", "established", f"( sport = :{port} or dport = :{port} )") or ""
    return next((peer for own, peer in re.findall(r"(\S+):\d+ +(\S+):\d+", output) if own != peer), None)


def read_heartbeat(address):
    """Returns when that node last began its loop, in which it writes to RAFT. The text is empty without an answer."""
    return look_up(ask_patroni(address, "/patroni")[1], "dcs_last_seen")


def stop_patroni(identity, raft_port):
    """Stops Patroni. With RAFT, it then waits until another node has written to the RAFT log.

    This node's log is then behind, so this node can't win a RAFT election when it returns.
    """
    service, peer = recall_service(identity), find_peer(raft_port)
    service.require_startable()
    service.stop()
    if peer and (heartbeat := read_heartbeat(peer)):
        # We go on after the timeout, because a cluster that has stalled needs this node back all the more.
        wait_for(lambda: read_heartbeat(peer) not in ("", heartbeat), HEARTBEAT_SECONDS)

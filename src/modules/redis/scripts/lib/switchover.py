"""Moves the primary to a replica without losing a write. `own` is this node, and `name` the master name."""

import signal
import sys
from contextlib import suppress

from resp import ERRORS, REDIS_PORT, SENTINEL_PORT, Connection, ReplyError, ask_redis, first, list_pairs, parse_info
from script import fact, fail, uptime, wait_for
from sentinels import find_majority, is_primary

SWITCH_SECONDS = 20
SEE_STATUS = "See status redis."


def connect(program, address, port, secret):
    try:
        return Connection(address, port, secret, seconds=1)
    except ERRORS:
        fail(f"{program} is not responding.", SEE_STATUS)


def require_ok(connection, words, reason, fix):
    """Sends a command, and fails unless the reply is OK."""
    try:
        reply = first(connection.ask(*words))
    except ReplyError as error:
        reply = error
    if reply != "OK":
        fail(f"{reason}: {reply}", fix)


def try_command(address, *words, seconds=1):
    with suppress(*ERRORS):
        ask_redis(address, *words, seconds=seconds)


def choose_pause(sentinel, name):
    """In seconds. It should outlast the promotion, but after down-after the Sentinels may consider the primary down."""
    settings = dict(list_pairs(sentinel.ask("SENTINEL", "MASTER", name)))
    return 0.9 * int(settings.get("down-after-milliseconds", 2000)) / 1000


def read_offset(connection, field):
    return int(parse_info(connection.ask("INFO", "replication")).get(field, -1))


def are_in_sync(primary, replicas):
    wanted = read_offset(primary, "master_repl_offset")
    return wanted >= 0 and all(read_offset(replica, "slave_repl_offset") >= wanted for replica in replicas)


def request_failover(own, name, primary, others):
    """Pauses writes, and asks Sentinel for a failover once the replicas have them all. Returns when the pause began."""
    sentinel = connect("Sentinel on this host", own, SENTINEL_PORT, "SENTINEL_PASSWORD")
    replicas = [connect(f"Redis at {address}", address, REDIS_PORT, "REDIS_PASSWORD") for address in others]
    pause = choose_pause(sentinel, name)
    start = uptime()
    require_ok(
        primary,
        ["CLIENT", "PAUSE", int(pause * 1000), "WRITE"],
        "Redis could not pause writes",
        "Check its version: CLIENT PAUSE ... WRITE needs 6.2 or newer.",
    )
    try:
        if not wait_for(lambda: are_in_sync(primary, replicas), start + pause / 3 - uptime(), 0.01):
            fail("The replicas did not catch up, so there was no failover.", "See replication-lag in status redis.")
        require_ok(
            sentinel,
            ["SENTINEL", "FAILOVER", name],
            "Sentinel rejected the failover",
            "Wait until the last failover is over, then try again.",
        )
    except BaseException:
        # Only up to here. Later, writes that this node accepts would be lost, so a failure lets the pause expire.
        try_command(own, "CLIENT", "UNPAUSE")
        raise
    return start


def follow(own, primary, new):
    """Makes the old primary a replica while its writes are still paused, so that there are never two primaries.

    Sentinel would do that 10 s later. Since it no longer has to, the rest of its work is ours, too: closing the
    clients' connections, so that they look for the new primary, and saving the role.
    """
    require_ok(
        primary,
        ["REPLICAOF", new, REDIS_PORT],
        f"The old primary does not follow {new}",
        "Wait: Sentinel corrects it after about 10 s.",
    )
    for kind in ("normal", "pubsub"):
        try_command(own, "CLIENT", "KILL", "TYPE", kind)
    try_command(own, "CLIENT", "UNPAUSE")
    # This fails without a file that Redis can write, which the check keeps-state shows.
    try_command(own, "CONFIG", "REWRITE", seconds=5)


def switch(own, name, members):
    others = [member for member in members if member != own]
    primary = connect("Redis on this host", own, REDIS_PORT, "REDIS_PASSWORD")
    deadline = request_failover(own, name, primary, others) + SWITCH_SECONDS
    # Sentinel makes the new primary close its connections, so each question opens a new one.
    new = wait_for(lambda: next(filter(is_primary, others), None), deadline - uptime(), 0.01)
    if not new:
        fail(
            f"No replica was promoted within {SWITCH_SECONDS} s, but Sentinel may still do it.",
            "See status redis, then try again.",
        )
    follow(own, primary, new)
    fact("new-primary", new)
    if not wait_for(lambda: find_majority(name, members) == new, deadline - uptime(), 0.1):
        fail(f"{new} is the primary, but the Sentinels do not agree after {SWITCH_SECONDS} s.", SEE_STATUS)


def run(own, name, members):
    # So that a cancelled run ends the pause.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        switch(own, name, members)
    except (*ERRORS, ValueError) as error:
        fail(f"Redis or Sentinel gave no valid reply during the failover: {error}", SEE_STATUS)

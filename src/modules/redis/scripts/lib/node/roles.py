"""Starts this host's Redis, and gives it its role.

`own` is this node's address, and `members` are the addresses of all nodes.
"""

import os
from contextlib import suppress

from resp import ERRORS, QUESTION_SECONDS, REDIS_PORT, ask_redis, parse_info
from script import refuse, wait_for
from sentinels import find_majority, find_master_name, follows, is_primary
from settings import find_redis
from start_guard import PERMIT

# How long Redis may take for a role, in addition to the time that it spends on loading its data.
ROLE_SECONDS = 30
# How long a replica may wait for its copy to begin. The primary first has to finish any snapshot that it is writing.
COPY_SECONDS = 600
BUSY_FIELDS = ("loading", "master_sync_in_progress", "aof_rewrite_in_progress")


def ask_sentinels(members):
    """Returns the primary according to most Sentinels, or None."""
    return find_majority(find_master_name(members), members, QUESTION_SECONDS)


def require_primary(primary, *members):
    """Checks that the worker's choice still holds: `primary` has that role, and the Sentinels name no other node."""
    if ask_sentinels(members) not in (None, primary) or not is_primary(primary, QUESTION_SECONDS):
        refuse(f"{primary} is no longer the primary of Redis.", "Resume the run to get a new plan.")


def require_new_cluster(*members):
    """Checks that the worker's choice of a new cluster still holds: no Sentinel knows a primary."""
    if ask_sentinels(members) is not None:
        refuse("This node is no longer the primary of Redis.", "Resume the run to get a new plan.")


def read_info(address):
    """Returns the fields of INFO. The result is empty if Redis doesn't respond."""
    try:
        return parse_info(ask_redis(address, "INFO"))
    except ERRORS:
        return {}


def wait_while_busy(own, is_done, seconds=ROLE_SECONDS):
    """Like wait_for, but the time starts again for as long as Redis reports that it is loading or copying its data.

    A Redis that crashes on a damaged file loads it again and again. So only the first process that we see gets more
    time.
    """
    first_run_id = None
    while not wait_for(is_done, seconds):
        info = read_info(own)
        first_run_id = first_run_id or info.get("run_id")
        if info.get("run_id") != first_run_id or all(info.get(field) != "1" for field in BUSY_FIELDS):
            return wait_for(is_done, QUESTION_SECONDS)
    return True


def set_role(own, primary):
    """Makes this node the primary, or a replica of `primary`. Returns False if Redis doesn't accept that yet."""
    if follows(own, primary) if own != primary else is_primary(own):
        return read_info(own).get("loading") == "0"
    try:
        ask_redis(own, "REPLICAOF", *(("NO", "ONE") if own == primary else (primary, REDIS_PORT)))
    except ERRORS:
        return False
    # Like Sentinel, we also save the role, and make the clients look for the primary again. Saving fails if Redis has
    # no file that it can write, which the check keeps-state reports.
    for command in ("CONFIG REWRITE", "CLIENT KILL TYPE normal", "CLIENT KILL TYPE pubsub"):
        with suppress(*ERRORS):
            ask_redis(own, *command.split())
    return True


def start_with_role(service, own, primary):
    """Starts Redis although its start guard may object, and gives it a role. Returns False if either step fails."""
    with open(PERMIT, "w"):
        pass
    try:
        has_started = service.try_start()
    finally:
        with suppress(FileNotFoundError):
            os.unlink(PERMIT)
    return has_started and wait_while_busy(own, lambda: set_role(own, primary))


def wait_for_copy(own):
    """Waits until this replica has the primary's data, and has written it to its append-only file."""

    def has_copy():
        info = read_info(own)
        is_written = info.get("aof_rewrite_in_progress") == info.get("aof_rewrite_scheduled") == "0"
        return info.get("master_link_status") == "up" and is_written

    return wait_while_busy(own, has_copy, COPY_SECONDS)


def join_restored(own, primary):
    """Gives a node that has just started with restored data its role. A replica then waits for its copy."""
    if not wait_while_busy(own, lambda: set_role(own, primary), 2 * ROLE_SECONDS):
        find_redis().fail("load the restored data")
    if own != primary and not wait_for_copy(own):
        find_redis().fail("copy the data from the primary")

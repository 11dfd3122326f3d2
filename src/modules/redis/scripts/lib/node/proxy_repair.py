"""The parts of repair-proxy.sh that deal with the nodes and with other services."""

import re
from contextlib import suppress

from container import inspect_all
from discovery import find_container
from proxy import Entry
from resp import REDIS_PORT
from roles import read_info
from script import applying, change, refuse
from survey import check_password
from volumes import contains


def describe_entry(*members):
    """Returns the verdict and the PID of HAProxy's master, then the file with the backend, then all files. Or None."""
    with suppress(OSError, LookupError):
        entry = Entry(members)
        return [f"{entry.judge()} {entry.main_pid}", entry.file, *entry.files]


def serves_writes(address):
    """Asks what our health check in HAProxy asks."""
    info = read_info(address)
    return info.get("role") == "master" and info.get("connected_slaves", "0") != "0"


def require_writable_primary(*members):
    for address in filter(serves_writes, members):
        if ("redis.password", "yes") in check_password("redis", address, REDIS_PORT):
            return
    refuse(
        "HAProxy would reject all clients: no Redis primary both has a replica and accepts our password.",
        "See status redis.",
    )


def stop_watchers(path):
    """Stops the containers that replace HAProxy's file after each failover.

    We recognize them by a name such as redis-watcher, because a backup container may mount the same directory.
    """
    names = [one["Name"] for one in inspect_all() or [] if re.search("(redis|sentinel).*watcher", one["Name"])]
    for watcher in filter(None, (find_container(name.removeprefix("/")) for name in names)):
        is_off = watcher.is_down() and watcher.details["HostConfig"]["RestartPolicy"]["Name"] == "no"
        if is_off or not any(contains(source, path) for source in watcher.mounted_paths):
            continue
        watcher.require_stoppable()
        change("service", watcher.name, "stopped and disabled, as it would rewrite the file")
        if applying():
            if not watcher.try_disable():
                watcher.fail("get disabled")
            # The watcher is a shell script, which ignores its stop signal.
            watcher.stop(is_patient=False)

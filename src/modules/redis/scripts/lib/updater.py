"""Tells HAProxy which Redis the Sentinels consider the primary. Arguments: the settings file and the result file.

A replica that follows the primary stays ready: HAProxy's own check keeps it out, and lets it in as soon as it is
promoted. A server that doesn't follow (stopped, silent, or with the role master) is drained and its sessions are ended,
so that it gets no traffic when it returns, whatever role it reports. Without a majority, or when the primary doesn't
confirm its role, all are ready, and only the check decides.

It starts every 2 s, so it imports little.
"""

import os
import sys
from _socket import AF_UNIX, SHUT_WR, socket

from script import uptime
from sentinels import find_majority, follows, is_primary, is_promoted, load_cluster, read_pairs

HAPROXY_SOCKET = "/run/haproxy-master.sock"
# Bits of srv_admin_state.
MAINTENANCE = 1
DRAINED = 8


class UnknownError(Exception):
    """Says why HAProxy may not be routing to the primary."""


def find_primary(name, addresses):
    candidate = find_majority(name, addresses)
    if not candidate:
        raise UnknownError("no majority of the Sentinels agrees on a primary")
    if candidate not in addresses:
        raise UnknownError(f"the primary {candidate} is not in the inventory")
    if not is_primary(candidate):
        raise UnknownError(f"{candidate} does not confirm that it is the primary")
    return candidate


def list_to_drain(name, members, primary):
    """Spares a replica that was just promoted: it would get no writes until our next start."""
    return [
        member
        for member, address in members.items()
        if address != primary and not follows(address, primary) and not is_promoted(address, name, members.values())
    ]


def ask_haproxy(command):
    """Asks the process that takes new sessions; changes nothing on disk."""
    connection = socket(AF_UNIX)
    try:
        connection.settimeout(2)
        connection.connect(HAPROXY_SOCKET)
        connection.sendall(f"@1 {command}\n".encode())
        connection.shutdown(SHUT_WR)
        reply = b""
        while data := connection.recv(65536):
            reply += data
        return reply.decode(errors="replace")
    except (FileNotFoundError, ConnectionRefusedError) as error:
        raise UnknownError("HAProxy has not opened its socket") from error
    except OSError as error:
        raise UnknownError("HAProxy is not responding on its socket") from error
    finally:
        connection.close()


def read_states(backend):
    """The srv_admin_state of each server, by name."""
    rows = map(str.split, ask_haproxy(f"show servers state {backend}").splitlines())
    return {row[3]: int(row[6]) for row in rows if len(row) > 6 and row[1] == backend and row[6].isdecimal()}


def update_backend(backend, members, to_drain):
    """Drains these servers and makes the others ready, except those that an operator has put in maintenance."""
    states = read_states(backend)
    for server, state in states.items():
        if state & MAINTENANCE or bool(state & DRAINED) == (server in to_drain):
            continue
        if server in to_drain:
            ask_haproxy(f"set server {backend}/{server} state drain")
            ask_haproxy(f"shutdown sessions server {backend}/{server}")
            print(f"{server} is now drained")
        else:
            ask_haproxy(f"set server {backend}/{server} state ready")
            print(f"{server} is now ready")
    if missing := [member for member in members if member not in states]:
        raise UnknownError(f"{missing[0]} is missing in the HAProxy backend {backend}")


def update(name, backend, members):
    """Returns the primary and what went wrong; either may be empty. `members` has the address of each by name."""
    primary, reason, to_drain = "", "", []
    try:
        primary = find_primary(name, list(members.values()))
        to_drain = list_to_drain(name, members, primary)
    except UnknownError as error:
        reason = str(error)
    try:
        update_backend(backend, members, to_drain)
    except UnknownError as error:
        reason = str(error)
    return primary, reason


def write_result(path, primary, reason):
    """For report_updater in updater.sh. `since` is when the state last changed."""
    state = "unknown" if reason else "ok"
    now = f"{uptime():.2f}"
    previous = dict(read_pairs(path)) if os.path.exists(path) else {}
    since = previous.get("since", now) if previous.get("state") == state else now
    with open(f"{path}.new", "w") as file:
        file.write(f"state {state}\nmaster {primary}\nat {now}\nsince {since}\nreason {reason}\n")
    os.replace(f"{path}.new", path)


def main(settings_path, result_path):
    settings, members = load_cluster(settings_path)
    primary, reason = update(settings["name"], settings["backend"], members)
    write_result(result_path, primary, reason)
    if reason:
        sys.exit(f"primary unknown: {reason}")


if __name__ == "__main__":
    main(*sys.argv[1:])

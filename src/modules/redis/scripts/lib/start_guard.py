"""Decides whether a deployed Redis may start. systemd runs this program as the unit's ExecCondition.

After a power failure, the hosts return in any order. The Sentinels would promote the first node that they see, however
old its data is, and the other nodes would then copy that data. So the last primary starts first, and the others wait
for it.

The only argument is the file with the cluster's addresses and passwords.
"""

import os
import sys

from script import wait_for
from sentinels import find_majority, is_primary, load_cluster

# This file lists the append-only files. Without it, Redis starts empty, even if there is a snapshot.
MANIFEST = "/opt/keybuzz/redis/data/appendonlydir/appendonly.aof.manifest"
# This file allows one start, whatever the guard would say. The units of version 1.0 know the file by this name.
PERMIT = "/run/keybuzz-redis-may-start-empty"
# The boot waits for this program, so it gives up soon, and systemd runs it again.
WAIT_SECONDS = 10
# With the first exit status systemd skips the start, and with the second it tries again. Source: systemd.service(5).
SKIP, TRY_AGAIN = 1, 255


def has_data():
    return os.path.exists(MANIFEST)


def may_start(own, name, members):
    """True if most Sentinels name this node as the primary, or name another node that runs as the primary."""
    primary = find_majority(name, members)
    return primary is not None and (primary == own or is_primary(primary))


def use_permit():
    """True if a person or a script has allowed this start. The permit is then used up."""
    try:
        os.unlink(PERMIT)
    except FileNotFoundError:
        return False
    return True


def main(settings_path):
    if not has_data() and not os.path.exists(PERMIT):
        print("Redis has no data, so it does not start. Type `deploy redis` in KeyBuzz.")
        sys.exit(SKIP)
    settings, members = load_cluster(settings_path)
    cluster = (settings["address"], settings["name"], members.values())
    if not wait_for(lambda: use_permit() or (has_data() and may_start(*cluster)), WAIT_SECONDS):
        print(
            "Redis waits for the Sentinels and the last primary. If they don't return, type `repair redis` in KeyBuzz."
        )
        sys.exit(TRY_AGAIN)


if __name__ == "__main__":
    main(*sys.argv[1:])

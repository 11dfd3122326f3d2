"""This host's share of the repairs in repairs.ts. The worker has chosen the node that starts the cluster."""

import os
import sys

from files import flush, format_now, move_entries, remove_file, require_no_link
from galera import (
    POSITION_FILE,
    has_quorum,
    is_copying,
    list_others_with,
    list_serving_others,
    read_position,
    require_network,
)
from node import find_node
from script import INPUTS, applying, change, check, fact, refuse
from system import list_names, try_change
from volumes import contains, measure, read_mounts, require_durable, require_space, require_volumes

SEE_STATUS = "See status mariadb."
# This limit must stay below the step's timeout.
COPY_SECONDS = 3300


def describe(position):
    words = {"none": "it has no data", "unknown": "its last write is not known yet"}
    return words.get(position, f"its last write is {position.partition(':')[2]}")


def give_up(check_id, text):
    """Ends the step with a failed check. A failed step would pause the run, whose locks would block the next repair."""
    check(check_id, "fail", "no", text)
    sys.exit()


def stop():
    """Stops a node that has no quorum, and finds its last write."""
    if not (node := find_node()).exists:
        return
    node.service.require_stoppable()
    require_volumes(node.list_volumes())
    require_network()
    if has_quorum(node.read_status()) or is_copying():
        refuse(f"MariaDB on {INPUTS['host']} is in a cluster again.", SEE_STATUS)
    change("node", node.service.name, f"stopped; {describe(node.read_last_write())}")
    if not applying():
        return
    node.halt()
    remove_file(POSITION_FILE)
    if read_position(node.directory) == "unknown":
        node.recover_position('See "All nodes are down" in the README of mariadb.')


def bootstrap(position):
    """Starts the cluster on this node. The worker has chosen the node because it has reported this position."""
    node, host = find_node(), INPUTS["host"]
    if has_quorum(node.read_status()):
        return
    change("node", node.service.name, f"starts the cluster with the newest data; {describe(position)}")
    if not applying():
        return
    require_network()
    if running := " ".join(list_others_with("open")):
        give_up("bootstrapped", f"MariaDB was started again on {running}, so {host} did not start the cluster")
    if node.read_last_write() != position:
        give_up("bootstrapped", f"The data of {host} has changed since the plan, so {host} did not start the cluster")
    node.halt()
    node.start_cluster(position)


def join(shows_position):
    """Starts this node, and waits until the node has the writes of the running cluster."""
    if not (node := find_node()).exists:
        return
    host, setting, position = INPUTS["host"], node.bootstrap_setting, node.read_last_write()
    detail = "synced with the cluster"
    if setting != "none":
        detail = f"left stopped unless it starts the cluster: it has {setting or 'unknown settings'}"
    # For a node that is still running, the step that stops the node shows the position.
    if shows_position == "true" and position != "unknown" and node.service.is_down():
        detail += f"; {describe(position)}"
    change("node", node.service.name, detail)
    if not applying() or node.is_in_sync():
        return
    if not node.is_inspected:
        give_up("joined", f"Docker on {host} is not responding")
    is_member = has_quorum(node.read_status())
    if not is_member and not list_serving_others():
        give_up("joined", f"{host} has no cluster to join")
    if not is_member and node.has_ended():
        node.halt()
        node.prepare_start(position)
        if setting != "none":
            give_up("joined", f"{host} can't join while it starts with {setting}")
        if not node.service.try_start():
            give_up("joined", f"MariaDB on {host} did not start")
    if not node.wait_for_sync(COPY_SECONDS):
        give_up("joined", f"MariaDB on {host} did not get in sync")


def require_movable(node, fix):
    """Refuses unless all of the node's data is on one writable disk. Afterwards `node.directory` has no links."""
    node.directory = os.path.realpath(node.directory)
    node.service.require_stoppable()
    require_volumes(node.list_volumes())
    require_durable(node.directory)
    for point in read_mounts():
        if point != node.directory and contains(node.directory, point) and os.path.isdir(point):
            refuse(f"{point} has a volume of its own.", fix)


def keep_state(node, kept):
    """Copies grastate.dat to the directory for the old data. The original file identifies the data directory."""
    if node.has_state and not try_change("cp", "-a", "--", f"{node.directory}/grastate.dat", kept):
        refuse(f"Could not write to {kept}.", "Check its disk, then resume the run.")
    flush(kept)


def set_aside():
    """Empties the data directory, so that the node takes a full copy (SST) when it starts.

    The old data can't stay inside the directory, because a full copy deletes everything there.
    """
    node, host = find_node(), INPUTS["host"]
    if not node.exists or not node.is_repairable:
        refuse(f"Can't find the data of MariaDB on {host}.", SEE_STATUS)
    require_movable(node, "Move the data aside on the host, then restart MariaDB.")
    node.require_rejoin()
    if has_quorum(node.read_status()):
        refuse(f"MariaDB on {host} is in the cluster again.", SEE_STATUS)
    parent, name = os.path.split(node.directory)
    # The new copy is about as large as the old data.
    require_space(parent, measure(node.directory) * 11 // 10)
    change("directory", node.directory, f"kept as {name}.damaged-<date>, and replaced by a full copy")
    if not applying():
        return
    node.halt()
    require_no_link(node.directory)
    os.mkdir(kept := f"{node.directory}.damaged-{format_now()}", 0o700)
    keep_state(node, kept)
    # The state is cleared first, so that the node never starts on half of its files.
    node.write_state()
    move_entries(node.directory, kept, ("lost+found", "grastate.dat", "*.pem"))
    # A repair that was cut off has left some of the data in an earlier directory.
    fact("kept-data", ", ".join(f"{parent}/{one}" for one in list_names(parent) if one.startswith(f"{name}.damaged-")))

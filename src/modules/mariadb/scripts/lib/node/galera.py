"""What Galera says about a running node, and what it has saved in the data directory of a stopped node."""

import os
import re

from client import PORT
from files import read_untrusted
from script import INPUTS, refuse
from system import is_running, list_names, read_port_state, read_text

GALERA_PORT = 4567
STATUS_SQL = "show global status like 'wsrep%'"
NO_UUID = "00000000-0000-0000-0000-000000000000"
# This file has the position that wsrep_recover has found after a crash. A reboot deletes the file.
POSITION_FILE = "/run/keybuzz-mariadb.position"
SYSTEM_DATABASES = ("mysql", "performance_schema", "sys")


def has_quorum(status):
    """`status` has the rows of STATUS_SQL by name. It is empty for a node that doesn't respond."""
    return status.get("wsrep_cluster_status") == "Primary"


def is_in_sync(status):
    """The hosts' counterpart of `isInSync` in outage.ts. The state 4 is "Synced"."""
    return has_quorum(status) and status.get("wsrep_local_state") == "4" and status.get("wsrep_ready") == "ON"


def lists_node(status, address):
    """True if the node is connected to the node at that address. Galera lists an address with or without its port."""
    return address in [item.partition(":")[0] for item in status.get("wsrep_incoming_addresses", "").split(",")]


def list_others():
    """Returns the addresses of the other nodes."""
    return [address for address in INPUTS["nodes"].split() if address != INPUTS["address"]]


def list_others_with(state, port=GALERA_PORT):
    """Returns the addresses of the other nodes whose port is `open`, `closed` or `silent`."""
    return [address for address in list_others() if read_port_state(address, port) == state]


def list_serving_others():
    """Returns the other nodes that accept clients. A node only opens that port once it has been in a cluster."""
    return list_others_with("open", PORT)


def require_network():
    if silent := " ".join(list_others_with("silent")):
        refuse(
            f"{INPUTS['host']} can't reach {silent} on port {GALERA_PORT}.",
            "Restore the network between the nodes, then try again.",
        )


def is_copying():
    """True if this host sends or receives a full copy (SST)."""
    return is_running("wsrep_sst_")


def is_restoring(directory):
    """True if a restore has locked the data directory, and has not filled the directory yet."""
    return os.path.isdir(directory) and os.stat(directory).st_mode & 0o7777 == 0


def list_databases(directory):
    """Returns the directories of the databases, without MariaDB's own.

    MariaDB encodes punctuation, so `erp-next` is in `erp@002dnext`, and `lost+found` is no database.
    """
    names = [name for name in list_names(directory) if re.fullmatch(r"[\w@]+", name, re.ASCII)]
    return [name for name in names if name not in SYSTEM_DATABASES and os.path.isdir(f"{directory}/{name}")]


def read_state(directory):
    """Returns `uuid`, `seqno` and `safe_to_bootstrap` from grastate.dat, or those of a new node without that file."""
    saved = re.findall(r"(?m)^(\w+):[ \t]*(\S+)", read_untrusted(f"{directory}/grastate.dat"))
    return {"uuid": NO_UUID, "seqno": "-1", "safe_to_bootstrap": "0"} | dict(saved)


def has_cluster_data(directory):
    """True if the directory has the databases of a cluster, and no full copy is filling the directory.

    Without grastate.dat, only the applications' database counts, because a new host may have leftovers such as `test`.
    """
    has_run = os.path.isfile(f"{directory}/grastate.dat") and bool(list_databases(directory))
    has_data = has_run or os.path.isdir(f"{directory}/{INPUTS['database']}")
    return has_data and not os.path.exists(f"{directory}/sst_in_progress")


def read_position(directory):
    """Returns the last write of a stopped node as `<cluster's ID>:<number>`.

    The result is `none` if the node never was in a cluster, and `unknown` if only wsrep_recover can find the position.
    """
    state, redo_log = read_state(directory), f"{directory}/ib_logfile0"
    # Galera also clears the ID during a change of the schema, so a crash can leave complete data without an ID.
    if state["uuid"] == NO_UUID and not has_cluster_data(directory):
        return "none"
    if state["seqno"] != "-1":
        return f"{state['uuid']}:{state['seqno']}"
    recovered = read_text(POSITION_FILE).strip()
    # A newer redo log shows that MariaDB has been started since the recovery.
    if not recovered or (os.path.exists(redo_log) and os.path.getmtime(redo_log) > os.path.getmtime(POSITION_FILE)):
        return "unknown"
    return recovered


def simplify(settings):
    """Removes quotes, repeated spaces, and the spaces around `=`.

    This keeps our regular expressions simple, so that a hostile configuration file can't make them slow.
    """
    return re.sub(" ?= ?", "=", re.sub(r"[^\S\n]+", " ", re.sub("[\"']", "", settings)))


def find_bootstrap_setting(settings):
    """Returns the setting that would make a node start a new cluster instead of joining one, or `none`."""
    text = simplify(settings).lower()
    if re.search(r"(?m)--wsrep[-_]new[-_]cluster|^ ?wsrep[-_]new[-_]cluster ?($|=(1|on|true))", text):
        return "--wsrep-new-cluster"
    if bitnami := re.search(r"(mariadb_galera_(cluster_|force_safeto)bootstrap)=(yes|true|1)", text):
        return bitnami[1].upper()
    # The last address counts. An address starts with a letter, a digit, the bracket of IPv6, or a variable.
    first_characters = re.findall(r"cluster[-_]address=gcomm://([a-z0-9\[$]?)", text)
    return "an empty gcomm://" if first_characters[-1:] == [""] else "none"


def find_first_error(log):
    """Returns the first error of the last start in a log, if that start failed. Later errors follow from it."""
    starts = log.rpartition("ready for connections")[2].split("Starting MariaDB")
    errors = [found[1] for start in starts if (found := re.search(r"\[ERROR\] (.*)", start))]
    return errors[-1] if errors else ""

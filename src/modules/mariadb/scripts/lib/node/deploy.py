"""The parts of a deploy that need SQL or Galera's state. The scripts manage the packages, the files and the unit."""

import os

from files import remove_file
from galera import (
    POSITION_FILE,
    STATUS_SQL,
    has_quorum,
    is_in_sync,
    is_restoring,
    list_databases,
    list_others,
    list_others_with,
    list_serving_others,
    lists_node,
    read_position,
    read_state,
)
from node import DATA, UNIT, UnitNode, is_deployed
from script import INPUTS, applying, change, fact, fail, refuse, wait_for
from service import Unit

SEE_LOG = f"See journalctl -u {UNIT} on the host."
# The node that has sent a copy to the previous node needs a moment to get in sync again.
SETTLE_SECONDS = 60

NODE = UnitNode(Unit(UNIT))
NODE.directory = DATA


def read_status():
    return NODE.ask_root(STATUS_SQL).pairs


def require_own_data():
    """Refuses a node whose restore is unfinished, or whose database has another name than platform.yaml says."""
    if is_restoring(DATA):
        refuse(f"A restore is unfinished on {INPUTS['host']}.", "Resume it, or restore again with --at.")
    # Under another name, applications would get an empty database, and would lose their login at ProxySQL.
    name, present = INPUTS["database"], ", ".join(list_databases(DATA))
    if present and is_deployed() and not os.path.isdir(f"{DATA}/{name}"):
        refuse(
            f"MariaDB has its data in {present}, not in {name}, and a database can't be renamed.",
            "Correct mariadb.database in platform.yaml.",
        )


def report_position():
    """Reports a node that doesn't serve. If the node has crashed, this finds its last write for the next steps."""
    if not applying() and not is_in_sync(read_status()):
        fact("out-of-service", "yes")
    # A node that is starting may be receiving a full copy (SST), and nothing else may open its data meanwhile.
    if NODE.service.is_down() and read_position(DATA) == "unknown":
        change("position", DATA, "recovered with wsrep_recover: this node was not shut down cleanly")
        if applying():
            NODE.recover_position("See status mariadb.")


def may_bootstrap():
    """Exits with 0 if the worker's choice of this node still holds, and with 1 if the cluster runs or is starting."""
    is_last = read_position(DATA) == "none" or read_state(DATA)["safe_to_bootstrap"] == "1"
    raise SystemExit(not is_last or not NODE.service.is_down() or bool(list_others_with("open")))


def plan_bootstrap(cluster):
    if silent := " ".join(list_others_with("silent")):
        refuse(
            f"Unreachable nodes: {silent}. If MariaDB runs there, bootstrapping here would create a second cluster.",
            "Bring these hosts back, then try again.",
        )
    change("cluster", cluster, f"bootstrapped on this node, position {read_position(DATA)}")


def bootstrap():
    remove_file(POSITION_FILE)
    if not NODE.try_bootstrap():
        NODE.service.fail("bootstrap the cluster")
    wait_for_sync("60")


def prepare_join():
    """Refuses to start a stopped node that has no cluster to join."""
    if not list_others_with("open"):
        refuse(
            "No other node is running, and this one can't bootstrap the cluster.", "See bootstrap in status mariadb."
        )
    remove_file(POSITION_FILE)


def wait_for_sync(seconds):
    if not wait_for(lambda: is_in_sync(read_status()), int(seconds), interval=0.5):
        fail(f"This node is not in sync after {seconds} s.", SEE_LOG)


def find_unsettled():
    """Returns why a restart of this node would interrupt a copy (SST) or leave only one node, or None."""
    if not (status := read_status()):
        return "root can't log in to MariaDB"
    if not has_quorum(status):
        return "it has no quorum"
    if not is_in_sync(status):
        return f"it is not in sync (wsrep_local_state is {status.get('wsrep_local_state', 'unknown')}, not 4)"
    serving = list_serving_others()
    for address in list_others():
        if not lists_node(status, address):
            return f"the node {address} is not in the cluster"
        if address not in serving:
            return f"the node {address} does not accept clients yet"
    return None


def require_settled():
    wait_for(lambda: find_unsettled() is None, SETTLE_SECONDS if applying() else 0)
    if reason := find_unsettled():
        refuse(
            f"This node needs a restart, but {reason}.",
            "Wait until all nodes are in sync (see status mariadb), then try again.",
        )


def ensure_timeouts(*options):
    """Gives options such as `evs.suspect_timeout=PT2S` to the running node."""
    variables = NODE.run_as_root("show global variables like 'wsrep_provider%'").pairs
    for name, _, value in (option.partition("=") for option in options):
        if f" {name} = {value};" in variables.get("wsrep_provider_options", ""):
            continue
        seconds, variable = value.strip("PTS"), f"wsrep_provider_{name.replace('.', '_')}"
        change("setting", f"galera:{name}", f"{seconds} s, without a restart")
        # MariaDB 11.8 has a variable for each option, and then rejects changes to wsrep_provider_options.
        assignment = (
            f"{variable} = {seconds}" if variable in variables else f"wsrep_provider_options = '{name}={value}'"
        )
        if applying():
            NODE.run_as_root(f"set global {assignment}")


def has_allowlist(addresses):
    sql = "set session wsrep_sync_wait = 1; select ip from mysql.wsrep_allowlist"
    return {row[0] for row in NODE.run_as_root(sql).rows} == set(addresses)


def ensure_allowlist(*addresses):
    """Makes this node's table mysql.wsrep_allowlist equal to the addresses.

    A running node reads only that table. The setting wsrep_allowlist only fills the table of a node that bootstraps the
    cluster, and Galera doesn't replicate those rows, so the tables may differ. A replicated change could then fail on
    one node, and Galera would exclude that node. Therefore each node writes its own table.
    """
    if has_allowlist(addresses):
        return
    change("setting", "galera:allowlist", f"{' '.join(addresses)}, without a restart")
    rows = ",".join(f"('{address}')" for address in addresses)
    # The change is one transaction, because an empty table admits everybody.
    if applying():
        NODE.run_as_root(
            "set session wsrep_on = 0, sql_log_bin = 0; begin; delete from mysql.wsrep_allowlist; "
            f"insert into mysql.wsrep_allowlist (ip) values {rows}; commit"
        )


def update_allowlist(*addresses):
    """Updates the allowlist of a running node.

    Refuses if the cluster has a node that is not on the list, because that node could not connect again.
    """
    status, nodes = read_status(), INPUTS["nodes"].split()
    if not is_deployed() or not is_in_sync(status) or has_allowlist(addresses):
        return
    if not (size := status.get("wsrep_cluster_size", "")).isdecimal():
        fail("Galera does not report its size.", "See status mariadb.")
    # Galera lists an arbitrator without its address, so we can only count the other nodes.
    if int(size) - sum(lists_node(status, address) for address in nodes) > len(addresses) - len(nodes):
        refuse(
            "Galera has a node that is neither in the inventory nor in mariadb.otherNodes.",
            "Stop that node, or add its address to mariadb.otherNodes in platform.yaml. "
            "If it is not yours, see docs/ports.md.",
        )
    ensure_allowlist(*addresses)

"""Takes this host's Galera node out of its cluster and brings it back. node.sh says when each function is called."""

import os

from client import PORT, Client
from container import Container
from files import remove_file, replace_file
from galera import STATUS_SQL, has_quorum, is_in_sync, list_others, lists_node
from node import ContainerNode, find_node
from script import INPUTS, change, check, fail, refuse, uptime, wait_for
from system import listens, read_text, run_docker, try_change

# `prepare_stop` writes these files for the later steps: wsrep_incoming_addresses, and the result of `mark_data`.
NODES_FILE = "/run/keybuzz-mariadb.nodes"
DATA_MARK_FILE = "/run/keybuzz-mariadb.before"
# This file exists while KeyBuzz has set wsrep_desync.
DESYNCED_FILE = "/run/keybuzz-mariadb.desynced"
SPARE_CLIENT = "keybuzz-mariadb-client"
# A node is not stopped while a transaction is older than this, because the transaction's client may not retry.
TRANSACTION_SECONDS = 15
LONG_TRANSACTIONS_SQL = f"""select count(*) from information_schema.innodb_trx
where trx_started < now() - interval {TRANSACTION_SECONDS} second"""
SYNC_SECONDS = 150


def read_status(client, address):
    return client.ask(address, STATUS_SQL).pairs


def serves():
    """Exits with 0 if this node accepts queries, and with 1 otherwise."""
    raise SystemExit(read_status(find_node(), INPUTS["address"]).get("wsrep_ready") != "ON")


def print_caveat():
    """Few images recover the position after a kill, so a container may need a full copy."""
    print(
        "; its sessions end" + (", and it may need a full copy (SST)" if isinstance(find_node(), ContainerNode) else "")
    )


def require_rejoin():
    find_node().require_rejoin()


def require_all(*members):
    """Refuses unless every node responds. A member is `<name>=<address>`."""
    node = find_node()
    for name, _, address in (member.partition("=") for member in members):
        if not read_status(node, address):
            refuse(f"MariaDB on {name} is not responding.", "See status mariadb.")


def require_no_long_transaction():
    """Only root sees all transactions, so this test is skipped if root can't log in."""
    if not (reply := find_node().ask_root(LONG_TRANSACTIONS_SQL)).is_ok:
        return
    if not reply.value.isdecimal():
        refuse(
            f"MariaDB on {INPUTS['host']} did not report its open transactions as a number.",
            "Check its client and server: they may be compromised.",
        )
    if reply.value != "0":
        refuse(
            f"Transactions older than {TRANSACTION_SECONDS} s on {INPUTS['host']}: {reply.value}. "
            "Stopping MariaDB would abort them.",
            "Wait for them or kill them (see information_schema.innodb_trx), then try again.",
        )


def mark_data(node):
    """Returns a text that a full copy (SST) changes. Neither a plain start nor an incremental copy (IST) changes it."""
    path = f"{node.directory}/mysql/db.frm"
    return f"{os.stat(path).st_ino} {os.stat(path).st_mtime}" if os.path.exists(path) else ""


def start_spare_client(container):
    """The host's only client would stop with MariaDB's container. The spare container ends by itself."""
    if not try_change(*container.build_twin_command(SPARE_CLIENT, ["--detach"], ["sleep", "300"])):
        fail(
            "Can't start a container for the MariaDB client, so MariaDB was not stopped.", "See the log for the cause."
        )


def prepare_stop():
    """Saves what the later steps need to know about the running node."""
    node = find_node()
    if isinstance(node, ContainerNode):
        start_spare_client(node.service)
    replace_file(NODES_FILE, read_status(node, INPUTS["address"]).get("wsrep_incoming_addresses", ""))
    replace_file(DATA_MARK_FILE, mark_data(node))


def find_spare_client():
    """Returns a client that works while this host's node is stopped."""
    return Client(spare) if (spare := Container(SPARE_CLIENT)).details else find_node()


def has_dropped(status):
    """True if the node with this status has dropped this host's node, and has quorum.

    An adopted cluster may list its nodes under other addresses than the inventory has. A missing address then proves
    nothing, so the list must also differ from the list before the stop.
    """
    has_changed = status.get("wsrep_incoming_addresses") != read_text(NODES_FILE)
    return has_quorum(status) and has_changed and not lists_node(status, INPUTS["address"])


def others_took_over():
    """Exits with 0 if the other nodes serve without this node, and with 1 if they don't within some seconds."""
    client = find_spare_client()
    raise SystemExit(not wait_for(lambda: all(has_dropped(read_status(client, other)) for other in list_others()), 5))


def try_desync(node, is_on):
    """Sets wsrep_desync. ProxySQL routes no clients to a desynced node."""
    if is_on:
        replace_file(DESYNCED_FILE, "")
    is_set = node.ask_root(f"set global wsrep_desync = {int(is_on)}").is_ok
    if is_set and not is_on:
        remove_file(DESYNCED_FILE)
    return is_set


def report_rejoin(seconds):
    before, host, took = read_text(DATA_MARK_FILE), INPUTS["host"], f"{seconds:.2f}s"
    remove_file(DATA_MARK_FILE)
    if not before:
        check("rejoin", "warn", took, f"{host} is in sync again, but it is unknown whether it needed a full copy")
    elif before == mark_data(find_node()):
        check("rejoin", "pass", took, f"{host} rejoined without a full copy (IST)")
    else:
        text = f"{host} needed a full copy to rejoin (SST): it lost its position, or gcache was too small"
        check("rejoin", "warn", took, text)


def has_rejoined():
    # A unit's container can only be found once it listens, so each attempt looks for the node again.
    return listens(PORT) and is_in_sync(read_status(find_node(), INPUTS["address"]))


def rejoin(start, started):
    """Waits until the node is in sync.

    `start` is the host's uptime when the rejoin began. `started` is the number of services that the script has started.
    """
    node = find_node()
    run_docker("rm", "--force", "--volumes", SPARE_CLIENT)
    # A restart resets wsrep_desync.
    if started != "0":
        remove_file(DESYNCED_FILE)
    if os.path.exists(DESYNCED_FILE):
        change("node", node.service.name, "accepts clients again")
        if not try_desync(node, False):
            fail("Can't reset wsrep_desync.", "As root in MariaDB, run: set global wsrep_desync = OFF.")
    if not wait_for(has_rejoined, SYNC_SECONDS):
        fail(
            f"MariaDB is running again, but not in sync after {SYNC_SECONDS} s.",
            f"See logs {INPUTS['host']} {node.service.name}.",
        )
    # Without DATA_MARK_FILE, we can't tell whether the node needed a full copy. A reboot deletes that file, and a
    # failover of ProxySQL doesn't write it, because that failover doesn't stop the node.
    if os.path.exists(DATA_MARK_FILE):
        report_rejoin(uptime() - float(start))

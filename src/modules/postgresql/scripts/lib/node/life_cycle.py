"""Hands the role of the primary over to a replica. node.sh calls these functions."""

import sys
from contextlib import suppress

from node import Node, read_own_store
from rest_api import find_other_primary, is_primary, list_others, read_name, request_promotion
from script import INPUTS, applying, change, check, fact, fail, refuse, uptime, wait_for
from sql_client import POSTGRES_PORT, QueryError, query

SEE_STATUS = "See status postgresql."
# A switchover would abort transactions that are this old, and their clients may not retry.
TRANSACTION_SECONDS = 15

# The best candidate comes first.
STREAMS_SQL = """select application_name from pg_stat_replication where state = 'streaming'
  order by sync_state in ('sync', 'quorum') desc, pg_wal_lsn_diff(pg_current_wal_lsn(), replay_lsn)"""
DAMAGED_SQL = "select sum(checksum_failures) > 0 from pg_stat_database"
LONG_SQL = f"""select pid from pg_stat_activity where backend_type = 'client backend' and usename <> 'keybuzz_backup'
  and xact_start < now() - interval '{TRANSACTION_SECONDS} s' and pid <> pg_backend_pid()"""
STALE_SQL = """select count(pg_terminate_backend(pid)) from pg_stat_activity
  where pg_is_in_recovery() and backend_type = 'client backend' and client_addr = any('{%s}')"""


def ask_superuser(node, address, sql):
    """Returns the result's rows as texts. Raises QueryError."""
    return list(map("".join, query(address, POSTGRES_PORT, node.superuser, "POSTGRES_PASSWORD", "postgres", sql)))


def ask_own(node, sql):
    try:
        return ask_superuser(node, INPUTS["address"], sql)
    except QueryError:
        return refuse("PostgreSQL on this host is not responding.", SEE_STATUS)


def is_damaged(node, address):
    """True if the node at this address has read a page with a wrong checksum."""
    with suppress(QueryError):
        return ask_superuser(node, address, DAMAGED_SQL) == ["t"]
    return False


def find_successor(node):
    """Returns Patroni's name for the best replica. Backup tools and logical subscribers stream too, but don't count.

    The primary chooses, and not the worker, because the lag of the replicas changes from one moment to the next.
    """
    names = [read_name(address) for address in list_others() if not is_damaged(node, address)]
    return next((name for name in ask_own(node, STREAMS_SQL) if name and name in names), None) or refuse(
        f"No replica without damaged pages is streaming from {INPUTS['host']}.",
        "See replicas and checksums in status postgresql.",
    )


def takes_writes(address):
    with suppress(QueryError):
        login = INPUTS["user"], "APP_PASSWORD", INPUTS["database"]
        return query(address, POSTGRES_PORT, *login, "select pg_is_in_recovery()") == [["f"]]
    return False


def end_stale_sessions(node, proxies):
    """Ends the sessions that came back to this node before a slow HAProxy had marked it down.

    Without `on-marked-down shutdown-sessions`, such sessions would stay on a replica and fail every write. If this
    doesn't work, the checks after the failover show it.
    """
    with suppress(QueryError):
        fact("stale-sessions", "".join(ask_superuser(node, INPUTS["address"], STALE_SQL % ",".join(proxies))))


def switch_over(node, proxies):
    successor = find_successor(node)
    # After a checkpoint, the shutdown has less to write while clients wait.
    ask_own(node, "checkpoint")
    name = read_name(INPUTS["address"]) or refuse("Patroni on this host is not responding.", SEE_STATUS)
    start = uptime()
    status, text = request_promotion("/switchover", node.login, leader=name, candidate=successor)
    if status != 200:
        fail(f"Patroni did not fail over to {successor}: {status} {text}", SEE_STATUS)
    if not (primary := wait_for(find_other_primary, 20)):
        fail("Patroni reported a failover, but there is no new primary after 20 s.", SEE_STATUS)
    fact("new-leader", primary)
    # Each proxy is asked twice, because HAProxy may take turns between the old and the new primary.
    wait_for(lambda: all(takes_writes(proxy) and takes_writes(proxy) for proxy in proxies), 30)
    check("switch", "pass", f"{uptime() - start:.2f}s", f"{INPUTS['host']} failed over to {successor}")
    if not read_own_store():
        end_stale_sessions(node, proxies)


def require_lead():
    """Refuses unless this node is still the primary, as it was when the worker chose it."""
    if not is_primary(INPUTS["address"]):
        refuse(f"{INPUTS['host']} is no longer the primary.", "See status postgresql, then try again.")


def leave(*proxies):
    """Switches over if this node is the primary. `proxies` are the addresses of the HAProxy hosts."""
    if not is_primary(INPUTS["address"]):
        return
    change("primary", "postgresql", "fails over to the most recent replica, open connections end")
    node = Node()
    if not node.config:
        refuse("Can't read the configuration file of Patroni.", "Use patronictl switchover on the host.")
    if transactions := ask_own(node, LONG_SQL):
        refuse(
            f"A failover would abort transactions that have been open for more than {TRANSACTION_SECONDS} s "
            f"on {INPUTS['host']} ({len(transactions)}).",
            "Wait for them or end them (see pg_stat_activity), then try again.",
        )
    if applying():
        switch_over(node, proxies)


def report_successor():
    """Reports the new primary, or exits with 1 while no other node is the primary."""
    fact("new-leader", find_other_primary() or sys.exit(1))

"""Reports the state of this host's MariaDB as facts. cluster.ts describes the facts.

Each start of the client costs far more CPU time than its queries, so a healthy node only gets three sessions.
"""

import os
import re
import time
from collections import Counter

from client import PORT
from diagnosis import report_cut_off, report_error
from galera import (
    GALERA_PORT,
    NO_UUID,
    STATUS_SQL,
    find_first_error,
    has_quorum,
    is_copying,
    is_restoring,
    list_others,
    list_others_with,
    read_position,
    read_state,
)
from node import DATA, find_node
from script import INPUTS, SECRETS, fact, fact_if_set, uptime
from system import find_listening_pid, run
from volumes import report_disk, report_forecast, report_volumes

# Each of these status variables and settings becomes the fact `mariadb.<name>`.
STATUS = (
    "wsrep_cluster_status",
    "wsrep_cluster_conf_id",
    "wsrep_cluster_state_uuid",
    "wsrep_ready",
    "wsrep_connected",
    "wsrep_local_state",
    "wsrep_local_index",
    "wsrep_incoming_addresses",
    "wsrep_local_cert_failures",
    "wsrep_replicated",
    "wsrep_replicated_bytes",
    "wsrep_received_bytes",
    "wsrep_desync_count",
    "wsrep_last_committed",
    "uptime",
    "threads_connected",
)
SETTINGS = (
    "wsrep_on",
    "wsrep_desync",
    "wsrep_reject_queries",
    "wsrep_cluster_name",
    "read_only",
    "transaction_read_only",
    "version",
    "binlog_format",
    "innodb_autoinc_lock_mode",
    "max_connections",
)
FLOW = ("wsrep_flow_control_paused_ns", "wsrep_local_recv_queue", "wsrep_local_send_queue")
# Flow control and the queues are measured over at least this time.
WINDOW_SECONDS = 0.5

# The variable `timestamp` is the server's clock. A node without quorum rejects `select`, but it answers `show`.
FLOW_SQL = f"show global status where variable_name in {FLOW}; show variables like 'timestamp';"
FIRST_SQL = f"""{FLOW_SQL} show global status where variable_name in {STATUS};
show global variables where variable_name in {(*SETTINGS, "tx_read_only", "datadir", "wsrep_provider_options")}"""
# The last statement returns once this node has applied every write that the cluster has committed so far.
LAST_SQL = f"""{FLOW_SQL} select 'databases', count(*) from information_schema.schemata where schema_name = '{{}}';
set session wsrep_sync_wait = 1; select 1 from information_schema.schemata limit 1"""
HOLDERS_SQL = """select concat(user, ' from ', substring_index(host, ':', 1)) from information_schema.processlist
where host <> ''"""
# Keep this equal to the threshold in write-checks.ts.
CONNECTIONS_PERCENT_WARN = 80

# Lists the tables that have rows on this node, and whose engine Galera doesn't replicate.
# - Engines such as FEDERATED are left out, because they keep no rows on the node.
# - The outer query doesn't read table_rows, because that would open every table.
# - A table that MariaDB can't read has no engine or no table_rows. The query prints `unknown` for such a table.
# - wsrep_mode can turn on the replication of an engine. Before MariaDB 10.6, wsrep_replicate_myisam did that.
# - The session turns wsrep_on off, so that a node without quorum answers too.
UNREPLICATED_SQL = """
set names utf8mb4, session wsrep_on = 0, sql_mode = '', lock_wait_timeout = 1, max_statement_time = 2;
delimiter //
begin not atomic
  for t in (select table_schema s, table_name n, engine e from information_schema.tables
    where binary table_schema not in ('mysql', 'information_schema', 'performance_schema', 'sys')
      and table_type not in ('VIEW', 'SEQUENCE')
      and coalesce(engine, '') not in ('InnoDB', 'BLACKHOLE', 'FEDERATED', 'SPIDER', 'SPHINX', 'S3', 'MRG_MyISAM')
      and not exists (select 1 from information_schema.global_variables
        where variable_name = 'wsrep_mode' and find_in_set(concat('replicate_', engine), variable_value)
          or variable_name = concat('wsrep_replicate_', engine) and variable_value = 'ON')
    order by 1, 2)
  do
    select if(t.e is null or table_rows is null, 'unknown',
        concat('engine=', t.e, ',name=', regexp_replace(concat(t.s, '.', t.n), '[[:space:][:cntrl:],=]', '?')))
      from information_schema.tables where table_schema = t.s and table_name = t.n and coalesce(table_rows, 1) > 0;
  end for;
end//"""
# This limit is for each engine. A plan names ten tables, and can then say that there are more.
UNREPLICATED_MAX = 12


def read_numbers(values, *names):
    """Returns these values as numbers, or None unless all of them are numbers."""
    texts = [values.get(name, "") for name in names]
    return list(map(float, texts)) if all(re.fullmatch(r"[0-9]{1,20}(\.[0-9]+)?", text) for text in texts) else None


def report_flow(before, after):
    """Compares two samples, and reports the percentage of the time in which flow control has paused writes.

    For the length of the replication queues, the smaller sample counts, so that a short peak is ignored.
    """
    first, last = (read_numbers(values, "timestamp", *FLOW) for values in (before, after))
    if first and last and last[0] > first[0]:
        fact("mariadb.paused-percent", max(0, int((last[1] - first[1]) / 1e7 / (last[0] - first[0]))))
        fact("mariadb.queue", int(min(max(first[2:]), max(last[2:]))))


def report_holders(node):
    """Reports who has the most connections. If root's reserved connection is taken too, we only know the addresses."""
    if (reply := node.ask_root(HOLDERS_SQL)).is_ok:
        holders = [row[0] for row in reply.rows]
    else:
        sockets = run("ss", "--no-header", "--tcp", "--numeric", "state", "established", f"sport = :{PORT}") or ""
        holders = re.findall(r"(?m)(\S+):\d+\s*$", sockets)
    fact_if_set("mariadb.holders", ", ".join(f"{name[:80]} ({n})" for name, n in Counter(holders).most_common(3)))


def report_unreplicated(node):
    """Only root sees the tables of all databases."""
    reply, counts, tables = node.ask_root(UNREPLICATED_SQL), Counter(), []
    for table, *_ in reply.rows:
        engine = table.partition(",")[0]
        counts[engine] += 1
        if engine.startswith("engine=") and counts[engine] <= UNREPLICATED_MAX:
            tables.append(table)
    fact_if_set("mariadb.unreplicated", " ".join(tables))
    fact("mariadb.all-tables", "yes" if reply.is_ok and not counts["unknown"] else "no")
    # With this fact, `adopt` refuses a wrong password. The query may fail for other reasons than the login.
    if SECRETS.get("ROOT_PASSWORD"):
        fact("root", (reply if reply.is_ok else node.ask_root("select 1")).state)


def report_data(node):
    """Reports what a repair has to know about a node that is in no working cluster."""
    fact_if_set("mariadb.uuid", read_state(node.directory)["uuid"].removeprefix(NO_UUID))
    fact("mariadb.last-write", node.read_last_write())
    if node.service.is_adopted:
        fact("mariadb.adopted", "yes" if node.is_repairable else "unsupported")


def report_running(node, values):
    """`values` has the rows of FIRST_SQL by name."""
    window_end = uptime() + WINDOW_SECONDS
    # The setting had the name tx_read_only before MariaDB 11.1.
    values.setdefault("transaction_read_only", values.get("tx_read_only"))
    for name in (*STATUS, *SETTINGS):
        fact_if_set(f"mariadb.{name}", values.get(name))
    if size := re.search(r"gcache\.size = (\d{1,15})([KMGT]?);", values.get("wsrep_provider_options", "")):
        fact("mariadb.gcache-bytes", int(size[1]) * 1024 ** " KMGT".index(size[2] or " "))
    report_unreplicated(node)
    time.sleep(max(0, window_end - uptime()))
    last = node.ask(INPUTS["address"], LAST_SQL.format(INPUTS["database"]))
    report_flow(values, last.pairs)
    fact_if_set("mariadb.databases", last.pairs.get("databases"))
    fact("mariadb.caught-up", "yes" if last.is_ok else "no")
    used, limit = read_numbers(values, "threads_connected", "max_connections") or (0, 1)
    if used * 100 >= limit * CONNECTIONS_PERCENT_WARN:
        report_holders(node)
    if not has_quorum(values):
        report_data(node)
        fact_if_set("mariadb.unreachable", " ".join(list_others_with("silent")))


def report_listening(node):
    """Returns True if the node has quorum."""
    reply = node.ask(INPUTS["address"], FIRST_SQL)
    values = reply.pairs
    fact("mariadb", reply.state)
    if reply.is_ok:
        node.use_reported_directory(values.get("datadir", ""))
        report_running(node, values)
    elif reply.state == "refuses":
        report_error("mariadb", reply.error)
        if reply.number == "1040":
            report_holders(node)
    elif reply.state == "wrong-password":
        # A first deploy creates the applications' user last. Until then, only root can tell whether the cluster runs.
        values = node.ask_root(STATUS_SQL).pairs
        fact_if_set("mariadb.wsrep_cluster_status", values.get("wsrep_cluster_status"))
    return has_quorum(values)


def describe_position(node, is_down):
    """Returns the position of a node that doesn't listen, or a word for the reason why its position doesn't count."""
    if is_restoring(node.directory):
        return "restoring"
    if not is_down:
        return "copying" if is_copying() else "starting"
    position = read_position(node.directory)
    # A reinstalled host may still have its volume.
    has_other_data = node.directory != DATA and os.path.isfile(f"{DATA}/grastate.dat") and not node.service.is_adopted
    return "unconfigured" if position == "none" and has_other_data else position


def report_stopped(node):
    fact("mariadb", "stopped")
    report_data(node)
    is_down = node.service.is_down()
    # A node that is starting again after a crash has no exit code.
    if node.service.has_failed() or (not is_down and node.service.was_restarted()):
        report_error("mariadb", find_first_error(node.service.log(1000)))
    fact("mariadb.position", describe_position(node, is_down))
    fact("mariadb.safe-to-bootstrap", read_state(node.directory)["safe_to_bootstrap"])


def report():
    node = find_node()
    fact_if_set("mariadb.bootstrap-setting", node.bootstrap_setting)
    is_listening = find_listening_pid(PORT) is not None
    if not is_listening:
        report_stopped(node)
    if not is_listening or not report_listening(node):
        report_cut_off(GALERA_PORT, list_others())
    report_disk(node.directory)
    report_forecast(node.directory)
    report_volumes(node.service, node.list_volumes())

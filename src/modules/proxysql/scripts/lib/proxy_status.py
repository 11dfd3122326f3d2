"""Reports how this host's ProxySQL sees the nodes, and which node serves applications. cluster.ts has the facts."""

from client import PORT
from diagnosis import ERROR_WORDS, report_error, report_start_error
from proxy import ADMIN_PORT, DEFAULT_PASSWORD, ask_admin, ask_writer, find_client
from script import INPUTS, fact, fact_if_set
from system import find_listening_pid, is_ours, read_port_state
from volumes import list_service_volumes, report_volumes

CONFIG = "/etc/proxysql.cnf"
DATA = "/var/lib/proxysql"
# A ProxySQL that KeyBuzz has not configured may use its default port for clients.
DEFAULT_PORT = 6033

GALERA_SQL = (
    "select writer_hostgroup, backup_writer_hostgroup, max_writers, active from runtime_mysql_galera_hostgroups"
)
# Each entry has the name of a fact, the names of its columns, and its query.
TABLES = (
    ("servers", "group host status", "select hostgroup_id, hostname, status from runtime_mysql_servers order by 1, 2"),
    (
        "users",
        "user group",
        "select distinct username, default_hostgroup from runtime_mysql_users where username = '{}' and active = 1",
    ),
    (
        "rules",
        "group apply",
        """select distinct destination_hostgroup, apply from runtime_mysql_query_rules
        where active = 1 and destination_hostgroup is not null""",
    ),
    (
        "checksums",
        "name checksum",
        """select name, checksum from runtime_checksums_values
        where name in ('mysql_servers', 'mysql_users', 'mysql_query_rules') order by 1""",
    ),
)
SAVED_COLUMNS = {
    "mysql_servers": "hostgroup_id, hostname, port, weight",
    "mysql_users": "username, default_hostgroup, active",
    "mysql_query_rules": "rule_id, active, match_digest, destination_hostgroup",
    "mysql_galera_hostgroups": "writer_hostgroup, max_writers, active",
}
# These statements return a row for each setting that is only in memory or only on disk.
UNSAVED_SQL = "".join(
    f"select 1 from (select {columns} from {one}.{table} except select {columns} from {other}.{table});"
    for table, columns in SAVED_COLUMNS.items()
    for one, other in (("main", "disk"), ("disk", "main"))
)
# These statements return the health checks of the last minute. Each log has the error in its last column.
HEALTH_CHECKS_SQL = "".join(
    f"select * from monitor.mysql_server_{log}_log where time_start_us > (strftime('%s', 'now') - 60) * 1000000;"
    for log in ("galera", "connect", "ping")
)


def report_rows(name, columns, reply):
    """Reports rows as `name=value,name=value`, with spaces between the rows."""
    names = columns.split()
    rows = [zip(names, row, strict=True) for row in reply.rows if len(row) == len(names)]
    if reply.is_ok:
        fact(f"admin.{name}", " ".join(",".join(map("=".join, row)) for row in rows))


def report_admin(client):
    galera = ask_admin(client, GALERA_SQL)
    fact("admin", galera.state)
    fact("admin.factory", "yes" if ask_admin(client, "select 1", DEFAULT_PASSWORD).is_ok else "no")
    if not galera.is_ok:
        return
    report_rows("galera", "writers backups max active", galera)
    for name, columns, sql in TABLES:
        report_rows(name, columns, ask_admin(client, sql.format(INPUTS["user"])))
    if (unsaved := ask_admin(client, UNSAVED_SQL)).is_ok:
        fact("admin.unsaved", len(unsaved.rows))
    if (health_checks := ask_admin(client, HEALTH_CHECKS_SQL)).is_ok:
        fact("admin.errors", sum(row[-1] != "NULL" for row in health_checks.rows))


def report_entry(client, name, address, port):
    """Reports the node that serves applications at this address."""
    reply = ask_writer(client, address, port)
    fact(name, reply.state)
    if reply.state == "refuses":
        report_error(name, reply.error)
    fact_if_set(f"{name}.node", reply.value)


def report(balancer, *proxies):
    client, own = find_client(), INPUTS["address"]
    report_volumes(client.service, list_service_volumes(client.service, DATA))
    if find_listening_pid(ADMIN_PORT):
        report_admin(client)
    else:
        fact("admin", "stopped")
        report_start_error("entry", client.service, ERROR_WORDS)
    port = PORT if find_listening_pid(PORT) or is_ours(CONFIG) else DEFAULT_PORT
    if find_listening_pid(port):
        report_entry(client, "entry", own, port)
    else:
        fact("entry", "stopped")
    if read_port_state(balancer, PORT) == "open":
        report_entry(client, "balancer", balancer, PORT)
    else:
        fact("balancer", "absent")
    for proxy in proxies:
        if proxy != own:
            fact("peer-admin", read_port_state(proxy, ADMIN_PORT))

"""The test of `validate` for MariaDB and ProxySQL. It writes a row on this host, and reads the row on every node."""

from client import PORT, Client
from discovery import find_service
from script import INPUTS, check, fail, progress
from system import read_text


def test(module):
    """Drops its table at the end, also after a failure."""
    client, host, own = Client(find_service(PORT, f"{module}.service")), INPUTS["host"], INPUTS["address"]
    table, value = f"keybuzz_probe_{host.replace('-', '_')}", read_text("/proc/sys/kernel/random/uuid").strip()

    def give_up(reason):
        client.ask(own, f"drop table if exists {table}", in_database=True)
        fail(reason, f"See status {module}.")

    def run_sql(address, sql):
        reply = client.ask(address, sql, in_database=True)
        return reply.value if reply.is_ok else give_up(f"A statement failed at {address} ({reply.problem}): {sql}")

    def expect_row(address, prefix=""):
        if (found := run_sql(address, f"{prefix}select value from {table} where id = 1")) != value:
            give_up(f"A row written through {host} can't be read at {address}, which returns {found or 'nothing'}.")

    progress("1/3", "writing a row")
    writer = run_sql(
        own,
        f"drop table if exists {table}; create table {table} (id int primary key, value char(36)) engine=InnoDB; "
        f"insert into {table} values (1, '{value}'); select @@wsrep_node_address",
    )
    progress("2/3", "reading it on all nodes")
    expect_row(own)
    for address in (nodes := INPUTS["nodes"].split()):
        expect_row(address, "set session wsrep_sync_wait = 1; ")
    progress("3/3", "deleting it")
    run_sql(own, f"drop table {table}")
    where, way = (host, "") if own in nodes else (writer, " through ProxySQL")
    check("probe", "pass", where, f"Wrote a row on {where}{way}, read it on all {len(nodes)} nodes, deleted it")

"""The facts that SQL tells about a node or an endpoint."""

from contextlib import suppress
from functools import partial

from script import fact, parse_pairs
from sql_client import REFUSED, WRONG_PASSWORD, QueryError, query

# Each row is the name of a fact and its value. Clients choose their own application_name, so it is percent-encoded.
SERVER_SQL = """
select 'recovery', pg_is_in_recovery();
select 'version', current_setting('server_version');
select 'directory', current_setting('data_directory');
select 'synchronous', current_setting('synchronous_standby_names') <> '';
select 'timeline', case when pg_is_in_recovery() then (select received_tli from pg_stat_wal_receiver)
  else ('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::int end;
select 'replicas', string_agg(format('name=%s,state=%s,sync=%s,lag=%s',
  replace(replace(replace(replace(application_name, '%', '%25'), ' ', '%20'), ',', '%2C'), '=', '%3D'),
  state, sync_state, pg_wal_lsn_diff(pg_current_wal_lsn(), replay_lsn)), ' ' order by application_name)
  from pg_stat_replication where not pg_is_in_recovery() and state <> 'backup';
select 'archive', case when current_setting('archive_mode') = 'off' then 'off'
  when last_failed_time > coalesce(last_archived_time, '-infinity') then 'failing' else 'on' end from pg_stat_archiver;
select 'archived-seconds-ago', extract(epoch from now() - last_archived_time)::bigint from pg_stat_archiver;
"""
ENDPOINT_SQL = "select 'node', host(inet_server_addr()); select 'recovery', pg_is_in_recovery()"
VECTOR_SQL = "select 'vector', count(*) from pg_extension where extname = 'vector'"
DISTANCE_SQL = "select 'distance', '[1,2,3]'::vector <-> '[4,6,3]'::vector"

FAILURES = {REFUSED: "refuses", WRONG_PASSWORD: "wrong-password"}


def report_rows(name, rows):
    """Prints a fact below this name for each row that has a value."""
    for row in rows:
        if len(row) == 2 and row[1]:
            fact(f"{name}.{row[0]}", row[1])


def report_query(name, ask, sql):
    """Prints whether `ask` gets an answer to the SQL, and its rows. Returns whether it does."""
    try:
        rows = ask(sql)
    except QueryError as error:
        fact(name, FAILURES.get(error.status, "silent"))
        return False
    fact(name, "answers")
    report_rows(name, rows)
    return True


def report_vector(ask):
    """Where pgvector is installed, also a test distance, which must be 5."""
    with suppress(QueryError):
        rows = ask(VECTOR_SQL)
        report_rows("postgresql", rows)
        if rows == [["vector", "1"]]:
            report_rows("postgresql", ask(DISTANCE_SQL))


def report_postgresql(address, port, user, secret, database):
    """`database` is that of the applications."""
    ask = partial(query, address, port, user, secret)
    if report_query("postgresql", partial(ask, "postgres"), SERVER_SQL):
        report_vector(partial(ask, database))


def report_endpoints(address, user, secret, database, *endpoints):
    """For each `name=port`: the node that answers, and whether it is in recovery."""
    for name, port in parse_pairs(endpoints).items():
        report_query(name, partial(query, address, port, user, secret, database), ENDPOINT_SQL)

"""Reports the facts about a node or an endpoint that only SQL can find out."""

import json
from contextlib import suppress
from functools import partial

from script import INPUTS, SECRETS, fact, uptime
from sql_client import POSTGRES_PORT, REFUSED, WRONG_PASSWORD, QueryError, query

# Each row is the name of a fact and its value. Clients choose their own application_name, so it is percent-encoded.
# PostgreSQL 12 has no column wal_status, so that column is read from JSON.
SERVER_SQL = """
select 'recovery', pg_is_in_recovery();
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
select 'position', case when pg_is_in_recovery() then greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())
  else pg_current_wal_lsn() end - '0/0';
select 'restores', current_setting('restore_command', true) <> '';
select 'oldest-wal', ('x' || left(segment, 8))::bit(32)::bigint * 4294967296
  + ('x' || right(segment, 8))::bit(32)::bigint * pg_size_bytes(current_setting('wal_segment_size'))
  from (select min(right(name, 16) collate "C") segment from pg_ls_dir('pg_wal') name where length(name) = 24) oldest
  where not pg_is_in_recovery();
select 'idle-slots', string_agg(format('name=%s,bytes=%s', slot_name, greatest(pg_current_wal_lsn() - restart_lsn, 0)),
  ' ' order by restart_lsn) from pg_get_replication_slots() where not pg_is_in_recovery() and not active;
select 'checksums', current_setting('data_checksums');
select 'damaged', json_agg(database) from (select coalesce(datname, 'the shared catalogs') as database
  from pg_stat_database where checksum_failures > 0 order by 1) damaged;
select 'slots', string_agg(slot_name, ' ' order by slot_name) from pg_get_replication_slots() slot
  where not temporary and to_jsonb(slot) ->> 'wal_status' is distinct from 'lost';
select 'oldest', json_build_object('database', datname, 'age', age, 'isOpen', datallowconn)
  from pg_database, greatest(age(datfrozenxid), mxid_age(datminmxid)) age order by age desc limit 1;
select 'sessions', json_build_object('used', count(*), 'user', pg_get_userbyid(mode() within group (order by usesysid)),
  'stuck', count(*) filter (where wait_event = 'SyncRep' and query_start < now() - interval '10 s'),
  'limit', current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
    - coalesce(current_setting('reserved_connections', true)::int, 0))
  from pg_stat_get_activity(null) where backend_type = 'client backend' and pid <> pg_backend_pid();
"""
# Autovacuum keeps databases younger than this, unless something holds it back.
XID_AGE_USUAL = 200_000_000
HOLDER_SQL = f"""
select 'xid-holder', holder from (
  select format('session %s of %s', pid, usename), greatest(age(backend_xid), age(backend_xmin)) from pg_stat_activity
  union all select format('prepared transaction %L', gid), age(transaction) from pg_prepared_xacts
  union all select 'slot ' || slot_name, greatest(age(xmin), age(catalog_xmin)) from pg_replication_slots
) holders (holder, age) where age > {XID_AGE_USUAL} order by age desc limit 1
"""
# A database that DROP DATABASE has half removed has the connection limit -2.
DATABASES_SQL = (
    "select datname from pg_database where datallowconn and not datistemplate and datconnlimit <> -2 order by 1"
)
# This limit is above the ten tables that a plan names, so that the plan can say that there are more.
UNLOGGED_MAX = 12
# The search in all databases ends after this time, and a single database may take as long.
UNLOGGED_SECONDS = 2
# pg_relation_size would wait for a table that is locked, so this looks at the table's file. The owner of a database
# can set its search_path, and so replace the functions that the superuser calls.
UNLOGGED_SQL = f"""set search_path = pg_catalog; set statement_timeout = '{UNLOGGED_SECONDS} s';
select regexp_replace(concat_ws('.', current_database(), nspname, relname), '[[:space:][:cntrl:]]', '?', 'g')
  from pg_class join pg_namespace on pg_namespace.oid = relnamespace
  where case when relkind = 'r' and relpersistence = 'u'
    then (pg_stat_file(pg_relation_filepath(pg_class.oid), true)).size > 0 end
  order by 1 limit {UNLOGGED_MAX}"""
ENDPOINT_SQL = "select 'node', host(inet_server_addr()); select 'recovery', pg_is_in_recovery()"
# Takes a transaction ID as a write does, and leaves no data.
WRITE_SQL = f"""begin; {ENDPOINT_SQL};
select 'read-only', current_setting('transaction_read_only');
select 'commit', current_setting('synchronous_commit');
select txid_current() where not pg_is_in_recovery(); rollback"""
VECTOR_SQL = "select 'vector', count(*) from pg_extension where extname = 'vector'"
DISTANCE_SQL = "select 'distance', '[1,2,3]'::vector <-> '[4,6,3]'::vector"

FAILURES = {REFUSED: "refuses", WRONG_PASSWORD: "wrong-password"}


def report_rows(name, rows):
    """Prints a fact below this name for each row that has a value."""
    for row in rows:
        if len(row) == 2 and row[1]:
            fact(f"{name}.{row[0]}", row[1])


def report_error(key, text):
    for name, secret in SECRETS.items():
        if secret:
            text = text.replace(secret, f"<{name}>")
    if text:
        fact(key, " ".join(text[:500].split()))


def report_query(name, ask, sql):
    """Prints whether `ask` gets an answer to the SQL, and its rows. Returns the rows."""
    try:
        rows = ask(sql)
    except QueryError as error:
        fact(name, FAILURES.get(error.status, "silent"))
        report_error(f"{name}.error", error.text)
        return []
    fact(name, "answers")
    report_rows(name, rows)
    return rows


def try_write(ask, sql):
    """A node that refuses the write has still shown where the endpoint routes to."""
    try:
        return ask(sql)
    except QueryError as error:
        if error.status != REFUSED or not error.rows:
            raise
        report_error("write.refusal", error.text)
        return error.rows


def report_xid_holder(ask, rows):
    with suppress(QueryError, ValueError, LookupError, TypeError):
        if json.loads(dict(rows)["oldest"])["age"] > XID_AGE_USUAL:
            report_rows("postgresql", ask(HOLDER_SQL))


def report_vector(ask):
    """Reports whether pgvector is installed. If it is, it also calculates a distance, which must be 5."""
    with suppress(QueryError):
        rows = ask(VECTOR_SQL)
        report_rows("postgresql", rows)
        if rows == [["vector", "1"]]:
            report_rows("postgresql", ask(DISTANCE_SQL))


def report_unlogged(ask):
    """Reports the unlogged tables that have data, which no replica gets. Each database needs its own session."""
    deadline, tables, is_complete = uptime() + UNLOGGED_SECONDS, [], True

    def read_names(database, sql):
        nonlocal is_complete
        if uptime() < deadline:
            with suppress(QueryError):
                return ["".join(row) for row in ask(database, sql, UNLOGGED_SECONDS)]
        is_complete = False
        return []

    for database in read_names("postgres", DATABASES_SQL):
        tables += read_names(database, UNLOGGED_SQL)
    report_rows("postgresql", [["unlogged", " ".join(tables[:UNLOGGED_MAX])]])
    fact("postgresql.all-databases", "yes" if is_complete else "no")


def report_postgresql(superuser):
    """Reports the state of this host's PostgreSQL. Returns the rows of SERVER_SQL by name."""
    ask = partial(query, INPUTS["address"], POSTGRES_PORT, superuser, "POSTGRES_PASSWORD")
    rows = report_query("postgresql", partial(ask, "postgres"), SERVER_SQL)
    if rows:
        report_xid_holder(partial(ask, "postgres"), rows)
        report_vector(partial(ask, INPUTS["database"]))
        if ["recovery", "f"] in rows:
            report_unlogged(ask)
    return dict(row for row in rows if len(row) == 2)


def report_endpoint(name, port):
    """Reports which node answers at an endpoint of this proxy. The endpoint `write` is also tested with a write."""
    ask = partial(query, INPUTS["address"], port, INPUTS["user"], "APP_PASSWORD", INPUTS["database"])
    if name == "write":
        report_query(name, partial(try_write, ask), WRITE_SQL)
    else:
        report_query(name, ask, ENDPOINT_SQL)

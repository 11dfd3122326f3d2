"""Checks a scratch copy of PostgreSQL, and compares its rows with those of the primary."""

import re
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from time import monotonic

from pg_copy import DamagedBackupError
from pg_primary import QueryError, connect, name_node
from store import BackupError, list_names, quote

QUIET_SECONDS = 30

# The SQLSTATEs lock_not_available and deadlock_detected: another session holds the table.
LOCK_ERRORS = ("55P03", "40P01")

DAMAGE_FIX = "See “The data of a node is damaged” in docs/restore/postgresql.md."

DATABASES = "select datname, datistemplate from pg_database where datallowconn and datconnlimit <> -2 order by 1"

TABLES = """select c.oid, format('%I.%I', nspname, relname), relfilenode, relpersistence = 'u'
  from pg_class c join pg_namespace n on n.oid = relnamespace
  where relkind in ('r', 'm') and relispopulated and relpersistence <> 't'
  and (c.oid >= 16384 or relname = 'pg_largeobject' and pg_relation_size(c.oid) > 0) order by 2"""

IS_UNCHANGED = "select to_regclass(%s)::oid = %s and pg_relation_filenode(%s) = %s"

SNAPSHOT = """rollback; begin isolation level repeatable read read only;
  select pg_snapshot_xmax(s)::text, array(select pg_snapshot_xip(s)::xid::text) from pg_current_snapshot() s"""

# Transactions that have been open for a while, and are not committing.
POSITION = """select pg_current_wal_insert_lsn(), pg_current_xact_id()::text, array(
  select backend_xid::text from pg_stat_activity
    where xact_start < now() - interval '5 s' and coalesce(wait_event, '') !~* '^(SyncRep|WAL)'
  union select transaction::text from pg_prepared_xacts where prepared < now() - interval '5 s')"""

# Such as: checksum verification failed in file "./base/16384/16400", block 5: calculated 2B1 but expected 9A7F
# A table's further files end in `.1`, `_fsm` or `_vm`.
CHECKSUM_WARNING = re.compile(
    r"((?:global|(?:base|PG_\w+)/(\d+))/(\d+))(?:_[a-z]+)?\b.*\b[0-9A-F]{1,4}\b.*\b[0-9A-F]{1,4}\b"
)
FILES_NAMED_MAX = 20

# Large values are stored in a TOAST table, whose own name would mean nothing to people.
STORED_IN = """select min(coalesce(parent.oid, c.oid)::regclass::text)
  from pg_class c left join pg_class parent on parent.reltoastrelid = c.oid
  where pg_relation_filenode(c.oid) = %s::oid"""

NEEDS = """select 'extension ' || extname from pg_extension
  union select 'locale ' || unnest(array[datcollate, datctype]) from pg_database
  union select 'library ' || coalesce(substring(version(), 'musl'), 'glibc') from pg_database
    where datcollate !~ '^(C|POSIX)' """

MISSING_EXTENSIONS = "select extname from pg_extension except select name from pg_available_extensions"

RELATIONS = """select c.oid, c.oid::regclass::text, amname from pg_class c join pg_am a on a.oid = relam
  left join pg_index on indexrelid = c.oid
  where relkind in ('r', 'm', 't', 'i') and relpersistence = 'p' and amname = any(%s) and indisvalid is not false"""


@dataclass
class Fingerprint:
    """The primary's tables at the WAL position `lsn`. With `is_exact`, nothing was committing at that moment."""

    lsn: str = ""
    is_exact: bool = False
    # The number of rows and the sum of their hashes, by database and table.
    tables: dict = field(default_factory=dict)
    unlogged: list = field(default_factory=list)
    skipped: list = field(default_factory=list)
    # The primary's error for each table that it can't read.
    unreadable: dict = field(default_factory=dict)


def hash_table(session, table):
    return session.rows(f"select count(*), sum(hashtextextended(row(t.*)::text, 0)) from only {table} t")[0]


def take_snapshots(primary, sessions):
    """Tries until all sessions see exactly the commits before one position."""
    end, found = monotonic() + QUIET_SECONDS, Fingerprint()
    while not found.is_exact and monotonic() < end:
        snapshots = [session.rows(SNAPSHOT)[0] for session in sessions]
        found.lsn, own, idle = primary.rows(POSITION)[0]
        found.is_exact = all(following == own and set(running) <= set(idle) for following, running in snapshots)
    return found


def hash_unchanged(session, oid, table, file):
    """Like `hash_table`, but returns None for a table that is locked, or was dropped or rewritten since the snapshot.

    Raises QueryError if the server can't read the table for any other reason.
    """
    session.rows("savepoint one; set local lock_timeout = '1min'")
    try:
        hashed, failure = hash_table(session, table), None
    except QueryError as error:
        if error.state is None:
            raise
        hashed, failure = None, error
    # Releases the table's lock, which would hold up a migration.
    session.rows("rollback to one; release one")
    # TRUNCATE and ALTER TABLE ignore snapshots.
    if not session.value(IS_UNCHANGED, table, oid, oid, file):
        return None
    if failure and failure.state not in LOCK_ERRORS:
        raise failure
    return hashed


def hash_database(session, database, found):
    tables = found.tables[database] = {}
    for oid, table, file, is_unlogged in session.rows(TABLES):
        name = f"{database}.{table}"
        if is_unlogged:
            found.unlogged.append(name)
            continue
        try:
            hashed = hash_unchanged(session, oid, table, file)
        except QueryError as error:
            if error.state is None:
                raise
            found.unreadable[name] = error.words
            continue
        if hashed is None:
            found.skipped.append(name)
        else:
            tables[table] = hashed


def take_fingerprint(source):
    """Hashes all tables of the primary. Raises BackupError with the tables that the primary can't read."""
    with connect(source) as primary, ExitStack() as stack:
        # A session in a template would make CREATE DATABASE fail.
        names = [name for name, is_template in primary.rows(DATABASES) if not is_template]
        allowed = [name for name in names if primary.value("select has_database_privilege(%s, 'connect')", name)]
        sessions = {name: stack.enter_context(connect(source, name)) for name in allowed}
        found = take_snapshots(primary, sessions.values())
        found.skipped += [f"the database {name}" for name in names if name not in allowed]
        for name, session in sessions.items():
            hash_database(session, name, found)
            session.close()
        if found.unreadable:
            names, words = list_names(found.unreadable), quote(found.unreadable[min(found.unreadable)])
            raise BackupError(f"{name_node(source, primary)} can't read {names}: {words}.", DAMAGE_FIX)
    return found


def explain_checksums(source, output):
    """Returns a BackupError that names the tables of the damaged files in pg_basebackup's `output`, or else None.

    The server's warnings may be translated, so only the paths and the checksums in them are read.
    """
    files = {found.groups() for line in output if (found := CHECKSUM_WARNING.search(line[:500]))}
    if not files:
        return None
    with connect(source) as primary:
        names = [name_file(source, primary, *file) for file in sorted(files)[:FILES_NAMED_MAX]]
        return BackupError(f"{name_node(source, primary)} has damaged pages in {list_names(names)}.", DAMAGE_FIX)


def name_file(source, primary, path, database_oid, number):
    """Returns the table or index that is stored in this file of the primary, or the path if that is unknown."""
    with suppress(QueryError):
        database = primary.value("select max(datname) from pg_database where oid = %s::oid", database_oid or 0)
        with connect(source, database or "postgres") as session:
            if name := session.value(STORED_IN, number):
                return f"{database}.{name}" if database else name
    return path


def list_different(copy, found):
    """Yields the database and name of each table whose rows are not the primary's."""
    for database, tables in found.tables.items():
        with copy.connect(database) as session:
            present = {table for _, table, _, _ in session.rows(TABLES)}
            for table, hashed in tables.items():
                if table not in present or hash_table(session, table) != hashed:
                    yield database, table


def find_damage(session, schema, oid, method):
    check = "select msg from {}.verify_heapam({}) limit 1" if method == "heap" else "select {}.bt_index_check({})"
    try:
        return "".join(text for (text,) in session.rows(check.format(schema, int(oid))))
    except QueryError as error:
        return error.words


def check_database(session, database, methods):
    # Never committed: the copy may become production.
    session.rows("begin; set local session_replication_role = replica; create extension if not exists amcheck")
    schema = session.value("select extnamespace::regnamespace::text from pg_extension where extname = 'amcheck'")
    for oid, name, method in session.rows(RELATIONS, methods):
        if damage := find_damage(session, schema, oid, method):
            fix = "Check it on the primary, too. An earlier time may be intact, and `--copy` opens the rest."
            raise DamagedBackupError(f"{database}.{name} is damaged in the copy: {quote(damage)}.", fix)


def open_databases(copy):
    with copy.connect() as session:
        databases = session.rows(DATABASES)
    for database, _ in databases:
        with copy.connect(database) as session:
            yield database, session


def check_copy(copy, methods):
    """Reads all tables (`heap`) or also indexes (`btree`) with amcheck. Raises DamagedBackupError at a fault."""
    for database, session in open_databases(copy):
        check_database(session, database, methods)


def list_missing_extensions(copy):
    """The copy has their data, but can't read it."""
    return sorted({name for _, session in open_databases(copy) for (name,) in session.rows(MISSING_EXTENSIONS)})


def list_needs(copy):
    """What another server needs for this data, such as `extension vector`: see restore-fetch.sh."""
    return sorted({need for _, session in open_databases(copy) for (need,) in session.rows(NEEDS)})

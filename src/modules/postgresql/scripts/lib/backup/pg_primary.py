"""Talks to the primary of a PostgreSQL source, whichever node that is."""

import time
from contextlib import closing

from pg_wal import require_segment_size
from store import BackupError, quote

# The name of our role, and of our replication slot.
ROLE = "keybuzz_backup"

# Rows must read the same on the primary and in a copy, whatever a role or database has set.
SESSION = {
    "role": "none",
    "search_path": "pg_catalog",
    "timezone": "GMT",
    "datestyle": "ISO",
    "intervalstyle": "postgres",
    "extra_float_digits": 3,
    "bytea_output": "hex",
    "lc_monetary": "C",
    "statement_timeout": 0,
    "lock_timeout": 0,
    "idle_session_timeout": 0,
    "idle_in_transaction_session_timeout": 0,
    "default_transaction_read_only": "off",
    "synchronous_commit": "local",
}

# A restore leaves a comment on our role, as the restored cluster keeps its system identifier.
SERVER = """select json_build_object(
  'identity', concat(system_identifier, shobj_description(current_user::regrole, 'pg_authid')),
  'system', system_identifier::text,
  'major', current_setting('server_version_num')::int / 10000,
  'segmentBytes', pg_size_bytes(current_setting('wal_segment_size')),
  'superuser', pg_get_userbyid(10),
  'settings', (select json_object_agg(name, setting) from pg_settings where name in ('shared_preload_libraries',
    'max_prepared_transactions', 'max_locks_per_transaction', 'track_commit_timestamp', 'wal_level', 'wal_log_hints'))
) from pg_control_system()"""

# pg_receivewal reports every 10 s.
STREAM = """select json_build_object(
  'lagSeconds', case when state is distinct from 'streaming' then null
    when sent_lsn >= pg_current_wal_flush_lsn() and reply_time > now() - interval '15 s' then 0
    else greatest(0, extract(epoch from now() - reply_time + coalesce(write_lag, '0'))) end,
  'isLost', wal_status is not distinct from 'lost',
  'heldBytes', greatest(0, pg_current_wal_lsn() - restart_lsn),
  'limitBytes', pg_size_bytes(current_setting('max_slot_wal_keep_size'))
) from (select) one left join pg_replication_slots on slot_name = current_user
  left join pg_stat_replication on pid = active_pid"""


def build_conninfo(source):
    """Without the TCP settings, a cut cable goes unnoticed for many minutes."""
    return (
        f"host={','.join(source.addresses)} target_session_attrs=primary"
        f" user={ROLE} passfile={source.locate_secret('pgpass')}"
        " connect_timeout=3 tcp_user_timeout=20000 keepalives_idle=10 keepalives_interval=5"
    )


class QueryError(BackupError):
    """`state` is the SQLSTATE; None if there was no session."""

    def __init__(self, error):
        # libpq has a line for each node that it tried, and the primary's refusal is the one that matters.
        words = (str(error).partition("FATAL:")[2] or str(error).removeprefix("ERROR:")).strip().partition("\n")[0]
        super().__init__(f"PostgreSQL reports {quote(words)}.", "If it is healthy, type `deploy backup`.")
        self.state, self.words = error.pgcode, words


class Session:
    """A connection in which each statement commits. Raises QueryError."""

    def __init__(self, conninfo, database, **parameters):
        # It comes with Barman, and the status must also work before that is installed.
        import psycopg2

        self.errors = psycopg2.Error
        options = " ".join(f"-c{name}={value}" for name, value in SESSION.items())
        try:
            self.link = psycopg2.connect(conninfo, dbname=database, options=options, **parameters)
        except self.errors as error:
            raise QueryError(error) from error
        if "connection_factory" not in parameters:
            self.link.autocommit = True

    def rows(self, sql, *values):
        try:
            with self.link.cursor() as cursor:
                cursor.execute(sql, values or None)
                return cursor.fetchall() if cursor.description else []
        except self.errors as error:
            raise QueryError(error) from error

    def value(self, sql, *values):
        return self.rows(sql, *values)[0][0]

    def close(self):
        self.link.close()


def connect(source, database="postgres", **parameters):
    return closing(Session(build_conninfo(source), database, **parameters))


def name_node(source, session):
    """Returns the name of the host that this session is connected to."""
    address = session.link.info.host
    return source.hosts.get(address, address)


def describe_server(primary):
    """What tells one series from the next, and what a copy needs to start."""
    server = primary.value(SERVER)
    require_segment_size(server["segmentBytes"])
    return server


def describe_stream(source, series):
    """Returns the state of the slot, and as `until` the time up to which WAL has arrived; None if none is streaming."""
    asked = time.time()
    with connect(source) as primary:
        stream = primary.value(STREAM)
        is_same = series is not None and describe_server(primary)["identity"] == series.server["identity"]
    lag = stream.pop("lagSeconds")
    return {**stream, "until": asked - lag if is_same and lag is not None else None}


def find_streamed_until(source, series):
    """Like `describe_stream`, for callers that can do without the primary."""
    try:
        return describe_stream(source, series)["until"]
    except QueryError:
        return None

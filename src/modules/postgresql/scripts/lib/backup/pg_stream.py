"""Streams a PostgreSQL source's WAL into Barman."""

import subprocess
import time

from pg_primary import ROLE, build_conninfo, connect, describe_server, describe_stream
from pg_series import TOOLS, Series, find_current
from pg_wal import PAGE_BYTES, parse_history, parse_lsn
from sandbox import build_attached
from store import VOLUME, BackupError, locked, wait_for, write_file, write_json

STREAM_SECONDS = 90

# No retention policy: Barman would also apply it while the newest backups are bad.
BARMAN = """[barman]
barman_user = barman
barman_home = {volume}/barman
barman_lock_directory = /run/keybuzz-barman
log_file = /var/log/barman/barman.log

[{name}]
conninfo = {conninfo} dbname=postgres
streaming_conninfo = {conninfo}
backup_method = postgres
immediate_checkpoint = true
streaming_archiver = on
streaming_archiver_name = {role}
slot_name = {role}
compression = pygzip
path_prefix = {tools}
"""

DROP_LOST_SLOT = """select pg_drop_replication_slot(slot_name) from pg_replication_slots
  where slot_name = current_user and wal_status = 'lost'"""
CREATE_SLOT = """select pg_create_physical_replication_slot(current_user, true)
  where not exists (select from pg_replication_slots where slot_name = current_user)"""


def read_forks(source):
    """Returns where each timeline of the primary ends, by timeline. Its current one ends at its position."""
    with connect(source, replication="true") as primary:
        _, timeline, position, _ = primary.rows("IDENTIFY_SYSTEM")[0]
        history = primary.rows(f"TIMELINE_HISTORY {int(timeline)}")[0][1] if timeline > 1 else ""
    return {**parse_history(history), timeline: parse_lsn(position)}


def has_same_end(source, archive):
    """False if the primary was set back, as by a disk's snapshot. The stream would overwrite the writes since then."""
    from psycopg2.extras import PhysicalReplicationConnection

    received = archive.read_segment(archive.newest).rstrip(b"\0")
    if not received:
        return True
    offset = (len(received) - 1) // PAGE_BYTES * PAGE_BYTES
    start, page = archive.find_start(archive.newest) + offset, received[offset:]
    if read_forks(source)[archive.timeline] < start + len(page):
        return False
    with connect(source, connection_factory=PhysicalReplicationConnection) as primary:
        cursor = primary.link.cursor()
        cursor.start_replication(start_lsn=start, timeline=archive.timeline)
        message = wait_for(30, cursor.read_message)
    if message is None:
        raise BackupError(f"The primary of {source.name} sends no WAL.", "Check the network.")
    return message.payload.startswith(page)


def can_continue(series, primary):
    """Whether the primary still has the segment at which the stream stopped, in its own history."""
    archive = series.read_archive()
    if archive.newest is None:
        return True
    oldest = primary.value('select min(right(name, 16) collate "C") from pg_ls_waldir() where length(name) = 24')
    forks = read_forks(series.source)
    is_ancestor = archive.forks.items() <= forks.items()
    is_reached = forks.get(archive.timeline, -1) >= archive.find_start(archive.newest)
    if not (is_ancestor and is_reached and oldest <= archive.newest[8:]):
        return False
    return archive.timeline < max(forks) or has_same_end(series.source, archive)


def open_series(source):
    """Returns the series that the primary's WAL belongs to, which may be a new one."""
    series = find_current(source)
    with connect(source) as primary:
        primary.rows(DROP_LOST_SLOT)
        primary.rows(CREATE_SLOT)
        server = describe_server(primary)
        is_same = series is not None and series.server["identity"] == server["identity"]
        if not is_same or not can_continue(series, primary):
            series = Series(source, series.number + 1 if series else 1)
    conninfo = build_conninfo(source)
    settings = BARMAN.format(volume=VOLUME, name=series.name, conninfo=conninfo, role=ROLE, tools=TOOLS)
    write_file(series.home / "barman.conf", settings)
    write_json(series.home / "server.json", {"since": time.time(), **(series.server or {}), **server})
    return series


def stream(source):
    """Runs until the connection ends."""
    series = open_series(source)
    subprocess.run(build_attached(series.confine(), series.command("receive-wal")), check=False)


def await_stream(source):
    """Returns the current series once its WAL is streaming."""

    def find_streaming():
        series = find_current(source)
        return describe_stream(source, series)["until"] and series

    if series := wait_for(STREAM_SECONDS, find_streaming):
        return series
    raise BackupError(f"The WAL of {source.name} is not streaming.", f"See journalctl -u {source.unit('stream')}.")


def receive_all(series):
    """Waits until all that was written so far has arrived, in finished segments."""
    asked = time.time()
    with connect(series.source) as primary:
        # An idle server would not switch.
        primary.rows("select pg_current_xact_id()")
        name = primary.value("select pg_walfile_name(pg_switch_wal() - 1)")
        # Barman only archives a segment once the next has begun.
        primary.rows("select pg_current_xact_id()")
    if not wait_for(600, lambda: (series.read_archive().newest or "") > name):
        raise BackupError(f"The WAL segment {name} did not arrive within 10 min.", "Check the network, then try again.")
    series.confirm(asked)


def archive_segments(series):
    with locked(f"{series.name}.archive"):
        if len(list(series.directory.glob("streaming/*"))) > 1:
            series.barman("archive-wal")

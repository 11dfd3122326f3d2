"""What the backups of a PostgreSQL source need every minute."""

import fcntl
import shutil
import time
from contextlib import suppress
from itertools import pairwise

from pg_primary import QueryError, connect, find_streamed_until
from pg_series import find_current, find_last_filled, list_backups, list_series
from pg_stream import DROP_LOST_SLOT, archive_segments
from pg_wal import SEGMENT_NAME, read_file
from store import DAY, is_running, locked, read_json, write_json

KEPT_DAYS = 14
KEPT_BACKUPS_MIN = 2

# A base backup loads the primary, so one that failed is not repeated at once.
RETRY_SECONDS = 3600

# Each minute: 450 GB a day.
SCRUBBED_SEGMENTS = 20


def list_expired(backups, tested, now):
    """Those that no time in the last KEPT_DAYS needs. `tested` is the name of the one that last passed its test."""
    return [
        backup
        for backup, following in list(pairwise(backups))[: 1 - KEPT_BACKUPS_MIN]
        if min(backup.until or backup.ended, following.ended) < now - KEPT_DAYS * DAY and backup.name != tested
    ]


def apply_retention(source):
    """Deletes nothing while the newest backups are in doubt, or one is being copied."""
    backups, test = list_backups(source), source.read_result("restore-test") or {}
    if "backup" not in test or find_last_filled(backups) is not None:
        return
    with suppress(BlockingIOError), locked(f"{source.name}.retention", fcntl.LOCK_EX | fcntl.LOCK_NB):
        for backup in list_expired(backups, test["backup"], time.time()):
            backup.series.barman("delete", backup.name)
        for series in list_series(source)[:-1]:
            if not series.list_backups() and series.confirmed["at"] < time.time() - KEPT_DAYS * DAY:
                shutil.rmtree(series.directory, ignore_errors=True)
                shutil.rmtree(series.locks, ignore_errors=True)
                shutil.rmtree(series.home)


def scrub(series):
    """Reads some segments, all in turn, as the restore test only replays a day. A damaged one becomes a gap."""
    paths = sorted(path for path in series.directory.glob("wals/*/*") if SEGMENT_NAME.fullmatch(path.name))
    size = series.server["segmentBytes"]
    last = read_json(series.home / "scrubbed.json") or ""
    due = sorted(paths, key=lambda path: path.name <= last)[:SCRUBBED_SEGMENTS]
    for path in due:
        # The first base backup of a series deletes the segments before it.
        with suppress(FileNotFoundError):
            if len(read_file(path, size)) != size:
                path.rename(path.with_suffix(".damaged"))
    if due:
        write_json(series.home / "scrubbed.json", due[-1].name)


def drop_lost_slots(source):
    """Patroni can't advance a replica's slot once it is lost, but it creates one that is missing."""
    for address in source.addresses:
        with suppress(QueryError), connect(source, host=address, target_session_attrs="standby") as replica:
            replica.rows(DROP_LOST_SLOT)


def needs_backup(series):
    """True after a gap, or some time after a failure."""
    last = series.source.read_result("backup")
    if last and "reason" in last and last["at"] > series.server["since"]:
        return time.time() - last["at"] > RETRY_SECONDS
    return not any(backup.is_whole for backup in series.list_backups())


def keep_up(source):
    """Retention comes first, as the rest needs room on the volume. The rest must go on if it fails."""
    is_backing_up = is_running(source.unit("backup"))
    try:
        if not is_backing_up:
            apply_retention(source)
    finally:
        follow_stream(source, is_backing_up)


def follow_stream(source, is_backing_up):
    series = find_current(source)
    if series is None:
        return
    if until := find_streamed_until(source, series):
        series.confirm(until)
    drop_lost_slots(source)
    archive_segments(series)
    scrub(series)
    if until and not is_backing_up and needs_backup(series):
        source.start_job("backup")

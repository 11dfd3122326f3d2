"""The backups of a PostgreSQL source, read from Barman's files.

A series is one Barman server: base backups and the unbroken WAL stream that follows them. A restore or a lost slot
starts a new one, and the old one stays restorable.
"""

import math
import re
import shutil
from dataclasses import dataclass
from datetime import datetime
from itertools import pairwise
from pathlib import Path

from pg_wal import PAGE_BYTES, TEXT_BYTES_MAX, Archive, parse_lsn, read_file
from sandbox import confine, run_confined
from store import DAY, SUSPECT_DAYS, VOLUME, BackupError, format_flag, format_time, merge_windows, read_json, write_json

TOOLS = Path("/usr/lib/postgresql/17/bin")
BARMAN_USER = "barman"

# The upkeep job confirms the stream every minute. Files that are written much later may only be catching up.
CONFIRMED_SECONDS = 120


class Series:
    def __init__(self, source, number):
        self.source, self.number, self.name = source, number, f"{source.name}-{number}"
        self.directory = VOLUME / "barman" / self.name
        # A server can fill each directory that Barman may write to, so its locks are on the volume too.
        self.locks = VOLUME / "locks" / self.name
        self.home = source.home / "series" / str(number)
        # What the stream found when it last connected: see `describe_server`.
        self.server = read_json(self.home / "server.json")
        # Everything up to the time `at` has arrived, in segments up to `segment`.
        self.confirmed = read_json(self.home / "confirmed.json") or {"at": 0, "segment": ""}
        self.streamed_until = 0

    def confine(self):
        """Returns the properties of Barman's unit, which sees only this series and the password of its source.

        pg_basebackup writes to any path that the server names, and all sources share the user barman.
        """
        self.locks.parent.mkdir(mode=0o700, exist_ok=True)
        for directory in (self.directory, self.locks):
            directory.mkdir(exist_ok=True)
            shutil.chown(directory, BARMAN_USER, BARMAN_USER)
        reads = (self.home / "barman.conf", self.source.locate_secret("pgpass"))
        # Barman also prints its errors, so its shared log file is not needed.
        writes = (self.directory, f"{self.locks}:/run/keybuzz-barman", "/dev/null:/var/log/barman/barman.log")
        return confine(BARMAN_USER, reads=reads, writes=writes, peers=self.source.addresses)

    def command(self, verb, *arguments):
        return ["barman", "--config", str(self.home / "barman.conf"), verb, self.name, *arguments]

    def barman(self, verb, *arguments):
        return run_confined(self.confine(), *self.command(verb, *arguments))

    def read_archive(self):
        return Archive(self.directory, self.server["segmentBytes"], self.confirmed["segment"])

    def confirm(self, moment):
        segment = self.read_archive().newest or ""
        if self.confirmed["segment"] not in ("", segment):
            with open(self.home / "confirmed.log", "a") as log:
                print(self.confirmed["segment"], int(self.confirmed["at"]), file=log)
        self.confirmed = {"at": moment, "segment": segment}
        write_json(self.home / "confirmed.json", self.confirmed)

    def find_confirmed(self, segment):
        """The last time that needs no later segment. Not the file's own time: it may have arrived hours late."""
        log = self.home / "confirmed.log"
        entries = re.findall(r"^(\w{24}) (\d{10})$", log.read_text() if log.exists() else "", re.MULTILINE)
        entries.append((self.confirmed["segment"], self.confirmed["at"]))
        return max((int(moment) for name, moment in entries if name <= segment), default=0)

    def find_end(self, archive):
        """The time that all of its WAL reaches."""
        written, confirmed = math.ceil(archive.read_time(archive.newest)), int(self.confirmed["at"])
        return max(confirmed, self.streamed_until, written if written < confirmed + CONFIRMED_SECONDS else 0)

    def list_infos(self):
        """Yields the ID and Barman's record of each backup, finished or not."""
        for path in sorted(self.directory.glob("meta/*-backup.info")):
            lines = read_file(path, TEXT_BYTES_MAX).decode().splitlines()
            yield path.name.split("-")[0], dict(line.split("=", 1) for line in lines if "=" in line)

    def list_backups(self):
        """Returns the finished backups, oldest first."""
        infos = [(name, info) for name, info in self.list_infos() if info.get("status") == "DONE"]
        archive = self.read_archive()
        backups = [self.read_backup(name, info, archive) for name, info in infos]
        return [backup for backup in backups if (backup.directory / "data/global/pg_control").exists()]

    def read_backup(self, name, info, archive):
        ended, end = math.ceil(datetime.fromisoformat(info["end_time"]).timestamp()), parse_lsn(info["end_xlog"])
        segments = archive.follow(parse_lsn(info["begin_xlog"])) if archive.includes(int(info["timeline"]), end) else []
        until, is_whole = None, archive.newest in segments[-1:]
        if segments and archive.find_start(segments[-1]) + archive.segment_bytes >= end:
            until = max(ended, self.find_end(archive) if is_whole else self.find_confirmed(segments[-1]))
        return Backup(self, name, int(info["size"]), ended, until, segments, is_whole and until is not None)


@dataclass
class Backup:
    """A base backup. It can be restored to any time from `ended` to `until`, which is None if its own WAL is gone."""

    series: Series
    name: str
    size: int
    ended: int
    until: int | None
    segments: list[str]
    # Its WAL reaches the end of the series.
    is_whole: bool

    @property
    def directory(self):
        return self.series.directory / "base" / self.name

    def list_tablespaces(self):
        return [path.name for path in self.directory.glob("[0-9]*")]

    def is_empty(self):
        return not self.list_tablespaces() and not any(map(has_rows, self.directory.glob("data/base/*/*")))

    def has_lost_data(self, earlier):
        """A cluster that was created anew is not empty for long: applications create their tables in it."""
        is_new = self.series.server["system"] != earlier.series.server["system"]
        return (self.is_empty() or (is_new and self.size * 2 < earlier.size)) and not earlier.is_empty()


def has_rows(path):
    """Files of users have numbers from 16384 on. Pages of indexes and sequences end in a special space."""
    if not path.name.isdigit() or int(path.name) < 16384:
        return False
    with open(path, "rb") as file:
        return int.from_bytes(file.read(18)[16:], "little") == PAGE_BYTES


def list_series(source):
    numbers = sorted(int(path.parent.name) for path in source.home.glob("series/*/server.json"))
    return [Series(source, number) for number in numbers]


def find_current(source):
    """Returns None before the stream has first connected."""
    return next(reversed(list_series(source)), None)


def list_backups(source, streamed_until=None):
    """Oldest first. `streamed_until` is newer knowledge about the current series than the upkeep job's."""
    all_series = list_series(source)
    if streamed_until is not None:
        all_series[-1].streamed_until = int(streamed_until)
    return [backup for series in all_series for backup in series.list_backups()]


def list_windows(backups):
    """Returns `[from, until]` of each stretch of time that can be restored, oldest first."""
    return merge_windows([backup.ended, backup.until] for backup in backups if backup.until is not None)


def find_last_filled(backups):
    """Returns the last backup that has data which the newest lacks, if that loss is recent; usually None."""
    for before, after in reversed(list(pairwise(backups))):
        if backups[-1].has_lost_data(before):
            return before if after.ended > backups[-1].ended - SUSPECT_DAYS * DAY else None
    return None


def choose_backups(source, backups, moment):
    """Returns those that reach this time, or for None the last write, newest first. Raises BackupError without any."""
    windows = list_windows(backups)
    if not windows:
        raise BackupError(f"There is no usable backup of {source.name}.", f"Type `backup {source.name}` to take one.")
    if moment is None:
        chosen = [backup for backup in backups if backup.is_whole and backup.series is backups[-1].series]
    else:
        chosen = [backup for backup in backups if backup.ended <= moment <= (backup.until or 0)]
    if not chosen:
        raise explain_gap(windows, moment)
    return chosen[::-1]


def explain_gap(windows, moment):
    before = max((until for _, until in windows if moment is None or until < moment), default=None)
    after = min((start for start, _ in windows if moment is not None and start > moment), default=None)
    if before is None:
        return BackupError(f"The oldest backup is from {format_time(after)}.", f"Use {format_flag(after)} or later.")
    if after is None:
        return BackupError(f"WAL is missing after {format_time(before)}.", f"Use {format_flag(before)} or earlier.")
    return BackupError(
        f"No backup covers the time from {format_time(before)} to {format_time(after)}.",
        f"The nearest times are {format_flag(before)} and {format_flag(after)}.",
    )

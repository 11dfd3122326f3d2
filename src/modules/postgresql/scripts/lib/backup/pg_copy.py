"""Recovers a PostgreSQL backup in a scratch copy, and makes sure that no WAL was left out.

Not `barman restore`: it skips the segment that is still being streamed, and rewrites settings that production needs.
"""

import fcntl
import re
import shutil
from contextlib import closing, suppress
from datetime import datetime, timezone

from pg_primary import Session
from pg_series import BARMAN_USER, TOOLS
from pg_wal import format_lsn, is_compressed, is_last_record, parse_history
from sandbox import confine, run_confined
from scratch import Scratch, find_software, read_output
from store import DAY, BackupError, format_flag, is_running, locked, quote, require_room, run, wait_for

SHUTDOWN_SECONDS = 1800

SETTINGS = {
    "config_file": "/dev/null",
    "hba_file": "/copy/wal/pg_hba.conf",
    "ident_file": "/dev/null",
    "listen_addresses": "",
    "unix_socket_directories": "/copy/run",
    "dynamic_shared_memory_type": "sysv",
    "restore_command": "if [ -e /copy/wal/%f.gz ]; then gzip -dc /copy/wal/%f.gz; else cat /copy/wal/%f; fi >%p",
    "recovery_target_action": "promote",
    # With it, recovery ends if the primary ever had higher limits than the copy.
    "hot_standby": "off",
    # Nothing may change the data: no pg_cron, no subscription.
    "max_worker_processes": 0,
    "autovacuum": "off",
    "jit": "off",
    "fsync": "off",
    "wal_recycle": "off",
}


def check_needs(backup, freed=0):
    """Returns the software for a copy. Raises BackupError if that or room is missing, even with `freed` bytes more."""
    archive = backup.series.read_archive()
    wal = sum(archive.use(name, lambda path: path.stat().st_size) or 0 for name in backup.segments)
    require_room(backup.size + wal - freed, f"a copy of {backup.series.source.name}")
    return find_software(backup.series.source, f"postgresql-{backup.series.server['major']}")


class DamagedBackupError(BackupError):
    """An older backup may still be good."""


class Copy(Scratch):
    def __init__(self, backup, purpose):
        super().__init__(backup.series.source, purpose)
        self.backup, self.server, self.archive = backup, backup.series.server, backup.series.read_archive()
        self.data = self.work / "data"

    def connect(self, database="postgres"):
        return closing(Session(f"host={self.work}/run", database, user=self.server["superuser"]))

    def ask(self, sql, *values):
        with self.connect() as session:
            return session.value(sql, *values)

    def fill(self):
        self.remove()
        self.create(check_needs(self.backup))
        with locked(f"{self.source.name}.retention", fcntl.LOCK_SH):
            self.copy_data()
            self.copy_wal()
        (self.work / "run").mkdir()
        (self.data / "recovery.signal").touch()
        self.hand_over()

    def copy_data(self):
        tablespaces = self.backup.list_tablespaces()
        run("cp", "-a", *(self.backup.directory / name for name in ("data", *tablespaces)), self.work)
        for name in tablespaces:
            (self.data / "pg_tblspc" / name).unlink(missing_ok=True)
            (self.data / "pg_tblspc" / name).symlink_to(f"../../{name}")
        properties = confine(BARMAN_USER, reads=[f"{self.work}:/copy"])
        try:
            run_confined(properties, TOOLS / "pg_verifybackup", "--no-parse-wal", "--exit-on-error", "/copy/data")
        except BackupError as error:
            fix = f"Type `backup {self.source.name}` to take a new one."
            raise DamagedBackupError(f"The backup {self.backup.name} is damaged. {error.reason}", fix) from error
        self.data.chmod(0o700)

    def copy_wal(self):
        wal = self.work / "wal"
        wal.mkdir()
        (wal / "pg_hba.conf").write_text("local all all trust\n")
        if self.archive.history:
            (wal / f"{self.archive.timeline:08X}.history").write_bytes(self.archive.history)
        # Before the copy, as the stream keeps writing. pg_receivewal fills a new segment with zeros.
        last = self.backup.segments[-1]
        content = self.archive.read_segment(last)
        is_read = len(content) == self.archive.segment_bytes
        self.received = self.archive.find_start(last) + (len(content.rstrip(b"\0")) if is_read else 1 << 20)
        for name in self.backup.segments:
            self.archive.use(name, lambda path: shutil.copy(path, wal / (path.stem + ".gz" * is_compressed(path))))

    def replay(self, **target):
        """Starts PostgreSQL with these recovery settings. Returns False if it stops instead of opening."""
        timeline = self.archive.timeline if self.archive.history else "current"
        settings = {**self.server["settings"], **SETTINGS, "recovery_target_timeline": timeline, **target}
        own, aside = self.data / "postgresql.auto.conf", self.directory / "postgresql.auto.conf"
        with suppress(FileNotFoundError):
            own.rename(aside)
        self.start("/postgres", "-D", "/copy/data", *(f"--{name}={value}" for name, value in settings.items()))
        wait_for(DAY, lambda: self.is_open() or not is_running(self.unit))
        with suppress(FileNotFoundError):
            aside.rename(own)
        return self.is_open()

    def shut_down(self):
        """Stops PostgreSQL with a fast shutdown (SIGINT), which still writes a checkpoint.

        `systemctl stop` can't do that. With PrivatePIDs, systemd 257 sometimes takes the main process for "not our
        child", and then kills it without waiting.
        """
        run("systemctl", "kill", "--kill-whom=main", "--signal=INT", self.unit)
        wait_for(SHUTDOWN_SECONDS, lambda: not is_running(self.unit))
        self.stop()

    def is_open(self):
        """The last line of that file is the server's state."""
        with suppress(FileNotFoundError):
            return read_output(self.data / "postmaster.pid").split()[-1:] == ["ready"]
        return False

    def explain_stop(self):
        log = self.read_log()
        errors = re.findall(r"(?:FATAL|PANIC): +(?!the database system)(.*)|^(gzip: .*)", log, re.MULTILINE)
        words = "".join(errors[0]) if errors else log.strip().rpartition("\n")[2]
        fix = f"Type `backup {self.source.name}` for a new backup, or `deploy backup` if software is missing."
        return BackupError(f"The copy of {self.source.name} did not recover: {quote(words)}.", fix)

    def recover(self, **target):
        """From the start. PostgreSQL itself stops if the WAL ends before a target."""
        self.fill()
        if not self.replay(**target):
            raise self.explain_stop()

    def read_end(self):
        """The position at which recovery ended."""
        history = self.ask(
            "select pg_read_file('pg_wal/' || left(pg_walfile_name(pg_current_wal_lsn()), 8) || '.history')"
        )
        return list(parse_history(history).values())[-1]

    def read_last_commit(self):
        """None if there was none since the backup began."""
        return self.ask("select pg_last_xact_replay_timestamp()")

    def require_all_replayed(self):
        """PostgreSQL takes damaged WAL for the end of it."""
        end = self.read_end()
        name = self.archive.name_segment(end)
        start = self.archive.find_start(name)
        segment = self.archive.read_segment(name)
        if end >= self.received or is_last_record(segment, end - start, self.received - start):
            return
        commit = self.read_last_commit()
        safe = max(self.backup.ended, commit.timestamp() if commit else 0)
        raise BackupError(f"The WAL is damaged at {format_lsn(end)}.", f"Use {format_flag(safe)} or earlier.")

    def recover_to(self, moment):
        """Recovers all commits up to this time; for None, all."""
        if moment is None:
            self.recover()
            self.require_all_replayed()
            return
        self.fill()
        if not self.replay(recovery_target_time=datetime.fromtimestamp(moment, timezone.utc)):
            # A time only counts as reached when a later commit follows, and an idle database has none.
            stopped = self.explain_stop()
            if not self.replay() or ((commit := self.read_last_commit()) and commit.timestamp() > moment):
                raise stopped
            self.require_all_replayed()
        if self.ask("select bool_or(datconnlimit = -2) from pg_database"):
            self.stop_at_last_commit()

    def stop_at_last_commit(self):
        """Recovery runs up to the first later commit, but DROP DATABASE deletes its files before it commits."""
        commit = self.read_last_commit()
        self.fill()
        if commit and self.replay(recovery_target_time=commit, recovery_target_inclusive="off"):
            self.recover(recovery_target_lsn=format_lsn(self.read_end()))
        elif commit is None or commit.timestamp() <= self.backup.ended:
            self.recover(recovery_target="immediate")
        else:
            raise self.explain_stop()

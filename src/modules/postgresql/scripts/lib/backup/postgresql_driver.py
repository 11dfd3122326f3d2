"""Backs up and restores a PostgreSQL source. jobs.py lists what a driver does."""

import shlex
import time
import uuid
from contextlib import suppress
from itertools import pairwise

from pg_compare import (
    check_copy,
    explain_checksums,
    list_different,
    list_missing_extensions,
    list_needs,
    take_fingerprint,
)
from pg_copy import Copy, DamagedBackupError, check_needs
from pg_primary import ROLE, QueryError, connect, describe_stream, find_streamed_until
from pg_series import choose_backups, find_current, find_last_filled, list_backups, list_windows
from pg_stream import archive_segments, await_stream, receive_all, stream
from pg_upkeep import keep_up
from scratch import Scratch
from store import (
    BackupError,
    ProgramError,
    count,
    format_flag,
    format_size,
    format_time,
    list_names,
    require_room,
    run,
    write_json,
)

__all__ = ["back_up", "describe", "keep_copy", "keep_up", "plan_restore", "serve_copy", "stream", "test_restore"]


def back_up(source):
    series = await_stream(source)
    # One that was cut off would keep all later WAL from expiring.
    for name, info in series.list_infos():
        if info.get("status") != "DONE":
            series.barman("delete", name)
    with connect(source) as primary:
        require_room(int(primary.value("select sum(pg_database_size(oid)) from pg_database")), "a backup")
    if not any(series.directory.glob("wals/*/*")):
        # Barman wants to see a segment first.
        receive_all(series)
        archive_segments(series)
    try:
        series.barman("backup")
    except ProgramError as error:
        raise explain_checksums(source, error.output) or error from None
    # Not `barman backup --wait`, which hangs on an idle server.
    receive_all(series)
    archive_segments(series)
    name, info = list(series.list_infos())[-1]
    if info["status"] != "DONE":
        series.barman("check-backup", name)
    backup = next((one for one in series.list_backups() if one.name == name and one.is_whole), None)
    if backup is None:
        raise BackupError(f"The backup {name} lacks some of its WAL.", f"Type `backup {source.name}` to try again.")
    return {"text": f"full backup of {format_size(backup.size)}", "software": series.server["major"]}


def test_restore(source):
    series = await_stream(source)
    backup = choose_backups(source, series.list_backups(), None)[0]
    started, found = time.time(), take_fingerprint(source)
    receive_all(series)
    # Again, for the WAL since then. A backup that has ended meanwhile would be too new.
    copy = Copy(next(one for one in series.list_backups() if one.name == backup.name), "test")
    try:
        copy.recover(recovery_target_lsn=found.lsn, recovery_target_inclusive="off")
        if missing := list_missing_extensions(copy):
            raise BackupError(f"The copy lacks the extension {list_names(missing)}.", "Type `deploy backup` to add it.")
        check_copy(copy, ["heap", "btree"])
        different = list(list_different(copy, found))
    finally:
        copy.remove()
    names = [".".join(one) for one in different]
    if different and found.is_exact:
        fix = f"Type `backup {source.name}`, then `validate backup {source.name}`."
        raise BackupError(f"The copy differs from the primary in {list_names(names)}.", fix)
    for database, table in different:
        del found.tables[database][table]
    rows = [number for tables in found.tables.values() for number, _ in tables.values()]
    compared = f"{count(len(rows), 'table')} with {count(sum(rows), 'row')}"
    return {
        "text": f"the copy has the same {compared} as the primary at {format_time(started)}",
        "backup": backup.name,
        "software": series.server["major"],
        "notCompared": list_names(found.skipped + names),
        "notBackedUp": f"the rows of unlogged tables ({list_names(found.unlogged)})" if found.unlogged else "",
    }


def require_same_data(source, backups):
    """After a loss, the last write is not what people want back."""
    newest, system = backups[-1], backups[0].series.server["system"]
    if newest.series.server["system"] != system:
        last = max(one.until or 0 for one in backups if one.series.server["system"] == system)
        fix = f"Use {format_flag(last)} for the old data, or a later time for the new."
        raise BackupError(f"{source.name} was created anew, and both its old and new data are backed up.", fix)
    if filled := find_last_filled(backups):
        fix = f"{format_flag(filled.ended)} still has data, and a later time may have more."
        raise BackupError(f"The newest backup of {source.name} is empty.", fix)


def require_current(backup, current):
    """After a restore or a lost slot, the previous series doesn't end with the last write."""
    if backup.series.name != current.name and backup.series.server["system"] == current.server["system"]:
        fix = f"Use {format_flag(backup.until)} or earlier, or type `backup {current.source.name}` first."
        raise BackupError(f"No full backup covers the writes after {format_time(backup.until)}.", fix)


def find_backups(source, moment):
    """Returns the backups that reach this time, and whether they follow the primary."""
    series = find_current(source)
    streamed_until = find_streamed_until(source, series)
    backups = list_backups(source, streamed_until)
    chosen = choose_backups(source, backups, moment)
    if moment is None:
        require_same_data(source, backups)
        require_current(chosen[0], series)
    return chosen, streamed_until is not None and chosen[0].series.name == series.name


def plan_restore(source, moment, is_copy):
    (backup, *_), is_live = find_backups(source, moment)
    check_needs(backup, freed=Scratch(source, "kept").measure())
    if not is_copy and backup.list_tablespaces():
        raise refuse_tablespaces(source)
    return moment or (None if is_live else backup.until)


def refuse_tablespaces(source):
    return BackupError(f"KeyBuzz can't put the tablespaces of {source.name} back.", "Use `--copy`, then pg_dump.")


def make_copy(source, moment, purpose):
    """Returns a running copy from the newest backup whose tables are intact. pg_basebackup can miss a damaged page.

    An index can be rebuilt, so a damaged one is no reason to stay down. If no backup is intact, a copy that is only
    kept still opens, so that people can get at the rest of the data.
    """
    *newer, oldest = (Copy(backup, purpose) for backup in find_backups(source, moment)[0])
    for copy in newer:
        with suppress(DamagedBackupError):
            copy.recover_to(moment)
            check_copy(copy, ["heap"])
            return copy
    oldest.recover_to(moment)
    if purpose != "kept":
        check_copy(oldest, ["heap"])
    return oldest


def describe_copy(copy):
    commit = copy.read_last_commit()
    if commit is None:
        return f"It has the data of {format_time(copy.backup.ended)}"
    return f"Its last commit is from {format_time(commit.timestamp())}"


def keep_copy(source, moment):
    copy = make_copy(source, moment, "kept")
    missing = list_missing_extensions(copy)
    text = describe_copy(copy) + (f". It can't read the data of the extension {list_names(missing)}" if missing else "")
    return text, shlex.join(["psql", "-h", f"{copy.work}/run", "postgres", copy.server["superuser"]])


def serve_copy(source, moment):
    from psycopg2.extensions import encrypt_password

    copy = make_copy(source, moment, "restore")
    if any((copy.data / "pg_tblspc").iterdir()):
        raise refuse_tablespaces(source)
    text = describe_copy(copy)
    (copy.work / "needs").write_text("".join(f"{need}\n" for need in list_needs(copy)))
    with copy.connect() as session:
        password = source.read_password()
        session.rows(f"alter role {ROLE} password %s", encrypt_password(password, ROLE, session.link, "scram-sha-256"))
        session.rows(f"comment on role {ROLE} is %s", f"restore {uuid.uuid4()}")
        write_json(copy.work / "verifiers.json", dict(session.rows("select rolname, rolpassword from pg_authid")))
    copy.shut_down()
    if (copy.data / "postmaster.pid").exists():
        raise copy.explain_stop()
    # Patroni would take the copy's options from it.
    (copy.data / "postmaster.opts").unlink()
    (copy.work / "megabytes").write_text(run("du", "-sm", copy.data).split()[0])
    copy.serve()
    return text


def describe_gap(backups, current):
    """`newest` if the latest writes can't be restored, `older` for an earlier gap that no restore explains."""
    if backups and not (backups[-1].is_whole and backups[-1].series.name == current.name):
        return "newest"
    is_broken = any(
        one.series is not other.series and one.series.server["identity"] == other.series.server["identity"]
        for one, other in pairwise(backups)
    )
    return "older" if is_broken or not all(backup.is_whole for backup in backups) else "none"


def describe(source):
    series = find_current(source)
    try:
        found = describe_stream(source, series)
    except QueryError as error:
        found = {"until": None, "error": error.reason}
    backups = list_backups(source, found["until"])
    filled = find_last_filled(backups)
    return {
        "backups": [{"at": backup.ended, "bytes": backup.size} for backup in backups[-2:]],
        "windows": list_windows(backups)[-20:],
        "lastFilledAt": filled and filled.ended,
        "stream": {
            **found,
            "until": found["until"] or (series and series.confirmed["at"]) or None,
            "gap": describe_gap(backups, series),
        },
    }

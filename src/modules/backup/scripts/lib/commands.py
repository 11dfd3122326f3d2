"""What KeyBuzz's scripts do on the backup host. `mode` is KEYBUZZ_MODE, and `at` a time in seconds, or empty."""

import json
import math
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from jobs import find_driver
from off_site import DAMAGE_FIX
from sandbox import stop_following_links
from scratch import Scratch
from script import change, check, fact, fail, progress
from store import (
    VOLUME,
    BackupError,
    find_source,
    format_flag,
    format_time,
    is_running,
    list_names,
    list_sources,
    locked,
    quote,
    quote_error,
    wait_for,
    write_json,
)

JOBS = {"backup": "backed up", "restore-test": "restored into a scratch copy, and compared"}


@contextmanager
def explaining():
    """Wraps every command: keeps it from following links on the volume, and reports its errors to the worker."""
    try:
        stop_following_links()
        yield
    except BackupError as error:
        fail(error.reason, error.fix)
    except OSError as error:
        fail(f"The backup host reports {quote(error)}.", "Fix the cause, then try again.")


def describe(source):
    return {
        **find_driver(source).describe(source),
        "now": time.time(),
        "addresses": source.addresses,
        "isBackingUp": is_running(source.unit("backup")),
        "lastBackup": source.read_result("backup"),
        "lastTest": source.read_result("restore-test"),
    }


def try_describe(source):
    """Returns the state and None, or None and the error. A hacked source's files can cause any type of error."""
    try:
        return describe(source), None
    except Exception as error:
        return None, quote_error(error)


@explaining()
def report_status():
    sources = list_sources()
    with ThreadPoolExecutor() as pool:
        for source, (state, error) in zip(sources, pool.map(try_describe, sources), strict=True):
            if error:
                fact(f"source.{source.name}.unreadable", error)
            else:
                fact(f"source.{source.name}.state", json.dumps(state))
    if VOLUME.exists():
        fact("free-bytes", shutil.disk_usage(VOLUME).free)


def await_idle(job, source):
    wait_for(math.inf, lambda: not is_running(source.unit(job)))


def await_job(job, source):
    """Starts the timer's own unit, and returns its result. A job that is already running may lack the latest writes."""
    await_idle(job, source)
    started = time.time()
    subprocess.run(["systemctl", "start", source.unit(job)], check=False)
    result = source.read_result(job)
    if result is None or result["at"] < started:
        return {"reason": "Its job left no result.", "fix": "Type `status backup` to check the backup volume."}
    return result


def run_job(job, source):
    """A failure is a result: it pauses no run."""
    started = time.time()
    result = await_job(job, source)
    if "reason" in result:
        check(f"{job}.{source.name}", "fail", "failed", f"{source.name}: {result['reason']} {result['fix']}")
        return
    notes = {"Not compared": result.get("notCompared"), "Not backed up": result.get("notBackedUp")}
    text = ". ".join([result["text"], *(f"{title}: {names}" for title, names in notes.items() if names)])
    answer = "warn" if result.get("notCompared") else "pass"
    check(f"{job}.{source.name}", answer, f"{time.time() - started:.0f}s", f"{source.name}: {text}")


@explaining()
def run_jobs(mode, job, *names):
    for done, source in enumerate([find_source(name) for name in names]):
        change(job, source.name, JOBS[job])
        if mode == "apply":
            progress(f"{done}/{len(names)}", source.name)
            run_job(job, source)


@explaining()
def run_missing_jobs(mode, *names):
    """Those that have never run or failed the last time, and both if the backups are gone."""
    known = {source.name: source for source in list_sources()}
    for done, name in enumerate(names):
        if mode == "apply":
            await_idle("backup", find_source(name))
        state, error = try_describe(known[name]) if name in known else (None, None)
        if error:
            check(f"backup.{name}", "fail", "failed", f"The backups of {name} can't be read: {error}.")
            continue
        has_backups = state and state["backups"]
        for job, detail in JOBS.items():
            if has_backups and "text" in (known[name].read_result(job) or {}):
                continue
            change(job, name, detail)
            if mode == "apply":
                progress(f"{done}/{len(names)}", name)
                run_job(job, known[name])


@explaining()
def make_copy(mode, name, purpose, at):
    source, moment = find_source(name), int(at) if at else None
    driver, is_copy = find_driver(source), purpose == "kept"
    reached = driver.plan_restore(source, moment, is_copy)
    when = "the start of this run" if reached is None else format_time(reached)
    loss = getattr(driver, "loss", "all later writes are lost")
    effect = "kept for 24 h, in place of an earlier copy" if is_copy else loss
    change("copy", name, f"restored as of {when}; {effect}")
    if mode != "apply":
        return
    scratch = Scratch(source, purpose)
    with locked(f"{name}.copy"):
        Scratch(source, "kept").remove()
        if not is_copy:
            check("copy", "pass", "checked", driver.serve_copy(source, moment))
            return
        try:
            text, command = driver.keep_copy(source, moment)
        except BackupError as error:
            scratch.remove()
            check("copy", "fail", "failed", f"{error.reason} {error.fix}")
        else:
            check("copy", "pass", "kept", text)
            fact("open-copy", command)


@explaining()
def remove_copy(name):
    Scratch(find_source(name), "restore").remove()


@explaining()
def start_backup(name):
    find_source(name).start_job("backup")


@explaining()
def try_backup(name):
    """Says whether the restore can be undone."""
    source = find_source(name)
    result = await_job("backup", source)
    if "reason" in result:
        check("last", "warn", "failed", f"The data from before this restore is only on its hosts. {result['reason']}")
        return
    at = describe(source)["backups"][-1]["at"]
    write_json(source.home / "replaced.json", at)
    check("last", "pass", "kept", f"To undo this restore, restore {name} with {format_flag(at)}")


def report_damage(when, damaged):
    """The result names the first few of the damaged paths, and the run's log has all of them with restic's errors."""
    for path, error in sorted(damaged.items()):
        print(f" Damaged: {path!r}: {quote(error)}")
    names = list_names(path.lstrip("/") for path in damaged)
    text = f"The backups of {when} are back, except for what is damaged in the off-site copy: {names}."
    check("copy", "fail", "damaged", f"{text} Every backup that doesn't need these files can be restored. {DAMAGE_FIX}")


@explaining()
def restore_volume(mode, at):
    """A new host can only open the off-site copy once it has its tools."""
    if mode != "apply" and all(source.name != "off-site" for source in list_sources()):
        change("directory", VOLUME, "filled from the off-site copy, predicted")
        return
    source = find_source("off-site")
    snapshot = find_driver(source).choose(source, int(at) if at else None)
    when = format_time(snapshot.at)
    change("directory", VOLUME, f"restored as of {when}; its backups are kept in before-restore-<date>")
    if mode == "apply":
        damaged = find_driver(source).fetch_volume(source, snapshot)
        # After a second try, the newest of these only has what the first try restored.
        fact("kept-data", ", ".join(sorted(map(str, VOLUME.glob("before-restore-*")))))
        if damaged:
            report_damage(when, damaged)
        else:
            check("copy", "pass", "checked", f"It has the backups of {when}")

"""What the backup host's systemd units run: `jobs.py <job> <source>`. It needs no KeyBuzz.

A module's driver is in the file scripts/lib/backup/<module>_driver.py of that module. The driver is the object `DRIVER`
in that file. If the file has no such object, the file's own functions are the driver.

A driver has these functions, which take a source and raise BackupError. A `moment` is None for the last write.

    back_up, test_restore          return the job's result, with a `text` for people and the version of the `software`
    describe                       returns the state of the backups, read from their files: see state.ts
    stream, keep_up                only with a stream: run all the time, and every minute
    plan_restore(moment, is_copy)  returns the time that would be reached; None for the present
    keep_copy(moment)              returns a sentence about the copy, and the command that opens it
    serve_copy(moment)             returns that sentence, once the source's hosts can fetch the checked copy

Its optional `loss` says what a restore costs, if not all later writes.
"""

# needs: *_driver.py

import os
import sys
import time
from importlib import import_module

from off_site import OffSiteDriver
from own_state import OwnStateDriver
from sandbox import stop_following_links
from scratch import remove_expired
from store import BackupError, find_source, quote

# These two sources belong to the module `backup` itself.
OWN_DRIVERS = {"keybuzz": OwnStateDriver(), "off-site": OffSiteDriver()}

RECONNECT_SECONDS = 3


def find_driver(source):
    if source.kind in OWN_DRIVERS:
        return OWN_DRIVERS[source.kind]
    file = import_module(f"{source.kind}_driver")
    return getattr(file, "DRIVER", file)


def record(source, job, work):
    """Saves the result, for the status."""
    try:
        result = work(source)
    except BackupError as error:
        result = {"reason": error.reason, "fix": error.fix}
    except OSError as error:
        result = {"reason": f"The backup host reports {quote(error)}.", "fix": "Fix the cause, then try again."}
    print(result.get("reason") or result["text"])
    source.write_result(job, result)


def record_crash(source, job):
    """For a job that was killed or timed out, so that its earlier result doesn't stand for it."""
    result = {"reason": "Its job ended without a result.", "fix": f"See journalctl -u {source.unit(job)}."}
    source.write_result(job, result)


def retest_after_upgrade(source):
    """A test of the old version says nothing about the new one, whose software the backup host may lack."""
    backup, test = ((source.read_result(job) or {}).get("software") for job in ("backup", "restore-test"))
    if backup and test and backup != test:
        source.start_job("restore-test")


def keep_streaming(source, driver):
    """Starts over by itself: a unit that restarts during each failover would alert as a crashing service."""
    try:
        driver.stream(source)
    except BackupError as error:
        print(error.reason)
    time.sleep(RECONNECT_SECONDS)
    os.execv(sys.executable, sys.orig_argv)


def main(job, name, ending=None):
    """systemd calls it again after a backup or restore test, with its SERVICE_RESULT as `ending`."""
    stop_following_links()
    source = find_source(name)
    driver = find_driver(source)
    if ending is not None:
        if ending != "success":
            record_crash(source, job)
    elif job == "stream":
        keep_streaming(source, driver)
    elif job == "upkeep":
        remove_expired(source)
        driver.keep_up(source)
    elif job == "backup":
        remove_expired(source)
        record(source, job, driver.back_up)
        retest_after_upgrade(source)
    else:
        remove_expired(source)
        record(source, job, driver.test_restore)


if __name__ == "__main__":
    try:
        main(*sys.argv[1:])
    except BackupError as failure:
        sys.exit(failure.reason)

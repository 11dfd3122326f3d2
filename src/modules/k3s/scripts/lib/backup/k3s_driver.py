"""Backs up K3s' etcd snapshot and server token.

Only a master can take them, and the backup host has no login there. So it names an empty repository where the
masters look every minute (k3s/scripts/backup-access.sh), and takes what arrives first. They can't read any backup.
"""

import hashlib
import re
import secrets
import shutil
from contextlib import contextmanager

from dumps import DumpDriver
from scratch import read_pushed
from store import VOLUME, BackupError, count, is_running, quote, run, wait_for, write_file

PUSHED = VOLUME / "pushed/k3s"
PUSH_SECONDS = 300
OPEN_SECONDS = 600

# The maximum size of each file. etcd is not meant for more than 8 GB.
FILES = {"snapshot": 9 << 30, "token": 4096}

# docs.k3s.io/cli/token: the hash of the cluster's CA, and the password.
TOKEN = re.compile(rb"K10([0-9a-f]{64})::server:(.+)")

LIST_KEYS = """set -e
cd /copy/run
etcdutl snapshot restore ../dump/snapshot --data-dir default.etcd
url=http://127.0.0.1
etcd --listen-peer-urls $url:2380 --listen-client-urls $url:2379 --advertise-client-urls $url:2379 2>log &
etcdctl --dial-timeout 5m --command-timeout 5m get / --prefix --keys-only
echo listed
"""


def remove_inboxes():
    for directory in PUSHED.glob("inbox*"):
        # A slower master may still be writing.
        shutil.rmtree(directory, ignore_errors=True)


@contextmanager
def open_inbox():
    """Yields a new repository with the key that the masters have, and asks them to push to it."""
    remove_inboxes()
    inbox, request = PUSHED / f"inbox-{secrets.token_hex(8)}", PUSHED / "inbox"
    try:
        for name in ("data", "index", "locks", "snapshots"):
            (inbox / name).mkdir(parents=True)
        run("cp", "-a", PUSHED / "config", PUSHED / "keys", inbox)
        run("chown", "-Rh", "restic-rest-server:", inbox)
        # restic-rest-server only serves the files of a repository.
        write_file(request / "config", inbox.name)
        yield inbox
    finally:
        remove_inboxes()


def read_token(directory):
    """Returns what identifies the cluster, and the key in etcd that this token decrypts (K3s' `storageKey`)."""
    if token := TOKEN.fullmatch((directory / "token").read_bytes().strip()):
        return token[1].decode(), f"/bootstrap/{hashlib.sha256(token[2]).hexdigest()[:12]}"
    raise BackupError("A master has sent no valid server token.", "Check server/token in its data directory.")


def is_complete(path):
    """etcd ends a snapshot with its SHA-256."""
    digest = hashlib.sha256()
    end = max(0, path.stat().st_size - digest.digest_size)
    with open(path, "rb") as file:
        while chunk := file.read(min(1 << 20, end - file.tell())):
            digest.update(chunk)
        return file.read() == digest.digest()


def list_keys(scratch):
    """Uses the backup host's own etcd, as K3s has no separate etcd binary."""
    home = scratch.work / "run"
    home.mkdir()
    (home / "start").write_text(LIST_KEYS)
    scratch.hand_over()
    scratch.start("/usr/bin/sh", "/copy/run/start")
    wait_for(OPEN_SECONDS, lambda: not is_running(scratch.unit))
    scratch.stop()
    lines = scratch.read_log().splitlines() or ["no output"]
    if lines[-1] != "listed":
        raise BackupError(f"etcd can't open the snapshot: {quote(lines[-1])}.", "Type `backup k3s`, then try again.")
    return [line for line in lines if line.startswith("/")]


class K3sDriver(DumpDriver):
    def dump(self, source, directory):
        with open_inbox() as inbox:
            pushed = wait_for(PUSH_SECONDS, lambda: next(inbox.glob("snapshots/" + "[0-9a-f]" * 64), None))
            if pushed is None:
                fix = "See `logs <master> keybuzz-push-k3s`. If the masters are new, type `deploy backup`."
                raise BackupError(f"No master has sent a snapshot within {PUSH_SECONDS // 60} min.", fix)
            key_file = source.locate_secret("transfer")
            for name, size in FILES.items():
                file = directory / name
                file.touch()
                read_pushed(inbox, key_file, "dump", pushed.name, name, target=file, limits=[f"LimitFSIZE={size}"])
        if not is_complete(directory / "snapshot"):
            fix = "Turn off etcd-snapshot-compress if it is on, then type `backup k3s`."
            raise BackupError("A master has sent a damaged or compressed snapshot.", fix)
        return {"items": 1, "identity": read_token(directory)[0]}

    def check_copy(self, scratch, _snapshot):
        _, bootstrap = read_token(scratch.dump)
        keys = list_keys(scratch)
        if bootstrap not in keys:
            fix = "If the token was rotated, restart K3s on each master. Then type `backup k3s`."
            raise BackupError("The server token does not belong to the snapshot.", fix)
        return {
            "text": f"etcd reads {count(len(keys), 'key')} from the snapshot, and the server token belongs to it",
            "command": f"ls -l {scratch.dump}",
        }


DRIVER = K3sDriver()

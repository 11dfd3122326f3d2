"""KeyBuzz's own state. Its jobs run on the orchestrator, with the environment of keybuzz-worker.service.

src/cli/restore-self.ts restores it.
"""

import hashlib
import json
import os
import re
import subprocess
import time
from base64 import b64encode
from contextlib import suppress
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from urllib.parse import unquote, urlsplit

from dumps import DumpDriver
from remote import REPOSITORIES, RemoteRepository
from scratch import USER
from snapshots import find_predecessor
from store import DAY, BackupError, count, is_running, quote, read_json, run, wait_for, write_json

HOME = Path("/etc/keybuzz")
PROGRAM = "/usr/bin/keybuzz"

PATH_VARIABLES = [f"KEYBUZZ_{name}" for name in ("INVENTORY", "POLICY", "KNOWN_HOSTS", "CREDENTIALS")]
# Not set with an SSH agent.
KEY_VARIABLE = "KEYBUZZ_SSH_KEY"

# Like that in src/config/redis-url.ts.
REDIS_URL = re.compile(r"([a-z+]+)://(?:([^:]*):?(.*)@)?([^@/]*)/?([^@]*)")

AUDITOR = {
    "people": {"root": {"name": "root", "logins": ["root"]}},
    "rules": [{"who": ["root"], "verbs": ["audit"]}],
    "approvals": {"self": "confirm", "disruptive": {"by": ["root"]}, "destructive": {"by": ["root"]}},
}


def format_address(address, port):
    parts = urlsplit(f"//{address}")
    return ["-h", parts.hostname, "-p", str(parts.port or port)]


def call_redis(password, seconds, *arguments):
    return run("redis-cli", *(["--askpass"] if password else []), *arguments, input=unquote(password), timeout=seconds)


def find_primary(sentinels, name, password):
    for sentinel in sentinels:
        with suppress(BackupError, ValueError):
            address = format_address(sentinel, 26379)
            host, port = call_redis(password, 10, *address, "sentinel", "get-master-addr-by-name", name).split()
            return ["-h", host, "-p", port]
    raise BackupError("No Sentinel knows KeyBuzz's Redis.", "Type `keybuzz doctor` on its host.")


def save_redis(path):
    """Returns the snapshot's notes about it. Its first run tells a Redis from one that was emptied."""
    scheme, user, password, hosts, rest = REDIS_URL.fullmatch(os.getenv("REDIS_URL") or "redis://127.0.0.1").groups("")
    if scheme == "redis+unix":
        socket, _, rest = rest.partition("?db=")
        address = ["-s", f"/{socket}"]
    elif scheme == "redis+sentinel":
        name, _, rest = rest.partition("/")
        address = find_primary(hosts.split(","), name, password)
    else:
        address = format_address(hosts, 6379) + (["--tls"] if scheme == "rediss" else [])
    database, prefix = rest or "0", os.getenv("KEYBUZZ_REDIS_PREFIX") or "keybuzz"
    options = [*address, "-n", database, *(["--user", unquote(user)] if user else [])]
    call_redis(password, 1800, *options, "--rdb", path)
    oldest = call_redis(password, 10, *options, "zrange", f"{{{prefix}}}:runs", "0", "0").strip()
    first = call_redis(password, 10, *options, "get", f"{{{prefix}}}:first-run").strip() or oldest
    if not first:
        raise BackupError("KeyBuzz's Redis has no runs.", "If it has lost its data, type `restore keybuzz`.")
    keys = re.search(r"(\d+) keys read", run("redis-check-rdb", path))
    return {"items": int(keys[1]), "identity": first, "database": int(database), "prefix": prefix}


def verify_logs(scratch, notes):
    """Returns the reply of `audit verify`, which runs in the copy's network, with the copy's inventory."""
    write_json(scratch.work / "policy.yaml", AUDITOR)
    environment = {
        "PATH": os.environ["PATH"],
        "REDIS_URL": f"redis://127.0.0.1/{notes['database']}",
        "KEYBUZZ_REDIS_PREFIX": notes["prefix"],
        "KEYBUZZ_INVENTORY": f"{scratch.work}{notes['inventory']}",
        "KEYBUZZ_POLICY": f"{scratch.work}/policy.yaml",
    }
    command = ("nsenter", "--net", "--target", scratch.read_pid(), PROGRAM, "audit", "verify", "--json")
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    document = json.loads(done.stdout) if done.stdout else {"error": {"message": done.stderr}}
    if "error" in document:
        reason = f"KeyBuzz can't read the copy: {quote(document['error']['message'])}."
        raise BackupError(reason, "Fix the cause, then type `backup keybuzz`.")
    return document["reply"]["verified"]


class PushedRepository(RemoteRepository):
    def list_ids(self):
        """Those that the backup host has now. If it is down, its own checks say so."""
        url = urlsplit(self.environment["RESTIC_REPOSITORY"].removeprefix("rest:"))
        login = b64encode(f"{url.username}:{url.password}".encode()).decode()
        connection = HTTPConnection(url.hostname, url.port, timeout=5)
        with suppress(OSError, HTTPException):
            connection.request("GET", f"{url.path}/snapshots/", headers={"Authorization": f"Basic {login}"})
            if (response := connection.getresponse()).status in (200, 404):
                return set(re.findall(r"[0-9a-f]{64}", response.read(64 << 20).decode("latin-1")))
        return super().list_ids()


class OwnStateDriver(DumpDriver):
    open_repository = PushedRepository

    def dump(self, _source, directory):
        for name in PATH_VARIABLES + ([KEY_VARIABLE] if os.getenv(KEY_VARIABLE) else []):
            if not Path(os.path.normpath(os.getenv(name, "/"))).is_relative_to(HOME):
                raise BackupError(f"{name} is not in {HOME}, so a backup would miss it.", "Move it there.")
        notes = save_redis(directory / "dump.rdb")
        # tar knows owners by their names.
        run("tar", "-C", "/", "-chf", directory / "files.tar", HOME.relative_to("/"))
        return {**notes, "inventory": os.environ["KEYBUZZ_INVENTORY"]}

    def check_copy(self, scratch, snapshot):
        run("tar", "-C", scratch.work, "-xf", scratch.dump / "files.tar")
        run("chown", "-Rh", f"{USER}:", scratch.dump)
        scratch.start("redis-server", "--dir", "/copy/dump", "--save", "")
        wait_for(600, lambda: not is_running(scratch.unit) or is_loaded(scratch))
        if not is_loaded(scratch):
            raise BackupError("Redis can't load the copy.", "Type `backup keybuzz`, then try again.")
        verified = verify_logs(scratch, snapshot.notes)
        if verified["faults"]:
            raise BackupError("The audit log of the copy is not intact.", "Type `audit verify`.")
        return {
            "text": f"the copy's inventory loads, and its audit log is intact ({count(verified['runs'], 'run')})",
            "notBackedUp": "" if os.getenv(KEY_VARIABLE) else "the key of its SSH agent",
        }

    def describe(self, source):
        """With the time of `backup key --confirm`, unless the recovery sheet has changed since."""
        confirmed = read_json(HOME / "confirmed-sheet.json") or {}
        is_current = confirmed.get("hash") == hashlib.sha256(REPOSITORIES.read_bytes()).hexdigest()
        lost = find_predecessor(self.open_repository(source).list_snapshots())
        return {
            **super().describe(source),
            # These backups never expire, but the alert must.
            "lastFilledAt": lost.at if lost and lost.at > time.time() - 14 * DAY else None,
            "confirmedAt": confirmed["at"] if is_current else None,
        }


def is_loaded(scratch):
    return "Ready to accept connections" in scratch.read_log()

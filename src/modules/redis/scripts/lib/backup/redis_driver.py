"""Backs up Redis as the RDB file of a replica."""

import re
from contextlib import suppress
from pathlib import Path

from dumps import DumpDriver
from redis_client import connect, parse_info
from sandbox import MEMORY_PERCENT
from store import DAY, BackupError, count, format_size, format_time, is_running, quote, require_room, wait_for

SYNC_SECONDS = 10

# redis-server checks a file when it is called by that name.
START_COPY = (
    "export LC_ALL=C; cd /copy/dump && ../run/redis-check-rdb dump.rdb && "
    "exec /redis-server --port 0 --unixsocket /copy/run/redis.sock --save '' --databases {databases:d}"
)


def log_in(source, address):
    if not (file := source.locate_secret("password")).exists():
        raise BackupError("The backup host lacks the password of Redis.", "Type `deploy backup`.")
    return connect(address, file.read_text().strip())


def read_info(source, address):
    with log_in(source, address) as node:
        return node.read_info()


def read_field(info, name, pattern=r"[0-9]{1,19}"):
    """Returns the first match in that field of INFO."""
    if found := re.search(pattern, info.get(name, "")):
        return found[0]
    raise BackupError(f"Redis did not report its {name}.", "Type `status redis`.")


def read_number(info, name):
    return int(read_field(info, name))


def count_keys(info):
    """By the number of the database."""
    return {int(name[2:]): read_number(info, name) for name in info if re.fullmatch(r"db[0-9]{1,6}", name)}


def survey(source):
    """The INFO of each node that responds, by its address."""
    nodes = {}
    for address in source.addresses:
        try:
            nodes[address] = read_info(source, address)
        except BackupError as error:
            last = error
    if nodes:
        return nodes
    raise last


def has_reached(replica, primary):
    return (
        (primary.get("role"), replica.get("master_link_status")) == ("master", "up")
        and replica.get("master_replid") == primary.get("master_replid")
        and read_number(replica, "master_repl_offset") >= read_number(primary, "master_repl_offset")
    )


def choose_replica(source):
    """One with all writes up to now. Never the primary: HAProxy would take us for its replica, and let clients in."""
    before = survey(source).values()

    def list_synced():
        return [address for address, info in survey(source).items() if any(has_reached(info, one) for one in before)]

    if synced := wait_for(SYNC_SECONDS, list_synced):
        return synced[-1]
    raise BackupError("No Redis replica is in sync with the primary.", "Type `status redis`.")


def fetch_file(source, address, path):
    with log_in(source, address) as node, open(path, "wb") as file:
        for data in node.read_dump():
            # restic needs as much again.
            require_room(file.tell(), "a backup")
            file.write(data)


def count_users(source):
    """Besides `default`. Each node has its own."""
    most = 0
    for address in source.addresses:
        with suppress(BackupError), log_in(source, address) as node:
            most = max(most, int(node.send("ACL", "USERS")) - 1)
    return most


def read_loaded(scratch):
    """The copy's INFO once it has loaded its data, else None."""
    with suppress(BackupError), connect(f"{scratch.work}/run/redis.sock") as copy:
        if (info := copy.read_info()).get("loading") == "0":
            return info
    return None


class RedisDriver(DumpDriver):
    def dump(self, source, directory):
        address, file = choose_replica(source), directory / "dump.rdb"
        fetch_file(source, address, file)
        # Afterwards, so that a dump which follows a FLUSHALL by a moment counts as empty.
        info = read_info(source, address)
        version, keys = read_field(info, "redis_version", r"[0-9]{1,3}\.[0-9]{1,3}"), count_keys(info)
        databases = max(keys, default=0) + 1
        # For restore-fetch.sh.
        (directory / "needs").write_text(f"{version} {(file.stat().st_size >> 20) + 1} {databases}\n")
        return {
            "items": sum(keys.values()),
            "software": f"redis-{version}",
            "databases": max(16, databases),
            "memory": read_number(info, "used_memory"),
            "users": count_users(source),
        }

    def check_needs(self, source, snapshot):
        needed = snapshot.notes["memory"]
        memory = parse_info(Path("/proc/meminfo").read_text())
        limit = read_number(memory, "MemTotal") * MEMORY_PERCENT // 100
        if min(read_number(memory, "MemAvailable"), limit) << 10 < needed:
            reason = f"The backup host lacks the {format_size(needed)} of memory for a copy of redis."
            raise BackupError(reason, "Give it more memory, then try again.")
        return super().check_needs(source, snapshot)

    def check_copy(self, scratch, snapshot):
        (scratch.work / "run").mkdir()
        (scratch.work / "run/redis-check-rdb").symlink_to("/redis-server")
        scratch.hand_over()
        scratch.start("/bin/sh", "-c", START_COPY.format(**snapshot.notes))
        wait_for(DAY, lambda: read_loaded(scratch) or not is_running(scratch.unit))
        info, log = read_loaded(scratch), scratch.read_log()
        fix = "Type `backup redis` for a new backup, or restore an older one."
        if info is None:
            words = log.partition("RDB ERROR DETECTED ---")[2] or log.strip().rpartition("\n")[2]
            raise BackupError(f"The copy of redis did not load: {quote(words)}.", fix)
        loaded, expired = (read_number(info, f"rdb_last_load_keys_{which}") for which in ("loaded", "expired"))
        if f"[info] {loaded + expired} keys read" not in log:
            raise BackupError("The copy of redis lacks keys that are in its file.", fix)
        text = f"the copy loads the {count(loaded + expired, 'key')} in the backup of {format_time(snapshot.at)}"
        users = snapshot.notes["users"]
        return {
            "text": text + (f", less {expired:,} expired" if expired else ""),
            "notBackedUp": count(users, "ACL user") if users else "",
            "command": f"redis-cli -s {scratch.work}/run/redis.sock",
        }


DRIVER = RedisDriver()

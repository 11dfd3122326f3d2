"""Reads and edits what Redis and Sentinel will start with. Neither program has to be running for that."""

import os
import re
from fnmatch import fnmatch

from discovery import find_service
from files import read_regular_file, replace_file
from resp import REDIS_PORT, SENTINEL_PORT, resolve
from service import read_adoptions
from system import is_ours, list_names

# The data directory of a node that KeyBuzz has deployed.
DATA = "/opt/keybuzz/redis/data"
INCLUDE_DEPTH_MAX = 8
# The usual name of each data file, by the setting that names the file.
DATA_FILES = {"dbfilename": "dump.rdb", "appendfilename": "appendonly.aof", "appenddirname": "appendonlydir"}
# The files `<this path>.redis` and `<this path>.sentinel` exist while a restore keeps that program stopped.
HOLD_FILE = "/var/lib/keybuzz/redis.hold"


def find_redis():
    return find_service(REDIS_PORT, "redis-server.service")


def find_sentinel():
    return find_service(SENTINEL_PORT, "redis-sentinel.service")


def is_deployed():
    """True if KeyBuzz has deployed this host's Redis, and false if it is adopted or not installed."""
    return is_ours("/etc/redis/keybuzz.conf") and REDIS_PORT not in read_adoptions()


def split_words(line):
    return [word.strip("\"'") for word in line.split()]


def find_config(service):
    """Returns the configuration file that the service starts with, as the service sees its path, or None."""
    files = [word for word in split_words(service.command_line.partition(" --")[0]) if word.endswith(".conf")]
    return os.path.join(service.working_directory, files[-1]) if files else None


def expand_pattern(service, path):
    """Returns the files for a path such as /etc/redis/conf.d/*.conf, as the service sees them."""
    folder, pattern = os.path.split(path)
    if "*" not in pattern or not (on_host := service.host_path(folder)):
        return [path]
    return [f"{folder}/{name}" for name in list_names(on_host) if fnmatch(name, pattern)]


def read_directives(service, path, depth=0):
    """Yields the words of each line in a configuration file, with included files in their place. Raises OSError."""
    if depth > INCLUDE_DEPTH_MAX:
        raise OSError(f"{path} includes itself")
    for words in filter(None, map(split_words, service.read_file(path).splitlines())):
        if words[0].lower() == "include" and words[1:]:
            for included in expand_pattern(service, os.path.join(service.working_directory, words[1])):
                yield from read_directives(service, included, depth + 1)
        else:
            yield words


def read_settings(service, config=None):
    """Returns the settings that Redis will start with, by name. Returns None if a file can't be read.

    The last occurrence of a setting counts, and arguments come after the file. Only the first word of a value is kept.
    `config` is the path of the file, if a running Redis has reported it.
    """
    config = config or find_config(service)
    try:
        directives = list(read_directives(service, config)) if config else []
    except OSError:
        return None
    directives += map(split_words, service.command_line.split(" --")[1:])
    pairs = [words[:2] for words in directives if len(words) > 1]
    return {name.lower().replace("slaveof", "replicaof"): value for name, value in pairs}


def get_primary(settings):
    """Returns the node that Redis follows with these settings, or `none` if Redis starts as a primary."""
    primary = settings.get("replicaof", "no")
    return "none" if primary.lower() == "no" else primary


def find_data_directory(service, settings):
    """Returns the path of Redis' data directory on the host, or None if that is unknown."""
    if is_deployed() or not service.exists:
        return DATA
    if settings is None:
        # An argument overrides the file that we can't read.
        named = re.findall(r" --dir +(/\S+)", service.command_line)
        return service.host_path(named[-1]) if named else None
    return service.host_path(os.path.normpath(os.path.join(service.working_directory, settings.get("dir", "."))))


def list_data_files(directory, settings=None):
    """Returns the paths of the snapshot and of the append-only files or their directory, as far as they exist.

    Without `settings`, the files have their usual names.
    """
    names = [os.path.basename((settings or {}).get(setting, name)) for setting, name in DATA_FILES.items()]
    return [path for name in names if name.strip(".") and os.path.lexists(path := f"{directory}/{name}")]


def find_monitor(directives, members):
    """Returns the master name and the primary of the line `sentinel monitor` for our nodes, or a pair of None."""
    for words in directives:
        if (
            words[:2] == ["sentinel", "monitor"]
            and words[4:5] == [str(REDIS_PORT)]
            and resolve(words[3], members) in members
        ):
            return words[2], resolve(words[3], members)
    return None, None


def read_sentinel_file(service, members, config=None):
    """Returns the primary in Sentinel's file, and the `config-epoch` of the failover that has chosen this primary.

    Either is None if the file lacks it. Sentinel writes the epoch when it starts, so a file without an epoch shows that
    Sentinel can't save its state.
    """
    try:
        directives = list(read_directives(service, config or find_config(service) or "/dev/null"))
    except OSError:
        return None, None
    name, primary = find_monitor(directives, members)
    epochs = [words[3] for words in directives if words[:3] == ["sentinel", "config-epoch", name] and words[3:]]
    return primary, int(epochs[-1]) if epochs and re.fullmatch("[0-9]{1,15}", epochs[-1]) else None


def find_config_on_host(service):
    """Returns the path of the service's configuration file on the host, or None if we can't edit such a file."""
    path = (config := find_config(service)) and service.host_path(config)
    # The service may own the directory, and could replace its file by a link to any file of the host.
    return path if path and path.endswith(".conf") and os.path.isfile(path) else None


def replace_lines(path, lines):
    """Replaces a file in one step, and keeps its owner and mode."""
    old = os.lstat(path)
    replace_file(path, "".join(f"{line}\n" for line in lines), (old.st_uid, old.st_gid), old.st_mode & 0o777)


def save_role(path, own, primary):
    """Edits the file of a stopped Redis, so that it starts as the primary or as a replica of `primary`."""
    kept = [line for line in read_regular_file(path).splitlines() if not re.match(r"(?i)\s*(replica|slave)of\s", line)]
    # The line for a primary overrides a role in an included file.
    replace_lines(path, [*kept, "replicaof no one" if own == primary else f"replicaof {primary} {REDIS_PORT}"])


def is_epoch(words, name):
    """True for the lines of Sentinel's file that have the number of the last failover, or of the last election."""
    return words[:3] == ["sentinel", "config-epoch", name] or words[:2] == ["sentinel", "current-epoch"]


def save_primary(path, primary, *members):
    """Edits the file of a stopped Sentinel, so that it monitors `primary`, and knows the other nodes as its replicas.

    The edit counts as a new failover, so a Sentinel that has missed the edit learns the primary from the others. A file
    without epochs gets none, because it would then look as if Sentinel could save its state.
    """
    lines = read_regular_file(path).splitlines()
    name, _ = find_monitor(map(split_words, lines), members)
    if name is None:
        raise OSError(f"{path} names no node of the cluster")
    epochs = [int(words[-1]) for words in map(split_words, lines) if is_epoch(words, name) and words[-1].isdecimal()]
    edited = []
    for line in lines:
        words = split_words(line)
        if words[:3] == ["sentinel", "monitor", name]:
            edited.append(" ".join([*words[:3], primary, *words[4:]]))
        elif is_epoch(words, name):
            edited.append(" ".join([*words[:-1], str(max(epochs, default=0) + 1)]))
        elif words[:3] not in (["sentinel", "known-replica", name], ["sentinel", "known-slave", name]):
            edited.append(line)
    replicas = [f"sentinel known-replica {name} {member} {REDIS_PORT}" for member in members if member != primary]
    replace_lines(path, edited + replicas)

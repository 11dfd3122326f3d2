"""Reports the state of this host's Redis and Sentinel as facts. nodes.ts describes the facts."""

import os
import re
from contextlib import suppress

from diagnosis import LOG_LINES, report_cut_off, report_error, report_start_error
from resp import (
    ERRORS,
    REDIS_PORT,
    SENTINEL_PORT,
    ReplyError,
    ask_redis,
    ask_sentinel,
    first,
    list_pairs,
    parse_info,
    resolve,
)
from script import fact
from sentinels import choose_name, list_peers
from settings import (
    DATA,
    HOLD_FILE,
    find_data_directory,
    find_redis,
    find_sentinel,
    get_primary,
    is_deployed,
    list_data_files,
    read_sentinel_file,
    read_settings,
)
from start_guard import has_data
from survey import check_password, describe_error, pick
from system import run
from volumes import list_service_volumes, report_disk, report_volumes

INFO_FIELDS = (
    "run_id",
    "role",
    "master_host",
    "master_link_status",
    "master_last_io_seconds_ago",
    "master_repl_offset",
    "min_slaves_good_slaves",
    "loading",
    "aof_enabled",
    "aof_last_write_status",
    "rdb_last_bgsave_status",
    "used_memory",
    "maxmemory",
    "total_system_memory",
    "maxmemory_policy",
    "connected_clients",
    "maxclients",
    "slave_priority",
)
WRITE_SETTINGS = ("min-replicas-to-write", "min-replicas-max-lag")
# Redis logs these words for data that it can't load. errors.ts explains them.
DAMAGE = (
    "reading the append only file|AOF loading aborted|Invalid AOF manifest|empty AOF manifest"
    "|Internal error in RDB reading|Short read or OOM loading DB|Wrong signature trying to load"
)
START_ERRORS = (
    "Bad directive|wrong number of arguments|Unrecognized sentinel"
    "|bind: |Permission denied|No space left|Read-only file"
)


def report_pairs(pairs):
    for name, value in pairs:
        fact(name, value)


def read_log(service, settings):
    """Returns the end of a program's log. A Redis that was installed by hand may write it to a file."""
    path = (settings or {}).get("logfile", "")
    # The program can rewrite its settings, so it must not be able to make root read just any file.
    is_usual = re.fullmatch(r"/var/log/redis/[a-z-]+\.log", path) and service.host_path(path) == path
    return service.log(LOG_LINES) + ((is_usual and run("tail", f"--lines={LOG_LINES}", path)) or "")


def report_failure(program, error, service, settings):
    """Reports why a program gave no answer, in its own words if there are any."""
    state = describe_error(error)
    fact(program, state)
    if state == "refuses":
        report_error(program, str(error))
    elif state == "stopped" and service.exists:
        report_start_error(program, service, START_ERRORS, read_log(service, settings))


def find_damage(service, settings):
    """Returns the line of the log that says why Redis could not load its data, unless Redis has started since."""
    since_last_start = read_log(service, settings).rpartition("Ready to accept connections")[2]
    return next((line for line in reversed(since_last_start.splitlines()) if re.search(DAMAGE, line)), None)


def report_rejected_writes(address):
    """Reports why a primary rejects writes. A write of no bytes is tested like any write, but creates no key."""
    try:
        ask_redis(address, "SETRANGE", "keybuzz:status", 0, "")
    except ReplyError as error:
        # These errors mean that a failover has made the node a replica meanwhile.
        if not str(error).startswith(("-READONLY", "-UNBLOCKED", "-LOADING")):
            report_error("redis.write", str(error))
    except OSError:
        return


def report_running_redis(address, info, settings):
    fact("redis", "answers")
    report_pairs(pick("redis.", info, INFO_FIELDS))
    report_pairs(check_password("redis", address, REDIS_PORT))
    fact("redis.has-file", "yes" if info.get("config_file") else "no")
    if settings is not None:
        fact("redis.saved-primary", get_primary(settings))
    if info.get("role") == "master":
        report_rejected_writes(address)
    # INFO lists a replica as slave0:ip=10.0.0.124,port=6379,state=online,offset=1234,lag=0
    if replicas := [value for key, value in info.items() if re.fullmatch(r"slave\d+", key)]:
        fact("redis.replicas", " ".join(replicas))
    with suppress(*ERRORS):
        report_pairs(
            pick("redis.", dict(list_pairs(ask_redis(address, "CONFIG", "GET", *WRITE_SETTINGS))), WRITE_SETTINGS)
        )


def find_last_write(directory, settings):
    """Returns when Redis last wrote its data, in Unix seconds. The result is 0 if Redis would start without data."""
    if is_deployed() and not has_data():
        return 0
    paths = list_data_files(directory, settings)
    appended = [entry.path for path in paths if os.path.isdir(path) for entry in os.scandir(path)]
    # Redis rewrites the snapshot and the manifest at every stop, however old its data is.
    files = [path for path in appended if not path.endswith(".manifest")] or list(filter(os.path.isfile, paths))
    return int(max((os.lstat(path).st_mtime for path in files), default=0))


def report_data(service, settings, info):
    """Reports on the data directory. `info` is empty if Redis doesn't respond."""
    directory = find_data_directory(service, settings)
    if directory or not info:
        report_volumes(service, list_service_volumes(service, directory))
    is_saving = info.get("aof_last_write_status") == info.get("rdb_last_bgsave_status") == "ok"
    # The disk only matters as the cause of a fault. The module base warns of a disk that fills up.
    if directory and (not is_saving or info.get("master_link_status", "up") != "up"):
        report_disk(directory)
    if not info:
        fact("redis.installed", "yes" if service.exists else "no")
    if directory and not info:
        with suppress(OSError):
            fact("redis.written", find_last_write(directory, settings))
    if is_deployed() and not has_data():
        fact("redis.empty", DATA)
    if os.path.exists(f"{HOLD_FILE}.sentinel"):
        fact("redis.restoring", "yes")


def report_redis(address):
    info, failure = {}, None
    try:
        info = parse_info(ask_redis(address, "INFO"))
    except ERRORS as error:
        failure = error
    service = find_redis()
    settings = read_settings(service, info.get("config_file"))
    # A Redis with damaged files is restarted again and again, and listens while it loads them. So its log decides.
    may_be_damaged = isinstance(failure, OSError) or info.get("loading") == "1"
    if may_be_damaged and service.exists and (damage := find_damage(service, settings)):
        info = {}
        fact("redis", "stopped")
        report_error("redis", damage)
    elif failure:
        report_failure("redis", failure, service, settings)
    else:
        report_running_redis(address, info, settings)
    report_data(service, settings, info)


def report_quorum(address, name):
    try:
        ask_sentinel(address, "SENTINEL", "CKQUORUM", name)
    except ReplyError as error:
        fact("sentinel.ckquorum", error)
    except OSError:
        return
    else:
        fact("sentinel.ckquorum", "ok")


def report_peers(address, name, members):
    with suppress(*ERRORS):
        peers = list_peers(address, "SENTINELS", name) + list_peers(address, "REPLICAS", name)
        fact("sentinel.peers", " ".join(",".join(map("=".join, peer.items())) for peer in peers))
        if any(peer["role"] == "sentinel" and peer["state"] == "down" for peer in peers):
            report_cut_off(SENTINEL_PORT, [member for member in members if member != address])


def report_running_sentinel(address, members):
    """Returns the path of Sentinel's file and its current primary. Raises one of ERRORS without a reply."""
    info = parse_info(ask_sentinel(address, "INFO"))
    if not (name := choose_name(info, members)):
        raise ReplyError("it monitors no primary")
    primary = dict(list_pairs(ask_sentinel(address, "SENTINEL", "MASTER", name)))
    # During a failover, only this command and the file name the promoted node.
    current = first(ask_sentinel(address, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", name))
    fact("sentinel", "answers")
    report_pairs(pick("sentinel.", primary, ["ip", "flags", "role-reported-time"]))
    report_pairs(pick("sentinel.", {"tilt": info.get("sentinel_tilt")}, ["tilt"]))
    report_pairs(check_password("sentinel", address, SENTINEL_PORT))
    report_quorum(address, name)
    report_peers(address, name, members)
    return info.get("config_file"), resolve(current, members)


def report_sentinel(address, members):
    service, config, current = find_sentinel(), None, None
    try:
        config, current = report_running_sentinel(address, members)
    except ERRORS as error:
        if str(error).startswith("-DENIED"):
            report_pairs([("sentinel", "refuses"), ("sentinel.password", "protected")])
        else:
            report_failure("sentinel", error, service, read_settings(service))
    saved_primary, saved_epoch = read_sentinel_file(service, members, config)
    if saved_primary:
        fact("sentinel.saved-primary", saved_primary)
    if saved_epoch is not None:
        fact("sentinel.saved-epoch", saved_epoch)
    # The epochs may differ: a Sentinel that learns a higher epoch for the same primary doesn't rewrite its file.
    if current is not None:
        fact("sentinel.saved", "yes" if saved_epoch is not None and saved_primary == current else "no")


def report(address, *members):
    report_redis(address)
    report_sentinel(address, members)

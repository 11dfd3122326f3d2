"""All that a script wants to know about one node's Redis and Sentinel, in a single start of Python.

The result is printed for `survey` in redis.sh.
"""

from contextlib import suppress

from resp import (
    ERRORS,
    REDIS_PORT,
    SENTINEL_PORT,
    ReplyError,
    ask_once,
    ask_redis,
    ask_sentinel,
    first,
    list_pairs,
    parse_info,
)
from sentinels import choose_name, list_peers

LOOPBACK = "127.0.0.1"
INFO_FIELDS = (
    "run_id",
    "role",
    "master_host",
    "master_link_status",
    "master_last_io_seconds_ago",
    "master_link_down_since_seconds",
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


def print_pairs(*pairs):
    for name, value in pairs:
        print(name, value.replace("\n", " "))


def pick(prefix, values, names):
    """The pairs of those names that have a value."""
    return [(prefix + name, values[name]) for name in names if values.get(name)]


def describe_error(error):
    if isinstance(error, ReplyError):
        return "wrong-password" if error.is_about_password else "refuses"
    return "stopped" if isinstance(error, ConnectionRefusedError) else "silent"


def describe_failure(program, error):
    """Yields the program's state, and its own words if it refuses."""
    state = describe_error(error)
    yield program, state
    if state == "refuses":
        yield f"{program}.error", str(error)


def check_write(address):
    """Yields why a primary rejects writes. Writing no bytes passes the same tests as any write, but creates no key."""
    try:
        ask_redis(address, "SETRANGE", "keybuzz:status", 0, "")
    except ReplyError as error:
        # A failover has made it a replica meanwhile.
        if not str(error).startswith(("-READONLY", "-UNBLOCKED", "-LOADING")):
            yield "redis.write.error", str(error)
    except OSError:
        return


def check_password(program, address, port):
    """Yields whether it rejects a client without a password, if that is clear."""
    try:
        if ask_once(address, port, None, "PING") == ["PONG"]:
            yield f"{program}.password", "no"
    except ERRORS as error:
        if str(error).startswith("-NOAUTH"):
            yield f"{program}.password", "yes"


def redis_status(address):
    try:
        info = parse_info(ask_redis(address, "INFO"))
    except ERRORS as error:
        yield from describe_failure("redis", error)
        return
    yield "redis", "answers"
    yield from pick("redis.", info, INFO_FIELDS)
    yield "redis.has-file", "yes" if info.get("config_file") else "no"
    yield from pick("saved.redis.", info, ["config_file"])
    yield from check_password("redis", address, REDIS_PORT)
    if info.get("role") == "master":
        yield from check_write(address)
    # slave0:ip=10.0.0.124,port=6379,state=online,offset=1234,lag=0
    if replicas := [value for key, value in info.items() if key.startswith("slave") and key[5:].isdigit()]:
        yield "redis.replicas", " ".join(replicas)
    with suppress(*ERRORS):
        settings = dict(list_pairs(ask_redis(address, "CONFIG", "GET", *WRITE_SETTINGS)))
        yield from pick("redis.", settings, WRITE_SETTINGS)


def check_quorum(address, name):
    try:
        ask_sentinel(address, "SENTINEL", "CKQUORUM", name)
    except ReplyError as error:
        yield "sentinel.ckquorum", str(error)
    except OSError:
        return
    else:
        yield "sentinel.ckquorum", "ok"


def sentinel_status(address, members):
    try:
        info = parse_info(ask_sentinel(address, "INFO"))
        if not (name := choose_name(info, members)):
            yield "sentinel", "refuses"
            return
        master = dict(list_pairs(ask_sentinel(address, "SENTINEL", "MASTER", name)))
    except ERRORS as error:
        if str(error).startswith("-DENIED"):
            yield "sentinel.password", "protected"
            yield "sentinel", "refuses"
        else:
            yield from describe_failure("sentinel", error)
        return
    yield "sentinel", "answers"
    yield from pick("sentinel.", master, ["ip", "flags", "role-reported-time"])
    yield from pick("sentinel.", {"tilt": info.get("sentinel_tilt")}, ["tilt"])
    yield "saved.sentinel.config_file", info.get("config_file", "")
    yield "saved.sentinel.name", name
    yield "saved.sentinel.epoch", master.get("config-epoch") or "0"
    yield from check_password("sentinel", address, SENTINEL_PORT)
    yield from check_quorum(address, name)
    with suppress(*ERRORS):
        peers = list_peers(address, "SENTINELS", name) + list_peers(address, "REPLICAS", name)
        yield "sentinel.peers", " ".join(",".join(map("=".join, peer.items())) for peer in peers)


def for_status(address, *members):
    """The facts of status-server.sh. Those below `saved.` tell it where and what the programs should have saved."""
    print_pairs(*redis_status(address), *sentinel_status(address, members))


def redis_state(setting_names):
    try:
        settings = dict(list_pairs(ask_redis(LOOPBACK, "CONFIG", "GET", "*")))
        info = parse_info(ask_redis(LOOPBACK, "INFO", "replication"))
    except ERRORS as error:
        yield "redis", describe_error(error)
        return
    yield "redis", "answers"
    yield from check_password("redis", LOOPBACK, REDIS_PORT)
    yield from pick("redis.setting.", settings, setting_names)
    yield from pick("redis.", info, ["role", "master_host", "master_link_status"])
    # PING fails while Redis loads its data.
    with suppress(*ERRORS):
        yield "redis.ping", first(ask_redis(LOOPBACK, "PING"))


def sentinel_state(name, setting_names):
    try:
        masters = list_pairs(ask_sentinel(LOOPBACK, "SENTINEL", "MASTERS"))
    except ERRORS as error:
        yield "sentinel", describe_error(error)
        return
    yield "sentinel", "answers"
    yield from check_password("sentinel", LOOPBACK, SENTINEL_PORT)
    yield "sentinel.names", " ".join(value for key, value in masters if key == "name")
    with suppress(*ERRORS):
        settings = dict(list_pairs(ask_sentinel(LOOPBACK, "SENTINEL", "MASTER", name)))
        yield from pick("sentinel.setting.", settings, setting_names)
        yield "sentinel.primary", first(ask_sentinel(LOOPBACK, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", name))


def for_deploy(name, *setting_names):
    """What deploy-server.sh compares with the state that it wants. `name` is the master name."""
    print_pairs(*redis_state(setting_names), *sentinel_state(name, setting_names))

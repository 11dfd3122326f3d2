"""Collects what deploy-server.sh needs to know about this host's Redis and Sentinel, in one start of Python."""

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
    resolve,
)
from service import Unit
from settings import get_primary, read_settings

LOOPBACK = "127.0.0.1"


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


def check_password(program, address, port):
    """Yields whether it rejects a client without a password, if that is clear."""
    try:
        if ask_once(address, port, None, "PING") == ["PONG"]:
            yield f"{program}.password", "no"
    except ERRORS as error:
        if str(error).startswith("-NOAUTH"):
            yield f"{program}.password", "yes"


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
    yield from pick("redis.", info, ["role", "master_link_status"])
    yield "redis.primary", resolve(info["master_host"]) if "master_host" in info else "none"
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


def saved_role(config):
    """Yields the primary that Redis would follow if it started with this file, or `none`."""
    if (settings := read_settings(Unit("redis-server.service"), config)) is not None:
        primary = get_primary(settings)
        yield "redis.saved-primary", primary if primary == "none" else resolve(primary)


def for_deploy(name, config, *setting_names):
    """Prints a name and a value on each line. `name` is the master name, and `config` is Redis' file."""
    print_pairs(*redis_state(setting_names), *saved_role(config), *sentinel_state(name, setting_names))

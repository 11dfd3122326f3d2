"""What the Sentinels know about the cluster. `members` are the addresses of all its nodes."""

from resp import ERRORS, REDIS_PORT, ask_redis, ask_sentinel, first, list_pairs, parse_info

# For questions that are repeated during a failover, which a dead node must not delay.
POLL_SECONDS = 0.3


def choose_name(info, members):
    """From a Sentinel's INFO, the master name of these nodes, else the first; empty without any."""
    masters = [
        dict(field.split("=", 1) for field in value.split(",") if "=" in field)
        for key, value in info.items()
        if key.startswith("master")
    ]
    ours = [master for member in members for master in masters if master.get("address") == f"{member}:{REDIS_PORT}"]
    return first([master["name"] for master in ours + masters if "name" in master])


def find_master_name(members):
    """The master name, from the first Sentinel that has one; empty when none has."""
    for member in members:
        try:
            if name := choose_name(parse_info(ask_sentinel(member, "INFO", "sentinel")), members):
                return name
        except ERRORS:
            continue
    return ""


def list_peers(address, kind, name):
    """The SENTINELS or REPLICAS that a Sentinel knows. The state is down, up, or candidate: it may promote that one."""
    return [describe_peer(record) for record in parse_peers(ask_sentinel(address, "SENTINEL", kind, name))]


def parse_peers(reply):
    records = []
    for key, value in list_pairs(reply):
        if key == "name" or not records:
            records.append({})
        records[-1][key] = value
    return [record for record in records if "flags" in record]


def describe_peer(record):
    is_candidate = record.get("slave-priority", "0") != "0"
    return {
        "ip": record.get("ip", ""),
        "port": record.get("port", ""),
        "role": "sentinel" if "sentinel" in record["flags"] else "replica",
        "state": "down" if "s_down" in record["flags"] else "candidate" if is_candidate else "up",
    }


def poll(ask, address, *words):
    """The reply, or an empty one if there is none soon."""
    try:
        return ask(address, *words, seconds=POLL_SECONDS)
    except ERRORS:
        return []


def is_primary(address):
    return first(poll(ask_redis, address, "ROLE")) == "master"


def is_promoted(address, name, members):
    """Whether a failover that is still under way has made it the primary. Only the Sentinel that leads it knows."""
    return is_primary(address) and any(
        peer.get("ip") == address and "promoted" in peer["flags"]
        for member in members
        for peer in parse_peers(poll(ask_sentinel, member, "SENTINEL", "REPLICAS", name))
    )


def find_majority(name, members):
    """The IPv4 address that a majority of all Sentinels reports as the primary, or None."""
    votes = [first(poll(ask_sentinel, member, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", name)) for member in members]
    addresses = [vote for vote in votes if vote.isascii() and vote.replace(".", "").isdigit()]
    return next((address for address in addresses if 2 * votes.count(address) > len(members)), None)

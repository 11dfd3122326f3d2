"""What the Sentinels know about the cluster. `members` are the addresses of all its nodes."""

from resp import ERRORS, REDIS_PORT, ask_redis, ask_sentinel, first, list_pairs, parse_info, resolve
from script import SECRETS, parse_pairs

# For questions that are repeated during a failover, which a dead node must not delay.
POLL_SECONDS = 0.3


def read_pairs(path):
    """Returns the name and the value of each line in a file."""
    with open(path) as file:
        return [line.rstrip("\n").partition(" ")[::2] for line in file]


def load_cluster(path):
    """Reads the settings of an installed program, and makes their passwords the script's secrets.

    Returns the settings by name, and the address of each node by its host name.
    """
    lines = read_pairs(path)
    settings = dict(lines)
    SECRETS.update(REDIS_PASSWORD=settings["redis-password"], SENTINEL_PASSWORD=settings["sentinel-password"])
    return settings, parse_pairs(value for key, value in lines if key == "member")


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


def poll(ask, address, *words, seconds=POLL_SECONDS):
    """Returns the reply, or an empty reply if there is none within that time."""
    try:
        return ask(address, *words, seconds=seconds)
    except ERRORS:
        return []


def is_primary(address, seconds=POLL_SECONDS):
    return first(poll(ask_redis, address, "ROLE", seconds=seconds)) == "master"


def follows(address, primary):
    """True if the node at `address` is a replica of `primary`, whether it is connected or not."""
    role = poll(ask_redis, address, "ROLE")
    return first(role) == "slave" and resolve(first(role[1:]), [primary]) == primary


def is_promoted(address, name, members):
    """Whether a failover that is still under way has made it the primary. Only the Sentinel that leads it knows."""
    return is_primary(address) and any(
        peer.get("ip") == address and "promoted" in peer["flags"]
        for member in members
        for peer in parse_peers(poll(ask_sentinel, member, "SENTINEL", "REPLICAS", name))
    )


def find_majority(name, members, seconds=POLL_SECONDS):
    """Returns the IPv4 address that a majority of all Sentinels reports as the primary, or None.

    This is the only way in which a host finds the primary. primary.ts has the worker's rules.
    """
    question = ("SENTINEL", "GET-MASTER-ADDR-BY-NAME", name)
    votes = [resolve(first(poll(ask_sentinel, member, *question, seconds=seconds)), members) for member in members]
    return next((vote for vote in votes if vote and 2 * votes.count(vote) > len(members)), None)

"""Chooses the replica to promote, from what the remaining members' Patroni reports."""

import json
import sys
from typing import NamedTuple


class Candidate(NamedTuple):
    address: str
    name: str
    timeline: int
    lsn: int
    # Bytes behind the primary's last report.
    lag: int
    is_synchronous: bool


def as_dict(value):
    return value if isinstance(value, dict) else {}


def is_count(value):
    return type(value) is int and value >= 0


def parse_object(text):
    """Empty unless the text is a JSON object."""
    try:
        return as_dict(json.loads(text))
    except ValueError:
        return {}


def parse_members(cluster):
    """The members in the JSON of GET /cluster, by name."""
    members = parse_object(cluster).get("members")
    return {member.get("name"): member for member in map(as_dict, members)} if isinstance(members, list) else {}


def parse_candidate(line, members):
    """Returns None for a member that can't be promoted, or doesn't report how far it is."""
    address, _, text = line.partition(" ")
    own = parse_object(text)
    name = as_dict(own.get("patroni")).get("name")
    if not isinstance(name, str) or own.get("state") != "running":
        return None
    member, wal = members.get(name, {}), as_dict(own.get("xlog"))
    lsn = max(filter(is_count, (wal.get("received_location"), wal.get("replayed_location"))), default=None)
    timeline, lag = own.get("timeline"), member.get("lag")
    if not all(map(is_count, (timeline, lsn, lag))) or as_dict(member.get("tags")).get("nofailover"):
        return None
    return Candidate(address, name, timeline, lsn, lag, member.get("role") in ("sync_standby", "quorum_standby"))


def is_safe(candidates, members):
    """Whether the best candidate has every acknowledged write, as it has all that a synchronous one has.

    With quorum commit any one of those may have a write alone, so all must have been compared.
    """
    quorum = {name for name, member in members.items() if member.get("role") == "quorum_standby"}
    is_compared = quorum <= {candidate.name for candidate in candidates}
    return is_compared and any(candidate.is_synchronous for candidate in candidates)


def choose(cluster):
    """Prints address, name, LSN, lag, and `safe` or `open` of the best candidate; nothing when there is none.

    `cluster` is the JSON of GET /cluster; stdin has a line for each remaining member, `<address> <its GET /patroni>`.
    """
    members = parse_members(cluster)
    candidates = [candidate for line in sys.stdin if (candidate := parse_candidate(line, members))]
    if not candidates:
        return
    best = max(candidates, key=lambda candidate: (candidate.timeline, candidate.lsn, candidate.is_synchronous))
    lsn = f"{best.lsn >> 32:X}/{best.lsn & 0xFFFFFFFF:X}"
    print(best.address, best.name, lsn, best.lag, "safe" if is_safe(candidates, members) else "open")


def print_leader():
    """Prints the leader's address from the JSON of GET /cluster on stdin. Raises when that lists no members."""
    print(*(member.get("host", "") for member in json.load(sys.stdin)["members"] if member["role"] == "leader"))

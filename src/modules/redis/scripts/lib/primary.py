"""Finds the primary before a change, and refuses where it would have to guess."""

import sys

from resp import REDIS_PORT, SENTINEL_PORT, ReplyError, ask_redis, ask_sentinel, first
from sentinels import find_master_name

WAIT_FOR_AGREEMENT = "Wait until they agree, then try again."


class RefusalError(Exception):
    """Its arguments are the reason and the fix, one line each."""


def explain_login(error, program, secret):
    if error.is_about_connections:
        return RefusalError(f"{program} has no free connection.", "Close some, then try again.")
    if str(error).startswith("-DENIED"):
        return RefusalError(
            f"{program} has no password and is in protected mode.",
            "Set a password or protected-mode no there, then try again.",
        )
    return RefusalError(
        f"Wrong password for {program}.",
        f"Correct {secret} in redis.env on the worker's machine (mode 0600), then try again.",
    )


def ask_each(program, members, *words):
    """Returns the first word of each reply by member, and the `address:port` of those that run but don't respond."""
    ask, port = (ask_redis, REDIS_PORT) if program == "Redis" else (ask_sentinel, SENTINEL_PORT)
    replies, silent = {}, []
    for member in members:
        try:
            replies[member] = first(ask(member, *words))
        except ReplyError as error:
            raise explain_login(error, f"{program} at {member}", f"{program.upper()}_PASSWORD") from error
        except ConnectionRefusedError:
            continue
        except OSError:
            silent.append(f"{member}:{port}")
    return replies, silent


def is_address(text):
    return text.isascii() and text[:1].isalnum() and all(letter.isalnum() or letter in "_.:-" for letter in text)


def collect_votes(name, members):
    """Returns the primary of each Sentinel that knows one, and the silent Sentinels."""
    replies, silent = ask_each("Sentinel", members, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", name)
    for member, vote in replies.items():
        if vote and not is_address(vote):
            raise RefusalError(
                f"Sentinel at {member} reports a primary that is not an address.",
                "Check that Sentinel: it may be compromised.",
            )
    return [vote for vote in replies.values() if vote], silent


def find_by_role(members, silent_sentinels):
    """The only node that reports the role master, or None if no node runs. A silent one might know better."""
    roles, silent_nodes = ask_each("Redis", members, "ROLE")
    primaries = [member for member, role in roles.items() if role == "master"]
    if silent := silent_sentinels + silent_nodes:
        raise RefusalError(
            f"Could not find the primary, because these are not responding: {' '.join(silent)}.",
            "Start them, then try again.",
        )
    if len(primaries) > 1:
        raise RefusalError(
            f"Several nodes are primary: {' '.join(primaries)}.",
            "Decide which node's data to keep, and make the others its replicas.",
        )
    if roles and not primaries:
        raise RefusalError(
            f"Redis has replicas ({' '.join(roles)}) but no primary.", "Start Redis on the primary, then try again."
        )
    return primaries[0] if primaries else None


def find_primary(seed, name, members):
    """Returns its address, and who knows it. See find_primary in redis.sh."""
    votes, silent = collect_votes(name, members)
    candidates = sorted(set(votes))
    for candidate in candidates:
        if 2 * votes.count(candidate) > len(members):
            return candidate, "sentinels"
    if len(candidates) > 1:
        raise RefusalError(f"The Sentinels disagree about the primary: {' '.join(candidates)}.", WAIT_FOR_AGREEMENT)
    node = find_by_role(members, silent)
    if not votes:
        return (node, "nodes") if node else (seed, "nobody")
    if node and node != votes[0]:
        raise RefusalError(f"Sentinel reports {votes[0]} as the primary, but it is {node}.", WAIT_FOR_AGREEMENT)
    return votes[0], "sentinels"


def print_primary(seed, name, *members):
    """Prints the result of find_primary, or the reason and the fix and exits with 1."""
    try:
        print(*find_primary(seed, name, members))
    except RefusalError as refusal:
        print(*refusal.args, sep="\n")
        sys.exit(1)


def print_name(*members):
    print(find_master_name(members))

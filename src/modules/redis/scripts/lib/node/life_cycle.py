"""Takes this host's Redis out of its cluster and brings it back. node.sh says when each function is called.

`own` is this node's address, and `members` are the addresses of all nodes.
"""

import sys

import switchover
from resp import ERRORS, QUESTION_SECONDS, REDIS_PORT, ask_redis, first
from roles import ask_sentinels, read_info, set_role, wait_while_busy
from script import applying, change, check, fact, fail, refuse, uptime, wait_for
from sentinels import find_majority, find_master_name, is_primary, list_peers, poll
from settings import find_redis


def require_majority(members):
    """Returns the primary according to most Sentinels. Refuses without a majority, because a failover needs one."""
    return ask_sentinels(members) or refuse(
        "Too few Sentinels agree on the primary, so there can be no failover.", "See status redis."
    )


def leads(own, members):
    """True if this node is the primary.

    A preview does without a majority of the Sentinels, because the preflight checks explain that fault better.
    """
    primary = require_majority(members) if applying() else ask_sentinels(members)
    return primary == own if primary else is_primary(own, QUESTION_SECONDS)


def require_lead(own, *members):
    """Checks that the worker's choice for a failover or drill still holds."""
    if not leads(own, members):
        refuse("This node is no longer the primary of Redis.", "See status redis, then try again.")


def require_successor(own, *members):
    """Refuses if this node is the primary, and Sentinel could promote a replica to which HAProxy doesn't route."""
    if not leads(own, members):
        return
    try:
        replicas = list_peers(own, "REPLICAS", find_master_name(members))
    except ERRORS:
        refuse("Sentinel on this host is not responding.", "See status redis.")
    for peer in replicas:
        if peer["state"] == "candidate" and (peer["ip"] not in members or peer["port"] != str(REDIS_PORT)):
            refuse(
                f"Sentinel may promote {peer['ip']}:{peer['port']}, which HAProxy does not route to.",
                "Set replica-priority 0 there, then try again.",
            )


def leave(host, proxies, own, *members):
    """Hands over to a replica if this node is the primary. `proxies` has the addresses of the proxies, with spaces."""
    if not leads(own, members):
        return
    change("primary", "redis", "fails over to a replica, with writes paused meanwhile")
    if not applying():
        return
    start = uptime()
    switchover.run(own, find_master_name(members), members)
    # If a proxy doesn't follow in time, the checks after this step name it.
    wait_for(lambda: all(map(is_primary, proxies.split())), 10)
    check("switch", "pass", f"{uptime() - start:.2f}s", f"{host} failed over with all replicas in sync")


def wait_for_other_replica(host, own, *members):
    """Right after a failover, this node may be the only replica. The primary would reject all writes without it."""
    primary = require_majority(members)

    def has_other_replica():
        return any(
            ",state=online," in value and not value.startswith(f"ip={own},") for value in read_info(primary).values()
        )

    if primary != own and not wait_for(has_other_replica, 60):
        fail(f"The primary has no other replica, so {host} was not stopped.", "See replica-links in status redis.")


def report_successor(own, *members):
    """Exits with 1 unless most Sentinels name another node, and that node runs as the primary."""
    new = find_majority(find_master_name(members), members)
    if new in (None, own) or not is_primary(new):
        sys.exit(1)
    fact("new-primary", new)


def follow_sentinels(own, members):
    """Gives this node the role that the Sentinels expect. Returns False if that is not possible yet.

    An old primary returns as a primary, and a container returns in the role of its arguments. Sentinel would take 10 s
    to correct a second primary, and a minute to correct a replica of the wrong node.
    """
    if (primary := ask_sentinels(members)) is None:
        return False
    if primary != own:
        # If the new primary didn't confirm its role, the cluster would be left without any primary.
        return is_primary(primary) and set_role(own, primary)
    # There was no failover, but this node's arguments may have made it a replica of its own replica.
    others = [first(poll(ask_redis, member, "ROLE")) for member in members if member != own]
    return (is_primary(own) or set(others) == {"slave"}) and set_role(own, own)


def rejoin(own, *members):
    if not wait_while_busy(own, lambda: follow_sentinels(own, members)):
        find_redis().fail("follow the primary")

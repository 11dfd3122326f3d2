"""Promotes the replica that the worker has chosen, after the host of the primary was lost. See choices.ts."""

import json

from json_values import look_up
from node import PATRONI_FILE
from rest_api import ask_patroni, is_primary, read_name, request_promotion
from script import INPUTS, SECRETS, applying, change, check, fact, fail, parse_pairs, refuse, uptime, wait_for
from sql_client import POSTGRES_PORT
from system import execute

# The lost primary's lock lasts for Patroni's `ttl` after it was last renewed.
TAKEOVER_SECONDS = 90
USE_FAILOVER = "Use failover postgresql without --emergency."


def require_lost(name, address):
    """Refuses if Patroni or PostgreSQL at this address responds. A test that can't run proves nothing."""
    host = INPUTS["host"]
    if ask_patroni(address, "/liveness")[0]:
        refuse(f"{name} is not lost: its Patroni responds to {host}.", USE_FAILOVER)
    status, _, _ = execute(["pg_isready", "-q", "-h", address, "-p", str(POSTGRES_PORT), "-t", "3"])
    if status in (0, 1):
        refuse(f"{name} is not lost: its PostgreSQL responds to {host}.", USE_FAILOVER)
    if status != 2:
        refuse(
            f"Can't check PostgreSQL on {name}: pg_isready failed on {host} (status {status}).",
            f"Install postgresql-client-common on {host}, then try again.",
        )


def require_no_outsider(addresses):
    """Refuses if Patroni has promoted a node that is not in the inventory."""
    try:
        members = json.loads(ask_patroni(INPUTS["address"], "/cluster")[1])["members"]
        leaders = [str(member["host"]) for member in members if member["role"] == "leader" and "host" in member]
    except (ValueError, LookupError, TypeError):
        refuse("Patroni on this host did not report the nodes of its cluster.", "See status postgresql.")
    for address in leaders:
        if address not in addresses and is_primary(address):
            refuse(
                f"Patroni has already promoted {address}, which is not a PostgreSQL node in the inventory.",
                "Move the primary back with patronictl switchover.",
            )


def read_position(name, address):
    """Returns a node's timeline and how far its WAL goes. Refuses if the node's Patroni doesn't respond."""
    status, text = ask_patroni(address, "/patroni")
    if not status:
        refuse(
            f"Patroni on {name} is not responding to {INPUTS['host']}, so there may be no majority.",
            f'Bring {name} back first. If that is impossible, see "No majority" in README.md of the module.',
        )
    values = (
        look_up(text, "timeline"),
        *(look_up(text, "xlog", f"{kind}_location") for kind in ("received", "replayed")),
    )
    timeline, *locations = (int(value) if value.isdecimal() else 0 for value in values)
    return timeline, max(locations)


def require_most_recent(remaining):
    """Refuses if another replica has more WAL than the chosen replica.

    Every host runs this test, so every host refuses. A resumed run then repeats the step on the newly chosen host, too.
    """
    positions, chosen = {name: read_position(name, address) for name, address in remaining.items()}, INPUTS["chosen"]
    for name in INPUTS["rivals"].split():
        if positions[name] > positions[chosen]:
            refuse(f"{name} has newer data than {chosen}.", "Resume the run, so that KeyBuzz chooses again.")


def report_primary(name, address, seconds):
    lost = INPUTS["lost"]
    fact("new-leader", address)
    text = f"{name} is the primary, {lost} is off. To bring it back as a replica: reboot {lost} --hard"
    check("promotion", "pass", f"{seconds:.2f}s", text)
    if look_up(ask_patroni(INPUTS["address"], "/cluster")[1], "pause") == "true":
        text = f"Patroni is paused: run patronictl -c {PATRONI_FILE} resume before you start {lost} again"
        check("patroni-may-act", "warn", "paused", text)


def promote(*servers):
    """`servers` are all nodes of the cluster, as `name=address`."""
    host, lost, remaining = INPUTS["host"], INPUTS["lost"], parse_pairs(servers)
    addresses, lost_address = list(remaining.values()), remaining.pop(lost)
    find_primary = lambda: next((node for node in remaining.items() if is_primary(node[1])), None)  # noqa: E731
    if primary := find_primary():
        if not applying():
            refuse(
                f"Patroni has already promoted {primary[0]}, so no emergency failover is needed.",
                f"If {lost} is off, start it with reboot {lost} --hard, then check status postgresql.",
            )
        report_primary(*primary, 0)
        return
    require_lost(lost, lost_address)
    require_no_outsider(addresses)
    require_most_recent(remaining)
    if host != INPUTS["chosen"]:
        return
    change("primary", "postgresql", INPUTS["promotion"])
    print("|", INPUTS["explanation"])
    if not applying():
        return
    start, login = uptime(), ("keybuzz", SECRETS["PATRONI_PASSWORD"])
    status, text = request_promotion("/failover", login, candidate=read_name(INPUTS["address"]))
    # A 4xx status is final. After any other answer, Patroni may still promote the node.
    if status // 100 == 4:
        fail(
            f"Patroni refused to promote {host}: {status} {text}",
            "See status postgresql, and check that PATRONI_PASSWORD is the cluster's password.",
        )
    if not (primary := wait_for(find_primary, TAKEOVER_SECONDS)):
        fail(
            f"Patroni has not promoted {host} within {TAKEOVER_SECONDS} s (its response: {status} {text}).",
            f"It may still do so. See logs {host} patroni and status postgresql, then resume the run.",
        )
    report_primary(*primary, uptime() - start)

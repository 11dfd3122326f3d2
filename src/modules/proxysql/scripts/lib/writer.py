"""Moves the proxies' writes away from this host's Galera node. `proxies` are the addresses of the proxies."""

import sys

from life_cycle import find_spare_client, try_desync
from node import find_node, is_deployed
from proxy import ask_writer
from script import INPUTS, applying, change, check, fail, refuse, uptime, wait_for

SEE_STATUS = "See one-writer in status proxysql."
# ProxySQL checks the nodes every second.
SWITCH_SECONDS = 30


def list_writers(client, proxies):
    """Returns the node to which each proxy routes. The text is empty for a proxy that reaches no node."""
    return [ask_writer(client, proxy).value for proxy in proxies]


def serves(*proxies):
    """Exits with 0 if a proxy routes to this node. KeyBuzz doesn't move the writer of an adopted cluster."""
    sys.exit(not is_deployed() or INPUTS["address"] not in list_writers(find_node(), proxies))


def require_lead(*proxies):
    """Refuses unless every proxy routes to this node."""
    writers = list_writers(find_node(), proxies)
    if "" in writers:
        refuse(f"The proxy {proxies[writers.index('')]} can't reach MariaDB.", "See status proxysql.")
    if set(writers) != {INPUTS["address"]}:
        refuse(f"Not all proxies route to {INPUTS['host']}. They route to {' and '.join(writers)}.", SEE_STATUS)


def have_switched(client, proxies):
    return not {"", INPUTS["address"]} & set(list_writers(client, proxies))


def leave(*proxies):
    node, host, start = find_node(), INPUTS["host"], uptime()
    change("writer", host, "the proxies switch to another node; its sessions end")
    if not applying():
        return
    if not try_desync(node, True):
        fail(
            "Can't set wsrep_desync as root on this host.",
            "Check that root can log in with mariadb, and see journalctl -u mariadb.",
        )
    if not wait_for(lambda: have_switched(node, proxies), SWITCH_SECONDS):
        fail(f"The proxies did not switch to another writer within {SWITCH_SECONDS} s.", SEE_STATUS)
    check("switch", "pass", f"{uptime() - start:.2f}s", f"Both proxies switched from {host} to another node")


def was_replaced(*proxies):
    """Exits with 0 if every proxy routes to another node while this node is stopped, and with 1 otherwise."""
    sys.exit(not have_switched(find_spare_client(), proxies))

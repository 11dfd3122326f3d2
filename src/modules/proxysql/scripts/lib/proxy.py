"""Queries ProxySQL's admin interface, and the Galera cluster through ProxySQL."""

import sys

from client import PORT, Client
from discovery import find_service
from script import INPUTS, SECRETS

UNIT = "proxysql.service"
ADMIN_PORT = 6032
DEFAULT_PASSWORD = "admin"


def find_client():
    return Client(find_service(ADMIN_PORT, UNIT))


def ask_admin(client, sql, password=None):
    """An adopted ProxySQL may still have the default password."""
    login = ("admin", password or SECRETS.get("ADMIN_PASSWORD") or DEFAULT_PASSWORD)
    return client.ask_as(login, ("127.0.0.1", ADMIN_PORT), sql)


def ask_writer(client, proxy, port=PORT):
    """The value of the reply is the address of the node to which the proxy at this address routes applications."""
    return client.ask(proxy, "select @@wsrep_node_address", port, in_database=True)


def print_admin_rows():
    """Runs the SQL on stdin, and prints the rows. After a failure, this prints the problem and exits with 1."""
    reply = ask_admin(find_client(), sys.stdin.read())
    print("\n".join(map("\t".join, reply.rows)) if reply.is_ok else reply.problem)
    sys.exit(not reply.is_ok)


def routes_to_node(proxy):
    """Exits with 0 if the proxy at this address routes applications to one of the nodes, and with 1 otherwise."""
    sys.exit(ask_writer(find_client(), proxy).value not in INPUTS["nodes"].split())

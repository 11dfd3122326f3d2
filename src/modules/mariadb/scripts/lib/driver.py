"""Test writes to MariaDB, directly or through ProxySQL: a row each.

Settings: `user`, `database`, the `port` of the servers, and whether the `endpoints` are `nodes` or `proxies`.
"""

import os
import ssl
from contextlib import contextmanager, suppress
from functools import cached_property, partial

import pymysql
from pymysql.constants import CLIENT

from script import SECRETS, call_within, fail
from writes import Ack, BaseDriver, RefusedError

COLUMNS = "token char(36), endpoint varchar(64), number int, primary key (token, endpoint, number)"

CONNECT_SECONDS = 2
WRITE_SECONDS = 2
QUERY_SECONDS = 8
# Higher numbers come from the client, or from a proxy that has no node to ask.
SERVER_ERRORS = range(1000, 2000)


class Connection(pymysql.connections.Connection):
    """Like the mariadb client, uses TLS if the server offers it. The servers' certificates are self-signed."""

    def __init__(self, **options):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        super().__init__(ssl=context, **options)

    def _request_authentication(self):
        # PyMySQL goes on without TLS by itself, but would still announce it.
        if not self.server_capabilities & CLIENT.SSL:
            self.client_flag &= ~CLIENT.SSL
        super()._request_authentication()

    def close(self):
        if self.open:
            super().close()


def execute(connection, sql, values=None):
    """Returns the rows. Raises TimeoutError where PyMySQL reports one as a lost connection."""
    try:
        with connection.cursor() as cursor:
            cursor.execute(sql, values)
            return cursor.fetchall()
    except pymysql.OperationalError as error:
        if isinstance(error.__context__, TimeoutError):
            raise TimeoutError from error
        raise


class Driver(BaseDriver):
    # A node acknowledges a write once it has been sent to all.
    safe_by = "the whole cluster"

    @property
    def clients_move(self):
        return self.settings["endpoints"] == "nodes"

    @property
    def table(self):
        """The restart of the proxies' writer is measured through both kinds of endpoint at once."""
        return f"keybuzz_probe_{self.settings['endpoints']}"

    @contextmanager
    def make_connection(self, host, port, seconds):
        """Yields one that is not open yet. `seconds` limits each wait for the server."""
        connection = Connection(
            host=host,
            port=int(port),
            user=self.settings["user"],
            # PyMySQL would encode a text as Latin-1.
            password=os.fsencode(SECRETS["APP_PASSWORD"]),
            database=self.settings["database"],
            autocommit=True,
            connect_timeout=CONNECT_SECONDS,
            read_timeout=seconds,
            write_timeout=seconds,
            defer_connect=True,
        )
        try:
            yield connection
        finally:
            connection.close()

    def ask_node(self, address, statements):
        """Returns the rows of the last statement."""
        with self.make_connection(address, self.settings["port"], QUERY_SECONDS) as connection:
            connection.connect()
            return [execute(connection, sql) for sql in statements][-1]

    def ask_nodes(self, *statements):
        """Yields the rows of one node after another, and leaves out those that fail."""
        for address in self.servers.values():
            with suppress(Exception):
                yield call_within(QUERY_SECONDS, self.ask_node, address, statements)

    def run_on_any_node(self, *statements):
        """Returns whether one of them could."""
        return next(self.ask_nodes(*statements), None) is not None

    def prepare(self):
        create = f"create table {self.table} ({COLUMNS}) engine=InnoDB"
        if not self.run_on_any_node(f"drop table if exists {self.table}", create):
            fail("Can't create the table for test writes on any node.", "See status mariadb.")

    @contextmanager
    def connect(self, endpoint):
        host, port = self.endpoints[endpoint].split(":")
        with self.make_connection(host, port, WRITE_SECONDS) as connection:
            yield partial(self.write, connection, endpoint)

    def write(self, connection, endpoint, number):
        """After a refusal it connects again, as a pool would: behind a proxy, that may lead to another node."""
        try:
            if not connection.open:
                connection.connect()
            execute(connection, f"insert into {self.table} values (%s, %s, %s)", (self.token, endpoint, number))
        except pymysql.Error as error:
            if error.args[0] not in SERVER_ERRORS:
                raise
            connection.close()
            raise RefusedError from error
        return Ack()

    @cached_property
    def rows(self):
        """The endpoint and the number of each write that all responding nodes have, once they have caught up."""
        select = f"select endpoint, number from {self.table} where token = '{self.token}'"
        answers = [set(rows) for rows in self.ask_nodes("set session wsrep_sync_wait = 1", select)]
        if not answers:
            raise ConnectionError("no node responds")
        return set.intersection(*answers)

    def kept(self, endpoint, numbers):
        return {number for number in numbers if (endpoint, number) in self.rows}

    def clean_up(self):
        if not self.run_on_any_node(f"drop table if exists {self.table}"):
            raise ConnectionError(f"no node could drop {self.table}")

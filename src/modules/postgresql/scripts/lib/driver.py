"""Test writes to PostgreSQL: a row each. Settings: `user`, `database`, and the `port` of the servers."""

from contextlib import closing, contextmanager, suppress
from functools import cached_property, partial

import psycopg2

from script import SECRETS, fail
from sql_client import QueryError, query
from writes import Ack, BaseDriver, RefusedError

TABLE = "keybuzz_probe"
# Whether a synchronous replica has the row is taken from the primary's setting at that moment.
INSERT_SQL = f"""insert into {TABLE} values (%s, %s, %s)
  returning host(inet_server_addr()), current_setting('synchronous_standby_names') <> ''"""
CREATE_SQL = f"create table {TABLE} (token uuid, endpoint text, number int, primary key (token, endpoint, number))"
DROP_SQL = f"drop table if exists {TABLE}"


class Driver(BaseDriver):
    safe_by = "a synchronous replica"
    has_primary = True

    def ask_node(self, address, sql):
        """Returns the rows. Not with psycopg2, which no deadline can interrupt."""
        port, user, database = (self.settings[key] for key in ("port", "user", "database"))
        return query(address, port, user, "APP_PASSWORD", database, sql)

    def find_primary(self):
        """Returns the address of the first node that accepts writes."""
        for address in self.servers.values():
            with suppress(QueryError):
                if self.ask_node(address, "select pg_is_in_recovery()") == [["f"]]:
                    return address
        raise ConnectionError("no node accepts writes")

    def ask_primary(self, sql):
        return self.ask_node(self.find_primary(), sql)

    def prepare(self):
        try:
            self.ask_primary(f"{DROP_SQL}; {CREATE_SQL}")
        except (QueryError, ConnectionError):
            fail("Can't create the table for test writes on the primary.", "See status postgresql.")

    @contextmanager
    def connect(self, endpoint):
        host, port = self.endpoints[endpoint].split(":")
        connection = psycopg2.connect(
            host=host,
            port=port,
            user=self.settings["user"],
            password=SECRETS["APP_PASSWORD"],
            dbname=self.settings["database"],
            application_name="keybuzz-probe",
            connect_timeout=2,
        )
        with closing(connection):
            connection.autocommit = True
            yield partial(self.write, connection, endpoint)

    def write(self, connection, endpoint, number):
        try:
            with connection.cursor() as cursor:
                cursor.execute(INSERT_SQL, (self.token, endpoint, number))
                node, is_synchronous = cursor.fetchone()
        except psycopg2.Error as error:
            if connection.closed:
                raise
            raise RefusedError from error
        if not node:
            raise RefusedError("without the node's address, two primaries would go unnoticed")
        return Ack(node, is_synchronous)

    @cached_property
    def rows(self):
        """The endpoint and the number of each write that the primary has."""
        rows = self.ask_primary(f"select endpoint, number from {TABLE} where token = '{self.token}'")
        return {(endpoint, int(number)) for endpoint, number in rows}

    def kept(self, endpoint, numbers):
        return {number for number in numbers if (endpoint, number) in self.rows}

    def clean_up(self):
        self.ask_primary(DROP_SQL)

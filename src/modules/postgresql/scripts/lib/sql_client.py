"""A minimal PostgreSQL client; see "Frontend/Backend Protocol" in postgresql.org/docs.

Not psql: adopted proxies have none, and it can't tell a wrong password from an outage except in its message.
"""

import hashlib
import os
import socket
import struct
import sys
from base64 import b64encode

from scram import answer_challenge
from script import SECRETS, call_within

POSTGRES_PORT = 5432
CONNECT_SECONDS = 3
QUERY_SECONDS = 8

# Why a query failed: the exit status of ask_sql.
NO_SESSION, REFUSED, WRONG_PASSWORD, TIMED_OUT = 2, 3, 4, 124

TLS_REQUEST = struct.pack("!hh", 1234, 5679)
PROTOCOL_VERSION = struct.pack("!hh", 3, 0)
AUTH_OK, AUTH_MD5, AUTH_SASL, AUTH_SASL_FINAL = 0, 5, 10, 12


class QueryError(Exception):
    """`text` is the server's SQLSTATE and message, if it sent any. `rows` are those of the statements before."""

    def __init__(self, status, text="", rows=()):
        super().__init__(status)
        self.status, self.text, self.rows = status, text, rows


class Session:
    """A connection, with TLS if the server offers it."""

    def __init__(self, link, user, password):
        self.link, self.user, self.password = link, os.fsencode(user), os.fsencode(password)
        self.send(b"", TLS_REQUEST)
        if link.recv(1) == b"S":
            self.link = start_tls(link)
        self.stream = self.link.makefile("rb")

    def send(self, kind, body):
        self.link.sendall(kind + struct.pack("!i", len(body) + 4) + body)

    def receive(self, rows=()):
        """Returns the kind and the body of the next message, unless it is an error."""
        kind, size = struct.unpack("!ci", self.stream.read(5))
        body = self.stream.read(size - 4)
        if kind == b"E":
            fields = {field[:1]: field[1:] for field in body.decode(errors="replace").split("\0")}
            raise QueryError(classify_error(fields["C"]), f"{fields['C']} {fields.get('M', '')}", rows)
        return kind, body

    def request(self, kind, body):
        """Sends a message, and returns the rows that come until the server is ready for the next."""
        self.send(kind, body + b"\0")
        rows = []
        while kind != b"Z":
            kind, body = self.receive(rows)
            if kind == b"R":
                self.authenticate(body[3], salt=body[4:])
            elif kind == b"D":
                rows.append(parse_row(body))
        return rows

    def log_in(self, database):
        parameters = b"user\0%s\0database\0%s\0application_name\0keybuzz\0" % (self.user, os.fsencode(database))
        self.request(b"", PROTOCOL_VERSION + parameters)

    def authenticate(self, method, salt):
        if method == AUTH_SASL:
            first = b"n=,r=" + b64encode(os.urandom(18))
            self.send(b"p", b"SCRAM-SHA-256\0" + struct.pack("!i", len(first) + 3) + b"n,," + first)
            _, challenge = self.receive()
            self.send(b"p", answer_challenge(self.password, first, challenge[4:]))
        elif method == AUTH_MD5:
            self.send(b"p", b"md5" + md5(md5(self.password + self.user) + salt) + b"\0")
        elif method not in (AUTH_OK, AUTH_SASL_FINAL):
            raise QueryError(REFUSED)


def start_tls(link):
    """Like psql, accepts any certificate."""
    import ssl

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context.wrap_socket(link)


def md5(data):
    return hashlib.md5(data).hexdigest().encode()


def classify_error(state):
    """Goes by the SQLSTATE: class 08 is a connection's failure, 57 an operator's intervention."""
    if state == "28P01":
        return WRONG_PASSWORD
    return NO_SESSION if state.startswith(("08", "57")) else REFUSED


def parse_row(body):
    """Returns the columns as text. NULL, which has the length -1, is empty."""
    columns, rest = [], body[2:]
    while rest:
        end = 4 + max(0, *struct.unpack_from("!i", rest))
        columns.append(rest[4:end].decode(errors="replace"))
        rest = rest[end:]
    return columns


def run_session(address, port, user, password, database, sql):
    with socket.create_connection((address, int(port)), CONNECT_SECONDS) as link:
        session = Session(link, user, password)
        session.log_in(database)
        session.link.settimeout(None)
        rows = session.request(b"Q", os.fsencode(sql))
        session.send(b"X", b"")
        return rows


def query(address, port, user, secret, database, sql, seconds=QUERY_SECONDS):
    """Runs the SQL as one transaction, with the password of this name. Returns the rows, or raises QueryError."""
    try:
        return call_within(seconds, run_session, address, port, user, SECRETS[secret], database, sql)
    except QueryError:
        raise
    except Exception as error:
        raise QueryError(TIMED_OUT if isinstance(error, TimeoutError) else NO_SESSION) from error


def ask(address, port, user, secret, database):
    """See ask_sql in postgresql.sh."""
    try:
        rows = query(address, port, user, secret, database, sys.stdin.read())
    except QueryError as error:
        sys.exit(error.status)
    for row in rows:
        print(*row, sep="|")

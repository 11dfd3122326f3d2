"""Greets ports in their own protocol, and recognises the first bytes of the answer."""

import re
import socket
from concurrent.futures import ThreadPoolExecutor

from script import fact, uptime

ANSWER_SECONDS = 3
# More than this is not needed to recognise any of the protocols.
ANSWER_BYTES = 16

POSTGRESQL_SSL_REQUEST = bytes.fromhex("00000008 04d2162f")
# The headers of the record and the handshake, TLS 1.2, 32 bytes in place of random ones, no session, two cipher suites
# and no compression.
TLS_CLIENT_HELLO = bytes.fromhex("160301002f 0100002b 0303") + bytes(32) + bytes.fromhex("00 0004c02fc030 0100")


def choose_greeting(protocol, address):
    """What a client sends first, and a pattern for the start of the answer."""
    return {
        "postgresql": (POSTGRESQL_SSL_REQUEST, rb"[SN]\Z"),
        "redis": (b"PING\r\n", rb"[+-]"),
        "amqp": (b"AMQP\0\0\x09\x01", rb"\x01\0\0"),
        "mysql": (b"", rb"(?s)...\0\x0a"),
        "http": (f"GET /healthz HTTP/1.0\r\nHost: {address}\r\n\r\n".encode(), rb"HTTP/1\.[01] [23]"),
        "tls": (TLS_CLIENT_HELLO, rb"[\x15\x16]\x03"),
    }[protocol]


def receive(connection, deadline):
    """The next bytes; none when the connection has ended. Raises TimeoutError at the deadline."""
    connection.settimeout(max(deadline - uptime(), 0.001))
    try:
        return connection.recv(64)
    except ConnectionResetError:
        return b""


def greet(address, port, protocol):
    """Returns answers, refused, silent or odd."""
    greeting, expected = choose_greeting(protocol, address)
    deadline = uptime() + ANSWER_SECONDS
    answer = b""
    try:
        with socket.create_connection((address, int(port)), ANSWER_SECONDS) as connection:
            connection.sendall(greeting)
            while len(answer) <= ANSWER_BYTES and (more := receive(connection, deadline)):
                answer += more
                if re.match(expected, answer):
                    return "answers"
    except ConnectionRefusedError:
        return "refused"
    except OSError:
        return "silent"
    return "odd" if answer else "silent"


def report(*endpoints):
    """Greets all at the same time. Each is `<load balancer or host> <address> <port> <protocol>`."""
    with ThreadPoolExecutor(len(endpoints) or 1) as pool:
        results = {
            f"request.{name}.{port}": pool.submit(greet, address, port, protocol)
            for name, address, port, protocol in map(str.split, endpoints)
        }
    for key, result in results.items():
        fact(key, result.result())

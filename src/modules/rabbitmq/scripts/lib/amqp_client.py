"""A minimal AMQP 0-9-1 client for status and validate, which may not install a client library."""

import socket
import struct
import time
from contextlib import suppress

METHOD_FRAME, HEADER_FRAME, BODY_FRAME = 1, 2, 3

# Methods, as their class and their number in it.
START, START_OK, TUNE, TUNE_OK = (10, 10), (10, 11), (10, 30), (10, 31)
OPEN, OPEN_OK, CLOSE, CLOSE_OK = (10, 40), (10, 41), (10, 50), (10, 51)
CHANNEL_OPEN, CHANNEL_OPEN_OK, CHANNEL_CLOSE = (20, 10), (20, 11), (20, 40)
DECLARE, DECLARE_OK, DELETE, DELETE_OK = (50, 10), (50, 11), (50, 40), (50, 41)
PUBLISH, RETURN, GET, GET_OK, GET_EMPTY, ACK, NACK = ((60, number) for number in (40, 50, 70, 71, 72, 80, 120))
CONFIRM, CONFIRM_OK = (85, 10), (85, 11)

# Reply codes.
SUCCESS, CONNECTION_FORCED, ACCESS_REFUSED = 200, 320, 403


class AmqpError(Exception):
    """Its text is one word, such as stopped (nothing listens), silent, closed, full, wrong-password or refuses."""


def short_string(text):
    data = text.encode(errors="surrogateescape")
    return bytes([len(data)]) + data


def long_string(data):
    return struct.pack(">I", len(data)) + data


def table(fields):
    return long_string(b"".join(short_string(name) + table_value(value) for name, value in fields.items()))


def table_value(value):
    match value:
        case bool():
            return b"t" + bytes([value])
        case int():
            return b"l" + struct.pack(">q", value)
        case str():
            return b"S" + long_string(value.encode())
    return b"F" + table(value)


def frame(kind, channel, payload):
    return struct.pack(">BH", kind, channel) + long_string(payload) + b"\xce"


def method_frame(method, arguments):
    """Methods of the connection's class go to channel 0, all others to channel 1."""
    return frame(METHOD_FRAME, int(method[0] != START[0]), struct.pack(">HH", *method) + arguments)


def queue_field(queue):
    """How the arguments of most methods begin: a reserved number, then the name."""
    return b"\0\0" + short_string(queue)


def read_number(data, start, size):
    if len(data) < start + size:
        raise AmqpError("malformed")
    return int.from_bytes(data[start : start + size], "big")


def find_cluster_name(properties):
    _, found, rest = properties.partition(short_string("cluster_name") + b"S")
    return rest[4 : 4 + read_number(rest, 0, 4)].decode(errors="replace") if found else None


class Connection:
    """Logs in and opens one channel. `seconds` limits the wait for each answer. Raises AmqpError."""

    def __init__(self, address, port, user, password, vhost, seconds):
        self.seconds = seconds
        self.is_logged_in = False
        try:
            self.socket = socket.create_connection((address, port), seconds)
        except OSError as error:
            raise AmqpError("stopped" if isinstance(error, ConnectionRefusedError) else "silent") from error
        self.send(b"AMQP\0\0\x09\x01")
        self.cluster = find_cluster_name(self.wait(START)[1])
        self.log_in(user, password)
        self.call(OPEN, short_string(vhost) + b"\0\0", OPEN_OK)
        self.call(CHANNEL_OPEN, b"\0", CHANNEL_OPEN_OK)

    def log_in(self, user, password):
        client = table({"product": "keybuzz", "capabilities": {"authentication_failure_close": True}})
        login = long_string(f"\0{user}\0{password}".encode(errors="surrogateescape"))
        limits = self.call(START_OK, client + short_string("PLAIN") + login + short_string("en_US"), TUNE)
        # No heartbeats: each answer is waited for with a timeout.
        self.send(method_frame(TUNE_OK, limits[:6] + b"\0\0"))
        self.is_logged_in = True

    def declare(self, queue, arguments):
        """Creates a durable queue unless it exists, and returns the number of its messages."""
        durable = b"\x02"
        reply = self.call(DECLARE, queue_field(queue) + durable + table(arguments), DECLARE_OK)
        return read_number(reply, 1 + read_number(reply, 0, 1), 4)

    def publish(self, queue, body, seconds):
        """Returns once the persistent message is confirmed, which may take that long."""
        self.call(CONFIRM, b"\0", CONFIRM_OK)
        default_exchange, mandatory, has_delivery_mode, persistent = "", b"\x01", 0x1000, 2
        self.send(
            method_frame(PUBLISH, queue_field(default_exchange) + short_string(queue) + mandatory)
            + frame(HEADER_FRAME, 1, struct.pack(">HHQHB", PUBLISH[0], 0, len(body), has_delivery_mode, persistent))
            + frame(BODY_FRAME, 1, body)
        )
        answer, _ = self.wait(ACK, NACK, RETURN, seconds=seconds)
        if answer != ACK:
            raise AmqpError("refused" if answer == NACK else "unroutable")

    def take(self, queue):
        """Acknowledges the next message, which must fit in one frame, and returns its body."""
        self.send(method_frame(GET, queue_field(queue) + b"\0"))
        answer, arguments = self.wait(GET_OK, GET_EMPTY)
        if answer == GET_EMPTY:
            raise AmqpError("empty")
        deadline = time.monotonic() + self.seconds
        self.read_frame(deadline)  # The message's header.
        _, body = self.read_frame(deadline)
        delivery_tag = arguments[:8]
        self.send(method_frame(ACK, delivery_tag + b"\0"))
        return body

    def delete(self, queue):
        self.call(DELETE, queue_field(queue) + b"\0", DELETE_OK)

    def close(self):
        with self.socket, suppress(AmqpError):
            self.call(CLOSE, struct.pack(">HBHH", SUCCESS, 0, 0, 0), CLOSE_OK)

    def call(self, method, arguments, answer):
        """Returns the arguments of the answer."""
        self.send(method_frame(method, arguments))
        return self.wait(answer)[1]

    def wait(self, *methods, seconds=None):
        """Returns the next of these methods that arrives, and its arguments."""
        deadline = time.monotonic() + (seconds or self.seconds)
        while True:
            kind, payload = self.read_frame(deadline)
            if kind != METHOD_FRAME:
                continue
            method = read_number(payload, 0, 2), read_number(payload, 2, 2)
            # Its reply code is that of any refusal.
            if method == CLOSE and b"connection limit" in payload:
                raise AmqpError("full")
            if method in methods:
                return method, payload[4:]
            if method in (CLOSE, CHANNEL_CLOSE):
                raise AmqpError(self.explain_close(read_number(payload, 4, 2)))

    def explain_close(self, code):
        if code == ACCESS_REFUSED and not self.is_logged_in:
            return "wrong-password"
        return "closed" if code == CONNECTION_FORCED else "refuses"

    def read_frame(self, deadline):
        header = self.receive(7, deadline)
        # A server that speaks another version answers with that.
        if header.startswith(b"AMQP"):
            raise AmqpError("refuses")
        kind, _, size = struct.unpack(">BHI", header)
        return kind, self.receive(size + 1, deadline)[:-1]

    def receive(self, size, deadline):
        data = bytearray()
        while len(data) < size:
            seconds = deadline - time.monotonic()
            if seconds <= 0:
                raise AmqpError("silent")
            self.socket.settimeout(seconds)
            try:
                part = self.socket.recv(min(size - len(data), 65536))
            except OSError as error:
                raise AmqpError("silent" if isinstance(error, TimeoutError) else "closed") from error
            if not part:
                raise AmqpError("closed")
            data += part
        return bytes(data)

    def send(self, data):
        try:
            self.socket.sendall(data)
        except OSError as error:
            raise AmqpError("closed") from error

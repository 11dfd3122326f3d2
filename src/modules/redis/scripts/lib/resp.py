"""A minimal client for Redis and Sentinel, for hosts on which we may not install one."""

import sys

# Importing its wrapper, `socket`, would double the time that a question takes.
from _socket import gethostbyname, socket

from script import SECRETS, uptime

REDIS_PORT = 6379
SENTINEL_PORT = 26379
# For a whole question, from connecting to the end of the reply.
QUESTION_SECONDS = 3


class ReplyError(Exception):
    """An error reply, such as `-NOAUTH Authentication required.`"""

    @property
    def is_about_password(self):
        return str(self).startswith(("-NOAUTH", "-WRONGPASS"))

    @property
    def is_about_connections(self):
        return str(self).startswith("-ERR max number of clients")


# However a question fails. ConnectionRefusedError means that nothing listens.
ERRORS = (OSError, ReplyError)


def find_password(secret):
    """An adopted Sentinel usually has the password of its Redis, or none."""
    if secret == "SENTINEL_PASSWORD":
        return SECRETS.get(secret) or SECRETS.get("REDIS_PASSWORD")
    return SECRETS.get(secret)


class Connection:
    """Logs in with the secret of this name, if it is set. `seconds` limits each command, and `lifetime` all of them."""

    def __init__(self, address, port, secret, seconds, lifetime=float("inf")):
        self.seconds = seconds
        self.end = uptime() + lifetime
        self.received = bytearray()
        self.socket = socket()
        self.socket.settimeout(seconds)
        self.socket.connect((address, port))
        if password := find_password(secret):
            self.log_in(password)

    def __enter__(self):
        return self

    def __exit__(self, *error):
        self.socket.close()

    def log_in(self, password):
        try:
            self.ask("AUTH", password)
        except ReplyError as error:
            # Any other ERR: no password is set there.
            if error.is_about_connections or not str(error).startswith("-ERR"):
                raise

    def ask(self, *words):
        """Returns the reply as a flat list of strings, whatever its type, so that a caller can rely on that."""
        self.deadline = min(uptime() + self.seconds, self.end)
        encoded = [str(word).encode(errors="surrogateescape") for word in words]
        self.socket.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in encoded))
        try:
            return self.read_reply()
        except ValueError as error:
            raise ConnectionError("not a reply of Redis") from error

    def read_reply(self):
        values, missing = [], 1
        while missing:
            missing -= 1
            line = self.read_line()
            kind, rest = line[:1], line[1:]
            if kind == "*":
                missing += max(int(rest), 0)
            elif kind == "$":
                values.append(self.read_text(int(rest)) if int(rest) >= 0 else "")
            elif kind in ("+", ":"):
                values.append(rest)
            elif kind == "-":
                raise ReplyError(line)
            else:
                raise ValueError(kind)
        return values

    def read_line(self):
        while (length := self.received.find(b"\r\n")) < 0:
            self.receive()
        return self.read_text(length)

    def read_text(self, length):
        """Also consumes the line break that follows."""
        while len(self.received) < length + 2:
            self.receive()
        text = self.received[:length].decode(errors="replace")
        del self.received[: length + 2]
        return text.replace("\r", "")

    def receive(self):
        remaining = self.deadline - uptime()
        if remaining <= 0:
            raise TimeoutError("timed out")
        self.socket.settimeout(remaining)
        data = self.socket.recv(65536)
        if not data:
            raise ConnectionError("closed")
        self.received += data


def ask_once(address, port, secret, *words, seconds=QUESTION_SECONDS):
    with Connection(address, port, secret, seconds, max(seconds, QUESTION_SECONDS)) as connection:
        return connection.ask(*words)


def ask_redis(address, *words, seconds=QUESTION_SECONDS):
    return ask_once(address, REDIS_PORT, "REDIS_PASSWORD", *words, seconds=seconds)


def ask_sentinel(address, *words, seconds=QUESTION_SECONDS):
    return ask_once(address, SENTINEL_PORT, "SENTINEL_PASSWORD", *words, seconds=seconds)


def is_own_address(address):
    probe = socket()
    try:
        probe.bind((address, 0))
    except OSError:
        return False
    finally:
        probe.close()
    return True


def resolve(name, members=()):
    """Returns the IPv4 address for a node's address or host name, or an empty text if there is none.

    Debian resolves a host's own name to 127.0.1.1. For that name, the result is this host's address among `members`.
    """
    try:
        address = gethostbyname(name) if name[:1].isalnum() else ""
    except (OSError, ValueError, TypeError):
        return ""
    is_own_name = address != name and address.startswith("127.")
    return next(filter(is_own_address, members), address) if is_own_name else address


def first(reply):
    return reply[0] if reply else ""


def list_pairs(reply):
    """For a reply that alternates names and values."""
    return list(zip(reply[::2], reply[1::2], strict=False))


def parse_info(reply):
    """Makes a dict of the `name:value` lines of INFO."""
    return dict(line.split(":", 1) for line in first(reply).split("\n") if ":" in line)


def read_commands():
    """The words on stdin are terminated by NUL, and the word `;` separates commands."""
    commands = [[]]
    for word in sys.stdin.read().split("\0")[:-1]:
        if word == ";":
            commands.append([])
        else:
            commands[-1].append(word)
    return commands


def show_error(error):
    """Prints an error reply, and returns the exit status for it."""
    print(error)
    return 5 if error.is_about_password else 2


def ask(address, port, secret):
    """See redis_ask in redis.sh."""
    status = 0
    try:
        with Connection(address, int(port), secret, QUESTION_SECONDS, QUESTION_SECONDS) as connection:
            for command in read_commands():
                try:
                    sys.stdout.writelines(f"{value}\n" for value in connection.ask(*command))
                except ReplyError as error:
                    status = show_error(error)
    except ReplyError as error:
        status = show_error(error)
    except ConnectionRefusedError:
        status = 3
    except OSError:
        status = 4
    sys.exit(status)

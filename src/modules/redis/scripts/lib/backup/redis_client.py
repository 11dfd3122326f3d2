"""As much of Redis' protocol as a backup needs. Redis' own client waits for ever when a node hangs in a dump."""

import socket
from contextlib import contextmanager

from store import BackupError, quote

CHUNK_BYTES = 1 << 20
REPLY_SECONDS = 5
# Like repl-timeout. Redis sends a line break every second until its dump begins.
SILENCE_SECONDS = 60


class Connection:
    def __init__(self, link, stream):
        self.link, self.stream = link, stream

    def send(self, *words):
        """Returns the first line of the reply."""
        parts = [b"$%d\r\n%s\r\n" % (len(word), word) for word in map(str.encode, words)]
        self.link.sendall(b"*%d\r\n" % len(parts) + b"".join(parts))
        while (line := self.stream.readline(CHUNK_BYTES)) == b"\n":
            continue
        if line[:1] in (b"", b"-"):
            raise ConnectionError(line[1:].decode(errors="replace") or "connection closed")
        return line[1:].strip()

    def read_info(self):
        text = self.stream.read(min(abs(int(self.send("INFO"))), CHUNK_BYTES) + 2)
        return parse_info(text.decode(errors="replace"))

    def read_dump(self):
        """Yields the RDB file in parts. It comes after its length, or between two equal marks."""
        self.send("REPLCONF", "capa", "eof", "rdb-only", "1")
        self.link.settimeout(SILENCE_SECONDS)
        head = self.send("SYNC")
        if head.startswith(b"EOF:"):
            rest = b""
            while rest != head[4:]:
                data = rest + self.receive(CHUNK_BYTES)
                rest = data[-40:]
                yield data[:-40]
            return
        missing = int(head)
        while missing > 0:
            data = self.receive(min(missing, CHUNK_BYTES))
            missing -= len(data)
            yield data

    def receive(self, most):
        if data := self.stream.read1(most):
            return data
        raise ConnectionError("the dump was cut off")


def parse_info(text):
    """Makes a dict of `name:value` lines."""
    return dict(line.split(":", 1) for line in text.splitlines() if ":" in line)


@contextmanager
def connect(place, password=None):
    """`place` is an address, or the path of a socket. Whatever fails is raised as BackupError."""
    is_path = place.startswith("/")
    try:
        with socket.socket(socket.AF_UNIX if is_path else socket.AF_INET) as link, link.makefile("rb") as stream:
            link.settimeout(REPLY_SECONDS)
            link.connect(place if is_path else (place, 6379))
            connection = Connection(link, stream)
            if password is not None:
                connection.send("AUTH", "default", password)
            yield connection
    except (OSError, ValueError) as error:
        if str(error).startswith("WRONGPASS"):
            raise BackupError("Wrong password for Redis.", "Type `deploy backup`.") from error
        words = str(error).replace(password, "…") if password else error
        raise BackupError(f"Could not read Redis at {place}: {quote(words)}.", "Type `status redis`.") from error

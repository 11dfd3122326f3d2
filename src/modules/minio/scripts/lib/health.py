"""Asks MinIO's health endpoints, which need no login."""

import sys
import threading
from contextlib import suppress

import web
from script import fact, uptime

# For each fact: the path below /minio/health, and the timeout. MinIO waits 10 s for a node that doesn't respond before
# it answers us; only `live` needs no other node.
REPORTED = {
    "live": ("live", 5),
    "write": ("cluster", 15),
    "read": ("cluster/read", 15),
    "maintenance": ("cluster?maintenance=true", 15),
}


class Request(threading.Thread):
    """Starts at once, so that several run side by side."""

    def __init__(self, address, port, path, seconds=3):
        super().__init__(daemon=True)
        self.target = (address, port, "GET", f"/minio/health/{path}")
        self.seconds = seconds
        self.deadline = uptime() + seconds
        self.code = None
        self.start()

    def run(self):
        with suppress(OSError):
            self.code, _ = web.request(*self.target, seconds=self.seconds)

    def wait(self):
        """Returns the HTTP status, or None without an answer in time."""
        self.join(self.deadline - uptime())
        return self.code


def report(address, port):
    """Prints the HTTP status of each endpoint that answers, and whether the node does at all."""
    requests = {name: Request(address, port, path, seconds) for name, (path, seconds) in REPORTED.items()}
    fact("minio", "answers" if requests["live"].wait() else "silent")
    for name, request in requests.items():
        if code := request.wait():
            fact(f"minio.{name}", code)


def all_serve(port, *addresses):
    """Succeeds if each of these nodes accepts reads and writes."""
    requests = [Request(address, port, path) for address in addresses for path in ("cluster", "cluster/read")]
    sys.exit(0 if all(request.wait() == 200 for request in requests) else 1)

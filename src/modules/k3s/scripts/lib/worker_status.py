"""The facts of status-worker.sh that come from HTTP requests."""

from script import call_within, fact, parse_pairs
from web import request

ANSWER_SECONDS = 3


def ask_health(address, port):
    """The HTTP status of /healthz, or `none`."""
    try:
        return call_within(ANSWER_SECONDS, request, address, port, "GET", "/healthz")[0]
    except Exception:
        return "none"


def report(*targets):
    """Each target is `<fact>=<address>:<port>`."""
    for key, target in parse_pairs(targets).items():
        fact(key, ask_health(*target.split(":")))

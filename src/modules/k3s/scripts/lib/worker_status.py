"""The facts of status-worker.sh that come from HTTP requests."""

import signal

from script import fact, parse_pairs
from web import request

ANSWER_SECONDS = 3


def time_out(*_):
    raise TimeoutError


def ask_health(address, port):
    """The HTTP status of /healthz, or `none`."""
    # A server that sends a byte now and then would outlast the timeout of each wait.
    signal.signal(signal.SIGALRM, time_out)
    signal.alarm(ANSWER_SECONDS)
    try:
        return request(address, port, "GET", "/healthz", seconds=ANSWER_SECONDS)[0]
    except Exception:
        return "none"
    finally:
        signal.alarm(0)


def report(*targets):
    """Each target is `<fact>=<address>:<port>`."""
    for key, target in parse_pairs(targets).items():
        fact(key, ask_health(*target.split(":")))

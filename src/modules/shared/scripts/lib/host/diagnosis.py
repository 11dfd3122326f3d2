"""Finds out why a service can't start, or can't reach its cluster."""

import re
from _socket import socket

from script import SECRETS, fact

ERROR_WORDS = "error|fatal|panic|fail|can't|cannot|could not|unable|denied"
LOG_LINES = 40
CONNECT_SECONDS = 2


def report_error(key, text):
    """Reports a program's own words as the fact `<key>.error`, without anything that may be a password."""
    for name, secret in SECRETS.items():
        text = text.replace(secret, f"<{name}>") if secret else text
    text = re.sub(r"[\x00-\x20\x7f]+", " ", text[:2000]).strip()
    text = re.sub(r"://[^/@ ]*@", "://<hidden>@", text)
    fact(f"{key}.error", re.sub(r"(?i)((pass(wd|word)?|secret|token|masterauth)\b).+", r"\1 <hidden>", text))


def report_start_error(key, service, log, known_errors):
    """Reports the cause if the service has failed. `log` is the end of its log.

    The cause is the last line that matches the regular expression `known_errors`, or else the last line that looks like
    an error.
    """
    if not service.has_failed():
        return
    for pattern in (known_errors, ERROR_WORDS):
        if lines := [line for line in log.splitlines() if re.search(pattern, line, re.IGNORECASE)]:
            report_error(key, lines[-1])
            return


def is_unreachable(address, port):
    """True if a connection is neither accepted nor refused."""
    connection = socket()
    try:
        connection.settimeout(CONNECT_SECONDS)
        connection.connect((address, port))
    except OSError as error:
        return not isinstance(error, ConnectionRefusedError)
    finally:
        connection.close()
    return False


def report_cut_off(port, others):
    """Reports if this host can reach none of the other nodes. The test takes seconds, so it is only for a fault."""
    if all(is_unreachable(address, port) for address in others):
        fact("network.cut-off", port)

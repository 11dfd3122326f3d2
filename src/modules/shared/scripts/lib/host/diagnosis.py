"""Finds out why a service can't start, or can't reach its cluster."""

import re

from script import SECRETS, fact, fact_if_set
from system import read_port_state

ERROR_WORDS = "error|fatal|panic|fail|can't|cannot|could not|unable|denied"
LOG_LINES = 40


def hide_secrets(text):
    """Returns a program's own words as one line, without anything that may be a password."""
    for name, secret in SECRETS.items():
        text = text.replace(secret, f"<{name}>") if secret else text
    text = re.sub(r"[\x00-\x20\x7f]+", " ", text[:2000]).strip()
    text = re.sub(r"://[^/@ ]*@", "://<hidden>@", text)
    return re.sub(r"(?i)((pass(wd|word)?|secret|token|masterauth)\b).+", r"\1 <hidden>", text)


def report_error(key, text):
    fact_if_set(f"{key}.error", hide_secrets(text))


def report_start_error(key, service, known_errors=ERROR_WORDS, log=None):
    """Reports the cause if the service has failed. `log` is the end of its log, which is read by default.

    The cause is the last line that matches the regular expression `known_errors`, or else the last line that looks like
    an error.
    """
    if not service.has_failed():
        return
    log = log or service.log(LOG_LINES)
    for pattern in (known_errors, ERROR_WORDS):
        if lines := [line for line in log.splitlines() if re.search(pattern, line, re.IGNORECASE)]:
            report_error(key, lines[-1])
            return


def report_cut_off(port, others):
    """Reports if this host can reach none of the other nodes. The test takes seconds, so it is only for a fault."""
    if all(read_port_state(address, port) == "silent" for address in others):
        fact("network.cut-off", port)

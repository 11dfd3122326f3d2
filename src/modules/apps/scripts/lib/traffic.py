"""Real requests during a rollout, which decide whether the new version works."""

import threading
import time
from collections import deque
from statistics import mode

from ingress import ABSENT, SILENT, map_in_parallel, request
from script import check

INTERVAL_SECONDS = 0.2
# A rollout fails when this many of a URL's last responses are worse than before it.
WORSE_MAX, WINDOW = 10, 25
SAMPLES = 3
# How long an ingress may take to learn that a pod is gone or ready.
ROUTING_SECONDS = 5
RECOVERY_SECONDS = 30
# What an ingress answers when it can't reach a pod. Traefik drops a route that has none.
GATEWAY_ERRORS = ("404", "502", "503", "504", SILENT, ABSENT)
SERVER_ERROR = 5


def classify(status):
    return int(status[0]) if status.isdigit() else SERVER_ERROR


def describe(status):
    return f"returns {status}" if status.isdigit() else "is not responding"


def sample(entry_points, urls):
    """The usual status of each URL."""
    statuses = map_in_parallel(lambda url: request(entry_points, url), urls * SAMPLES)
    return {url: mode(statuses[index :: len(urls)]) for index, url in enumerate(urls)}


def await_recovery(entry_points, before):
    """Whether each URL soon responds as well as in this result of `sample`."""
    end = time.monotonic() + RECOVERY_SECONDS
    while any(classify(status) > classify(before[url]) for url, status in sample(entry_points, list(before)).items()):
        if time.monotonic() > end:
            return False
        time.sleep(INTERVAL_SECONDS)
    return True


class Traffic:
    """Requests each URL in the background, from now on. `before` is a result of `sample`."""

    def __init__(self, entry_points, before):
        self.entry_points = entry_points
        self.before = {url: status for url, status in before.items() if status != ABSENT}
        self.recent = {url: deque(maxlen=WINDOW) for url in self.before}
        self.failures = []
        self.excused_until = 0
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        while self.before:
            for url in self.before:
                # A slow response must not delay the next request.
                threading.Thread(target=self.send, args=[url], daemon=True).start()
            time.sleep(INTERVAL_SECONDS)

    def send(self, url):
        sent = time.monotonic()
        status = request(self.entry_points, url)
        self.recent[url].append((sent, status))
        self.failures.append(classify(status) == SERVER_ERROR or self.is_worse(url, status))

    def is_worse(self, url, status):
        """A better class is fine: the release may be the fix."""
        return classify(status) > classify(self.before[url])

    def excuse(self):
        """Says that the rollout itself drops requests now, whatever the version."""
        self.excused_until = time.monotonic() + ROUTING_SECONDS

    def find_failure(self):
        """The usual status of a URL that fails, and a sentence about it; None if none does."""
        for url, recent in self.recent.items():
            counted = [one for sent, one in recent.copy() if sent > self.excused_until or one not in GATEWAY_ERRORS]
            worse = [status for status in counted if self.is_worse(url, status)]
            if len(worse) >= WORSE_MAX:
                return mode(worse), f"{url} {describe(mode(worse))}, and returned {self.before[url]} before"
        return None

    def report(self):
        """Reports how many requests failed. The check fails for a URL that still does."""
        failed, total = sum(self.failures), len(self.failures)
        if total == 0:
            return
        last = {url: mode(status for _, status in recent.copy()) for url, recent in self.recent.items() if recent}
        broken = [
            f"{url} still {describe(status)}"
            for url, status in last.items()
            if classify(status) == classify(self.before[url]) == SERVER_ERROR
        ]
        answer = "fail" if broken else "warn" if failed else "pass"
        counted = f"{failed} of {total} test requests failed" if failed else f"All {total} test requests succeeded"
        check("requests", answer, f"{failed}/{total}", "; ".join([*broken, counted]))

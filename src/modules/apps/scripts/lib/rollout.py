"""Watches the rollout of an app."""

import re
import time
from typing import NamedTuple

import api
from kube import find_condition, get, get_name, is_leaving
from logs import hide_values, list_warnings, read_crash_log, shorten
from pods import count_restarts, describe_exit, find_last_exit, find_obstacle, is_ready
from script import progress
from traffic import GATEWAY_ERRORS
from workloads import get_controller, get_full_name, get_revision

POLL_SECONDS = 0.5
# After being stuck for this long, a pod is not expected to start any more.
STUCK_SECONDS = 20
# Requests fail before the kubelet reports the crash that explains them.
CRASH_REPORT_SECONDS = 3
# Kubernetes' default for Deployments. Other kinds have none.
PROGRESS_SECONDS = 600
API_SILENCE_SECONDS = 30
RESTARTED_AT = "kubectl.kubernetes.io/restartedAt"


class Failure(NamedTuple):
    cause: str
    pod: dict | None = None
    # How long it must last to fail the rollout.
    seconds: int = 0


class ReplacedError(Exception):
    """Somebody else has changed or deleted the app. Its text is a sentence."""


def find_newest(app):
    return next((one for one in app.replica_sets if get_revision(one) == get_revision(app.workload)), {})


def get_restart_time(resource):
    return get(resource, "metadata", "annotations", RESTARTED_AT)


def list_new_pods(app):
    """The broken pods of an old revision must not fail the rollout that fixes them."""
    if app.kind != "Deployment":
        return [pod for pod in app.pods if get_restart_time(pod) == get_restart_time(app.template)]
    newest = find_newest(app)
    return [pod for pod in app.pods if newest and get_controller(pod)[1] == get_full_name(newest)]


def describe(app, resource, what):
    """Adds how a pod has exited, or else its last warning, such as that of a failing probe."""
    detail = describe_exit(resource) or next((text for _, text in reversed(list_warnings(app, [resource]))), "")
    return f"{get_name(resource)} {what}" + (f" ({detail})" if detail else "")


def describe_obstacle(reason, message):
    image = re.search(r'([^\s"]+)@sha256:', message)
    if not image:
        return f"{reason} {message}".strip()
    # Each layer between the kubelet and the registry repeats the image, and the cause comes last.
    cause = re.split(r"sha256:[0-9a-f]{64}\W*", message)[-1]
    return f"could not pull {image[1]}" + (f" ({cause})" if cause else "")


def find_failure(app, was_ready):
    """What is wrong with the new pods now, if anything. Adds the restarts of those that are ready to `was_ready`."""
    pods = list_new_pods(app)
    for pod in pods:
        uid, restarts = pod["metadata"]["uid"], count_restarts(pod)
        if uid in was_ready and (not is_ready(pod) or restarts > was_ready[uid]):
            return Failure(describe(app, pod, "stopped being ready"), pod)
        if is_ready(pod):
            was_ready[uid] = restarts
        # Sometimes the kubelet counts a container's restart, but leaves the crash out of `lastState`.
        # We then wait for the next crash, so that the failed release can show an exit code and a log.
        elif restarts >= 2 and find_last_exit(pod):
            return Failure(describe(app, pod, "keeps crashing"), pod)
    # A pod that is stopping still takes up its quota and its room on a node.
    frees_room = any(map(is_leaving, app.all_pods))
    refusal = find_condition(find_newest(app), "ReplicaFailure")
    if refusal.get("status") == "True" and not frees_room:
        return Failure(hide_values(refusal.get("message", ""), app.spec, app.namespace), None, STUCK_SECONDS)
    for pod in pods:
        reason, message = find_obstacle(pod)
        if reason == "CrashLoopBackOff":
            return Failure(describe(app, pod, "keeps crashing"), pod, STUCK_SECONDS)
        if reason and not (reason == "Unschedulable" and frees_room):
            cause = hide_values(describe_obstacle(reason, message), pod["spec"], app.namespace)
            return Failure(f"{get_name(pod)}: {cause}", pod, STUCK_SECONDS)
    return None


def has_pause(app):
    """Whether its pods keep serving for a moment after they are told to stop."""
    return any("sleep" in str(get(one, "lifecycle", "preStop")) for one in app.template["spec"]["containers"])


class Watch:
    """Follows the rollout of the images that `app` has, until `hold_seconds` after all of its pods are available."""

    def __init__(self, app, hold_seconds=0, traffic=None):
        self.app, self.hold_seconds, self.traffic = app, hold_seconds, traffic
        self.was_ready, self.serving, self.began, self.shown = {}, set(), {}, None

    def time_state(self, name, state):
        """For how many seconds the calls with this name have had this state."""
        if name not in self.began or self.began[name][0] != state:
            self.began[name] = state, time.monotonic()
        return time.monotonic() - self.began[name][1]

    def reload(self):
        app = self.app.reload()
        if app is None:
            raise ReplacedError(f"Someone else deleted {self.app.full_name}.")
        for container, image in app.images.items():
            if image != self.app.images.get(container, image):
                raise ReplacedError(f"Someone else changed the image of {app.full_name} to {image}.")
        self.app = app
        return app

    def assess_requests(self, app):
        serving = {get_name(pod) for pod in app.pods if is_ready(pod)}
        is_probed = any("readinessProbe" in container for container in app.template["spec"]["containers"])
        has_lost, has_gained = self.serving - serving, serving - self.serving
        if not serving or (has_lost and not has_pause(app)) or (has_gained and not is_probed):
            self.traffic.excuse()
        self.serving = serving
        # Until a new pod serves, failed requests say nothing about it.
        if not self.was_ready or not (failure := self.traffic.find_failure()):
            return None
        status, cause = failure
        pod = next(filter(is_ready, list_new_pods(app)), None)
        if status in GATEWAY_ERRORS and not is_probed:
            cause += ". Its pods have no readiness probe, and may still have been starting"
        return Failure(cause, pod, CRASH_REPORT_SECONDS if status in GATEWAY_ERRORS else 0)

    def explain_delay(self, app, seconds):
        pod = next((one for one in list_new_pods(app) if not is_ready(one)), None)
        return Failure(describe(app, pod or app.workload, f"was not ready within {seconds} s"), pod)

    def show_progress(self, app, is_complete):
        ready = min(sum(map(is_ready, list_new_pods(app))), app.wanted)
        text = f"{ready} of {app.wanted} new pods ready"
        if is_complete:
            text += f", watching for {self.hold_seconds} s"
        # Also now and then, since the worker drops a line that follows another closely.
        if self.hold_seconds and self.shown != (shown := (text, time.monotonic() // 10)):
            progress(f"{ready}/{app.wanted}", text)
            self.shown = shown

    def poll(self, limit_seconds):
        """Whether the rollout is over, and its failure if it has failed."""
        app = self.reload()
        if app.wanted == 0:
            return True, Failure(f"{app.name} was scaled to 0 pods, so nothing shows that it works")
        failures = {
            "pods": app.is_observed() and find_failure(app, self.was_ready),
            "requests": self.traffic and self.assess_requests(app),
        }
        for source, failure in failures.items():
            lasted = self.time_state(source, bool(failure))
            if failure and lasted >= failure.seconds:
                return True, failure
        is_complete = app.is_complete("availableReplicas")
        self.show_progress(app, is_complete)
        held = self.time_state("complete", is_complete)
        stalled = self.time_state("progress", (is_complete, app.count("updatedReplicas"), len(self.was_ready)))
        elapsed = self.time_state("watch", None)
        if is_complete:
            return held >= self.hold_seconds and not any(failures.values()), None
        deadline = app.spec.get("progressDeadlineSeconds", PROGRESS_SECONDS)
        if stalled < deadline and elapsed < limit_seconds:
            return False, None
        return True, failures["pods"] or self.explain_delay(app, deadline if stalled >= deadline else limit_seconds)

    def follow(self, limit_seconds):
        """The failure, or None. Raises ReplacedError, and ApiError once the API has failed for a while."""
        answered = time.monotonic()
        while True:
            try:
                is_over, failure = self.poll(limit_seconds)
                if is_over:
                    return failure
                answered = time.monotonic()
            except api.ApiError:
                if time.monotonic() - answered > API_SILENCE_SECONDS:
                    raise
            time.sleep(POLL_SECONDS)


def explain(failure, container):
    """The cause as a sentence, and the end of the pod's log. Call it before the rollback, which deletes the pod."""
    cause, pod, _ = failure
    return f"{shorten(cause).removesuffix('.')}.", read_crash_log(pod, container) if pod else []

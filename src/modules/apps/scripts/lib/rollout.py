"""The state of an application's rollout. Functions that take its name are for ask_app in workloads.sh."""

import re

from kube import find_condition, get, get_name, read_items
from script import parse_pairs
from workloads import count_restarts, find_obstacle, is_ready, list_containers, read_app

CAUSE_LENGTH_MAX = 400


def get_revision(resource):
    return int(get(resource, "metadata", "annotations", "deployment.kubernetes.io/revision", default=0))


def list_new_pods(app):
    newest = {one["metadata"]["uid"] for one in app.replica_sets if get_revision(one) == get_revision(app.deployment)}
    return [
        pod
        for pod in app.pods
        if any(owner["uid"] in newest for owner in get(pod, "metadata", "ownerReferences", default=[]))
    ]


def describe_exit(pod):
    for container in list_containers(pod):
        for state in ("state", "lastState"):
            code = get(container, state, "terminated", "exitCode")
            if code is not None:
                return f" (exit code {code})"
    return ""


def describe_crash(pod, was_ready):
    """None when the pod has not crashed."""
    name, restarts = get_name(pod), count_restarts(pod)
    if name in was_ready and (not is_ready(pod) or restarts > was_ready[name]):
        return f"{name} stopped being ready{describe_exit(pod)}"
    if restarts >= 2 and not is_ready(pod):
        return f"{name} keeps crashing{describe_exit(pod)}"
    return None


def describe_obstacle(reason, message):
    image = re.search(r'([^\s"]+)@sha256:', message)
    if not image:
        return f"{reason} {message}".strip()
    # Each layer between the kubelet and the registry repeats the image, and the cause comes last.
    cause = re.split(r"sha256:[0-9a-f]{64}\W*", message)[-1]
    return f"could not pull {image[1]}" + (f" ({cause})" if cause else "")


def assess(app, was_ready):
    """Returns the state, the name of the pod with a problem, and the cause. Adds the ready pods to `was_ready`."""
    if not app.is_observed():
        return "progressing", "", ""
    if app.is_complete("availableReplicas"):
        return "complete", "", ""
    # The broken pods of an old revision must not fail the rollout that fixes them.
    pods = list_new_pods(app)
    for pod in pods:
        if crash := describe_crash(pod, was_ready):
            return "crashed", get_name(pod), crash
        if is_ready(pod):
            was_ready[get_name(pod)] = count_restarts(pod)
    # A pod that is stopping still takes up its quota and its room on a node.
    without_room = "progressing" if app.has_leaving_pods else "stuck"
    failure = find_condition(app.deployment, "ReplicaFailure")
    if failure.get("status") == "True":
        return without_room, "", failure.get("message", "")
    for pod in pods:
        reason, message = find_obstacle(pod)
        # The second restart may come later than the rollout gives up, and the kubelet's message has no exit code.
        if reason in ("CrashLoopBackOff", "Error"):
            return "stuck", get_name(pod), f"{get_name(pod)} keeps crashing{describe_exit(pod)}"
        if reason:
            state = without_room if reason == "Unschedulable" else "stuck"
            return state, get_name(pod), f"{get_name(pod)}: {describe_obstacle(reason, message)}"
    return "progressing", next((get_name(pod) for pod in pods if not is_ready(pod)), ""), ""


def print_state(name, ready_pods):
    """`ready_pods` is `<pod>=<restarts>` of the pods that have been ready, joined by spaces.

    Prints four lines: complete, progressing, stuck or crashed; that list, updated; the pod with a problem; the cause.
    """
    was_ready = {pod: int(restarts) for pod, restarts in parse_pairs(ready_pods.split()).items()}
    state, pod, cause = assess(read_app(name), was_ready)
    updated = " ".join(f"{one}={restarts}" for one, restarts in was_ready.items())
    for line in (state, updated, pod, cause[:CAUSE_LENGTH_MAX]):
        print(*line.split())


def print_unfinished(name):
    """Prints the oldest ReplicaSet that still serves, unless that is the newest."""
    app = read_app(name)
    serving = [one for one in app.replica_sets if get(one, "status", "availableReplicas")]
    oldest = min(serving, key=get_revision, default=None)
    if app.deployment and oldest and get_revision(oldest) != get_revision(app.deployment):
        print(f"replicaset/{get_name(oldest)}")


def print_last_event():
    """Prints the message of the newest event in the list on stdin."""
    events = sorted(read_items(), key=lambda event: get(event, "lastTimestamp", default=""))
    if events:
        print(events[-1].get("message", "")[:CAUSE_LENGTH_MAX])

"""The state of a pod."""

from datetime import datetime, timezone

from kube import find_condition, get, has_condition

# How the reasons start for which a container doesn't come up by waiting.
STUCK_REASONS = ("ErrImage", "ImagePull", "InvalidImage", "Crash", "Create", "Run")


def seconds_since(time):
    return int((datetime.now(timezone.utc) - datetime.fromisoformat(time.replace("Z", "+00:00"))).total_seconds())


def list_containers(pod):
    status = get(pod, "status", default={})
    return get(status, "initContainerStatuses", default=[]) + get(status, "containerStatuses", default=[])


def is_ready(pod):
    return has_condition(pod, "Ready")


def count_restarts(pod):
    return sum(container.get("restartCount", 0) for container in list_containers(pod))


def count_unready_seconds(pod):
    since = find_condition(pod, "Ready").get("lastTransitionTime") or get(pod, "metadata", "creationTimestamp")
    return 0 if is_ready(pod) or not since else seconds_since(since)


def find_last_exit(pod):
    """The newest `terminated` state, with the `name` of its container; empty when there is none."""
    exits = [
        {**ended, "name": container.get("name")}
        for container in list_containers(pod)
        # An init container that is done is both terminated and ready.
        for state in (["lastState"] if container.get("ready") else ["state", "lastState"])
        if (ended := get(container, state, "terminated"))
    ]
    return max(exits, key=lambda ended: ended.get("finishedAt") or "", default={})


def describe_exit(pod):
    """Such as `exit code 3`; empty when no container has exited."""
    ended = find_last_exit(pod)
    if ended.get("reason") == "OOMKilled":
        return "out of memory"
    return f"exit code {ended.get('exitCode')}" if ended else ""


def find_obstacle(pod):
    """Why the pod does not run, and a message; both are empty if it does."""
    for container in list_containers(pod):
        waiting = get(container, "state", "waiting", default={})
        if waiting.get("reason", "").startswith(STUCK_REASONS):
            return waiting["reason"], waiting.get("message", "")
        # After each crash, a container is terminated for a while before it is waiting.
        has_exited = get(container, "state", "terminated") is not None
        if has_exited and container.get("restartCount") and not container.get("ready"):
            return "CrashLoopBackOff", ""
    scheduled = find_condition(pod, "PodScheduled")
    if scheduled.get("status") == "False":
        return scheduled.get("reason", "Unschedulable"), scheduled.get("message", "")
    return "", ""

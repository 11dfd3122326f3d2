"""An application's Deployment and pods. Functions that take its name are for ask_app in workloads.sh."""

import sys

from kube import (
    find_condition,
    get,
    get_name,
    has_condition,
    has_ended,
    is_leaving,
    list_items,
    read_items,
    read_replies,
)

# How the reasons start for which a container doesn't come up by waiting.
STUCK_REASONS = ("ErrImage", "ImagePull", "InvalidImage", "Crash", "Create", "Run")


class App:
    """Is made of the API's lists of an application's Deployments, ReplicaSets and pods."""

    def __init__(self, name, deployments, replica_sets, pods):
        self.name = name
        self.deployment = next((one for one in list_items(deployments) if get_name(one) == name), None)
        self.replica_sets = list_items(replica_sets)
        self.pods = [pod for pod in list_items(pods) if not is_leaving(pod) and not has_ended(pod)]
        self.has_leaving_pods = any(map(is_leaving, list_items(pods)))

    @property
    def wanted(self):
        return get(self.deployment, "spec", "replicas", default=1)

    def count(self, field):
        return get(self.deployment, "status", field, default=0)

    def count_nodes(self):
        return len({get(pod, "spec", "nodeName") for pod in self.pods} - {None})

    def is_observed(self):
        """Whether there is a Deployment, and its controller has seen the last change."""
        return bool(self.deployment) and self.count("observedGeneration") >= self.deployment["metadata"]["generation"]

    def is_complete(self, field="readyReplicas"):
        """Whether all pods have the newest template, and this field of the status counts them all.

        A pod is ready at once, and available when it has stayed ready for minReadySeconds.
        """
        fields = ("replicas", "updatedReplicas", field)
        return self.is_observed() and all(self.count(one) == self.wanted for one in fields)


def read_app(name):
    return App(name, *read_replies())


def list_containers(pod):
    status = get(pod, "status", default={})
    return get(status, "initContainerStatuses", default=[]) + get(status, "containerStatuses", default=[])


def is_ready(pod):
    return has_condition(pod, "Ready")


def count_restarts(pod):
    return sum(container.get("restartCount", 0) for container in list_containers(pod))


def find_obstacle(pod):
    """Why the pod does not run, and a message; both are empty if it does."""
    for container in list_containers(pod):
        waiting = get(container, "state", "waiting", default={})
        if waiting.get("reason", "").startswith(STUCK_REASONS):
            return waiting["reason"], waiting.get("message", "")
        # After each crash, a container is terminated for a while before it is waiting.
        ended = get(container, "state", "terminated")
        if ended is not None and container.get("restartCount") and not container.get("ready"):
            return ended.get("reason", "Error"), ""
    scheduled = find_condition(pod, "PodScheduled")
    if scheduled.get("status") == "False":
        return scheduled.get("reason", "Unschedulable"), scheduled.get("message", "")
    return "", ""


def has_all_pods(name):
    """Exits with 0 when all are ready. It counts them too, since right after a deletion the status is out of date."""
    app = read_app(name)
    sys.exit(0 if app.is_complete() and sum(map(is_ready, app.pods)) == app.wanted else 1)


def print_wanted(name):
    """Prints the number of pods that the Deployment wants, if there is one."""
    app = read_app(name)
    if app.deployment:
        print(app.wanted)


def print_first_pod(name):
    print(min(map(get_name, read_app(name).pods), default=""))


def print_crowded_pod(name):
    """Prints one of the pods of a healthy application that has several, all on one node."""
    app = read_app(name)
    if app.is_complete() and len(app.pods) > 1 and app.count_nodes() == 1:
        print(get_name(app.pods[0]))


def print_scalers(deployment):
    """Prints the names of those autoscalers in the list on stdin that scale this Deployment."""
    for scaler in read_items():
        target = scaler["spec"]["scaleTargetRef"]
        if (target["kind"], target["name"]) == ("Deployment", deployment):
            print(get_name(scaler))

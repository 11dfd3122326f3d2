"""What the API says about nodes and their pods. Its reply is on stdin."""

import json
import sys

from kube import find_condition, format_group, get, get_name, has_condition, has_ended, is_leaving, read_items

PRESSURES = ("MemoryPressure", "DiskPressure", "PIDPressure")


def format_node(node):
    ready = find_condition(node, "Ready")
    return format_group(
        name=get_name(node),
        ready=ready.get("status"),
        reason=ready.get("reason"),
        since=ready.get("lastTransitionTime"),
        master="node-role.kubernetes.io/control-plane" in get(node, "metadata", "labels", default={}),
        cordoned=bool(get(node, "spec", "unschedulable")),
        pressure="+".join(kind for kind in PRESSURES if has_condition(node, kind)),
        voter=find_condition(node, "EtcdIsVoter").get("status"),
        version=get(node, "status", "nodeInfo", "kubeletVersion"),
    )


def print_all():
    """Prints a NodeList as one line of `name=...,ready=...` groups."""
    print(*map(format_node, read_items()))


def print_state():
    """Prints Ready for a node that is, and otherwise why it isn't."""
    ready = find_condition(json.load(sys.stdin), "Ready")
    if not ready:
        print("it has not reported its state")
    elif ready["status"] == "True":
        print("Ready")
    else:
        print(f"{ready.get('reason', '')} ({ready.get('message', '')})")


def takes_pods():
    """Exits with 0 unless the node has the taint of a cordon."""
    taints = json.load(sys.stdin)["spec"].get("taints") or []
    sys.exit(any(taint["key"] == "node.kubernetes.io/unschedulable" for taint in taints))


def find_controller(pod):
    """The kind of the pod's controller, or None."""
    owners = get(pod, "metadata", "ownerReferences", default=[])
    return next((owner["kind"] for owner in owners if owner.get("controller")), None)


def classify_pod(pod):
    if find_controller(pod) is None:
        return "bare"
    if any("emptyDir" in volume for volume in get(pod, "spec", "volumes", default=[])):
        return "empty-dir"
    return "ours" if get(pod, "metadata", "labels", "app.kubernetes.io/part-of") == "keybuzz" else "other"


def print_evicted():
    """Prints `<namespace> <name> <kind>` for each pod of a PodList that a drain evicts.

    The kind is bare (no controller would replace it), empty-dir, ours (an app of KeyBuzz) or other.
    """
    for pod in read_items():
        if find_controller(pod) not in ("DaemonSet", "Node") and not is_leaving(pod) and not has_ended(pod):
            print(pod["metadata"]["namespace"], get_name(pod), classify_pod(pod))

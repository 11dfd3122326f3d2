"""The facts of status-server.sh that come from the API."""

from kube import format_group, get, get_name, list_items, read_replies
from nodes import format_node
from script import fact


def format_workload(kind, workload):
    if kind == "deployment":
        wanted = get(workload, "spec", "replicas", default=1)
        ready = get(workload, "status", "readyReplicas", default=0)
    else:
        wanted = get(workload, "status", "desiredNumberScheduled", default=0)
        ready = get(workload, "status", "numberReady", default=0)
    namespace = workload["metadata"]["namespace"]
    return format_group(namespace=namespace, name=get_name(workload), wanted=wanted, ready=ready)


def report(*namespaces):
    """Reports the nodes, and the workloads of these namespaces.

    On stdin are the lists of nodes, Deployments and DaemonSets; one that the API did not return is empty.
    """
    nodes, deployments, daemon_sets = read_replies()
    if nodes:
        fact("api.nodes", " ".join(map(format_node, list_items(nodes))))
    if deployments and daemon_sets:
        groups = [
            format_workload(kind, workload)
            for kind, reply in (("deployment", deployments), ("daemonset", daemon_sets))
            for workload in list_items(reply)
            if workload["metadata"]["namespace"] in namespaces
        ]
        fact("api.workloads", " ".join(groups))

"""The facts of status-apps.sh that come from the API."""

from datetime import datetime, timezone

from kube import find_condition, format_group, get, get_name, list_items, read_replies
from script import fact
from workloads import App, count_restarts, find_obstacle, is_ready

# A fact is cut at 16 KiB, so only so many pods of an application are reported.
PODS_MAX = 20
REPLIES_PER_APP = 4


def count_unready_seconds(pod):
    since = find_condition(pod, "Ready").get("lastTransitionTime") or get(pod, "metadata", "creationTimestamp")
    if is_ready(pod) or not since:
        return 0
    return int((datetime.now(timezone.utc) - datetime.fromisoformat(since.replace("Z", "+00:00"))).total_seconds())


def describe_pod(pod):
    return {
        "name": get_name(pod),
        "reason": find_obstacle(pod)[0],
        "restarts": count_restarts(pod),
        "unready": count_unready_seconds(pod),
    }


def format_pods(app):
    """The pods that are not ready or have restarted, the worst first."""
    troubled = [describe_pod(pod) for pod in app.pods if not is_ready(pod) or count_restarts(pod)]
    troubled.sort(key=lambda pod: (bool(pod["reason"]), pod["unready"], pod["restarts"]), reverse=True)
    return " ".join(format_group(**pod) for pod in troubled[:PODS_MAX]) or "none"


def format_deployment(app):
    if not app.deployment:
        return "none"
    containers = app.deployment["spec"]["template"]["spec"]["containers"]
    container = next((one for one in containers if one["name"] == app.name), containers[0])
    return format_group(
        image=container.get("image"),
        nodes=app.count_nodes(),
        pods=len(app.pods),
        ready=app.count("readyReplicas"),
        wanted=app.wanted,
        whole=app.is_complete(),
    )


def count_ready_endpoints(slices):
    endpoints = [endpoint for one in list_items(slices) for endpoint in get(one, "endpoints", default=[])]
    return sum(get(endpoint, "conditions", "ready", default=True) is True for endpoint in endpoints)


def format_keys(resource):
    """The keys of a ConfigMap or a Secret, never its values."""
    return ",".join(sorted(get(resource or {}, "data", default={}))) or "none"


def report(*names):
    """Reports on these applications. On stdin are the replies of get_all in status-apps.sh."""
    *replies, configuration, secret = read_replies()
    for name, start in zip(names, range(0, len(replies), REPLIES_PER_APP), strict=True):
        *lists, slices = replies[start : start + REPLIES_PER_APP]
        app = App(name, *lists)
        fact(f"pods.{name}", format_pods(app))
        fact(f"deployment.{name}", format_deployment(app))
        if slices:
            fact(f"endpoints.{name}", format_group(ready=count_ready_endpoints(slices)))
    fact("apps.configuration", format_keys(configuration))
    fact("apps.secret", format_keys(secret))

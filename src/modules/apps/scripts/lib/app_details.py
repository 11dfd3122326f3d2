"""The answers to `status <app>` and `logs <app>`."""

import json

import api
from app_status import describe_pod, rank_pod, read_ready_since, summarize
from ingress import ABSENT, list_own_routes, list_urls, map_in_parallel
from kube import find_condition, get_name, has_ended, is_leaving
from logs import list_warnings, read_log, report_excerpts
from pods import count_restarts, find_last_exit, is_ready, list_containers
from script import check, fact
from traffic import SERVER_ERROR, classify, describe, sample
from workloads import find_app, get_images, on_any_master

PODS_MAX = 10
LISTED_MAX = 5


def assess(app, summary, pods, urls):
    """The answer and text of the app's one check."""
    for pod in pods[:1]:
        name = pod["name"].partition("/")[2]
        if pod["isCrashing"] or pod["reason"] == "CrashLoopBackOff":
            return "fail", f"{name} keeps crashing ({pod['exit']})"
        if pod["reason"]:
            return "fail", f"{name} is not running ({pod['reason']})"
    if app.kind == "CronJob":
        return ("fail", f"its last run failed ({summary['failure']})") if summary["failure"] else ("pass", "")
    if summary["failure"]:
        return "fail", summary["failure"]
    ready = f"{summary['ready']} of {app.wanted} pods ready"
    if app.wanted == 0:
        return "warn", "it is scaled to 0 pods"
    if summary["ready"] < app.wanted:
        return "fail", ready
    for url, status in urls.items():
        if status != ABSENT and classify(status) == SERVER_ERROR:
            return "fail", f"{url} {describe(status)}"
    # Traefik then answers 404, as many apps do.
    for service in sorted({service for *_, service in list_own_routes(app)[1]}):
        slices = api.list_objects(
            "endpointslices", app.namespace, labelSelector=f"kubernetes.io/service-name={service}"
        )
        if not any(one.get("ports") for one in slices):
            return "fail", f"the Service {service} names no port of its pods"
    if find_condition(app.workload, "Progressing").get("status") == "False":
        return "fail", "its rollout is stuck"
    return ("pass", ready) if app.is_complete("availableReplicas") else ("warn", "a rollout is under way")


@on_any_master
def report_status(typed, namespace, *entry_points):
    """Reports AppDetails, as in contract/apps.ts."""
    app, _ = find_app(typed, namespace)
    ready_since = read_ready_since(api.list_objects("nodes"))
    pods = sorted((describe_pod(pod, app.kind, ready_since) for pod in app.pods), key=rank_pod, reverse=True)
    summary, urls = summarize(app), sample(entry_points, list_urls(app, entry_points))
    releases = [
        {"image": image, "at": one["metadata"]["creationTimestamp"]}
        for one in reversed(app.replica_sets)
        if (image := get_images(one).get(app.main_container))
    ]
    details = {"pods": pods[:PODS_MAX], "podCount": len(pods), "urls": urls, "releases": releases[:LISTED_MAX]}
    fact("app", json.dumps(summary | details))
    warnings = list_warnings(app, [app.workload, *app.replica_sets, *app.jobs, *app.pods])[-LISTED_MAX:]
    report_excerpts({"Warnings": [f"{name}: {text}" for name, text in warnings]} if warnings else {})
    answer, text = assess(app, summary, pods, urls)
    check("app", answer, f"{summary['ready']}/{app.wanted}", text)


def list_sources(app, pod):
    """Yields the title, pod and container of each log to show, and whether it is that of the previous container."""
    ended = find_last_exit(pod).get("name")
    for container in list_containers(pod):
        name = container["name"]
        is_starting = not container.get("ready") and "running" in container.get("state", {})
        is_main = name == app.name or (name in app.images and app.name not in app.images)
        title = get_name(pod) if len(list_containers(pod)) == 1 else f"{get_name(pod)}, container {name}"
        if name == ended and container.get("restartCount"):
            yield f"{title}, before its last restart", pod, name, True
        if is_main or is_starting or name == ended:
            yield title, pod, name, False


@on_any_master
def report_logs(typed, namespace):
    """Pods with a problem come first, then the newest."""
    app, _ = find_app(typed, namespace)
    pods = [pod for pod in app.all_pods if list_containers(pod) and not is_leaving(pod)]
    pods.sort(key=lambda pod: pod["metadata"]["creationTimestamp"], reverse=True)
    if app.kind != "CronJob":
        pods.sort(key=lambda pod: (has_ended(pod), is_ready(pod), -count_restarts(pod)))
    sources = [source for pod in pods[:LISTED_MAX] for source in list_sources(app, pod)]
    logs = map_in_parallel(lambda source: read_log(*source[1:]), sources)
    excerpts = {}
    for (title, *_, is_previous), lines in zip(sources, logs, strict=True):
        if lines is not None or not is_previous:
            excerpts[title] = ["[It has not started, or its node is unreachable]"] if lines is None else lines
    report_excerpts(excerpts)
    fact("more-pods", len(pods[LISTED_MAX:]))

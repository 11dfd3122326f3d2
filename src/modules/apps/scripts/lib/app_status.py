"""The facts of status-apps.sh, as state.ts reads them."""

import json
import sys
from concurrent.futures import ThreadPoolExecutor

import api
from ingress import list_certificates, map_in_parallel, request
from kube import find_condition, format_group, get, get_name, has_ended, is_leaving
from logs import hide_values, read_crash_log, report_excerpts, shorten
from pods import (
    count_restarts,
    count_unready_seconds,
    describe_exit,
    find_last_exit,
    find_obstacle,
    is_ready,
    seconds_since,
)
from script import fact, parse_pairs
from workloads import KINDS, get_full_name, group_pods, list_apps

# A pod keeps crashing if it has this many restarts, and the last was this recent.
CRASHES_MIN, CRASH_SECONDS = 3, 600
PODS_MAX = 100
LOGS_MAX = 5


def report_list(key, items):
    """A fact for each, since one is cut at 16 KiB."""
    for index, item in enumerate(items):
        fact(f"{key}.{index}", json.dumps(item))
    fact(key, len(items))


def is_crashing(pod, ready_since):
    """`ready_since` has a time by node: each reboot adds a restart to the pods that stay on it."""
    ended = find_last_exit(pod)
    at = ended.get("finishedAt") or ""
    is_crash = ended.get("reason") != "Unknown" and at > ready_since.get(get(pod, "spec", "nodeName"), "")
    return count_restarts(pod) >= CRASHES_MIN and is_crash and seconds_since(at) < CRASH_SECONDS


def describe_pod(pod, kind, ready_since):
    """As Pod in contract/apps.ts."""
    reason = find_obstacle(pod)[0]
    # A job's pod need not get ready.
    is_working = kind in ("Job", "CronJob") and not reason
    return {
        "name": get_full_name(pod),
        "node": get(pod, "spec", "nodeName", default=""),
        "isReady": is_ready(pod),
        "isCrashing": is_crashing(pod, ready_since),
        "reason": reason,
        "exit": describe_exit(pod),
        "restarts": count_restarts(pod),
        "unreadySeconds": 0 if is_working else count_unready_seconds(pod),
    }


def rank_pod(described):
    """The worst has the highest."""
    is_looping = described["reason"] == "CrashLoopBackOff"
    return described["isCrashing"], is_looping, bool(described["reason"]), described["unreadySeconds"]


def read_ready_since(nodes):
    return {get_name(node): find_condition(node, "Ready").get("lastTransitionTime", "") for node in nodes}


def list_troubled(groups, apps, nodes):
    """The worst pod of each app or other controller, if it has a problem; the worst of all first."""
    ready_since, known = read_ready_since(nodes), {(app.kind, app.full_name) for app in apps}
    troubled = []
    for (kind, name), pods in groups.items():
        described = [describe_pod(pod, kind, ready_since) for pod in pods if not is_leaving(pod) and not has_ended(pod)]
        bad = [{**pod, "app": name if (kind, name) in known else ""} for pod in described if any(rank_pod(pod))]
        troubled += sorted(bad, key=rank_pod)[-1:] if kind else bad
    return sorted(troubled, key=rank_pod, reverse=True)[:PODS_MAX]


def summarize(app):
    summary = app.summarize()
    failure = summary["failure"]
    return {**summary, "failure": failure and shorten(hide_values(failure, app.spec, app.namespace))}


def read_excerpts(troubled, apps, pods):
    """The end of the logs of the pods and CronJobs that were the last to begin failing, by their full names."""
    crashed = [one for one in troubled if one["isCrashing"] or one["reason"] == "CrashLoopBackOff"]
    names = [one["name"] for one in sorted(crashed, key=lambda one: one["restarts"])[:LOGS_MAX]]
    chosen = {get_full_name(pod): pod for pod in pods if get_full_name(pod) in names}
    cron_jobs = [app for app in apps if app.find_job_failure()]
    cron_jobs.sort(key=lambda app: get(app.workload, "status", "lastSuccessfulTime", default=""))
    for app in cron_jobs[-LOGS_MAX:]:
        if failed := [pod for pod in app.all_pods if get(pod, "status", "phase") == "Failed"]:
            chosen[app.full_name] = max(failed, key=lambda pod: pod["metadata"]["creationTimestamp"])
    logs = map_in_parallel(lambda pod: read_crash_log(pod, pod["spec"]["containers"][0]["name"]), chosen.values())
    return dict(zip(chosen, logs, strict=True))


def format_keys(resource):
    """The keys of a ConfigMap or a Secret, never its values."""
    return ",".join(sorted(get(resource, "data", default={}))) or "none"


def report_own(namespace, name, apps):
    app = next((one for one in apps if (one.kind, one.namespace, one.name) == ("Deployment", namespace, name)), None)
    state = app and format_group(
        image=app.images[app.main_container],
        nodes=app.count_nodes(),
        ready=app.count("readyReplicas"),
        wanted=app.wanted,
        complete=app.is_complete(),
    )
    fact(f"deployment.{name}", state or "none")
    slices = api.list_objects("endpointslices", namespace, labelSelector=f"kubernetes.io/service-name={name}")
    endpoints = [endpoint for one in slices for endpoint in get(one, "endpoints", default=[])]
    ready = sum(get(endpoint, "conditions", "ready", default=True) is True for endpoint in endpoints)
    fact(f"endpoints.{name}", format_group(ready=ready))


def report_cluster(namespace, own_names, entry_points):
    objects = api.list_in_parallel([*KINDS, "pods", "jobs", "nodes", "ingresses"])
    apps, groups = list_apps(objects), group_pods(objects["pods"], objects["jobs"])
    for app in apps:
        app.all_pods = groups.get((app.kind, app.full_name), [])
        app.jobs = list(filter(app.controls, objects["jobs"])) if app.kind == "CronJob" else []
    troubled = list_troubled(groups, apps, objects["nodes"])
    report_list("apps", list(map(summarize, apps)))
    report_list("pods", troubled)
    report_excerpts(read_excerpts(troubled, apps, objects["pods"]))
    report_list("certificates", list_certificates(entry_points, objects["ingresses"]))
    for name in own_names:
        report_own(namespace, name, apps)
    fact("own.secret", format_keys(api.read("secrets", namespace, "credentials")))


def report(namespace, is_pinned, no_api, *named_addresses):
    """`no_api` is why this master has none, if so. On stdin: `<name>=<URL>` for each of platform.yaml's apps."""
    urls, entry_points = parse_pairs(sys.stdin.read().split()), parse_pairs(named_addresses)
    routes = [(via, name) for via in entry_points for name in urls]
    with ThreadPoolExecutor(len(routes)) as pool:

        def send_requests():
            return {(via, name): pool.submit(request, [entry_points[via]], urls[name]) for via, name in routes}

        # They also tell whether the apps work while the API doesn't.
        requests = send_requests() if is_pinned == "yes" else {}
        try:
            if not no_api:
                configuration = api.read("configmaps", namespace, "back-ends")
                fact("own.configuration", format_keys(configuration))
                if configuration and not requests:
                    requests = send_requests()
                report_cluster(namespace, urls, list(entry_points.values()))
            fact("api", no_api or "answers")
        except api.ApiError:
            fact("api", "silent")
        for (via, name), response in requests.items():
            fact(f"request.{via}.{name}", response.result())

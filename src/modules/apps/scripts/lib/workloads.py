"""An app: a Deployment, StatefulSet, DaemonSet or CronJob, with its pods. Its full name is `namespace/name`."""

import sys
from difflib import get_close_matches
from functools import cached_property, wraps

import api
from kube import find_condition, get, get_name, has_ended, is_leaving
from manifests import find_owner
from pods import count_restarts, is_ready, seconds_since
from script import fail, refuse

# By resource. Of two with the same full name, commands take the first.
KINDS = {"deployments": "Deployment", "statefulsets": "StatefulSet", "daemonsets": "DaemonSet", "cronjobs": "CronJob"}

# What a DaemonSet calls the fields of a Deployment's status.
DAEMON_SET_FIELDS = {
    "replicas": "currentNumberScheduled",
    "updatedReplicas": "updatedNumberScheduled",
    "readyReplicas": "numberReady",
    "availableReplicas": "numberAvailable",
}

# The exit code after which the worker tries the next master.
TRY_ANOTHER = 75


def get_full_name(resource):
    return f"{resource['metadata']['namespace']}/{get_name(resource)}"


def get_revision(resource):
    return int(get(resource, "metadata", "annotations", "deployment.kubernetes.io/revision", default=0))


def get_controller(resource):
    """The kind and full name of what created it; both are empty if it was created by hand."""
    for owner in get(resource, "metadata", "ownerReferences", default=[]):
        return owner["kind"], f"{resource['metadata']['namespace']}/{owner['name']}"
    return "", ""


def group_pods(pods, jobs):
    """Lists of pods by the kind and full name of their app, or of whatever else controls them."""
    cron_jobs = {get_full_name(job): get_controller(job) for job in jobs if any(get_controller(job))}
    groups = {}
    for pod in pods:
        kind, name = get_controller(pod)
        if kind == "ReplicaSet" and (suffix := get(pod, "metadata", "labels", "pod-template-hash")):
            kind, name = "Deployment", name.removesuffix(f"-{suffix}")
        elif kind == "Job":
            kind, name = cron_jobs.get(name, (kind, name))
        groups.setdefault((kind, name), []).append(pod)
    return groups


def get_images(workload):
    """By container, for whatever has a pod template."""
    return {one["name"]: one["image"] for one in workload["spec"]["template"]["spec"]["containers"]}


def max_interval_hours(schedule):
    """A cron schedule is due at least once in this many hours."""
    if "@" in schedule:
        return {"@hourly": 1, "@daily": 24, "@midnight": 24, "@weekly": 7 * 24}.get(schedule, 366 * 24)
    # By what limits it: the hour, the day of the month, the month, the day of the week.
    limits = zip(schedule.split()[-4:], (24, 31 * 24, 366 * 24, 7 * 24), strict=True)
    return max((hours for field, hours in limits if field not in "*?"), default=1)


class App:
    """A snapshot. Its pods, jobs and ReplicaSets are fetched on first use, which may raise ApiError."""

    def __init__(self, resource, workload):
        self.resource, self.workload, self.kind = resource, workload, KINDS[resource]
        self.namespace, self.name = workload["metadata"]["namespace"], get_name(workload)
        self.full_name = get_full_name(workload)
        self.spec = workload["spec"]
        with_template = self.spec.get("jobTemplate", workload)
        self.template, self.images = with_template["spec"]["template"], get_images(with_template)

    def reload(self):
        return read_app(self.full_name, self.resource)

    def patch(self, changes):
        return App(self.resource, api.patch(self.resource, self.namespace, self.name, changes))

    def list_selected(self, resource):
        labels = get(self.spec, "selector", "matchLabels", default={})
        return api.list_objects(resource, self.namespace, labelSelector=",".join(map("=".join, labels.items())))

    def controls(self, resource):
        return get_controller(resource) == (self.kind, self.full_name)

    @cached_property
    def jobs(self):
        return list(filter(self.controls, self.list_selected("jobs"))) if self.kind == "CronJob" else []

    @cached_property
    def replica_sets(self):
        """The oldest revision first."""
        listed = self.list_selected("replicasets") if self.kind == "Deployment" else []
        return sorted(filter(self.controls, listed), key=get_revision)

    @cached_property
    def all_pods(self):
        return group_pods(self.list_selected("pods"), self.jobs).get((self.kind, self.full_name), [])

    @property
    def pods(self):
        """Those that are neither stopping nor done."""
        return [pod for pod in self.all_pods if not is_leaving(pod) and not has_ended(pod)]

    @property
    def main_container(self):
        return self.name if self.name in self.images else next(iter(self.images))

    @property
    def wanted(self):
        return self.spec.get("replicas", self.count("desiredNumberScheduled"))

    def count(self, field):
        own_field = DAEMON_SET_FIELDS.get(field, field) if self.kind == "DaemonSet" else field
        return get(self.workload, "status", own_field, default=0)

    def count_nodes(self):
        return len({get(pod, "spec", "nodeName") for pod in self.pods} - {None})

    def is_observed(self):
        """Whether its controller has seen the last change."""
        return self.count("observedGeneration") >= self.workload["metadata"]["generation"]

    def is_complete(self, field="readyReplicas"):
        """Whether all pods have the newest template, and this field of the status counts them all.

        A pod is ready at once, and available when it has stayed ready for minReadySeconds.
        """
        fields = ("replicas", "updatedReplicas", field)
        return self.is_observed() and all(self.count(one) == self.wanted for one in fields)

    def find_superseded(self):
        """During a rollout, the oldest ReplicaSet that still serves."""
        older = (one for one in self.replica_sets if get_revision(one) != get_revision(self.workload))
        return next((one for one in older if get(one, "status", "availableReplicas")), None)

    def find_job_failure(self):
        """Why the last due run of a CronJob did not succeed; while one is running, the one before. Empty if it did."""
        status = get(self.workload, "status", default={})
        if self.spec.get("suspend") or status.get("lastScheduleTime", "") <= status.get("lastSuccessfulTime", ""):
            return ""
        ends = [find_condition(job, "Failed") or find_condition(job, "Complete") for job in self.jobs]
        last = max(ends, key=lambda end: end.get("lastTransitionTime", ""), default={})
        if last.get("type") == "Failed" and last["lastTransitionTime"] > status.get("lastSuccessfulTime", ""):
            return last.get("reason", "Failed")
        if not status.get("active"):
            return "its job is gone"
        # Runs that hang, get no pod or replace each other never fail.
        hours = 2 * max_interval_hours(self.spec["schedule"])
        since = status.get("lastSuccessfulTime") or self.workload["metadata"]["creationTimestamp"]
        return f"no success in {hours} h" if seconds_since(since) > hours * 3600 else ""

    def find_failure(self):
        """Why a CronJob's last run has failed, or why pods can't be created; else empty."""
        if self.kind == "CronJob":
            return self.find_job_failure()
        if self.kind == "Deployment" or self.count("replicas") >= self.wanted:
            return find_condition(self.workload, "ReplicaFailure").get("message", "")
        own = f"reason=FailedCreate,involvedObject.uid={self.workload['metadata']['uid']}"
        return "".join(event["message"] for event in api.list_objects("events", self.namespace, fieldSelector=own)[-1:])

    def summarize(self):
        """As AppSummary in contract/apps.ts."""
        return {
            "name": self.full_name,
            "kind": self.kind,
            "ready": self.count("readyReplicas"),
            "wanted": self.wanted,
            "container": self.main_container,
            "images": self.images,
            "restarts": sum(map(count_restarts, self.pods)),
            "owner": find_owner(self.workload),
            "schedule": "suspended" if self.spec.get("suspend") else self.spec.get("schedule", ""),
            "failure": self.find_failure(),
        }


def read_app(full_name, resource="deployments"):
    """None when there is no such app."""
    workload = api.read(resource, *full_name.split("/"))
    return App(resource, workload) if workload else None


def list_apps(objects):
    """`objects` has the lists of all KINDS."""
    return [App(resource, workload) for resource in KINDS for workload in objects[resource]]


def find_app(typed, namespace):
    """The app with this name or full name, and the other namespaces that have one like it. Refuses if there is none.

    `namespace` is the one that the command was authorised for, or `*`.
    """
    apps = list_apps(api.list_in_parallel(KINDS))
    found = [app for app in apps if typed in (app.name, app.full_name)]
    names = sorted({app.full_name for app in found})
    if not found:
        near = get_close_matches(typed, [app.full_name if "/" in typed else app.name for app in apps], 1)
        refuse(f"Unknown app `{typed}`.", f"Did you mean `{near[0]}`?" if near else "Type `apps` to list them.")
    if len(names) > 1:
        refuse(f"Several namespaces have an app named {typed}.", f"Use {' or '.join(f'`{one}`' for one in names)}.")
    app = found[0]
    if namespace not in ("*", app.namespace):
        refuse(f"{typed} is new in the namespace {app.namespace}.", f"Use its full name, `{app.full_name}`.")
    return app, [one.namespace for one in apps if (one.kind, one.name) == (app.kind, app.name) and one is not app]


def on_any_master(function):
    """For the function that a script calls: if this master's API fails, another master is tried."""

    @wraps(function)
    def call(*arguments):
        try:
            function(*arguments)
        except api.ApiError as error:
            fail(f"{str(error).removesuffix('.')}.", "Type `status k3s` to find the cause.", TRY_ANOTHER)

    return call


# The rest is for ask_app in workloads.sh.


def has_all_pods(name):
    """Exits with 0 when all are ready. It counts them too, since right after a deletion the status is out of date."""
    app = read_app(name)
    sys.exit(0 if app and app.is_complete() and sum(map(is_ready, app.pods)) == app.wanted else 1)


def print_first_pod(name):
    print(min(map(get_name, read_app(name).pods), default=""))


def print_crowded_pod(name):
    """Prints one of the pods of a healthy app that has several, all on one node."""
    app = read_app(name)
    if app and app.is_complete() and len(app.pods) > 1 and app.count_nodes() == 1:
        print(get_name(app.pods[0]))

"""The parts of deploy-apps.sh that read the API. Each function gets the full name of an app."""

import json
import sys

import api
from kube import get, get_name
from rollout import ReplacedError, Watch, explain
from workloads import read_app

ROLLOUT_FAILED = 3


def is_failed_install(app):
    """Whether no pod is ready, and only deploys have set the image: a corrected pin must then get through."""
    entries = get(app.workload, "metadata", "managedFields", default=[])
    setters = {entry["manager"] for entry in entries if '"f:image"' in json.dumps(entry)}
    return setters == {"keybuzz"} and app.count("readyReplicas") == 0


def print_manifest(name):
    """Prints the manifest on stdin, with the image that was released, and the number of pods that an autoscaler set.

    Leaving that number out would reset it to 1, unless the autoscaler has changed it before.
    """
    manifest = json.load(sys.stdin)
    if app := read_app(name):
        spec = next(one["spec"] for one in manifest["items"] if one["kind"] == "Deployment")
        (container,) = spec["template"]["spec"]["containers"]
        if not is_failed_install(app):
            container["image"] = app.images.get(app.name, container["image"])
        targets = [one["spec"]["scaleTargetRef"] for one in api.list_objects("horizontalpodautoscalers", app.namespace)]
        if any((target["kind"], target["name"]) == (app.kind, app.name) for target in targets):
            spec["replicas"] = app.wanted
    json.dump(manifest, sys.stdout)


def print_unfinished(name):
    """Prints the oldest ReplicaSet that still serves, unless that is the newest."""
    app = read_app(name)
    if app and (superseded := app.find_superseded()):
        print(f"replicaset/{get_name(superseded)}")


def follow(name, seconds):
    """Waits for the rollout. Unless it succeeds, prints the cause, and the end of the pod's log on stderr."""
    try:
        app = read_app(name)
        failure = Watch(app).follow(int(seconds))
    except (ReplacedError, api.ApiError) as error:
        print(error)
        sys.exit(1)
    if failure:
        cause, log = explain(failure, app.name)
        for line in log:
            # With the prefix, no line of the app can pass for one of ours.
            print(f"log: {line}", file=sys.stderr)
        print(f"{cause} Its log ends with: {log[-1]}" if log else cause)
        sys.exit(ROLLOUT_FAILED)

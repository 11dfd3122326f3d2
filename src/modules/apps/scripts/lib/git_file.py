"""Applies an app's file from Git as its team does, with `kubectl apply`. `manifest` has its objects, as a List."""

import hashlib
import json
import os
import re
import subprocess
from http import HTTPStatus

import api
from kube import get_name
from logs import hide_values, shorten
from manifests import find_owner, list_differences, read_containers, unpack
from script import change, refuse
from workloads import KINDS, get_full_name

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


def run_kubectl(app, manifest, *arguments):
    """Returns its output. Raises ApiError."""
    server = f"--server=https://{os.environ['KUBE_ADDRESS']}:{api.PORT}"
    options = ["--request-timeout=20s", "--show-managed-fields", "--output=json", "--filename=-"]
    command = [*os.environ["KUBE_COMMAND"].split(), server, *arguments, *options]
    # The API drops the namespace of an object that has none, such as a ClusterRole.
    items = [{**one, "metadata": {"namespace": app.namespace, **one["metadata"]}} for one in manifest["items"]]
    text = json.dumps({**manifest, "items": items})
    result = subprocess.run(command, input=text, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        # kubectl quotes whole objects, with their values.
        error = hide_values(result.stderr.strip().rpartition("\n")[2], manifest, app.namespace)
        brief = error if "{" not in error else f"{error[: error.index('{')]}...{error[error.rfind('}') + 1 :]}"
        raise api.ApiError(shorten(brief), HTTPStatus.BAD_REQUEST)
    return result.stdout


def ask_kubectl(app, manifest, *arguments):
    """The objects of `get` or `apply`, by kind, namespace and name."""
    objects = unpack(json.loads(run_kubectl(app, manifest, *arguments) or "null"))
    return {(one["kind"], one["metadata"].get("namespace"), get_name(one)): one for one in objects}


def compare(before, after):
    """The lines of a diff. A ConfigMap often has variables, so its values are hidden too."""
    lines = [line for line in list_differences(before, after) if LAST_APPLIED not in line]
    return [re.sub(r"^([-+](?:data|binaryData)\.\S+: ).*", r"\1<hidden>", line) for line in lines]


def is_app(app, resource):
    return resource["kind"] == app.kind and get_full_name(resource) == app.full_name


def find_objection(app, live, merged):
    """Why the release of this app must not change that object; None if it may."""
    if owner := live and find_owner(live):
        return f"is managed by {owner}"
    if merged["metadata"].get("namespace") != app.namespace:
        return f"is outside of the namespace {app.namespace}"
    if is_app(app, merged):
        return "would have 0 pods" if merged["spec"]["replicas"] == 0 else None
    return "would not be watched" if merged["kind"] in (*KINDS.values(), "Job", "Pod") else None


def plan_file(app, manifest, container):
    """Reports what else than the container's image the file would change."""
    try:
        live = ask_kubectl(app, manifest, "get", "--ignore-not-found")
        applied = ask_kubectl(app, manifest, "apply", "--dry-run=server")
    except api.ApiError as error:
        refuse(f"Kubernetes rejects the file of {app.name}: {error}", "Correct it in Git, then try again.")
    # An approval is also for the values that the diff hides.
    digest = hashlib.sha256(json.dumps(manifest).encode()).hexdigest()
    for key, merged in applied.items():
        lines = compare(live.get(key), merged)
        if is_app(app, merged):
            lines = [line for line in lines if f".containers[{container}].image: " not in line]
        if not lines:
            continue
        target = f"{merged['kind'].lower()}/{get_name(merged)}"
        if objection := find_objection(app, live.get(key), merged):
            reason = f"The file of {app.name} would also change {target}, which {objection}."
            refuse(reason, "Apply that change yourself or take it out of the file, then try again.")
        change("manifest", target, f"sha256:{digest}")
        for line in [f" {target}", *lines]:
            print(f"| {hide_values(line, manifest, app.namespace)}")


def apply_file(app, manifest):
    """Returns the objects that it has changed, as they were before."""
    live = ask_kubectl(app, manifest, "get", "--ignore-not-found")
    applied = ask_kubectl(app, manifest, "apply")
    return [one for key, one in live.items() if compare(one, applied[key])]


def undo_file(app, changed, container, image):
    """Puts a result of `apply_file` back, with this image. The objects that it has created stay."""
    for one in changed:
        del one["metadata"]["resourceVersion"]
        if is_app(app, one):
            read_containers(one)[container]["image"] = image
            # An autoscaler may have added pods since.
            one["spec"]["replicas"] = max(one["spec"]["replicas"], app.wanted)
    if changed:
        run_kubectl(app, {"apiVersion": "v1", "kind": "List", "items": changed}, "replace")

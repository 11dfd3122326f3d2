"""Carries out the Release that release_plan.py has made, and takes it back when it fails."""

import json
import sys
import time
from contextlib import suppress

import api
from git_file import apply_file, undo_file
from kube import get, get_name
from logs import hide_values, report_excerpts, shorten
from registry import name_version
from release_plan import PREVIOUS_CONTAINER, PREVIOUS_IMAGE, get_annotation, report_change
from rollout import POLL_SECONDS, RESTARTED_AT, ReplacedError, Watch, explain, get_restart_time
from script import fact, fail, progress
from traffic import Traffic, await_recovery
from workloads import on_any_master, read_app

# An app may crash soon after its start.
HOLD_SECONDS = 30
# By default, Argo CD looks for commits every 3 min.
SYNC_SECONDS = 600
# With SYNC_SECONDS, less than the timeout of the steps.
ROLLOUT_SECONDS = 2700
TRY_AGAIN = "Fix that, then try again."


def read_released(release):
    app = read_app(release["app"], release["resource"])
    if app is None or release["container"] not in app.images:
        raise ReplacedError(f"Someone else deleted {release['app']}.")
    return app


def require_image(app, container, *expected):
    if app.images[container] not in expected:
        raise ReplacedError(f"Someone else changed the image of {app.full_name} to {app.images[container]}.")


def swap(app, container, image, annotations):
    """Changes the image and annotations in one patch, unless the image has changed since `app` was read."""
    path = f"/spec/template/spec/containers/{list(app.images).index(container)}/image"
    operations = [
        {"op": "test", "path": path, "value": app.images[container]},
        {"op": "replace", "path": path, "value": image},
    ]
    for key, value in annotations.items():
        pointer = f"/metadata/annotations/{key.replace('/', '~1')}"
        operations.append({"op": "add", "path": pointer, "value": value or ""})
        if not value:
            operations.append({"op": "remove", "path": pointer})
    return app.patch(operations)


def set_restart_time(app, value):
    return app.patch({"spec": {"template": {"metadata": {"annotations": {RESTARTED_AT: value}}}}})


def await_sync(release, old_image):
    """Waits until Argo CD or Flux has replaced this image, and returns the app; None if they don't."""
    progress("0/1", f"waiting for {release['applier']} to apply the commit")
    end = time.monotonic() + SYNC_SECONDS
    while time.monotonic() < end:
        with suppress(api.ApiError):
            app = read_released(release)
            if app.images[release["container"]] != old_image:
                return app
        time.sleep(POLL_SECONDS)
    return None


# Each way to start a rollout returns the changed app, and a function that takes the app back. Not `rollout undo`, whose
# previous revision may be one that failed earlier.


def start_restart(before):
    def undo(app):
        # Only a Deployment still has its old pods.
        if app.kind == "Deployment":
            set_restart_time(app, get_restart_time(before.template))

    return set_restart_time(before, time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())), undo


def start_by_owner(before, release):
    app = before if release["current"] == release["to"] else await_sync(release, release["current"])
    if app is None:
        reason = f"{release['applier']} did not apply the commit within {SYNC_SECONDS // 60} min."
        fail(reason, "Check that it syncs this branch by itself, then try again.")
    require_image(app, release["container"], release["to"])
    return app, lambda _: None


def start_by_file(before, release, git):
    require_image(before, release["container"], release["current"], release["to"])
    if "manifest" not in git:
        fail(git["problem"], TRY_AGAIN)
    changed = apply_file(before, git["manifest"])

    def undo(app):
        undo_file(app, changed, release["container"], release["fallback"])
        fact("file", "undone")

    return read_released(release), undo


def start_by_patch(before, release):
    container, fallback = release["container"], release["fallback"]
    require_image(before, container, release["current"])
    # What a rollback ends, if it never got to serve, is nothing to go back to.
    previous = None if fallback == release["to"] else release["from"]
    annotations = {PREVIOUS_IMAGE: previous, PREVIOUS_CONTAINER: container}
    restored = {key: get_annotation(before, key) for key in annotations}
    return swap(before, container, release["to"], annotations), lambda app: swap(app, container, fallback, restored)


def start(release, is_restart, git):
    before = read_released(release)
    try:
        if is_restart:
            return start_restart(before)
        if release["applier"]:
            return start_by_owner(before, release)
        return start_by_patch(before, release) if git is None else start_by_file(before, release, git)
    except api.ApiError as error:
        if error.status is None:
            raise
        require_image(read_released(release), release["container"], release["current"], release["to"])
        message = shorten(hide_values(str(error), before.spec, before.namespace))
        fail(f"Kubernetes refused the change: {message}", TRY_AGAIN)


def roll_out(release, is_restart, git, traffic):
    app, undo = start(release, is_restart, git)
    report_change(release, is_restart)
    watch = Watch(app, HOLD_SECONDS, traffic)
    failure = watch.follow(ROLLOUT_SECONDS)
    if failure is None:
        fact("pods", watch.app.wanted)
        return
    cause, log = explain(failure, release["container"])
    report_excerpts({get_name(failure.pod): log} if log else {})
    # If this fails, `recover` tries again, on any master.
    with suppress(api.ApiError):
        undo(watch.reload())
    fail(cause, TRY_AGAIN)


@on_any_master
def carry_out(*entry_points):
    """On stdin: the inputs REQUEST, GIT and RELEASE of release-app.sh."""
    request, git, release = map(json.loads, sys.stdin)
    traffic = Traffic(entry_points, release["urls"])
    try:
        roll_out(release, request["verb"] == "restart", git, traffic)
    except ReplacedError as error:
        fact("outcome", "replaced")
        fail(error, f"Type `status {release['app']}` to see how it is doing.")
    finally:
        traffic.report()


def restore(release, is_reverted, entry_points):
    """Returns the Outcome, as in contract/apps.ts."""
    app, container = read_released(release), release["container"]
    if app.kind != "Deployment":
        return "unhealthy"
    if app.images[container] == release["to"] != release["fallback"]:
        if release["applier"]:
            app = is_reverted and await_sync(release, release["to"])
        else:
            app = swap(app, container, release["fallback"], {})
        if not app:
            return "kept"
    require_image(app, container, release["fallback"], release["current"], get(release, "git", "fallback"))
    fact("version", name_version(app.images[container]))
    is_healthy = Watch(app).follow(ROLLOUT_SECONDS) is None and await_recovery(entry_points, release["urls"])
    return "restored" if is_healthy else "unhealthy"


@on_any_master
def recover(is_reverted, *entry_points):
    """Sees that the previous version runs, also when the master of the rollout was lost. On stdin: the Release."""
    try:
        fact("outcome", restore(json.load(sys.stdin), is_reverted == "yes", entry_points))
    except ReplacedError:
        fact("outcome", "replaced")

"""Plans the release, rollback or restart of an app, or refuses it. The result is Release in contract/apps.ts."""

import json
import sys
from contextlib import suppress

from git_file import LAST_APPLIED, plan_file
from ingress import ABSENT, list_urls
from kube import find_condition, get
from manifests import find_owner
from pods import count_restarts, count_unready_seconds, is_ready, list_containers
from registry import RegistryError, name_version, resolve, split_image
from rollout import find_failure, has_pause, list_new_pods
from script import change, fact, refuse
from traffic import SERVER_ERROR, classify, describe, sample
from workloads import find_app, get_images, on_any_master

PREVIOUS_IMAGE = "keybuzz.io/previous-image"
PREVIOUS_CONTAINER = "keybuzz.io/previous-container"
# A rollout with a pod that is not ready for this long counts as failing.
UNREADY_SECONDS = 60
EARLIER_IMAGES_MAX = 5


def get_annotation(app, key):
    return get(app.workload, "metadata", "annotations", key)


def list_choices(words):
    return ", ".join(f"`{word}`" for word in words)


def refuse_unverifiable(app, is_restart):
    if app.kind == "CronJob" and is_restart:
        refuse(f"{app.name} is a CronJob: each of its runs starts a new pod.", f"Type `status {app.full_name}`.")
    if app.kind != "Deployment" and not is_restart:
        refuse(f"{app.name} is a {app.kind}, and KeyBuzz only releases Deployments.", "Change its manifest instead.")
    if app.wanted == 0:
        refuse(f"{app.name} has 0 pods, so nothing would show that it works.", "Scale it up, then try again.")
    if app.spec.get("paused"):
        refuse(f"Rollouts of {app.name} are paused.", "Resume them with kubectl rollout resume, then try again.")
    strategy = get(app.spec, "updateStrategy", default={})
    if strategy.get("type") == "OnDelete" or get(strategy, "rollingUpdate", "partition"):
        refuse(f"The updateStrategy of {app.name} doesn't replace all pods.", "Delete them one by one with kubectl.")


def refuse_owned(app, has_git):
    """Returns the name of the tool that applies the app's commits; empty if it has no owner."""
    owner = find_owner(app.workload)
    tool, _, detail = owner.partition(" (")
    follows_git = tool in ("Argo CD", "Flux")
    if not owner or (follows_git and has_git):
        return tool
    if follows_git:
        fix = "Change the image in its Git repository, or name that as apps.git in platform.yaml."
    elif release := get_annotation(app, "meta.helm.sh/release-name"):
        fix = f"Run helm upgrade {release}."
    else:
        fix = "Change the image there."
    return refuse(f"{tool} manages {app.name}{detail and f' ({detail}'}.", fix)


def refuse_during_rollout(app, entry_points, urls):
    """A failing rollout is no obstacle: its fix must get through."""
    progressing = find_condition(app.workload, "Progressing")
    has_old_pods = app.count("replicas") > app.count("updatedReplicas")
    is_starting = progressing.get("reason") not in (None, "NewReplicaSetAvailable")
    if app.is_observed() and not has_old_pods and not is_starting:
        return
    is_failing = (
        progressing.get("status") == "False"
        or find_failure(app, {})
        or any(count_restarts(pod) or count_unready_seconds(pod) > UNREADY_SECONDS for pod in list_new_pods(app))
        or any("500" in sample(entry_points, urls).values() for _ in range(5))
    )
    if not is_failing:
        refuse(f"A rollout of {app.name} is under way.", f"Try again when `status {app.full_name}` shows it complete.")


def choose_container(app, named):
    fix = f"Add `--container` with one of {list_choices(app.images)}."
    if named and named not in app.images:
        refuse(f"{app.name} has no container {named}.", fix)
    if not named and len(app.images) > 1 and app.name not in app.images:
        refuse(f"{app.name} has several containers, and none has its name.", fix)
    return named or app.main_container


def pin(app, container, image):
    """The image, with the digest that its pods run if it names none."""
    repository, tag, digest = split_image(image)
    if digest:
        return image
    for pod in sorted(app.pods, key=lambda one: (not is_ready(one), one["metadata"]["creationTimestamp"])):
        has_image = any((one["name"], one["image"]) == (container, image) for one in pod["spec"]["containers"])
        for status in list_containers(pod):
            if has_image and status["name"] == container and "@" in status.get("imageID", ""):
                return f"{repository}:{tag or 'latest'}@{split_image(status['imageID'])[2]}"
    return image


def find_tag(app, repository, tag):
    if "@" in tag:
        return f"{repository}:{tag}"
    try:
        digest = resolve(app, repository, tag)
    except RegistryError as error:
        refuse(error, f"To do without it, name the digest: `release {app.full_name} {tag}@sha256:…`.")
    if digest is None:
        refuse(f"{app.name} has no tag {tag}.", f"Check the tag, or push it to {repository} first.")
    return f"{repository}:{tag}@{digest}"


def choose_fallback(app, serving, pinned):
    """The image as it was keeps the old pods, but if its tag has moved, it would bring another version."""
    repository, tag, digest = split_image(pinned)
    with suppress(RegistryError):
        if serving == pinned or resolve(app, repository, tag) == digest:
            return serving
    return pinned


def list_replaced(app, git):
    """By container, the images that our last releases replaced, the newest first."""
    if git is None:
        container = get_annotation(app, PREVIOUS_CONTAINER) or app.main_container
        image = get_annotation(app, PREVIOUS_IMAGE)
        return {container: image} if image and container in app.images else {}
    replaced = {}
    for commit in git["history"]:
        if commit["app"] == app.full_name and app.images.get(commit["container"]) == commit["to"]:
            replaced.setdefault(commit["container"], commit["from"])
    return replaced


def refuse_rollback(app, container):
    repository = split_image(app.images[container])[0]
    images = dict.fromkeys(get_images(one).get(container, "") for one in reversed(app.replica_sets))
    prefix = f"{repository}:"
    tags = [one.removeprefix(prefix) for one in images if one.startswith(prefix) and one != app.images[container]]
    earlier = f" Earlier versions: {list_choices(tags[:EARLIER_IMAGES_MAX])}." if tags else ""
    refuse(f"KeyBuzz has no release of {app.name} to go back from.", f"Type `release {app.full_name} <tag>`.{earlier}")


def choose_images(app, request, git):
    """The container, and the fields of a Release that are images."""
    is_rollback = request["verb"] == "rollback"
    serving_images = app.images | get_images(app.find_superseded() or app.workload)
    # The way back from a rollout that is stuck leads to the pods that still serve.
    stuck = {name: serving_images[name] for name, image in app.images.items() if serving_images[name] != image}
    replaced = (stuck or list_replaced(app, git)) if is_rollback else {}
    container = choose_container(app, request.get("container") or next(iter(replaced), None))
    current, serving = app.images[container], serving_images[container]
    repository, tag, digest = split_image(current)
    expected = request.get("from")
    if expected and expected != tag and not (len(expected) >= 12 and digest.startswith(f"sha256:{expected}")):
        refuse(f"{app.name} runs {name_version(current)} now.", f"Type `status {app.full_name}` to see its releases.")
    if is_rollback and container not in replaced:
        refuse_rollback(app, container)
    to = replaced[container] if is_rollback else find_tag(app, repository, request["tag"])
    pinned = pin(app, container, serving)
    fallback = choose_fallback(app, serving, pinned)
    to = fallback if to == serving else to
    return {
        "container": container,
        "current": current,
        "from": pin(app, container, current) if to in (serving, pinned) else pinned,
        "fallback": fallback,
        "to": to,
    }


def list_risks(app, release, is_patched):
    """Yields the warnings of the plan."""
    spec, statuses = app.template["spec"], release["urls"]
    container = next(one for one in spec["containers"] if one["name"] == release["container"])
    if get(app.spec, "strategy", "type") == "Recreate":
        yield "It uses Recreate: all old pods stop before the new ones start."
    if app.wanted == 1:
        yield "It has only one pod."
    if "readinessProbe" not in container:
        yield "It has no readiness probe: new pods get requests before they can answer."
    if not has_pause(app):
        yield "It has no preStop pause: some requests may fail while its pods stop."
    if not statuses:
        yield "No Ingress routes to it, so only its pods are watched."
    for url, status in statuses.items():
        if status == ABSENT:
            yield f"No worker or load balancer accepts connections for {url}, so it is not tested."
        elif classify(status) == SERVER_ERROR:
            yield f"{url} {describe(status)} now, so its errors cause no rollback."
        elif not status.startswith("2"):
            yield f"{url} returns {status} now. If that comes from the ingress, no test request reaches the app."
    if release["to"] != release["current"]:
        for other in get(spec, "initContainers", default=[]) + spec["containers"]:
            if other is not container and split_image(other["image"])[0] == split_image(release["to"])[0]:
                yield f"Its container {other['name']} stays at {name_version(other['image'])}."
        if is_patched and get_annotation(app, LAST_APPLIED):
            yield "It was made with kubectl apply: the next one reverts this, unless you also change its file."


def report_change(release, is_restart):
    if is_restart:
        change("app", release["app"], "all pods are replaced")
        return
    old, new = (
        f"{name_version(release[key])} ({split_image(release[key])[2] or 'no digest'})" for key in ("from", "to")
    )
    change("app", release["app"], f"container {release['container']} from {old} to {new}")


@on_any_master
def plan(typed, namespace, *entry_points):
    """On stdin: the inputs REQUEST and GIT of release-app.sh."""
    request, git = map(json.loads, sys.stdin)
    is_restart = request["verb"] == "restart"
    app, namesakes = find_app(typed, namespace)
    refuse_unverifiable(app, is_restart)
    if is_restart:
        applier, image = "", app.images[app.main_container]
        images = {"container": app.main_container, **dict.fromkeys(("current", "from", "fallback", "to"), image)}
    else:
        applier, images = refuse_owned(app, git is not None), choose_images(app, request, git)
    urls = list_urls(app, entry_points)
    refuse_during_rollout(app, entry_points, urls)
    digest = split_image(pin(app, images["container"], images["current"]))[2]
    is_running = not is_restart and (images["to"] == images["current"] or images["to"].endswith(f"@{digest}"))
    if is_running and app.find_superseded():
        refuse(f"The rollout of {name_version(images['to'])} is already failing.", f"Type `rollback {app.full_name}`.")
    release = {"app": app.full_name, "resource": app.resource, **images, "isRunning": is_running, "applier": applier}
    release |= {"namesakes": namesakes, "pods": app.wanted, "urls": sample(entry_points, urls)}
    fact("release", json.dumps({**release, "warnings": list(list_risks(app, release, git is None))}))
    if git is not None or not is_running:
        report_change(release, is_restart)
    if git and "manifest" in git:
        plan_file(app, git["manifest"], release["container"])

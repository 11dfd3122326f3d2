"""Compares Kubernetes objects with their desired state.

Each function that shell calls gets objects or Lists from kubectl on stdin, with a record separator between them.
"""

import json
import re

from kube import get, get_name, read_replies

# Fields that an apply doesn't set.
IGNORED = re.compile(
    r"\.(status|kind|apiVersion|metadata\.(managedFields|generation|resourceVersion|uid|creationTimestamp))"
)
# Fields that often hold other people's secrets.
PRIVATE = re.compile(r"\.(env|args|command|httpHeaders)\[|\.annotations\.(?!keybuzz\.io/)")
VALUE_LENGTH_MAX = 300


def read_objects():
    """For each reply on stdin, its objects by `kind/name`."""
    return [{f"{one['kind'].lower()}/{get_name(one)}": one for one in unpack(reply)} for reply in read_replies()]


def unpack(reply):
    return [] if reply is None else get(reply, "items", default=[reply])


def list_field_sets(resource, manager):
    """The trees of the fields that this manager has set."""
    entries = get(resource, "metadata", "managedFields", default=[])
    return [entry.get("fieldsV1", {}) for entry in entries if entry.get("manager") == manager]


def has_set(manager, resource, field, key):
    return any(f"f:{key}" in fields.get(f"f:{field}", {}) for fields in list_field_sets(resource, manager))


def find_owner(resource):
    """Names the tool or object that manages it; empty when there is none."""
    metadata = resource["metadata"]
    marks = get(metadata, "labels", default={}) | get(metadata, "annotations", default={})
    if tracking_id := marks.get("argocd.argoproj.io/tracking-id"):
        return f"Argo CD (application {tracking_id.split(':')[0]})"
    if any(entry.get("manager", "").startswith("argocd-") for entry in get(metadata, "managedFields", default=[])):
        return "Argo CD"
    # Flux first: its releases have the annotation of Helm, too.
    if flux := marks.get("kustomize.toolkit.fluxcd.io/name") or marks.get("helm.toolkit.fluxcd.io/name"):
        return f"Flux ({flux})"
    if release := marks.get("meta.helm.sh/release-name"):
        return f"Helm (release {release})"
    return ", ".join(f"{owner['kind']} {owner['name']}" for owner in get(metadata, "ownerReferences", default=[]))


def list_served(spec):
    """The host names and certificates of an Ingress."""
    hosts = [rule.get("host", "*") for rule in get(spec, "rules", default=[])]
    return hosts + [entry["secretName"] for entry in get(spec, "tls", default=[]) if "secretName" in entry]


def find_ingress_conflict(live, wanted, manager):
    # An apply replaces these two lists as a whole.
    theirs = {key: get(live, "spec", key) for key in ("rules", "tls") if not has_set(manager, live, "spec", key)}
    lost = [name for name in list_served(theirs) if name not in list_served(wanted["spec"])]
    if not lost:
        return None
    return (
        f"would lose host names or certificates that KeyBuzz did not set: {', '.join(lost)}.",
        "Move them to an Ingress of their own, then try again.",
    )


def read_containers(workload):
    return {one["name"]: one for one in get(workload, "spec", "template", "spec", "containers", default=[])}


def list_port_names(container):
    return [port["name"] for port in get(container, "ports", default=[]) if "name" in port]


def find_container_conflict(live, wanted):
    ours, theirs = read_containers(wanted), read_containers(live)
    if not ours:
        return None
    name = next(iter(ours))
    if name not in theirs:
        return (
            f"has no container named {name}, so ours would run beside {', '.join(theirs)}.",
            f"Rename its container to {name}, then try again.",
        )
    # A Service finds its pods by the name of their port, also the old ones during a rollout and after a rollback.
    missing = [port for port in list_port_names(ours[name]) if port not in list_port_names(theirs[name])]
    if missing and live["kind"] == "Deployment":
        return (
            f"has no port named {missing[0]}, so its pods would stop getting requests.",
            f"Name its port {missing[0]}, then try again.",
        )
    return None


def find_conflict(live, wanted, manager):
    """Why we must not change the live object, and the fix; None when we may."""
    # We set no field of a namespace, so it may be managed by anybody.
    if live["kind"] == "Namespace":
        return None
    if owner := find_owner(live):
        return f"is managed by {owner}.", "Change it there, or release it from there first."
    if live["kind"] == "Ingress":
        return find_ingress_conflict(live, wanted, manager)
    return find_container_conflict(live, wanted)


def one_line(text):
    return re.sub(r"\s", " ", text)


def print_conflict(manager):
    """Gets the live and the wanted objects. Prints a reason and a fix for the first one that we must not change."""
    live, wanted = read_objects()
    for name, resource in live.items():
        if conflict := find_conflict(resource, wanted[name], manager):
            reason, fix = conflict
            print(one_line(f"{name} {reason}"), one_line(fix), sep="\n")
            return


def flatten(value, path=""):
    """Yields the path and text of each field. A list is indexed by its entries' names where they are unique."""
    if value is None or IGNORED.fullmatch(path):
        return
    if isinstance(value, dict):
        for key, entry in value.items():
            yield from flatten(entry, f"{path}.{key}")
    elif isinstance(value, list):
        named = {entry["name"]: entry for entry in value if isinstance(entry, dict) and "name" in entry}
        for key, entry in named.items() if len(named) == len(value) else enumerate(value):
            yield from flatten(entry, f"{path}[{key}]")
    else:
        yield path, value if isinstance(value, str) else json.dumps(value)


def format_field(kind, path, value):
    is_private = PRIVATE.search(path) or (kind == "Secret" and path.startswith(".data"))
    shown = "<hidden>" if is_private else one_line(value[:VALUE_LENGTH_MAX])
    return re.sub(r"\s", "_", path.removeprefix(".")) + f": {shown}"


def list_differences(before, after):
    """The lines of a diff of two states of an object, without private values. `before` may be None."""
    old, new = dict(flatten(before)), dict(flatten(after))
    return [
        sign + format_field(after["kind"], path, fields[path])
        for path in sorted(old | new)
        if old.get(path) != new.get(path)
        for sign, fields in (("-", old), ("+", new))
        if path in fields
    ]


def print_diff():
    """Gets the objects before and after an apply, and prints the fields that differ."""
    before, after = read_objects()
    for name, resource in after.items():
        if lines := list_differences(before.get(name), resource):
            print(f" {name}", *lines, sep="\n")


def print_own(manager):
    """Prints `<action> <kind>/<name> <kind as in manifests>` for each object that we applied and no other tool manages.

    The action is delete, or release for a ConfigMap or Secret that has keys of others.
    """
    (live,) = read_objects()
    for name, resource in live.items():
        if find_owner(resource) or not list_field_sets(resource, manager):
            continue
        keys = [(field, key) for field in ("data", "binaryData") for key in get(resource, field, default={})]
        is_all_ours = all(has_set(manager, resource, field, key) for field, key in keys)
        print("delete" if is_all_ours else "release", name, resource["kind"])

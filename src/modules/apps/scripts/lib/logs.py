"""What a pod has printed, and its events, without the values of its variables and Secrets."""

import base64
import json
import re
from functools import cache
from urllib.parse import quote, unquote

import api
from kube import get, get_name
from pods import find_last_exit, list_containers
from script import fact

LINES = 20
LINE_LENGTH_MAX = 300
# Hiding shorter values would remove ordinary words and numbers.
HIDDEN_LENGTH_MIN = 6

PARTS = (r":(?!//)(\S+)@", r"""[=:] *["']?([^\s"',;&]+)""", r"(?:^|[,;]) *([^\s,;]+)(?=[,;]|$)")
TIMESTAMP = re.compile(r"^\d{4}-\d\d-\d\dT\S+ ", re.M)
ESCAPES = re.compile(r"\x1b\[[0-9;]*m|[\x00-\x08\x0b-\x1f]")
# The last lines of a log may begin or end within a key.
PRIVATE_KEY = re.compile(
    r"-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:PRIVATE KEY-----|\Z)|\A[\w+/=\n]*-----END [A-Z ]*PRIVATE KEY-----", re.S
)


@cache
def read_secret(namespace, name):
    data = get(api.read("secrets", namespace, name), "data", default={})
    return {key: base64.b64decode(value or "").decode(errors="replace") for key, value in data.items()}


@cache
def read_config_map(namespace, name):
    return api.read("configmaps", namespace, name)


def list_private(value, namespace):
    """Yields the name and value of each variable in a manifest, and of each key of the Secrets that it uses."""
    for key, inner in value.items() if isinstance(value, dict) else enumerate(value):
        if not isinstance(inner, dict | list):
            continue
        if key == "env":
            yield from ((one.get("name"), str(one.get("value", ""))) for one in inner if isinstance(one, dict))
        if isinstance(inner, dict):
            if key == "configMapKeyRef":
                data = get(read_config_map(namespace, inner.get("name", "")), "data", default={})
                yield inner.get("key"), data.get(inner.get("key"), "")
            if key in ("secret", "secretRef", "secretKeyRef") and (name := inner.get("secretName", inner.get("name"))):
                yield from read_secret(namespace, name).items()
        yield from list_private(inner, namespace)


def list_forms(value):
    """How a value may appear in a log, also in part: the password of a URL, a setting of a file, an item of a list."""
    parts = [part for pattern in PARTS for part in re.findall(pattern, value)]
    encoded = [base64.b64encode(value.encode()).decode(), quote(value, safe=""), json.dumps(value)[1:-1]]
    forms = [*map(str.strip, value.splitlines()), *parts, *map(unquote, parts), *encoded]
    return [form for form in forms if min(len(form), len(value)) >= HIDDEN_LENGTH_MIN]


def hide_values(text, manifest, namespace):
    names = {form: name for name, value in list_private(manifest, namespace) for form in list_forms(value)}
    clean = PRIVATE_KEY.sub("[REDACTED]", ESCAPES.sub("", text))
    found = sorted((form for form in names if form in clean), key=len, reverse=True)
    if not found:
        return clean
    return re.sub("|".join(map(re.escape, found)), lambda match: f"[REDACTED:{names[match[0]]}]", clean)


def shorten(line):
    """Cuts between two words: the worker would not recognise a part of a secret."""
    return line if len(line) <= LINE_LENGTH_MAX else re.sub(r'[^ "]*$', "...", line[:LINE_LENGTH_MAX], count=1)


def read_log(pod, container, is_previous=False):
    """The last lines of a container's log; None if they can't be read."""
    namespace = pod["metadata"]["namespace"]
    query = {"container": container, "tailLines": LINES, "previous": json.dumps(is_previous), "timestamps": "true"}
    try:
        text = api.send("GET", api.locate("pods", namespace, f"{get_name(pod)}/log", **query))
        # The kubelet sends its own errors with status 200, for example when it has just deleted the container.
        # We ask for a timestamp before each log line, so an answer without a timestamp is an error from the kubelet.
        if text and not TIMESTAMP.match(text):
            return None
        printed = TIMESTAMP.sub("", text)
        return list(map(shorten, hide_values(printed, pod["spec"], namespace).splitlines()))[-LINES:]
    except api.ApiError:
        return None


def read_crash_log(pod, container):
    """The log of the pod's last crash; without one, that of this container."""
    crashed = find_last_exit(pod).get("name")
    # In this order, a restart in between can't hide it.
    current = read_log(pod, crashed or container)
    is_down = any(one["name"] == crashed and get(one, "state", "terminated") for one in list_containers(pod))
    return (current if is_down else None) or (crashed and read_log(pod, crashed, is_previous=True)) or current or []


def list_warnings(app, objects):
    """The name and message of the warnings about these objects of an app, the newest last."""
    by_uid = {one["metadata"]["uid"]: one for one in objects}
    events = api.list_objects("events", app.namespace, fieldSelector="type=Warning")
    events.sort(key=lambda event: event.get("lastTimestamp") or event.get("eventTime") or "")
    return [
        (get_name(about), shorten(" ".join(hide_values(event["message"], about["spec"], app.namespace).split())))
        for event in events
        if event.get("message") and (about := by_uid.get(get(event, "involvedObject", "uid")))
    ]


def report_excerpts(excerpts):
    """Reports lists of lines by their titles, for `readExcerpts`. Not as JSON, which the worker doesn't search."""
    for index, (title, lines) in enumerate(excerpts.items()):
        fact(f"log.{index}", title)
        for number, line in enumerate(lines):
            fact(f"log.{index}.{number}", f"|{line}")

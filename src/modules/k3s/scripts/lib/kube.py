"""Reads the JSON of the Kubernetes API, which leaves out every field that is empty."""

import json
import re
import sys

RECORD_SEPARATOR = "\x1e"


def read_replies():
    """Parses the replies on stdin, which have a record separator between them. An empty one becomes None."""
    return [json.loads(text) if text.strip() else None for text in sys.stdin.read().split(RECORD_SEPARATOR)]


def read_items():
    """The objects of the one list on stdin."""
    return list_items(json.load(sys.stdin))


def list_items(reply):
    return reply["items"] or []


def get(value, *keys, default=None):
    """The field at this path, or `default` when it is missing or null."""
    for key in keys:
        value = value.get(key)
        if value is None:
            return default
    return value


def get_name(resource):
    return resource["metadata"]["name"]


def find_condition(resource, kind):
    """The condition of this type; empty when there is none."""
    return next((one for one in get(resource, "status", "conditions", default=[]) if one["type"] == kind), {})


def has_condition(resource, kind):
    return find_condition(resource, kind).get("status") == "True"


def is_leaving(pod):
    return bool(pod["metadata"].get("deletionTimestamp"))


def has_ended(pod):
    return get(pod, "status", "phase") in ("Succeeded", "Failed")


def format_group(**fields):
    """Makes one word of a fact, `key=value,key=value`."""
    return ",".join(f"{key}={format_value(value)}" for key, value in fields.items())


def format_value(value):
    if isinstance(value, bool):
        return "yes" if value else "no"
    return "none" if value in (None, "") else re.sub(r"[\s,=]+", "_", str(value))


def print_data(key):
    """Prints one value of the ConfigMap on stdin."""
    print(json.load(sys.stdin)["data"][key])

"""Reads the answers of MinIO's heal API, which are on stdin."""

import json
import re
import sys
from urllib.parse import quote
from xml.etree import ElementTree

GONE = ("Object not found", "Version not found", "Bucket not found")
# Why a heal stopped. MinIO's own files come first, and their errors lack this beginning.
BUCKET_GONE = re.compile("Heal internal error: .*volume not found")
# A node that reports one of these states is connected to the drive.
CONNECTED = ("ok", "missing", "corrupt")


def print_token():
    """Prints the token of a heal that has just started, encoded for a URL. Fails without one."""
    token = json.load(sys.stdin)["clientToken"]
    if not token:
        sys.exit(1)
    print(quote(token, safe=""))


def find_problem(item):
    """Why an item is not complete after its heal; empty if it is."""
    states = (drive.get("state") or "unknown" for drive in (item.get("after") or {}).get("drives") or [])
    # A bucket that is still missing has been deleted. Otherwise its objects would be missing too.
    complete = ("ok", "missing") if item.get("type") == "bucket" else ("ok",)
    return item.get("detail") or next((f"{state} on a drive" for state in states if state not in complete), "")


def find_state(heal):
    # MinIO also calls a heal finished that it doesn't know, but then without its settings.
    if not (heal.get("Settings") or {}).get("recursive"):
        return "stopped"
    if BUCKET_GONE.match(heal.get("Detail") or ""):
        return "bucket-gone"
    return heal["Summary"] if heal.get("Summary") in ("finished", "stopped") else "running"


def shorten(text):
    return re.sub(r"[^ -~]", "?", text)[:200]


def describe(item):
    return shorten(f"{item.get('bucket', '')}/{item.get('object', '')} ({find_problem(item)})")


def print_progress():
    """Prints one line about the items since the last poll.

    It has the heal's state, how many items it visited, how many of them are gone, how many are still incomplete, and
    the first of those.
    """
    heal = json.load(sys.stdin)
    items = heal.get("Items") or []
    troubled = [item for item in items if find_problem(item)]
    incomplete = [item for item in troubled if not find_problem(item).startswith(GONE)]
    first = describe(incomplete[0]) if incomplete else ""
    print(find_state(heal), len(items), len(troubled) - len(incomplete), len(incomplete), first)


def print_reason():
    """Prints why a heal stopped."""
    print(shorten(json.load(sys.stdin).get("Detail") or "someone stopped it, or MinIO restarted"))


def print_buckets():
    """Prints the names in S3's list of buckets, one on each line and encoded for a URL."""
    for name in ElementTree.parse(sys.stdin.buffer).find("{*}Buckets").iterfind("{*}Bucket/{*}Name"):
        print(quote(name.text, safe=""))


def uses_all_drives():
    """Succeeds if the node was connected to every drive of the first item."""
    drives = json.load(sys.stdin)["Items"][0]["before"]["drives"]
    sys.exit(0 if drives and all(drive["state"] in CONNECTED for drive in drives) else 1)

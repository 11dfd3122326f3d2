"""Compares the definitions that a node exports with those that we want."""

import base64
import hashlib
import json
import os
import sys
from contextlib import suppress

from script import SECRETS

SALT_BYTES = 4

# For each list of definitions: what one of them is called, and the fields that identify it.
KINDS = {
    "vhosts": ("vhost", ["name"]),
    "users": ("user", ["name"]),
    "permissions": ("permission", ["user", "vhost"]),
    "exchanges": ("exchange", ["vhost", "name"]),
    "queues": ("queue", ["vhost", "name"]),
    "bindings": ("binding", ["vhost", "source", "destination", "routing_key"]),
    "policies": ("policy", ["vhost", "name"]),
}


def index(definitions, kind):
    """The definitions of one kind, by their identifying fields joined with colons."""
    _, fields = KINDS[kind]
    return {":".join(one.get(field, "") for field in fields): one for one in definitions.get(kind, [])}


def hash_password(password, salt):
    """As RabbitMQ does: base64 of the salt, and of the SHA-256 of salt and password."""
    digest = hashlib.sha256(salt + password.encode(errors="surrogateescape")).digest()
    return base64.b64encode(salt + digest).decode()


def print_password_hash(user, secret):
    """Prints the user's hash in the definitions on stdin if it matches the secret of this name, else a new one."""
    stored = index(json.load(sys.stdin), "users").get(user, {}).get("password_hash") or ""
    with suppress(ValueError):
        if hash_password(SECRETS[secret], base64.b64decode(stored)[:SALT_BYTES]) == stored:
            print(stored)
            return
    print(hash_password(SECRETS[secret], os.urandom(SALT_BYTES)))


def join_tags(tags):
    """Versions export them as a list or as one text."""
    return ",".join(tags) if isinstance(tags, list) else tags or ""


def matches(wanted, present, field=None):
    """Ignores fields that only `present` has."""
    if isinstance(wanted, dict):
        fields = present if isinstance(present, dict) else {}
        return all(matches(value, fields.get(name), name) for name, value in wanted.items())
    if field == "tags":
        return join_tags(wanted) == join_tags(present)
    return wanted == present


def has_same_queue_type(wanted, present):
    """Versions differ in where a virtual host has it."""
    queue_type = (present.get("metadata") or {}).get("default_queue_type") or present.get("default_queue_type")
    return queue_type == wanted["default_queue_type"]


def print_differences():
    """Prints `kind target` for each definition that is missing or differs, and for the default user if it exists.

    On stdin are the wanted and the present definitions, with a record separator between them.
    """
    wanted, present = map(json.loads, sys.stdin.read().split("\x1e"))
    for kind, (name, _) in KINDS.items():
        existing = index(present, kind)
        is_same = has_same_queue_type if kind == "vhosts" else matches
        for target, definition in index(wanted, kind).items():
            if not is_same(definition, existing.get(target, {})):
                print(name, target)
    if "guest" in index(present, "users"):
        print("guest guest")

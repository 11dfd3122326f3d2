"""Exports, compares and imports RabbitMQ's definitions, on the backup host and on a node."""

import json
from dataclasses import dataclass, field

from web import request

USER = "keybuzz_backup"
IMPORT_SECONDS = 1800

# The fields that identify a definition of each kind.
KINDS = {
    "vhosts": ["name"],
    "users": ["name"],
    "permissions": ["vhost", "user"],
    "topic_permissions": ["vhost", "user", "exchange"],
    "global_parameters": ["name"],
    "parameters": ["vhost", "component", "name"],
    "policies": ["vhost", "name"],
    "exchanges": ["vhost", "name"],
    "queues": ["vhost", "name"],
    "bindings": ["vhost", "source", "destination_type", "destination", "routing_key", "arguments"],
}

# These belong to one cluster, and would lock us out of another or rename it.
LEFT_OUT = {"users": [USER], "global_parameters": ["internal_cluster_id", "cluster_name", "cluster_tags"]}

# Everything that a failed request or a malformed reply can raise.
ERRORS = (OSError, ValueError, LookupError, TypeError, AttributeError)


def describe_vhost(vhost):
    metadata = {name: vhost.get(name) for name in ("description", "tags", "default_queue_type")}
    metadata = {name: value for name, value in metadata.items() if value and value not in ("undefined", "classic")}
    # Versions differ in where they read it.
    return {"name": vhost["name"], "metadata": metadata, **metadata}


@dataclass(frozen=True)
class Api:
    address: str
    password: str = field(repr=False)

    def ask(self, path, body=None):
        """Posts `body` if there is one. Raises one of ERRORS; for a refused login, PermissionError."""
        method, seconds = ("GET", 30) if body is None else ("POST", IMPORT_SECONDS)
        options = {"seconds": seconds, "body": body and json.dumps(body), "login": (USER, self.password)}
        status, answer = request(self.address, 15672, method, f"/api/{path}", is_json=True, **options)
        if status >= 300:
            # Not its text, which may quote a definition with a password.
            raise (PermissionError if status == 401 else ConnectionError)(f"HTTP status {status}")
        return json.loads(answer or "null")

    def export(self):
        """RabbitMQ's own export may lack the queue type of a virtual host, and of a queue that is older than that."""
        found = {**self.ask("definitions"), "vhosts": list(map(describe_vhost, self.ask("vhosts")))}
        typed = [vhost["name"] for vhost in found["vhosts"] if "default_queue_type" in vhost]
        for queue in found["queues"]:
            if queue["vhost"] in typed:
                queue["arguments"].setdefault("x-queue-type", "classic")
        return {
            kind: [
                one for one in found[kind] if one.get("name") not in LEFT_OUT.get(kind, []) and one.get("user") != USER
            ]
            for kind in KINDS
        }


def identify(kind, definition):
    return json.dumps([definition[name] for name in KINDS[kind]], sort_keys=True)


def normalize(kind, definition):
    if kind == "queues":
        return {**definition, "arguments": {"x-queue-type": "classic", **definition["arguments"]}}
    return definition


def list_differences(wanted, present):
    """Yields the kind of each wanted definition that is missing or differs, itself, and whether it exists."""
    for kind in KINDS:
        existing = {identify(kind, one): normalize(kind, one) for one in present[kind]}
        for one in wanted[kind]:
            other = existing.get(identify(kind, one), {})
            # A later version may have more fields.
            if any(other.get(name) != value for name, value in normalize(kind, one).items()):
                yield kind, one, bool(other)


def name_first(differences):
    """Such as `queues ["/", "orders"] and 2 more`."""
    (kind, definition, _), *more = differences
    return f"{kind} {identify(kind, definition)[:200]}" + (f" and {len(more)} more" if more else "")

"""Reads values from JSON, and compares Patroni's settings."""

import json
import sys


def look_up(text, *keys):
    """Returns the value at this path of a JSON text: a string as it is, anything else as JSON; empty when missing."""
    try:
        value = json.loads(text)
        for key in keys:
            value = value[key]
    except (ValueError, LookupError, TypeError):
        return ""
    return value if isinstance(value, str) else json.dumps(value)


def find_differences(wanted, present, path=()):
    """Yields the path and the value of each wanted setting that is missing or different."""
    if isinstance(wanted, dict):
        for key, value in wanted.items():
            yield from find_differences(value, present.get(key) if isinstance(present, dict) else None, (*path, key))
    elif wanted != present:
        yield path, wanted


def print_differences(wanted):
    """Prints `name value` for each wanted setting that differs from those on stdin."""
    for path, value in find_differences(json.loads(wanted), json.load(sys.stdin)):
        print(".".join(path), json.dumps(value))


def print_backup_settings(role, slot_limit, rules):
    """Prints what backups need of Patroni's settings, which are on stdin. A new pg_hba would replace the nodes' own."""
    wanted = {"use_slots": True}
    if slot_limit:
        wanted["parameters"] = {"max_slot_wal_keep_size": slot_limit}
    if present := json.load(sys.stdin).get("postgresql", {}).get("pg_hba"):
        wanted["pg_hba"] = rules.splitlines() + [rule for rule in present if role not in rule.split()]
    print(json.dumps({"slots": {role: {"type": "physical"}}, "postgresql": wanted}))

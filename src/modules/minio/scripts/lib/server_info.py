"""Reads MinIO's ServerInfo, which is on stdin: every node as the queried one sees it."""

import json
import re
import sys
from typing import NamedTuple

from script import fact

# The status of `report` when a node or drive is away.
SEES_ABSENCE = 3


class Server(NamedTuple):
    """An entry of the fact `minio.servers`."""

    host: str
    state: str
    version: str
    # Numbers of drives.
    ok: int
    all: int
    healing: int
    # The state of the first drive that is not ok.
    fault: str

    @property
    def is_complete(self):
        return self.state == "online" and self.ok == self.all


def list_entries(parent, key):
    """MinIO leaves an empty list out, or writes null."""
    return parent.get(key) or []


def extract(pattern, text):
    """The pattern's group at the start of the text, or `none`."""
    match = re.match(pattern, text or "")
    return match[1] if match else "none"


def parse_server(server):
    drives = list_entries(server, "drives")
    faults = [drive.get("state") or "unknown" for drive in drives if drive.get("state") != "ok"]
    return Server(
        host=extract(r"(?:https?://)?([^:/]+)", server.get("endpoint")),
        state=server.get("state") or "none",
        version=server.get("version") or "none",
        ok=len(drives) - len(faults),
        all=len(drives),
        healing=sum(bool(drive.get("healing")) for drive in drives),
        fault=extract(r"([a-z-]+)", faults[0]) if faults else "none",
    )


def list_servers(info):
    return sorted(map(parse_server, list_entries(info, "servers")), key=lambda server: server.host)


def format_server(server):
    return ",".join(f"{key}={value}" for key, value in server._asdict().items())


def is_connected(info):
    """Whether every node reaches all others."""
    networks = (server.get("network") or {} for server in list_entries(info, "servers"))
    return all(state == "online" for network in networks for state in network.values())


def has_full_drive(info):
    """It stays online, but misses the new objects."""
    drives = (drive for server in list_entries(info, "servers") for drive in list_entries(server, "drives"))
    return any(drive.get("availspace", 0) < drive.get("totalspace", 0) / 100 for drive in drives)


def report():
    """Prints the facts, and exits with SEES_ABSENCE if a node or drive is away or full."""
    info = json.load(sys.stdin)
    servers = list_servers(info)
    fact("minio.info", "waiting" if info.get("mode") == "initializing" else "answers")
    if deployment := info.get("deploymentID"):
        fact("minio.deployment", deployment)
    if (parity := (info.get("backend") or {}).get("standardSCParity")) is not None:
        fact("minio.parity", parity)
    fact("minio.servers", " ".join(map(format_server, servers)))
    if not is_connected(info) or has_full_drive(info) or not all(server.is_complete for server in servers):
        sys.exit(SEES_ABSENCE)


def sees_all_drives(server_count):
    """Succeeds if that many nodes are online, each with all its drives."""
    servers = list_servers(json.load(sys.stdin))
    are_complete = all(server.is_complete and server.all > 0 for server in servers)
    sys.exit(0 if are_complete and len(servers) == int(server_count) else 1)


def has_healing_drive():
    sys.exit(0 if any(server.healing for server in list_servers(json.load(sys.stdin))) else 1)


def print_drive_paths():
    """Prints the path of every node's drives, one per line."""
    for server in list_entries(json.load(sys.stdin), "servers"):
        for drive in list_entries(server, "drives"):
            print(re.sub(r"^https?://[^/]+", "", drive.get("endpoint") or ""))

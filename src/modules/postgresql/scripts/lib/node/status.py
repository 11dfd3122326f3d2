"""Reports the state of this host's Patroni, PostgreSQL and store as facts. cluster.ts describes the facts."""

import json
import os
import re
from contextlib import suppress
from glob import glob
from urllib.parse import urlsplit

from diagnosis import report_cut_off, report_error, report_start_error
from discovery import find_service
from json_values import look_up
from node import Node, read_own_store
from rest_api import PATRONI_PORT, fetch, list_others, read_quota
from script import INPUTS, SECRETS, fact, fact_if_set
from service import Unit, read_adoptions
from sql_client import POSTGRES_PORT
from sql_status import report_postgresql
from system import find_listening_pid, read_text
from volumes import find_unmounted, list_service_volumes, list_volumes, report_disk, report_forecast, report_volumes

HOME = "/opt/keybuzz/postgresql"
RAFT_PORT, ETCD_PORT, ETCD_PEER_PORT = 7000, 2379, 2380
# PySyncObj reports each partner under a key with this prefix. The value 2 means that the partner is connected.
PARTNER_PREFIX = "partner_node_status_server_"
CONNECTED = 2


def is_stopped(name, port):
    """Reports a program as stopped and returns True if nothing listens on its port."""
    if find_listening_pid(port) is not None:
        return False
    fact(name, "stopped")
    return True


def report_patroni(node):
    """Reports Patroni's own state and its view of the cluster, as JSON. Returns the node's state, such as `running`."""
    if is_stopped("patroni", PATRONI_PORT):
        report_start_error("patroni", node.service, r"CRITICAL|^[a-z_.]+(Error|Exception): ")
        return ""
    try:
        _, own = fetch(INPUTS["address"], PATRONI_PORT, "/patroni")
        fact("patroni.patroni", own)
        fact("patroni.cluster", fetch(INPUTS["address"], PATRONI_PORT, "/cluster")[1])
    except (OSError, ValueError):
        fact("patroni", "silent")
        return ""
    fact("patroni", "answers")
    return look_up(own, "state")


def find_failed_start(log):
    """Returns the error with which PostgreSQL has last failed to start. Patroni keeps running, and logs that error."""
    is_starting, error = False, ""
    for line in log.splitlines():
        is_starting = is_starting or "INFO: starting " in line
        if " - accepting connections" in line:
            is_starting, error = False, ""
        # Sessions that connect too early or are ended also log FATAL.
        if is_starting and not re.search("the database system is|terminating ", line):
            error = (re.search("(FATAL|PANIC): .*", line) or [error])[0]
    return error


def ask_etcd(path):
    status, text = fetch(INPUTS["address"], ETCD_PORT, path, body="{}")
    if status != 200:
        raise ValueError(f"HTTP status {status}")
    return json.loads(text)


def name_member(member):
    """A member that has never started has no name yet."""
    return member.get("name") or member["ID"]


def describe_member(member):
    address = urlsplit(member["peerURLs"][0]).hostname
    return f"name={name_member(member)},address={address},voter={'no' if member.get('isLearner') else 'yes'}"


def read_health():
    with suppress(OSError):
        return look_up(fetch(INPUTS["address"], ETCD_PORT, "/health")[1], "health")
    return ""


def report_running_etcd():
    """Reports the cluster as this etcd sees it. Returns True if etcd has a leader."""
    try:
        status = ask_etcd("/v3/maintenance/status")
        members = ask_etcd("/v3/cluster/member/list")["members"]
        leader = {member["ID"]: name_member(member) for member in members}.get(status.get("leader"))
        fact("etcd.members", " ".join(map(describe_member, members)))
        fact("etcd.leader", leader or "none")
        fact("etcd.health", read_health())
        fact("etcd.size", status.get("dbSize"))
        fact("etcd.quota", read_quota(INPUTS["address"], ETCD_PORT))
        fact_if_set("etcd.alarms", " ".join(status.get("errors") or []))
    except (OSError, ValueError, LookupError, TypeError, AttributeError):
        fact("etcd", "silent")
        return False
    fact("etcd", "answers")
    return leader is not None


def report_etcd(node):
    if not is_stopped("etcd", ETCD_PORT):
        if not report_running_etcd():
            report_cut_off(ETCD_PEER_PORT, list_others())
    elif (node.store if node.config else read_own_store()) == "etcd3":
        report_start_error("etcd", find_service(ETCD_PORT, "etcd.service"), '"level":"(fatal|panic)"|^panic: ')


def report_raft(node):
    port = re.search(r":(\d{1,5})$", node.get("raft.self_addr"))
    port = int(port[1]) if port else RAFT_PORT
    if is_stopped("raft", port):
        return
    try:
        view = json.loads(node.raft)
        partners = [
            f"address={key.removeprefix(PARTNER_PREFIX).rpartition(':')[0]},"
            f"connected={'yes' if state == CONNECTED else 'no'}"
            for key, state in view.items()
            if key.startswith(PARTNER_PREFIX)
        ]
        fact("raft.leader", view["leader"])
    except (ValueError, LookupError, AttributeError):
        fact("raft", "silent" if node.config else "unknown")
        return
    fact("raft.partners", " ".join(partners))
    fact("raft", "answers")
    if not any(partner.endswith("yes") for partner in partners):
        report_cut_off(port, list_others())


def report_settings(node):
    fact("patroni.store", node.store)
    passwords = {"api": SECRETS["PATRONI_PASSWORD"], "raft": node.store != "raft" or SECRETS["RAFT_PASSWORD"]}
    fact("patroni.no-password", " ".join(name for name, is_set in passwords.items() if not is_set) or "none")


def find_detached_unit(service):
    """Returns an enabled unit that starts Patroni's container with `docker run -d`, or None.

    That command returns at once, so systemd stops the container again. While the container exists, the unit fails.
    """
    paths = glob("/etc/systemd/system/*.wants/*.service") if service.container else []
    units = (Unit(os.path.basename(path)) for path in paths if "docker run" in read_text(path))
    ending = (unit for unit in units if unit.properties["RemainAfterExit"] == "no")
    return next((unit.name for unit in ending if unit.detached_container == service.container), None)


def report_disks(service, directory):
    """Reports the disks of the data. `directory` is the data directory as the service sees it, if that is known."""
    if not directory and PATRONI_PORT not in read_adoptions():
        directory = f"{HOME}/data"
    data = service.host_path(directory) if directory else None
    paths = service.writable_paths or ([data] if data else [])
    if fullest := report_disk(*paths):
        report_forecast(fullest)
        with suppress(OSError):
            disk = os.statvfs(data or fullest)
            fact("postgresql.disk-bytes", disk.f_blocks * disk.f_frsize)
    points = [point for path in paths or [None] for point in list_service_volumes(service, path)]
    report_volumes(service, [*points, *list_volumes(os.path.realpath(f"{HOME}/raft"))])
    # Patroni's unit need not wait for the volume of etcd, so that volume only has to be mounted.
    fact_if_set("disk.unmounted", find_unmounted(list_volumes(os.path.realpath(f"{HOME}/etcd"))))


def report():
    node = Node(INPUTS["address"])
    directory = node.get("postgresql.data_dir")
    if node.config:
        report_settings(node)
    state = report_patroni(node)
    if not is_stopped("postgresql", POSTGRES_PORT):
        directory = report_postgresql(node.superuser).get("directory") or directory
    elif state.startswith("start"):
        # Health checks can add a thousand lines between two attempts.
        report_error("postgresql", find_failed_start(node.service.log(5000)))
    report_etcd(node)
    report_raft(node)
    for name, suffix in (("rebuilding", "rebuild"), ("restoring", "restore")):
        if os.path.exists(f"/var/lib/keybuzz/postgresql.{suffix}"):
            fact(name, "yes")
    fact_if_set("store", read_own_store())
    fact("detached-unit", find_detached_unit(node.service) or "none")
    report_disks(node.service, directory)

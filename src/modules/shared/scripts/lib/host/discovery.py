"""Finds the service behind a port, a process or a name. service.py describes what a service can do."""

import re

from container import Container, ContainerInUnit, inspect
from service import Unit, read_adoptions
from system import (
    ask_docker,
    find_listening_pid,
    list_processes,
    read_arguments,
    read_cgroup,
    read_parent,
    read_start_time,
    read_text,
    read_user_id,
    show_unit,
    show_units,
)

# The name must not start with `-` or contain `*`, because systemctl would take it for an option or a pattern.
UNIT_CGROUP = re.compile(r".*/([A-Za-z0-9_][A-Za-z0-9_:.@\\-]*\.service)")
CONTAINER_CGROUP = re.compile(r"/docker[-/]([0-9a-f]{64})")


def list_docker_clients():
    """Returns the command line and the unit of each `docker run` or `docker start` that a unit runs as root."""
    pids = [pid for pid in list_processes(r"\S*docker (run|start) ") if read_user_id(pid) == 0]
    units = {pid: UNIT_CGROUP.fullmatch(read_cgroup(pid)) for pid in pids}
    return [(" ".join(read_arguments(pid)), unit[1]) for pid, unit in units.items() if unit]


def find_supervised(details, clients):
    """Returns the service for a container's details. `clients` is the result of `list_docker_clients`."""
    name = details["Name"].removeprefix("/")
    # No `docker run` owns a detached container, although a failing unit may try such a command every few seconds.
    client = r"start (-a|--attach) |run .*--name[= ]" if details["Config"]["AttachStdout"] else r"start (-a|--attach) "
    for command, unit in clients:
        if re.match(rf"\S*docker ({client}){re.escape(name)}( |$)", command):
            return ContainerInUnit(unit, name, details)
    return Container(name, name, details)


def find_container(container):
    """Returns the service for a container's ID or name, or None if Docker doesn't show such a container."""
    return find_supervised(details, list_docker_clients()) if (details := inspect(container)) else None


def is_in_pod(pid):
    return "kubepods" in read_cgroup(pid)


def find_owner(pid, port):
    """Returns the service of a process that listens on the port, or None if the process is in no unit or container."""
    group = "" if is_in_pod(pid) else read_cgroup(pid)
    if container := CONTAINER_CGROUP.search(group):
        return find_container(container[1])
    if not (unit := UNIT_CGROUP.fullmatch(group)):
        return None
    if unit[1] != "docker.service":
        return Unit(unit[1])
    # The listener is docker-proxy, so a container has published the port.
    for listed in ask_docker("/containers/json") or []:
        if any(published.get("PublicPort") == int(port) for published in listed["Ports"] or []):
            return find_container(listed["Id"])
    return None


def find_listener(port):
    """Returns the service that listens on the TCP port. Returns None if no unit or container listens there."""
    return (pid := find_listening_pid(port)) and find_owner(pid, port)


def find_process(port):
    """Returns the PID of the program that serves a TCP port, also behind Docker's proxy, or None."""
    pid = find_listening_pid(port)
    if read_text(f"/proc/{pid}/comm") != "docker-proxy\n":
        return pid
    if not (service := find_listener(port)) or not (main := service.find_pid()):
        return None
    children = [child for child in list_processes("") if read_parent(child) == main]
    return int(max(children, key=read_start_time, default=main))


def find_named(name):
    """Returns the container or the unit with this name, which a person has typed in any case. Or returns None."""
    containers = [path for listed in ask_docker("/containers/json?all=1") or [] for path in listed["Names"]]
    if matches := [path for path in containers if path.lower() == f"/{name.lower()}"]:
        return find_container(max(matches).removeprefix("/"))
    wanted = f"{name.lower().removesuffix('.service')}.service"
    loaded = [unit["Id"] for unit in show_units(["*.service"], "Id") if unit["Id"].lower() == wanted]
    # The name may be an alias, so the unit gets the name that systemd reports.
    unit = show_unit([*loaded, wanted][0], "Id", "LoadState")
    return Unit(unit["Id"]) if unit["LoadState"] == "loaded" else None


def make_service(runtime, name, container=""):
    """Returns the service with this `runtime` and `name`, and with this container if it is a unit that runs one."""
    if runtime == "docker":
        return Container(name)
    return ContainerInUnit(name, container) if container else Unit(name)


def recall_service(identity):
    """Returns the service whose `identity` was saved earlier."""
    return make_service(*identity.split("|"))


def find_service(port, own_unit):
    """Returns the service that listens on the port, or else the port's adopted service, or else `own_unit`."""
    return find_listener(port) or make_service(*read_adoptions().get(int(port), ("systemd", own_unit)))

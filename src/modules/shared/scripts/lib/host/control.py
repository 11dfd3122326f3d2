"""What bash scripts do with services. services.sh has a function for each of these.

A script refers to a service by the service's `identity`, and never learns whether the service is a container.
"""

import os
import re
import signal
from glob import glob

from container import has_containers, inspect_all, list_published_ports
from discovery import find_listener, find_named, find_owner, find_service, is_in_pod, recall_service
from script import change, fail, refuse, refuse_run, wait_for
from service import DRILL_DROP_IN, RUNTIME_UNITS, Unit, read_adoptions
from system import find_listening_pid, list_listeners, listens, read_cgroup, read_text, run

ADOPT = "Adopt the module, instead of deploying it."


def call(identity, name, *arguments):
    """Returns a property of the service, or the result of one of the service's methods."""
    member = getattr(recall_service(identity), name)
    return member(*arguments) if callable(member) else member


def identify(port, own_unit=None):
    """Returns the identity of what `find_service` finds. Without `own_unit`, only a listener counts."""
    service = find_service(port, own_unit) if own_unit else find_listener(port)
    return service.identity if service else False


def has_name(identity, name):
    """True if a person means this service by that name."""
    return (named := find_named(name)) is not None and named.name == recall_service(identity).name


def run_client(identity, seconds, user, *command):
    """Replaces this process with a client program of the service, which so gets the script's stdin and stdout."""
    # Python ignores this signal, and the client would inherit that.
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    os.execvp("timeout", ["timeout", seconds, *recall_service(identity).build_command(command, user)])


def refuse_pod(port):
    if is_in_pod(find_listening_pid(port)):
        refuse("Kubernetes manages this service.", "Use kubectl instead.")


def find_program(port):
    """Returns the name of a process that listens on the port, which may be an ordinary user's process."""
    return next((program for one, program, _ in list_listeners() if one == int(port)), "nothing")


def require_service(port):
    """Refuses unless a service listens on the port, and that service can be stopped and started again."""
    refuse_pod(port)
    if not (service := find_listener(port)):
        refuse(
            f"No systemd unit or Docker container is running on port {port} (found: {find_program(port)}).",
            "Run the service as a systemd unit or a Docker container, then try again.",
        )
    service.require_restartable()
    # Once the container is stopped, only the record of its adoption leads back to it.
    if service.container and read_adoptions().get(int(port)) != [service.runtime, service.name]:
        refuse(f"The container {service.container} on port {port} is not adopted.", "Adopt the module, then try again.")


def kill(identity, port):
    """Kills all processes of the service, and waits until nothing listens on its port."""
    service = recall_service(identity)
    service.require_stoppable()
    if not service.try_kill() or not wait_for(lambda: not listens(port) and service.is_down(), 5):
        fail(f"{service.name} is still running after SIGKILL, or was restarted.", "See its log for the cause.")


def start_if_stopped(service):
    if not service.is_up():
        service.require_startable()
        change("service", service.name, "start")
        service.start()


def start_again(*ports_and_units):
    """Starts the units that a drill keeps stopped, and then the service of each port unless it is disabled.

    The arguments are pairs of a port and the module's own unit for that port.
    """
    for path in glob(f"{RUNTIME_UNITS}/*.d/{DRILL_DROP_IN}"):
        unit = Unit(os.path.basename(os.path.dirname(path)).removesuffix(".d"))
        unit.allow_restart()
        start_if_stopped(unit)
    for port, own_unit in zip(ports_and_units[::2], ports_and_units[1::2], strict=True):
        list_listeners.cache_clear()
        if (service := find_service(port, own_unit)).is_enabled:
            start_if_stopped(service)


def refuse_containers(port, program):
    """Refuses if a container would take the port as soon as it runs.

    A container on the host's network doesn't declare its ports, so we look for the name of the program instead.
    """
    fix = "Start it and adopt the module. If it is no longer needed, remove it."
    if (containers := inspect_all()) is None and has_containers():
        refuse(
            f"Docker is not responding, and one of its containers may use port {port}.", "Start Docker, then try again."
        )
    for details in containers or []:
        name, image = details["Name"].removeprefix("/"), details["Config"]["Image"]
        is_named = program in f"{name} {image} {details['Path']}" and "exporter" not in image
        if port in list_published_ports(details) or (details["HostConfig"]["NetworkMode"] == "host" and is_named):
            refuse_run(f"The container {name} ({details['State']['Status']}) may need port {port}.", fix)
    # A container with --rm doesn't exist while its unit is stopped.
    for path in glob(f"/etc/systemd/system/*{program}*.service"):
        if "exporter" not in path and "docker run" in read_text(path):
            refuse_run(f"The container of {os.path.basename(path)} may need port {port}.", fix)


def require_ports(unit, *ports):
    """Refuses unless each port is in use by this unit, or is free and not meant for another service."""
    if run("ss", "--version") is None:
        refuse("The program ss is missing.", "Run apt-get install iproute2, then try again.")
    for port in map(int, ports):
        if adopted := read_adoptions().get(port):
            refuse_run(f"Port {port} belongs to an adopted service ({' '.join(adopted)}).", ADOPT)
        # A process that has ended since `ss` listed it has no control group. A service may be crashing in a loop.
        listeners = [
            (name, pid, group) for one, name, pid in list_listeners() if one == port and (group := read_cgroup(pid))
        ]
        for program, pid, group in listeners:
            if group.endswith(f"/{unit}"):
                continue
            if (service := find_owner(pid, port)) and service.container:
                refuse_run(f"Port {port} is in use by the container {service.container}.", ADOPT)
            refuse_run(
                f"Port {port} is in use by {program} (PID {pid}), not by {unit}.",
                "Adopt the module if that is its service. Otherwise free the port.",
            )
        if not listeners:
            refuse_containers(port, re.split("[-.]", unit)[0])


def describe_owner(port, pid, program):
    """Returns the container or the unit of a process that listens on the port, or else the name of its program."""
    if not (service := find_owner(pid, port)):
        return program
    return f"container {service.name}" if service.runtime == "docker" else service.name

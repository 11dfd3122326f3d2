"""Records which service is behind each port of an adopted module, so that we can find a stopped service."""

import os
import re
from pathlib import Path

from control import refuse_pod
from discovery import find_listener
from files import replace_file
from script import applying, change, refuse
from service import ADOPTED_SERVICES, read_adoptions
from system import execute, find_listening_pid, show_unit
from volumes import list_boot_volumes, require_mounted


def describe_unit(unit, port):
    """Names the package, the data directory and the configuration file, as far as the process shows them."""
    package = re.match(r"[^:,]*", execute(["dpkg-query", "--search", f"*/system/{unit.name}"])[1])[0]
    version = package and execute(["dpkg-query", "--show", "--showformat", "${Package} ${Version}", package])[1]
    directory = os.path.realpath(f"/proc/{find_listening_pid(port)}/cwd")
    files = re.findall(r" (/\S+\.(?:conf|cfg|cnf|ini|ya?ml))(?!\S)", unit.command_line)
    return [f"systemd unit on port {port}", version, directory != "/" and directory, *files[:1]]


def describe_container(service, port):
    """Names the image, and the data and configuration that the container mounts."""
    image = service.details["Config"]["Image"]
    return [f"container on port {port}", f"image {image}", *reversed(service.mounted_paths)]


def adopt(adoptions, port, is_optional):
    refuse_pod(port)
    if not (service := find_listener(port)):
        if is_optional or port in adoptions:
            return
        refuse(
            f"No systemd unit or Docker container is running on port {port}.",
            "Start the service, or deploy the module if it is not installed.",
        )
    service.require_stoppable()
    if adoptions.get(port) != [service.runtime, service.name]:
        describe = describe_container if service.container else describe_unit
        change("adoption", service.name, ", ".join(filter(None, describe(service, port))))
        adoptions[port] = [service.runtime, service.name]


def record(action, *ports):
    """`action` is `adopt` or `undo`. A port ends in `?` if a cluster may lack that port's service."""
    adoptions = read_adoptions()
    for word in ports:
        port = int(word.rstrip("?"))
        if action == "adopt":
            adopt(adoptions, port, word.endswith("?"))
        elif port in adoptions:
            change("adoption", adoptions.pop(port)[1], f"no longer adopted; port {port} is left as it is")
    if applying() and adoptions != read_adoptions():
        os.makedirs(os.path.dirname(ADOPTED_SERVICES), exist_ok=True)
        lines = (f"{port} {runtime} {name}\n" for port, (runtime, name) in adoptions.items())
        replace_file(ADOPTED_SERVICES, "".join(lines), mode=0o644)


def require_volumes_after_boot():
    """Refuses a reboot after which an adopted service would take an empty mount point for a new installation.

    We don't ask Docker where its containers have their data, because a Docker that hangs is a reason to reboot.
    """
    for point in list_boot_volumes() if read_adoptions() else []:
        # If the volume's device exists, the next boot will mount the volume, so it need not be mounted now.
        if not Path(show_unit(point, "What")["What"]).is_block_device():
            require_mounted(point)

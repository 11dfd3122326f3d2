"""Adds a container's image and settings to the software that transfer.sh pushes. An image may exist only on its hosts.

`identity` names the source's service. For a service without a container, there is nothing to add.
"""

import json
import os

from discovery import recall_service
from files import replace_file
from system import execute, try_change

PUSH_IMAGE = (
    'docker save "$1" | restic --no-cache backup --quiet --host "$2" --tag image --stdin --stdin-filename image.tar'
)


def list_configuration(service):
    """Returns the files that the container has mounted singly, and the directories that it sees in /etc."""
    return [outside for inside, outside in service.mounts if os.path.isfile(outside) or inside.startswith("/etc/")]


def describe(identity):
    container = recall_service(identity).container
    return "copied to the backup host" + (f", with the image and settings of {container}" if container else "")


def list_settings(identity):
    """Returns lines that change with the container's image, arguments, environment and configuration files."""
    if not (details := (service := recall_service(identity)).details):
        return []
    finds = (
        ["find", path, "-type", "f", "-exec", "sha256sum", "--", "{}", "+"] for path in list_configuration(service)
    )
    hashes = sorted(line for find in finds for line in execute(find)[1].splitlines())
    return [details["Image"], details["Args"], details["Config"]["Env"], details["HostConfig"]["Binds"], *hashes]


def try_push_image(identity, directory, host):
    """Pushes the image with restic, and saves the settings in `directory`. Returns False if that fails."""
    if not (service := recall_service(identity)).container:
        return True
    replace_file(f"{directory}/container.json", json.dumps([service.details], indent=2))
    archive = ["tar", "-cf", f"{directory}/configuration.tar", "-T", "/dev/null", *list_configuration(service)]
    push = ["bash", "-o", "pipefail", "-c", PUSH_IMAGE, "bash", service.details["Image"], host]
    return try_change(*archive) and try_change(*push)

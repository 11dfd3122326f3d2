"""Lists the services of the host, and finds a service by its name."""

import re
import time
from collections import defaultdict
from dataclasses import dataclass

from container import Container, has_containers, inspect_all, list_published_ports
from discovery import CONTAINER_CGROUP, UNIT_CGROUP, find_container, find_named, find_supervised, list_docker_clients
from script import fact, fact_if_set, fail, refuse, show_reply
from service import Unit, read_adoptions
from system import docker_runs, list_listeners, read_age, read_cgroup, show_units

# A service looks fine between two crashes. So after this many restarts, it must stay up this long to count as running.
LOOP_RESTARTS, LOOP_SECONDS = 3, 60
UNIT_PROPERTIES = (
    "Id ActiveState SubState NRestarts Restart UnitFileState TriggeredBy WantedBy ConditionResult"
    " ConditionTimestampMonotonic ExecMainStartTimestampMonotonic StateChangeTimestampMonotonic"
)


@dataclass
class Listed:
    """A line of the list. state.ts parses these fields."""

    name: str
    runtime: str
    # `running`, `restarting`, `paused`, `failed`, `stopped` if it should run, or `exited` if it need not run.
    state: str
    restarts: int = 0
    # How long the service has been stopped.
    seconds: int = 0
    is_temporary: bool = False
    ports: tuple = ()
    image: str = "-"
    # The container that a unit runs.
    container: str = ""

    def __str__(self):
        ports, is_temporary = ",".join(map(str, self.ports)) or "-", str(self.is_temporary).lower()
        start = f"{self.name} {self.runtime} {self.state} {self.restarts} {self.seconds}"
        return f"{start} {self.image} {ports} {is_temporary} {self.container}".strip()


def read_ports():
    """Returns the ports of each service, by the name of a unit, the ID of a container, or an adopted name."""
    ports = defaultdict(set)
    for port, _, pid in list_listeners():
        group = read_cgroup(pid)
        # The ports of docker.service are the published ports of its containers.
        if (owner := CONTAINER_CGROUP.search(group) or UNIT_CGROUP.fullmatch(group)) and owner[1] != "docker.service":
            ports[owner[1]].add(port)
    for port, (_, name) in read_adoptions().items():
        ports[name].add(port)
    return ports


def judge_container(service):
    state, restarts = service.details["State"], service.details["RestartCount"]
    status, seconds = state["Status"], 0
    if status == "running" and restarts >= LOOP_RESTARTS and read_age(state["StartedAt"]) < LOOP_SECONDS:
        status = "restarting"
    elif status not in ("running", "restarting", "paused"):
        is_done = service.restart_policy in ("", "no") or (service.restart_policy, state["ExitCode"]) == (
            "on-failure",
            0,
        )
        seconds = 0 if status == "created" else int(read_age(state["FinishedAt"]))
        status = "exited" if is_done else "stopped"
    return Listed(service.name, "docker", status, restarts, seconds, service.details["HostConfig"]["AutoRemove"])


def should_run(unit):
    """True for an enabled daemon that has been started, or that the boot should have started."""
    is_daemon = unit["UnitFileState"] == "enabled" and unit["Restart"] != "no" and not unit["TriggeredBy"]
    is_skipped = unit["ConditionTimestampMonotonic"] != "0" and unit["ConditionResult"] == "no"
    # A unit never starts if one of its dependencies fails at boot.
    is_due = "multi-user" in unit["WantedBy"] and not is_skipped
    return is_daemon and (is_due or unit["ExecMainStartTimestampMonotonic"] != "0")


def judge_unit(unit):
    state, restarts = unit["ActiveState"], int(unit["NRestarts"] or 0)
    seconds = int(time.monotonic() - int(unit["StateChangeTimestampMonotonic"]) / 1e6)
    if state == "inactive":
        state = "stopped" if should_run(unit) else "exited"
    elif state != "failed":
        is_looping = unit["SubState"].startswith("auto-restart") or (
            restarts >= LOOP_RESTARTS and seconds < LOOP_SECONDS
        )
        state = "restarting" if is_looping else "running"
    is_temporary = unit["UnitFileState"] == "transient" or bool(unit["TriggeredBy"])
    return Listed(unit["Id"], "systemd", state, restarts, seconds, is_temporary)


def list_units():
    """Returns all units by name, apart from Docker's unit and the units of our own runs."""
    units = show_units(["*.service"], *UNIT_PROPERTIES.split())
    if not units[0]["Id"]:
        fail("systemd did not list its units.", "See systemctl status on the host.")
    return {
        unit["Id"]: judge_unit(unit)
        for unit in units
        if unit["Id"] != "docker.service"
        and not (unit["Id"].startswith("keybuzz-") and unit["UnitFileState"] == "transient")
    }


def list_services():
    """Returns each container, newest first. Then come the units that listen, run a container, or are in trouble."""
    ports, units, clients, listed = read_ports(), list_units(), list_docker_clients(), []
    if (containers := inspect_all()) is None and has_containers():
        listed.append(Listed("docker.service", "systemd", "failed"))
    for details in containers or []:
        service = find_supervised(details, clients)
        ports[service.name].update(ports[details["Id"]], ports[service.container], list_published_ports(details))
        if service.runtime == "docker":
            listed.append(entry := judge_container(service))
        elif entry := units.get(service.name):
            entry.container = service.container
        else:
            continue
        entry.image = details["Config"]["Image"]
    listed += [
        one for one in units.values() if one.state not in ("running", "exited") or ports[one.name] or one.container
    ]
    for entry in listed:
        entry.ports = sorted(ports[entry.name])
    return listed


def find_listed(name):
    """Returns the service with a name from `list_services`, or None if the service no longer exists."""
    if not name.endswith(".service"):
        return find_container(name)
    return unit if (unit := Unit(name)).properties["LoadState"] == "loaded" else None


def require_named(name):
    """Returns the service with the name that a person has typed. Otherwise it refuses, and names all services."""
    if service := find_named(name):
        return service
    if has_containers() and not docker_runs():
        refuse(f"Docker is not running, so KeyBuzz can't find {name}.", "Start Docker, or reboot the host.")
    return refuse(
        f"There is no service {name}.", f"Choose from {', '.join(sorted(one.name for one in list_services()))}."
    )


def is_needless(name):
    """True for a unit with `docker run -d` whose container Docker itself starts again."""
    container = Unit(name).detached_container
    return bool(container) and Container(container).restart_policy in ("always", "unless-stopped")


def report():
    listed = list_services()
    for number, entry in enumerate(listed, 1):
        fact(f"service.{number}", entry)
    fact("services", len(listed))
    down = [one.name for one in listed if one.runtime == "systemd" and one.state not in ("running", "exited")]
    fact_if_set("detached", " ".join(filter(is_needless, down)))
    fact_if_set("adopted", ",".join(map(str, read_adoptions())))


def show_log(name, lines):
    service = require_named(name)
    if (log := service.read_full_log(lines)) is None:
        fail(f"Can't read the log of {service.name}.", "Read it on the host.")
    # The codes for colours are removed, because they could separate a password from its label.
    show_reply(re.sub(r"\x1b\[[0-9;]*m", "", log))

"""Finds the service behind a port, and hides whether that service is a systemd unit or a Docker container.

    service = find_service(6379, "redis-server.service")
    service.stop()
    path = service.host_path("/data")

An object keeps the service's configuration as it was when the script first asked for it.
"""

import os
import pwd
import re
import sys
from contextlib import suppress
from functools import cached_property

from files import FILE_BYTES_MAX, read_regular_file
from script import fail, refuse, wait_for
from system import (
    ask_docker,
    docker_runs,
    execute,
    find_listening_pid,
    list_processes,
    read_cgroup,
    read_parent,
    read_start_time,
    read_text,
    read_user_id,
    run,
    run_docker,
    show_unit,
    try_change,
)

# `adopt` writes this file. It has a line for each port, such as `6379 docker redis`.
ADOPTED_SERVICES = "/var/lib/keybuzz/services"
# The name must not start with `-` or contain `*`, because systemctl would take it for an option or a pattern.
UNIT_CGROUP = re.compile(r".*/([A-Za-z0-9_][A-Za-z0-9_:.@\\-]*\.service)")
CONTAINER_CGROUP = re.compile(r"/docker[-/]([0-9a-f]{64})")
# A service is killed if it has not stopped after this time. Docker's default of 10 s is too short for a database.
STOP_SECONDS = 300
# A process that has ended with one of these statuses was stopped or killed, so its log has no error to show.
HARMLESS_STATUSES = ("", "0", "9", "15", "137", "143")
# The ID of systemd's journal message "Main process exited".
PROCESS_EXIT_MESSAGE = "98e322203f7a4ed290d09fe03c09fe15"


class Service:
    """What units and containers have in common. `name` is the name that people use for the service."""

    def __init__(self, name):
        self.name = name

    def fail(self, action):
        """Ends the script because the service did not do something, such as "start"."""
        host = os.uname().nodename.partition(".")[0]
        fail(f"{self.name} did not {action}.", f"See logs {host} {self.name}.")

    @property
    def is_adopted(self):
        return [self.runtime, self.name] in read_adoptions().values()

    def start(self):
        if not self.try_start():
            self.fail("start")

    def stop(self, seconds=STOP_SECONDS):
        """Stops the service, and waits until it has no process. The service is killed after that many seconds."""
        self.require_stoppable()
        if not self.try_stop(seconds) or not wait_for(self.is_down, 60):
            self.fail("stop")

    def read_file(self, path):
        """Returns the text of a file as the service sees it. Raises OSError if the file can't be read."""
        if found := self.host_path(path):
            return read_regular_file(found)
        raise OSError(f"{path} is not on the host")


class Unit(Service):
    """A systemd unit whose program runs directly on the host."""

    runtime = "systemd"
    # The name of the service's container, and the paths on the host that the container may write to.
    container = None
    writable_paths = ()

    @property
    def boot_unit(self):
        """The unit that starts the service when the host boots."""
        return self.name

    @cached_property
    def properties(self):
        return show_unit(
            self.name, "LoadState", "ExecStart", "WorkingDirectory", "RequiresMountsFor", "RemainAfterExit"
        )

    @property
    def exists(self):
        return self.properties["LoadState"] != "not-found"

    @property
    def command_line(self):
        """The command with which the service starts, as one text. It may contain a password."""
        match = re.search(r"argv\[\]=(.*?) ; ", self.properties["ExecStart"])
        return match[1] if match else ""

    @property
    def abandoned_container(self):
        """The name of a container that the unit starts with `docker run -d`, after which the unit ends. Or None."""
        is_detached = re.search(r"docker( container)? run( .*)? (-[it]*d[it]*|--detach) ", self.command_line)
        name = re.search(r"--name[= ](\S+)", self.command_line)
        return name[1] if is_detached and name and self.properties["RemainAfterExit"] == "no" else None

    @property
    def working_directory(self):
        return self.properties["WorkingDirectory"].lstrip("!") or "/"

    @property
    def mounted_paths(self):
        """The paths on the host whose volumes the service is known to need."""
        return self.properties["RequiresMountsFor"].split()

    def host_path(self, path):
        """Returns where a path of the service is on the host, without links. Returns None if that is unknown."""
        # While such a unit is stopped, it has no container that could show its mounts.
        runs_container = re.match(r"\S*docker ", self.command_line)
        return None if runs_container else os.path.realpath(path)

    def find_pid(self):
        """Returns the PID of the service's main process, or 0 without such a process."""
        return int(show_unit(self.name, "MainPID")["MainPID"] or 0)

    def execute(self, command, stdin="", seconds=10):
        """Runs a client program where the service is installed, and returns what `system.execute` returns."""
        return execute(command, stdin, seconds)

    def execute_like(self, pid, command, stdin="", seconds=10):
        """Like `execute`, but only where this process of the service runs, and as its user.

        Use this if the command comes from the process's command line. Otherwise a process in a Kubernetes pod could
        make us run its command as root on the host.
        """
        with suppress(OSError, KeyError, TypeError):
            if os.path.samefile(f"/proc/{pid}/root", "/"):
                user = pwd.getpwuid(read_user_id(pid)).pw_name
                return execute(["runuser", "-u", user, "--", *command], stdin, seconds)
        return 1, "", "the process is not on this host"

    def require_stoppable(self):
        if re.match(r"(docker|containerd|sshd?|systemd-[^.@]+)([.@]|$)", self.name):
            refuse(f"The whole host depends on {self.name}, so KeyBuzz never stops it.", "Stop it on the host.")

    def try_start(self):
        # This clears systemd's limit for repeated starts, because the cause of earlier failures may be gone.
        run("systemctl", "reset-failed", self.name)
        return try_change("systemctl", "start", self.name)

    def try_stop(self, seconds):
        if not try_change("systemctl", "stop", "--no-block", self.name):
            return self.is_down()
        # Some units wait for ever, and a database may ignore SIGTERM. The process may end just before the signal.
        if not wait_for(self.is_down, seconds):
            run("systemctl", "kill", "--signal=KILL", self.name)
        return True

    def is_down(self):
        """True if the service has no process, and systemd is not about to start one."""
        state = show_unit(self.name, "ActiveState", "ControlGroup")
        processes = state["ControlGroup"] and read_text(f"/sys/fs/cgroup{state['ControlGroup']}/cgroup.procs")
        return state["ActiveState"] in ("inactive", "failed") and not processes

    def has_failed(self):
        """True if the service has ended by itself with an error."""
        # One call gets all properties, because a unit that keeps crashing changes its state all the time.
        state = show_unit(self.name, "SubState", "NRestarts", "Result", "ExecMainStatus")
        if (
            state["SubState"].startswith(("start", "running", "condition", "auto-restart"))
            and state["NRestarts"] != "0"
        ):
            # During the next attempt, only the journal knows how the last attempt ended.
            matches = [f"UNIT={self.name}", f"MESSAGE_ID={PROCESS_EXIT_MESSAGE}", "COMMAND=ExecStart", "_PID=1"]
            return read_journal(1, "--output-fields=EXIT_STATUS", *matches).strip() not in HARMLESS_STATUSES
        is_error = state["Result"] in ("exit-code", "core-dump", "protocol")
        return is_error and state["ExecMainStatus"] not in ("137", "143")

    def was_restarted(self):
        """True if the service's supervisor has started it again after a crash."""
        return show_unit(self.name, "NRestarts")["NRestarts"] not in ("", "0")

    def log(self, lines):
        """Returns the last lines that the service has written since the boot, without systemd's messages about it."""
        return read_journal(lines, f"_SYSTEMD_UNIT={self.name}")


def read_journal(lines, *arguments):
    return run("journalctl", "--no-pager", "--quiet", "--boot", f"--lines={lines}", "--output=cat", *arguments) or ""


class Container(Service):
    """A container that Docker supervises. The class Unit documents the methods and properties."""

    runtime = "docker"
    boot_unit = "docker.service"
    # We only learn of a container that runs or is adopted. If Docker doesn't show it, Docker may just be stopped.
    exists = True

    def __init__(self, name, details=None):
        super().__init__(name)
        self.container = name
        self.details = details or self.inspect()

    def inspect(self):
        """Returns what `docker inspect` shows now. The result is empty if Docker doesn't answer."""
        return ask_docker(f"/containers/{self.container}/json") or {}

    @property
    def command_line(self):
        return " ".join([self.details.get("Path", ""), *self.details.get("Args", [])])

    @property
    def working_directory(self):
        return self.details.get("Config", {}).get("WorkingDir") or "/"

    @property
    def mounts(self):
        """Pairs of a path in the container and its path on the host. A mount comes before the mounts above it."""
        return sorted(
            ((mount["Destination"], mount["Source"]) for mount in self.details.get("Mounts", [])), reverse=True
        )

    @property
    def mounted_paths(self):
        return [source for _, source in self.mounts if source]

    @property
    def writable_paths(self):
        return [mount["Source"] for mount in self.details.get("Mounts", []) if mount["Source"] and mount.get("RW")]

    def host_path(self, path):
        for inside, outside in self.mounts:
            if outside and f"{path}/".startswith(f"{inside}/"):
                found, mount = os.path.realpath(outside + path.removeprefix(inside)), os.path.realpath(outside)
                # With a link or `..`, the container could otherwise choose any file of the host.
                return found if os.path.commonpath([found, mount]) == mount else None
        return None

    def read_file(self, path):
        if self.host_path(path):
            return super().read_file(path)
        text = run_docker("exec", self.container, "head", "-c", str(FILE_BYTES_MAX), "--", path, seconds=5)
        if text is None:
            raise OSError(f"{self.container} can't read {path}")
        return text

    def find_pid(self):
        return self.inspect().get("State", {}).get("Pid", 0)

    def execute(self, command, stdin="", seconds=10):
        if not docker_runs():
            return 1, "", "Docker is stopped"
        return execute(["docker", "exec", "--interactive", self.container, *command], stdin, seconds)

    def execute_like(self, pid, command, stdin="", seconds=10):
        return self.execute(command, stdin, seconds)

    def build_twin_command(self, name, options, command):
        """Returns the command that runs a program in a temporary container, with this container's image and mounts.

        That also works while this container is stopped. A leftover container with the same name is removed.
        """
        run_docker("rm", "--force", "--volumes", name)
        shared = ["--rm", "--name", name, "--network", "host", "--no-healthcheck", "--volumes-from", self.container]
        program, *arguments = command
        return ["docker", "run", *shared, *options, "--entrypoint", program, self.details.get("Image", ""), *arguments]

    def require_stoppable(self):
        if self.details.get("HostConfig", {}).get("AutoRemove"):
            refuse(f"Stopping the container {self.name} would delete it.", "Recreate it without --rm, then try again.")

    def try_start(self):
        return docker_runs() and try_change("docker", "start", self.container)

    def try_stop(self, seconds):
        return docker_runs() and try_change("docker", "stop", "-t", str(seconds), self.container)

    def is_down(self):
        return self.inspect().get("State", {}).get("Status") in ("created", "exited", "dead")

    def has_failed(self):
        return self.inspect().get("State", {}).get("ExitCode", 0) not in (0, 137, 143)

    def was_restarted(self):
        return self.inspect().get("RestartCount", 0) > 0

    def log(self, lines):
        return run_docker("logs", "--tail", str(lines), self.container) or ""


class ContainerInUnit(Container):
    """A container that a systemd unit runs with `docker run`. The unit would undo a `docker stop`."""

    runtime = "systemd"

    def __init__(self, container, unit):
        super().__init__(container.container, container.details)
        self.name = self.boot_unit = unit.name
        self.require_stoppable, self.try_start, self.try_stop = unit.require_stoppable, unit.try_start, unit.try_stop
        self.is_down, self.has_failed, self.log = unit.is_down, unit.has_failed, unit.log
        self.was_restarted = unit.was_restarted


def find_container(container_id):
    """Returns the service for a running container, or None if Docker doesn't answer."""
    if not (details := ask_docker(f"/containers/{container_id}/json")):
        return None
    container = Container(details["Name"].removeprefix("/"), details)
    # No `docker run` owns a detached container, although a failing unit may try such a command every few seconds.
    client = r"start (-a|--attach) |run .*--name[= ]" if details["Config"]["AttachStdout"] else r"start (-a|--attach) "
    for pid in list_processes(rf"\S*docker ({client}){re.escape(container.name)} "):
        if read_user_id(pid) == 0 and (unit := UNIT_CGROUP.fullmatch(read_cgroup(pid))):
            return ContainerInUnit(container, Unit(unit[1]))
    return container


def find_listener(port):
    """Returns the service that listens on the TCP port. Returns None if no unit or container listens there."""
    if (pid := find_listening_pid(port)) is None:
        return None
    group = read_cgroup(pid)
    if container := CONTAINER_CGROUP.search(group):
        return find_container(container[1])
    if not (unit := UNIT_CGROUP.fullmatch(group)):
        return None
    if unit[1] != "docker.service":
        return Unit(unit[1])
    # The listener is docker-proxy, so a container has published the port.
    for listed in ask_docker("/containers/json") or []:
        if any(published.get("PublicPort") == port for published in listed["Ports"] or []):
            return find_container(listed["Id"])
    return None


def find_process(port):
    """Returns the PID of the program that serves a TCP port, also behind Docker's proxy, or None."""
    pid = find_listening_pid(port)
    if read_text(f"/proc/{pid}/comm") != "docker-proxy\n":
        return pid
    if not (service := find_listener(port)) or not (main := service.find_pid()):
        return None
    children = [child for child in list_processes("") if read_parent(child) == main]
    return int(max(children, key=read_start_time, default=main))


def print_process(port):
    """Prints the result of `find_process`. Exits with 1 if there is no process."""
    print(find_process(int(port)) or sys.exit(1))


def read_adoptions():
    """Returns the runtime and the name of each adopted service, by port."""
    lines = map(str.split, read_text(ADOPTED_SERVICES).splitlines())
    return {int(port): service for port, *service in filter(None, lines)}


def make_service(runtime, name):
    """Returns the service whose `runtime` and `name` were saved earlier."""
    return Container(name) if runtime == "docker" else Unit(name)


def find_service(port, own_unit):
    """Returns the service that listens on the port, or else the port's adopted service, or else `own_unit`."""
    return find_listener(port) or make_service(*read_adoptions().get(port, ("systemd", own_unit)))

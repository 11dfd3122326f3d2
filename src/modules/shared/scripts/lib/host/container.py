"""The services whose programs run in a Docker container. The class Unit documents their methods and properties."""

import os

from files import FILE_BYTES_MAX, replace_file
from script import refuse, wait_for
from service import STOP_SECONDS, Service, Unit
from system import ask_docker, docker_runs, execute, list_names, read_age, read_text, run_docker, try_change


def inspect(container):
    """Returns what `docker inspect` shows now. The result is empty if Docker doesn't answer."""
    return ask_docker(f"/containers/{container}/json") or {}


def list_ids():
    listed = ask_docker("/containers/json?all=1")
    return listed and [one["Id"] for one in listed]


def inspect_all():
    """Returns the details of every container, newest first. Returns None unless Docker answers for all of them."""
    if (ids := list_ids()) is None:
        return None
    found = []
    for container in ids:
        if details := inspect(container):
            found.append(details)
        # The container may also have been removed meanwhile.
        elif (left := list_ids()) is None or container in left:
            return None
    return found


def has_containers():
    """True if the host has any container, even while Docker is stopped."""
    return bool(list_names("/var/lib/docker/containers"))


def list_published_ports(details):
    bindings = (details["HostConfig"]["PortBindings"] or {}).values()
    return [int(one["HostPort"]) for some in bindings for one in some or [] if one["HostPort"].isdecimal()]


def try_docker(*arguments):
    return docker_runs() and try_change("docker", *arguments)


class InContainer(Service):
    """Where a container's programs and files are. The subclasses add who starts and stops the container."""

    # Only a restart mounts a configuration file again that the host has replaced.
    reload_action = "restart"

    def __init__(self, name, container=None, details=None):
        super().__init__(name)
        self.container = container or name
        self.details = details or inspect(self.container)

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

    def read_state(self):
        return inspect(self.container).get("State", {})

    def find_pid(self):
        return self.read_state().get("Pid", 0)

    def build_command(self, command, user=""):
        # Any request would start a stopped Docker through its socket unit.
        return (
            ["docker", "exec", "--interactive", "--user", user, self.container, *command]
            if docker_runs()
            else ["false"]
        )

    def execute_like(self, pid, command, stdin="", seconds=10):
        return self.execute(command, stdin, seconds)

    def execute_aside(self, command):
        options = ["--rm", "--network", "none", "--volumes-from", f"{self.container}:ro", "--entrypoint", command[0]]
        return execute(["docker", "run", *options, self.details.get("Image", ""), *command[1:]], seconds=60)

    def build_twin_command(self, name, options, command):
        """Returns the command that runs a program in a temporary container, with this container's image and mounts.

        That also works while this container is stopped. A leftover container with the same name is removed.
        """
        run_docker("rm", "--force", "--volumes", name)
        shared = ["--rm", "--name", name, "--network", "host", "--no-healthcheck", "--volumes-from", self.container]
        program, *arguments = command
        return ["docker", "run", *shared, *options, "--entrypoint", program, self.details.get("Image", ""), *arguments]

    def try_kill(self):
        return try_docker("kill", self.container)

    def try_reload(self):
        return self.try_restart(is_patient=False)


class ContainerInUnit(InContainer, Unit):
    """A container that a systemd unit runs with `docker run`. The unit would undo a `docker stop`."""


class Container(InContainer):
    """A container that Docker supervises."""

    runtime = "docker"
    boot_unit = "docker.service"
    # A container always counts as existing and enabled. If Docker doesn't show it, Docker itself may be stopped.
    exists = is_enabled = True
    is_detached = False

    @property
    def restart_policy(self):
        return self.details.get("HostConfig", {}).get("RestartPolicy", {}).get("Name")

    def require_stoppable(self):
        if self.details.get("HostConfig", {}).get("AutoRemove"):
            refuse(f"Stopping the container {self.name} would delete it.", "Recreate it without --rm, then try again.")

    def choose_timeout(self, seconds, is_patient):
        """Returns the option of `docker stop` for the arguments of `stop`."""
        # The HAProxy image stops with SIGUSR1, which makes HAProxy wait until all sessions have ended. Connection pools
        # never close their sessions, so we wait only 1 s.
        if self.details.get("Config", {}).get("StopSignal", "").endswith("USR1"):
            seconds = 1
        elif seconds is None and is_patient:
            seconds = STOP_SECONDS
        return [] if seconds is None else ["-t", str(seconds)]

    def try_start(self):
        return try_docker("start", self.container)

    def try_restart(self, is_patient=True):
        return try_docker("restart", *self.choose_timeout(None, is_patient), self.container)

    def try_stop(self, seconds, is_patient):
        is_told = try_docker("stop", *self.choose_timeout(seconds, is_patient), self.container)
        return is_told and wait_for(self.is_down, 60)

    def try_disable(self):
        return try_docker("update", "--restart", "no", self.container)

    def forbid_restart(self):
        """Docker never restarts a container that it was told to stop or kill."""

    def hold(self, marker):
        # At a boot, Docker also starts a stopped container that has this policy.
        if self.restart_policy == "always":
            replace_file(marker, "always")
            if not try_docker("update", "--restart", "unless-stopped", self.container):
                self.fail("get its new restart policy")

    def release(self, marker):
        if read_text(marker) and not try_docker("update", "--restart", "always", self.container):
            self.fail("get its old restart policy")

    def read_uptime(self):
        state = self.read_state()
        return read_age(state["StartedAt"]) if state.get("Status") == "running" else None

    def is_down(self):
        return self.read_state().get("Status") in ("created", "exited", "dead")

    def has_failed(self):
        return self.read_state().get("ExitCode", 0) not in (0, 137, 143)

    def was_restarted(self):
        return inspect(self.container).get("RestartCount", 0) > 0

    def log(self, lines):
        return self.read_full_log(lines) or ""

    def read_full_log(self, lines):
        return run_docker("logs", "--tail", str(lines), self.container)

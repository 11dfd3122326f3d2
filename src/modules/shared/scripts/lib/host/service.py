"""A service is a systemd unit or a Docker container, and all services have the same methods.

    service = find_service(6379, "redis-server.service")
    service.stop()
    path = service.host_path("/data")

discovery.py finds services, and container.py has the classes for containers. An object keeps the service's
configuration as it was when the script first asked for it.
"""

import os
import pwd
import re
import time
from contextlib import suppress
from functools import cached_property

from files import flush, read_regular_file, remove_file, replace_file
from script import fail, refuse, wait_for
from system import execute, read_text, read_user_id, run, show_unit, try_change
from volumes import find_volumes, list_boot_volumes, require_volumes

# `adopt` writes this file. It has a line for each port, such as `6379 docker redis`.
ADOPTED_SERVICES = "/var/lib/keybuzz/services"
# A database gets this long to save its data when it stops. Docker's default of 10 s is too short for that.
STOP_SECONDS = 300
# A process that has ended with one of these statuses was stopped or killed, so its log has no error to show.
HARMLESS_STATUSES = ("", "0", "9", "15", "137", "143")
# The ID of systemd's journal message "Main process exited".
PROCESS_EXIT_MESSAGE = "98e322203f7a4ed290d09fe03c09fe15"
# The drop-in of a drill, in the folder `<unit>.d`. systemd applies drop-ins by name, so this one overrides the others.
RUNTIME_UNITS, DRILL_DROP_IN = "/run/systemd/system", "zz-keybuzz-drill.conf"


def read_adoptions():
    """Returns the runtime and the name of each adopted service, by port."""
    lines = map(str.split, read_text(ADOPTED_SERVICES).splitlines())
    return {int(port): service for port, *service in filter(None, lines)}


class Service:
    """What units and containers have in common. `name` is the name that people use for the service."""

    # The name of the service's container, and the paths on the host that the container may write to.
    container = None
    writable_paths = ()

    def __init__(self, name):
        self.name = name
        # What `docker inspect` shows of the service's container.
        self.details = {}

    @property
    def identity(self):
        """A text such as `docker|redis|redis`, by which `recall_service` finds this service even if it is stopped."""
        return f"{self.runtime}|{self.name}|{self.container or ''}"

    @property
    def is_adopted(self):
        return [self.runtime, self.name] in read_adoptions().values()

    @property
    def data_paths(self):
        """The paths on the host where the service may keep data.

        These paths are unknown for an adopted unit, and for an adopted container that Docker can't inspect. In those
        cases, the result is every local volume that is mounted at boot.
        """
        return list_boot_volumes() if self.is_adopted and not self.details else self.mounted_paths

    def fail(self, action):
        """Ends the script because the service did not do something, such as "start"."""
        host = os.uname().nodename.partition(".")[0]
        fail(f"{self.name} did not {action}.", f"See logs {host} {self.name}.")

    def require_startable(self):
        """Refuses a service that would start without its data."""
        require_volumes(find_volumes(*self.data_paths))

    def require_restartable(self):
        """Refuses a service that must not be stopped, or that could not be started again."""
        self.require_stoppable()
        self.require_startable()

    def is_up(self):
        return self.read_uptime() is not None

    def start(self):
        if not self.try_start():
            self.fail("start")

    def stop(self, seconds=None, is_patient=True):
        """Stops the service, and waits until it has ended. The service is killed after that many seconds.

        Without `seconds`, a unit has its own timeout. A container then gets STOP_SECONDS if `is_patient` is true, and
        its own timeout otherwise.
        """
        self.require_stoppable()
        if not self.try_stop(seconds, is_patient):
            self.fail("stop")

    def execute(self, command, stdin="", seconds=10):
        """Runs a client program where the service is installed, and returns what `system.execute` returns."""
        return execute(self.build_command(command), stdin, seconds)

    def read_file(self, path):
        """Returns the text of a file as the service sees it. Raises OSError if the file can't be read."""
        if found := self.host_path(path):
            return read_regular_file(found)
        raise OSError(f"{path} is not on the host")


class Unit(Service):
    """A systemd unit whose program runs directly on the host."""

    runtime = "systemd"
    # What `try_reload` does to the service, in the words of a plan.
    reload_action = "reload"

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
    def is_enabled(self):
        return run("systemctl", "is-enabled", "--", self.name) is not None

    @property
    def is_detached(self):
        """True if the unit starts a container with `docker run -d`. That command returns at once."""
        return bool(re.search(r"docker( container)? run( .*)? (-[it]*d[it]*|--detach) ", self.properties["ExecStart"]))

    @property
    def detached_container(self):
        """The name of the container that the unit starts with `docker run -d`, or None."""
        name = re.search(r"--name[= ](\S+)", self.properties["ExecStart"])
        return name[1] if name and self.is_detached else None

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
        return None if runs_container or not path else os.path.realpath(path)

    def find_pid(self):
        """Returns the PID of the service's main process, or 0 without such a process."""
        return int(show_unit(self.name, "MainPID")["MainPID"] or 0)

    def build_command(self, command, user=""):
        """Returns the command that runs a program where the service is installed. `user` is a name or `UID:GID`."""
        name = pwd.getpwuid(int(user.partition(":")[0])).pw_name if ":" in user else user
        return command if name in ("", "root") else ["runuser", "-u", name, "--", *command]

    def execute_like(self, pid, command, stdin="", seconds=10):
        """Like `execute`, but only where this process of the service runs, and as its user.

        Use this if the command comes from the process's command line. Otherwise a process in a Kubernetes pod could
        make us run its command as root on the host.
        """
        with suppress(OSError, KeyError, ValueError):
            if os.path.samefile(f"/proc/{pid}/root", "/"):
                return execute(self.build_command(command, f"{read_user_id(pid)}:"), stdin, seconds)
        return 1, "", "the process is not on this host"

    def execute_aside(self, command):
        """Like `execute`, but it also works while the service is stopped. The program must not need the network."""
        return self.execute(command)

    def require_stoppable(self):
        if re.match(r"(docker|containerd|sshd?|systemd-[^.@]+)([.@]|$)", self.name):
            refuse(f"The whole host depends on {self.name}, so KeyBuzz never stops it.", "Stop it on the host.")

    def try_start(self, action="start"):
        # This clears systemd's limit for repeated starts, because the cause of earlier failures may be gone.
        run("systemctl", "reset-failed", self.name)
        return try_change("systemctl", action, self.name)

    def try_restart(self, is_patient=True):
        return self.try_start("restart")

    def try_reload(self):
        """Makes the service load its configuration again. A unit can do that without ending its sessions."""
        return self.try_start("reload-or-restart")

    def try_stop(self, seconds, is_patient):
        if seconds is None:
            # Such a unit leaves processes behind on purpose, as K3s does with its containers.
            keeps_processes = show_unit(self.name, "KillMode")["KillMode"] == "process"
            return try_change("systemctl", "stop", self.name) and (keeps_processes or wait_for(self.is_down, 60))
        # Some units wait for ever, and a database may ignore SIGTERM. The process may end just before the signal.
        if try_change("systemctl", "stop", "--no-block", self.name) and not wait_for(self.is_down, seconds):
            run("systemctl", "kill", "--signal=KILL", self.name)
        return wait_for(self.is_down, 60)

    def try_kill(self):
        return try_change("systemctl", "kill", "--signal=KILL", "--kill-whom=all", self.name)

    def try_disable(self):
        """Keeps the service from starting at the next boot."""
        return try_change("systemctl", "--quiet", "disable", self.name)

    def set_drop_in(self, directory, name, text=None):
        """Writes a drop-in of the unit, or removes that drop-in if there is no text."""
        folder = f"{directory}/{self.name}.d"
        os.makedirs(folder, exist_ok=True)
        if text:
            replace_file(f"{folder}/{name}", f"# Written by keybuzz.\n{text}\n", mode=0o644)
        else:
            remove_file(f"{folder}/{name}")
            # The folder may have other drop-ins.
            with suppress(OSError):
                os.rmdir(folder)
        if not try_change("systemctl", "daemon-reload"):
            self.fail("get its new settings")

    def forbid_restart(self):
        """Keeps the supervisor from restarting the service after it is killed, until `allow_restart` or a reboot."""
        self.set_drop_in(RUNTIME_UNITS, DRILL_DROP_IN, "[Service]\nRestart=no")
        if show_unit(self.name, "Restart")["Restart"] != "no":
            fail(
                f"systemd would restart {self.name} at once, so there would be no failover. It was not killed.",
                f"See systemctl cat {self.name} on the host: another drop-in overrides ours.",
            )

    def allow_restart(self):
        self.set_drop_in(RUNTIME_UNITS, DRILL_DROP_IN)

    def hold(self, marker):
        """Keeps a stopped service from starting, even at a boot, until `release`. The file `marker` must exist."""
        self.set_drop_in("/etc/systemd/system", "keybuzz-restore.conf", f"[Unit]\nConditionPathExists=!{marker}")
        flush("/etc")

    def release(self, marker):
        self.set_drop_in("/etc/systemd/system", "keybuzz-restore.conf")
        flush("/etc")

    def read_uptime(self):
        """Returns for how many seconds the service has been running, or None if it is not running."""
        state = show_unit(self.name, "ActiveState", "ActiveEnterTimestampMonotonic")
        is_active = state["ActiveState"] in ("active", "reloading")
        return time.monotonic() - int(state["ActiveEnterTimestampMonotonic"] or 0) / 1e6 if is_active else None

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

    def read_full_log(self, lines):
        """Like `log`, but with times, earlier boots and systemd's messages. Returns None if it can't be read."""
        return run("journalctl", "--no-pager", "--quiet", f"--lines={lines}", "--unit", self.name, seconds=60)


def read_journal(lines, *arguments):
    return run("journalctl", "--no-pager", "--quiet", "--boot", f"--lines={lines}", "--output=cat", *arguments) or ""

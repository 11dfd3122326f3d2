"""This host's Galera node. The two subclasses of Node hold what differs between a systemd unit and a container.

node = find_node()
node.halt()
node.start_cluster(read_position(node.directory))
"""

import os
import re
from functools import cached_property

from client import PORT, Client
from diagnosis import hide_secrets
from discovery import find_service
from files import read_untrusted, remove_file, replace_file
from galera import (
    NO_UUID,
    POSITION_FILE,
    STATUS_SQL,
    find_bootstrap_setting,
    find_first_error,
    is_in_sync,
    read_position,
    read_state,
)
from script import INPUTS, fail, refuse, wait_for
from system import execute, is_ours, list_names, listens, read_arguments, read_text, run, try_change
from volumes import contains, list_service_volumes

UNIT = "mariadb.service"
# The data directory and the configuration of a node that KeyBuzz has deployed.
DATA = "/opt/keybuzz/mariadb/data"
CONFIG = "/etc/mysql/mariadb.conf.d/90-keybuzz.cnf"
PRINT_DEFAULTS = ("my_print_defaults", "mysqld", "server", "mariadb", "mariadbd", "galera")
# Repairs and restores keep old data in directories with such names.
KEPT_DATA = r"\.(damaged|before-restore)-"
# A node without quorum is killed if it has not shut down after this time.
SHUTDOWN_SECONDS = 60


def is_deployed():
    return is_ours(CONFIG)


class Node(Client):
    """What all nodes have in common. UnitNode documents what a subclass adds."""

    is_inspected = True

    @property
    def exists(self):
        """False on a host that has no node yet."""
        return self.service.is_adopted or is_deployed()

    @cached_property
    def defaults(self):
        """The options in MariaDB's files, a line such as `--datadir=/var/lib/mysql` for each. They may hold secrets."""
        return self.service.execute(PRINT_DEFAULTS)[1]

    @cached_property
    def settings(self):
        """All text that may affect MariaDB's next start, with the arguments last. The text may hold secrets."""
        lines = (line.strip() for text in self.list_settings() for line in text.split("\n"))
        return "\n".join(line for line in lines if line and not line.startswith(("#", ";")))

    @property
    def bootstrap_setting(self):
        """See `find_bootstrap_setting`. The value is None if Docker doesn't show the container."""
        return find_bootstrap_setting(self.settings) if self.is_inspected else None

    @property
    def has_state(self):
        return os.path.isfile(f"{self.directory}/grastate.dat")

    @property
    def owner(self):
        """The UID and the GID of MariaDB."""
        found = os.lstat(f"{self.directory}/grastate.dat") if self.has_state else os.stat(self.directory)
        return found.st_uid, found.st_gid

    def read_unit(self):
        return run("systemctl", "cat", "--", self.service.name) or ""

    def list_volumes(self):
        """Returns the mount points that the node needs. Until we see an adopted node's data, every volume counts."""
        is_located = self.has_state or not self.service.is_adopted
        directories = [self.directory] if is_located else [self.directory, None]
        return [point for directory in directories for point in list_service_volumes(self.service, directory)]

    def require_rejoin(self):
        """Refuses a node that would start a cluster of its own."""
        if self.bootstrap_setting != "none":
            refuse(
                f"{self.service.name} starts with {self.bootstrap_setting or 'unknown settings'}, "
                "so a restart could split the Galera cluster.",
                'Remove that setting first: see "Adopted" in the README of mariadb.',
            )

    def read_status(self):
        """Returns Galera's status variables by name. The result is empty if the node doesn't respond."""
        if not listens(PORT):
            return {}
        return self.ask_root(STATUS_SQL).pairs or self.ask(INPUTS["address"], STATUS_SQL).pairs

    def is_in_sync(self):
        return is_in_sync(self.read_status())

    def read_last_write(self):
        """Like `read_position`, but also for a node that is running or starting."""
        position = read_position(self.directory)
        if listens(PORT):
            status = self.read_status()
            position = f"{status.get('wsrep_local_state_uuid')}:{status.get('wsrep_last_committed')}"
        elif position == "unknown":
            position = self.read_start_position()
        return position if re.fullmatch(r"none|[0-9a-f-]{36}:[0-9]{1,15}", position) else "unknown"

    def recover_position(self, fix):
        """Finds the last write of a crashed node, and saves it for `read_position`. InnoDB recovers the data."""
        options = ["--wsrep_recover", "--skip-networking", "--disable-log-error"]
        status, output, errors = self.run_server([*self.list_recovery_options(), *options])
        if status != 0:
            error = hide_secrets(find_first_error(output + errors))
            fail(f"wsrep_recover can't read the data on {INPUTS['host']}: {error}", fix)
        if not (found := re.findall(r"WSREP:\s*Recovered\s*position:\s*([0-9a-f-]+:-?[0-9]+)", output + errors)):
            fail(f"wsrep_recover found no position on {INPUTS['host']}.", fix)
        replace_file(POSITION_FILE, "none" if found[-1].startswith(NO_UUID) else found[-1])

    def halt(self):
        """Stops the node. A node that is still waiting for its cluster ignores SIGTERM, and has nothing to save."""
        self.service.stop(SHUTDOWN_SECONDS if listens(PORT) else 0)

    def write_file(self, name, *lines):
        replace_file(f"{self.directory}/{name}", "".join(f"{line}\n" for line in lines), self.owner, 0o660)

    def write_state(self, position=f"{NO_UUID}:-1", may_bootstrap=False):
        """Writes grastate.dat. With the default position, the node needs a full copy (SST) to join."""
        uuid, _, seqno = position.partition(":")
        lines = [f"uuid:    {uuid}", f"seqno:   {seqno}", f"safe_to_bootstrap: {int(may_bootstrap)}"]
        self.write_file("grastate.dat", "# GALERA saved state", "version: 2.1", *lines)

    def prepare_start(self, position, may_bootstrap=False):
        """Saves the position of the stopped node, because few images recover the position by themselves."""
        if position.startswith(f"{read_state(self.directory)['uuid']}:"):
            self.write_state(position, may_bootstrap)
        elif position != "unknown":
            # Galera has cleared the ID because it distrusts the data, or the node has no data.
            self.write_state(may_bootstrap=may_bootstrap)
        # With its last view, the node could revive the old cluster beside the new cluster.
        remove_file(f"{self.directory}/gvwstate.dat")

    def wait_for_sync(self, seconds):
        """Returns False if the node doesn't get in sync within that time, or ends before."""
        remove_file(POSITION_FILE)
        wait_for(lambda: self.is_in_sync() or self.has_ended(), seconds, interval=0.5)
        return self.is_in_sync()

    def start_cluster(self, position):
        """Starts a new cluster on this stopped node."""
        self.prepare_start(position, may_bootstrap=True)
        if not self.try_bootstrap() or not self.wait_for_sync(600):
            self.service.fail("start the cluster")


class UnitNode(Node):
    """A node that runs directly on the host."""

    @cached_property
    def directory(self):
        """The data directory on the host."""
        return (re.findall(r"(?m)^--datadir=(.+)", self.defaults) or ["/var/lib/mysql"])[-1].rstrip("/")

    @property
    def is_repairable(self):
        """True if we know how to bootstrap this node, and `directory` is certain to be its data directory."""
        return self.service.name == UNIT and (self.directory == DATA or self.has_state)

    def use_reported_directory(self, datadir):
        """Takes the data directory from a running server, whose unit may name other configuration files."""
        self.directory = datadir.rstrip("/") if datadir.startswith("/") else self.directory

    def list_settings(self):
        # We ignore the arguments of the running process. galera_new_cluster adds --wsrep-new-cluster for one start
        # only, so the next start will not have that argument.
        unit = self.read_unit()
        files = map(read_text, re.findall(r"(?m)^EnvironmentFile=-?(\S+)", unit))
        return [run("systemctl", "show-environment") or "", *files, self.defaults, unit]

    def read_start_position(self):
        """Returns the position of a starting node. The package's unit recovers the position before each start."""
        found = re.search(r"--wsrep_start_position=([^,\s]+)", " ".join(read_arguments(self.service.find_pid())))
        return found[1] if found else "unknown"

    def has_ended(self):
        """True if the node's last start has failed, or the node is stopped."""
        return self.service.is_down()

    def list_recovery_options(self):
        return [f"--datadir={self.directory}"]

    def run_server(self, options, stdin="", directory=None):
        """Runs the node's `mariadbd` until it ends. The server can also use `directory`."""
        return execute(["mariadbd", "--user=mysql", *options], stdin)

    def read_version(self):
        """Returns the output of `mariadbd --version`."""
        return run("mariadbd", "--version") or ""

    def try_bootstrap(self):
        run("systemctl", "reset-failed", self.service.name)
        return try_change("galera_new_cluster")


class ContainerNode(Node):
    """A node in a container, which KeyBuzz never recreates."""

    SERVER = ("sh", "-c", 'exec "$(command -v mariadbd || echo mysqld)" "$@"', "sh")
    TWIN = "keybuzz-mariadb-recovery"

    @property
    def is_inspected(self):
        return bool(self.service.details)

    def list_mounted(self, ending):
        """Returns the paths with this ending, up to two levels below a mount. Old data is left out."""
        paths = []
        for mount in map(os.path.realpath, reversed(self.service.mounted_paths)):
            children = [f"{mount}/{name}" for name in list_names(mount) if not re.search(KEPT_DATA, name)]
            folders = [child for child in children if not os.path.islink(child)]
            paths += [*children, *(f"{folder}/{name}" for folder in folders for name in list_names(folder))]
        return [path for path in paths if path.endswith(ending)]

    @cached_property
    def directory(self):
        # We can't ask a stopped container for its datadir, so we search the container's mounts for grastate.dat.
        return next(map(os.path.dirname, self.list_mounted("/grastate.dat")), "/var/lib/docker")

    @property
    def is_repairable(self):
        return self.service.runtime == "docker" and self.has_state

    def use_reported_directory(self, datadir):
        """The server's path only exists in its container."""

    def read_config(self, path):
        """Returns the text of a file in a mount. A link only counts if it leads to a file in one of the mounts."""
        is_absolute_link = os.path.islink(path) and os.readlink(path).startswith("/")
        target = self.service.host_path(os.readlink(path)) if is_absolute_link else os.path.realpath(path)
        mounts = map(os.path.realpath, self.service.mounted_paths)
        return read_untrusted(target) if target and any(contains(mount, target) for mount in mounts) else ""

    def list_settings(self):
        config = self.service.details.get("Config", {})
        single = [outside for inside, outside in self.service.mounts if inside.endswith(".cnf")]
        files = map(self.read_config, [*self.list_mounted(".cnf"), *map(os.path.realpath, single)])
        # A unit may create the container again, with other arguments than it has now.
        unit = self.read_unit() if self.service.runtime == "systemd" else ""
        # An entrypoint may add arguments, so those of the running process come last.
        arguments = [self.service.command_line, *read_arguments(self.service.find_pid())]
        return [*files, self.defaults, unit, *(config.get("Env") or []), *arguments]

    def read_start_position(self):
        return "unknown"

    def has_ended(self):
        return self.service.is_down() or self.service.was_restarted()

    def list_recovery_options(self):
        mounts = [(inside, os.path.realpath(outside)) for inside, outside in self.service.mounts if outside]
        inside, outside = next(mount for mount in mounts if contains(mount[1], self.directory))
        datadir = inside + self.directory.removeprefix(outside)
        return [f"--datadir={datadir}", "--wsrep-on", "--wsrep-cluster-address=gcomm://"]

    def run_server(self, options, stdin="", directory=None):
        # Only those arguments of the container count that concern its data files.
        arguments = self.service.details.get("Args", [])
        kept = filter(re.compile(r"--(defaults|innodb|log.bin|binlog|wsrep.provider=)").match, arguments)
        mount = ["--volume", f"{directory}:{directory}"] if directory else []
        docker_options = ["--interactive", "--user", "{}:{}".format(*self.owner), *mount]
        command = self.service.build_twin_command(self.TWIN, docker_options, [*self.SERVER, *kept, *options])
        return execute(command, stdin)

    def read_version(self):
        return run(*self.service.build_twin_command(self.TWIN, [], [*self.SERVER, "--version"]), seconds=120) or ""

    def try_bootstrap(self):
        if self.bootstrap_setting == "none":
            # A container's arguments are fixed. But Galera restores a saved view as soon as all of the view's nodes are
            # there (pc.recovery), so we save a view that has only this node.
            own = read_text("/proc/sys/kernel/random/uuid").strip()
            view = ["#vwbeg", f"view_id: 3 {own} 1", "bootstrap: 0", f"member: {own} 0", "#vwend"]
            self.write_file("gvwstate.dat", f"my_uuid: {own}", *view)
        return self.service.try_start()


def make_node(service):
    return ContainerNode(service) if service.container else UnitNode(service)


def find_node():
    return make_node(find_service(PORT, UNIT))

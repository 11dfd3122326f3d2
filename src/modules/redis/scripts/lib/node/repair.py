"""This host's share of the repairs in start.ts and rebuild.ts. The worker has chosen the primary."""

import os

from files import format_now
from roles import read_info, require_primary, start_with_role, wait_for_copy
from script import applying, change, check, fact, fail, refuse
from service import STOP_SECONDS
from settings import (
    find_config_on_host,
    find_data_directory,
    find_redis,
    find_sentinel,
    list_data_files,
    read_sentinel_file,
    read_settings,
    save_primary,
    save_role,
)
from system import run
from volumes import list_service_volumes, require_space, require_volumes

BY_HAND = "Move the data files out of the data directory on the host, then restart Redis."


class Node:
    """This host's Redis, and where its data is. `directory` is None if that is unknown."""

    def __init__(self):
        self.service = find_redis()
        self.settings = read_settings(self.service)
        self.directory = find_data_directory(self.service, self.settings)

    def list_files(self):
        """Only the usual names count. Redis can rewrite its settings, and could make root move any file otherwise."""
        return list_data_files(self.directory) if self.directory else []

    def require_volumes(self):
        require_volumes(list_service_volumes(self.service, self.directory))

    def keep_files(self, prefix, *command):
        """Moves or links the data files into `<prefix>-<date>`, with a command that ends in `--target-directory`.

        The new directory is inside the data directory, which may be a mount point.
        """
        kept = f"{self.directory}/{prefix}-{format_now()}"
        if files := self.list_files():
            try:
                os.mkdir(kept)
                # A hacked Redis could replace the new directory by a link, and make root write somewhere else.
                # So we open the directory first, and give the command the path of that file descriptor.
                opened = f"/proc/{os.getpid()}/fd/{os.open(kept, os.O_DIRECTORY | os.O_NOFOLLOW)}"
            except OSError as error:
                fail(f"Could not create {kept}: {error.strerror}.", "Check its disk, then resume the run.")
            if run(*command, opened, "--", *files) is None:
                fail(f"Could not keep the files of Redis in {kept}.", "Check its disk, then resume the run.")
        if found := self.list_kept(prefix):
            fact("kept-data", ", ".join(found))

    def list_kept(self, prefix):
        """Returns all directories of keep_files. A repair that was cut off has left some data in an earlier one."""
        return sorted(entry.path for entry in os.scandir(self.directory) if entry.name.startswith(f"{prefix}-"))


class Start:
    """The steps that start a cluster without a confirmed primary, each of which runs on all reachable nodes."""

    def __init__(self, host, own, primary_host, primary, replicas, epoch, *members):
        self.host, self.own, self.members = host, own, members
        self.primary_host, self.primary, self.epoch = primary_host, primary, int(epoch)
        self.is_replica = host in replicas.split()

    def stop_sentinels(self):
        if not (sentinel := find_sentinel()).exists:
            return
        sentinel.require_stoppable()
        change("service", sentinel.name, "stopped")
        if not applying():
            return
        sentinel.stop(STOP_SECONDS)
        primary, epoch = read_sentinel_file(sentinel, self.members)
        if (epoch or 0) >= self.epoch and primary != self.primary:
            refuse(f"The Sentinels have promoted {primary} since the plan.", "Resume the run to get a new plan.")

    def edit_config(self, service, edit, *arguments):
        """Names the primary in a service's file. One bad file or disk must not hold up the whole cluster."""
        if not (path := find_config_on_host(service)):
            return
        change("file", path, f"with {self.primary_host} as the primary")
        try:
            if applying():
                edit(path, *arguments)
        except OSError as error:
            check("saved", "warn", "no", f"Could not name the primary in {path} on {self.host}: {error}")

    def stop_nodes(self):
        redis = find_redis()
        # A primary that responds keeps running, because its data may be only in its memory.
        if redis.exists and not (self.own == self.primary and read_info(self.own)):
            redis.require_stoppable()
            change("service", redis.name, "stopped")
            if applying():
                redis.stop(STOP_SECONDS)
        self.edit_config(redis, save_role, self.own, self.primary)
        self.edit_config(find_sentinel(), save_primary, self.primary, *self.members)

    def start_primary(self):
        if self.own != self.primary:
            return
        node = Node()
        node.require_volumes()
        change("service", node.service.name, "started as the primary")
        if applying() and not start_with_role(node.service, self.own, self.own):
            node.service.fail("start as the primary")

    def start_replicas(self):
        if not self.is_replica:
            return
        node = Node()
        node.require_volumes()
        if node.list_files():
            change("directory", node.directory, "its files are kept in before-repair-<date> there")
        change("service", node.service.name, f"started as a replica of {self.primary_host}")
        if not applying():
            return
        require_primary(self.primary, *self.members)
        if node.list_files():
            # Hard links cost no time. Redis writes its copy from the primary to new files.
            node.keep_files("before-repair", "cp", "--archive", "--link", "--target-directory")
        # A failure would pause the run, and keep the next replica and the Sentinels from starting.
        if not start_with_role(node.service, self.own, self.primary):
            check("started", "fail", "no", f"Redis on {self.host} did not start as a replica")

    def start_sentinels(self):
        if not (sentinel := find_sentinel()).exists:
            return
        change("service", sentinel.name, "start")
        if not applying():
            return
        # A Sentinel that names another primary would undo the repair.
        if read_sentinel_file(sentinel, self.members)[0] != self.primary or not sentinel.try_start():
            check("started", "fail", "no", f"Sentinel on {self.host} did not start with the new primary")


def start(action, *arguments):
    """Carries out the step with the ID `action`, such as `stop-nodes`. The other arguments are those of Start."""
    getattr(Start(*arguments), action.replace("-", "_"))()


def set_aside(node, own, primary):
    if read_info(own).get("loading") == "0":
        refuse("Redis is running again.", "See status redis.")
    node.service.require_stoppable()
    if not node.directory:
        refuse(f"Can't find the data directory of {node.service.name}.", BY_HAND)
    if not (size := read_info(primary).get("used_memory", "")).isdecimal():
        refuse("The primary did not report the size of its data.", "See status redis.")
    # The node needs room for the copy, and for the append-only file that Redis makes of the copy.
    require_space(node.directory, 2 * int(size))
    if not node.list_files() and not node.list_kept("damaged"):
        refuse(f"{node.directory} has none of the files of Redis.", BY_HAND)
    change("service", node.service.name, "stopped")
    change("directory", node.directory, "its files are kept in damaged-<date> there")
    if applying():
        node.service.stop(STOP_SECONDS)
        node.keep_files("damaged", "mv", "--target-directory")


def copy(node, own, primary):
    change("service", node.service.name, "started as a replica, with a full copy from the primary")
    if not applying():
        return
    if (path := find_config_on_host(node.service)) and node.service.is_down():
        save_role(path, own, primary)
    if not start_with_role(node.service, own, primary):
        node.service.fail("follow the primary")
    if not wait_for_copy(own):
        node.service.fail("copy the data")


def rebuild(action, own, primary, *members):
    """Carries out the step `set-aside` or `copy` on a node whose files are damaged."""
    require_primary(primary, *members)
    node = Node()
    node.require_volumes()
    (set_aside if action == "set-aside" else copy)(node, own, primary)

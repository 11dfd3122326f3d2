"""Finds the processes that run replaced code, or will after an update, and what gives them the new code."""

import glob
import os
import re
import time
from typing import NamedTuple

from system import execute, read_start_time, read_text, read_user_id, show_units

# Programs also map code from files that they have deleted on purpose, but not there.
# On an overlay, only `/` may be left of a path.
REPLACED = re.compile(r"/((usr|lib\w*|s?bin|opt)/.*)? \(deleted\)")
# A restart would cut the host off from the network, or its services from each other.
NEEDS_REBOOT = re.compile(r"(dbus|dbus-broker|networking|.*ifup@.*|dhcpcd.*|systemd-networkd|NetworkManager)\.service")
# They end with a login, such as our own.
LOGINS = re.compile(r"sshd.*|systemd|\(sd-pam\)|login|sudo|su|(ba|da|z)?sh|timeout|sleep|tail|keybuzz-frames")
PROPERTIES = (
    "Id,Type,LoadState,SubState,Transient,RefuseManualStop,FragmentPath,KillMode,InactiveExitTimestampMonotonic"
)


class Process(NamedTuple):
    pid: int
    name: str
    unit: str
    # In Unix seconds.
    started: float
    command: str
    code: set[str]
    is_root: bool


def read_output(*command):
    return execute(command)[1]


def read_process(pid):
    """Returns None for a process of a container, whose code comes from its image, and for those of this script."""
    group = read_text(f"/proc/{pid}/cgroup").rpartition("0::")[2]
    is_contained = os.readlink(f"/proc/{pid}/ns/pid") != os.readlink("/proc/self/ns/pid")
    if is_contained or re.search(r"kubepods|/docker[-/][0-9a-f]{64}", group) or os.getsid(pid) == os.getsid(0):
        return None
    unit = re.search(r"/system\.slice/(?:[^/]+\.slice/)*(\w[\w:.@\\-]*\.service)", group)
    code = re.findall(r"^\S+ ..x. \S+ \S+ \S+ +(/.*)", read_text(f"/proc/{pid}/maps"), re.MULTILINE)
    return Process(
        pid,
        re.sub(r"[^\w().-]", "_", read_text(f"/proc/{pid}/comm").removesuffix("\n")) or "_",
        unit[1] if unit and not group.startswith("/user.slice") else "",
        read_start_time(pid),
        read_text(f"/proc/{pid}/cmdline"),
        {*code, os.readlink(f"/proc/{pid}/exe")},
        read_user_id(pid) == 0,
    )


def list_processes():
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            if process := read_process(int(pid)):
                yield process
        except OSError:
            # It has ended, or is a thread of the kernel.
            continue


def find_lists(package):
    """Paths of dpkg's lists of the package's files. It writes them at each installation."""
    base = f"/var/lib/dpkg/info/{package}"
    return glob.glob(f"{base}.list") or glob.glob(f"{base}:*.list")


def list_files(packages):
    """Without `/usr`: packages may still name /lib, which links there."""
    lists = [read_text(path) for package in packages for path in find_lists(package)]
    return {file.removeprefix("/usr") for text in lists for file in text.splitlines()}


def find_packages(units):
    """By name of a unit file, its package and that one's interpreted libraries, which no process has mapped."""
    patterns = [f"*/systemd/system/{os.path.basename(unit['FragmentPath'])}" for unit in units if unit["FragmentPath"]]
    owners = re.findall(r"^([^\s:,]+)\S*: .*/(.+)", read_output("dpkg-query", "-S", *patterns), re.MULTILINE)
    fields = "${Package} ${Depends} ${Recommends} ${Suggests}\n"
    lines = read_output("dpkg-query", "-W", "-f", fields, *(package for package, _ in owners)).splitlines()
    libraries = {line.split()[0]: re.findall(r"(?:python3|erlang)-[\w.+-]+", line) for line in lines}
    return {file: [package, *libraries.get(package, [])] for package, file in owners}


def is_newer(package, started):
    """True if the package was installed after this time, which is in Unix seconds."""
    return any(started < os.path.getmtime(path) <= time.time() for path in find_lists(package))


def get_start(unit):
    """Returns when the unit was started, in Unix seconds."""
    return time.time() - time.monotonic() + int(unit["InactiveExitTimestampMonotonic"]) / 1e6


def choose_remedy(process, unit):
    """Returns the line for a process with old code; None if it will end by itself."""
    if process.pid == 1:
        return "restart systemd"
    if process.name == "containerd-shim" and process.is_root:
        # A shim lives as long as its container, and a drain leaves some pods running.
        return "restart containerd.service" if "\0moby\0" in process.command else "reboot containerd"
    if unit and NEEDS_REBOOT.fullmatch(process.unit):
        return f"reboot {process.unit}"
    if unit and (unit["SubState"] == "start" or (unit["Transient"] == "yes" and process.unit.startswith("keybuzz-"))):
        return None
    is_left_over = unit and unit["KillMode"] == "process" and process.started + 1 < get_start(unit)
    if (
        not unit
        or is_left_over
        or unit["Transient"] == "yes"
        or unit["Type"] == "oneshot"
        or unit["LoadState"] != "loaded"
    ):
        return None if LOGINS.fullmatch(process.name) else f"stray {process.name}"
    return f"{'reboot' if unit['RefuseManualStop'] == 'yes' else 'restart'} {process.unit}"


def find(pending):
    """Returns three lists by their names. `pending` are the names of the packages that are about to be updated.

    `restart` has units or `systemd`, `reboot` has the causes of a reboot, and `stray` has programs that are no service.
    """
    files = list_files(pending)
    processes = list(list_processes())
    units = {
        unit["Id"]: unit for unit in show_units({process.unit for process in processes} - {""}, *PROPERTIES.split(","))
    }
    packages = find_packages(units.values())
    outdated = {
        name
        for name, unit in units.items()
        for package in packages.get(os.path.basename(unit["FragmentPath"]), [])
        if package in pending or is_newer(package, get_start(unit))
    }
    remedies = {
        choose_remedy(process, units.get(process.unit))
        for process in processes
        if process.unit in outdated
        or any(REPLACED.fullmatch(path) or path.removeprefix("/usr") in files for path in process.code)
    }
    pairs = [remedy.split() for remedy in sorted(remedies - {None})]
    return {kind: [name for remedy, name in pairs if remedy == kind] for kind in ("restart", "reboot", "stray")}

"""Finds the processes that run replaced code, or will after an update, and what gives them the new code."""

import glob
import os
import re
import subprocess
import time
from typing import NamedTuple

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
    # Seconds after the boot.
    started: float
    command: str
    code: set[str]
    is_root: bool


def read(path):
    with open(path, errors="replace") as file:
        return file.read()


def read_output(*command):
    return subprocess.run(command, capture_output=True, text=True, errors="replace", check=False).stdout


def read_process(pid):
    """Returns None for a process of a container, whose code comes from its image, and for those of this script."""
    group = re.search(r"^0::(.*)", read(f"/proc/{pid}/cgroup"), re.MULTILINE)[1]
    is_contained = os.readlink(f"/proc/{pid}/ns/pid") != os.readlink("/proc/self/ns/pid")
    if is_contained or re.search(r"kubepods|/docker[-/][0-9a-f]{64}", group) or os.getsid(pid) == os.getsid(0):
        return None
    name, _, fields = read(f"/proc/{pid}/stat").partition("(")[2].rpartition(") ")
    unit = re.search(r"/system\.slice/(?:[^/]+\.slice/)*(\w[\w:.@\\-]*\.service)", group)
    code = re.findall(r"^\S+ ..x. \S+ \S+ \S+ +(/.*)", read(f"/proc/{pid}/maps"), re.MULTILINE)
    return Process(
        pid,
        re.sub(r"[^\w().-]", "_", name),
        unit[1] if unit and not group.startswith("/user.slice") else "",
        int(fields.split()[19]) / os.sysconf("SC_CLK_TCK"),
        read(f"/proc/{pid}/cmdline"),
        {*code, os.readlink(f"/proc/{pid}/exe")},
        "\nUid:\t0\t" in read(f"/proc/{pid}/status"),
    )


def list_processes():
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            if process := read_process(int(pid)):
                yield process
        except OSError:
            # It has ended, or is a thread of the kernel.
            continue


def read_units(names):
    blocks = read_output("systemctl", "show", "-p", PROPERTIES, "--", *names).strip().split("\n\n")
    units = [dict(line.split("=", 1) for line in block.splitlines()) for block in blocks]
    return {unit["Id"]: unit for unit in units if "Id" in unit}


def find_lists(package):
    """Paths of dpkg's lists of the package's files. It writes them at each installation."""
    base = f"/var/lib/dpkg/info/{package}"
    return glob.glob(f"{base}.list") or glob.glob(f"{base}:*.list")


def list_files(packages):
    """Without `/usr`: packages may still name /lib, which links there."""
    lists = [read(path) for package in packages for path in find_lists(package)]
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
    """Whether it was installed after this many seconds since the boot."""
    now = time.time()
    return any(now - time.monotonic() + started < os.path.getmtime(path) <= now for path in find_lists(package))


def get_start(unit):
    return int(unit["InactiveExitTimestampMonotonic"]) / 1e6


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


def find(*pending):
    """Prints `restart <unit or systemd>`, `reboot <cause>`, and `stray <program>` for what is no service.

    `pending` are the names of the packages that are about to be updated.
    """
    files = list_files(pending)
    processes = list(list_processes())
    units = read_units({process.unit for process in processes} - {""})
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
    for remedy in sorted(remedies - {None}):
        print(remedy)

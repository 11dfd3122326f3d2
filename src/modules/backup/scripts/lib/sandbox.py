"""Keeps what a source sends away from the rest of the backup host. docs/decisions/0091 explains the design.

A hacked source chooses the names, links and programs in its backups. Two rules make that harmless:

- A program that unpacks or runs what a source has sent gets a systemd unit of its own. That unit has no privileges,
  and only sees the paths that its caller names.
- Our own code runs as root, because it starts those units. The kernel lets it follow no link on the backup volume.
"""

import ctypes
import os
import re
import secrets
import struct
from pathlib import Path

from store import LOCKS, VOLUME, run

# The share of the host's memory that one unit may use. The rest is left for the streams of the other sources.
MEMORY_PERCENT = 75

# PrivateUsers also keeps two units of the same user from reaching each other's files through /proc/<pid>/root.
# PrivateDevices alone would share the host's /dev/shm, to which every user may write.
# RestrictSUIDSGID would fail the backup of a data directory whose folders have the setgid bit.
SANDBOX = (
    "Environment=PATH=/usr/local/bin:/usr/bin:/bin",
    "CapabilityBoundingSet=",
    "NoNewPrivileges=yes",
    "PrivateUsers=yes",
    "PrivateIPC=yes",
    "PrivateDevices=yes",
    "TemporaryFileSystem=/dev/shm:mode=1777",
    "ProtectSystem=strict",
    "ProtectProc=invisible",
    "ProtectClock=yes",
    "ProtectControlGroups=yes",
    "ProtectHostname=yes",
    "ProtectKernelLogs=yes",
    "ProtectKernelModules=yes",
    "ProtectKernelTunables=yes",
    "LockPersonality=yes",
    "RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6",
    "RestrictNamespaces=yes",
    "RestrictRealtime=yes",
    "SystemCallArchitectures=native",
    "SystemCallFilter=@system-service",
    "SystemCallErrorNumber=EPERM",
    f"MemoryMax={MEMORY_PERCENT}%",
)

# systemd mounts into this directory what a unit may see.
EMPTY_ROOT = LOCKS / "root"
HOST_PROGRAMS = "/usr /bin /lib -/lib64 /etc/passwd /etc/group /etc/alternatives -/etc/ld.so.cache -/etc/localtime"

# From Linux's headers. Python 3.11 has no os.unshare, and Ubuntu 22.04's C library has no mount_setattr.
CLONE_NEWNS = 0x20000
MS_BIND, MS_REC, MS_SLAVE = 0x1000, 0x4000, 0x80000
SYS_MOUNT_SETATTR, AT_FDCWD, AT_RECURSIVE = 442, -100, 0x8000
MOUNT_ATTR_NOSYMFOLLOW, ST_NOSYMFOLLOW = 0x200000, 0x2000


def stop_following_links():
    """Mounts the backup volume with `nosymfollow`, for this process and its children only.

    Afterwards, a path that leads through a link on the volume fails with ELOOP. Call it before any thread starts.
    systemd has no property for this option, and the copies need their links, so the host's own mount can't have it.
    """
    if not VOLUME.exists() or os.statvfs(VOLUME).f_flag & ST_NOSYMFOLLOW:
        return
    libc, path = ctypes.CDLL(None, use_errno=True), bytes(VOLUME.resolve())
    attributes = struct.pack("4Q", MOUNT_ATTR_NOSYMFOLLOW, 0, 0, 0)
    if (
        libc.unshare(CLONE_NEWNS)
        or libc.mount(None, b"/", None, ctypes.c_ulong(MS_REC | MS_SLAVE), None)
        or libc.mount(path, path, None, ctypes.c_ulong(MS_REC | MS_BIND), None)
        or libc.syscall(SYS_MOUNT_SETATTR, AT_FDCWD, path, AT_RECURSIVE, attributes, ctypes.c_size_t(len(attributes)))
    ):
        code = ctypes.get_errno()
        raise OSError(code, f"Can't mount {VOLUME} with nosymfollow: {os.strerror(code)}")


def confine(user, *, root=None, reads=(), writes=(), peers=()):
    """Returns the properties of a unit that runs as `user`.

    The unit sees the directory `root` as /, or else only the host's programs. It can also read the paths in `reads`,
    and change those in `writes`. Each is a path, or `<path>:<path in the unit>`. systemd follows links in these
    paths, so no source may be able to write to their parents. The unit can only reach the addresses in `peers`.
    """
    if root is None:
        LOCKS.mkdir(mode=0o700, exist_ok=True)
        EMPTY_ROOT.mkdir(exist_ok=True)
        EMPTY_ROOT.chmod(0o755)
    programs = () if root else (f"BindReadOnlyPaths={HOST_PROGRAMS}", "TemporaryFileSystem=/tmp:mode=1777")
    network = ("IPAddressDeny=any", f"IPAddressAllow={' '.join(peers)}") if peers else ("PrivateNetwork=yes",)
    return (
        *SANDBOX,
        f"User={user}",
        f"RootDirectory={root or EMPTY_ROOT}",
        *programs,
        *(f"BindReadOnlyPaths={path}" for path in reads),
        *(f"BindPaths={path}" for path in writes),
        *network,
    )


def build_command(unit, properties, command, *flags):
    """Returns the command line that starts `command` as a transient unit. `flags` are those of systemd-run."""
    options = (f"--property={one}" for one in properties)
    return ["systemd-run", "--quiet", "--collect", f"--unit={unit}", *flags, *options, "--", *command]


def build_attached(properties, command):
    """Returns a command line that behaves like a child process, but runs `command` in a unit with these properties.

    It passes on input, output and exit status. The unit stops with our own unit, even if that is killed.
    """
    own_units = re.findall(r"[^/\n]+\.(?:service|scope)$", Path("/proc/self/cgroup").read_text(), re.MULTILINE)
    ties = [f"StopPropagatedFrom={name}" for name in own_units]
    unit = f"keybuzz-sandbox-{Path(command[0]).name}-{secrets.token_hex(4)}.service"
    return build_command(unit, (*properties, *ties), command, "--wait", "--pipe")


def run_confined(properties, *command, stdin=""):
    """Runs the program in a unit with these properties, and returns its output. Raises BackupError if it fails."""
    return run(*build_attached(properties, command), program=command[0], input=stdin)

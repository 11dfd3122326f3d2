"""Finds the volumes that hold a service's data, and reports whether they are mounted and take writes."""

import os
import re
import time
from contextlib import suppress

from script import fact, fact_if_set, refuse
from system import execute, list_names, read_text, run

FSTAB = "/etc/fstab"
MOUNT_UNITS = "/etc/systemd/system"
REMOTE_TYPES = re.compile(r"nfs.*|cifs|smb.*|ceph|.*glusterfs|fuse\..*")
# A file system may refuse writes while it still reports a few free blocks.
UNUSABLE_BYTES = 256 * 1024
MIB = 1024 * 1024
HOUR = 3600
# Each mount point has a history, such as /run/keybuzz-disk-opt for /opt, with a line `<time> <free KiB>` for each hour.
# The files are in /run, because the measured disk may be too full for them.
DISK_HISTORY = "/run/keybuzz-disk"


def unescape(text):
    r"""Decodes the escapes of fstab and of unit names, such as \040 and \x2d."""
    decode = lambda match: bytes([int(match[1], 8) if match[1] else int(match[2], 16)])  # noqa: E731
    return os.fsdecode(re.sub(rb"\\([0-3][0-7]{2})|\\x([0-9a-f]{2})", decode, os.fsencode(text)))


def contains(directory, path):
    return f"{path}/".startswith(f"{directory.rstrip('/')}/")


def overlap(one, other):
    return contains(one, other) or contains(other, one)


def read_fstab():
    """Yields the source, mount point, options and whether the file system is remote, for each entry that has a path."""
    for line in read_text(FSTAB).splitlines():
        source, point, kind, options = [*line.split(), "", "", "", ""][:4]
        if not source.startswith("#") and point.startswith("/") and point != "/" and kind != "swap":
            yield unescape(source), unescape(point), options.split(","), bool(REMOTE_TYPES.fullmatch(kind))


def list_volumes(path):
    """Yields the mount points above and below a path without links, from fstab and from mount units.

    The volume that a bind mount comes from is included. `noauto` and `nofail` make no difference, because the volume
    would hide the data when it is mounted later.
    """
    for source, named, options, is_remote in read_fstab():
        # Looking at a share would hang while its server is down.
        point = os.path.normpath(named) if is_remote else os.path.realpath(named)
        if overlap(point, path):
            if {"bind", "rbind"} & set(options) and not overlap(os.path.realpath(source), path):
                yield from list_volumes(os.path.realpath(source))
            yield point
    for name in os.listdir(MOUNT_UNITS):
        point = unescape("/" + name.removesuffix(".mount").replace("-", "/"))
        if name.endswith(".mount") and point != "//" and overlap(point, path):
            yield point


def find_volumes(*paths):
    """Returns the mount points that these paths need, each once.

    The path `/` needs none. Monitoring containers mount it, and they keep no data there.
    """
    resolved = [path for path in map(os.path.realpath, paths) if path != "/"]
    return list(dict.fromkeys(point for path in resolved for point in list_volumes(path)))


def list_boot_volumes():
    """Returns the mount points of the local volumes that are mounted at boot."""
    return [point for _, point, options, is_remote in read_fstab() if not is_remote and "noauto" not in options]


def list_service_volumes(service, directory):
    """Returns the mount points that a service needs. `directory` is its data directory on the host.

    If `directory` is None, the data could be anywhere. Then every local volume that is mounted at boot counts.
    """
    return find_volumes(*([directory] if directory else list_boot_volumes()), *service.mounted_paths)


def list_unit_lines(*directories):
    """Returns the lines of a drop-in with which a unit only starts if the volumes of these directories are mounted.

    systemd finds the volumes above a path by itself. But it follows no link, and doesn't look below the path.
    """
    lines = ["# Written by keybuzz.", "[Unit]"]
    for path in map(os.path.realpath, directories):
        for point in [path, *(point for point in list_volumes(path) if not contains(point, path))]:
            word = point.replace("%", "%%")
            lines.append(f'RequiresMountsFor="{word}"' if " " in word else f"RequiresMountsFor={word}")
    return lines


def read_mounts():
    """Returns the type and the options of each mount point. Of several mounts on one directory, the last counts."""
    rows = map(str.split, read_text("/proc/self/mounts").splitlines())
    return {unescape(row[1]): [row[2], *row[3].split(",")] for row in rows}


def find_mount_point(path):
    """Returns the mount point of the file system that holds a path. The path need not exist."""
    return max((point for point in read_mounts() if contains(point, os.path.realpath(path))), key=len)


def is_read_only(path):
    # ext4 shows emergency_ro when it has stopped writing after an error.
    return bool({"ro", "emergency_ro"} & set(read_mounts()[find_mount_point(path)]))


def find_unmounted(points):
    # Looking into a directory starts an automount, and fails if the automount fails.
    is_there = lambda point: os.path.isdir(f"{point}/.") or os.path.isfile(point)  # noqa: E731
    return next((point for point in points if not is_there(point) or point not in read_mounts()), None)


def is_optional(point, unit):
    """True if the host would boot and start the unit without this volume."""
    name = (run("systemd-escape", "--path", "--", point) or "").strip()
    required = run("systemctl", "show", "--property=Requires,BindsTo", "--value", "--", unit, "local-fs.target") or ""
    if f"{name}.mount" in required.replace('"', "").replace("\\\\", "\\").split():
        return False
    # An automount makes whoever uses the directory wait for the volume.
    return run("systemctl", "is-active", "--", f"{name}.automount") is None


def report_volumes(service, points):
    """Reports the first of the mount points that is missing, and the first that the service would start without."""
    fact_if_set("disk.unmounted", find_unmounted(points))
    if point := next((point for point in points if is_optional(point, service.boot_unit)), None):
        fact("disk.optional", f"{service.boot_unit} {point}")


def require_volumes(points):
    if point := find_unmounted(points):
        from shlex import quote

        refuse(
            f"{point} is not mounted on {os.uname().nodename.partition('.')[0]}: data would go to the wrong disk.",
            f"Stop whatever writes there, run systemctl start {quote(point)}, then try again. "
            "If it is no longer used, remove it from /etc/fstab.",
        )


def require_mounted(*paths):
    require_volumes(find_volumes(*paths))


def find_existing(path):
    """Returns the path, or its nearest ancestor that exists."""
    return path if os.path.exists(path) else find_existing(os.path.dirname(path))


def percent_used(used, available):
    """Rounds up, as `df` does."""
    return -(-100 * used // (used + available)) if used + available else 0


def report_disk(*directories):
    """Reports how full the fullest file system of the directories is, and whether one is read-only or exhausted.

    Returns a path on the fullest file system, or None if none could be measured.
    """
    disks = {}
    for directory in directories:
        with suppress(OSError):
            path = os.path.realpath(find_existing(directory))
            disks[path] = os.statvfs(path)
    if not disks:
        return None
    used = {path: percent_used(disk.f_blocks - disk.f_bfree, disk.f_bavail) for path, disk in disks.items()}
    fact("disk.used", max(used.values()))
    fact("disk.inodes-used", max(percent_used(disk.f_files - disk.f_ffree, disk.f_favail) for disk in disks.values()))
    for path, disk in disks.items():
        # Btrfs reports no inodes at all.
        if disk.f_bavail * disk.f_frsize < UNUSABLE_BYTES or (disk.f_files and not disk.f_favail):
            fact("disk.exhausted", "yes")
        if is_read_only(path):
            fact("disk.read-only", path)
    return max(used, key=used.get)


def predict_full(point):
    """Returns in how many seconds a file system will be full, or None unless it has been filling for at least an hour.

    The forecast assumes the rate since the moment at which the disk had the most room in the last 24 hours.
    """
    history, now = DISK_HISTORY + point.replace("/", "-"), int(time.time())
    samples = [(int(at), int(kib)) for at, kib in re.findall(r"(\d+) (\d+)\n", read_text(history))]
    since, most = max(samples, key=lambda sample: sample[1], default=(now, 0))
    free = most
    with suppress(OSError):
        disk = os.statvfs(point)
        free = disk.f_bavail * disk.f_frsize // 1024
        if not samples or now - samples[-1][0] >= HOUR:
            with open(history, "w") as file:
                file.writelines(f"{at} {kib}\n" for at, kib in [*samples[-24:], (now, free)])
    return free * (now - since) // (most - free) if most > free and now - since >= HOUR else None


def report_forecast(*directories):
    """Reports in how many days the first of these directories' file systems will be full, and its mount point."""
    points = set(map(find_mount_point, directories))
    if forecasts := [(seconds, point) for point in points if (seconds := predict_full(point)) is not None]:
        seconds, point = min(forecasts)
        fact("disk.forecast", f"{seconds // (24 * HOUR)} {point}")


def report_paths(*paths):
    """Reports all about the disks of these paths, which need not exist."""
    fact_if_set("disk.unmounted", find_unmounted(find_volumes(*paths)))
    report_disk(*paths)
    report_forecast(*paths)


def report_service_disks(service, *directories):
    """Like `report_paths`, but with the service's own volumes too.

    If we don't know which volumes an adopted service uses, we report all local volumes. We only do so while the
    service is down, so that an unused volume causes no alert.
    """
    report_paths(*directories)
    paths = service.data_paths if service.is_down() else service.mounted_paths
    report_volumes(service, find_volumes(*directories, *paths))


def require_writable(directory):
    """Refuses a data directory whose volume is not mounted, or whose file system is read-only."""
    require_mounted(directory)
    if is_read_only(directory):
        refuse(f"The file system of {directory} is read-only.", "Remount it, or check its disk.")


def require_durable(directory):
    """Like `require_writable`, but also refuses a directory in memory, or with the data of a removed service."""
    require_writable(directory)
    if removed := [name for name in list_names(directory) if re.fullmatch(r"removed-\d+T\d+Z", name)]:
        refuse(
            f"{directory}/{min(removed)} has the data of a removed service, which a new one could delete.",
            f"To use that data again, move it into {directory}. Otherwise move it off the volume. Then try again.",
        )
    if (kind := read_mounts()[find_mount_point(directory)][0]) in ("tmpfs", "ramfs"):
        refuse(
            f"{directory} is in memory ({kind}), so a reboot would delete it.", "Mount a disk there, then try again."
        )


def measure(directory):
    """Returns the bytes that a directory uses on its disk."""
    # `du` fails if a file is damaged or has just been deleted, but it still prints the total of the other files.
    _, output, _ = execute(["du", "--summarize", "--block-size=1", "--", directory])
    size = re.match(r"\d+", output)
    return int(size[0]) if size else refuse(f"Can't measure {directory}.", "Check its disk.")


def require_space(directory, needed_bytes):
    """Refuses unless that many bytes, and at least 5%, are free on the file system of the directory."""
    existing, needed_bytes = find_existing(directory), int(needed_bytes)
    # Unlike a system call, `df` can be given up if the file system hangs.
    if not (sizes := re.search(r" (\d+) +\d+ +(\d+) +\S+ /", run("df", "-Pk", "--", existing) or "")):
        refuse(f"Can't tell how much disk space is free for {directory}.", f"See df {existing} on the host.")
    free, percent = int(sizes[2]) * 1024, 100 * int(sizes[2]) // max(int(sizes[1]), 1)
    if free < needed_bytes or percent < 5:
        refuse(
            f"Not enough disk space for {directory}: {free // MIB} MiB ({percent}%) free, "
            f"{-(-needed_bytes // MIB)} MiB and 5% needed.",
            f"Free some space on the file system of {existing} or enlarge it, then try again.",
        )


def require_room(directory, size, fetched=0):
    """Refuses unless `size` bytes of new data fit into a data directory, although the old data is kept beside it.

    `fetched` is how many bytes of the new data first arrive beside the directory.
    """
    size = int(size)
    if find_mount_point(directory) != directory:
        require_space(directory, size)
        return
    # The directory is a mount point, so everything beside it is on the file system above.
    old = measure(directory)
    require_space(os.path.dirname(directory), old + int(fetched))
    if size > old:
        require_space(directory, size - old)

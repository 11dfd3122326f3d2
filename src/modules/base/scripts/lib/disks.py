"""Reports on all file systems of the host."""

import os
import re
from operator import itemgetter

from script import fact, fact_if_set
from system import execute
from volumes import find_unmounted, find_volumes, read_fstab, report_forecast, unescape

# CDs, snaps and other images are always full, and never writable.
IMAGE_TYPES = "iso9660 udf squashfs erofs cramfs fuse.snapfuse fuse.squashfuse fuse.squashfuse_ll fuse.fuseiso"
SYSTEM_MOUNT = re.compile(r"/(run|dev|sys|proc)(/|$)")
# ext4 shows emergency_ro when it has stopped writing after an error.
READ_ONLY = re.compile(r"(^|,)(emergency_)?ro(,|$)")


def read_usage():
    """Returns the type, the percentages of used space and of used inodes, and the mount point of each local disk."""
    excluded = [f"--exclude-type={kind}" for kind in ["devtmpfs", *IMAGE_TYPES.split()]]
    # `df` fails if it can't read one of the file systems, but it still prints the others.
    _, output, _ = execute(["df", "--local", "--output=fstype,pcent,ipcent,target", *excluded])
    rows = re.findall(r"(?m)^(\S+) +(\d+)% +(?:(\d+)%|-) (/.*)", output)
    return [(kind, int(space), int(inodes or 0), point) for kind, space, inodes, point in rows]


def find_read_only():
    """Returns each read-only mount point, and whether its whole disk is read-only. Otherwise only that mount is."""
    _, output, _ = execute(["findmnt", "--uniq", "-rn", "-o", "TARGET,FSTYPE,VFS-OPTIONS,FS-OPTIONS"])
    return {
        unescape(point): bool(READ_ONLY.search(of_disk))
        for point, kind, of_mount, of_disk in re.findall(r"(?m)^(\S+) (\S+) (\S+) (\S*)", output)
        if READ_ONLY.search(f"{of_mount},{of_disk}")
        and kind not in IMAGE_TYPES.split()
        and not SYSTEM_MOUNT.match(point)
    }


def report(docker_data):
    """`docker_data` is Docker's data directory."""
    read_only = find_read_only()
    # A file system should be writable if it is the root, or if /etc/fstab has it without `ro`.
    writable = [point for _, point, options, _ in read_fstab() if "ro" not in options] if read_only else []
    for point in [*map(os.path.realpath, writable), "/"]:
        if point in read_only:
            fact("disk.read-only", point)
    fact_if_set("disk.unmounted", find_unmounted(find_volumes(docker_data)))
    disks = [disk for disk in read_usage() if not read_only.get(disk[-1]) and not SYSTEM_MOUNT.match(disk[-1])]
    for name, column in (("disk", 1), ("disk.inodes", 2)):
        if fullest := max(disks, key=itemgetter(column), default=None):
            fact(name, f"{fullest[column]} {fullest[-1]}")
    report_forecast(*(point for kind, _, _, point in disks if kind in ("ext4", "xfs", "btrfs", "zfs")))

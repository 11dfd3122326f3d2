"""Reports on this host's MinIO service and on the disks of its drives."""

import os
import pwd
from glob import glob

from diagnosis import report_cut_off, report_start_error
from discovery import find_service
from script import fact
from system import is_ours, listens
from volumes import find_existing, report_service_disks

API_PORT = 9000
DATA = "/opt/keybuzz/minio/data"


def report_isolation(own, *members):
    report_cut_off(API_PORT, [member for member in members if member != own])


def report_directories(count):
    """MinIO only calls a drive offline if the drive is missing, or if MinIO may not write to it."""
    drives = [f"{DATA}/drive{number}" for number in range(1, count + 1)]
    for drive in drives:
        if not os.path.isdir(drive):
            fact("minio.missing-drive", drive)
    if any(os.lstat(drive).st_uid != pwd.getpwnam("minio").pw_uid for drive in glob(f"{DATA}/drive*")):
        fact("minio.unowned", "yes")


def report(count, paths):
    """`count` is the number of drives on a deployed node. `paths` has a line for each drive that MinIO has reported."""
    service, is_deployed = find_service(API_PORT, "minio.service"), is_ours("/etc/default/minio")
    if not listens(API_PORT):
        fact("minio", "stopped")
        report_start_error("minio", service)
    elif is_deployed:
        fact("minio.ours", "yes")
        # The file `nodes` shows that the cluster was created on the disk which is mounted now.
        if os.path.exists(f"{DATA}/nodes"):
            report_directories(int(count))
    reported = {service.host_path(path) or "/var/lib/docker" for path in paths.split("\n") if path.startswith("/")}
    drives = [] if is_deployed else sorted(filter(os.path.exists, reported))
    # Only MinIO knows where the drives of another layout are.
    if not drives and (os.path.isdir(DATA) or not service.is_adopted):
        drives = glob(f"{DATA}/drive*") or [DATA]
    report_service_disks(service, *drives)
    if drives:
        is_on_system = any(os.stat(find_existing(drive)).st_dev == os.stat("/").st_dev for drive in drives)
        fact("disk.own", "no" if is_on_system else "yes")

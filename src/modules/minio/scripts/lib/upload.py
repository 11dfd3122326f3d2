"""Puts a checked copy back into MinIO, from the backup host. It overwrites and deletes no object."""

import io
import json
import os
import shutil
import time
import zlib
from functools import partial
from zipfile import ZipFile

from commands import explaining
from minio_client import ADMIN, PAYLOAD_HASH, Client, Request, map_in_parallel, parsing
from minio_driver import MIRROR, UNFINISHED, list_objects, read_entry
from scratch import Scratch
from script import check, progress
from store import BackupError, count, find_source, format_size, quote, read_json, write_json

NAME_LENGTH_MAX = 63


def name_beside(bucket):
    suffix = time.strftime("-restored-%Y%m%d-%H%M%S", time.gmtime())
    room = NAME_LENGTH_MAX - len(suffix)
    return (bucket if len(bucket) <= room else f"{bucket[: room - 8]}{zlib.crc32(bucket.encode()):08x}") + suffix


def choose_target(client, bucket):
    """For a bucket that exists. Drops the objects that it still has from the copy; returns None if none remain."""
    present = {listed.name for listed in client.list_objects(bucket.name)}
    for file in list(list_objects(bucket)):
        if file.name in present:
            file.with_suffix(".json").unlink()
    if not any(list_objects(bucket)):
        return None
    return name_beside(bucket.name) if present else bucket.name


def has_users(client):
    with ZipFile(io.BytesIO(client.ask(Request(f"{ADMIN}/export-iam")))) as export:
        return any(export.getinfo(f"iam-assets/{kind}.json").file_size > len("{}") for kind in ("users", "svcaccts"))


def require_space(info, size):
    free = [drive.get("availspace", 0) for server in info["servers"] for drive in server["drives"]]
    usable = min(free) * (len(free) - info["backend"].get("standardSCParity", 0))
    # A tenth stays for the applications.
    if size > usable * 0.9:
        reason = f"MinIO has no room for the restored objects: {format_size(usable)} free, {format_size(size)} needed."
        raise BackupError(reason, "Enlarge its drives, or type `restore minio --copy` to get single objects.")


def make_plan(client, scratch):
    """An abandoned restore of the same backup goes on, as the buckets that it was filling are no longer empty."""
    backup, earlier = read_json(scratch.work / "backup.json"), read_json(UNFINISHED)
    info = client.read_info()
    present, _gone = client.list_buckets()
    subject = {"at": backup["at"], "cluster": info["deploymentID"]}
    buckets = sorted(scratch.dump.glob("buckets/*"))
    targets = {one.name: choose_target(client, one) if one.name in present else one.name for one in buckets}
    if earlier and all(earlier[name] == value for name, value in subject.items()):
        return earlier
    require_space(info, sum(file.stat().st_size for one in buckets for file in list_objects(one)))
    return {
        **subject,
        "targets": {name: target for name, target in targets.items() if target},
        "isRebuilt": info["deploymentID"] != backup["identity"],
    }


@explaining()
@parsing()
def prepare():
    """Decides where each bucket goes, and keeps the copy from the run's clean-up."""
    source = find_source("minio")
    copy, upload = Scratch(source, "restore"), Scratch(source, "upload")
    if not upload.directory.exists():
        write_json(copy.directory / "plan.json", make_plan(Client(source), copy))
        copy.directory.rename(upload.directory)
    os.sync()


def upload_object(client, target, file):
    entry = read_entry(file)
    path, headers = f"{target}/{entry['key']}", {**entry["headers"], PAYLOAD_HASH: entry["sha256"]}
    if not client.has(path):
        client.ask(Request(path, {}, "PUT", {**headers, "if-none-match": "*"}, file, allowed=(200, 412)))


def import_settings(client, bucket):
    """MinIO answers 200 even if it refuses some, such as a notification without its target."""
    request = Request(f"{ADMIN}/import-bucket-metadata", {"bucket": bucket.name}, "PUT", file=bucket / "settings.zip")
    report = (json.loads(client.ask(request)).get("buckets") or {}).get(bucket.name, {})
    if errors := [part["error"] for part in (report, *report.values()) if isinstance(part, dict) and part.get("error")]:
        check("settings", "warn", "refused", f"{bucket.name} lacks some of its settings: {quote(errors[0])}")


def create_with_settings(client, bucket, plan):
    """The settings come second: creating a bucket resets them, and their import doesn't create one that was lost."""
    write_json(UNFINISHED, {**plan, "creating": bucket.name})
    client.ask(Request(bucket.name, method="PUT", allowed=(200, 409)))
    import_settings(client, bucket)
    write_json(UNFINISHED, {**plan, "creating": None})


def upload_bucket(client, bucket, target):
    if not client.has(target):
        client.ask(Request(target, method="PUT", allowed=(200, 409)))
    list(map_in_parallel(partial(upload_object, client, target), list_objects(bucket)))


def upload_all(client, directory, plan):
    MIRROR.mkdir(mode=0o700, exist_ok=True)
    # An earlier attempt may have left a bucket without its settings.
    creating = (read_json(UNFINISHED) or {}).get("creating")
    write_json(UNFINISHED, {**plan, "creating": creating})
    for done, (name, target) in enumerate(plan["targets"].items()):
        progress(f"{done}/{len(plan['targets'])}", name)
        if target == name and (name == creating or not client.has(name)):
            create_with_settings(client, directory / "buckets" / name, plan)
        upload_bucket(client, directory / "buckets" / name, target)
    # Users come last, so that none of them sees a half-filled bucket.
    if plan["isRebuilt"] and has_users(client):
        check("users", "warn", "kept", "Users and policies were left alone, as this new MinIO already has users")
    elif plan["isRebuilt"]:
        client.ask(Request(f"{ADMIN}/import-iam", method="PUT", file=directory / "users.zip"))
    UNFINISHED.unlink()


@explaining()
@parsing()
def upload():
    """Can run again at any point."""
    source = find_source("minio")
    scratch = Scratch(source, "upload")
    plan = read_json(scratch.directory / "plan.json")
    if plan is None:
        raise BackupError("The copy of minio has expired.", "Abandon this run, then restore the same backup again.")
    # It would expire a day after it was made.
    scratch.directory.touch()
    if not plan.get("isDone"):
        upload_all(Client(source), scratch.dump, plan)
        write_json(scratch.directory / "plan.json", {**plan, "isDone": True})
    shutil.rmtree(scratch.work, ignore_errors=True)
    targets = plan["targets"].values()
    text = f"Filled {count(len(targets), 'bucket')}: {', '.join(targets)}"
    check("buckets", "pass", len(targets), text if targets else "MinIO still has all objects of the backup")

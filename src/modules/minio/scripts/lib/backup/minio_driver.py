"""Backs up MinIO's current objects through a mirror, so that only new ones are fetched.

Its files:

    users.zip, buckets/<bucket>/settings.zip   MinIO's own exports
    buckets/<bucket>/<xx>/<hash>               an object
    buckets/<bucket>/<xx>/<hash>.json          its key, headers and SHA-256
"""

import hashlib
import json
import os
import random
import re
from functools import partial

from dumps import DumpDriver, describe_copy, read_missing
from minio_client import ADMIN, Client, Request, hash_file, map_in_parallel, parsing
from scratch import Scratch
from store import (
    VOLUME,
    BackupError,
    count,
    format_flag,
    quote,
    read_json,
    require_room,
    write_file,
    write_json,
)

# Outside of what goes off-site.
MIRROR = VOLUME / "minio-mirror"

# The plan of a restore, from its first write to its last.
UNFINISHED = MIRROR / ".restore.json"

HEADERS = re.compile(r"content-(type|encoding|disposition|language)|cache-control|expires|x-amz-meta-.+")
SAMPLE_OBJECTS = 100

# With more, MinIO itself is failing.
UNREADABLE_MAX = 100


def list_objects(bucket):
    """Yields the files of the objects in a bucket's directory."""
    return (path.with_suffix("") for path in bucket.glob("*/*.json"))


def read_entry(file):
    return read_json(file.with_suffix(".json"))


def copy_body(response, write):
    """Returns its SHA-256."""
    digest = hashlib.sha256()
    while chunk := response.read(1 << 20):
        digest.update(chunk)
        write(chunk)
    if response.length != 0:
        raise ConnectionError("the response is cut off")
    return digest.hexdigest()


def read_version(response):
    return [response.getheader(name) for name in ("etag", "last-modified")]


def save_object(file, listed, response):
    """Returns False if it was deleted since it was listed. Its entry comes last, and marks it as complete."""
    if response.status == 404:
        return False
    require_room(response.length, "a backup")
    file.parent.mkdir(parents=True, exist_ok=True)
    with open(file, "wb") as output:
        sha256 = copy_body(response, output.write)
        output.flush()
        os.fsync(output)
    headers = {name.lower(): value for name, value in response.getheaders() if HEADERS.fullmatch(name.lower())}
    if listed.tags:
        headers["x-amz-tagging"] = listed.tags.encode().decode("latin-1")
    entry = {"key": listed.key, "headers": headers, "sha256": sha256, "version": read_version(response)}
    # People search it for a key.
    write_file(file.with_suffix(".json"), json.dumps(entry, ensure_ascii=False))
    return True


def locate(bucket, listed):
    return bucket / listed.name[:2] / listed.name


def take_object(client, bucket, listed):
    """Links it from the mirror into the bucket's directory. Returns the error if it can't be read."""
    file, target = locate(MIRROR / bucket.name, listed), locate(bucket, listed)
    request = Request(f"{bucket.name}/{listed.key}", allowed=(200, 404))
    is_mirrored = file.exists() and file.with_suffix(".json").exists()
    try:
        exists = is_mirrored or client.ask(request, partial(save_object, file, listed))
    except BackupError as error:
        return error
    if exists:
        target.parent.mkdir(exist_ok=True)
        for suffix in ("", ".json"):
            os.link(file.with_suffix(suffix), target.with_suffix(suffix))
    return None


def dump_buckets(client, directory, buckets):
    """Returns the errors of the objects that were left out: one damaged object must not abort the backup."""
    errors = []
    for name, objects in buckets.items():
        (directory / name).mkdir(parents=True)
        settings = client.ask(Request(f"{ADMIN}/export-bucket-metadata", {"bucket": name}))
        (directory / name / "settings.zip").write_bytes(settings)
        for error in filter(None, map_in_parallel(partial(take_object, client, directory / name), objects)):
            errors.append(error)
            if len(errors) > UNREADABLE_MAX:
                raise error
    return errors


def prune_mirror(buckets, saved_at):
    """Deletes the files of objects that are gone. Returns the bytes that the mirror and restic need for the others."""
    sizes = {locate(MIRROR / name, listed): listed.size for name, objects in buckets.items() for listed in objects}
    for file in MIRROR.glob("*/*/*"):
        if file.with_suffix("") not in sizes:
            file.unlink()
    unfetched = sum(size for file, size in sizes.items() if not file.exists())
    unsaved = sum(size for file, size in sizes.items() if not file.exists() or file.stat().st_mtime > saved_at)
    return unfetched + unsaved


def describe_gaps(snapshot):
    gaps = [f"the bucket {name}" for name in read_missing(snapshot)]
    if unread := snapshot.notes["unread"]:
        gaps.append(count(unread, "unreadable object"))
    return f"; it lacks {', '.join(gaps)}" if gaps else ""


def require_finished():
    if plan := read_json(UNFINISHED):
        fix = f"Resume it, or restore with {format_flag(plan['at'])}. To give up, delete {UNFINISHED}."
        raise BackupError("A restore of minio is unfinished.", fix)


def explain_damage(file):
    name = quote(f"{file.parts[-3]}/{read_entry(file)['key']}")
    return BackupError(f"The copy of minio differs in {name}.", f"Delete {MIRROR}, then type `backup minio`.")


def compare_live(client, file):
    """Returns False if the object has changed since the backup."""
    entry = read_entry(file)
    sha256 = client.ask(
        Request(f"{file.parts[-3]}/{entry['key']}", allowed=(200, 404)),
        lambda response: read_version(response) == entry["version"] and copy_body(response, len),
    )
    if sha256 and sha256 != entry["sha256"]:
        raise explain_damage(file)
    return bool(sha256)


class MinioDriver(DumpDriver):
    loss = "no object is overwritten or deleted"

    def estimate_room(self, _snapshots):
        """A backup only needs room for what is new, which `dump` finds out."""
        return 0

    def check_needs(self, source, snapshot):
        require_room(snapshot.size, "a copy")

    @parsing()
    def dump(self, source, directory):
        require_finished()
        client, repository = Client(source), self.open_repository(source)
        MIRROR.mkdir(mode=0o700, exist_ok=True)
        client.ask(Request("minio/health/cluster/read"))
        identity = client.read_info()["deploymentID"][:64]
        (directory / "users.zip").write_bytes(client.ask(Request(f"{ADMIN}/export-iam")))
        present, gone = client.list_buckets()
        buckets = {name: list(client.list_objects(name)) for name in present}
        saved_at = repository.catalog.stat().st_mtime if repository.catalog.exists() else 0
        require_room(prune_mirror(buckets, saved_at), "a backup")
        errors = dump_buckets(client, directory / "buckets", buckets)
        require_finished()
        items = sum(1 for bucket in directory.glob("buckets/*") for _ in list_objects(bucket))
        why = errors[0].reason if errors else ""
        missing = {name: repository.find_last_with(f"buckets/{name}/settings.zip") for name in gone}
        return {"items": items, "identity": identity, "missing": missing, "unread": len(errors), "why": why}

    def take_snapshot(self, source):
        result = super().take_snapshot(source)
        notes = self.open_repository(source).list_snapshots()[-1].notes
        if bucket := min(notes["missing"], default=None):
            reason = f"The backup lacks the bucket {bucket}: it has been deleted, or too few drives have it."
            fix = (
                "If it is lost, type `restore minio`. "
                "If it was deleted and only one node has it, remove its directory there, then type `backup minio`."
            )
            raise BackupError(reason, fix)
        if notes["unread"]:
            reason = f"The backup lacks {count(notes['unread'], 'object')}. {notes['why']}"
            raise BackupError(reason, "Heal, replace or delete that object, then type `backup minio`.")
        return result

    def plan_restore(self, source, moment, is_copy):
        """Earlier copies make way for this one."""
        snapshot = self.choose(source, moment)
        earlier = ("kept",) if is_copy else ("kept", "upload")
        require_room(snapshot.size - sum(Scratch(source, purpose).measure() for purpose in earlier), "a copy")
        return snapshot.at

    def check_copy(self, scratch, snapshot):
        buckets = list(scratch.dump.glob("buckets/*"))
        files = [file for bucket in buckets for file in list_objects(bucket)]
        for file in files:
            if hash_file(file) != read_entry(file)["sha256"]:
                raise explain_damage(file)
        if len(files) != snapshot.notes["items"]:
            raise BackupError("The copy of minio lacks objects.", "Type `backup minio`, then try again.")
        text = f"the copy has {count(len(files), 'intact object')} in {count(len(buckets), 'bucket')}"
        if scratch.purpose == "test":
            sample = random.sample(files, min(len(files), SAMPLE_OBJECTS))
            text += f"; a sample of {sum(map(partial(compare_live, Client(scratch.source)), sample))} matches MinIO"
        return {
            "text": text + describe_gaps(snapshot),
            "gaps": describe_gaps(snapshot),
            "notBackedUp": "old versions, object locks, server settings, and any key a/b beside an object a",
            "command": f"grep -r --include='*.json' key {scratch.dump}/buckets",
        }

    def serve_copy(self, source, moment):
        """The backup host itself uploads it: see minio/scripts/lib/upload.py."""
        snapshot, scratch = self.choose(source, moment), Scratch(source, "restore")
        Scratch(source, "upload").remove()
        checked = self.make_copy(scratch, snapshot)
        write_json(scratch.work / "backup.json", {"at": snapshot.at, "identity": snapshot.notes["identity"]})
        return describe_copy(snapshot, checked)


DRIVER = MinioDriver()

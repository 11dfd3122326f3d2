"""A scratch copy: a backup that runs on the backup host, on its source's own software.

That software comes from a host that may have been hacked, so it gets no network and sees no other file.
"""

import json
import os
import shutil
import time
from contextlib import suppress

from sandbox import build_command, confine, run_confined
from store import DAY, VOLUME, BackupError, is_running, run, wait_for

COPIES = VOLUME / "copies"
USER = "keybuzz-copy"
RSYNC_PORT = 8873

# The owner of the repositories to which the sources push.
RECEIVER = "restic-rest-server"

# The limit for a file that a copy writes and that we read into memory, such as its log.
OUTPUT_MEGABYTES_MAX = 128

MOUNT_POINTS = ("copy", "dev", "proc", "run", "sys")

RSYNC = """[copy]
path = /copy
use chroot = no
auth users = keybuzz
secrets file = /rsync.secrets
hosts allow = {addresses}
reverse lookup = no
"""


def read_output(path):
    """Returns the text of a file that a copy has written. Raises BackupError if the file is too large to be genuine."""
    limit = OUTPUT_MEGABYTES_MAX << 20
    with path.open("rb") as file:
        # Python would reserve the whole limit for each read, and callers poll.
        content = file.read(min(os.fstat(file.fileno()).st_size, limit + 1))
    if len(content) > limit:
        reason = f"The scratch copy has written more than {OUTPUT_MEGABYTES_MAX} MB to {path.name}."
        raise BackupError(reason, "Check whether its source has been hacked: see docs/incidents/break-in.md.")
    return content.decode(errors="replace")


def read_pushed(repository, key_file, *arguments, target=None, limits=()):
    """Runs restic on a repository to which a source can push, and returns its output.

    restic can only write to the file or directory `target`, which must exist. `limits` are more properties of its unit.
    """
    if target:
        shutil.chown(target, RECEIVER, RECEIVER)
        arguments = (*arguments, "--target", "/target")
    properties = confine(RECEIVER, reads=[f"{repository}:/repository"], writes=[f"{target}:/target"] if target else [])
    command = ("restic", "--repo", "/repository", "--quiet", "--no-lock", "--no-cache", *arguments)
    # restic accepts EPERM when it can't restore a file's owner, but not the EINVAL of a user namespace.
    return run_confined((*properties, "SystemCallFilter=~@chown", *limits), *command, stdin=key_file.read_text())


def restic(source, *arguments, target=None):
    """Runs restic on the repository of the source's software."""
    key_file = source.home.with_name(f"{source.name}.key")
    return read_pushed(VOLUME / "pushed" / source.name, key_file, *arguments, target=target)


def find_software(source, version):
    """Returns the newest snapshot that a host of the source has pushed for this version, such as `postgresql-17`."""
    if snapshots := json.loads(restic(source, "snapshots", "--json", "--tag", version)):
        return f"{snapshots[-1]['id']}:{snapshots[-1]['paths'][0]}/root"
    raise BackupError(
        f"The backup host lacks the software of {source.name} ({version}).", "Type `deploy backup` first."
    )


class Scratch:
    """`purpose` is backup, test, restore, upload or kept. Its programs see the directory `work` as /copy."""

    def __init__(self, source, purpose):
        self.source, self.purpose = source, purpose
        self.directory = COPIES / f"{source.name}.{purpose}"
        self.work, self.log = self.directory / "work", self.directory / "log"
        self.root, self.dump = self.directory / "root", self.work / "dump"
        self.unit = f"keybuzz-copy-{self.directory.name}.service"

    def create(self, software=None):
        self.remove()
        self.work.mkdir(parents=True)
        if software is not None:
            self.unpack(software)

    def unpack(self, software):
        """Fills `root`. systemd writes to its mount points as root and follows links there, so we provide them."""
        self.root.mkdir()
        restic(self.source, "restore", software, target=self.root)
        self.root.chmod(0o755)
        for name in MOUNT_POINTS:
            with suppress(FileNotFoundError):
                (self.root / name).rename(self.directory / f"unused-{name}")
            (self.root / name).mkdir()

    def hand_over(self):
        """Lets its programs change what is in the directories of `work`."""
        run("chown", "-Rh", f"{USER}:", *self.work.iterdir())

    def launch(self, properties, command):
        # The first process of a PID namespace ignores every other signal for which it has no handler.
        properties = (*properties, "KillSignal=SIGKILL", f"StandardOutput=truncate:{self.log}")
        run(*build_command(self.unit, properties, command))

    def start(self, *command):
        """Starts a program of the source's software, or one of this host if the copy was created without software."""
        root = self.root if self.root.exists() else None
        properties = (
            *confine(USER, root=root, writes=[f"{self.work}:/copy"]),
            # All copies have the same user, so a source's software could otherwise kill the copies of other sources.
            *(["PrivatePIDs=yes"] if root else []),
            # When the host runs out of memory, the kernel should end a copy rather than the stream of another source.
            "OOMScoreAdjust=1000",
        )
        self.launch(properties, command)

    def read_log(self):
        """Empty until its program has started."""
        return read_output(self.log) if self.log.exists() else ""

    def read_pid(self):
        return run("systemctl", "show", "--value", "-p", "MainPID", self.unit).strip()

    def stop(self):
        """Kills the programs of the copy."""
        if is_running(self.unit):
            run("systemctl", "stop", self.unit)

    def serve(self):
        """Lets the source's hosts fetch `work`."""
        secrets, settings = self.directory / "rsync.secrets", self.directory / "rsyncd.conf"
        secrets.touch(mode=0o600)
        secrets.write_text(f"keybuzz:{self.source.locate_secret('transfer').read_text()}")
        shutil.chown(secrets, USER)
        settings.write_text(RSYNC.format(addresses=" ".join(self.source.addresses)))
        settings.chmod(0o644)
        reads = (f"{self.work}:/copy", f"{secrets}:/rsync.secrets", f"{settings}:/rsyncd.conf")
        command = ("rsync", "--daemon", "--no-detach", f"--port={RSYNC_PORT}", "--config=/rsyncd.conf")
        self.launch(confine(USER, reads=reads, peers=self.source.addresses), command)
        if not wait_for(30, lambda: run("ss", "-Hltn", f"sport = :{RSYNC_PORT}")):
            raise BackupError("rsync did not start.", f"See journalctl -u {self.unit}.")

    def measure(self):
        """Bytes on the disk."""
        return int(run("du", "-sB1", self.directory).split()[0]) if self.directory.exists() else 0

    def remove(self):
        self.stop()
        if self.directory.exists():
            shutil.rmtree(self.directory)


def remove_expired(source):
    """Also those of jobs that were killed."""
    for directory in COPIES.glob(f"{source.name}.*"):
        if time.time() - directory.stat().st_mtime > DAY:
            Scratch(source, directory.suffix[1:]).remove()

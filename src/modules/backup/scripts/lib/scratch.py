"""A scratch copy: a backup that runs on the backup host, on its source's own software.

That software comes from a host that may have been hacked, so it gets no network and sees no other file.
"""

import json
import shutil
import time

from store import DAY, VOLUME, BackupError, is_running, run, wait_for

COPIES = VOLUME / "copies"
USER = "keybuzz-copy"
RSYNC_PORT = 8873

SANDBOX = (
    f"User={USER}",
    "Environment=PATH=/usr/local/bin:/usr/bin:/bin",
    "PrivateNetwork=yes",
    "PrivateUsers=yes",
    "PrivateIPC=yes",
    "PrivateDevices=yes",
    "NoNewPrivileges=yes",
    "OOMScoreAdjust=1000",
    "KillSignal=SIGINT",
    "KillMode=mixed",
    "TimeoutStopSec=30min",
)

RSYNC = """[copy]
path = {path}
uid = {user}
gid = {user}
auth users = keybuzz
secrets file = {secrets}
hosts allow = {addresses}
reverse lookup = no
"""


def restic(source, *arguments):
    repository = ("--repo", VOLUME / "pushed" / source.name, "--password-file", f"{source.home}.key")
    return run("restic", *repository, "--no-lock", "--no-cache", *arguments)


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
        self.dump = self.work / "dump"
        self.unit = f"keybuzz-copy-{self.directory.name}.service"

    def create(self, software=None):
        self.remove()
        self.work.mkdir(parents=True)
        if software is not None:
            restic(self.source, "restore", software, "--target", self.directory / "root")
            (self.directory / "root").chmod(0o755)

    def hand_over(self):
        """Lets its programs change what is in the directories of `work`."""
        run("chown", "-Rh", f"{USER}:", *self.work.iterdir())

    def launch(self, properties, command):
        options = [f"--property={one}" for one in (*properties, f"StandardOutput=truncate:{self.log}")]
        run("systemd-run", "--quiet", "--collect", f"--unit={self.unit}", *options, *command)

    def start(self, *command):
        self.launch((*SANDBOX, f"RootDirectory={self.directory}/root", f"BindPaths={self.work}:/copy"), command)

    def read_log(self):
        """Empty until its program has started."""
        return self.log.read_text(errors="replace") if self.log.exists() else ""

    def read_pid(self):
        return run("systemctl", "show", "--value", "-p", "MainPID", self.unit).strip()

    def stop(self):
        if is_running(self.unit):
            run("systemctl", "stop", self.unit)

    def serve(self):
        """Lets the source's hosts fetch `work`."""
        secrets, settings = self.directory / "rsync.secrets", self.directory / "rsyncd.conf"
        secrets.touch(mode=0o600)
        secrets.write_text(f"keybuzz:{self.source.locate_secret('transfer').read_text()}")
        addresses = " ".join(self.source.addresses)
        settings.write_text(RSYNC.format(path=self.work, user=USER, secrets=secrets, addresses=addresses))
        self.launch((), ("rsync", "--daemon", "--no-detach", f"--port={RSYNC_PORT}", f"--config={settings}"))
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

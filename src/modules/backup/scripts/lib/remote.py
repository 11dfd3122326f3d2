"""A restic repository on another host. It is encrypted, and refuses deletes."""

import os
import zlib
from configparser import ConfigParser

from snapshots import Repository
from store import SETTINGS, BackupError, read_json, run

# The environment of restic for each source. On the orchestrator, it is the recovery sheet.
REPOSITORIES = SETTINGS / "repositories.ini"

OPEN_SECONDS = 30


class RemoteRepository(Repository):
    def __init__(self, source):
        super().__init__(source)
        parser = ConfigParser(interpolation=None)
        parser.read(REPOSITORIES)
        self.environment = {name.upper(): value for name, value in parser[source.name].items()}
        # A new address has none of the old one's backups.
        address = self.environment["RESTIC_REPOSITORY"].rpartition("@")[2]
        self.catalog = source.home / f"snapshots-{zlib.crc32(address.encode()):x}.json"

    def restic(self, *arguments, **options):
        environment = {**os.environ, **self.environment, "RESTIC_CACHE_DIR": "/var/cache/keybuzz-backup"}
        return run("restic", *arguments, env=environment, **options)

    def require(self):
        self.restic("cat", "--no-lock", "config", timeout=OPEN_SECONDS)

    def create(self):
        """Before 0.17, restic has no exit code for a missing repository."""
        try:
            self.require()
        except BackupError as error:
            # An empty one in its place would hide the loss.
            if self.list_snapshots():
                raise BackupError(error.reason, "Fix the cause. If it is gone for good, use another address.") from None
            try:
                self.restic("init", timeout=OPEN_SECONDS)
            except BackupError:
                raise error from None

    def list_ids(self):
        """As of the last backup."""
        return {known["id"] for known in read_json(self.catalog) or []}

    def forget(self, snapshots):
        """Only another host may."""

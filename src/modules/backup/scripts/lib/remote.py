"""A restic repository on another host. It is encrypted, and refuses deletes."""

import os
from configparser import ConfigParser

from snapshots import Repository
from store import SETTINGS, BackupError, read_json, run

# The environment of restic for each source. On the orchestrator, it is the recovery sheet.
REPOSITORIES = SETTINGS / "repositories.ini"

OPEN_SECONDS = 30


class RemoteRepository(Repository):
    def read_environment(self):
        parser = ConfigParser(interpolation=None)
        parser.read(REPOSITORIES)
        return {name.upper(): value for name, value in parser[self.source.name].items()}

    def restic(self, *arguments, **options):
        environment = {**os.environ, **self.read_environment(), "RESTIC_CACHE_DIR": "/var/cache/keybuzz-backup"}
        return run("restic", *arguments, env=environment, **options)

    def require(self):
        self.restic("cat", "--no-lock", "config", timeout=OPEN_SECONDS)

    def create(self):
        """Before 0.17, restic has no exit code for a missing repository."""
        try:
            self.require()
        except BackupError as error:
            try:
                self.restic("init", timeout=OPEN_SECONDS)
            except BackupError:
                raise error from None
            self.update_catalog()

    def list_ids(self):
        """As of the last backup."""
        return {known["id"] for known in read_json(self.catalog) or []}

    def forget(self, snapshots):
        """Only another host may."""

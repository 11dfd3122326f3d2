"""The binlogs on the backup volume, and the times to which they can roll a dump forward.

A series is what one connection to one node has received. It is never continued: each node has its own positions, and
a full copy (SST) leaves a hole in its binlog. A position is `[number of the file, offset]`.
"""

import os
import shutil
import time
from dataclasses import dataclass

from snapshots import Snapshot
from store import merge_windows, read_json, wait_for, write_json

# A stream that has shown no progress for this long has ended.
SILENT_SECONDS = 30


class Series:
    """Its index has the `sizes` of its files, and the time that each has `reached`: all earlier writes are there."""

    def __init__(self, source, name):
        self.name, self.home = name, source.home / "binlog" / name
        # With these names, the off-site copy takes the index before the files.
        self.directory, self.index_file = self.home / "streaming", self.home / "index"
        self.reload()

    def reload(self):
        self.index = read_json(self.index_file) or {"sizes": {}, "reached": {}, "confirmed": [0, 0]}
        return self

    def save(self, **changes):
        self.index.update(changes)
        write_json(self.index_file, self.index)

    def confirm(self, moment, position):
        self.index["reached"][str(position[0])] = moment
        self.index["confirmed"] = position

    @property
    def until(self):
        return max(self.index["reached"].values(), default=0)

    @property
    def is_live(self):
        return not self.index.get("hasEnded") and time.time() - self.until < SILENT_SECONDS

    def catch_up(self, moment):
        """Waits for the writes before this time, if they can still come."""
        wait_for(SILENT_SECONDS, lambda: self.reload().until >= moment or not self.is_live)

    def list_files(self):
        """By number."""
        paths = self.directory.glob("*.*")
        return {int(path.suffix[1:]): path for path in paths if path.suffix[1:].isdecimal() and not path.is_symlink()}

    def note_sizes(self):
        """Returns the position up to which the files are safely on the disk."""
        sizes = self.index["sizes"]
        last = max(map(int, sizes), default=0)
        files = {number: path for number, path in self.list_files().items() if number >= last}
        for number, path in files.items():
            with open(path, "rb") as file:
                sizes[str(number)] = max(sizes.get(str(number), 0), path.stat().st_size)
                os.fsync(file)
                # So that a hacked node can't send it again, empty.
                os.fchown(file.fileno(), 0, 0)
        return [max(files), files[max(files)].stat().st_size] if files else [0, 0]

    def follow(self, snapshot):
        """Returns the chain of one of its dumps."""
        files, sizes, paths, until = self.list_files(), self.index["sizes"], [], 0
        for number in range(snapshot.notes["position"][0], max([0, *files, *map(int, sizes)]) + 1):
            if number not in files or files[number].stat().st_size < sizes.get(str(number), 0):
                return Chain(snapshot, self, paths, until, is_whole=False)
            paths.append(files[number])
            until = self.index["reached"].get(str(number), until)
        return Chain(snapshot, self, paths, until, is_whole=bool(sizes))


@dataclass(frozen=True)
class Chain:
    """A dump, and the files that follow it up to the first gap."""

    snapshot: Snapshot
    series: Series
    paths: list
    until: int
    is_whole: bool

    def covers(self, moment):
        return self.snapshot.notes["ended"] <= moment <= self.until


def list_series(source):
    """Oldest first."""
    return [Series(source, name) for name in sorted(path.name for path in source.home.glob("binlog/*"))]


def find_live(source):
    return next((series for series in list_series(source)[-1:] if series.is_live), None)


def list_chains(source, snapshots):
    streamed = [snapshot for snapshot in snapshots if "series" in snapshot.notes]
    series = {name: Series(source, name) for name in {snapshot.notes["series"] for snapshot in streamed}}
    return [series[snapshot.notes["series"]].follow(snapshot) for snapshot in streamed]


def list_windows(snapshots, chains):
    """Returns `[from, until]` of each stretch of time that can be restored, oldest first."""
    spans = {one.snapshot.id: [one.snapshot.notes["ended"], one.until] for one in chains if one.covers(one.until)}
    return merge_windows(spans.get(one.id, [one.at, one.at]) for one in snapshots)


def remove_unneeded(source, snapshots):
    """Deletes the files that follow none of these dumps. The newest series may still get its first."""
    all_series = list_series(source)
    for series in all_series:
        starts = [one.notes["position"][0] for one in snapshots if one.notes.get("series") == series.name]
        for number, path in sorted(series.list_files().items())[:-2]:
            if starts and number < min(starts):
                path.unlink()
        if not starts and series is not all_series[-1]:
            shutil.rmtree(series.home)

"""Reads the WAL that Barman has received. Barman's own check passes when segments are missing.

See "WAL Internals" and "Timelines" in postgresql.org/docs. A position is an LSN as a number.
"""

import gzip
import re
import zlib
from contextlib import suppress

from store import BackupError, quote

SEGMENT_NAME = re.compile(r"[0-9A-F]{24}")
PAGE_BYTES = 8192
PAGE_HEADER_BYTES, FIRST_PAGE_HEADER_BYTES = 24, 40

# PostgreSQL allows each power of two from 1 MB to 1 GB.
SEGMENT_SIZES = [1 << power for power in range(20, 31)]

# The limit for a timeline's history, which grows by one line with each failover, and for Barman's record of a backup.
TEXT_BYTES_MAX = 1 << 20


def require_segment_size(size):
    """Raises BackupError for a size that no real server reports. The size limits how much of a file we unpack."""
    if size not in SEGMENT_SIZES:
        reason = f"The server reports {quote(size)} as the size of its WAL segments, which PostgreSQL doesn't allow."
        raise BackupError(reason, "Check whether the server has been hacked: see docs/incidents/break-in.md.")


def parse_lsn(text):
    high, low = text.split("/")
    return int(high, 16) << 32 | int(low, 16)


def format_lsn(position):
    return f"{position >> 32:X}/{position & 0xFFFFFFFF:X}"


def parse_history(text):
    """Returns the position at which each earlier timeline was left, by timeline."""
    return {int(timeline): parse_lsn(lsn) for timeline, lsn in re.findall(r"^(\d+)\t(\w+/\w+)", text, re.MULTILINE)}


def is_compressed(path):
    with open(path, "rb") as file:
        return file.read(2) == b"\x1f\x8b"


def read_file(path, limit):
    """Returns the unpacked content, or nothing for a damaged file. A file with more than `limit` bytes is damaged."""
    try:
        with (gzip.open if is_compressed(path) else open)(path, "rb") as file:
            content = file.read(limit + 1)
    except (gzip.BadGzipFile, EOFError, zlib.error):
        return b""
    return content if len(content) <= limit else b""


def is_last_record(segment, offset, received):
    """Whether the record at this offset reaches the end of what was `received`: a stream may stop within one."""
    if offset % PAGE_BYTES == 0:
        offset += PAGE_HEADER_BYTES if offset else FIRST_PAGE_HEADER_BYTES
    length = int.from_bytes(segment[offset : offset + 4], "little")
    if offset >= received:
        return True
    # Each record names the one before, which damage is unlikely to do.
    previous = int.from_bytes(segment[offset + 8 : offset + 16], "little")
    start = int.from_bytes(segment[8:16], "little")
    is_header = offset % PAGE_BYTES > PAGE_BYTES - 16 or 0 < start + offset - previous < 1 << 30
    return is_header and offset + length + (length // PAGE_BYTES + 1) * PAGE_HEADER_BYTES >= received


class Archive:
    """The segments of one Barman server, along the history of its newest timeline.

    `confirmed` is a segment that is known to have arrived, so that the loss of the newest ones shows, too.
    """

    def __init__(self, directory, segment_bytes, confirmed=""):
        require_segment_size(segment_bytes)
        self.directory, self.segment_bytes = directory, segment_bytes
        # In the order in which files move, so that none is missed on its way.
        patterns = ("streaming/*", "streaming/*", "wals/*/*")
        self.files = {path.name for pattern in patterns for path in directory.glob(pattern)}
        names = {name.removesuffix(".partial") for name in self.files} | {confirmed}
        self.newest = max(filter(SEGMENT_NAME.fullmatch, names), default=None)
        self.timeline = int(self.newest[:8], 16) if self.newest else 0
        self.history = self.use(f"{self.timeline:08X}.history", lambda path: read_file(path, TEXT_BYTES_MAX)) or b""
        self.forks = parse_history(self.history.decode(errors="replace"))

    def use(self, name, action):
        """Calls `action` with the file's path, wherever it is by now. Returns None if it is missing."""
        for place in (f"streaming/{name}.partial", f"streaming/{name}", f"wals/{name}", f"wals/{name[:16]}/{name}"):
            with suppress(FileNotFoundError):
                return action(self.directory / place)
        return None

    def read_segment(self, name):
        """Returns the unpacked segment, or nothing if it is missing or damaged."""
        return self.use(name, lambda path: read_file(path, self.segment_bytes)) or b""

    def find_start(self, name):
        return (int(name[8:16], 16) << 32) + int(name[16:], 16) * self.segment_bytes

    def name_segment(self, position):
        """A timeline's first segment also has what came before the fork."""
        end = position - position % self.segment_bytes + self.segment_bytes
        timeline = min((line for line, fork in self.forks.items() if fork >= end), default=self.timeline)
        return f"{timeline:08X}{position >> 32:08X}{(position & 0xFFFFFFFF) // self.segment_bytes:08X}"

    def includes(self, timeline, position):
        """False for what an old primary wrote, but its successor never got."""
        return timeline == self.timeline or self.forks.get(timeline, -1) >= position

    def follow(self, position):
        """Returns the segments from this position on, up to the newest or the first that is missing."""
        names = []
        for start in range(position, self.find_start(self.newest) + self.segment_bytes, self.segment_bytes):
            name = self.name_segment(start)
            if name not in self.files and (name != self.newest or f"{name}.partial" not in self.files):
                break
            names.append(name)
        return names

    def read_time(self, name):
        """When the segment was last written to. Barman keeps that when it compresses."""
        return self.use(name, lambda path: path.stat().st_mtime) or 0

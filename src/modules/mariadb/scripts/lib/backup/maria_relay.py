"""Extracts the transactions after a dump from its binlogs: mariadb.com/kb/en/2-binlog-event-header."""

import struct
import zlib
from dataclasses import dataclass

from store import BackupError, format_flag, format_time, require_room

MAGIC = b"\xfebin"

# An event's time, type and size.
HEADER = struct.Struct("<IB4xI6x")
EVENT_BYTES_MAX = 1 << 30

STOP, ROTATE, CHECKPOINT, GTID, GTID_LIST, ENCRYPTION = 3, 4, 161, 162, 163, 164


class DamageError(Exception):
    pass


@dataclass
class Relay:
    """`at` and `offset` are those of its last transaction."""

    at: int
    offset: int = 0
    transactions: int = 0


def read_event(file):
    """Returns time, type and bytes; None at the end of the file, which may be in the middle of an event."""
    event = file.read(HEADER.size)
    if len(event) < HEADER.size:
        return None
    at, kind, size = HEADER.unpack(event)
    if not HEADER.size < size <= EVENT_BYTES_MAX:
        raise DamageError
    event += file.read(size - HEADER.size)
    if len(event) < size:
        return None
    if kind != ENCRYPTION and zlib.crc32(event[:-4]) != int.from_bytes(event[-4:], "little"):
        raise DamageError
    return at, kind, event


def is_damaged(path):
    with open(path, "rb") as file:
        file.seek(len(MAGIC))
        try:
            while read_event(file):
                continue
        except DamageError:
            return True
    return False


def read_events(chain):
    """Yields the events after the dump. Raises DamageError if a file lacks something that the stream had received.

    A whole file usually ends with a ROTATE event. But the donor of a full copy writes that event without a time, and
    mariadb-binlog then drops it. For such a file, the size in the index shows whether it is whole.
    """
    number, start = chain.snapshot.notes["position"]
    sizes, confirmed = chain.series.index["sizes"], chain.series.index["confirmed"]
    for path in chain.paths:
        require_room(path.stat().st_size, "a copy")
        with open(path, "rb") as file:
            end, kind = file.seek(len(MAGIC)), None
            while event := read_event(file):
                yield event
                end, kind = file.seek(max(start, file.tell())), event[1]
        # The size in the index is final once the index has a later file.
        is_whole = kind == ROTATE or (str(number + 1) in sizes and end >= sizes[str(number)])
        if not is_whole:
            if [number, end] < confirmed:
                raise DamageError
            return
        number, start = number + 1, 0


def write_relay(chain, moment, path):
    """Writes a relay log with the transactions before this time; for None, with all. Raises BackupError."""
    relay = Relay(chain.snapshot.at)
    with open(path, "xb") as output:
        output.write(MAGIC)
        try:
            for at, kind, event in read_events(chain):
                if kind == GTID:
                    if moment is not None and at >= moment:
                        break
                    relay = Relay(at, output.tell(), relay.transactions + 1)
                if kind not in (STOP, ROTATE, CHECKPOINT, GTID_LIST, ENCRYPTION):
                    output.write(event)
        except DamageError:
            last = relay.at if chain.covers(relay.at) else chain.snapshot.at
            fix = f"Use {format_flag(last)}. If MariaDB still has its data, type `backup mariadb`."
            raise BackupError(f"The binlog is damaged after {format_time(last)}.", fix) from None
    return relay

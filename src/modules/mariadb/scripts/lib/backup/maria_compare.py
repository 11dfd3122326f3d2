"""Compares two files of mariadb-dump, which writes a line for each row and a comment before each object."""

import hashlib
import re
from collections import defaultdict
from dataclasses import dataclass

HEADING = re.compile(
    rb"-- (?:(Current Database:)|[A-Za-z ]+ structure for [a-z ]*|Dumping (\w+) for database) ?[`'](.*)[`']$"
)


@dataclass
class Part:
    """A table, a view, or a database's routines or events. Its hashes are sums, so the order of lines doesn't count."""

    rows: int = 0
    row_hash: int = 0
    definition_hash: int = 0
    has_generated_column: bool = False


def hash_line(line):
    return int.from_bytes(hashlib.sha256(line).digest()[:16], "big")


def summarize(path):
    """Returns the dump's parts by name."""
    parts, database, part, is_row = defaultdict(Part), "mysql", Part(), False
    with open(path, "rb") as lines:
        for line in lines:
            if is_row:
                part.rows += 1
                part.row_hash += hash_line(line[:-2])
                is_row = line.endswith(b",\n")
            elif heading := HEADING.match(line):
                is_database, kind, name = (text.decode(errors="replace") for text in heading.groups(b""))
                database = name if is_database else database
                part = parts[name if is_database else f"the {kind} of {name}" if kind else f"{database}.{name}"]
            elif insert := re.match(rb"INSERT INTO `.*?[`)] VALUES ?(\(.*)?\n", line):
                # With a list of columns, the first row is on this line.
                if insert[1]:
                    part.rows += 1
                    part.row_hash += hash_line(insert[1][:-1])
                is_row = not line.endswith(b";\n")
            elif not line.startswith((b"--", b"\n")):
                part.definition_hash += hash_line(re.sub(rb" AUTO_INCREMENT=\d+", b"", line))
                part.has_generated_column |= b") VIRTUAL" in line or b") STORED" in line
    return dict(parts)


def has_same_rows(ours, theirs):
    """A generated column may depend on the time or its zone."""
    return theirs and ours.rows == theirs.rows and (ours.row_hash == theirs.row_hash or ours.has_generated_column)


def compare(original, again):
    """Returns the names of the parts with other rows, and of all that differ: MariaDB rewords some definitions."""
    ours, theirs = summarize(original), summarize(again)
    wrong = [name for name, part in ours.items() if not has_same_rows(part, theirs.get(name))]
    return wrong, [name for name, part in ours.items() if part != theirs.get(name)]

"""Reads, writes and moves files in directories that a service owns. A hacked service may put links there."""

import os
import stat
import time
from fnmatch import fnmatch

from script import fail
from system import try_change
from volumes import find_mount_point

FILE_BYTES_MAX = 1_000_000


def read_regular_file(path):
    """Returns the text of a file whose path has no symbolic links. Raises OSError for a link, a device or a pipe.

    A service chooses the path and may replace the file at any time, so the test is made on the open file.
    """
    descriptor = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
    with open(descriptor, errors="surrogateescape") as file:
        if os.readlink(f"/proc/self/fd/{descriptor}") != path or not stat.S_ISREG(os.fstat(descriptor).st_mode):
            raise OSError(f"{path} is not a regular file")
        return file.read(FILE_BYTES_MAX)


def read_untrusted(path):
    """Returns the text of a regular file. The text is empty for a link, and for a file that can't be read."""
    directory, name = os.path.split(path)
    try:
        return read_regular_file(os.path.join(os.path.realpath(directory), name))
    except OSError:
        return ""


def require_no_link(*paths):
    """Fails if a service has put a link into a path that had none. Root would otherwise change files somewhere else."""
    for path in paths:
        if os.path.realpath(path) != path:
            fail(f"{path} has been replaced by a link.", "Find out who made that link. The service may be compromised.")


def remove_file(path):
    if os.path.lexists(path):
        os.unlink(path)


def replace_file(path, text, owner=(-1, -1), mode=0o600):
    """Replaces a file in one step, so that a power failure leaves the old or the new text. `owner` is (UID, GID)."""
    temporary = f"{path}.new"
    remove_file(temporary)
    descriptor = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    with open(descriptor, "w", errors="surrogateescape") as file:
        os.fchown(descriptor, *owner)
        os.fchmod(descriptor, mode)
        file.write(text)
        file.flush()
        os.fsync(descriptor)
    os.replace(temporary, path)
    directory = os.open(os.path.dirname(path), os.O_RDONLY)
    os.fsync(directory)
    os.close(directory)


def list_entries(directory, excluded=()):
    """Returns the paths in a directory, apart from the names that match an excluded pattern such as `*.pem`."""
    names = sorted(os.listdir(directory))
    return [f"{directory}/{name}" for name in names if not any(fnmatch(name, pattern) for pattern in excluded)]


def flush(*paths):
    """Writes the file systems of these paths to disk."""
    if not try_change("sync", "--file-system", "--", *paths):
        fail(f"Could not write {paths[0]} to disk.", "Check its disk, then resume the run.")


def move_entries(source, target, excluded=()):
    """Moves what is in one directory to another directory. The move can be repeated after a crash."""
    if not (entries := list_entries(source, excluded)):
        return
    if find_mount_point(source) == find_mount_point(target):
        commands = [["mv", "-t", target, "--", *entries]]
    else:
        # `mv` would delete the originals before their copies are on the disk.
        commands = [["cp", "-a", "-t", target, "--", *entries], ["sync", "-f", target], ["rm", "-r", "--", *entries]]
    if not all(try_change(*command) for command in commands):
        fail(f"Could not move data from {source} to {target}.", "See the log for the cause, then resume the run.")
    flush(source, target)


def format_now():
    """Returns the time for the name of a directory with kept data, such as 20270109T081203Z."""
    return time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())

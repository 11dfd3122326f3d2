"""Runs the host's programs, and asks systemd, Docker and the kernel what is running."""

import os
import re
import subprocess
from _socket import AF_UNIX, socket
from functools import cache

# `ss` prints a process as ("name",pid=1,fd=3). A process chooses its own name, but `ss` ends the name before a `)`.
SOCKET_PROCESS = re.compile(r'\("[^)]*",pid=(\d+),fd=\d+\)')
FIRST_USER_ID = 1000
DOCKER_SECONDS = 10


def run(*command, seconds=10):
    """Returns the program's output, or None if the program is missing, fails or takes longer than `seconds`.

    With `seconds=None`, there is no timeout. The output includes what the program prints on stderr.
    """
    try:
        result = subprocess.run(
            command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=seconds,
            check=True,
        )
    except (OSError, subprocess.SubprocessError):
        return None
    return result.stdout.decode(errors="replace")


def read_text(path):
    """Returns the text of one of the host's own files. The text is empty if the file can't be read."""
    try:
        with open(path, errors="surrogateescape") as file:
            return file.read()
    except OSError:
        return ""


def show_unit(unit, *names):
    """Returns these properties of a systemd unit by name. They are empty if systemd doesn't answer."""
    lines = (run("systemctl", "show", "--property", ",".join(names), "--", unit) or "").splitlines()
    return dict.fromkeys(names, "") | dict(line.split("=", 1) for line in lines if "=" in line)


def docker_runs():
    """Any request would start a stopped Docker through its socket unit, so callers test this first."""
    return os.path.exists("/run/docker.pid")


def run_docker(*arguments, seconds=DOCKER_SECONDS):
    """Like `run`, for the program `docker`. Returns None if Docker is stopped."""
    return run("docker", *arguments, seconds=seconds) if docker_runs() else None


def ask_docker(path):
    """Returns the parsed reply to a GET request to Docker's API, or None if Docker is stopped or has no such object.

    The API costs a small part of the CPU time that a start of the program `docker` does.
    Source: https://docs.docker.com/reference/api/engine/
    """
    if not docker_runs():
        return None
    import json

    connection = socket(AF_UNIX)
    try:
        connection.settimeout(DOCKER_SECONDS)
        connection.connect("/run/docker.sock")
        connection.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
        head, _, body = b"".join(iter(lambda: connection.recv(65536), b"")).partition(b"\r\n\r\n")
        return json.loads(body) if head.split()[1:2] == [b"200"] else None
    except (OSError, ValueError):
        return None
    finally:
        connection.close()


def read_cgroup(pid):
    """Returns the control group of a process, without the groups that a unit or container has made below its own.

    The result is `login` for a process that somebody has started in a session, as a user's unit or with cron.
    """
    match = re.search(r"^0::(.*?\.(?:service|scope)(?=/)|.*)", read_text(f"/proc/{pid}/cgroup"), re.MULTILINE)
    group = match[1] if match else ""
    has_login = read_text(f"/proc/{pid}/loginuid") not in ("", read_text("/proc/1/loginuid"))
    return "login" if has_login or group.startswith("/user.slice/") else group


def read_user_id(pid):
    """Returns the real user ID of a process, or None if the process has ended."""
    match = re.search(r"^Uid:\s(\d+)", read_text(f"/proc/{pid}/status"), re.MULTILINE)
    return match and int(match[1])


def is_of_user(pid):
    """True if an ordinary user has started the process. Neither its name nor its port then says what the process is."""
    return read_cgroup(pid) == "login" and read_user_id(pid) not in (os.getuid(), *range(FIRST_USER_ID))


@cache
def list_sockets():
    return (run("ss", "--no-header", "--listening", "--tcp", "--numeric", "--processes") or "").splitlines()


def find_listening_pid(port):
    """Returns the PID of a process that listened on the TCP port when the script first asked, or None.

    The processes of ordinary users don't count, because any user can take a free port.
    """
    lines = [line for line in list_sockets() if re.match(rf"(\S+\s+){{3}}\S+:{port}\s", line)]
    return next((int(pid) for line in lines for pid in SOCKET_PROCESS.findall(line) if not is_of_user(pid)), None)


def list_root_processes(pattern):
    """Returns the PIDs of root's processes whose command line starts with this regular expression."""
    matches = re.compile(pattern).match
    pids = filter(str.isdecimal, os.listdir("/proc"))
    found = [pid for pid in pids if matches(read_text(f"/proc/{pid}/cmdline").replace("\0", " "))]
    return [pid for pid in found if read_user_id(pid) == 0]

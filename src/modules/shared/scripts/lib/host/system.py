"""Runs the host's programs, and asks systemd, Docker and the kernel what is running."""

import os
import re
import subprocess
import time
from _socket import AF_UNIX, socket
from functools import cache

from script import refuse, show_reply, uptime

# `ss` prints a process as ("name",pid=1,fd=3). A process chooses its own name, but `ss` ends the name before a `)`.
SOCKET_PROCESS = re.compile(r'\("([^)]*)",pid=(\d+),fd=\d+\)')
FIRST_USER_ID = 1000
DOCKER_SECONDS = 10
CONNECT_SECONDS = 2
TIMED_OUT = 124
MISSING = 127


def execute(command, stdin="", seconds=None, stderr=subprocess.PIPE):
    """Returns the program's exit status, its output and its errors.

    As in a shell, the status is 124 after a timeout, and 127 if the program is missing. Only set `seconds` for a
    question to a service that may hang. The host's own tools get no timeout, because a late answer from a busy host
    would read like "no". The worker's timeout for the whole script still applies, and its result is unknown.
    """
    # Python's own timeout would only kill the first process. What a wrapper such as rabbitmqctl has started would stay,
    # and each round of checks would add more. `timeout` ends the whole process group.
    limit = [] if seconds is None else ["timeout", "--kill-after=1", str(seconds)]
    data = stdin.encode(errors="surrogateescape")
    try:
        result = subprocess.run([*limit, *command], input=data, stdout=subprocess.PIPE, stderr=stderr, check=False)
    except OSError as error:
        return MISSING, "", str(error)
    # If the program ignores SIGTERM, `timeout` sends SIGKILL to the group, and dies of that signal itself.
    status = TIMED_OUT if limit and result.returncode == -9 else result.returncode
    return status, result.stdout.decode(errors="replace"), (result.stderr or b"").decode(errors="replace")


def run(*command, seconds=None):
    """Returns the program's output, which includes its errors. Returns None if the program doesn't succeed."""
    status, output, _ = execute(command, seconds=seconds, stderr=subprocess.STDOUT)
    return output if status == 0 else None


def try_change(*command):
    """Runs a program, and returns True if it succeeds. The program's errors go into the run log."""
    status, _, errors = execute(command)
    show_reply(errors)
    return status == 0


def read_text(path):
    """Returns the text of one of the host's own files. The text is empty if the file can't be read."""
    try:
        with open(path, errors="surrogateescape") as file:
            return file.read()
    except OSError:
        return ""


def list_names(directory):
    """Returns the names in a directory. The list is empty if the directory can't be read."""
    try:
        return sorted(os.listdir(directory))
    except OSError:
        return []


def show_units(units, *names):
    """Returns these properties of each systemd unit, by name. A unit may be a pattern such as `*.service`."""
    blocks = (run("systemctl", "show", "--all", "--property", ",".join(names), "--", *units) or "").split("\n\n")
    return [dict.fromkeys(names, "") | dict(re.findall(r"(?m)^(\w+)=(.*)", block)) for block in blocks]


def show_unit(unit, *names):
    """Returns these properties of a systemd unit by name. They are empty if systemd doesn't answer."""
    return show_units([unit], *names)[0]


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
    The result is only empty if the process has ended.
    """
    text = read_text(f"/proc/{pid}/cgroup")
    match = re.search(r"^0::(.*?\.(?:service|scope)(?=/)|.*)", text, re.MULTILINE)
    group = match[1] if match else text and "unknown"
    has_login = read_text(f"/proc/{pid}/loginuid") not in ("", read_text("/proc/1/loginuid"))
    return "login" if has_login or group.startswith("/user.slice/") else group


def read_user_id(pid):
    """Returns the real user ID of a process, or None if the process has ended."""
    match = re.search(r"^Uid:\s(\d+)", read_text(f"/proc/{pid}/status"), re.MULTILINE)
    return match and int(match[1])


def read_parent(pid):
    """Returns the PID of a process's parent, or None if the process has ended."""
    match = re.search(r"^PPid:\s(\d+)", read_text(f"/proc/{pid}/status"), re.MULTILINE)
    return match and int(match[1])


def is_of_user(pid):
    """True if an ordinary user has started the process. Neither its name nor its port then says what the process is."""
    return read_cgroup(pid) == "login" and read_user_id(pid) not in (os.getuid(), *range(FIRST_USER_ID))


@cache
def list_listeners():
    """Returns the TCP port, the program and the PID of each process that listened when the script first asked."""
    output = run("ss", "--no-header", "--listening", "--tcp", "--numeric", "--processes") or ""
    sockets = re.findall(r"(?m)^(?:\S+ +){3}\S+:(\d+) (.*)", output)
    return [(int(port), name, int(pid)) for port, rest in sockets for name, pid in SOCKET_PROCESS.findall(rest)]


def list_open_ports():
    """Returns the TCP ports on which a process listens, separated by commas."""
    return ",".join({str(port): None for port, _, _ in list_listeners()})


def find_listening_pid(port):
    """Returns the PID of a process that listened on the TCP port when the script first asked, or None.

    The processes of ordinary users don't count, because any user can take a free port.
    """
    return next((pid for one, _, pid in list_listeners() if one == int(port) and not is_of_user(pid)), None)


def listens(port):
    """True if a process listens on the TCP port right now, and that process is not an ordinary user's."""
    list_listeners.cache_clear()
    return find_listening_pid(port) is not None


def read_port_state(address, port):
    """Returns `open`, `closed` if the connection is refused, or `silent` if the host can't be reached."""
    connection = socket()
    try:
        connection.settimeout(CONNECT_SECONDS)
        connection.connect((address, int(port)))
    except OSError as error:
        return "closed" if isinstance(error, ConnectionRefusedError) else "silent"
    finally:
        connection.close()
    return "open"


def read_arguments(pid):
    """Returns the program and the arguments of a process. The list is empty if the process has ended."""
    return read_text(f"/proc/{pid}/cmdline").split("\0")[:-1]


def read_start_time(pid):
    """Returns when a process has started, in Unix seconds. The result is 0 if the process has ended."""
    if not (fields := read_text(f"/proc/{pid}/stat").rpartition(")")[2].split()):
        return 0
    # Field 22 of proc_pid_stat(5) counts clock ticks since the boot.
    return time.time() - uptime() + int(fields[19]) / os.sysconf("SC_CLK_TCK")


def read_age(timestamp):
    """Returns the seconds since one of Docker's timestamps, such as 2027-01-09T08:12:03.5Z."""
    from datetime import datetime

    return time.time() - datetime.fromisoformat(f"{timestamp[:19]}+00:00").timestamp()


def list_processes(pattern):
    """Returns the PIDs of the processes whose command line starts with this regular expression."""
    matches = re.compile(pattern).match
    pids = filter(str.isdecimal, os.listdir("/proc"))
    return [pid for pid in pids if matches(read_text(f"/proc/{pid}/cmdline").replace("\0", " "))]


def is_running(script):
    """True if a shell script runs whose file name starts with this text, unless an ordinary user has started it."""
    return not all(map(is_of_user, list_processes(rf"(\S*sh )?\S*/{script}")))


def is_ours(path, mark="[#;] Written by keybuzz"):
    """True if KeyBuzz has written this configuration file, which means that KeyBuzz has deployed the file's program.

    This is the only way in which a host tells a deployed program from one that somebody else has set up. `mark` is a
    regular expression for the start of a line that only our version of the file has.
    """
    return bool(re.search(f"(?m)^{mark}", read_text(path)))


def require_alone(port, own, *members):
    """Checks that the worker's choice of a new cluster still holds: the port is closed on all other nodes."""
    if others := [member for member in members if member != own and read_port_state(member, port) != "closed"]:
        refuse(
            f"These nodes may already have a cluster, because port {port} is open or unreachable: {' '.join(others)}.",
            "Bring them back if they are down. Then resume the run to get a new plan.",
        )

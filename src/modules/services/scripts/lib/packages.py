"""Chooses the packages of an update, from what apt's own programs print: python3-apt may not be installed."""

import re
import subprocess
from typing import NamedTuple

# By name, how many numbers make a major version: one that converts the data, or can't run beside the old one.
MAJOR_NUMBERS = {
    r"postgresql|patroni|(redis|valkey)(-server|-sentinel)?|proxysql|erlang-base": 1,
    r"(mariadb|mysql|mysql-community|mongodb-org|rabbitmq|etcd)-server(-core)?|kubelet|kubeadm": 2,
}
# These have their major version in their name.
VERSIONED_NAME = r"(postgresql|mariadb-server|mysql-server|galera)-[\d.]+"


class Update(NamedTuple):
    name: str
    # Empty for a new dependency.
    old: str
    new: str


class RefusedError(Exception):
    """Why some packages can't be installed, as a clause."""


def run(*command, check=True):
    return subprocess.run(command, capture_output=True, text=True, errors="replace", check=check)


def list_installed():
    lines = run("dpkg-query", "-W", "-f", "${db:Status-Status} ${binary:Package}\n").stdout.splitlines()
    return [line.split()[1] for line in lines if line.startswith("installed ")]


def read_pending():
    """Yields each pending Update, with the releases that have it or a version that it skips."""
    releases = re.findall(r"^ *-?\d+ (.+)\n +release (.+)", run("apt-cache", "policy").stdout, re.MULTILINE)
    for block in re.split(r"\n(?=\S)", run("apt-cache", "policy", *list_installed()).stdout):
        found = re.match(r"(\S+):\n +Installed: (\S+)\n +Candidate: ([^\s(]+)\n", block)
        if not found:
            continue
        update = Update(*found.groups())
        # Versions are listed from the newest down, and the installed one has stars.
        _, is_newer, since = block.partition("\n *** ")[0].partition(f"\n     {update.new} ")
        if is_newer:
            sources = re.findall(r"^ {6,}-?\d+ (.+)", since, re.MULTILINE)
            yield update, " ".join(release.lower() for source, release in releases if source in sources)


def is_major(update):
    if not update.old:
        return bool(re.fullmatch(VERSIONED_NAME, update.name))
    count = next((count for names, count in MAJOR_NUMBERS.items() if re.fullmatch(names, update.name)), 0)
    old, new = (re.findall(r"\d+", version.split(":")[-1])[:count] for version in (update.old, update.new))
    return old != new


def simulate(updates):
    """Returns all that apt would install for these updates. Raises RefusedError."""
    if not updates:
        return []
    wanted = [f"{update.name}={update.new}" for update in updates]
    result = run("apt-get", "-s", "--no-install-recommends", "install", *wanted, check=False)
    if result.returncode != 0:
        raise RefusedError("apt can't resolve its dependencies")
    if removed := re.findall(r"^(?:Remv|Purg) (\S+)", result.stdout, re.MULTILINE):
        raise RefusedError(f"it would remove {', '.join(removed)}")
    if "held packages will be changed" in result.stdout:
        raise RefusedError("it needs a package that is on hold")
    lines = re.findall(r"^Inst (\S+) (?:\[(\S+)\] )?\((\S+)", result.stdout, re.MULTILINE)
    installed = [Update(*line) for line in lines]
    if major := next(filter(is_major, installed), None):
        raise RefusedError(f"{major.name} {major.new} is another major version")
    return installed


def accept(accepted, wanted):
    """Adds the wanted updates that can be installed, and prints why the others can't. Bisects, as apt is slow."""
    try:
        return simulate(accepted + wanted)
    except RefusedError as reason:
        if len(wanted) == 1:
            print("left-out", wanted[0].name, reason)
            return accepted
    half = len(wanted) // 2
    return accept(accept(accepted, wanted[:half]), wanted[half:])


def choose(scope):
    """Prints `update <name> <old> to <new>`, `update <name> new <version>` and `left-out <name> <reason>`.

    `scope` is `all` or `security`; the latter also prints `other <name>` for each update without a security fix.
    """
    held = run("apt-mark", "showhold").stdout.split()
    wanted, others = [], []
    for update, releases in read_pending():
        if scope == "security" and "-security" not in releases:
            others.append((update, releases))
        elif update.name in held:
            print("left-out", update.name, "it is on hold")
        else:
            wanted.append(update)
    chosen = accept([], wanted)
    for name, old, new in sorted(chosen):
        print("update", name, f"{old} to" if old else "new", new)
    for update, releases in others:
        if update in chosen:
            continue
        if re.search(r"\bo=(debian|ubuntu)", releases):
            print("other", update.name)
        else:
            print("left-out", update.name, "its repository doesn't mark security updates, so it needs --all-packages")

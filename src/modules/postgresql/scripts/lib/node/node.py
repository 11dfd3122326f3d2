"""Finds this host's Patroni and reads its configuration, whoever has installed it."""

import re
import sys

from discovery import find_service
from json_values import look_up
from rest_api import PATRONI_PORT, read_name, request_promotion
from script import INPUTS, SECRETS
from system import find_listening_pid, is_ours, read_arguments, read_text

PATRONI_UNIT = "patroni.service"
PATRONI_FILE = "/etc/patroni/config.yml"


def read_own_store():
    """Returns `raft` or `etcd3` from the configuration that KeyBuzz has written. Returns None for an adopted node."""
    match = re.search(r"(?m)^(raft|etcd3):$", read_text(PATRONI_FILE))
    return match[1] if match and is_ours(PATRONI_FILE) else None


class Node:
    """This host's node. `config` is the JSON of the running Patroni's file, and is empty if that can't be read.

    If `raft_address` is given, `raft` is the JSON of that node's view of RAFT. It is empty if RAFT doesn't respond.
    """

    def __init__(self, *raft_address):
        self.service = find_service(PATRONI_PORT, PATRONI_UNIT)
        self.pid = find_listening_pid(PATRONI_PORT)
        self.command = read_arguments(self.pid) or [""]
        _, output, _ = self.run_python(INPUTS["inside_patroni.py"], self.command[-1], *raft_address)
        self.config, _, self.raft = output.partition("\n")
        for name, path in (("PATRONI_PASSWORD", "restapi.authentication.password"), ("RAFT_PASSWORD", "raft.password")):
            SECRETS[name] = self.get(path)

    def run_python(self, program, *arguments, stdin="", seconds=10):
        """Runs a program with Patroni's interpreter, and returns what `system.execute` returns."""
        if "python" not in self.command[0]:
            return 1, "", "Patroni is not running"
        return self.service.execute_like(self.pid, [self.command[0], "-c", program, *arguments], stdin, seconds)

    def get(self, path):
        """Returns a setting such as `raft.data_dir` as text. The text is empty for a missing or false setting."""
        value = look_up(self.config, *path.split("."))
        return "" if value in ("null", "false", "0", "[]", "{}") else value

    @property
    def store(self):
        if look_up(self.config, "etcd3") or look_up(self.config, "etcd"):
            return "etcd3"
        return "raft" if look_up(self.config, "raft") else "other"

    @property
    def superuser(self):
        return self.get("postgresql.authentication.superuser.username") or "postgres"

    @property
    def login(self):
        """The user and password of Patroni's API."""
        return self.get("restapi.authentication.username"), SECRETS["PATRONI_PASSWORD"]


def print_settings(*paths):
    """Prints the store, and then each of these settings on a line. Exits with 1 if the file can't be read."""
    node = Node()
    if not node.config:
        sys.exit(1)
    print(node.store, *map(node.get, paths), sep="\n")


def remove_cluster():
    """Removes the cluster's keys from Patroni's store, and exits with the status of patronictl."""
    node = Node()
    scope = node.get("scope")
    program = "from patroni.ctl import ctl; ctl()"
    answers = f"{scope}\nYes I am aware\n"
    status, _, errors = node.run_python(program, "-c", node.command[-1], "remove", scope, stdin=answers, seconds=30)
    print("", *errors.split())
    sys.exit(status)


def ask_to_promote():
    """Patroni promotes restored data by itself after `loop_wait`. This request only saves that wait."""
    request_promotion("/failover", Node().login, candidate=read_name(INPUTS["address"]))

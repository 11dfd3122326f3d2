"""MariaDB's client programs. They run as nobody, because a server or its dump may be hostile."""

import json
import os
import subprocess
import time
from contextlib import suppress
from tempfile import TemporaryFile

from store import BackupError, quote, require_room

NOBODY = {"user": "nobody", "group": "nogroup", "extra_groups": []}

CONNECTION = ("--no-defaults", "--ssl-verify-server-cert=0")
OPTIONS = (*CONNECTION, "--default-character-set=utf8mb4", "--max-allowed-packet=1G")

# Otherwise it runs `\! command`, sends any file that the server asks for, and strips the comments of routines.
CLIENT = ("--binary-mode", "--local-infile=0", "--comments", "--skip-print-query-on-error", "--connect-timeout=5")

DUMP = ("--single-transaction", "--routines", "--events", "--triggers", "--hex-blob", "--skip-add-locks")

# The source may have rows that were imported without their checks.
LOAD = ("--force", "--init-command=set check_constraint_checks = 0", "mysql")

# Or dates such as February 30. The head of a dump sets a mode that would turn them into zeros.
KEEP_DATES = "1,20s/, SQL_MODE='/&ALLOW_INVALID_DATES,/"

# Seconds without output. By itself, a client takes two hours to notice a cut cable.
QUERY_SECONDS = 60
DUMP_SECONDS = 300

SYNCED = {"WSREP_LOCAL_STATE": "4", "WSREP_CLUSTER_STATUS": "Primary"}


def watch(process, output, patience):
    """Waits for the process to exit. Raises BackupError if its output stalls or fills the volume."""
    size, grown = 0, time.monotonic()
    while True:
        with suppress(subprocess.TimeoutExpired):
            return process.wait(1)
        require_room(0, "the data of MariaDB")
        if (now := os.fstat(output.fileno()).st_size) > size:
            size, grown = now, time.monotonic()
        if patience is not None and time.monotonic() - grown > patience:
            raise BackupError(f"MariaDB has not responded for {patience} s.", "Type `status mariadb`.")


class Client:
    """A client for one server. Its methods raise BackupError. `directory` is where the programs run."""

    def __init__(self, login, password="", directory="/"):
        self.login = login
        self.settings = {"env": {"PATH": os.environ["PATH"], "MYSQL_PWD": password}, "cwd": directory, **NOBODY}

    def run(self, command, stdin, stdout, patience=None):
        """Returns the errors that it has ignored."""
        program, *options = command
        with TemporaryFile() as errors:
            arguments = [program, *OPTIONS, *self.login, *options]
            with subprocess.Popen(arguments, stdin=stdin, stdout=stdout, stderr=errors, **self.settings) as process:
                try:
                    status = watch(process, stdout, patience)
                finally:
                    process.kill()
            errors.seek(0)
            lines = errors.read(65536).decode(errors="replace").strip().splitlines() or [f"status {status}"]
        if status == 0:
            return [line for line in lines if line.startswith("ERROR")]
        fix = "Type `deploy backup`." if "denied" in lines[-1] else "Fix the cause, then try again."
        raise BackupError(f"{program} failed: {quote(lines[-1])}.", fix)

    def execute(self, statements, *options):
        """Returns their output."""
        with TemporaryFile() as output:
            command = ("mariadb", *CLIENT, "-NBr", *options, "-e", statements)
            self.run(command, subprocess.DEVNULL, output, QUERY_SECONDS)
            output.seek(0)
            return output.read()

    def select(self, columns, rest=""):
        """Returns the rows as tuples."""
        try:
            return [tuple(json.loads(row)) for row in self.execute(f"select json_array({columns}) {rest}").splitlines()]
        except (ValueError, TypeError) as error:
            raise BackupError("MariaDB sent an invalid reply.", "Check its hosts: they may be compromised.") from error

    def list_tables(self):
        """Returns database, name, engine and type of each. A view has no engine."""
        rest = "from information_schema.tables where table_schema not in ('information_schema', 'performance_schema')"
        return self.select("table_schema, table_name, engine, table_type", rest)

    def dump(self, selection, path):
        with open(path, "wb") as output:
            self.run(("mariadb-dump", *DUMP, *selection), subprocess.DEVNULL, output, DUMP_SECONDS)

    def load(self, path):
        """Returns the errors of the statements that have failed."""
        with (
            open(path, "rb") as dump,
            subprocess.Popen(["sed", KEEP_DATES], stdin=dump, stdout=subprocess.PIPE, **NOBODY) as sed,
            open(os.devnull, "wb") as output,
        ):
            return self.run(("mariadb", *CLIENT, *LOAD), sed.stdout, output)

    def stream(self, name, directory):
        """Returns the process that copies this binlog and all later ones."""
        command = ["mariadb-binlog", *CONNECTION, *self.login, "--read-from-remote-server", "--raw", "--stop-never"]
        return subprocess.Popen([*command, "--", name], **{**self.settings, "cwd": directory})


def list_synced(source):
    """Returns a client for each synced node of the largest cluster: a node may have started one of its own."""
    sizes, problem = {}, BackupError("No node of MariaDB is in sync.", "Type `status mariadb`.")
    for address in source.addresses:
        node = Client(("--user=keybuzz_backup", f"--host={address}"), source.read_password())
        try:
            status = dict(node.select("variable_name, variable_value", "from information_schema.global_status"))
        except BackupError as error:
            problem = error
            continue
        if SYNCED.items() <= status.items():
            sizes[node] = int(status["WSREP_CLUSTER_SIZE"])
    if not sizes:
        raise problem
    return [node for node, size in sizes.items() if size == max(sizes.values())]

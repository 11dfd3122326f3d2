"""A scratch copy of MariaDB: a new server without Galera, into which a dump is loaded."""

import re
import shlex
import shutil

from maria_client import Client
from maria_compare import compare
from maria_relay import write_relay
from scratch import USER
from snapshots import measure
from store import BackupError, is_running, list_names, quote, read_json, require_room, run, wait_for

# We don't know the password of the restored root.
ADMIN = "keybuzz_copy"

OPTIONS = (
    "--no-defaults",
    "--datadir=/copy/data",
    "--tmpdir=/copy/run",
    "--socket=/copy/run/socket",
    "--pid-file=/copy/run/pid",
    "--skip-networking",
    "--skip-ssl",
    "--skip-symbolic-links",
    "--max-allowed-packet=1G",
    "--automatic-sp-privileges=0",
    "--innodb-strict-mode=0",
    "--innodb-buffer-pool-size=512M",
    "--innodb-flush-log-at-trx-commit=0",
    "--relay-log=/copy/relay/relay",
    "--relay-log-info-file=/copy/relay/relay.info",
    "--master-info-file=/copy/relay/master.info",
    "--replicate-same-server-id",
    # The dump has later rows of tables without transactions, and lacks the invalid views that somebody may drop.
    "--slave-exec-mode=IDEMPOTENT",
    "--slave-skip-errors=4092",
)

# The first part is mariadb-install-db, which needs programs that the copy lacks.
START = """set -e
if [ ! -d /copy/data/mysql ]; then
  cd {share}
  printf '%s\\n' 'create database mysql;' 'use mysql;' 'set @auth_root_socket = null;' |
    cat - *_system_tables.sql *_performance_tables.sql *_system_tables_data.sql fill_help_tables.sql *_sys_schema.sql |
    /mariadbd {options} --bootstrap
fi
exec /mariadbd {options}
"""

REPLAY = "change master to master_host = 'none', master_use_gtid = no, relay_log_pos = 4; start slave sql_thread"

# Galera doesn't log who has created a role on another node, so nobody could grant it.
END_REPLAY = """stop slave; reset slave all; set global gtid_slave_pos = '';
  update ignore mysql.roles_mapping set user = 'root', host = 'localhost' where user = '' and host = ''; """

NO_COLUMN, NO_TABLE = "ERROR 1054", "ERROR 1146"

SERVER_SECONDS = 600
REPLAY_SECONDS = 12 * 3600


class Copy:
    """Its methods raise BackupError."""

    def __init__(self, scratch):
        self.scratch, self.socket = scratch, scratch.work / "run/socket"
        self.contents = read_json(scratch.dump / "contents.json")
        self.relay = None
        (scratch.work / "relay").mkdir()

    def add_binlog(self, chain, moment):
        """Call this before `load`: a running server could plant symlinks in the directory."""
        directory = self.scratch.work / "relay"
        self.relay = write_relay(chain, moment, directory / "relay.000001")
        require_room(self.relay.offset, "a copy")
        (directory / "relay.index").write_text("/copy/relay/relay.000001\n")

    def connect(self, user):
        """The path is relative, as only root may enter the directory of all copies."""
        return Client((f"--user={user}", "--socket=./socket"), directory=self.socket.parent)

    def create(self):
        """The dump stays root's: the server could replace it with a link to any file."""
        root = self.scratch.root
        tables = next(root.rglob("*_system_tables.sql"), None)
        if tables is None:
            raise BackupError("The software of MariaDB lacks its system tables.", "Type `deploy backup` first.")
        options = [*OPTIONS, *(f"--{name}={value}" for name, value in self.contents["settings"].items())]
        share = shlex.quote(f"/{tables.parent.relative_to(root)}")
        (self.scratch.work / "start.sh").write_text(START.format(share=share, options=shlex.join(options)))
        for name in ("data", "run"):
            (self.scratch.work / name).mkdir()
            shutil.chown(self.scratch.work / name, USER, USER)
        run("chown", "-R", f"{USER}:", self.scratch.work / "relay")

    def fail(self, action):
        lines = self.scratch.read_log().splitlines() or ["no log"]
        cause = next((line for line in lines if "ERROR" in line), lines[-1])
        raise BackupError(f"The copy did not {action}: {quote(cause)}.", "Type `deploy backup`, then try again.")

    def has_ended(self):
        return not is_running(self.scratch.unit)

    def start(self):
        self.scratch.log.write_text("")
        self.scratch.start("/bin/sh", "/copy/start.sh")
        wait_for(SERVER_SECONDS, lambda: "ready for connections" in self.scratch.read_log() or self.has_ended())
        if "ready for connections" not in self.scratch.read_log():
            self.fail("start")

    def shut_down(self, user, last_statements):
        self.connect(user).execute(f"{last_statements}; shutdown")
        if not wait_for(SERVER_SECONDS, self.has_ended) or "Shutdown complete" not in self.scratch.read_log():
            self.fail("shut down")

    def load_file(self, user, name):
        client, again = self.connect(user), self.scratch.directory / name
        errors = client.load(self.scratch.dump / name)
        # A table may take its default from a sequence of a later database.
        if any(error.startswith(NO_TABLE) for error in errors):
            errors = client.load(self.scratch.dump / name)
        # A trigger may name a column that is gone. Its table is then among those that differ.
        if cause := next((error for error in errors if not error.startswith(NO_COLUMN)), None):
            self.reject(f"The copy can't load the dump: {quote(cause)}.")
        client.dump(self.contents["files"][name], again)
        wrong, different = compare(self.scratch.dump / name, again)
        again.unlink()
        if wrong:
            self.reject(f"The copy differs from the backup in {list_names(wrong)}.")
        return different

    def reject(self, reason):
        """Raises BackupError, except for `--copy`, where the other tables are still useful."""
        if self.scratch.purpose != "kept":
            raise BackupError(reason, "Correct that in MariaDB, then type `backup mariadb`. `--copy` has the rest.")

    def load(self):
        """Returns the names of what can't be compared. Users and plugins come first, as views and tables need them."""
        self.create()
        self.start()
        reworded = self.load_file("root", "system.sql")
        admin = f"{ADMIN}@localhost"
        self.shut_down("root", f"flush privileges; create or replace user {admin}; grant all on *.* to {admin}")
        self.start()
        reworded += self.load_file(ADMIN, "data.sql")
        present = {f"{database}.{name}" for database, name, *_ in self.connect(ADMIN).list_tables()}
        if missing := set(self.contents["tables"]) - present:
            self.reject(f"The backup lacks {list_names(missing)}.")
        return {*reworded, *missing}

    def replay(self, fix):
        """As a replica: a client could not grant the roles of others. A transaction that is cut off is rolled back."""

        def read_end():
            require_room(0, "a copy")
            reply = client.execute("show slave status", "--vertical", "--column-names").decode(errors="replace")
            status = dict(re.findall(r"^ *(\w+): (.*)", reply, re.MULTILINE))
            is_done = "has read all relay log" in status.get("Slave_SQL_Running_State", "")
            return (is_done or status.get("Slave_SQL_Running") != "Yes") and status

        if not (self.relay and self.relay.transactions):
            return
        client = self.connect(ADMIN)
        client.execute(REPLAY)
        status = wait_for(REPLAY_SECONDS, read_end) or {}
        if status.get("Slave_SQL_Running") != "Yes":
            # The statement may have a password.
            cause = status.get("Last_SQL_Error", "timeout").partition("Query:")[0]
            raise BackupError(f"The copy can't replay the binlog: {quote(cause)}.", fix)
        if client.execute("select @@gtid_slave_pos").strip() == b"" and self.relay.transactions > 1:
            raise BackupError("The copy has skipped the binlog.", fix)
        client.execute(END_REPLAY)

    def list_skipped(self):
        """The tables in which the replay could not find a row, as when it has no key and a FLOAT that was rounded."""
        tables = {f"{one[0]}.{one[1]}" for one in self.connect(ADMIN).list_tables() if one[2] == "InnoDB"}
        return tables & set(re.findall(r"event on table (.+?); .*Error_code: 1032", self.scratch.read_log()))

    def close(self):
        """Leaves a data directory for the first node, with its size and version in the file `needs`."""
        self.shut_down(ADMIN, f"drop user {ADMIN}@localhost")
        megabytes = measure(self.scratch.work / "data") >> 20
        (self.scratch.work / "needs").write_text(f"{megabytes} {self.contents['version']}\n")

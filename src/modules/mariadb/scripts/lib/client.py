"""Runs SQL with the program `mariadb`, which knows every authentication plugin that an adopted cluster may use."""

import re

from script import INPUTS, SECRETS, fail
from system import MISSING, TIMED_OUT

PORT = 3306
SOCKET = "/run/mysqld/mysqld.sock"
QUERY_SECONDS = 8
# This shell reads the password from the first line of stdin. Older images only have the client's old name.
CLIENT_SHELL = 'IFS= read -r MYSQL_PWD; export MYSQL_PWD; exec "$(command -v mariadb || echo mysql)" "$@"'
# --binary-mode keeps the client from running a shell command that a statement contains as `\! command`.
# --local-infile=0 keeps a hostile server from reading this host's files through the client.
# With --unbuffered, a timeout doesn't lose the rows of earlier statements.
CLIENT_OPTIONS = ("--binary-mode", "--local-infile=0", "--unbuffered", "--skip-column-names", "--batch")
ACCESS_DENIED = ("1044", "1045", "1698")
PROBLEMS = {"refuses": "rejected", "wrong-password": "wrong password", "no-client": "no client installed"}


class Reply:
    """The result of some statements. The client stops at the first statement that fails.

    `rows` has the columns of each row so far. `error` is a text such as "ERROR 1040 (08004): Too many connections".
    `state` is answers, refuses, wrong-password, no-client or silent.
    """

    def __init__(self, status, output, errors):
        self.rows = [line.split("\t") for line in output.split("\n")[:-1]]
        # Clients from 11.4 on wrap an error that comes before the TLS handshake in an error of their own.
        errors = re.sub(r"(?m)^ERROR 2002 .*verified: ?(\d+) - ", r"ERROR \1: ", errors)
        found = re.search(r"(?m)^ERROR (\d+).*", errors)
        self.error = re.sub(r" at line \d+:", ":", found[0]) if found else ""
        self.number = found[1] if found else ""
        self.is_ok = status == 0
        self.state = self.classify(status)

    def classify(self, status):
        if self.is_ok:
            return "answers"
        if status == MISSING:
            return "no-client"
        # The numbers from 2000 to 2999 are the client's own errors, such as a refused connection.
        if status == TIMED_OUT or re.fullmatch(r"2\d{3}", self.number):
            return "silent"
        return "wrong-password" if self.number in ACCESS_DENIED else "refuses"

    @property
    def problem(self):
        """Says in a few words why the statements failed."""
        return PROBLEMS.get(self.state, "no response")

    @property
    def value(self):
        """The first column of the first row, or an empty text."""
        return self.rows[0][0] if self.rows else ""

    @property
    def pairs(self):
        """The rows of `show status` or `show variables`, with names in lower case."""
        return {row[0].lower(): row[1] for row in self.rows if len(row) == 2}


class Client:
    """Runs the client program where a service is installed, which may be in the service's container."""

    def __init__(self, service):
        self.service = service

    def run(self, password, options, sql):
        command = ["sh", "-c", CLIENT_SHELL, "sh", *options, *CLIENT_OPTIONS]
        return Reply(*self.service.execute(command, f"{password}\n{sql}\n", QUERY_SECONDS))

    def ask_as(self, login, endpoint, sql, *options):
        """`login` is a user and a password, and `endpoint` is an address and a port."""
        (user, password), (address, port) = login, endpoint
        # The server's certificate is self-signed, and clients from 11.4 on refuse such a certificate through a proxy.
        tcp = ["--no-defaults", "--protocol=tcp", "--connect-timeout=3", "--loose-ssl-verify-server-cert=0"]
        return self.run(password, [*tcp, "-u", user, "-h", address, "-P", str(port), *options], sql)

    def ask(self, address, sql, port=PORT, in_database=False):
        """Logs in as applications do."""
        options = [f"--database={INPUTS['database']}"] if in_database else []
        return self.ask_as((INPUTS["user"], SECRETS.get("APP_PASSWORD", "")), (address, port), sql, *options)

    def ask_root(self, sql):
        """Logs in as root over the Unix socket.

        Root only has a password in an adopted cluster. There, the client reads the socket's path from its option files.
        """
        if password := SECRETS.get("ROOT_PASSWORD"):
            return self.run(password, ["-u", "root"], sql)
        # TLS protects nothing on a socket, and its handshake costs more than most of our queries.
        return self.run("", ["--no-defaults", "--skip-ssl", "-u", "root", "-S", SOCKET], sql)

    def run_as_root(self, sql):
        """Like `ask_root`, but ends the script if a statement fails."""
        if (reply := self.ask_root(sql)).is_ok:
            return reply
        # Both the statement and the text of its error may contain the hash of a password.
        cause, statement = reply.error.partition(":")[0] or reply.problem, sql.partition("'*")[0]
        return fail(f"A statement failed ({cause}): {statement}", "See journalctl -u mariadb on the host.")

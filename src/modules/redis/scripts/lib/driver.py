"""Test writes to Redis. Each sets one bit of its endpoint's key, so a thousand take 125 bytes.

The settings have the run_id of each node by its address.
"""

from contextlib import contextmanager

import redis

from resp import REDIS_PORT, first, parse_info
from script import SECRETS
from sentinels import follows, is_primary
from writes import Ack, BaseDriver, RefusedError

# Like an application without a timeout, a writer waits until its connection is closed.
WRITE_SECONDS = 900
REPLICATION_MILLISECONDS = 40
KEY_SECONDS = 3600


def log_in(address, password):
    connection = redis.Connection(address, REDIS_PORT, password=password, socket_timeout=1, socket_connect_timeout=1)
    connection.connect()
    return connection


@contextmanager
def open_connection(address):
    """Yields a bare connection, since the library's client would hide an outage by trying again."""
    try:
        connection = log_in(address, SECRETS["REDIS_PASSWORD"])
    except (redis.AuthenticationError, redis.ResponseError):
        # An adopted Redis may have no password.
        connection = log_in(address, None)
    try:
        yield connection
    finally:
        connection.disconnect()


def ask(connection, *words, seconds=2):
    connection.send_command(*words)
    if not connection.can_read(timeout=seconds):
        raise TimeoutError(words[0])
    return connection.read_response()


def ask_info(connection, section, seconds):
    return parse_info([ask(connection, "INFO", section, seconds=seconds).decode().replace("\r", "")])


def find_primary(members):
    """The only primary among these nodes, if it forms a majority with its replicas. Raises ConnectionError otherwise.

    We can't ask the Sentinels, since only the hosts of the cluster may connect to them.
    """
    primaries = list(filter(is_primary, members))
    replicas = [member for member in members if follows(member, first(primaries))]
    if len(primaries) != 1 or 2 * (1 + len(replicas)) <= len(members):
        raise ConnectionError("no primary")
    return primaries[0]


class Writer:
    """Writes on one connection, which leads to `node`."""

    def __init__(self, connection, key, node, replicas):
        self.connection = connection
        self.key = key
        self.node = node
        self.replicas = replicas
        self.is_lost = False

    def write(self, number):
        # The library would connect again, perhaps to another node.
        if self.is_lost:
            raise ConnectionError("closed after the last write")
        try:
            ask(self.connection, "SETBIT", self.key, number, 1, seconds=WRITE_SECONDS)
        except redis.ResponseError as error:
            raise RefusedError from error
        ack = Ack(self.node, is_safe=False)
        # The write counts as acknowledged whatever happens now.
        try:
            if number % 50 == 0:
                ask(self.connection, "EXPIRE", self.key, KEY_SECONDS, seconds=WRITE_SECONDS)
            ack.is_safe = self.is_replicated()
        except redis.ResponseError:
            pass
        except (redis.RedisError, OSError):
            self.is_lost = True
        return ack

    def is_replicated(self):
        """Whether the last write has reached every replica that was attached before or after it."""
        before = self.replicas
        reached = ask(self.connection, "WAIT", before or 1, REPLICATION_MILLISECONDS, seconds=WRITE_SECONDS)
        self.replicas = int(ask_info(self.connection, "replication", WRITE_SECONDS).get("connected_slaves", 0))
        return self.replicas > 0 and reached >= max(before, self.replicas)


class Driver(BaseDriver):
    safe_by = "every attached replica"
    has_primary = True

    def key(self, endpoint):
        return f"keybuzz:probe:{self.token}:{endpoint}"

    def prepare(self):
        """The first write creates its key."""

    @contextmanager
    def connect(self, endpoint):
        with open_connection(self.endpoints[endpoint]) as connection:
            info = ask_info(connection, "default", seconds=1)
            run_id = info["run_id"]
            # A node has another run_id after a restart.
            node = next((address for address, known in self.settings.items() if known == run_id), run_id[:8])
            yield Writer(connection, self.key(endpoint), node, int(info.get("connected_slaves", 0))).write

    def ask_primary(self, *words):
        with open_connection(find_primary(list(self.servers.values()))) as connection:
            return ask(connection, *words)

    def kept(self, endpoint, numbers):
        bits = "".join(f"{byte:08b}" for byte in self.ask_primary("GET", self.key(endpoint)) or b"")
        return numbers & {number for number, bit in enumerate(bits) if bit == "1"}

    def clean_up(self):
        self.ask_primary("DEL", *map(self.key, self.endpoints))

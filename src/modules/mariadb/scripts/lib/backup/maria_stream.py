"""Streams the binlog of one node into a series."""

import shutil
import subprocess
import time
from contextlib import suppress

from maria_client import NOBODY, list_synced
from maria_series import SILENT_SECONDS, Series, find_live
from store import BackupError, is_running, read_json, require_room, run, wait_for, write_json

CONFIRM_SECONDS = 3

# How often a cluster without a binlog is asked again.
OFF_SECONDS = 30

STATUS = "(select variable_value from information_schema.global_status where variable_name = '{}')"
IDENTITY = f"unix_timestamp() - {STATUS.format('uptime')}, {STATUS.format('wsrep_cluster_status')}"


def parse_position(name, offset):
    try:
        return [int(name.rpartition(".")[2]), int(offset)]
    except ValueError as error:
        raise BackupError("MariaDB did not report its binlog position.", "Type `status mariadb`.") from error


def read_binlog(node, first="do 0"):
    """Returns its file, offset and filters, after the statements `first`."""
    reply = node.execute(f"{first}; show master status").decode(errors="replace")
    name, offset, *filters = f"{reply}\t".split("\t")
    return name, offset, "".join(filters).strip()


def logs_everything(node):
    """True if the binlog is on, has checksums and no filters, and includes other nodes' writes."""
    is_on = node.select("1", "from dual where @@log_bin and @@log_slave_updates and @@binlog_checksum = 'CRC32'")
    return bool(is_on) and not read_binlog(node)[2]


def identify(node):
    """The result changes when the node restarts or loses quorum."""
    return str([node.login, node.select(IDENTITY)])


def take_mark(node):
    """Returns the time, and a position that follows all earlier writes of the cluster; None while the node is busy."""
    asked = int(time.time())
    with suppress(BackupError):
        name, offset, _ = read_binlog(node, "set wsrep_sync_wait = 1; select count(*) into @rows from mysql.db")
        return asked, parse_position(name, offset)
    return None


def supervise(source, series, node, process):
    """Notes how far the stream has come, until it ends or stalls."""
    mark, received, progressed = None, None, time.monotonic()
    while process.poll() is None and time.monotonic() - progressed < SILENT_SECONDS:
        with suppress(subprocess.TimeoutExpired):
            process.wait(CONFIRM_SECONDS if series.until else 1)
        require_room(0, "the binlog")
        mark = mark or take_mark(node)
        before, received, is_new = received, series.note_sizes(), not series.until
        # Even if the node accepts no new connection.
        if received != before:
            progressed = time.monotonic()
        try:
            if identify(node) != series.index["identity"]:
                return
        except BackupError:
            continue
        if mark and received >= mark[1]:
            series.confirm(*mark)
            mark = None
        if mark is None:
            progressed = time.monotonic()
        series.save()
        if is_new and series.until:
            source.start_job("backup")


def receive(source, node):
    """Runs until the connection ends. Returns whether it has ever caught up."""
    require_room(0, "the binlog")
    identity, (name, *_) = identify(node), read_binlog(node)
    series = Series(source, str(time.time_ns()))
    series.home.mkdir(mode=0o700, parents=True)
    series.directory.mkdir()
    shutil.chown(series.directory, NOBODY["user"])
    series.save(identity=identity, since=time.time())
    with node.stream(name, series.directory) as process:
        try:
            supervise(source, series, node, process)
        finally:
            process.kill()
    if not series.until:
        shutil.rmtree(series.home)
        return False
    series.note_sizes()
    series.save(hasEnded=True)
    return True


def read_state(source):
    """Returns whether the binlog `isOff`, and the `error` if the stream can't start."""
    return read_json(source.home / "stream.json") or {"isOff": False}


def stream(source):
    try:
        nodes = list(filter(logs_everything, list_synced(source)))
        write_json(source.home / "stream.json", {"isOff": not nodes})
        if not nodes:
            time.sleep(OFF_SECONDS)
        elif not any(receive(source, node) for node in nodes):
            raise BackupError("No node sends its binlog.", "Type `deploy backup`.")
    except BackupError as error:
        write_json(source.home / "stream.json", {**read_state(source), "error": error.reason})
        raise


def list_dumpable(source):
    """Returns the synced nodes. It waits a while for the streamed node, which leaves them while it is a donor."""

    def list_with_streamed():
        nodes, series = list_synced(source), find_live(source)
        return (not series or any(identify(node) == series.index["identity"] for node in nodes)) and nodes

    with suppress(BackupError):
        if nodes := wait_for(SILENT_SECONDS, list_with_streamed):
            return nodes
    return list_synced(source)


def await_stream(source, nodes):
    """Returns `{node: series}` for the streamed node, or `{}`: a dump is useful even without a stream."""

    def find_streamed():
        series = find_live(source)
        return {node: series for node in logging if series and series.index["identity"] == logging[node]}

    with suppress(BackupError):
        logging = {node: identify(node) for node in nodes if logs_everything(node)}
        if logging and is_running(source.unit("stream")):
            if find_live(source) and not find_streamed():
                # Its node is out of sync, or in a cluster of its own.
                run("systemctl", "try-restart", source.unit("stream"))
            return wait_for(2 * OFF_SECONDS, find_streamed) or {}
    return {}

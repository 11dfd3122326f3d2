"""Backs up RabbitMQ's definitions. Its messages can't be copied while it runs."""

import json
import os
import re
from contextlib import contextmanager
from pathlib import Path

from dumps import DumpDriver
from rabbit_api import ERRORS, USER, Api, list_differences, name_first
from store import BackupError, count, format_time, is_running, quote, wait_for

FILE = "definitions.json"
START_SECONDS = 600

# Those that add kinds of definitions. A node only reports its own once it has statistics.
PLUGINS = [f"rabbitmq_{name}" for name in ("management", "shovel", "federation", "consistent_hash_exchange")]

# Nothing else is in its network.
COPY = Api("127.0.0.1", "copy")

SETTINGS = {
    "rabbitmq.conf": f"default_user = {USER}\ndefault_pass = {COPY.password}\ndefault_vhost = {USER}\n",
    "inetrc": '{lookup, [file]}.\n{hosts_file, ""}.\n{host, {127,0,0,1}, ["localhost"]}.\n',
}

# Not RabbitMQ's own script, which differs between packages and images.
START_COPY = """export BINDIR=$1 ROOTDIR=$1/../.. ERL_LIBS=$2 EMU=beam PROGNAME=erl HOME=/copy/run LANG=C.UTF-8
export ERL_INETRC=$HOME/inetrc RABBITMQ_CONFIG_FILE=$HOME/rabbitmq.conf RABBITMQ_NODENAME=rabbit@localhost
export RABBITMQ_PLUGINS_DIR=$2 RABBITMQ_ENABLED_PLUGINS=$3 RABBITMQ_ENABLED_PLUGINS_FILE=$HOME/plugins
export RABBITMQ_MNESIA_BASE=$HOME RABBITMQ_LOG_BASE=$HOME RABBITMQ_LOGS=-
cd && "$1/epmd" -daemon && exec "$1/erlexec" +Bd +S 1 +sbwt none -noinput -boot start_sasl -s rabbit boot \\
  -syslog logger [] -syslog syslog_error_logger false -os_mon start_disksup false start_memsup false start_cpu_sup false
"""


def drop_temporary(found):
    """Without its consumer, a restored auto-delete queue would fill up for ever."""
    names = {("queue", one["vhost"], one["name"]) for one in found["queues"] if one["auto_delete"]}
    found["queues"] = [one for one in found["queues"] if not one["auto_delete"]]
    found["bindings"] = [
        one for one in found["bindings"] if (one["destination_type"], one["vhost"], one["destination"]) not in names
    ]


def dump_node(api, directory):
    nodes = api.ask("nodes?columns=running,enabled_plugins")
    # One that is cut off, or has lost its data, may lack definitions.
    if sum(node["running"] is True for node in nodes) < 2:
        raise ConnectionError("it is not in the cluster's majority")
    definitions = api.export()
    drop_temporary(definitions)
    (directory / FILE).write_text(json.dumps(definitions, indent=2))
    plugins = {*PLUGINS, *(name for node in nodes for name in node.get("enabled_plugins", []))}
    return {
        "items": sum(not queue["name"].startswith("keybuzz.") for queue in definitions["queues"]),
        "software": "rabbitmq-" + re.match(r"[0-9]+\.[0-9]+", api.ask("overview")["rabbitmq_version"])[0],
        "plugins": sorted(name for name in plugins if re.fullmatch(r"[a-z0-9_]+", name)),
    }


def start_copy(scratch, plugins):
    root, home = scratch.root, scratch.work / "run"
    home.mkdir()
    for name, text in {**SETTINGS, "start": START_COPY}.items():
        (home / name).write_text(text)
    scratch.hand_over()
    paths = ((root / "erlexec").readlink(), next(root.rglob("rabbit_common-*"), root).relative_to(root))
    scratch.start("/bin/sh", "/copy/run/start", *(Path("/", path).parent for path in paths), ",".join(plugins))

    def has_started():
        return "Server startup complete" in scratch.read_log()

    wait_for(START_SECONDS, lambda: has_started() or not is_running(scratch.unit))
    if not has_started():
        log = scratch.read_log()
        reason = f"The copy of rabbitmq did not start: {quote(log.partition('BOOT FAILED')[2] or log[-200:])}."
        raise BackupError(reason, "Type `deploy backup` if software is missing.")


@contextmanager
def in_network(pid):
    """Enters the network namespace of that process. The unit of a job only allows a setns that names the type."""
    with open("/proc/self/ns/net") as ours, open(f"/proc/{pid}/ns/net") as theirs:
        os.setns(theirs, os.CLONE_NEWNET)
        try:
            yield
        finally:
            os.setns(ours, os.CLONE_NEWNET)


class RabbitDriver(DumpDriver):
    loss = "later changes to these definitions are lost"

    def dump(self, source, directory):
        for address in source.addresses:
            try:
                return dump_node(Api(address, source.read_password()), directory)
            except PermissionError:
                last = BackupError(f"RabbitMQ rejects the user {USER}.", "Type `deploy backup`.")
            except ERRORS as error:
                last = BackupError(f"Could not read RabbitMQ at {address}: {quote(error)}.", "Type `status rabbitmq`.")
        raise last

    def check_copy(self, scratch, snapshot):
        wanted = json.loads((scratch.dump / FILE).read_text())
        fix = "Type `deploy backup` if a plugin is new, then `backup rabbitmq`."
        try:
            start_copy(scratch, snapshot.notes["plugins"])
            with in_network(scratch.read_pid()):
                COPY.ask("definitions", wanted)
                differences = list(list_differences(wanted, COPY.export()))
        except ERRORS as error:
            raise BackupError(f"The copy of rabbitmq did not import the definitions: {quote(error)}.", fix) from error
        finally:
            scratch.stop()
        if differences:
            raise BackupError(f"The copy of rabbitmq differs in {name_first(differences)}.", fix)
        total = count(sum(map(len, wanted.values())), "definition")
        return {
            "text": f"the copy has the same {total} as the backup of {format_time(snapshot.at)}",
            "notBackedUp": "the messages",
            "command": f"less {scratch.dump / FILE}",
        }


DRIVER = RabbitDriver()

"""Reports the state of this host's node as facts. cluster.ts describes the facts."""

import re

from broker import report_broker
from cluster import AMQP_PORT, API_PORT, CLUSTER_PORT, get_nodes
from diagnosis import LOG_LINES, report_start_error
from discovery import find_service
from node import Node
from script import fact, fact_if_set
from system import execute, listens, read_port_state
from volumes import report_service_disks

# These lines name a cause. A failed boot ends with a stack trace, so its last line doesn't.
START_ERRORS = (
    "^ *(ERROR|Error during startup): |You.ve tried to set|Syntax error in"
    "|must be accessible by owner|Error when reading"
)
# Debian's unit sends the output to these files. The second file has the details, after a time and a process ID.
LOG_FILES = ("/var/log/rabbitmq/rabbitmq-server.error.log", "/var/log/rabbitmq/rabbitmq-server.log")
# That file also repeats the summary of the first file. The summary keeps its prefix, so that it can't hide the details.
LOG_PREFIX = re.compile(r"(?i)[0-9-]+ [0-9:.+-]+ \[error\] <[0-9.]+>(?! *(ERROR|Error during startup): )")


def diagnose(node):
    """Reports more about a node that doesn't respond, or that misses a part of its cluster."""
    fact("amqp.clients", execute(["ss", "-Htn", "state", "established", f"sport = :{AMQP_PORT}"])[1].count("\n"))
    # A paused node closes all ports but this one.
    if listens(CLUSTER_PORT):
        silent = [name for name, address in get_nodes().items() if read_port_state(address, CLUSTER_PORT) != "open"]
        fact_if_set("broker.unreachable", " ".join(silent))
    if listens(API_PORT):
        return
    if node.service.is_down() and node.has_data:
        fact("broker.startable", "yes")
    elif node.service.is_down() and node.service.is_adopted and not node.list_files():
        fact("broker.empty", node.directory)
    log = node.service.log(LOG_LINES) + execute(["tail", "--quiet", f"--lines={LOG_LINES}", *LOG_FILES])[1]
    report_start_error("broker", node.service, START_ERRORS, LOG_PREFIX.sub("", log))


def report():
    node = Node()
    report_service_disks(node.service, node.directory)
    fact("amqp", "listens" if listens(AMQP_PORT) else "stopped")
    fact("broker.has-data", "yes" if node.has_data else "no")
    if (state := report_broker()) != "complete":
        diagnose(node)
    if state == "incomplete" and node.have_replicas_stopped():
        fact("queues.stopped", "yes")


def report_stopped_proxy():
    if not listens(AMQP_PORT):
        report_start_error("entry", find_service(AMQP_PORT, "haproxy.service"), r"ALERT.*(parsing \[|cannot bind)")

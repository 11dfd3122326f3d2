"""Finds this host's RabbitMQ and its data, and starts the node for a repair."""

import os
import re
from glob import escape, glob

from cluster import AMQP_PORT
from discovery import find_service
from script import INPUTS, applying, change, check, wait_for
from system import listens, read_text

DEFAULT_DATA = "/var/lib/rabbitmq/mnesia"
OWN_DATA = "/opt/keybuzz/rabbitmq/data"
ENVIRONMENT_FILE = "/etc/rabbitmq/rabbitmq-env.conf"
# A node waits this long for the other nodes: mnesia_table_loading_retry_limit times its timeout.
BOOT_SECONDS = 300
# rabbitmqctl can take over 10 s on a busy host. This limit must stay below the timeout of the status script (30 s).
CTL_SECONDS = 20


class Node:
    """`directory` is the data directory on the host. The API reports it too, but not after the node has stopped."""

    def __init__(self):
        self.service = find_service(AMQP_PORT, "rabbitmq-server.service")
        if self.service.container:
            self.directory = self.service.host_path(DEFAULT_DATA) or "/var/lib/docker"
        elif os.path.isfile(ENVIRONMENT_FILE):
            setting = r"""(?m)^(?:export )?(?:RABBITMQ_)?MNESIA_(?:BASE|DIR)=["']?(/[^"'\s]*)"""
            self.directory = [DEFAULT_DATA, *re.findall(setting, read_text(ENVIRONMENT_FILE))][-1]
        else:
            self.directory = OWN_DATA

    def list_files(self, pattern="*"):
        return glob(f"{escape(self.directory)}/{pattern}")

    @property
    def has_data(self):
        """A node without data would start as a cluster of its own."""
        return bool(self.list_files("*@*"))

    def have_replicas_stopped(self):
        """A full disk ends all queue replicas of a node for good, but the node's API still lists them as online."""
        question = ["rabbitmqctl", "eval", "whereis(ra_log_wal)."]
        return listens(AMQP_PORT) and self.service.execute(question, seconds=CTL_SECONDS)[1].strip() == "undefined"


def start_if_stopped():
    node = Node()
    if not node.has_data or not node.service.is_down():
        return
    node.service.require_startable()
    change("service", node.service.name, "start")
    # A failure would pause the run, whose locks would keep the next command waiting.
    if applying() and not (node.service.try_start() and wait_for(lambda: listens(AMQP_PORT), BOOT_SECONDS)):
        check("started", "fail", "no", f"RabbitMQ on {INPUTS['host']} did not start")

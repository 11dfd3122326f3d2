"""Patroni's pre_promote hook: refuses to promote a node that has missed a failover. See decision 0098 of KeyBuzz.

Patroni runs this file after the node has taken the leader lock. If it exits with an error, Patroni releases the lock.
The only argument is Patroni's configuration file. This file is installed alone, so it imports none of KeyBuzz's files.
"""

import base64
import json
import sys
from http.client import HTTPConnection
from pathlib import Path

import yaml


def ask_patroni(config, method, path, body=None):
    """Returns the text of the local Patroni's answer. Raises OSError if there is no answer within five seconds."""
    api = config["restapi"]
    login = base64.b64encode("{username}:{password}".format(**api["authentication"]).encode()).decode()
    connection = HTTPConnection(api["connect_address"], timeout=5)
    connection.request(method, path, body, {"Authorization": f"Basic {login}"})
    return connection.getresponse().read().decode()


def hand_over(config, primary):
    """Asks Patroni to promote this former primary instead.

    Patroni only elects nodes that its store lists as synchronous, and it has just replaced that list with this node.
    Patroni rejects the request while the former primary is down, but it runs the hook again after every `ttl`.
    """
    try:
        print(ask_patroni(config, "POST", "/failover", json.dumps({"candidate": primary})))
    except TimeoutError:
        # Patroni only answers an accepted request after the failover, which can't begin until this hook has ended.
        print(f"Asked Patroni to promote {primary}.")


def main(file_name):
    config = yaml.safe_load(Path(file_name).read_text())
    # /history answers from Patroni's cache, which may date from before the node came back. /cluster refreshes it.
    ask_patroni(config, "GET", "/cluster")
    # Each entry is [the timeline that ended, its last position, the reason, the time, the node that was promoted].
    history = json.loads(ask_patroni(config, "GET", "/history"))
    if not history:
        return
    timeline = history[-1][0] + 1
    # A replica fetches this file as soon as it connects to a primary on that timeline.
    if Path(config["postgresql"]["data_dir"], "pg_wal", f"{timeline:08X}.history").exists():
        return
    print(f"This node has never followed timeline {timeline}, so its promotion would lose that timeline's writes.")
    if len(history[-1]) > 4:
        hand_over(config, history[-1][4])
    sys.exit(1)


main(*sys.argv[1:])

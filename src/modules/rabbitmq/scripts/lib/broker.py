"""Reports what the management API of a node says about it, the cluster and the queues."""

import json
from collections import Counter
from functools import partial
from typing import NamedTuple

import web
from cluster import list_classic_queues, list_quorum_queues, parse_host, parse_list, require_list
from script import SECRETS, call_within, fact

REQUEST_SECONDS = 3
NAMED_QUEUES_MAX = 5
HEALTH_CHECKS = {"alarms": "local-alarms", "vhosts": "virtual-hosts", "critical": "node-is-quorum-critical"}
# By HTTP status. A failed health check answers 503.
WORDS = {200: "answers", 503: "answers", 401: "wrong-password"}


class Reply(NamedTuple):
    # As WORD of ask_api in rabbitmq.sh.
    word: str
    code: int = 0
    body: str = ""


def ask_api(address, port, user, path):
    send = partial(web.request, address, port, "GET", f"/api{path}", login=(user, SECRETS["MONITOR_PASSWORD"]))
    try:
        code, body = call_within(REQUEST_SECONDS, send)
    except ConnectionRefusedError:
        return Reply("stopped")
    except OSError:
        return Reply("silent")
    return Reply(WORDS.get(code, "refuses"), code, body.decode(errors="replace"))


def report(address, port, user, vhost, queues_path, server_count):
    """Prints the facts of the node at this address. A request without an answer leaves its facts out."""
    ask = partial(ask_api, address, port, user)

    def report_answer(path, function, *arguments):
        reply = ask(path)
        if reply.word == "answers":
            function(reply.body, *arguments)

    nodes = ask("/nodes?columns=name,running,partitions,being_drained")
    fact("broker", nodes.word)
    if nodes.word != "answers":
        return
    fact("broker.nodes", nodes.body.strip())
    report_answer("/overview?columns=node,cluster_name,rabbitmq_version", report_overview)
    for name, path in HEALTH_CHECKS.items():
        health = ask(f"/health/checks/{path}")
        if health.word == "answers":
            fact(f"broker.{name}", "holds" if health.code == 200 else "fails")
    report_answer("/feature-flags?columns=name,state,stability", report_flags)
    report_answer("/vhosts?disable_stats=true", report_vhost, vhost)
    report_answer(queues_path, report_queues, int(server_count))


def report_overview(body):
    overview = json.loads(body)
    for name in ("node", "cluster_name", "rabbitmq_version"):
        if overview.get(name) is not None:
            fact(f"broker.{name}", overview[name])


def report_flags(body):
    stable = (flag for flag in parse_list(body) if flag.get("stability") != "experimental")
    disabled = sorted(flag["name"] for flag in stable if flag.get("state") != "enabled")
    fact("broker.flags-off", ",".join(disabled) if disabled else "none")


def report_vhost(body, name):
    types = {vhost["name"]: vhost.get("default_queue_type") for vhost in parse_list(body)}
    queue_type = types.get(name, "missing")
    fact("vhost.name", name)
    # Without a default queue type, RabbitMQ 3.12 reports the text "undefined".
    fact("vhost.type", "classic" if queue_type in (None, "undefined") else queue_type)


def report_queues(body, server_count):
    """A queue is `short` when a member is offline, and has `few` when some server is not a member."""
    queues = parse_list(body)
    quorum = list_quorum_queues(queues)
    short, few = [], []
    for queue in quorum:
        members, online = (len(require_list(queue.get(key) or [])) for key in ("members", "online"))
        label = f"{queue['vhost']}/{queue['name']} ({online} of {members})"
        if online < members:
            short.append(label)
        elif members < server_count:
            few.append(label)
    fact("queues.count", len(quorum))
    fact("queues.short", len(short))
    fact("queues.few", len(few))
    fact("queues.classic", len(list_classic_queues(queues)))
    if named := short or few:
        fact("queues.named", ", ".join(named[:NAMED_QUEUES_MAX]))
    if leaders := Counter(parse_host(queue.get("leader")) for queue in quorum):
        fact("queues.leaders", " ".join(f"host={host},leads={count}" for host, count in sorted(leaders.items())))

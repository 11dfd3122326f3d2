"""Reports what the management API of a node says about it, the cluster and the queues."""

import json
from collections import Counter

from amqp_client import AmqpError, Connection
from cluster import (
    AMQP_PORT,
    QUEUES_PATH,
    REQUEST_SECONDS,
    ask_api,
    get_nodes,
    list_classic_queues,
    list_quorum_queues,
    parse_host,
    parse_list,
    require_list,
)
from script import INPUTS, SECRETS, fact

NAMED_QUEUES_MAX = 5
NODE_COLUMNS = "name,running,partitions,being_drained"
ALARM_COLUMNS = "mem_alarm,mem_used,mem_limit,disk_free_alarm,disk_free,disk_free_limit"
DEAD_LETTERS = "keybuzz.dead-letters"
HEALTH_CHECKS = {"alarms": "local-alarms", "vhosts": "virtual-hosts", "critical": "node-is-quorum-critical"}


def try_login(vhost):
    """How an application's login ends on this very node: through HAProxy, it is luck which one is tested."""
    try:
        Connection(
            INPUTS["address"], AMQP_PORT, INPUTS["user"], SECRETS["APP_PASSWORD"], vhost, REQUEST_SECONDS
        ).close()
    except AmqpError as error:
        return str(error)
    return "answers"


def report_answer(path, function, *arguments):
    reply = ask_api(path)
    if reply.state == "answers":
        function(reply.body, *arguments)


def report_broker():
    """Prints the facts of this host's node. A request without an answer leaves its facts out.

    Returns `silent` if the node doesn't respond, `incomplete` if the node reports that another node or some queue
    replicas are missing, and `complete` otherwise.
    """
    vhost = INPUTS["vhost"]
    fact("amqp.login", try_login(vhost))
    nodes = ask_api(f"/nodes?columns={NODE_COLUMNS},{ALARM_COLUMNS}")
    fact("broker", nodes.state)
    if nodes.state != "answers":
        return "silent"
    fact("broker.nodes", nodes.body.strip())
    report_answer("/overview?columns=cluster_name,rabbitmq_version", report_overview)
    checks = {name: ask_api(f"/health/checks/{path}") for name, path in HEALTH_CHECKS.items()}
    for name, health in checks.items():
        if health.state == "answers":
            fact(f"broker.{name}", "holds" if health.code == 200 else "fails")
    report_answer("/feature-flags?columns=name,state,stability", report_flags)
    report_answer("/vhosts?disable_stats=true", report_vhost, vhost)
    report_answer(QUEUES_PATH, report_queues, len(get_nodes()))
    report_answer("/queues?columns=vhost,name,type,messages,consumers", report_backlog, vhost)
    if '"running":false' in nodes.body or checks["critical"].code == 503:
        report_answer("/health/checks/alarms", report_alarms)
        return "incomplete"
    return "complete"


def report_alarms(body):
    """A node whose database has crashed counts as down, but its alarm still blocks the publishers of all."""
    if alarms := json.loads(body).get("alarms"):
        fact("broker.alarmed", json.dumps(alarms))


def report_overview(body):
    overview = json.loads(body)
    for name in ("cluster_name", "rabbitmq_version"):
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
    """A queue is `short` when a member is offline, `lost` without a majority, and has `few` unless all are members."""
    queues = parse_list(body)
    quorum = list_quorum_queues(queues)
    short, few, lost = [], [], []
    for queue in quorum:
        members, online = (len(require_list(queue.get(key) or [])) for key in ("members", "online"))
        label = f"{queue['vhost']}/{queue['name']} ({online} of {members})"
        if members and 2 * online <= members:
            lost.append(label)
        if online < members:
            short.append(label)
        elif members < int(server_count):
            few.append(label)
    fact("queues.count", len(quorum))
    fact("queues.short", len(short))
    fact("queues.few", len(few))
    fact("queues.classic", len(list_classic_queues(queues)))
    if lost:
        fact("queues.lost", json.dumps(lost[:NAMED_QUEUES_MAX]))
    if named := short or few:
        fact("queues.named", ", ".join(named[:NAMED_QUEUES_MAX]))
    if quorum:
        fact("queues.first-leader", parse_host(quorum[0].get("leader")))
    if leaders := Counter(parse_host(queue.get("leader")) for queue in quorum):
        fact("queues.leaders", " ".join(f"host={host},leads={count}" for host, count in sorted(leaders.items())))


def report_backlog(body, vhost):
    """Streams are left out, as they keep what was consumed."""
    queues = [queue for queue in parse_list(body) if queue.get("type") != "stream"]
    filled = [queue for queue in queues if queue.get("messages") and not queue["name"].startswith("keybuzz-probe-")]
    filled.sort(key=lambda queue: -queue["messages"])

    def describe(queue):
        name = queue["name"] if queue["vhost"] == vhost else f"{queue['vhost']}/{queue['name']}"
        return {"name": name, "messages": queue["messages"]}

    kinds = {
        "largest": filled[:1],
        "unconsumed": [queue for queue in filled if queue.get("consumers") == 0 and queue["name"] != DEAD_LETTERS],
        "dead": [queue for queue in filled if queue["name"] == DEAD_LETTERS],
    }
    backlog = {kind: list(map(describe, found[:NAMED_QUEUES_MAX])) for kind, found in kinds.items()}
    fact("queues.backlog", json.dumps({**backlog, "uncounted": sum("messages" not in queue for queue in queues)}))

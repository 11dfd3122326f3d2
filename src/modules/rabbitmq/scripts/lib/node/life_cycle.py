"""Tells whether this host's node may leave its cluster, and whether it has left or joined. node.sh calls these."""

from cluster import (
    AMQP_PORT,
    QUEUES_PATH,
    ask_api,
    get_nodes,
    list_classic_queues,
    list_quorum_queues,
    parse_host,
    parse_list,
    read_view,
)
from node import Node
from script import INPUTS, refuse, show_reply
from system import listens

CRITICAL_PATH = "/health/checks/node-is-quorum-critical"


def is_healthy():
    """True if this node is in service, and sees all of our nodes running."""
    is_in_service = ask_api(f"/health/checks/port-listener/{AMQP_PORT}").code == 200
    return is_in_service and all(map((read_view() or {}).get, get_nodes()))


def serves():
    # The last test is slow, so it only runs if some replica is missing.
    return is_healthy() and not (ask_api(CRITICAL_PATH).code == 503 and Node().have_replicas_stopped())


def require_spare():
    """Refuses if a queue would lose its majority without this node."""
    reply, host = ask_api(CRITICAL_PATH), INPUTS["host"]
    if reply.state != "answers":
        refuse(
            f"Could not check whether queues need the node of {host} ({reply.state}).",
            "See nodes-agree in status rabbitmq.",
        )
    if reply.code != 200:
        show_reply(reply.body)
        refuse(f"Some queues would lose their majority without {host}.", "See queue-members in status rabbitmq.")


def describe_caveat():
    """Returns what an approver must know if this node has classic queues. Test writes can't show that risk."""
    reply = ask_api(QUEUES_PATH)
    queues = list_classic_queues(parse_list(reply.body)) if reply.state == "answers" else []
    has_any = any(parse_host(queue.get("node")) == INPUTS["host"] for queue in queues)
    return "; its classic queues may stop and lose messages" if has_any else ""


def is_replaced():
    """True if another node sees this node down, and every quorum queue has its leader elsewhere."""
    host = INPUTS["host"]
    for name, address in get_nodes().items():
        if name != host and (reply := ask_api(QUEUES_PATH, address)).state == "answers":
            leaders = {parse_host(queue.get("leader")) for queue in list_quorum_queues(parse_list(reply.body))}
            return not leaders & {host, "none"} and (view := read_view(address)) is not None and not view.get(host)
    return False


def has_joined():
    """True if every reachable node sees this node running, and this node accepts clients."""
    views = filter(None, map(read_view, get_nodes().values()))
    return all(view.get(INPUTS["host"]) for view in views) and listens(AMQP_PORT)


def ask_membership(partner):
    """Returns `member` if the partner's node lists this host, `stranger` if it doesn't, and None without an answer."""
    view = read_view(get_nodes()[partner])
    # If the list has only this host, then this host is the partner and is alone. So it has not joined a cluster.
    if not view or set(view) == {INPUTS["host"]}:
        return None
    return "member" if INPUTS["host"] in view else "stranger"

"""The cluster's controllers. They run on every server, but only the one with etcd's leader acts."""
import time, uuid
import store
from pki import now

GRACE_SECONDS = 5
APPS = "apis/apps/v1"
SYSTEM = [("coredns", 1), ("local-path-provisioner", 1), ("metrics-server", 1)]


def is_leader():
    status = store.etcd("/v3/maintenance/status", {})
    return status["leader"] == status["header"]["member_id"]


def seconds_since(text):
    return time.time() - (time.mktime(time.strptime(text, "%Y-%m-%dT%H:%M:%SZ")) - time.timezone)


def ready_of(one):
    return next((item for item in one.get("status", {}).get("conditions", []) if item["type"] == "Ready"), {"status": "Unknown"})


def is_ready(one):
    return ready_of(one)["status"] == "True"


def watch_nodes():
    for node in store.list_of("/api/v1/nodes/"):
        ready = ready_of(node)
        if ready["status"] == "Unknown" or seconds_since(ready["lastHeartbeatTime"]) <= GRACE_SECONDS:
            continue
        for one in node["status"]["conditions"]:
            if one["type"] != "EtcdIsVoter":
                one |= {"status": "Unknown", "reason": "NodeStatusUnknown", "message": "Kubelet stopped posting node status.", "lastTransitionTime": now()}
        store.patch(f"/api/v1/nodes/-/{node['metadata']['name']}", {"status": {"conditions": node["status"]["conditions"]}})


def pods_of(owner):
    prefix = f"/api/v1/pods/{owner['metadata']['namespace']}/"
    return [pod for pod in store.list_of(prefix) if pod["metadata"]["ownerReferences"][0]["uid"] == owner["metadata"]["uid"]]


def make_pod(owner, kind, node):
    template = owner["spec"]["template"]
    meta = {
        "name": f"{owner['metadata']['name']}-{uuid.uuid4().hex[:5]}", "namespace": owner["metadata"]["namespace"],
        "labels": template["metadata"]["labels"],
        "ownerReferences": [{"kind": kind, "name": owner["metadata"]["name"], "uid": owner["metadata"]["uid"], "controller": True}],
    }
    key = f"/api/v1/pods/{meta['namespace']}/{meta['name']}"
    return store.create(key, {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": {**template["spec"], "nodeName": node}})


def save(resource, owner, status):
    if {key: owner.get("status", {}).get(key) for key in status} != status:
        store.patch(f"/{APPS}/{resource}/{owner['metadata']['namespace']}/{owner['metadata']['name']}", {"status": status})


def run_daemonset(one, nodes, ready_nodes):
    wanted = one["spec"]["template"]["spec"].get("nodeSelector", {})
    homes = [node["metadata"]["name"] for node in nodes if all(node["metadata"]["labels"].get(key) == value for key, value in wanted.items())]
    pods = pods_of(one)
    for home in homes:
        if not any(pod["spec"]["nodeName"] == home for pod in pods):
            make_pod(one, "DaemonSet", home)
    up = sum(is_ready(pod) and pod["spec"]["nodeName"] in ready_nodes for pod in pods)
    save("daemonsets", one, {"desiredNumberScheduled": len(homes), "numberReady": up})


def run_deployment(one, nodes, ready_nodes):
    """Creates missing pods. It never replaces one, so there are no rollouts."""
    pods = pods_of(one)
    open_nodes = [node["metadata"]["name"] for node in nodes if not node.get("spec", {}).get("unschedulable") and node["metadata"]["name"] in ready_nodes]
    if open_nodes and len(pods) < one["spec"].get("replicas", 1):
        make_pod(one, "Deployment", min(open_nodes, key=lambda name: sum(pod["spec"]["nodeName"] == name for pod in pods)))
    up = sum(is_ready(pod) and pod["spec"]["nodeName"] in ready_nodes for pod in pods)
    save("deployments", one, {"replicas": len(pods), "updatedReplicas": len(pods), "readyReplicas": up, "availableReplicas": up,
                              "observedGeneration": one["metadata"]["generation"]})


def run_service(one, ready_nodes):
    """K3s does not need this, but `deploy all` ends with a check of the apps' endpoints."""
    meta, selector = one["metadata"], one["spec"].get("selector", {})
    pods = [pod for pod in store.list_of(f"/api/v1/pods/{meta['namespace']}/") if all(pod["metadata"]["labels"].get(key) == value for key, value in selector.items())]
    endpoints = [{"addresses": ["10.42.0.1"], "nodeName": pod["spec"]["nodeName"], "conditions": {"ready": True}, "targetRef": {"name": pod["metadata"]["name"]}}
                 for pod in pods if is_ready(pod) and pod["spec"]["nodeName"] in ready_nodes]
    store.apply(f"/apis/discovery.k8s.io/v1/endpointslices/{meta['namespace']}/{meta['name']}", {
        "metadata": {"name": meta["name"], "namespace": meta["namespace"], "labels": {"kubernetes.io/service-name": meta["name"]}}, "endpoints": endpoints})


def create_system():
    """Creates the workloads that K3s includes."""
    for name, replicas in SYSTEM:
        labels = {"k8s-app": name}
        store.apply(f"/{APPS}/deployments/kube-system/{name}", {
            "metadata": {"name": name, "namespace": "kube-system"},
            "spec": {"replicas": replicas, "selector": {"matchLabels": labels},
                     "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": name, "image": f"fake/{name}"}]}}}})


def reconcile():
    watch_nodes()
    if not store.list_of(f"/{APPS}/deployments/kube-system/"):
        create_system()
    nodes = store.list_of("/api/v1/nodes/")
    ready_nodes = {node["metadata"]["name"] for node in nodes if is_ready(node)}
    for one in store.list_of(f"/{APPS}/daemonsets/"):
        run_daemonset(one, nodes, ready_nodes)
    for one in store.list_of(f"/{APPS}/deployments/"):
        run_deployment(one, nodes, ready_nodes)
    for one in store.list_of("/api/v1/services/"):
        run_service(one, ready_nodes)


def run():
    while True:
        try:
            if is_leader():
                reconcile()
        except Exception as error:
            print(f"controllers: {error!r}", flush=True)
        time.sleep(0.3)

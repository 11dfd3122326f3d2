"""The verbs of kubectl that the module k3s uses, with kubectl's exit codes."""
import base64, json, sys, tempfile
import pki, yaml

PLURALS = {"Ingress": "ingresses", "IngressClass": "ingressclasses", "NetworkPolicy": "networkpolicies"}
CLUSTER_WIDE = {"Namespace", "ClusterRole", "ClusterRoleBinding", "IngressClass", "Node", "PriorityClass"}


class Client:
    def __init__(self, options):
        found = yaml.safe_load(pki.read(options.get("kubeconfig") or pki.KUBECONFIG))
        cluster, user = found["clusters"][0]["cluster"], found["users"][0]["user"]
        self.server = options.get("server") or cluster["server"]
        self.seconds = float(options.get("request-timeout", "10s").rstrip("s"))
        with tempfile.TemporaryDirectory(dir="/dev/shm") as home:
            paths = []
            for name, data in (("ca", cluster["certificate-authority-data"]), ("crt", user["client-certificate-data"]), ("key", user["client-key-data"])):
                pki.write(f"{home}/{name}", base64.b64decode(data).decode())
                paths.append(f"{home}/{name}")
            self.context = pki.client_context(*paths)

    def ask(self, method, path, body=None, kind="application/json"):
        try:
            status, text = pki.ask(self.server, method, path, body, self.context, {"Content-Type": kind}, self.seconds)
        except OSError as error:
            sys.exit(f"Unable to connect to the server: {error}")
        return status, text

    def must(self, *request):
        status, text = self.ask(*request)
        if status >= 400:
            sys.exit(f"Error from server: {text.strip()}")
        return text


def path_of(one):
    version, kind, meta = one["apiVersion"], one["kind"], one["metadata"]
    plural = PLURALS.get(kind, f"{kind.lower()}s")
    root = f"/api/{version}" if "/" not in version else f"/apis/{version}"
    space = "" if kind in CLUSTER_WIDE else f"/namespaces/{meta.get('namespace', 'default')}"
    return f"{root}{space}/{plural}/{meta['name']}"


def documents(options):
    text = sys.stdin.read() if options["f"] == "-" else pki.read(options["f"])
    for one in yaml.safe_load_all(text):
        yield from one["items"] if one.get("kind") == "List" else [one]


def get(client, paths):
    """Prints the objects that exist, as with --ignore-not-found -o json."""
    found = [json.loads(client.must("GET", path)) for path in paths if client.ask("GET", path)[0] != 404]
    if found:
        print(json.dumps({"items": found}, indent=4))
    return 0


def apply(client, options):
    query = "?dryRun=All" if "dry-run" in options else ""
    applied = [json.loads(client.must("PATCH", path_of(one) + query, json.dumps(one), "application/apply-patch+yaml")) for one in documents(options)]
    if "output" in options:
        print(json.dumps({"items": applied}, indent=4))
    return 0


def drain(client, name):
    client.must("PATCH", f"/api/v1/nodes/{name}", json.dumps({"spec": {"unschedulable": True}}), "application/merge-patch+json")
    for pod in json.loads(client.must("GET", f"/api/v1/pods?fieldSelector=spec.nodeName={name}"))["items"]:
        if pod["metadata"]["ownerReferences"][0]["kind"] != "DaemonSet":
            client.must("POST", f"{path_of(pod)}/eviction", "{}")
    return 0


def parse(arguments):
    """Returns options by their long names, and the other words."""
    options, words, rest = {}, [], list(arguments)
    short = {"-f": "f", "-n": "namespace", "-o": "output"}
    while rest:
        word = rest.pop(0)
        if word in short:
            options[short[word]] = rest.pop(0)
        elif word in ("--kubeconfig", "--server", "--raw"):
            options[word[2:]] = rest.pop(0)
        elif word.startswith("--"):
            name, _, value = word[2:].partition("=")
            options[name] = value or "true"
        else:
            words.append(word)
    return options, words


def main(arguments):
    options, words = parse(arguments)
    client, verb = Client(options), words[0]
    if "raw" in options:
        method = {"get": "GET", "create": "POST", "delete": "DELETE", "replace": "PUT"}[verb]
        print(client.must(method, options["raw"], "".join(sys.stdin.read()) if verb == "create" else None))
        return 0
    if verb == "get" and "f" in options:
        return get(client, [path_of(one) for one in documents(options)])
    if verb == "get":
        kind, _, name = words[1].partition("/")
        root = "/apis/apps/v1" if kind == "deployment" else "/api/v1"
        path = f"{root}/namespaces/{options['namespace']}/{kind}s"
        names = [name] if name else [one["metadata"]["name"] for one in json.loads(client.must("GET", path))["items"]]
        return get(client, [f"{path}/{one}" for one in names])
    if verb == "apply":
        return apply(client, options)
    if verb in ("cordon", "uncordon"):
        client.must("PATCH", f"/api/v1/nodes/{words[1]}", json.dumps({"spec": {"unschedulable": True if verb == "cordon" else None}}), "application/merge-patch+json")
        return 0
    if verb == "drain":
        return drain(client, words[1])
    sys.exit(f"fake-k3s: kubectl {' '.join(arguments)}: unknown")

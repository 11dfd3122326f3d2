"""Requests to this master's Kubernetes API, as the cluster's administrator. kubectl would take 0.1 s to start for each.

workloads.sh sets the variables KUBE_ADDRESS and KUBE_CONFIG.
"""

import base64
import json
import os
import re
import ssl
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import cache
from http import HTTPStatus
from http.client import HTTPException, HTTPSConnection
from pathlib import Path
from urllib.parse import urlencode

from kube import list_items

PORT = 6443
ANSWER_SECONDS = 10

# The resources that are not in api/v1.
GROUPS = {
    "cronjobs": "batch/v1",
    "daemonsets": "apps/v1",
    "deployments": "apps/v1",
    "endpointslices": "discovery.k8s.io/v1",
    "horizontalpodautoscalers": "autoscaling/v2",
    "ingresses": "networking.k8s.io/v1",
    "jobs": "batch/v1",
    "replicasets": "apps/v1",
    "statefulsets": "apps/v1",
}


class ApiError(Exception):
    """`status` is that of the response; None when there was none."""

    def __init__(self, message, status=None):
        super().__init__(message)
        self.status = status


@cache
def load_certificates():
    """K3s and kubeadm both embed them in the kubeconfig."""
    config = Path(os.environ["KUBE_CONFIG"]).read_text()
    embedded = {key: base64.b64decode(data) for key, data in re.findall(r'([a-z-]+)-data"?: "?([\w+/=]+)', config)}
    context = ssl.create_default_context(cadata=embedded["certificate-authority"].decode())
    # The API's certificate may lack the private address, and the extensions that Python 3.13 demands.
    context.check_hostname = False
    context.verify_flags = ssl.VERIFY_DEFAULT
    with open(os.memfd_create("client"), "wb", buffering=0) as file:
        file.write(embedded["client-certificate"] + b"\n" + embedded["client-key"])
        context.load_cert_chain(f"/proc/self/fd/{file.fileno()}")
    return context


def send(method, path, body=None, content_type="application/json"):
    """Returns the text of the response. Raises ApiError."""
    try:
        address, context = os.environ["KUBE_ADDRESS"], load_certificates()
        with closing(HTTPSConnection(address, PORT, timeout=ANSWER_SECONDS, context=context)) as connection:
            connection.request(method, path, body and json.dumps(body), {"Content-Type": content_type})
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
    except (OSError, HTTPException) as error:
        raise ApiError("the Kubernetes API is not responding") from error
    if response.status != HTTPStatus.OK:
        message = json.loads(text).get("message") if text.startswith("{") else None
        raise ApiError(message or f"the Kubernetes API returns {response.status}", response.status)
    return text


def locate(resource, namespace="", name="", **query):
    group = f"apis/{GROUPS[resource]}" if resource in GROUPS else "api/v1"
    parts = (group, namespace and f"namespaces/{namespace}", resource, name)
    return f"/{'/'.join(filter(None, parts))}?{urlencode(query)}"


def list_objects(resource, namespace="", **query):
    """Without a namespace, those of the whole cluster."""
    return list_items(json.loads(send("GET", locate(resource, namespace, **query))))


def list_in_parallel(resources, namespace=""):
    """The objects of each of these resources, by resource."""
    with ThreadPoolExecutor(len(resources)) as pool:
        return dict(zip(resources, pool.map(lambda one: list_objects(one, namespace), resources), strict=True))


def read(resource, namespace, name):
    """Empty when the object doesn't exist."""
    try:
        return json.loads(send("GET", locate(resource, namespace, name)))
    except ApiError as error:
        if error.status == HTTPStatus.NOT_FOUND:
            return {}
        raise


def patch(resource, namespace, name, changes):
    """A list is a JSON patch, a dict a merge patch. Returns the changed object."""
    content_type = f"application/{'json' if isinstance(changes, list) else 'merge'}-patch+json"
    path = locate(resource, namespace, name, fieldManager="keybuzz-release")
    return json.loads(send("PATCH", path, changes, content_type))

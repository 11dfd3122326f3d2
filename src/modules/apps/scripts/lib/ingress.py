"""Requests to apps through the cluster's ingress. An entry point is the address of a worker or load balancer."""

import re
import socket
import ssl
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from functools import cache
from http.client import HTTPConnection, HTTPException
from urllib.parse import urlsplit

import api
from kube import get, get_name

CONNECT_SECONDS = 2
ANSWER_SECONDS = 5
REQUESTS_AT_ONCE = 16

# In the place of an HTTP status: nothing accepts the connection, or no response follows.
ABSENT, SILENT = "absent", "none"

# Certificates are judged by the check `tls`.
UNVERIFIED = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
UNVERIFIED.check_hostname = False
UNVERIFIED.verify_mode = ssl.CERT_NONE

# By port, the entry point that accepted the last connection.
last_working = {}


def map_in_parallel(function, items):
    with ThreadPoolExecutor(REQUESTS_AT_ONCE) as pool:
        return list(pool.map(function, items))


def connect(entry_points, tls_host=None):
    """A socket to any of them: to port 443 with TLS for this host name, else to port 80. Or ABSENT or SILENT."""
    port, failure = 443 if tls_host else 80, ABSENT
    for address in sorted(entry_points, key=lambda one: one != last_working.get(port)):
        # Kubernetes accepts host names that are too long for TLS.
        with suppress(OSError, UnicodeError):
            connection = socket.create_connection((address, port), CONNECT_SECONDS)
            connection.settimeout(ANSWER_SECONDS)
            # A worker that expects the PROXY protocol drops the handshake, and works through a load balancer.
            failure = SILENT
            if tls_host:
                connection = UNVERIFIED.wrap_socket(connection, server_hostname=tls_host)
            last_working[port] = address
            return connection
    return failure


def request(entry_points, url):
    """The HTTP status as text, or ABSENT or SILENT."""
    scheme, host, path, *_ = urlsplit(url)
    connection = connect(entry_points, host if scheme == "https" else None)
    if connection in (ABSENT, SILENT):
        return connection
    with closing(HTTPConnection(host)) as client:
        client.sock = connection
        try:
            client.request("GET", path, headers={"User-Agent": "KeyBuzz"})
            return str(client.getresponse().status)
        except (OSError, HTTPException):
            return SILENT


def list_tls_hosts(ingress):
    return [host for entry in get(ingress, "spec", "tls", default=[]) for host in get(entry, "hosts", default=[])]


def list_routes(ingress):
    """Yields the host name, path and Service of each rule. A wildcard becomes a name that it covers."""
    default = [{"backend": get(ingress, "spec", "defaultBackend", default={})}]
    for rule in get(ingress, "spec", "rules", default=[{}]):
        for path in get(rule, "http", "paths", default=default):
            # Of a regular expression, only the start.
            prefix = re.match(r"(?:[\w/~%-]|\.(?![*+]))*", path.get("path", ""), re.ASCII)[0] or "/"
            yield rule.get("host", "").replace("*", "keybuzz"), prefix, get(path, "backend", "service", "name")


def covers(names, host):
    return host in names or f"*.{host.partition('.')[2]}" in names


def list_own_routes(app):
    """The Ingresses of the app's namespace, and those of their routes that lead to it."""
    objects = api.list_in_parallel(["services", "ingresses"], app.namespace)
    labels = get(app.template, "metadata", "labels", default={}).items()
    selectors = {get_name(one): get(one, "spec", "selector") for one in objects["services"]}
    services = [name for name, selector in selectors.items() if selector and selector.items() <= labels]
    ingresses = objects["ingresses"]
    return ingresses, [route for one in ingresses for route in list_routes(one) if route[2] in services]


def list_urls(app, entry_points):
    """For each host name that routes to the app, the URL with the shortest path."""
    ingresses, routes = list_own_routes(app)
    paths = {host or entry_points[0]: path for host, path, _ in sorted(routes, key=lambda route: -len(route[1]))}
    secured = [host for one in ingresses for host in list_tls_hosts(one)]

    def choose_url(host):
        # Without `tls` too, an ingress may serve HTTPS, and answer HTTP with a redirect of its own.
        secure, plain = (f"{scheme}://{host}{paths[host]}" for scheme in ("https", "http"))
        if covers(secured, host):
            return secure
        status = request(entry_points, secure)
        is_served = status not in (ABSENT, SILENT) and (
            status != "404" or request(entry_points, plain) in ("301", "308")
        )
        return secure if is_served else plain

    return map_in_parallel(choose_url, sorted(paths))


@cache
def parse_certificate(certificate):
    """The days until it expires, and the names that it covers."""
    command = ["openssl", "x509", "-inform", "DER", "-noout", "-enddate", "-ext", "subjectAltName"]
    text = subprocess.run(command, input=certificate, capture_output=True, check=True).stdout.decode(errors="replace")
    expiry = ssl.cert_time_to_seconds(re.search(r"^notAfter=(.+)$", text, re.M)[1])
    return int((expiry - time.time()) // 86400), re.findall(r"dns:([^\s,]+)", text.lower())


def inspect_certificate(entry_points, host):
    """As Certificate in state.ts."""
    connection = connect(entry_points, host)
    if connection in (ABSENT, SILENT):
        return {"host": host, "state": connection}
    with connection:
        days, names = parse_certificate(connection.getpeercert(binary_form=True))
    return {"host": host, "state": "covered" if covers(names, host) else "uncovered", "days": days}


def list_certificates(entry_points, ingresses):
    """What is served for each host name. One that no Ingress lists under `tls` needs no certificate."""
    secured = [host for one in ingresses for host in list_tls_hosts(one)]
    hosts = sorted({host for one in ingresses for host, *_ in list_routes(one) if host})
    # If no entry point is open, don't wait for all of them for each name.
    is_open = hosts and inspect_certificate(entry_points, hosts[0])["state"] != ABSENT
    found = map_in_parallel(lambda host: inspect_certificate(entry_points if is_open else [], host), hosts)
    return [one for one in found if one["state"] == "covered" or covers(secured, one["host"])]

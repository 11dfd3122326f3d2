"""Finds the digest of a tag (github.com/opencontainers/distribution-spec, "Pulling manifests")."""

import base64
import glob
import hashlib
import ipaddress
import json
import re
import socket
import ssl
from http.client import HTTPException
from urllib.error import HTTPError, URLError
from urllib.parse import urlencode, urlsplit
from urllib.request import Request, urlopen

import api
from kube import get
from logs import read_secret

ANSWER_SECONDS = 10
BODY_BYTES_MAX = 4 * 1024 * 1024
DOCKER_HUB = "registry-1.docker.io"
MANIFEST_TYPES = (
    "application/vnd.oci.image.index.v1+json",
    "application/vnd.oci.image.manifest.v1+json",
    "application/vnd.docker.distribution.manifest.list.v2+json",
    "application/vnd.docker.distribution.manifest.v2+json",
)


class RegistryError(Exception):
    """Its text is a sentence."""


def split_image(image):
    """The repository, tag and digest; the last two may be empty."""
    return re.fullmatch(r"([^@]*?)(?::([^:/@]+))?(?:@(.*))?", image).groups("")


def name_version(image):
    _, tag, digest = split_image(image)
    return tag or digest[:19] or "latest"


def normalize_host(host):
    return DOCKER_HUB if host in ("docker.io", "index.docker.io") else host


def split_repository(repository):
    """The registry, and the name in it."""
    first, _, rest = repository.partition("/")
    has_host = rest and re.search(r"[.:]|^localhost$", first)
    host, name = (normalize_host(first), rest) if has_host else (DOCKER_HUB, repository)
    return host, f"library/{name}" if host == DOCKER_HUB and "/" not in name else name


def list_logins(app, host):
    """Yields an Authorization header for each of the app's pull secrets that has a login for this registry."""
    spec = app.template["spec"]
    account = api.read("serviceaccounts", app.namespace, spec.get("serviceAccountName", "default"))
    for reference in spec.get("imagePullSecrets") or account.get("imagePullSecrets", []):
        config = json.loads(read_secret(app.namespace, reference.get("name", "")).get(".dockerconfigjson", "{}"))
        for address, login in get(config, "auths", default={}).items():
            if normalize_host(re.sub(r"^https?://", "", address).split("/")[0]) == host:
                pair = f"{login.get('username')}:{login.get('password')}"
                yield f"Basic {login.get('auth') or base64.b64encode(pair.encode()).decode()}"


def is_private(url):
    return ipaddress.ip_address(socket.gethostbyname(urlsplit(url).hostname or "")).is_private


def fetch(method, url, authorization):
    """The response, whatever its status. Only in a private network may a registry do without TLS."""
    if not url.startswith("https://") and not (url.startswith("http://") and is_private(url)):
        raise URLError("no TLS")
    context = ssl.create_default_context()
    for authority in glob.glob(f"/etc/containerd/certs.d/{glob.escape(urlsplit(url).netloc)}/*.crt"):
        context.load_verify_locations(authority)
    request = Request(url, method=method, headers={"Accept": ", ".join(MANIFEST_TYPES)})
    if authorization:
        request.add_unredirected_header("Authorization", authorization)
    try:
        return urlopen(request, timeout=ANSWER_SECONDS, context=context)
    except HTTPError as response:
        return response
    except URLError as error:
        lacks_tls = isinstance(error.reason, ssl.SSLError | ConnectionRefusedError)
        is_untrusted = isinstance(error.reason, ssl.SSLCertVerificationError)
        if url.startswith("https://") and lacks_tls and not is_untrusted and is_private(url):
            return fetch(method, url.replace("https", "http", 1), authorization)
        raise


def answer_challenge(challenge, login):
    """The Authorization header that the registry asks for; None if it refuses this login."""
    if not challenge.lower().startswith("bearer"):
        return login
    fields = dict(re.findall(r'(\w+)="([^"]*)"', challenge))
    response = fetch("GET", f"{fields.pop('realm', '')}?{urlencode(fields)}", login)
    token = re.search(rb'"(?:access_)?token"\s*:\s*("[ !#-~]+")', response.read(BODY_BYTES_MAX))
    return token and f"Bearer {json.loads(token[1])}"


def look_up(app, host, url):
    authorization = None
    response = fetch("HEAD", url, authorization)
    if response.status == 401:
        challenge = response.headers.get("WWW-Authenticate", "")
        for login in [*list_logins(app, host), None]:
            authorization = answer_challenge(challenge, login)
            response = fetch("HEAD", url, authorization)
            if response.status not in (401, 403):
                break
    digest = response.headers.get("Docker-Content-Digest", "")
    if response.status == 200 and not re.fullmatch(r"sha256:[0-9a-f]{64}", digest):
        response = fetch("GET", url, authorization)
        digest = f"sha256:{hashlib.sha256(response.read(BODY_BYTES_MAX)).hexdigest()}"
    return response.status, digest


def resolve(app, repository, tag):
    """The digest; None when there is no such tag. Raises RegistryError."""
    host, name = split_repository(repository)
    try:
        status, digest = look_up(app, host, f"https://{host}/v2/{name}/manifests/{tag}")
    except (OSError, HTTPException, ValueError) as error:
        is_untrusted = isinstance(getattr(error, "reason", None), ssl.SSLCertVerificationError)
        problem = "has a certificate that the master doesn't trust" if is_untrusted else "is unreachable"
        raise RegistryError(f"The registry {host} {problem}.") from error
    if status in (401, 403):
        raise RegistryError(f"The registry {host} refused the login for {name}.")
    if status not in (200, 404):
        raise RegistryError(f"The registry {host} returns {status}.")
    return digest if status == 200 else None

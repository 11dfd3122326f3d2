"""Signed requests (Signature Version 4) to whichever node of MinIO responds."""

import hashlib
import hmac
import json
import re
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, nullcontext
from dataclasses import dataclass, field
from http.client import HTTPConnection, HTTPException
from itertools import islice
from pathlib import Path
from urllib.parse import quote as encode
from urllib.parse import unquote_plus, urlencode
from xml.etree import ElementTree
from zipfile import BadZipFile

from store import BackupError, quote

PORT = 9000
ADMIN = "minio/admin/v3"
REPLY_BYTES_MAX = 64 << 20
CONNECT_SECONDS, WAIT_SECONDS = 3, 120
STREAMS = 8

PAYLOAD_HASH = "x-amz-content-sha256"


@dataclass(frozen=True)
class Request:
    """`allowed` are the statuses that don't count as errors."""

    path: str
    query: dict = field(default_factory=dict)
    method: str = "GET"
    headers: dict = field(default_factory=dict)
    file: Path | None = None
    allowed: tuple = (200,)


@dataclass(frozen=True)
class Listed:
    """An object in a bucket's list. `name` is a hash that changes with each write and with its tags."""

    key: str
    tags: str
    name: str
    size: int


@contextmanager
def parsing():
    """Explains a reply that is not as MinIO documents it."""
    try:
        yield
    except (AttributeError, BadZipFile, LookupError, SyntaxError, TypeError, ValueError) as error:
        raise BackupError(f"Can't read a reply from MinIO: {quote(error)}.", "Type `status minio`.") from error


def map_in_parallel(function, items):
    """Yields the results. In batches, so that it ends soon after the caller does."""
    rest = iter(items)
    with ThreadPoolExecutor(STREAMS) as pool:
        while batch := list(islice(rest, 100)):
            yield from pool.map(function, batch)


def hash_file(path):
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def read_body(response):
    body = response.read(REPLY_BYTES_MAX)
    if response.length or len(body) == REPLY_BYTES_MAX:
        raise ConnectionError("the response is cut off or too long")
    return body


def parse_listed(element):
    key, tags, *rest = (element.findtext("{*}" + name, "") for name in ("Key", "UserTags", "ETag", "LastModified"))
    name = hashlib.sha256(json.dumps([key, tags, *rest]).encode()).hexdigest()
    return Listed(unquote_plus(key, errors="strict"), tags, name, int(element.findtext("{*}Size")))


class Client:
    """Logs in as MinIO's root user. Its methods raise BackupError."""

    def __init__(self, source):
        self.addresses = source.addresses
        self.user, self.password = source.locate_secret("login").read_text().split("\n")[:2]

    def sign(self, request, address):
        """Returns the URL and the headers. As in http.client, each character of a header stands for a byte."""
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        headers = {PAYLOAD_HASH: "UNSIGNED-PAYLOAD", **request.headers, "host": f"{address}:{PORT}", "x-amz-date": now}
        path, query = encode(f"/{request.path}"), urlencode(sorted(request.query.items()), quote_via=encode)
        names, scope = ";".join(sorted(headers)), (now[:8], "us-east-1", "s3", "aws4_request")
        words = {
            name: text.encode("latin-1").decode(errors="surrogateescape").split() for name, text in headers.items()
        }
        lines = (f"{name}:{' '.join(words[name])}" for name in sorted(words))
        canonical = "\n".join([request.method, path, query, *lines, "", names, headers[PAYLOAD_HASH]])
        digest = hashlib.sha256(canonical.encode(errors="surrogateescape")).hexdigest()
        key = f"AWS4{self.password}".encode()
        for part in (*scope, f"AWS4-HMAC-SHA256\n{now}\n{'/'.join(scope)}\n{digest}"):
            key = hmac.digest(key, part.encode(), "sha256")
        login = f"AWS4-HMAC-SHA256 Credential={self.user}/{'/'.join(scope)},SignedHeaders={names},Signature={key.hex()}"
        length = request.file.stat().st_size if request.file else 0
        return f"{path}?{query}", {**headers, "authorization": login, "content-length": length, "connection": "close"}

    def ask_node(self, address, request, read):
        url, headers = self.sign(request, address)
        with closing(HTTPConnection(address, PORT, CONNECT_SECONDS, blocksize=1 << 20)) as connection:
            connection.connect()
            connection.sock.settimeout(WAIT_SECONDS)
            with open(request.file, "rb") if request.file else nullcontext() as body:
                connection.request(request.method, url, body, headers)
            with connection.getresponse() as response:
                if response.status in request.allowed:
                    return read(response)
                code = re.search(r'(?:<Code>|"Code":")(\w+)', response.read(4096).decode("latin-1"))
        if code and code[1] in ("InvalidAccessKeyId", "SignatureDoesNotMatch"):
            raise BackupError("MinIO rejects the login of the backup host.", "Type `deploy backup`.")
        raise ConnectionError(code[1] if code else f"HTTP {response.status}")

    def ask(self, request, read=read_body):
        """Returns what `read` makes of the response. A node that fails is tried last from then on."""
        causes = []
        for address in self.addresses:
            try:
                return self.ask_node(address, request, read)
            except (OSError, HTTPException) as error:
                causes.append(str(error))
                self.addresses = [*(other for other in self.addresses if other != address), address]
        action = f"{'write' if request.method == 'PUT' else 'read'} {quote('/' + request.path)}"
        reason = f"Could not {action} in MinIO: {quote('; '.join(dict.fromkeys(causes)))}."
        raise BackupError(reason, "Type `status minio`.")

    def has(self, path):
        return self.ask(Request(path, method="HEAD", allowed=(200, 404)), lambda response: response.status == 200)

    def read_info(self):
        return json.loads(self.ask(Request(f"{ADMIN}/info")))

    def list_buckets(self):
        """Returns those that exist and those that are gone, without those of our test writes.

        MinIO lists a deleted or lost bucket for as long as one of three nodes has some of it left.
        The names are safe as names of files.
        """
        names = [one.text for one in ElementTree.fromstring(self.ask(Request(""))).iterfind(".//{*}Bucket/{*}Name")]
        if not all(re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9._:-]{2,62}", name) for name in names):
            raise ValueError("a bucket has an invalid name")
        listed = [name for name in names if not re.match(r"keybuzz-probe(-|$)", name)]
        present = list(filter(self.has, listed))
        return present, [name for name in listed if name not in present]

    def list_objects(self, bucket):
        """Yields the bucket's current objects."""
        query = {"list-type": "2", "encoding-type": "url", "metadata": "true"}
        while True:
            page = ElementTree.fromstring(self.ask(Request(bucket, query)))
            yield from map(parse_listed, page.iterfind("{*}Contents"))
            if page.find("{*}IsTruncated").text == "false":
                return
            query["continuation-token"] = page.find("{*}NextContinuationToken").text

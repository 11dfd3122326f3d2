"""Test writes to MinIO: objects, which are on a write quorum of drives once they are acknowledged. curl signs them.

Settings: port, seconds (how long the probe runs at most), directory (for the objects' body and what is read back), and
user (empty unless MinIO was adopted).
"""

import hashlib
import os
import re
import subprocess
import time
from contextlib import nullcontext
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from health import Request
from script import SECRETS, fail
from writes import Ack, BaseDriver, RefusedError

BUCKET = "keybuzz-probe"
OBJECT_BYTES = 16384
# Through each endpoint.
WRITES_PER_SECOND = 5
SLOW_WRITES_PER_SECOND = 2


def build_curl(*options, body=b""):
    """The command for requests with this body. curl reads the login and the URLs from stdin."""
    signing = ["--aws-sigv4", "aws:amz:us-east-1:s3", "-H", f"x-amz-content-sha256: {hashlib.sha256(body).hexdigest()}"]
    return ["curl", "-q", "-s", "-K", "-", "--noproxy", "*", *signing, *options]


def read_result(curl, _number):
    """Waits for curl's next upload. It has one for each number, in their order."""
    code = curl.stderr.readline().strip()
    if code == "200":
        return Ack()
    if code.isdigit() and code != "000":
        raise RefusedError
    if not code:
        # curl has ended, so nothing else slows the attempts down.
        time.sleep(1)
    raise ConnectionError


@dataclass
class Driver(BaseDriver):
    # The curl process of each endpoint.
    uploaders: dict = field(default_factory=dict)

    safe_by = "a write quorum"
    clients_move = True

    def prepare(self):
        code, error = self.ask_bucket(next(iter(self.servers.values())), "PUT")
        if code not in ("200", "409"):
            reason = f"Could not create the bucket for test writes: {error}."
            fail(reason, "See the checks live, quorum and entry of minio.")
        self.body.write_bytes(os.urandom(OBJECT_BYTES))

    def connect(self, endpoint):
        """One curl does all uploads of an endpoint. It keeps its connection, and opens another after an error."""
        if endpoint not in self.uploaders:
            self.uploaders[endpoint] = self.start_uploads(endpoint)
        return nullcontext(partial(read_result, self.uploaders[endpoint]))

    def kept(self, endpoint, numbers):
        """Asks each node for what is still missing: one that has just come back may not find what the others have."""
        intact = set()
        for address in self.list_serving():
            if missing := numbers - intact:
                intact |= self.read_back(address, endpoint, missing)
        return intact

    def clean_up(self):
        """Like `mc rb --force`. Deleting the logged objects doesn't always empty the bucket after a node was killed."""
        code, error = self.ask_bucket(self.list_serving()[0], "DELETE", "-H", "x-minio-force-delete: true")
        if not code.startswith("2") and code != "404":
            raise RuntimeError(f"bucket {BUCKET}: {error}")

    @property
    def body(self):
        return Path(self.settings["directory"], "body")

    def build_config(self, transfers):
        """curl's stdin. Each transfer is a dict of its options."""
        login = f"{self.settings['user'] or SECRETS['ROOT_USER']}:{SECRETS['ROOT_PASSWORD']}"
        sections = [{"user": login.replace("\\", "\\\\").replace('"', '\\"')}, *transfers]
        return "".join(f'{name} = "{value}"\n' for section in sections for name, value in section.items())

    def run_curl(self, transfers, *options):
        """Returns what curl prints."""
        command = build_curl("--connect-timeout", "2", *options)
        config = self.build_config(transfers)
        return subprocess.run(
            command, input=config, capture_output=True, text=True, errors="replace", check=False
        ).stdout

    def start_uploads(self, endpoint):
        # Unlike stdout, stderr is not buffered.
        report = ["-w", "%{stderr}%{http_code}\n"]
        rate = SLOW_WRITES_PER_SECOND if self.is_slow else WRITES_PER_SECOND
        timing = ["--rate", f"{rate}/s", "--connect-timeout", "1", "--max-time", "3"]
        command = build_curl(*report, *timing, body=self.body.read_bytes())
        prefix = f"http://{self.endpoints[endpoint]}/{BUCKET}/{self.token}/{endpoint}"
        numbers = range(int(self.settings["seconds"]) * rate)
        pipe = subprocess.PIPE
        curl = subprocess.Popen(command, stdin=pipe, stdout=subprocess.DEVNULL, stderr=pipe, text=True)
        with curl.stdin:
            curl.stdin.write(self.build_config({"url": f"{prefix}/{n}", "upload-file": self.body} for n in numbers))
        return curl

    def read_back(self, address, endpoint, numbers):
        """Returns the numbers whose objects this node serves unchanged."""
        prefix = f"{self.locate_bucket(address)}/{self.token}/{endpoint}"
        files = {number: self.body.with_name(f"got-{endpoint}.{number}") for number in numbers}
        transfers = ({"url": f"{prefix}/{number}", "output": file} for number, file in files.items())
        self.run_curl(transfers, "-f", "--parallel", "--parallel-max", "10", "--max-time", "10")
        body = self.body.read_bytes()
        return {number for number, file in files.items() if file.exists() and file.read_bytes() == body}

    def list_serving(self):
        """The addresses of the nodes that can be read from. Raises if there is none."""
        requests = {
            address: Request(address, self.settings["port"], "cluster/read") for address in self.servers.values()
        }
        serving = [address for address, request in requests.items() if request.wait() == 200]
        if not serving:
            raise ConnectionError("no node can be read from")
        return serving

    def locate_bucket(self, address):
        return f"http://{address}:{self.settings['port']}/{BUCKET}"

    def ask_bucket(self, address, method, *options):
        """Returns the HTTP status, and for messages the S3 error code or else that status."""
        transfer = {"url": self.locate_bucket(address), "request": method}
        output = self.run_curl([transfer], "--max-time", "5", "-w", "\n%{http_code}", *options)
        answer, _, code = output.rpartition("\n")
        error = re.search(r"<Code>([A-Za-z]+)", answer)
        return code, error[1] if error else f"HTTP {code}"

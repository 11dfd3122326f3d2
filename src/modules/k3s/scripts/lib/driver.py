"""Test writes for K3s: each puts the next number into its endpoint's ConfigMap.

Settings: `master` (address and port of this host's API) and `tls` (the directory of K3s' certificates).
"""

import json
import ssl
from contextlib import closing, contextmanager
from functools import cached_property
from http import HTTPStatus
from http.client import HTTPException, HTTPSConnection

from script import fail
from writes import Ack, BaseDriver, RefusedError

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
WRITE_SECONDS = 3
ASK_SECONDS = 10


def send(connection, method, path, body=None):
    """Returns the body of the response. Raises RefusedError, with the HTTP status, for an error of the API."""
    content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
    connection.request(method, path, body and json.dumps(body).encode(), {"Content-Type": content_type})
    response = connection.getresponse()
    answer = response.read()
    if response.status not in (HTTPStatus.OK, HTTPStatus.CREATED):
        raise RefusedError(response.status)
    return answer


class Driver(BaseDriver):
    clients_move = True

    @cached_property
    def tls(self):
        directory = self.settings["tls"]
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(f"{directory}/server-ca.crt")
        context.load_cert_chain(f"{directory}/client-admin.crt", f"{directory}/client-admin.key")
        return context

    def open(self, address, seconds):
        return closing(HTTPSConnection(address, timeout=seconds, context=self.tls))

    def ask(self, method, path, body=None):
        with self.open(self.settings["master"], ASK_SECONDS) as connection:
            return send(connection, method, path, body)

    def name_map(self, endpoint):
        return f"keybuzz-probe-{self.token}-{endpoint}"

    def locate_map(self, endpoint):
        return f"{CONFIG_MAPS}/{self.name_map(endpoint)}"

    def prepare(self):
        for endpoint in self.endpoints:
            metadata = {"name": self.name_map(endpoint), "namespace": "default"}
            config_map = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"number": "-1"}}
            try:
                self.ask("POST", CONFIG_MAPS, config_map)
            except (OSError, HTTPException, RefusedError):
                fail("Could not create the ConfigMaps for test writes.", "Run status k3s to find the cause.")

    @contextmanager
    def connect(self, endpoint):
        def write(number):
            try:
                send(connection, "PATCH", self.locate_map(endpoint), {"data": {"number": str(number)}})
            except TimeoutError as error:
                # Clients leave a silent master, just as one that has closed their connections.
                raise ConnectionError from error
            # The API answers once a majority of etcd has the write.
            return Ack()

        with self.open(self.endpoints[endpoint], WRITE_SECONDS) as connection:
            yield write

    def kept(self, endpoint, numbers):
        last = int(json.loads(self.ask("GET", self.locate_map(endpoint)))["data"]["number"])
        # Numbers only grow, so a later one proves that the earlier ones were written.
        return {number for number in numbers if number <= last}

    def clean_up(self):
        for endpoint in self.endpoints:
            try:
                self.ask("DELETE", self.locate_map(endpoint))
            except RefusedError as error:
                if error.args != (HTTPStatus.NOT_FOUND,):
                    raise

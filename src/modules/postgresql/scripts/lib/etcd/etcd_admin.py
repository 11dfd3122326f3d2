"""Maintenance of Patroni's etcd, as its root, over its JSON gateway."""

import hashlib
import http.client
import json
import os
from base64 import b64decode
from contextlib import closing, contextmanager, suppress

from rest_api import fetch, list_others, read_quota
from script import INPUTS, SECRETS, check, fact, refuse

REQUEST_SECONDS = 300

# Codes of gRPC: authentication is off; the revision is already compacted.
FAILED_PRECONDITION, OUT_OF_RANGE = 9, 11


class Node:
    def __init__(self, address, port):
        self.address, self.port, self.headers = address, int(port), {}
        login = {"name": "root", "password": SECRETS.get("ETCD_ROOT_PASSWORD", "")}
        if token := self.ask("auth/authenticate", login, harmless=FAILED_PRECONDITION).get("token"):
            self.headers = {"Authorization": token}

    @contextmanager
    def post(self, path, body=None):
        with closing(http.client.HTTPConnection(self.address, self.port, timeout=REQUEST_SECONDS)) as connection:
            connection.request("POST", f"/v3/{path}", json.dumps(body or {}), self.headers)
            yield connection.getresponse()

    def ask(self, path, body=None, harmless=None):
        """Returns the reply. Raises ValueError for an error, unless its code is `harmless`."""
        with self.post(path, body) as response:
            reply = json.load(response)
        if response.status != 200 and reply["code"] != harmless:
            raise ValueError(f"{path} on {self.address}: {reply.get('message')}")
        return reply

    def read_status(self):
        return self.ask("maintenance/status")

    def is_leader(self):
        status = self.read_status()
        return status["leader"] == status["header"]["member_id"]

    def has_room(self):
        return int(self.read_status()["dbSize"]) < read_quota(self.address, self.port)


def print_size(address, port):
    print(int(Node(address, port).read_status()["dbSize"]))


def save_snapshot(address, port, path):
    """The last piece is the checksum of those before."""
    checksum, piece = hashlib.sha256(), b""
    with Node(address, port).post("maintenance/snapshot") as response, open(path, "xb") as file:
        for line in response:
            checksum.update(piece)
            piece = b64decode(json.loads(line)["result"].get("blob", ""))
            file.write(piece)
        file.flush()
        os.fsync(file)
    if piece != checksum.digest():
        raise ValueError("the snapshot is incomplete")
    fact("kept-etcd", path)


def free_space(port, *addresses):
    """An etcd that stays too large is a result: a failure would pause the run, which keeps its locks."""
    nodes = sorted((Node(address, port) for address in addresses), key=Node.is_leader)
    leader = nodes[-1]
    compaction = {"revision": leader.read_status()["header"]["revision"], "physical": True}
    for node in nodes:
        # Only the node that gets the request waits until its own compaction is done.
        node.ask("kv/compaction", compaction, harmless=OUT_OF_RANGE)
        node.ask("maintenance/defragment")
    if not all(node.has_room() for node in nodes):
        check("etcd-space", "fail", "full", "etcd is still above its quota: raise ETCD_QUOTA_BACKEND_BYTES")
        return
    for alarm in leader.ask("maintenance/alarm", {"action": "GET"}).get("alarms", []):
        if alarm["alarm"] == "NOSPACE":
            leader.ask("maintenance/alarm", {**alarm, "action": "DEACTIVATE"})


def replace_member(address, port, peer_url):
    """Makes the member with this URL one that has never started, which shows in its lack of client URLs."""
    node = Node(address, port)
    for member in node.ask("cluster/member/list")["members"]:
        if peer_url in member["peerURLs"]:
            if not member.get("clientURLs"):
                return
            node.ask("cluster/member/remove", {"ID": member["ID"]})
    node.ask("cluster/member/add", {"peerURLs": [peer_url]})


def find_peer(port):
    """Returns the address of another node through which this host can rejoin, or None.

    Any other node will do. But all of them must be healthy and accept our password, or the cluster would lose its
    majority while this host's etcd is stopped.
    """
    with suppress(OSError, ValueError, LookupError):
        if all(fetch(address, port, "/health")[0] == 200 and Node(address, port).headers for address in list_others()):
            return list_others()[-1]
    return None


def require_new_member(port):
    """Checks that this host has never been in the cluster. A member that has lost its data could vote twice."""
    for address in list_others():
        with suppress(OSError):
            if f"http://{INPUTS['address']}:{port}" in fetch(address, port, "/v3/cluster/member/list", "{}")[1]:
                refuse(
                    f"{INPUTS['host']} is already part of the etcd cluster, but its data is gone.",
                    "It can only rejoin while etcd is healthy on both other nodes. Bring those back, then try again.",
                )

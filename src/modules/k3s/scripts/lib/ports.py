"""Tests the cluster's ports between nodes that all run this at the same time.

Each node echoes the test packets it receives. Where K3s already holds the port, an accepted connection is enough
(TCP), or the test is skipped (UDP): the pod network shows whether the overlay works. A node that has reached
everything tells the others, and keeps answering until they are done as well.
"""

import errno
import socket
import time
from contextlib import suppress
from dataclasses import dataclass
from threading import Thread

from script import fact, fail, uptime

CONNECT_SECONDS = 1
ANSWER_SECONDS = 0.5
MESSAGE_BYTES = 512


@dataclass
class Peer:
    name: str
    address: str
    ports: list[str]
    # Those that we have not reached yet.
    blocked: list[str]
    # Whether K3s runs there, and answers in place of this test.
    is_held: bool = False
    knows_we_are_done: bool = False


def parse_peer(text):
    name, address, ports = text.split("=")
    needed = [port for port in ports.split(",") if port]
    return Peer(name, address, needed, sorted(needed))


def is_udp(port):
    return port.endswith("/udp")


def parse_number(port):
    return int(port.removesuffix("/udp"))


def open_socket(port):
    return socket.socket(type=socket.SOCK_DGRAM if is_udp(port) else socket.SOCK_STREAM)


def start_thread(function, *arguments):
    Thread(target=function, args=arguments, daemon=True).start()


class Node:
    """This host's part in the test."""

    def __init__(self, address):
        self.address = address
        # Whether K3s holds one of our ports.
        self.is_held = False
        # The addresses of the peers that have reached everything.
        self.done = set()

    def listen(self, port):
        """Answers on the port until the process ends."""
        listener = open_socket(port)
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, not is_udp(port))
        try:
            listener.bind((self.address, parse_number(port)))
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise
            self.is_held = True
        else:
            start_thread(self.serve_udp if is_udp(port) else self.serve_tcp, listener)

    def serve_udp(self, listener):
        while True:
            with suppress(OSError):
                message, sender = listener.recvfrom(MESSAGE_BYTES)
                if message.startswith(b"ask"):
                    listener.sendto(b"answer", sender)

    def serve_tcp(self, listener):
        listener.listen()
        while True:
            with suppress(OSError):
                client, (sender, _) = listener.accept()
                start_thread(self.answer, client, sender)

    def answer(self, client, sender):
        with client, suppress(OSError):
            message = client.recv(MESSAGE_BYTES)
            client.sendall(b"answer")
            # Only after the answer, since this may end the process.
            if message == b"done":
                self.done.add(sender)

    def send(self, peer, port, message):
        """Returns yes, no, or held when another program listens there."""
        with open_socket(port) as connection:
            try:
                connection.settimeout(CONNECT_SECONDS)
                connection.bind((self.address, 0))
                connection.connect((peer.address, parse_number(port)))
            except OSError:
                return "no"
            with suppress(OSError):
                connection.settimeout(ANSWER_SECONDS)
                connection.sendall(message)
                if connection.recv(MESSAGE_BYTES).startswith(b"answer"):
                    return "yes"
        return "no" if is_udp(port) else "held"

    def try_ports(self, peer):
        for port in list(peer.blocked):
            answer = self.send(peer, port, b"ask")
            peer.is_held |= answer == "held"
            if answer != "no" or (is_udp(port) and (self.is_held or peer.is_held)):
                peer.blocked.remove(port)

    def announce_done(self, peer):
        """Tells the peer that we are done. Returns whether it no longer needs us."""
        if peer.is_held:
            return True
        if not peer.knows_we_are_done:
            port = next((port for port in peer.ports if not is_udp(port)), None)
            peer.knows_we_are_done = port is None or self.send(peer, port, b"done") == "yes"
        return peer.knows_we_are_done and peer.address in self.done

    def test(self, peers, seconds):
        deadline = uptime() + seconds
        while uptime() < deadline:
            for peer in peers:
                self.try_ports(peer)
            if not any(peer.blocked for peer in peers):
                waiting = [peer for peer in peers if not self.announce_done(peer)]
                if not waiting:
                    return
            time.sleep(0.1)


def test(seconds, address, own_ports, *others):
    """`own_ports` is such as `6443 8472/udp`, and each of the other nodes `name=address=port,port`."""
    node = Node(address)
    for port in own_ports.split():
        node.listen(port)
    peers = sorted(map(parse_peer, others), key=lambda peer: peer.address)
    node.test(peers, float(seconds))
    blocked = [f"{peer.name}:{port}" for peer in peers for port in peer.blocked]
    fact("ports.blocked", ",".join(blocked) or "none")
    if blocked:
        fail(
            f"Unreachable from this host for {seconds} s: {', '.join(blocked)}.",
            "Deploy base to open these ports, check your cloud firewall, then try again.",
        )

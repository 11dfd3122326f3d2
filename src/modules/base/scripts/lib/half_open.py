"""Finds open TCP ports with the first packet of a handshake alone.

The other host's kernel answers that packet, and ours resets the connection, so the service never sees a client. A full
connection would put a line in its log each time. It would also break Galera's copy of the data to a node (SST), whose
receiver accepts a single connection.
"""

import secrets
import select
import socket
import struct
import time

from script import fact, parse_pairs

SYN = 0x02
ACK = 0x10

# A firewall drops packets without an answer. Each round waits this long, and the second makes up for a lost packet.
ROUNDS = 2
ROUND_SECONDS = 0.15


def checksum(data):
    """The checksum of RFC 1071, for an even number of bytes."""
    total = sum(struct.unpack(f"!{len(data) // 2}H", data))
    while total > 0xFFFF:
        total = (total & 0xFFFF) + (total >> 16)
    return total ^ 0xFFFF


def build_syn(link, own_port, port, sequence):
    """The TCP header that asks the host at the other end of `link` for a connection."""
    header = struct.pack("!HHIIBBH", own_port, port, sequence, 0, 5 << 4, SYN, 1024)
    addresses = socket.inet_aton(link.own_address) + socket.inet_aton(link.address)
    pseudo_header = addresses + struct.pack("!HH", socket.IPPROTO_TCP, len(header) + 4)
    return header + struct.pack("!HH", checksum(pseudo_header + header), 0)


class Link:
    """The attempts on one host. `accepted` has the ports that agreed to a connection."""

    def __init__(self, address, ports, own_port):
        self.address, self.ports, self.own_port = address, ports, own_port
        self.sequence = secrets.randbits(31)
        self.accepted = set()
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_TCP)
        # A connected raw socket only receives the packets of that host.
        self.socket.connect((address, 0))
        self.own_address = self.socket.getsockname()[0]

    def fileno(self):
        return self.socket.fileno()

    def send(self):
        for port in self.ports - self.accepted:
            self.socket.send(build_syn(self, self.own_port, port, self.sequence))

    def receive(self):
        try:
            packet = self.socket.recv(128, socket.MSG_DONTWAIT)
        except OSError:
            # A firewall that rejects a port answers with an ICMP error, which is a closed port too.
            return
        header = packet[(packet[0] & 0x0F) * 4 :]
        if len(header) < 14:
            return
        port, own_port, _, acknowledged, _, flags = struct.unpack("!HHIIBB", header[:14])
        is_answer = own_port == self.own_port and acknowledged == self.sequence + 1 and port in self.ports
        if is_answer and flags & (SYN | ACK) == SYN | ACK:
            self.accepted.add(port)


def report(*targets):
    """Reports the open ports of each `address=port,port`."""
    # This socket never listens. It keeps other programs from using the port from which we send.
    with socket.socket() as reserved:
        reserved.bind(("", 0))
        links = [
            Link(address, set(map(int, ports.split(","))), reserved.getsockname()[1])
            for address, ports in parse_pairs(targets).items()
        ]
        for _ in range(ROUNDS):
            for link in links:
                link.send()
            receive_for(ROUND_SECONDS, links)
    for link in links:
        fact(f"open.{link.address}", ",".join(map(str, sorted(link.accepted))))


def receive_for(seconds, links):
    deadline = time.monotonic() + seconds
    # On a busy host the time may be over before the first answer is read.
    while ready := select.select(links, [], [], max(0, deadline - time.monotonic()))[0]:
        for link in ready:
            link.receive()
        if time.monotonic() > deadline + 1:
            return

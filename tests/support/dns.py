"""A DNS client that parses responses, and a recursor with a zone of its own."""

import collections
import contextlib
import dataclasses
import re
import socket
import struct
import threading

from support.ports import free_port

A, CNAME, PTR, AAAA, SRV = 1, 5, 12, 28, 33
NS, OPT = 2, 41
NOERROR, SERVFAIL, NXDOMAIN, REFUSED = 0, 2, 3, 5
Record = collections.namedtuple("Record", "name type value")


@dataclasses.dataclass
class Response:
    number: int
    code: int
    truncated: bool
    answers: list
    additionals: list
    ttls: set  # of the answers
    stale: bool  # Extended DNS Error 3, or 19 with NXDOMAIN


def query(name, kind=A, number=1, udp_bytes=0):
    packet = struct.pack(">6H", number, 0x0100, 1, 0, 0, 1 if udp_bytes else 0)
    packet += b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + struct.pack(">BHH", 0, kind, 1)
    return packet + (struct.pack(">BHHIH", 0, 41, udp_bytes, 0, 0) if udp_bytes else b"")


def read_name(packet, at):
    """The name, and the offset behind it."""
    if packet[at] == 0:
        return "", at + 1
    if packet[at] >= 0xC0:
        return read_name(packet, (packet[at] & 0x3F) << 8 | packet[at + 1])[0], at + 2
    end = at + 1 + packet[at]
    rest, behind = read_name(packet, end)
    return (packet[at + 1 : end].decode() + "." + rest).rstrip("."), behind


def parse(packet):
    """Keeps address, CNAME, PTR and SRV records. The value of an SRV record is its target."""
    number, flags, _, *counts = struct.unpack_from(">6H", packet)
    at = read_name(packet, 12)[1] + 4
    sections = [[], [], []]
    ttls, stale = set(), False
    for records, count in zip(sections, counts, strict=True):
        for _ in range(count):
            name, at = read_name(packet, at)
            kind, _, ttl, size = struct.unpack_from(">HHIH", packet, at)
            data, at = at + 10, at + 10 + size
            if records is sections[0]:
                ttls.add(ttl)
            if kind == OPT:
                stale = packet[data:at].endswith(struct.pack(">3H", 15, 2, 19 if flags & 15 == NXDOMAIN else 3))
            elif kind in (A, AAAA):
                records.append(Record(name, kind, socket.inet_ntop(socket.AF_INET if kind == A else socket.AF_INET6, packet[data:at])))
            elif kind in (CNAME, PTR, SRV):
                records.append(Record(name, kind, read_name(packet, data + (6 if kind == SRV else 0))[0]))
    return Response(number, flags & 15, bool(flags & 0x0200), sections[0], sections[2], ttls, stale)


def udp_client(port, source="127.0.0.1"):
    client = socket.socket(type=socket.SOCK_DGRAM)
    client.settimeout(30)
    client.bind((source, 0))
    client.connect(("127.0.0.1", port))
    return client


def framed(packet):
    return struct.pack(">H", len(packet)) + packet


def read_frame(stream):
    with stream.makefile("rb") as reader:
        return reader.read(int.from_bytes(reader.read(2)))


def resolve(port, name, kind=A, tcp=False, udp_bytes=0):
    packet = query(name, kind, udp_bytes=udp_bytes)
    if tcp:
        with socket.create_connection(("127.0.0.1", port), timeout=30) as stream:
            stream.sendall(framed(packet))
            return parse(read_frame(stream))
    with udp_client(port) as client:
        client.send(packet)
        return parse(client.recv(65535))


class Recursor:
    """hN.example.test has 198.18.0.N and 2001:db8::N. big.example.test has 60 addresses, which need TCP.
    silent.example.test gets no response, and every other name 192.0.2.99."""

    def __init__(self):
        self.port = free_port()
        self.address = f"127.0.0.1:{self.port}"
        self.asked = []
        self.udp = socket.socket(type=socket.SOCK_DGRAM)
        self.udp.bind(("127.0.0.1", self.port))
        self.tcp = socket.create_server(("127.0.0.1", self.port))
        for serve in (self.serve_udp, self.serve_tcp):
            threading.Thread(target=serve, daemon=True).start()

    def respond(self, packet, tcp):
        name, end = read_name(packet, 12)
        kind = int.from_bytes(packet[end : end + 2])
        self.asked.append(name)
        if name == "silent.example.test":
            return None
        if host := re.fullmatch(r"h(\d+)\.example\.test", name):
            addresses = [f"2001:db8::{host[1]}" if kind == AAAA else f"198.18.0.{host[1]}"]
        elif kind != A:
            addresses = []
        else:
            addresses = [f"198.18.1.{n}" for n in range(60)] if name == "big.example.test" else ["192.0.2.99"]
        sent = addresses if tcp else addresses[:20]
        response = packet[:2] + struct.pack(">5H", 0x8180 if sent == addresses else 0x8380, 1, len(sent), 0, 0) + packet[12 : end + 4]
        for address in sent:
            data = socket.inet_pton(socket.AF_INET6 if kind == AAAA else socket.AF_INET, address)
            response += struct.pack(">3HIH", 0xC00C, AAAA if kind == AAAA else A, 1, 60, len(data)) + data
        return response

    def serve_udp(self):
        with contextlib.suppress(OSError):
            while True:
                packet, client = self.udp.recvfrom(4096)
                if response := self.respond(packet, tcp=False):
                    self.udp.sendto(response, client)

    def serve_tcp(self):
        with contextlib.suppress(OSError):
            while True:
                with self.tcp.accept()[0] as stream:
                    if response := self.respond(read_frame(stream), tcp=True):
                        stream.sendall(framed(response))

    def close(self):
        self.udp.close()
        self.tcp.close()

"""The node and the consul service in DNS, with every section of each response."""

import socket
import struct

from support.dns import framed, query, read_frame, read_name

TYPES = {1: "A", 2: "NS", 6: "SOA", 16: "TXT", 28: "AAAA", 33: "SRV", 255: "ANY"}
QUESTIONS = {"node": ["A", "AAAA", "ANY"], "service": ["A", "AAAA", "SRV"], "zone": ["NS", "SOA"]}


def record_data(kind, packet, start, end):
    if kind in ("A", "AAAA"):
        return socket.inet_ntop(socket.AF_INET if kind == "A" else socket.AF_INET6, packet[start:end])
    if kind == "SRV":
        return f"{struct.unpack_from('>3H', packet, start)} {read_name(packet, start + 6)[0]}"
    if kind == "SOA":  # without the serial, which is the time
        return f"{read_name(packet, start)[0]} {struct.unpack_from('>4I', packet, end - 16)}"
    return packet[start + 1 : end].decode() if kind == "TXT" else read_name(packet, start)[0]


def sections(packet):
    _, flags, _, *counts = struct.unpack_from(">6H", packet)
    end = read_name(packet, 12)[1] + 4
    found = {"code": flags & 15}
    for section, count in zip(["answer", "authority", "additional"], counts, strict=True):
        records = []
        for _ in range(count):
            name, at = read_name(packet, end)
            kind, _, ttl, size = struct.unpack_from(">HHIH", packet, at)
            end = at + 10 + size
            records.append(f"{name} {ttl} {TYPES[kind]} {record_data(TYPES[kind], packet, at + 10, end)}")
        # Consul 1.14 lacks this node metadata. The comparison of Meta reports it once.
        found[section] = sorted(record for record in records if " TXT consul-version=" not in record)
    return found


def dns_records(address, node, domain):
    names = {"node": f"{node}.node.{domain}", "service": f"consul.service.{domain}", "zone": domain}
    numbers = {name: number for number, name in TYPES.items()}

    def resolve(name, kind):
        # Over UDP, an arbitrary part of a long answer is dropped.
        with socket.create_connection(address, timeout=60) as stream:
            stream.sendall(framed(query(name.rstrip("."), numbers[kind])))
            return sections(read_frame(stream))

    return {subject: {kind: resolve(names[subject], kind) for kind in kinds} for subject, kinds in QUESTIONS.items()}

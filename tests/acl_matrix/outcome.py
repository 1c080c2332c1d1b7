"""Sends one request and reduces the response to what access control decides."""

import contextlib
import http.client
import json
import re
import socket
import string
import struct
import time

from acl_matrix.cluster import TIMEOUT
from acl_matrix.seed import EXTERNAL_NODES, NAMES
from acl_matrix.tokens import SECRETS

ENDLESS = {"/v1/agent/monitor", "/v1/agent/metrics/stream"}
UPLOAD_ATTEMPTS = 20
DNS_CACHE_SECONDS = 0.011  # just over limits::dns_rows_age_max
RECORD_TYPES = {"A": 1, "NS": 2, "SOA": 6, "PTR": 12, "TXT": 16, "AAAA": 28, "SRV": 33, "ANY": 255}
RESPONSE_CODES = ["NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"]
# Words, with base64, key IDs and the placeholder of a redacted secret kept whole so that no name is found inside them.
WORD = re.compile(r"-----BEGIN.*?-----END|\"Hash\": ?\"[^\"]*\"|(?:\w\w:)+\w\w|<hidden>|[\w-]+")


def read_body(case, response):
    if response.status == 200 and case.target in ENDLESS:
        return b""
    if response.getheader("Content-Type", "").startswith("text/event-stream"):
        return next((line for line in response if line.startswith(b"data:")), b"")
    return response.read()


def describe(case, response, text):
    words = set(WORD.findall(text))
    flags = {
        "+filtered": response.getheader("X-Consul-Results-Filtered-By-ACLs") == "true",
        "+secret": not words.isdisjoint(SECRETS.values()),
        "+private-key": "PRIVATE KEY" in text,
        "+allowed": re.search(r'"(Allow|Allowed|Authorized)": ?true', text),
        "+denied": response.status > 403 and "Permission denied" in text,
        "+unknown-token": response.status >= 400 and "ACL not found" in text,
    }
    names = sorted(words & NAMES) if case.compare_names and response.status == 200 else []
    return " ".join([str(response.status), *names, *(flag for flag, is_set in flags.items() if is_set)])


def send(agent, case, token, target, body):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", agent.port, timeout=TIMEOUT)) as connection:
        connection.request(case.method, target, body, {"X-Consul-Token": SECRETS[token]} if SECRETS[token] else {})
        with connection.getresponse() as response:
            return response, read_body(case, response).decode(errors="replace")


def http_outcome(agent, case, token, variables):
    target = string.Template(case.target).substitute(variables)
    body = variables.get("raw_body") if case.body is None else string.Template(json.dumps(case.body)).substitute(variables).encode()
    for _ in range(UPLOAD_ATTEMPTS):
        response, text = send(agent, case, token, target, body)
        # When a Consul server refuses a snapshot, its client may see the connection close before it reads the refusal.
        if not (response.status == 500 and re.search("failed to (copy snapshot in|half close snapshot|decode response)", text)):
            break
    return describe(case, response, text)


def dns_query(case):
    name = b"".join(bytes([len(label)]) + label.encode() for label in case.target.split("."))
    return struct.pack("!6H", 1, 0, 1, 0, 0, 0) + name + struct.pack("!BHH", 0, RECORD_TYPES[case.method], 1)


def dns_outcome(agent, case, token):
    """A DNS query carries no token: the agent uses its default token."""
    query = dns_query(case)
    agent.manage("PUT", "/v1/agent/token/default", {"Token": SECRETS[token]})
    time.sleep(DNS_CACHE_SECONDS)  # Polling cannot tell the previous token's rows from an equal, fresh response.
    with socket.create_connection(("127.0.0.1", agent.ports["dns"]), TIMEOUT) as connection, connection.makefile("rb") as stream:
        connection.sendall(struct.pack("!H", len(query)) + query)
        response = stream.read(int.from_bytes(stream.read(2)))
    agent.manage("PUT", "/v1/agent/token/default", {"Token": ""})
    _, flags, _, answers = struct.unpack_from("!4H", response)
    addresses = {"agent": "127.0.0.1", **EXTERNAL_NODES}
    nodes = [node for node, address in addresses.items() if b"\0\4" + socket.inet_aton(address) in response]
    return " ".join([RESPONSE_CODES[flags & 15], f"answers={answers}", *nodes])

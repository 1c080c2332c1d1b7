"""The clients for invariant 2. Numbered tokens, intentions and instances are made first, revoked in order, and tried everywhere."""

import functools
import random
import socket
import ssl

from faults.chaos.api import Api, retry, summary
from faults.chaos.discovery import EXTERNAL_NODE
from faults.chaos.workers import Worker
from support.mesh_traffic import Mesh

PERIOD = 3
RULES = 'key_prefix "" { policy = "read" } service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }'


def intention_path(number):
    return f"/v1/connect/intentions/exact?source=caller-{number}&destination=*"


def instance(number, status):
    name = f"retiring-{number}"
    return {**EXTERNAL_NODE, "Service": {"Service": "retiring", "ID": name}, "Check": {"Name": name, "ServiceID": name, "Status": status}}


def is_unknown_token(response):
    """Other denials may come from the down policy."""
    return response.status == 403 and "ACL not found" in response.text


class Revocations:
    def __init__(self, topology, history, seconds):
        self.topology, self.history = topology, history
        self.tokens, self.identities, self.revoked = [], [], 0
        servers, count = topology.primary.servers, seconds // PERIOD + 1
        retry(servers, "PUT", "/v1/acl/policy", {"Name": "reader", "Rules": RULES}, timeout=30)
        self.trust_domain = retry(servers, "GET", "/v1/connect/ca/roots").json()["TrustDomain"]
        sources = [{"Name": f"caller-{number}", "Action": "allow"} for number in range(count)]
        retry(servers, "PUT", "/v1/config", {"Kind": "service-intentions", "Name": "*", "Sources": sources}, timeout=30)
        for number in range(count):
            retry(servers, "PUT", "/v1/catalog/register", instance(number, "passing"), timeout=30)
            self.tokens.append(retry(servers, "PUT", "/v1/acl/token", {"Policies": [{"Name": "reader"}]}).json())
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            context.load_cert_chain(Mesh(topology.home / "tls").identity(Api(servers[0], 30), f"caller-{number}"))
            self.identities.append(context)
        for server in topology.servers:
            retry([server], "GET", self.token_path(-1) + "?stale")
            retry([server], "GET", intention_path(0) + "&stale")

    def token_path(self, number):
        return f"/v1/acl/token/{self.tokens[number]['AccessorID']}"

    def revoke_next(self):
        number, nodes = self.revoked, self.topology.primary.nodes
        if number >= (len(self.tokens) - 1) * self.history.progress:
            return
        self.revoked += 1
        start = self.history.now()
        retry(nodes, "DELETE", self.token_path(number), until=lambda response: response.status in (200, 404))
        self.history.record("revoke", start, subject=f"token {number}", value=True)
        start = self.history.now()
        retry(nodes, "PUT", intention_path(number), {"Action": "deny"})
        self.history.record("revoke", start, subject=f"intention {number}", value=True)
        start = self.history.now()
        if number % 2:
            retry(nodes, "PUT", "/v1/catalog/register", instance(number, "critical"))
        else:
            retry(nodes, "PUT", "/v1/catalog/deregister", {"Node": EXTERNAL_NODE["Node"], "ServiceID": f"retiring-{number}"})
        self.history.record("revoke", start, subject=f"instance {number}", value=True)

    def wait_until_replicated(self, servers):
        if self.revoked:
            last = self.revoked - 1
            accessor = self.tokens[last]["AccessorID"]
            retry(servers, "GET", "/v1/acl/tokens", until=lambda got: got.status == 200 and accessor not in got.text)
            retry(servers, "GET", intention_path(last), until=lambda got: got.status == 200 and got.json()["Action"] == "deny")

    # Each of these returns whether access was allowed (None: unknown), and details.

    def use_token(self, api, path, number):
        response = api.get(path, self.tokens[number]["SecretID"])
        allowed = True if response.status == 200 and response.json() else False if is_unknown_token(response) else None
        return allowed, summary(response)

    def discover(self, api, mode, number):
        response = api.get(f"/v1/health/service/retiring?passing&{mode}")
        return f'"retiring-{number}"' in response.text if response.status == 200 else None, summary(response)

    def authorize(self, api, number):
        caller = f"spiffe://{self.trust_domain}/ns/default/dc/dc1/svc/caller-{number}"
        response = api.request("POST", "/v1/agent/connect/authorize", {"Target": "web", "ClientCertURI": caller})
        return (response.json()["Authorized"], response.json()["Reason"]) if response.status == 200 else (None, summary(response))

    def connect(self, node, number):
        try:
            with node.network.entered():
                plain = socket.create_connection((node.address, node.application.public), 5)
            with self.identities[number].wrap_socket(plain) as connection:
                return bool(connection.recv(100)), ""
        except (TimeoutError, ConnectionRefusedError) as error:
            return None, repr(error)
        except OSError as error:
            return False, repr(error)

    def probe(self, node, via, grant, attempt):
        """Tries the oldest grant that it has not seen revoked, which also keeps that one cached, and then one that it has."""

        def is_denied(number):
            start = self.history.now()
            allowed, detail = attempt(number)
            self.history.record("access", start, node.label, via, f"{grant} {number}", allowed, detail)
            return allowed is False

        oldest = 0
        while True:
            while is_denied(oldest) and oldest < self.revoked:
                oldest += 1
            yield
            if oldest:
                is_denied(oldest - 1 if random.random() < 0.7 else random.randrange(oldest))
                yield

    def workers(self):
        yield Worker(self.revoke_next, PERIOD, writes=True)
        for node in self.topology.nodes:
            probes = [
                ("stale read", "token", self.use_token, Api(node), "/v1/kv/items/0?stale"),
                ("authorize", "intention", self.authorize, Api(node)),
            ]
            if not node.is_server:
                probes += [
                    ("cached read", "token", self.use_token, Api(node), "/v1/catalog/services?cached"),
                    ("local API", "token", self.use_token, Api(node), "/v1/agent/checks"),
                    ("sidecar", "intention", self.connect, node),
                ]
            if node.datacenter == "dc1":
                probes.append(("discovery", "instance", self.discover, Api(node), "stale" if node.is_server else "cached"))
            for via, grant, *attempt in probes:
                yield Worker(self.probe(node, via, grant, functools.partial(*attempt)).__next__, 0.9, node)

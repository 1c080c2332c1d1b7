"""A development server with ACLs. The binary is troupe or Consul."""

import http.client
import json
import re
import types

from support.agent import agent, answer, wait_for
from support.ports import free_port, ports_of_its_own

MANAGEMENT = "11111111-0000-0000-0000-000000000000"
GOSSIP_KEY = "A" * 43 + "="
TIMEOUT = 60


class Server(agent):
    def __init__(self, binary, datacenter="dc1"):
        closed = free_port()
        ports = ports_of_its_own() | {"grpc_tls": free_port(), "sidecar_min_port": closed, "sidecar_max_port": closed}
        config = {
            "ports": ports,
            "datacenter": datacenter,
            "acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": MANAGEMENT, "agent": MANAGEMENT}},
            "encrypt": GOSSIP_KEY,
            "disable_update_check": True,
            "log_level": "warn",
        }
        # Requests name these as $name.
        self.values = {"closed": f"127.0.0.1:{closed}"}
        super().__init__("-dev", config=config, server=False, port=ports["http"], wait=False, binary=binary)
        self.connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT)

    def wait_until_ready(self):
        def ready():
            responses = [self.get(f"/v1/{path}?token={MANAGEMENT}") for path in ("health/node/n1", "connect/ca/roots")]
            return "serfHealth" in responses[0].text and "RootCert" in responses[1].text

        wait_for(ready, TIMEOUT, what="a registered leader with a CA")

    def expand(self, text):
        return re.sub(r"\$(\w+)", lambda name: self.values[name[1]], text)

    def attempt(self, request, body=None):
        method, path = self.expand(request).split()
        text = None if body is None else self.expand(json.dumps(body)).encode()
        self.connection.request(method, path, text, {"X-Consul-Token": MANAGEMENT})
        try:
            return answer(self.connection.getresponse())
        except http.client.RemoteDisconnected:  # a handler of Consul panicked
            return types.SimpleNamespace(status="disconnected", text="")

    def call(self, request, body=None):
        response = self.attempt(request, body)
        assert response.status == 200, f"{request}: {response.status} {response.text}"
        return response.json() if response.body else None

    def close(self):
        self.connection.close()
        super().close()

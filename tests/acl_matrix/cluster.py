"""A server and a client agent under default deny. The binary is troupe or Consul."""

import json
import subprocess

from acl_matrix.tokens import SECRETS
from support.agent import agent, wait_for
from support.ports import ports_of_its_own

GOSSIP_KEY = "A" * 43 + "="
TIMEOUT = 60


class Agent(agent):
    def __init__(self, binary, node, server=None):
        self.binary, self.node = binary, node
        self.role = "client" if server else "server"
        ports = ports_of_its_own()
        tokens = {"agent": SECRETS[node], "agent_recovery": SECRETS["recovery"]}
        config = {
            "ports": ports,
            "acl": {"enabled": True, "default_policy": "deny", "tokens": tokens},
            "primary_datacenter": "dc1",
            "encrypt": GOSSIP_KEY,
            "connect": {"enabled": True},
            "disable_update_check": True,
            "performance": {"raft_multiplier": 1, "leave_drain_time": "1ms"},
            "gossip_lan": {"gossip_interval": "20ms"},
            "gossip_wan": {"gossip_interval": "20ms"},
        }
        if server:
            config |= {"retry_join": [server.gossip_address], "retry_interval": "1s"}
        else:
            tokens["initial_management"] = SECRETS["management"]
        self.gossip_address = f"127.0.0.1:{ports['serf_lan']}"
        super().__init__(f"-node={node}", config=config, server=not server, port=ports["http"], wait=False)

    def start(self, wait=True):
        self.command[0] = self.binary
        super().start(wait)

    def wait_for_leader(self):
        wait_for(lambda: self.has_leader() and self.attempt("GET", "/v1/acl/token/self").status == 200, TIMEOUT, what="a leader with ACLs")

    def restart_after_leave(self):
        try:
            self.process.wait(TIMEOUT)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"the {self.role} accepted a request to leave and is still running") from None
        self.start()

    def attempt(self, method, path, body=None, token="management"):
        return self.request(method, path, body, headers={"X-Consul-Token": SECRETS[token]}, timeout=TIMEOUT)

    def manage(self, method, path, body=None):
        """A request with the management token that must succeed. Returns the response, decoded if it is JSON."""
        response = self.attempt(method, path, body)
        assert response.status == 200, f"{method} {path}: {response.status} {response.text}"
        try:
            return json.loads(response.body)
        except ValueError:
            return response.body

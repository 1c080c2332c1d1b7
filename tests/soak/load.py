"""One round of mixed load. It removes all that it creates, so the state does not grow."""

import contextlib
import socket

from support import dns
from support.access import ask, made
from support.agent import wait_for
from support.http2_client import ApiClient
from support.mesh_traffic import HOST, api, intentions
from support.xds_client import DeltaStream

# Cached responses and leaf certificates stay for days, up to limits that an hour does not reach. Their names repeat.
CACHED_NAMES = 20
KEYS = 16  # enough to fill the buffers of change streams during the warm-up


class Round(contextlib.ExitStack):
    """`name` is new in every round. `port`: of a listener for checks."""

    def __init__(self, agent, number, port):
        super().__init__()
        self.agent, self.port, self.token = agent, port, None
        self.name, self.cached_name = f"new-{number}", f"cached-{number % CACHED_NAMES}"

    def call(self, method, path, body=None):
        return api(self.agent, method, path, body, self.token)

    def create_token(self):
        rules = f'key_prefix "{self.name}" {{ policy = "write" }}\nsession_prefix "" {{ policy = "write" }}'
        policy = made(self.agent, "policy", Name=self.name, Rules=f'{rules}\nevent "{self.name}" {{ policy = "write" }}')
        self.callback(api, self.agent, "DELETE", f"acl/policy/{policy['ID']}")
        identities = [{"ServiceName": name} for name in (self.name, self.cached_name)]
        token = made(self.agent, "token", Policies=[{"ID": policy["ID"]}], ServiceIdentities=identities)
        self.callback(api, self.agent, "DELETE", f"acl/token/{token['AccessorID']}")
        self.token = token["SecretID"]
        wait_for(lambda: ask(self.agent, "GET", "/v1/acl/token/self?stale", self.token).status == 200, what="the token")

    def register(self, **definition):
        self.call("PUT", "agent/service/register", definition)
        self.callback(self.call, "PUT", f"agent/service/deregister/{definition['ID']}")

    def blocking(self, path):
        """An index beyond the cluster's would return within seconds."""
        return f"{path}index=" + ask(self.agent, "GET", f"/v1/{path}", self.token).headers["x-consul-index"]

    def abandon(self, path):
        connection = self.enter_context(socket.create_connection((HOST, self.agent.port), 30))
        connection.sendall(f"GET /v1/{path} HTTP/1.1\r\nHost: x\r\nX-Consul-Token: {self.token}\r\n\r\n".encode())

    def blocking_queries(self):
        for path in (f"kv/{self.name}/a?", f"kv/{self.name}?recurse&stale&", f"health/service/{self.name}?", "session/list?"):
            self.abandon(self.blocking(path))
        self.abandon(f"kv/{self.name}/?recurse&stream=changes")

    def keys_and_sessions(self):
        session = self.call("PUT", "session/create", {"Name": self.name, "TTL": "1h", "Behavior": "delete"})["ID"]
        assert self.call("PUT", f"kv/{self.name}/lock?acquire={session}", "x" * 1000)
        self.call("PUT", f"session/renew/{session}")
        self.call("PUT", "txn", [{"KV": {"Verb": "set", "Key": f"{self.name}/{key}", "Value": "eA=="}} for key in range(KEYS)])
        assert len(self.call("GET", f"kv/{self.name}/?recurse&consistent")) == KEYS + 1
        self.call("PUT", f"session/destroy/{session}")
        self.call("DELETE", f"kv/{self.name}/?recurse")

    def services(self):
        probes = [{"TCP": f"{HOST}:{self.port}"}, {"HTTP": f"http://{HOST}:{self.agent.port}/v1/status/leader"}]
        checks = [{"TTL": "1h"}, *({**probe, "Interval": "1s", "Status": "passing"} for probe in probes)]
        self.register(ID=self.name, Name=self.name, Port=self.port, Tags=[self.name], Checks=checks)
        self.call("PUT", f"agent/check/pass/service:{self.name}:1?note={self.name}")
        wait_for(lambda: self.call("GET", f"health/service/{self.name}?passing"), 60, what="a healthy instance")
        assert self.name in self.call("GET", "catalog/services")

    def lookups(self):
        assert dns.resolve(self.agent.ports["dns"], "back.service.consul", dns.SRV, tcp=True).answers
        assert dns.resolve(self.agent.ports["dns"], f"{self.name}.node.consul").code == dns.NXDOMAIN
        api(self.agent, "GET", f"health/service/{self.cached_name}?cached")

    def http2(self):
        port = int(self.agent.command[-1].removeprefix("-https-port="))
        client = self.enter_context(ApiClient(port, self.agent.data_dir / "credentials/authorities.pem"))
        headers = {"X-Consul-Token": self.token}
        cancelled, _ = (client.start("GET", "/v1/" + self.blocking(f"kv/{self.name}/{key}?"), headers) for key in "ab")
        assert client.call("GET", "/v1/health/state/any", headers=headers).status == 200
        assert client.call("GET", "/v1/kv/forbidden", headers=headers).status == 403
        client.cancel(cancelled)

    def xds(self):
        proxy = {"DestinationServiceName": self.cached_name, "Upstreams": [{"DestinationName": self.name, "LocalBindPort": 2000}]}
        self.register(ID=f"{self.name}-proxy", Name=f"{self.cached_name}-sidecar-proxy", Kind="connect-proxy", Port=1000, Proxy=proxy)
        stream = self.enter_context(contextlib.closing(DeltaStream(self.agent, f"{self.name}-proxy", self.token)))
        wait_for(lambda: self.name in stream.listeners(), 60, what="the upstream's listener")

    def reconfigure(self):
        intentions(self.agent, "back", {"front": "allow", self.name: "deny"})
        self.call("PUT", f"event/fire/{self.name}")

"""Starts and fills a cluster of either program from the same configuration."""

import base64
import contextlib
import itertools
import os
import pathlib
import subprocess
import uuid
from dataclasses import dataclass
from typing import Any

from .agents import METRICS, Agent, free_port, require, scratch_folder, wait_for
from .data import KEYS, Service, set_key, transact
from .provenance import name_of

LOCAL_SERVICES = 10
POLICIES = 20
MANAGEMENT_TOKEN = str(uuid.uuid4())
CLIENT_TOKEN = str(uuid.uuid4())
CLIENT_RULES = """
key_prefix "bench/" { policy = "write" }
service_prefix "" { policy = "read" }
service_prefix "app-" { policy = "write" }
node_prefix "" { policy = "read" }
session_prefix "" { policy = "write" }
"""


@dataclass(frozen=True)
class Setup:
    """Loads with equal setups share a cluster."""

    servers: int = 1
    clients: int = 0
    remote: bool = False  # a second datacenter, of one server
    tls: bool = False
    acl: bool = False
    raft_multiplier: int = 1
    consul_raft_multiplier: int = 0  # 0: the same. A step is 1 s in Consul, and 100 ms in troupe
    state_check_interval: str = ""  # Consul lacks this setting
    excludes_nodes: bool = True  # troupe's default. Consul lacks the setting
    instances: int = 0  # of the service "api", in multiples of --size
    listed_keys: int = 0  # under "list/", likewise
    services: int = 0  # of three instances each, likewise
    baseline_servers: bool = False  # only the clients differ


def tls_settings(program: str, folder: pathlib.Path) -> dict[str, Any]:
    for command in ["ca", "create"], ["cert", "create", "-server"]:
        subprocess.run([program, "tls", *command], cwd=folder, check=True, stdout=subprocess.DEVNULL)
    files = {"ca_file": "consul-agent-ca.pem", "cert_file": "dc1-server-consul-0.pem", "key_file": "dc1-server-consul-0-key.pem"}
    return {
        "defaults": {setting: str(folder / name) for setting, name in files.items()},
        "internal_rpc": {"verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True},
    }


class Cluster:
    def __init__(self, programs: list[str], setup: Setup, size: int, parent: pathlib.Path, stack: contextlib.ExitStack) -> None:
        """`programs` are the one to measure, and the baseline."""
        program, self.server_program = programs[0], programs[-1 if setup.baseline_servers else 0]
        self.program, self.setup, self.size, self.folder = program, setup, size, scratch_folder(stack, parent)
        self.token = CLIENT_TOKEN if setup.acl else ""
        self.small, self.large = Service("web", 10), Service("api", setup.instances * size)
        self.services = [Service(f"small-{n}", 3) for n in range(setup.services * size)]
        self.picks = itertools.count()
        is_tuned = setup.consul_raft_multiplier and name_of(self.server_program).startswith("Consul")
        multiplier = setup.consul_raft_multiplier if is_tuned else setup.raft_multiplier
        self.settings: dict[str, Any] = {"performance": {"raft_multiplier": multiplier}}
        if setup.tls:
            self.settings |= {"tls": tls_settings(program, self.folder), "encrypt": base64.b64encode(os.urandom(32)).decode()}
        if setup.acl:
            tokens = {"initial_management": MANAGEMENT_TOKEN, "agent": MANAGEMENT_TOKEN, "default": CLIENT_TOKEN}
            self.settings["acl"] = {"enabled": True, "default_policy": "deny", "tokens": tokens}
        if setup.state_check_interval:
            self.settings |= {"state_check_interval": setup.state_check_interval, "telemetry": METRICS}
        if not setup.excludes_nodes:
            self.settings["exclude_unresponsive_nodes"] = False
        self.servers = self.start_servers(stack)
        self.fill(self.leader())
        seeds = [each.address("serf_lan") for each in self.servers]
        self.clients = [self.start(stack, server=False, retry_join=seeds) for _ in range(setup.clients)]
        for client in self.clients:
            client.wait_for_write()
        self.agents = self.servers + self.clients
        wait_for(lambda: self.servers[0].request("/v1/health/state/passing").count(b'"serfHealth"') == len(self.agents), "all members")
        if setup.remote:
            self.remote = self.start(stack, datacenter="dc2", retry_join_wan=[self.servers[0].address("serf_wan")])
            self.agents.append(self.remote)
            self.servers[0].wait_for_write("?dc=dc2")
            self.fill(self.remote)

    def start(self, stack: contextlib.ExitStack, **more: Any) -> Agent:
        ports = {"serf_wan": free_port()} if self.setup.remote else {}
        return Agent(
            self.server_program if more.get("server", True) else self.program, stack, self.folder, ports=ports, **self.settings, **more
        )

    def start_servers(self, stack: contextlib.ExitStack) -> list[Agent]:
        """One after the other, so that no join has to be retried."""
        servers: list[Agent] = []
        for _ in range(self.setup.servers):
            servers.append(self.start(stack, bootstrap_expect=self.setup.servers, retry_join=[s.address("serf_lan") for s in servers]))
            wait_for(lambda: servers[-1].request("/v1/status/leader?stale"), "a server's API", 0.005)
        return servers

    def leader(self) -> Agent:
        """Waits until every server is a voter and can write."""

        def find() -> Agent | None:
            voters = {s["Address"]: s["Leader"] for s in self.servers[0].json("/v1/operator/raft/configuration")["Servers"] if s["Voter"]}
            return next((s for s in self.servers if len(voters) == len(self.servers) and voters[s.address("server")]), None)

        for server in self.servers:
            server.wait_for_write()
        return wait_for(find, "a leader")

    def follower(self) -> Agent:
        return self.servers[self.servers.index(self.leader()) - 1]

    def client(self) -> Agent:
        return self.clients[0]

    def next_service(self) -> Service:
        """One that has not been read for as long as possible, so that no cache has it."""
        return self.services[next(self.picks) % len(self.services)]

    def fill(self, server: Agent) -> None:
        if self.token:
            for n in range(POLICIES):
                rules = f'key_prefix "app{n}/" {{ policy = "write" }}\nservice_prefix "s{n}" {{ policy = "read" }}' if n else CLIENT_RULES
                server.request("/v1/acl/policy", {"Name": f"p{n}", "Rules": rules})
            server.request("/v1/acl/token", {"SecretID": self.token, "Policies": [{"Name": f"p{n}"} for n in range(POLICIES)]})
            with server.connect(self.token) as connection:
                connection.send("/v1/kv/ready")
                require(connection.http.getresponse().status == 403, "ACLs are not enforced")
        for n in range(LOCAL_SERVICES):
            server.request("/v1/agent/service/register", {"Name": f"service-{n}", "Port": 8080, "Tags": ["v1"]})
        transact(server, (set_key(f"bench/{n}") for n in range(KEYS)))
        transact(server, (set_key(f"list/{n}") for n in range(self.setup.listed_keys * self.size)))
        transact(server, self.small.operations())
        transact(server, self.large.operations())
        transact(server, (operation for service in self.services for operation in service.operations()))

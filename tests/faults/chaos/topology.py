"""Two federated datacenters with TLS and ACLs, and an application with a sidecar at each client agent."""

import base64
import contextlib
import itertools
import json
import os

from faults import cluster
from faults.chaos.api import RECOVERY_SECONDS, Api, retry
from faults.chaos.schedule import CLIENTS
from faults.cluster import LOCKED, datacenter, line
from support.access import ROOT
from support.agent import BINARY, wait_for
from support.certificates import CA, certificate
from support.envoy_mesh import EnvoyMesh
from support.mesh_traffic import Mesh, caller_of
from support.upgrades import FINALIZE
from upgrade.old_release import LAST_RELEASE, old_agent

DNS_PORT = 8600
NETWORKS = {"dc1": "10.77.1", "dc2": "10.77.2"}
# In the order of the client agents: the service, its kind of sidecar, and its upstreams.
SERVICES = [("web", Mesh, {"api": "dc1", "db": "dc2"}), ("api", EnvoyMesh, {"web": "dc1", "db": "dc2"}), ("db", Mesh, {"api": "dc1"})]
SETTINGS = {
    "primary_datacenter": "dc1",
    "log_level": os.environ.get("CHAOS_LOG_LEVEL", "info"),
    "ports": {"dns": DNS_PORT, "grpc": 8502, "grpc_tls": -1},
    "acl": {**LOCKED, "enable_token_replication": True, "tokens": {**LOCKED["tokens"], "replication": ROOT}},
    "encrypt": base64.b64encode(os.urandom(32)).decode(),
}
SERVER_SETTINGS = {
    "disposable_data": False,  # the workloads expect an outage, not an empty cluster, until the restore
    "retry_join_wan": [f"{net}.{n}" for net in NETWORKS.values() for n in (1, 2, 3)],
    "ports": SETTINGS["ports"] | {"grpc_tls": 8503},
    "addresses": {"grpc_tls": "0.0.0.0"},
    "retry_interval_wan": "1s",
    "session_ttl_min": "1s",
    # A crash replays from a snapshot, and a server that was away may need one.
    "raft_snapshot_threshold": 100,
    "raft_snapshot_interval": "5s",
    "raft_trailing_logs": 50,
}


def last_release():
    return old_agent(LAST_RELEASE)


def configure(node, ca):
    name = f"{'server' if node.is_server else 'client'}.{node.datacenter}.consul"
    own = ca.issue(name, f"subjectAltName=DNS:{name}", "extendedKeyUsage=serverAuth,clientAuth")
    tls = own.settings(ca) | dict.fromkeys(("verify_incoming", "verify_outgoing", "verify_server_hostname"), True)
    node.configure(tls={"internal_rpc": tls}, **(SERVER_SETTINGS if node.is_server else {}))


class Topology:
    """Each node also has a `datacenter` and a unique `label`, and each client agent an `application`. `cleanup` is an ExitStack."""

    def __init__(self, home, cleanup, **settings):
        self.home, self.cleanup, self.datacenters = home, cleanup, {}
        self.free_hosts = itertools.count(100)
        (home / "tls").mkdir()
        ca = certificate(home / "tls", "ca", *CA)
        for name, net in NETWORKS.items():
            made = datacenter(home / name, clients=len(CLIENTS[name]), net=net, is_sealed=False, datacenter=name, **SETTINGS, **settings)
            self.datacenters[name] = made
            cleanup.callback(made.close)
            for node in made.nodes:
                node.datacenter, node.label = name, f"{name}/{node.name}"
                configure(node, ca)
        cleanup.callback(line(*self.datacenters.values(), milliseconds=10).close)
        self.nodes = [node for each in self.datacenters.values() for node in each.nodes]
        self.servers = [node for node in self.nodes if node.is_server]
        self.clients = [node for node in self.nodes if not node.is_server]
        self.primary = self.datacenters["dc1"]

    def start(self, unfinalized=()):
        """The datacenters in `unfinalized` bootstrap with one server of the last release, and so keep its feature level."""
        older = [self.datacenters[name].servers[0] for name in unfinalized]
        for node in older:
            node.binary = last_release()
        for node in self.nodes:
            node.start()
        self.wait_for_agents()
        for node in older:
            node.kill()
            node.binary = BINARY
            node.start()
            self.wait_for_agents()
        for node, service in zip(self.clients, SERVICES, strict=True):
            self.start_service(node, *service)

    def start_service(self, node, name, kind, upstreams):
        for upstream in upstreams:
            retry([node], "PUT", f"/v1/connect/intentions/exact?source={name}&destination={upstream}&dc=dc1", {"Action": "allow"})
        token = retry([node], "PUT", "/v1/acl/token", {"ServiceIdentities": [{"ServiceName": name}]}).json()["SecretID"]
        retry([node], "GET", f"/v1/agent/connect/ca/leaf/{name}?token={token}")
        mesh = kind(node.home)
        mesh.drain_seconds = 30  # each revocation replaces Envoy's filter chain

        def close():
            with node.network.entered():
                mesh.close()

        self.cleanup.callback(close)
        to = [{"DestinationName": upstream, "Datacenter": where} for upstream, where in upstreams.items()]
        with node.network.entered():
            node.application = mesh.service(Api(node, 30), name, to, token, Address=node.address)

    def add_host(self, datacenter, prefix, settings):
        """In that datacenter's network. It is not started."""
        own, number = self.datacenters[datacenter], next(self.free_hosts)
        name, address = f"{prefix}-{number}", f"{own.net}.{number}"
        (own.home / name).mkdir()
        host = cluster.node(name, address, own.home / name, settings, 512)
        host.datacenter, host.label = datacenter, f"{datacenter}/{name}"
        self.cleanup.callback(host.close)
        own.switch.connect(name, host.network, address)
        host.network.run("ip", "route", "add", "default", "via", f"{own.net}.254")
        return host

    @contextlib.contextmanager
    def spare(self, like):
        """A further host with the configuration of `like`. It is not started, and is gone for good afterwards."""
        settings = json.loads((like.home / "agent.json").read_text())
        for key in ("node_name", "data_dir", "bind_addr"):
            del settings[key]
        spare = self.add_host(like.datacenter, "spare", settings)
        yield spare
        assert not spare.died(), f"{spare.label} exited by itself"
        spare.kill()
        for server in self.servers_beside(like):
            if spare.name in retry([server], "GET", "/v1/agent/members").text:
                retry([server], "PUT", f"/v1/agent/force-leave/{spare.name}")

    def move(self, node):
        """Gives a stopped node another address."""
        net = NETWORKS[node.datacenter]
        node.address = f"{net}.{next(self.free_hosts)}"
        for command in ("address flush dev eth0", f"address add {node.address}/24 dev eth0", f"route add default via {net}.254"):
            node.network.run("ip", *command.split())
        node.configure(bind_addr=node.address)

    def servers_beside(self, node):
        """Those of its datacenter, including itself."""
        return self.datacenters[node.datacenter].servers

    def roles(self, name):
        """The nodes of a datacenter by the names that a schedule uses."""
        own = self.datacenters[name]
        leader = own.leader()
        first, second = (server for server in own.servers if server is not leader)
        return {"leader": leader, "follower-1": first, "follower-2": second} | {node.name: node for node in own.nodes}

    def wait_for_agents(self):
        def are_all_alive(response):
            return response.status == 200 and all((each["Status"] == 1) != each["Name"].startswith("spare") for each in response.json())

        def has_three_voters(response):
            return response.status == 200 and sum(server["Voter"] for server in response.json()["Servers"]) == 3

        for node in self.nodes:
            assert not node.died(), f"{node.label} exited by itself"
            retry([node], "GET", "/v1/agent/members", until=are_all_alive)
        for each in self.datacenters.values():
            retry(each.servers, "GET", "/v1/operator/autopilot/health", until=has_three_voters)
            each.wait_until_whole(RECOVERY_SECONDS)

    def finalize(self):
        for each in self.datacenters.values():
            retry(each.servers, "PUT", FINALIZE)

    def wait_for_exclusions_to_end(self):
        for each in self.datacenters.values():
            retry(each.servers, "GET", "/v1/health/state/critical", until=lambda got: got.status == 200 and '"exclusion"' not in got.text)

    def wait_for_traffic(self):
        for node in self.clients:
            for name, port in node.application.to.items():
                with node.network.entered():
                    wait_for(lambda port=port: caller_of(port), RECOVERY_SECONDS, 0.1, f"traffic from {node.label} to {name}")

"""A catalog proxy behind a load balancer, whose server loses its leader."""

import contextlib
import selectors
import socket
import socketserver
import types

import grpc
import pytest

from faults.test_outdated_servers import block, set_intention
from support.access import ROOT
from support.agent import wait_for
from support.envoy_mesh import EnvoyMesh, start_envoy
from support.mesh_traffic import HOST, Application, dial

GRPC_PORT = 8502
WATCH_SERVERS = "/hashicorp.consul.serverdiscovery.ServerDiscoveryService/WatchServers"


class Relay(socketserver.BaseRequestHandler):
    """Each connection goes to the node that is `server.target` when it opens."""

    def handle(self):
        target = self.server.target
        with target.network.entered():
            onward = socket.create_connection((HOST, GRPC_PORT))
        self.server.hits += 1
        other = {onward: self.request, self.request: onward}
        with onward, selectors.DefaultSelector() as readable, contextlib.suppress(OSError):
            for each in other:
                readable.register(each, selectors.EVENT_READ)
            while data := (source := readable.select()[0][0].fileobj).recv(65536):
                other[source].sendall(data)


def identity(node, name, folder):
    leaf = node.get(f"/v1/agent/connect/ca/leaf/{name}").json()
    (folder / name).write_text(leaf["CertPEM"] + "\n" + leaf["PrivateKeyPEM"])
    return folder / name


def streams_at(node):
    return node.get("/v1/agent/connect/xds").json()


@pytest.fixture
def envoys(tmp_path):
    with contextlib.closing(EnvoyMesh(tmp_path)) as mesh:
        yield mesh


def test_streams_leave_the_server_and_traffic_needs_no_leader(start_datacenter, envoys, tmp_path):
    datacenter = start_datacenter(ports={"dns": -1, "grpc": GRPC_PORT, "grpc_tls": -1})
    leader = datacenter.leader()
    wait_for(lambda: leader.get("/v1/operator/autopilot/health").json()["FailureTolerance"] == 1, 30)
    follower, other = datacenter.followers()
    db, balancer = envoys.applications = [Application("db"), Application("balancer")]
    balancer.RequestHandlerClass, balancer.target = Relay, follower
    proxy = {"DestinationServiceName": "db", "LocalServicePort": db.port}
    record = {"Kind": "connect-proxy", "Service": "db-proxy", "Address": HOST, "Port": db.public, "Proxy": proxy}
    assert leader.put("/v1/catalog/register", {"Node": "pod", "Address": HOST, "Service": record}).status == 200
    set_intention(leader, "allow")
    web = identity(leader, "web", tmp_path)
    start_envoy(envoys, types.SimpleNamespace(ports={"grpc": balancer.port}), "db", "db-proxy", node_name="pod")
    wait_for(lambda: dial(db.public, web)[0], 30, what="traffic")

    with grpc.insecure_channel(f"{HOST}:{balancer.port}") as channel:
        servers = channel.unary_stream(WATCH_SERVERS)(b"", metadata=[("x-consul-token", ROOT)], timeout=30)
        next(servers)
        block(follower, leader, other)
        set_intention(leader, "deny")
        balancer.target = leader
        [status] = wait_for(lambda: [each for each in streams_at(follower) if "Age" in each], what="an outdated stream")
        assert not status["InSync"] and "no leader" in status["Problem"]
        with pytest.raises(grpc.RpcError, match="lost its leader"):
            list(servers)
    wait_for(lambda: streams_at(leader) and not dial(db.public, web)[0], what="the deny")

    # No server has a leader, and the proxy is led to the one that has missed two writes.
    intentions = {"Kind": "service-intentions", "Name": "db", "Sources": [{"Name": "edge", "Action": "allow"}]}
    assert leader.put("/v1/config", intentions).status == 200
    edge = identity(leader, "edge", tmp_path)
    wait_for(lambda: dial(db.public, edge)[0], what="the allow")
    balancer.target, before = follower, balancer.hits
    leader.kill()
    wait_for(lambda: balancer.hits >= before + 2, 20, what="a refused stream")
    assert dial(db.public, edge)[0] == "db" and not dial(db.public, web)[0]

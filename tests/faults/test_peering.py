"""Two peered clusters of three servers, with mesh traffic in both directions, while leaders die, the line is cut and the CAs rotate."""

import collections
import contextlib
import json
import random
import socket
import threading

import pytest

from faults.cluster import line
from support.agent import answer, wait_for
from support.mesh_traffic import HOST, Application, greeting

GATEWAY_PORT, UPSTREAM_PORT = 8443, 9191
FLEET = 200  # instances that each side exports besides its application


def attempt(node, method, path, body=None):
    """The response; None after a server error."""
    with contextlib.closing(node.connection(15)) as connection:
        connection.request(method, "/v1/" + path, None if body is None else json.dumps(body))
        response = answer(connection.getresponse())
    assert response.status == 200 or response.status >= 500, response.text
    if response.status == 200:
        return response
    print(node.name, method, path, response.text)
    return None


def call(node, method, path, body=None):
    """Repeats the request until it succeeds, as during an election."""
    response = wait_for(lambda: attempt(node, method, path, body), seconds=30, every=0.1, what=f"{method} {path}")
    return response.json() if response.body.strip() else None


class side:
    """A cluster. Its client agent runs an application with a sidecar, and a mesh gateway."""

    def __init__(self, cluster, name, peer, ends):
        self.cluster, self.name, self.peer, self.ends = cluster, name, peer, ends
        self.client = cluster.nodes[-1]
        self.calls = collections.Counter()
        self.random = random.Random(name)

    def call(self, *request):
        return call(self.client, *request)

    def start_mesh(self, mode):
        with self.client.network.entered():
            application = Application(self.name)
        self.ends.callback(application.server_close)
        self.ends.callback(application.shutdown)
        upstream = {"DestinationName": "app", "DestinationPeer": self.peer, "LocalBindPort": UPSTREAM_PORT, "MeshGateway": {"Mode": mode}}
        sidecar = {"Hosted": True, "Checks": [{"Name": "alias", "AliasService": "app"}], "Proxy": {"Upstreams": [upstream]}}
        self.call("PUT", "agent/service/register", {"Name": "app", "Port": application.port, "Connect": {"SidecarService": sidecar}})
        self.call("PUT", "agent/service/register", {"Kind": "mesh-gateway", "Name": "gateway", "Port": GATEWAY_PORT, "Hosted": True})
        sources = [{"Name": "app", "Peer": self.peer, "Action": "allow"}]
        self.call("PUT", "config", {"Kind": "service-intentions", "Name": "app", "Sources": sources})
        services = [{"Name": name, "Consumers": [{"Peer": self.peer}]} for name in ("app", "fleet")]
        self.call("PUT", "config", {"Kind": "exported-services", "Name": "default", "Services": services})

    def change_fleet(self):
        instance = f"fleet-{self.random.randrange(FLEET)}"
        status = self.random.choice(["passing", "warning", "critical", None])
        if not status:
            return self.call("PUT", "catalog/deregister", {"Node": "rack", "ServiceID": instance})
        check = {"CheckID": instance, "Name": "alive", "ServiceID": instance, "Status": status}
        service = {"Service": "fleet", "ID": instance, "Port": 80}
        return self.call("PUT", "catalog/register", {"Node": "rack", "Address": "192.0.2.1", "Service": service, "Check": check})

    def call_peer(self):
        """Counts which application a new connection reaches; None if it fails."""
        try:
            with self.client.network.entered():
                connection = socket.create_connection((HOST, UPSTREAM_PORT), 5)
            with connection:
                reached = greeting(connection)
        except OSError:
            reached = None
        self.calls[reached] += 1
        return reached

    def rotate_ca(self, bits):
        before = self.call("GET", "connect/ca/roots")["ActiveRootID"]
        self.call("PUT", "connect/ca/configuration", {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": bits}})
        wait_for(lambda: self.call("GET", "connect/ca/roots")["ActiveRootID"] != before, what="a new root")

    def peering(self):
        return self.call("GET", f"peering/{self.peer}")


@contextlib.contextmanager
def repeating(*actions):
    done, failures = threading.Event(), []

    def run(action):
        try:
            while not done.wait(0.02):
                action()
        except AssertionError as failure:
            failures.append(failure)

    threads = [threading.Thread(target=run, args=(action,)) for action in actions]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        done.set()
        for thread in threads:
            thread.join()
    assert not failures


@contextlib.contextmanager
def unbroken_traffic(*sides):
    for each in sides:
        wait_for(lambda each=each: all(each.call_peer() for _ in range(3)), seconds=30, what=f"traffic from {each.name}")
        each.calls.clear()
    with repeating(*(each.call_peer for each in sides)):
        yield
        wanted = [each.calls.total() + 10 for each in sides]
        wait_for(lambda: all(each.calls.total() >= count for each, count in zip(sides, wanted, strict=True)), seconds=20, what="traffic")
    for each in sides:
        assert set(each.calls) == {each.peer}, (each.name, each.calls)


def wait_for_state(state, *sides):
    for each in sides:
        wait_for(lambda each=each: each.peering()["State"] == state, seconds=40, every=0.1, what=f"{state} at {each.name}")


def wait_for_roots(*sides):
    def trusts(importer, exporter):
        roots = {root["RootCert"].strip() for root in exporter.call("GET", "connect/ca/roots")["Roots"]}
        return {pem.strip() for pem in importer.peering()["PeerCAPems"]} == roots

    wait_for(lambda: trusts(*sides) and trusts(*reversed(sides)), seconds=40, every=0.1, what="the peer's roots")


def wait_for_imports(importer, exporter):
    def health(node, service, query):
        rows = call(node, "GET", f"health/service/{service}?{query}")
        return {row["Service"]["ID"]: sorted((check["CheckID"], check["Status"]) for check in row["Checks"]) for row in rows}

    def agrees(server):
        query = f"stale&peer={importer.peer}"
        return all(health(server, name, query) == health(exporter.client, name, "consistent") for name in ("app", "fleet"))

    for server in importer.cluster.servers:
        wait_for(lambda server=server: agrees(server), seconds=30, every=0.1, what=f"the imports of {importer.name} on {server.name}")


@pytest.fixture
def ends():
    with contextlib.ExitStack() as stack:
        yield stack


def test_peers_agree_after_leader_kills_cuts_and_ca_rotations(start_datacenter, ends):
    settings = {"clients": 1, "ports": {"dns": -1, "grpc": -1, "grpc_tls": 8503}, "addresses": {"grpc_tls": "0.0.0.0"}}
    # Both are named dc1, so only the trust domain tells their services apart.
    east = side(start_datacenter(net="10.77.1", **settings), "east", "west", ends)
    west = side(start_datacenter(net="10.77.2", **settings), "west", "east", ends)
    wan = line(east.cluster, west.cluster, milliseconds=10)
    ends.callback(wan.close)

    def establish():
        """An election in between uses up the token."""
        token = east.call("POST", "peering/token", {"PeerName": "west"})["PeeringToken"]
        return attempt(west.client, "POST", "peering/establish", {"PeerName": "east", "PeeringToken": token})

    wait_for(establish, seconds=30, every=0.5, what="a peering")
    east.start_mesh("local")
    west.start_mesh("remote")

    with repeating(east.change_fleet, west.change_fleet):
        with unbroken_traffic(east, west):
            for each in (east, west):
                leader = each.cluster.leader()
                leader.kill()
                each.rotate_ca(384)
                wait_for_roots(east, west)
                leader.start()

        wan.cut()
        for each in (east, west):
            each.cluster.wait_until_whole()
        east.rotate_ca(256)
        west.rotate_ca(256)
        leader = east.cluster.leader()
        leader.kill()
        wait_for_state("FAILING", east, west)
        for each in (east, west):
            assert each.call("GET", f"health/connect/app?peer={each.peer}&passing"), "imports stay during a cut"
        leader.start()
        wan.heal()

        with unbroken_traffic(east, west):
            wait_for_state("ACTIVE", east, west)
            wait_for_roots(east, west)
        wan.cut_from(east.cluster)  # with changes in flight, and shorter than the heartbeat timeout
        leader = west.cluster.leader()
        leader.kill()
        west.cluster.leader(but_not=leader)
        wan.heal()
        leader.start()

    wait_for_imports(east, west)
    wait_for_imports(west, east)
    wait_for_state("ACTIVE", east, west)
    wait_for_roots(east, west)
    with unbroken_traffic(east, west):
        assert len(east.peering()["PeerCAPems"]) == len(west.peering()["PeerCAPems"]) == 3
    assert not [node.name for each in (east, west) for node in each.cluster.nodes if node.died()]

"""With Envoy, a caller that is no longer admitted loses its open connections. Nothing else ends them."""

import socket
import ssl

import pytest

from process.xds.test_envoy_gateways import outside, rules
from process.xds.test_envoy_intentions import own_token
from process.xds.test_mesh_gateways import AS_ROOT, imported, peers, sources, start_gateway
from support.access import DENY, ROOT, token_for
from support.agent import wait_for
from support.envoy_mesh import Web, reaches, start_envoy, xds_agent
from support.mesh_traffic import HOST, api, dial, echoes, entry, greeting, intentions, opened, wait_for_ca
from support.peering import export
from support.xds_client import in_sync

pytestmark = pytest.mark.safety


def connect(port, identity):
    """Straight to a public listener, once that admits the identity."""
    wait_for(lambda: dial(port, identity)[0], seconds=30, what="the admission")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(identity)
    connection = context.wrap_socket(socket.create_connection((HOST, port), 20))
    assert greeting(connection)
    return connection


def ends(*connections):
    for each in connections:
        wait_for(lambda each=each: not echoes(each), seconds=30, every=0.1, what="the end of a connection")


@pytest.mark.parametrize("variant", ["DELTA_GRPC", "GRPC"])
def test_a_deny_ends_connections_and_an_allow_or_a_restart_does_not(agents, envoys, variant):
    server = xds_agent(agents, config=DENY)
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"agent": ROOT}}
    client = xds_agent(agents, "-node=client", f"-retry-join={HOST}:{server.ports['serf_lan']}", config={"acl": acl}, server=False)
    db = envoys.service(client, "db", start=False)
    start_envoy(envoys, client, "db", "db-sidecar-proxy", own_token(server, "db"), variant)
    callers = {name: envoys.identity(server, name) for name in "abcd"}

    def allow(names):
        intentions(server, "db", dict.fromkeys(names, "allow") | {"*": "deny"})

    def replacements():
        in_sync(client, "db-sidecar-proxy")
        return envoys.stat("db", "listener_modified")

    def allow_during_restart(names):
        client.kill()
        allow(names)
        client.start()
        wait_for_ca(client)

    allow("ab")
    with connect(db.public, callers["a"]) as denied:
        allow("b")
        ends(denied)
    with connect(db.public, callers["b"]) as kept:
        allow_during_restart("bc")
        connect(db.public, callers["c"]).close()
        allow("bcd")
        with connect(db.public, callers["d"]) as denied:
            assert replacements() == 1 and echoes(kept)
            allow_during_restart("bc")
            ends(denied)
    assert replacements() == 2


class WebSocket(Web):
    def do_GET(self):
        if "Upgrade" not in self.headers:
            return super().do_GET()
        self.request.sendall(b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
        while data := self.request.recv(1):
            self.request.sendall(data)


def test_a_terminating_gateway_ends_only_connections_to_the_denied_service(agents, envoys):
    agent, names = xds_agent(agents, config=DENY), ["chat", "db", "cache"]
    chat, *_ = (outside(envoys, agent, name, WebSocket if name == "chat" else None) for name in names)
    entry(agent, "service-defaults", "chat", Protocol="http")
    entry(agent, "terminating-gateway", "exit", Services=[{"Name": name} for name in names])
    intentions(agent, "*", {"front": "allow"})
    envoys.gateway(agent, "terminating", "exit", token_for(agent, rules(write=["exit", *names]))["SecretID"])
    to = envoys.service(agent, "front", names).to
    reaches(to["chat"], chat)
    with opened(to["db"]) as db, opened(to["cache"]) as cache, socket.create_connection((HOST, to["chat"]), 20) as stream:
        stream.sendall(b"GET / HTTP/1.1\r\nHost: chat\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
        assert "101" in list(iter(lambda: greeting(stream), None))[0]
        intentions(agent, "db", {"front": "deny"})
        ends(db)
        before = envoys.stat("exit", "listener_modified")
        agent.kill()
        agent.start()
        in_sync(wait_for_ca(agent), "exit")
        assert echoes(stream) and envoys.stat("exit", "listener_modified") == before
        intentions(agent, "chat", {"front": "deny"})
        ends(stream)
        assert echoes(cache)


def test_the_end_of_an_export_or_a_peering_ends_its_connections(agents, envoys):
    east, west = peers(agents)
    start_gateway(envoys, west, "far")
    db, cache = (envoys.service(west, name, token=own_token(west, name)) for name in ("db", "cache"))
    export(west, "east", "db", "cache", headers=AS_ROOT)
    sources(west, "*", ("front", "east", "allow"))
    to, front = envoys.service(east, "front", [imported("db"), imported("cache")]).to, envoys.identity(east, "front")
    # The direct ones show that the sidecars do not rely on the gateway.
    with opened(to["cache"]) as kept, connect(cache.public, front) as kept_direct:
        with opened(to["db"]) as relayed, connect(db.public, front) as direct:
            export(west, "east", "cache", headers=AS_ROOT)
            ends(relayed, direct)
        assert echoes(kept) and echoes(kept_direct)
        api(west, "DELETE", "peering/east")
        ends(kept, kept_direct)

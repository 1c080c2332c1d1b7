"""Envoy keeps its traffic while listeners drain, and recovers from updates that it has rejected."""

import socket
import ssl

import pytest

from process.xds.test_api_gateway import PARENTS, http_mesh, pair_for, presents, rule, start_gateway
from process.xds.test_envoy_gateways import authority_in, outside, rules
from process.xds.test_envoy_intentions import own_token
from process.xds.test_mesh_gateways import identity_token
from support.access import DENY, token_for
from support.agent import wait_for
from support.envoy_mesh import Web, call, reaches, start_envoy, xds_agent
from support.keep_alive import Issuer, KeepAlive
from support.mesh_traffic import HOST, api, entry, intentions, served_by
from support.ports import free_port
from support.xds_client import in_sync, streams_of


def rejections(agent, proxy):
    return [(each["Type"], each["Name"]) for stream in streams_of(agent, proxy) for each in stream["Rejections"]]


def rejected(agent, proxy):
    return wait_for(lambda: rejections(agent, proxy), seconds=30, what="a rejection")


def pooled(port, count):
    clients = [KeepAlive(port, "/open") for _ in range(count)]
    assert {each.get() for each in clients} == {200}
    return clients


def route(agent, name, **filters):
    entry(agent, "http-route", name, Parents=PARENTS, Rules=[rule(f"/{name}", "web", **filters)])


def open_gateway(agent, envoys):
    port, web = free_port(), envoys.web(agent, "web", token=own_token(agent, "web"))
    entry(agent, "api-gateway", "edge", Listeners=[{"Name": "web", "Port": port, "Protocol": "http"}])
    route(agent, "open")
    start_gateway(agent, envoys)
    reaches(port, web, "/open")
    return port, web


def test_open_connections_follow_the_jwt_providers_of_a_gateway(agents, envoys, tmp_path):
    agent, envoys.drain_seconds = http_mesh(agents), 600
    port, web = open_gateway(agent, envoys)
    for name in "pq":
        clients, issuer = pooled(port, 3), Issuer(agent, tmp_path, name)
        route(agent, name, JWT=issuer.required)
        reaches(port, web, f"/{name}", headers=issuer.bearer)
        in_sync(agent, "edge")
        assert [clients[0].get(), clients[1].get(f"/{name}", issuer.bearer)] == [200, 200]
        assert clients[2].get(f"/{name}").startswith(("401", "403"))
    for name in "pq":
        [client] = pooled(port, 1)
        api(agent, "DELETE", f"config/http-route/{name}")
        wait_for(lambda name=name: call(port, f"/{name}").status == 404, seconds=30)
        in_sync(agent, "edge")
        assert client.get() == 200


@pytest.mark.safety
def test_http_connections_follow_intentions_after_a_change_to_tcp(agents, envoys):
    agent, envoys.drain_seconds = xds_agent(agents, config=DENY), 600
    entry(agent, "service-defaults", "back", Protocol="http")
    intentions(agent, "back", {"front": "allow"})
    back = envoys.web(agent, "back", token=own_token(agent, "back"))
    port = envoys.service(agent, "front", [{"DestinationName": "back", "Config": {"protocol": "tcp"}}]).to["back"]
    reaches(port, back)
    allowed, denied = pooled(port, 2)
    entry(agent, "service-defaults", "back", Protocol="tcp")
    wait_for(lambda: (reply := call(port)).app and "x-request-id" not in reply.received, seconds=30, what="the TCP listener")
    in_sync(agent, "back-sidecar-proxy")
    assert allowed.get() == 200
    intentions(agent, "back", {"front": "deny"})
    wait_for(lambda: call(port).status == 0, seconds=30, what="the deny")
    in_sync(agent, "back-sidecar-proxy")
    assert denied.get().startswith("403")


@pytest.mark.parametrize("variant", ["DELTA_GRPC", "GRPC"])
def test_a_listener_starts_once_its_port_is_free(agents, envoys, variant):
    agent, envoys.expects_rejection = xds_agent(agents, config=DENY), True
    intentions(agent, "db", {"web": "allow"})
    db, port = envoys.service(agent, "db", hosted=True), envoys.service(agent, "web", ["db"], start=False).to["db"]
    with socket.create_server((HOST, port)):
        start_envoy(envoys, agent, "web", "web-sidecar-proxy", identity_token(agent, "web"), variant)
        assert rejected(agent, "web-sidecar-proxy") == [("listener", "" if variant == "GRPC" else f"db:{HOST}:{port}")]
    served_by(port, db)
    in_sync(agent, "web-sidecar-proxy")


def test_a_ca_file_may_arrive_late(agents, envoys, tmp_path):
    agent, ca, envoys.expects_rejection = xds_agent(agents, config=DENY), authority_in(tmp_path), True
    own, context = ca.issue("bank", "subjectAltName=DNS:bank.example"), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(own.file, own.key)
    bank = outside(envoys, agent, "bank", lambda request, *more: Web(context.wrap_socket(request, server_side=True), *more))
    intentions(agent, "bank", {"web": "allow"})
    entry(agent, "terminating-gateway", "exit", Services=[{"Name": "bank", "CAFile": str(tmp_path / "late.pem"), "SNI": "bank.example"}])
    envoys.gateway(agent, "terminating", "exit", token_for(agent, rules(write=["exit", "bank"]))["SecretID"])
    assert rejected(agent, "exit")[0][0] == "cluster"
    ca.file.replace(tmp_path / "late.pem")
    reaches(envoys.service(agent, "web", ["bank"], hosted=True).to["bank"], bank)
    in_sync(agent, "exit")


@pytest.mark.safety
def test_a_missing_key_file_affects_only_its_provider(agents, envoys, tmp_path):
    agent, envoys.expects_rejection = http_mesh(agents), True
    port, web = open_gateway(agent, envoys)
    withdrawn = Issuer(agent, tmp_path, "inline")
    route(agent, "inline", JWT=withdrawn.required)
    reaches(port, web, "/inline", headers=withdrawn.bearer)
    files = {name: Issuer(agent, tmp_path, name, tmp_path / name, Forwarding={"HeaderName": f"x-{name}"}) for name in "abc"}
    files["b"].publish()
    for name, issuer in files.items():
        route(agent, name, JWT=issuer.required)
    assert rejected(agent, "edge") == [("extension", f"jwt.tokens.{port}")]
    reaches(port, web, "/inline", headers=Issuer(agent, tmp_path, "inline").bearer)
    assert call(port, "/inline", headers=withdrawn.bearer).status == 401
    assert "x-a" not in call(port, "/open", headers={"x-a": "unverified"}).received

    def statuses():
        return [call(port, f"/{name}", headers=issuer.bearer).status for name, issuer in files.items()]

    wait_for(lambda: statuses() == [401, 200, 401], seconds=30)
    files["a"].publish()
    wait_for(lambda: statuses() == [200, 200, 401], seconds=60, every=0.1)
    assert rejections(agent, "edge")
    files["c"].publish()
    wait_for(lambda: statuses() == [200, 200, 200], seconds=60, every=0.1)
    in_sync(agent, "edge")


@pytest.mark.safety
def test_a_sidecar_starts_without_a_key_file(agents, envoys, tmp_path):
    agent, envoys.expects_rejection = http_mesh(agents), True
    inline, late = Issuer(agent, tmp_path, "inline"), Issuer(agent, tmp_path, "late", tmp_path / "late")
    either = {"Providers": [{"Name": "inline"}, {"Name": "late"}]}
    entry(agent, "service-intentions", "web", JWT=either, Sources=[{"Name": "front", "Action": "allow"}])
    web, port = envoys.web(agent, "web", token=own_token(agent, "web")), envoys.service(agent, "front", ["web"], hosted=True).to["web"]
    reaches(port, web, headers=inline.bearer)
    assert rejections(agent, "web-sidecar-proxy") == [("extension", "intentions.tokens.web")]
    late.publish()
    reaches(port, web, headers=late.bearer)
    in_sync(agent, "web-sidecar-proxy")


@pytest.mark.parametrize("folder", [".", "new"])
def test_a_certificate_file_may_arrive_late(agents, envoys, tmp_path, folder):
    agent, port, envoys.expects_rejection = xds_agent(agents, config=DENY), free_port(), True
    envoys.service(agent, "db", hosted=True)
    intentions(agent, "db", {"edge": "allow"})
    pair, late = pair_for(tmp_path, "a.test"), tmp_path / folder / "late.pem"
    entry(agent, "file-system-certificate", "a", Certificate=str(late), PrivateKey=str(pair.key))
    tls = {"Certificates": [{"Kind": "file-system-certificate", "Name": "a"}]}
    entry(agent, "api-gateway", "edge", Listeners=[{"Name": "secure", "Port": port, "TLS": tls}])
    entry(agent, "tcp-route", "db", Parents=PARENTS, Services=[{"Name": "db"}])
    start_gateway(agent, envoys)
    rejected(agent, "edge")
    wait_for(lambda: envoys.stat("edge", r"^sds\.file.*update_rejected") > 2, seconds=30, every=0.1, what="two rejected retries")
    assert rejections(agent, "edge") == [("secret", "file-system-certificate/a")]
    late.parent.mkdir(exist_ok=True)
    late.write_text(pair.file.read_text())
    presents(port, "a.test", pair)
    in_sync(agent, "edge")

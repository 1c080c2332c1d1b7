"""Envoy as a transparent proxy. nftables redirects the connections from one source address to it."""

import contextlib
import http.client
import json

import pytest

from support.access import DENY, token_for
from support.agent import wait_for
from support.envoy_mesh import Web, xds_agent
from support.mesh_traffic import HOST, api, dial, entry, intentions
from support.ports import free_port
from support.transparent import SOURCE, builtin, greeted, leads_to, redirected_port, serve_tls, unmeshed, virtual_ip

outbound_port = pytest.fixture(redirected_port, name="outbound_port")


def plaintext(port):
    """It sends first, so that a TLS listener closes the connection instead of waiting."""

    def speak(connection):
        connection.sendall(b"no TLS\n")
        return connection

    found = greeted(HOST, port, speak)
    return found if found and found.isalpha() else None


def answered(address, port, host):
    with contextlib.closing(http.client.HTTPConnection(address, port, 20, (SOURCE, 0))) as connection:
        with contextlib.suppress(OSError, http.client.HTTPException, ValueError):
            connection.request("GET", "/", headers={"Host": host})
            return json.loads(connection.getresponse().read())["app"]
    return None


def transparent(port):
    return {"Mode": "transparent", "TransparentProxy": {"OutboundListenerPort": port}}


def test_intentions_imply_upstreams(agents, envoys, outbound_port):
    agent = xds_agent(agents, config=DENY)
    db, hidden, other = builtin(envoys, agent, "db"), builtin(envoys, agent, "hidden"), builtin(envoys, agent, "other")
    pod = builtin(envoys, agent, "pod", Address="127.77.1.1", proxy={"TransparentProxy": {"DialedDirectly": True}})
    for name in ("db", "hidden", "pod"):
        intentions(agent, name, {"front": "allow"})
    upstreams = {"Defaults": {"Limits": {"MaxConnections": 21}}, "Overrides": [{"Name": "db", "Limits": {"MaxConnections": 22}}]}
    entry(agent, "service-defaults", "front", UpstreamConfig=upstreams)
    rules = """service_prefix "front" { policy = "write" }  service_prefix "" { policy = "read" }
        service "hidden" { policy = "deny" }  node_prefix "" { policy = "read" }"""
    envoys.service(agent, "front", token=token_for(agent, rules)["SecretID"], proxy=transparent(outbound_port))

    leads_to(db, greeted, virtual_ip(agent, "db"), 80)
    leads_to(pod, greeted, "127.77.1.1", pod.public)

    def limits():
        dumped = json.loads(envoys.admin("front", "/config_dump?resource=dynamic_active_clusters"))["configs"]
        clusters = [each["cluster"] for each in dumped if each["cluster"].get("type") == "EDS"]
        return {each["name"].split(".")[0]: each["circuit_breakers"]["thresholds"][0]["max_connections"] for each in clusters}

    assert limits() == {"db": 22, "pod": 21}
    intentions(agent, "other", {"*": "allow"})
    leads_to(other, greeted, virtual_ip(agent, "other"), 80)
    api(agent, "PUT", "internal/service-virtual-ip", {"Service": "db", "ManualVIPs": ["127.77.2.1"]})
    leads_to(db, greeted, "127.77.2.1", 5432)

    internet = unmeshed(envoys, "internet")
    assert greeted(HOST, internet.port) == "internet"
    passed = envoys.admin("front", counter := "/stats?filter=original-destination.upstream_cx_total")
    assert greeted(HOST, outbound_port) is None
    assert passed and envoys.admin("front", counter) == passed, "the listener dialed itself"
    api(agent, "PUT", "config", {"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": True}})
    leads_to(None, greeted, HOST, internet.port)
    intentions(agent, "db", {"front": "deny"})
    wait_for(lambda: set(limits()) == {"other", "pod"}, seconds=30, what="the removal of a denied upstream")
    assert greeted(virtual_ip(agent, "hidden"), 80) is None
    assert hidden.hits == 0


def test_destinations_behind_a_terminating_gateway(agents, envoys, outbound_port, tmp_path):
    agent = xds_agent(agents)
    queue, site, rest, vault, legacy = (unmeshed(envoys, name) for name in ("queue", "site", "rest", "vault", "legacy"))
    site.RequestHandlerClass = rest.RequestHandlerClass = Web
    tls = serve_tls(vault, tmp_path / "pki")
    for application, protocol, address in (
        (queue, "tcp", HOST),
        (rest, "http", HOST),
        (site, "http", "localhost"),
        (vault, "tcp", "localhost"),
    ):
        entry(agent, "service-defaults", application.id, Protocol=protocol, Destination={"Addresses": [address], "Port": application.port})
    entry(agent, "service-defaults", "twin", Destination={"Addresses": [HOST], "Port": queue.port})
    api(agent, "PUT", "catalog/register", {"Node": "outside", "Address": HOST, "Service": {"Service": "legacy", "Port": legacy.port}})
    entry(agent, "terminating-gateway", "exit", Services=[{"Name": "*"}, {"Name": "legacy"}])
    envoys.gateway(agent, "terminating", "exit")
    envoys.service(agent, "front", proxy=transparent(outbound_port))

    # Nothing listens on this address, so only a match by name leads anywhere.
    leads_to(site, answered, "127.77.3.1", site.port, f"localhost:{site.port}")
    leads_to(vault, greeted, "127.77.3.1", vault.port, tls)
    assert answered(HOST, site.port, "elsewhere.example") == "site", "other hosts pass through"
    # From here on, what arrives has come through the gateway.
    api(agent, "PUT", "config", {"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": True}})
    leads_to(None, answered, HOST, site.port, "elsewhere.example")
    leads_to(queue, greeted, HOST, queue.port)
    leads_to(rest, answered, HOST, rest.port, "any.example")
    wait_for(lambda: "is invalid or already in use" in agent.log_text(), seconds=30, what="a warning about the twin")

    db = builtin(envoys, agent, "db")
    leads_to(db, greeted, virtual_ip(agent, "db"), 80)
    # A destination's port hides no virtual IP. The gateway serves db too, so its sidecar may not listen yet.
    leads_to(db, greeted, virtual_ip(agent, "db"), queue.port)
    gateway = api(agent, "GET", "catalog/service/exit")[0]
    leads_to(legacy, greeted, gateway["ServiceTaggedAddresses"]["consul-virtual:legacy"]["Address"], 80)
    intentions(agent, "vault", {"front": "deny"})
    leads_to(None, greeted, "127.77.3.1", vault.port, tls)


@pytest.mark.safety
def test_only_permissive_mode_admits_plaintext_and_only_to_the_service_port(agents, envoys, outbound_port):
    agent = xds_agent(agents, config=DENY)
    # Here the redirected connections are inbound ones.
    back = envoys.service(agent, "back", proxy={**transparent(free_port()), "Config": {"bind_port": outbound_port}})
    identity, other = envoys.identity(agent, "native"), unmeshed(envoys, "other")
    intentions(agent, "back", {"native": "allow"})
    leads_to(back, lambda: dial(outbound_port, identity)[0])
    assert plaintext(back.port) is None
    api(agent, "PUT", "config", {"Kind": "mesh", "AllowEnablingPermissiveMutualTLS": True})
    entry(agent, "service-defaults", "back", MutualTLSMode="permissive")
    leads_to(back, plaintext, back.port)
    assert envoys.stat("back", "permissive_public_listener.downstream_cx_total") > 0
    assert plaintext(other.port) is None and plaintext(outbound_port) is None
    assert dial(outbound_port, identity)[0] == "back" and dial(outbound_port, envoys.identity(agent, "stranger"))[0] is None
    entry(agent, "service-defaults", "back", MutualTLSMode="strict")
    leads_to(None, plaintext, back.port)

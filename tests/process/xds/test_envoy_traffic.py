"""TCP traffic through Envoy sidecars."""

import json
import socket

import pytest

from support.agent import wait_for
from support.envoy_mesh import ENVOY_TYPE, grpc_ports, socket_address, xds_agent
from support.mesh_traffic import (
    HOST,
    Application,
    api,
    dial,
    echoes,
    entry,
    greeting,
    intentions,
    opened,
    refused,
    served_by,
    set_health,
    steady_traffic,
)
from support.ports import free_port


@pytest.mark.safety
def test_both_ends_check_identities_also_with_the_built_in_proxy(envoys, agents):
    agent = xds_agent(agents)
    strict = {"TLSMinVersion": "TLSv1_3"}
    api(agent, "PUT", "config", {"Kind": "mesh", "TLS": {"Incoming": strict}})
    back = envoys.service(agent, "back", proxy={"Config": {"max_inbound_connections": 50}})
    hosted = envoys.service(agent, "hosted", ["back"], hosted=True)
    # The catalog's address for `vault` is the sidecar of `back`, as after a port is reused.
    stale = {"Kind": "connect-proxy", "Name": "stale", "Address": HOST, "Port": back.public, "Proxy": {"DestinationServiceName": "vault"}}
    api(agent, "PUT", "agent/service/register", stale)
    wait_for(lambda: api(agent, "GET", "health/connect/vault?passing"), what="the stale instance")
    front = envoys.service(agent, "front", ["back", "hosted", "vault"])
    served_by(front.to["back"], back)
    served_by(front.to["hosted"], hosted)
    served_by(hosted.to["back"], back)
    refused(front.to["vault"], back)
    assert envoys.stat("front", r"cluster\.vault\..*ssl\.fail_verify_san") > 0
    assert envoys.stat("front", r"cluster\.back\..*ssl\.versions\.TLSv1\.3") > 0

    reached, certificate = dial(back.public, envoys.identity(agent, "native"))
    domain = api(agent, "GET", "connect/ca/roots")["TrustDomain"]
    assert reached == "back" and f"spiffe://{domain}/ns/default/dc/dc1/svc/back".encode() in certificate
    before = back.hits
    assert dial(back.public)[0] is None
    assert dial(back.public, envoys.identity(xds_agent(agents), "front"))[0] is None, "a certificate of another cluster"
    assert back.hits == before


@pytest.mark.safety
def test_a_new_root_or_allow_replaces_no_listener_and_ends_no_connection(envoys, agents):
    agent = xds_agent(agents)
    intentions(agent, "back", {"late": "deny"})
    back, front = envoys.service(agent, "back"), envoys.service(agent, "front", ["back"])
    served_by(front.to["back"], back)
    observer = envoys.identity(agent, "observer")
    wait_for(lambda: dial(front.public, observer)[0], what="the public listener")
    with opened(front.to["back"]) as old, steady_traffic(front.to["back"]):
        before = [dial(each.public, observer)[1] for each in (back, front)]
        api(agent, "PUT", "connect/ca/configuration", {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}})
        for each, certificate in zip((back, front), before, strict=True):
            wait_for(lambda e=each, c=certificate: dial(e.public, observer)[1] not in (c, b""), seconds=60, every=0.1, what="a new leaf")
        intentions(agent, "back", {"late": "allow"})
        wait_for(lambda: dial(back.public, envoys.identity(agent, "late"))[0], what="the allow")
        assert echoes(old)
    for name in ("back", "front"):
        assert envoys.stat(name, r"listener_(modified|removed|in_place_updated)|cluster_(modified|removed)") == 0


def test_health_subsets_redirects_failover_and_queries_choose_the_instances(envoys, agents):
    agent = xds_agent(agents)
    front = envoys.service(agent, "front", ["back", {"DestinationType": "prepared_query", "DestinationName": "any"}])
    port = front.to["back"]
    wait_for(lambda: "LIVE" in envoys.admin("front", "/ready"), seconds=12, what="a start without instances")
    one, two = (envoys.service(agent, "back", ID=name, Meta={"version": name}, hosted=True) for name in ("one", "two"))
    spare = envoys.service(agent, "spare", hosted=True, Address="localhost")
    api(agent, "POST", "query", {"Name": "any", "Service": {"Service": "spare"}})
    served_by(port, one, two)
    set_health(agent, one, "fail")
    served_by(port, two)
    set_health(agent, two, "fail")
    refused(port, two)

    entry(agent, "service-resolver", "back", Failover={"*": {"Service": "spare"}})
    served_by(port, spare)
    set_health(agent, one, "pass")
    served_by(port, one)  # one healthy instance of two keeps all traffic
    set_health(agent, two, "pass")
    subsets = {name: {"Filter": f"Service.Meta.version == {name}"} for name in ("one", "two")}
    entry(agent, "service-resolver", "back", Subsets=subsets, DefaultSubset="two")
    served_by(port, two)
    entry(agent, "service-resolver", "back", Redirect={"Service": "spare"})
    served_by(port, spare)
    served_by(front.to["any"], spare)


def test_another_datacenter_is_an_upstream_and_a_failover_target(envoys, agents):
    ports = grpc_ports()
    one = xds_agent(agents, config={"primary_datacenter": "dc1"}, ports=ports)
    two = xds_agent(agents, "-datacenter=dc2", f"-retry-join-wan={HOST}:{ports['serf_wan']}", config={"primary_datacenter": "dc1"})
    far = envoys.service(two, "back")
    entry(one, "service-resolver", "db", Failover={"*": {"Service": "back", "Datacenters": ["dc2"]}})
    front = envoys.service(one, "front", [{"DestinationName": "back", "Datacenter": "dc2"}, "db"])
    served_by(front.to["back"], far)
    served_by(front.to["db"], far)
    assert "back?dc=dc2:127.0.0.1:" in envoys.admin("front", "/listeners")
    intentions(one, "back", {"front": "deny"})
    refused(front.to["back"], far)


@pytest.mark.safety
def test_escape_hatches_keep_mtls_and_intentions(envoys, agents):
    def listener(name, port, cluster, key):
        settings = {"@type": ENVOY_TYPE + "extensions.filters.network.tcp_proxy.v3.TcpProxy", "stat_prefix": name, "cluster": cluster}
        chain = {"filters": [{"name": "envoy.filters.network.tcp_proxy", "typed_config": settings}]}
        chains = {key: [chain] if key == "filter_chains" else chain}
        return json.dumps({"@type": ENVOY_TYPE + "config.listener.v3.Listener", "name": name, "address": socket_address(port), **chains})

    def cluster(name, **fields):
        return json.dumps({"@type": ENVOY_TYPE + "config.cluster.v3.Cluster", "name": name, "connect_timeout": "20s", **fields})

    agent, elsewhere, port = xds_agent(agents), Application("elsewhere"), free_port()
    envoys.applications.append(elsewhere)
    assignment = {"cluster_name": "mine", "endpoints": [{"lb_endpoints": [{"endpoint": {"address": socket_address(elsewhere.port)}}]}]}
    back = envoys.service(agent, "back", start=False)
    hatches = {
        "envoy_local_cluster_json": cluster("mine", load_assignment=assignment),
        "envoy_public_listener_json": listener("custom", back.public, "mine", "default_filter_chain"),
    }
    entry(agent, "proxy-defaults", "global", Config=hatches)
    wait_for(lambda: api(agent, "GET", "agent/service/back-sidecar-proxy")["Proxy"].get("Config"), what="the central configuration")
    envoys.sidecar(agent, back)
    own = {
        "envoy_cluster_json": cluster(
            "to-back", type="EDS", eds_cluster_config={"eds_config": {"ads": {}}}, per_connection_buffer_limit_bytes=4321
        ),
        "envoy_listener_json": listener("outgoing", port, "to-back", "filter_chains"),
    }
    envoys.service(agent, "front", [{"DestinationName": "back", "Config": own}], proxy={"Config": dict.fromkeys(hatches, "")})
    served_by(port, elsewhere)
    assert "4321" in envoys.admin("front", "/config_dump?resource=dynamic_active_clusters")
    before = elsewhere.hits
    assert dial(back.public)[0] is None and elsewhere.hits == before
    intentions(agent, "back", {"front": "deny"})
    refused(port, elsewhere)


def test_unix_sockets_and_the_connection_limit(envoys, agents, tmp_path_factory):
    agent, folder = xds_agent(agents), tmp_path_factory.mktemp("s")
    back = envoys.service(agent, "back", proxy={"Config": {"max_inbound_connections": 2}})
    # The application of `relay` is the socket of its own upstream, so a call passes both kinds of socket.
    path = folder / "back"
    upstream = {"DestinationName": "back", "LocalBindPort": 0, "LocalBindSocketPath": str(path), "LocalBindSocketMode": "0600"}
    relay = envoys.service(agent, "relay", [upstream], proxy={"LocalServiceSocketPath": str(path)})
    identity = envoys.identity(agent, "native")
    wait_for(lambda: dial(relay.public, identity)[0] == "back", seconds=30, what="a call through both sockets")
    assert path.stat().st_mode & 0o777 == 0o600
    wait_for(lambda: envoys.stat("back", "inbound_connection_limit.active_connections") == 0, what="no open connection")
    with socket.socket(socket.AF_UNIX) as first, socket.socket(socket.AF_UNIX) as second:
        for connection in (first, second):
            connection.settimeout(20)
            connection.connect(str(path))
            assert greeting(connection) == "back"
        assert dial(back.public, identity)[0] is None
    wait_for(lambda: dial(back.public, identity)[0], what="room for a connection")

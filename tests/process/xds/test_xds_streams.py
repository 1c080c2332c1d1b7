"""xDS streams: who may have one, what it is sent, and how proxies get through failures."""

import json
import re

import pytest

from support.access import DENY, ROOT, ask, made, token_for
from support.agent import wait_for
from support.envoy_mesh import grpc_ports, start_envoy, xds_agent
from support.mesh_traffic import HOST, api, echoes, entry, intentions, opened, refused, served_by, set_health, steady_traffic, wait_for_ca
from support.ports import free_port
from support.problems import problem
from support.sites import site
from support.xds_client import CLUSTERS, ENDPOINTS, LISTENERS, DeltaStream, in_sync, streams_of

SECRETS = "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret"
METRICS = {"telemetry": {"prometheus_retention_time": "1h", "disable_hostname": True}}


@pytest.fixture
def streams():
    started = []

    def start(*arguments, **more):
        started.append(DeltaStream(*arguments, **more))
        return started[-1]

    yield start
    for each in started:
        each.close()


def service_token(agent, name, **more):
    return made(agent, "token", ServiceIdentities=[{"ServiceName": name}], **more)


def proxy_record(name, port, to=(), **proxy):
    upstreams = [{"DestinationName": each, "LocalBindPort": 2000 + number} for number, each in enumerate(to)]
    return {"Kind": "connect-proxy", "Port": port, "Proxy": {"DestinationServiceName": name, "Upstreams": upstreams, **proxy}}


def register_proxy(agent, name, port, to=(), **proxy):
    api(agent, "PUT", "agent/service/register", {"Name": f"{name}-proxy", **proxy_record(name, port, to, **proxy)})


def metric(agent, name):
    text = ask(agent, "GET", "/v1/agent/metrics?format=prometheus", ROOT).text
    return float(re.search(rf"^consul_xds_server_{re.escape(name)} (\S+)", text, re.M).group(1))


@pytest.mark.safety
def test_a_stream_needs_a_proxy_and_a_token_for_as_long_as_it_lasts(agents, streams):
    agent = xds_agent(agents, config=METRICS | DENY)
    register_proxy(agent, "web", 1001)
    register_proxy(agent, "db", 1002)
    api(agent, "PUT", "agent/service/register", {"Name": "plain"})
    api(agent, "PUT", "agent/service/register", {"Name": "edge", "Kind": "mesh-gateway", "Port": 1003})
    reader = token_for(agent, 'service "web" { policy = "read" }')["SecretID"]
    for proxy_id, token, code, text in [
        ("web-proxy", "", "PERMISSION_DENIED", "anonymous token lacks permission 'service:write' on \"web\""),
        ("web-proxy", reader, "PERMISSION_DENIED", "'service:write' on \"web\""),
        ("web-proxy", "unknown", "UNAUTHENTICATED", "ACL not found"),
        ("edge", reader, "PERMISSION_DENIED", "'service:write' on \"edge\""),
        ("plain", ROOT, "FAILED_PRECONDITION", "not a proxy"),
        ("nobody", ROOT, "NOT_FOUND", 'no proxy with the service ID "nobody"'),
        ("", ROOT, "INVALID_ARGUMENT", "node.id"),
    ]:
        stream = streams(agent, proxy_id, token)
        stream.ends_with(code, text)
        assert not stream.responses

    # Whoever claims to be a proxyless client is sent no secret.
    proxyless = streams(agent, "web-proxy", reader, software="gRPC Go")
    proxyless.send(SECRETS, resource_names_subscribe=["*"])
    proxyless.send(LISTENERS, resource_names_subscribe=["web"])
    wait_for(lambda: proxyless.listeners() == ["web"])
    assert [len(each.resources) for each in proxyless.responses if each.type_url == SECRETS] == [0]
    proxyless.close()
    wait_for(lambda: not streams_of(agent))

    deleted, reduced = service_token(agent, "web"), service_token(agent, "web")
    api(agent, "PUT", "agent/token/default", {"Token": service_token(agent, "db")["SecretID"]})
    first, second = (streams(agent, "web-proxy", token["SecretID"]) for token in (deleted, reduced))
    by_default = streams(agent, "db-proxy")
    wait_for(lambda: all(each.listeners() for each in (first, second, by_default)))
    assert [each["Service"] for each in streams_of(agent, token=reader)] == ["web", "web"]
    assert ask(agent, "GET", "/v1/agent/connect/xds", reader).headers["x-consul-results-filtered-by-acls"] == "true"
    assert [each["Protocol"] for each in streams_of(agent, "db-proxy")] == ["delta"]
    assert metric(agent, 'streams{version="v3"}') == 3

    api(agent, "DELETE", f"acl/token/{deleted['AccessorID']}")
    first.ends_with("UNAUTHENTICATED", "was deleted or has expired")
    assert second.outcome is None
    api(agent, "PUT", f"acl/token/{reduced['AccessorID']}", {"ServiceIdentities": [{"ServiceName": "other"}]})
    second.ends_with("PERMISSION_DENIED", 'on "web"')
    api(agent, "PUT", "agent/service/deregister/db-proxy")
    by_default.ends_with("NOT_FOUND", "db-proxy")
    assert metric(agent, 'streams{version="v3"}') == metric(agent, "streamsUnauthenticated") == 0


@pytest.mark.safety
@pytest.mark.long
def test_a_stream_ends_when_its_token_expires(agents, streams):
    agent = xds_agent(agents, config=DENY)
    register_proxy(agent, "web", 1001)
    stream = streams(agent, "web-proxy", service_token(agent, "web", ExpirationTTL="60s")["SecretID"])  # the shortest
    wait_for(stream.listeners)
    wait_for(lambda: stream.outcome, seconds=70, every=0.5, what="the expiry")
    stream.ends_with("UNAUTHENTICATED", "expired")


def test_a_stream_is_sent_only_what_has_changed(agents, streams):
    agent = xds_agent(agents, config=METRICS)
    register_proxy(agent, "db", 1002)
    register_proxy(agent, "web", 1001, ["db"], Config={"no_such_key": 1})
    stream = streams(agent, "web-proxy")
    stream.send("type.googleapis.com/envoy.service.runtime.v3.Runtime")
    wait_for(lambda: stream.ports() == {1002} and stream.listeners() == ["db", "public_listener"])
    assert any("no_such_key" in each for each in in_sync(agent, "web-proxy")["Warnings"])
    stream.responses.clear()
    register_proxy(agent, "db", 1003)
    wait_for(lambda: stream.ports() == {1003})
    assert {each.type_url for each in stream.responses} == {ENDPOINTS}
    wait_for(lambda: "no_such_key" in agent.log_text(), seconds=30, what="the warning")
    assert agent.log_text().count("no_such_key") == 1

    # Only endpoints are rebuilt then, with the result of a full build. But a host name changes the cluster.
    entry(agent, "service-resolver", "db", Failover={"*": {"Service": "spare"}})
    wait_for(lambda: len(stream.has[CLUSTERS]) == 4)
    register_proxy(agent, "spare", 1004)
    wait_for(lambda: stream.ports() == {1003, 1004})
    fresh = streams(agent, "web-proxy")
    wait_for(lambda: fresh.versions(ENDPOINTS).items() <= stream.versions(ENDPOINTS).items() and fresh.ports() == {1003, 1004})
    api(agent, "PUT", "agent/service/register", {"Name": "spare-proxy", "Address": "localhost", **proxy_record("spare", 1004)})
    wait_for(lambda: any(b"localhost" in row.resource.value for row in stream.has[CLUSTERS].values()))
    api(agent, "DELETE", "config/service-resolver/db")
    wait_for(lambda: len(stream.has[CLUSTERS]) == 2 and len(stream.has[ENDPOINTS]) == 1)
    fresh.close()
    in_sync(agent, "web-proxy")

    agent.kill()
    agent.start()
    again = streams(agent, "web-proxy", known=stream.has)
    in_sync(agent, "web-proxy")
    register_proxy(agent, "web", 1001)
    wait_for(lambda: list(again.has[CLUSTERS]) == ["local_app"] and not again.has[ENDPOINTS])
    assert [(each.type_url, len(each.resources)) for each in again.responses] == [(LISTENERS, 0), (CLUSTERS, 0), (ENDPOINTS, 0)]

    error = "bad -----BEGIN EC PRIVATE KEY-----\nc2VjcmV0\n-----END EC PRIVATE KEY-----"
    rejecting = streams(agent, "db-proxy", rejects={CLUSTERS: error})
    wait_for(rejecting.listeners)
    [status] = streams_of(agent, "db-proxy")
    assert not status["InSync"] and [each["Type"] for each in status["Rejections"]] == ["cluster"]
    assert agent.log_text().count("rejected the cluster update") == metric(agent, 'rejections{type="cluster"}') == 1
    assert "c2VjcmV0" not in agent.log_text() + json.dumps([status, problem(agent, "proxy_rejected", Service="db")])


@pytest.mark.safety
def test_a_proxy_that_cannot_be_protected_loses_only_its_inbound_listener(agents, streams):
    agent = xds_agent(agents)
    register_proxy(agent, "web", 1001, ["db"])
    stream = streams(agent, "web-proxy")
    wait_for(lambda: stream.listeners() == ["db", "public_listener"])
    register_proxy(agent, "web", 1001, ["db"], Config={"envoy_public_listener_json": "{"})
    wait_for(lambda: stream.listeners() == ["db"])
    assert "envoy_public_listener_json" in streams_of(agent, "web-proxy")[0]["Problem"]
    register_proxy(agent, "db", 1002)
    wait_for(lambda: stream.ports() == {1002})
    register_proxy(agent, "web", 1001, ["db"])
    wait_for(lambda: stream.listeners() == ["db", "public_listener"])
    assert "Problem" not in in_sync(agent, "web-proxy")
    stream.close()
    problem(agent, "proxy_stale", Title="The proxy of web on n1 has stopped fetching its configuration")


@pytest.mark.safety
def test_envoy_by_state_of_the_world_and_from_the_catalog(agents, envoys, streams):
    agent = xds_agent(agents, config=DENY)
    back = envoys.service(agent, "back", start=False)
    start_envoy(envoys, agent, "back", "back-sidecar-proxy", api_type="GRPC")
    port = free_port()

    def register(*more):
        upstreams = [{"DestinationName": "back", "LocalBindPort": port}, *more]
        record = {"Service": "front-proxy", **proxy_record("front", public, LocalServicePort=1, Upstreams=upstreams)}
        api(agent, "PUT", "catalog/register", {"Node": "pod", "Address": HOST, "Service": record})

    public = free_port()
    register()
    token = service_token(agent, "front")["SecretID"]
    start_envoy(envoys, agent, "front", "front-proxy", token, node_name="pod")
    intentions(agent, "back", {"front": "allow"})
    served_by(port, back)
    assert in_sync(agent, "back-sidecar-proxy")["Protocol"] == "sotw"
    status = in_sync(agent, "front-proxy")
    assert status["Node"] == "pod" and re.fullmatch(r"envoy \d+\.\d+\.\d+", status["Client"])
    with steady_traffic(port):
        entry(agent, "service-defaults", "front", UpstreamConfig={"Defaults": {"ConnectTimeoutMs": 4321}})
        wait_for(lambda: "4.321s" in envoys.admin("front", "/config_dump?resource=dynamic_active_clusters"), what="central config")

    envoys.expects_rejection = True
    register({"DestinationName": "other", "LocalBindPort": agent.port})
    [rejection] = wait_for(lambda: streams_of(agent, "front-proxy")[0]["Rejections"], what="a NACK")
    assert rejection["Type"] == "listener" and "Address already in use" in rejection["Message"]
    set_health(agent, back, "fail")
    refused(port, back)
    set_health(agent, back, "pass")
    served_by(port, back)
    register()
    in_sync(agent, "front-proxy")
    intentions(agent, "back", {"front": "deny"})
    refused(port, back)

    streams(agent, "front-proxy", service_token(agent, "back")["SecretID"], node_name="pod").ends_with("PERMISSION_DENIED", 'on "front"')
    stream = streams(agent, "front-proxy", token, node_name="pod")
    wait_for(stream.listeners)
    api(agent, "PUT", "catalog/deregister", {"Node": "pod", "ServiceID": "front-proxy"})
    stream.ends_with("NOT_FOUND", 'on the node "pod"')
    streams(agent, "front-proxy", token, node_name="elsewhere").ends_with("NOT_FOUND", "elsewhere")


@pytest.mark.safety
@pytest.mark.long
def test_envoy_follows_a_lost_leader_a_restart_a_restore_and_a_revocation(agents, envoys, streams):
    acl = {**DENY["acl"], "down_policy": "deny", "token_ttl": "1s", "tokens": {"initial_management": ROOT, "agent": ROOT}}
    dc1 = site(agents, "dc1")
    for _ in range(3):
        dc1.server(expect=3, wait=False, config={"acl": acl})
    for server in dc1.servers:
        wait_for(server.has_leader, seconds=60)
    others = [f"-retry-join={HOST}:{server.ports['serf_lan']}" for server in dc1.servers[1:]]
    client = wait_for_ca(dc1.client(*others, "-retry-interval=1s", config={"acl": acl, "ports": grpc_ports()}))
    token = service_token(client, "back")
    back = envoys.service(client, "back", token=token["SecretID"])
    port = envoys.service(client, "front", ["back"], token=service_token(client, "front")["SecretID"]).to["back"]
    streams(client, "back-sidecar-proxy", ROOT, node_name="other").ends_with("FAILED_PRECONDITION", "only a server")

    def set_intention(action):
        body = {"Kind": "service-intentions", "Name": "back", "Sources": [{"Name": "front", "Action": action}]}
        wait_for(lambda: ask(client, "PUT", "/v1/config", ROOT, body).status == 200, seconds=60, what="a write")

    set_intention("allow")
    served_by(port, back)
    snapshot = ask(client, "GET", "/v1/snapshot", ROOT).body
    connected_at = in_sync(client, "back-sidecar-proxy")["ConnectedAt"]
    with opened(port) as old:
        address = api(client, "GET", "status/leader")
        next(each for each in dc1.servers if address.endswith(f":{each.ports['server']}")).kill()
        set_intention("deny")
        refused(port, back)
        wait_for(lambda: not echoes(old), seconds=30, what="the end of the denied connection")
        wait_for(lambda: ask(client, "PUT", "/v1/snapshot", ROOT, snapshot).status == 200, seconds=60, what="the restore")
        served_by(port, back)

    with opened(port) as old:
        with steady_traffic(port):
            for server in dc1.servers:
                server.kill()
            wait_for(lambda: ask(client, "GET", "/v1/agent/self", ROOT).status == 403, seconds=60, what="the down policy")
        for server in dc1.servers:
            server.start(wait=False)
        wait_for_ca(wait_for(lambda: client.has_leader() and client, seconds=60))
        assert in_sync(client, "back-sidecar-proxy")["ConnectedAt"] == connected_at, "an outage ends no stream"

        with steady_traffic(port):
            client.kill()
        client.start()  # the sidecars' checks start as critical
        in_sync(wait_for_ca(client), "back-sidecar-proxy")
        in_sync(client, "front-sidecar-proxy")
        served_by(port, back)
        assert echoes(old)
    set_intention("deny")
    refused(port, back)
    api(client, "DELETE", f"acl/token/{token['AccessorID']}")
    wait_for(lambda: "was deleted or has expired" in envoys.log_of(back), what="the cause in Envoy's log")
    assert not streams_of(client, "back-sidecar-proxy")


def test_lasting_warnings_are_logged_and_protective_extensions_are_refused(agents, streams):
    agent = xds_agent(agents)
    exposed = {"Paths": [{"Path": "/m", "ListenerPort": 1003, "LocalPathPort": 1004, "Protocol": "htp"}]}
    upstream = {"DestinationName": "db", "LocalBindPort": 1002, "Config": {"passive_health_check": {"interval": "10"}}}
    register_proxy(agent, "web", 1001, Expose=exposed, Upstreams=[upstream])
    gateway = {"Name": "edge", "Kind": "ingress-gateway", "Proxy": {"Expose": exposed, "MutualTLSMode": "permissive"}}
    api(agent, "PUT", "agent/service/register", gateway)
    web, edge = streams(agent, "web-proxy"), streams(agent, "edge")
    wait_for(lambda: web.listeners() == ["db", "public_listener"])
    rsa = {"Enabled": True, "TLSMaxVersion": "TLSv1_2", "CipherSuites": ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"]}
    entry(agent, "proxy-defaults", "global", Config={"protocol": "http"})
    entry(agent, "ingress-gateway", "edge", Listeners=[{"Port": 1005, "Protocol": "http", "TLS": rsa, "Services": [{"Name": "*"}]}])
    wait_for(lambda: "port 1005" in str(streams_of(agent, "edge")[0]["Warnings"]))

    # Each of these is briefly incomplete.
    register_proxy(agent, "late", 1006)
    wait_for(lambda: 1006 in edge.ports())
    entry(agent, "jwt-provider", "p", JSONWebKeySet={"Remote": {"URI": f"http://{HOST}:{free_port()}/keys"}})
    entry(agent, "service-intentions", "web", JWT={"Providers": [{"Name": "p"}]}, Sources=[{"Name": "*", "Action": "allow"}])
    wait_for(lambda: len(web.has[CLUSTERS]) == 3)
    register_proxy(agent, "web", 1001, Expose=exposed, Upstreams=[upstream], Config={"last_key": 1})
    lasting = ["last_key", "of at least 1 ms", "its Protocol must be", "Expose has no effect", "MutualTLSMode has no effect", "_ECDSA_"]
    wait_for(lambda: all(each in agent.log_text() for each in lasting), seconds=30, what="the warnings")
    assert "accepts no token" not in agent.log_text() and "waiting for its discovery chain" not in agent.log_text()

    for name, arguments, cause in [
        ("lua", {"Listener": "inbound"}, "Script is required"),
        ("wasm", {}, "is not supported"),
        ("ext-authz", {"ListenerType": "outbound"}, "either GrpcService or HttpService"),
        ("lua", {"Listener": "outbound", "ProxyType": "api-gateway"}, "Script is required"),
        ("lua", {"listener": "outbound", "script": "function envoy_on_request() end"}, None),
    ]:
        extensions = {"EnvoyExtensions": [{"Name": f"builtin/{name}", "Arguments": arguments}]}
        record = proxy_record("x", 1007, **extensions)
        for path, body in [
            ("config", {"Kind": "service-defaults", "Name": "x", **extensions}),
            ("agent/service/register", {"Name": "x-proxy", **record}),
            ("agent/service/register", {"Name": "y", "Port": 1, "Connect": {"SidecarService": {"Proxy": extensions}}}),
            ("catalog/register", {"Node": "pod", "Address": HOST, "Service": {"Service": "x-proxy", **record}}),
        ]:
            response = ask(agent, "PUT", f"/v1/{path}", ROOT, body)
            assert cause in response.text if cause else response.status == 200, (path, response.text)

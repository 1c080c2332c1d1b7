"""HTTP, WebSocket and gRPC traffic through Envoy sidecars."""

import collections
import concurrent.futures
import contextlib
import http.client
import json
import socket
import threading

import grpc
import pytest

from support.agent import wait_for
from support.envoy_mesh import ENVOY_TYPE, Web, answered_with, call, reaches, socket_address, xds_agent
from support.mesh_traffic import HOST, api, entry
from support.ports import free_port


class Moody(Web):
    """Fails as its server's `failures` say, leaves /hang unanswered, and echoes after an upgrade."""

    def status(self):
        failures = getattr(self.server, "failures", [])
        return failures.pop() if failures else 200

    def do_GET(self):
        if self.path.endswith("/hang"):
            self.rfile.read(1)
            self.close_connection = True
        elif self.headers.get("Upgrade") == "websocket":
            self.connection.sendall(b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\n")
            self.connection.sendall(self.rfile.readline())
            self.close_connection = True
        else:
            super().do_GET()


def http_agent(agents, **defaults):
    agent = xds_agent(agents)
    entry(agent, "proxy-defaults", "global", Config={"protocol": "http"}, **defaults)
    return agent


def route(match, **destination):
    return {"Match": {"HTTP": match}, "Destination": destination}


def shares(port, count, *request, **more):
    return collections.Counter(call(port, *request, **more).app for _ in range(count))


def test_a_router_matches_rewrites_retries_and_times_out(envoys, agents):
    agent = http_agent(agents)
    back = envoys.web(agent, "back", handler=Moody, proxy={"Config": {"local_request_timeout_ms": 0}})
    admin = envoys.web(agent, "admin", hosted=True, start=False)
    port = envoys.web(agent, "front", ["back"]).to["back"]
    reaches(port, back)
    request_headers = {"Set": {"x-set": "100% %PROTOCOL%"}, "Add": {"x-add": "b"}, "Remove": ["x-drop"]}
    headers = [{"Name": "x-team", "Prefix": "red"}, {"Name": "x-mode", "Exact": "off", "Invert": True}]
    routes = [
        route(
            {"PathPrefix": "/admin/"},
            Service="admin",
            PrefixRewrite="/",
            RequestHeaders=request_headers,
            ResponseHeaders={"Set": {"x-by": "a"}},
        ),
        route({"PathExact": "/Exact", "CaseInsensitive": True, "Methods": ["PUT", "DELETE"]}, Service="admin"),
        route({"PathRegex": "/v[0-9]+", "QueryParam": [{"Name": "beta", "Present": True}]}, Service="admin"),
        route({"Header": headers}, Service="admin"),
        route({"PathPrefix": "/retry"}, NumRetries=2, RetryOnStatusCodes=[429], RetryOnConnectFailure=True),
        route({"PathPrefix": "/total/"}, RequestTimeout="100ms"),
        route({"PathPrefix": "/idle/"}, RequestTimeout="-1s", IdleTimeout="100ms"),
    ]
    entry(agent, "service-router", "back", Routes=routes)
    reply = reaches(port, admin, "/admin/users?all=1", headers={"x-set": "old", "x-drop": "1"})
    assert (reply.path, reply.headers["x-by"], reply.received["x-set"]) == ("/users?all=1", "a", "100% HTTP/1.1")
    assert reply.received["x-add"] == "b" and "x-drop" not in reply.received
    for application, request in [
        (back, ("/administration",)),
        (admin, ("/exact", "PUT")),
        (back, ("/exact", "GET")),
        (admin, ("/v12?beta",)),
        (back, ("/v12",)),
        (back, ("/v12x?beta",)),
        (admin, ("/", "GET", {"x-team": "reds", "x-mode": "on"})),
        (back, ("/", "GET", {"x-team": "reds", "x-mode": "off"})),
    ]:
        assert call(port, *request).app == application.id, request
    for path, failures, status in [("/retry", 2, 200), ("/retry", 3, 429), ("/", 1, 429)]:
        back.failures = [429] * failures
        assert (call(port, path).status, back.failures) == (status, [])
    assert call(port, "/total/hang").status == 504
    assert call(port, "/idle/hang").status in (408, 504)
    assert envoys.stat("front", "downstream_rq_idle_timeout") == 1
    assert envoys.stat("front", "listener_(modified|in_place_updated)") == 0

    splits = [{"Weight": 80}, {"Weight": 20, "Service": "admin", "RequestHeaders": {"Set": {"x-split": "canary"}}}]
    entry(agent, "service-splitter", "back", Splits=splits)
    assert reaches(port, admin).received["x-split"] == "canary"
    seen = shares(port, 200)
    assert 12 <= seen["admin"] <= 68 and seen["back"] + seen["admin"] == 200, seen  # five standard deviations
    api(agent, "DELETE", "config/service-splitter/back")
    api(agent, "DELETE", "config/service-router/back")
    wait_for(lambda: set(shares(port, 40, "/admin/users")) == {"back"}, what="the default route")


def test_hashing_pins_a_caller_and_outlier_detection_ejects_an_instance(envoys, agents):
    agent = http_agent(agents)
    check = {"MaxFailures": 2, "MaxEjectionPercent": 50, "BaseEjectionTime": "1h"}
    entry(agent, "service-defaults", "front", UpstreamConfig={"Defaults": {"PassiveHealthCheck": check, "Limits": {"MaxConnections": 77}}})
    one, two = (envoys.web(agent, "back", ID=name, handler=Moody, hosted=True, start=False) for name in ("one", "two"))
    cookie = {"Field": "cookie", "FieldValue": "pin", "CookieConfig": {"Session": True}}
    policies = [{"Field": "header", "FieldValue": "x-user", "Terminal": True}, cookie]
    entry(agent, "service-resolver", "back", LoadBalancer={"Policy": "ring_hash", "HashPolicies": policies})
    port = envoys.web(agent, "front", ["back"]).to["back"]
    for each in (one, two):
        reaches(port, each)
    assert "max_connections::77" in envoys.admin("front", "/clusters")
    by_user = [set(shares(port, 4, headers={"x-user": f"user{i}"})) for i in range(30)]
    assert all(len(each) == 1 for each in by_user) and set.union(*by_user) == {"one", "two"}
    first = call(port)
    assert set(shares(port, 20, headers={"Cookie": first.headers["set-cookie"].split(";")[0]})) == {first.app}

    one.failures = [500] * 1000
    wait_for(lambda: set(shares(port, 30)) == {"two"}, what="the ejection")
    assert len(one.failures) > 990


def test_websockets_client_certificates_exposed_paths_and_access_logs(envoys, agents, tmp_path):
    log, exposed = tmp_path / "access.json", free_port()
    agent = http_agent(agents, AccessLogs={"Enabled": True, "Type": "file", "Path": str(log)})
    tracing = json.dumps(
        {"@type": ENVOY_TYPE + "extensions.filters.network.http_connection_manager.v3.HttpConnectionManager.Tracing", "verbose": True}
    )
    back = envoys.web(agent, "back", handler=Moody, start=False, proxy={"Config": {"envoy_listener_tracing_json": tracing}})
    paths = [{"Path": "/metrics", "ListenerPort": exposed, "LocalPathPort": back.port}]
    entry(agent, "service-defaults", "back", Expose={"Paths": paths}, MaxRequestHeadersKB=2)
    envoys.sidecar(agent, back)
    port = envoys.web(agent, "front", ["back"], proxy={"AccessLogs": {"TextFormat": "front 100% %RESPONSE_CODE%"}}).to["back"]
    reaches(exposed, back, "/metrics")
    assert [call(exposed, path).status for path in ("/", "/metrics/more", "/metrics/../admin")] == [404] * 3
    reply = reaches(port, back, "/a/../logged", headers={"x-forwarded-client-cert": "URI=forged"})
    certificate = reply.received["x-forwarded-client-cert"]
    assert reply.path == "/logged" and "/svc/front" in certificate and "forged" not in certificate
    assert call(port, headers={"x-large": "x" * 4000}).status == 431
    assert '"verbose": true' in envoys.admin("back", "/config_dump?resource=dynamic_listeners")

    with socket.create_connection((HOST, port), 20) as connection, connection.makefile("rb") as received:
        connection.sendall(b"GET /chat HTTP/1.1\r\nHost: back\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
        assert b" 101 " in received.readline()
        while received.readline().strip():
            pass
        connection.sendall(b"frame\n")
        assert received.readline() == b"frame\n"

    def logged():
        lines = log.read_text().split("\n")[:-1]
        records = [json.loads(line) for line in lines if line.startswith("{")]
        return "front 100% 200" in lines and any((each["path"], each["upstream_cluster"]) == ("/logged", "local_app") for each in records)

    wait_for(logged, seconds=30, what="both access logs")
    rules = {"SanitizeXForwardedClientCert": True, "Incoming": {"RequestNormalization": {"MergeSlashes": True}}}
    api(agent, "PUT", "config", {"Kind": "mesh", "HTTP": rules})
    reply = wait_for(lambda: (found := call(port, "/a//b")).path == "/a/b" and found, seconds=30, what="merged slashes")
    assert "x-forwarded-client-cert" not in reply.received


@pytest.mark.safety
def test_a_custom_http_listener_enforces_permissions_on_normalized_paths(envoys, agents):
    agent, public = http_agent(agents), free_port()
    host = {"name": "all", "domains": ["*"], "routes": [{"match": {"prefix": "/"}, "route": {"cluster": "local_app"}}]}
    router = [{"name": "router", "typed_config": {"@type": ENVOY_TYPE + "extensions.filters.http.router.v3.Router"}}]
    manager = {
        "@type": ENVOY_TYPE + "extensions.filters.network.http_connection_manager.v3.HttpConnectionManager",
        "stat_prefix": "custom",
        "server_name": "custom",
        "route_config": {"virtual_hosts": [host]},
        "http_filters": router,
        "upgrade_configs": [{"upgrade_type": "websocket", "filters": router}],
    }
    chain = {"filters": [{"name": "manager", "typed_config": manager}]}
    listener = {
        "@type": ENVOY_TYPE + "config.listener.v3.Listener",
        "name": "custom",
        "address": socket_address(public),
        "filter_chains": [chain],
    }
    back = envoys.web(agent, "back", start=False)
    proxy = {"DestinationServiceName": "back", "DestinationServiceID": "back", "LocalServicePort": back.port}
    proxy["Config"] = {"envoy_public_listener_json": json.dumps(listener)}
    api(agent, "PUT", "agent/service/register", {"Kind": "connect-proxy", "Name": "back-sidecar-proxy", "Port": public, "Proxy": proxy})
    envoys.sidecar(agent, back)
    entry(
        agent,
        "service-intentions",
        "back",
        Sources=[{"Name": "front", "Permissions": [{"Action": "deny", "HTTP": {"PathPrefix": "/admin"}}]}],
    )
    port = envoys.web(agent, "front", ["back"]).to["back"]
    reaches(port, back)
    answered_with(403, port, "/admin")
    assert [call(port, path).status for path in ("/x/../admin", "/%61dmin")] == [403, 403]
    upgrade = {"Connection": "Upgrade", "Upgrade": "websocket"}
    assert [call(port, path, headers=upgrade).status for path in ("/", "/admin")] == [200, 403]


@pytest.mark.parametrize("protocol", ["grpc", "http2"])
def test_grpc_calls_and_streams_outlast_a_timeout_that_a_route_turns_off(envoys, agents, protocol):
    released = threading.Event()

    def watch(request, _):
        yield request
        released.wait(60)
        yield b"later"

    def fail(_, context):
        context.abort(grpc.StatusCode.NOT_FOUND, "in the trailers")

    methods = {
        "Watch": grpc.unary_stream_rpc_method_handler(watch),
        "Short": grpc.unary_stream_rpc_method_handler(watch),
        "Echo": grpc.stream_stream_rpc_method_handler(lambda requests, _: requests),
        "Fail": grpc.unary_unary_rpc_method_handler(fail),
    }
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(4), [grpc.method_handlers_generic_handler("test.Api", methods)])
    local = server.add_insecure_port(f"{HOST}:0")
    server.start()
    agent = xds_agent(agents)
    entry(agent, "service-defaults", "back", Protocol=protocol)
    entry(agent, "service-resolver", "back", RequestTimeout="1s")
    entry(agent, "service-router", "back", Routes=[route({"PathRegex": "/test.Api/(Watch|Echo|Fail)"}, RequestTimeout="-1s")])
    envoys.service(agent, "back", proxy={"LocalServicePort": local, "Config": {"local_request_timeout_ms": 0}})
    port = envoys.service(agent, "front", ["back"]).to["back"]

    def echoed():
        with contextlib.suppress(grpc.RpcError):
            return list(channel.stream_stream("/test.Api/Echo")(iter([b"a", b"b"]), timeout=30, wait_for_ready=True))
        return None

    try:
        with grpc.insecure_channel(
            f"{HOST}:{port}", [("grpc.enable_http_proxy", 0), ("grpc.initial_reconnect_backoff_ms", 100)]
        ) as channel:
            assert wait_for(echoed, seconds=30, what="a gRPC call") == [b"a", b"b"]
            with pytest.raises(grpc.RpcError, match="in the trailers"):
                channel.unary_unary("/test.Api/Fail")(b"", timeout=30)
            stream = channel.unary_stream("/test.Api/Watch")(b"now", timeout=60)
            assert next(stream) == b"now"
            with pytest.raises(grpc.RpcError):
                list(channel.unary_stream("/test.Api/Short")(b"", timeout=30))
            assert envoys.stat("front", r"cluster\.back\..*upstream_rq_timeout") == 1
            released.set()
            assert list(stream) == [b"later"]
    finally:
        released.set()
        server.stop(0)
    assert ("test.Api.Echo.success: 1" in envoys.admin("back", "/stats")) == (protocol == "grpc")


def test_draining_listeners_keep_their_clusters(envoys, agents):
    agent, envoys.drain_seconds = xds_agent(agents), 600
    back = envoys.web(agent, "back", start=False)
    assignment = {"cluster_name": "localapp", "endpoints": [{"lb_endpoints": [{"endpoint": {"address": socket_address(back.port)}}]}]}
    cluster = {"@type": ENVOY_TYPE + "config.cluster.v3.Cluster", "name": "localapp", "load_assignment": assignment}
    port, public = free_port(), free_port()

    def register(name, public, **proxy):
        record = {"Kind": "connect-proxy", "Name": f"{name}-sidecar-proxy", "Address": HOST, "Port": public}
        record["Proxy"] = {"DestinationServiceName": name, "DestinationServiceID": name, "LocalServicePort": back.port, **proxy}
        api(agent, "PUT", "agent/service/register", record)

    def upstreams(**config):
        return [{"DestinationName": "back", "LocalBindPort": port, "Config": config}]

    register("back", back.public, Config={"protocol": "http", "envoy_local_cluster_json": json.dumps(cluster)})
    register("front", public, Upstreams=upstreams(protocol="http"))
    for name in ("back", "front"):
        envoys.envoy(agent, name, "-sidecar-for", name)
    reaches(port, back)
    with contextlib.closing(http.client.HTTPConnection(HOST, port, 20)) as connection:

        def status():
            connection.request("GET", "/")
            response = connection.getresponse()
            response.read()
            return response.status

        assert status() == 200
        register("back", back.public, Config={"protocol": "http"})
        register("front", public, Upstreams=upstreams())  # TCP, with a cluster of another name
        for name in ("back", "front"):
            wait_for(lambda n=name: envoys.stat(n, "listener_(modified|in_place_updated)") > 0, seconds=30, what="a new listener")
        wait_for(lambda: all(each["InSync"] for each in api(agent, "GET", "agent/connect/xds")), seconds=30, what="all updates")
        assert [status() for _ in range(5)] == [200] * 5
    assert envoys.stat("back", "cluster_removed") == envoys.stat("front", "cluster_removed") == 0
    reaches(port, back)


def test_each_balancing_policy_and_a_cipher_list_carry_traffic(envoys, agents):
    agent = http_agent(agents)
    suites = {"CipherSuites": ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"]}
    api(agent, "PUT", "config", {"Kind": "mesh", "TLS": {"Incoming": suites, "Outgoing": suites}})
    one, two = envoys.web(agent, "back", ID="one"), envoys.web(agent, "back", ID="two", hosted=True, start=False)
    port = envoys.web(agent, "front", ["back"]).to["back"]
    reaches(port, one)
    assert envoys.stat("one", r"ssl\.ciphers\.ECDHE-ECDSA-AES256-GCM-SHA384") > 0
    active = "/config_dump?resource=dynamic_active_clusters"
    for policy, more in [
        ("least_request", {"LeastRequestConfig": {"ChoiceCount": 3}}),
        ("random", {}),
        ("maglev", {"HashPolicies": [{"Field": "header", "FieldValue": "x-user"}]}),
    ]:
        entry(agent, "service-resolver", "back", LoadBalancer={"Policy": policy, **more})
        wait_for(lambda p=policy: f'"{p.upper()}"' in envoys.admin("front", active), seconds=30, what=policy)
        for each in (one, two):
            reaches(port, each)
    wait_for(lambda: "x-user" in envoys.admin("front", "/config_dump?resource=dynamic_route_configs"), what="the hash policy")
    assert all(len(shares(port, 4, headers={"x-user": f"user{i}"})) == 1 for i in range(10))
    assert not any(each["Warnings"] for each in api(agent, "GET", "agent/connect/xds"))

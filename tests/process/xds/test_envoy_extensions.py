"""The Lua and ext-authz extensions in real Envoy, and the data planes that cannot run them."""

import concurrent.futures
import contextlib
import http.client
import json
import socket

import grpc
import pytest
from envoy.service.auth.v3 import external_auth_pb2 as auth

from process.xds.test_proxyless_grpc import channel_to, ends, respondent, serve  # noqa: F401
from support.access import DENY, ROOT, ask, run, token_for
from support.agent import wait_for
from support.envoy_mesh import ENVOY_TYPE, Web, answered_with, call, reaches, socket_address, xds_agent
from support.mesh_traffic import HOST, Mesh, api, entry, greeting, intentions, refused, served_by
from support.ports import free_port
from support.xds_client import streams_of

pytestmark = pytest.mark.safety

READ_ALL = 'service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }'
REJECTED = "local = 1"  # passes the check on write


def lua(body, listener="inbound", required=False, **more):
    script = f"function envoy_on_request(r)\n{body}\nend -- no newline"
    return {"Name": "builtin/lua", "Required": required, "Arguments": {"Listener": listener, "Script": script, **more}}


def mark(text):
    return f'r:headers():replace("x-marks", (r:headers():get("x-marks") or "") .. "{text}")'


def authz(config, **more):
    return {"Name": "builtin/ext-authz", "Arguments": {"Config": config, **more}}


def target(where, **more):
    place = {"URI": f"localhost:{where}"} if isinstance(where, int) else {"Service": {"Name": where}}
    return {"Target": {**place, "Timeout": "15s"}, **more}


def extend(agent, name, *extensions, protocol="http", token=ROOT):
    api(agent, "PUT", "config", {"Kind": "service-defaults", "Name": name, "Protocol": protocol, "EnvoyExtensions": extensions}, token)


def owner(agent, name, more=""):
    return token_for(agent, f'service_prefix "{name}" {{ policy = "write" }} {READ_ALL} {more}')["SecretID"]


def marked(port, marks, **more):
    wait_for(lambda: call(port, **more).received.get("x-marks") == marks, seconds=30, what=f"the marks {marks}")


def reports(agent, proxy, field, text):
    wait_for(lambda: any(text in str(each.get(field)) for each in streams_of(agent, proxy)), seconds=30, what=f"{text} in {field}")


class Authorizer(Web):
    """Allows requests with the right key."""

    def status(self):
        self.server.last = (self.path, self.headers)
        return 200 if self.headers["x-key"] == "right" else 418

    def end_headers(self):
        for name in ("x-user", "x-note", "x-private"):
            self.send_header(name, "ann")
        super().end_headers()


@pytest.fixture
def checker():
    """A gRPC authorization service, which asks its `allows`."""

    def check(request, context):
        server.last, server.metadata = request.attributes, dict(context.invocation_metadata())
        return auth.CheckResponse(status={"code": 0 if server.allows(request.attributes) else 7})

    method = grpc.unary_unary_rpc_method_handler(check, auth.CheckRequest.FromString, auth.CheckResponse.SerializeToString)
    handler = grpc.method_handlers_generic_handler("envoy.service.auth.v3.Authorization", {"Check": method})
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(2), [handler])
    server.port = server.add_insecure_port(f"{HOST}:0")
    server.allows = lambda attributes: attributes.request.http.path != "/secret"
    server.start()
    yield server
    server.stop(0)


def test_lua_runs_in_order_and_a_bad_script_harms_only_itself(agents, envoys):
    agent, exposed = xds_agent(agents, config=DENY), free_port()
    token = owner(agent, "back")
    intentions(agent, "back", {"front": "allow"})
    entry(agent, "proxy-defaults", "global", EnvoyExtensions=[lua(mark("global,"))])
    caller = lua('local m = r:streamInfo():dynamicMetadata():get("consul") r:headers():add("x-caller", m.service .. m.datacenter)')
    extend(agent, "back", lua(mark("own,")), caller, lua(mark("not in the caller"), "outbound"), token=token)
    extend(agent, "front", lua(mark("out,"), "outbound"))
    front = envoys.web(agent, "front", to=["back"])
    paths = [{"Path": "/", "ListenerPort": exposed, "LocalPathPort": front.port}]
    proxy = {"EnvoyExtensions": [lua(mark("registered"))], "Expose": {"Paths": paths}}
    back, port = envoys.web(agent, "back", token=token, proxy=proxy), front.to["back"]
    marked(port, "out,global,own,registered")
    assert call(port).received["x-caller"] == "frontdc1"
    assert "x-marks" not in reaches(exposed, front).received

    # The script raises an error without the header.
    strict = 'r:body() if r:headers():get("x-key"):lower() ~= "right" then r:respond({[":status"] = "418"}, "no") end'
    extend(agent, "back", lua(strict, required=True), caller, token=token)
    answered_with(418, port, headers={"x-key": "wrong"})
    assert call(port).status == 500
    assert call(port, headers={"x-key": "right"}).status == 200

    envoys.expects_rejection = True
    outbound = [lua(body, "outbound") for body in (REJECTED, mark("out,"), REJECTED, mark("last,"))]
    extend(agent, "front", *outbound)
    marked(port, "out,last,global,registered", headers={"x-key": "right"})
    extend(agent, "back", lua(REJECTED), lua(mark("new,")), token=token)
    reports(agent, "back-sidecar-proxy", "Rejections", "script load error")
    answered_with(500, port, headers={"x-key": "right"})
    intentions(agent, "back", {"front": "deny"})
    answered_with(403, port)
    api(
        agent,
        "PUT",
        "config",
        {"Kind": "mesh", "HTTP": {"Incoming": {"RequestNormalization": {"HeadersWithUnderscoresAction": "REJECT_REQUEST"}}}},
    )
    answered_with(400, port, headers={"x_y": "the listener can change too"})

    back.proxy.kill()
    back.proxy.wait()
    hits = back.hits
    intentions(agent, "back", {"front": "allow"})
    envoys.sidecar(agent, back, token)
    answered_with(500, port, headers={"x-key": "right"})
    reports(agent, "back-sidecar-proxy", "Rejections", "script load error")
    assert back.hits == hits
    extend(agent, "back", token=token)
    marked(port, "out,last,global,registered")


def test_an_http_authorization_service(agents, envoys):
    agent = xds_agent(agents, config=DENY)
    intentions(agent, "back", {"front": "allow"})
    intentions(agent, "guard", {"back": "allow"})
    request = {"AllowedHeaders": [{"Exact": "X-Key"}], "HeadersToAdd": [{"Key": "X-Share", "Value": "100%"}]}
    response = {
        "AllowedUpstreamHeaders": [{"SafeRegex": "X-Us.r"}],
        "AllowedUpstreamHeadersToAppend": [{"Suffix": "note"}],
        "AllowedClientHeaders": [{"Prefix": "x-no"}],
        "AllowedClientHeadersOnSuccess": [{"Contains": "use"}],
    }
    service = target("guard", PathPrefix="/check", AuthorizationRequest=request, AuthorizationResponse=response)
    extension = authz({"HttpService": service, "StatusOnError": 507})
    entry(agent, "proxy-defaults", "global", Config={"protocol": "http"}, EnvoyExtensions=[extension])
    back = envoys.web(agent, "back", token=owner(agent, "back"))
    port = envoys.web(agent, "front", to=["back"]).to["back"]
    answered_with(507, port)
    guard = envoys.web(agent, "guard", handler=Authorizer)
    answered_with(418, port)
    assert {"x-note", "x-user"} & set(call(port).headers) == {"x-note"} and back.hits == 0
    reply = reaches(port, back, "/a", headers={"x-key": "right", "x-user": "bob", "x-note": "1"})
    assert [reply.received.get(name) for name in ("x-user", "x-note", "x-private")] == ["ann", "ann", None]
    assert reply.headers["x-user"] == "ann"
    path, headers = guard.last
    assert (path, headers["x-share"], headers["x-user"]) == ("/check/a", "100%", None)
    reports(agent, "guard-sidecar-proxy", "Warnings", "its own authorization service")

    # Whichever comes first denies: the intention with 403, the service with 418.
    intentions(agent, "back", {"front": "deny"})
    answered_with(403, port)
    entry(agent, "proxy-defaults", "global", Config={"protocol": "http"})
    for location, status in [("First", 418), ("AfterFirstMatch", 403), ("BeforeLastMatch", 418), ("BeforeLast", 403)]:
        options = {"Location": location, "FilterName": "envoy.filters.http.rbac"}
        extend(agent, "back", authz({"HttpService": target(guard.port)}, InsertOptions=options))
        answered_with(status, port)


def test_a_grpc_authorization_service_on_http_and_tcp_listeners(agents, envoys, checker):
    agent = xds_agent(agents)
    envoys.service(agent, "guard", proxy={"LocalServicePort": checker.port})  # its protocol is tcp
    service = target("guard", Authority="authz.test", InitialMetadata=[{"Key": "X-From", "Value": "back"}])
    extend(agent, "back", authz({"GrpcService": service, "IncludePeerCertificate": True, "WithRequestBody": {"MaxRequestBytes": 4}}))
    back, db = envoys.web(agent, "back"), envoys.service(agent, "db")
    ports = envoys.web(agent, "front", to=["back", "db"]).to
    reaches(ports["back"], back)
    assert call(ports["back"], "/secret").status == 403
    assert checker.last.metadata_context.filter_metadata["consul"]["service"] == "front"
    assert checker.last.source.certificate and checker.metadata["x-from"] == "back"
    with contextlib.closing(http.client.HTTPConnection(HOST, ports["back"], timeout=20)) as connection:
        connection.request("POST", "/secret", b"abc")
        assert (connection.getresponse().status, checker.last.request.http.body) == (403, "abc")

    def greeted():
        with socket.create_connection((HOST, ports["db"]), 20) as connection:
            connection.sendall(b"x")
            return greeting(connection)

    for name, listener in (("db", "inbound"), ("front", "outbound")):
        served_by(ports["db"], db)
        checker.allows = lambda _: False
        extend(agent, name, authz({"GrpcService": target(checker.port)}, ListenerType=listener), protocol="tcp")
        wait_for(lambda: not greeted(), seconds=30)
        hits = db.hits
        with socket.create_connection((HOST, ports["db"]), 20):
            assert not greeted() and db.hits == hits, "neither a denied nor a silent client reaches the application"
        checker.allows = lambda _: True
        wait_for(greeted, seconds=30)
        extend(agent, name, protocol="tcp")
        reports(agent, f"{name}-sidecar-proxy", "InSync", "True")
    served_by(ports["db"], db)

    for extension in (authz({"HttpService": target(back.port)}), lua("", required=True)):
        extend(agent, "db", extension, protocol="tcp")
        refused(ports["db"], db)
        reports(agent, "db-sidecar-proxy", "Warnings", "are closed")
        extend(agent, "db", lua(""), protocol="tcp")
        served_by(ports["db"], db)
        reports(agent, "db-sidecar-proxy", "Warnings", "pass without it")


def test_an_api_gateway_and_a_custom_public_listener(agents, envoys, checker):
    agent, port = xds_agent(agents, config=DENY), free_port()
    intentions(agent, "*", {"edge": "allow"})
    extend(agent, "guard", protocol="grpc")
    envoys.service(agent, "guard", proxy={"LocalServicePort": checker.port})
    extend(agent, "back", lua(mark("back")), lua(mark("not in the gateway"), ProxyType="api-gateway"))
    back = envoys.web(agent, "back", start=False)
    manager = {
        "@type": ENVOY_TYPE + "extensions.filters.network.http_connection_manager.v3.HttpConnectionManager",
        "stat_prefix": "own",
        "route_config": {
            "virtual_hosts": [{"name": "a", "domains": ["*"], "routes": [{"match": {"prefix": "/"}, "route": {"cluster": "local_app"}}]}]
        },
        "http_filters": [{"name": "router", "typed_config": {"@type": ENVOY_TYPE + "extensions.filters.http.router.v3.Router"}}],
    }
    listener = {"@type": ENVOY_TYPE + "config.listener.v3.Listener", "name": "own", "address": socket_address(back.public)}
    listener |= {"traffic_direction": "OUTBOUND", "filter_chains": [{"filters": [{"name": "http", "typed_config": manager}]}]}
    proxy = {"DestinationServiceName": "back", "DestinationServiceID": "back", "LocalServicePort": back.port}
    proxy["Config"] = {"envoy_public_listener_json": json.dumps(listener)}
    api(
        agent, "PUT", "agent/service/register", {"Kind": "connect-proxy", "Name": "back-sidecar-proxy", "Port": back.public, "Proxy": proxy}
    )
    envoys.sidecar(agent, back)

    entry(agent, "api-gateway", "edge", Listeners=[{"Name": "http", "Port": port, "Protocol": "http"}])
    entry(agent, "http-route", "all", Parents=[{"Kind": "api-gateway", "Name": "edge"}], Rules=[{"Services": [{"Name": "back"}]}])
    scripts = [lua(mark(f"{side},"), side, ProxyType="api-gateway") for side in ("inbound", "outbound")]
    extend(agent, "edge", *scripts, authz({"GrpcService": target("guard")}, ProxyType="api-gateway"), lua(mark("for sidecars")))
    envoys.drain_seconds = 600
    envoys.gateway(agent, "api", "edge", owner(agent, "edge", 'mesh = "read"'))
    marked(port, "inbound,outbound,back")
    assert call(port, "/secret").status == 403
    reports(agent, "edge", "Warnings", "has the ProxyType connect-proxy")

    with contextlib.closing(http.client.HTTPConnection(HOST, port, timeout=20)) as draining:
        draining.request("GET", "/")
        draining.getresponse().read()
        extend(agent, "edge")
        marked(port, "back", path="/secret")
        reports(agent, "edge", "InSync", "True")
        draining.request("GET", "/")
        assert draining.getresponse().status == 200


def test_writes_are_validated_and_reach_only_the_writers_proxies(agents, tmp_path):
    agent = xds_agent(agents, config=DENY)
    node = api(agent, "GET", "agent/self")["Config"]["NodeName"]
    token = owner(agent, "mine", f'node "{node}" {{ policy = "write" }}')
    api(agent, "PUT", "agent/service/register", {"Name": "other", "Port": 1, "Connect": {"SidecarService": {}}})
    wait_for(lambda: api(agent, "GET", "catalog/service/other-sidecar-proxy"))

    def registrations(extension, service="mine", proxy_id="mine-proxy"):
        record = {
            "Kind": "connect-proxy",
            "ID": proxy_id,
            "Port": 2,
            "Proxy": {"DestinationServiceName": service, "EnvoyExtensions": [extension]},
        }
        yield "agent/service/register", {"Name": "mine-proxy", **record}
        yield "catalog/register", {"Node": node, "SkipNodeUpdate": True, "Service": {"Service": "mine-proxy", **record}}

    def defaults(extension, name="mine", kind="service-defaults"):
        return "config", {"Kind": kind, "Name": name, "EnvoyExtensions": [extension]}

    def responses(*writes):
        return [ask(agent, "PUT", f"/v1/{path}", token, body) for path, body in writes]

    code = lua("")
    foreign = [defaults(code, "other"), defaults(code, "global", "proxy-defaults")]
    foreign += [*registrations(code, "other"), *registrations(code, proxy_id="other-sidecar-proxy")]
    assert [each.status for each in responses(*foreign)] == [403] * 6
    assert [each.status for each in responses(defaults(code), *registrations(code))] == [200] * 3
    for extension, cause in [
        (lua("if r", "outbound"), "line 2: 'if' has no 'then'"),
        (lua("", "outbound", Scrpt=""), "Scrpt (did you mean script?)"),
        (authz({"GrpcService": target("mine")}), "each check would cause another"),
        ({"Name": "builtin/ext_authz"}, "must be one of"),
    ]:
        for response in responses(defaults(extension), *registrations(extension)):
            assert response.status != 200 and cause in response.text, response.text

    file = tmp_path / "entry.hcl"
    file.write_text('Kind = "service-defaults"\nName = "mine"\nEnvoyExtensions { Name = "builtin/property-override" }')
    written = run(agent, "config write", str(file), token=token)
    assert written.returncode == 0 and "has no effect" in written.stderr


def test_other_data_planes_do_not_bypass_a_guard(agents, ends, tmp_path):  # noqa: F811
    agent, guard = xds_agent(agents), {"GrpcService": target(free_port())}
    mesh = ends.enter_context(contextlib.closing(Mesh(tmp_path)))
    db = mesh.service(agent, "db")
    port = mesh.service(agent, "web", to=["db"]).to["db"]
    for name, extension in [
        ("db", authz(guard)),
        ("db", lua("")),
        ("web", authz(guard, ListenerType="outbound")),
        ("web", lua("", "outbound", required=True)),
    ]:
        served_by(port, db)
        extend(agent, name, extension, protocol="http" if extension == lua("") else "tcp")
        refused(port, db)
        extend(agent, name, lua(""), lua("", "outbound"), lua("", required=True, ProxyType="api-gateway"), protocol="tcp")
    served_by(port, db)

    serve(ends, agent, "api", "one")
    entry(agent, "service-resolver", "alias", Redirect={"Service": "api"})
    channel = channel_to(ends, agent, "alias", "")
    wait_for(lambda: respondent(channel) == "one", seconds=30)
    extend(agent, "api", authz(guard), protocol="tcp")
    wait_for(lambda: respondent(channel).startswith("UNAVAILABLE"), seconds=30)
    reports(agent, "", "Warnings", "would bypass")
    extend(agent, "api", lua("", "outbound"), protocol="tcp")
    wait_for(lambda: respondent(channel) == "one", seconds=30)

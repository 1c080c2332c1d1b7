"""What Envoy would reject: refused on write, left out where it is stored, and shown in a route's status."""

import concurrent.futures
import json
import pathlib
import re
import socket

import pytest

from support.access import DENY, ROOT, ask, made, token_for
from support.agent import wait_for
from support.api_gateway import PARENTS, gateway_token, http_listener, reasons, rule, start_gateway
from support.envoy_mesh import ENVOY, ENVOY_TYPE, answered_with, call, reaches, socket_address, start_envoy, xds_agent
from support.mesh_traffic import HOST, api, entry, intentions
from support.ports import free_port

MISTYPED = {"Set": {"x-client": "%REMOTE_ADDR%", "x-kept": "%PROTOCOL%"}}
COMPLEX_CEL = "%CEL({'GET': 'read'}[request.method])%"
MANY_GROUPS = "(" * 400 + "a" + ")" * 400 + "{1000}"  # small without its groups
ARGUMENTS = {
    "REQ": [":PATH", "a?b", "a?", "?a", "a?:b", "a:b", "a?b?c", "é", "a b", "a\nb"],
    "PER_REQUEST_STATE": ["a"],
    "UPSTREAM_METADATA": ['["a", "b"]', "a:b"],
    "FILTER_STATE": [":PLAIN", "a:", "a:PLAIN", "a:TYPED", "a:X", "a:FIELD", "a:FIELD:b", "a:PLAIN:b", "a:PLAIN:"],
    "START_TIME": ["%s.%3f", "%n", "%En", "%-3n", "a\nb"],
    "COMMON_DURATION": ["DS_RX_BEG:US_TX_END", "a:b:us", "a:b:s", "a:b:ms:c"],
    "METADATA": [f"{of}:a" for of in ("DYNAMIC", "CLUSTER", "ROUTE", "UPSTREAM_HOST", "LISTENER", "LISTENER_FILTER_CHAIN", "VIRTUAL_HOST")],
    "GRPC_STATUS": ["CAMEL_STRING", "SNAKE_STRING", "NUMBER"],
    "PATH": ["WQ:ORIG", ":PATH", "NQ:ORIG_OR_PATH", "NQ:x", "NQ:PATH:x"],
    "QUERY_PARAMS": ["ORIG", "DECODED"],
    "REQUESTED_SERVER_NAME": ["SNI_ONLY", "SNI_FIRST:ORIG", "HOST_FIRST:ORIG_OR_HOST", ":HOST", ":HOST:x", "SNI_FIRST:x"],
    "CEL": [
        *("request.headers['x-a']", "response.code >= 500 ? 'bad' : 'good'", "!connection.mtls && request.method in ['GET', 'PUT']"),
        *("a.namespace", "if", "a.in", "a.true", "!-a", "a ==", "a b", "'a", "#", "a ? b", "9" * 20, "a" + "+a" * 24, "a" + ".a" * 40),
    ],
    "COALESCE": [
        f'{{"operators": [{each}]}}'
        for each in ("", '"REQ"', '"PROTOCOL",', "'PROTOCOL'", '"PROTOCOL", {"command": "REQ", "param": "a", "max_length": 3}')
    ],
}


def envoy_errors(envoys, managers):
    """Why Envoy rejects each of these settings of an HTTP connection manager; empty: it does not."""
    name = f"judge{len(envoys.processes)}"
    manager = {"@type": ENVOY_TYPE + "extensions.filters.network.http_connection_manager.v3.HttpConnectionManager", "stat_prefix": "a"}
    listener = {"@type": ENVOY_TYPE + "config.listener.v3.Listener", "bind_to_port": False}
    chains = [[{"filters": [{"name": "a", "typed_config": manager | each}]}] for each in managers]
    listeners = [listener | {"name": str(i), "address": socket_address(i + 1), "filter_chains": each} for i, each in enumerate(chains)]
    (path := envoys.folder / f"{name}.json").write_text(json.dumps({"resources": listeners}))
    envoys.admin_ports[name] = free_port()
    bootstrap = {
        "node": {"id": name, "cluster": name},
        "admin": {"address": socket_address(envoys.admin_ports[name])},
        "stats_config": {"stats_matcher": {"reject_all": True}},
        "layered_runtime": {"layers": [{"name": "a", "static_layer": {"re2.max_program_size.error_level": 1 << 20}}]},
        "dynamic_resources": {"lds_config": {"path_config_source": {"path": str(path)}}},
    }
    envoys.run_envoy(name, json.dumps(bootstrap))
    dump = wait_for(lambda: envoys.admin(name, "/config_dump?resource=dynamic_listeners"), seconds=120, what="Envoy's verdicts")
    del envoys.admin_ports[name]  # its log may say "deprecated"
    failed = [each["error_state"] for each in json.loads(dump)["configs"] if "error_state" in each]
    errors = {int(each["failed_configuration"]["name"]): each["details"] for each in failed}
    return [errors.get(i, "") for i in range(len(managers))]


def refusal(agent, written):
    response = ask(agent, "PUT", "/v1/config", ROOT, written)
    return "" if response.status == 200 else response.text


def router(match=None, name="web", **destination):
    return {"Kind": "service-router", "Name": name, "Routes": [{"Match": {"HTTP": match or {}}, "Destination": destination}]}


def http_route(name, *rules):
    return {"Kind": "http-route", "Name": name, "Parents": PARENTS, "Rules": rules}


def ingress(*services, port=1):
    return {"Kind": "ingress-gateway", "Name": "door", "Listeners": [{"Port": port, "Protocol": "http", "Services": services}]}


def logs(**settings):
    return {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}, "AccessLogs": {"Enabled": True, **settings}}


def envoy_route(match=None, domains=("*",), **route):
    routes = [{"match": match or {"prefix": "/"}, "direct_response": {"status": 200}, **route}]
    return {"route_config": {"virtual_hosts": [{"name": "a", "domains": domains, "routes": routes}]}}


# Each case is a config entry, and the same for Envoy.
def header_case(headers):
    added = [{"header": {"key": name, "value": value}} for name, value in headers.items()]
    return router(RequestHeaders={"Set": headers}), envoy_route(request_headers_to_add=added)


def log_case(text):
    log = {"@type": ENVOY_TYPE + "extensions.access_loggers.stream.v3.StdoutAccessLog"}
    log["log_format"] = {"text_format_source": {"inline_string": text}}
    return logs(TextFormat=text), {"route_config": {}, "access_log": [{"name": "a", "typed_config": log}]}


def other_cases():
    for name in ("x-a", "Host", ":path", "a\nb", "", "a" * 16384, "a" * 16385):
        yield header_case({name: "a"})
    for name in ("x-a", "host", ":path"):
        yield router(ResponseHeaders={"Remove": [name]}), envoy_route(response_headers_to_remove=[name])
    for over in (0, 1):
        yield header_case({"x": "a" * (16384 + over)})
        yield header_case({f"x{i}": "a" for i in range(1000 + over)})
        name, size = "a" * (1024 + over), 8192 + over
        yield router({"QueryParam": [{"Name": name, "Present": True}]}), envoy_route({"prefix": "/", "query_parameters": [{"name": name}]})
        yield {"Kind": "service-defaults", "Name": "a", "MaxRequestHeadersKB": size}, envoy_route() | {"max_request_headers_kb": size}
    for name in (":method", "a\nb"):
        yield router({"Header": [{"Name": name, "Present": True}]}), envoy_route({"prefix": "/", "headers": [{"name": name}]})
    for pattern in ("(?<n>a)", r"\Qa", r"\pL+", "(?=a)", "a{1001}", "(", MANY_GROUPS):
        same = envoy_route({"safe_regex": {"regex": pattern}})
        yield router({"PathRegex": pattern}), same
        yield http_route("a", {"Matches": [{"Path": {"Match": "regex", "Value": pattern}}]}), same
    for hosts in (["a.test", "b.test"], ["a.test", "A.test"], ["a\n.test"]):
        yield ingress(*({"Name": f"web{i}", "Hosts": [host]} for i, host in enumerate(hosts))), envoy_route(domains=hosts)


def test_a_write_is_refused_exactly_if_envoy_rejects_it(agents, envoys):
    # The names come from Envoy's binary, so that a new version's operators are noticed.
    words = re.findall(rb"\0([A-Z]{3,}(?:_[A-Z0-9]+)+|[A-Z]{8,})(?=\0)", pathlib.Path(ENVOY).read_bytes())
    words = sorted({each.decode() for each in words} | {"RESP", "TRAILER", *ARGUMENTS})
    errors = envoy_errors(envoys, [log_case(f"%{each}%")[1] for each in words])
    names = [word for word, error in zip(words, errors, strict=True) if "Not supported field" not in error]
    assert 150 < len(names) < 300
    names.remove("ENVIRONMENT")  # refused in a router for another reason
    mirrored = {each.replace(one, other) for each in names for one, other in (("UP", "DOWN"), ("DOWN", "UP"))}
    cases = [header_case({"x": f"%{name}{rest}%"}) for name in names for rest in ("(a)", ":3", "(a):3")]
    cases += [header_case({"x": f"%{name}%"}) for name in sorted({*names, *mirrored})]
    texts = [f"%{name}({each})%" for name, arguments in ARGUMENTS.items() for each in arguments]
    for text in [*texts, "%STATUS%", "%REMOTE_ADDR%", "%%STATUS%%", "%PROTOCOL%%STATUS%", f"%REQ(a):{'9' * 20}%"]:
        cases += [header_case({"x": text}), log_case(text)]
    cases += [log_case(f"%ENVIRONMENT{rest}%") for rest in ("", "(a)", ":3", "(a):3")]
    cases += [header_case({"x": '%DYNAMIC_METADATA([""])%'}), *other_cases()]

    agent = xds_agent(agents)
    assert not refusal(agent, logs())
    verdicts = zip(cases, envoy_errors(envoys, [same for _, same in cases]), strict=True)
    assert not [(str(written)[:300], error[:200]) for (written, _), error in verdicts if bool(refusal(agent, written)) != bool(error)]


def test_each_place_is_checked_and_the_error_names_the_cause(agents):
    agent = xds_agent(agents)
    assert not refusal(agent, logs())
    operator = 'header "x-client": "%REMOTE_ADDR%" is not a command operator'
    half = {"Headers": [{"Add": {f"x{i}": "a" for i in range(501)}}]}
    hashing = {"Policy": "maglev", "HashPolicies": [{"Field": "header", "FieldValue": "a\n"}]}
    for written, why in (
        (http_route("a", rule("/", "web", Headers=[MISTYPED])), operator),
        (http_route("a", {"Services": [{"Name": "web", "ResponseFilters": {"Headers": [MISTYPED]}}]}), operator),
        (http_route("a", {"Filters": half, "Services": [{"Name": "web", "Filters": half}]}), "at most 1000"),
        ({"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 100, "RequestHeaders": MISTYPED}]}, operator),
        (ingress({"Name": "web", "ResponseHeaders": MISTYPED}), operator),
        (ingress({"Name": "web", "PassiveHealthCheck": {"MaxEjectionPercent": 101}}), "MaxEjectionPercent must be at most 100"),
        (ingress({"Name": "web", "MaxConnections": 2**31}), "MaxConnections must be at most"),
        (logs(JSONFormat='{"a": [{"b": "%REQ%"}]}'), "REQ takes (HEADER)"),
        (logs(TextFormat=COMPLEX_CEL), "CEL takes"),
        (logs(JSONFormat="[1]"), "JSON"),
        ({"Kind": "service-resolver", "Name": "web", "LoadBalancer": hashing}, "control character"),
        ({"Kind": "service-defaults", "Name": "a", "ExternalSNI": "a" * 256}, "255 bytes"),
        ({"Kind": "terminating-gateway", "Name": "exit", "Services": [{"Name": "a", "SNI": "a" * 256}]}, "255 bytes"),
    ):
        assert why in refusal(agent, written), written
    record = {"Kind": "api-gateway", "Name": "edge", "Proxy": {"AccessLogs": logs(TextFormat="%STATUS%")["AccessLogs"]}}
    assert "%STATUS%" in ask(agent, "PUT", "/v1/agent/service/register", ROOT, record).text


@pytest.mark.safety
def test_a_header_cannot_read_the_secrets_of_a_caller(agents, envoys, monkeypatch):
    leaks = [
        "%ENVIRONMENT(DUMMY)%",
        '%COALESCE({"operators": [{"command": "ENVIRONMENT", "param": "DUMMY"}]})%',
        r'%COALESCE({"operators": [{"command": "\u0045NVIRONMENT", "param": "DUMMY"}]})%',
        '%COALESCE({"operators": [{"command": "CEL", "param": "xds.node.metadata.dummy"}]})%',
        "%CEL(xds.node.metadata.dummy)%",
        "%TYPED_CEL(xds['no' + 'de'].metadata.dummy)%",
        r'%DYNAMIC_METADATA(["a\u0029\u0025\u0025ENVIRONMENT(DUMMY"])%',
        r'%%UPSTREAM_METADATA(["\u0025ENVIRONMENT(DUMMY)\u0025"])%%',
        "%FILE_CONTENT(/dev/null)%",
        "%SECRET(connect-roots)%",
    ]
    kept = {"x-host": "%HOSTNAME%", "x-cluster": "%CEL(xds.cluster_name)%", "x-method": "%REQ(:METHOD)%"}
    stored = [logs(), router(RequestHeaders={"Set": kept | {f"x-leak{i}": each for i, each in enumerate(leaks)}})]
    agent = xds_agent(agents, config=DENY | {"config_entries": {"bootstrap": stored}})
    wait_for(lambda: api(agent, "GET", "config/service-router"), what="the entries")
    intentions(agent, "web", {"front": "allow"})
    web, front = envoys.web(agent, "web", hosted=True, start=False), envoys.service(agent, "front", ["web"], start=False)
    monkeypatch.setenv("DUMMY", "private")
    own = made(agent, "token", ServiceIdentities=[{"ServiceName": "front"}])["SecretID"]
    start_envoy(envoys, agent, "front", "front-sidecar-proxy", own, dummy="private")
    received = reaches(front.to["web"], web).received
    assert not {name: value for name, value in received.items() if "leak" in name}
    assert kept.keys() <= received.keys()
    writer = token_for(agent, 'service "other" { policy = "write" }')["SecretID"]
    for value in (*leaks, *kept.values()):
        response = ask(agent, "PUT", "/v1/config", writer, router(name="other", ResponseHeaders={"Add": {"x": value}}))
        assert 'header "x"' in response.text if value in leaks else response.status == 200, value


def test_only_a_gateways_own_entries_read_its_environment(agents, envoys, monkeypatch):
    own, foreign = ({"Set": {name: "%ENVIRONMENT(DUMMY)%"}} for name in ("x-own", "x-foreign"))
    splitter = {"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 100, "RequestHeaders": foreign}]}
    agent, port, door = xds_agent(agents, config=DENY | {"config_entries": {"bootstrap": [logs(), splitter]}}), free_port(), free_port()
    wait_for(lambda: api(agent, "GET", "config/service-splitter"), what="the entries")
    intentions(agent, "web", {"*": "allow"})
    web, writer = envoys.web(agent, "web", hosted=True, start=False), token_for(agent, 'service_prefix "" { policy = "write" }')["SecretID"]
    entry(agent, "api-gateway", "edge", Listeners=[http_listener(port)])
    for each in (ingress({"Name": "web", "RequestHeaders": own}, port=door), http_route("a", rule("/", "web", Headers=[own]))):
        assert ask(agent, "PUT", "/v1/config", writer, each).status == 403 and not refusal(agent, each)
    monkeypatch.setenv("DUMMY", "pod")
    start_gateway(agent, envoys)
    envoys.gateway(agent, "ingress", "door")
    for at in (port, door):
        received = reaches(at, web, headers={"Host": "web.ingress.consul"}).received
        assert received["x-own"] == "pod" and "x-foreign" not in received


def test_stored_values_harm_only_their_own_entry(agents, envoys):
    huge = {"Matches": [{"Path": {"Match": "regex", "Value": MANY_GROUPS}}], "Services": [{"Name": "other"}]}
    bad = http_route("bad", rule("/bad", "other", Headers=[MISTYPED, {"Set": {"Host": "a", "x-cel": COMPLEX_CEL}}]), huge)
    # Bootstrap entries are stored as an earlier release would have.
    stored = [logs(TextFormat="logged %STATUS% %RESPONSE_CODE%"), bad, router(RequestHeaders=MISTYPED)]
    stored[0]["Config"]["envoy_gateway_trusted_hops"] = "one"
    agent = xds_agent(agents, config=DENY | {"config_entries": {"bootstrap": stored}})
    wait_for(lambda: api(agent, "GET", "config/service-router") and api(agent, "GET", "config/http-route"), what="the entries")
    intentions(agent, "*", {"*": "allow"})
    web, other = (envoys.web(agent, name, hosted=True, start=False) for name in ("web", "other"))
    port, door = free_port(), free_port()
    entry(agent, "api-gateway", "edge", Listeners=[http_listener(port)])
    # Each of the last two is valid, but not what the gateway makes of them together.
    most = {"Add": {f"x{i}": "a" for i in range(600)}}
    for each in (
        ingress({"Name": "*"}, port=door),
        http_route("good", rule("/good", "other")),
        http_route("routed", rule("/web", "web")),
        http_route("crowded", rule("/crowded", "other", Headers=[most])),
        router({"PathRegex": r"\Q/crowded"}, "other", RequestHeaders=most),
    ):
        api(agent, "PUT", "config", each)
    start_gateway(agent, envoys)
    envoys.gateway(agent, "ingress", "door")

    reaches(port, other, "/good")
    reaches(door, other, headers={"Host": "other.ingress.consul"})
    for at, application, path in ((port, other, "/bad"), (port, web, "/web"), (door, web, "/")):
        received = reaches(at, application, path, headers={"Host": "web.ingress.consul", "x-client": "forged"}).received
        assert received["x-kept"] == "HTTP/1.1" and "x-client" not in received
    assert call(port, "/bad").received["x-cel"] == "read"
    assert call(port, "/good", headers={"X-Forwarded-For": "192.0.2.1"}).received["x-forwarded-for"] == HOST
    assert call(port, "/crowded").status == 500
    wait_for(lambda: "logged %STATUS% 200" in (envoys.folder / "edge.log").read_text(), what="the access log")
    warnings = str([each["Warnings"] for each in api(agent, "GET", "agent/connect/xds")])
    assert all(each in warnings for each in ("%STATUS%", "%REMOTE_ADDR%", 'header "Host"', "too large")), warnings
    assert [reasons(agent, f"http-route/{each}")[-1] for each in ("good", "bad", "routed")] == ["Bound", *["UnsupportedValue"] * 2]
    api(agent, "DELETE", "config/http-route/good")
    answered_with(404, port, "/good")

    assert not refusal(agent, bad | {"Meta": {"still": "editable"}})
    assert "%OTHER%" in refusal(agent, http_route("bad", *bad["Rules"], rule("/", "web", Headers=[{"Set": {"x": "%OTHER%"}}])))
    api(agent, "DELETE", "config/service-router/web")
    assert reasons(agent, "http-route/routed") == ["Accepted", "Bound"]


@pytest.mark.parametrize("node", ["client", "pod"])
def test_a_rejection_is_in_the_status_while_it_lasts(agents, envoys, node):
    server = xds_agent(agents, config=DENY)
    entry(server, "proxy-defaults", "global", Config={"protocol": "http"})
    ports = {"free": free_port(), "taken": free_port()}
    for name in ports:
        entry(server, "http-route", name, Parents=[{"Name": "edge", "SectionName": name}], Rules=[rule("/", "web")])
    token = gateway_token(server)
    if node == "client":
        own = made(server, "token", NodeIdentities=[{"NodeName": node, "Datacenter": "dc1"}])["SecretID"]
        config = {"acl": {"enabled": True, "default_policy": "deny", "tokens": {"agent": own}}}
        client = xds_agent(agents, "-node=client", f"-retry-join={HOST}:{server.ports['serf_lan']}", config=config, server=False)
        envoys.gateway(client, "api", "edge", token=token["SecretID"])
    else:
        record = {"Kind": "api-gateway", "Service": "edge", "Address": HOST}
        api(server, "PUT", "catalog/register", {"Node": node, "Address": HOST, "Service": record})
        start_envoy(envoys, server, "edge", "edge", token["SecretID"], node_name=node)
    envoys.expects_rejection = True

    def becomes(reason):
        wait_for(lambda: reasons(server, "http-route/taken")[-1] == reason, seconds=60, what=reason)

    def listen_on_taken_port():
        holder = socket.create_server((HOST, ports["taken"]))
        entry(server, "api-gateway", "edge", Listeners=[http_listener(port, Name=name) for name, port in ports.items()])
        becomes("RejectedByProxy")
        return holder

    with listen_on_taken_port() as holder, concurrent.futures.ThreadPoolExecutor() as pool:
        wait_for(lambda: reasons(server, "http-route/free") == ["Accepted", "Bound"], seconds=60, what="no blame for the other route")
        assert reasons(server, "api-gateway/edge").count("RejectedByProxy") == 1
        assert len(api(server, "GET", "health/service/edge?passing")) == 1
        if node == "client":  # a full sync removes other checks that the agent does not have
            api(server, "PUT", "catalog/register", {"Node": node, "SkipNodeUpdate": True, "Check": {"Name": "stray"}})
            api(client, "PUT", "agent/token/agent", {"Token": ROOT})
            wait_for(lambda: "stray" not in str(api(server, "GET", "health/node/client")), seconds=60, what="a full sync")
            api(client, "PUT", "agent/token/agent", {"Token": own})
        read = ask(server, "GET", "/v1/config/http-route/taken", ROOT)
        assert "Address already in use" in read.json()["Status"]["Conditions"][-1]["Message"]
        index = int(read.headers["x-consul-index"])
        waiting = pool.submit(server.request, "GET", f"/v1/config/http-route/taken?index={index}", None, {"X-Consul-Token": ROOT}, 90)
        holder.close()
        assert int(waiting.result().headers["x-consul-index"]) > index
    becomes("Bound")
    answered_with(503, ports["taken"])

    ports["taken"] = free_port()
    with listen_on_taken_port():
        api(server, "DELETE", f"acl/token/{token['AccessorID']}")  # ends the stream
        becomes("Bound")

"""The OpenAPI description is current and valid, and real requests and responses match it."""

import contextlib
import json
import pathlib
import re
import string
import subprocess
import sys
import urllib.parse
import uuid

import jsonschema
import openapi_spec_validator
import pytest

from acl_matrix import seed, table
from acl_matrix.case import Case
from acl_matrix.cluster import Agent
from acl_matrix.observe import CASES
from acl_matrix.outcome import send
from acl_matrix.routes import HOLDERS, JUDGED_TOKENS, derived_case, operations_without
from acl_matrix.write_cases import INTENTION, LEAVE, created
from support import oidc, peering
from support.access import made
from support.agent import BINARY, wait_for
from support.route_table import RouteTable
from support.teams import bind_groups, server_with_template

FOLDER = pathlib.Path(__file__).resolve().parents[3] / "deploy/reference"
sys.path.insert(0, str(FOLDER))
import openapi  # noqa: E402

DOCUMENT = json.loads(openapi.OUTPUT.read_text())
OPERATIONS = {f"{method.upper()} {path}": each for path, methods in DOCUMENT["paths"].items() for method, each in methods.items()}
# The published schemas allow unknown fields, for newer agents. Here one is an error.
CLOSED = {name: each | {"additionalProperties": "oneOf" in each} for name, each in DOCUMENT["components"]["schemas"].items()}

NEW_INTENTION = created("POST", "/v1/connect/intentions", INTENTION | {"SourceName": "legacy", "DestinationName": "legacy"})
ROUTES = [{"Match": {"HTTP": {"PathPrefix": "/a"}}, "Destination": {"Service": "api", "RequestTimeout": "1s"}}]
SIDECAR = {"SidecarService": {"Check": {"TTL": "1h"}, "Proxy": {"Upstreams": [{"DestinationName": "api", "LocalBindPort": 1}]}}}
# Successes and shapes that the permission matrix lacks.
MORE_CASES = [
    Case("GET /v1/connect/intentions/$id", prepare=NEW_INTENTION),
    Case("PUT /v1/connect/intentions/$id", INTENTION | {"DestinationName": "legacy"}),
    Case("DELETE /v1/connect/intentions/$id"),
    Case("PUT /v1/connect/intentions/exact?source=db&destination=api", {"Action": "deny"}),
    Case("GET /v1/connect/intentions/exact?source=db&destination=api"),
    Case("GET /v1/connect/intentions/check?source=db&destination=api&explain"),
    Case("GET /v1/connect/intentions/match?by=destination&name=api"),
    Case("GET /v1/connect/intentions"),
    Case("PUT /v1/config", {"Kind": "service-defaults", "Name": "api", "Protocol": "http"}),
    Case("PUT /v1/config", {"Kind": "service-splitter", "Name": "api", "Splits": [{"Weight": 100}]}),
    Case("PUT /v1/config", {"Kind": "service-router", "Name": "api", "Routes": ROUTES}),
    Case("PUT /v1/config", {"Kind": "proxy-defaults", "Name": "global", "Config": {"a": 1}}),
    Case("PUT /v1/config", {"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "db"}]}),
    Case("PUT /v1/config", {"Kind": "ingress-gateway", "Name": "in", "Listeners": [{"Port": 1, "Services": [{"Name": "db"}]}]}),
    Case("PUT /v1/config", {"Kind": "exported-services", "Name": "default", "Services": [{"Name": "db", "Consumers": [{"Peer": "p"}]}]}),
    *(Case(f"GET /v1/config/{kind}") for kind in ("service-defaults", "service-splitter", "service-router", "service-intentions")),
    *(Case(f"GET /v1/config/{kind}") for kind in ("proxy-defaults", "terminating-gateway", "ingress-gateway", "exported-services")),
    *(Case(f"GET /v1/{path}") for path in ("discovery-chain/api", "exported-services", "catalog/gateway-services/in")),
    Case("GET /v1/internal/ui/gateway-services-nodes/in"),
    Case("PUT /v1/agent/service/register", {"Name": "front", "Port": 80, "Tags": ["a"], "Meta": {"a": "b"}, "Connect": SIDECAR}),
    *(Case(f"GET /v1/agent/{path}") for path in ("connect/proxy/front-sidecar-proxy", "services", "metrics?format=prometheus")),
    *(Case(f"GET /v1/agent/health/service/{by}/{name}") for by in ("id", "name") for name in ("front-sidecar-proxy", "unknown")),
    *(Case(f"GET /v1/catalog/{path}/unknown") for path in ("node", "node-services")),
    Case("GET /v1/internal/ui/proxy-diagnosis/front-sidecar-proxy"),
    Case("GET /v1/connect/ca/roots?pem=true"),
    Case("PUT /v1/kv/%FF?ttl=1h"),
    Case("GET /v1/kv/%FF"),
    Case("PUT /v1/agent/force-leave/c1"),
]
# These need a new cluster, a second server or datacenter, TLS or Prometheus, or they end the agent.
WITHOUT_SUCCESS = {
    "GET /v1/internal/ui/metrics-proxy/{path}",
    "PUT /v1/acl/bootstrap",
    "POST /v1/acl/logout",
    "PUT /v1/agent/leave",
    "POST /v1/operator/raft/transfer-leader",
    "DELETE /v1/operator/raft/peer",
    "PUT /v1/operator/cluster/discard",
    "PUT /v1/operator/join-token",
    "PUT /v1/operator/join-token/revoke",
    "PUT /v1/operator/replication/source/{datacenter}",
}


def operation_for(method, target):
    """The template with the most literal text that matches."""
    request = f"{method} {target.partition('?')[0]}"
    matches = [name for name in OPERATIONS if re.fullmatch(re.sub(r"{\w+}", ".*", name), request)]
    return max(matches, key=lambda name: len(re.sub(r"{\w+}", "", name)))


def violations(schema, value):
    validator = jsonschema.Draft202012Validator(schema | {"components": {"schemas": CLOSED}})
    error = jsonschema.exceptions.best_match(validator.iter_errors(value))
    return [f"{error.json_path}: {error.message[-300:]}"] if error else []


def response_problems(operation, response, text):
    described = operation["responses"].get(str(response.status), DOCUMENT["components"]["responses"]["Error"])
    media_type = response.getheader("Content-Type", "").partition(";")[0]
    if not text:
        return []
    if media_type not in described.get("content", {}):
        return [f"status {response.status} with {media_type} is not described"]
    return violations(described["content"][media_type]["schema"], json.loads(text)) if media_type == "application/json" else []


def request_problems(operation, target, body):
    shared = DOCUMENT["components"]["parameters"]
    known = {(shared[each["$ref"].split("/")[-1]] if "$ref" in each else each)["name"] for each in operation.get("parameters", [])}
    given = urllib.parse.parse_qs(target.partition("?")[2], keep_blank_values=True)
    problems = [f"?{name} is not described" for name in set(given) - known]
    if content := operation.get("requestBody", {}).get("content", {}).get("application/json"):
        problems += violations(content["schema"], json.loads(body)) if body else []
    return problems


def test_the_description_is_up_to_date():
    checked = subprocess.run([sys.executable, FOLDER / "openapi.py", BINARY, "--check"], capture_output=True, text=True)
    assert checked.returncode == 0, checked.stderr


def test_a_name_that_is_undefined_unused_or_declared_twice_is_an_error():
    printed = json.loads(subprocess.check_output([BINARY, "help", "-format=routes"]))
    write = next(each for each in printed["operations"] if (each["method"], each["path"]) == ("PUT", "/v1/kv/{key}"))
    write |= {"query": write["query"].replace("ttl", "unknown"), "headers": "X-Unknown"}
    printed["operations"].append(write)
    printed["definitions"].append(["parameters", "dc", "string", "Another."])
    assert RouteTable(printed).problems() == [
        "PUT /v1/kv/{key} is declared twice",
        "parameters: dc is declared twice",
        "parameters: unknown is not defined",
        "parameters: ttl is not used",
        "headers: X-Unknown is not defined",
    ]


def test_the_description_is_valid_openapi():
    openapi_spec_validator.validate(DOCUMENT)


def test_every_integer_has_a_format_that_generators_know():
    formats = set()

    def collect(schema):
        if "integer" in schema.get("type", ""):
            formats.add(schema.get("format"))
        return schema

    json.loads(openapi.OUTPUT.read_text(), object_hook=collect)
    assert formats == {"int32", "int64"}


@pytest.mark.safety
def test_the_required_acls_agree_with_the_permission_matrix():
    expected = table.merge(table.parse(table.RECORDED.read_text()) + table.parse(table.DIFFERENCES.read_text()))
    compared = 0
    for case in (case for case in CASES if not case.is_dns):
        if (acl := OPERATIONS[operation_for(case.method, case.target)].get("x-required-acl")) in HOLDERS:
            allowed = {token for token in JUDGED_TOKENS if not expected[case.name][token, "server"].startswith("403")}
            assert allowed == HOLDERS[acl], case.name
            compared += 1
    assert compared > 70


def peering_problems(agents, succeeded):
    """These operations need two clusters."""

    def request(node, case):
        body = case.body and json.dumps(case.body).encode()
        response, text = send(node, case, "anonymous", case.target, body)
        assert response.status == 200, text
        name = operation_for(case.method, case.target)
        succeeded.add(name)
        found = response_problems(OPERATIONS[name], response, text) + request_problems(OPERATIONS[name], case.target, body)
        problems.extend(f"{case.name}: {each}" for each in found)
        return json.loads(text)

    problems = []
    east, west = (peering.server(agents, name) for name in ("east", "west"))
    wait_for(lambda: west.request("POST", "/v1/peering/token", {"PeerName": "east"}).status == 200, what="the CA of west")
    wait_for(lambda: east.get("/v1/connect/ca/roots").json()["Roots"], what="the CA of east")
    token = request(west, Case("POST /v1/peering/token", {"PeerName": "east"}))["PeeringToken"]
    request(east, Case("POST /v1/peering/establish", {"PeerName": "west", "PeeringToken": token}))
    peering.wait_for_state(east, "west", "ACTIVE")
    request(east, Case("GET /v1/peering/west"))
    return problems


@pytest.mark.long
def external_check_problems(agents, succeeded):
    agent = agents(config={"external_checks": {"enabled": True, "allowed_cidrs": ["127.0.0.1/32"]}})
    path = "/v1/operator/external-checks"
    wait_for(lambda: "AllowedCIDRs" in agent.get(path).text, what="the checker")
    succeeded.add(f"GET {path}")
    return response_problems(OPERATIONS[f"GET {path}"], *send(agent, Case(f"GET {path}"), "anonymous", path, None))


def oidc_problems(agents, provider, succeeded):
    server = server_with_template(agents)
    made(server, "auth-method", **oidc.method_for(provider))
    bind_groups(server, "sso")
    begin, problems = {"AuthMethod": "sso", "RedirectURI": oidc.CLI_CALLBACK, "ClientNonce": "a"}, []
    for step, body in (("auth-url", begin), ("callback", oidc.authorized(server, "alice"))):
        case, sent = Case(f"POST /v1/acl/oidc/{step}"), json.dumps(body).encode()
        response, text = send(server, case, "anonymous", case.target, sent)
        assert response.status == 200, text
        succeeded.add(case.name)
        problems += response_problems(OPERATIONS[case.name], response, text) + request_problems(OPERATIONS[case.name], case.target, sent)
    return problems


def test_real_requests_and_responses_match_the_description(agents, providers):
    succeeded = set()
    problems = peering_problems(agents, succeeded) + external_check_problems(agents, succeeded)
    problems += oidc_problems(agents, providers(), succeeded)
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(contextlib.closing(Agent(BINARY, "s1")))
        server.wait_for_leader()
        seed.create_tokens(server)
        client = stack.enter_context(contextlib.closing(Agent(BINARY, "c1", server)))
        client.wait_for_leader()
        variables = seed.seed(server, client) | {"node": server.node}
        assert server.get("/v1/openapi.json").json() == DOCUMENT
        derived = [derived_case(each) for each in operations_without(CASES + MORE_CASES)]
        for case in (case for case in CASES + MORE_CASES + derived if not case.is_dns and case is not LEAVE):
            variables |= {"unique": uuid.uuid4().hex, "raw_body": None} | (case.prepare and case.prepare(server) or {})
            target = string.Template(case.target).substitute(variables)
            body = variables["raw_body"] if case.body is None else string.Template(json.dumps(case.body)).substitute(variables).encode()
            response, text = send(server, case, "management", target, body)
            name = operation_for(case.method, target)
            found = response_problems(OPERATIONS[name], response, text)
            if response.status == 200:
                succeeded.add(name)
                found += request_problems(OPERATIONS[name], target, body)
            elif case in MORE_CASES and str(response.status) not in OPERATIONS[name]["responses"]:
                found.append(f"{response.status} {text}")
            problems += [f"{case.name}: {each}" for each in found]
    assert not problems, "\n".join(problems)
    assert {name for name, each in OPERATIONS.items() if "200" in each["responses"]} - succeeded == WITHOUT_SUCCESS

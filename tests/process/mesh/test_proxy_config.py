"""/v1/agent/connect/proxy: the configuration that the agent computes for a proxy."""

import concurrent.futures
import re

import pytest

from support.access import DENY, ROOT, ask, made, token_for
from support.agent import wait_for
from support.mesh_traffic import api, intentions, wait_for_ca

PATH = "agent/connect/proxy"
METRICS = {"telemetry": {"prometheus_retention_time": "1m", "disable_hostname": True}}


def record(service, *upstreams):
    listed = [{"DestinationName": each, "LocalBindPort": 1} if isinstance(each, str) else each for each in upstreams]
    return {"Kind": "connect-proxy", "Service": f"{service}-proxy", "Proxy": {"DestinationServiceName": service, "Upstreams": listed}}


def register(agent, name, **more):
    sidecar = {"Checks": [{"TTL": "1h", "Status": "passing"}], **more}
    api(agent, "PUT", "agent/service/register", {"Name": name, "Port": 80, "Connect": {"SidecarService": sidecar}})


def metric(agent, name):
    text = agent.get("/v1/agent/metrics?format=prometheus").text
    return float(re.search(rf"^consul_proxy_config_{name} (\S+)", text, re.M).group(1))


def test_it_has_certificates_intentions_and_endpoints(agents):
    agent = wait_for_ca(agents())
    register(agent, "db", Address="10.0.0.7", Port=2000, Weights={"Passing": 5, "Warning": 1})
    register(agent, "web", Proxy={"Upstreams": [{"DestinationName": "db", "LocalBindPort": 5432}]})
    intentions(agent, "web", {"*": "deny", "edge": "allow"})
    wait_for(lambda: api(agent, "GET", "health/connect/db?passing"))
    response = ask(agent, "GET", f"/v1/{PATH}/web-sidecar-proxy", ROOT)
    config = response.json()
    assert response.headers["cache-control"] == "no-store"
    assert config["Leaf"]["ServiceURI"] == f"spiffe://{config['TrustDomain']}/ns/default/dc/dc1/svc/web"
    assert config["Roots"] == [root["RootCert"] for root in api(agent, "GET", "connect/ca/roots")["Roots"]]
    assert [(each["SourceName"], each["Action"]) for each in config["Intentions"]] == [("edge", "allow"), ("*", "deny")]
    assert config["DefaultAllow"] is True
    (upstream,) = config["Upstreams"]
    (target,) = upstream["Splits"][0]["Targets"]
    assert upstream["Targets"][target]["Endpoints"] == [{"Address": "10.0.0.7", "Port": 2000, "Weight": 5, "Healthy": True}]
    assert api(agent, "GET", f"{PATH}/web-sidecar-proxy?version={config['Version']}&wait=50ms") == config


def test_a_change_wakes_and_rebuilds_only_what_depends_on_it(agents):
    agent = wait_for_ca(agents(config=METRICS))
    names = [f"s{i}" for i in range(8)]
    versions = {name: api(agent, "POST", PATH, record(name, "db"))["Version"] for name in names}
    # Each has its leaf and its intentions; all share the roots, the mesh entry, db's chain and db's health.
    assert metric(agent, "watches") == 3 * len(names) + 4
    before = metric(agent, "builds")
    with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
        polls = {name: pool.submit(api, agent, "POST", f"{PATH}?version={versions[name]}&wait=25s", record(name, "db")) for name in names}
        intentions(agent, "s0", {"web": "deny"})
        assert polls.pop("s0").result()["Intentions"][0]["SourceName"] == "web"
        assert metric(agent, "builds") == before + 1
        intentions(agent, "*", {"*": "deny"})
        assert [len(poll.result()["Intentions"]) for poll in polls.values()] == [1] * len(polls)


def test_what_cannot_be_reached_is_named_and_never_dialled_directly(agents):
    agent = wait_for_ca(agents())
    upstreams = [
        {"DestinationName": "a", "Datacenter": "dc9", "MeshGateway": {"Mode": "local"}},
        {"DestinationName": "b", "DestinationPeer": "east"},
        {"DestinationName": "c", "DestinationType": "prepared_query"},
        {"DestinationName": "d", "Datacenter": "dc9"},
    ]
    a, b, c, d = wait_for(
        lambda: (found := agent.request("POST", f"/v1/{PATH}", record("web", *upstreams))).status == 200 and found.json(), 30
    )["Upstreams"]
    assert a["Targets"]["a.default.default.dc9"]["Problem"] == "No path to datacenter"
    assert b["Targets"]["b.default.default.external.east"]["Problem"] == 'no peering "east" is established and usable in the mesh'
    assert c["Problem"] == "no such prepared query"
    assert d["Targets"]["d.default.default.dc9"]["Problem"] == "No path to datacenter"


@pytest.mark.parametrize(
    "body, cause",
    [
        ({"Proxy": {"DestinationServiceName": "web"}}, "Kind must be connect-proxy"),
        (record("*"), "must name a service"),
        (record("web", {"LocalBindPort": 1}), "needs a DestinationName"),
        (record("web", *(f"u{i}" for i in range(1025))), "at most 1024 upstreams"),
        ({**record("web"), "Prot": 1}, 'unknown field "Prot"'),
    ],
    ids=["kind", "wildcard", "nameless", "limit", "typo"],
)
def test_a_bad_record_is_refused(agents, body, cause):
    response = agents().request("POST", f"/v1/{PATH}", body)
    assert response.status == 400 and cause in response.text, response.text


def test_only_a_registered_proxy_has_a_configuration(agents):
    agent = wait_for_ca(agents())
    register(agent, "web")
    assert [agent.get(f"/v1/{PATH}/{name}").status for name in ("web", "typo")] == [404, 404]
    version = api(agent, "GET", f"{PATH}/web-sidecar-proxy")["Version"]
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        poll = pool.submit(ask, agent, "GET", f"/v1/{PATH}/web-sidecar-proxy?version={version}&wait=25s", ROOT)
        api(agent, "PUT", "agent/service/deregister/web")
        assert poll.result().status == 404


@pytest.mark.safety
def test_the_private_key_goes_only_to_a_token_that_may_write_the_service(agents):
    agent = wait_for_ca(agents(config=DENY))
    register(agent, "web")
    api(agent, "GET", f"{PATH}/web-sidecar-proxy", token=ROOT)
    almost = token_for(agent, 'service_prefix "" { policy = "read" }\nservice "web-sidecar-proxy" { policy = "write" }')["SecretID"]
    for token in (None, almost):
        assert ask(agent, "GET", f"/v1/{PATH}/web-sidecar-proxy", token).status == 403
        assert ask(agent, "POST", f"/v1/{PATH}", token, record("web")).status == 403
    own = made(agent, "token", ServiceIdentities=[{"ServiceName": "web"}])
    config = api(agent, "GET", f"{PATH}/web-sidecar-proxy", token=own["SecretID"])
    assert config["DefaultAllow"] is False
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        poll = pool.submit(ask, agent, "GET", f"/v1/{PATH}/web-sidecar-proxy?version={config['Version']}&wait=25s", own["SecretID"])
        api(agent, "DELETE", f"acl/token/{own['AccessorID']}")
        assert poll.result().status == 403


@pytest.mark.safety
def test_an_upstream_that_the_token_cannot_read_says_so(agents):
    agent = wait_for_ca(agents(config=DENY))
    token = token_for(agent, 'service "web" { policy = "write" }')["SecretID"]
    (upstream,) = api(agent, "POST", PATH, record("web", "db"), token)["Upstreams"]
    assert "service:read" in upstream["Problem"] and not upstream["Splits"]

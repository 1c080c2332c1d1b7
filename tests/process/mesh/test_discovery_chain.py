"""Routers, splitters and defaults: the chains that they compile to, and the writes that are refused."""

import concurrent.futures
import json
import subprocess

import pytest

from support.access import ROOT, ask
from support.agent import BINARY, wait_for
from support.agent import agent as start_agent
from support.recovery import metric
from support.sites import site, wan_address

HTTP = {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}}
NOT_HTTP = 'discovery chain "{}" uses a protocol "tcp" that does not permit advanced routing or splitting behavior'


def entry(kind, name, **fields):
    return {"Kind": f"service-{kind}", "Name": name, **fields}


def route(prefix, **destination):
    return {"Match": {"HTTP": {"PathPrefix": prefix}}, "Destination": destination}


def canary(name):
    """In an order in which each can be written."""
    return [
        entry("defaults", name, Protocol="http", Meta={"team": "a"}),
        entry("resolver", name, DefaultSubset="v1", Subsets={"v1": {"Filter": "Service.Meta.v == 1"}, "v2": {"OnlyPassing": True}}),
        entry("splitter", name, Splits=[{"Weight": 99.1, "ServiceSubset": "v1"}, {"Weight": 0.9, "ServiceSubset": "v2"}]),
        entry("router", name, Routes=[route("/beta", ServiceSubset="v2", NumRetries=3, RetryOnStatusCodes=[503])]),
    ]


def write(agent, *entries):
    for each in entries:
        response = agent.put("/v1/config", each)
        assert response.text == "true", each


def refusal(response):
    assert response.status == 500, response.text
    return response.text


def chain(agent, service):
    response = agent.get(f"/v1/discovery-chain/{service}")
    assert response.status == 200, response.text
    return response.json()["Chain"]


def run(agent, *words, **more):
    command = [BINARY, *words[:2], f"-http-addr=127.0.0.1:{agent.port}", *words[2:]]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False, **more)
    return done.returncode, done.stdout + done.stderr


@pytest.fixture(scope="module")
def shared():
    """Tests use services of their own, and no proxy-defaults."""
    agent = start_agent()
    try:
        wait_for(lambda: agent.get("/v1/connect/ca/roots").json()["TrustDomain"], what="the CA")
        write(agent, entry("defaults", "first"))
        yield agent
    finally:
        agent.close()


def test_a_chain_leads_from_the_router_through_the_splitter_to_subsets(shared):
    write(shared, *canary("web"))
    web = chain(shared, "web")
    assert (web["Protocol"], web["ServiceMeta"], web["StartNode"]) == ("http", {"team": "a"}, "router:web.default.default")
    v1, v2 = (f"resolver:{subset}.web.default.default.dc1" for subset in ("v1", "v2"))
    assert web["Nodes"]["router:web.default.default"]["Routes"] == [
        {"Definition": canary("web")[3]["Routes"][0], "NextNode": v2},
        {"Definition": route("/", Service="web", Namespace="default", Partition="default"), "NextNode": "splitter:web.default.default"},
    ]
    assert [(split["Weight"], split["NextNode"]) for split in web["Nodes"]["splitter:web.default.default"]["Splits"]] == [
        (99.1, v1),
        (0.9, v2),
    ]
    target = web["Targets"]["v2.web.default.default.dc1"]
    assert target["Subset"] == {"OnlyPassing": True}
    assert target["SNI"] == "v2.web.default.dc1.internal." + shared.get("/v1/connect/ca/roots").json()["TrustDomain"]

    tcp = shared.request("POST", "/v1/discovery-chain/web", {"OverrideProtocol": "tcp", "Unknown": 1}).json()["Chain"]
    assert (list(tcp["Nodes"]), tcp["CustomizationHash"]) == ([v1], "96f2c150")


def test_a_change_that_breaks_a_chain_is_refused(shared):
    assert refusal(shared.put("/v1/config", entry("router", "shop"))) == NOT_HTTP.format("shop")
    write(shared, *canary("shop"))
    before = chain(shared, "shop")
    assert refusal(shared.put("/v1/config", entry("defaults", "SHOP", Protocol="tcp"))).endswith(NOT_HTTP.split('"{}"')[1])
    assert refusal(shared.request("DELETE", "/v1/config/service-defaults/shop")) == NOT_HTTP.format("shop")
    assert refusal(shared.request("DELETE", "/v1/config/service-resolver/shop")) == 'service "shop" does not have a subset named "v2"'
    to_tcp = entry("splitter", "shop", Splits=[{"Weight": 50}, {"Weight": 50, "Service": "db"}])
    assert (
        refusal(shared.put("/v1/config", to_tcp))
        == 'discovery chain "shop" uses inconsistent protocols; service "db" has "tcp" which is not "http"'
    )
    external = entry("defaults", "shop", Protocol="http", ExternalSNI="shop.example")
    assert (
        refusal(shared.put("/v1/config", external)) == 'service "shop" has an external SNI set; cannot define subsets for external services'
    )
    assert chain(shared, "shop") == before
    for each in reversed(canary("shop")):
        assert shared.request("DELETE", f"/v1/config/{each['Kind']}/shop").text == "{}"
    assert chain(shared, "shop")["Default"]


def test_an_entry_is_free_once_nothing_leads_to_it(shared):
    write(
        shared, entry("resolver", "new", Subsets={"v1": {}}), entry("resolver", "old", Redirect={"Service": "NEW", "ServiceSubset": "v1"})
    )
    assert "does not have a subset" in refusal(shared.request("DELETE", "/v1/config/service-resolver/new"))
    write(shared, entry("resolver", "old"))
    assert shared.request("DELETE", "/v1/config/service-resolver/new").text == "{}"


def test_of_two_concurrent_writes_that_would_form_a_loop_one_is_refused(shared):
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        for i in range(10):
            pair = [entry("resolver", f"{a}{i}", Redirect={"Service": f"{b}{i}"}) for a, b in ("ab", "ba")]
            responses = sorted(pool.map(lambda each: shared.put("/v1/config", each).text, pair))
            assert responses[0].startswith("detected circular resolver redirect: [") and responses[1] == "true"


def test_l7_intentions_keep_their_service_on_an_http_protocol(shared):
    intentions = entry("intentions", "l7", Sources=[{"Name": "web", "Permissions": [{"Action": "allow", "HTTP": {"PathExact": "/"}}]}])
    why = 'service "l7" has protocol "tcp", which is incompatible with L7 intentions permissions'
    assert refusal(shared.put("/v1/config", intentions)) == why
    write(shared, entry("defaults", "l7", Protocol="http"), intentions)
    assert refusal(shared.request("DELETE", "/v1/config/service-defaults/l7")) == why


def test_values_are_weakly_typed(shared):
    write(shared, entry("defaults", 7, MaxInboundConnections="10", Expose={"Checks": "true"}, Meta={"version": 1.5}))
    stored = shared.get("/v1/config/service-defaults/7").json()
    assert (stored["Name"], stored["MaxInboundConnections"], stored["Expose"], stored["Meta"]) == (
        "7",
        10,
        {"Checks": True},
        {"version": "1.5"},
    )
    write(shared, {"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": 1}})
    assert shared.get("/v1/config/mesh/mesh").json()["TransparentProxy"] == {"MeshDestinationsOnly": True}


def test_writing_the_same_entry_succeeds_whatever_cas_says(shared):
    same = entry("defaults", "same", Protocol="HTTP")
    write(shared, same)
    stored = shared.get("/v1/config/service-defaults/same").json()
    assert shared.put("/v1/config?cas=0", same).text == "true"
    assert shared.put("/v1/config?cas=0", {**same, "Protocol": "grpc"}).text == "false"
    assert shared.get("/v1/config/service-defaults/same").json() == stored


def test_a_blocking_query_wakes_for_the_entries_of_its_chain_alone(agents):
    """The gauge also counts the agent's own few queries, so as many of the test's may start too late and return at once."""
    queries, own_max = 24, 8
    agent = agents(config={"telemetry": {"prometheus_retention_time": "1m", "disable_hostname": True}})
    wait_for(lambda: agent.get("/v1/connect/ca/roots").json()["TrustDomain"], what="the CA")
    write(agent, entry("resolver", "web", Redirect={"Service": "app"}))
    index = agent.get("/v1/discovery-chain/web").headers["x-consul-index"]

    with concurrent.futures.ThreadPoolExecutor(queries) as pool:
        held = [pool.submit(agent.get, f"/v1/discovery-chain/web?index={index}&wait=25s") for _ in range(queries)]
        wait_for(lambda: metric(agent, "rpc.queries_blocking") >= queries, what="the blocking queries")
        write(agent, *canary("other"))
        write(agent, entry("defaults", "app", MeshGateway={"Mode": "local"}))
        modes = [each.result().json()["Chain"]["Targets"]["app.default.default.dc1"]["MeshGateway"] for each in held]
    assert modes.count({"Mode": "local"}) >= queries - own_max


def test_a_cached_chain_follows_its_entries(shared):
    path = "/v1/discovery-chain/cached?cached"
    assert [shared.get(path).headers["x-cache"] for _ in range(2)] == ["MISS", "HIT"]
    assert shared.request("POST", path, {"OverrideProtocol": "grpc"}).json()["Chain"]["Protocol"] == "grpc"
    write(shared, entry("defaults", "cached", Protocol="http"))
    wait_for(lambda: shared.get(path).json()["Chain"]["Protocol"] == "http", what="the new protocol")


def test_a_virtual_ip_lasts_as_long_as_any_entry_of_its_service(shared):
    def has_address():
        return shared.put("/v1/internal/service-virtual-ip", {"Service": "virtual", "ManualVIPs": []}).json()["Found"]

    assert not has_address()
    write(shared, entry("defaults", "virtual"), entry("resolver", "virtual"))
    shared.request("DELETE", "/v1/config/service-resolver/virtual")
    assert has_address()
    shared.request("DELETE", "/v1/config/service-defaults/virtual")
    assert not has_address()


def test_the_command_writes_hcl_and_takes_back_what_it_shows(agents):
    agent = agents()
    files = {
        "proxy-defaults/global": 'kind = "proxy-defaults"\nconfig { protocol = "http" }',
        "service-defaults/web": 'kind = "service-defaults"\nname = "web"\n'
        'upstream_config { defaults { passive_health_check { interval = "2s", max_failures = 3 } } }',
        "service-splitter/web": 'kind = "service-splitter"\nname = "web"\nsplits = [{ weight = 66.67 }, { weight = 33.33, service = "b" }]',
        "service-router/web": 'kind = "service-router"\nname = "web"\n'
        'routes { match { http { methods = ["get"] } } destination { request_timeout = "3s" } }',
    }
    for path, text in files.items():
        kind, name = path.split("/")
        assert run(agent, "config", "write", "-", input=text) == (0, f"Config entry written: {path}\n")
        assert run(agent, "config", "list", f"-kind={kind}") == (0, f"{name}\n")
        shown = run(agent, "config", "read", f"-kind={kind}", f"-name={name}")[1]
        assert run(agent, "config", "write", "-", input=shown)[0] == 0
        assert agent.get(f"/v1/config/{path}").json() == json.loads(shown)
    assert [split["Weight"] for split in agent.get("/v1/config/service-splitter/web").json()["Splits"]] == [66.67, 33.33]
    code, text = run(agent, "config", "delete", "-kind=proxy-defaults", "-name=global")
    assert code == 1 and NOT_HTTP.format("web") in text
    for path, text in reversed(files.items()):
        assert run(agent, "config", "delete", "-filename=-", input=text) == (0, f"Config entry deleted: {path}\n")


@pytest.mark.safety
def test_a_writer_must_be_able_to_read_the_services_that_its_entry_leads_to(agents):
    agent = agents(config={"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": ROOT}}})
    wait_for(lambda: ask(agent, "PUT", "/v1/config", ROOT, HTTP).status == 200, what="the management token")
    rules = 'service "web" { policy = "write" } service "api" { policy = "read" }'
    assert ask(agent, "PUT", "/v1/acl/policy", ROOT, {"Name": "web", "Rules": rules}).status == 200
    web = ask(agent, "PUT", "/v1/acl/token", ROOT, {"Policies": [{"Name": "web"}]}).json()["SecretID"]
    for service, status in (("api", 200), ("db", 403)):
        assert ask(agent, "PUT", "/v1/config", web, entry("router", "web", Routes=[route("/", Service=service)])).status == status
        assert ask(agent, "PUT", "/v1/config", web, entry("splitter", "web", Splits=[{"Weight": 100, "Service": service}])).status == status
    assert ask(agent, "PUT", "/v1/config", web, entry("defaults", "api")).status == 403
    assert ask(agent, "PUT", "/v1/config", web, HTTP).status == 403
    assert agent.get("/v1/config/proxy-defaults/global").status == 200
    assert agent.get("/v1/config/service-router/web").status == 403
    assert ask(agent, "GET", "/v1/discovery-chain/web?cached", web).status == 200
    assert agent.get("/v1/discovery-chain/web?cached").status == 403


def test_a_restored_snapshot_has_the_entries_and_guards_them(agents):
    saved, restored = agents(), agents()
    write(saved, *canary("web"), entry("defaults", "old", Protocol="http"), entry("resolver", "old", Redirect={"Service": "web"}))
    assert restored.put("/v1/snapshot", saved.get("/v1/snapshot").body).status == 200
    assert restored.get("/v1/config/").json() == saved.get("/v1/config/").json()
    assert chain(restored, "web")["Nodes"] == chain(saved, "web")["Nodes"]
    assert 'discovery chain "old" uses inconsistent protocols' in refusal(
        restored.put("/v1/config", entry("defaults", "web", Protocol="grpc"))
    )


def test_a_secondary_copies_entries_in_any_order(agents):
    first = site(agents, "dc1").server()
    # Replication copies by kind and name: these come before the entries that they need.
    entries = [HTTP, *canary("web")[1:], entry("resolver", "old", Redirect={"Service": "web", "ServiceSubset": "v2"})]
    wait_for(lambda: first.put("/v1/config", HTTP).text == "true", what="a leader")
    write(first, *entries)
    second = site(agents, "dc2").server("-retry-join-wan=" + wan_address(first), config={"primary_datacenter": "dc1"})
    wait_for(lambda: len(second.get("/v1/config/").json()) == len(entries), seconds=30, what="the copies")
    assert list(chain(second, "old")["Targets"]) == ["v2.web.default.default.dc2"]
    assert refusal(second.request("DELETE", "/v1/config/proxy-defaults/global")) == NOT_HTTP.format("web")
    for each in reversed(entries):
        assert second.request("DELETE", f"/v1/config/{each['Kind']}/{each['Name']}").text == "{}"
    wait_for(lambda: second.get("/v1/config/").json() == [], what="the deletes")

"""Wherever many ask the same it is written once, and each is still shown what is so and what they may see."""

import concurrent.futures
import gzip
import os
import re

import pytest

from support.access import DENY, ROOT, ask, token_for
from support.agent import wait_for
from support.command import looked_up
from support.ports import ports_of_its_own
from support.sites import site, wan_address

TELEMETRY = {"telemetry": {"prometheus_retention_time": "60s", "disable_hostname": True}}
THREADS_MAX = min(os.cpu_count(), 8)  # each writes an answer of its own
ASKERS = 60


def metric(agent, name):
    return float(re.search(rf"^consul_{name} (\S+)$", ask(agent, "GET", "/v1/agent/metrics?format=prometheus", ROOT).text, re.M)[1])


def datacenter(agents, **config):
    """A server and a client agent, once both are in the catalog."""
    here = site(agents, "dc1")
    both = [start(config={**TELEMETRY, **config, "ports": ports_of_its_own()}) for start in (here.server, here.client)]
    wait_for(lambda: ask(both[1], "GET", "/v1/health/state/any", ROOT).text.count("serfHealth") == 2, what="both nodes")
    return both


def register(agent, number, status="passing"):
    row = {
        "Node": f"m{number}",
        "Address": f"10.0.0.{number}",
        "Service": {"Service": "web", "Port": 80},
        "Check": {"Name": "ok", "ServiceID": "web", "Status": status},
    }
    assert ask(agent, "PUT", "/v1/catalog/register", ROOT, row).status == 200


def write(agent, number):
    register(agent, number)
    assert ask(agent, "PUT", "/v1/kv/app/a", ROOT, f"{number}" * 2000).status == 200


def expect_one_answer_for_all_who_wait(server, asked, path, number):
    before = asked.get(path)
    waiting_before = metric(server, "rpc_queries_blocking")
    with concurrent.futures.ThreadPoolExecutor(ASKERS) as pool:
        told = [pool.submit(asked.get, f"{path}&index={before.headers['x-consul-index']}") for _ in range(ASKERS)]
        wait_for(lambda: metric(server, "rpc_queries_blocking") >= waiting_before + ASKERS - 5, what="those who wait")
        written = metric(server, "answers_written")
        write(server, number)
        [body] = {each.result().body for each in told}
    assert 0 < metric(server, "answers_written") - written <= 4 * THREADS_MAX, path
    assert before.body != body == server.get(f"{path}&alone={number}").body


@pytest.mark.parametrize("at", [0, 1], ids=["server", "client"])
def test_all_who_wait_get_one_answer(agents, at):
    both = datacenter(agents)
    write(both[0], 1)
    for number, path in enumerate(["/v1/kv/app/a?raw", "/v1/kv/app/?recurse", "/v1/health/service/web?passing"], 2):
        expect_one_answer_for_all_who_wait(both[0], both[at], path, number)


def test_also_where_there_is_another_datacenter_and_from_there(agents):
    here = site(agents, "dc1").server(config=TELEMETRY)
    there = site(agents, "dc2").server("-retry-join-wan=" + wan_address(here))
    for each in (here, there):
        wait_for(lambda each=each: len(each.get("/v1/catalog/datacenters").json()) == 2, what="both datacenters")
    wait_for(lambda: there.get("/v1/catalog/nodes?dc=dc1").status == 200, what="the way")
    write(here, 1)
    expect_one_answer_for_all_who_wait(here, here, "/v1/health/service/web?passing", 2)
    expect_one_answer_for_all_who_wait(here, there, "/v1/health/service/web?passing&dc=dc1", 3)


def test_a_shared_answer_is_what_one_alone_gets_after_each_write(agents):
    """With its status and headers. The largest is one that a client agent reads on another thread."""
    server, client = datacenter(agents)

    def seen(answer):
        body = gzip.decompress(answer.body) if "content-encoding" in answer.headers else answer.body
        own = ("date", "content-length", "content-encoding")
        return answer.status, body, {name: value for name, value in answer.headers.items() if name not in own}

    server.put("/v1/kv/app/b", "b")
    for step, size in enumerate([2000, 300_000, None, 3, 2000]):
        server.request("PUT" if size else "DELETE", "/v1/kv/app/a", "x" * (size or 0))
        for path in ("/v1/kv/app/a?", "/v1/kv/app/a?raw", "/v1/kv/app/?recurse", "/v1/kv/app/?recurse&limit=1"):
            alone = seen(server.get(f"{path}&alone={step}"))
            for asked in [server, client] * 6:
                assert seen(asked.get(path, headers={"Accept-Encoding": "gzip"})) == alone, (step, path)


@pytest.mark.safety
def test_tokens_with_the_same_rules_share_and_others_see_nothing_of_it(agents):
    server, client = datacenter(agents, **DENY)
    for number in (1, 2):
        register(server, number)
    rules = 'service "web" { policy = "read" } node "m%d" { policy = "read" }'
    alike = [token_for(server, rules % 1) for _ in range(30)]
    other = token_for(server, rules % 2)["SecretID"]

    def nodes(agent, query, token):
        answer = ask(agent, "GET", f"/v1/health/service/web{query}", token)
        return [row["Node"]["Node"] for row in answer.json()], "x-consul-results-filtered-by-acls" in answer.headers

    for agent, query in [(server, ""), (client, ""), (server, "?cached"), (client, "?cached")]:
        written = metric(agent, "answers_written")
        for token in alike * 2:
            assert nodes(agent, query, token["SecretID"]) == (["m1"], True)
        encodings = len(alike) if query else 1  # the request cache has an entry per token
        assert 0 < metric(agent, "answers_written") - written <= 2 * THREADS_MAX + encodings
        for _ in range(4):
            assert nodes(agent, query, ROOT) == (["m1", "m2"], False)
            assert nodes(agent, query, other) == (["m2"], True)
            assert nodes(agent, query, None) == ([], False)
    assert ask(server, "DELETE", f"/v1/acl/token/{alike[0]['AccessorID']}", ROOT).status == 200
    for agent in [server, client] * 4:
        assert nodes(agent, "", alike[1]["SecretID"]) == (["m1"], True)
        assert ask(agent, "GET", "/v1/health/service/web", alike[0]["SecretID"]).status == 403


@pytest.mark.safety
def test_dns_reads_a_large_service_again_only_when_it_or_the_rights_have_changed(agents):
    server, client = datacenter(agents, **DENY)
    token = token_for(server, 'service "web" { policy = "read" } node_prefix "m" { policy = "read" }')
    for agent in (server, client):
        assert ask(agent, "PUT", "/v1/agent/token/dns", ROOT, {"Token": token["SecretID"]}).status == 200
    for number in range(1, 31):
        register(server, number)

    def all_tell(numbers):
        expected = {f"10.0.0.{number}" for number in numbers}
        return all(set(looked_up(agent, "web.service.consul")) == expected for agent in [server, client] * 12)

    written = metric(server, "answers_written")
    assert all_tell(range(1, 31))
    assert 0 < metric(server, "answers_written") - written <= THREADS_MAX + 1
    register(server, 30, "critical")
    wait_for(lambda: all_tell(range(1, 30)), what="the failure")
    fewer = {"Name": "fewer", "Rules": 'service "web" { policy = "read" } node_prefix "m1" { policy = "read" }'}
    assert ask(server, "PUT", f"/v1/acl/policy/{token['Policies'][0]['ID']}", ROOT, fewer).status == 200
    wait_for(lambda: all_tell([1, *range(10, 20)]), what="the narrower policy")


def test_an_address_is_found_among_many_services_without_asking_for_each(agents):
    server, client = datacenter(agents)
    register(server, 1)
    rows = [{"Service": f"s{n}", "ID": f"s{n}", "Address": f"2001:DB8:0::{n}"} for n in range(128)]
    assert server.put("/v1/txn", [{"Service": {"Verb": "set", "Node": "m1", "Service": row}} for row in rows]).status == 200
    asked = metric(server, "rpc_query")
    assert looked_up(client, "-x", "2001:db8::77") == ["s77.service.dc1.consul."]
    assert looked_up(client, "-x", "2001:db8::777") == []
    assert metric(server, "rpc_query") - asked < len(rows) / 2


def test_the_agents_service_list_is_what_it_is_without_kept_json_after_each_change(agents):
    server, agent = datacenter(agents, **DENY)
    for each in server, agent:
        assert ask(each, "PUT", "/v1/agent/token/agent", ROOT, {"Token": ROOT}).status == 200
    web_token = token_for(server, 'service "web" { policy = "read" }')
    of_web = web_token["SecretID"]

    def listed():
        """The first read makes the registry publish its list, the second is served from that, and a filter bypasses it."""
        for token in None, of_web, ROOT:
            *kept, fresh = (ask(agent, "GET", "/v1/agent/services" + query, token) for query in ("", "", "?filter=ID%20!%3D%20none"))
            header = "x-consul-results-filtered-by-acls"
            if {(each.status, each.text, each.headers.get(header)) for each in kept} != {(200, fresh.text, fresh.headers.get(header))}:
                return ""
        return fresh.text

    web = {"Name": "web", "ID": 'w<"b', "Port": 80, "EnableTagOverride": True, "Connect": {"SidecarService": {}}}
    row = {"Node": agent.get("/v1/agent/self", headers={"X-Consul-Token": ROOT}).json()["Config"]["NodeName"], "SkipNodeUpdate": True}
    row["Check"] = {
        "Name": f"service:{web['ID']}-sidecar-proxy:2",
        "Status": "warning",
    }  # makes the agent compare itself with the catalog at once
    for path, body, shown in [
        ("/v1/agent/service/register", web, '"Port":80,'),
        ("/v1/agent/service/register", {"Name": "db", "Port": 1}, '"db":{'),
        ("/v1/agent/service/register", {"Name": "db", "Port": 5432}, '"Port":5432'),
        ("/v1/agent/service/update/db", {"AddTags": ["updated"]}, '"updated"'),
        ("/v1/config", {"Kind": "service-defaults", "Name": "web", "Protocol": "grpc"}, '"grpc"'),
        ("/v1/catalog/register", {**row, "Service": {"ID": web["ID"], "Service": "web", "Tags": ["adopted"]}}, '"adopted"'),
    ]:
        assert ask(agent, "PUT", path, ROOT, body).status == 200
        wait_for(lambda shown=shown: shown in listed(), what=f"both lists to have {shown}")
    assert ask(agent, "PUT", "/v1/agent/service/deregister/db", ROOT).status == 200
    assert listed() and '"db"' not in listed()
    for port in range(1, 30):
        assert ask(agent, "PUT", "/v1/agent/service/register", ROOT, {"Name": "db", "Port": port}).status == 200
        assert ask(agent, "GET", "/v1/agent/services", ROOT).json()["db"]["Port"] == port
    assert ask(server, "DELETE", "/v1/acl/token/" + web_token["AccessorID"], ROOT).status == 200
    wait_for(lambda: ask(agent, "GET", "/v1/agent/services", of_web).status == 403, what="the deleted token to be refused")

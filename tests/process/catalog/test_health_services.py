"""/v1/health/services, judged by /v1/health/service."""

import random

import pytest

from support.access import DENY, ROOT, ask, token_for
from support.agent import wait_for
from support.events import events
from support.mesh_traffic import api

NAMES = ("web", "Web", "db", "a.b")


def register(agent, node, instance, name, status="passing", **service):
    check = {"CheckID": instance, "ServiceID": instance, "Name": "up", "Status": status}
    body = {"Node": node, "Address": "192.0.2.1", "Service": {"ID": instance, "Service": name, **service}, "Check": check}
    api(agent, "PUT", "catalog/register", body)


def change(agent, chance):
    node, instance, status = f"n.{chance.randrange(8)}", f"i{chance.randrange(12)}", chance.choice(["passing"] * 3 + ["critical"])
    kind = chance.random()
    if kind < 0.8:
        register(agent, node, instance, chance.choice(NAMES), status, Tags=[chance.choice("xy")])
    elif kind < 0.9:
        api(agent, "PUT", "catalog/register", {"Node": node, "Address": "192.0.2.2", "Check": {"Name": "node", "Status": status}})
    else:
        api(agent, "PUT", "catalog/deregister", {"Node": node, "ServiceID": instance if kind < 0.98 else ""})


def keyed(rows):
    return {(row["Node"]["Node"], row["Service"]["ID"], row["Service"]["Service"]): row for row in rows}


def one_by_one(agent, query):
    return keyed(row for name in api(agent, "GET", "catalog/services") for row in api(agent, "GET", f"health/service/{name}?{query}"))


@pytest.mark.parametrize("query", ["", "passing&tag=X", "filter=Service.Service!=db"])
def test_the_list_its_pages_and_its_stream_equal_the_single_lookups(agents, query):
    server, chance = agents(), random.Random(67)
    client = agents("-node=c1", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False)
    wait_for(lambda: api(server, "GET", "health/service/consul?passing"), what="the server's own row")
    stream = events(client, f"/v1/health/services?stream=changes&{query}")
    held = keyed(stream.next().data)
    for _ in range(8):
        for _ in range(20):
            change(server, chance)
        expected = one_by_one(server, query)
        assert keyed(api(server, "GET", f"health/services?{query}")) == keyed(api(client, "GET", f"health/services?{query}")) == expected
        while held != expected:
            event = stream.next()
            if event.kind == "delete":
                del held[event.data["Node"], event.data["ServiceID"], event.data["ServiceName"]]
            else:
                held |= keyed([event.data])
    assert not stream.was_behind
    pages, after = [], ""
    while after is not None:
        response = client.get(f"/v1/health/services?limit=7&after={after}&{query}")
        assert 0 < len(response.json()) <= 7
        pages, after = pages + response.json(), response.headers.get("x-troupe-after")
    assert pages == api(server, "GET", f"health/services?{query}")


def test_hidden_instances_reach_no_page_and_no_stream(agents):
    agent = agents(config=DENY)
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    token = token_for(agent, 'service "web" { policy = "read" } node "a" { policy = "read" }')["SecretID"]
    stream = events(agent, "/v1/health/services?stream=changes", token)
    assert stream.next().data == []
    for node, instance, name in (("a", "1", "db"), ("b", "1", "web"), ("a", "2", "web")):
        register(agent, node, instance, name)
    page = ask(agent, "GET", "/v1/health/services?limit=1", token)
    assert page.json() == [stream.next().data] and "x-troupe-after" not in page.headers
    register(agent, "a", "2", "db")
    assert stream.next().data == {"Node": "a", "ServiceID": "2", "ServiceName": "web"}
    for wrong in ("limit=0", "after=web", "passing=maybe", "peer=west", "dc=*"):
        assert agent.get(f"/v1/health/services?{wrong}").status == 400, wrong


@pytest.mark.parametrize("path", ["service/web", "services"])
def test_a_stream_drops_an_instance_whose_node_changes_to_a_hidden_case(agents, path):
    agent = agents(config=DENY)
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    token = token_for(agent, 'service "web" { policy = "read" } node_prefix "h" { policy = "read" }')["SecretID"]
    stream = events(agent, f"/v1/health/{path}?stream=changes", token)
    assert stream.next().kind == "snapshot"
    for node, kind in (("h12", "put"), ("h13", "put"), ("H13", "delete"), ("h13", "put")):
        api(agent, "PUT", "catalog/register", {"Node": node, "Address": "192.0.2.1", "Service": {"Service": "web"}})
        assert stream.next().kind == kind

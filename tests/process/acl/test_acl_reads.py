"""Reads under ACLs: hidden rows influence no response, and permission changes reach open queries and streams."""

import concurrent.futures
import urllib.parse

import pytest

from support.access import DENY, ROOT, ask, made, token_for
from support.agent import wait_for
from support.events import events

pytestmark = pytest.mark.safety

FILTERED = "x-consul-results-filtered-by-acls"


def reads(*resources):
    return "\n".join(f'{each} {{ policy = "read" }}' for each in resources)


def secret_for(server, rules):
    return token_for(server, rules)["SecretID"]


def write(server, method, path, body=None):
    response = ask(server, method, f"/v1/{path}", ROOT, body)
    assert response.status == 200, response.text
    return response


def get(agent, path, secret):
    return ask(agent, "GET", "/v1/" + urllib.parse.quote(path, safe="/?&=:"), secret)


def set_rules(server, token, rules):
    policy = token["Policies"][0]
    write(server, "PUT", f"acl/policy/{policy['ID']}", {"Name": policy["Name"], "Rules": rules})


def register(server, node, service, mark="public", **more):
    write(
        server,
        "PUT",
        "catalog/register",
        {
            "Node": node,
            "Address": "127.0.0.1",
            "NodeMeta": {"m": "private" if node == "hidden" else "public"},
            "Service": {"ID": service, "Service": service, "Port": 80, "Tags": [mark], "Meta": {"m": mark}, **more},
            "Check": {"CheckID": service, "Name": service, "ServiceID": service, "Status": "passing", "Notes": mark},
        },
    )


def blocking_queries(server):
    """As it is now: the JSON format shows the last 10 s interval."""
    lines = get(server, "agent/metrics?format=prometheus", ROOT).text.splitlines()
    return sum(float(line.split()[-1]) for line in lines if line.startswith("consul_rpc_queries_blocking"))


@pytest.fixture
def server(agents):
    agent = agents(config={**DENY, "telemetry": {"prometheus_retention_time": "1h", "disable_hostname": True}})
    wait_for(lambda: get(agent, "acl/token/self", ROOT).status == 200, what="the management token")
    # The leader's other first writes would end blocking queries.
    for path, expected in (("acl/tokens", "Anonymous"), ("connect/ca/roots", "RootCert"), ("health/node/n1", "serfHealth")):
        wait_for(lambda path=path, expected=expected: expected in get(agent, path, ROOT).text, what=path)
    register(agent, "open", "web")
    register(agent, "open", "db", "private")
    register(agent, "hidden", "web", "private")
    for key in ("app/a", "app/b"):
        write(agent, "PUT", f"kv/{key}", "1")
    return agent


@pytest.fixture(params=["server", "client"])
def entry(request, agents, server):
    if request.param == "server":
        return server
    config = {"acl": {"enabled": True, "default_policy": "deny", "tokens": {"agent": ROOT}}}
    client = agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, config=config)
    wait_for(lambda: get(client, "acl/token/self", ROOT).status == 200, what="the client's connection")
    return client


@pytest.fixture
def block(server):
    """block(agent, path, secret) returns the current index and the future of a query that waits on it."""
    pool = concurrent.futures.ThreadPoolExecutor(20)

    def start(agent, path, secret):
        index = int(get(agent, path, secret).headers["x-consul-index"])
        before = blocking_queries(server)
        future = pool.submit(get, agent, f"{path}{'&' if '?' in path else '?'}index={index}&wait=25s", secret)
        wait_for(lambda: blocking_queries(server) > before, what=f"{path} to block")
        return index, future

    yield start
    pool.shutdown(wait=False)


def test_a_selector_cannot_probe_hidden_rows(server):
    secret = secret_for(server, reads('node "open"', 'service "web"'))
    write(server, "PUT", "config", {"Kind": "service-resolver", "Name": "db", "Meta": {"m": "private"}})
    for path in (
        "catalog/nodes?filter=Meta.m == {}",
        "catalog/nodes?node-meta=m:{}",
        "catalog/services?filter=ServiceMeta.m == {}",
        "catalog/services?filter=NodeMeta.m == {}",
        "catalog/services?node-meta=m:{}",
        "catalog/service/db?filter=ServiceMeta.m == {}",
        "catalog/service/web?tag={}",
        "catalog/service/web?node-meta=m:{}",
        "catalog/node/open?filter=Meta.m == {}",
        "catalog/node-services/open?filter=Meta.m == {}",
        "health/service/web?filter=Service.Meta.m == {}",
        "health/service/db?tag={}",
        "health/node/open?filter=Notes == {}",
        "health/checks/web?node-meta=m:{}",
        "health/state/any?filter=Notes == {}",
        "internal/ui/services?filter=Service.Meta.m == {}",
        "internal/ui/nodes?filter=Services.Meta.m == {}",
        "internal/ui/nodes?summary&filter=Meta.m == {}",
        "config/service-resolver?filter=Meta.m == {}",
    ):
        right, wrong = path.format("private"), path.format("other")
        assert get(server, right, ROOT).json() != get(server, wrong, ROOT).json(), path
        hit, miss = get(server, right, secret), get(server, wrong, secret)
        assert (hit.status, hit.text, hit.headers.get(FILTERED)) == (200, miss.text, miss.headers.get(FILTERED)), path
    assert [row["Node"] for row in get(server, "catalog/service/web?tag=PUBLIC", secret).json()] == ["open"]
    assert get(server, "catalog/services?node-meta=m:public", secret).json() == {"web": ["public"]}
    failed = {"CheckID": "db", "Name": "db", "ServiceID": "db", "Status": "critical"}
    write(server, "PUT", "catalog/register", {"Node": "open", "Address": "127.0.0.1", "SkipNodeUpdate": True, "Check": failed})
    wait_for(lambda: get(server, "timeline?service=db", ROOT).json(), what="a timeline entry")
    hit, miss = (get(server, f"timeline?service={name}&limit=1&index=1&wait=1ms", secret) for name in ("db", "other"))
    for header in (FILTERED, "x-consul-index", "x-troupe-after"):
        assert hit.headers.get(header) == miss.headers.get(header)


def test_keys_are_filtered_before_folding_and_paging(server):
    for key in ("t/0", "t/a/x", "t/z", "u/s", "v/1", "v/2"):
        write(server, "PUT", f"kv/{key}", "1")
    nested = secret_for(server, reads('key_prefix "t/a/"', 'key "v/1"'))
    all_but = secret_for(server, reads('key_prefix ""') + '\nkey "u/s" { policy = "deny" }')
    for page in ("", "&limit=10"):
        assert get(server, f"kv/?keys&separator=/{page}", nested).json() == ["t/", "v/"]
        assert get(server, f"kv/t/?keys&separator=/{page}", nested).json() == ["t/a/"]
        assert get(server, f"kv/?keys&separator=/{page}", all_but).json() == ["app/", "t/", "v/"]
    assert (get(server, "kv/?keys", None).json(), get(server, "kv/t?keys", None).status) == ([], 404)
    assert FILTERED in get(server, "kv/v?keys&separator=/", nested).headers
    assert FILTERED not in get(server, "kv/v?keys&separator=/", all_but).headers
    for form, expected in (("keys", ["t/a/x", "v/1"]), ("recurse", ["t/a/x", "v/1"]), ("keys&separator=/", ["t/", "v/"])):
        cursors = [""]
        while (page := get(server, f"kv/?{form}&limit=1&after={cursors[-1]}", nested)).status == 200:
            cursors.append(urllib.parse.unquote(page.headers["x-troupe-after"]))
        assert (cursors[1:], page.status, page.headers.get("x-troupe-after")) == (expected, 404, None)


def test_overviews_count_visible_rows_only(server):
    register(server, "open", "proxy", Kind="connect-proxy", Proxy={"DestinationServiceName": "web"})
    secret = secret_for(server, reads('node "open"', 'service "web"'))
    for path in ("internal/ui/services", "internal/ui/services?filter=Service.Port == 80"):
        assert get(server, path, ROOT).json()[-1]["InstanceCount"] == 2
        (web,) = get(server, path, secret).json()
        fields = ("Tags", "Nodes", "InstanceCount", "ChecksPassing", "ConnectedWithProxy")
        assert [web[each] for each in fields] == [["public"], ["open"], 1, 1, False]
    (node,) = get(server, "internal/ui/nodes?summary", secret).json()
    assert (node["InstanceCount"], node["ChecksPassing"]) == (1, 1)
    proxy_only = secret_for(server, reads('node "open"', 'service "proxy"'))
    for path in ("health/connect/web", "catalog/connect/web"):
        assert len(get(server, path, ROOT).json()) == 1
    assert get(server, "catalog/connect/web", proxy_only).json() == []
    assert get(server, "health/connect/web", proxy_only).status == 403
    assert get(server, "coordinate/node/hidden", secret).status == 403
    index = get(server, "internal/ui/services", secret).headers["x-consul-index"]
    write(server, "PUT", "catalog/deregister", {"Node": "open", "ServiceID": "web"})
    gone = get(server, f"internal/ui/services?changed&index={index}", secret)
    assert (gone.json(), gone.headers.get("x-troupe-changed-since")) == ([], None)


def test_prepared_queries_hide_tokens_and_limit_visible_instances(server):
    def create(**fields):
        return write(server, "POST", "query", {"Service": {"Service": "web"}, **fields}).json()["ID"]

    named, unnamed = create(Name="named", Token=ROOT), create(Token=ROOT)
    reader = secret_for(server, reads('query_prefix ""'))
    other = secret_for(server, reads('node "open"', 'service "web"'))
    assert get(server, "query/missing/explain", other).status == 404
    template = create(Template={"Type": "name_prefix_match"})
    assert get(server, "query/named/explain", reader).json()["Query"]["Token"] == "<hidden>"
    assert get(server, "query/named/explain", ROOT).json()["Query"]["Token"] == ROOT
    assert get(server, f"query/{named}", reader).json()[0]["Token"] == "<hidden>"
    assert get(server, f"query/{unnamed}", None).json()[0]["Token"] == "<hidden>"
    for path in (named, template, "named/explain", "any/explain", f"{unnamed}/explain"):
        denied = get(server, f"query/{path}", other)
        assert (denied.status, denied.text) == (403, "Permission denied"), path
    listed = get(server, "query", reader)
    assert ({row["ID"] for row in listed.json()}, FILTERED in listed.headers) == ({named, template}, False)
    assert len(get(server, "query/named/execute", None).json()["Nodes"]) == 2
    assert [row["Node"]["Node"] for row in get(server, "query/any/execute?limit=1&near=hidden", other).json()["Nodes"]] == ["open"]
    stored = token_for(server, reads('service "web"'))
    create(Name="revoked", Token=stored["SecretID"])
    write(server, "DELETE", f"acl/token/{stored['AccessorID']}")
    assert get(server, "query/revoked/execute", ROOT).status == 403


def test_blocking_queries_follow_permission_changes(server, entry, block):
    token = token_for(server, reads('key "app/a"', 'node "open"', 'service "web"') + '\nacl = "read"')
    secret = token["SecretID"]
    _, bystander = block(entry, "kv/app/?keys", secret_for(server, reads('key_prefix "app/"')))
    granted = {path: block(entry, path, secret) for path in ("kv/app/?recurse", "kv/app/?keys", "health/service/db", "health/checks/web")}
    denied = [block(entry, path, secret)[1] for path in ("kv/app/a", "acl/tokens", "discovery-chain/web")]
    set_rules(server, token, reads('key "app/b"', 'node "open"', 'service "db"'))
    assert [each.result(10).status for each in denied] == [403] * 3
    for path, (index, future) in granted.items():
        response = future.result(10)
        assert (response.json(), int(response.headers["x-consul-index"]) > index) == (get(entry, path, secret).json(), True), path
    index = granted["kv/app/?keys"][1].result().headers["x-consul-index"]
    again = get(entry, f"kv/app/?keys&index={index}&wait=1ms", secret)
    assert (again.json(), again.headers["x-consul-index"]) == (["app/b"], index)
    _, deleted = block(entry, "health/service/db", secret)
    write(server, "DELETE", f"acl/token/{token['AccessorID']}")
    assert (deleted.result(10).status, deleted.result().text) == (403, "ACL not found")
    write(server, "PUT", "kv/app/c", "1")
    assert bystander.result(10).json() == ["app/a", "app/b", "app/c"]


def test_large_and_incremental_lists_are_sent_whole_after_a_grant(server, block):
    for start in range(0, 4200, 120):
        write(server, "PUT", "txn", [{"KV": {"Verb": "set", "Key": f"big/{n}", "Value": ""}} for n in range(start, start + 120)])
    token = token_for(server, reads('key "big/1"', 'node "open"', 'service "web"'))
    twin, revoked = (made(server, "token", Policies=token["Policies"]) for _ in range(2))
    *large, refused = [block(server, "kv/big/?keys", each["SecretID"])[1] for each in (token, twin, token, twin, revoked)]
    _, services = block(server, "internal/ui/services?changed", token["SecretID"])
    write(server, "DELETE", f"acl/token/{revoked['AccessorID']}")
    set_rules(server, token, reads('key "big/2"', 'node "open"', 'service "db"'))
    assert [each.result(10).json() for each in large] == [["big/2"]] * 4
    assert refused.result(10).status == 403
    assert [row["Name"] for row in services.result(10).json()] == ["db"]
    assert "x-troupe-changed-since" not in services.result().headers


def test_streams_follow_permission_changes(server, entry):
    token = token_for(server, reads('key "app/a"', 'node "open"', 'service "web"'))

    def follow(path, after=None):
        return events(entry, f"/v1/{path}", token["SecretID"], after, seconds=10)

    def keys_in(event):
        return event.kind, [row["Key"] for row in event.data]

    streams = keys, names, health, services, one_key, state = [
        follow(path)
        for path in (
            "kv/app/?recurse&stream=changes",
            "kv/app/?keys&stream=changes",
            "health/service/db?stream=changes",
            "catalog/services?stream=changes",
            "kv/app/a?stream=changes",
            "kv/app/?recurse&stream",
        )
    ]
    first = [each.next() for each in streams]
    assert (state.answer.headers[FILTERED], keys.answer.headers[FILTERED]) == ("true", "true")
    set_rules(server, token, reads('key "app/b"', 'node "open"', 'service "db"'))
    assert keys_in(keys.next()) == ("snapshot", ["app/b"])
    assert keys_in(state.next()) == ("message", ["app/b"])
    assert [names.next()[::2] for _ in range(2)] == [("delete", "app/a"), ("put", "app/b")]
    assert health.next().data["Service"]["ID"] == "db"
    assert [services.next()[::2] for _ in range(2)] == [("delete", {"Service": "web"}), ("put", {"db": ["private"]})]
    assert one_key.next().kind == "end"
    assert keys_in(follow("kv/app/?recurse&stream=changes", first[0].id).next()) == ("snapshot", ["app/b"])
    made(server, "token")
    resumed = follow("kv/app/?recurse&stream=changes", keys.seen)
    write(server, "PUT", "kv/app/b", "2")
    assert (keys.next().kind, resumed.next().kind, state.next().data[0]["Value"]) == ("put", "put", "Mg==")
    write(server, "DELETE", f"acl/token/{token['AccessorID']}")
    assert [each.next()[::2] for each in (keys, names, health, services)] == [("end", "ACL not found")] * 4
    assert state.line() == ": ACL not found"

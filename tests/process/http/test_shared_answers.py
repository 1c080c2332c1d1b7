"""Answers that are written once for many: each still sees what is so, and what they may."""

import threading

import pytest

from support.access import DENY, ROOT, ask, token_for
from support.agent import wait_for
from support.events import events

PATHS = [
    "/v1/health/service/web",
    "/v1/health/service/web?passing",
    "/v1/health/service/web?tag=blue",
    '/v1/health/service/web?filter="v1"+in+Service.Tags',
    "/v1/catalog/service/web",
    "/v1/catalog/services",
    "/v1/catalog/nodes",
    "/v1/health/checks/web",
    "/v1/health/state/any",
]


def row(node, *tags, status="passing", service="web"):
    check = {"CheckID": f"{service}-ok", "Name": "ok", "ServiceID": service, "Status": status}
    return {"Node": node, "Address": "10.0.0.1", "Service": {"Service": service, "Tags": list(tags)}, "Check": check}


@pytest.mark.parametrize("path", PATHS)
def test_who_asks_after_a_write_sees_it(agents, path):
    """Several connections, so that every thread has the answer of before."""
    server = agents()
    wait_for(lambda: '"serfHealth"' in server.get("/v1/health/node/n1").text, what="the server's own rows")
    for number in range(12):
        before = [server.get(path).text for _ in range(8)]
        assert len(set(before)) == 1
        changed = row(f"m{number % 5}", "blue", f"v{number}", status="critical" if number % 2 else "passing")
        assert server.put("/v1/catalog/register", changed).text.strip() == "true"
        after = [server.get(path) for _ in range(8)]
        assert len({each.text for each in after}) == 1
        # The same row differently written is what an answer that is shared by no one says.
        alone = server.get(path + ("&" if "?" in path else "?") + f"pretty&nobody-else={number}")
        assert [each.json() for each in after] == [alone.json()] * 8
        assert {each.headers["x-consul-index"] for each in after} == {alone.headers["x-consul-index"]}
    assert server.put("/v1/catalog/deregister", {"Node": "m1"}).status == 200
    assert '"m1"' not in server.get(path).text


def test_what_a_list_says_of_nodes_changes_with_them(agents):
    """Though nothing of the list itself is written."""
    server = agents()

    def register(kind):
        """The node alone, once its service is there."""
        assert server.put("/v1/catalog/register", {"Node": "m1", "Address": "10.0.0.1", "NodeMeta": {"kind": kind}}).status == 200

    assert server.put("/v1/catalog/register", row("m1")).status == 200
    for kind in ("a", "b", "a"):
        register(kind)
        for _ in range(4):
            for wanted in ("a", "b"):
                expected = kind == wanted
                assert ("web" in server.get(f"/v1/catalog/services?node-meta=kind:{wanted}").json()) is expected
                assert ("web" in server.get(f"/v1/catalog/services?filter=NodeMeta.kind=={wanted}").json()) is expected
                assert bool(server.get(f"/v1/health/checks/web?node-meta=kind:{wanted}").json()) is expected
                assert bool(server.get(f"/v1/health/service/web?filter=Node.Meta.kind=={wanted}").json()) is expected


def locked(agents):
    server = agents(config=DENY)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the first token")
    return server


@pytest.mark.safety
def test_each_sees_what_they_may_also_when_that_changes_while_they_wait(agents):
    server = locked(agents)
    for name in ("web", "db"):
        assert ask(server, "PUT", "/v1/catalog/register", ROOT, row("m1", service=name)).status == 200
    rules = 'node_prefix "" { policy = "read" } service "%s" { policy = "read" }'
    of_web, of_db = (token_for(server, rules % name)["SecretID"] for name in ("web", "db"))

    def services(token):
        return set(ask(server, "GET", "/v1/catalog/services", token).json())

    for _ in range(4):
        assert services(of_web) == {"web"}
        assert services(of_db) == {"db"}
        assert services(None) == set()
        assert services(ROOT) == {"consul", "web", "db"}
    index = ask(server, "GET", "/v1/health/service/web", of_web).headers["x-consul-index"]
    told = []

    def wait(token):
        told.append((token, ask(server, "GET", f"/v1/health/service/web?index={index}&wait=20s", token)))

    waiting = [threading.Thread(target=wait, args=(token,)) for token in (of_web, ROOT)]
    for each in waiting:
        each.start()
    accessor = ask(server, "GET", "/v1/acl/token/self", of_web).json()["AccessorID"]
    assert ask(server, "DELETE", f"/v1/acl/token/{accessor}", ROOT).status == 200
    assert ask(server, "PUT", "/v1/catalog/register", ROOT, row("m2")).status == 200
    for each in waiting:
        each.join(20)
    answers = dict(told)
    assert '"m2"' in answers[ROOT].text
    assert answers[of_web].status == 403 and "m2" not in answers[of_web].text


def test_pages_of_keys(agents):
    server = locked(agents)
    deep = "y" * 600  # longer than what the store keeps of a key in order
    keys = sorted(
        [f"app/{n}/x" for n in range(30)]
        + [f"app/{n}/y" for n in range(5)]
        + ["app/a", "b", "long/" + "x" * 900, "long/" + "x" * 901]
        + [f"{deep}/a", f"{deep}/b", f"{deep}z/a"]
    )
    for key in keys:
        assert ask(server, "PUT", f"/v1/kv/{key}", ROOT, key).status == 200
    reader = token_for(server, 'key_prefix "app/1" { policy = "read" } key "b" { policy = "read" }')["SecretID"]

    def pages(token, query, limit):
        found, after = [], ""
        while True:
            answer = ask(server, "GET", f"/v1/kv/?{query}&limit={limit}&after={after}", token)
            if answer.status == 404:
                return found
            page = answer.json()
            assert len(page) <= limit
            found += page
            after = answer.headers.get("x-troupe-after", "")
            if not after:
                return found
            assert len(page) == limit

    for limit in (1, 3, 7, 100):
        assert pages(ROOT, "keys", limit) == keys
        assert [entry["Key"] for entry in pages(ROOT, "recurse", limit)] == keys
        whole = ask(server, "GET", "/v1/kv/?keys&separator=/", ROOT).json()
        assert pages(ROOT, "keys&separator=/", limit) == whole == ["app/", "b", "long/", f"{deep}/", f"{deep}z/"]
        may = [key for key in keys if key.startswith("app/1") or key == "b"]
        assert pages(reader, "keys", limit) == may
    assert ask(server, "GET", "/v1/kv/?keys&limit=0", ROOT).status == 400
    wait_for(lambda: ask(server, "GET", "/v1/kv/app/?keys&limit=2&after=app/9", ROOT).json() == ["app/9/x", "app/a"])


def test_a_stream_tells_each_state_and_goes_on_where_it_was_left(agents):
    server = agents()
    path = "/v1/health/service/web?passing&stream"
    stream = events(server, path)
    assert stream.answer.headers["Content-Type"] == "text/event-stream"
    assert stream.next().data == []
    for count in (1, 2, 3):
        assert server.put("/v1/catalog/register", row(f"m{count}")).status == 200
        assert len(stream.next().data) == count
    stream.close()
    later = events(server, path, after=stream.seen)
    assert server.put("/v1/catalog/register", row("m4")).status == 200
    assert len(later.next().data) == 4
    keys = events(server, "/v1/kv/app/?recurse&stream")
    assert keys.next().data is None
    server.put("/v1/kv/app/a", "1")
    assert [entry["Key"] for entry in keys.next().data] == ["app/a"]
    later.close()
    keys.close()
    assert server.get("/v1/kv/app/a?raw").text == "1"


@pytest.mark.safety
def test_a_stream_shows_what_may_be_seen_or_refuses(agents):
    server = locked(agents)
    assert ask(server, "PUT", "/v1/catalog/register", ROOT, row("m1")).status == 200
    assert events(server, "/v1/health/service/web?stream", ROOT).next().data
    assert events(server, "/v1/health/service/web?stream").next().data == []
    assert events(server, "/v1/health/service/web?stream", "no-such-token").answer.status == 403
    assert events(server, "/v1/kv/a?stream").answer.status == 403


NODES = 5000  # more than a thread looks at in one turn


def register_nodes(server, token=None):
    for first in range(0, NODES, 64):
        nodes = [{"Node": {"Verb": "set", "Node": {"Node": f"m{n}", "Address": "10.0.0.1"}}} for n in range(first, min(first + 64, NODES))]
        assert ask(server, "PUT", "/v1/txn", token, nodes).status == 200


def test_who_asks_for_a_large_list_after_a_write_sees_it(agents):
    """While others ask for the same all the time, of whom one looks for all."""
    server = agents()
    register_nodes(server)
    over = threading.Event()
    seen = []

    def keep_asking():
        while not over.is_set():
            seen.append(server.get("/v1/catalog/nodes").status)

    others = [threading.Thread(target=keep_asking) for _ in range(6)]
    for each in others:
        each.start()
    for number in range(15):
        assert server.put("/v1/catalog/register", {"Node": f"new-{number}", "Address": "10.0.0.1"}).status == 200
        assert f'"new-{number}"' in server.get("/v1/catalog/nodes").text
    over.set()
    for each in others:
        each.join()
    assert set(seen) == {200}


def test_all_who_wait_for_a_large_list_are_told_of_a_change(agents):
    server = agents()
    register_nodes(server)
    index = server.get("/v1/catalog/nodes").headers["x-consul-index"]
    told = []

    def wait():
        told.append(server.get(f"/v1/catalog/nodes?index={index}&wait=60s", timeout=90))

    waiting = [threading.Thread(target=wait) for _ in range(30)]
    for each in waiting:
        each.start()
    assert server.put("/v1/catalog/register", {"Node": "new", "Address": "10.0.0.1"}).status == 200
    for each in waiting:
        each.join(30)
    assert len(told) == 30 and all('"new"' in each.text and int(each.headers["x-consul-index"]) > int(index) for each in told)


@pytest.mark.safety
def test_all_who_ask_for_a_large_list_are_answered_while_policies_change(agents):
    server = locked(agents)
    register_nodes(server, ROOT)
    over = threading.Event()
    seen = []

    def keep_asking():
        while not over.is_set():
            seen.append(ask(server, "GET", "/v1/catalog/nodes", ROOT).status)

    others = [threading.Thread(target=keep_asking) for _ in range(12)]
    for each in others:
        each.start()
    for number in range(150):
        assert ask(server, "PUT", "/v1/acl/policy", ROOT, {"Name": f"p{number}"}).status == 200
        assert ask(server, "PUT", "/v1/catalog/register", ROOT, {"Node": f"new-{number}", "Address": "10.0.0.1"}).status == 200
    over.set()
    for each in others:
        each.join()
    assert set(seen) == {200}

"""?stream=changes: all there is, then each change once and in order, also for who comes back."""

import base64
import concurrent.futures
import socket
import threading

import pytest

from support.access import DENY, ROOT, ask, token_for
from support.agent import wait_for
from support.events import events
from support.sites import site


def named(data):
    return [each["Key"] for each in data]


def index_of(agent, key):
    return agent.get(f"/v1/kv/{key}").json()[0]["ModifyIndex"]


def test_keys_are_told_one_by_one_with_their_index(agents):
    server = agents()
    server.put("/v1/kv/app/a", "1")
    server.put("/v1/kv/other", "1")
    stream = events(server, "/v1/kv/app/?recurse&stream=changes")
    assert stream.answer.headers["Content-Type"] == "text/event-stream"
    first = stream.next()
    assert (first.kind, named(first.data)) == ("snapshot", ["app/a"])
    assert first.data == server.get("/v1/kv/app/?recurse").json()
    server.put("/v1/kv/other", "2")
    for value in ("1", "2", "3"):
        server.put("/v1/kv/app/b", value)
        told = stream.next()
        assert (told.kind, told.id, [told.data]) == ("put", index_of(server, "app/b"), server.get("/v1/kv/app/b").json())
    server.request("DELETE", "/v1/kv/app/a")
    gone = stream.next()
    assert (gone.kind, gone.data) == ("delete", {"Key": "app/a"}) and gone.id > told.id
    server.put("/v1/kv/app/lease?ttl=1s", "1")
    assert stream.next().data["ExpiresAt"]
    assert (stream.next()[::2]) == ("delete", {"Key": "app/lease"})


def test_one_key_is_told_apart_from_those_that_begin_like_it(agents):
    server = agents()
    stream = events(server, "/v1/kv/app?stream=changes")
    assert stream.next()[::2] == ("snapshot", [])
    server.put("/v1/kv/app/a", "1")
    server.put("/v1/kv/app", "1")
    told = stream.next()
    assert (told.kind, told.data["Key"]) == ("put", "app")
    server.request("DELETE", "/v1/kv/?recurse")
    assert stream.next()[::2] == ("delete", {"Key": "app"})


def test_a_tree_that_goes_is_told_key_by_key_and_a_very_large_one_by_what_is_left(agents):
    server = agents()
    for key in ("t/a", "t/b", "u"):
        server.put(f"/v1/kv/{key}", "1")
    stream = events(server, "/v1/kv/?recurse&stream=changes")
    assert named(stream.next().data) == ["t/a", "t/b", "u"]
    server.request("DELETE", "/v1/kv/t/?recurse")
    told = [stream.next() for _ in range(2)]
    assert [each[::2] for each in told] == [("delete", {"Key": "t/a"}), ("delete", {"Key": "t/b"})]
    assert told[0].id == told[1].id - 1, "whoever has seen the first alone is told both again"
    again = events(server, "/v1/kv/?recurse&stream=changes", after=told[0].id)
    assert [again.next() for _ in range(2)] == told
    for start in range(0, 1200, 100):
        ops = [{"KV": {"Verb": "set", "Key": f"t/{n}", "Value": ""}} for n in range(start, start + 100)]
        assert server.put("/v1/txn", ops).status == 200
    assert {stream.next().kind for _ in range(1200)} == {"put"}
    server.request("DELETE", "/v1/kv/t/?recurse")
    last = stream.next()
    assert (last.kind, named(last.data)) == ("snapshot", ["u"])


def test_who_comes_back_is_told_what_they_missed(agents):
    server = agents()
    for key in ("a", "b", "c"):
        server.put(f"/v1/kv/{key}", "1")
    path = "/v1/kv/?recurse&stream=changes"
    stream = events(server, path)
    stream.next()
    server.put("/v1/kv/a", "2")
    seen = stream.next().id
    stream.close()
    server.put("/v1/kv/a", "3")
    server.request("DELETE", "/v1/kv/b")
    server.put("/v1/kv/a", "4")
    for _ in range(2):
        later = events(server, path, after=seen)
        told = [later.next() for _ in range(2)]
        if not later.was_behind:  # it has come to a thread that still has each version
            assert told[0].data["Value"] == "Mw=="
            told = [told[1], later.next()]
        assert [each.kind for each in told] == ["delete", "put"]
        assert (told[0].data, told[1].data["Value"]) == ({"Key": "b"}, "NA==")
        # Over a kill, too.
        server.kill()
        server.start()
    up_to_date = events(server, path + f"&index={told[-1].id}")
    server.put("/v1/kv/d", "1")
    assert up_to_date.next().data["Key"] == "d"
    unknown = events(server, path, after=10**9)
    assert unknown.next().kind == "snapshot", "of another datacenter, say"


def instance(node, name="web", status="passing", port=80):
    check = {"CheckID": f"{name}-ok", "Name": "ok", "ServiceID": name, "Status": status}
    return {"Node": node, "Address": "10.0.0.1", "Service": {"Service": name, "Port": port}, "Check": check}


def test_instances_and_services_are_told_one_by_one(agents):
    server = agents()
    wait_for(lambda: "serfHealth" in server.get("/v1/health/node/n1").text, what="the server's own rows")
    assert server.put("/v1/catalog/register", instance("m1")).status == 200
    health = events(server, "/v1/health/service/web?passing&stream=changes")
    services = events(server, "/v1/catalog/services?stream=changes")
    assert [row["Node"]["Node"] for row in health.next().data] == ["m1"]
    assert set(services.next().data) == {"consul", "web"}
    assert server.put("/v1/catalog/register", instance("m2")).status == 200
    told = health.next()
    assert (told.kind, told.data["Node"]["Node"]) == ("put", "m2")
    index = server.get("/v1/health/service/web?passing").headers["x-consul-index"]
    assert told.id == int(index)
    assert server.put("/v1/catalog/register", instance("m1", status="critical")).status == 200
    assert health.next()[::2] == ("delete", {"Node": "m1", "ServiceID": "web"})
    assert server.put("/v1/catalog/register", instance("m1", "db")).status == 200
    assert services.next()[::2] == ("put", {"db": []})
    assert server.put("/v1/catalog/deregister", {"Node": "m1", "ServiceID": "db"}).status == 200
    assert services.next()[::2] == ("delete", {"Service": "db"})
    health.close()
    seen = server.get("/v1/health/service/web?passing").headers["x-consul-index"]
    later = events(server, "/v1/health/service/web?passing&stream=changes", after=seen)
    assert server.put("/v1/catalog/register", instance("m2", port=81)).status == 200
    told = later.next()
    assert (told.kind, told.data["Service"]["Port"]) == ("put", 81), "nothing had changed, so nothing is told again"


@pytest.mark.safety
def test_who_may_see_less_is_told_less_and_who_may_nothing_more_is_let_go(agents):
    server = agents(config=DENY)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the first token")
    reader = token_for(server, 'key_prefix "open/" { policy = "read" }')
    for path in ("/v1/kv/secret?stream=changes", "/v1/kv/open/a?stream=changes"):
        assert events(server, path).answer.status == 403
    stream = events(server, "/v1/kv/?recurse&stream=changes", reader["SecretID"])
    assert stream.next().data == []
    for key in ("secret", "open/a"):
        assert ask(server, "PUT", f"/v1/kv/{key}", ROOT, "1").status == 200
    assert stream.next().data["Key"] == "open/a"
    assert ask(server, "DELETE", "/v1/kv/?recurse", ROOT).status == 200
    assert stream.next().data == {"Key": "open/a"}
    assert ask(server, "DELETE", f"/v1/acl/token/{reader['AccessorID']}", ROOT).status == 200
    ask(server, "PUT", "/v1/kv/open/b", ROOT, "1")
    last = stream.next()
    assert last.kind == "end" and "ACL not found" in last.data
    assert stream.answer.read() == b""


@pytest.mark.safety
def test_a_stream_goes_on_at_another_server_after_the_leader_was_killed(agents):
    here = site(agents, "dc1")
    for _ in range(3):
        here.server(expect=3, wait=False)
    for each in here.servers:
        each.wait_for_leader()
    client = here.client()
    first, *others = here.servers
    path = "/v1/kv/?recurse&stream=changes"
    streams = [events(each, path, seconds=60) for each in (*others, client)]
    for each in streams:
        assert each.next().kind == "snapshot"
    values = iter(range(10**6))

    def write():
        value = next(values)
        return others[0].put(f"/v1/kv/k{value}", str(value)).text == "true" and f"k{value}"

    written = [wait_for(write) for _ in range(5)]
    mine = events(first, path)
    assert named(mine.next().data) == written
    seen = mine.seen
    first.kill()
    written += [wait_for(write, seconds=20, what="a write after the kill") for _ in range(5)]
    later = events(others[1], path, after=seen)
    for each in streams:
        told = []
        while written[-1] not in told:  # what was taken for lost may have been written
            told.append(each.next().data["Key"])
        assert [key for key in told if key in written] == written and len(set(told)) == len(told)
    assert later.next().data["Key"] not in written[:5]


def test_whoever_follows_under_load_has_what_there_is(agents):
    server = agents()
    stream = events(server, "/v1/kv/load/?recurse&stream=changes")
    assert stream.next().data == []

    def write(worker):
        for n in range(300):
            key = f"load/{worker}/{n % 17}"
            if n % 5 == 4:
                server.request("DELETE", f"/v1/kv/{key}")
            else:
                server.put(f"/v1/kv/{key}", f"{worker}-{n}")

    def write_all():
        threads = [threading.Thread(target=write, args=(worker,)) for worker in range(4)]
        for each in threads:
            each.start()
        for each in threads:
            each.join()
        server.put("/v1/kv/load/last", "1")

    writing = threading.Thread(target=write_all)
    writing.start()
    followed, last = {}, 0
    while "load/last" not in followed:
        told = stream.next()
        assert told.id > last, "in order, and each once"
        last = told.id
        if told.kind == "put":
            assert told.data["ModifyIndex"] == told.id
            followed[told.data["Key"]] = told.data
        else:
            followed.pop(told.data["Key"], None)
    writing.join()
    assert [followed[key] for key in sorted(followed)] == server.get("/v1/kv/load/?recurse").json()


def test_a_slow_reader_is_told_what_is_current_when_it_takes_again(agents):
    server = agents()
    value = "x" * 400_000
    server.put("/v1/kv/big/0", value)
    slow = socket.create_connection(("127.0.0.1", server.port))
    slow.sendall(b"GET /v1/kv/big/?recurse&stream=changes HTTP/1.0\r\n\r\n")
    quick = events(server, "/v1/kv/big/?recurse&stream=changes")
    quick.next()
    for n in range(60):
        server.put("/v1/kv/big/0", f"{n}{value}")
        quick.next()
    server.put("/v1/kv/big/last", "1")
    slow.settimeout(20)
    taken = b""
    while b"big/last" not in taken[-2000:]:
        taken += slow.recv(1 << 20)
    slow.close()
    assert taken.count(b"event: put") < 30, "what was overwritten meanwhile was not kept for it"
    assert b": behind" in taken, "and it is told so"


@pytest.mark.parametrize("at", ["server", "client"])
def test_no_version_is_left_out_however_fast_they_follow_each_other(agents, at):
    here = site(agents, "dc1")
    server = here.server()
    asked = server if at == "server" else here.client()
    wait_for(lambda: server.get("/v1/health/service/consul").json(), what="the server's own rows")
    followed = {
        "/v1/kv/hot?": lambda row: int(base64.b64decode(row["Value"])),
        "/v1/kv/?recurse&": lambda row: int(base64.b64decode(row["Value"])),
        "/v1/health/service/web?passing&": lambda row: row["Service"]["Port"],
        "/v1/catalog/services?": lambda row: int(row["web"][0]),
    }
    streams = {path: events(asked, path + "stream=changes") for path in followed}

    def write(number):
        row = instance("m1", port=number)
        row["Service"]["Tags"] = [str(number)]
        assert server.put("/v1/catalog/register", row).status == server.put("/v1/kv/hot", str(number)).status == 200

    write(1000)
    for each in streams.values():
        assert [each.next().kind for _ in range(2)] == ["snapshot", "put"]
    numbers = list(range(1, 401))
    with concurrent.futures.ThreadPoolExecutor(16) as writers:
        list(writers.map(write, numbers))
    for path, number_in in followed.items():
        told = [streams[path].next() for _ in numbers]
        assert sorted(number_in(each.data) for each in told) == numbers, path
        assert [each.id for each in told] == sorted({each.id for each in told}), path


def test_of_a_transaction_is_told_what_it_left(agents):
    server = agents()
    server.put("/v1/kv/a", "1")
    stream = events(server, "/v1/kv/?recurse&stream=changes")
    stream.next()

    def transact(*steps):
        return server.put("/v1/txn", [{"KV": {"Verb": verb, "Key": key}} for verb, key in steps]).status

    assert transact(("set", "never"), ("get", "missing")) == 409
    assert transact(("set", "a"), ("delete", "a"), ("set", "b")) == 200
    assert [(each.kind, each.data["Key"]) for each in (stream.next(), stream.next())] == [("delete", "a"), ("put", "b")]


@pytest.mark.safety
def test_changes_of_the_catalog_are_told_as_far_as_the_rights_of_the_moment_allow(agents):
    server = agents(config=DENY)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the first token")
    rules = 'service "web" { policy = "read" } node "%s" { policy = "read" }'
    reader = token_for(server, rules % "m1")
    health, names = (
        events(server, f"/v1/{path}?stream=changes", reader["SecretID"]) for path in ("health/service/web", "catalog/services")
    )
    assert (health.next().data, names.next().data) == ([], {})
    for row in (instance("m1", "secret"), instance("m2"), instance("m1")):
        assert ask(server, "PUT", "/v1/catalog/register", ROOT, row).status == 200
    assert (health.next().data["Node"]["Node"], names.next().data) == ("m1", {"web": []})
    assert ask(server, "PUT", f"/v1/acl/policy/{reader['Policies'][0]['ID']}", ROOT, {"Name": "p", "Rules": rules % "m2"}).status == 200
    assert ask(server, "PUT", "/v1/catalog/register", ROOT, instance("m3")).status == 200
    assert health.next()[::2] == ("delete", {"Node": "m1", "ServiceID": "web"})
    assert health.next().data["Node"]["Node"] == "m2"


def test_keys_are_followed_in_a_restored_state_whose_indexes_are_ahead_of_the_log(agents):
    older, server = agents(), agents()
    for n in range(200):
        older.put("/v1/kv/a", str(n))
    assert server.put("/v1/snapshot", older.get("/v1/snapshot").body).status == 200
    stream = events(server, "/v1/kv/?recurse&stream=changes")
    assert named(stream.next().data) == ["a"]
    server.put("/v1/kv/b", "1")
    assert stream.next()[:2] == ("put", index_of(server, "b"))

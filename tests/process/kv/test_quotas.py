"""The quotas of prefixes, of services, and of the whole state."""

import itertools
import json

import pytest

from support.access import DENY, ROOT, ask, run, token_for
from support.agent import wait_for
from support.kv_history import apply
from support.problems import all_clear, list_when, problem, without
from support.seeded_faults import configure
from support.volumes import MIB, fill, reason, set_operations, writes_resume

pytestmark = pytest.mark.safety


@pytest.fixture
def server(agents):
    return agents()


def usage(server):
    return {each["Prefix"]: (each["Bytes"], each["Keys"]) for each in server.get("/v1/kv-quota").json()}


def quota(server, *arguments):
    done = run(server, "kv quota", *arguments)
    assert done.returncode == 0, done.stderr
    return done.stdout


def is_refused(response):
    return (response.status, reason(response)) == (413, "quota_exceeded")


def test_the_command_sets_lists_and_deletes(server):
    assert quota(server) == "No visible quotas.\n"
    server.put("/v1/kv/app/a", "x" * 1019)
    assert quota(server, "app", "-bytes=2KiB").splitlines() == [
        "Success! Set the quota of app/",
        "Prefix  Bytes  Max Bytes  Keys  Max Keys  Used",
        "app/    1 KiB  2 KiB      1     -         50%",
    ]
    quota(server, "-keys=10", "app/")
    quota(server, "/", "-bytes", "1GB")
    assert json.loads(quota(server, "-format=json")) == [
        {"Prefix": "", "MaxBytes": 10**9, "MaxKeys": 0, "Bytes": 1024, "Keys": 1},
        {"Prefix": "app/", "MaxBytes": 2048, "MaxKeys": 10, "Bytes": 1024, "Keys": 1},
    ]
    assert quota(server, "-delete", "/") == "Success! Deleted the quota of /\n"
    assert quota(server, "other") == "No visible quota applies to other/\n"
    for arguments, error in (
        (["-delete", "ap/"], "ap/ has no quota"),
        (["app/", "-bytes=ten"], "-bytes must be a size"),
        (["app/", "-byts=1"], "did you mean -bytes"),
        (["-bytes=10", "MiB", "app/"], "If the value of -bytes has several words"),
        (["app/*", "-keys=1"], "omit the *"),
        (["new/", "-bytes=0"], "0 means no limit"),
    ):
        done = run(server, "kv quota", *arguments)
        assert done.returncode == 1 and error in done.stderr, done.stderr
    assert list(usage(server)) == ["app/"]


def test_only_growth_beyond_a_quota_is_refused(server):
    quota(server, "app/", "-bytes=1000", "-keys=3")
    assert server.put("/v1/kv/app/a", "x" * 995).text == "true"
    refusal = server.put("/v1/kv/app/a", "x" * 996)
    assert is_refused(refusal) and 'the quota of "app/" is 1000 B' in refusal.text and "troupe kv quota" in refusal.text
    assert is_refused(server.put("/v1/txn", set_operations({"other": b"1", "app/b": b""})))
    assert is_refused(apply(server, "app/", {"app/b": "1"}))
    assert server.get("/v1/kv/other").status == 404 and server.put("/v1/kv/apple", "x" * 5000).text == "true"
    assert server.put("/v1/kv/app/a?cas=1", "x" * 5000).text == "false"

    quota(server, "app/", "-bytes=500")
    assert server.put("/v1/kv/app/a", "y" * 995).text == server.put("/v1/kv/app/a", "x" * 900).text == "true"
    assert server.put("/v1/txn", [{"KV": {"Verb": "delete-tree", "Key": "app/"}}, *set_operations({"app/b": bytes(800)})]).status == 200
    assert apply(server, "app/", {f"app/{name}": "1" for name in "cde"}, Prune=True).status == 200
    assert usage(server) == {"app/": (18, 3)}
    assert "is 3 keys" in server.put("/v1/kv/app/f").text
    assert server.request("DELETE", "/v1/kv/app/c").text == server.put("/v1/kv/app/f").text == "true"


def test_a_lock_is_contended_and_released_under_a_full_quota(server):
    first, second = (server.put("/v1/session/create", {"LockDelay": "1ms", "Behavior": "delete"}).json()["ID"] for _ in range(2))
    assert server.put(f"/v1/kv/app/lock?acquire={first}", "1").text == "true"
    quota(server, "app/", "-bytes=1")
    assert server.put(f"/v1/kv/app/lock?acquire={second}", "longer").text == "false"
    assert server.put(f"/v1/kv/app/lock?release={first}", "longer").text == "true"
    assert server.put(f"/v1/kv/app/lock?acquire={second}", "2").text == "true"
    assert server.put(f"/v1/session/destroy/{second}").status == 200
    assert usage(server) == {"app/": (0, 0)}


def test_nested_quotas_follow_large_deletes_expiry_a_crash_and_a_restore(server):
    for prefix in ("/", "a/", "a/b/", "ab/"):
        quota(server, prefix, "-keys=5000")
    for first in range(0, 1200, 100):
        assert server.put("/v1/txn", set_operations({f"a/b/{n:04}": b"12" for n in range(first, first + 100)})).status == 200
    assert server.put("/v1/txn", set_operations({"a/x": b"", "ab/x": b"1", "c": b""})).status == 200
    assert server.put("/v1/txn", [*set_operations({"a/y": b""}), {"KV": {"Verb": "get", "Key": "absent"}}]).status == 409
    assert server.put("/v1/kv/a/b/brief?ttl=1s").text == "true"
    full = {"": (12009, 1203), "a/": (12003, 1201), "a/b/": (12000, 1200), "ab/": (5, 1)}
    wait_for(lambda: usage(server) == full)
    quota(server, "a/b/", "-keys=1")
    saved = server.get("/v1/snapshot").body
    assert server.request("DELETE", "/v1/kv/a?recurse").text == "true"
    server.kill()
    server.start()
    assert usage(server) == {"": (1, 1), "a/": (0, 0), "a/b/": (0, 0), "ab/": (0, 0)}
    assert is_refused(server.put("/v1/txn", set_operations({"a/b/1": b"", "a/b/2": b""})))
    for prefix in ("/", "a/", "a/b/", "ab/"):
        quota(server, "-delete", prefix)
    assert server.put("/v1/snapshot", saved).status == 200
    assert usage(server) == full and is_refused(server.put("/v1/kv/a/b/new"))


def test_a_tenant_sees_its_warning_and_cannot_lift_its_quota(agents):
    server = agents(config=DENY)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200)
    tenant, other = (token_for(server, f'key_prefix "{name}/" {{ policy = "write" }}')["SecretID"] for name in ("app", "other"))
    quota(server, "app/", "-keys=5")
    for n in range(3):
        ask(server, "PUT", f"/v1/kv/app/{n}", tenant)
    all_clear(server)
    ask(server, "PUT", "/v1/kv/app/3", tenant)
    assert problem(server, "kv_quota")["Title"] == "The prefix app/ uses 80% of its quota"
    assert "4 of 5 keys" in run(server, "status", token=tenant).stdout
    assert "app/" not in json.dumps(list_when(server, bool, token=other)) + run(server, "kv quota", token=other).stdout
    for arguments in (["app/", "-keys=9"], ["-delete", "app/"]):
        assert "operator:write" in run(server, "kv quota", *arguments, token=tenant).stderr
    ask(server, "DELETE", "/v1/kv/app/3", tenant)
    all_clear(server)


def test_a_service_stops_at_its_limit_and_its_neighbors_go_on(agents):
    server = agents(config={"limits": {"instances_per_service": 2}})

    def register(name, **more):
        return server.put(
            "/v1/catalog/register", {"Node": "ext", "Address": "127.0.0.9", "Service": {"Service": "web", "ID": name, **more}}
        )

    def ids(service):
        return sorted(each["ServiceID"] for each in server.get(f"/v1/catalog/service/{service}").json())

    assert register("a").status == register("b").status == register("b", Port=80).status == 200
    refusal = register("c")
    assert is_refused(refusal) and "limits.instances_per_service" in refusal.text
    assert is_refused(server.put("/v1/txn", [{"Service": {"Verb": "set", "Node": "ext", "Service": {"Service": "web", "ID": "c"}}}]))
    assert problem(server, "instance_quota")["Service"] == "web"

    # An agent sends these in one command.
    configure(server, services=[{"name": "web", "id": "local"}, {"name": "db"}])
    assert server.put("/v1/agent/reload").status == 200
    wait_for(lambda: ids("db") == ["db"])
    assert ids("web") == ["a", "b"] and "retries by itself" in problem(server, "registration")["NextStep"]
    assert server.put("/v1/catalog/deregister", {"Node": "ext", "ServiceID": "a"}).status == 200
    wait_for(lambda: ids("web") == ["b", "local"], 60)
    configure(server, limits={})
    assert server.put("/v1/agent/reload").status == 200
    assert register("c").status == 200
    without(server, "instance_quota")


def test_the_setting_bounds_the_state_but_not_a_restore(agents):
    server = agents(config={"limits": {"state_size_mb": 4}})
    count, refusal = fill(server, "app/", 50_000)
    assert is_refused(refusal) and "limits.state_size_mb, 4 MiB" in refusal.text
    assert 3.5 * MIB < count * 50_000 < 4 * MIB
    assert "raise limits.state_size_mb" in problem(server, "state_size", Severity="critical")["NextStep"]
    saved = server.get("/v1/snapshot").body
    configure(server, limits={"state_size_mb": 1})
    assert server.put("/v1/agent/reload").status == server.put("/v1/snapshot", saved).status == 200
    assert len(server.get("/v1/kv/?keys").json()) == count and is_refused(server.put("/v1/kv/new"))
    assert server.request("DELETE", "/v1/kv/app/?recurse").text == server.put("/v1/kv/new").text == "true"
    all_clear(server)


def test_history_restarts_at_a_delete_that_it_cannot_hold(server):
    for prefix in ("large/", "small/"):
        assert server.put(f"/v1/kv-history/tracked?prefix={prefix}").status == 200
    server.put("/v1/kv/small/a", "1")
    for n in range(45):
        server.put(f"/v1/kv/large/{n}", bytes(400_000))
    before = server.get("/v1/kv/?keys").headers["x-consul-index"]
    assert server.request("DELETE", "/v1/kv/?recurse").text == "true"
    assert reason(server.get(f"/v1/kv-history/values?key=large/1&at={before}")) == "history_gone"
    assert [each["Key"] for each in server.get(f"/v1/kv-history/values?prefix=small/&at={before}").json()] == ["small/a"]
    assert server.get("/v1/kv-history/tracked").json()[0]["Bytes"] == 0
    assert "larger than the history may be" in server.get("/v1/timeline?kind=kv").text


def test_a_deleted_tree_stays_in_a_smaller_history_only_while_there_is_room(agents):
    server = agents(config={"limits": {"state_size_mb": 8}})
    assert server.put("/v1/kv-history/tracked?prefix=app/&max-bytes=100000").status == 200

    def value_before_a_delete():
        before = server.get("/v1/kv/?keys").headers["x-consul-index"]
        assert server.request("DELETE", "/v1/kv/app/?recurse").text == "true"
        return f"/v1/kv-history/values?key=app/1&at={before}"

    for n in range(10):
        assert server.put(f"/v1/kv/app/{n}", bytes(100_000)).text == "true"
    path = value_before_a_delete()
    assert is_refused(fill(server, "app/", 100_000)[1]) and server.get(path).status == 200
    path = value_before_a_delete()
    writes_resume(server)
    wait_for(lambda: reason(server.get(path)) == "history_gone")
    assert fill(server, "app/", 100_000)[0] > 60


def test_new_tokens_and_locks_have_a_margin_beyond_the_state_limit(agents):
    server = agents(config=DENY | {"limits": {"state_size_mb": 2}})
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200)
    keys = (f"/v1/kv/app/{n}" for n in itertools.count())
    wait_for(lambda: is_refused(ask(server, "PUT", next(keys), ROOT, bytes(20_000))), 60, every=0)
    session = ask(server, "PUT", "/v1/session/create", ROOT).json()["ID"]
    assert ask(server, "PUT", f"/v1/kv/lock?acquire={session}", ROOT).text == "true"
    assert ask(server, "PUT", "/v1/acl/token", ROOT, {}).status == 200
    wait_for(lambda: is_refused(ask(server, "PUT", f"{next(keys)}?acquire={session}", ROOT, bytes(3000))), 60, every=0)
    assert is_refused(ask(server, "PUT", "/v1/acl/token", ROOT, {}))

"""What history records, who may read it, and its commands."""

import concurrent.futures
import json
import subprocess

import pytest

from support.access import DENY, ROOT, ask, made, run, token_for
from support.agent import BINARY, wait_for
from support.kv_history import apply, as_values, changes, encoded, history_request, reason, stored, succeeded, track
from support.sites import site, wan_address

pytestmark = pytest.mark.safety

WRITER = 'key_prefix "app/" { policy = "write" }'


@pytest.fixture
def server(agents):
    started = agents(config=DENY)
    wait_for(lambda: ask(started, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    track(started, "app/")
    return started


def put(agent, key, value, token=ROOT):
    assert ask(agent, "PUT", f"/v1/kv/{key}", token, value).text == "true"


def actions(change):
    return {each["Key"]: each["Action"] for each in change["Keys"]}


def test_every_writer_is_recorded_and_no_secret(server):
    policy = made(server, "policy", Name="app", Rules=WRITER + ' session_prefix "" { policy = "write" }')
    token = made(server, "token", Description="deploy job", Policies=[{"ID": policy["ID"]}])
    secret = token["SecretID"]
    put(server, "app/a", "1", secret)
    assert ask(server, "PUT", "/v1/txn", secret, [{"KV": {"Verb": "delete", "Key": "app/a"}}]).status == 200
    session = wait_for(lambda: (found := ask(server, "PUT", "/v1/session/create", secret, {"Behavior": "delete"})).status == 200 and found)
    put(server, f"app/lock?acquire={session.json()['ID']}", "me", secret)
    ask(server, "PUT", f"/v1/session/destroy/{session.json()['ID']}", secret)
    put(server, "app/brief?ttl=1s", "1", secret)
    wait_for(lambda: not stored(server, "app/"), what="the expiry")
    ask(server, "DELETE", f"/v1/acl/token/{token['AccessorID']}", ROOT)

    author = token["AccessorID"], "deploy job"
    assert [(each["Kind"], (each["AccessorID"], each["Description"]), actions(each)) for each in reversed(changes(server, "app/"))] == [
        ("write", author, {"app/a": "created"}),
        ("write", author, {"app/a": "deleted"}),
        ("write", author, {"app/lock": "created"}),
        ("session", author, {"app/lock": "deleted"}),
        ("write", author, {"app/brief": "created"}),
        ("expiry", ("", ""), {"app/brief": "deleted"}),
    ]
    timeline = ask(server, "GET", "/v1/timeline?kind=kv", ROOT)
    assert [each["Now"] for each in timeline.json()] == "tracked write write write session write expiry".split()
    assert secret not in timeline.text + json.dumps(changes(server, "app/")) + server.log_text()

    # Neither an expired key nor a lock comes back.
    (_, leased, _, locked, *_) = changes(server, "app/")
    assert succeeded(history_request(server, "PUT", "rollback", "app/", to=leased["Index"]))["Differences"] == []
    plan = succeeded(history_request(server, "PUT", "rollback", "app/", to=locked["Index"]))
    assert (plan["Differences"], plan["Skipped"]) == ([], [{"Key": "app/lock", "Reason": "held"}])
    succeeded(history_request(server, "PUT", "rollback", "app/lock", to=locked["Index"]))
    assert "Session" not in ask(server, "GET", "/v1/kv/app/lock", ROOT).json()[0]


def test_a_reader_sees_only_what_it_may_read_today(server):
    put(server, "app/open", "1")
    succeeded(apply(server, "app/", {"app/secret/key": "old"}, Message="a hidden message"))
    last = succeeded(apply(server, "app/", {"app/open": "2", "app/secret/key": "new"}))["Index"]
    limited = token_for(server, WRITER + ' key_prefix "app/secret/" { policy = "deny" }')["SecretID"]
    assert [(actions(each), each["KeyCount"]) for each in changes(server, "app/", limited)] == [
        ({"app/open": "updated"}, 1),
        ({"app/open": "created"}, 1),
    ]
    for route, query in (("changes", {}), ("values", {"at": last - 1}), ("diff", {"from": last - 1})):
        response = history_request(server, "GET", route, "app/", limited, **query)
        assert "app/open" in response.text and "secret" not in response.text and "hidden" not in response.text
        assert response.headers["x-consul-results-filtered-by-acls"] == "true"
        for name, token in (("app/secret/key", limited), ("app/", None)):
            assert history_request(server, "GET", route, name, token, **query).status == 403
    assert [each["Name"] for each in ask(server, "GET", "/v1/timeline?kind=kv", limited).json()] == ["app/open"]

    before = stored(server, "app/")
    for refused in (
        history_request(server, "PUT", "rollback", "app/", limited, to=last - 1),
        apply(server, "app/", {"app/open": "3"}, limited, Prune=True),
        apply(server, "app/", {"app/open": "3", "app/secret/key": "new"}, limited, {"dry_run": ""}),
    ):
        assert refused.status == 403 and "new" not in refused.text
    assert stored(server, "app/") == before
    succeeded(history_request(server, "PUT", "rollback", "app/open", limited, to=last - 1))

    for rules in (WRITER, 'operator = "write"'):
        token = token_for(server, rules)["SecretID"]
        for method, route in (("PUT", "tracked"), ("DELETE", "tracked"), ("DELETE", "changes")):
            assert history_request(server, method, route, "app/", token).status == 403


def test_an_idle_prefix_is_trimmed_by_age_and_a_purge_leaves_no_old_value(server, tmp_path):
    put(server, "app/password", "by mistake")
    put(server, "app/password", "")
    first = changes(server, "app/")[-1]["Index"]

    def snapshot_text():
        assert run(server, "snapshot save", tmp_path / "a.snap").returncode == 0
        return subprocess.run([BINARY, "snapshot", "decode", tmp_path / "a.snap"], capture_output=True, text=True, check=True).stdout

    assert encoded("by mistake") in snapshot_text()
    assert run(server, "kv purge", "app").returncode == 0
    assert encoded("by mistake") not in snapshot_text()
    assert reason(history_request(server, "GET", "values", "app/", at=first)) == "history_gone"

    assert run(server, "kv track", "-max-age=1s", "app/").returncode == 0
    put(server, "app/a", "1")
    wait_for(lambda: not changes(server, "app/"), what="the trim")
    assert stored(server, "app/") == {"app/a": "1", "app/password": ""}


def test_pages_and_blocking_queries(server):
    for number in range(1500):  # beyond what an I/O thread reads itself
        put(server, "app/few" if number < 5 or number == 1499 else "app/many", str(number))
    page = history_request(server, "GET", "changes", "app/few", limit=4)
    rest = history_request(server, "GET", "changes", "app/few", after=page.headers["x-troupe-after"])
    assert len(page.json()["Changes"]) == 4 and len(rest.json()["Changes"]) == 2 and "x-troupe-after" not in rest.headers
    first = rest.json()["Changes"][-1]["Index"]
    assert as_values(succeeded(history_request(server, "GET", "values", "app/", at=first))) == {"app/few": "0"}
    assert len(json.loads(run(server, "kv history", "-limit=0", "-format=json", "app/").stdout)["Changes"]) == 1500
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(changes, server, "app/", index=page.headers["x-consul-index"], limit=1)
        put(server, "app/new", "1")
        assert actions(waiting.result()[0]) == {"app/new": "created"}


def test_a_misspelled_parameter_writes_nothing(server):
    put(server, "app/a", "1")
    put(server, "app/a", "2")
    before = changes(server, "app/")
    for refused in (
        history_request(server, "DELETE", "changes", "app/", befor=1),
        history_request(server, "DELETE", "tracked", "app/", before=1),
        history_request(server, "PUT", "tracked", "app/", body={"MaxAge": "1h"}),
        history_request(server, "PUT", "rollback", "app/", to=before[1]["Index"], dryrun=""),
        apply(server, "app/", {"app/a": "3"}, query={"dryrun": ""}),
    ):
        assert refused.status == 400
    assert changes(server, "app/") == before


def test_the_list_policy_and_the_audit_log(agents, tmp_path):
    audit = {"enabled": True, "sink": {"file": {"type": "file", "path": str(tmp_path / "audit.json")}}}
    server = agents(config={"acl": DENY["acl"] | {"enable_key_list_policy": True}, "audit": audit})
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    track(server, "app/")
    put(server, "app/unlisted", "1")
    for access, may_list in (("read", False), ("list", True)):
        token = token_for(server, f'key_prefix "app/" {{ policy = "{access}" }}')["SecretID"]
        for response in (history_request(server, "GET", "changes", "app/", token), ask(server, "GET", "/v1/timeline", token)):
            assert ("unlisted" in response.text) == may_list
        assert changes(server, "app/unlisted", token)

    query = {"prefix": "app/", "to": str(changes(server, "app/")[0]["Index"]), "dry-run": ""}
    succeeded(history_request(server, "PUT", "rollback", "app/", to=query["to"], dry_run=""))

    def is_logged():
        lines = [line for file in tmp_path.glob("audit*") for line in file.read_text().split("\n")[:-1]]
        return query in [json.loads(line).get("resource", {}).get("query") for line in lines]

    wait_for(is_logged, what="the audit line")


def test_keys_are_bytes(server):
    put(server, "app/caf%E9", "1")
    put(server, "app/caf%EF%BF%BD", "its replacement character")
    index = changes(server, "app/")[0]["Index"]
    ask(server, "DELETE", "/v1/kv/app/?recurse", ROOT)
    assert run(server, "kv rollback", f"-to={index}", b"app/caf\xe9").returncode == 0
    assert ask(server, "GET", "/v1/kv/app/?keys&url-encoded", ROOT).json() == ["app/caf%E9"]
    assert ask(server, "PUT", "/v1/kv-history/tracked?prefix=caf%E9/", ROOT).status == 400


def test_the_commands(server):
    put(server, "app/db/conf", "a\nb\nc\nd\ne\n")
    first = changes(server, "app/")[0]["Index"]
    second = succeeded(apply(server, "app/", {"app/db/conf": "a\nB\nc\nd\ne\nf", "app/\x1b[2J": "\x1b[2J"}, Message="two\nlines\x1b"))[
        "Index"
    ]
    assert run(server, "kv diff", f"-change={second}", "app/").stdout.splitlines() == [
        r'+ "app/\x1b[2J": "\x1b[2J"',
        "~ app/db/conf",
        r'    - 2: "b\n"',
        r'    + 2: "B\n"',
        '    + 6: "f"',
    ]
    listed = run(server, "kv history", "app/").stdout
    assert "two lines" in listed and "\x1b" not in listed and "Initial Management Token" in listed
    assert run(server, "kv get", f"-at={first}", "-recurse", "app/").stdout == "app/db/conf:a\nb\nc\nd\ne\n\n"
    assert run(server, "kv track").stdout.splitlines()[1].split()[:2] == ["app/", "2"]

    for words, cause in [
        (["kv rollback", f"-to={first}", "app/db"], "add the final slash"),
        (["kv rollback", f"-to={first - 1}", "app/"], "Give -force"),
        (["kv rollback", "-to=1", "app/"], "is gone"),
        (["kv rollback", "-to=999999", "app/"], "beyond the current"),
        (["kv rollback", "app/"], "give -to"),
        (["kv rollback", f"-to={first}", "app/bd/"], "check the name"),
        (["kv diff", f"-change={second}", "app/none"], "no change at index"),
        (["kv history", "other/"], "not under a tracked prefix"),
        (["kv get", f"-at={first}", "app/none"], "No key existed"),
        (["kv track", "app/db/"], "already tracked"),
        (["kv track", "/"], "contains the tracked prefix"),
        (["kv track", "-max-bytes=1", "app/"], "must be between"),
        (["kv purge", "app/db/"], 'a part of "app/"'),
    ]:
        done = run(server, *words)
        assert done.returncode == 1 and cause in done.stderr, words
    assert len(changes(server, "app/")) == 2

    assert "0 created, 1 updated, 1 deleted" in run(server, "kv rollback", f"-to={first}", "app/").stdout
    assert changes(server, "app/")[0]["RollbackTo"] == first
    assert run(server, "kv untrack", "app/").returncode == 0 and run(server, "kv track").stdout == "No prefix is tracked.\n"
    assert stored(server, "app/") == {"app/db/conf": "a\nb\nc\nd\ne\n"}


def test_another_datacenter_records_replicas_and_takes_an_apply(agents):
    primary = site(agents, "dc1").server()
    pull = {"primary_datacenter": "dc1", "replicate": [{"datacenter": "dc1", "prefix": "app/"}]}
    secondary = site(agents, "dc2").server(f"-retry-join-wan={wan_address(primary)}", config=pull)
    track(secondary, "app/")
    wait_for(lambda: apply(secondary, "app/", {"app/a": "1"}, query={"dc": "dc1"}).status == 200, 30, what="the federation")
    assert wait_for(lambda: changes(primary, "app/", dc="dc2"), 30, what="the replica")[0]["Kind"] == "replication"
    assert reason(history_request(primary, "GET", "changes", "app/")) == "not_tracked"

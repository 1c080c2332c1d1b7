"""Intentions: the API, the commands, their permissions, audit mode, and other agents and datacenters."""

import concurrent.futures
import json
import os
import pathlib
import subprocess
import uuid

import pytest

from support.access import DENY, ROOT, ask, made, run, token_for
from support.agent import BINARY, wait_for
from support.agent import agent as start_agent
from support.replication import replicators
from support.sites import site, wan_address

API = "/v1/connect/intentions"
OBSERVED = f"{API}/observed"


def wait_until_ready(agent):
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, seconds=30, what="the first token")
    wait_for(lambda: agent.get("/v1/agent/connect/ca/roots").json()["TrustDomain"], seconds=30, what="the CA")


@pytest.fixture(scope="module")
def shared_server():
    started = start_agent(config=DENY)
    try:
        wait_until_ready(started)
        yield started
    finally:
        started.close()


@pytest.fixture
def server(shared_server):
    """Denies by default, and has neither intentions nor observed connections."""
    for entry in ok(shared_server, "GET", "/v1/config/service-intentions"):
        ok(shared_server, "DELETE", f"/v1/config/service-intentions/{entry['Name']}")
    ok(shared_server, "DELETE", OBSERVED)
    return shared_server


def ok(agent, method, path, body=None, token=ROOT):
    response = ask(agent, method, path, token, body)
    assert response.status == 200, response.text
    return response.json()


def exact(source, destination):
    return f"{API}/exact?source={source}&destination={destination}"


def put(agent, source, destination, action, token=ROOT):
    return ask(agent, "PUT", exact(source, destination), token, {"Action": action})


def put_all(agent, *rules):
    for rule in rules:
        response = put(agent, *rule.split())
        assert response.status == 200, response.text


def entry(destination, *sources, **more):
    return {"Kind": "service-intentions", "Name": destination, "Sources": list(sources), **more}


def summary(rules):
    return [f"{each['SourceName']} {each['DestinationName']} {each['Action']}" for each in rules]


def check(agent, source, destination, token=ROOT):
    return ok(agent, "GET", f"{API}/check?source={source}&destination={destination}", token=token)["Allowed"]


def spiffe_id(agent, service):
    return f"spiffe://{agent.get('/v1/agent/connect/ca/roots').json()['TrustDomain']}/ns/default/dc/dc1/svc/{service}"


def authorize(agent, uri, target, token=ROOT):
    return ask(agent, "POST", "/v1/agent/connect/authorize", token, {"Target": target, "ClientCertURI": uri})


def secret(agent, rules):
    return token_for(agent, rules)["SecretID"]


def manages(name):
    return f'service "{name}" {{ policy = "read" intentions = "write" }}\n'


def seen(source, destination, allowed=True):
    return {"Source": source, "Destination": destination, "Allowed": allowed, "SourceDatacenter": "dc1"}


def outcome(done):
    return done.returncode, done.stdout, done.stderr


@pytest.mark.safety
def test_the_most_specific_intention_decides_and_else_the_default(server):
    uri = spiffe_id(server, "web")
    assert authorize(server, uri, "db").json() == {"Authorized": False, "Reason": "Default behavior configured by ACLs"}
    for source, destination, action, precedence in [
        ("*", "*", "allow", 5),
        ("web", "*", "deny", 6),
        ("*", "db", "allow", 8),
        ("web", "db", "deny", 9),
    ]:
        put_all(server, f"{source} {destination} {action}")
        assert check(server, "web", "db") is (action == "allow")
        reason = f"Matched L4 intention: default/{source} => default/{destination} (Precedence: {precedence}, Action: {action.upper()})"
        expected = {"Authorized": action == "allow", "Reason": reason}
        wait_for(lambda expected=expected: authorize(server, uri, "db").json() == expected, what=reason)
    assert summary(ok(server, "GET", API)) == ["web db deny", "* db allow", "web * deny", "* * allow"]
    assert summary(ok(server, "GET", f"{API}?filter=SourceName==web")) == ["web db deny", "web * deny"]
    assert summary(ok(server, "GET", f"{API}/match?by=source&name=api")["api"]) == ["* db allow", "* * allow"]
    assert summary(ok(server, "GET", f"{API}/match?by=destination&name=api")["api"]) == ["web * deny", "* * allow"]


@pytest.mark.safety
def test_no_identity_escapes_a_deny(server):
    put_all(server, "* db allow", "web db deny")
    ok(server, "PUT", "/v1/config", entry("api", {"Name": "web", "Peer": "east", "Action": "allow"}))
    own = spiffe_id(server, "other")
    wait_for(lambda: authorize(server, own, "db").json()["Authorized"], what="the allow")
    foreign = f"spiffe://{uuid.uuid4()}.consul/ns/default/dc/dc1/svc/other"
    for uri in (foreign, own.replace("/ns/default", "/ns/team"), own.replace("/ns/", "/ap/part/ns/")):
        response = authorize(server, uri, "db").json()
        assert (response["Authorized"], response["Reason"].split()[0]) == (False, "Mismatched"), uri
    for name in ("web", "WEB", "%77eb"):
        wait_for(lambda name=name: not authorize(server, spiffe_id(server, name), "DB").json()["Authorized"], what=name)
    assert authorize(server, spiffe_id(server, "web?x"), "db").status == 400
    assert check(server, "web", "api") is False


@pytest.mark.safety
def test_case_neither_borrows_an_allow_nor_edits_another_services_intentions(server):
    put_all(server, "web db allow", "evil db deny")
    assert [check(server, source, "db") for source in ("web", "Web")] == [True, False]
    assert put(server, "Evil", "db", "allow").text == 'Sources[2] defines "Evil" more than once'
    capital = secret(server, manages("DB") + manages("Cache"))
    for name in ("DB", "Cache"):
        assert put(server, "evil", name, "allow", capital).status == 403
        assert ask(server, "PUT", "/v1/config", capital, entry(name, {"Name": "*", "Action": "allow"})).status == 403
        assert ask(server, "DELETE", f"/v1/config/service-intentions/{name}", capital).status == 403
    assert put(server, "web", "Cache", "deny", secret(server, manages("Cache") + manages("cache"))).status == 200
    assert put(server, "web", "cache", "allow", secret(server, manages("cache"))).status == 403
    assert summary(ok(server, "GET", API)) == ["evil db deny", "web Cache deny", "web db allow"]


@pytest.mark.safety
def test_least_privilege_tokens(server):
    put_all(server, "web db allow", "api cache allow", "db cache deny")
    identity = made(server, "token", ServiceIdentities=[{"ServiceName": "db"}])["SecretID"]
    reader, writer = secret(server, 'service "db" { policy = "read" }'), secret(server, manages("db"))
    blind = secret(server, 'service "db" { policy = "write" intentions = "deny" }')
    assert [put(server, "x", "db", "deny", token).status for token in (None, identity, reader, blind, writer)] == [403, 403, 403, 403, 200]
    assert put(server, "db", "cache", "allow", writer).status == 403
    almost_all = 'service_prefix "" { policy = "read" intentions = "write" }\n'
    for rules, status in [(manages("*"), 403), (almost_all + 'service "a" { policy = "write" }', 403), (almost_all, 200)]:
        assert put(server, "y", "*", "deny", secret(server, rules)).status == status, rules
    listed = ask(server, "GET", API, reader)
    assert summary(listed.json()) == ["db cache deny", "web db allow", "x db deny", "y * deny"]
    assert listed.headers["x-consul-results-filtered-by-acls"] == "true"
    assert ok(server, "GET", API, token=blind) == []
    for path, statuses in [
        (exact("api", "cache"), [403, 403]),
        (exact("web", "db"), [200, 403]),
        (f"{API}/match?by=destination&name=db", [200, 403]),
        (f"{API}/match?by=destination&name=db&name=cache&cached", [403, 403]),
        (f"{API}/check?source=web&destination=db", [200, 200]),
        (f"{API}/check?source=web&destination=db&explain", [200, 403]),
        ("/v1/config/service-intentions/db", [200, 403]),
    ]:
        assert [ask(server, "GET", path, token).status for token in (reader, blind)] == statuses, path
    uri = spiffe_id(server, "web")
    assert [authorize(server, uri, "db", token).status for token in (identity, reader, blind)] == [200, 403, 403]
    questions = [{"Resource": "intention", "Segment": name, "Access": "write"} for name in ("db", "*")]
    assert [each["Allow"] for each in ok(server, "POST", "/v1/internal/acl/authorize", questions, writer)] == [True, False]
    assert (
        'service "db" { policy = "write" intentions = "write" }' in run(server, "acl why", "intention:write", "db", token=identity).stdout
    )


@pytest.mark.safety
def test_the_legacy_api_authorizes_by_the_stored_destination(server):
    rule = {"SourceName": "web", "DestinationName": "db", "Action": "deny", "Meta": {"a": "b"}}
    path = f"{API}/{ok(server, 'POST', API, rule)['ID']}"
    before = ok(server, "GET", path)
    other = secret(server, manages("api"))
    assert ask(server, "PUT", path, other, {**rule, "DestinationName": "api"}).status == 403
    assert [ask(server, method, path, other).status for method in ("GET", "DELETE")] == [403, 403]
    ok(server, "PUT", "/v1/config", entry("api", {"Name": "web", "Action": "allow", "LegacyID": before["ID"]}), other)
    assert "ID" not in ok(server, "GET", exact("web", "api"))
    owner = secret(server, manages("db"))
    assert ok(server, "PUT", path, {**before, "SourceName": "new"}, owner) == {"ID": before["ID"]}
    after = ok(server, "GET", path)
    assert (after["SourceName"], after["Meta"], after["CreatedAt"]) == ("new", {"a": "b"}, before["CreatedAt"])
    assert after["UpdatedAt"] != before["UpdatedAt"] and after["Hash"] != before["Hash"]
    assert ok(server, "DELETE", path, token=owner) is True
    assert [ask(server, "GET", each, ROOT).status for each in (path, "/v1/config/service-intentions/db")] == [404, 404]


@pytest.mark.safety
def test_what_nothing_would_enforce_is_refused(server):
    jwt = {"Providers": [{"Name": "okta"}]}
    request = {"Action": "allow", "HTTP": {"PathPrefix": "/"}}
    for path, body, why in [
        ("/v1/config", entry("db", {"Name": "web", "Action": "allow"}, JWT=jwt), "JWT Provider does not exist"),
        ("/v1/config", entry("db", {"Name": "web", "Action": "allow", "SamenessGroup": "g"}), "Sameness groups"),
        (exact("web", "db"), {"Action": "allow", "JWT": jwt}, "set it in the service-intentions config entry"),
        (exact("web", "db"), {"Action": "allow", "SourcePeer": "east"}, "SourcePeer field is not supported"),
        (exact("team/web", "db"), {"Action": "allow"}, "Namespaces is a Consul Enterprise feature"),
        (exact("web", "db"), {"Permissions": [request]}, 'service "db" has protocol "tcp"'),
    ]:
        response = ask(server, "PUT", path, ROOT, body)
        assert response.status == 500 and why in response.text, response.text
    assert ok(server, "GET", API) == []
    ok(server, "PUT", "/v1/config", {"Kind": "service-defaults", "Name": "shop", "Protocol": "http"})
    ok(server, "PUT", exact("web", "shop"), {"Permissions": [request]})
    put_all(server, "* shop allow")
    assert check(server, "web", "shop") is False
    assert "L7 proxy" in run(server, "intention why", "web", "shop").stdout


@pytest.mark.parametrize("option", ["", "&cached"])
def test_a_blocking_match_wakes_only_for_its_destination_and_the_wildcard(server, option):
    path = f"{API}/match?by=destination&name=db{option}"
    put_all(server, "first db deny")
    wait_for(lambda: summary(ok(server, "GET", path)["db"] or []) == ["first db deny"], what="the first intention")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        for change in ("web db allow", "web * deny"):
            index = ask(server, "GET", path, ROOT).headers["x-consul-index"]
            blocked = pool.submit(ask, server, "GET", f"{path}&index={index}&wait=20s", ROOT)
            assert not concurrent.futures.wait([blocked], timeout=0.3).done
            put_all(server, f"{uuid.uuid4()} api allow")
            assert not concurrent.futures.wait([blocked], timeout=0.2).done
            put_all(server, change)
            assert change in summary(blocked.result(10).json()["db"])


def test_commands(server):
    def intention(words, **more):
        name, *arguments = words.split()
        return outcome(run(server, f"intention {name}", *arguments, **more))

    assert intention("list") == (2, "", "There are no intentions.\n")
    assert intention("why web db") == (
        1,
        "Denied\n  Decided by: the default policy (deny), from acl.default_policy\n  No intention applies.\n",
        "",
    )
    assert intention("create web db") == (0, "Created: web => db (allow)\n", "")
    assert intention("create -deny web db")[0] == 1
    assert intention("create -deny -replace web db") == (0, "", "")
    assert intention("create -meta owner=me * db") == (0, "Created: * => db (allow)\n", "")
    assert [intention(f"check {words}")[:2] for words in ("web db", "api db", "web", "-zonk a b")] == [
        (1, "Denied\n"),
        (0, "Allowed\n"),
        (2, ""),
        (2, ""),
    ]
    assert intention("check web db", token=str(uuid.uuid4()))[0] == 2
    assert intention("why web db")[1].splitlines() == [
        "Denied",
        "  Decided by: web => db (deny), precedence 9",
        "  Overrides:  * => db (allow), precedence 8",
        "  Overrides:  the default policy (deny), from acl.default_policy",
    ]
    assert intention("match db")[1] == intention("match -source web")[1] == "web => db (deny)\n* => db (allow)\n"
    assert intention("match nobody") == (0, "", "")
    assert [line.split()[1:] for line in intention("list")[1].splitlines()[1:]] == [["web", "deny", "db", "9"], ["*", "allow", "db", "8"]]
    assert "Meta[owner]:  me\n" in intention("get * db")[1]
    assert intention("delete web db") == (0, "Intention deleted.\n", "")
    assert intention("get web db") == (1, "", 'Intention not found with source "web" and destination "db"\n')

    # A destination that the legacy API may not edit.
    put_all(server, "web api deny")
    assert (
        intention("create -file -", input='{"SourceName": "a", "DestinationName": "api", "Action": "allow"}')[1]
        == "Created: a => api (allow)\n"
    )
    assert "web => api (deny) exists; use -replace" in intention("create web api")[2]
    assert intention("create -replace web api") == (0, "", "")
    assert check(server, "web", "api") is True


@pytest.mark.safety
def test_observed_connections_are_authorized_validated_and_bounded(server):
    proxy = secret(server, 'service "db" { policy = "write" }')
    assert ask(server, "PUT", OBSERVED, proxy, [seen("web", "db"), seen("web", "api")]).status == 403
    for body in ([], {}, [seen("*", "db")], [seen("a\nb", "db")], [seen("", "db")], [seen("x" * 257, "db")]):
        assert ask(server, "PUT", OBSERVED, proxy, body).status == 400, body
    ok(server, "PUT", OBSERVED, [seen("web", "db")], proxy)
    first = ask(server, "GET", OBSERVED, ROOT)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        blocked = pool.submit(ok, server, "GET", f"{OBSERVED}?index={first.headers['x-consul-index']}&wait=20s")
        assert not concurrent.futures.wait([blocked], timeout=0.2).done
        ok(server, "PUT", OBSERVED, [seen("web", "db"), seen("web", "db", False), seen("db", "api")])
        api, allowed, denied = blocked.result(10)
    assert allowed["FirstSeen"] == first.json()[0]["FirstSeen"] != allowed["LastSeen"]
    assert ok(server, "GET", OBSERVED, token=proxy) == [allowed, denied]
    for token in (proxy, ""):
        hidden = run(server, "intention suggest", token=token)
        assert (hidden.returncode, hidden.stdout) == (1, "") and "hidden" in hidden.stderr
    assert run(server, "intention suggest", "-destination=db", token=proxy).stdout.endswith(" intention create web db\n")

    full = ask(server, "PUT", OBSERVED, proxy, [seen(f"s{number}", "db") for number in range(2000)])
    assert (full.status, full.text.split(";")[0]) == (
        500,
        '2 of 2000 observed connections were not recorded: "db" has reached its limit of 2000',
    )
    ok(server, "PUT", OBSERVED, [seen("web", "db")], proxy)
    incomplete = run(server, "intention suggest")
    assert incomplete.returncode == 1 and "may be incomplete" in incomplete.stderr

    owner = secret(server, manages("db"))
    clears = [(proxy, "?destination=db"), (owner, ""), (ROOT, "?destination="), (owner, "?destination=db")]
    assert [ask(server, "DELETE", OBSERVED + query, token).status for token, query in clears] == [403, 403, 400, 200]
    assert ok(server, "GET", OBSERVED) == [api]


@pytest.mark.safety
def test_suggested_commands_allow_exactly_the_observed_traffic(server, tmp_path):
    nothing = run(server, "intention suggest")
    assert (nothing.returncode, nothing.stdout) == (0, "") and "audit_connections = true" in nothing.stderr
    put_all(server, "known db allow", "banned db deny")
    odd = ["-dash", "it's $(touch made) `touch made`; a"]
    ok(server, "PUT", OBSERVED, [*(seen(name, "db") for name in ("known", "banned", *odd)), seen("web", "api"), seen("evil", "db", False)])
    assert [row.split()[:4] for row in run(server, "intention observed", "-destination=api").stdout.splitlines()[1:]] == [
        ["web", "api", "allowed", "dc1"]
    ]
    as_json = json.loads(run(server, "intention suggest", "-format=json").stdout)
    assert summary(as_json) == ["web api allow", *(f"{name} db allow" for name in odd)]
    script = run(server, "intention suggest").stdout
    assert script.splitlines()[3:] == ["# banned => db was allowed, but conflicts with banned => db (deny)", "# evil => db was denied"]
    environment = {**os.environ, "PATH": f"{pathlib.Path(BINARY).parent}:{os.environ['PATH']}"}
    environment |= {"CONSUL_HTTP_ADDR": f"127.0.0.1:{server.port}", "CONSUL_HTTP_TOKEN": ROOT}
    subprocess.run(["sh", "-e"], input=script, text=True, env=environment, cwd=tmp_path, check=True, timeout=60)
    assert sorted(summary(ok(server, "GET", API))) == sorted([*summary(as_json), "known db allow", "banned db deny"])
    assert not list(tmp_path.iterdir())
    assert run(server, "intention suggest", "-format=json").stdout == "[]\n"
    assert run(server, "intention observed", "-clear").returncode == 0
    assert ok(server, "GET", OBSERVED) == []


@pytest.mark.safety
def test_a_snapshot_restores_intentions_and_authorize_follows(server, tmp_path):
    uri = spiffe_id(server, "web")
    ok(server, "POST", API, {"SourceName": "web", "DestinationName": "db", "Action": "deny"})
    ok(server, "PUT", OBSERVED, [seen("web", "db")])
    saved = [ok(server, "GET", path) for path in (API, OBSERVED)]
    assert run(server, "snapshot save", str(tmp_path / "saved")).returncode == 0
    put_all(server, "web db allow")
    ok(server, "DELETE", OBSERVED)
    wait_for(lambda: authorize(server, uri, "db").json()["Authorized"], what="the allow")
    assert run(server, "snapshot restore", str(tmp_path / "saved")).returncode == 0
    assert [ok(server, "GET", path) for path in (API, OBSERVED)] == saved
    wait_for(lambda: "Action: DENY" in authorize(server, uri, "db").json()["Reason"], what="the restored deny")


@pytest.mark.safety
def test_a_client_agent_never_falls_back_to_the_default(agents):
    local = site(agents, "dc1")
    server = local.server(config={"performance": {"raft_multiplier": 1, "rpc_hold_timeout": "1s"}})
    client = local.client(config={"performance": {"rpc_hold_timeout": "1s"}})
    wait_for(lambda: client.get("/v1/agent/connect/ca/roots").json()["TrustDomain"], what="the CA")
    uri = spiffe_id(client, "web")
    assert authorize(client, uri, "db").json()["Authorized"] is True
    assert "since ACLs are disabled" in run(client, "intention why", "web", "db").stdout
    put_all(client, "web * deny")
    wait_for(lambda: authorize(client, uri, "db").json()["Authorized"] is False, what="the deny")
    server.kill()
    cached = authorize(client, uri, "db")
    assert (cached.json()["Authorized"], cached.headers["x-cache"]) == (False, "HIT")
    assert authorize(client, uri, "never-asked").status == 500


@pytest.mark.safety
def test_a_secondary_datacenter(agents):
    primary = site(agents, "dc1").server(config={**DENY, "primary_datacenter": "dc1"})
    wait_until_ready(primary)
    rules = 'acl = "write"\noperator = "write"\nservice_prefix "" { policy = "read" }\n'
    token = token_for(primary, rules)
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"replication": token["SecretID"]}}
    config = {"primary_datacenter": "dc1", "acl": acl, "default_intention_policy": "allow"}
    secondary = site(agents, "dc2").server(f"-retry-join-wan={wan_address(primary)}", config=config)
    wait_until_ready(secondary)

    def replicated():
        return {each["SourceName"]: each.get("ID") for each in ok(secondary, "GET", API)}

    def set_rules(text):
        policy = token["Policies"][0]
        ok(primary, "PUT", f"/v1/acl/policy/{policy['ID']}", {"Name": policy["Name"], "Rules": text})

    legacy = ok(secondary, "POST", API, {"SourceName": "web", "DestinationName": "db", "Action": "deny", "Meta": {"a": "b"}})["ID"]
    assert check(primary, "web", "db") is False and summary(ok(primary, "GET", API)) == ["web db deny"]
    wait_for(lambda: replicated() == {"web": legacy}, seconds=30, what="the replica")
    assert [check(secondary, source, "db") for source in ("web", "api")] == [False, True]
    assert "from default_intention_policy" in run(secondary, "intention why", "api", "db").stdout

    set_rules(rules + 'service "db" { policy = "read" intentions = "deny" }')
    put_all(secondary, "api cache deny")
    wait_for(lambda: "intention:read" in replicators(secondary)["config-entries"].get("LastErrorMessage", ""), seconds=30, what="the error")
    assert replicated() == {"web": legacy}
    set_rules(rules)
    wait_for(lambda: replicated() == {"web": legacy, "api": None}, seconds=30, what="the second intention")

    ok(primary, "PUT", OBSERVED, [seen("a", "one")])
    ok(secondary, "PUT", OBSERVED, [seen("b", "two")])
    assert [[row["Source"] for row in ok(each, "GET", OBSERVED)] for each in (primary, secondary)] == [["a"], ["b"]]
    assert summary(json.loads(run(primary, "intention suggest", "-format=json").stdout)) == ["a one allow", "b two allow"]
    secondary.kill()
    partial = run(primary, "intention suggest")
    assert (partial.returncode, partial.stdout) == (1, "") and '"dc2"' in partial.stderr
    assert run(primary, "intention suggest", "-datacenter=dc1").stdout.endswith(" intention create a one\n")

"""A troupe client under a stand-in that serves the recording of a Consul server, and under one that misbehaves."""

import contextlib
import os
import pathlib
import re
import time

import pytest
from gossip.pool import serf_member

from acl_matrix.tokens import fixed_id, node_identities
from support.access import ROOT, ask
from support.agent import BINARY
from support.ports import free_port
from sweeps.comparison import fail_on, mismatches
from under_consul import recording, scenario
from under_consul.cluster import GOSSIP_KEY, Cluster, eventually
from under_consul.recording import AGENT_TOKEN, CA_KEY_PEM, Recorder, Replay
from under_consul.stand_in import DATA, HEADER, StandIn, frame, pack, unpacker

pytestmark = pytest.mark.safety

LINK = pathlib.Path(__file__).parents[2] / "actors/rpc/consul"
CLIENT = {
    "acl": {"tokens": {"agent": AGENT_TOKEN}},
    "gossip_lan": {"probe_interval": "10s", "probe_timeout": "5s"},
}
ENTRY = {"Index": 5, "KnownLeader": True, "Entries": [{"Key": "a", "Value": "value", "CreateIndex": 5, "ModifyIndex": 5}]}


@contextlib.contextmanager
def announced(cluster, port, handle, tags):
    """A stand-in, and a gossip member with a Consul server's tags that points to it."""
    tags = tags | {"port": port, "id": fixed_id("stand-in")}
    with (
        contextlib.closing(StandIn(port, cluster.authority.sign(), handle)) as server,
        contextlib.closing(serf_member("stand-in", "127.0.0.1", tags=tags, key=GOSSIP_KEY)) as server.member,
    ):
        yield server


@contextlib.contextmanager
def client_of(folder, handle, tags):
    with contextlib.closing(Cluster(folder)) as cluster, announced(cluster, cluster.server_port, handle, tags) as server:
        client = cluster.client(config=CLIENT | {"retry_join": [server.member.at]}).run(BINARY, wait=False)
        eventually(client.has_leader, "a leader")
        client.calls, client.member = server.calls, server.member
        yield client


def play(folder, handle, setup):
    with client_of(folder, handle, setup["tags"]) as client:
        eventually(lambda: any(each.method == "Catalog.Register" for each in client.calls), "anti-entropy")
        for result in scenario.play(client, scenario.STEPS, setup["variables"]):
            handle.step += 1
            yield result


def check_replay(folder):
    replay = Replay()
    assert list(replay.results) == [step.name for step in scenario.STEPS], "record again: see README.md"
    try:
        results = dict(play(folder, replay, replay.setup))
    finally:
        assert not replay.unrecorded, "if the change is intended, record again: see README.md"
    fail_on(mismatches(replay.results, results))


@pytest.mark.consul
def test_a_new_recording_replays(clusters, tmp_path_factory, tmp_path, monkeypatch):
    if not os.environ.get("RECORD"):
        monkeypatch.setattr(recording, "FILE", tmp_path / "recording.jsonl")
    ca = {"private_key": CA_KEY_PEM, "root_cert_ttl": "876000h"}
    cluster = clusters(config={"connect": {"ca_config": ca}})
    cluster.token(SecretID=AGENT_TOKEN, **node_identities("c1"))
    cluster.api("PUT", "coordinate/update", {"Node": "s1", "Coord": scenario.COORDINATE})
    eventually(lambda: cluster.api("GET", "coordinate/nodes"), "the coordinate")
    setup = {"tags": cluster.api("GET", "agent/members")[0]["Tags"], "variables": scenario.login_variables(tmp_path)}
    recorder = Recorder(cluster.servers[0])
    recorder.save(setup, dict(play(tmp_path, recorder, setup)))
    check_replay(tmp_path_factory.mktemp("replay"))


def test_the_calls_and_results_are_as_recorded(tmp_path):
    check_replay(tmp_path)


def test_the_recording_has_every_method_of_the_link():
    # test_wan_protocol.py has the calls between servers.
    files = [each for each in LINK.rglob("*.cpp") if each.parent.name != "inbound" and each.name != "replication.cpp"]
    used = {name for file in files for name in re.findall(r'"([A-Z][A-Za-z]+\.[A-Z][A-Za-z]+)"', file.read_text())}
    used -= {"ACL.PolicyBatchRead", "PreparedQuery.ExecuteRemote"}
    assert used and not used - {each.method for each in Replay().exchanges}


@pytest.fixture
def replay():
    return Replay()


@pytest.fixture
def client(replay, tmp_path):
    with client_of(tmp_path, replay, replay.setup["tags"]) as started:
        yield started


def fail_once(replay, method, fail, result):
    """Returns the list that the method's calls are added to."""
    calls = []

    def handle(call):
        calls.append(call)
        return call.respond(pack(result)) if calls[1:] else fail(call)

    replay.overrides[method] = handle
    return calls


MALFORMED = {
    "version": lambda call: HEADER.pack(9, DATA, 0, call.stream, 0),
    "type": lambda call: HEADER.pack(0, 9, 0, call.stream, 0),
    "frame size": lambda call: HEADER.pack(0, DATA, 0, call.stream, 2**32 - 1),
    "reserved byte": lambda call: frame(call.stream, call.response(b"\xc1")),
    "string size": lambda call: frame(call.stream, call.response(b"\xdb\xff\xff\xff\xff")),
    "array size": lambda call: frame(call.stream, call.response(b"\xdd\xff\xff\xff\xff")),
    "header": lambda call: frame(call.stream, pack(7, True)),
}


@pytest.mark.parametrize("fault", MALFORMED)
def test_a_malformed_response_ends_its_connection(replay, client, fault):
    calls = fail_once(replay, "KVS.Apply", lambda call: call.connection.send(MALFORMED[fault](call)), True)
    response = ask(client, "PUT", "/v1/kv/a", ROOT)
    assert response.status == 500 and len(calls) == 1
    eventually(lambda: not calls[0].connection.is_open, "the end of the connection")
    assert ("too large" if "size" in fault else "malformed") in response.text
    assert client.api("PUT", "kv/a")


def test_a_deeply_nested_response_fails_its_call(replay, client):
    fail_once(replay, "KVS.Apply", lambda call: call.respond(b"\x91" * 100_000 + b"\0"), True)
    response = ask(client, "PUT", "/v1/kv/a", ROOT)
    assert response.status == 500 and "cannot read" in response.text
    assert client.api("PUT", "kv/a")


@pytest.mark.parametrize(
    "error, is_repeated",
    [
        (None, False),
        ("rpc error making call: EOF", False),
        ("leadership lost while committing log", False),
        ("rpc error making call: raft apply failed: leadership lost while committing log", False),
        ("No cluster leader", True),
        ("rpc error making call: No cluster leader", True),
        ("rpc error getting client: failed to get conn: connection refused", True),
    ],
)
def test_a_write_is_repeated_only_if_it_had_no_effect(replay, client, error, is_repeated):
    calls = fail_once(replay, "KVS.Apply", lambda call: call.respond(pack({}), error) if error else call.connection.close(), True)
    assert ask(client, "PUT", "/v1/kv/a", ROOT).status == (200 if is_repeated else 500)
    assert client.api("PUT", "kv/b")
    assert [each.arguments["DirEnt"]["Key"] for each in calls] == (["a", "a", "b"] if is_repeated else ["a", "b"])


def test_a_read_is_repeated_after_its_connection_ends(replay, client):
    fail_once(replay, "KVS.Get", lambda call: call.connection.close(), ENTRY)
    assert client.api("GET", "kv/a?raw") == b"value"


def add_field(replay, method, place, value):
    """To the object that `place` finds in each recorded response."""

    def handle(call):
        if not recording.is_watch(call):
            body, error = replay.response(call)
            result = next(unpacker(body))
            place(result)["OnlyFrom"] = value
            call.respond(pack(result), error)

    replay.overrides[method] = handle


@pytest.mark.parametrize("value", [None, "10.0.0.0/8"])
def test_an_unknown_field_in_a_token_denies_if_it_is_set(replay, client, value):
    replay.step = list(replay.results).index("GET /v1/agent/self as app")
    add_field(replay, "ACL.TokenRead", lambda result: result["Token"], value)
    assert (ask(client, "GET", "/v1/agent/self", fixed_id("app")).status == 200) == (not value)


@pytest.mark.parametrize("value", [None, "10.0.0.0/8"])
def test_an_unknown_field_in_an_intention_denies_if_it_is_set(replay, client, value):
    replay.step = scenario.STEPS.index(scenario.AUTHORIZE)
    add_field(replay, "Intention.Match", lambda result: result["Matches"][0][0], value)
    method, target, body = scenario.expand(scenario.AUTHORIZE, {"domain": client.api("GET", "connect/ca/roots")["TrustDomain"]})
    response = ask(client, method, target, ROOT, body)
    assert (response.status == 200 and response.json()["Authorized"]) == (not value)


def test_abandoned_watches_leave_few_calls_at_the_server(replay, client):
    """Consul cannot cancel a blocking query."""
    held = []
    replay.overrides["KVS.Get"] = lambda call: held.append(call) if recording.is_watch(call) else call.respond(pack(ENTRY))
    for _ in range(200):
        with client.watch("kv/a?raw", 5):
            client.api("GET", "kv/a")  # gives the watch the time to reach the server
    assert 1 <= len(held) <= 4
    with client.watch("kv/a?raw", 5) as waiting:
        changed = pack(ENTRY | {"Index": 6})
        replay.overrides["KVS.Get"] = lambda call: call.respond(changed)
        client.api("GET", "kv/a")
        for call in held:
            call.respond(changed)
        assert waiting.getresponse().getheader("X-Consul-Index") == "6"


def test_a_client_of_troupe_servers_sends_no_request_to_a_stray_consul_server(clusters, replay):
    cluster = clusters(binary=BINARY, acl=False)
    cluster.servers[0].run(BINARY)  # in the run that bootstrapped, it would exit on finding a Consul server
    client = cluster.client().run(BINARY)
    with announced(cluster, free_port(), replay, replay.setup["tags"] | {"expect": "3", "bootstrap": "0"}) as stray:
        for _ in range(5):  # each start chooses a server anew
            client.api("PUT", f"agent/join/{stray.member.at}")
            for _ in range(10):
                assert client.api("PUT", "kv/a") and client.api("GET", "kv/a?stale")
            client.run(BINARY)
        assert {each.method for each in stray.calls} <= {"Status.RaftStats"}  # the link's probe, which has no token


def test_a_registration_that_the_servers_cannot_store_is_refused(client):
    located = {"Locality": {"Region": "west"}}
    for fields in (located, {"Connect": {"SidecarService": located}}):
        response = ask(client, "PUT", "/v1/agent/service/register", ROOT, {"Name": "web", "Port": 80} | fields)
        assert (response.status, response.text) == (
            501,
            "cannot use the field Locality: the servers run Consul 1.14.11, and it needs 1.17 or later",
        )
    assert client.api("GET", "agent/services") == {}


def test_a_write_with_a_feature_level_is_refused_without_advice_to_finalize(client):
    for method, path, feature in [
        ("PUT", "kv-quota?prefix=a/&max-keys=5", "KV quotas"),
        ("PUT", "kv-apply/revert?prefix=a/", "kv apply or rollback"),
        ("DELETE", "kv-history/changes?key=a", "KV history"),
    ]:
        response = ask(client, method, f"/v1/{path}", ROOT)
        assert (response.status, response.text) == (501, f"cannot use {feature}: the servers run Consul")


def test_a_policy_that_troupe_would_take_for_a_template_reaches_consul(replay, client):
    policy = {"Name": "literal", "Rules": 'key "${name}" { policy = "read" }'}
    replay.overrides["ACL.PolicySet"] = lambda call: call.respond(pack(call.arguments["Policy"]))
    assert client.api("PUT", "acl/policy", policy)["Rules"] == policy["Rules"]


def test_a_query_that_the_server_does_not_block_waits_at_the_agent(replay, client):
    replay.overrides["Health.ServiceNodes"] = lambda call: call.respond(pack({"Index": 0, "Nodes": None}))
    began = time.monotonic()
    assert client.api("GET", "health/connect/hidden?index=1&wait=1s") == []
    assert time.monotonic() - began >= 1
    assert sum(each.method == "Health.ServiceNodes" for each in client.calls) <= 2

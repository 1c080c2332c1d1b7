"""Replication between datacenters: large data, drift, status, and a source that was rebuilt."""

import base64
import signal
import subprocess

import pytest

from support import runbook
from support.access import ROOT, ask, made, run
from support.agent import BINARY, has_logged, wait_for
from support.replication import METRICS, gauge, keys, rebuild, replicators, wait_for_state
from support.sanitizers import LONG_DEADLINE
from support.sites import site, wan_address

KEYS_ONLY = "22222222-2222-3333-4444-555555555555"
PULL = [{"datacenter": "dc1", "prefix": "config/"}]


def secondary_of(agents, primary, **config):
    config = {"primary_datacenter": "dc1", **METRICS, **config}
    return site(agents, "dc2").server(f"-retry-join-wan={wan_address(primary)}", config=config)


def put_keys(agent, names):
    for start in range(0, len(names), 64):
        value = base64.b64encode(b"1").decode()
        operations = [{"KV": {"Verb": "set", "Key": name, "Value": value}} for name in names[start : start + 64]]
        assert agent.put("/v1/txn", operations).status == 200


def put_resolver(agent, name, token=None, **more):
    response = ask(agent, "PUT", "/v1/config", token, {"Kind": "service-resolver", "Name": name, **more})
    assert response.status == 200, response.text


def resolvers(agent):
    return [entry["Name"] for entry in ask(agent, "GET", "/v1/config/service-resolver", ROOT).json()]


def test_more_data_than_fits_a_frame_and_a_large_recursive_delete(agents):
    primary = site(agents, "dc1").server()
    for number in range(140):
        assert primary.put(f"/v1/kv/config/large/{number}", bytes([number]) * 500_000).text == "true"
    for number in range(6):
        put_resolver(primary, f"r{number}", Failover={"*": {"Datacenters": [f"dc{n:040}" for n in range(8_000)]}})
    secondary = secondary_of(agents, primary, replicate=PULL)
    wait_for_state(secondary, "ok")
    assert keys(secondary, "config/") == keys(primary, "config/")
    assert secondary.get("/v1/kv/config/large/99?raw").body == bytes([99]) * 500_000
    assert resolvers(secondary) == [f"r{number}" for number in range(6)]

    assert primary.request("DELETE", "/v1/kv/config/large/?recurse").text == "true"
    put_keys(primary, ["config/app/", *(f"config/app/{number}" for number in range(1100)), "config/stays"])
    wait_for(lambda: keys(secondary, "config/") == keys(primary, "config/"), seconds=60, every=0.2, what="the new keys")
    assert primary.request("DELETE", "/v1/kv/config/app/?recurse").text == "true"
    wait_for(lambda: keys(secondary, "config/") == ["config/stays"], seconds=60, every=0.2, what="the delete")


def test_drift_is_repaired_shadowed_keys_are_reported_and_lag_grows_in_a_partition(agents):
    primary = site(agents, "dc1").server()
    put_keys(primary, ["config/deleted", "config/imported"])
    secondary = secondary_of(agents, primary, replicate=PULL)
    wait_for_state(secondary, "ok")
    assert secondary.request("DELETE", "/v1/kv/config/deleted").text == "true"
    assert secondary.put("/v1/kv/config/imported", "own").text == "true"
    wait_for(lambda: replicators(secondary)["kv"].get("ShadowedKeys") == 1, seconds=90, every=0.1, what="a comparison")
    assert secondary.get("/v1/kv/config/deleted?raw").text == "1"
    assert secondary.get("/v1/kv/config/imported?raw").text == "own"
    assert has_logged(secondary, 'such as "config/imported"') and gauge(secondary, "kv_replication_shadowed") == 1
    status = run(secondary, "operator replication status")
    assert status.returncode == 0 and "keys not replicated because dc2 wrote its own: 1" in status.stdout
    assert gauge(secondary, "leader_replication_config_entries_status") == 1

    primary.pause()  # connections stay open, and no request fails yet
    wait_for(lambda: gauge(secondary, "kv_replication_lag") > 5, seconds=30, every=0.1, what="the lag")
    primary.process.send_signal(signal.SIGCONT)
    wait_for(lambda: gauge(secondary, "kv_replication_lag") == 0, seconds=30, every=0.1, what="no lag")


def acls(**tokens):
    return {"enabled": True, "default_policy": "deny", "tokens": tokens}


def acl_list(agent, kind):
    return wait_for(lambda: (got := ask(agent, "GET", f"/v1/acl/{kind}", ROOT)).status == 200 and got, 30, what=f"the {kind}").json()


@pytest.mark.safety
def test_acl_changes_cost_only_their_difference_and_a_lost_token_removes_nothing(agents):
    primary = site(agents, "dc1").server(config={"primary_datacenter": "dc1", "acl": acls(initial_management=ROOT), **LONG_DEADLINE})
    wait_for(lambda: ask(primary, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    untouched, deleted = made(primary, "token"), made(primary, "token")
    for number in range(12):  # together they exceed a log entry
        made(primary, "policy", Name=f"large-{number}", Rules="#" + "x" * 400_000)
    put_resolver(primary, "web", ROOT)
    secondary = secondary_of(agents, primary, acl={**acls(replication=ROOT), "enable_token_replication": True}, **LONG_DEADLINE)
    wait_for_state(secondary, "ok")
    assert len(acl_list(secondary, "policies")) == len(acl_list(primary, "policies"))
    assert gauge(secondary, "leader_replication_acl_tokens_index") == replicators(secondary)["acl"]["ReplicatedIndex"] > 0

    def logged(token):
        files = [file for file in (secondary.data_dir / "log").rglob("*") if file.is_file()]
        return sum(file.read_bytes().count(token["AccessorID"].encode()) for file in files)

    def tokens():
        return {row["AccessorID"] for row in acl_list(secondary, "tokens")}

    added = made(primary, "token")
    assert ask(primary, "DELETE", f"/v1/acl/token/{deleted['AccessorID']}", ROOT).text == "true"
    wait_for(lambda: {added["AccessorID"], deleted["AccessorID"]} & tokens() == {added["AccessorID"]}, what="both changes")
    assert (logged(untouched), logged(added), logged(deleted)) == (1, 1, 2)

    # The primary does not tell an anonymous caller of its HTTP API that entries were hidden.
    assert ask(secondary, "PUT", "/v1/agent/token/replication", ROOT, {"Token": ""}).status == 200
    put_resolver(primary, "db", ROOT)
    rows = wait_for_state(secondary, "failing", ["acl", "config-entries"])
    assert "hidden" in rows["config-entries"]["LastErrorMessage"] and "acl:write" in rows["acl"]["LastErrorMessage"]
    assert "web" in resolvers(secondary) and gauge(secondary, "leader_replication_acl_policies_status") == 0
    status = run(secondary, "operator replication status")
    assert status.returncode == 2 and "lacks permission" in status.stdout and has_logged(secondary, "lacks permission")


@pytest.mark.parametrize("choice", [0, 1], ids=["accept", "resume"])
def test_a_rebuilt_source_cannot_push_its_emptiness(agents, choice):
    push = [{"datacenter": "dc2", "prefix": "config/", "direction": "to"}]
    source = site(agents, "dc1").server(config={"replicate": push, "acl": acls(initial_management=ROOT, replication=KEYS_ONLY)})
    destination = site(agents, "dc2").server(f"-retry-join-wan={wan_address(source)}", config={"acl": acls(initial_management=ROOT)})
    wait_for(lambda: all(ask(each, "GET", "/v1/acl/token/self", ROOT).status == 200 for each in (source, destination)), what="ACLs")
    policy = made(destination, "policy", Name="push", Rules='key_prefix "config/" { policy = "write" }')
    made(destination, "token", SecretID=KEYS_ONLY, Policies=[{"ID": policy["ID"]}])
    assert ask(source, "PUT", "/v1/kv/config/a", ROOT, "1").text == "true"
    wait_for(lambda: keys(destination, "config/"), seconds=30, what="the replica")

    rebuild(source)
    wait_for(lambda: run(source, "join", "-wan", wan_address(destination)).returncode == 0, what="the join")
    wait_for(lambda: replicators(source)["kv"].get("PendingRemovals") == 1, seconds=40, what="the stop")
    commands = [block.removeprefix("troupe ") for block in runbook.blocks("multi-datacenter.md", "A rebuilt source")]
    for each in commands:
        refused = run(source, each)
        assert refused.returncode == 1 and "-force" in refused.stderr
    assert keys(destination, "config/") == ["config/a"]
    assert run(source, commands[choice], "-force").returncode == 0
    wait_for(lambda: not keys(destination, "config/"), seconds=20, what="the accepted removal")


def test_resume_waits_until_every_replicator_has_compared_both_sides(agents):
    primary = site(agents, "dc1").server(config={"connect": {"enabled": False}})
    secondary = secondary_of(agents, primary, replicate=PULL, connect={"enabled": False})
    wait_for_state(secondary, "ok")
    assert 'no replicator from "dc1" is stopped' in run(secondary, "operator replication resume", "-source=dc1").stderr

    primary.pause()  # the replicators still say ok
    command = [BINARY, "operator", "replication", "resume", f"-http-addr=127.0.0.1:{secondary.port}", "-source=dc1", "-timeout=2m"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as resume:
        assert resume.stderr.readline().startswith("Waiting")
        primary.kill()
        wait_for_state(secondary, "failing")
        assert "kv config/ fails: " in run(secondary, "operator replication resume", "-source=dc1", "-timeout=1ms").stderr
        rebuild(primary)
        wait_for(lambda: run(primary, "join", "-wan", wan_address(secondary)).returncode == 0, what="the join")
        assert "resumes with cluster" in resume.stdout.read() and resume.wait() == 0, resume.stderr.read()
    put_keys(primary, ["config/new"])
    wait_for(lambda: keys(secondary, "config/") == ["config/new"], seconds=30, what="the replica")


def test_bad_input_is_refused(agents):
    agent = agents()
    assert run(agent, "operator replication status").stdout == "This datacenter has no replicators\n"
    for arguments, message in (([], "name the rebuilt datacenter"), (["-source=dc9"], 'no replicator from "dc9" is stopped')):
        done = run(agent, "operator replication resume", *arguments)
        assert done.returncode == 1 and message in done.stderr
    for query, status in (("", 400), ("?cluster-id=12", 400), ("?cluster-id=00000000000000zz", 400), ("?cluster-id=00000000000000ab", 404)):
        assert agent.put(f"/v1/operator/replication/source/dc9{query}").status == status

"""`operator cluster accept`, and what the status says after a split, a recovery or a restore."""

import re
import shutil
import signal

import pytest

from process.migration.test_consul_snapshots import MANAGEMENT, SAMPLE
from process.wan.test_runbook_lost_primary import REPLICATION, Federation
from support.access import DENY, ROOT, ask, made, run, token_for
from support.agent import wait_for
from support.datacenter import FAST_GOSSIP
from support.problems import all_clear, exactly, list_when, problem, without
from support.recovery import read_keys, three_servers, wait_for_keys, wait_until_healthy, write_keys
from support.replication import keys, rebuild, replicators, wait_for_state
from support.sealed import run as run_offline
from support.sites import site, wan_address

pytestmark = pytest.mark.safety

DISCARD = "/v1/operator/cluster/discard"


def accept(agent, *flags, code=0, **more):
    done = run(agent, "operator cluster accept", *flags, **more)
    assert done.returncode == code, done.stdout + done.stderr
    assert code == 0 or "Accepted" not in done.stdout
    return done.stdout + done.stderr


def recover(server):
    done = run_offline("data-dir", "recover", "-alone", str(server.data_dir))
    assert done.returncode == 0, done.stderr


def wait_for_acls(server):
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, 30, what="the management token")


def has_set_data_aside(*servers):
    return any((server.data_dir / "damaged").exists() for server in servers)


@pytest.mark.long
def test_both_sides_name_the_later_recovery_and_only_it_can_be_accepted(agents):
    three = three_servers(agents)
    three.client.kill()
    recovered, *majority = three.servers.values()
    common = write_keys(majority[0], range(200))
    wait_for_keys(recovered, common)
    for server in three.servers.values():
        server.kill()
    recover(recovered)
    recovered.start()
    kept = common | write_keys(recovered, [f"new-{number}" for number in range(60)])
    recovered.pause()
    for server in majority:
        server.start(wait=False)
    write_keys(majority[0], [f"old-{number}" for number in range(20)])
    recovered.process.send_signal(signal.SIGCONT)

    at_old = problem(majority[0], "cluster_conflict", Severity="critical")
    at_new = problem(recovered, "cluster_conflict", Detail="It has a leader. Its servers: s2, s3")
    assert "The other is newer: a later recovery" in at_old["Title"] and "This one is newer: a later recovery" in at_new["Title"]
    for found in (at_old, at_new):
        assert "`troupe operator cluster accept` on s1" in found["NextStep"] and "discard" not in found["NextStep"]

    def lost_writes(text):
        return int(re.search(r"drops about (\d+) writes that this cluster lacks", text)[1])

    refusal = accept(majority[0], "-force", code=1)
    assert "is newer" in refusal and 60 <= lost_writes(refusal) < 200
    refused = run(majority[0], "operator cluster discard", at_old["Subject"])
    assert refused.returncode == 1 and "-force" in refused.stderr and 60 <= lost_writes(refused.stdout) < 200
    for query in ("", "&force=false"):
        assert majority[0].put(f"{DISCARD}?cluster={at_old['Subject']}{query}").status == 409
    assert recovered.put(f"{DISCARD}?cluster={at_new['Subject']}&dry-run").status == 400
    assert 20 <= lost_writes(accept(recovered, "-dry-run", "-force")) < 60
    assert "-force" in accept(recovered, code=1)
    assert not has_set_data_aside(*three.servers.values())

    done = accept(recovered, "-force")
    assert done.index("drops about") < done.index("Discarded")
    assert "Discard" not in accept(recovered)
    wait_until_healthy(recovered)
    for server in three.servers.values():
        wait_for_keys(server, kept)
    assert "only copy" in problem(recovered, "damaged_data")["NextStep"]


def test_a_recovery_beside_a_running_quorum_is_refused_and_never_called_newer(agents):
    three = three_servers(agents)
    stray, leader = three.servers[three.follower()], three.servers[wait_for(three.leader)]
    stray.stop()
    written = write_keys(leader, ["live"])
    refused = run_offline("data-dir", "recover", str(stray.data_dir))
    assert refused.returncode == 1 and "a majority of its servers is running" in refused.stderr
    recover(stray)
    stray.start()
    for server in (leader, stray):
        found = problem(server, "cluster_conflict", Severity="critical")
        assert "kept running" in found["Title"] and "newer" not in found["Title"] and " on " + name_of(stray) not in found["NextStep"]
    accept(leader, "-force")
    wait_for_keys(stray, written)


def name_of(server):
    return server.get("/v1/agent/self").json()["Config"]["NodeName"]


def test_an_unrelated_cluster_is_described_and_needs_a_token_of_both(agents):
    kept, other = servers = [agents(f"-node={name}", config=DENY) for name in ("kept", "other")]
    for server in servers:
        wait_for_acls(server)
    for number in range(30):
        assert ask(other, "PUT", f"/v1/kv/{number}", ROOT).status == 200
    assert ask(kept, "PUT", f"/v1/agent/join/127.0.0.1:{other.ports['serf_lan']}", ROOT).status == 200
    found = problem(kept, "cluster_conflict")
    theirs, ours = map(int, re.findall(r"has (\d+) log entries, and was formed.*? at \d{4}-", found["Detail"]))
    assert theirs >= 30 > ours and "newer" not in found["Title"] and "the one to keep" in found["NextStep"]

    assert "403" in accept(kept, "-dry-run", code=1, token=token_for(kept, 'operator = "read"')["SecretID"])
    operator = token_for(kept, 'operator = "write"')["SecretID"]
    made(other, "token", SecretID=operator)
    assert "nothing was changed: server other: Permission denied" in accept(kept, "-force", code=1, token=operator)
    assert int(re.search(r"all of its data, from up to (\d+) writes", accept(kept, code=1))[1]) >= 30
    assert not has_set_data_aside(other)
    accept(kept, "-force")
    wait_for(lambda: len(kept.get("/v1/status/peers").json()) == 2, 40, what="one cluster")


@pytest.mark.long
def test_a_server_of_the_other_cluster_that_is_down_is_named(agents):
    three, kept = three_servers(agents), agents("-node=kept", config={"gossip_lan": FAST_GOSSIP})
    three.client.kill()
    three.servers["s3"].kill()
    assert kept.put(f"/v1/agent/join/127.0.0.1:{three.ports['serf_lan']}").status == 200
    list_when(kept, lambda found: "Its servers: s1, s2." in str(found))
    assert re.search(r"only partly accepted.*\n  server s3 of cluster \w+ is unreachable", accept(kept, "-force", code=1))
    wait_for(lambda: all(has_set_data_aside(three.servers[name]) for name in ("s1", "s2")), 30, what="the responding servers")


def lose_primary(federation, *flags):
    rebuild(federation.primary, f"-retry-join-wan={wan_address(federation.secondary)}", *flags)
    federation.wait_for_acls()
    wait_for(lambda: federation.primary.get("/v1/catalog/datacenters").json() == ["dc1", "dc2"], 30, what="the WAN pool")


def test_replicas_are_listed_copied_back_and_resumed(agents, tmp_path):
    federation = Federation(agents, tmp_path)
    primary, secondary = federation.primary, federation.secondary
    assert "Replication" not in accept(primary)
    assert run(primary, "snapshot save", str(tmp_path / "dc1.snap")).returncode == 0
    federation.write("newer")
    wait_for(lambda: federation.holds("newer", "old"), what="a write after the snapshot")
    lose_primary(federation, f"-bootstrap-snapshot={tmp_path / 'dc1.snap'}")
    wait_for_state(secondary, "stopped")
    problem(primary, "rollback", Subject="restore")

    for listed in (accept(primary, "-dry-run", "-copy-back"), accept(primary, code=1)):
        assert 'removes 1 item from dc2\n    key "config/newer"\n' in listed and "service-resolver/newer" in listed
    assert keys(primary, "config/") == ["config/old"] and replicators(secondary)["kv"]["State"] == "stopped"
    problem(primary, "rollback", Subject="restore")

    assert "Replication from dc1 to dc2 resumes" in accept(primary, "-copy-back")
    wait_for_state(secondary, "ok")
    assert ask(primary, "GET", "/v1/kv/config/newer?raw", ROOT).text == "newer"
    federation.write("resumed")
    wait_for(lambda: federation.holds("newer", "old", "resumed"), 20, what="a new write")
    assert "Imported" not in accept(primary, "-copy-back")
    without(primary, "rollback")


def test_revocations_that_resuming_would_undo_are_listed_and_need_force(agents, tmp_path):
    federation = Federation(agents, tmp_path)
    primary, secondary = federation.primary, federation.secondary
    intention, policy = "/v1/connect/intentions/exact?source=api&destination=web", made(primary, "policy", Name="later-revoked")
    assert ask(primary, "PUT", intention, ROOT, {"Action": "allow"}).status == 200
    assert run(primary, "snapshot save", str(tmp_path / "dc1.snap")).returncode == 0
    assert ask(primary, "DELETE", f"/v1/acl/policy/{policy['ID']}", ROOT).status == 200
    assert ask(primary, "PUT", intention, ROOT, {"Action": "deny"}).status == 200

    def is_revoked():
        names = [each["Name"] for each in ask(secondary, "GET", "/v1/acl/policies", ROOT).json()]
        return "later-revoked" not in names and '"deny"' in ask(secondary, "GET", "/v1/config/service-intentions", ROOT).text

    wait_for(is_revoked, 30, what="the revocations")
    lose_primary(federation, f"-bootstrap-snapshot={tmp_path / 'dc1.snap'}")
    wait_for_state(secondary, "stopped")
    refusal = accept(primary, code=1)
    assert "1 item in dc2\n    service-intentions/web\n" in refusal and "1 item in dc2\n    policy later-revoked\n" in refusal
    assert "run this command in dc1" in run(secondary, "operator cluster accept", "-dry-run").stderr
    assert "later-revoked" in accept(primary, "-copy-back", code=1) and is_revoked()

    assert ask(primary, "DELETE", f"/v1/acl/policy/{policy['ID']}", ROOT).status == 200
    wait_for(lambda: replicators(secondary)["acl"].get("PendingChanges") == 0, 30, what="the next comparison")
    accept(primary)
    wait_for_state(secondary, "ok")
    assert is_revoked()


def test_a_secondary_that_knows_the_token_only_after_the_adoption_loses_nothing_without_force(agents):
    primary = site(agents, "dc1").server(config={"primary_datacenter": "dc1", **DENY})
    wait_for_acls(primary)
    replication = {"SecretID": REPLICATION, "Policies": [{"Name": "global-management"}]}
    made(primary, "token", **replication)
    policy = made(primary, "policy", Name="former")
    config = {"primary_datacenter": "dc1", "acl": {**DENY["acl"], "tokens": {"replication": REPLICATION}}}
    secondary = site(agents, "dc2").server(f"-retry-join-wan={wan_address(primary)}", config=config)

    def has_policy():
        return ask(secondary, "GET", f"/v1/acl/policy/{policy['ID']}", ROOT).status == 200

    wait_for_state(secondary, "ok")
    rebuild(primary, f"-retry-join-wan={wan_address(secondary)}")
    wait_for_acls(primary)
    made(primary, "token", **replication)
    wait_for_state(secondary, "stopped")
    manager = made(primary, "token", Policies=[{"Name": "global-management"}])["SecretID"]

    assert re.search("replicators in dc2 were not checked.*403", accept(primary, "-dry-run", code=1, token=manager))
    refusal = accept(primary, code=1, token=manager)
    assert "policy former" in refusal and "in dc2 stay stopped without -force" in refusal and has_policy()
    accept(primary, "-force", token=manager)
    wait_for(lambda: not has_policy(), 30, what="the accepted removal")


def test_an_unreachable_datacenter_is_named_and_does_not_hold_back_the_agents(agents):
    config = {"performance": {"rpc_hold_timeout": "200ms"}}
    first = site(agents, "dc1").server(config=config)
    second = site(agents, "dc2").server(f"-retry-join-wan={wan_address(first)}")
    wait_for(lambda: first.get("/v1/catalog/nodes?dc=dc2").status == 200, 30, what="the federation")
    second.kill()
    text = accept(first, "-force", "-timeout=1s", code=1)
    assert "Adopted" in text and "the replicators in dc2 were not checked" in text
    assert 'unexpected argument "dc1"' in accept(first, "dc1", code=1)


@pytest.mark.parametrize("data", ["tokens", "intentions", "keys"])
def test_a_restore_that_may_undo_revocations_is_listed_until_it_is_accepted(agents, data):
    server = agents(config=DENY if data == "tokens" else {})
    wait_for(lambda: ask(server, "PUT", "/v1/kv/a", ROOT).status == 200, what="a write")
    if data == "intentions":
        assert server.put("/v1/connect/intentions/exact?source=api&destination=web", {"Action": "allow"}).status == 200
    assert ask(server, "PUT", "/v1/snapshot", ROOT, ask(server, "GET", "/v1/snapshot", ROOT).body).status == 200
    server.stop()
    server.start()  # it reads its state before it serves the list
    if data != "keys":
        assert (
            "`troupe operator cluster accept` in dc1" in problem(server, "rollback", ID="rollback//restore", Severity="warning")["NextStep"]
        )
        accept(server)
    all_clear(server)


def test_a_start_from_a_consul_snapshot_is_no_rollback(agents):
    server = agents(f"-bootstrap-snapshot={SAMPLE}", config=DENY)
    server.stop()
    server.start()
    found = list_when(server, lambda found: all(each["Kind"] != "unchecked" for each in found["Problems"]), token=MANAGEMENT)
    assert "rollback" not in str(found)


@pytest.mark.long
def test_the_last_voter_of_several_is_listed_until_servers_are_added(agents, tmp_path):
    dc1 = site(agents, "dc1")
    survivor, lost = dc1.server(), dc1.server(expect=0)
    wait_until_healthy(survivor, 2)
    written = write_keys(survivor, ["a"])
    for server in (lost, survivor):
        server.kill()
    recover(survivor)
    for _ in range(2):
        survivor.start()
        found = problem(survivor, "redundancy", Title="Only one server votes since the quorum recovery", Severity="warning")
        survivor.stop()
    marker = survivor.data_dir / "lost-voters"
    shutil.copy(marker, tmp_path / "marker")
    survivor.start()
    assert run_offline(*re.search("`troupe (.*) DIR`", found["NextStep"])[1].split(), str(survivor.data_dir)).returncode == 0
    assert survivor.put("/v1/catalog/deregister", {"Node": "dc1-s2"}).status == 200
    all_clear(survivor)

    shutil.move(tmp_path / "marker", marker)
    exactly(survivor, "redundancy")
    for _ in range(2):
        dc1.server(expect=0)
    all_clear(survivor)
    wait_for(lambda: not marker.exists(), 30, what="the end of the marker")
    assert read_keys(survivor) == written


def test_a_cluster_that_always_had_one_server_stays_ok(agents):
    server = agents()
    server.stop()
    recover(server)
    server.start()
    all_clear(server)
    server.stop()
    server.command += ["-bind=127.0.0.2"]
    server.start()
    all_clear(server)

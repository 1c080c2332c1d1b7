"""A second cluster beside a live one: both keep their data, servers and agents until the operator chooses."""

import json
import re
import shutil
import signal
import subprocess
import uuid

import pytest

from process.cluster.test_quorum_loss import follow, node_id
from support.access import DENY, ROOT, ask, made, run, token_for
from support.agent import BINARY, wait_for
from support.datacenter import FAST_GOSSIP, peers
from support.ports import free_port
from support.problems import all_clear, list_when, problem
from support.recovery import cluster_id, read_keys, three_servers, wait_for_keys, wait_for_seen, wait_until_healthy, write_keys

pytestmark = [pytest.mark.safety, pytest.mark.long]

SHORT_HOLD = {"rpc_hold_timeout": "1s"}


def wait_for_rejection(agent, count=1):
    wait_for_seen(agent, f"rejected {count} ")
    assert not (agent.data_dir / "damaged").exists()


def stop_and_copy(server, tmp_path):
    wait_for(lambda: (server.data_dir / "serf/local.snapshot").read_text().count("alive: s") >= 3, what="the stored members")
    server.stop()
    return shutil.copytree(server.data_dir, tmp_path / "copy")


def recover_copy(agents, three, data, name="copy", keeps_id=False):
    identity, port = (data / "node-id").read_text() if keeps_id else str(uuid.uuid4()), free_port()
    (data / "node-id").write_text(identity)
    (data / "raft/peers.json").write_text(json.dumps([{"id": identity, "address": f"127.0.0.9:{three.ports['server']}"}]))
    config = {"ports": three.ports | {"http": port}, "autopilot": three.autopilot, "gossip_lan": FAST_GOSSIP}
    return agents(f"-node={name}", "-bind=127.0.0.9", "-server", config=config, port=port, data_dir=data, server=False)


def discard_other(server):
    """With the command that the status names, unless the other is a later recovery."""
    found = problem(server, "cluster_conflict")
    if "The other is newer" in found["Title"]:
        done = run(server, "operator cluster discard", "-force", found["Subject"])
    else:
        done = run(server, found["NextStep"].split("`")[1].removeprefix("troupe "), "-force")
    assert done.returncode == 0, done.stderr


def join(agent, other, token=None):
    assert ask(agent, "PUT", f"/v1/agent/join/127.0.0.1:{other.ports['serf_lan']}", token).status == 200


def test_a_recovered_copy_takes_nothing_even_in_a_later_outage(agents, tmp_path):
    three = three_servers(agents)
    servers, source = three.servers.values(), three.servers[three.follower()]
    data = stop_and_copy(source, tmp_path)
    source.start()
    keys = write_keys(three.client, range(100))

    copy = recover_copy(agents, three, data)
    for agent in (*servers, three.client):
        wait_for_rejection(agent)
        assert read_keys(agent) == keys
    assert problem(source, "cluster_conflict")["Severity"] == problem(copy, "cluster_conflict")["Severity"] == "critical"
    assert peers(source).keys() == three.servers.keys() and len(peers(copy)) == 1
    wait_for(lambda: len(source.get("/v1/catalog/service/consul").json()) == 3, what="only the own servers in discovery")

    survivor, *others = servers
    for agent in (*servers, three.client):
        agent.kill()
    survivor.start(wait=False)
    three.client.start(wait=False)
    problem(three.client, "cluster_refused")
    assert survivor.put("/v1/kv/data/relayed", "x").status == 500 and read_keys(copy) == {}
    assert read_keys(three.client, "stale") == keys
    for server in others:
        server.start(wait=False)
    copy.kill()
    keys |= write_keys(three.client, ["after"])
    for server in servers:
        wait_for_keys(server, keys)
    list_when(source, lambda found: "cluster_conflict" not in [each["Kind"] for each in found["Problems"]])

    # A real recovery still takes the others along.
    for server in servers:
        server.kill()
    follow("reference/recovery.md", "Recover without confirmation", source, tmp_path)
    source.start()
    returning = next(server for server in servers if server is not source)
    returning.start(wait=False)
    wait_for_keys(returning, keys)
    assert read_keys(three.client) == keys


@pytest.mark.parametrize("name", ["s1", "copy"])
def test_a_recovered_copy_with_the_id_of_a_voter_does_not_displace_it(agents, tmp_path, name):
    # With fast gossip, a short stall would free the name. faults/test_copies.py has that case.
    three = three_servers(agents, gossip_lan={} if name == "s1" else FAST_GOSSIP)
    source = three.servers["s1"]
    data = stop_and_copy(source, tmp_path)
    source.start()
    wait_until_healthy(source)
    keys = write_keys(three.client, ["before"])
    (data / "serf").rename(tmp_path / "serf")
    copy = recover_copy(agents, three, data, name, keeps_id=True)
    assert read_keys(copy) == {}
    copy.stop()
    shutil.copytree(tmp_path / "serf", data / "serf", dirs_exist_ok=True)
    (data / "copy-check").unlink()  # or it would stop itself
    copy.start()
    assert "127.0.0.9" in problem(copy, "node_conflict")["Title"] and "127.0.0.9" in problem(source, "node_conflict")["Title"]
    three.servers["s2"].kill()
    keys |= write_keys(three.client, ["after"])
    wait_for_keys(source, keys)
    assert peers(source)["s1"]["Address"].startswith("127.0.0.1:") and read_keys(copy) == {}


def test_a_copy_from_before_a_real_recovery_takes_no_data(agents, tmp_path):
    three = three_servers(agents)
    survivor, *lost = servers = three.servers.values()
    data = stop_and_copy(survivor, tmp_path)
    for server in lost:
        server.stop()
    for server in lost:
        subprocess.run("mkdir discarded && mv cluster-id log snapshots state* discarded/", shell=True, cwd=server.data_dir, check=True)
        started = server.log_text().count("agent running!")
        server.start(wait=False)
        wait_for(lambda server=server, started=started: server.log_text().count("agent running!") > started, what="the start")
    # Servers that run without data are no quorum.
    subprocess.run([BINARY, "data-dir", "recover", survivor.data_dir], check=True)
    survivor.start()
    wait_until_healthy(survivor)
    keys = write_keys(survivor, range(20))

    copy = recover_copy(agents, three, data)
    copy.kill()
    copy.start()  # in a higher term
    problem(survivor, "cluster_conflict")
    keys |= write_keys(survivor, ["after"])
    for server in servers:
        wait_for_keys(server, keys)
        wait_for_rejection(server)


def recover_survivor(agents, tmp_path):
    """The majority has a write that the survivor lacks. Returns the servers, and the keys after the recovery."""
    three = three_servers(agents)
    survivor, *majority = three.servers.values()
    keys = write_keys(three.client, ["common"])
    wait_for_keys(survivor, keys)
    survivor.kill()
    write_keys(three.client, ["majority"])
    for server in majority:
        server.kill()
    follow("recovery.md", "Recover one server", survivor, tmp_path)
    survivor.start()
    return three, survivor, majority, keys | write_keys(three.client, ["recovered"])


def test_a_returning_majority_yields_to_the_recovery(agents, tmp_path):
    three, survivor, majority, keys = recover_survivor(agents, tmp_path)
    for server in majority:
        server.start(wait=False)
    for server in majority:
        wait_for(
            lambda server=server: server.get("/v1/kv/data/recovered").status == 200 and (server.data_dir / "damaged").exists(),
            60,
            what="its data to be set aside",
        )
    assert all(
        re.search(r"has about [1-9]\d? log entries that", (server.data_dir / "damaged/1/reason.txt").read_text()) for server in majority
    )
    wait_until_healthy(survivor)
    for server in majority:
        wait_for_keys(server, keys)
    assert read_keys(three.client) == keys


def test_a_returning_majority_waits_for_a_recovered_cluster_that_has_no_leader(agents, tmp_path):
    three, survivor, majority, keys = recover_survivor(agents, tmp_path)
    added = three.add(5, "s4", "-server")
    wait_until_healthy(survivor, 2)
    added.kill()
    for server in majority:
        server.start(wait=False)
    assert "no leader" in problem(majority[0], "superseded")["Detail"]
    assert not any(server.get("/v1/status/leader").json() or (server.data_dir / "damaged").exists() for server in majority)
    added.start(wait=False)
    for server in majority:
        wait_for_keys(server, keys)


def test_a_client_of_a_recovered_cluster_that_is_down_is_not_sent_to_the_abandoned_one(agents, tmp_path):
    three, survivor, majority, keys = recover_survivor(agents, tmp_path)
    survivor.kill()
    for server in majority:
        server.start(wait=False)
    found = problem(three.client, "cluster_refused")
    assert "newer" in found["Detail"] and "accept" not in found["NextStep"]
    assert "accept" not in three.client.get("/v1/kv/data/common").text
    survivor.start()
    wait_for(lambda: read_keys(three.client) == keys, 30, what="its own cluster")


@pytest.mark.parametrize("kept", ["majority", "recovered"])
def test_the_operator_chooses_between_a_recovered_server_and_a_returning_majority(agents, tmp_path, kept):
    three, recovered, majority, recovered_keys = recover_survivor(agents, tmp_path)
    keys = {"recovered": recovered_keys, "majority": {f"data/{name}": f"<value of {name}>" for name in ("common", "majority")}}

    recovered.pause()  # or the majority would yield
    three.client.pause()
    for server in majority:
        server.start(wait=False)
    keys["majority"] |= write_keys(majority[0], ["after-its-return"])
    for agent in (recovered, three.client):
        agent.process.send_signal(signal.SIGCONT)
    for server in three.servers.values():
        wait_for_rejection(server)
        wait_for_keys(server, keys["recovered" if server is recovered else "majority"])
        problem(server, "cluster_conflict", Severity="critical")
    assert read_keys(three.client) == keys["recovered"]

    discard_other(majority[0] if kept == "majority" else recovered)
    for server in three.servers.values():
        wait_for_keys(server, keys[kept])
        assert (server.data_dir / "damaged").exists() == ((server is recovered) == (kept == "majority"))
    wait_until_healthy(recovered)
    wait_for(lambda: read_keys(three.client, "stale") == keys[kept], 30, what="the client to follow")
    problem(three.client, "damaged_data")
    for server in three.servers.values():
        shutil.rmtree(server.data_dir / "damaged", ignore_errors=True)
    all_clear(three.client)


def test_a_peers_json_on_one_follower_is_undone_by_a_discard(agents):
    three = three_servers(agents)
    follower = three.servers[three.follower()]
    follower.stop()
    leader = three.servers[wait_for(three.leader)]
    listed = [{"id": node_id(server), "address": f"127.0.0.{name[1]}:{three.ports['server']}"} for name, server in three.servers.items()]
    (follower.data_dir / "raft/peers.json").write_text(json.dumps(listed))
    follower.start(wait=False)
    discard_other(leader)
    wait_for_keys(follower, write_keys(leader, ["after"]))
    assert "peers.json" not in leader.log_text()


@pytest.mark.parametrize("has_keys", [True, False])
def test_a_wrong_join_never_moves_a_client_to_a_restored_cluster(agents, has_keys):
    production, staging = agents("-node=production"), agents("-node=staging")
    client = agents(
        "-node=client", f"-retry-join=127.0.0.1:{production.ports['serf_lan']}", server=False, config={"performance": SHORT_HOLD}
    )
    keys = write_keys(client, ["production"] if has_keys else [])
    write_keys(staging, ["staging"])
    assert staging.put("/v1/snapshot", staging.get("/v1/snapshot").body).status == 200
    assert client.put("/v1/agent/service/register", {"Name": "web"}).status == 200
    join(client, staging)
    join(production, staging)
    title = problem(production, "cluster_conflict", Severity="critical")["Title"]
    assert cluster_id(production) in title and cluster_id(staging) in title
    wait_for_rejection(client)
    assert read_keys(client) == keys and len(peers(production)) == len(peers(staging)) == 1

    production.kill()
    client.kill()
    client.start(wait=False)
    problem(client, "cluster_refused")
    assert "operator cluster accept" in client.get("/v1/kv/data/staging?stale").text
    assert staging.get("/v1/catalog/service/web").json() == []
    production.start()
    wait_for(lambda: read_keys(client) == keys, 30, what="its own cluster")


def test_a_client_returns_to_a_replaced_cluster_only_after_a_new_adoption(agents, tmp_path):
    old = agents("-node=old")
    client = agents("-node=client", f"-retry-join=127.0.0.1:{old.ports['serf_lan']}", server=False, config={"performance": SHORT_HOLD})
    old_keys = write_keys(client, ["old"])
    (tmp_path / "saved").write_bytes(old.get("/v1/snapshot").body)
    assert client.put("/v1/snapshot", (tmp_path / "saved").read_bytes()).status == 200
    old.kill()
    new = agents("-node=new", f"-bootstrap-snapshot={tmp_path / 'saved'}")
    join(new, client)
    write_keys(client, ["new"])
    new.kill()
    old.start()
    join(old, client)
    problem(client, "cluster_refused")
    assert read_keys(client, "stale") is None
    assert run(old, "operator cluster adopt").returncode == 0
    wait_for(lambda: read_keys(client) == old_keys, 30, what="the adopted cluster")


def test_discarding_needs_operator_write_in_both_clusters(agents):
    kept, other = servers = [agents(f"-node={name}", config=DENY) for name in ("kept", "other")]
    for server in servers:
        wait_for(lambda server=server: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, what="ACLs")
    join(kept, other, ROOT)
    cluster, own = (problem(server, "cluster_conflict")["Subject"] for server in servers)
    operator = token_for(kept, 'operator = "write"')["SecretID"]
    made(other, "token", SecretID=operator)
    for target, token, text in [
        (cluster, token_for(kept, 'operator = "read"')["SecretID"], "403"),
        (cluster, operator, "nothing was discarded: server other: Permission denied"),
        (own, ROOT, "own cluster"),
        ("abc", ROOT, "no server of cluster"),
    ]:
        refused = run(kept, "operator cluster discard", target, token=token)
        assert refused.returncode == 1 and text in refused.stderr
    assert not (other.data_dir / "damaged").exists()
    discard_other(kept)
    wait_for(lambda: len(kept.get("/v1/status/peers").json()) == 2, 40, what="one cluster")


def test_secure_join_refuses_a_server_that_has_run_alone(agents, tmp_path):
    def secure(*words):
        return subprocess.run([BINARY, "secure", *words], capture_output=True, text=True, check=False)

    alone = agents()
    write_keys(alone, ["a"])
    token = secure(f"-config-dir={tmp_path / 'first'}", "-bind=127.0.0.1").stdout.split()[-1]
    words = "join", "-server", f"-config-dir={tmp_path / 'second'}", "-bind=127.0.0.1"
    assert "single-server cluster" in secure(*words, f"-data-dir={alone.data_dir}", token).stderr
    assert secure(*words, f"-data-dir={tmp_path / 'empty'}", token).returncode == 0


@pytest.mark.parametrize("survivors", [2, 1])
def test_a_disk_from_when_a_server_was_alone_takes_no_agent_and_no_data(agents, tmp_path, survivors):
    # With slow elections the others still take it for their leader when it returns.
    config = {"autopilot": {"cleanup_dead_servers": False, "server_stabilization_time": "100ms"}, "performance": {"raft_multiplier": 10}}
    first = agents("-node=first", config=config)
    keys, joining = write_keys(first, ["alone"]), f"-retry-join=127.0.0.1:{first.ports['serf_lan']}"
    first.stop()
    old_disk = shutil.copytree(first.data_dir, tmp_path / "old")
    first.start()
    others = [agents(f"-node=s{number}", "-server", joining, server=False, config=config) for number in (2, 3)]
    client = agents("-node=client", joining, server=False)
    wait_until_healthy(first)
    keys |= write_keys(client, range(100))
    for server in others:
        wait_for_keys(server, keys)
    for server in (*others[survivors:], first):
        server.kill()
    shutil.rmtree(first.data_dir)
    shutil.copytree(old_disk, first.data_dir)
    for _ in range(4):  # to a higher term than the others
        first.kill()
        first.start()
    join(first, client)
    problem(first, "diverged_servers")
    for server in others[survivors:]:
        server.start(wait=False)
    problem(others[0], "diverged_servers")
    term = others[0].get("/v1/agent/self").json()["Stats"]["raft"]["term"]
    for number in range(5):  # each start picks a server at random
        client.stop()
        client.start()
        keys |= write_keys(client, [f"after-{number}"])
        assert read_keys(client) == keys
    for server in others:
        wait_for_keys(server, keys)
        assert server.get("/v1/agent/self").json()["Stats"]["raft"]["term"] == term and not (server.data_dir / "damaged").exists()
    assert read_keys(first).keys() == {"data/alone"} and len(peers(first)) == 1

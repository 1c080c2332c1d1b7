"""A rolling upgrade from each supported release to this build, and the way back to the last one."""

import contextlib
import pathlib
import signal
import subprocess
import time

import pytest

from support.access import DENY, ROOT, ask
from support.agent import BINARY, TIMEOUT_FACTOR, wait_for
from support.datacenter import voters
from support.mesh_traffic import wait_for_ca
from support.peering import generate_token, own_ports
from support.problems import all_clear, problem
from support.sites import site
from support.upgrades import (
    FINALIZE,
    HISTORY_TABLES,
    QUOTA,
    STATUS,
    check_kv_apply_at_level_9,
    check_level_8_is_refused,
    check_level_8_works,
    check_level_9_is_refused,
    check_level_9_works,
    check_level_10_is_refused,
    check_level_10_works,
    current_version,
    level_8_snapshot,
    level_9_snapshot,
    level_10_snapshot,
    level_and_rollback,
    refusal,
    tables_of,
)
from upgrade.cluster import SECONDS, Cluster, eventually, read, write
from upgrade.load import Load
from upgrade.old_release import BEFORE_LEVEL_8, RELEASES, old_agent

pytestmark = pytest.mark.safety

STATE = [
    "kv/?recurse&",
    "catalog/nodes?",
    "catalog/service/web?",
    "catalog/service/api?",
    "health/state/any?",
    "config/service-resolver?",
    "session/list?",
    "acl/tokens?",
    "acl/policies?",
]
MESH = {"Kind": "mesh"}
CA = "/v1/connect/ca/configuration"
FREQUENT_SNAPSHOTS = {"raft_snapshot_threshold": 100, "raft_snapshot_interval": "1s", "raft_trailing_logs": 10}


def upgrade_order(cluster, leader):
    """Leader first, every step may cause an election; leader last, an old server leads new ones."""
    name = wait_for(cluster.leader, SECONDS)
    followers = sorted(set(cluster.servers) - {name})
    return [name, *followers] if leader == "first" else [*followers, name]


def check_servers_agree(cluster):
    for path in STATE:
        first, *others = (read(node, f"/v1/{path}stale") for node in cluster.servers.values())
        assert all(other == first for other in others), f"the servers differ in {path}"


def check_state_hashes(cluster):
    compared, began = cluster.state_checks("compared"), time.monotonic()

    def is_compared():
        return cluster.state_checks("compared") >= compared + 2

    def is_overdue():
        # The leader pauses for 100 times the slowest hash, which is long on a busy host.
        return time.monotonic() - began > SECONDS * TIMEOUT_FACTOR + 100 * cluster.state_checks("hash_sum") / 1000

    wait_for(lambda: is_compared() or is_overdue(), 10 * SECONDS, every=0.2)
    assert is_compared(), "the state hashes were not compared twice"
    # A server that differs or finds damage repairs itself, which would hide that from any later comparison.
    assert cluster.state_checks("diverged") == 0
    assert [name for name, node in cluster.servers.items() if "diverged" in node.log_text() or (node.data_dir / "damaged").exists()] == []


def check_cluster(cluster, load):
    print(f"successful requests: {load.successes}")
    assert not load.errors, load.errors[:10]
    for name, node in cluster.nodes.items():
        eventually(lambda node=node: load.check_nothing_is_lost(node), f"every acknowledged write at {name}")
        assert ask(node, "GET", "/v1/kv/lock").status == 403
    eventually(lambda: check_servers_agree(cluster), "the same state on all servers")


@contextlib.contextmanager
def under_load(cluster):
    load = Load(cluster)
    try:
        load.wait_for_progress()
        yield load
        load.wait_for_progress()
        check_state_hashes(cluster)
    finally:
        load.stop()
    check_cluster(cluster, load)


@pytest.mark.parametrize("leader", ["first", "last"])
@pytest.mark.parametrize("release", RELEASES)
def test_nothing_is_lost_under_load(cluster, leader):
    with under_load(cluster) as load:
        for name in [*upgrade_order(cluster, leader), "c1"]:
            cluster.upgrade(name)
            load.wait_for_progress()
        write(cluster.client, FINALIZE)
        check_level_8_works(cluster.client)
        check_level_9_works(cluster.client)
        check_level_10_works(cluster.client)


@pytest.mark.parametrize("leader", ["first", "last"])
@pytest.mark.parametrize("release", ["0.13.0"])
def test_kv_apply_gives_one_state_on_servers_of_both_versions(cluster, leader):
    *early, last = upgrade_order(cluster, leader)
    for name in early:
        cluster.upgrade(name)
    write(cluster.client, "/v1/kv-history/tracked?prefix=troupe/")
    write(cluster.client, "/v1/kv/troupe/sync/n/.lock", "1")
    check_kv_apply_at_level_9(cluster.client)
    cluster.upgrade("c1")
    check_kv_apply_at_level_9(cluster.client)
    eventually(lambda: check_servers_agree(cluster), "the same state on all servers")
    cluster.upgrade(last)
    check_state_hashes(cluster)


@pytest.mark.parametrize("release", ["0.13.0"])
def test_level_10_is_refused_by_old_servers_to_a_new_client(agents, cluster):
    cluster.upgrade("c1")
    write(cluster.client, "/v1/kv/a", "1")
    check_level_10_is_refused(cluster.client, level_10_snapshot(agents))


@pytest.mark.parametrize("release", ["0.13.0"])
def test_level_10_is_refused_under_an_old_leader_and_the_rollback_stays_possible(agents, cluster):
    snapshot = level_10_snapshot(agents)
    *early, last = upgrade_order(cluster, "last")
    for name in [*early, "c1"]:
        cluster.upgrade(name)
    assert cluster.leader() == last
    write(cluster.client, "/v1/kv/a", "1")
    for agent in (cluster.client, cluster.servers[early[0]]):
        check_level_10_is_refused(agent, snapshot)
    for name in early:
        cluster.roll_back(name)
    eventually(lambda: check_servers_agree(cluster), "the same state on all servers")


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGKILL], ids=["stopped", "killed"])
@pytest.mark.parametrize("release", list(RELEASES)[1:])
def test_nothing_is_lost_forward_back_and_forward_again(agents, release, how):
    cluster = Cluster(agents, str(old_agent(release)), **FREQUENT_SNAPSHOTS)
    with under_load(cluster) as load:
        for step, leader in ((cluster.upgrade, "first"), (cluster.roll_back, "last"), (cluster.upgrade, "last")):
            for name in [*upgrade_order(cluster, leader), "c1"]:
                step(name, how)
                load.wait_for_progress()
            check_state_hashes(cluster)
            assert all(any(node.data_dir.glob("snapshots/*.snapshot")) for node in cluster.servers.values())
        assert level_and_rollback(cluster.client) == ({"0.11.0": 7, "0.12.0": 8, "0.13.0": 9}[release], "possible")
        write(cluster.client, FINALIZE)
        assert level_and_rollback(cluster.client) == (10, "impossible")


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGKILL], ids=["stopped", "killed"])
@pytest.mark.parametrize("release", ["0.11.0"])
def test_a_sole_server_rolls_back_with_the_values_that_only_the_new_version_accepts(agents, release, how):
    """It has no peer to repair it from."""
    old = str(old_agent(release))
    server = agents(binary=old, config=DENY)

    def switch_to(binary):
        server.stop(how)
        server.command[0] = binary
        server.start()

    def check_values():
        assert read(server, "/v1/config/service-resolver/web")["RequestTimeout"] == "-1s"
        assert ask(server, "GET", "/v1/acl/token/self", token).status == 200
        assert read(server, "/v1/agent/service/web")["Ports"][0]["Port"] == 80

    eventually(lambda: read(server, CA), "the management token")
    switch_to(BINARY)
    write(server, CA, {"Provider": "consul", "Config": {"LeafCertTTL": "90m"}})
    write(server, "/v1/config", {"Kind": "service-resolver", "Name": "web", "RequestTimeout": "-1s"})
    write(server, "/v1/agent/service/register", {"Name": "web", "Ports": [{"Name": "http", "Port": 80, "Default": True}]})
    token = write(server, "/v1/acl/token", {"ExpirationTTL": "100h"})["SecretID"]
    snapshot = ask(server, "GET", "/v1/snapshot", ROOT).body
    switch_to(old)
    check_values()
    assert ask(server, "PUT", "/v1/snapshot", ROOT, snapshot).status == 200
    write(server, CA, {"Provider": "consul", "Config": {"LeafCertTTL": "5h"}})
    switch_to(BINARY)
    check_values()
    assert read(server, CA)["Config"]["LeafCertTTL"].startswith("5h")
    assert not (server.data_dir / "damaged").exists()

    write(server, FINALIZE)
    server.stop(how)
    server.command[0] = old
    server.start(wait=False)
    check_needs_a_newer_version(server)
    switch_to(BINARY)
    check_values()
    restored = agents(binary=old)
    assert restored.put("/v1/snapshot", ask(server, "GET", "/v1/snapshot", ROOT).body).status == 200


def check_needs_a_newer_version(server):
    assert server.process.wait(SECONDS) != 0
    assert "a newer version" in server.log_text()


@pytest.mark.parametrize("source", ["log", "snapshot"])
@pytest.mark.parametrize("release", RELEASES)
def test_an_old_server_that_joins_a_finalized_cluster_stops_without_a_vote(agents, release, source):
    dc = site(agents, "dc1")
    server = dc.server(config=FREQUENT_SNAPSHOTS)
    if source == "snapshot":
        wait_for(lambda: server.put("/v1/kv/a") and any(server.data_dir.glob("snapshots/*.snapshot")), SECONDS, every=0.001)
    old = dc.server(expect=0, wait=False, binary=str(old_agent(release)))
    check_needs_a_newer_version(old)
    assert voters(server) == ["dc1-s1"]
    check_level_8_works(server)
    check_level_9_works(server)
    old.command[0] = BINARY
    old.start()
    wait_for(lambda: len(voters(server)) == 2, SECONDS, what="the upgraded server's vote")


@pytest.mark.parametrize("old_id", "0f")
@pytest.mark.parametrize("release", RELEASES)
def test_a_cluster_that_bootstraps_with_an_old_server_is_not_finalized(agents, release, old_id):
    """The server with the lower ID bootstraps."""
    dc = site(agents, "dc1")
    server = dc.server(f"-node-id=8{ROOT[1:]}", expect=2, wait=False)
    old = dc.server(f"-node-id={old_id}{ROOT[1:]}", expect=2, binary=str(old_agent(release)))
    assert write(old, "/v1/kv/a", "1") is True
    assert f"dc1-s2 runs {release}" in refusal(server, FINALIZE, "servers_not_upgraded")
    if release in BEFORE_LEVEL_8:
        refusal(server, "/v1/operator/cluster/adopt", "upgrade_not_finalized")
    if release != "0.13.0":
        refusal(server, "/v1/kv-history/tracked?prefix=app/", "upgrade_not_finalized")
    refusal(server, QUOTA, "upgrade_not_finalized")


@pytest.mark.parametrize("old_id", "0f")
@pytest.mark.parametrize("release", ["0.13.0"])
def test_an_old_server_bootstraps_and_joins_with_the_features_of_its_level(agents, release, old_id):
    dc, binary = site(agents, "dc1"), str(old_agent(release))
    server = dc.server(f"-node-id=8{ROOT[1:]}", expect=2, wait=False)
    dc.server(f"-node-id={old_id}{ROOT[1:]}", expect=2, binary=binary)
    eventually(lambda: check_level_9_works(server), "the features of its level")
    late = dc.server(expect=0, binary=binary)
    wait_for(lambda: len(voters(server)) == 3, SECONDS, what="the old server's vote")
    assert read(late, "/v1/kv/level9/a?stale") == read(server, "/v1/kv/level9/a")


@pytest.mark.parametrize("release", ["0.13.0"])
def test_the_gateways_of_an_earlier_import_are_found_without_a_change_of_state(cluster):
    write(cluster.client, "/v1/snapshot", (pathlib.Path(__file__).parents[1] / "data/consul/consul-1.14.11.snap").read_bytes())
    gateway = {"Node": "far", "Address": "192.0.2.9", "Service": {"Service": "edge", "Kind": "ingress-gateway"}}
    eventually(lambda: write(cluster.client, "/v1/catalog/register", gateway), "the management token")
    for name in upgrade_order(cluster, "last"):
        cluster.wait_until_healthy()
        assert read(cluster.servers[name], "/v1/health/ingress/web?stale") == []
        cluster.upgrade(name)
        assert len(read(cluster.servers[name], "/v1/health/ingress/web?stale")) == 1
        write(cluster.client, "/v1/catalog/register", gateway | {"NodeMeta": {"after": name}})
    check_state_hashes(cluster)


def check_mesh_is_refused(cluster):
    for name, node in cluster.nodes.items():
        response = ask(node, "PUT", "/v1/config", ROOT, MESH)
        assert response.status >= 400, f"{name} accepted it: {response.text}"
    # Neither did it end a server, nor does the cluster stop at it.
    assert write(cluster.client, "/v1/kv/after", "1") is True
    cluster.wait_until_healthy()


def has_new_leader(cluster, old):
    """Restarts the one old server if it leads."""
    if cluster.leader() == old:
        cluster.servers[old].stop(seconds=SECONDS)
        cluster.servers[old].start(wait=False)
        cluster.wait_until_healthy()
    return cluster.leader() not in (old, None)


@pytest.mark.parametrize("release", ["0.10.0"])
def test_a_new_config_entry_kind_waits_for_the_last_server(cluster):
    *early, last = upgrade_order(cluster, "first")
    check_mesh_is_refused(cluster)
    for name in ["c1", *early]:
        cluster.upgrade(name)
        check_mesh_is_refused(cluster)

    # An old leader cannot know the kind; a new one has to hold it back.
    wait_for(lambda: has_new_leader(cluster, last), SECONDS, what="an upgraded leader")
    check_mesh_is_refused(cluster)
    cluster.upgrade(last)
    eventually(lambda: write(cluster.client, "/v1/config", MESH), "the acceptance of the mesh entry")
    for node in cluster.servers.values():
        eventually(lambda node=node: read(node, "/v1/config/mesh/mesh?stale"), "the mesh entry on every server")


@pytest.mark.parametrize("release", ["0.11.0"])
def test_new_features_wait_for_finalizing_and_that_for_the_last_server(agents, cluster):
    snapshot = level_8_snapshot(agents)
    *early, last = upgrade_order(cluster, "last")
    cluster.upgrade(early[0])
    versions = {agent["Node"]: agent["Version"] for agent in read(cluster.nodes[early[0]], STATUS)["Agents"]}
    assert versions == {early[0]: current_version(), early[1]: "0.11.0", last: "0.11.0", "c1": None}
    for name in ["c1", early[1]]:
        cluster.upgrade(name)
        check_level_8_is_refused(cluster.client, snapshot)
        assert f"{last} runs 0.11.0" in refusal(cluster.client, FINALIZE, "servers_not_upgraded")
    cluster.upgrade(last)
    check_level_8_is_refused(cluster.client, snapshot)
    write(cluster.client, CA, {"Provider": "consul", "Config": {"LeafCertTTL": "90m"}})

    cluster.roll_back(last)
    wait_for(lambda: has_new_leader(cluster, last), SECONDS, what="an upgraded leader")
    check_level_8_is_refused(cluster.client, snapshot)
    assert f"{last} runs 0.11.0" in refusal(cluster.client, FINALIZE, "servers_not_upgraded")
    # The old server stores the written configuration as an unknown field.
    write(cluster.client, CA, {"Provider": "consul", "Config": {"LeafCertTTL": "100m"}})
    cluster.upgrade(last)
    check_state_hashes(cluster)

    write(cluster.client, FINALIZE)
    check_level_8_works(cluster.client)
    assert write(cluster.client, "/v1/session/create", {"Node": "ext", "Name": "x", "NodeChecks": ["alive"]})
    for node in cluster.servers.values():
        wait_for(lambda node=node: "passing" in ask(node, "GET", "/v1/health/node/ext?stale", ROOT).text, SECONDS)

    node = cluster.servers[last]
    node.stop(seconds=SECONDS)
    node.command[0] = cluster.old_binary
    node.start(wait=False)
    check_needs_a_newer_version(node)


@pytest.mark.parametrize("release", ["0.12.0"])
def test_kv_history_waits_for_finalizing_and_that_for_the_last_server(agents, cluster):
    snapshot = level_9_snapshot(agents)
    *early, last = upgrade_order(cluster, "last")
    for name in [*early, "c1", last]:
        cluster.upgrade(name)
    check_level_9_is_refused(cluster.client, snapshot)
    assert level_and_rollback(cluster.client) == (8, "possible")

    cluster.roll_back(last)
    wait_for(lambda: has_new_leader(cluster, last), SECONDS, what="an upgraded leader")
    check_level_9_is_refused(cluster.client, snapshot)
    assert f"{last} runs 0.12.0" in refusal(cluster.client, FINALIZE, "servers_not_upgraded")
    # At level 9 the leader would add the author to this entry.
    assert write(cluster.client, "/v1/kv/level9/mixed", "1") is True
    cluster.wait_until_healthy()
    eventually(lambda: check_servers_agree(cluster), "the same state in both versions")
    # Only servers of one version compare their hashes. This covers what the old one has applied.
    cluster.upgrade(last)
    check_state_hashes(cluster)

    write(cluster.client, FINALIZE)
    check_level_9_works(cluster.client)
    check_state_hashes(cluster)
    node = cluster.servers[last]
    node.stop(seconds=SECONDS)
    node.command[0] = cluster.old_binary
    node.start(wait=False)
    check_needs_a_newer_version(node)


@pytest.mark.parametrize("release", ["0.12.0"])
def test_kv_history_is_refused_under_an_old_leader_and_the_rollback_stays_possible(agents, cluster):
    snapshot = level_9_snapshot(agents)
    *early, last = upgrade_order(cluster, "last")
    for name in [*early, "c1"]:
        cluster.upgrade(name)
    assert cluster.leader() == last
    write(cluster.client, "/v1/kv/a", "1")
    check_level_9_is_refused(cluster.client, snapshot)
    for name in early:
        cluster.roll_back(name)
    eventually(lambda: check_servers_agree(cluster), "the same state on all servers")


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGKILL], ids=["stopped", "killed"])
@pytest.mark.parametrize("release", ["0.12.0"])
def test_0_12_0_opens_the_data_until_finalizing_and_the_snapshots_without_history(agents, release, how):
    """A sole server has no peer to repair it from."""
    old = str(old_agent(release))
    server = agents(binary=old, config=DENY)

    def switch_to(binary, wait=True):
        server.stop(how)
        server.command[0] = binary
        server.start(wait)

    def saved():
        return ask(server, "GET", "/v1/snapshot", ROOT).body

    def check_old_restores(snapshot):
        assert HISTORY_TABLES.isdisjoint(tables_of(snapshot))
        restored = agents(binary=old)
        assert restored.put("/v1/snapshot", snapshot).status == 200
        assert restored.get("/v1/kv/by?raw").text == "new"

    eventually(lambda: read(server, CA), "the management token")
    switch_to(BINARY)
    write(server, "/v1/kv/by", "new")
    check_level_9_is_refused(server, level_9_snapshot(agents))
    check_old_restores(saved())
    switch_to(old)
    assert read(server, "/v1/kv/?keys") == ["by"]
    switch_to(BINARY)
    assert level_and_rollback(server) == (8, "possible")
    assert not (server.data_dir / "damaged").exists()

    write(server, FINALIZE)
    check_old_restores(saved())
    switch_to(old, wait=False)
    check_needs_a_newer_version(server)
    switch_to(BINARY)
    check_level_9_works(server)
    assert read(server, "/v1/kv/?keys") == ["by", "level9/a"]
    # 0.12.0 sets a newer state aside. After a crash the state is rebuilt unread.
    reasons = [each.read_text() for each in server.data_dir.glob("damaged/*/reason.txt")]
    assert ["written by a newer version" in each for each in reasons] == ([True] if how == signal.SIGTERM else [])
    other = agents(binary=old)
    assert other.put("/v1/snapshot", saved()).status >= 400
    assert other.get("/v1/kv/by").status == 404


@pytest.mark.parametrize("release", ["0.11.0"])
def test_the_new_cli_deletes_no_other_key_through_an_old_agent(cluster):
    write(cluster.client, "/v1/txn", [{"KV": {"Verb": "set", "Key": key}} for key in ("a//b", "a/b", "c")])
    for words, status in ((["a//b"], 1), (["-recurse", "a//"], 1), (["/c"], 0)):
        command = [BINARY, "kv", "delete", f"-http-addr=127.0.0.1:{cluster.client.port}", f"-token={ROOT}", *words]
        assert subprocess.run(command, check=False).returncode == status
    assert read(cluster.client, "/v1/kv/?keys") == ["a//b", "a/b"]


def redirect(name, to):
    return {"Kind": "service-resolver", "Name": name, "Redirect": {"Service": to}}


@pytest.mark.parametrize("release", ["0.10.0"])
def test_chains_are_checked_once_no_old_server_is_left(cluster):
    *early, last = upgrade_order(cluster, "first")
    assert write(cluster.client, "/v1/config", redirect("a", "b")) and write(cluster.client, "/v1/config", redirect("b", "a"))
    for name in ["c1", *early]:
        cluster.upgrade(name)
    wait_for(lambda: has_new_leader(cluster, last), SECONDS, what="an upgraded leader")
    # The old server would store this loop, so the others must too.
    assert write(cluster.client, "/v1/config", redirect("c", "d")) and write(cluster.client, "/v1/config", redirect("d", "c"))
    cluster.upgrade(last)

    def new_loop_is_refused():
        ask(cluster.client, "DELETE", "/v1/config/service-resolver/e", ROOT)
        assert "circular" in ask(cluster.client, "PUT", "/v1/config", ROOT, redirect("e", "a")).text

    eventually(new_loop_is_refused, "the checks")
    for node in cluster.servers.values():
        eventually(lambda node=node: check_resolvers(node, "abcd"), "the same resolvers on every server")
    assert write(cluster.client, "/v1/config", {"Kind": "proxy-defaults", "Config": {"protocol": "http"}})
    assert write(cluster.client, "/v1/config", redirect("b", "web"))
    assert ask(cluster.client, "DELETE", "/v1/config/service-resolver/d", ROOT).status == 200
    assert [list(read(cluster.client, f"/v1/discovery-chain/{name}")["Chain"]["Targets"]) for name in "ac"] == [
        ["web.default.default.dc1"],
        ["d.default.default.dc1"],
    ]


def check_resolvers(node, names):
    assert [entry["Name"] for entry in read(node, "/v1/config/service-resolver?stale")] == list(names)


@pytest.mark.parametrize("release", RELEASES)
def test_a_secondary_creates_peerings_under_an_older_primary(agents, release):
    primary, ports = agents(binary=str(old_agent(release))), own_ports()
    config = {"primary_datacenter": "dc1", "retry_join_wan": [f"127.0.0.1:{primary.ports['serf_wan']}"], "ports": ports}
    secondary = wait_for_ca(agents("-datacenter=dc2", config=config, port=ports["http"]))
    eventually(lambda: generate_token(secondary, "east"), "a peering token")


@pytest.mark.parametrize("release", RELEASES)
def test_the_problem_list_follows_the_upgrade(cluster, release):
    first, *others = upgrade_order(cluster, "last")
    cluster.upgrade(first)
    problem(cluster.servers[first], "upgrade", Subject="versions")
    for name in others:
        cluster.upgrade(name)
    if release in BEFORE_LEVEL_8:
        problem(cluster.servers[first], "agent_version", Node="c1")
    problem(cluster.servers[first], "upgrade", Title="The upgrade is not finalized")
    cluster.upgrade("c1")
    write(cluster.client, FINALIZE)
    all_clear(cluster.client)

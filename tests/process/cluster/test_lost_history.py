"""Servers that go back in time or lose everything, and which of that their agents accept."""

import shutil
import signal
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import pytest

from process.cluster.test_quorum_loss import follow
from support.access import DENY, ROOT, ask, run, token_for
from support.agent import wait_for
from support.datacenter import datacenter
from support.problems import all_clear, list_when, problem
from support.recovery import KEEP_DATA, cluster_id, read_keys, three_servers, wait_for_keys, wait_for_seen, write_keys
from support.replication import METRICS, gauge, rebuild
from support.sealed import logs
from support.sites import site, wan_address

pytestmark = pytest.mark.safety

SHORT_HOLD = {"performance": {"rpc_hold_timeout": "1s"}}
INTENTION = "/v1/connect/intentions/exact?source=api&destination=web"


def authorized(agent):
    roots = agent.get("/v1/agent/connect/ca/roots")
    if roots.status != 200:
        return None
    caller = f"spiffe://{roots.json()['TrustDomain']}/ns/default/dc/dc1/svc/api"
    response = agent.request("POST", "/v1/agent/connect/authorize", {"Target": "web", "ClientCertURI": caller})
    return response.json()["Authorized"] if response.status == 200 else None


def instances(agent, name):
    response = agent.get(f"/v1/catalog/service/{name}?cached")
    return len(response.json()) if response.status == 200 else None


def joining(agent):
    return f"-retry-join=127.0.0.1:{agent.ports['serf_lan']}"


@pytest.mark.parametrize("case", ["behind", "overtaken", "earlier term"])
def test_a_client_notices_a_rollback(agents, tmp_path, case):
    dc1 = site(agents, "dc1")
    server, client = dc1.server(config=METRICS), dc1.client()
    assert client.put("/v1/kv/a", "kept").status == client.put(INTENTION, {"Action": "deny"}).status == 200
    server.pause()
    shutil.copytree(server.data_dir, tmp_path / "disk")
    server.kill()
    server.start()
    write_keys(server, range(50))
    if case == "earlier term":
        server.kill()
        server.start()
    write_keys(client, ["last"])
    assert client.put("/v1/catalog/register", {"Node": "x", "Address": "10.0.0.1", "Service": {"Service": "lost"}}).status == 200
    assert client.put("/v1/agent/service/register", {"Name": "late"}).status == 200
    assert client.put("/v1/kv/a", "lost").status == client.put(INTENTION, {"Action": "allow"}).status == 200
    wait_for(lambda: instances(client, "lost") == instances(client, "late") == 1 and authorized(client), what="the caches")
    assert "rollback" not in client.log_text()
    index = client.get("/v1/kv/a").headers["x-consul-index"]

    with ThreadPoolExecutor() as pool:
        waiting = gauge(server, "rpc_queries_blocking")
        watch = pool.submit(client.get, f"/v1/kv/a?raw&index={index}&wait=5m", timeout=60)
        wait_for(lambda: gauge(server, "rpc_queries_blocking") > waiting, what="the watch")
        client.pause()
        server.kill()
        shutil.rmtree(server.data_dir)
        shutil.copytree(tmp_path / "disk", server.data_dir)
        server.start()
        write_keys(server, range(100 if case == "overtaken" else 0))
        client.process.send_signal(signal.SIGCONT)
        assert watch.result().text == "kept"
    wait_for(lambda: instances(client, "lost") == 0 and authorized(client) is False, 20, what="refetched caches")
    wait_for(lambda: instances(server, "late") == 1, 20, what="the registration")
    assert server.put(f"/v1/agent/join/127.0.0.1:{client.ports['serf_lan']}").status == 200
    assert "operator cluster accept" in problem(server, "rollback")["NextStep"]
    assert run(client, "operator cluster accept").returncode == 0
    all_clear(client)


def test_an_index_from_a_lost_future_returns_soon_but_paced(agents):
    dc1 = site(agents, "dc1")

    def three_queries(agent, path):
        start = time.monotonic()
        assert all(agent.get(f"/v1/{path}index=999999&wait=5m", timeout=20).status == 200 for _ in range(3))
        return time.monotonic() - start

    both = dc1.server(), dc1.client()
    with ThreadPoolExecutor(4) as pool:
        runs = [pool.submit(three_queries, agent, f"catalog/services?{mode}") for agent in both for mode in ("", "cached&")]
        assert min(each.result() for each in runs) >= 1


def test_a_cached_query_of_another_datacenter_does_not_wait_for_a_lost_index(agents):
    first = agents()
    second = agents("-datacenter=dc2", f"-retry-join-wan=127.0.0.1:{first.ports['serf_wan']}")
    wait_for(lambda: second.get("/v1/catalog/nodes?dc=dc1").status == 200, 30)
    path = "/v1/catalog/service/consul?dc=dc1&cached"
    assert second.get(f"{path}&index=999999&wait=5m", timeout=20).status == 200
    index, start = second.get(path).headers["x-consul-index"], time.monotonic()
    assert second.get(f"{path}&index={index}&wait=5s").headers["x-consul-index"] != index or time.monotonic() - start >= 5


def test_a_start_from_a_snapshot_reuses_no_index_of_the_lost_writes(agents, tmp_path):
    server = agents()
    write_keys(server, ["a"])
    (tmp_path / "saved").write_bytes(server.get("/v1/snapshot").body)
    write_keys(server, range(50))
    lost = int(server.get("/v1/kv/data/49").headers["x-consul-index"])
    rebuild(server, f"-bootstrap-snapshot={tmp_path / 'saved'}")
    assert int(server.get(f"/v1/kv/data/49?index={lost}").headers["x-consul-index"]) > lost


@pytest.mark.parametrize("kind", ["keys", "no data", "disposable", "dev"])
def test_discovery_returns_by_itself_unless_access_or_kept_data_is_lost(agents, kind):
    config = {} if kind == "keys" else {"disposable_data": kind == "disposable"}
    server = agents("-dev", server=False) if kind == "dev" else agents(config=config)
    client = agents("-node=client", joining(server), server=False)
    write_keys(client, [] if kind == "no data" else ["a"])
    if kind != "no data":
        assert client.request("POST", "/v1/query", {"Name": "q", "Service": {"Service": "web"}}).status == 200
        assert client.put(INTENTION, {"Action": "allow" if kind == "keys" else "deny"}).status == 200
    assert client.put("/v1/agent/service/register", {"Name": "web"}).status == 200
    wait_for(lambda: instances(server, "web") == 1, what="the service")
    rebuild(server)
    wait_for(lambda: instances(server, "web") == 1 and client.get("/v1/kv/data/a").status == 404, 30, what="discovery")
    if kind in ("keys", "no data"):
        assert cluster_id(server) in problem(server, "cluster_replaced", Severity="warning")["Detail"]
        assert run(client, "operator cluster adopt").returncode == 0
    all_clear(client)


def test_a_client_can_keep_data_by_its_own_setting(agents):
    dc1 = site(agents, "dc1")
    server, client = dc1.server(), dc1.client(config=SHORT_HOLD | KEEP_DATA)
    write_keys(client, ["a"])
    rebuild(server)
    problem(client, "cluster_refused")
    assert client.get("/v1/kv/data/a").status == 500


@pytest.mark.parametrize("successor", ["deny", "allow", "off"])
def test_a_client_follows_rebuilt_servers_only_if_their_acls_still_deny(agents, successor):
    dc1 = site(agents, "dc1")
    server, client = dc1.server(config=DENY), dc1.client(config=DENY | SHORT_HOLD)
    wait_for(lambda: ask(client, "PUT", "/v1/kv/a", ROOT).status == 200, what="a write")
    server.kill()
    acl = {} if successor == "off" else DENY["acl"] | {"default_policy": successor}
    agents("-node=new", joining(client), config={"acl": acl})
    if successor == "deny":
        wait_for(lambda: ask(client, "GET", "/v1/kv/a", ROOT).status == 404, 30, what="the new cluster")
    else:
        logs(client, "the other does not deny by default")
        assert ask(client, "GET", "/v1/kv/a", ROOT).status == 500
    assert client.put("/v1/kv/anonymous", "1").status == (403 if successor == "deny" else 500)


def test_a_primary_follows_a_rebuilt_secondary(agents):
    primary = site(agents, "dc1").server()
    secondary = site(agents, "dc2").server(f"-retry-join-wan={wan_address(primary)}")
    assert secondary.put(INTENTION, {"Action": "deny"}).status == 200
    wait_for(lambda: primary.put("/v1/kv/a?dc=dc2", "1").status == 200, 30, what="a write")
    rebuild(secondary)
    wait_for(lambda: primary.get("/v1/kv/a?dc=dc2").status == 404, 30, what="the new secondary")
    problem(primary, "cluster_replaced", Subject="dc2")


@pytest.mark.parametrize("new_id", ["generated", "written", "configured"])
def test_a_new_node_id_ends_the_memory(agents, new_id):
    staging, production = agents("-node=staging", config=KEEP_DATA), agents("-node=production")
    image = agents("-node=image", joining(staging), server=False)
    write_keys(image, ["staging"])
    image.stop()
    staging.kill()
    shutil.rmtree(image.data_dir / "serf")
    if new_id == "generated":
        (image.data_dir / "node-id").unlink()
    elif new_id == "written":
        (image.data_dir / "node-id").write_text(str(uuid.uuid4()))
    else:
        image.command.append(f"-node-id={uuid.uuid4()}")
    keys = write_keys(production, ["production"])
    image.command[image.command.index(joining(staging))] = joining(production)
    image.start()
    assert read_keys(image) == keys
    all_clear(production)


@pytest.mark.parametrize("command", ["accept", "adopt", "forget"])
def test_a_deny_survives_a_restart_beside_an_empty_cluster_and_the_status_names_it(agents, command):
    dc1 = site(agents, "dc1")
    server, client = dc1.server(), dc1.client(config=SHORT_HOLD)
    assert client.put(INTENTION, {"Action": "deny"}).status == 200
    client.stop()
    rebuild(server)
    client.start(wait=False)
    for agent in (client, server):
        assert "operator cluster accept" in problem(agent, "cluster_refused", Severity="critical")["NextStep"]
    assert not authorized(client) and client.get("/v1/kv/a").status == 500
    assert run(client, f"operator cluster {command}").returncode == 0
    wait_for(lambda: authorized(client), 20, what="the new cluster's decision")
    all_clear(server)


@pytest.mark.parametrize("revokes", [False, True])
def test_only_a_revocation_blocks_stale_reads_and_the_operator_can_override_that(agents, revokes):
    tokens = {"initial_management": ROOT, "default": ROOT, "agent_recovery": "recovery"}
    three = datacenter(agents, {"cleanup_dead_servers": False}, acl={**DENY["acl"], "tokens": tokens}, **SHORT_HOLD)
    client, survivor = three.client, three.servers[three.follower()]
    wait_for_keys(survivor, write_keys(client, ["a"]))
    survivor.stop()
    token = token_for(client, 'key "a" { policy = "read" }')
    if revokes:
        assert ask(client, "DELETE", f"/v1/acl/token/{token['AccessorID']}").status == 200
    for server in three.servers.values():
        server.kill()
    survivor.start(wait=False)
    if revokes:
        wait_for(lambda: "operator cluster forget" in client.get("/v1/kv/data/a?stale").text, 30, what="the cause")
        problem(client, "state_behind")
        assert run(client, "operator cluster forget", token=token["SecretID"]).returncode == 1
        assert run(client, "operator cluster forget", token="recovery").returncode == 0
    wait_for(lambda: client.get("/v1/kv/data/a?stale").status == 200, 30, what="a stale read")


def test_the_status_names_the_way_out_of_a_file_backup_of_running_servers(agents, tmp_path):
    three = three_servers(agents)
    keys, segments = write_keys(three.client, ["a"]), {}
    for server in three.servers.values():
        wait_for_keys(server, keys)
        segments |= {file: file.read_bytes() for file in server.data_dir.glob("log/*.segment")}
    later = keys | write_keys(three.client, ["b"])
    for server in three.servers.values():
        wait_for_keys(server, later)
    wait_for_seen(three.client, "stake 4")
    for server in three.servers.values():
        server.kill()
    for file, content in segments.items():
        file.write_bytes(content)
    for server in three.servers.values():
        server.start(wait=False)
    best = three.servers[problem(three.servers["s1"], "incomplete_logs")["Subject"]]
    best.stop()
    follow("recovery.md", "The only server", best, tmp_path, block=1)  # with -force: its log is incomplete
    best.start()
    for server in three.servers.values():
        wait_for_keys(server, keys)


def test_the_status_names_a_refusal_to_a_token_that_it_keeps_from_being_resolved(agents):
    dc1 = site(agents, "dc1")
    server, client = dc1.server(config=DENY | KEEP_DATA), dc1.client(config=DENY | SHORT_HOLD)
    wait_for(lambda: ask(client, "PUT", "/v1/kv/a", ROOT).status == 200, what="a write")
    client.stop()
    rebuild(server)
    client.start(wait=False)
    found = list_when(client, lambda listed: "operator cluster accept" in str(listed), token=None)
    assert "dc1-c1" not in str(found)

"""One server's stalled or frozen disk stops no other server, and the health report shows it."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import socket
import subprocess

from faults.frozen_disk import ext4_disk, frozen
from faults.test_outdated_servers import block
from support.access import ROOT
from support.agent import BINARY, wait_for

STALL_MS = 600_000
CONSUL_SERVICE_QUERY = b"\0\1\0\0\0\1\0\0\0\0\0\0\6consul\7service\6consul\0\0\1\0\1"


def wait_for_health(datacenter, unhealthy):
    def is_reported():
        report = datacenter.leader().get("/v1/operator/autopilot/health").json()
        names = [each["Name"] for each in report["Servers"] if not each["Healthy"]]
        return (names, report["FailureTolerance"]) == ([each.name for each in unhealthy], 0 if unhealthy else 1)

    wait_for(is_reported, seconds=15, every=0.1, what=f"{len(unhealthy)} unhealthy servers")


def wait_until_served(nodes):
    def serves(node):
        return node.put("/v1/kv/probe", node.name, timeout=1).status == 200 and node.get("/v1/kv/probe?raw", timeout=1).json() == node.name

    wait_for(lambda: all(map(serves, nodes)), seconds=5, what="writes and default reads")


def storage_wait_ms(server):
    return float(re.search(r"^consul_raft_storage_wait (\S+)$", server.get("/v1/agent/metrics?format=prometheus").text, re.M)[1])


def test_a_stalled_disk_of_the_leader_or_a_follower_costs_only_the_failure_tolerance(start_datacenter):
    datacenter = start_datacenter(clients=1, telemetry={"prometheus_retention_time": "1m", "disable_hostname": True})
    for elections in (1, 0):
        wait_for_health(datacenter, [])
        stalled = datacenter.leader() if elections else datacenter.followers()[0]
        term = datacenter.term()
        stalled.slow_disk(STALL_MS)
        wait_until_served([each for each in datacenter.nodes if each is not stalled])
        wait_for_health(datacenter, [stalled])
        wait_for(lambda stalled=stalled: "raft: storage has stalled" in stalled.log_text())
        assert storage_wait_ms(stalled) >= 2000
        wait_until_served([stalled])
        stalled.slow_disk(0)
        wait_for(lambda stalled=stalled: storage_wait_ms(stalled) == 0)
        assert datacenter.term() == term + elections


def test_a_stalled_leader_that_is_cut_from_one_follower_hands_over_to_the_other(start_datacenter):
    datacenter = start_datacenter(clients=0)
    wait_for_health(datacenter, [])
    leader, (near, far) = datacenter.leader(), datacenter.followers()
    block(far, leader)
    wait_for_health(datacenter, [far])
    leader.slow_disk(STALL_MS)
    wait_until_served([near, far])
    leader.slow_disk(0)
    assert datacenter.leader() is near


def test_a_stalled_leader_keeps_a_dead_follower_and_hands_over_when_it_returns(start_datacenter):
    datacenter = start_datacenter(clients=0)
    wait_for_health(datacenter, [])
    leader, (live, dead) = datacenter.leader(), datacenter.followers()
    dead.kill()
    leader.slow_disk(STALL_MS)
    with contextlib.suppress(TimeoutError):
        leader.put("/v1/kv/key", 1, timeout=1)
    wait_for(lambda: "would lose the quorum" in leader.log_text(), seconds=60, every=0.1, what="the refused cleanup")
    dead.start()
    wait_for(lambda: live.get("/v1/status/leader").json() not in ("", f"{leader.address}:8300"), seconds=20, what="the handover")
    wait_until_served([live, dead])
    leader.slow_disk(0)


def test_reads_at_followers_and_renewals_do_not_wait_for_the_leaders_disk(start_datacenter):
    datacenter = start_datacenter(clients=0)
    wait_for_health(datacenter, [])
    leader, followers = datacenter.leader(), datacenter.followers()
    session = leader.put("/v1/session/create", {"TTL": "10s"}).json()["ID"]
    block(*followers)  # so that neither can take over
    leader.slow_disk(STALL_MS)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        write = pool.submit(leader.put, "/v1/kv/key", 1, timeout=15)
        for each in followers:
            wait_for(lambda each=each: each.get("/v1/kv/key?stale").status == 200)
            assert each.get("/v1/kv/key?raw").text == each.get("/v1/kv/key?raw&consistent").text == "1"
        for each in datacenter.servers:
            assert each.put(f"/v1/session/renew/{session}", None).status == 200
        assert not write.done()
        leader.slow_disk(0)
        assert write.result().text == "true"


def test_a_transfer_fails_no_write_that_the_followers_have_committed_first(start_datacenter):
    datacenter = start_datacenter(clients=0, performance={"raft_multiplier": 10})
    wait_for_health(datacenter, [])
    leader, (follower, _) = datacenter.leader(), datacenter.followers()
    leader.slow_disk(600)
    with concurrent.futures.ThreadPoolExecutor(1) as pool, contextlib.closing(leader.connection(10)) as operator:
        write = pool.submit(leader.put, "/v1/kv/key", 1, timeout=15)
        wait_for(lambda: follower.get("/v1/kv/key?stale").status == 200)
        operator.request("POST", "/v1/operator/raft/transfer-leader")
        assert operator.getresponse().status == 200
        leader.slow_disk(0)
        assert write.result().text == "true"


def assert_reads_work(node, server):
    for path in ("/v1/catalog/nodes?stale", "/v1/status/leader", "/v1/agent/metrics", "/v1/agent/members"):
        assert node.get(path).status == 200, path
    with node.network.entered(), socket.socket(type=socket.SOCK_DGRAM) as dns:
        dns.settimeout(5)
        dns.sendto(CONSUL_SERVICE_QUERY, ("127.0.0.1", 8600))
        assert socket.inet_aton(server.address) in dns.recv(512)


def start_upload(stack, node, sent, length):
    upload = stack.enter_context(contextlib.closing(node.connection(30)))
    upload.request("PUT", "/v1/snapshot", bytes(sent), {"Content-Length": str(length)})
    return upload


def has_spooled_upload(node):
    """The disk reserve has no name either, but is not open for reading."""
    files = [each.stat() for each in pathlib.Path(f"/proc/{node.process.pid}/fd").iterdir() if each.lstat().st_mode & 0o400]
    return any((each.st_dev, each.st_nlink) == (node.disk.stat().st_dev, 0) and each.st_size >= 1 << 20 for each in files)


def test_a_leader_on_a_frozen_file_system_hands_over_and_serves_reads(start_datacenter):
    datacenter = start_datacenter(wait=False, clients=0)
    server = datacenter.servers[0]
    settings = json.loads((server.home / "agent.json").read_text())
    settings["ports"]["dns"] = 8600
    settings["acl"]["enable_token_persistence"] = True
    (server.home / "agent.json").write_text(json.dumps({**settings, "log_file": str(server.disk / "agent.log")}))
    with ext4_disk(server), concurrent.futures.ThreadPoolExecutor(2) as pool, contextlib.ExitStack() as stack:
        datacenter.start()
        wait_for_health(datacenter, [])
        assert datacenter.leader() is server
        assert server.put("/v1/kv/large", "x" * 400_000).status == 200
        abandoned = start_upload(stack, server, 1 << 20, 2 << 20)
        wait_for(lambda: has_spooled_upload(server))
        with frozen(server.disk):
            abandoned.close()
            # More than the I/O threads have workers.
            uploads = [start_upload(stack, server, 100, 100) for _ in range(min(5 * os.cpu_count(), 80))]
            persisted = [
                pool.submit(server.put, "/v1/agent/token/dns", {"Token": ROOT}, timeout=30),
                pool.submit(server.put, "/v1/agent/service/register", {"Name": "late"}, timeout=30),
            ]
            assert_reads_work(server, server)
            wait_until_served(datacenter.servers[1:])
            wait_for_health(datacenter, [server])
            assert_reads_work(server, server)
            assert server.get("/v1/kv/large?stale").status == 200  # rendered by a worker
            assert not any(each.done() for each in persisted)
        assert [each.result().status for each in persisted] == [200, 200]
        assert {each.getresponse().read() for each in uploads} == {b"failed to decompress snapshot: gzip: invalid header"}
        wait_for(lambda: not has_spooled_upload(server))
        wait_for(lambda: "disk lags the quorum" in (server.disk / "agent.log").read_text())
        datacenter.wait_until_servers_agree()


def test_a_client_on_a_frozen_file_system_adopts_acl_settings_and_serves_reads(start_datacenter, monkeypatch):
    acl = {"enabled": True, "default_policy": "allow", "tokens": {"initial_management": ROOT, "default": ROOT}}
    datacenter = start_datacenter(
        wait=False, servers=1, clients=1, is_sealed=False, acl=acl, ports={"dns": 8600}, disable_remote_exec=False
    )
    server, client = datacenter.nodes
    stored = client.disk / "data/acl-settings.json"
    with ext4_disk(client):
        with monkeypatch.context() as environment:
            environment.setenv("TMPDIR", str(client.disk))  # for the scripts of remote exec
            datacenter.start()
        before = wait_for(stored.read_text)
        server.kill()
        config = server.home / "agent.json"
        config.write_text(config.read_text().replace('"allow"', '"deny"'))
        with frozen(client.disk):
            server.start()
            wait_for(lambda: client.get("/v1/agent/members").headers["x-consul-default-acl-policy"] == "deny", seconds=30)
            datacenter.wait_until_whole()
            run_script = server.network.command(BINARY, "exec", f"-node={client.name}", "-wait=1s", "-")
            subprocess.run(run_script, input=b"true", check=True, capture_output=True, timeout=30)
            assert_reads_work(client, server)
        wait_for(lambda: stored.read_text() != before)

"""What operators do, rightly or by mistake. Each kind of schedule.OPERATIONS is a function as in injection.py."""

import contextlib
import json
import re
import shutil
import subprocess
import time
import uuid

from faults.chaos.api import RECOVERY_SECONDS, Api, retry
from faults.chaos.availability import wait_for_redundancy
from faults.chaos.injection import dropping, full_disk, killed, paused, resume_replication, saved, slow_disk, using
from faults.chaos.lost_writes import losing_writes
from faults.chaos.problems import wait_until_listed
from faults.chaos.topology import last_release
from faults.chaos.workers import Worker, running, suspended
from faults.frozen_disk import ext4_disk, frozen
from support.agent import BINARY, wait_for
from support.upgrades import STATUS


def data_of(node):
    return node.disk / "data"


def wait_for_voters(node, count):
    retry([node], "GET", "/v1/operator/autopilot/state", until=lambda got: got.status == 200 and len(got.json()["Voters"]) == count)


def wait_until_applied(servers):
    for server in servers:
        retry([server], "GET", "/v1/kv/items/0")
        index = int(retry([server], "GET", "/v1/agent/self").json()["Stats"]["raft"]["commit_index"])
        for other in servers:
            retry([other], "GET", "/v1/agent/self", until=lambda got, at=index: applied_in(got) >= at)


def applied_in(response):
    return int(response.json()["Stats"]["raft"]["applied_index"]) if response.status == 200 else 0


# -- History goes back. The other clients' writers wait meanwhile, so none of their checks is excused.


def restore_older(run, node, fault):
    servers = run.topology.servers_beside(node)
    with saved(run, servers) as snapshot, losing_writes(run, servers):
        retry(servers, "PUT", "/v1/snapshot", snapshot, timeout=60)


def take_images(run, servers):
    wait_until_applied(servers)
    with paused(run, servers):
        for server in servers:
            shutil.copytree(data_of(server), server.disk / "image")


def return_to_image(server):
    server.wipe()
    (server.disk / "image").rename(data_of(server))


def recover_alone(server):
    subprocess.run([BINARY, "data-dir", "recover", "-alone", data_of(server)], check=True, capture_output=True)


def roll_back(run, node, fault):
    servers = run.topology.servers_beside(node)
    with saved(run, servers):
        take_images(run, servers)
        with losing_writes(run, servers), killed(run, servers):
            for server in servers:
                return_to_image(server)
    wait_until_listed(node, "rollback", Subject=node.datacenter)
    retry(servers, "PUT", "/v1/operator/cluster/adopt")


def restore_files(run, node, fault):
    """From a backup of running servers, which read the log's end mark after the log."""
    servers = run.topology.servers_beside(node)
    with saved(run, servers):
        take_images(run, servers)
        with losing_writes(run, servers, they_return=False):
            with killed(run, servers):
                for server in servers:
                    shutil.copy(data_of(server) / "log/end", server.disk / "image/log")
                    return_to_image(server)
            wait_until_listed(node, "incomplete_logs")
            named = re.findall(r"(\S+) has the longest log", node.log_text())[-1]
            with killed(run, servers):
                recover_alone(next(server for server in servers if server.name == named))
        wait_for_voters(node, 3)


def start_from_snapshot(run, node, fault):
    servers, file = run.topology.servers_beside(node), run.home / "bootstrap.snap"
    with suspended(using(run, servers)), saved(run, servers) as snapshot:
        file.write_bytes(snapshot)
        with losing_writes(run, servers), killed(run, servers):
            for server in servers:
                server.wipe()
                server.configure(bootstrap_snapshot={"path": str(file)})
        wait_for_voters(node, 3)
        for server in servers:
            server.configure(bootstrap_snapshot={})
        resume_replication(run, servers)


def recover_quorum(run, node, fault):
    """`node` survives without the last writes. Then the others return."""
    servers = run.topology.servers_beside(node)
    lost = [server for server in servers if server is not node]
    with suspended(using(run, lost)), saved(run, servers), run.reachability.obstructed([{server} for server in servers]):
        wait_until_applied(servers)
        node.kill()
        with losing_writes(run, lost, they_return=False):
            for server in lost:
                server.kill()
            recover_alone(node)
            node.start()
        for count, server in enumerate(lost, 2):
            server.start()
            if fault.variant == "one at a time":
                wait_for_voters(node, count)
        wait_for_voters(node, 3)


# -- Another host appears. All clients keep running.


def copy_disk(run, node, spare):
    with paused(run, [node]):
        shutil.copytree(data_of(node), data_of(spare))


def recovered_copy(run, node, fault):
    with run.topology.spare(node) as spare:
        copy_disk(run, node, spare)
        identity = data_of(spare) / "node-id"
        if fault.variant == "new ID":
            identity.write_text(str(uuid.uuid4()))
        (data_of(spare) / "raft/peers.json").write_text(json.dumps([{"id": identity.read_text(), "address": f"{spare.address}:8300"}]))
        if fault.variant == "same ID":  # with the network down at its start, so that the first check finds nothing
            with dropping(spare, "ip protocol { tcp, udp }"):
                spare.start()
                retry([spare], "GET", "/", until=lambda response: response.status)
            assert spare.expect_end(RECOVERY_SECONDS) == 1 and "this data directory is a copy" in spare.log_text()
        else:
            spare.start()
            wait_until_listed(node, "cluster_conflict")
            # A quorum that is lost before anyone has seen both is a real loss.
            wait_until_listed(spare, "cluster_conflict", Severity="critical")
        with killed(run, [server for server in run.topology.servers_beside(node) if server is not node]):
            time.sleep(fault.seconds)


def wrong_join(run, node, fault):
    with run.topology.spare(node) as spare:
        spare.configure(bootstrap_expect=1)
        spare.start()
        retry([spare], "PUT", "/v1/operator/cluster/adopt")
        wait_until_listed(node, "cluster_conflict")
        with killed(run, run.topology.datacenters[node.datacenter].nodes[:1]):
            time.sleep(fault.seconds)


def clone_client(run, node, fault):
    client = run.topology.datacenters[node.datacenter].nodes[-1]
    with run.topology.spare(client) as spare:
        spare.configure(node_name=client.name, node_id=(data_of(client) / "node-id").read_text())
        spare.start()
        wait_until_listed(node, "node_conflict")


# -- Membership changes.


def add_servers(run, node, fault):
    """Two more, which then fail."""
    with run.topology.spare(node) as first, run.topology.spare(node) as second:
        for spare in (first, second):
            spare.configure(read_replica=fault.variant == "read replicas", bootstrap_expect=0)
            spare.start()
        for spare in (first, second):
            retry([spare], "GET", "/v1/kv/items/0")
        wait_for_voters(node, 5 if fault.variant == "voters" else 3)


def replace_server(run, node, fault):
    """It stays down until autopilot has removed it."""
    other = next(server for server in run.topology.servers_beside(node) if server is not node)
    with suspended([worker for worker in run.workers if worker.node is node]):
        with killed(run, [node]):
            wait_for_voters(other, 2)
            if fault.variant == "new disk":
                node.wipe()
            else:
                run.topology.move(node)
        wait_for_voters(other, 3)


def shrink(run, node, fault):
    """To a single server, which crashes before the others return."""
    others = [server for server in run.topology.servers_beside(node) if server is not node]
    with run.reachability.obstructed([{server} for server in others]):
        for count, server in zip((2, 1), others, strict=True):
            wait_until_applied([node])
            server.put("/v1/agent/leave", None, timeout=60)
            server.expect_end(60)
            wait_for_voters(node, count)
        with killed(run, [node]):
            if fault.variant != "and grow":
                shutil.copytree(data_of(node), node.disk / "image")
        time.sleep(fault.seconds / 2)
        for server in others:
            server.start()
        wait_for_voters(node, 3)
    if fault.variant != "and grow":
        lead_from_old_disk(run, node, others)


def lead_from_old_disk(run, node, others):
    """It cannot know better, but no other agent or peer may use it."""
    wait_for_redundancy(others)
    with suspended(using(run, [node])), run.reachability.obstructed([{node}]):
        with killed(run, [node]):
            return_to_image(node)
        for server in (node, *others):
            wait_until_listed(server, "diverged_servers")
        with killed(run, [node]):
            node.wipe()
        wait_for_redundancy([node, *others])
        run.peer.wait_for_imports()


def mix_versions(run, node, fault):
    """A server and a client agent go back to the last release. Then the quorum needs that server."""
    servers, client = run.topology.servers_beside(node), run.topology.datacenters[node.datacenter].nodes[-1]
    status = retry(servers, "GET", STATUS, until=lambda got: got.status == 200 and got.json()["Rollback"] != "unknown").json()
    # A rebuild or a start from a snapshot finalizes the datacenter, which shuts out a server of a lower feature level.
    switched = [node, client] if status["Rollback"] == "possible" else [client]
    for binary in (last_release(), BINARY):
        start = run.history.now()
        with killed(run, switched):
            for each in switched:
                each.binary = binary
        wait_for_redundancy(servers)
        run.topology.wait_for_traffic()
        run.history.record("unhealthy", start, client.label, subject=client.application.id, value=True)
        for other in [] if binary == BINARY else [server for server in servers if server is not node]:
            with killed(run, [other]):
                time.sleep(fault.seconds / 3)
            wait_for_redundancy(servers)


def freeze_disk(run, node, fault):
    servers, kept = run.topology.servers_beside(node), node.home / "data"

    @contextlib.contextmanager
    def changing_disks():
        with killed(run, [node]):
            shutil.move(data_of(node), kept)
            yield
            shutil.move(kept, data_of(node))

    with contextlib.ExitStack() as mounts:
        with changing_disks():
            mounts.enter_context(ext4_disk(node))
        wait_for_redundancy(servers)
        if fault.target == "leader" and run.topology.datacenters[node.datacenter].leader() is not node:
            retry(servers, "POST", f"/v1/operator/raft/transfer-leader?id={(data_of(node) / 'node-id').read_text()}", timeout=10)
        with run.reachability.stalling(node), frozen(node.disk):
            time.sleep(fault.seconds)
            retry([server for server in servers if server is not node], "PUT", "/v1/kv/frozen")
        with changing_disks():
            mounts.close()


# -- The same fault on every server.


def reboot(run, node, fault):
    """The commit mark is not synced, so a power loss may take it."""
    servers = run.topology.servers_beside(node)
    with killed(run, servers):
        for server in servers:
            (data_of(server) / "state.trusted").unlink()
        time.sleep(2 * fault.seconds)


def fill_all_disks(run, node, fault):
    servers, client = run.topology.servers_beside(node), run.topology.datacenters[node.datacenter].nodes[-1]
    wait_for_redundancy(servers)
    session = retry([client], "PUT", "/v1/session/create", {"TTL": "60s"}).json()["ID"]
    with contextlib.ExitStack() as disks:
        for server in servers:
            disks.enter_context(full_disk(server))
        retry([client], "PUT", "/v1/kv/full", until=lambda got: got.headers.get("x-troupe-error-reason") == "disk_full")
        wait_until_listed(client, "disk_full")
        time.sleep(fault.seconds)
        for request in [("GET", "/v1/kv/items/0"), ("PUT", f"/v1/session/renew/{session}"), ("DELETE", "/v1/kv/full")]:
            retry([client], *request)


def overload(run, node, fault):
    """Large writes, until they are shed. Slow disks bring the capacity within the test's reach."""
    servers, shed = run.topology.servers_beside(node), []

    def write():
        with contextlib.closing(Api(node, 30)) as api:
            if "retry-after" in api.request("PUT", "/v1/kv/flood", bytes(400_000)).headers:
                shed.append(run.history.now())

    with contextlib.ExitStack() as stack:
        stack.enter_context(running([Worker(write, 1) for _ in range(100)]))
        for server in servers:
            stack.enter_context(slow_disk(run, server, 1000))
        wait_for(lambda: len(shed) >= 20, RECOVERY_SECONDS, 0.1, "shed writes")
        wait_until_listed(node, "shedding")

"""The faults. Each kind of schedule.KINDS is a function of the run, the target node and the fault, and returns when it has ended."""

import contextlib
import itertools
import shutil
import time

from faults import namespaces
from faults.chaos.api import retry
from faults.chaos.availability import wait_for_redundancy
from faults.chaos.discovery import EXTERNAL_NODE
from faults.chaos.problems import wait_until_listed
from faults.chaos.workers import suspended

_tables = itertools.count()


@contextlib.contextmanager
def dropping(node, match):
    """Incoming packets. Each use has its own table, so that faults can overlap."""
    table = f"ip fault{next(_tables)}"
    chain = f"add chain {table} input {{ type filter hook input priority 0; }}"
    node.network.run("nft", f"add table {table}; {chain}; add rule {table} input iifname eth0 {match} drop")
    yield
    node.network.run("nft", f"delete table {table}")


@contextlib.contextmanager
def cut(run, nodes, others, direction="both"):
    others = [other for other in others if other not in nodes]
    flows = {"inbound": [(others, nodes)], "outbound": [(nodes, others)], "both": [(others, nodes), (nodes, others)]}[direction]
    with run.reachability.obstructed([{node, other} for node in nodes for other in others]), contextlib.ExitStack() as rules:
        for senders, receivers in flows:
            for receiver in receivers:
                rules.enter_context(dropping(receiver, f"ip saddr {{ {', '.join(sender.address for sender in senders)} }}"))
        yield


@contextlib.contextmanager
def killed(run, nodes):
    with run.reachability.obstructed([{node} for node in nodes]):
        for node in nodes:
            assert not node.died(), f"{node.label} exited by itself"
            node.kill()
        yield
        for node in nodes:
            node.start()
            run.history.record("resume", run.history.now(), node.label)
        for node in nodes:
            retry([node], "GET", "/", until=lambda response: response.status)


@contextlib.contextmanager
def paused(run, nodes):
    with run.reachability.obstructed([{node} for node in nodes]):
        for node in nodes:
            node.pause()
        yield
        for node in nodes:
            node.go_on()
            run.history.record("resume", run.history.now(), node.label)


def sustain(run, node, fault):
    start = run.history.now()
    time.sleep(fault.seconds)
    if fault.is_single:
        run.history.record("single fault", start, node.label, subject=fault.datacenter, value=fault.kind)


def rolling_restart(run, node, fault):
    start, servers = run.history.now(), run.topology.servers_beside(node)
    for server in sorted(servers, key=lambda each: each is not node):
        with run.reachability.obstructed([{server}]):
            server.process.terminate()
            assert server.expect_end(20) >= 0, f"{server.label} crashed as it stopped"
            server.start()
            wait_for_redundancy(servers)
    run.history.record("rolling restart", start, subject=fault.datacenter)


def kill(run, node, fault):
    with killed(run, [node]):
        sustain(run, node, fault)


restart_client = kill


def partial_restart(run, node, fault):
    """All servers crash, and only one returns at first."""
    with killed(run, [server for server in run.topology.servers_beside(node) if server is not node]):
        with killed(run, [node]):
            time.sleep(fault.seconds / 4)
        time.sleep(fault.seconds * 3 / 4)


def pause(run, node, fault):
    with paused(run, [node]):
        sustain(run, node, fault)


def pause_servers(run, node, fault):
    with paused(run, run.topology.servers_beside(node)):
        time.sleep(fault.seconds)


def cut_from_servers(run, node, fault):
    """Client agents and the other datacenter still reach it."""
    with cut(run, [node], run.topology.servers_beside(node)):
        sustain(run, node, fault)


def partition(run, node, fault):
    neighbors = [other for other in run.topology.datacenters[node.datacenter].nodes if other is not node]
    with cut(run, [node], {"all": run.topology.nodes, "one server": neighbors[:1], "one client": neighbors[-1:]}[fault.variant]):
        sustain(run, node, fault)


def partial_partition(run, node, fault):
    neighbor = next(server for server in run.topology.servers_beside(node) if server is not node)
    clients = [other for other in run.topology.datacenters[node.datacenter].nodes if not other.is_server]
    ends = {"from one server": ([node], [neighbor]), "from the clients": ([node], clients)}
    with cut(run, *ends.get(fault.variant, ([node, neighbor], clients))):
        sustain(run, node, fault)


def one_way_partition(run, node, fault):
    """Sidecars still reach each other."""
    with cut(run, [node], run.topology.nodes if node.is_server else run.topology.servers, fault.variant):
        sustain(run, node, fault)


def cut_wan(run, node, fault):
    with cut(run, run.topology.servers_beside(node), run.topology.servers, fault.variant):
        time.sleep(fault.seconds)


def slow_link(run, node, fault):
    node.network.run(*f"tc qdisc add dev eth0 root tbf rate {fault.variant}mbit burst 4kb latency 300ms".split())
    with dropping(node, "numgen random mod 100 < 5"):
        time.sleep(fault.seconds)
    node.network.run(*"tc qdisc delete dev eth0 root".split())


@contextlib.contextmanager
def slow_disk(run, node, milliseconds):
    with run.reachability.stalling(node):
        node.slow_disk(milliseconds)
        yield
        node.slow_disk(0)


def stall_disk(run, node, fault):
    with slow_disk(run, node, fault.variant):
        sustain(run, node, fault)


@contextlib.contextmanager
def full_disk(node):
    usage = shutil.disk_usage(node.disk)
    namespaces.mount_memory(node.disk, (usage.used >> 20) + 20, namespaces.MS_REMOUNT)  # a small disk is cheaper to fill
    node.fill_disk()
    yield
    assert not node.died(), f"{node.label} exited on a full disk"
    node.free_disk()
    namespaces.mount_memory(node.disk, usage.total >> 20, namespaces.MS_REMOUNT)


def fill_disk(run, node, fault):
    with full_disk(node):
        sustain(run, node, fault)


def damage_files(data, variant):
    def overwrite(file, offset, content):
        with file.open("r+b") as opened:
            opened.seek(offset)
            opened.write(content)

    files = (data / "log").glob("*.segment") if variant.startswith("log") else (data / variant).rglob("*")
    contents = {file: used for file in files if file.is_file() and (used := file.read_bytes().rstrip(b"\0"))}
    if variant == "log segment":
        max(contents).unlink()
    elif variant == "log tail":
        overwrite(max(contents), (len(contents[max(contents)]) - 1) // 4096 * 4096, bytes(4096))
    else:
        for file, used in contents.items():
            overwrite(file, len(used) // 2, bytes([used[len(used) // 2] ^ 1]))


def damage(run, node, fault):
    """The server cannot refetch at first, which prolongs its repair."""
    with cut(run, [node], run.topology.servers_beside(node)):
        with killed(run, [node]):
            damage_files(node.disk / "data", fault.variant)
        sustain(run, node, fault if fault.is_single else fault._replace(seconds=fault.seconds / 2))


def step_clock(run, node, fault):
    node.shift_clock(fault.variant)
    time.sleep(fault.seconds)
    node.shift_clock(0)


@contextlib.contextmanager
def saved(run, servers):
    """A snapshot. Writers wait meanwhile, so that restoring it excuses no loss and no returned grant."""
    with suspended([worker for worker in run.workers if worker.writes]):
        run.revocations.wait_until_replicated(servers)
        yield retry(servers, "GET", "/v1/snapshot", timeout=5).body


def restore(run, node, fault):
    servers = run.topology.servers_beside(node)
    with saved(run, servers) as snapshot:
        marker = f"/v1/kv/after-snapshot/{run.history.now()}"
        retry(servers, "PUT", marker, timeout=30)
        retry(servers, "PUT", "/v1/snapshot", snapshot, timeout=60)
        retry(servers, "GET", marker, until=lambda response: response.status == 404)


def using(run, servers):
    """The workers that may use the API of one of them."""
    return [worker for worker in run.workers if worker.node in servers or (worker.writes and not worker.node)]


def resume_replication(run, servers):
    if servers[0].datacenter == "dc1":
        cluster = retry(servers, "GET", "/v1/agent/self").json()["Stats"]["raft"]["cluster_id"]
        retry(run.topology.datacenters["dc2"].servers, "PUT", f"/v1/operator/replication/source/dc1?cluster-id={cluster}")


def rebuild(run, node, fault):
    """All servers lose their disks and form an empty cluster, which is restored later. They cannot know that, but all other agents can."""
    servers = run.topology.servers_beside(node)
    with suspended(using(run, servers)):
        with saved(run, servers) as snapshot, killed(run, servers):
            for server in servers:
                server.wipe()
        retry(servers, "PUT", "/v1/catalog/register", EXTERNAL_NODE)  # so that sessions are possible
        wait_until_listed(node, "cluster_refused")
        time.sleep(fault.seconds / 2)
        retry(servers, "PUT", "/v1/snapshot", snapshot, timeout=60)
        for server in servers:
            retry([server], "GET", "/v1/kv/items/0?stale")
        resume_replication(run, servers)

"""Metrics as whoever watches a datacenter gets them: by Prometheus, as JSON, at a statsd server, as a stream."""

import concurrent.futures
import json
import pathlib
import re
import socket
import struct
import subprocess

import pytest

from support.agent import BINARY, has_logged, wait_for
from support.ports import free_port, ports_of_its_own

NAMES = pathlib.Path(__file__).resolve().parents[2] / "data" / "metrics" / "names_in_use.txt"
TELEMETRY = {"prometheus_retention_time": "60s", "disable_hostname": True}
FAST_GOSSIP = {"probe_interval": "100ms", "probe_timeout": "80ms", "gossip_interval": "40ms", "suspicion_mult": 3}
INTERVAL = 10  # seconds; what the JSON and the servers of statistics get is one's
LINE = re.compile(r"(\w+)(?:\{(.*)\})? (\S+)$")


def scrape(agent):
    """Every series' value by its name and labels as they stand, and every name's kind."""
    answer = agent.get("/v1/agent/metrics?format=prometheus")
    assert answer.status == 200 and answer.headers["content-type"].startswith("text/plain; version=0.0.4")
    values, kinds = {}, {}
    for line in answer.text.splitlines():
        if line.startswith("# TYPE "):
            _, _, name, kind = line.split()
            kinds[name] = kind
        elif not line.startswith("#"):
            name, labels, value = LINE.fullmatch(line).groups()
            values[name + (f"{{{labels}}}" if labels else "")] = float(value)
    return values, kinds


def value(agent, series):
    return scrape(agent)[0].get(series)


def test_the_names_that_dashboards_and_alerts_ask_for_are_there(agents):
    ports = ports_of_its_own()
    agent = agents(port=ports["http"], config={"ports": ports, "telemetry": TELEMETRY, "acl": {"enabled": True, "default_policy": "allow"}})
    wanted = dict(reversed(line.split()) for line in NAMES.read_text().splitlines() if line and not line.startswith("#"))
    assert len(wanted) > 70
    _, kinds = scrape(agent)
    assert {name: kinds.get(name) for name in wanted} == wanted


class datacenter:
    """Three servers s1, s2, s3 and a client agent c1, each at a loopback address of its own."""

    def __init__(self, agents):
        self.ports = {"dns": -1, "grpc": -1, "grpc_tls": -1, "server": free_port(), "serf_lan": free_port(), "serf_wan": free_port()}
        self.servers = [self.add(agents, n, f"s{n}", "-server", "-bootstrap-expect=3", wait=False) for n in (1, 2, 3)]
        self.client = self.add(agents, 4, "c1")

    def add(self, agents, n, name, *flags, wait=True):
        port = free_port()
        config = {
            "ports": {**self.ports, "http": port},
            "gossip_lan": FAST_GOSSIP,
            "retry_interval": "1s",
            "telemetry": TELEMETRY,
            "autopilot": {"cleanup_dead_servers": False, "last_contact_threshold": "1s"},
            "retry_join": [f"127.0.0.{i}:{self.ports['serf_lan']}" for i in (1, 2, 3)],
        }
        return agents(f"-node={name}", f"-bind=127.0.0.{n}", *flags, config=config, server=False, port=port, wait=wait)

    def leader(self):
        return next((each for each in self.servers if each.process.poll() is None and value(each, "consul_server_isLeader") == 1), None)


@pytest.fixture
def three(agents):
    return datacenter(agents)


def test_the_values_are_right_and_change_when_a_server_dies(three):
    leader = wait_for(three.leader, 20, what="a leader")

    def shows(agent, **wanted):
        values = scrape(agent)[0]
        return all(values.get(name, values.get(name + '{datacenter="dc1"}')) == each for name, each in wanted.items())

    wait_for(
        lambda: shows(
            leader,
            consul_autopilot_healthy=1,
            consul_autopilot_failure_tolerance=1,
            consul_members_servers=3,
            consul_members_clients=1,
            consul_state_nodes=4,
        ),
        30,
        what="a whole datacenter",
    )
    follower = next(each for each in three.servers if each is not leader)
    wait_for(lambda: shows(follower, consul_autopilot_healthy=1, consul_autopilot_failure_tolerance=1, consul_server_isLeader=0), 30)
    wait_for(lambda: value(leader, 'consul_raft_leader_lastContact{quantile="0.5"}') < 1000, what="an interval with heartbeats")
    assert value(follower, "consul_raft_leader_lastContact_count") == 0 or value(follower, "consul_raft_state_leader") > 0

    gone = next(each for each in three.servers if each not in (leader, follower))
    gone.kill()
    wait_for(
        lambda: shows(leader, consul_autopilot_healthy=0, consul_autopilot_failure_tolerance=0, consul_members_servers=2),
        30,
        what="news of the dead server",
    )
    wait_for(lambda: shows(follower, consul_members_servers=2, consul_members_clients=1), what="the same at a follower")
    wait_for(lambda: shows(follower, consul_autopilot_healthy=0, consul_autopilot_failure_tolerance=0), 30)
    wait_for(lambda: value(leader, 'consul_raft_leader_lastContact{quantile="0.99"}') > 1000, 30, what="its silence")


def test_a_server_counts_what_it_holds_and_is_asked(three):
    wait_for(three.leader, 20, what="a leader")
    server, client = three.servers[0], three.client
    before = scrape(server)[0]
    for n in range(5):
        assert client.put(f"/v1/kv/k{n}", "v").status == 200
    assert client.put("/v1/agent/service/register", {"Name": "web", "ID": "w1"}).status == 200
    assert client.put("/v1/agent/service/register", {"Name": "web", "ID": "w2"}).status == 200
    assert client.put("/v1/session/create", {"TTL": "60s"}).status == 200

    def holds():
        now = scrape(server)[0]
        dc = '{datacenter="dc1"}'
        return (
            now["consul_state_kv_entries" + dc],
            now["consul_state_services" + dc],
            now["consul_state_service_instances" + dc],
            now["consul_state_billable_service_instances" + dc],
        ) == (5, 2, 5, 2) and now

    after = wait_for(holds, 20, what="the counts")
    assert after["consul_rpc_accept_conn"] >= 1 and after["consul_rpc_query"] >= before["consul_rpc_query"]
    assert sum(value(each, "consul_session_ttl_active") for each in three.servers) == 1, "the leader's"
    assert value(client, "consul_client_rpc") >= 8 and value(client, "consul_client_rpc_exceeded") == 0
    assert sum(value(each, "consul_rpc_request") for each in three.servers) >= 8
    absent = {"consul_state_nodes", "consul_autopilot_healthy", "consul_raft_apply", "consul_rpc_request", "consul_members_servers"}
    assert not absent & set(scrape(client)[1]), "a client agent has none of these"


def test_blocking_queries_are_counted_while_they_wait(agents):
    agent = agents(config={"telemetry": TELEMETRY})
    agent.put("/v1/kv/a", "1")
    index = agent.get("/v1/kv/a").headers["x-consul-index"]
    many = 8  # the agent itself waits for a few
    assert value(agent, "consul_rpc_queries_blocking") < many
    waiting = [socket.create_connection(("127.0.0.1", agent.port), 20) for _ in range(many)]
    for each in waiting:
        each.sendall(f"GET /v1/kv/a?index={index}&wait=60s HTTP/1.1\r\nHost: a\r\n\r\n".encode())
    wait_for(lambda: value(agent, "consul_rpc_queries_blocking") >= many, what="waiting queries")
    for each in waiting:
        each.close()
    wait_for(lambda: value(agent, "consul_rpc_queries_blocking") < many, what="the end of them")


# -- what is sent ------------------------------------------------------------------------------


@pytest.fixture
def statistics():
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", 0))
        server.settimeout(3 * INTERVAL)
        yield server


def lines(server, until):
    """What comes until a line has this in it."""
    found = []
    while not any(until in line for line in found):
        packet = server.recv(65536).decode()
        assert len(packet) <= 1400 and packet.endswith("\n")
        found += packet.splitlines()
    return found


def test_a_statsd_server_is_told_of_every_interval(agents, statistics):
    port = statistics.getsockname()[1]
    agent = agents(
        config={"telemetry": {"statsd_address": f"127.0.0.1:{port}", "disable_hostname": True, "prefix_filter": ["-consul.memberlist"]}}
    )
    agent.put("/v1/kv/a", "1")
    found = lines(statistics, "consul.kvs.apply:")
    assert all(re.fullmatch(r"[^:|@#]+:-?[0-9.]+\|(g|c|ms)(\|@[0-9.]+)?", line) for line in found), found
    assert "consul.server.isLeader:1.000000|g" in found + lines(statistics, "consul.server.isLeader:")
    assert not any(line.startswith("consul.memberlist") for line in found)


def test_datadogs_server_gets_tags(agents, statistics):
    port = statistics.getsockname()[1]
    agents(
        config={
            "telemetry": {
                "dogstatsd_addr": f"localhost:{port}",
                "dogstatsd_tags": ["team:a"],
                "enable_host_metrics": True,
                "retry_failed_connection": False,
            }
        }
    )
    found = lines(statistics, "consul.members.servers:")
    assert all("|#team:a" in line for line in found), found
    assert any(line.startswith("consul.host.uptime:") for line in found)
    assert any(re.fullmatch(r"consul\.members\.servers:[01]\.000000\|g\|#team:a,datacenter:dc1", line) for line in found), found


def test_a_unix_socket_and_a_port_without_a_host(agents, statistics, tmp_path):
    agents(config={"telemetry": {"dogstatsd_addr": f"unix://{tmp_path}/dsd", "statsd_address": f":{statistics.getsockname()[1]}"}})
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as server:
        server.bind(str(tmp_path / "dsd"))
        server.settimeout(3 * INTERVAL)
        while b"consul.members.servers:" not in server.recv(65536):
            pass
    assert lines(statistics, "members.servers")


def test_an_address_of_no_server_is_named(agents):
    agent = agents(config={"telemetry": {"statsd_address": "nowhere"}})
    assert has_logged(agent, "telemetry.statsd_address: cannot send metrics: address nowhere: missing port in address")


def test_the_filter_may_be_loaded_anew(agents):
    agent = agents(config={"telemetry": TELEMETRY})
    assert value(agent, "consul_server_isLeader") == 1
    file = agent.home / "agent.json"
    settings = json.loads(file.read_text())
    settings["telemetry"]["prefix_filter"] = ["-consul.server"]
    file.write_text(json.dumps(settings))
    assert agent.put("/v1/agent/reload").status == 200
    values, _ = scrape(agent)
    assert "consul_server_isLeader" not in values and "consul_raft_applied_index" in values
    assert "require a restart to take effect" not in agent.log_text()


# -- other ways to ask ---------------------------------------------------------------------------


def test_the_stream_has_each_interval_as_it_ends(agents):
    agent = agents()
    with socket.create_connection(("127.0.0.1", agent.port), 3 * INTERVAL) as client:
        client.sendall(b"GET /v1/agent/metrics/stream HTTP/1.0\r\nHost: a\r\n\r\n")
        file = client.makefile("rb")
        assert file.readline().startswith(b"HTTP/1.1 200")
        while file.readline().strip():
            pass
        text = b""
        while not text.endswith(b"\n}\n"):
            text += file.readline()
        interval = json.loads(text)
    assert {"Timestamp", "Gauges", "Points", "Counters", "Samples"} <= set(interval)
    assert any(each["Name"].endswith(".server.isLeader") and each["Value"] == 1 for each in interval["Gauges"])
    assert agent.get("/v1/agent/metrics").json()["Timestamp"] >= interval["Timestamp"]


@pytest.mark.safety
def test_profiles_are_for_those_who_may_see_them(agents):
    agent = agents()
    assert agent.get("/debug/pprof/heap").status == 404
    root = "11111111-2222-3333-4444-555555555555"
    agent = agents(config={"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": root}}})
    assert agent.get("/debug/pprof/heap").status == 403
    given = wait_for(lambda: (found := agent.get("/debug/pprof/heap", headers={"X-Consul-Token": root})).status != 403 and found)
    assert (given.status, given.text[:13]) == (200, "heap profile:")


@pytest.mark.no_sanitizer("profiles the allocator and the CPU")
@pytest.mark.alone
def test_profiles_say_what_the_process_does(agents):
    agent = agents(config={"enable_debug": True})

    def ask(name):
        answer = agent.get(f"/debug/pprof/{name}")
        assert answer.status == 200, answer.text
        return answer.body

    heap = re.match(rb"heap profile: 1: (\d+) \[1: \1\] @ heapprofile\n1: \1 \[1: \1\] @ 0x[0-9a-f]+\n", ask("heap"))
    assert int(heap[1]) > 1_000_000
    threads = ask("goroutine").decode()
    assert len(re.findall(r"^1 @( 0x[0-9a-f]+)+$", threads, re.M)) == int(re.match(r"goroutine profile: total (\d+)\n", threads)[1]) > 3
    with concurrent.futures.ThreadPoolExecutor() as askers:
        profile = askers.submit(ask, "profile?seconds=1")
        trace = askers.submit(ask, "trace?seconds=1")
        while not profile.done():
            agent.get("/v1/catalog/nodes")
    words = struct.iter_unpack("<Q", profile.result()[: len(profile.result()) // 8 * 8])
    assert [next(words)[0] for _ in range(5)] == [0, 3, 0, 10_000, 0]
    times, depth, place = (next(words)[0] for _ in range(3))
    assert times > 0 and depth == 1 and place > 0
    assert b"/troupe\n" in profile.result()
    drawn = json.loads(trace.result())["traceEvents"]
    assert {"X", "M"} == {each["ph"] for each in drawn} and all(each["dur"] > 0 for each in drawn if each["ph"] == "X")
    assert agent.get("/debug/pprof/zonk").status == 404


def test_usage_is_counted_for_operators(agents):
    agent = agents()
    agent.put("/v1/agent/service/register", {"Name": "web"})
    wait_for(lambda: agent.get("/v1/operator/usage").json()["Usage"]["dc1"]["BillableServiceInstances"] == 1, what="the service")
    done = subprocess.run(
        [BINARY, "operator", "usage", "instances", "-billable", f"-http-addr=127.0.0.1:{agent.port}"],
        capture_output=True,
        text=True,
        timeout=30,
    )
    assert done.returncode == 0 and done.stdout.startswith("Billable Service Instances Total: 1\ndc1 Billable Service Instances: 1\n")

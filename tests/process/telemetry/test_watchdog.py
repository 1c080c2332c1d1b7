"""A blocked thread is reported with its stack, and a blocked actor's queue shows in the metrics."""

import concurrent.futures
import contextlib
import re
import signal

import pytest

from support import mesh_proxy
from support.agent import wait_for
from support.faulty_calls import METRICS, FaultyCalls, agent_series, series
from support.mesh_traffic import Mesh, opened, served_by, wait_for_ca

pytestmark = pytest.mark.no_sanitizer("uses LD_PRELOAD")


@pytest.fixture
def faults(tmp_path):
    return FaultyCalls(tmp_path)


def wait_for_stall(read_log, role, function):
    pattern = rf"{role} thread (\d+) has been blocked.*{function}"
    return wait_for(lambda: re.search(pattern, read_log(), re.S), 60, every=0.2, what=pattern)[1]


def wait_for_recovery(read_log, thread):
    wait_for(lambda: f"thread {thread} has recovered" in read_log(), 60, every=0.2, what="the recovery")
    assert read_log().count(f"thread {thread} has been blocked") == 1


def test_a_blocked_io_thread_is_reported_and_a_stopped_process_is_not(agents, faults):
    node, stopped = agents(config=METRICS, environment=faults.environment), agents(config=METRICS)
    stopped.pause()
    with concurrent.futures.ThreadPoolExecutor() as pool, faults("hang call=recv poison"):
        response = pool.submit(node.get, "/v1/kv/poison", timeout=90)
        thread = wait_for_stall(node.log_text, "io", "gateway::connection")
        stopped.process.send_signal(signal.SIGCONT)
    assert response.result().status == 404
    wait_for_recovery(node.log_text, thread)
    assert agent_series(node, "runtime_stalls")["io"] == 1
    assert agent_series(stopped, "runtime_stalls")["io"] == 0


def test_a_blocked_control_thread_is_reported(agents, faults):
    node = agents(environment=faults.environment)
    with faults("hang thread=control poison"):
        agents("-node=poison", f"-retry-join=127.0.0.1:{node.ports['serf_lan']}", server=False, wait=False)
        thread = wait_for_stall(node.log_text, "control", "troupe::")
    wait_for_recovery(node.log_text, thread)


def test_a_blocked_state_machine_is_reported(agents, faults):
    node = agents(config=METRICS, environment=faults.environment)
    with concurrent.futures.ThreadPoolExecutor() as pool, faults("hang call=store poison"):
        pool.submit(node.put, "/v1/kv/poison")
        thread = wait_for_stall(node.log_text, "raft", "storage::")
    wait_for_recovery(node.log_text, thread)


def test_the_queue_of_a_blocked_actor_is_visible(agents, faults):
    node = agents(config=METRICS, environment=faults.environment)
    with concurrent.futures.ThreadPoolExecutor() as pool, faults("hang thread=caf call=set poison"):
        for _ in range(4):
            pool.submit(node.put, "/v1/agent/service/register", {"Name": "poison"})
        wait_for(lambda: agent_series(node, "actor_queue_length")["local_registry"] >= 3)
    wait_for(lambda: agent_series(node, "actor_queue_length")["local_registry"] == 0)
    times = agent_series(node, "actor_handling_time_sum")
    assert all(times[kind] > 0 for kind in ("gateway", "router", "raft_peer", "agent_self", "local_registry"))
    assert "scheduled_actor" not in times, "every kind has a name"


def test_a_blocked_proxy_is_reported(agents, faults, tmp_path):
    with contextlib.closing(mesh_proxy.mesh(agents(), tmp_path)) as mesh:
        back = mesh.service().start(environment=faults.environment)
        _, application = mesh.connect(mesh.caller(back), back)
        with faults("hang call=encrypt poison"):
            application.sendall(b"poison")
            thread = wait_for_stall(back.proxy.log, "proxy", "proxy_connection")
        wait_for_recovery(back.proxy.log, thread)
        assert series(back.proxy.get("/metrics")[1], "runtime_stalls") == {"proxy": 1}


@pytest.mark.parametrize("recovers", [True, False])
def test_the_agent_logs_the_stack_of_a_blocked_sidecar_host(agents, faults, tmp_path, recovers):
    node = wait_for_ca(agents(config=METRICS, environment=faults.environment))
    with contextlib.closing(Mesh(tmp_path)) as mesh:
        back = mesh.service(node, "back", hosted=True)
        port = mesh.service(node, "front", ["back"], hosted=True).to["back"]
        served_by(port, back)
        with opened(port) as connection, faults("hang call=encrypt poison"):
            connection.sendall(b"poison")
            read_log = (node.data_dir / "sidecars" / "stderr").read_text if recovers else node.log_text
            thread = wait_for_stall(read_log, "proxy", "proxy_connection")
        if recovers:
            wait_for_recovery(node.log_text, thread)
            wait_for(lambda: agent_series(node, "runtime_stalls")["proxy"] == 1)

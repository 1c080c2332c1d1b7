"""Restarts, leaves and removals of servers cost no request, no session and no quorum."""

import concurrent.futures
import contextlib
import signal
import subprocess
import threading

import pytest

from support.agent import BINARY, wait_for
from support.datacenter import datacenter, peers, voters
from support.sites import site, wan_address

KEEP_DEAD = {"cleanup_dead_servers": False}


def run(agent, *words):
    done = subprocess.run([BINARY, *words, f"-http-addr=127.0.0.1:{agent.port}"], capture_output=True, text=True, timeout=60)
    return done.returncode, done.stdout + done.stderr


@contextlib.contextmanager
def no_failure(requests):
    """Repeats each (agent, method, path) on a thread of its own."""
    ended = threading.Event()
    running = threading.Barrier(len(requests) + 1, timeout=30)

    def repeat(agent, method, path):
        responses = [agent.request(method, path)]
        running.wait()
        while not ended.is_set():
            responses.append(agent.request(method, path))
        return [(method, path, each.status, each.text) for each in responses if each.status != 200]

    with concurrent.futures.ThreadPoolExecutor(len(requests)) as pool:
        results = [pool.submit(repeat, *each) for each in requests]
        try:
            running.wait()
            yield
        finally:
            ended.set()
    assert [failure for each in results for failure in each.result()] == []


def test_a_rolling_restart_fails_no_request(agents):
    remote = site(agents, "dc2").server()
    dc = datacenter(agents, KEEP_DEAD, retry_join_wan=[wan_address(remote)])
    session = dc.client.put("/v1/session/create", {"TTL": "60s", "Node": dc.leader(), "Checks": [], "NodeChecks": []}).json()["ID"]
    assert dc.client.put("/v1/kv/quiet").status == 200
    index = dc.client.get("/v1/kv/quiet").headers["x-consul-index"]
    requests = [
        *[("PUT", "/v1/kv/k?dc=dc1"), ("PUT", "/v1/kv/k?dc=dc2")] * 2,
        ("GET", "/v1/kv/quiet?dc=dc1"),
        ("GET", f"/v1/kv/quiet?dc=dc1&index={index}&wait=200ms"),
        ("PUT", f"/v1/session/renew/{session}?dc=dc1"),
    ]
    for pick, how in [(dc.leader, signal.SIGTERM), (dc.follower, signal.SIGTERM), (dc.leader, signal.SIGINT)]:
        for each in dc.servers.values():
            wait_for(lambda each=each: each.get("/v1/catalog/nodes?dc=dc2").status == 200, what="the federation")
            wait_for(lambda each=each: each.get("/v1/kv/quiet").status == 200, what="the catch-up")
        stopping = dc.servers[pick()]
        other = next(each for each in dc.servers.values() if each is not stopping)
        with no_failure([(agent, *each) for agent in (dc.client, other, remote) for each in requests]):
            assert stopping.stop(how) == 1
            stopping.start()
        assert "agent: timed out" not in stopping.log_text()


def test_concurrent_leaves_keep_the_quorum(agents):
    dc = datacenter(agents, KEEP_DEAD)
    leaving = [dc.servers.pop(name) for name in (dc.leader(), dc.follower())]
    with no_failure([(dc.client, "PUT", "/v1/kv/k")]), concurrent.futures.ThreadPoolExecutor() as pool:
        assert list(pool.map(lambda each: run(each, "leave"), leaving)) == [(0, "Graceful leave complete\n")] * 2
    assert list(peers(dc.client)) == list(dc.servers)
    assert [each.process.wait(10) for each in leaving] == [0, 0]
    assert dc.client.put("/v1/kv/k").text == "true"


def test_a_leave_waits_for_the_removal_of_a_server_that_is_already_gone(agents):
    """As it is for a moment in concurrent leaves."""
    dc = datacenter(agents, KEEP_DEAD)
    leader, gone = dc.servers.pop(dc.leader()), dc.follower()
    removal = f"/v1/operator/raft/peer?id={peers(leader)[gone]['ID']}"
    dc.servers.pop(gone).kill()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        left = pool.submit(run, leader, "leave")
        wait_for(lambda: "waiting for a quorum" in leader.log_text(), what="the wait")
        assert leader.request("DELETE", removal).status == 200
        assert left.result() == (0, "Graceful leave complete\n")
    assert leader.process.wait(10) == 0
    assert list(peers(dc.client)) == list(dc.servers)


def test_a_removal_that_loses_the_quorum_must_be_forced(agents):
    dc = datacenter(agents, KEEP_DEAD)
    leader = dc.servers.pop(dc.leader())
    (name, needed), (_, dead) = dc.servers.items()
    remove = ["operator", "raft", "remove-peer", f"-id={peers(leader)[name]['ID']}"]
    dead.kill()
    code, text = run(needed, *remove)
    assert code == 1 and "409" in text and "would lose the quorum" in text
    code, text = run(needed, "leave")
    assert code == 1 and "1 of the 2 remaining voters" in text
    assert len(voters(leader)) == 3 and needed.put("/v1/kv/k").text == "true"
    assert leader.request("DELETE", "/v1/operator/raft/peer?id=a&force=perhaps").status == 400

    assert "the removal is pending" in run(needed, *remove, "-force")[1]
    assert name not in peers(leader, "?stale")
    assert [leader.stop(), needed.stop()] == [1, 1]  # also without a quorum
    assert "agent: timed out" not in leader.log_text() + needed.log_text()


@pytest.mark.parametrize("fails_first", [False, True])
def test_a_server_that_returns_as_a_client_leaves_raft(agents, fails_first):
    dc = datacenter(agents, KEEP_DEAD)
    former = dc.servers.pop(dc.follower())
    wait_for(lambda: len(dc.client.get("/v1/catalog/service/consul").json()) == 3, what="three servers in the catalog")
    former.stop()
    if fails_first:
        wait_for(lambda: dc.client.get("/v1/health/state/critical").json(), what="the failure")
    former.command = [word for word in former.command if word not in ("-server", "-bootstrap-expect=3")]
    former.start()
    wait_for(lambda: sorted(peers(former)) == sorted(dc.servers), what="the removal")
    wait_for(lambda: len(former.get("/v1/catalog/service/consul").json()) == 2, what="two servers in the catalog")
    wait_for(lambda: former.get("/v1/operator/autopilot/health").status == 200, what="health")


def test_autopilot_removes_a_voter_without_ending_its_ttl_sessions(agents):
    dc = datacenter(agents, {"server_stabilization_time": "100ms"})
    name = dc.follower()
    holder, leader = dc.servers[name], dc.servers[dc.leader()]
    wait_for(lambda: holder.get(f"/v1/catalog/node/{name}").json(), what="the node")
    session = holder.put("/v1/session/create", {"TTL": "120s", "Checks": [], "NodeChecks": []}).json()["ID"]
    assert holder.put(f"/v1/kv/lock?acquire={session}").text == "true"
    holder.kill()
    wait_for(lambda: name not in peers(leader), seconds=20, what="the removal")
    assert name in run(leader, "members", "-status=failed")[1]
    assert leader.get("/v1/kv/lock").json()[0]["Session"] == session
    holder.start()
    wait_for(lambda: name in voters(leader), what="its return")


def test_a_leaving_client_does_not_register_its_services_again(agents):
    server = agents()
    client = agents("-node=c1", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, config={"service": {"name": "web"}})
    wait_for(lambda: "serfHealth" in server.get("/v1/health/service/web").text, what="the registration")
    assert client.stop(seconds=30) == 0
    wait_for(lambda: "member c1: alive -> left" in server.log_text(), what="the removal")
    assert server.get("/v1/catalog/service/web").json() == []

"""Client agents and a server that has lost the other servers, but still responds to them."""

import json
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from faults.chaos.api import Api
from faults.cluster import LOCKED
from faults.test_access import ask
from support.access import ROOT
from support.agent import BINARY, wait_for
from support.problems import problem

REVOKED_WITHIN_S = 5


def block(node, *others):
    """Only RPC and Raft, and only those of the last call: gossip reports nobody."""
    rules = "add table ip rpc; flush table ip rpc; add chain ip rpc in { type filter hook input priority 0; }"
    for other in others:
        for port in ("sport", "dport"):
            rules += f"; add rule ip rpc in ip saddr {other.address} tcp {port} 8300 drop"
    node.network.run("nft", rules)


def set_intention(node, action):
    entry = {"Kind": "service-intentions", "Name": "db", "Sources": [{"Name": "web", "Action": action}]}
    assert node.put("/v1/config", entry).status == 200


def age(node):
    lines = node.get("/v1/agent/metrics?format=prometheus").text.splitlines()
    return next(float(line.split()[-1]) for line in lines if line.startswith("consul_state_age_seconds"))


class Scene:
    """A client agent whose queries all wait at one follower."""

    def __init__(self, datacenter):
        self.client = datacenter.nodes[-1]
        wait_for(lambda: self.client.get("/v1/operator/autopilot/health").json()["FailureTolerance"] == 1, 30)
        self.leader = datacenter.leader()
        self.follower, other = datacenter.followers()
        self.domain = self.leader.get("/v1/connect/ca/roots").json()["TrustDomain"]
        self.quorum = (self.leader, other)
        set_intention(self.leader, "allow")
        self.leader.put("/v1/kv/key", 1)
        self.token = self.leader.put("/v1/acl/token", {"Policies": [{"Name": "global-management"}]}).json()
        block(self.client, *self.quorum)
        wait_for(lambda: self.authorized() and self.statuses() == {200}, 30, what="access through the follower")

    def authorized(self):
        """None: the agent cannot tell."""
        body = {"Target": "db", "ClientCertURI": f"spiffe://{self.domain}/ns/default/dc/dc1/svc/web"}
        response = ask(self.client, "POST", "/v1/agent/connect/authorize", body=body)
        return response.json()["Authorized"] if response.status == 200 else None

    def statuses(self):
        paths = ("/v1/agent/self", "/v1/kv/key?stale", "/v1/catalog/services?cached")
        return {ask(self.client, "GET", path, self.token["SecretID"]).status for path in paths}

    def revoke(self):
        set_intention(self.leader, "deny")
        assert ask(self.leader, "DELETE", f"/v1/acl/token/{self.token['AccessorID']}", ROOT).status == 200
        assert self.leader.put("/v1/kv/key", 2).status == 200

    def is_revoked(self):
        return self.authorized() is False and self.statuses() == {403}


@pytest.fixture
def scene(start_datacenter):
    telemetry = {"prometheus_retention_time": "1h", "disable_hostname": True}
    return Scene(start_datacenter(clients=1, performance={"rpc_hold_timeout": "2s"}, telemetry=telemetry))


def test_an_agent_leaves_the_server_and_never_returns_to_its_state(scene):
    client = scene.client
    index = client.get("/v1/kv/key").headers["x-consul-index"]
    with ThreadPoolExecutor() as pool:
        watches = [pool.submit(client.get, f"/v1/kv/key?raw&index={index}&wait=20s{mode}", 30) for mode in ("", "&stale")]
        block(client)
        block(scene.follower, *scene.quorum)
        scene.revoke()
        wait_for(scene.is_revoked, REVOKED_WITHIN_S, what="the revocations")
        assert [watch.result(REVOKED_WITHIN_S).text for watch in watches] == ["2", "2"]
    assert client.put("/v1/kv/other", 1).status == 200
    assert age(client) == 0

    denied_at = scene.leader.get("/v1/config/service-intentions/db").json()["ModifyIndex"]
    stored = client.disk / "data" / "seen-state"
    wait_for(lambda: int(dict(map(str.split, stored.read_text().splitlines()))["index"]) > denied_at)
    block(client, *scene.quorum)
    for restarts in (False, True):
        if restarts:
            client.kill()
            client.start()
        wait_for(lambda: client.get("/v1/status/leader").text == json.dumps(""), 30, what="the follower's response")
        assert not scene.authorized()
        assert 200 not in scene.statuses()


def test_an_outdated_server_is_used_until_a_current_one_can_be_reached(scene):
    client = scene.client
    block(scene.follower, *scene.quorum)
    scene.revoke()
    wait_for(lambda: age(client) > 4, what="the age of the agent's state")
    stale = client.get("/v1/kv/key?stale&raw")
    assert (stale.text, stale.headers["x-consul-knownleader"]) == ("1", "false")
    assert int(stale.headers["x-consul-lastcontact"]) > 3000
    assert int(ask(client, "GET", "/v1/catalog/services?cached", scene.token["SecretID"]).headers["age"]) > 3
    assert scene.authorized()
    block(client)
    wait_for(lambda: age(client) == 0, 15, what="a connection to a current server")
    wait_for(scene.is_revoked, REVOKED_WITHIN_S, what="the revocations")


def test_a_read_that_waits_at_an_outdated_server_moves_to_a_current_one(start_datacenter):
    telemetry = {"prometheus_retention_time": "1h", "disable_hostname": True}
    scene = Scene(start_datacenter(clients=1, performance={"rpc_hold_timeout": "30s"}, telemetry=telemetry))
    block(scene.follower, *scene.quorum)
    scene.revoke()
    wait_for(lambda: age(scene.client) > 4, what="the age of the agent's state")
    with ThreadPoolExecutor() as pool:
        reads = [pool.submit(scene.client.get, f"/v1/kv/key?raw{mode}", 15) for mode in ("", "&consistent")]
        sent_at = age(scene.client)
        wait_for(lambda: age(scene.client) > sent_at + 1)
        block(scene.client)
        assert [read.result(REVOKED_WITHIN_S).text for read in reads] == ["2", "2"]


def revoke_at_forwarding_server(scene):
    """The follower gets no log entries, but can forward reads."""
    server = scene.client = scene.follower
    wait_for(lambda: scene.authorized() and scene.statuses() == {200})
    block(server)
    server.network.run("nft", "add rule ip rpc in tcp dport 8300 drop")
    scene.revoke()

    def status():
        return ask(server, "GET", "/v1/kv/key?stale", scene.token["SecretID"]).status

    wait_for(lambda: scene.authorized() is False and status() == 403, REVOKED_WITHIN_S, what="the revocations")
    return server, status


def stop(node):
    node.process.send_signal(signal.SIGINT)
    assert node.expect_end(30) == 1  # as Consul, when it stops without leaving


def start_alone(scene, server):
    block(server, *scene.quorum)
    server.start()
    wait_for(lambda: server.get("/v1/status/leader").text == json.dumps(""), 30, what="the server's API")


def test_a_server_that_hears_no_leader_reads_from_another_and_does_not_go_back(scene):
    server, status = revoke_at_forwarding_server(scene)
    assert server.get("/v1/kv/key?stale&raw").text == "2"
    assert ask(server, "GET", "/v1/agent/self", scene.token["SecretID"]).status == 403
    block(server, *scene.quorum)
    assert [status() for _ in range(2)] == [500, 500]
    assert [ask(server, "GET", "/v1/agent/self", token).status for token in (scene.token["SecretID"], ROOT)] == [403, 200]
    assert not scene.authorized()


@pytest.mark.parametrize("crashes", [False, True], ids=["stop", "crash"])
def test_a_restart_does_not_undo_revocations_that_a_server_has_forwarded(scene, crashes):
    server, status = revoke_at_forwarding_server(scene)
    marker = server.disk / "data" / "seen-state.newer"
    if crashes:
        wait_for(marker.exists)
    server.configure(acl=LOCKED | {"tokens": LOCKED["tokens"] | {"agent_recovery": "recovery"}})
    for _ in range(2):  # the second run has forwarded nothing
        server.kill() if crashes else stop(server)
        start_alone(scene, server)
        assert not scene.authorized()
        assert 200 not in scene.statuses()
    assert f"stop it and run `troupe data-dir recover -serve-outdated {marker.parent}`" in server.log_text()
    assert "-serve-outdated" in problem(Api(server, 15), "state_behind")["NextStep"]
    refusal = ask(server, "PUT", "/v1/agent/cluster/forget", "recovery")
    assert refusal.status == 409 and "incomplete" in refusal.text

    block(server)
    wait_for(lambda: not marker.exists(), 30, what="the server to catch up without a read")
    assert scene.authorized() is False and status() == 403
    server.kill() if crashes else stop(server)
    start_alone(scene, server)
    assert server.get("/v1/kv/key?stale&raw").text == "2"


def test_deleting_the_marker_lets_a_cut_off_server_serve_its_own_state(scene):
    server, _ = revoke_at_forwarding_server(scene)
    stop(server)
    subprocess.run([BINARY, "data-dir", "recover", "-serve-outdated", server.disk / "data"], check=True)
    start_alone(scene, server)
    wait_for(lambda: server.get("/v1/kv/key?stale&raw").text == "1", 30)


def test_a_server_that_has_forwarded_revocations_can_recover_a_lost_quorum(scene):
    server, _ = revoke_at_forwarding_server(scene)
    stop(server)
    for lost in scene.quorum:
        lost.kill()
    data = server.disk / "data"
    assert (data / "seen-state.newer").exists()
    (data / "raft").mkdir(exist_ok=True)
    peer = {"id": (data / "node-id").read_text().strip(), "address": f"{server.address}:8300"}
    (data / "raft" / "peers.json").write_text(json.dumps([peer]))
    server.start()
    wait_for(lambda: not (data / "seen-state.newer").exists(), 30, what="the recovery")
    wait_for(lambda: server.get("/v1/kv/key?stale&raw").text == "1", 30)


def test_reads_move_to_a_new_leader_before_the_link_to_the_old_one_times_out(start_datacenter):
    datacenter = start_datacenter()
    wait_for(lambda: datacenter.leader().get("/v1/operator/autopilot/health").json()["FailureTolerance"] == 1, 30)
    leader = datacenter.leader()
    assert leader.put("/v1/kv/key", 1).status == 200

    def read(server):
        return server.get("/v1/kv/key?raw&consistent", 15).text

    # Late pongs lengthen a link's timeout. Each pause is shorter than an election timeout.
    for _ in range(8):
        leader.pause()
        time.sleep(0.4)
        leader.go_on()
        assert read(leader) == "1"
    leader, followers = datacenter.leader(), datacenter.followers()
    block(leader, *followers)
    for follower in followers:
        block(follower, leader)
    with ThreadPoolExecutor() as pool:
        reads = [pool.submit(read, follower) for follower in followers]
        datacenter.leader(followers[0], but_not=leader)
        assert [each.result(2) for each in reads] == ["1", "1"]

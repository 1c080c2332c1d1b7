"""A client agent whose server restarts or stands still: what waits there goes on, what is fired comes once."""
import shutil
import signal
import subprocess
import threading
import time

import pytest

from support.agent import wait_for
from support.ports import free_port
from support.recovery import metric


class request(threading.Thread):
    """One that takes its time."""

    def __init__(self, agent, method, path):
        super().__init__(daemon=True)
        self.agent, self.method, self.path, self.answer = agent, method, path, None
        self.start()

    def run(self):
        self.answer = self.agent.request(self.method, self.path, timeout=60)


@pytest.fixture
def server(agents):
    return agents()


@pytest.fixture
def client(agents, server):
    return agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False)


def test_a_waiting_query_outlives_its_server_however_that_ends(server, client):
    server.put("/v1/kv/k", "1")
    index = client.get("/v1/kv/k").headers["x-consul-index"]
    waiting = [request(client, "GET", f"/v1/{path}index={index}&wait=50s")
               for path in ("kv/k?", "kv/k?stale&", "kv/?recurse&", "kv/k?consistent&")]
    for end in (server.stop, server.kill):
        end()
        server.start()
        client.wait_for_leader()
    assert [each.answer for each in waiting] == [None] * 4
    server.put("/v1/kv/k", "2")
    for each in waiting:
        each.join(10)
        assert each.answer.status == 200, each.answer.text
        assert each.answer.json()[0]["Value"] == "Mg==", each.path


def test_a_resent_query_that_times_out_returns_all_rows(agents):
    server = agents(config={"telemetry": {"prometheus_retention_time": "10m", "disable_hostname": True}})
    client = agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False)
    server.put("/v1/kv/k", "1")
    server.put("/v1/catalog/register", {"Node": "other", "Address": "127.0.0.9", "Service": {"Service": "web"}})
    paths = ("kv/k?raw", "kv/?recurse", "health/service/web?passing", "catalog/service/web?stale")
    before = {path: client.get(f"/v1/{path}") for path in paths}
    others = metric(server, "rpc.queries_blocking")
    waiting = {path: request(client, "GET", f"/v1/{path}&index={before[path].headers['x-consul-index']}&wait=8s") for path in paths}
    wait_for(lambda: metric(server, "rpc.queries_blocking") >= others + len(paths), what="the queries to block")
    server.kill()
    assert [each.answer for each in waiting.values()] == [None] * len(paths)
    server.start()
    for path, each in waiting.items():
        each.join(30)
        assert (each.answer.status, each.answer.text) == (200, before[path].text), path
        assert each.answer.headers["x-consul-index"] == before[path].headers["x-consul-index"]


def test_an_event_comes_once_though_it_was_sent_again(server, client):
    def events():
        return [event["Name"] for event in client.get("/v1/event/list").json()]

    def connections():
        listed = subprocess.check_output(["ss", "-Htn", "state", "established", f"sport = :{server.ports['server']}"], text=True)
        return {row.split()[-1] for row in listed.splitlines()}

    assert client.put("/v1/kv/k", "1").status == 200
    before = connections()
    server.pause()
    fired = request(client, "PUT", "/v1/event/fire/deploy")
    try:
        wait_for(lambda: connections() - before, every=0.1, what="a new connection")
    finally:
        server.process.send_signal(signal.SIGCONT)
    fired.join(10)
    assert fired.answer.status == 200, fired.answer.text
    wait_for(lambda: "deploy" in events(), what="the event")
    # Behind whatever else the pool has to tell.
    assert client.put("/v1/event/fire/last").status == 200
    wait_for(lambda: "last" in events(), what="the last event")
    assert sorted(events()) == ["deploy", "last"]


def test_before_there_is_a_server_each_question_is_answered_at_once(agents):
    lan = free_port()
    client = agents("-node=n2", f"-retry-join=127.0.0.1:{lan}", "-retry-interval=1s", server=False, wait=False)
    wait_for(lambda: client.get("/v1/agent/self").status == 200, what="the agent")
    for method, path in (("GET", "/v1/kv/a"), ("GET", "/v1/kv/a?stale"), ("GET", "/v1/kv/a?index=7"),
                         ("PUT", "/v1/kv/a"), ("GET", "/v1/catalog/nodes"), ("GET", "/v1/health/service/web?cached"),
                         ("PUT", "/v1/session/create"), ("GET", "/v1/status/leader")):
        told = client.request(method, path, timeout=5)
        assert (told.status, told.text) == (500, "No known Consul servers"), path
    # What the agent itself has to tell waits for the first server.
    assert client.put("/v1/agent/service/register", {"Name": "web"}, timeout=5).status == 200
    ports = {"http": free_port(), "dns": -1, "server": free_port(), "serf_lan": lan, "serf_wan": free_port(),
             "grpc": -1, "grpc_tls": -1}
    server = agents(config={"ports": ports}, port=ports["http"])
    wait_for(lambda: server.get("/v1/catalog/service/web").json(), what="the service in the catalog")
    assert client.put("/v1/kv/a", "1").text == "true"


def node_id(agent):
    return agent.get("/v1/agent/self").json()["Config"]["NodeID"]


def instances(server):
    """Of the service web: the ids of their nodes, and whether all their checks pass."""
    return {row["Node"]["ID"]: all(check["Status"] == "passing" for check in row["Checks"])
            for row in server.get("/v1/health/service/web").json()}


def test_services_return_after_a_removal_that_the_agent_did_not_see(server, client):
    """The leader removes a node that left, and registers it when it is back. A watch may see only the result."""
    wait_for(lambda: server.get("/v1/health/node/n2").json(), what="serfHealth")
    assert client.put("/v1/agent/service/register", {"Name": "web"}).status == 200
    node = {"Node": "n2", "ID": node_id(client), "Address": "127.0.0.1"}
    check = {"Node": "n2", "CheckID": "serfHealth", "Name": "Serf Health Status", "Status": "passing"}
    steps = [{"Node": {"Verb": verb, "Node": node}} for verb in ("delete", "set")] + [{"Check": {"Verb": "set", "Check": check}}]
    for _ in range(2):  # a comparison that the start caused could hide the first
        response = server.put("/v1/txn", steps)
        assert response.status == 200, response.text
        wait_for(lambda: server.get("/v1/catalog/service/web").json(), what="the service")


def test_one_that_starts_anew_under_its_name_is_back_at_once(server, client):
    assert client.put("/v1/agent/service/register", {"Name": "web"}).status == 200
    before = node_id(client)
    wait_for(lambda: instances(server) == {before: True}, what="the service")
    for _ in range(2):
        client.kill()
        shutil.rmtree(client.data_dir)
        client.start()
        assert client.put("/v1/agent/service/register", {"Name": "web"}).status == 200
        after = node_id(client)
        assert after != before
        wait_for(lambda: instances(server) == {after: True}, what="the new one alone")
        before = after


def test_one_that_starts_anew_elsewhere_is_back_once_the_old_one_is_gone(agents, server):
    """As a container does: with another address and without its data."""
    def start():
        made = agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, wait=False)
        wait_for(lambda: made.put("/v1/agent/service/register", {"Name": "web"}).status == 200, what="the agent")
        return made

    client = start()
    wait_for(lambda: instances(server) == {node_id(client): True}, what="the service")
    client.kill()
    client = start()
    wait_for(lambda: instances(server) == {node_id(client): True}, seconds=30, what="the new one alone")


def test_one_that_lives_keeps_its_name_and_its_services(agents, server, client):
    assert client.put("/v1/agent/service/register", {"Name": "web"}).status == 200
    wait_for(lambda: instances(server) == {node_id(client): True}, what="the service")
    before = server.get("/v1/catalog/service/web").json()
    other = agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, wait=False)
    wait_for(lambda: other.get("/v1/agent/self").status == 200, what="the other one")
    other.put("/v1/agent/service/register", {"Name": "db"})
    wait_for(lambda: f":{client.ports['serf_lan']} has this node's name or ID" in other.log_text(), what="a refusal")
    wait_for(lambda: "Name conflict for 'n2'" in server.log_text(), what="the conflict")
    assert server.get("/v1/catalog/service/web").json() == before, "not even taken out and put back"


def test_an_idle_client_is_current_between_its_pings_but_not_once_its_server_hangs(agents, server):
    join = f"-retry-join=127.0.0.1:{server.ports['serf_lan']}"
    client = agents("-node=n2", join, server=False, config={"telemetry": {"prometheus_retention_time": "1h", "disable_hostname": True}})
    wait_for(lambda: len(server.get("/v1/catalog/nodes").json()) == 2, what="the client's registration")
    current_since = time.monotonic()

    def has_stayed_current():
        nonlocal current_since
        if metric(client, "state.age_seconds") > 0:
            current_since = time.monotonic()
        return time.monotonic() - current_since > 9

    wait_for(has_stayed_current, seconds=40, every=0.1, what="two ping intervals without an age")
    server.pause()
    try:
        wait_for(lambda: metric(client, "state.age_seconds") > 2, what="an age")
    finally:
        server.process.send_signal(signal.SIGCONT)

"""What the catalog says of client agents while servers or they themselves come, go and are cut off."""
import json
import signal
import time

import pytest

from support.agent import wait_for

# The guarantees of deploy/docs/production.md#guarantees.
SOON_S = 3
HUNG_LEADER_S = 5

REJOIN_S = 20


def register(node, service, port=80, **check):
    body = {"Name": service, "Port": port, "Check": {"TTL": "1h", "Status": "passing", **check}}
    return node.put("/v1/agent/service/register", body, timeout=20)


def instances(asked, service, how=""):
    return {row["Node"]["Node"]: all(check["Status"] == "passing" for check in row["Checks"])
            for row in asked.get(f"/v1/health/service/{service}{how}").json()}


def members(asked):
    return {member["Name"] for member in asked.get("/v1/agent/members").json()}


def wait_for_instances(asked, service, wanted, what, seconds=SOON_S):
    seen = {}

    def is_so():
        seen["now"] = instances(asked, service)
        return seen["now"] == wanted

    try:
        wait_for(is_so, seconds=seconds, what=what)
    except AssertionError as late:
        differing = {name: (wanted.get(name), seen["now"].get(name)) for name in wanted.keys() | seen["now"].keys()
                     if wanted.get(name) != seen["now"].get(name)}
        raise AssertionError(f"{what}: wanted and seen after {seconds} s: {differing}") from late


@pytest.mark.safety
def test_a_server_that_starts_forgets_nobody_whom_it_cannot_hear(start_datacenter):
    datacenter = start_datacenter(servers=3, clients=4)
    clients = [node for node in datacenter.nodes if not node.is_server]
    for client in clients:
        assert register(client, "web").status == 200
    far, near = clients[:3], clients[3]
    wait_for(lambda: all(near.name in (server.disk / "data" / "serf" / "local.snapshot").read_text()
                         for server in datacenter.servers), what="it in each server's snapshot of the pool")
    datacenter.switch.part(*(client.name for client in far))
    for server in datacenter.servers:
        server.kill()
    for server in datacenter.servers:
        server.start()
    datacenter.leader(asked=near)
    wait_for(lambda: all(near.name in members(server) for server in datacenter.servers), seconds=SOON_S,
             what="the near one in each server's view, whoever else is silent")
    # They are shown as what they are, not reached; and nothing of them is lost.
    gone = {client.name: client is near for client in clients}
    wait_for(lambda: instances(near, "web") == gone, seconds=60, what="the far ones critical")
    datacenter.switch.heal()
    # Gossip contacts failed members at random, so the catalog's guarantee starts when the leader has heard from them.
    wait_for(lambda: [member["Status"] for member in datacenter.leader().get("/v1/agent/members").json()] == [1] * 7, seconds=REJOIN_S,
             what="the far ones alive at the leader")
    wait_for_instances(near, "web", dict.fromkeys(gone, True), "all back")


def test_client_agents_that_leave_and_start_at_once_keep_their_services(start_datacenter):
    datacenter = start_datacenter(servers=3, clients=13)
    observer, *clients = (node for node in datacenter.nodes if not node.is_server)
    for client in clients:
        assert register(client, "web").status == 200
    for _ in range(2):
        for client in clients:
            client.process.send_signal(signal.SIGTERM)
        for client in clients:
            client.process.wait(20)
            client.start()
        datacenter.wait_until_whole()
        wait_for_instances(observer, "web", {client.name: True for client in clients}, "all of them")


def test_a_change_reaches_the_catalog_once_there_is_a_leader(start_datacenter):
    datacenter = start_datacenter()
    client = datacenter.nodes[-1]
    assert register(client, "web").status == 200
    for status in ("fail", "pass", "fail"):
        leader = datacenter.leader()
        other = datacenter.followers()[0]
        leader.pause()
        changed = time.monotonic()
        assert client.put(f"/v1/agent/check/{status}/service:web", None).status == 200
        datacenter.leader(asked=other, but_not=leader)
        seconds = max(SOON_S, changed + HUNG_LEADER_S - time.monotonic())
        wait_for_instances(other, "web", {client.name: status == "pass"}, f"{status} in the catalog", seconds)
        leader.go_on()
        # What the old leader was told then does not come back.
        until = time.monotonic() + 1
        while time.monotonic() < until:
            wait_for_instances(other, "web", {client.name: status == "pass"}, f"{status} still")


@pytest.mark.long
def test_a_change_reaches_the_catalog_after_a_long_time_without_a_leader(start_datacenter):
    datacenter = start_datacenter(clients=1, performance={"rpc_hold_timeout": "1s"})
    client = datacenter.nodes[-1]
    assert register(client, "web").status == 200
    wait_for(lambda: sum(each["Voter"] for each in client.get("/v1/operator/raft/configuration").json()["Servers"]) == 3, 30,
             what="three voters")
    # Only Raft is cut: a change in gossip would wake the agent.
    servers = ", ".join(each.address for each in datacenter.servers)
    for each in datacenter.servers:
        each.network.run("nft", "add table ip raft; add chain ip raft in { type filter hook input priority 0; }; "
                         f"add rule ip raft in ip saddr {{ {servers} }} tcp dport 8300 drop")
    wait_for(lambda: all(each.get("/v1/status/leader").json() == "" for each in datacenter.servers), what="no leader")
    before = client.log_text().count("failed to sync")
    assert client.put("/v1/agent/check/fail/service:web", None).status == 200
    wait_for(lambda: client.log_text().count("failed to sync") >= before + 5, 60, every=0.1, what="five failed attempts")
    for each in datacenter.servers:
        each.network.run("nft", "delete table ip raft")
    # The agent's server may be the last to reconnect.
    wait_for(lambda: all(each.get("/v1/status/leader").json() for each in datacenter.servers), 30, what="a leader")
    wait_for_instances(datacenter.leader(), "web", {client.name: False}, "the change in the catalog")


def test_who_is_cut_off_takes_registrations_at_once_and_tells_them_later(start_datacenter):
    datacenter = start_datacenter()
    client, observer = datacenter.nodes[-1], datacenter.nodes[-2]
    assert register(client, "before").status == 200
    datacenter.switch.part(client.name)
    assert register(client, "first").status == 200  # it finds out that there is no way
    began = time.monotonic()
    for n in range(20):
        assert register(client, f"web-{n}").status == 200
    assert client.put("/v1/agent/service/deregister/before", None).status == 200
    assert time.monotonic() - began < 2
    datacenter.switch.heal()
    wait_for(lambda: all(instances(observer, f"web-{n}") == {client.name: True} for n in range(20)), seconds=SOON_S,
             what="all of them in the catalog")
    wait_for_instances(observer, "before", {}, "the one that was removed")


def start_anew(node, observer, **settings):
    """Leaves, and starts without its data and with these settings."""
    node.process.send_signal(signal.SIGTERM)
    node.process.wait(20)
    wait_for(lambda: node.name not in instances(observer, f"on-{node.name}"), seconds=REJOIN_S, what="its removal")
    file = node.home / "agent.json"
    file.write_text(json.dumps({**json.loads(file.read_text()), **settings}))
    node.wipe()
    node.start()
    wait_for(lambda: node.get("/v1/agent/self").status == 200, seconds=REJOIN_S, what="the agent")


def test_a_node_whose_name_begins_another_ones_id_is_not_taken_for_it(start_datacenter):
    datacenter = start_datacenter(clients=3)
    observer, other, client = datacenter.nodes[-3:]
    start_anew(other, observer, node_id="db100000-0000-0000-0000-000000000000")
    # Registered only now: while the leader takes the name for one that has left, it removes what is registered under it.
    wait_for(lambda: datacenter.serf_health(observer, other) == "passing", seconds=REJOIN_S, what="the other one alive")
    assert register(other, "web").status == 200
    wait_for(lambda: instances(observer, "web") == {other.name: True}, seconds=REJOIN_S, what="the other one's service")
    start_anew(client, observer, node_name="db1", services=[{"name": "web", "port": 80, "check": {"ttl": "1h", "status": "passing"}}])
    wait_for(lambda: instances(observer, "web") == {other.name: True, "db1": True}, seconds=REJOIN_S, what="both")


@pytest.mark.parametrize("role", ["server", "client"])
@pytest.mark.safety
def test_a_service_that_was_refused_for_want_of_room_is_not_there_after_a_restart(start_datacenter, role):
    datacenter = start_datacenter(disk_megabytes=48)
    node = datacenter.nodes[-1] if role == "client" else datacenter.followers()[0]
    assert register(node, "web", port=80).status == 200
    # The service's own file finds room, a check with so much to say does not.
    node.fill_disk(but_bytes=100_000)
    assert register(node, "web", port=81, Notes="x" * 200_000).status == 500
    assert register(node, "db", Notes="x" * 200_000).status == 500
    node.kill()
    node.free_disk()
    node.start()
    datacenter.wait_until_whole()
    services = node.get("/v1/agent/services").json()
    assert services["web"]["Port"] == 80 and "db" not in services
    assert "service:web" in node.get("/v1/agent/checks").json()

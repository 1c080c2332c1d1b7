"""A second host with a live node's name or ID, and the false alarm: a node that has moved."""

import shutil
import signal
import uuid

import pytest

from support.agent import wait_for
from support.certificates import authority
from support.command import command
from support.datacenter import peers
from support.problems import all_clear, list_when, problem
from support.recovery import read_keys, three_servers, write_keys

pytestmark = pytest.mark.safety

ID = "00000000-0000-0000-0000-000000000001"


def host(agents, server, address, name, node_id, service):
    flags = [f"-node={name}", f"-node-id={node_id}", f"-bind={address}", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}"]
    return agents(*flags, "-retry-interval=1s", server=False, wait=False, config={"service": {"name": service}})


def addresses(server, service):
    return [row["Node"]["Address"] for row in server.get(f"/v1/health/service/{service}?passing").json()]


@pytest.mark.parametrize(("name", "same_id"), [("web", True), ("web", False), ("other", True)])
def test_a_clone_writes_nothing_and_is_reported(agents, name, same_id):
    server = agents()
    original = host(agents, server, "127.0.0.2", "web", ID, "original")
    wait_for(lambda: addresses(server, "original") and server.get("/v1/health/node/web").json(), what="the original")
    session = original.put("/v1/session/create").json()["ID"]
    before = server.get("/v1/catalog/node/web").json()
    clone = host(agents, server, "127.0.0.3", name, ID if same_id else uuid.uuid4(), "clone")
    for agent in (server, clone):
        assert "127.0.0.3" in problem(agent, "node_conflict")["NextStep"]
    clone.put("/v1/agent/leave")
    assert clone.process.wait(30) == 0
    assert server.get("/v1/catalog/node/web").json() == before and not addresses(server, "clone")
    assert original.put(f"/v1/session/renew/{session}").status == 200


@pytest.mark.parametrize("name", ["web", "other"])
def test_a_node_that_has_moved_registers_once_its_former_address_has_failed(agents, name):
    server = agents()
    former = host(agents, server, "127.0.0.2", "web", ID, "app")
    wait_for(lambda: addresses(server, "app"), what="the first address")
    former.kill()
    moved = host(agents, server, "127.0.0.3", name, ID, "app")
    wait_for(lambda: addresses(server, "app") == ["127.0.0.3"], 60, what="the new address")
    all_clear(moved)


def test_a_former_host_that_resumes_does_not_take_the_id_from_a_renamed_node(agents):
    server = agents()
    former = host(agents, server, "127.0.0.2", "web", ID, "app")
    wait_for(lambda: addresses(server, "app"), what="the first address")
    former.pause()
    moved = host(agents, server, "127.0.0.3", "other", ID, "app")
    wait_for(lambda: addresses(server, "app") == ["127.0.0.3"], 60, what="the new address")
    server.put("/v1/agent/force-leave/web")  # an agent does not join a pool with its ID on a failed member
    moved.wait_for_leader()
    session = moved.put("/v1/session/create").json()["ID"]
    former.process.send_signal(signal.SIGCONT)
    wait_for(lambda: [each["Status"] for each in server.get("/v1/agent/members").json()] == [1] * 3, 60, what="both to be members")
    assert former.put("/v1/agent/service/register", {"Name": "late"}).status == 200
    list_when(former, lambda found: any(each["Kind"] == "node_conflict" and "127.0.0.2" in each["NextStep"] for each in found["Problems"]))
    assert addresses(server, "app") == ["127.0.0.3"] and not addresses(server, "late")
    assert moved.put(f"/v1/session/renew/{session}").status == 200
    moved.kill()
    wait_for(lambda: addresses(server, "late") == ["127.0.0.2"], 90, what="the former host to succeed it")


@pytest.mark.parametrize("original_returns", [True, False], ids=["copied", "moved"])
def test_agents_follow_the_only_server_to_another_host_unless_the_original_ran_beside_it(agents, tmp_path, original_returns):
    server = agents()
    client = host(agents, server, "127.0.0.2", "web", ID, "app")
    keys = write_keys(client, ["before"])
    server.stop()
    data = shutil.copytree(server.data_dir, tmp_path / "copy")
    if original_returns:
        server.start()
        keys |= write_keys(client, ["after"])
        shutil.rmtree(data / "serf")
    flags = ["-bind=127.0.0.9", f"-retry-join=127.0.0.2:{client.ports['serf_lan']}"]
    copy = agents(*flags, data_dir=data, wait=False)
    if original_returns:
        expect_refusal(copy)
        (data / "copy-check").unlink()  # now nothing tells it that it is a copy
        copy.start()
        for agent in (copy, server):
            assert "127.0.0.9" in problem(agent, "node_conflict")["NextStep"]
        server.kill()
        problem(client, "cluster_refused")
        assert read_keys(client, "stale") is None
        copy.kill()
        server.start()
    wait_for(lambda: read_keys(client) == keys, 90, what="the current data")


def expect_refusal(copy):
    assert copy.process.wait(30) == 1 and "this data directory is a copy" in "".join(copy.log_text().splitlines()[-5:])


def test_a_copy_of_an_only_server_that_has_moved_does_not_start(agents, tmp_path):
    former = agents()
    write_keys(former, ["a"])
    former.stop()
    moved = agents("-bind=127.0.0.8", data_dir=former.data_dir)
    write_keys(moved, ["b"])
    moved.kill()
    data = shutil.copytree(moved.data_dir, tmp_path / "copy")
    moved.start()
    expect_refusal(agents("-bind=127.0.0.9", data_dir=data, wait=False))


def test_a_copy_of_a_running_voter_does_not_start_even_while_that_one_restarts(agents, tmp_path):
    three = three_servers(agents)
    original, keys = three.servers["s1"], write_keys(three.client, ["a"])
    original.stop()
    data = shutil.copytree(original.data_dir, tmp_path / "copy", ignore=shutil.ignore_patterns("serf"))
    original.start()
    flags = "-node=s1", "-server", "-bind=127.0.0.9", f"-retry-join=127.0.0.2:{three.ports['serf_lan']}"
    copy = agents(*flags, data_dir=data, server=False, wait=False)
    expect_refusal(copy)
    original.kill()
    copy.start(wait=False)
    expect_refusal(copy)
    assert f"recover -keep-copy {data}`" in copy.log_text()
    assert command(copy, "data-dir", "recover", "-keep-copy", str(data)).returncode == 0
    copy.start(wait=False)
    wait_for(lambda: read_keys(copy) == keys, 90, what="the replacement")
    wait_for(lambda: peers(copy)["s1"]["Address"].startswith("127.0.0.9:") and not (data / "copy-check").exists(), 30, what="the move")
    original.start(wait=False)
    expect_refusal(original)
    assert read_keys(copy) == keys


@pytest.mark.parametrize("case", ["detached", "address reused"])
def test_a_copy_starts_if_it_cannot_displace_the_original(agents, tmp_path, case):
    config = {"tls": {"internal_rpc": authority(tmp_path).sign() | {"verify_incoming": True, "verify_outgoing": True}}}
    original = agents(config=config)
    keys = write_keys(original, ["a"])
    original.stop()
    data = shutil.copytree(original.data_dir, tmp_path / "copy")
    if case == "address reused":
        shutil.rmtree(original.data_dir)
    original.start()
    if case == "detached":
        expect_refusal(agents("-bind=127.0.0.9", config=config, data_dir=data, wait=False))
        shutil.rmtree(data / "serf")
        (data / "copy-check").unlink()
    assert read_keys(agents("-bind=127.0.0.9", config=config, data_dir=data)) == keys

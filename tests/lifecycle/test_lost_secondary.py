"""One token rebuilds a secured secondary datacenter, and no mistake splits one."""

import shutil

import pytest

from support import runbook
from support.agent import wait_for
from support.datacenter import FAST_GOSSIP
from support.problems import list_when
from support.sealed import logs, own_address, run, sealed_datacenter

pytestmark = pytest.mark.safety

FAST = {"gossip_lan": FAST_GOSSIP, "gossip_wan": FAST_GOSSIP, "autopilot": {"server_stabilization_time": "1s"}}
INTENTIONS = {"Kind": "service-intentions", "Name": "db", "Sources": [{"Name": "web", "Action": "deny"}]}


@pytest.fixture
def dc1(agents, tmp_path):
    return sealed_datacenter(agents, tmp_path / "dc1", wan=True, **FAST)


@pytest.fixture
def dc2(agents, tmp_path, dc1):
    dc2 = sealed_datacenter(agents, tmp_path / "dc2", primary=dc1, **FAST)
    dc1.wait_until_serving(dc1.first, "?dc=dc2")
    return dc2


def federate(dc1, *words):
    return run("secure", "federate", *words, **dc1.environment())


def refused(done, *texts):
    assert done.returncode == 1 and all(text in done.stderr for text in texts), done.stdout + done.stderr


def wan_members(dc, agent):
    return {each["Name"]: each["Status"] for each in dc.get(agent, "/v1/agent/members?wan=1").json()}


def wait_until_failed(dc1):
    def has_failed():
        return all(status == 4 for name, status in wan_members(dc1, dc1.first).items() if name.endswith(".dc2"))

    wait_for(has_failed, 60, what="dc2 to fail")


def wait_for_replication(dc1, dc2, agent, at=None):
    name = f"service{own_address().rsplit('.', 1)[1]}"
    assert dc1.put(at or dc1.first, "/v1/config", {"Kind": "service-defaults", "Name": name}).status == 200
    wait_for(lambda: dc2.get(agent, f"/v1/config/service-defaults/{name}").status == 200, 90, what="a replicated config entry")


@pytest.mark.long
@pytest.mark.parametrize("has_snapshot", [False, True])
def test_one_token_rebuilds_a_secondary_on_new_hosts(tmp_path, dc1, dc2, has_snapshot):
    assert dc1.put(dc1.first, "/v1/config", INTENTIONS).status == 200
    wait_for_replication(dc1, dc2, dc2.first)
    client = dc2.join("client", line=dc2.new_line(), services=[{"name": "web"}], **FAST)
    dc2.wait_until_serving(client)
    assert dc2.put(client, "/v1/kv/kept", "yes").status == 200
    dc2.operator("snapshot", "save", str(tmp_path / "dc2.snap"))
    dc2.first.kill()
    wait_until_failed(dc1)
    # A client that is off returns to a cluster that has already replicated the intentions.
    if not has_snapshot:
        client.stop(seconds=60)

    create, join, start = runbook.blocks("recovery.md", "Lost secondary datacenter")
    *printed, token = runbook.run(create, environment=dc1.environment()).split()
    assert printed[1:] == join.split()[1:5]
    hosts = {name: own_address() for name in ("new1" if has_snapshot else "first", "new2", "new3")}
    client_address = next(flag for flag in reversed(client.command) if flag.startswith("-bind=")).removeprefix("-bind=")
    examples = dict(zip(("10.1.0.4", "10.1.0.5", "10.1.0.6", "10.1.0.9"), (*hosts.values(), client_address), strict=True))
    shutil.rmtree(dc2.folder / "first")
    servers = []
    for name, address in hosts.items():
        given = {**examples, "TOKEN": f"-config-dir={dc2.folder / name} -bind={address} {token}", "systemctl restart troupe": ""}
        runbook.run(join * 2, given)
        servers.append(dc2.start(name, address, wait=False, **FAST))
        if has_snapshot:
            servers[-1].kill()
            servers[-1].command += start.replace("dc2.snap", str(tmp_path / "dc2.snap")).split()[3:]
            servers[-1].start(wait=False)

    dc1.wait_until_serving(dc1.first, "?dc=dc2")
    dc2.wait_for_voters(3, at=servers[0])
    wait_for_replication(dc1, dc2, servers[0])
    if not has_snapshot:
        client.command.append(f"-retry-join={hosts['new2']}")
        client.start(wait=False)
    dc2.wait_until_serving(client)
    dc2.wait_until_serving(client, "?dc=dc1")
    assert dc2.get(client, "/v1/kv/kept").status == (200 if has_snapshot else 404)
    wait_for(lambda: dc1.get(dc1.first, "/v1/health/service/web?passing&dc=dc2").json(), 60, what="the client's service")
    assert dc2.get(client, "/v1/agent/connect/ca/leaf/web").status == 200
    assert [root["ID"] for root in dc2.roots(client)] == [root["ID"] for root in dc1.roots()]
    dc2.join("later", line=dc2.new_line(at=servers[1]), **FAST)
    dc1.rotate(384, *servers, client)
    for server in (dc1.first, servers[0]):
        list_when(server, lambda found: found["Status"] != "critical", token=dc1.token)


def test_no_mistake_splits_a_secondary_and_each_error_names_the_next_step(tmp_path, dc1, dc2):
    def join(name, token, *flags):
        where = f"-config-dir={dc2.folder / name}", f"-data-dir={tmp_path / name}", "-bind=127.0.0.1"
        return run("secure", "join", "-server", *where, *flags, token)

    for flags in ([], ["-rebuild"], ["-rebuild", "-uses=3"]):
        refused(federate(dc1, *flags, "dc2"), "running: first.dc2", "troupe secure token -server")
    refused(federate(dc1, "-rebuild", "dc22"), "not a known secondary")
    refused(federate(dc1, "-rebuild", "-renew", "dc2"), "mutually exclusive")
    policy = dc1.put(dc1.first, "/v1/acl/policy", {"Name": "blind", "Rules": 'acl = "write"\noperator = "write"'}).json()
    blind = dc1.put(dc1.first, "/v1/acl/token", {"Policies": [{"ID": policy["ID"]}]}).json()["SecretID"]
    refused(federate(dc1, f"-token={blind}", "-rebuild", "dc2"), "node:read")
    renewal = dc1.operator("secure", "federate", "-renew", "dc2").split()[-1]
    refused(join("new", renewal), "troupe secure federate -rebuild")
    refused(join("new", renewal, "-rebuild"), "-rebuild needs a token for several servers")

    dc2.first.kill()
    wait_until_failed(dc1)
    refused(federate(dc1, "dc2"), "troupe secure federate -rebuild", "repair the WAN link")
    again = dc2.join("again", "-server", line=("join", dc2.federation_token), wait=False)
    logs(again, "the join token has reached its maximum number of uses: create a new one with `troupe secure federate`")
    again.kill()
    several = dc1.operator("secure", "federate", "-rebuild", "-uses=3", "dc2").split()[-1]
    refused(join("new", several), "use the whole command")
    refused(join("new", several, "-rebuild"), "add -retry-join")
    own_data = f"-config-dir={dc2.folder / 'first'}", f"-data-dir={dc2.first.data_dir}"
    refused(run("secure", "join", "-server", "-rebuild", *own_data, several), "holds a cluster's data")

    # The host has kept its configuration, and the operator has run the command twice.
    shutil.rmtree(dc2.first.data_dir)
    dc2.first.start(wait=False)
    assert dc2.first.process.wait(60) == 1 and "troupe secure federate -rebuild dc2" in dc2.first.log_text()
    token, spare = (dc1.operator("secure", "federate", "-rebuild", "dc2").split()[-1] for _ in range(2))
    other_address = own_address()
    assert run("secure", "join", "-server", f"-config-dir={dc2.folder / 'other'}", f"-bind={other_address}", spare).returncode == 0
    for _ in range(2):
        assert run("secure", "join", "-server", *own_data, token).returncode == 0
    dc2.first.start(wait=False)
    dc1.wait_until_serving(dc1.first, "?dc=dc2")
    wait_for_replication(dc1, dc2, dc2.first)
    refused(join("new", spare), "second cluster", "troupe secure token -server")
    logs(dc2.start("other", other_address, wait=False), "this token would create a second cluster")


def rebuilding_server(dc2, name, token, addresses, *joins):
    joins = [f"-retry-join={each}" for each in (*addresses.values(), *joins)]
    done = run("secure", "join", "-server", "-rebuild", f"-config-dir={dc2.folder / name}", f"-bind={addresses[name]}", *joins, token)
    assert done.returncode == 0, done.stderr


def rebuild_token(dc1, uses):
    return dc1.operator("secure", "federate", "-rebuild", f"-uses={uses}", "dc2").split()[-1]


def test_an_interrupted_rebuild_starts_over_with_another_number_of_servers(dc1, dc2):
    dc2.first.kill()
    wait_until_failed(dc1)
    addresses = {"a": own_address(), "b": own_address()}
    token = rebuild_token(dc1, 3)
    servers = []
    for name, address in addresses.items():
        rebuilding_server(dc2, name, token, addresses)
        servers.append(dc2.start(name, address, wait=False, **FAST))
    wait_for(lambda: len(wan_members(dc1, dc1.first)) == 4, 60, what="the new servers in the WAN pool")
    refused(federate(dc1, "-rebuild", "-uses=2", "dc2"), "stop them all")
    for server in servers:
        server.kill()
    wait_until_failed(dc1)
    token = rebuild_token(dc1, 2)
    for name, server in zip(addresses, servers, strict=True):
        rebuilding_server(dc2, name, token, addresses)
        server.start(wait=False)
    dc2.wait_for_voters(2, at=servers[0])
    dc1.wait_until_serving(dc1.first, "?dc=dc2")


@pytest.mark.parametrize("meets_it", [True, False])
def test_new_servers_do_not_replace_a_secondary_that_has_returned(dc1, dc2, meets_it):
    assert dc2.put(dc2.first, "/v1/kv/kept", "yes").status == 200
    dc2.first.kill()
    wait_until_failed(dc1)
    token = rebuild_token(dc1, 2)
    dc2.first.start()
    dc1.wait_until_serving(dc1.first, "?dc=dc2")
    addresses = {"a": own_address(), "b": own_address()}
    servers = []
    for name, address in addresses.items():
        rebuilding_server(dc2, name, token, addresses, *([dc2.address] if meets_it else []))
        servers.append(dc2.start(name, address, wait=False, **FAST))
    dc2.wait_for_voters(3 if meets_it else 2, at=servers[0])
    dc2.wait_until_serving(servers[0])
    assert {dc1.get(dc1.first, "/v1/kv/kept?raw&dc=dc2").text for _ in range(30)} == {"yes"}

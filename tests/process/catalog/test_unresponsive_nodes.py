"""exclude_unresponsive_nodes with real agents. The simulator and `gossip_scale live -agents` judge its speed."""

import json
import pathlib
import re
import signal
import subprocess
import tarfile
import time

import pytest

from support import dns
from support.access import DENY, ROOT, ask, token_for
from support.agent import BINARY, wait_for
from support.datacenter import datacenter
from support.mesh_traffic import api, entry
from support.ports import free_port
from support.seeded_faults import configure
from support.ui import UI_FLAG

# Gossip is too slow to fail a node during a test.
UNSET = {"gossip_lan": {"suspicion_mult": 300}, "leave_on_terminate": False}
ON = UNSET | {"exclude_unresponsive_nodes": True}
RELEASES = pathlib.Path(__file__).resolve().parents[2] / "data/releases"
METRICS = {"telemetry": {"prometheus_retention_time": "1h", "disable_hostname": True}}
PASSING = {"TTL": "1h", "Status": "passing"}


def register(agent, name, **more):
    api(agent, "PUT", "agent/service/register", {"Name": name, "Port": 80, "Check": PASSING, **more})


def nodes(agent, path="service/web"):
    return {row["Node"]["Node"] for row in api(agent, "GET", f"health/{path}?passing")}


def expect(agent, *names):
    wait_for(lambda: nodes(agent) == set(names), 40, what=f"web on {names}")


def exclusions(agent, service="web"):
    return {check["Node"]: check for check in api(agent, "GET", f"health/checks/{service}") if check["Type"] == "exclusion"}


def history(agent):
    return [(each["Node"], each["Now"]) for each in api(agent, "GET", "timeline") if each.get("CheckID") == "_node_unresponsive:web"]


def gauge(agent, name):
    lines = ask(agent, "GET", "/v1/agent/metrics?format=prometheus", ROOT).text.splitlines()
    return next((float(line.split()[1]) for line in lines if line.startswith(f"consul_exclusion_{name} ")), None)


def wait_until_observed(*members):
    wait_for(lambda: all(gauge(each, "observed") == len(members) - 1 for each in members), 30, what="a response to each observer")


def join(agents, server, names, settings=lambda name: {}, base=ON):
    seed = f"-retry-join=127.0.0.1:{server.ports['serf_lan']}"
    clients = [agents(f"-node={name}", seed, server=False, config=base | METRICS | settings(name)) for name in names]
    for number, client in enumerate(clients):
        register(client, "web", Address=f"192.0.2.{number}")
    expect(server, *names)
    return clients


def restart(agent, **settings):
    configure(agent, **settings)
    agent.start()


def test_a_hung_node_leaves_discovery_and_keeps_its_locks(agents, open_tab):
    port = free_port()
    server = agents(UI_FLAG, f"-dns-port={port}", config=ON | METRICS)
    hung, other = join(agents, server, ["Web.1", "b"])
    for number, client in enumerate((hung, other)):
        register(client, "db", Connect={"SidecarService": {"Checks": [PASSING], "Port": 2000 + number}})
    upstream = {"DestinationName": "db", "LocalBindPort": 5432}
    register(server, "app", Connect={"SidecarService": {"Checks": [PASSING], "Proxy": {"Upstreams": [upstream]}}})
    register(hung, "single")
    register(other, "alias", Check={"AliasNode": "Web.1", "AliasService": "web"})
    api(server, "POST", "query", {"Name": "web", "Service": {"Service": "web"}})
    wait_for(lambda: nodes(server, "service/alias") and nodes(server, "service/single"))
    for client, check in (hung, "service:web"), (other, "service:alias"):
        session = api(client, "PUT", "session/create", {"Checks": ["serfHealth", check]})["ID"]
        assert api(client, "PUT", f"kv/{check}?acquire={session}")

    def endpoints():
        (target,) = api(server, "GET", "agent/connect/proxy/app-sidecar-proxy")["Upstreams"][0]["Targets"].values()
        return {each["Port"] for each in target["Endpoints"] if each.get("Healthy")}

    wait_for(lambda: endpoints() == {2000, 2001})
    wait_until_observed(server, hung, other)
    hung.pause()
    expect(other, "b")
    assert [record.value for record in dns.resolve(port, "web.service.consul").answers] == ["192.0.2.1"]
    assert [row["Node"]["Node"] for row in api(server, "GET", "query/web/execute")["Nodes"]] == ["b"]
    wait_for(lambda: endpoints() == {2001})
    assert exclusions(server)["Web.1"]["CreateIndex"] == exclusions(server, "db")["Web.1"]["CreateIndex"]
    assert nodes(server, "service/single") == {"Web.1"}
    assert [gauge(server, name) for name in ("nodes", "instances_excluded", "instances_retained")] == [1, 3, 1]
    for page, title in ("#/now", "Node Web.1 is unresponsive"), ("#/node/Web.1", "Web.1 unresponsive"):
        open_tab(server, page).shows(title, "2 of 2 observers get no response from node Web.1")
    hung.process.send_signal(signal.SIGCONT)
    expect(other, "Web.1", "b")
    assert {("Web.1", "critical"), ("Web.1", "removed")} <= set(history(server))
    assert sum("Session" in key for key in api(server, "GET", "kv/?recurse")) == 2


def test_an_instance_returns_when_its_service_needs_it(agents):
    server = agents(config=ON | METRICS)
    hung, other = join(agents, server, "ab")
    wait_until_observed(server, hung, other)
    hung.pause()
    expect(server, "b")
    api(other, "PUT", "agent/check/fail/service:web")
    expect(server, "a")
    api(other, "PUT", "agent/check/pass/service:web")
    expect(server, "b")


def test_a_planned_stop_and_a_node_without_the_setting_are_not_excluded(agents):
    server = agents(config=ON | METRICS)
    stopped, plain, crashed, *others = join(agents, server, "abcde", lambda name: {"exclude_unresponsive_nodes": name != "b"})
    wait_until_observed(server, stopped, crashed, *others)
    plain.pause()
    stopped.stop()
    crashed.kill()
    expect(server, *"abde")
    assert gauge(server, "nodes") == 1
    restart(crashed, exclude_unresponsive_nodes=False)
    expect(server, *"abcde")
    assert not {"a", "b"} & {node for node, _ in history(server)}


def test_an_agent_stops_although_an_observer_does_not_respond(agents):
    server = agents(config=ON | METRICS)
    hung, other = join(agents, server, "ab")
    wait_until_observed(server, hung, other)
    hung.pause()
    assert other.stop() == 1  # as in Consul, for an agent that does not leave


def test_a_report_needs_the_observers_own_node_permission(agents):
    server = agents(config=ON | METRICS | DENY)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200)
    tokens = {name: token_for(server, f'node "{name}" {{ policy = "write" }}')["SecretID"] for name in "ab"}
    hung, other = join(agents, server, "ab", lambda name: {"acl": {"enabled": True, "tokens": {"agent": tokens[name]}}})
    api(other, "PUT", "agent/token/agent", {"Token": tokens["a"]})
    wait_until_observed(server, hung, other)
    hung.pause()
    wait_for(lambda: "failed to report unresponsive nodes: Permission denied" in other.log_text())
    assert "Give this agent a token with node:write on its own node" in other.log_text()
    assert nodes(server) == {"a", "b"}
    api(other, "PUT", "agent/token/agent", {"Token": tokens["b"]})
    expect(server, "b")


def test_exclusions_survive_a_leader_change_and_include_servers(agents):
    cluster = datacenter(agents, {}, **ON, **METRICS)
    members = {**cluster.servers, "c1": cluster.client, "c2": cluster.add(5, "c2")}
    for member in members.values():
        register(member, "web")
    expect(cluster.client, *members)
    wait_until_observed(*members.values())
    members.pop("c2").pause()
    expect(cluster.client, *members)
    written = exclusions(cluster.client)["c2"]
    members.pop(cluster.leader()).pause()
    wait_for(lambda: cluster.client.get("/v1/status/leader").status == 200 and cluster.client.put("/v1/kv/a").status == 200, 30)
    expect(cluster.client, *members)
    assert exclusions(cluster.client)["c2"] == written


def test_a_leader_without_the_setting_removes_exclusions_also_from_a_snapshot(agents):
    server = agents(config=ON | METRICS)
    hung, other = join(agents, server, "ab")
    wait_until_observed(server, hung, other)
    hung.pause()
    expect(server, "b")
    snapshot = server.get("/v1/snapshot").body
    server.kill()
    restart(server, exclude_unresponsive_nodes=False)
    wait_for(lambda: not exclusions(server))
    assert server.put("/v1/snapshot", snapshot).status == 200
    wait_for(lambda: not exclusions(server))


def test_nothing_is_excluded_until_the_upgrade_is_finalized(agents, tmp_path):
    with tarfile.open(RELEASES / "release_0_11_0.tar.gz") as stored:
        stored.extractall(tmp_path / "data")
    server = agents(data_dir=tmp_path / "data", config=ON | METRICS)
    for row in api(server, "GET", "catalog/service/web"):
        server.put(f"/v1/agent/service/deregister/{row['ServiceID']}")
        api(server, "PUT", "catalog/deregister", {"Node": row["Node"], "ServiceID": row["ServiceID"]})
    hung, other = join(agents, server, "ab")
    wait_until_observed(server, hung, other)
    hung.pause()
    wait_for(lambda: "troupe operator upgrade finalize" in other.log_text())
    assert not exclusions(server)
    api(server, "PUT", "operator/upgrade/finalize")
    expect(server, "b")


@pytest.mark.parametrize("value", ["-1s", "0s", "10ms", "2m"])
@pytest.mark.parametrize("key", ["exclusion_probe_interval", "exclusion_timeout"])
def test_timing_out_of_range_is_refused(key, value, tmp_path):
    (tmp_path / "a.json").write_text(json.dumps({"data_dir": str(tmp_path), "bind_addr": "127.0.0.1", key: value}))
    done = subprocess.run([BINARY, "validate", tmp_path / "a.json"], capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert f"{key} must be between" in done.stderr


def test_the_last_instance_of_a_tag_or_subset_stays_and_a_service_can_opt_out(agents):
    server = agents(config=ON | METRICS)
    hung, other = join(agents, server, "ab")
    entry(server, "service-resolver", "api", Subsets={"new": {"Filter": "Service.Meta.version == 2"}})
    for client, tag, version in ((hung, "primary", "2"), (other, "replica", "1")):
        register(client, "db", Tags=[tag])
        register(client, "api", Meta={"version": version}, Connect={"SidecarService": {"Checks": [PASSING]}})
        register(
            client, "cache", Meta={"exclude-unresponsive": "false"}, Connect={"SidecarService": {"Checks": [PASSING], "Meta": {"a": "b"}}}
        )
        register(client, "shard", Meta={"version": version})
        register(client, "writer", Tags=["replica"] * (client is other))
    for name, selector in {"shard": {"ServiceMeta": {"version": "2"}}, "writer": {"Tags": ["!replica"]}}.items():
        api(server, "POST", "query", {"Name": name, "Service": {"Service": name, **selector}})
    paths = ("service/db", "connect/api", "service/cache", "connect/cache", "service/shard", "service/writer")
    wait_for(lambda: all(len(nodes(server, path)) == 2 for path in paths), 30)
    wait_until_observed(server, hung, other)
    hung.pause()
    expect(server, "b")
    assert [nodes(server, path) for path in paths] == [{"a", "b"}] * 6
    api(server, "DELETE", "config/service-resolver/api")
    register(other, "db", Tags=["replica", "PRIMARY"])
    wait_for(
        lambda: [nodes(server, path) for path in paths] == [{"b"}] * 2 + [{"a", "b"}] * 4, 30, what="exclusions, once they can be spared"
    )


def test_the_setting_reloads_and_an_operator_ends_an_exclusion(agents):
    off = {"exclude_unresponsive_nodes": False}
    server = agents(config=ON | METRICS | off)
    hung, other = join(agents, server, "ab", lambda _: off)
    register(hung, "db")

    def reload(agent, is_on):
        configure(agent, exclude_unresponsive_nodes=is_on, exclusion_timeout="800ms")
        assert "x-troupe-restart-required" not in agent.put("/v1/agent/reload").headers

    for each in (server, hung, other):
        reload(each, True)
    wait_until_observed(server, hung, other)
    hung.pause()
    expect(server, "b")
    api(server, "PUT", "catalog/deregister", {"Node": "a", "CheckID": "_node_unresponsive:web"})
    register(other, "db")
    wait_for(lambda: exclusions(server, "db"), 30, what="a later plan")
    assert nodes(server) == {"a", "b"}

    hung.process.send_signal(signal.SIGCONT)
    wait_for(lambda: gauge(server, "nodes") == 0, 60, what="the end of the verdict")
    hung.pause()
    expect(server, "b")
    assert "got no response from node a. It has failed repeatedly" in exclusions(server)["a"]["Output"]
    reload(server, False)
    expect(server, "a", "b")


def tagged(agent, tag):
    return {member["Name"] for member in api(agent, "GET", "agent/members") if tag in member["Tags"]}


def expect_observers(agent, *names):
    wait_for(lambda: tagged(agent, "troupe_observer") == set(names), 30, what=f"the observers {names}")


def switches(agent):
    return re.findall(r"exclude_unresponsive_nodes is (\w+)$", agent.log_text(), re.M)


def kill_with_a_saved_member(server, name):
    """Members are saved after 500 ms. Without any, the server would rejoin only at a client's next push/pull."""
    wait_for(lambda: f"alive: {name} " in (server.data_dir / "serf/local.snapshot").read_text(), what="a saved member")
    server.kill()


def test_a_new_cluster_has_it_on_unless_an_agent_turns_it_off(agents):
    server = agents("-node=s", config=UNSET | METRICS)
    hung, other, _ = join(agents, server, "abc", lambda name: {"exclude_unresponsive_nodes": False} if name == "c" else {}, UNSET)
    autopilot = api(server, "GET", "operator/autopilot/configuration")
    assert not [key for key in autopilot if "exclude" in key.lower()]
    api(server, "PUT", "operator/autopilot/configuration", autopilot | {"MaxTrailingLogs": 300})
    kill_with_a_saved_member(server, "a")
    server.start()
    expect_observers(server, *"sab")
    wait_until_observed(server, hung, other)
    hung.pause()
    expect(server, "b", "c")
    hung.process.send_signal(signal.SIGCONT)

    configure(server, exclude_unresponsive_nodes=False)
    assert server.put("/v1/agent/reload").status == 200
    expect_observers(other)
    wait_for(lambda: gauge(other, "observed") == 0)
    assert switches(other) == ["on", "off"]


def test_clients_without_timing_settings_take_those_of_the_servers(agents):
    server = agents(config=UNSET | METRICS | {"exclusion_timeout": "4s"})
    hung, *others = join(agents, server, "abcd", base=UNSET)
    wait_until_observed(server, hung, *others)
    began = time.monotonic()
    hung.pause()
    expect(server, *"bcd")
    assert time.monotonic() - began >= 4


@pytest.mark.parametrize("snapshot", ["release_0_13_0.snap", "consul_import_0_13_0.snap"])
def test_the_default_follows_a_restore(agents, snapshot):
    server = agents("-node=s", config=UNSET)
    (client,) = join(agents, server, "a", base=UNSET)
    expect_observers(client, *"sa")
    own = server.get("/v1/snapshot").body
    assert server.put("/v1/snapshot", (RELEASES / snapshot).read_bytes()).status == 200
    expect_observers(client)
    assert server.put("/v1/snapshot", own).status == 200
    expect_observers(client, *"sa")


def test_an_upgraded_cluster_keeps_it_off_at_agents_without_the_setting(agents, tmp_path):
    with tarfile.open(RELEASES / "release_0_13_0.tar.gz") as stored:
        stored.extractall(tmp_path / "data")
    server = agents(data_dir=tmp_path / "data", config=ON)
    api(server, "PUT", "operator/upgrade/finalize")
    api(server, "PUT", "operator/autopilot/configuration", api(server, "GET", "operator/autopilot/configuration"))
    server.stop()
    server.start()
    client = agents("-node=a", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, config=UNSET)
    expect_observers(client, api(server, "GET", "agent/self")["Member"]["Name"])
    assert not tagged(client, "troupe_exclude")

"""Running proxies keep what their agent cannot look up."""

import collections
import contextlib
import itertools
import json
import shutil
import threading

import pytest

from process.mesh.test_builtin_gateway import register_gateway
from process.xds.test_proxyless_grpc import channel_to, ends, respondent, serve  # noqa: F401
from support.access import DENY, ROOT, ask
from support.agent import wait_for
from support.envoy_mesh import call, grpc_ports, reaches, start_envoy
from support.mesh_proxy import mesh
from support.mesh_traffic import api, caller_of, echoes, entry, intentions, opened, refused, served_by, wait_for_ca
from support.sites import site, wan_address
from support.xds_client import in_sync, streams_of

QUICK = {"primary_datacenter": "dc1", "performance": {"rpc_hold_timeout": "1s"}}


@contextlib.contextmanager
def always(expected, **probes):
    """Every probe returns one of `expected` for as long as this lasts."""
    seen, done = collections.Counter(), threading.Event()

    def run():
        while not done.wait(0.05):
            seen.update((name, probe()) for name, probe in probes.items())

    for name, probe in probes.items():
        wait_for(lambda probe=probe: probe() in expected, seconds=30, what=f"traffic of {name}")
    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
        seen.update((name, probe()) for name, probe in probes.items())
        assert not {key: count for key, count in seen.items() if key[1] not in expected}


def built_in(stack, agent, folder):
    return stack.enter_context(contextlib.closing(mesh(agent, folder, ROOT)))


def envoy_for(envoys, agent, application, api_type="DELTA_GRPC"):
    start_envoy(envoys, agent, application.id, application.id + "-sidecar-proxy", api_type=api_type)
    return application


def limit_reads(server, mode):
    file = server.home / "agent.json"
    file.write_text(json.dumps(json.loads(file.read_text()) | {"limits": {"request_limits": {"mode": mode, "read_rate": 0.001}}}))
    api(server, "PUT", "agent/reload")
    wait_for(lambda: (server.get("/v1/catalog/nodes").status == 200) == (mode == "disabled"), what=f"the mode {mode}")


def restart(agent):
    agent.kill()
    agent.start(wait=False)


@pytest.mark.safety
def test_a_restart_while_another_datacenter_has_no_servers(agents, envoys, ends, tmp_path):  # noqa: F811
    dc1, dc2 = site(agents, "dc1"), site(agents, "dc2")
    server = wait_for_ca(dc1.server(config=QUICK))
    remote = wait_for_ca(dc2.server(f"-retry-join-wan={wan_address(server)}", config=QUICK))
    agent = dc1.client(config={**QUICK, "ports": grpc_ports()})
    here, there = built_in(ends, agent, tmp_path), built_in(ends, remote, tmp_path)
    envoys.service(remote, "db", start=False)
    there.proxy("-sidecar-for=db")
    serve(ends, remote, "rpc", "rpc")
    for each in (here, there):
        register_gateway(each, "gateway")
        each.proxy("-gateway=mesh")
    entry(server, "service-resolver", "db", Redirect={"Datacenter": "dc2"})
    entry(server, "service-resolver", "rpc", Failover={"*": {"Datacenters": ["dc2"]}})
    web = envoys.service(agent, "web", ["db"], start=False)
    proxy = here.proxy("-sidecar-for=web")
    delta = envoy_for(envoys, agent, envoys.service(agent, "delta", ["db"], start=False))
    sotw = envoy_for(envoys, agent, envoys.service(agent, "sotw", ["db"], start=False), "GRPC")
    by_gateway = {"DestinationName": "db", "MeshGateway": {"Mode": "local"}}
    edge = envoys.service(server, "edge", [by_gateway, "web", "delta", "sotw"], hosted=True)
    channel = channel_to(ends, agent, "rpc", "")
    probes = {each.id: lambda each=each: caller_of(each.to["db"]) for each in (web, delta, sotw, edge)}

    def outdated_streams():
        return [each for each in streams_of(agent) if "Age" in each and "unknown" in each["Problem"] and not each["InSync"]]

    with always({"db", "rpc"}, grpc=lambda: respondent(channel), **probes):
        remote.pause()
        restart(agent)
        for each in (web, delta, sotw):
            served_by(edge.to[each.id], each)
            intentions(server, each.id, {"edge": "deny"})
            refused(edge.to[each.id], each)
        remote.kill()
        wait_for(lambda: len(outdated_streams()) == 3, seconds=30, what="three outdated streams")
        assert proxy.metric("config_current") == 0 and proxy.metric("config_age_seconds") > 0

        late = envoy_for(envoys, agent, envoys.service(agent, "late", ["db", "web"], start=False))
        wait_for(lambda: caller_of(late.to["web"]) == "web", what="a new Envoy's other upstream")
        assert envoys.stat("late", "init_fetch_timeout") == 0
        remote.start()
        served_by(late.to["db"], envoys.applications[0])
        for name in ("delta-sidecar-proxy", "sotw-sidecar-proxy", "caller-of-rpc"):
            assert "Age" not in in_sync(agent, name)
        proxy.wait_for_metric("config_current", 1)
        assert proxy.metric("config_age_seconds") == 0


def test_a_restart_under_a_rate_limit_replaces_no_listener(agents, envoys):
    dc = site(agents, "dc1")
    server = wait_for_ca(dc.server())
    agent = dc.client(config={"ports": grpc_ports(), "limits": {"rpc_rate": 20, "rpc_max_burst": 20}})
    entry(server, "proxy-defaults", "global", Config={"protocol": "http"})
    envoys.web(server, "db", hosted=True, start=False)
    names = [f"db{number}" for number in range(12)]
    entry(server, "service-resolver", "db", Subsets={name: {"Filter": f"Service.ID != {name}"} for name in names})
    for name in names:
        entry(server, "service-resolver", name, Redirect={"Service": "db", "ServiceSubset": name})
    callers = [envoy_for(envoys, agent, envoys.service(agent, kind, names, start=False), kind) for kind in ("GRPC", "DELTA_GRPC")]

    def replacements():
        for each in callers:
            in_sync(agent, each.id + "-sidecar-proxy")
            for port in each.to.values():
                reaches(port, envoys.applications[0])
        return [envoys.stat(each.id, r"listener_(modified|removed)$|cluster_removed$") for each in callers]

    before = replacements()
    ports = itertools.cycle([each.to[name] for name in names for each in callers])
    with always({"db"}, request=lambda: call(next(ports)).app):
        restart(agent)
        assert replacements() == before


def test_a_route_moves_only_once_its_new_instances_are_known(agents, envoys, ends):  # noqa: F811
    agent = wait_for_ca(site(agents, "dc1").server(config={**QUICK, "ports": grpc_ports()}))
    dc2 = site(agents, "dc2")
    remote = wait_for_ca(dc2.server(f"-retry-join-wan={wan_address(agent)}", config=QUICK))
    host = dc2.client()
    for version in ("one", "two"):
        envoys.web(host, "db", ID=version, Meta={"version": version}, hosted=True, start=False)
    for version in ("three", "four"):
        serve(ends, host, "db", version, version=version)
    entry(agent, "proxy-defaults", "global", Config={"protocol": "http"})

    def route(for_envoy, for_grpc):
        versions = {"edited": for_envoy, "three": "three", "four": "four"}
        entry(
            agent,
            "service-resolver",
            "db",
            Subsets={name: {"Filter": f"Service.Meta.version == {each}"} for name, each in versions.items()},
        )
        for name, subset in (("page", "edited"), ("rpc", for_grpc)):
            entry(agent, "service-resolver", name + "-far", Redirect={"Service": "db", "ServiceSubset": subset, "Datacenter": "dc2"})
            entry(
                agent, "service-router", name, Routes=[{"Match": {"HTTP": {"PathPrefix": "/x"}}, "Destination": {"Service": name + "-far"}}]
            )

    route("one", "three")
    web = envoy_for(envoys, agent, envoys.service(agent, "web", ["page"], start=False))
    channel = channel_to(ends, agent, "rpc", "")
    probes = {"envoy": lambda: call(web.to["page"], "/x").app, "grpc": lambda: respondent(channel, "/x/Who")}
    with always({"one", "two", "three", "four"}, **probes):
        limit_reads(remote, "enforcing")
        route("two", "four")
        wait_for(lambda: "rate limit" in str(streams_of(agent)), what="a failed lookup")
        assert {probe() for probe in probes.values() for _ in range(5)} == {"one", "three"}
        limit_reads(remote, "disabled")
        wait_for(lambda: {probe() for probe in probes.values()} == {"two", "four"}, what="the new instances")


@pytest.mark.safety
@pytest.mark.parametrize("acl", [{}, DENY], ids=["open", "acl"])
def test_an_empty_new_cluster_is_an_outage_until_its_restore(agents, envoys, ends, tmp_path, acl):  # noqa: F811
    dc = site(agents, "dc1")
    server = wait_for_ca(dc.server(config={**QUICK, **acl, "disposable_data": False}))
    agent = dc.client(config={**QUICK, **acl, "ports": grpc_ports()})
    token = api(server, "PUT", "acl/token", {"Policies": [{"Name": "global-management"}]})["SecretID"] if acl else ""
    if acl:
        api(agent, "PUT", "agent/token/agent", {"Token": token})
    db = envoys.service(agent, "db", token=token, start=False)
    proxy = built_in(ends, agent, tmp_path).proxy("-sidecar-for=db", "-token=" + token)
    web = envoys.service(agent, "web", ["db"], token, hosted=True)
    front = envoy_for(envoys, agent, envoys.service(agent, "front", ["db"], token, start=False))
    intentions(server, "db", {"*": "allow"})
    served_by(front.to["db"], db)
    with (
        opened(web.to["db"]) as connection,
        always({"db"}, envoy=lambda: caller_of(front.to["db"]), hosted=lambda: caller_of(web.to["db"])),
    ):
        snapshot = ask(server, "GET", "/v1/snapshot", ROOT).body
        node_id = (server.data_dir / "node-id").read_text().strip()
        server.kill()
        shutil.rmtree(server.data_dir)
        server.command += [f"-node-id={node_id}", f"-retry-join=127.0.0.1:{agent.ports['serf_lan']}"]
        server.start()
        wait_for_ca(server)
        wait_for(lambda: "Agents refuse cluster" in agent.log_text(), seconds=20, what="the agent's warning")
        wait_for(lambda: proxy.metric("config_age_seconds") > 2, seconds=20, what="an outdated configuration")
        assert proxy.metric("config_current") == 0
        assert ask(server, "PUT", "/v1/snapshot", ROOT, snapshot).status == 200
        wait_for(lambda: proxy.metric("config_current") == 1, seconds=30, what="a current configuration")
        assert echoes(connection)
    intentions(server, "db", {"*": "deny"})
    refused(web.to["db"], db)

"""The diagnosis and the status describe the proxy that runs, for any caller."""

import contextlib
import json

import pytest

from support.access import DENY, ROOT, made, run, token_for
from support.agent import wait_for
from support.mesh_traffic import Mesh, api, entry, intentions, served_by, wait_for_ca
from support.problems import all_clear, problem
from support.topology import register

OWN_RULES = 'service_prefix "web" { policy = "write" } node_prefix "" { policy = "read" }'
INSPECT = "agent/connect/proxy/web-sidecar-proxy?inspect=true"


@pytest.fixture
def mesh(tmp_path):
    with contextlib.closing(Mesh(tmp_path)) as running:
        yield running


def diagnose(agent, token=ROOT):
    return run(agent, "troubleshoot proxy", "-sidecar-for=web", "-upstream=db", token=token)


@pytest.mark.safety
def test_a_management_token_sees_the_proxys_permissions_and_a_weaker_one_gains_nothing(agents, mesh):
    agent = wait_for_ca(agents(config=DENY))
    db, weak = mesh.service(agent, "db"), token_for(agent, OWN_RULES)["SecretID"]
    intentions(agent, "db", {"web": "allow"})
    web = mesh.service(agent, "web", ["db"], start=False)
    mesh.sidecar(agent, web, weak)
    problem(agent, "upstream", Subject="db")
    done = diagnose(agent)
    assert done.returncode == 1 and "Give the proxy's token service:read on db" in done.stdout

    web.proxy.kill()
    web.proxy.wait()
    token = made(agent, "token", ServiceIdentities=[{"ServiceName": "web"}])
    mesh.sidecar(agent, web, token["SecretID"])
    served_by(web.to["db"], db)
    wait_for(lambda: diagnose(agent).returncode == 0, 30, what="a clean diagnosis")
    shown, hidden = (json.dumps(api(agent, "GET", INSPECT, token=each)) for each in (ROOT, weak))
    assert f'"Port": {db.public}' in shown and f'"Port": {db.public}' not in hidden and "PRIVATE KEY" not in shown + hidden
    assert "Use the proxy's token" in diagnose(agent, weak).stdout

    api(agent, "DELETE", f"acl/token/{token['AccessorID']}")
    assert "stopped fetching" in problem(agent, "proxy_stale", Service="web")["Title"]
    assert "stopped fetching" in diagnose(agent).stdout
    api(agent, "PUT", "agent/service/deregister/web")
    all_clear(agent)


def test_an_authorization_service_without_instances(agents, mesh):
    agent = wait_for_ca(agents())
    target = {"GrpcService": {"Target": {"Service": {"Name": "autz"}}}}
    entry(agent, "service-defaults", "web", EnvoyExtensions=[{"Name": "builtin/ext-authz", "Arguments": {"Config": target}}])
    mesh.service(agent, "web")
    problem(agent, "upstream", Service="web", Subject="autz", Severity="critical")


def test_a_transparent_sidecar_that_runs_without_the_flag(agents, mesh):
    agent = wait_for_ca(agents())
    db, web = mesh.service(agent, "db"), mesh.service(agent, "web", ["db"], proxy={"Mode": "transparent"})
    served_by(web.to["db"], db)
    wait_for(lambda: "needs `connect proxy -transparent`" in diagnose(agent).stdout, what="the finding")


def test_the_topology_shows_an_empty_default_subset_of_a_proxy_in_the_catalog(agents):
    agent = wait_for_ca(agents(config=DENY))
    register(agent, "web", "db")
    register(agent, "db", meta={"version": "1"})
    subsets = {f"v{number}": {"Filter": f"Service.Meta.version == {number}"} for number in (1, 2)}

    def fault(token=ROOT, **resolver):
        entry(agent, "service-resolver", "db", Subsets=subsets, **resolver)
        [edge] = api(agent, "GET", "internal/ui/topology", token=token)["Edges"]
        return edge.get("NoEndpoints")

    assert fault(DefaultSubset="v2") == "empty_subset"
    assert fault(DefaultSubset="v1") is None
    assert fault(DefaultSubset="v2", Failover={"v2": {"ServiceSubset": "v1"}}) is None
    register(agent, "db", node="b", meta={"version": "2"}, proxy_status="critical")
    assert fault(DefaultSubset="v2") == "empty_subset"
    partial = token_for(agent, 'service_prefix "" { policy = "read" } node "a" { policy = "read" }')["SecretID"]
    assert fault(partial, DefaultSubset="v2") is None

"""Callers prefer their zone, then their region."""

import pytest

from support import dns
from support.agent import wait_for
from support.envoy_mesh import xds_agent
from support.mesh_traffic import Mesh, api, entry, served_by, set_health
from support.ports import ports_of_its_own

HERE = {"locality": {"region": "eu", "zone": "a"}}


@pytest.mark.parametrize("hosted", [True, False], ids=["built-in", "envoy"])
def test_a_proxy_prefers_its_zone_and_spills_over(agents, envoys, hosted):
    agent = xds_agent(agents, config=HERE)
    first, second = (envoys.service(agent, "db", ID=name, start=False) for name in ("first", "second"))
    for each in (first, second):
        Mesh.sidecar(envoys, agent, each)
    region = envoys.service(agent, "db", ID="region", hosted=True, Locality={"Zone": "b"})
    far = envoys.service(agent, "db", ID="far", hosted=True, Locality={"Region": "us", "Zone": "a"})
    more = envoys.service(agent, "db", ID="more", hosted=True, Locality={"Region": "eu"})
    port = envoys.service(agent, "web", ["db"], hosted=hosted).to["db"]
    served_by(port, first, second, region, more, far)
    entry(agent, "proxy-defaults", "global", PrioritizeByLocality={"Mode": "failover"})
    served_by(port, first, second)
    set_health(agent, first, "fail")
    served_by(port, second, region, more)
    set_health(agent, more, "fail")
    served_by(port, second, region, far)
    for each in (first, more):
        set_health(agent, each, "pass")
    served_by(port, first, second)
    entry(agent, "service-resolver", "db", PrioritizeByLocality={"Mode": "none"})
    served_by(port, first, second, region, more, far)
    entry(agent, "service-resolver", "db", PrioritizeByLocality={"Mode": "failover"}, Failover={"*": {"Service": "spare"}})
    served_by(port, first, second)
    for each in (first, second):  # their checks still pass
        each.proxy.kill()
    served_by(port, region, more, far)
    typo = agent.put("/v1/config", {"Kind": "service-resolver", "Name": "db", "PrioritizeByLocality": {"Mode": "zone"}})
    assert typo.status != 200 and "PrioritizeByLocality.Mode" in typo.text


@pytest.mark.parametrize("each_zone", [3, 30])
def test_dns_prefers_the_zone_of_an_agent_with_the_setting(agents, each_zone):
    def start(*flags, server=True, **settings):
        ports = ports_of_its_own()
        return agents(*flags, server=server, port=ports["http"], config={"ports": ports, **HERE, **settings})

    server = start()
    client = start(
        "-node=c1", server=False, retry_join=[f"127.0.0.1:{server.ports['serf_lan']}"], dns_config={"prioritize_by_locality": True}
    )
    places = [("eu", "a"), ("eu", "b"), ("us", "a")]

    def register(zone, count, status):
        for number in range(count):
            node = {
                "Node": f"n{zone}-{number}",
                "Address": f"198.18.{zone}.{number}",
                "Check": {"Name": "up", "Status": status, "Notes": "x" * 300},
            }
            locality = dict(zip(("Region", "Zone"), places[zone], strict=True))
            api(server, "PUT", "catalog/register", {**node, "Locality": locality, "Service": {"Service": "db", "Tags": [f"z{zone}"]}})

    def expect(agent, zones, name="db"):
        def found():
            return {int(each.value.split(".")[2]) for each in dns.resolve(agent.ports["dns"], f"{name}.service.consul", tcp=True).answers}

        wait_for(lambda: found() == zones, what=f"the zones {zones}")

    for zone in range(3):
        register(zone, each_zone, "passing")
    expect(server, {0, 1, 2})
    expect(client, {0})
    expect(client, {2}, "z2.db")
    register(0, each_zone // 3, "critical")
    expect(client, {0, 1})
    register(0, each_zone, "critical")
    expect(client, {1, 2})
    register(0, each_zone, "passing")
    expect(client, {0})

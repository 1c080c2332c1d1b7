"""Callers prefer their zone, then their region."""

import pytest

from support import dns
from support.agent import wait_for
from support.envoy_mesh import call, xds_agent
from support.mesh_traffic import Mesh, api, caller_of, entry, served_by, set_health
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
    entry(server, "service-resolver", "db", PrioritizeByLocality={"Mode": "none"})
    expect(client, {0, 1, 2})
    api(server, "DELETE", "config/service-resolver/db")
    expect(client, {0})
    for path in ("health/service/db?filter=Node.", "health/services?filter=Node.", "catalog/nodes?filter="):
        assert len(api(server, "GET", path + "Locality.Zone==b")) == each_zone


def test_dns_prefers_only_instances_that_can_answer(agents):
    ports = ports_of_its_own()
    agent = agents(port=ports["http"], config={"ports": ports, "dns_config": {"prioritize_by_locality": True}, **HERE})
    drained = {"Address": "192.0.2.1", "Weights": {"Passing": 1, "Warning": 0}, "Check": {"TTL": "1h", "Status": "warning"}}
    for name, near in {"six": {"Address": "fd00::1"}, "named": {"Address": "db.example.com"}, "drained": drained}.items():
        api(agent, "PUT", "agent/service/register", {"Name": name, **near})
        api(agent, "PUT", "agent/service/register", {"Name": name, "ID": f"far-{name}", "Address": "192.0.2.2", "Locality": {"Zone": "b"}})
        wait_for(lambda name=name: len(api(agent, "GET", f"catalog/service/{name}")) == 2)
        assert "192.0.2.2" in [each.value for each in dns.resolve(ports["dns"], f"{name}.service.consul").answers], name
    assert [len(dns.resolve(ports["dns"], f"{name}.service.consul", dns.SRV).answers) for name in ("six", "drained")] == [1, 2]


@pytest.mark.parametrize(
    ("protocol", "zones"), [("tcp", "aab"), ("http", "aab"), ("tcp", "aaaaaabb"), ("http", "aaabb"), ("tcp", "aabbbb")]
)
def test_envoy_fails_no_call_when_its_zone_dies(agents, envoys, protocol, zones):
    agent = xds_agent(agents, config=HERE)
    entry(agent, "proxy-defaults", "global", PrioritizeByLocality={"Mode": "failover"}, Config={"protocol": protocol})
    if len(zones) > 3:
        entry(agent, "service-resolver", "db", Failover={"*": {"Service": "spare"}})
    add, reached = (envoys.web, lambda port: call(port).app) if protocol == "http" else (envoys.service, caller_of)
    *instances, critical = [add(agent, "db", ID=f"{zone}{n}", start=False, Locality={"Zone": zone}) for n, zone in enumerate(zones + "c")]
    set_health(agent, critical, "fail")
    for each in (*instances, critical):
        Mesh.sidecar(envoys, agent, each)
        wait_for(lambda each=each: "listens on" in envoys.log_of(each), 30)
    port = envoys.service(agent, "web", ["db"]).to["db"]

    def zones_reached(count):
        return {(reached(port) or "-")[0] for _ in range(count)}

    def kill(zone):
        for each in instances:
            if each.id[0] == zone:
                each.proxy.kill()
                each.proxy.wait()

    wait_for(lambda: zones_reached(10) == {"a"}, 30, what="traffic within the zone")
    kill("a")
    assert zones_reached(40) == {"b"}
    kill("b")
    assert zones_reached(4) == {"-"}, "a critical instance gets nothing, even if all others are ejected"
    Mesh.sidecar(envoys, agent, instances[0])
    wait_for(lambda: reached(port) == "a0", 20, what="an ejected instance, as there is no other")

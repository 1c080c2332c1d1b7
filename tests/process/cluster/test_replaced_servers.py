"""A client agent's cache, streams and blocking queries after its servers were replaced by another cluster."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from support.agent import wait_for
from support.command import looked_up
from support.events import events
from support.ports import ports_of_its_own
from support.recovery import KEEP_DATA
from support.replication import METRICS, gauge, rebuild
from support.sites import site


def register(server, address):
    node = {"Node": "external", "Address": address, "Service": {"Service": "web", "Port": 80}}
    assert server.put("/v1/catalog/register", node).text == "true"
    assert server.put("/v1/kv/app/address", address).text == "true"


@pytest.mark.parametrize("restored", [False, True])
def test_a_client_follows_the_new_cluster_once_it_is_restored_or_adopted(agents, restored):
    datacenter = site(agents, "dc1")
    server = datacenter.server(config={**METRICS, **KEEP_DATA, "ports": ports_of_its_own()})
    client = datacenter.client(
        config={"ports": ports_of_its_own(), "dns_config": {"use_cache": True}, "performance": {"rpc_hold_timeout": "4s"}}
    )
    register(server, "10.0.0.9")
    snapshot = server.get("/v1/snapshot").body
    for number in range(100):  # the new cluster's indexes stay below these
        server.put("/v1/kv/filler", str(number))
    register(server, "10.0.0.1")

    def cached(path="health/service/web"):
        rows = client.get(f"/v1/{path}?cached").json()
        return [row.get("Address") or row["Node"]["Address"] for row in rows]

    def all_caches_show(address):
        return cached() == cached("catalog/service/web") == looked_up(client, "web.service.consul") == [address]

    wait_for(lambda: all_caches_show("10.0.0.1"), what="the first address")
    index = client.get("/v1/kv/app/address").headers["x-consul-index"]
    streams = {
        "10.0.0.2": [events(client, f"/v1/health/service/web?{kind}", seconds=30) for kind in ("stream", "stream=changes")],
        "MTAuMC4wLjI=": [events(client, "/v1/kv/app/?recurse&stream=changes", seconds=30)],
    }
    with ThreadPoolExecutor() as pool:
        waiting = gauge(server, "rpc_queries_blocking")
        blocked = pool.submit(client.get, f"/v1/kv/app/address?index={index}&wait=5m", timeout=60)
        wait_for(lambda: gauge(server, "rpc_queries_blocking") > waiting, what="the blocking query")
        rebuild(server)
        assert server.put(f"/v1/agent/join/127.0.0.1:{client.ports['serf_lan']}").status == 200
        wait_for(lambda: "Agents refuse cluster" in client.log_text(), seconds=30, what="the warning")
        for refused in [pool.submit(client.get, "/v1/kv/app/address?stale"), pool.submit(client.put, "/v1/kv/lost", "1")]:
            assert refused.result().status == 500 and "operator cluster accept" in refused.result().text
        assert all_caches_show("10.0.0.1") and not blocked.done()
        if restored:
            assert server.put("/v1/snapshot", snapshot).status == 200
        else:
            assert client.put("/v1/operator/cluster/adopt").status == 200
        register(server, "10.0.0.2")
        wait_for(lambda: all_caches_show("10.0.0.2"), seconds=30, what="the new address")
        assert int(blocked.result(30).headers["x-consul-index"]) < int(index)
    for expected, opened in streams.items():
        for stream in opened:
            while expected not in str(stream.next().data):
                pass

"""Agents that have lost their servers run retry_join again."""

from support.agent import wait_for
from support.datacenter import FAST_GOSSIP
from support.recovery import KEEP_DATA

CONFIG = {"gossip_lan": FAST_GOSSIP, "gossip_wan": FAST_GOSSIP, "performance": {"rpc_hold_timeout": "200ms"}}


def test_a_client_and_another_datacenter_find_a_server_that_was_replaced_at_another_address(agents, tmp_path):
    def start_server():
        server = agents(config=CONFIG | KEEP_DATA)
        for pool in ("lan", "wan"):
            (tmp_path / "next").write_text(f"127.0.0.1:{server.ports['serf_' + pool]}")
            (tmp_path / "next").rename(tmp_path / pool)
        return server

    old = start_server()
    assert old.put("/v1/kv/cluster", "old").status == 200
    lan = [f"-retry-join=exec=/bin/cat {tmp_path}/lan", "-retry-interval=100ms", "-retry-max=1"]
    wan = [f"-retry-join-wan=exec=/bin/cat {tmp_path}/wan", "-retry-interval-wan=100ms", "-retry-max-wan=1"]
    others = {
        "": agents("-node=client", *lan, server=False, config=CONFIG),
        "?wan=1": agents("-node=remote", "-datacenter=dc2", *wan, config=CONFIG),
    }
    read = "/v1/kv/cluster?raw&dc=dc1"
    wait_for(lambda: all(each.get(read).text == "old" for each in others.values()), 30, what="reads of the old cluster")
    old.kill()
    wait_for(lambda: all(each.log_text().count("Join cluster failed") >= 2 for each in others.values()), 30, what="attempts past retry_max")

    new = start_server()
    assert new.put("/v1/kv/cluster", "new").status == 200

    def knows_it(pool):
        return any(each["Tags"].get("port") == str(new.ports["server"]) for each in others[pool].get("/v1/agent/members" + pool).json())

    wait_for(lambda: all(map(knows_it, others)), 60, what="the new server in both pools")
    assert [each.get(read).status for each in others.values()] == [500, 500]
    assert new.put("/v1/operator/cluster/adopt").status == 200
    wait_for(lambda: all(each.get(read).text == "new" for each in others.values()), 30, what="reads of the new cluster")
    assert [each.stop(seconds=30) for each in others.values()] == [0, 1]  # a server stops without leaving

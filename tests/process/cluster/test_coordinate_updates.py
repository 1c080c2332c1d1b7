"""A client's coordinate updates reach the leader."""

from support.access import ask
from support.agent import wait_for
from support.recovery import three_servers, write_keys


def test_an_update_sent_to_the_former_leader_is_stored(agents):
    three = three_servers(agents)
    client, server = three.client, next(iter(three.servers.values()))
    write_keys(client, ["first"])
    assert client.put("/v1/catalog/register", {"Node": "external", "Address": "127.0.0.9"}).status == 200
    wait_for(lambda: ask(server, "POST", "/v1/operator/raft/transfer-leader", None).status == 200, what="a transfer")
    coordinate = {"Vec": [0] * 8, "Error": 1.5, "Adjustment": 0, "Height": 0.001}
    assert client.put("/v1/coordinate/update", {"Node": "external", "Coord": coordinate}).status == 200
    wait_for(lambda: server.get("/v1/coordinate/node/external").status == 200, seconds=15, every=0.2, what="the coordinate")

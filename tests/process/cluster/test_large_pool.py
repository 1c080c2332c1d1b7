"""A pool with more members than the gossip thread decodes itself. The members exist only as gossip messages."""

import socket
import uuid

import msgpack

from support.agent import wait_for

ALIVE_MESSAGE, DEAD_MESSAGE = b"\x04", b"\x05"
LEFT, FAILED = 3, 4


def packed(value):
    return msgpack.packb(value, use_bin_type=False)


def alive(name, number, port):
    tags = {"role": "node", "dc": "dc1", "id": str(uuid.uuid4()), "rack": str(number % 10)}
    return ALIVE_MESSAGE + packed(
        {
            "Node": name,
            "Addr": bytes([127, 0, 0, 1]),
            "Port": port,
            "Incarnation": 1,
            "Vsn": bytes([1, 5, 2, 2, 5, 4]),
            "Meta": b"\xff" + packed(tags),
        }
    )


def test_a_large_pool_is_listed_filtered_and_searched(agents):
    server = agents(config={"encrypt": ""})
    names = [f"m{number:02}" for number in range(50)]

    def members(query=""):
        return {each["Name"]: each for each in server.get("/v1/agent/members" + query).json()}

    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as pool:
        pool.bind(("127.0.0.1", 0))
        gossip = ("127.0.0.1", server.ports["serf_lan"])
        for number, name in reversed(list(enumerate(names))):
            pool.sendto(alive(name, number, pool.getsockname()[1]), gossip)
        wait_for(lambda: len(members()) == 51, what="all members")
        assert list(members()) == [*names, "n1"]
        assert list(members("?filter=Tags.rack==7")) == names[7::10]
        pool.sendto(DEAD_MESSAGE + packed({"Node": "m07", "Incarnation": 1, "From": "m08"}), gossip)
        wait_for(lambda: members()["m07"]["Status"] == FAILED, what="the failure")
        assert server.put("/v1/agent/force-leave/m07").status == 200
        assert members()["m07"]["Status"] == LEFT
        assert "No node found with name 'm7'" in server.put("/v1/agent/force-leave/m7").text
        wait_for(lambda: server.get("/v1/operator/autopilot/health").status == 200, what="a healthy server")

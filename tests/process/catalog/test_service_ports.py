"""Services with several named ports: every response has the default one as Port."""

import json
import urllib.request

import pytest

from support import peering
from support.agent import agent, has_logged, wait_for
from support.mesh_traffic import api

PORTS = [{"Name": "adm", "Port": 82, "Default": False}, {"Name": "http", "Port": 81, "Default": True}]


@pytest.fixture(scope="module")
def server():
    started = peering.server(agent, "dc1", services=[{"name": "unmarked", "ports": [{"name": "a", "port": 83}, {"port": 84}]}])
    yield started
    started.close()


def external(name, **fields):
    return {"Node": "ext", "Address": "127.0.0.9", "Service": {"Service": name, "Ports": PORTS, **fields}}


def test_every_read_of_a_row_without_port_has_the_default(server):
    api(server, "PUT", "catalog/register", external("mp", Connect={"Native": True}))
    query = api(server, "POST", "query", {"Name": "mp", "Service": {"Service": "mp"}})["ID"]
    get = [{"Service": {"Verb": "get", "Node": "ext", "Service": {"ID": "mp"}}}]
    for service in (
        api(server, "GET", "health/service/mp?filter=Service.Port==81")[0]["Service"],
        api(server, "GET", "health/connect/mp?cached")[0]["Service"],
        api(server, "GET", "catalog/node/ext")["Services"]["mp"],
        api(server, "GET", "catalog/node-services/ext?filter=ID==mp")["Services"][0],
        next(each for each in api(server, "GET", "internal/ui/node/ext")["Services"] if each["ID"] == "mp"),
        api(server, "GET", f"query/{query}/execute")["Nodes"][0]["Service"],
        api(server, "PUT", "txn", get)["Results"][0]["Service"],
    ):
        assert (service["Port"], service["Ports"], service["TaggedAddresses"]["consul-virtual"]["Port"]) == (81, PORTS, 81)
    assert api(server, "GET", "catalog/service/mp")[0]["ServicePort"] == 81
    assert "mp" in api(server, "GET", "catalog/services?filter=ServicePort==81")


def test_streams_and_peers_get_the_default(server, agents):
    with urllib.request.urlopen(f"http://127.0.0.1:{server.port}/v1/health/service/shared?stream=changes", timeout=30) as stream:
        events = (line for line in stream if line.startswith(b"data:"))
        next(events)
        api(server, "PUT", "catalog/register", external("shared"))
        change = next(line for line in events if b'"Ports"' in line)
    assert '"Port": 81, "Ports"' in json.dumps(json.loads(change.removeprefix(b"data:")))
    other = peering.server(agents, "dc2")
    peering.peer(other, server)
    peering.export(server, "dc2", "shared")
    assert wait_for(lambda: api(other, "GET", "catalog/service/shared?peer=dc1"))[0]["ServicePort"] == 81


def test_an_agent_and_its_sidecar_use_the_default(server):
    api(server, "PUT", "agent/service/register", {"Name": "own", "Address": "127.0.0.1", "Ports": PORTS, "Connect": {"SidecarService": {}}})
    for service in (
        api(server, "GET", "agent/service/own"),
        api(server, "GET", "agent/services")["own"],
        api(server, "GET", "agent/health/service/id/own")["Service"],
        wait_for(lambda: api(server, "GET", "health/service/own"))[0]["Service"],
    ):
        assert (service["Port"], service["Ports"], service["TaggedAddresses"]["lan_ipv4"]["Port"]) == (81, PORTS, 81)
    assert api(server, "GET", "agent/service/own-sidecar-proxy")["Proxy"]["LocalServicePort"] == 81


def test_what_earlier_releases_served_is_still_served(server):
    assert wait_for(lambda: api(server, "GET", "catalog/service/unmarked"))[0]["ServicePort"] == 83
    assert has_logged(server, "Invalid Ports")
    api(server, "PUT", "catalog/register", external("both", Port=80))
    assert api(server, "GET", "catalog/service/both")[0]["ServicePort"] == 80


@pytest.mark.parametrize(
    ("change", "cause"),
    [
        ({"Name": " "}, "needs a Name"),
        ({"Name": "ADM"}, '"ADM" is used twice'),
        ({"Port": 0}, "from 1 to 65535"),
        ({"Port": 65536}, "from 1 to 65535"),
        ({"Default": False}, "exactly one"),
    ],
)
def test_an_invalid_list_is_refused(server, change, cause):
    ports = [PORTS[0], PORTS[1] | change]
    for response in (
        server.put("/v1/agent/service/register", {"Name": "bad", "Ports": ports}),
        server.put("/v1/catalog/register", external("bad", Ports=ports)),
        server.put("/v1/txn", [{"Service": {"Verb": "set", "Node": "ext", "Service": {"Service": "bad", "Ports": ports}}}]),
    ):
        assert response.status == 400 and cause in response.text

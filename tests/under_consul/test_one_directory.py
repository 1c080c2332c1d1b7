"""A client host changes between Consul and troupe on one data directory. RECORD=1 rewrites tests/data/consul/client_files.json."""

import json
import os
import pathlib
import signal

import pytest

from support.agent import BINARY, has_logged
from support.ports import free_port
from support.registrations import TTL, change, expect_sidecar_links, populate, register, registered
from under_consul.cluster import CONSUL, GOSSIP_KEY, TIMEOUT, eventually

pytestmark = [pytest.mark.consul, pytest.mark.safety]

NEW_KEY = "B" * 42 + "A="
CONFIG = {"enable_script_checks": True, "skip_leave_on_interrupt": True}


def switch(host, binary, how=signal.SIGKILL):
    before = registered(host)
    host.stop(how, TIMEOUT)
    host.run(binary)
    assert registered(host) == before


def is_synced(cluster, host):
    services = cluster.api("GET", f"catalog/node/{host.name}")["Services"]
    checks = {each["CheckID"] for each in cluster.api("GET", f"health/node/{host.name}")} - {"serfHealth"}
    return (set(services), checks) == (set(host.api("GET", "agent/services")), set(host.api("GET", "agent/checks")))


@pytest.mark.parametrize("how", [signal.SIGKILL, signal.SIGINT], ids=["killed", "stopped"])
def test_nothing_is_lost_or_revived(clusters, how):
    cluster = clusters(config={"gossip_lan": {"suspicion_mult": 120}})  # a slow start must not fail the node
    host, port = cluster.client(config=CONFIG), free_port()
    del host.config["node_id"]
    host.environment = os.environ | {"DOCKER_HOST": f"tcp://127.0.0.1:{port}"}
    host.run(CONSUL)
    node_id = host.api("GET", "agent/self")["Config"]["NodeID"]
    host.api("PUT", "agent/check/register", {"Name": "alive"} | TTL)
    host.api("PUT", "agent/check/pass/alive")
    eventually(lambda: any(each["CheckID"] == "alive" for each in cluster.api("GET", "health/state/passing")), "the session's check")
    session = host.api("PUT", "session/create", {"NodeChecks": ["serfHealth", "alive"]})["ID"]
    assert host.api("PUT", f"kv/lock?acquire={session}", "")
    for number, successor in enumerate([BINARY, CONSUL, BINARY]):
        stage = f"s{number}"
        token = cluster.token(f'service_prefix "{stage}" {{ policy = "write" }} service "db" {{ policy = "read" }}')
        populate(host, stage, port, token)
        host.api("PUT", "agent/check/register", {"Name": f"{stage}-docker", "DockerContainerID": "a", "Args": ["true"], "Interval": "1h"})
        host.api("PUT", f"agent/maintenance?enable={str(number < 2).lower()}&reason=trial")
        default = cluster.token()
        host.api("PUT", "agent/token/default", {"Token": default})
        switch(host, successor, how)
        assert host.api("GET", "acl/token/self", token="")["SecretID"] == default
        assert host.api("GET", "agent/self")["Config"]["NodeID"] == node_id
        change(host, stage, port)
        eventually(lambda: is_synced(cluster, host), "the catalog")
        path = f"health/checks/{stage}-web"
        eventually(lambda path=path: any(each["Output"] == "fine" for each in cluster.api("GET", path)), "a sync with the service's token")
        if number > 0:
            expect_sidecar_links(host, f"s{number - 1}")
        assert cluster.api("GET", "kv/lock")[0]["Session"] == session
    switch(host, CONSUL, how)
    expect_sidecar_links(host, "s2")


def test_it_rejoins_from_the_snapshot_with_a_rotated_key(clusters):
    cluster = clusters(auto_encrypt=False)
    host = cluster.client(config=CONFIG).run(CONSUL)
    host.config |= {"retry_join": [], "encrypt": "C" * 42 + "A="}
    for old, new, successor in ((GOSSIP_KEY, NEW_KEY, BINARY), (NEW_KEY, GOSSIP_KEY, CONSUL)):
        for method, key in (("POST", new), ("PUT", new), ("DELETE", old)):
            cluster.api(method, "operator/keyring", {"Key": key})
        switch(host, successor, signal.SIGINT)


def test_what_consul_lacks_neither_stops_it_nor_passes_for_healthy(clusters):
    host, port = clusters(acl=False, auto_encrypt=False).client(), free_port()
    servers = host.config.pop("retry_join")  # under Consul's servers, these registrations are refused
    host.run(BINARY, wait=False)
    eventually(lambda: host.get("/v1/agent/self").status == 200, "the API")
    host.config["retry_join"] = servers
    probe = {"Interval": "1h", "Status": "passing"}
    checks = [
        probe | {"CheckID": "body", "HTTP": f"http://127.0.0.1:{port}/", "ExpectedBodyPattern": "ok"},
        probe | {"CheckID": "tls", "TCP": f"127.0.0.1:{port}", "TCPUseTLS": True},
        TTL | {"CheckID": "tag", "SetTags": ["primary"]},
    ]
    ports = [{"Name": "http", "Port": 81, "Default": True}]
    register(host, "web", Checks=checks, Port=0, Ports=ports, Locality={"Region": "a"}, TaggedAddresses={"lan_ipv4": {"Address": "name"}})
    before = registered(host)
    lua = {"Name": "builtin/lua", "Required": True, "Arguments": {"Listener": "inbound", "Script": "function envoy_on_request(r) end"}}
    register(host, "guarded", {"Port": port, "Proxy": {"EnvoyExtensions": [lua]}}, Check=TTL)
    host.run(CONSUL)
    assert {name: each["Port"] for name, each in host.api("GET", "agent/services").items()} == {"web": 81}
    found = host.api("GET", "agent/checks")
    assert set(found) == {"body", "tls"}
    assert found["body"]["Status"] == "critical" and "ExpectedBodyPattern" in found["body"]["Output"]
    assert "TCPUseTLS" in found["tls"]["Notes"]
    assert has_logged(host, "SetTags")
    assert has_logged(host, "Failed decoding service file")
    host.run(BINARY)
    assert registered(host) == before
    assert has_logged(host, "Consul rejected service guarded")


def test_after_a_restart_of_consul(clusters):
    """Which deletes the files of the sidecars' checks."""
    host, port = clusters().client("n1", CONFIG).run(CONSUL), free_port()
    populate(host, "old", port)
    host.api("PUT", "agent/maintenance?enable=true")
    switch(host, CONSUL)
    if os.environ.get("RECORD"):
        paths = sorted(each for folder in ("services", "checks") for each in (host.data_dir / folder).rglob("*") if each.is_file())
        files = {str(each.relative_to(host.data_dir)): each.read_text() for each in paths}
        text = json.dumps({"port": port, "files": files, "registered": json.dumps(registered(host))}, indent=1)
        (pathlib.Path(__file__).parents[1] / "data/consul/client_files.json").write_text(text + "\n")
    switch(host, BINARY)

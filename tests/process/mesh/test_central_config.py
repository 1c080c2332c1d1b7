"""Central service configuration, hosted proxy registrations and config_entries.bootstrap."""

import json
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.access import ROOT, ask, token_for
from support.agent import BINARY, has_logged, wait_for
from support.config_entries import after, call, read, server_with_acls, write_entry

UPSTREAMS = [{"DestinationName": "db", "LocalBindPort": 9191}]
WEB = {"Name": "web", "Port": 80, "Connect": {"SidecarService": {"Proxy": {"Upstreams": UPSTREAMS, "Config": {"own": 1}}}}}
PROXY = "agent/service/web-sidecar-proxy"
DENY_ALL = {"Kind": "service-intentions", "Name": "db", "Sources": [{"Name": "*", "Action": "deny"}]}


@pytest.fixture(scope="module")
def shared():
    started = server_with_acls()
    yield started
    started.close()


@pytest.fixture
def server(shared):
    yield shared
    for kind in ("service-defaults", "proxy-defaults"):
        for entry in read(shared, f"config/{kind}"):
            call(shared, "DELETE", f"config/{kind}/{entry['Name']}")
    ask(shared, "PUT", "/v1/agent/service/deregister/web", ROOT)


def in_catalog(server):
    [row] = read(server, "catalog/connect/web")
    return row


@pytest.mark.safety
def test_a_sidecar_follows_the_entries_with_its_own_token(server):
    token = token_for(server, 'service_prefix "web" { policy = "write" }')["SecretID"]
    write_entry(server, "proxy-defaults", "global", Config={"own": 2, "central": 3, "hosted": True})
    write_entry(server, "service-defaults", "db", Protocol="grpc", MaxInboundConnections=7)
    call(server, "PUT", "agent/service/register", WEB, token)
    for proxy in (read(server, PROXY)["Proxy"], in_catalog(server)["ServiceProxy"]):
        assert (proxy["Config"], proxy["Upstreams"][0]["Config"]) == ({"own": 1, "central": 3}, {"protocol": "grpc"})

    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(read, server, f"{PROXY}?wait=60s&hash={read(server, PROXY)['ContentHash']}")
        write_entry(server, "service-defaults", "web", Protocol="http")
        assert waiting.result()["Proxy"]["Config"]["protocol"] == "http"
    wait_for(lambda: in_catalog(server)["ServiceProxy"]["Config"].get("protocol") == "http", what="the catalog")

    call(server, "PUT", "agent/service/register", {"Name": "web", "Port": 81}, token)  # persists the sidecar again
    persisted = "".join(file.read_text() for file in (server.data_dir / "services").glob("?" * 64))
    assert '"own"' in persisted
    assert '"central"' not in persisted
    for entry in ("proxy-defaults/global", "service-defaults/web", "service-defaults/db"):
        call(server, "DELETE", f"config/{entry}")
    wait_for(lambda: "Config" not in in_catalog(server)["ServiceProxy"]["Upstreams"][0], what="the registration alone")
    assert read(server, "agent/services")["web-sidecar-proxy"]["Proxy"]["Config"] == {"own": 1}


def test_merge_central_config_applies_to_rows_that_no_agent_merges(server):
    service = {"Service": "api-proxy", "Kind": "connect-proxy", "Port": 1, "Proxy": {"DestinationServiceName": "api"}}
    call(server, "PUT", "catalog/register", {"Node": "ext", "Address": "127.0.0.7", "Service": service})
    proxy_in = {
        "catalog/service/api-proxy": lambda rows: rows[0]["ServiceProxy"],
        "catalog/connect/api": lambda rows: rows[0]["ServiceProxy"],
        "catalog/node-services/ext": lambda node: node["Services"][0]["Proxy"],
        "health/service/api-proxy": lambda rows: rows[0]["Service"]["Proxy"],
        "health/connect/api": lambda rows: rows[0]["Service"]["Proxy"],
    }
    for limit, (path, proxy) in enumerate(proxy_in.items(), 1):
        merged = after(
            server, f"{path}?merge-central-config", lambda n=limit: write_entry(server, "service-defaults", "api", MaxInboundConnections=n)
        )
        assert proxy(merged)["Config"] == {"max_inbound_connections": limit}
        assert "Config" not in proxy(read(server, path))
    assert "Config" not in read(server, "health/connect/api?cached")[0]["Service"]["Proxy"]
    assert "Config" in read(server, "health/connect/api?cached&merge-central-config")[0]["Service"]["Proxy"]


def test_a_client_registers_without_servers_and_a_restart_leaves_the_catalog_alone(agents):
    server = agents()
    write_entry(server, "service-defaults", "web", token=None, Protocol="http")
    client = agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", "-retry-interval=200ms", server=False)
    call(client, "PUT", "agent/service/register", WEB, None)
    wait_for(lambda: "http" in server.get("/v1/catalog/connect/web").text, what="the merged sidecar")
    before = server.get("/v1/catalog/connect/web").json()

    client.kill()
    server.stop()
    client.start(wait=False)
    wait_for(lambda: client.get(f"/v1/{PROXY}").status == 200, what="the restored sidecar")
    call(client, "PUT", "agent/service/register", {**WEB, "Name": "api"}, None)
    server.start()
    wait_for(lambda: server.get("/v1/catalog/connect/api").json(), seconds=30, what="the new sidecar")
    wait_for(lambda: "http" in client.get(f"/v1/{PROXY}").text, seconds=30, what="the restored sidecar's entries")
    call(client, "PUT", "agent/service/register", {"Name": "last"}, None)
    wait_for(lambda: server.get("/v1/catalog/service/last").json(), what="every earlier change")
    assert server.get("/v1/catalog/connect/web").json() == before


@pytest.mark.safety
@pytest.mark.parametrize(
    "service, why",
    [
        ({"Hosted": True}, "only valid for a SidecarService, a connect-proxy or a mesh-gateway"),
        ({"Kind": "terminating-gateway", "Proxy": {"Config": {"hosted": True}}}, "only valid for a SidecarService"),
        ({"Connect": {"SidecarService": {"Proxy": {"Config": {"hosted": "true"}}}}}, "must be true or false"),
        ({"SocketPath": "/run/a", "Connect": {"SidecarService": {"Hosted": True}}}, "Unix socket"),
        ({"Connect": {"SidecarService": {"Hosted": True, "SocketPath": "/run/a"}}}, "Unix socket"),
        (
            {
                "Connect": {
                    "SidecarService": {"Hosted": True, "Proxy": {"Upstreams": [{"DestinationName": "a", "LocalBindSocketPath": "/a"}]}}
                }
            },
            "Unix socket",
        ),
    ],
)
def test_hosting_is_refused_with_its_cause(server, service, why):
    refused = ask(server, "PUT", "/v1/agent/service/register", ROOT, {"Name": "web", "Port": 80, **service})
    assert (refused.status, why in refused.text) == (400, True), refused.text


def test_the_settings_of_sidecars_take_effect(agents, closed_port):
    hosted = {"Name": "web", "Port": 80, "Connect": {"SidecarService": {"Hosted": True}}}
    agent = agents(
        "-hcl", f"enable_central_service_config = false ports {{ sidecar_min_port = {closed_port} sidecar_max_port = {closed_port} }}"
    )
    write_entry(agent, "service-defaults", "web", token=None, Protocol="http")
    call(agent, "PUT", "agent/service/register", hosted, None)
    proxy = read(agent, PROXY, None)
    assert (proxy["Port"], proxy["Proxy"]["Config"]) == (closed_port, {"hosted": True})
    assert f"no free port in the range {closed_port}-{closed_port}" in agent.put("/v1/agent/service/register", {**hosted, "Name": "b"}).text

    agent.stop()
    agent.command += ["-hcl", "connect { hosted_sidecars = false }"]
    agent.start()
    assert "Config" not in read(agent, PROXY, None)["Proxy"]
    refused = agent.put("/v1/agent/service/register", hosted)
    assert (refused.status, refused.text) == (400, "This agent does not host proxies: connect.hosted_sidecars is false")


BOOTSTRAP = """config_entries {
  bootstrap {
    kind = "service-router"
    name = "web"
  }
  bootstrap {
    kind = "service-resolver"
    name = "old"
    redirect { service = "web"  service_subset = "v1" }
  }
  bootstrap {
    kind = "service-resolver"
    name = "web"
    subsets { v1 { filter = "Service.Meta.v == 1" } }
  }
  bootstrap {
    kind = "service-intentions"
    name = "db"
    sources { name = "*"  action = "deny" }
  }
  bootstrap {
    kind = "proxy-defaults"
    name = "global"
    config { protocol = "http" }
  }
}"""


@pytest.mark.safety
def test_bootstrap_entries_are_created_in_a_working_order_and_before_the_ca(agents):
    agent = agents("-hcl", BOOTSTRAP)
    wait_for(lambda: agent.get("/v1/config/service-resolver/old").status == 200, what="the entry that depends on another")
    [root] = wait_for(lambda: agent.get("/v1/connect/ca/roots").json()["Roots"], what="the CA")
    assert read(agent, "config/service-intentions/db", None)["CreateIndex"] < root["CreateIndex"]
    assert "[ERROR]" not in agent.log_text()

    write_entry(agent, "proxy-defaults", "global", token=None, Config={"protocol": "http", "changed": True})
    call(agent, "DELETE", "config/service-router/web", token=None)
    agent.stop()
    agent.start()
    wait_for(lambda: agent.get("/v1/config/service-router/web").status == 200, what="the deleted entry")
    assert read(agent, "config/proxy-defaults/global", None)["Config"]["changed"]


@pytest.mark.safety
def test_a_bootstrap_intention_that_cannot_be_written_holds_back_the_ca(agents):
    needs_http = {**DENY_ALL, "Sources": [{"Name": "*", "Permissions": [{"Action": "deny", "HTTP": {"PathPrefix": "/"}}]}]}
    agent = agents(config={"config_entries": {"bootstrap": [needs_http]}})
    wait_for(lambda: "the CA is not initialized until" in agent.log_text(), what="the error")
    assert has_logged(agent, 'config_entries.bootstrap: failed to create service-intentions "db": ')
    assert not agent.get("/v1/connect/ca/roots").json()["Roots"]
    write_entry(agent, "service-defaults", "db", token=None, Protocol="http")
    wait_for(lambda: agent.get("/v1/connect/ca/roots").json()["Roots"], what="the CA")
    assert agent.get("/v1/config/service-intentions/db").status == 200


@pytest.mark.parametrize(
    "entry, more, code, text",
    [
        ({"Kind": "ingress-gateway", "Name": "a", "Listeners": [{"Port": 1}]}, {}, 0, '[1] (ingress-gateway "a"): No service declared'),
        ({"Kind": "service-defaults", "Name": "a", "Zonk": 1}, {}, 1, '[1] (service-defaults "a"): '),
        ({"Kind": "zonk"}, {}, 1, "[1]: invalid config entry kind: zonk"),
        ({**DENY_ALL, "Name": "DB"}, {}, 1, '[1] (service-intentions "DB"): an earlier entry has the same kind and name'),
        ({"Kind": "sameness-group", "Name": "a"}, {}, 0, '[1] (sameness-group "a"): has no effect in this version'),
        ({"Kind": "mesh"}, {"server": False}, 0, ": has no effect on a client agent"),
        ({"Kind": "mesh"}, {"primary_datacenter": "other"}, 0, ": has no effect in a secondary datacenter"),
    ],
)
def test_validate_names_a_bootstrap_entry(tmp_path, entry, more, code, text):
    config = {"config_entries": {"bootstrap": [DENY_ALL, entry]}, "server": True, "data_dir": str(tmp_path), "bind_addr": "127.0.0.1"}
    (tmp_path / "a.json").write_text(json.dumps({**config, **more}))
    done = subprocess.run([BINARY, "validate", str(tmp_path)], capture_output=True, text=True, check=False)
    assert f"config_entries.bootstrap{text}" in done.stdout + done.stderr
    assert done.returncode == code

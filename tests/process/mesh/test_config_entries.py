"""Configuration entries: written, read, waited for and guarded, here and in another datacenter."""

import subprocess
import threading

import pytest

from support.agent import BINARY, wait_for
from support.sites import site, wan_address

ROOT = "11111111-2222-3333-4444-555555555555"
RESOLVER = {"Kind": "service-resolver", "Name": "web", "ConnectTimeout": "15s"}
PATH = "/v1/config/service-resolver/web"


def run(agent, *words, **more):
    address = [*words[:2], f"-http-addr=127.0.0.1:{agent.port}", *words[2:]]
    done = subprocess.run([BINARY, *address], capture_output=True, text=True, timeout=60, check=False, **more)
    return done.returncode, done.stdout + done.stderr


def test_an_unchanged_entry_takes_no_log_entry(agents):
    agent = agents()

    def log_index_after_writes(count):
        assert {agent.put("/v1/config", RESOLVER).text for _ in range(count)} == {"true"}
        return int(agent.get("/v1/agent/self").json()["Stats"]["raft"]["last_log_index"])

    before = log_index_after_writes(1)
    assert log_index_after_writes(100) < before + 50  # the leader has writes of its own


def test_an_entry_is_written_read_and_deleted(agents):
    agent = agents()
    assert agent.put("/v1/config", RESOLVER).text == "true"
    entry = agent.get(PATH).json()
    assert {**RESOLVER, "CreateIndex": entry["CreateIndex"], "ModifyIndex": entry["CreateIndex"]} == entry
    assert agent.get("/v1/config/service-resolver").json() == agent.get("/v1/config/").json() == [entry]
    assert agent.put(f"/v1/config?cas={entry['ModifyIndex'] - 1}", {**RESOLVER, "ConnectTimeout": "1s"}).text == "false"
    assert agent.put(f"/v1/config?cas={entry['ModifyIndex']}", {**RESOLVER, "ConnectTimeout": "1s"}).text == "true"
    assert agent.request("DELETE", f"{PATH}?cas=1").text == "false"
    assert agent.request("DELETE", PATH).text == "{}"
    gone = agent.get(PATH)
    assert (gone.status, gone.text) == (404, 'Config entry not found for "service-resolver" / "web"')


@pytest.mark.parametrize(
    "method, path, body, status, text",
    [
        ("PUT", "/v1/config", "", 400, "Request decoding failed: EOF"),
        ("PUT", "/v1/config", {"Name": "x"}, 400, "Request decoding failed: Payload does not contain a kind/Kind key at the top level"),
        ("PUT", "/v1/config", {"Kind": "zonk"}, 400, "Request decoding failed: invalid config entry kind: zonk"),
        ("PUT", "/v1/config", {"Kind": "service-resolver"}, 500, "Name is required"),
        ("PUT", "/v1/config?cas=zz", RESOLVER, 500, 'strconv.ParseUint: parsing "zz": invalid syntax'),
        (
            "PUT",
            "/v1/config",
            {"Kind": "mesh", "TLS": {"Incoming": {"TLSMinVersion": "TLSv1_3", "TLSMaxVersion": "TLSv1_2"}}},
            500,
            "error in incoming TLS configuration: configuring max version TLSv1_2 less than the configured min version TLSv1_3 is invalid",
        ),
        (
            "PUT",
            "/v1/config",
            {"Kind": "mesh", "TLS": {"Outgoing": {"CipherSuites": ["RC4"]}}},
            500,
            "error in outgoing TLS configuration: no matching Envoy TLS cipher suite found for RC4",
        ),
        ("GET", "/v1/config/zonk", "", 500, "invalid config entry kind: zonk"),
        ("DELETE", "/v1/config/service-defaults", "", 404, "Must provide both a kind and name to delete"),
        ("DELETE", "/v1/config/service-intentions/none", "", 200, "{}"),
        ("GET", "/v1/config/ingress-gateway", "", 200, "[]"),
    ],
)
def test_answers_are_consuls(agents, method, path, body, status, text):
    answer = agents().request(method, path, body)
    assert (answer.status, answer.text) == (status, text)


def test_the_mesh_entry_has_no_name(agents):
    agent = agents()
    text = 'kind = "mesh"\ntransparent_proxy { mesh_destinations_only = true }\ntls { incoming { tls_min_version = "TLSv1_2" } }'
    assert run(agent, "config", "write", "-", input=text) == (0, "Config entry written: mesh/mesh\n")
    entry = agent.get("/v1/config/mesh/mesh").json()
    assert entry.pop("CreateIndex") == entry.pop("ModifyIndex")
    assert entry == {"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": True}, "TLS": {"Incoming": {"TLSMinVersion": "TLSv1_2"}}}
    assert run(agent, "config", "list", "-kind=mesh") == (0, "mesh\n")
    assert agent.request("DELETE", "/v1/config/mesh/mesh").text == "{}"
    assert agent.get("/v1/config/mesh").json() == []


def test_a_resolver_says_where_a_service_is_to_be_found(agents):
    agent = agents()
    default = agent.get("/v1/discovery-chain/web").json()["Chain"]
    assert default["Default"] and default["StartNode"] == "resolver:web.default.default.dc1"
    agent.put("/v1/config", {**RESOLVER, "Redirect": {"Service": "app", "Datacenter": "dc2"}})
    [(name, target)] = agent.get("/v1/discovery-chain/web").json()["Chain"]["Targets"].items()
    assert (name, target["ConnectTimeout"]) == ("app.default.default.dc2", "5s")
    grpc = agent.request("POST", "/v1/discovery-chain/db?compile-dc=dc3", {"OverrideProtocol": "grpc"}).json()["Chain"]
    assert (grpc["Protocol"], grpc["Datacenter"]) == ("grpc", "dc3")


def test_who_waits_for_an_entry_is_told(agents):
    agent = agents()
    agent.put("/v1/config", RESOLVER)
    index = agent.get(PATH).headers["x-consul-index"]
    told = []
    waiting = threading.Thread(target=lambda: told.append(agent.get(f"{PATH}?index={index}&wait=60s", timeout=90)))
    waiting.start()
    agent.put("/v1/config", {**RESOLVER, "DefaultSubset": "", "RequestTimeout": "2s"})
    waiting.join(20)
    assert told and told[0].json()["RequestTimeout"] == "2s"


def test_an_entry_is_guarded_as_its_service_is(agents):
    agent = agents(config={"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": ROOT}}})
    root = {"X-Consul-Token": ROOT}
    wait_for(lambda: agent.put("/v1/config", RESOLVER, headers=root).status == 200, what="the first token")
    rules = 'service "web" { policy = "write" }'
    assert agent.put("/v1/acl/policy", {"Name": "web", "Rules": rules}, headers=root).status == 200
    made = agent.put("/v1/acl/token", {"Policies": [{"Name": "web"}]}, headers=root).json()
    web = {"X-Consul-Token": made["SecretID"]}
    assert agent.put("/v1/config", RESOLVER, headers=web).text == "true"
    assert agent.put("/v1/config", {**RESOLVER, "Redirect": {"Service": "db"}}, headers=web).status == 403
    assert agent.put("/v1/config", {"Kind": "exported-services", "Name": "default"}, headers=web).status == 403
    assert agent.put("/v1/config", {"Kind": "exported-services", "Name": "default"}, headers=root).text == "true"
    assert [each["Kind"] for each in agent.get("/v1/config/", headers=web).json()] == ["service-resolver"]
    assert agent.get("/v1/config/").json() == []
    assert agent.get("/v1/exported-services", headers=web).status == 403


def test_commands_write_and_export(agents, tmp_path):
    agent = agents()
    file = tmp_path / "web.hcl"
    file.write_bytes('\ufeffKind = "service-resolver"\r\nName = "web"\r\nMeta { owner = "J\u00fcrgen" }\r\n'.encode())
    assert run(agent, "config", "write", str(file)) == (0, "Config entry written: service-resolver/web\n")
    code, text = run(agent, "config", "read", "-kind=service-resolver", "-name=web")
    assert code == 0 and '"owner": "J\u00fcrgen"' in text
    # What is shown can be written back.
    assert run(agent, "config", "write", "-", input=text) == (0, "Config entry written: service-resolver/web\n")
    assert run(agent, "config", "list", "-kind=service-resolver") == (0, "web\n")
    assert run(agent, "services", "export", "-name=db", "-consumer-peers=east")[0] == 0
    assert run(agent, "services", "export", "-name=db", "-consumer-peers=west,east")[0] == 0
    assert run(agent, "services", "exported-services") == (0, "Service  Consumer Peers\ndb       east, west\n")
    assert agent.get("/v1/exported-services").json() == [{"Service": "db", "Consumers": {"Peers": ["east", "west"]}}]
    assert run(agent, "config", "delete", f"-filename={file}") == (0, "Config entry deleted: service-resolver/web\n")


def test_all_datacenters_have_the_entries_of_the_primary_one(agents):
    primary, other = site(agents, "dc1"), site(agents, "dc2")
    first = primary.server()
    second = other.server("-retry-join-wan=" + wan_address(first), config={"primary_datacenter": "dc1"})
    wait_for(lambda: sorted(second.get("/v1/catalog/datacenters").json()) == ["dc1", "dc2"], seconds=30, what="both datacenters")
    # Whoever is asked, it is written in the primary one.
    wait_for(lambda: second.put("/v1/config", RESOLVER).text == "true", what="the way to dc1")
    assert first.get(PATH).status == 200
    wait_for(lambda: second.get(PATH).status == 200, what="the copy")
    first.request("DELETE", PATH)
    wait_for(lambda: second.get(PATH).status == 404, what="its end")

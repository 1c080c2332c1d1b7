"""Consul 1.15 to 1.22, which cannot be run here: a stand-in with their tags and fields, and synthetic snapshots."""

import subprocess
import time

import pytest

from acl_matrix.tokens import fixed_id
from process.conftest import agents  # noqa: F401
from process.migration.test_consul_snapshots import MANAGEMENT, REGISTER, TOKEN, config_entry, packed, sample_records, write_snapshot
from support.access import DENY, ROOT, ask, run
from support.agent import BINARY
from support.mesh_traffic import api, wait_for_ca
from under_consul.cluster import eventually
from under_consul.recording import Replay
from under_consul.stand_in import pack
from under_consul.test_replay import client_of

pytestmark = pytest.mark.safety
LUA = {"Name": "builtin/lua", "Arguments": {"Listener": "inbound", "Script": "function envoy_on_request(h) end"}}
JWT = {"Providers": [{"Name": "idp"}]}


class LaterServer(Replay):
    """Serves the config entries in `entries`, and keeps the registered services."""

    def __init__(self):
        super().__init__()
        self.index, self.entries, self.hidden, self.services, self.waiting = 50, {}, set(), {}, []
        self.overrides = {"ConfigEntry.Get": self.get_entry, "Catalog.Register": self.register}

    def get_entry(self, call):
        kind, name = key = call.arguments["Kind"], call.arguments["Name"]
        if name in self.hidden:
            return call.respond(pack(""), "Permission denied")
        if call.arguments.get("MinQueryIndex", 0) >= self.index:
            return self.waiting.append((key, call))
        entry = self.entries.get(key, {}) | {"Kind": kind, "Name": name, "Hash": 7}
        found = [kind, pack(entry) if kind == "proxy-defaults" else entry] if key in self.entries else [""]
        return call.respond(pack(pack(*found, {"Index": self.index, "KnownLeader": True})))

    def set_entry(self, kind, name, **fields):
        self.entries[kind, name] = fields
        self.index += 1
        for each in [each for each in self.waiting if each[0] == (kind, name)]:
            self.waiting.remove(each)
            self.get_entry(each[1])

    def register(self, call):
        if service := call.arguments.get("Service"):
            self.services[service["ID"]] = service
        call.respond(pack({}))

    def client(self, folder, version):
        return client_of(folder, self, self.setup["tags"] | {"build": f"{version}:0123abcd"})

    def sidecar(self):
        return self.services.get("web-sidecar-proxy", {}).get("Proxy", {})

    def protocols(self):
        return {each["DestinationName"]: each.get("Config", {}).get("protocol") for each in self.sidecar().get("Upstreams", [])}


def register_sidecar(client, *upstreams):
    proxy = {"Upstreams": [{"DestinationName": name, "LocalBindPort": port} for port, name in enumerate(upstreams, 1)]}
    client.api("PUT", "agent/service/register", {"Name": "web", "Port": 80, "Connect": {"SidecarService": {"Proxy": proxy}}})


def test_a_sidecar_registers_with_the_servers_own_later_fields(tmp_path):
    server = LaterServer()
    server.set_entry("proxy-defaults", "global", AccessLogs={"Enabled": True}, Config={"protocol": "http"}, Protocol="http")
    server.set_entry("service-defaults", "web", MutualTLSMode="strict", EnvoyExtensions=[LUA])
    with server.client(tmp_path, "1.18.2") as client:
        register_sidecar(client)
        assert eventually(lambda: server.sidecar().get("AccessLogs"), "the sidecar") == {"Enabled": True}
        assert (server.sidecar()["MutualTLSMode"], server.sidecar()["EnvoyExtensions"]) == ("strict", [LUA])


def test_the_link_follows_an_upgrade_of_the_servers(tmp_path):
    server, located = LaterServer(), {"Name": "web", "Locality": {"Region": "west"}}
    with server.client(tmp_path, "1.16.4") as client:
        response = ask(client, "PUT", "/v1/agent/service/register", ROOT, located)
        assert response.text == "cannot use the field Locality: the servers run Consul 1.16.4, and it needs 1.17 or later"
        assert "it needs 1.19 or later" in ask(client, "GET", "/v1/config/file-system-certificate/a", ROOT).text
        client.member.run("tags", "-set", "build=1.19.2:0123abcd")
        eventually(lambda: ask(client, "PUT", "/v1/agent/service/register", ROOT, located).status == 200, "the new version")
        assert eventually(lambda: server.services.get("web"), "the service")["Locality"] == located["Locality"]
        assert ask(client, "GET", "/v1/config/file-system-certificate/a", ROOT).status == 404


def test_each_upstream_has_its_own_protocol_or_a_warning(tmp_path):
    server = LaterServer()
    server.set_entry("proxy-defaults", "global", Config={"protocol": "http"})
    server.set_entry("service-defaults", "db", Protocol="tcp")
    server.hidden.add("secret")
    with server.client(tmp_path, "1.16.4") as client:
        register_sidecar(client, "db", "api", "secret")
        eventually(lambda: server.protocols() == {"db": "tcp", "api": "http", "secret": "tcp"}, "the protocols")
        assert 'upstream "secret"' in client.log_text()
        server.set_entry("service-defaults", "api", Protocol="grpc")
        eventually(lambda: server.protocols()["api"] == "grpc", "the change")


def test_a_renamed_member_is_an_error(tmp_path):
    server = LaterServer()
    server.overrides["Catalog.ListServices"] = lambda call: call.respond(pack({"Index": 5, "ServiceNames": {"web": []}}))
    with server.client(tmp_path, "1.22.0") as client:
        response = ask(client, "GET", "/v1/catalog/services", ROOT)
        assert response.status == 500 and "it lacks Services" in response.text


def test_a_large_result_that_keeps_changing_is_fetched_at_a_bounded_rate(tmp_path):
    server, fetched = LaterServer(), []
    nodes = [{"Node": {"Node": "n"}, "Service": {"Service": "big"}, "Checks": [{"Output": "x" * 2**16}]}]

    def health(call):
        fetched.append(time.monotonic())
        call.respond(pack({"Index": call.arguments.get("MinQueryIndex", 0) + 1, "Nodes": nodes}))

    server.overrides["Health.ServiceNodes"] = health
    with server.client(tmp_path, "1.14.11") as client:
        for index in range(5, 10):
            assert client.api("GET", f"health/service/big?index={index}")
    assert fetched[-1] - fetched[0] >= 3 * 2**16 / 2**18


def later_records():
    """What 1.15 to 1.22 have added, with the members that they derive."""
    indexes, status = {"CreateIndex": 80, "ModifyIndex": 80}, {"Status": {"Conditions": [{"Type": "Accepted"}]}}
    node = {"Node": "later", "Address": "192.0.2.1", "Datacenter": "dc1", "Locality": {"Region": "west"}}
    ports = {"Ports": [{"Name": "http", "Port": 80, "Default": True}], "Locality": {"Region": "west"}}
    templates = [{"TemplateID": fixed_id("template"), "TemplateName": "builtin/dns"}]
    token = {"AccessorID": fixed_id("later"), "SecretID": fixed_id("secret"), "Local": True, "TemplatedPolicies": templates}
    header = {"Action": "allow", "HTTP": {"Header": [{"Name": "x", "Contains": "y"}]}}
    source = {"Name": "web", "Type": "consul", "Precedence": 9}
    defaults = {"Protocol": "http", "MutualTLSMode": "strict", "EnvoyExtensions": [LUA], "MaxRequestHeadersKB": 96}
    return [
        (REGISTER, node | indexes),
        (REGISTER, node | {"Service": {"ID": "multi", "Service": "multi"} | ports | indexes}),
        (REGISTER, node | {"Service": {"ID": "gate", "Service": "gate", "Kind": "api-gateway"} | indexes}),
        (TOKEN, token | indexes),
        (32, {"Service": {"ServiceName": {"Name": "multi"}}, "IP": b"\0\0\0\x63", "ManualIPs": ["192.0.2.7"]}),
        (42, packed("a resource")),
        config_entry("service-defaults", Name="multi", Hash=7, **defaults),
        config_entry("jwt-provider", Name="idp", JSONWebKeySet={"Remote": {"URI": "https://127.0.0.1:1/keys"}}),
        config_entry("service-intentions", Name="multi", JWT=JWT, Sources=[source | {"Permissions": [header]}]),
        config_entry("mesh", HTTP={"Incoming": {"RequestNormalization": {"MergeSlashes": True}}}),
        config_entry("api-gateway", Name="gate", Listeners=[{"Name": "a", "Port": 80, "Protocol": "http"}], **status),
        config_entry("bound-api-gateway", Name="gate"),
        config_entry("http-route", Name="route", Parents=[{"Kind": "api-gateway", "Name": "gate"}], **status),
    ]


@pytest.fixture
def imported(agents, tmp_path):  # noqa: F811
    """A server with the later records, which are also in first.snap."""
    server = wait_for_ca(agents(config=DENY))
    done = run(server, "snapshot restore", write_snapshot(tmp_path / "first.snap", sample_records() + later_records()))
    assert done.returncode == 0 and "unknown" not in done.stderr, done.stderr
    return server


def export(server, folder, version, *flags):
    for name in ("own", version):
        (folder / f"{name}.snap").unlink(missing_ok=True)
    assert run(server, "snapshot save", folder / "own.snap", token=MANAGEMENT).returncode == 0
    command = [BINARY, "migrate", "export", f"-consul-version={version}", f"-output={version}.snap", *flags, "own.snap"]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)


def test_a_round_trip_at_the_newest_version_loses_nothing(imported, tmp_path):
    def verify():
        return run(imported, "migrate verify", f"-snapshot={tmp_path}/first.snap", token=MANAGEMENT)

    def ca_settings():
        return api(imported, "GET", "connect/ca/configuration", token=MANAGEMENT)["Config"].items()

    assert verify().returncode == 0
    before = ca_settings()
    done = export(imported, tmp_path, "1.22")
    assert done.returncode == 0 and "loss" not in done.stdout, done.stdout
    assert run(imported, "snapshot restore", tmp_path / "1.22.snap", token=MANAGEMENT).returncode == 0
    lost = [line for line in verify().stdout.splitlines() if line.startswith(("missing", "changed", "not imported"))]
    assert lost == ['changed: configuration "CA" (Config)'] and before <= ca_settings(), "the export only spells out the CA's defaults"
    assert "Manual virtual IPs" in export(imported, tmp_path, "1.15").stdout


def test_an_export_names_the_version_that_it_needs_and_never_widens_access(imported, tmp_path):
    def blockers(version):
        done = export(imported, tmp_path, version, "-accept-loss")
        return [line for line in done.stdout.splitlines() if line.startswith("[blocker]")]

    assert blockers("1.20.1") == []
    (normalization,) = blockers("1.20")
    assert "RequestNormalization" in normalization and "needs Consul 1.20.1 or later" in normalization
    assert any("Envoy extensions" in each and "1.16" in each for each in blockers("1.15"))
    for version in ("1.13", "1.23", "2.0", "1.16x", ""):
        assert "must be from 1.14 to 1.22" in export(imported, tmp_path, version).stderr

    api(imported, "DELETE", "config/mesh/mesh", token=MANAGEMENT)
    assert blockers("1.16") == []
    gateway = api(imported, "GET", "config/api-gateway/gate", token=MANAGEMENT)
    gateway["Listeners"][0]["Default"] = {"JWT": JWT}
    api(imported, "PUT", "config", gateway, MANAGEMENT)
    assert "restricts access" in str(blockers("1.22")), "only Consul Enterprise would check it"

    assert run(imported, "snapshot restore", tmp_path / "1.16.snap", token=MANAGEMENT).returncode == 0
    intentions = api(imported, "GET", "config/service-intentions/multi", token=MANAGEMENT)
    assert intentions["JWT"] == JWT and intentions["Sources"][0]["Action"] == "deny"

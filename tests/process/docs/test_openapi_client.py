"""A client that openapi-python-client generates from the description works against a real agent."""

import base64
import importlib
import io
import json
import pathlib
import subprocess
import sys

from support.access import DENY, ROOT, ask
from support.agent import wait_for

DESCRIPTION = pathlib.Path(__file__).resolve().parents[3] / "deploy/docs/reference/openapi.json"
# Formatting the code only costs time. The generator does not know the media type of snapshots.
GENERATOR_CONFIG = {"post_hooks": [], "content_type_overrides": {"application/x-gzip": "application/octet-stream"}}
LOCK_FLAGS = 0x2DDCCBC058A50C18
ENTRIES = {
    "ProxyDefaults": {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}},
    "ServiceDefaults": {"Kind": "service-defaults", "Name": "web", "Protocol": "http"},
    "ServiceResolver": {"Kind": "service-resolver", "Name": "web", "ConnectTimeout": "3s"},
    "ServiceIntentions": {"Kind": "service-intentions", "Name": "web", "Sources": [{"Name": "db", "Action": "deny"}]},
    "FileSystemCertificate": {"Kind": "file-system-certificate", "Name": "web", "Certificate": "cert.pem", "PrivateKey": "key.pem"},
}


def generate(folder):
    (folder / "config.json").write_text(json.dumps(GENERATOR_CONFIG))
    options = [f"--path={DESCRIPTION}", "--config=config.json", "--meta=none", "--output-path=troupe_client", "--fail-on-warning"]
    subprocess.run([sys.executable, "-m", "openapi_python_client", "generate", *options], cwd=folder, check=True)


class Client:
    def __init__(self, server):
        self.models = importlib.import_module("troupe_client.models")
        self.package = importlib.import_module("troupe_client")
        self.session = self.package.AuthenticatedClient(f"http://127.0.0.1:{server.port}", ROOT, httpx_args={"trust_env": False})

    def call(self, operation, *arguments, status=200, **more):
        response = importlib.import_module(f"troupe_client.api.{operation}").sync_detailed(*arguments, client=self.session, **more)
        assert response.status_code == status, response.content
        return response.parsed


def check_config_entries(client):
    for model, fields in ENTRIES.items():
        expected = getattr(client.models, model)
        assert client.call("config_entries.put_config", body=expected.from_dict(fields)) is True
        entry = client.call("config_entries.get_config_by_kind_by_name", fields["Kind"], fields["Name"])
        assert (type(entry), entry.name, entry.additional_properties) == (expected, fields["Name"], {})
        assert client.call("config_entries.put_config", body=entry, cas=entry.modify_index) is True
    kinds = json.loads(DESCRIPTION.read_text())["components"]["schemas"]["ConfigEntry"]["discriminator"]["mapping"]
    assert {type(entry).__name__ for kind in kinds for entry in client.call("config_entries.get_config_by_kind", kind)} == set(ENTRIES)


def check_locks_and_snapshots(client):
    session = client.call("sessions.put_session_create").id
    value = client.package.types.File(io.BytesIO(b"\xff\0"))
    assert client.call("kv.put_kv_by_key", "a/b c", body=value, flags=LOCK_FLAGS, acquire=session) is True
    assert client.call("kv.get_kv_by_key", "a/", keys="") == ["a/b c"]
    snapshot = client.call("operator.get_snapshot")
    client.call("kv.delete_kv_by_key", "a/b c")
    client.call("kv.get_kv_by_key", "a/b c", status=404)
    client.call("operator.put_snapshot", body=snapshot)
    [entry] = client.call("kv.get_kv_by_key", "a/b c")
    assert (base64.b64decode(entry.value), entry.flags, entry.session) == (b"\xff\0", LOCK_FLAGS, session)


def check_services(client):
    service = client.models.ServiceDefinition(name="web", port=80, tags=["a"])
    client.call("agent_services.put_agent_service_register", body=service)
    [found] = wait_for(lambda: client.call("health.get_health_service_by_service", "web", tag=["a"]), what="the service")
    assert (found.service.port, found.checks[0].status) == (80, "passing")
    assert type(client.call("internal.get_internal_ui_nodes")[0]) is client.models.NodeOverview
    assert type(client.call("internal.get_internal_ui_nodes", summary="")[0]) is client.models.NodeSummary


# One test, so that parallel workers generate the client only once.
def test_a_generated_client_reads_and_writes(agents, tmp_path, monkeypatch):
    server = agents(config=DENY)
    generate(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    wait_for(lambda: "serfHealth" in ask(server, "GET", "/v1/health/state/passing", ROOT).text, what="the token and the node")
    client = Client(server)
    with client.session:
        check_config_entries(client)
        check_services(client)
        check_locks_and_snapshots(client)

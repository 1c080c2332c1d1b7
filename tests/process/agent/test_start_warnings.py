"""A fault that release 0.10.0 started with is a warning, unless it would leave a protection unenforced."""

import json
import socket
import ssl
import subprocess

import pytest

from support.agent import BINARY, has_logged, wait_for
from support.certificates import CA, certificate
from support.ports import free_port

DENY = {"Kind": "service-intentions", "Name": "db", "Sources": [{"Name": "*", "Action": "deny"}]}
DEFAULTS = {"Kind": "service-defaults", "Name": "db"}
TAGS = [f"t{n}" for n in range(2049)]
S3 = {"s3_bucket": "b", "s3_endpoint": "http://127.0.0.1:1/?a", "access_key_id": "a", "secret_access_key": "b"}
AUTHZ = {"destination_service_name": "web", "envoy_extensions": [{"name": "builtin/ext-authz"}]}


def bootstrap(*entries):
    return {"config_entries": {"bootstrap": entries}}


def sidecar(**proxy):
    return {"service": {"name": "web", "port": 80, "connect": {"sidecar_service": {"proxy": proxy}}}}


@pytest.mark.parametrize(
    ("config", "code", "text"),
    [
        ({"ports": {"grpc": 70000}}, 0, "ports.grpc: not listening: 70000 is not a valid port"),
        ({"ports": {"grpc": 8502}, "addresses": {"grpc": "{{ zonk"}}, 0, "addresses.grpc: not listening"),
        ({"ports": {"grpc": 8502}, "addresses": {"grpc": "unix://" + "a" * 108}}, 0, "ports.grpc: not listening"),
        ({"ports": {"grpc": 8503}}, 0, "ports.grpc_tls: not listening"),
        ({"tls": {"grpc": {"cert_file": "a", "key_file": "b", "tls_min_version": "1"}}}, 0, "ports.grpc_tls: not listening"),
        ({"tls_min_version": "1.2"}, 0, "correct it before you enable TLS"),
        ({"tls_cipher_suites": "x"}, 0, "correct it before you enable TLS"),
        ({"server": False, "verify_incoming": True}, 0, "is valid"),
        ({"server": False, "verify_incoming": True, "ports": {"https": 8501}}, 1, "needs a CA"),
        ({"service": {"name": "web", "tags": TAGS}}, 0, "at most 2048 tags"),
        ({"service": {"name": "p", "kind": "connect-proxy", "port": 1, "proxy": AUTHZ}}, 0, "gets no inbound listener"),
        (sidecar(mode="Transparent"), 0, 'invalid Mode "Transparent"'),
        (sidecar(mesh_gateway={"mode": "local "}), 0, 'invalid MeshGateway.Mode "local "'),
        (sidecar(upstreams=[{"destination_name": "db", "local_bind_port": 1, "mesh_gateway": {"mode": "x"}}]), 0, "without that mode"),
        ({"snapshots": {"aws_storage": S3}}, 0, "the query is ignored"),
        (bootstrap(DENY, DENY), 0, "the entry is skipped"),
        (bootstrap(DENY, {"Kind": "service-resolver", "Name": "db", "Zonk": 1}), 0, "the entry is skipped"),
        (bootstrap({**DEFAULTS, "Zonk": 1}), 0, "the entry is skipped"),
        ({"server": False, **bootstrap({**DENY, "Zonk": 1})}, 0, "the entry is skipped"),
        (bootstrap({**DENY, "Zonk": 1}), 1, "bootstrap[0]"),
        (bootstrap({"Kind": "mesh", "Zonk": 1}), 1, "bootstrap[0]"),
        (bootstrap(DEFAULTS, {**DEFAULTS, "mutual_tls_mode": "strict"}), 1, "bootstrap[1]"),
        (bootstrap({**DEFAULTS, "EnvoyExtensions": AUTHZ["envoy_extensions"]}), 1, "ext-authz"),
    ],
)
def test_validate(tmp_path, config, code, text):
    file = tmp_path / "agent.json"
    file.write_text(json.dumps({"server": True, "bind_addr": "127.0.0.1", "data_dir": str(tmp_path), **config}))
    done = subprocess.run([BINARY, "validate", file], capture_output=True, text=True, check=False)
    assert done.returncode == code and text in done.stdout + done.stderr, done.stderr


@pytest.mark.no_sanitizer("parsing 5 MiB outlasts the timeout of a reload", only="thread")
def test_a_taken_grpc_port_and_definitions_over_the_limits(agents):
    server = agents()
    ports = {name: free_port() for name in ("http", "serf_lan", "grpc")}
    config = {
        "ports": {**ports, "dns": -1},
        "services": [{"name": "tagged", "tags": TAGS, "check": {"ttl": "1h"}}, {"name": "huge", "tags": ["x" * (5 << 20)]}],
        "check": {"name": "own", "tcp": f"127.0.0.1:{ports['http']}", "interval": "10000h"},
    }
    with socket.create_server(("127.0.0.1", ports["grpc"])):
        client = agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, port=ports["http"], config=config)
    assert client.put("/v1/agent/check/pass/service:tagged").status == 200
    (row,) = wait_for(lambda: server.get("/v1/health/service/tagged?passing").json(), 30)
    assert row["Service"]["Tags"] == TAGS
    for warning in ("ports.grpc: not listening", "at most 2048 tags", '"huge" is too large for the catalog'):
        assert has_logged(client, warning)
    assert "Check is now critical: check=own" not in client.log_text()
    assert client.put("/v1/agent/reload").headers["x-troupe-restart-required"] == "ports.grpc"
    external = {"Node": "n3", "Address": "127.0.0.1", "Service": {"Service": "new", "Tags": TAGS}}
    assert client.put("/v1/catalog/register", external).status == 413


def test_an_empty_ca_path_that_verifies_no_client_fails_only_tls_checks(agents, tmp_path):
    root = certificate(tmp_path, "root", *CA)
    (cas := tmp_path / "cas").mkdir()
    tls = {**root.issue("leaf", "subjectAltName=IP:127.0.0.1").settings(root), "ca_file": "", "ca_path": str(cas)}
    ports = {name: free_port() for name in ("http", "https", "server", "serf_lan", "serf_wan")}
    config = {
        "ports": {**ports, "dns": -1, "grpc_tls": -1},
        "tls": {"defaults": tls},
        "enable_agent_tls_for_checks": True,
        "check": {"name": "tls", "http": f"https://127.0.0.1:{ports['https']}/v1/status/leader", "interval": "1s"},
    }
    agent = agents(port=ports["http"], config=config)

    def check():
        return agent.get("/v1/agent/checks").json()["tls"]

    assert ssl.get_server_certificate(("127.0.0.1", ports["https"]), timeout=30)
    wait_for(lambda: "TLS settings are unusable" in check()["Output"])
    (cas / "ca.pem").write_text(root.file.read_text())
    assert agent.put("/v1/agent/reload").status == 200
    wait_for(lambda: check()["Status"] == "passing")
    (cas / "ca.pem").unlink()
    assert "holds no certificate" in agent.put("/v1/agent/reload").text

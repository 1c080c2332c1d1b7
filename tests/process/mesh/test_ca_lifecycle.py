"""Which roots the CA accepts, when it drops them, and what it does as they expire."""

import os
import socket
import ssl
import subprocess
import time
from concurrent import futures

import pytest

from support.agent import wait_for
from support.envoy_mesh import EnvoyMesh
from support.ports import free_port
from support.sealed import days_ago, logs, restart, sealed_datacenter

CONFIGURATION = "/v1/connect/ca/configuration"
EC = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"]


def make_ca(folder, name, *options, clock=None):
    """The settings that import it."""
    command = ["openssl", "req", "-x509", "-nodes", "-subj", f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.pem"]
    subprocess.run([*command, *options], cwd=folder, env=os.environ | (clock or {}), check=True, capture_output=True)
    return {"RootCert": (folder / f"{name}.pem").read_text(), "PrivateKey": (folder / f"{name}.key").read_text()}


def roots(agent):
    answer = agent.get("/v1/connect/ca/roots")
    return answer.json()["Roots"] if answer.status == 200 else []


def active(agent):
    return wait_for(lambda: [root for root in roots(agent) if root["Active"]], 60, what="a root")[0]


def test_the_configuration_is_read_back_as_written_without_secrets(agents, tmp_path):
    server = agents()
    active(server)

    def read_back(config):
        response = server.put(CONFIGURATION, {"Provider": "consul", "Config": config})
        assert response.status == 200, response.text
        return server.get(CONFIGURATION).json()["Config"]

    for config in (
        {"LeafCertTTL": "24h", "IntermediateCertTTL": "8760h"},
        {"leafcertttl": "90m", "RotationPeriod": "2160h", "CSRMaxPerSecond": "7", "CSRMaxConcurrent": 0},
        {"LeafCertTTL": 7200 * 10**9, "PrivateKey": "", "RootCert": None},
        {"leaf_cert_ttl": "2h", "SkipValidate": "false", "Unknown": True, "Token": ""},
        {},
    ):
        assert read_back(config) == config

    ca = make_ca(tmp_path, "own", *EC)
    secrets = {"privateKEY": ca["PrivateKey"], "private_key": ca["PrivateKey"], "Token": "of Vault", "PIN": 1234, "Auth": {"a": "b"}}
    for bundle in (ca["RootCert"] + ca["PrivateKey"], "password: secret\n" + ca["RootCert"]):
        assert read_back({"LeafCertTTL": "120m", "RootCert": bundle, **secrets}) == {"LeafCertTTL": "120m"}
    public = {"LeafCertTTL": "120m", "RootCert": ca["RootCert"]}
    assert read_back(public | secrets) == public
    assert read_back(public) == public, "what was read can be written back"
    assert active(server)["RootCert"] == ca["RootCert"]
    assert server.put(CONFIGURATION, {"Config": {"LeafCertTTL": "1s"}}).status == 500
    assert server.get(CONFIGURATION).json()["Config"] == public

    assert read_back(public | {"PrivateKeyBits": 384}) == {"LeafCertTTL": "120m", "PrivateKeyBits": 384}
    assert active(server)["RootCert"] != ca["RootCert"]


@pytest.mark.no_sanitizer("preloads libfaketime")
def test_a_retired_root_stays_as_long_as_node_certificates_of_it_can(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path, clock=days_ago(100))
    [retired] = wait_for(dc.roots, 60, what="a root")
    dc.rotate(384)
    trusted = dc.first.data_dir / "credentials" / "authorities.pem"
    restart([dc.first], days_ago(50))
    dc.wait_until_serving(dc.first)
    dc.rotate(521)
    assert len(dc.roots()) == 3 and retired["RootCert"] in trusted.read_text()
    restart([dc.first])
    wait_for(lambda: len(dc.roots()) == 2, 60, what="the older retired root to go")
    wait_for(lambda: retired["RootCert"] not in trusted.read_text(), 60, what="the agent to distrust it")
    dc.rotate(256)
    assert [len(root["IntermediateCerts"]) for root in dc.roots() if root["Active"]] == [2], "none leads to the dropped root"


def test_a_ca_file_outlives_five_rotations(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path)
    ports = {"http": free_port(), "dns": -1, "grpc": -1, "grpc_tls": free_port()}
    client = dc.join("client", ports=ports)
    dc.wait_until_serving(client)
    ca_file = tmp_path / "ca.pem"
    ca_file.write_text(dc.get(client, "/v1/connect/ca/roots?pem=true").text)
    assert dc.put(client, "/v1/agent/service/register", {"Name": "web", "Port": 80, "Connect": {"SidecarService": {}}}).status == 200
    mesh = EnvoyMesh(tmp_path)

    def has_stream():
        return dc.get(client, "/v1/agent/connect/xds").json()

    def restart_client():
        restart([client])
        dc.wait_until_serving(client)

    try:
        mesh.admin_ports["web"] = free_port()
        flags = [
            f"-grpc-addr=https://127.0.0.1:{ports['grpc_tls']}",
            f"-grpc-ca-file={ca_file}",
            f"-admin-bind=127.0.0.1:{mesh.admin_ports['web']}",
        ]
        mesh.run_envoy("web", dc.operator("connect", "envoy", "-bootstrap", "-sidecar-for=web", *flags, at=client))
        wait_for(has_stream, 60, what="a stream")
        for bits in (384, 521, 256, 384, 521):
            dc.rotate(bits, client)
        restart_client()
        wait_for(has_stream, 60, what="a stream after the rotations")
        (tmp_path / "leaf.pem").write_text(dc.get(client, "/v1/agent/connect/ca/leaf/web").json()["CertPEM"])
        subprocess.run(["openssl", "verify", "-CAfile", "ca.pem", "-untrusted", "leaf.pem", "leaf.pem"], cwd=tmp_path, check=True)
        # A server sends its previous root too.
        [https] = [flag.split("=")[1] for flag in dc.first.command if str(flag).startswith("-https-port")]
        with socket.create_connection(("127.0.0.1", int(https)), 30) as connection:
            ssl.create_default_context(cafile=ca_file).wrap_socket(connection, server_hostname="localhost").close()

        dc.rotate(256, client)
        restart_client()
        logs(client, "update its CA file (Envoy: -grpc-ca-file) and restart it")
        assert dc.first.log_text().count("rotated the root CA") == 6
    finally:
        mesh.close()


def test_generating_an_rsa_key_stalls_no_request(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path)
    client = dc.join("client")
    dc.wait_until_serving(client)
    wanted = {"Config": {"PrivateKeyType": "rsa", "PrivateKeyBits": 4096}}
    with futures.ThreadPoolExecutor() as pool:
        rotation = pool.submit(dc.put, client, CONFIGURATION, wanted)
        began, longest = time.monotonic(), 0
        while not rotation.done():
            sent = time.monotonic()
            assert dc.get(client, "/v1/kv/serving").status == 200
            longest = max(longest, time.monotonic() - sent)
        assert longest < max(0.5, (time.monotonic() - began) / 2)
    done = rotation.result()
    assert done.status == 200 or "nothing was changed" in done.text, done.text
    assert [root["PrivateKeyType"] for root in dc.roots() if root["Active"]] == ["rsa" if done.status == 200 else "ec"]


@pytest.mark.no_sanitizer("preloads libfaketime")
def test_without_node_certificates_it_stays_as_long_as_leaves(agents):
    agent = agents(environment=days_ago(7))
    active(agent)
    assert agent.put(CONFIGURATION, {"Config": {"PrivateKeyBits": 384}}).status == 200
    assert len(roots(agent)) == 2
    restart([agent])
    wait_for(lambda: [root["PrivateKeyBits"] for root in roots(agent)] == [384], 60, what="the retired root to go")


@pytest.mark.no_sanitizer("preloads libfaketime")
def test_an_expired_root_signs_nothing_and_can_be_replaced(agents, tmp_path):
    agent = agents(environment=days_ago(3), config={"telemetry": {"disable_hostname": True, "prometheus_retention_time": "1m"}})
    active(agent)
    brief = make_ca(tmp_path, "brief", *EC, "-days", "2", clock=days_ago(4))
    assert agent.put(CONFIGURATION, {"Config": brief}).status == 200
    assert agent.get("/v1/agent/connect/ca/leaf/web").status == 200
    restart([agent])
    logs(agent, "the root CA certificate expired at")
    active(agent)
    refused = agent.get("/v1/agent/connect/ca/leaf/web")
    assert refused.status == 500 and "the CA certificate expired at" in refused.text
    gauge = "\nconsul_mesh_active_root_ca_expiry -"
    wait_for(lambda: gauge in agent.get("/v1/agent/metrics?format=prometheus").text, 60, what="a negative gauge")
    assert agent.put(CONFIGURATION, {"Config": {"PrivateKey": brief["PrivateKey"]}}).status == 200
    assert agent.get("/v1/agent/connect/ca/leaf/web").status == 200


def test_an_unusable_root_is_refused_with_the_cause(agents, tmp_path):
    agent = agents()
    before = active(agent)
    good, edwards = make_ca(tmp_path, "good", *EC), make_ca(tmp_path, "edwards", "-newkey", "ed25519")
    torn = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
    for settings, cause in (
        (edwards, "must be RSA or ECDSA"),
        ({"PrivateKey": edwards["PrivateKey"]}, "must be RSA or ECDSA"),
        ({"PrivateKey": "x"}, "not an unencrypted private key"),
        ({"RootCert": good["RootCert"]}, "must provide a private key when providing a root cert"),
        ({**good, "RootCert": good["RootCert"] + torn}, "certificate 2 is not valid PEM"),
        (make_ca(tmp_path, "early", *EC, clock=days_ago(-2)), "not valid before"),
        (make_ca(tmp_path, "late", *EC, "-days", "1", clock=days_ago(2)), "expired at"),
    ):
        refused = agent.put(CONFIGURATION, {"Config": settings})
        assert refused.status == 500 and cause in refused.text, refused.text
    assert roots(agent) == [before]


def test_an_intermediate_is_served_with_its_chain(agents, tmp_path):
    agent = agents()
    active(agent)
    top = make_ca(tmp_path, "top", *EC)
    middle = make_ca(tmp_path, "middle", *EC, "-CA", "top.pem", "-CAkey", "top.key")
    bundle = middle["RootCert"] + top["RootCert"]
    for given in (middle["RootCert"], bundle + middle["PrivateKey"]):
        assert agent.put(CONFIGURATION, {"Config": {**middle, "RootCert": given}}).status == 200
    assert active(agent)["RootCert"] == bundle
    (tmp_path / "trusted.pem").write_text(bundle)
    (tmp_path / "leaf.pem").write_text(agent.get("/v1/agent/connect/ca/leaf/web").json()["CertPEM"])
    subprocess.run(["openssl", "verify", "-CAfile", "trusted.pem", "leaf.pem"], cwd=tmp_path, check=True)


def test_a_private_key_alone_gets_one_root(agents, tmp_path):
    key = make_ca(tmp_path, "own", "-newkey", "rsa:2048")["PrivateKey"]
    agent = agents(config={"connect": {"ca_config": {"private_key": key}}})
    first = active(agent)
    assert first["PrivateKeyType"] == "rsa"
    assert agent.put(CONFIGURATION, {"Config": {"PrivateKey": key}}).status == 200
    assert [root["ID"] for root in roots(agent)] == [first["ID"]]
    other = make_ca(tmp_path, "other", *EC)["PrivateKey"]
    assert agent.put(CONFIGURATION, {"Config": {"PrivateKey": other}}).status == 200
    assert active(agent)["PrivateKeyType"] == "ec"

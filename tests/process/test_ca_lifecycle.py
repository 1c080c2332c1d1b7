"""Which roots the CA accepts, when it drops them, and what it does as they expire."""

import subprocess

import pytest

from support.agent import wait_for
from support.sealed import days_ago, logs, restart, sealed_datacenter

CONFIGURATION = "/v1/connect/ca/configuration"
EC = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"]


def make_ca(folder, name, *options, under=()):
    """The settings that import it."""
    command = [*under, "openssl", "req", "-x509", "-nodes", "-subj", f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.pem"]
    subprocess.run([*command, *options], cwd=folder, check=True, capture_output=True)
    return {"RootCert": (folder / f"{name}.pem").read_text(), "PrivateKey": (folder / f"{name}.key").read_text()}


def roots(agent):
    answer = agent.get("/v1/connect/ca/roots")
    return answer.json()["Roots"] if answer.status == 200 else []


def active(agent):
    return wait_for(lambda: [root for root in roots(agent) if root["Active"]], 60, what="a root")[0]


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
    brief = make_ca(tmp_path, "brief", *EC, "-days", "2", under=["faketime", "-f", "-4d"])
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
        (make_ca(tmp_path, "early", *EC, under=["faketime", "-f", "+2d"]), "not valid before"),
        (make_ca(tmp_path, "late", *EC, "-days", "1", under=["faketime", "-f", "-2d"]), "expired at"),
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

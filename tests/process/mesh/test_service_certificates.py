"""Certificates for services: two of them speak to each other by what their agents give them, while roots follow each other."""

import json
import socket
import ssl
import subprocess
import threading

import pytest

from support.agent import BINARY, has_logged, wait_for
from support.sanitizers import SANITIZER_OPTIONS
from support.sites import site, wan_address

OTHER_ROOTS = [
    {"PrivateKeyType": "rsa", "PrivateKeyBits": 2048},
    {"PrivateKeyType": "ec", "PrivateKeyBits": 384},
    {"PrivateKeyType": "ec", "PrivateKeyBits": 256},
]


class service:
    """As a program does that asks its agent, and keeps what it got for a while."""

    def __init__(self, agent, name, folder):
        self.agent, self.name = agent, name
        self.file = folder / f"{name}.pem"
        self.refresh()

    def refresh(self):
        leaf = self.agent.get(f"/v1/agent/connect/ca/leaf/{self.name}").json()
        self.file.write_text(leaf["PrivateKeyPEM"] + leaf["CertPEM"])
        self.roots = self.agent.get("/v1/agent/connect/ca/roots").json()

    def context(self, side):
        made = ssl.SSLContext(side)
        made.check_hostname = False
        made.verify_mode = ssl.CERT_REQUIRED
        made.load_cert_chain(self.file)
        made.load_verify_locations(cadata="".join(root["RootCert"] for root in self.roots["Roots"]))
        return made


def names_told(caller, called):
    """Each one's name, as the other end read it."""
    ours, theirs = socket.socketpair()
    told = []

    def answer():
        with called.context(ssl.PROTOCOL_TLS_SERVER).wrap_socket(theirs, server_side=True) as sealed:
            told.append(sealed.getpeercert()["subjectAltName"][0][1])
            sealed.sendall(b"!")

    answering = threading.Thread(target=answer)
    answering.start()
    with caller.context(ssl.PROTOCOL_TLS_CLIENT).wrap_socket(ours) as sealed:
        told.append(sealed.getpeercert()["subjectAltName"][0][1])
        assert sealed.recv(1) == b"!"
    answering.join()
    return [name.split("/svc/")[1] for name in told]


@pytest.fixture
def pair(agents, tmp_path):
    server = agents()
    client = agents("-node=c1", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False)
    wait_for(lambda: client.get("/v1/connect/ca/roots").json()["Roots"], what="the authority")
    return server, service(client, "web", tmp_path), service(server, "db", tmp_path)


def test_no_handshake_fails_while_roots_follow_each_other(pair):
    server, web, db = pair
    assert sorted(names_told(web, db)) == ["db", "web"]
    for settings in OTHER_ROOTS:
        before = server.get("/v1/connect/ca/roots").json()["ActiveRootID"]
        assert server.put("/v1/connect/ca/configuration", {"Provider": "consul", "Config": settings}).status == 200
        assert server.get("/v1/connect/ca/roots").json()["ActiveRootID"] != before
        # One of them has what is new, the other one does not know yet; then the other way round.
        for first, second in ((web, db), (db, web)):
            old = first.file.read_text()
            wait_for(lambda one=first, was=old: one.refresh() or one.file.read_text() != was, what="a new certificate")
            assert sorted(names_told(first, second)) == sorted(names_told(second, first)) == ["db", "web"]


def test_who_waits_for_a_certificate_is_told_of_the_next_one(pair):
    server, web, _ = pair
    path = "/v1/agent/connect/ca/leaf/web"
    first = web.agent.get(path)
    index = first.headers["x-consul-index"]
    assert web.agent.get(f"{path}?index={index}&wait=50ms").json() == first.json()
    heard = []
    waiting = threading.Thread(target=lambda: heard.append(web.agent.get(f"{path}?index={index}&wait=60s").json()))
    waiting.start()
    assert server.put("/v1/connect/ca/configuration", {"Config": OTHER_ROOTS[1]}).status == 200
    waiting.join()
    assert heard[0]["SerialNumber"] != first.json()["SerialNumber"]
    assert heard[0]["PrivateKeyPEM"] != first.json()["PrivateKeyPEM"]
    assert heard[0]["ModifyIndex"] > int(index)


def test_services_of_two_datacenters_trust_each_other(agents, tmp_path):
    of_primary = {"primary_datacenter": "dc1"}
    there = site(agents, "dc1").server(config=of_primary)
    here = site(agents, "dc2").server(f"-retry-join-wan={wan_address(there)}", config=of_primary)

    def roots(agent):
        return agent.get("/v1/connect/ca/roots").json()

    def is_one():
        return roots(there)["ActiveRootID"] and roots(there)["ActiveRootID"] == roots(here)["ActiveRootID"]

    wait_for(is_one, seconds=60, what="one root")
    assert roots(there)["TrustDomain"] == roots(here)["TrustDomain"]
    web, db = service(there, "web", tmp_path), service(here, "db", tmp_path)
    assert sorted(names_told(web, db)) == sorted(names_told(db, web)) == ["db", "web"]
    refused = here.put("/v1/connect/ca/configuration", {"Config": OTHER_ROOTS[1]})
    assert (refused.status, "change the root key there" in refused.text) == (500, True)
    before = roots(here)["ActiveRootID"]
    assert there.put("/v1/connect/ca/configuration", {"Config": OTHER_ROOTS[1]}).status == 200
    assert sorted(names_told(web, db)) == ["db", "web"]
    wait_for(lambda: is_one() and roots(here)["ActiveRootID"] != before, seconds=60, what="the next root on both sides")
    old = db.file.read_text()
    wait_for(lambda: db.refresh() or db.file.read_text() != old, what="a certificate of the next root")
    assert sorted(names_told(web, db)) == sorted(names_told(db, web)) == ["db", "web"]


def test_a_root_of_ones_own_with_a_certificate_s_name_as_it_was_written(agents, tmp_path):
    made = subprocess.run([BINARY, "tls", "ca", "create"], cwd=tmp_path, capture_output=True, text=True, check=False)
    assert made.returncode == 0, made.stderr
    own = {"root_cert": (tmp_path / "consul-agent-ca.pem").read_text(), "private_key": (tmp_path / "consul-agent-ca-key.pem").read_text()}
    agent = agents(config={"connect": {"ca_config": {**own, "leaf_cert_ttl": "2h"}}})
    wait_for(lambda: agent.get("/v1/connect/ca/roots").json()["Roots"], what="the authority")
    assert agent.get("/v1/connect/ca/roots").json()["Roots"][0]["RootCert"] == own["root_cert"]
    shown = wait_for(lambda: agent.get("/v1/connect/ca/configuration").json()["Config"].get("LeafCertTTL") == "2h", what="its settings")
    assert shown is not False
    assert "PRIVATE" not in agent.get("/v1/connect/ca/configuration").text + agent.get("/v1/connect/ca/roots").text + agent.log_text()
    odd = agent.get("/v1/agent/connect/ca/leaf/a%2Cb%20DNS%3Aevil").json()
    assert odd["ServiceURI"].endswith("/svc/a%2Cb%20DNS%3Aevil")
    (tmp_path / "leaf.pem").write_text(odd["CertPEM"])
    names = subprocess.run(
        ["openssl", "x509", "-in", "leaf.pem", "-noout", "-ext", "subjectAltName"], cwd=tmp_path, capture_output=True, text=True, check=True
    )
    assert names.stdout.count("URI:") == 1
    assert "DNS:evil" not in names.stdout


@pytest.mark.parametrize("wrong", [{"private_key_bits": "256"}, {"private_key_bits": 7}, {"root_cert": "x", "private_key": "x"}])
def test_settings_that_cannot_be_used_are_named_and_leave_an_authority(agents, wrong):
    agent = agents(config={"connect": {"ca_config": wrong}})
    wait_for(lambda: agent.get("/v1/connect/ca/roots").json()["Roots"], what="the authority")
    assert has_logged(agent, "connect.ca_config")


@pytest.mark.safety
def test_only_who_may_write_a_service_gets_its_certificate(agents):
    agent = agents(config={"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": "root"}}}, wait=False)
    root = {"X-Consul-Token": "root"}
    wait_for(
        lambda: agent.get("/v1/connect/ca/roots").status == 200 and agent.get("/v1/connect/ca/roots").json()["Roots"], what="the authority"
    )
    wait_for(lambda: agent.get("/v1/acl/token/self", headers=root).status == 200, what="the first token")
    policy = {"Name": "web", "Rules": 'service "web" { policy = "write" }'}
    assert agent.put("/v1/acl/policy", policy, headers=root).status == 200
    token = agent.put("/v1/acl/token", {"Policies": [{"Name": "web"}]}, headers=root).json()["SecretID"]
    own = {"X-Consul-Token": token}
    assert agent.get("/v1/agent/connect/ca/leaf/web", headers=own).json()["Service"] == "web"
    for path, who in (("/v1/agent/connect/ca/leaf/db", own), ("/v1/agent/connect/ca/leaf/web", {}), ("/v1/connect/ca/configuration", own)):
        assert agent.get(path, headers=who).status == 403
    assert agent.put("/v1/connect/ca/configuration", {"Config": OTHER_ROOTS[0]}, headers=own).status == 403


def test_commands_show_and_change_the_authority(agents, tmp_path):
    agent = agents()
    wait_for(lambda: agent.get("/v1/connect/ca/roots").json()["Roots"], what="the authority")

    def run(*words):
        given = {**SANITIZER_OPTIONS, "CONSUL_HTTP_ADDR": f"127.0.0.1:{agent.port}"}
        return subprocess.run([BINARY, "connect", "ca", *words], capture_output=True, text=True, check=False, env=given, timeout=30)

    shown = run("get-config").stdout
    assert '\n\t\t"LeafCertTTL": "72h",\n' in shown
    wanted = json.loads(shown)
    wanted["Config"]["LeafCertTTL"] = "24h"
    file = tmp_path / "ca.json"
    file.write_text(json.dumps(wanted))
    assert run("set-config", f"-config-file={file}").stdout == "Configuration updated!\n"
    assert json.loads(run("get-config").stdout)["Config"]["LeafCertTTL"] == "24h"
    wanted["Provider"] = "vault"
    file.write_text(json.dumps(wanted))
    refused = run("set-config", f"-config-file={file}")
    assert refused.returncode == 1
    assert 'troupe has no CA provider "vault"' in refused.stderr

"""Datacenters that are sealed from the start, and how nodes come by a certificate: by a token, by somebody else's word, or because
the servers give one to everybody."""

import base64
import json
import re
import socket
import subprocess
import time

import pytest

from support.agent import has_logged, wait_for
from support.certificates import authority
from support.outside import jwks, outside
from support.ports import free_port
from support.sealed import run, sealed_datacenter
from support.tokens import signed


@pytest.fixture
def sealed(agents, tmp_path):
    def make(**how):
        return sealed_datacenter(agents, tmp_path, **how)

    return make


def says(agent, text):
    wait_for(lambda: text in agent.log_text(), what=f'"{text}" in the log')


def names(datacenter):
    return {each["Node"] for each in datacenter.get(datacenter.first, "/v1/catalog/nodes").json()}


def test_nodes_join_by_the_line_that_the_first_server_printed(sealed):
    datacenter = sealed()
    client = datacenter.join("client")
    server = datacenter.join("server", "-server")
    wait_for(lambda: names(datacenter) == {"first", "client", "server"}, what="all three in the catalog")
    servers = wait_for(
        lambda: [each for each in datacenter.get(client, "/v1/operator/raft/configuration").json()["Servers"] if each["Voter"]][1:],
        what="another voter",
    )
    assert servers[0]["Node"] == "server"
    assert datacenter.put(client, "/v1/kv/a", "1").text.strip() == "true"
    assert client.put("/v1/kv/a", "2").status == 403
    assert datacenter.get(server, "/v1/kv/a?raw").text == "1"
    third = datacenter.join("third", wait=False)
    says(third, "the join token has reached its maximum number of uses")
    assert third.stop() == 1


def test_a_used_up_or_truncated_token_names_the_remedy(sealed, tmp_path):
    datacenter = sealed()
    line = datacenter.new_line("-server")
    datacenter.join("second", "-server", line=line)
    says(datacenter.join("third", "-server", line=line, wait=False), "uses: create a new one with `troupe secure token -server`")
    truncated = run("secure", "join", f"-config-dir={tmp_path / 'no'}", line[-1][:100])
    assert truncated.returncode == 1 and "The token is incomplete" in truncated.stderr


def knows_the_pools_key(datacenter, agents, **shown):
    """A client agent of the pool that speaks sealed, and was given nothing by the datacenter's authority."""
    roots = datacenter.folder / "roots.pem"
    roots.write_text(wait_for(lambda: datacenter.get(datacenter.first, "/v1/connect/ca/roots?pem=true").text, what="a root"))
    key = re.search(r'encrypt += "(.+)"', (datacenter.folder / "first" / "troupe.secure.hcl").read_text())[1]
    settings = {
        "encrypt": key,
        "retry_join": [f"{datacenter.address}:8301"],
        "ports": {"http": (port := free_port()), "dns": -1, "serf_lan": free_port()},
        "tls": {"defaults": {"ca_file": str(roots), "verify_outgoing": True, **shown}},
    }
    return agents(port=port, config=settings, server=False, wait=False)


def test_nobody_gets_in_without_a_certificate(sealed, agents):
    datacenter = sealed()
    with socket.create_connection((datacenter.address, 8300), 10) as plain:
        plain.sendall(b"TRPE")
        says(datacenter.first, "rejected non-TLS connection")
    stranger = knows_the_pools_key(datacenter, agents)
    wait_for(lambda: "no client certificate was presented" in stranger.get("/v1/catalog/nodes").text, what="why it asks in vain")


def test_all_find_each_other_again_under_another_root(sealed):
    datacenter = sealed(uses=2)
    others = [datacenter.join("client"), datacenter.join("server", "-server")]
    before = (others[0].data_dir / "credentials" / "agent.pem").read_text()
    # The server would generate it at a low priority, which can time out on a busy machine.
    key = subprocess.run(["openssl", "genrsa", "2048"], check=True, capture_output=True, text=True).stdout
    wanted = {"Config": {"PrivateKey": key, "PrivateKeyType": "rsa", "PrivateKeyBits": 2048}}
    # A server that has just come may have begun an election, by which a write is lost.
    wait_for(lambda: datacenter.put(datacenter.first, "/v1/connect/ca/configuration", wanted).status == 200, what="another root")
    wait_for(lambda: (others[0].data_dir / "credentials" / "agent.pem").read_text() != before, what="a new certificate")
    for each in [*others, datacenter.first]:
        each.kill()
        each.start(wait=False)
    for each in [*others, datacenter.first]:
        each.wait_for_leader()
    for each in others:
        wait_for(lambda each=each: datacenter.put(each, "/v1/kv/b", "1").text.strip() == "true", what="a write")


def test_a_token_has_to_be_of_this_datacenter_and_in_time(sealed, tmp_path):
    datacenter = sealed()
    head, body, signature = datacenter.line[1].split(".")
    claims = json.loads(base64.urlsafe_b64decode(body + "=" * (-len(body) % 4)))
    assert claims["uses"] == 1

    def changed(**to):
        text = base64.urlsafe_b64encode(json.dumps({**claims, **to}).encode()).rstrip(b"=").decode()
        return "join", f"{head}.{text}.{signature}"

    more = datacenter.join("more", line=changed(uses=100), wait=False)
    says(more, "the token was not signed by this datacenter's CA")
    other = datacenter.join("other", line=changed(ca="0" * 64), wait=False)
    says(other, "failed to verify certificate")
    says(other, "if the CA was rotated after the join token was created, run `troupe secure token`")
    server = datacenter.join("fourth", "-server", line=changed(ca="0" * 64, srv=True), wait=False)
    says(server, "was created, run `troupe secure token -server`")
    line = datacenter.new_line("-ttl=1s")
    late = datacenter.folder / "late"
    wait_for(lambda: "The join token has expired" in run("secure", *line[:1], f"-config-dir={late}", line[1]).stderr, what="its end")
    line = datacenter.new_line()
    assert "is not valid for servers" in run("secure", line[0], "-server", f"-config-dir={tmp_path / 'no'}", line[1]).stderr
    assert "invalid join token" in run("secure", "join", f"-config-dir={tmp_path / 'no'}", "x.y.z").stderr
    again = run("secure", f"-config-dir={tmp_path / 'first'}", f"-bind={datacenter.address}")
    assert again.returncode == 1 and "already exists" in again.stderr


def test_a_revoked_token_enrolls_nobody(sealed):
    datacenter = sealed()
    revoked, kept = datacenter.new_line(), datacenter.new_line()
    head, body, signature = kept[1].split(".")
    claims = json.loads(base64.urlsafe_b64decode(body + "=" * (-len(body) % 4)))
    foreign = base64.urlsafe_b64encode(json.dumps({**claims, "jti": "mistyped"}).encode()).rstrip(b"=").decode()

    def revoke(token, secret=datacenter.token):
        done = run("secure", "revoke", f"-http-addr=127.0.0.1:{datacenter.first.port}", f"-token={secret}", token)
        return done.stdout + done.stderr

    assert "lacks permission 'acl:write'" in revoke(kept[1], secret="")
    assert "is not a join token" in revoke("x.y.z")
    assert "not issued by this cluster's CA" in revoke(f"{head}.{foreign}.{signature}")
    assert revoke(revoked[1]) == revoke(revoked[1]) == "Join token revoked\n"
    says(datacenter.join("revoked", line=revoked, wait=False), "the join token has been revoked")
    datacenter.join("kept", line=kept)


def manual_server(agents, own, **more):
    """As Consul's manual has it: files for the servers, none for who comes."""
    ports = {"dns": -1, "grpc": -1, "grpc_tls": -1, **{name: free_port() for name in ("http", "server", "serf_lan", "serf_wan")}}
    sealed = {**own.sign("server"), "verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True}
    return agents(port=ports["http"], config={"ports": ports, "tls": {"defaults": sealed}, "performance": {"raft_multiplier": 1}, **more})


def client_of(agents, server, own, wait=True, **more):
    ports = {**server.ports, "http": free_port(), "serf_lan": free_port(), "serf_wan": -1}
    settings = {
        "ports": ports,
        "tls": {"defaults": {"ca_file": str(own.file), "verify_outgoing": True, "verify_server_hostname": True}},
        "retry_join": [f"127.0.0.1:{server.ports['serf_lan']}"],
        "retry_interval": "1s",
        **more,
    }
    return agents("-node=n2", port=ports["http"], config=settings, server=False, wait=wait)


def names_shown(agent):
    """By its own certificate."""
    command = ["openssl", "x509", "-noout", "-ext", "subjectAltName", "-in", agent.data_dir / "credentials" / "agent.pem"]
    text = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    return set(text.split("\n")[1].strip().split(", "))


@pytest.fixture
def own(tmp_path):
    return authority(tmp_path / "own")


def test_servers_that_give_certificates_to_everybody(agents, own):
    server = manual_server(agents, own, auto_encrypt={"allow_tls": True})
    client = client_of(agents, server, own, auto_encrypt={"tls": True, "dns_san": ["app.example"], "ip_san": ["10.1.2.3"]})
    assert client.put("/v1/kv/a", "1").text.strip() == "true"
    assert {"DNS:client.dc1.consul", "DNS:app.example", "IP Address:10.1.2.3"} <= names_shown(client)
    for wanted in ("server.dc1.consul", "*.dc1.consul", "SERVER.dc1.Consul."):
        bold = client_of(agents, server, own, wait=False, auto_encrypt={"tls": True, "dns_san": [wanted]})
        says(bold, "reserved for agent identities")


def test_servers_that_give_certificates_to_nobody(agents, own):
    server = manual_server(agents, own)
    client = client_of(agents, server, own, wait=False, auto_encrypt={"tls": True})
    says(client, "failed to obtain a TLS certificate")
    assert client.process.poll() is None


def test_a_clients_configuration_comes_by_a_token_that_somebody_else_signed(agents, own, tmp_path):
    for name in ("key", "strange"):
        subprocess.run(["openssl", "genrsa", "-out", tmp_path / name, "2048"], check=True, capture_output=True)
    public = subprocess.run(["openssl", "rsa", "-pubout", "-in", tmp_path / "key"], check=True, capture_output=True, text=True).stdout
    rules = {
        "jwt_validation_pub_keys": [public],
        "bound_issuer": "us",
        "bound_audiences": ["dc1"],
        "claim_mappings": {"sub": "node"},
        "claim_assertions": ['value.node == "${node}"'],
    }
    key = run("keygen").stdout.strip()
    server = manual_server(agents, own, encrypt=key, auto_config={"authorization": {"enabled": True, "static": rules}})
    now = int(time.time())

    def client(by="key", wait=False, file=None, **claims):
        token = signed(tmp_path / by, **{"iss": "us", "aud": "dc1", "sub": "n2", "iat": now, "exp": now + 600, **claims})
        asked = {"enabled": True, "intro_token": token, "server_addresses": [f"127.0.0.1:{server.ports['server']}"]}
        if file:
            file.write_text(token + "\n")
            asked = {**asked, "intro_token": "", "intro_token_file": str(file), "dns_sans": ["app.example"], "ip_sans": ["10.1.2.3"]}
        return client_of(agents, server, own, wait, auto_config=asked)

    joined = client(wait=True, file=tmp_path / "token")
    assert {"DNS:app.example", "IP Address:10.1.2.3"} <= names_shown(joined)
    assert joined.put("/v1/kv/a", "1").text.strip() == "true"
    assert has_logged(joined, "Gossip Encryption: true")
    says(client(by="strange"), "no known key successfully validated the token signature")
    says(client(sub="n3"), "the token's claims do not satisfy auto_config.authorization")
    says(client(aud="dc2"), "aud claim does not match")


def test_such_a_token_is_not_sent_without_a_ca_file(agents, tmp_path):
    subprocess.run(["openssl", "genrsa", "-out", tmp_path / "key", "2048"], check=True, capture_output=True)
    asked = {"enabled": True, "intro_token": signed(tmp_path / "key", sub="n2"), "server_addresses": [f"127.0.0.1:{free_port()}"]}
    client = agents(config={"auto_config": asked}, server=False, wait=False)
    assert client.process.wait(60) == 1
    assert "ca_file or ca_path must be set" in client.log_text()


def test_a_join_token_of_servers_with_their_own_files_needs_a_ca_file(agents, own):
    server = manual_server(agents, own, auto_encrypt={"allow_tls": True})
    made = wait_for(lambda: run("secure", "token", f"-http-addr=127.0.0.1:{server.port}").stdout, what="a join token")
    asked = {"enabled": True, "intro_token": made.split()[-1]}
    says(client_of(agents, server, own, wait=False, auto_config=asked, tls={}), "set ca_file to their CA")
    assert client_of(agents, server, own, auto_config=asked).put("/v1/kv/a", "1").status == 200


def test_the_keys_of_such_a_token_are_fetched(agents, own, tmp_path):
    key = tmp_path / "key"
    subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True)
    other = outside(tmp_path)
    other.answers["GET", "/keys"] = jwks(key)
    rules = {"jwks_url": f"{other.url}/keys", "jwks_ca_cert": other.certificate.read_text(), "claim_mappings": {"sub": "node"}}
    server = manual_server(agents, own, auto_config={"authorization": {"enabled": True, "static": rules}})
    now = int(time.time())

    def client(wait):
        token = signed(key, sub="n2", iat=now, exp=now + 600)
        asked = {"enabled": True, "intro_token": token, "server_addresses": [f"127.0.0.1:{server.ports['server']}"]}
        return client_of(agents, server, own, wait, auto_config=asked)

    assert client(wait=True).put("/v1/kv/a", "1").text.strip() == "true"
    other.close()
    server.stop()  # it has cached the keys
    server.start()
    says(client(wait=False), "the JWKS server: ")


def test_a_services_certificate_is_no_nodes(sealed, agents):
    datacenter = sealed()
    wait_for(lambda: datacenter.get(datacenter.first, "/v1/agent/connect/ca/leaf/web").status == 200, what="the first token")
    leaf = datacenter.get(datacenter.first, "/v1/agent/connect/ca/leaf/web").json()
    file = datacenter.folder / "leaf.pem"
    file.write_text(leaf["PrivateKeyPEM"] + leaf["CertPEM"])
    service = knows_the_pools_key(datacenter, agents, cert_file=str(file), key_file=str(file))
    wait_for(lambda: "a service's leaf certificate cannot be used" in service.get("/v1/catalog/nodes").text, what="why it asks in vain")


def test_nodes_exclude_unresponsive_ones_if_their_servers_do(sealed):
    def join(name):
        datacenter.join(name)
        wait_for(lambda: name in names(datacenter), what=f"{name} in the catalog")

    def observers():
        return {each["Name"] for each in datacenter.get(datacenter.first, "/v1/agent/members").json() if "troupe_observer" in each["Tags"]}

    def expect_observers(*wanted):
        wait_for(lambda: observers() == set(wanted), 30, what=f"the observers {wanted}")

    def reload(value):
        file.write_text(f"{original}exclude_unresponsive_nodes = {value}\n")
        datacenter.operator("reload")

    datacenter = sealed(uses=3)
    file = datacenter.folder / "first/troupe.secure.hcl"
    original = file.read_text()
    join("default")
    expect_observers("first", "default")
    reload("true")
    join("early")
    expect_observers("first", "default", "early")
    reload("false")
    join("late")
    expect_observers("early")

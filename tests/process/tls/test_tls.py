"""Sealed connections: of programs to an agent, and between nodes, also while a datacenter is changed over."""

import json
import re
import socket
import ssl
import subprocess

import pytest

from support.agent import BINARY, wait_for
from support.certificates import authority
from support.ports import free_port
from support.sanitizers import SANITIZER_OPTIONS


@pytest.fixture
def own(tmp_path):
    return authority(tmp_path / "own")


@pytest.fixture
def strange(tmp_path):
    return authority(tmp_path / "strange")


def ports(**more):
    return {**{name: free_port() for name in ("http", "server", "serf_lan", "serf_wan")}, "dns": -1, "grpc": -1, "grpc_tls": -1, **more}


def run(agent, *words, **environment):
    given = {"CONSUL_HTTP_ADDR": f"https://127.0.0.1:{agent.ports['https']}", **environment}
    return subprocess.run([BINARY, *words], capture_output=True, text=True, check=False, env=SANITIZER_OPTIONS | given, timeout=30)


def https_agent(agents, given, **https):
    chosen = ports(https=free_port())
    return agents(port=chosen["http"], config={"ports": chosen, "tls": {"defaults": given, "https": https}})


def curl(agent, *flags):
    command = ["curl", "-sS", "--max-time", "10", *flags, f"https://127.0.0.1:{agent.ports['https']}/v1/status/leader"]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def test_programs_ask_over_https(agents, own, strange):
    agent = https_agent(agents, own.sign())
    assert '"127.0.0.1:' in curl(agent, "--cacert", str(own.file)).stdout
    assert "certificate" in curl(agent, "--cacert", str(strange.file)).stderr
    assert run(agent, "kv", "put", "a", "x" * 100_000, CONSUL_CACERT=str(own.file)).returncode == 0
    assert run(agent, "kv", "get", "a", CONSUL_CACERT=str(own.file)).stdout == "x" * 100_000 + "\n"
    refused = run(agent, "kv", "get", "a", CONSUL_CACERT=str(strange.file))
    assert "failed to verify certificate" in refused.stderr
    assert run(agent, "kv", "get", "a", CONSUL_HTTP_SSL_VERIFY="false").returncode == 0
    with socket.create_connection(("127.0.0.1", agent.ports["https"]), 10) as plain:
        plain.sendall(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n")
        assert b"Client sent an HTTP request to an HTTPS server." in plain.recv(1000)


def test_only_who_shows_a_certificate_is_served(agents, own, strange):
    agent = https_agent(agents, own.sign(), verify_incoming=True)
    assert curl(agent, "--cacert", str(own.file)).returncode != 0
    for by, is_served in ((own, True), (strange, False)):
        shown = by.sign("cli")
        answer = curl(agent, "--cacert", str(own.file), "--cert", shown["cert_file"], "--key", shown["key_file"])
        assert (answer.returncode == 0) is is_served, answer.stderr
    wait_for(lambda: "tls: handshake with 127.0.0.1:" in agent.log_text(), what="the refusals in the log")


def test_names_that_settings_had_before_there_was_a_block(agents, own):
    given = own.sign()
    (own.folder / "authorities").mkdir()
    own.file.rename(own.folder / "authorities" / "any-name")
    chosen = ports(https=free_port())
    old = {**given, "ca_file": "", "ca_path": str(own.folder / "authorities"), "verify_incoming_rpc": True, "verify_incoming_https": True}
    agent = agents(port=chosen["http"], config={"ports": chosen, **old})
    trusted = ["--cacert", str(own.folder / "authorities" / "any-name")]
    assert curl(agent, *trusted).returncode != 0
    assert curl(agent, *trusted, "--cert", given["cert_file"], "--key", given["key_file"]).returncode == 0
    with socket.create_connection(("127.0.0.1", chosen["server"]), 10) as plain:
        plain.sendall(b"TRPE")
        wait_for(lambda: "rejected non-TLS connection" in agent.log_text(), what="its refusal")


def test_checks_show_the_agents_certificate_where_they_are_to(agents, own):
    target = https_agent(agents, own.sign(), verify_incoming=True)
    url = f"https://127.0.0.1:{target.ports['https']}/v1/status/leader"
    for shows, status in ((True, "passing"), (False, "critical")):
        asking = agents(config={"tls": {"defaults": own.sign("client")}, "enable_agent_tls_for_checks": shows})
        assert asking.put("/v1/agent/check/register", {"Name": "api", "HTTP": url, "Interval": "1s"}).status == 200
        check = wait_for(lambda asking=asking: (found := asking.get("/v1/agent/checks").json()["api"])["Output"] and found, what="a result")
        assert check["Status"] == status, check["Output"]


def test_a_reload_replaces_a_certificate_and_no_connection_ends(agents, own):
    given = own.sign()
    agent = https_agent(agents, given)
    context = ssl.create_default_context(cafile=own.file)

    def connect():
        return context.wrap_socket(socket.create_connection(("127.0.0.1", agent.ports["https"]), 10), server_hostname="localhost")

    def ask(connection):
        connection.sendall(b"GET /v1/status/leader HTTP/1.1\r\nHost: a\r\n\r\n")
        return connection.recv(1000).startswith(b"HTTP/1.1 200 ")

    before = connect()
    assert ask(before)
    number = before.getpeercert()["serialNumber"]
    newer = own.sign()
    for kind in ("cert_file", "key_file"):
        with open(newer[kind]) as new, open(given[kind], "w") as file:
            file.write(new.read())
    assert agent.put("/v1/agent/reload").status == 200
    with connect() as after:
        assert after.getpeercert()["serialNumber"] != number
        assert ask(after)
    assert ask(before)
    with open(given["key_file"], "w") as file:
        file.write("no key")
    assert agent.put("/v1/agent/reload").status == 500
    wait_for(lambda: "failed to reload the configuration: tls: key_file" in agent.log_text(), what="the reason")
    with connect() as still:
        assert ask(still)


def test_what_is_wrong_with_a_file_is_said_at_the_start(own, strange, tmp_path):
    good = own.sign()
    wrong = {
        "cert_file /none.pem": {**good, "cert_file": "/none.pem"},
        "private key does not match": {**good, "key_file": strange.sign()["key_file"]},
        "ca_file /none.pem": {**good, "ca_file": "/none.pem"},
        '"TLSv9" is not one of': {**good, "tls_min_version": "TLSv9"},
        '"x" is unknown': {**good, "tls_cipher_suites": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,x"},
        "both must be set": {**good, "key_file": ""},
    }
    for number, (why, given) in enumerate(wrong.items()):
        blocks = "".join(f'{key} = "{value}"\n' for key, value in given.items())
        command = [
            BINARY,
            "agent",
            "-server",
            "-bootstrap",
            "-bind=127.0.0.1",
            f"-data-dir={tmp_path}/{number}",
            f"-https-port={free_port()}",
        ]
        done = subprocess.run(
            [*command, "-hcl", f"tls {{ defaults {{ {blocks} }} }}"], capture_output=True, text=True, check=False, timeout=20
        )
        assert done.returncode == 1 and why in done.stderr + done.stdout, (why, done.stderr, done.stdout)


SEALED = {"verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True}


def join(server):
    return [f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", "-retry-interval=1s"]


def asked(agent, *what):
    """The answer of an agent that may have just started."""
    try:
        answer = agent.request(*what)
    except OSError:
        return None
    return answer if answer.status == 200 else None


def knows(agent, count):
    return lambda: (nodes := asked(agent, "GET", "/v1/catalog/nodes")) and len(nodes.json()) == count


def configure(agent, **more):
    file = agent.home / "agent.json"
    file.write_text(json.dumps({**json.loads(file.read_text()), **more}))


@pytest.mark.long
def test_nodes_that_seal_what_they_say(agents, own, strange):
    def start(name, given, *flags, **more):
        return agents(f"-node={name}", *flags, server=False, wait=False, config={"tls": {"defaults": {**given, **more}}})

    expect = ["-server", "-bootstrap-expect=3"]
    servers = [start("s1", own.sign(), *expect, **SEALED)]
    for name in ("s2", "s3"):
        servers.append(start(name, own.sign(), *expect, *join(servers[0]), **SEALED))
    client = start("c1", own.sign("client"), *join(servers[0]), **SEALED)
    for each in (*servers, client):
        wait_for(knows(each, 4), seconds=30, what="all four nodes")
    assert client.put("/v1/kv/a", "1").text == "true"

    plain = start("plain", {}, *join(servers[0]))
    wait_for(lambda: any("rejected non-TLS connection" in each.log_text() for each in servers), seconds=20, what="its refusal")
    assert plain.get("/v1/kv/a").status == 500
    other = start("other", strange.sign("client"), *join(servers[0]), verify_outgoing=True)
    wait_for(
        lambda: "failed to verify certificate" in other.log_text() or not asked(other, "GET", "/v1/status/leader"),
        seconds=20,
        what="the same",
    )
    # Whatever it says of itself, a client's certificate is none of a server: it is told nothing.
    false = start("false", own.sign("client"), "-server", "-bootstrap-expect=3", *join(servers[0]), **SEALED)
    wait_for(
        lambda: any(re.search("failed to add server false, will retry: .*certificate", each.log_text()) for each in servers),
        seconds=30,
        what="the reason",
    )
    assert not asked(false, "GET", "/v1/kv/a?stale")
    rows = servers[0].get("/v1/operator/raft/configuration").json()["Servers"]
    assert not any(row["Voter"] for row in rows if row["Node"] == "false")


@pytest.mark.long
def test_a_running_datacenter_is_changed_over(agents, own):
    """Certificates first, then sealed dials, then no plain ones any more; a node at a time."""
    names = ("s1", "s2", "s3")
    first = agents("-node=s1", "-server", "-bootstrap-expect=3", server=False, wait=False)
    servers = [first]
    for name in names[1:]:
        servers.append(agents(f"-node={name}", "-server", "-bootstrap-expect=3", *join(first), server=False, wait=False))
    for each in servers:
        wait_for(knows(each, 3), seconds=30, what="all three")
    given = [own.sign() for _ in servers]
    steps = [{}, {"verify_outgoing": True}, {"verify_outgoing": True, "verify_incoming": True}]
    for step in steps:
        for each, certificate in zip(servers, given, strict=True):
            each.stop()
            configure(each, tls={"defaults": {**certificate, **step}})
            each.start(wait=False)
            for other in servers:
                wait_for(lambda other=other: asked(other, "PUT", "/v1/kv/a", "1"), seconds=30, what="a write")


def test_names_are_looked_up_over_tls(agents, own, strange):
    """As a forwarder does it by RFC 7858, which shows no certificate of its own."""
    chosen = ports(dns_tls=free_port())
    agent = agents(port=chosen["http"], config={"ports": chosen, "tls": {"defaults": {**own.sign(), "verify_incoming": True}}})
    wait_for(lambda: "n1" in agent.get("/v1/catalog/nodes").text, what="the node in the catalog")
    labels = b"".join(bytes([len(label)]) + label for label in (b"n1", b"node", b"consul", b""))
    asked = b"\x12\x34\x01\x00\x00\x01" + bytes(6) + labels + b"\x00\x01\x00\x01"

    def ask(authority, count=1):
        trusting = ssl.create_default_context(cafile=authority.file)
        with socket.create_connection(("127.0.0.1", chosen["dns_tls"]), 10) as bare:
            with trusting.wrap_socket(bare, server_hostname="server.dc1.consul") as sealed:
                sealed.sendall((len(asked).to_bytes(2, "big") + asked) * count)
                answers = sealed.makefile("rb")
                return [answers.read(int.from_bytes(answers.read(2), "big")) for _ in range(count)]

    for answer in ask(own, 3):
        assert answer[:2] == b"\x12\x34"
        assert b"\x00\x04" + bytes([127, 0, 0, 1]) in answer
    with pytest.raises(ssl.SSLCertVerificationError):
        ask(strange)


REFUSED = {
    "is after 2021-01-01T00:00:00Z": lambda own, _: own.sign_for("late", "20200101000000Z", "20210101000000Z"),
    "is before 2098-01-01T00:00:00Z": lambda own, _: own.sign_for("early", "20980101000000Z", "20990101000000Z"),
    "certificate signed by unknown authority": lambda _, strange: strange.sign("client"),
    "peer did not return a certificate": lambda *_: None,
}


@pytest.mark.parametrize("cause", REFUSED)
def test_a_refused_certificate_is_named_with_the_cause_and_holds_up_nobody(agents, own, strange, cause):
    agent = https_agent(agents, own.sign(), verify_incoming=True)
    good = own.sign("client")

    def ask(shown):
        trusting = ssl.create_default_context(cafile=own.file)
        if shown:
            trusting.load_cert_chain(shown["cert_file"], shown["key_file"])
        with socket.create_connection(("127.0.0.1", agent.ports["https"]), 10) as bare:
            with trusting.wrap_socket(bare, server_hostname="server.dc1.consul") as sealed:
                sealed.sendall(b"GET /v1/status/leader HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
                return sealed.recv(15)

    # Beside some who never finish their handshake.
    silent = [socket.create_connection(("127.0.0.1", agent.ports["https"]), 10) for _ in range(50)]
    for number, each in enumerate(silent):
        each.sendall(b"\x16\x03\x01\x02\x00\x01"[: 1 + number % 6])
    with pytest.raises(OSError):
        assert not ask(REFUSED[cause](own, strange)), "it was let in"
    wait_for(lambda: cause in agent.log_text(), what="the cause")
    assert ask(good) == b"HTTP/1.1 200 OK"
    for each in silent:
        each.close()
    assert "BEGIN" not in agent.log_text()

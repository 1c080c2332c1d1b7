"""TLS settings and PEM files as people write them: at the start, in `validate`, on a reload, and as they expire."""

import json
import ssl
import subprocess
import time

import pytest

from support.agent import BINARY, wait_for
from support.certificates import CA, DAY, certificate, openssl
from support.ports import free_port

LOCAL = "subjectAltName=DNS:server.dc1.consul,IP:127.0.0.1"


@pytest.fixture
def root(tmp_path):
    (tmp_path / "pki").mkdir()
    return certificate(tmp_path / "pki", "root", *CA)


def run(*words):
    """In a session of its own: a passphrase prompt would go to stderr."""
    return subprocess.run(
        [BINARY, *map(str, words)], input="", capture_output=True, text=True, check=False, timeout=60, start_new_session=True
    )


def server_config(folder, tls, **more):
    file = folder / "server.json"
    file.write_text(json.dumps({"server": True, "bind_addr": "127.0.0.1", "data_dir": str(folder / "data"), "tls": tls, **more}))
    return file


def validate(folder, **defaults):
    return run("validate", server_config(folder, {"defaults": defaults}))


def https_agent(agents, tls, **more):
    ports = {name: free_port() for name in ("http", "https", "server", "serf_lan", "serf_wan")}
    return agents(port=ports["http"], config={"ports": {**ports, "dns": -1, "grpc": -1, "grpc_tls": -1}, "tls": tls, **more})


def served_certificate(agent):
    return ssl.get_server_certificate(("127.0.0.1", agent.ports["https"]), timeout=30)


SAVED_AS = {
    "CRLF": lambda text: text.replace("\n", "\r\n").encode(),
    "CR": lambda text: text.replace("\n", "\r").encode(),
    "BOM": lambda text: text.encode("utf-8-sig"),
    "UTF-16": lambda text: text.encode("utf-16"),
    "no final newline": lambda text: text.rstrip().encode(),
    "indented": lambda text: "".join(f"    {line} \n" for line in text.splitlines()).encode(),
    "one line": lambda text: text.replace("\n", " ").encode(),
    "Latin-1 text around": lambda text: f"Bag Attributes\n    friendlyName: Zürich\n{text}\nend\n".encode("latin-1"),
}


def test_files_are_read_however_they_were_saved(agents, root, tmp_path):
    middle = root.issue("middle", *CA)
    leaf, other = middle.issue("leaf", LOCAL), certificate(root.folder.parent, "other", *CA)
    agent = https_agent(agents, {"https": {**root.issue("leaf", LOCAL).settings(root), "verify_incoming": True}})
    for form, save in SAVED_AS.items():
        # Each file is a concatenation, and the second part is the one that is needed.
        parts = {"ca-file": (other.file, root.file), "client-cert": (leaf.file, middle.file), "client-key": (leaf.file, leaf.key)}
        for flag, files in parts.items():
            (tmp_path / flag).write_bytes(b"".join(save(each.read_text()) for each in files))
        done = run("members", f"-http-addr=https://127.0.0.1:{agent.ports['https']}", *(f"-{flag}={tmp_path / flag}" for flag in parts))
        assert done.returncode == 0, (form, done.stderr)


@pytest.mark.parametrize("kind", ["ec", "rsa:2048", "ed25519"])
def test_key_formats(root, tmp_path, kind):
    leaf = root.issue("leaf", LOCAL, key=kind)
    assert validate(tmp_path, **leaf.settings(root)).returncode == 0
    if kind != "ed25519":
        parameters = openssl("ecparam", "-name", "prime256v1") if kind == "ec" else b""
        leaf.key.write_bytes(parameters + openssl("pkey", "-in", leaf.key, "-traditional"))
        assert validate(tmp_path, **leaf.settings(root)).returncode == 0


def wrong_files(root, leaf):
    """(setting, content, cause)"""
    pem, key = leaf.file.read_bytes(), leaf.key.read_bytes()
    lines = pem.splitlines(keepends=True)
    encrypted = ["pkey", "-in", leaf.key, "-aes128", "-passout", "pass:secret"]
    return [
        ("cert_file", b"", "the file is empty"),
        ("cert_file", openssl("x509", "-in", leaf.file, "-outform", "der"), "is DER"),
        ("cert_file", key, "no CERTIFICATE found, only PRIVATE KEY"),
        ("cert_file", b"".join(lines[:-1]), "the CERTIFICATE at line 1 has no END line"),
        ("cert_file", root.file.read_bytes() + pem, "must come first"),
        ("ca_file", pem + b"".join(lines[:2] + lines[3:]), f"the CERTIFICATE at line {len(lines) + 1} is damaged"),
        ("ca_file", pem.replace(b"MII", b"M?I", 1), "is not valid base64"),
        ("ca_file", b"".join(b"# " + line for line in lines), "no PEM data found"),
        ("ca_file", (leaf.folder / "csr").read_bytes(), "only CERTIFICATE REQUEST"),
        ("key_file", pem, "no PRIVATE KEY found, only CERTIFICATE"),
        ("key_file", openssl("pkey", "-in", leaf.key, "-outform", "der"), "is DER"),
        ("key_file", openssl("pkcs12", "-export", "-in", leaf.file, "-inkey", leaf.key, "-passout", "pass:"), "PKCS #12"),
        ("key_file", openssl(*encrypted), "the key is encrypted"),
        ("key_file", openssl(*encrypted, "-traditional"), "the key is encrypted"),
        ("key_file", root.key.read_bytes(), "private key does not match"),
        ("key_file", openssl("genpkey", "-algorithm", "rsa"), "private key does not match"),
    ]


def test_a_wrong_file_is_named_with_the_cause(root, tmp_path):
    leaf, file = root.issue("leaf", LOCAL), tmp_path / "wrong"
    for setting, content, cause in wrong_files(root, leaf):
        file.write_bytes(content)
        config = server_config(tmp_path, {"defaults": {**leaf.settings(root), setting: str(file)}})
        for done in (run("validate", config), run("agent", "-config-file", config)):
            said = done.stdout + done.stderr
            assert done.returncode == 1 and f"tls: {setting} {file}: " in said and cause in said, (cause, said)
            assert "pass phrase" not in said and leaf.key.read_text().splitlines()[1] not in said


def test_a_missing_file_stops_the_start_but_not_validate(root, tmp_path):
    config = server_config(tmp_path, {"defaults": {**root.issue("leaf", LOCAL).settings(root), "key_file": str(tmp_path / "none")}})
    for done, code in ((run("validate", config), 0), (run("agent", "-config-file", config), 1)):
        assert done.returncode == code and f"key_file {tmp_path}/none: no such file or directory" in done.stdout + done.stderr


def test_ca_path(root, tmp_path):
    cas = tmp_path / "cas"
    (cas / "..2031").mkdir(parents=True)

    def error():
        return validate(tmp_path, ca_path=str(cas), verify_outgoing=True).stderr

    assert "holds no certificate" in error()
    # As Kubernetes mounts a secret.
    (cas / "..2031" / "ca.crt").write_text(root.file.read_text())
    (cas / "..2031" / "keystore").write_bytes(b"\xfe\xed\xfe\xed")
    (cas / "..data").symlink_to("..2031")
    (cas / "ca.crt").symlink_to("..data/ca.crt")
    assert error() == ""
    (cas / "README").write_text("CAs")
    assert f"ca_path {cas}/README: no PEM data found" in error()


@pytest.mark.parametrize(
    ("tls", "cause"),
    [
        ({"defaults": {"verify_outgoing": True}}, "verify_outgoing needs a CA"),
        ({"defaults": {"verify_incoming": True}}, "verify_incoming needs a CA"),
        ({"internal_rpc": {"verify_server_hostname": True}}, "verify_server_hostname needs a CA"),
        ({"https": {"verify_incoming": True}}, "verify_incoming for HTTPS needs a CA"),
        ({"internal_rpc": {"verify_incoming": True, "ca_file": "ca.pem"}}, "needs a server certificate"),
        ({"defaults": {"cert_file": "cert.pem"}}, "cert_file, key_file: both must be set"),
        ({"https": {"tls_min_version": "TLSv1.2", "cert_file": "a", "key_file": "b"}}, '"TLSv1.2" is not one of'),
        ({"defaults": {"tls_cipher_suites": "AES128-SHA", "cert_file": "a", "key_file": "b"}}, '"AES128-SHA" is unknown'),
    ],
)
def test_settings_that_cannot_work_are_refused(tmp_path, tls, cause):
    config = server_config(tmp_path, tls, ports={"https": free_port()})
    for done in (run("validate", config), run("agent", "-config-file", config)):
        assert done.returncode == 1 and cause in done.stdout + done.stderr


def test_a_bad_reload_changes_nothing(agents, root):
    leaf, rsa = root.issue("leaf", LOCAL), root.issue("leaf", LOCAL, key="rsa:2048")
    agent = https_agent(agents, {"defaults": leaf.settings(root)})
    config = agent.home / "agent.json"
    started = json.loads(config.read_text())

    def reload(settings):
        config.write_text(json.dumps({**started, "tls": {"defaults": settings}, "service": {"name": "web"}}))
        return agent.put("/v1/agent/reload")

    for settings, cause in (({**leaf.settings(root), "key_file": str(rsa.key)}, "does not match"), ({}, "cannot be removed")):
        response = reload(settings)
        assert response.status == 500 and cause in response.text
        assert served_certificate(agent) == leaf.file.read_text()
        assert agent.get("/v1/agent/services").json() == {}
    assert reload(rsa.settings(root)).status == 200
    assert served_certificate(agent) == rsa.file.read_text()
    assert "web" in agent.get("/v1/agent/services").json()
    assert "require a restart to take effect" not in agent.log_text()


def expiry_gauge(agent):
    gauges = agent.get("/v1/agent/metrics").json()["Gauges"]
    return next((each["Value"] for each in gauges if each["Name"].endswith("agent.tls.cert.expiry")), None)


def test_expiry_is_a_gauge_and_a_warning(agents, root):
    lasting, soon = root.issue("leaf", LOCAL), root.issue("leaf", LOCAL, valid=(-DAY, 3600))
    expired = root.issue("leaf", LOCAL, valid=(-2 * DAY, -DAY))
    server = https_agent(agents, {"defaults": lasting.settings(root)}, auto_encrypt={"allow_tls": True})
    https_only = https_agent(agents, {"https": soon.settings(root)})
    unused = agents(config={"tls": {"defaults": expired.settings(root)}}, server=False, wait=False)
    ports = {**server.ports, "http": free_port(), "https": -1, "serf_lan": free_port(), "serf_wan": -1}
    config = {"ports": ports, "tls": {"defaults": {"ca_file": str(root.file)}}, "auto_encrypt": {"tls": True}}
    enrolled = agents(
        "-node=c1", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", port=ports["http"], config=config, server=False, wait=False
    )
    ends = {
        server: lasting.ends.timestamp(),
        https_only: soon.ends.timestamp(),
        unused: expired.ends.timestamp(),
        enrolled: time.time() + 90 * DAY,
    }
    for agent, end in ends.items():
        assert wait_for(lambda agent=agent: expiry_gauge(agent), seconds=60, what="the gauge") == pytest.approx(end - time.time(), abs=120)
    for agent, state, shown in ((https_only, "will expire soon", soon), (unused, "has expired", expired)):
        line = f"tls: certificate {state}: file={shown.file} expiration={shown.ends:%Y-%m-%dT%H:%M:%SZ}"
        wait_for(lambda agent=agent, line=line: line in agent.log_text(), what="the warning")
    assert "tls: certificate" not in server.log_text() + enrolled.log_text()

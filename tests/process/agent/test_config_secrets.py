"""Secrets that the configuration takes from environment variables and files."""

import base64
import http.server
import json
import os
import queue
import subprocess
import threading
import uuid

import pytest

from support.agent import BINARY, wait_for
from support.certificates import CA, certificate

pytestmark = pytest.mark.safety
KEY = base64.b64encode(bytes(range(32))).decode()


def run(folder, *words, **environment):
    return subprocess.run([BINARY, *words], cwd=folder, env={**os.environ, **environment}, capture_output=True, text=True, timeout=60)


def write(folder, text):
    (folder / "agent.hcl").write_text(f'data_dir = "data"\nbind_addr = "127.0.0.1"\n{text}\n')


@pytest.fixture
def authorizations():
    """A URL, and the paths and Authorization headers of the requests to it."""
    seen = queue.Queue()

    class handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            seen.put((self.path, self.headers["Authorization"]))
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}", seen
        server.shutdown()


def test_secrets_are_used_and_never_shown(agents, tmp_path, authorizations):
    url, seen = authorizations
    token, header = str(uuid.uuid4()), f"Bearer {uuid.uuid4()}"
    root = certificate(tmp_path, "root", *CA)
    (tmp_path / "token").write_text(token + "\n")
    (tmp_path / "own.hcl").write_text(f"""
        encrypt = {{ env = "GOSSIP_KEY" }}
        connect {{ ca_config {{
          private_key = {{ file = "{root.key}" }}
          root_cert {{ file = "{root.file}" }}
        }} }}
        service {{
          name = "web"
          token = {{ file = "{tmp_path}/token" }}
          check {{ http = "{url}/check" interval = "1s" header {{ Authorization = [{{ env = "HEADER" }}] }} }}
        }}
        check {{ name = "disk" ttl = "1h" token = {{ env = "TOKEN" }} }}
        watches = [{{
          type = "nodes" token = {{ env = "TOKEN" }} handler_type = "http"
          http_handler_config {{ path = "{url}/watch" method = "GET" header {{ Authorization = {{ env = "HEADER" }} }} }}
        }}]""")
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": {"file": str(tmp_path / "token")}}}
    environment = {"GOSSIP_KEY": KEY, "TOKEN": token, "HEADER": header}
    agent = agents(f"-config-file={tmp_path}/own.hcl", "-log-level=trace", config={"acl": acl}, environment=environment)

    def read(path):
        return agent.get(path, headers={"X-Consul-Token": token})

    wait_for(lambda: '"web"' in read("/v1/catalog/services").text and '"disk"' in read("/v1/health/node/n1").text)
    assert list(read("/v1/operator/keyring").json()[0]["Keys"]) == [KEY]
    wait_for(lambda: json.dumps(root.file.read_text().strip())[:-1] in read("/v1/connect/ca/roots").text)
    requests = set()
    while len(requests) < 2:
        requests.add(seen.get(timeout=60))
    assert requests == {("/check", header), ("/watch", header)}

    settings = run(tmp_path, "validate", "-show-settings", *agent_files(agent, tmp_path), **environment)
    assert json.loads(settings.stdout)["encrypt"]["Value"] == "hidden"
    paths = ("agent/self", "agent/services", "agent/checks", "health/node/n1", "connect/ca/configuration")
    shown = agent.log_text() + settings.stdout + settings.stderr + "".join(read(f"/v1/{path}").text for path in paths)
    for secret in (token, header, KEY, root.key.read_text().splitlines()[1]):
        assert secret not in shown


def agent_files(agent, folder):
    write(folder, "")
    return "agent.hcl", agent.home / "agent.json", "own.hcl"


def test_a_reload_reads_the_file_again(agents, tmp_path):
    management, file = str(uuid.uuid4()), tmp_path / "token"
    file.write_text("anonymous")
    tokens = {"initial_management": management, "default": {"file": str(file)}}
    agent = agents(config={"acl": {"enabled": True, "default_policy": "deny", "tokens": tokens}})

    def reload():
        return agent.put("/v1/agent/reload", headers={"X-Consul-Token": management})

    wait_for(lambda: reload().status == 200)
    assert agent.put("/v1/kv/a", "1").status == 403
    file.write_bytes(management.encode("utf-8-sig") + b"\r\n")
    assert reload().status == 200
    assert agent.put("/v1/kv/a", "1").status == 200
    file.write_text("\n")
    assert f"acl.tokens.default: file {file} is empty" in reload().text
    assert agent.put("/v1/kv/a", "1").status == 200


def test_every_secret_setting_takes_a_reference(tmp_path):
    write(tmp_path, "")
    settings = json.loads(run(tmp_path, "validate", "-show-settings", "agent.hcl").stdout)
    secrets = [key for key, setting in settings.items() if setting["Secret"]]
    assert {"encrypt", "acl_token", "snapshots.aws_storage.secret_access_key", "checks[].token"} < set(secrets)
    for key in secrets:
        config = {"env": "NOT_SET"}
        for name in reversed(key.split(".")):
            config = {name[:-2]: [config]} if name.endswith("[]") else {name: config}
        (tmp_path / "secret.json").write_text(json.dumps(config))
        done = run(tmp_path, "validate", "agent.hcl", "secret.json")
        assert f"{key.replace('[]', '[0]')}: environment variable NOT_SET is not set" in done.stderr


@pytest.mark.parametrize(
    ("reference", "cause"),
    [
        ('{ env = "NOT_SET" }', "environment variable NOT_SET is not set"),
        ('{ env = "EMPTY" }', "environment variable EMPTY is empty"),
        ('{ file = "missing" }', "open missing: no such file or directory"),
        ('{ file = "." }', "read .: is a directory"),
        ('{ file = "two-lines" }', "two-lines must contain only the secret, on a single line"),
        ('{ file = "two-lines" env = "EMPTY" }', 'expected a string, { env = "NAME" } or { file = "PATH" }'),
        ('{ vault = "a" }', "expected a string, "),
    ],
)
def test_a_bad_source_stops_the_start(tmp_path, reference, cause):
    (tmp_path / "two-lines").write_text("# note\nhunter2\n")
    write(tmp_path, f"acl {{ tokens {{ agent = {reference} }} }}")
    for words in (["agent", "-config-file=agent.hcl"], ["validate", "agent.hcl"]):
        done = run(tmp_path, *words, EMPTY="")
        assert done.returncode == 1 and f"agent.hcl: acl.tokens.agent: {cause}" in done.stderr, done.stderr
        assert "hunter2" not in done.stderr


def test_strings_and_other_settings_are_never_references(tmp_path):
    write(tmp_path, 'acl { tokens { agent = "${NOT_SET}" default = "file:missing" } }\nnode_meta { env = "NOT_SET" }')
    done = run(tmp_path, "validate", "-show-settings", "agent.hcl")
    assert json.loads(done.stdout)["node_meta"]["Value"] == {"env": "NOT_SET"}
    write(tmp_path, 'node_name = { env = "HOME" }')
    assert "'node_name' expected type 'string'" in run(tmp_path, "validate", "agent.hcl").stderr


def test_services_register_reads_secrets_and_deregister_does_not(agents, tmp_path):
    address = f"-http-addr=127.0.0.1:{agents().port}"
    (tmp_path / "web.hcl").write_text('service { name = "web" token = { env = "TOKEN" } }')
    assert "environment variable TOKEN is not set" in run(tmp_path, "services", "register", address, "web.hcl").stderr
    assert run(tmp_path, "services", "register", address, "web.hcl", TOKEN="a").returncode == 0
    assert run(tmp_path, "services", "deregister", address, "web.hcl").returncode == 0

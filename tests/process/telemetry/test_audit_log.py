"""The audit log: one JSON line per HTTP API request, without secrets."""

import datetime
import json
import os
import socket
import subprocess
import uuid

import pytest

from support.access import DENY, ROOT, ask, made, token_for
from support.agent import wait_for
from support.problems import problem
from support.tokens import signed

ANONYMOUS = "00000000-0000-0000-0000-000000000002"


def audit_to(path, **keys):
    sink = {"type": "file", "format": "json", "delivery_guarantee": "best-effort", "path": str(path), **keys}
    return {"audit": {"enabled": True, "sink": {"main": sink}}}


def lines_of(path):
    return [json.loads(line) for line in path.read_text().split("\n")[:-1]]


def start_audited(agents, path, *flags, **more):
    agent = agents(*flags, config={**DENY, **audit_to(path), "http_config": {"block_endpoints": ["/v1/snapshot"]}}, **more)
    agent.audit = path
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the first token")
    return agent


@pytest.fixture
def server(agents, tmp_path):
    return start_audited(agents, tmp_path / "new" / "server.json")


@pytest.fixture
def client(agents, server, tmp_path):
    return start_audited(agents, tmp_path / "client.json", "-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False)


def audited(agent, method, target, token="", body=None, *, abandon=False):
    """Sends a request and returns its line."""
    text = body if isinstance(body, str) else "" if body is None else json.dumps(body)
    before = len(lines_of(agent.audit))
    with socket.create_connection(("127.0.0.1", agent.port), timeout=30) as connection:
        source = f"127.0.0.1:{connection.getsockname()[1]}"
        head = f"{method} {target} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {token}\r\nContent-Length: {len(text)}"
        connection.sendall(f"{head}\r\n\r\n{text}".encode())
        status = 0 if abandon else int(connection.recv(4096).split()[1])
    [line] = wait_for(lambda: [each for each in lines_of(agent.audit)[before:] if each["source"] == source], what=f"a line for {target}")
    assert (line["operation"], line["status"]) == (method, status)
    return line


def kv_op(verb, key):
    return {"KV": {"Verb": verb, "Key": key}}


def lost_lines(agent):
    return sum(each["Sum"] for each in agent.get("/v1/agent/metrics").json()["Counters"] if each["Name"] == "consul.audit.lost")


def test_every_request_has_its_accessor_and_decision(server, client):
    token = token_for(server, 'key_prefix "app/" { policy = "write" }')
    secret, accessor = token["SecretID"], token["AccessorID"]
    assert ask(server, "PUT", "/v1/kv/other", ROOT).status == 200
    for agent in (server, client):
        for method, target, body, status, decision in [
            ("PUT", "/v1/kv/app/a", None, 200, "allowed"),
            ("GET", "/v1/kv/app/missing", None, 404, "allowed"),
            ("PUT", "/v1/kv/other", None, 403, "denied"),
            ("GET", "/v1/kv/?recurse", None, 200, "filtered"),
            ("GET", "/v1/catalog/nodes", None, 200, "filtered"),
            ("GET", "/v1/agent/members", None, 200, "filtered"),
            ("GET", "/v1/kv/app/a?stream", None, 200, "allowed"),
            ("GET", "/v1/kv/?recurse&stream", None, 200, "filtered"),
            ("GET", "/v1/agent/monitor", None, 403, "denied"),
            ("GET", "/v1/snapshot", None, 403, "denied"),
            ("PUT", "/v1/txn", [kv_op("set", "app/b"), kv_op("set", "other")], 409, "denied"),
            ("PUT", "/v1/txn", [kv_op("check-not-exists", "other")], 409, "denied"),
            ("PUT", "/v1/txn", [kv_op("get-tree", "o")], 200, "filtered"),
            ("PUT", "/v1/txn", [kv_op("get", "app/Permission denied")], 409, "allowed"),
            ("PUT", "/v1/txn", "{", 400, "unknown"),
            ("GET", "/v1/nothing", None, 404, "unknown"),
            ("GET", "/v1/kv/app/a?index=999999", None, 0, "unknown"),
        ]:
            line = audited(agent, method, target, secret, body, abandon=status == 0)
            assert (line["accessor"], line["status"], line["decision"]) == (accessor, status, decision), line
            assert line["resource"]["path"] == target.split("?")[0]
        assert audited(agent, "GET", f"/v1/snapshot?token={secret}")["accessor"] == accessor
        assert audited(agent, "GET", "/v1/kv/other")["accessor"] == ANONYMOUS
        line = audited(agent, "DELETE", "/v1/kv/?recurse&dc=dc1", str(uuid.uuid4()))
        assert (line["accessor"], line["decision"], line["resource"]["query"]) == ("", "denied", {"dc": "dc1", "recurse": ""})
        assert line["node"] == ("n1" if agent is server else "n2")
        assert abs(datetime.datetime.fromisoformat(line["time"]) - datetime.datetime.now(datetime.UTC)).total_seconds() < 60


def test_a_line_names_the_objects_in_the_body(server):
    def objects(target, body, token=ROOT, method="PUT"):
        return [":".join(each.values()) for each in audited(server, method, target, token, body)["resource"]["objects"]]

    assert objects("/v1/agent/service/register", '{"Name": "decoy", "nAME": "db", "ID": "db-1"}', token="") == ["service:db:db-1"]
    assert objects("/v1/agent/check/register", {"Name": "disk", "ID": "d", "TTL": "1m"}) == ["check:disk:d"]
    entry = {"Node": "x", "Address": "127.0.0.1", "Service": {"Service": "web", "ID": "w"}}
    assert objects("/v1/catalog/register", entry) == ["node:x", "service:web:w"]
    assert objects("/v1/catalog/deregister", {"Node": "x", "ServiceID": "w"}) == ["node:x", "service:w"]
    assert objects("/v1/txn", [kv_op("set", "a"), kv_op("delete-tree", "")]) == ["key:a:set", "key::delete-tree"]
    assert objects("/v1/kv-apply?prefix=a/", {"Entries": [{"Key": "a/b"}, {"Key": "a/c", "Delete": True}]}) == ["key:a/b", "key:a/c"]
    assert objects("/v1/config", {"Kind": "service-resolver", "Name": "web"}) == ["service-resolver:web"]
    assert objects("/v1/query", {"Name": "q", "Service": {"Service": "web"}}, method="POST") == ["query:q", "service:web"]
    question = {"Target": "db", "ClientCertURI": "spiffe://a.consul/ns/default/dc/dc1/svc/web"}
    assert objects("/v1/agent/connect/authorize", question, method="POST") == ["service:db"]
    intention = {"SourceName": "web", "DestinationName": "db", "Action": "deny"}
    assert objects("/v1/connect/intentions", intention, method="POST") == ["intention:db", "intention-source:web"]
    session = objects("/v1/session/create", {"Name": "s", "Node": "x", "NodeChecks": []})
    assert session == ["session:s:" + ask(server, "GET", "/v1/session/list", ROOT).json()[0]["ID"], "node:x"]
    assert objects("/v1/acl/policy", {"Name": "ops"}, token="") == ["policy:ops"]
    policy, accessor = made(server, "policy", Name="ops")["ID"], str(uuid.uuid4())
    assert objects("/v1/acl/token", {"AccessorID": accessor, "Policies": [{"ID": policy}]}) == [f"token:{accessor}", f"policy:ops:{policy}"]


def test_login_and_logout_at_a_client_name_the_token(server, client, tmp_path):
    key = tmp_path / "key.pem"
    subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True)
    public = subprocess.run(["openssl", "rsa", "-in", key, "-pubout"], check=True, capture_output=True, text=True).stdout
    made(server, "auth-method", Name="ci", Type="jwt", Config={"JWTValidationPubKeys": [public]})
    made(server, "binding-rule", AuthMethod="ci", BindType="service", BindName="web")
    bearer = signed(key, sub="a", iat=1, nbf=1, exp=2**32)
    objects = audited(client, "POST", "/v1/acl/login", body={"AuthMethod": "ci", "BearerToken": bearer})["resource"]["objects"]
    assert {"type": "auth-method", "name": "ci"} in objects
    token = ask(server, "GET", f"/v1/acl/token/{objects[0]['id']}", ROOT).json()
    line = audited(client, "POST", "/v1/acl/logout", token["SecretID"])
    assert (line["accessor"], line["status"]) == (token["AccessorID"], 200)
    assert not [each for each in (bearer, token["SecretID"]) if each in client.audit.read_text()]


def test_shutdown_writes_lines_that_still_wait_for_an_accessor(server, client):
    server.pause()
    assert ask(client, "GET", "/v1/snapshot", str(uuid.uuid4())).status == 403
    client.stop(seconds=30)
    assert [each["accessor"] for each in lines_of(client.audit) if each["resource"]["path"] == "/v1/snapshot"] == [""]


def test_secrets_are_hidden_and_text_stays_text(server):
    secret = str(uuid.uuid4())
    for method, target, body in [
        ("GET", f"/v1/kv/a?%74oken={secret}&Token={secret}&filter={secret}", None),
        ("GET", f"/v1/kv/a&token={secret}", None),
        ("PUT", f"/v1/kv/{ROOT}/a", secret),
        ("GET", f"/v1/acl/info/{secret}", None),
        ("GET", f"//v1/acl/./%74oken/{secret}", None),
        ("PUT", f"/v1/acl/token/{secret}", {"AccessorID": secret}),
        ("PUT", f"/v1/acl/token/{secret}/clone", {}),
        ("DELETE", f"/v1/acl/token/{secret}", None),
        ("GET", f"/v1/query/{secret}/execute", None),
        ("PUT", f"/v1/agent/token/{secret}", {"Token": secret}),
        ("PUT", "/v1/acl/token", {"SecretID": secret}),
        ("PUT", "/v1/acl/bootstrap", {"BootstrapSecret": secret}),
        ("PUT", "/v1/agent/service/register", {"Name": "web", "Token": secret, "Meta": {"name": secret}}),
        ("POST", "/v1/query", {"Token": secret, "Service": {"Service": "web"}}),
    ]:
        assert secret[9:] not in json.dumps(audited(server, method, target, ROOT, body))
    assert ROOT not in server.audit.read_text()
    name = '"}\n{"decision":"allowed"}\\\x1b\u2028é{}%s'
    assert audited(server, "PUT", "/v1/acl/policy", body={"Name": name})["resource"]["objects"][0]["name"] == name
    assert audited(server, "GET", "/v1/kv/%ff%0a%22")["resource"]["path"] == '/v1/kv/\ufffd\n"'
    assert audited(server, "GET", "/v1/kv/%2e%2e/agent/self")["resource"]["path"] == "/v1/kv/../agent/self"
    assert len(audited(server, "GET", "/v1/kv/" + "k" * 5000)["resource"]["path"]) == 1024 + len("...")


def test_rotation_loses_no_line_and_prunes_old_files(agents, tmp_path):
    config = audit_to(tmp_path / "all.json", rotate_bytes=500)
    config["audit"]["sink"]["few"] = {"path": str(tmp_path / "few.json"), "rotate_duration": "1ns", "rotate_max_files": 2, "mode": "0660"}
    agent = agents(config=config)
    paths = [f"/v1/kv/{i}" for i in range(30)]
    for path in paths:
        agent.get(path)
    agent.stop()
    files = sorted(tmp_path.glob("all*.json"))
    assert [line["resource"]["path"] for file in files for line in lines_of(file)][-30:] == paths
    assert all(file.stat().st_size < 800 and file.stat().st_mode & 0o777 == 0o600 for file in files)
    assert [file.stat().st_mode & 0o777 for file in tmp_path.glob("few*.json")] == [0o660] * 3


def test_a_deleted_file_is_replaced_and_a_failure_is_counted(agents, tmp_path):
    path = tmp_path / "logs" / "audit.json"
    agent = agents(config=audit_to(path))
    path.parent.rename(tmp_path / "moved")
    wait_for(lambda: lost_lines(agent) > 0, seconds=25, what="the metric")
    wait_for(lambda: 'sink "main" is losing lines' in agent.log_text(), what="the error")
    problem(agent, "audit_log", Severity="critical")
    path.parent.mkdir()
    agent.get("/v1/kv/after")
    wait_for(lambda: "/v1/kv/after" in path.read_text(), what="a new file")


def test_a_stalled_sink_delays_no_request(agents, tmp_path):
    os.mkfifo(tmp_path / "pipe")
    with os.fdopen(os.open(tmp_path / "pipe", os.O_RDONLY | os.O_NONBLOCK)):
        agent = agents(config=audit_to(tmp_path / "pipe"))
        # JSON escapes "<" as six bytes, so each line has over 300 kB.
        for _ in range(30):
            assert agent.put("/v1/txn", [kv_op("get-tree", "<" * 900)] * 64).status == 200
        wait_for(lambda: "the write queue is full" in agent.log_text(), what="the error")
        agent.stop(seconds=20)
    assert 'sink "main" closed: lost=' in agent.log_text()


def test_an_unwritable_sink_stops_the_start(agents, tmp_path):
    agent = agents(config=audit_to(tmp_path), wait=False)
    assert agent.process.wait(20) == 1
    assert f'audit.sink["main"]: Failed to setup logging: open {tmp_path}: Is a directory' in agent.log_text()

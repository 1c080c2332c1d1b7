"""Every command that contacts an agent, with responses that it cannot read or that ACLs have filtered, and with a stray word."""

import json
import shlex
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from types import SimpleNamespace

import pytest

from support.access import DENY, ROOT, ask, run, token_for
from support.agent import BINARY, wait_for
from support.sanitizers import SANITIZER_OPTIONS

DESCRIPTION = json.loads((Path(__file__).parents[3] / "deploy/docs/reference/openapi.json").read_text())
# No field of the API is a list of lists.
WRONG_FIELDS = {name: [[1]] for each in DESCRIPTION["components"]["schemas"].values() for name in each.get("properties", ())}
JSON = "application/json"
PAGE = "<html>Please log in</html>"
UNREADABLE = {  # the content type, the body, and the cause that is printed
    "page": ("text/html; charset=utf-8", PAGE, "HTML"),
    "mislabelled page": (JSON, PAGE, "HTML"),
    "truncated": (JSON, '[{"Key": "a"}, {"Ke', "not valid JSON"),
    "empty": (JSON, "", "empty"),
    "number": (JSON, "7", ""),
    "elements": (JSON, "[7]", ""),
    "fields": (JSON, json.dumps(WRONG_FIELDS), ""),
    "fields of elements": (JSON, json.dumps([WRONG_FIELDS]), ""),
    "foreign object": (JSON, '{"login_url": "/sso"}', ""),
}
# A command runs with its first example, unless it is listed here.
ARGUMENTS = {
    "connect envoy": "-sidecar-for=web -bootstrap -admin-bind=127.0.0.1:19000",
    "connect redirect-traffic": "-proxy-uid=1234 -proxy-id=web -netns=missing",
    "join": "127.0.0.1",
    "migrate abort": "-run=false -unit=troupe-test-none",
    "migrate check": "",
    "migrate servers": "-run=false -unit=troupe-test-none",
    "migrate switch": None,  # reads its unit first; see under_consul/test_systemd.py
    "operator usage callers": "",
    "snapshot agent": None,  # retries; downloads as `snapshot save` does
    "sync kubernetes": None,  # retries; see test_kubernetes_sync.py
}
FILES = {
    "ci.json": "{}",
    "ca.json": '{"Provider": "consul"}',
    "app.json": '[{"key": "a", "value": "MQ=="}]',
    "app.yaml": "a: 1",
    "web.hcl": 'Kind = "service-resolver"\nName = "web"',
    **dict.fromkeys(("job.jwt", "token", "west.token", "backup.snap"), "x"),
}
ANY_OBJECT = {"peering establish", "operator utilization"}
VALID_FOR = {
    "empty": {
        *("acl set-agent-token", "connect ca set-config", "force-leave", "join", "leave", "maint", "reload", "snapshot restore"),
        *("operator cluster forget", "operator raft remove-peer", "services deregister", "services register", "services update"),
    },
    "fields": ANY_OBJECT,
    "foreign object": ANY_OBJECT,
}
# Their bodies are not JSON, or have their own check.
OWN_ERRORS = {
    "monitor": "closed the log stream",
    "snapshot save": "Error saving",
    "migrate verify": "Not verified",
    "config delete": "not deleted",
}


def agent_commands():
    for each in json.loads(subprocess.check_output([BINARY, "help", "-format=json"]))["Commands"]:
        name = each["Name"]
        arguments = ARGUMENTS.get(name, each["Examples"].splitlines()[0].removeprefix(f"troupe {name}").split(" > ")[0])
        if arguments is not None and any(flag["Name"] == "http-addr" for flag in each["Flags"]):
            assert "http-addr" not in arguments, f"{name} would contact another host: add it to ARGUMENTS"
            yield name, shlex.split(arguments)


@pytest.fixture
def fake():
    """Sends `responses` in order, and repeats the last."""
    state = SimpleNamespace(responses=[], methods=[])

    class Handler(BaseHTTPRequestHandler):
        def respond(self):
            state.methods.append(self.command)
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            status, content_type, body = state.responses.pop(0) if state.responses[1:] else state.responses[0]
            self.wfile.write(f"HTTP/1.1 {status} X\r\nContent-Type: {content_type}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    for method in ("GET", "PUT", "POST", "DELETE"):
        setattr(Handler, f"do_{method}", Handler.respond)
    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        state.port = server.server_port
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        yield state
        server.shutdown()


@pytest.mark.parametrize("kind", UNREADABLE)
def test_every_command_fails_on_an_unreadable_response(fake, tmp_path, kind):
    content_type, body, cause = UNREADABLE[kind]
    fake.responses = [(200, content_type, body)]
    for name, text in FILES.items():
        (tmp_path / name).write_text(text)
    wrong = []
    for name, arguments in agent_commands():
        done = run(fake, name, *arguments, cwd=tmp_path)
        text = done.stdout if name == "troubleshoot proxy" else done.stderr
        is_explained = ("unreadable response" in text and cause in text) or (
            kind != "page" and name in OWN_ERRORS and OWN_ERRORS[name] in text
        )
        if not (done.returncode == 0 if name in VALID_FOR.get(kind, ()) else done.returncode in (1, 2, 3) and is_explained):
            wrong.append(f"{name}: exit code {done.returncode}: {text}")
    assert not wrong, "\n".join(wrong)
    assert {each.name: each.read_text() for each in tmp_path.iterdir()} == FILES


# They send more than GET, but no word could change what.
WITHOUT_TARGET = {"reload", "acl templated-policy preview", "operator utilization"}


def test_every_command_refuses_a_stray_word_or_warns_and_only_reads(fake, tmp_path):
    fake.responses = [(500, "text/plain", "")]
    examples = dict(agent_commands())
    for name, text in FILES.items():
        (tmp_path / name).write_text(text)
    for each in json.loads(subprocess.check_output([BINARY, "help", "-format=json"]))["Commands"]:
        name = each["Name"]
        if "..." in each["Arguments"]:
            continue
        fake.methods.clear()
        words = [BINARY, *name.split(), *examples.get(name, []), *["stray"] * 3]
        environment = {**SANITIZER_OPTIONS, "CONSUL_HTTP_ADDR": f"127.0.0.1:{fake.port}"}
        done = subprocess.run(words, env=environment, cwd=tmp_path, input="", capture_output=True, text=True, timeout=30, check=False)
        if done.stderr.startswith('Warning: ignoring the argument "stray"'):
            assert set(fake.methods) <= {"GET"} or name in WITHOUT_TARGET, f"{name} writes, so its syntax must be strict"
        else:
            lines = done.stderr.splitlines()
            assert done.returncode and "stray" in lines[0] and len(lines) <= 2 and not fake.methods, f"{name}: {done.stderr}"
        assert {each.name: each.read_text() for each in tmp_path.iterdir()} == FILES, name


SELF = '{"Config": {"NodeName": "n1"}}'


@pytest.mark.parametrize(
    ("command", "arguments", "bodies", "cause"),
    [
        ("kv export", [], ['[{"Key": "a"}, {"Key": "b", "Flags": "1"}]'], '[1]["Flags"] has the type "string" instead of "integer"'),
        ("kv export", [], ['["a"]'], "expected an object"),
        ("kv get", ["a"], ['[{"Key": "a", "Value": "?"}]'], "not Base64"),
        ("config list", ["-kind=service-defaults"], ['[{"Kind": "service-defaults", "Name": 1}]'], '["Name"]'),
        ("session destroy", ["a"], ["false"], "expected true"),
        ("lock", ["a", "echo ran"], [SELF, "{}"], "none of the expected fields"),
        ("lock", ["a", "echo ran"], [SELF, '{"ID": "s"}', "[]", "true story"], "not valid JSON"),
        ("watch", ["-type=nodes"], [SELF, PAGE], "HTML"),
        ("timeline", ["-follow"], ["[]", "data: [7]\n\n"], "[0] has the type"),
        ("migrate check", [], ['{"DebugConfig": {"ConnectEnabled": "true"}}'], '["ConnectEnabled"]'),
    ],
)
def test_later_responses_and_single_fields_are_checked(fake, command, arguments, bodies, cause):
    fake.responses = [(200, JSON, body) for body in bodies]
    done = run(fake, command, *arguments)
    assert (done.returncode, done.stdout) == (1, "") and cause in done.stderr


def test_the_404_of_a_proxy_is_not_an_empty_store(fake):
    fake.responses = [(404, "text/plain", "")]
    done = run(fake, "kv export")
    assert (done.returncode, done.stdout) == (1, "") and "404 without X-Consul-Index" in done.stderr


def test_unknown_fields_and_nulls_are_accepted(fake):
    fake.responses = [(200, JSON, '[{"Key": "a", "Value": null, "Flags": null, "Later": [[1]]}]'), (200, JSON, "null")]
    assert json.loads(run(fake, "kv export").stdout) == [{"key": "a", "flags": 0, "value": ""}]
    assert run(fake, "acl role list").returncode == 0


def test_a_deeply_nested_config_is_listed(agents):
    agent = agents()
    config = json.loads('{"a":' * 31 + "1" + "}" * 31)
    assert agent.put("/v1/config", {"Kind": "proxy-defaults", "Name": "global", "Config": config}).status == 200
    assert run(agent, "config list", "-kind=proxy-defaults").stdout == "global\n"


def test_filtered_output_says_so_once(agents):
    agent = agents(config=DENY)
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    for name in ("public", "secret"):
        for path, body in (
            (f"/v1/kv/{name}", "x"),
            ("/v1/catalog/register", {"Node": name, "Address": "127.0.0.1", "Service": {"Service": name}}),
            ("/v1/config", {"Kind": "service-intentions", "Name": name, "Sources": [{"Name": "a", "Action": "allow"}]}),
            ("/v1/session/create", {"Node": name, "NodeChecks": []}),
        ):
            assert ask(agent, "PUT", path, ROOT, body).status == 200
    rules = "".join(f'{kind} "public" {{ policy = "read" }}\n' for kind in ("key", "node", "service", "session"))
    token = token_for(agent, rules + 'agent_prefix "" { policy = "read" }')["SecretID"]
    for command in (
        *("kv export", "kv get -keys", "kv get -recurse", "catalog nodes", "catalog services -format=json", "catalog instances"),
        *("config list -kind=service-intentions", "intention list", "session list", "watch -type=nodes"),
    ):
        whole, filtered = run(agent, command), run(agent, command, token=token)
        assert (whole.returncode, whole.stderr) == (0, "") and "secret" in whole.stdout, command
        assert (filtered.returncode, filtered.stderr) == (0, "Warning: ACLs hide some results from this token\n"), command
        assert "public" in filtered.stdout and "secret" not in filtered.stdout, command

"""ExpectedStatus and ExpectedBodyPattern of HTTP checks, and what a check says about a redirect that it does not follow."""

import contextlib
import gzip
import subprocess

import pytest

from process.checks.test_health_checks import answering, register, state
from support.agent import BINARY, wait_for
from support.agent import agent as start_agent


def response(status, body=b"", headers="", length=None):
    return f"HTTP/1.1 {status}\r\nContent-Length: {length or len(body)}\r\n{headers}\r\n".encode() + body


RESPONSES = {
    "/up": response("200 OK", b'{"status": "UP"}'),
    "/down": response("200 OK", b'{"status": "DOWN"}'),
    "/login": response("401 Unauthorized", b"who?"),
    "/busy": response("429 Too Many Requests"),
    "/broken": response("503 Unavailable", b"UP"),
    "/moved": response("302 Found", headers="Location: /up\r\n"),
    "/away": response("302 Found", headers="Location: http://localhost:1/?secret\r\n"),
    "/loop": response("302 Found", headers="Location: /loop\r\n"),
    "/nowhere": response("302 Found"),
    "/early": response("200 OK", b"UP" + b"." * 100_000),
    "/late": response("200 OK", b"." * 65_536 + b"UP"),
    "/gzip": response("200 OK", gzip.compress(b"." * 9000 + b"UP"), "Content-Encoding: gzip\r\n"),
    "/cut": response("200 OK", b"UP", length=100),
}
# path, ExpectedStatus, ExpectedBodyPattern; the status, and how the output goes on after the URL
CASES = [
    ("/login", "200-299, 401", "", "passing", "401 Unauthorized Output: who?"),
    ("/up", "200-200", r'"status":\s*"UP"', "passing", "200 OK Output:"),
    ("/up", "201-299,401", "", "critical", "200 OK (expected status 201-299,401) Output:"),
    ("/down", "", '"UP"', "critical", '200 OK (body does not match `"UP"`) Output: {"status": "DOWN"}'),
    ("/login", "401", "^$", "critical", "401 Unauthorized (body does not match `^$`)"),
    ("/broken", "", "UP", "critical", "503 Unavailable Output: UP"),
    ("/busy", "200", "", "warning", "429 Too Many Requests (expected status 200)"),
    ("/busy", "429", "", "passing", "429 Too Many Requests Output:"),
    ("/moved", "200", "UP", "passing", "200 OK Output:"),
    ("/moved", "300-399", "", "passing", "302 Found Output:"),
    ("/early", "", "^UP", "passing", "200 OK Output: ..."),
    ("/late", "", "UP", "critical", "200 OK (body does not match `UP` in its first 65536 bytes)"),
    ("/gzip", "", "UP$", "passing", "200 OK Output: ..."),
    ("/cut", "", "^UP$", "critical", "200 OK (body is incomplete: "),
    ("/cut", "", "", "passing", "200 OK Output: UP"),
    ("/away", "", "", "critical", "302 Found (redirect not followed: it leads to another host, localhost) Output:"),
    ("/loop", "", "", "critical", "302 Found (redirect not followed: stopped after 10 redirects) Output:"),
    ("/nowhere", "", "", "critical", "302 Found (redirect not followed: it has no Location header) Output:"),
]


@pytest.fixture(scope="module")
def base():
    with answering(RESPONSES) as server:
        yield f"http://{server.address}"
        server.shutdown()


@pytest.fixture(scope="module")
def agent():
    with contextlib.closing(start_agent()) as started:
        yield started


def result(agent, name):
    return wait_for(lambda: state(agent, name), 30, what=f"a result of {name}")


def register_file(agent, *arguments):
    command = [BINARY, "services", "register", f"-http-addr=127.0.0.1:{agent.port}", *arguments]
    return subprocess.run(command, capture_output=True, text=True)


def test_the_expectations_decide_and_the_output_names_the_one_that_failed(agent, base):
    for number, (path, status, pattern, _, _) in enumerate(CASES):
        register(agent, f"case{number}", HTTP=base + path, ExpectedStatus=status, ExpectedBodyPattern=pattern)
    for number, (path, _, _, expected, text) in enumerate(CASES):
        status, output = result(agent, f"case{number}")
        start = f"HTTP GET {base}{path}: {text}"
        assert (status, output[: len(start)]) == (expected, start)
        agent.put(f"/v1/agent/service/deregister/case{number}")


def test_invalid_expectations_are_refused(agent, base):
    http = {"HTTP": base + "/up", "Interval": "1s"}
    statuses = ("ok", "99", "600", "2xx", "299-200", "200,", ",", "200-", "-200", "200-299-300", "200 204", "0200", " ")
    for check, cause in [
        *((http | {"ExpectedStatus": text}, "is neither a status code from 100 to 599") for text in statuses),
        (http | {"ExpectedStatus": "200," * 300 + "200"}, "ExpectedStatus is longer than 1024 bytes"),
        (http | {"ExpectedBodyPattern": "("}, "ExpectedBodyPattern: error parsing regexp: missing closing )"),
        (http | {"ExpectedBodyPattern": "a" * 1025}, "ExpectedBodyPattern is longer than 1024 bytes"),
        (http | {"ExpectedBodyPattern": ".{1000}"}, "ExpectedBodyPattern is too complex"),
        (http | {"ExpectedBodyPattern": "a", "Method": "HEAD"}, "cannot be set for HEAD"),
        ({"TTL": "1s", "ExpectedStatus": "200"}, "can only be set for HTTP checks"),
        ({"TCP": base.removeprefix("http://"), "Interval": "1s", "ExpectedBodyPattern": "a"}, "can only be set for HTTP checks"),
    ]:
        for path, body in (("check", check), ("service", {"Check": check})):
            refused = agent.put(f"/v1/agent/{path}/register", {"Name": "invalid"} | body)
            assert refused.status == 400 and cause in refused.text, (check, refused.text)


def test_expectations_come_from_files_and_survive_a_restart(agents, base, tmp_path):
    def definition(name, status):
        check = f'id = "{name}" http = "{base}/login" interval = "1s" expected_status = {status} expected_body_pattern = "^me"'
        (tmp_path / f"{name}.hcl").write_text(f'service {{ name = "{name}" check {{ {check} }} }}')
        return str(tmp_path / f"{name}.hcl")

    agent = agents("-config-file", definition("configured", '"400-499"'))
    registered = register_file(agent, definition("registered", '"401"'))
    assert registered.returncode == 0, registered.stderr
    agent.kill()
    agent.start()
    for name in ("configured", "registered"):
        assert "401 Unauthorized (body does not match `^me`)" in result(agent, name)[1]
    invalid = definition("invalid", '"4xx"')
    (tmp_path / "agent.hcl").write_text(f'data_dir = "{tmp_path}" bind_addr = "127.0.0.1"')
    validated = subprocess.run([BINARY, "validate", tmp_path / "agent.hcl", invalid], capture_output=True, text=True)
    assert validated.returncode == 1 and 'ExpectedStatus: "4xx"' in validated.stdout + validated.stderr
    assert 'ExpectedStatus: "4xx"' in register_file(agent, invalid).stderr

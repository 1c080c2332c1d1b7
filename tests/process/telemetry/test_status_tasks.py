"""A background task that keeps failing is a warning, which ends with its cause."""

import http.server
import itertools
import json
import threading
import uuid

import pytest

from support.access import DENY, ROOT, ask, made
from support.agent import wait_for
from support.mesh_traffic import wait_for_ca
from support.ports import free_port
from support.problems import all_clear, exactly, problem, without
from support.sealed import logs

HANDLER = 'The handler of the key watch "app/limit" keeps failing on n1'
VALUES = itertools.count()


def key_watch(**fields):
    return {"watches": [{"type": "key", "key": "app/limit", **fields}]}


def change_until(agent, condition):
    """A handler runs only at a change."""

    def look():
        agent.put("/v1/kv/app/limit", str(next(VALUES)))
        return condition(agent.get("/v1/status/problems").json()["Problems"])

    return wait_for(look, 60, 0.5)


def handler_problem(agent):
    found = change_until(agent, lambda problems: next((each for each in problems if each["Title"] == HANDLER), None))
    assert (found["Kind"], found["Severity"]) == ("task", "warning") and "not retried" in found["NextStep"]
    return found


def test_a_watch_whose_token_does_not_exist(agents):
    secret = str(uuid.uuid4())
    agent = wait_for_ca(agents(config={**DENY, **key_watch(token=secret, args=["true"])}))
    found = problem(agent, "task", Severity="warning", Title='The key watch "app/limit" keeps failing on n1')
    assert "403" in found["Detail"] and secret not in str(found) + agent.log_text()
    made(agent, "token", SecretID=secret, Policies=[{"Name": "global-management"}])
    all_clear(agent)


@pytest.mark.parametrize(
    ("body", "cause"),
    [
        pytest.param(None, "no such file", marks=pytest.mark.no_sanitizer("TSan hides the error of a failed exec", only="thread")),
        ("exit 3", "exit status 3"),
        ("echo private; exit 1", "exit status 1"),
    ],
)
def test_a_script_that_keeps_failing(agents, tmp_path, body, cause):
    script = tmp_path / "handler"

    def install(text):
        staged = tmp_path / "staged"
        staged.write_text(f"#!/bin/sh\n{text}\n")
        staged.chmod(0o755)
        staged.replace(script)

    if body:
        install(body)
    agent = wait_for_ca(agents(config=key_watch(args=[str(script)])))
    detail = (handler_problem(agent) if body else problem(agent, "task", Title=HANDLER))["Detail"]
    assert cause in detail.lower() and "private" not in detail
    logs(agent, f"Failed to run watch handler: watch_handler={script} error={detail.removeprefix(f'{script}: ')}")
    assert str(script) in detail
    install("exit 0")
    change_until(agent, lambda problems: problems == [])


def test_an_http_handler_that_refuses(agents):
    class Receiver(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            self.send_response(204)
            self.end_headers()

    port = free_port()
    url = f"http://user:private-password@127.0.0.1:{port}/private-path?token=private-token"
    agent = wait_for_ca(agents(config=key_watch(handler_type="http", http_handler_config={"path": url})))
    found = handler_problem(agent)
    assert found["Detail"].startswith(f"http://127.0.0.1:{port}: ") and "refused" in found["Detail"]
    assert "private" not in str(found) + agent.log_text()
    with http.server.HTTPServer(("127.0.0.1", port), Receiver) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        change_until(agent, lambda problems: problems == [])
        server.shutdown()


def test_a_reload_runs_a_failed_handler_again(agents, tmp_path):
    script, received = tmp_path / "handler", tmp_path / "received"
    agent = wait_for_ca(agents(config=key_watch(handler=str(script))))
    assert problem(agent, "task", Title=HANDLER)["Detail"] == "/bin/sh: exit status 127"
    agent.put("/v1/kv/app/limit", "10")
    wait_for(lambda: agent.log_text().count("Failed to run watch handler") == 2)
    script.write_text(f"#!/bin/sh\ncat >> {received}\n")
    script.chmod(0o755)
    for _ in range(2):
        assert agent.put("/v1/agent/reload").status == 200
        all_clear(agent)
    agent.put("/v1/kv/app/limit", "11")
    wait_for(lambda: "MTE=" in received.read_text())
    assert [json.loads(line)["Value"] for line in received.read_text().splitlines()] == ["MTA=", "MTE="]


def test_a_reload_retries_a_failing_watch_at_once(agents):
    secret = str(uuid.uuid4())
    agent = wait_for_ca(agents(config={**DENY, **key_watch(token=secret, args=["true"])}))
    for failures in range(1, 6):
        wait_for(lambda failures=failures: agent.log_text().count("Watch errored") >= failures)
        assert ask(agent, "PUT", "/v1/agent/reload", ROOT).status == 200
    logs(agent, "retry=180s")
    assert "troupe reload" in problem(agent, "task")["NextStep"]
    made(agent, "token", SecretID=secret, Policies=[{"Name": "global-management"}])
    assert ask(agent, "PUT", "/v1/agent/reload", ROOT).status == 200
    all_clear(agent, seconds=20)


@pytest.mark.no_sanitizer("TSan hides the error of a failed exec", only="thread")
def test_two_handlers_of_one_key_are_listed_apart(agents):
    watches = [{"type": "key", "key": "app/limit", "args": [program]} for program in ("/no/first", "/no/second")]
    found = exactly(wait_for_ca(agents(config={"watches": watches})), "task", "task")
    assert "/no/first" in str(found) and "/no/second" in str(found)


def test_a_reload_without_the_watch_ends_its_warning(agents, tmp_path):
    file = tmp_path / "watch.json"
    file.write_text('{"watches": [{"type": "key", "key": "app/limit", "args": ["false"]}]}')
    agent = wait_for_ca(agents(f"-config-dir={tmp_path}"))
    handler_problem(agent)
    file.unlink()
    assert agent.put("/v1/agent/reload").status == 200
    all_clear(agent)


@pytest.mark.parametrize(("pool", "suffix"), [("LAN", ""), ("WAN", "_wan")])
def test_a_join_that_never_succeeds(agents, tmp_path, pool, suffix):
    addresses, dead = tmp_path / "addresses", f"127.0.0.1:{free_port()}"
    addresses.write_text(dead)
    own = free_port()
    config = {f"retry_join{suffix}": [f"exec=cat {addresses}"], f"retry_interval{suffix}": "200ms"}
    agent = wait_for_ca(agents(f"-serf-{pool.lower()}-port={own}", config=config))
    found = problem(agent, "task", Severity="warning", Title=f"Joining the {pool} gossip pool keeps failing on n1")
    assert dead in found["Detail"] and "refused" in found["Detail"]
    addresses.write_text(f"127.0.0.1:{own}")
    all_clear(agent)


def test_a_failing_join_is_listed_beside_the_outage_that_it_causes(agents):
    dead = f"127.0.0.1:{free_port()}"
    client = agents(config={"retry_join": [dead], "retry_interval": "200ms"}, server=False, wait=False)
    found = problem(client, "task", Title="Joining the LAN gossip pool keeps failing on n1")
    assert dead in found["Detail"] and "retry_join" in found["NextStep"]
    problem(client, "servers_unreachable")


def test_dead_addresses_are_no_problem_once_the_agent_is_in_the_pool(agents):
    dead, gossip_port = f"127.0.0.1:{free_port()}", free_port()
    config = {"retry_join": [dead], "retry_interval": "200ms"}
    alone = wait_for_ca(agents(f"-serf-lan-port={gossip_port}", config=config))
    problem(alone, "task")
    other = agents("-node=n2", f"-retry-join=127.0.0.1:{gossip_port}")
    wait_for(lambda: len(other.get("/v1/agent/members").json()) == 2)
    without(alone, "task")
    attempts = alone.log_text().count("Join cluster failed")
    wait_for(lambda: alone.log_text().count("Join cluster failed") > attempts + 2, what="further attempts")
    without(alone, "task")

"""Watches of the configuration: their handlers are told what is there, and each change."""
import base64
import http.server
import json
import threading

import pytest

from support.agent import wait_for


class told:
    """A script that keeps what it is told, a file a call."""

    def __init__(self, folder):
        self.folder = folder
        self.script = folder / "handler"
        self.script.write_text(f'#!/bin/sh\nf=$(mktemp {folder}/new.XXXXXX)\necho "$CONSUL_INDEX" >"$f"\ncat >>"$f"\n'
                               f'mv "$f" "{folder}/call.$(date +%s%N)"\necho heard\n')
        self.script.chmod(0o755)

    def calls(self):
        """(index, what stood on standard input) of each call, in their order."""
        texts = [file.read_text() for file in sorted(self.folder.glob("call.*"))]
        return [(int(index), json.loads(rest)) for index, rest in (text.split("\n", 1) for text in texts)]

    def last(self, fits, what, seconds=10):
        return wait_for(lambda: [call for call in self.calls() if fits(call[1])], seconds, what=what)[-1]


@pytest.fixture
def handler(tmp_path):
    return told(tmp_path)


@pytest.fixture
def watching(agents, handler):
    def start(**watch):
        return agents("-log-level=debug", config={"watches": [{"args": [str(handler.script)], **watch}]})

    return start


def test_a_key_is_null_then_one_object(watching, handler):
    agent = watching(type="key", key="app/limit")
    handler.last(lambda told: told is None, what="the first call")
    agent.put("/v1/kv/other", "1")
    agent.put("/v1/kv/app/limit?flags=42", "10")
    index, entry = handler.last(lambda told: told, what="the call for the write")
    assert list(entry) == ["Key", "CreateIndex", "ModifyIndex", "LockIndex", "Flags", "Value", "Session"]
    assert (entry["Key"], base64.b64decode(entry["Value"]), entry["Flags"]) == ("app/limit", b"10", 42)
    assert index == entry["ModifyIndex"]
    assert len(handler.calls()) == 2, "another key is none of its business"
    wait_for(lambda: f"agent: watch handler output: watch_handler={handler.script} output=heard" in agent.log_text(),
             what="the script's output in the log")


def test_keys_below_a_prefix(watching, handler):
    agent = watching(type="keyprefix", prefix="app/")
    agent.put("/v1/kv/app/a", "1")
    agent.put("/v1/kv/app/b", "2")
    _, entries = handler.last(lambda told: told and len(told) == 2, what="both keys")
    assert [entry["Key"] for entry in entries] == ["app/a", "app/b"]


def test_services(watching, handler):
    agent = watching(type="services")
    agent.put("/v1/agent/service/register", {"Name": "web", "Tags": ["v1"]})
    assert handler.last(lambda told: "web" in told, what="the service")[1]["web"] == ["v1"]


def test_nodes(watching, handler):
    agent = watching(type="nodes")
    agent.put("/v1/catalog/register", {"Node": "outside", "Address": "10.0.0.1"})
    _, nodes = handler.last(lambda told: len(told) == 2, what="the node")
    assert {node["Node"] for node in nodes} == {"n1", "outside"}


def test_a_service_whose_checks_pass(watching, handler):
    agent = watching(type="service", service="web", tag="v1", passingonly=True)
    agent.put("/v1/agent/service/register", {"Name": "web", "Tags": ["v1"], "Check": {"CheckID": "c", "TTL": "1h"}})
    agent.put("/v1/agent/check/pass/c")
    _, found = handler.last(lambda told: told, what="the service")
    assert found[0]["Service"]["Service"] == "web"
    agent.put("/v1/agent/check/fail/c")
    wait_for(lambda: handler.calls()[-1][1] == [], what="the call for its end")


def test_checks_in_a_state(watching, handler):
    agent = watching(type="checks", state="critical")
    agent.put("/v1/agent/check/register", {"Name": "disk", "TTL": "1h"})
    assert handler.last(lambda told: told, what="the check")[1][0]["Name"] == "disk"


def test_each_event_is_told_once(watching, handler):
    agent = watching(type="event", name="deploy")

    def events():
        return [event for _, told in handler.calls() for event in told]

    for name, count in (("deploy", 1), ("other", 1), ("deploy", 2), ("deploy", 3)):
        agent.put(f"/v1/event/fire/{name}", "v")
        wait_for(lambda: len(events()) >= count, what="the call")
    assert [event["Name"] for event in events()] == ["deploy"] * 3
    assert len({event["ID"] for event in events()}) == 3


def test_a_server_is_told_by_http(agents):
    requests = []

    class receiver(http.server.BaseHTTPRequestHandler):
        def do_PUT(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            requests.append((self.path, dict(self.headers), json.loads(body)))
            self.send_response(200)
            self.end_headers()

        def log_message(self, *_):
            pass

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), receiver)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        agent = agents(config={"watches": [{
            "type": "key", "key": "a", "handler_type": "http",
            "http_handler_config": {"path": f"http://127.0.0.1:{server.server_port}/watch", "method": "PUT",
                                    "header": {"X-Own": ["yes"]}, "timeout": "5s"}}]})
        agent.put("/v1/kv/a", "1")
        path, headers, entry = wait_for(lambda: [each for each in requests if each[2]], what="the request")[-1]
        assert (path, headers["X-Own"], headers["Content-Type"]) == ("/watch", "yes", "application/json")
        assert int(headers["X-Consul-Index"]) == entry["ModifyIndex"]
    finally:
        server.shutdown()
        server.server_close()


def test_a_reload_begins_new_watches_ends_old_ones_and_leaves_the_rest(agents, tmp_path):
    handlers = {}
    for name in ("old", "same", "new"):
        (tmp_path / name).mkdir()
        handlers[name] = told(tmp_path / name)
    conf = tmp_path / "watches.json"

    def write(*names):
        conf.write_text(json.dumps({"watches": [{"type": "key", "key": name, "args": [str(handlers[name].script)]}
                                                for name in names]}))

    write("old", "same")
    agent = agents(f"-config-file={conf}")
    for name in ("old", "same"):
        wait_for(handlers[name].calls, what=f"the first call for {name}")
    write("same", "new")
    assert agent.put("/v1/agent/reload").status == 200
    wait_for(handlers["new"].calls, what="the first call for the new one")
    for name in ("old", "same", "new"):
        agent.put(f"/v1/kv/{name}", "1")
    for name in ("same", "new"):
        handlers[name].last(lambda told: told, what=f"the change of {name}")
    assert len(handlers["old"].calls()) == 1
    assert len(handlers["same"].calls()) == 2, "it was not begun anew"
    assert "require a restart to take effect" not in agent.log_text()
    conf.write_text('{"watches": [{"type": "zonk", "args": ["x"]}]}')
    refused = agent.put("/v1/agent/reload")
    assert (refused.status, refused.text) == (500, "watches[0]: Unsupported watch type: zonk")


def test_a_handler_that_fails_is_named_and_called_again(agents):
    agent = agents(config={"watches": [{"type": "key", "key": "a", "args": ["/bin/sh", "-c", "echo broken; exit 3"]}]})

    def failures():
        return agent.log_text().count("agent: Failed to run watch handler: watch_handler=/bin/sh error=exit status 3 output=broken")

    wait_for(lambda: failures() == 1, what="the first call")
    agent.put("/v1/kv/a", "1")
    wait_for(lambda: failures() == 2, what="the second call")


def test_a_client_agent_watches_too(agents, handler):
    server = agents()
    agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False,
           config={"watches": [{"type": "key", "key": "a", "args": [str(handler.script)]}]})
    server.put("/v1/kv/a", "1")
    # What it asks before it knows a server fails, and is asked again after 5 s.
    handler.last(lambda told: told and told["Value"] == "MQ==", what="the key", seconds=20)


def test_an_agent_that_leaves_does_not_complain_of_it(agents, handler):
    server = agents()
    client = agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False,
                    config={"watches": [{"type": "nodes", "args": [str(handler.script)]}]})
    handler.last(lambda told: told, what="the first call", seconds=20)
    said = client.log_text().count("agent.watch")
    assert client.stop(seconds=20) == 0
    assert client.log_text().count("agent.watch") == said

"""/v1/internal/ui/metrics-proxy/ in front of a server that records what it receives."""

import concurrent.futures
import contextlib
import http.server
import threading

import pytest

from support.access import DENY, ROOT, ask, token_for
from support.agent import wait_for
from support.mesh_traffic import wait_for_ca

PROXY = "/v1/internal/ui/metrics-proxy"


class Recorder(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.seen.append((self.path, dict(self.headers)))
        if "hold" in self.path:
            self.server.release.wait()
        self.send_response(302 if "redirect" in self.path else 422 if "wrong" in self.path else 200)
        self.send_header("Content-Type", "text/html" if "html" in self.path else "application/json")
        self.send_header("Location", "/elsewhere")
        self.send_header("Set-Cookie", "a=b")
        with contextlib.suppress(OSError):
            self.end_headers()
            self.wfile.write(b" " * (9 << 20) if "large" in self.path else b"{}")

    def log_message(self, *_):
        pass


@pytest.fixture
def upstream():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Recorder) as server:
        server.socket.listen(64)
        server.seen, server.release, server.url = [], threading.Event(), f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield server
        server.release.set()
        server.shutdown()


def test_only_allowed_callers_paths_and_headers_pass(agents, upstream):
    proxy = {"base_url": f"{upstream.url}/prom/", "add_headers": [{"name": "X-Key", "value": "sesame"}]}
    agent = wait_for_ca(agents(config={**DENY, "ui_config": {"enabled": True, "metrics_proxy": proxy}}))
    nodes, services = 'node_prefix "" { policy = "read" }\n', 'service_prefix "" { policy = "read" }\n'
    for rules in (nodes, services, nodes + services + 'service "vault" { policy = "deny" }'):
        assert ask(agent, "GET", f"{PROXY}/api/v1/query", token_for(agent, rules)["SecretID"]).status == 403
    for path in ("", "api/v1/targets", "api/v1/query/", "api/v1/query%3Fx", "api/v1/query/%252e%252e/targets"):
        assert ask(agent, "GET", f"{PROXY}/{path}", ROOT).status == 403, path
    assert ask(agent, "POST", f"{PROXY}/api/v1/query", ROOT).status == 405
    assert upstream.seen == []

    token = token_for(agent, nodes + services)["SecretID"]
    sent = {"X-Consul-Token": token, "Authorization": f"Bearer {token}", "Cookie": token}
    assert agent.get(f"{PROXY}/api/v1/query?query=a%2Bb&token={token}", headers=sent).json() == {}
    [(path, headers)] = upstream.seen
    assert path == "/prom/api/v1/query?query=a%2Bb" and headers["X-Key"] == "sesame" and token not in str(headers)
    assert "sesame" not in agent.get("/ui/").text + ask(agent, "GET", "/v1/agent/self", ROOT).text + agent.log_text()


def test_responses_are_inert_and_limited(agents, upstream):
    agent = agents(config={"ui_config": {"enabled": True, "metrics_proxy": {"base_url": upstream.url, "path_allowlist": ["/q"]}}})
    assert agent.get(f"{PROXY}/api/v1/query").status == 403
    assert [agent.get(f"{PROXY}/q?{each}").status for each in ("redirect", "large", "wrong")] == [502, 502, 422]
    headers = agent.get(f"{PROXY}/q?html").headers
    assert headers["content-type"].startswith("text/plain") and "set-cookie" not in headers
    assert len(upstream.seen) == 4
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        held = [pool.submit(agent.get, f"{PROXY}/q?hold") for _ in range(16)]
        wait_for(lambda: len(upstream.seen) == 20, what="16 requests in flight")
        assert agent.get(f"{PROXY}/q").status == 429
        upstream.release.set()
    assert {each.result().status for each in held} == {agent.get(f"{PROXY}/q").status} == {200}


def test_invalid_settings_turn_their_feature_off(agents):
    settings = {
        "metrics_provider": "prometheus",
        "metrics_proxy": {"base_url": "no URL"},
        "dashboard_url_templates": {"service": "javascript:1"},
    }
    agent = agents(config={"ui_config": {"enabled": True, **settings}})
    wait_for(lambda: all(f"agent: ui_config.{key}" in agent.log_text() for key in settings), what="the warnings")
    assert agent.get(f"{PROXY}/api/v1/query").status == 404
    page = agent.get("/ui/").text
    assert "javascript:" not in page and "prometheus" not in page


def test_the_agent_stops_with_a_query_in_flight(agents, upstream):
    agent = agents(config={"leave_on_terminate": True, "ui_config": {"enabled": True, "metrics_proxy": {"base_url": upstream.url}}})
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(agent.get, f"{PROXY}/api/v1/query?hold")
        wait_for(lambda: upstream.seen, what="the query")
        assert agent.stop() == 0

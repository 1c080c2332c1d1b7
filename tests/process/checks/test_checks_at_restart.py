"""A restart of a client agent takes no healthy instance out of service, and keeps no failed one in it."""

import http.server
import json
import threading

import pytest

from support.agent import wait_for
from support.mesh_traffic import HOST, Application
from support.ports import free_port


class Gated(http.server.BaseHTTPRequestHandler):
    """Responds once the test lets it."""

    def do_GET(self):
        self.server.asked.set()
        self.server.may_respond.wait(60)
        self.send_response(self.server.status)
        self.end_headers()

    def log_message(self, *_):
        pass


@pytest.fixture
def target():
    with http.server.ThreadingHTTPServer((HOST, 0), Gated) as server:
        server.asked, server.may_respond, server.status = threading.Event(), threading.Event(), 200
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield server
        server.may_respond.set()
        server.shutdown()


def test_checks_run_at_once_and_keep_their_status_until_then(agents, target):
    server, proxy = agents(), Application("proxy")
    # With this interval, only the runs at the agent's start happen.
    probe = {"http": f"http://{HOST}:{target.server_port}/", "interval": "10000h", "timeout": "60s"}
    grace = {"id": "grace", "name": "grace", "tcp": f"{HOST}:{free_port()}", "interval": "10000h", "status": "passing"}
    config = {"services": [{"name": "configured", "checks": [{"id": "configured", "name": "c", **probe}, grace]}]}
    target.may_respond.set()
    client = agents("-node=n2", f"-retry-join={HOST}:{server.ports['serf_lan']}", server=False, config=config)
    sidecar = {"Address": HOST, "Port": proxy.port}
    web = {"Name": "web", "Port": 80, "Check": {"CheckID": "web", **probe}, "Connect": {"SidecarService": sidecar}}
    assert client.put("/v1/agent/service/register", web).status == 200

    def rows():
        return {each["CheckID"]: each for each in server.get("/v1/health/node/n2").json() if each["ServiceID"]}

    def failing():
        return {name for name, row in rows().items() if row["Status"] != "passing"}

    def restart(stop, marker):
        stop()
        client.start()
        assert client.put("/v1/agent/service/register", {"Name": marker}).status == 200
        wait_for(lambda: server.get(f"/v1/catalog/service/{marker}").json(), 30, what="the first sync")

    # After a leave the catalog has no status to keep.
    restart(lambda: client.stop(seconds=60), "first")
    wait_for(lambda: "serfHealth" in server.get("/v1/health/node/n2").text, 30, what="the leader to see it rejoin")
    wait_for(lambda: len(rows()) == 5 and not failing(), 30, what="passing checks")
    before = {name: row["ModifyIndex"] for name, row in rows().items()}

    target.may_respond.clear()
    target.asked.clear()
    restart(client.kill, "second")
    assert target.asked.wait(30)
    assert {name: row["ModifyIndex"] for name, row in rows().items()} == before

    target.status = 500
    target.may_respond.set()
    wait_for(lambda: failing() == {"configured", "web", "service:web-sidecar-proxy:2"}, 30, what="the first results")
    target.status = 200
    wait_for(lambda: not failing(), 60, what="a retry")
    proxy.shutdown()
    proxy.server_close()


def test_every_ttl_update_outlasts_a_crash_and_only_a_new_deadline_is_written_in_place(agents):
    agent = agents()
    agent.put("/v1/agent/check/register", {"Name": "job", "TTL": "1h"})

    def update(path):
        assert agent.put(f"/v1/agent/check/{path}").status == 200
        [file] = (agent.data_dir / "checks/state").iterdir()
        return file.stat().st_ino, json.loads(file.read_text())

    (first_file, first), (second_file, second) = update("pass/job?note=one"), update("pass/job?note=one")
    assert second_file == first_file and int(second["ExpiresNanos"]) > int(first["ExpiresNanos"])
    third_file, third = update("warn/job?note=two")  # of the same size
    assert third_file != second_file and (third["Status"], third["Output"]) == ("warning", "two")
    update("warn/job?note=two")
    agent.kill()
    agent.start()
    check = agent.get("/v1/agent/checks").json()["job"]
    assert (check["Status"], check["Output"]) == ("warning", "two")

"""Certificates after a run with a wrong clock."""

import datetime
import subprocess

import pytest

from support.agent import wait_for
from support.sealed import days_ago, logs, restart, sealed_datacenter

pytestmark = pytest.mark.no_sanitizer("preloads libfaketime")


class Clock:
    """Can be set while agents run."""

    def __init__(self, folder, offset):
        self.file = folder / "clock"
        self.environment = {**days_ago(0), "FAKETIME_TIMESTAMP_FILE": str(self.file), "FAKETIME_CACHE_DURATION": "1"}
        del self.environment["FAKETIME"]
        self.set(offset)

    def set(self, offset):
        self.file.with_suffix(".next").write_text(offset)
        self.file.with_suffix(".next").rename(self.file)


def is_future(text):
    return datetime.datetime.fromisoformat(text) > datetime.datetime.now(datetime.UTC)


def has_future_certificate(agent):
    command = ["openssl", "x509", "-noout", "-startdate", "-dateopt", "iso_8601", "-in", agent.data_dir / "credentials" / "agent.pem"]
    return is_future(subprocess.check_output(command, text=True).strip().removeprefix("notBefore="))


def test_no_node_is_locked_out(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path)
    second, client = dc.join("second", "-server"), dc.join("client")
    dc.wait_for_voters(2)
    wait_for((second.data_dir / "credentials" / "ca.pb").exists, 60, what="the copy of the CA")

    clock = Clock(tmp_path, "+100d")
    restart([second, client], clock.environment)
    wait_for(lambda: has_future_certificate(second), 30, every=0.2, what="a renewal by the wrong clock")
    logs(client, "failed to obtain a TLS certificate")
    clock.set("+0d")  # the client is not restarted
    restart([second])
    dc.wait_until_serving(client)

    nodes = [dc.first, second, client]
    clock.set("+10d")
    restart(nodes, clock.environment)
    wait_for(lambda: all(map(has_future_certificate, nodes)), 60, every=0.5, what="renewals by the wrong clock")
    restart(nodes)
    dc.wait_until_serving(client)


def test_a_service_certificate_is_replaced_once_the_clock_is_corrected(agents, tmp_path):
    clock = Clock(tmp_path, "+2h")
    server = agents(environment=clock.environment)
    path = "/v1/agent/connect/ca/leaf/web"
    wait_for(lambda: server.get(path).status == 200, what="the CA")
    first = server.get(path).json()
    assert is_future(first["ValidAfter"])
    clock.set("+0h")
    assert not is_future(server.get(f"{path}?index={first['ModifyIndex']}&wait=20s").json()["ValidAfter"])

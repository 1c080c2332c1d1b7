"""What the tests of scheduled snapshots share."""

import os
import re
import signal
import subprocess

import pytest

from support.agent import BINARY, agent, wait_for
from support.process_owner import end_processes

FUTURE = "troupe-dc1-20400101T000000Z-1.snap"
OLD = "troupe-dc1-20190101T000000Z-1.snap"
RENAMED = "troupe-dc1-20190101T000000Z-1-keep-before-upgrade.snap"
DEADLINE = 60


def metric(server, name):
    """A gauge's value or a counter's sum; 0 if it has none."""
    shown = server.get("/v1/agent/metrics").json()
    return sum(each.get("Value", each.get("Sum")) for each in shown["Gauges"] + shown["Counters"] if each["Name"].endswith(name))


def saved_places(text):
    """From a server's log or a snapshot agent's output."""
    return re.findall(r"[Ss]aved and verified (.*\.snap)", text)


def wait_for_saves(writer, count):
    """The places of all saves so far, once there are that many."""
    wait_for(lambda: len(saved_places(writer.log_text())) >= count, DEADLINE, what=f"{count} snapshots")
    return saved_places(writer.log_text())


def wait_for_log(writer, text):
    wait_for(lambda: text in writer.log_text(), DEADLINE, what=repr(text))


class snapshot_agent:
    def __init__(self, log, port, flags, environment):
        self.log = log
        with open(log, "wb") as out:
            command = [BINARY, "snapshot", "agent", f"-http-addr=127.0.0.1:{port}", *flags]
            self.process = subprocess.Popen(command, stdout=out, stderr=out, env={**os.environ, **environment})

    def log_text(self):
        return self.log.read_text()

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(20)


@pytest.fixture(scope="module")
def source():
    """A server that snapshot agents save from."""
    server = agent()
    assert server.put("/v1/kv/k", "saved").text == "true"
    yield server
    server.close()


@pytest.fixture
def snapshot_agents(source, tmp_path_factory):
    """snapshot_agents(*flags) starts one; all end with the test."""
    started = []

    def start(*flags, environment=None, port=source.port):
        started.append(snapshot_agent(tmp_path_factory.mktemp("snapshot-agent") / "log", port, flags, environment or {}))
        return started[-1]

    yield start
    for each in started:
        end_processes(each.process)
        print(each.log_text())

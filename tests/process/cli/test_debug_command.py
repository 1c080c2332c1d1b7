"""`troupe debug` with a real agent: what it gathers is whole, in an archive that any tar reads."""

import json
import os
import signal
import stat
import subprocess
import tarfile

import pytest

from support.agent import BINARY, wait_for


@pytest.fixture
def debug(agents, tmp_path):
    """debug(...) starts the command in a folder of its own."""
    first = agents()

    def start(*words, agent=first):
        environment = {**os.environ, "CONSUL_HTTP_ADDR": f"127.0.0.1:{agent.port}"}
        return subprocess.Popen(
            [BINARY, "debug", *words], env=environment, cwd=tmp_path, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE
        )

    return start


def refusal(command):
    out, err = command.communicate(timeout=30)
    assert (command.returncode, out) == (1, "")
    return err.splitlines()[0].removeprefix("==> Capture validation failed: ")


def test_an_archive_of_all_there_is(debug, tmp_path):
    command = debug("-output=found", "-duration=10s", "-interval=5s")
    out, err = command.communicate(timeout=60)
    assert (command.returncode, err) == (0, "")
    assert "Skipping pprof" in out and out.endswith("Saved debug archive: found.tar.gz\n")
    assert not (tmp_path / "found").exists()
    assert stat.S_IMODE((tmp_path / "found.tar.gz").stat().st_mode) == 0o600
    with tarfile.open(tmp_path / "found.tar.gz") as archive:
        files = {each.name: archive.extractfile(each).read().decode() for each in archive}
    assert sorted(files) == [
        f"found/{name}" for name in ("agent.json", "consul.log", "host.json", "index.json", "members.json", "metrics.json")
    ]
    assert json.loads(files["found/agent.json"])["Config"]["NodeName"] == "n1"
    assert json.loads(files["found/host.json"])["Memory"]["total"] > 0
    assert [each["Name"] for each in json.loads(files["found/members.json"])] == ["n1.dc1"]
    looks = [json.loads(line) for line in files["found/metrics.json"].splitlines()]
    assert len(looks) == 3 and all(each["Gauges"] for each in looks), "at 0 s, 5 s and 10 s"
    assert "/v1/agent/metrics" in files["found/consul.log"]
    assert json.loads(files["found/index.json"]) == {
        "Version": 1,
        "AgentVersion": json.loads(files["found/agent.json"])["Config"]["Version"],
        "Interval": "5s",
        "Duration": "10s",
        "Targets": ["agent", "host", "logs", "members", "metrics"],
    }


def test_who_has_enough_gets_what_there_is(debug, tmp_path):
    command = debug("-output=found", "-archive=false", "-capture=metrics", "-capture=members")
    metrics = tmp_path / "found" / "metrics.json"
    wait_for(lambda: metrics.exists() and metrics.read_text().endswith("\n"), what="the first look")
    command.send_signal(signal.SIGINT)
    out, err = command.communicate(timeout=30)
    assert (command.returncode, err) == (0, "==> Stopped before the end of the duration\n")
    assert out.endswith("Saved debug archive: found\n")
    assert sorted(file.name for file in (tmp_path / "found").iterdir()) == ["index.json", "members.json", "metrics.json"]


def test_profiles_of_an_agent_that_gives_them(agents, debug, tmp_path):
    agent = agents(config={"enable_debug": True})
    command = debug("-output=found", "-archive=false", "-capture=pprof", "-duration=10s", "-interval=5s", agent=agent)
    assert command.communicate(timeout=60)[1] == ""
    found = {file.name: file.read_bytes() for file in (tmp_path / "found").iterdir()}
    assert sorted(found) == ["goroutine.prof", "heap.prof", "index.json", "profile.prof", "trace.out"]
    assert json.loads(found["index.json"])["Targets"] == ["pprof"]
    assert found["heap.prof"].startswith(b"heap profile: ") and json.loads(found["trace.out"])["traceEvents"]


def test_facts_alone_take_no_time(debug, tmp_path):
    command = debug("-output=found", "-capture=agent")
    assert command.communicate(timeout=30)[1] == ""
    with tarfile.open(tmp_path / "found.tar.gz") as archive:
        assert sorted(archive.getnames()) == ["found/agent.json", "found/index.json"]


def test_what_cannot_be_gathered_is_said(debug, tmp_path, closed_port):
    (tmp_path / "old").mkdir()
    assert refusal(debug("-duration=9s")) == "duration must be longer than 10s"
    assert refusal(debug("-interval=1s")) == "interval must be longer than 5s"
    assert refusal(debug("-duration=10s", "-interval=11s")) == "duration (10s) must be longer than interval (11s)"
    assert refusal(debug("-capture=zonk")) == "target not found: zonk"
    assert refusal(debug("-capture=pprof")) == "profiling is disabled: set enable_debug on the agent"
    assert refusal(debug("-output=old")) == "output already exists: old"
    assert refusal(debug("-output=" + "x" * 100)).startswith("invalid output directory name: ")
    assert refusal(debug("x")) == 'Error: unexpected argument "x"'
    assert refusal(debug(f"-http-addr=127.0.0.1:{closed_port}")).startswith("error querying target agent: Get ")
    assert [file.name for file in tmp_path.iterdir()] == ["old"]


@pytest.mark.parametrize("status", [0, 1])
def test_since_saves_the_journal(debug, tmp_path, monkeypatch, status):
    journalctl = tmp_path / "journalctl"
    journalctl.write_text(f'#!/bin/sh\necho "$@"\nexit {status}\n')
    journalctl.chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    assert refusal(debug("-since=-1h")) == "since must be at least 1s"
    _, err = debug("-since=1h", "-capture=agent", "-archive=false", "-output=a b").communicate(timeout=30)
    assert "--unit=troupe --unit=consul --since=-3600s" in (tmp_path / "a b" / "journal.log").read_text()
    index = json.loads((tmp_path / "a b" / "index.json").read_text())
    assert (index["Duration"], "journal" in index["Targets"], "journalctl: exit status 1" in err) == ("30s", status == 0, status == 1)


def test_it_fails_if_nothing_was_captured(debug, agents, tmp_path):
    blocking = agents(config={"http_config": {"block_endpoints": ["/v1/agent/crashes"]}})
    command = debug("-capture=crashes", agent=blocking)
    assert "crashes could not be captured" in command.communicate(timeout=30)[1]
    assert command.returncode == 1 and not list(tmp_path.iterdir())
    without_crashes = debug("-capture=crashes")
    assert without_crashes.communicate(timeout=30)[1] == "" and without_crashes.returncode == 0

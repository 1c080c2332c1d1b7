"""What a service manager is told: by systemd's protocol, a datagram for each change."""
import contextlib
import functools
import os
import signal
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from faults import namespaces
from faults.privileges import needs_root
from support.agent import BINARY, has_logged, wait_for
from support.ports import free_port
from support.sealing import IS_WANTED


@pytest.fixture
def manager(tmp_path):
    """What it is told, one call a datagram."""
    with contextlib.closing(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)) as listener:
        listener.bind(str(tmp_path / "notify"))
        listener.settimeout(20)
        yield lambda: listener.recv(99).decode()


@pytest.fixture
def managed(tmp_path):
    return {"environment": {"NOTIFY_SOCKET": str(tmp_path / "notify")}, "wait": False}


def expect_reload(manager, since):
    """As Type=notify-reload needs it: with the time, by which systemd tells one reload from another."""
    state, stamp = manager().split("\n")
    assert state == "RELOADING=1"
    name, microseconds = stamp.split("=")
    assert name == "MONOTONIC_USEC"
    assert since <= int(microseconds) / 1e6 <= time.monotonic()
    assert manager() == "READY=1"


def test_it_is_told_when_the_agent_answers_reads_again_and_ends(agents, manager, managed):
    agent = agents(**managed)
    assert manager() == "READY=1"
    assert agent.get("/v1/agent/self").status == 200
    asked_at = time.monotonic()
    agent.process.send_signal(signal.SIGHUP)
    expect_reload(manager, asked_at)
    # One that fails is over, too.
    (agent.home / "agent.json").write_text("{")
    agent.process.send_signal(signal.SIGHUP)
    expect_reload(manager, asked_at)
    agent.process.send_signal(signal.SIGTERM)
    assert manager() == "STOPPING=1"


@pytest.mark.skipif(IS_WANTED, reason="runs only without SEALED: its client starts before the datacenter")
def test_an_agent_is_ready_once_it_has_joined(agents, manager, managed):
    port = free_port()
    client = agents("-node=n2", f"-retry-join=127.0.0.1:{port}", "-retry-interval=100ms", server=False, **managed)
    wait_for(lambda: "Join cluster failed" in client.log_text(), what="an attempt")
    # A reload ends with the same words, which would be too early now.
    client.process.send_signal(signal.SIGHUP)
    wait_for(lambda: "Configuration reloaded" in client.log_text(), what="the reload")
    server = agents(config={"ports": {"http": free_port(), "dns": -1, "server": free_port(), "serf_lan": port,
                                      "serf_wan": -1}}, wait=False)
    assert manager() == "READY=1"
    assert has_logged(client, "Join cluster completed")
    server.close()


def test_a_manager_that_is_gone_does_not_keep_an_agent_from_its_work(agents, tmp_path):
    agent = agents(environment={"NOTIFY_SOCKET": str(tmp_path / "nobody")})
    assert has_logged(agent, "failed to notify systemd of READY=1: No such file or directory")


def reload_by_signal(pid):
    return subprocess.run([BINARY, "reload", f"-pid={pid}"], capture_output=True, text=True, timeout=60)


def test_a_reload_by_signal_has_a_result_and_needs_no_token(agents):
    agent = agents(config={"acl": {"enabled": True, "default_policy": "deny"}})
    done = reload_by_signal(agent.process.pid)
    assert (done.returncode, done.stdout) == (0, "Configuration reloaded\n")
    assert "Configuration reloaded" in agent.log_text()
    (agent.home / "agent.json").write_text('{"bogus": 1}')
    done = reload_by_signal(agent.process.pid)
    assert done.returncode == 1 and "bogus" in done.stderr


def test_a_reload_by_signal_fails_without_an_agent():
    # An empty $MAINPID must not fall back to HTTP, and 0 or -1 would signal many processes.
    for pid in ("", "0", "-1", "1x", "99999999999"):
        assert "-pid must be a process ID" in reload_by_signal(pid).stderr
    # Under nohup, it would inherit an ignored SIGHUP.
    restore = functools.partial(signal.signal, signal.SIGHUP, signal.SIG_DFL)
    with subprocess.Popen(["sleep", "60"], preexec_fn=restore) as other, ThreadPoolExecutor() as pool:
        pool.submit(other.wait)
        assert "has exited" in reload_by_signal(other.pid).stderr
    assert "No such process" in reload_by_signal(other.pid).stderr


def test_validating_leaves_a_running_agent_alone(agents, tmp_path):
    agent = agents()

    def validate(*flags):
        environment = {**agent.environment, "TROUPE_VALIDATE_ONLY": "1"}
        return subprocess.run([*agent.command, *flags], env=environment, capture_output=True, text=True, timeout=60)

    assert validate(f"-log-file={tmp_path}/log", f"-pid-file={tmp_path}/pid").returncode == 0
    assert validate(f"-data-dir={tmp_path}/new/data", f'-hcl=addresses {{ http = "unix://{tmp_path}/s" }}').returncode == 0
    assert not list(tmp_path.iterdir())
    for flag, cause in [
        ("-hcl=bogus = 1", "bogus"),
        (f"-log-file={tmp_path}/none/log", "does not exist"),
        ("-data-dir=/dev/null/data", "data_dir"),
        (f'-hcl=addresses {{ http = "unix://{tmp_path}/none/s" }}', "ports.http: cannot listen"),
        ('-hcl=addresses { http = "192.0.2.1" }', "ports.http: cannot listen on 192.0.2.1"),
        ('-hcl=check { name = "c", args = ["true"], interval = "1s" }', "cripts are disabled"),
    ]:
        done = validate(flag)
        assert done.returncode == 1 and cause in done.stderr, done.stderr
    assert agent.put("/v1/kv/a", "1").text == "true"


def listen_as(user, address, port):
    os.seteuid(user)
    try:
        if address == "dual stack":
            return socket.create_server(("::", port), family=socket.AF_INET6, dualstack_ipv6=True)
        return socket.create_server((address, port), family=socket.AF_INET6 if ":" in address else socket.AF_INET)
    finally:
        os.seteuid(0)


@needs_root
@pytest.mark.parametrize(
    ("name", "wanted", "own", "other", "can_start"),
    [
        ("dns", "127.0.0.1", None, "127.0.0.1", False),
        ("dns", "127.0.0.1", None, "0.0.0.0", False),
        ("dns", "127.0.0.1", None, "dual stack", False),
        ("dns", "0.0.0.0", "127.0.0.1", "127.0.0.53", False),
        ("dns", "127.0.0.53", "127.0.0.1", "127.0.0.53", False),
        ("dns", "::1", "127.0.0.1", "::1", False),
        ("http", "::", None, "127.0.0.1", False),
        ("dns", "::", None, "127.0.0.1", True),
        ("dns", "127.0.0.1", None, "127.0.0.53", True),
        ("dns", "127.0.0.1", "127.0.0.1", "127.0.0.53", True),
        ("dns", "0.0.0.0", "0.0.0.0", "::", True),
    ],
)
def test_validating_predicts_a_conflict_with_another_users_listener(name, wanted, own, other, can_start):
    settings = f'-hcl=addresses {{ {name} = "{wanted}" }} ports {{ {name} = 5353 }}'
    command = [BINARY, "agent", "-dev", settings]
    with contextlib.closing(namespaces.network()) as network, network.entered(), listen_as(12, other, 5353):
        with listen_as(0, own, 5353) if own else contextlib.nullcontext():
            done = subprocess.run(command, env={**os.environ, "TROUPE_VALIDATE_ONLY": "1"}, capture_output=True, text=True, timeout=60)
        assert (done.returncode, "(UID 12) listens on port 5353" in done.stderr) == (0 if can_start else 1, not can_start), done.stderr
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as agent:
            started = any("agent running" in line for line in agent.stdout)
            if started:
                agent.terminate()
            agent.communicate(timeout=60)
        assert started == can_start

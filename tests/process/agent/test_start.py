"""How an agent starts, refuses to start, and ends."""
import contextlib
import json
import os
import signal
import socket
import subprocess

import pytest

from support.agent import BINARY, wait_for
from support.ports import free_port


def run(*arguments, seconds=10):
    """A program that is expected to end by itself: (exit code, what it wrote)."""
    done = subprocess.run([BINARY, *map(str, arguments)], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          stdin=subprocess.DEVNULL, timeout=seconds, text=True)
    return done.returncode, done.stdout, done.stderr


def refusal(*arguments):
    """The one line with which an agent says why it does not start."""
    code, _, said = run("agent", *arguments)
    assert code == 1, said
    lines = [line for line in said.splitlines() if line.startswith("==> ")]
    assert len(lines) == 1, said
    return lines[0]


def server_flags(data_dir, **ports):
    settings = {"http": free_port(), "server": free_port(), "serf_lan": free_port(), "serf_wan": free_port(), **ports}
    return ["-server", "-bootstrap-expect=1", "-bind=127.0.0.1", "-node=n1", "-data-dir", data_dir,
            f"-http-port={settings['http']}", f"-server-port={settings['server']}", "-dns-port=-1",
            f"-serf-lan-port={settings['serf_lan']}", f"-serf-wan-port={settings['serf_wan']}"]


def test_the_state_of_a_consul_server_is_not_passed_over(tmp_path):
    (tmp_path / "raft").mkdir()
    (tmp_path / "raft" / "raft.db").write_bytes(b"")
    assert refusal(*server_flags(tmp_path)) == (
        f"==> {tmp_path}/raft holds the state of a Consul server, which only Consul can read: start with "
        "-bootstrap-snapshot and the file of `troupe migrate save`, or move that directory away to start without its data")


def test_the_command_line_of_today_starts_a_server_with_a_web_page_of_its_own(tmp_path):
    (tmp_path / "ui").mkdir()
    (tmp_path / "ui" / "index.html").write_text("<p>a page of one's own</p>")
    (tmp_path / "conf").mkdir()
    (tmp_path / "conf" / "web.hcl").write_text('service { name = "web" port = 80 tags = ["a"] }')
    port = free_port()
    (tmp_path / "conf" / "ports.json").write_text(json.dumps({"ports": {
        "http": port, "server": free_port(), "serf_lan": free_port(), "serf_wan": free_port(), "dns": -1}}))
    process = subprocess.Popen(
        [BINARY, "agent", "-server", "-bootstrap-expect", "1", "-data-dir", tmp_path / "data", "-node=jatel",
         "-bind=127.0.0.1", "-ui-dir", tmp_path / "ui", "-rejoin", f"-config-dir={tmp_path / 'conf'}",
         "-client", "0.0.0.0"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        import urllib.request

        def get(path):
            with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=5) as answer:
                return answer.read().decode()

        wait_for(lambda: "jatel" in get("/v1/catalog/nodes"), what="the node in the catalog")
        wait_for(lambda: '"web":["a"]' in get("/v1/catalog/services"), what="the service of web.hcl")
        assert "a page of one's own" in get("/ui/")
    finally:
        process.kill()
        process.wait()


def test_called_as_consul_it_is_the_same(tmp_path):
    consul = tmp_path / "consul"
    consul.symlink_to(BINARY)
    said = subprocess.run([consul, "version", "-format=json"], stdout=subprocess.PIPE, check=True).stdout
    assert json.loads(said)["Version"] == "1.22.7"


def test_without_a_data_directory_it_says_so():
    assert refusal("-server", "-bootstrap-expect=1", "-bind=127.0.0.1") == "==> data_dir cannot be empty"


def test_an_unknown_key_is_named_with_its_file(tmp_path):
    broken = tmp_path / "a.json"
    broken.write_text('{"zonk": 1}')
    code, _, said = run("agent", "-dev", "-config-file", broken)
    assert code == 1
    assert f"==> failed to parse {broken}: 1 error occurred:\n\t* invalid config key zonk" in said


def test_a_setting_that_would_protect_is_refused_and_never_ignored(tmp_path):
    settings = tmp_path / "a.json"
    settings.write_text('{"verify_incoming": true}')
    code, _, said = run("agent", "-dev", "-config-file", settings)
    assert code == 1 and "verify_incoming" in said


@pytest.mark.skipif(os.geteuid() != 0, reason="run as root to mount a file system")
def test_a_development_agent_starts_without_a_writable_dev_shm(tmp_path):
    script = 'ip link set lo up && mount -t tmpfs -o ro tmpfs /dev/shm && TMPDIR="$1" exec "$0" agent -dev'
    start = ["unshare", "--mount", "--net", "sh", "-c", script, BINARY]
    refused = subprocess.run([*start, tmp_path / "missing"], capture_output=True, text=True, timeout=30)
    assert f"{tmp_path}/missing: No such file or directory" in refused.stderr
    with subprocess.Popen([*start, tmp_path]) as agent:
        try:
            wait_for(lambda: list(tmp_path.glob("troupe-dev-*/*")), what="data in TMPDIR")
        finally:
            agent.kill()


def test_a_second_agent_on_one_data_directory_is_refused(agents, tmp_path):
    agents(data_dir=tmp_path / "data")
    assert str(tmp_path / "data") in refusal(*server_flags(tmp_path / "data"))


def test_a_taken_port_is_named(tmp_path):
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        taken.listen()
        port = taken.getsockname()[1]
        assert f"127.0.0.1:{port}" in refusal(*server_flags(tmp_path / "data", http=port))


def test_a_data_directory_that_cannot_be_written_is_named(tmp_path):
    (tmp_path / "file").write_text("")
    assert str(tmp_path / "file") in refusal(*server_flags(tmp_path / "file" / "data"))


@pytest.mark.parametrize("part", ["data.mdb", "000000000001.segment"])
def test_a_corrupt_log_is_named_and_left_alone(agents, tmp_path, part):
    running = agents(data_dir=tmp_path / "data")
    assert running.put("/v1/kv/a", "1").text == "true"
    running.kill()
    file = tmp_path / "data" / "log" / part
    whole = file.read_bytes()
    file.write_bytes(b"\x5a" * len(whole))
    assert str(file) in refusal(*server_flags(tmp_path / "data"))
    assert file.read_bytes() == b"\x5a" * len(whole)
    file.write_bytes(whole)
    running.start()
    assert running.get("/v1/kv/a?raw").text == "1"


def test_a_signal_ends_a_server_with_exit_code_1_and_a_leave_with_0(agents):
    server = agents()
    assert server.stop(signal.SIGTERM) == 1
    server.start()
    assert server.stop(signal.SIGINT) == 1
    server.start()
    done = subprocess.run([BINARY, "leave", f"-http-addr=127.0.0.1:{server.port}"], stdout=subprocess.PIPE, text=True,
                          timeout=20, check=False)
    assert (done.returncode, done.stdout) == (0, "Graceful leave complete\n")
    assert server.process.wait(20) == 0


def test_validate_says_what_is_wrong(tmp_path):
    (tmp_path / "data").mkdir()
    good = tmp_path / "good.hcl"
    good.write_text(f'data_dir = "{tmp_path / "data"}"\nbind_addr = "127.0.0.1"\n')
    assert run("validate", good)[:2] == (0, "Configuration is valid!\n")
    bad = tmp_path / "bad.hcl"
    bad.write_text("datacenter = 5 +\n")
    code, _, said = run("validate", bad)
    assert code == 1 and "Config validation failed" in said


@pytest.mark.skipif(os.geteuid() != 0, reason="a small file system needs root")
@pytest.mark.safety
def test_a_full_disk_refuses_writes_and_nothing_acknowledged_is_lost(agents, tmp_path):
    small = tmp_path / "small"
    small.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=8m", "tmpfs", str(small)], check=True)
    try:
        server = agents(data_dir=small / "data")
        acknowledged = []
        for i in range(400):
            if (response := server.put(f"/v1/kv/k{i}", "x" * 100_000)).text != "true":
                break
            acknowledged.append(f"k{i}")
        assert response.headers["x-troupe-error-reason"] == "disk_full"
        assert server.request("DELETE", f"/v1/kv/{acknowledged.pop()}").text == "true"
        assert 0 < len(acknowledged) < 400
        subprocess.run(["mount", "-o", "remount,size=64m", str(small)], check=True)
        wait_for(lambda: server.put("/v1/kv/later", "x").text == "true", what="a write")
        server.kill()
        server.start()
        kept = server.get("/v1/kv/?keys").json()
        assert set(acknowledged) <= set(kept)
    finally:
        server.close()
        subprocess.run(["umount", "-l", str(small)], check=True)


def has_ipv6():
    with contextlib.suppress(OSError), socket.socket(socket.AF_INET6) as trial:
        trial.bind(("::1", 0))
        return True
    return False


@pytest.mark.skipif(not has_ipv6(), reason="needs IPv6 on the loopback interface")
def test_an_address_is_one_however_it_is_typed(agents):
    """Else the leader and the agent, who both write the node's row, would take turns for ever."""
    agent = agents("-bind=0:0:0:0:0:0:0:1")

    def node():
        return (agent.get("/v1/catalog/node/n1").json() or {}).get("Node")

    wait_for(lambda: node() and node()["Address"] == "::1", what="the node")
    before = node()
    for n in range(5):
        assert agent.put("/v1/agent/service/register", {"Name": f"s{n}"}).status == 200
    assert node() == before

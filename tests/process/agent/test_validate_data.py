"""TROUPE_VALIDATE_ONLY predicts whether an agent starts on its data directory. Each case compares it with a real start."""

import os
import shutil
import subprocess

import pytest

from support.access import DENY, ROOT, ask
from support.agent import wait_for

# Root then obeys a file's mode.
UNPRIVILEGED = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] if os.geteuid() == 0 else []
SETTINGS = {
    "acl": {**DENY["acl"], "enable_token_persistence": True},
    "encrypt": "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=",
    "connect": {"enabled": True},
}


@pytest.fixture
def server(agents):
    server = agents(config=SETTINGS, under=UNPRIVILEGED)
    service = {"Name": "web", "Port": 80, "Check": {"TTL": "1h"}, "Connect": {"SidecarService": {}}}
    wait_for(lambda: ask(server, "PUT", "/v1/agent/service/register", ROOT, service).status == 200)
    assert ask(server, "PUT", "/v1/agent/token/agent", ROOT, {"Token": ROOT}).status == 200
    return server


def validate(server, *flags):
    environment = {**server.environment, "TROUPE_VALIDATE_ONLY": "1"}
    return subprocess.run([*server.command, *flags], env=environment, capture_output=True, text=True, timeout=60)


def starts(server, *flags):
    with subprocess.Popen([*server.command, *flags], env=server.environment, stdout=subprocess.PIPE, text=True) as process:
        started = any("Consul agent running" in line for line in process.stdout)
        if started:
            process.kill()
        process.communicate(timeout=60)
    return started


def contents(folder):
    return {path: path.is_file() and path.read_bytes() for path in folder.rglob("*")}


@pytest.mark.parametrize("fault", ["inaccessible", "read-only", "damaged"])
def test_each_file(server, tmp_path, fault):
    server.stop()
    data = server.data_dir
    (data / "lost+found").mkdir()
    (data / "log/end.copy").touch()
    shutil.copytree(data, tmp_path / "intact")
    refused = set()
    for path in sorted(data.rglob("*")):
        name = path.relative_to(data)
        if fault == "damaged" and (path.is_dir() or name.parts[0] in ("log", "state")):
            continue  # the check does not open the databases
        if fault == "damaged":
            path.write_text("junk")
        else:
            path.chmod(0 if fault == "inaccessible" else 0o500)
        done = validate(server)
        assert (done.returncode == 0) == starts(server), f"{name}: {done.stderr}"
        if done.returncode != 0:
            assert str(path) in done.stderr
            refused.add(str(name))
        subprocess.run(["chmod", "-R", "u+rwX", data], check=True)
        shutil.rmtree(data)
        shutil.copytree(tmp_path / "intact", data)
    assert refused >= ({"lock", "log/end"} if fault == "read-only" else {"node-id", "serf/local.keyring", "acl-tokens.json"})


def test_a_check_needs_a_configured_or_stored_service(server):
    cases = {"web": True, "web-sidecar-proxy": True, "db": True, "wbe": False}
    flags = {name: f'-hcl=service {{ name = "db" }} check {{ name = "c", service_id = "{name}", ttl = "5s" }}' for name in cases}
    for name, can_start in cases.items():
        done = validate(server, flags[name])
        assert (done.returncode == 0, f'ServiceID "{name}" does not exist' in done.stderr) == (can_start, not can_start), done.stderr
    server.stop()
    assert {name: starts(server, flags[name]) for name in cases} == cases


def test_it_writes_nothing(server):
    server.stop()
    for name in ("node-id", "serf/local.keyring"):
        (server.data_dir / name).unlink()
    (server.data_dir / "services/unfinished.tmp").touch()
    before = contents(server.data_dir)
    assert validate(server).returncode == 0
    assert contents(server.data_dir) == before

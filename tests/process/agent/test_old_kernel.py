"""What has a fallback for system calls that Linux 4.18 lacks."""

import socket
import subprocess
import sys

from support.agent import BINARY, wait_for
from support.old_kernel import UNDER_OLD_KERNEL
from support.ports import free_port
from support.sites import site


def test_the_filter_refuses_a_newer_call():
    done = subprocess.run([*UNDER_OLD_KERNEL, sys.executable, "-c", "import os; os.pidfd_open(1)"], capture_output=True, text=True)
    assert "Function not implemented" in done.stderr


def test_a_server_restarts_in_place_to_import_a_snapshot(agents, tmp_path):
    source = agents()
    assert source.put("/v1/kv/a", "1").text == "true"
    (tmp_path / "saved").write_bytes(source.get("/v1/snapshot").body)
    dc = site(agents, "dc1")
    for _ in range(3):
        dc.server(f"-bootstrap-snapshot={tmp_path / 'saved'}", expect=3, wait=False, under=UNDER_OLD_KERNEL)
    for server in dc.servers:
        wait_for(lambda each=server: each.get("/v1/kv/a?raw&stale").text == "1", 60, what="the imported key")
    assert sorted(server.log_text().count("Starting Consul agent") for server in dc.servers)[-1] == 2


def test_script_checks_hosted_sidecars_and_locks(agents):
    check = {"name": "descriptors", "args": ["sh", "-c", "ls /proc/$$/fd; true"], "interval": "1s"}
    port = free_port()
    service = {"name": "web", "port": 80, "connect": {"sidecar_service": {"hosted": True, "port": port}}}
    config = {"enable_local_script_checks": True, "check": check, "service": service, "connect": {"hosted_sidecars_timeout": "0s"}}
    server = agents(config=config, under=UNDER_OLD_KERNEL)
    wait_for(lambda: server.get("/v1/agent/checks").json()["descriptors"]["Output"].split() == ["0", "1", "2"])
    wait_for(lambda: socket.create_connection(("127.0.0.1", port)).close() is None, what="the sidecar's listener")
    command = [*UNDER_OLD_KERNEL, BINARY, "lock", f"-http-addr=127.0.0.1:{server.port}", "-child-exit-code", "a", "echo held"]
    assert subprocess.run(command, capture_output=True, text=True, check=True, timeout=60).stdout == "held\n"

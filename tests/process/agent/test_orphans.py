"""An agent that is PID 1 of a container inherits every orphan."""

import os
import pathlib
import signal
import subprocess

import pytest

from support.agent import wait_for


def children_of_main_thread(pid):
    return pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()


@pytest.mark.skipif(os.geteuid() != 0, reason="only root may create a PID namespace")
def test_pid_1_reaps_orphans_and_keeps_the_exit_status_of_its_scripts(agents):
    server = agents("-enable-script-checks", under=["unshare", "--pid", "--kill-child", "--mount-proc"])
    (pid,) = children_of_main_thread(server.process.pid)
    try:
        for n in range(30):
            check = {"Name": f"c{n}", "Args": ["sh", "-c", "(true &); echo ran; exit 1"], "Interval": "1s"}
            assert server.put("/v1/agent/check/register", check).status == 200
        # Like a probe, which the container runtime starts from outside. Its orphans run until their input closes.
        script = "exec 3<&0; for n in $(seq 20); do cat <&3 & done"
        with subprocess.Popen(["nsenter", "--pid", "--target", pid, "sh", "-c", script], stdin=subprocess.PIPE) as probe:
            assert probe.wait(30) == 0 and len(children_of_main_thread(pid)) >= 20

        def checks():
            return server.get("/v1/agent/checks").json().values()

        wait_for(lambda: all(each["Output"] for each in checks()), 30, what="a result of every script")
        assert {each["Status"] for each in checks()} == {"warning"}
        wait_for(lambda: not children_of_main_thread(pid), what="the end of the zombies")
        assert "Caught" not in server.log_text()
    finally:
        os.kill(int(pid), signal.SIGTERM)
        server.process.wait(60)

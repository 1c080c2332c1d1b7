"""The program's commands, as typed, against an agent."""

import os
import subprocess

from support.agent import BINARY


def command(agent, *words, given="", seconds=30, **environment):
    """What it did: returncode, stdout, stderr."""
    known = {**os.environ, "CONSUL_HTTP_ADDR": f"127.0.0.1:{agent.port}", **environment}
    return subprocess.run([BINARY, *words], input=given, env=known, capture_output=True, text=True, timeout=seconds, check=False)


def looked_up(agent, *question):
    """What dig is answered by the agent, a line a record."""
    command = ["dig", "@127.0.0.1", "-p", str(agent.ports["dns"]), "+short", *question]
    return subprocess.run(command, capture_output=True, text=True, check=True, timeout=30).stdout.splitlines()

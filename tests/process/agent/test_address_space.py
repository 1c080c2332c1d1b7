"""Agents under `ulimit -v`."""

import pathlib
import re

import pytest

from support.agent import wait_for
from support.sites import site

pytestmark = pytest.mark.no_sanitizer("a sanitizer reserves terabytes of address space")
GIB = 1 << 30


def limited(kibibytes):
    return ("sh", "-c", f'ulimit -v {kibibytes} && exec "$@"', "sh")


def state_map_bytes(server):
    (line,) = [each for each in pathlib.Path(f"/proc/{server.process.pid}/maps").read_text().splitlines() if "state/data.mdb" in each]
    start, end = line.split()[0].split("-")
    return int(end, 16) - int(start, 16)


def test_a_server_and_a_client_work_in_8_gb(agents):
    datacenter = site(agents, "dc1")
    server = datacenter.server(under=limited(8_000_000))
    client = datacenter.client(under=limited(8_000_000))
    wait_for(lambda: client.put("/v1/kv/k", "saved").text == "true", what="a write through the client")
    snapshot = client.get("/v1/snapshot").body
    client.put("/v1/kv/k", "later")
    assert client.put("/v1/snapshot", snapshot).status == 200
    server.kill()
    server.start()
    wait_for(lambda: client.get("/v1/kv/k?raw").text == "saved", what="the restored key")
    assert 2 * GIB < state_map_bytes(server) < 3 * GIB


def test_a_development_agent_works_in_8_gb(agents):
    assert agents("-dev", server=False, under=limited(8_000_000)).put("/v1/kv/k", "v").text == "true"


def test_without_a_limit_the_state_may_reach_64_gib(agents):
    assert state_map_bytes(agents()) == 64 * GIB


@pytest.mark.crashes  # the allocator aborts
@pytest.mark.parametrize("kibibytes", [300_000, 500_000, 700_000])
def test_an_agent_that_runs_out_of_address_space_says_so(agents, kibibytes):
    server = agents(under=limited(kibibytes), wait=False)
    assert server.process.wait(60) != 0
    assert "the address space limit" in server.log_text()
    # Only the exception that ended the agent is expected.
    assert not re.search(r": unexpected exception (?!.*\n.*exiting on a fatal error.*the address space limit)", server.log_text())

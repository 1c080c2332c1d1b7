import pathlib
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from plugged.instance import instance  # noqa: E402
from plugged.program import SECONDS, program  # noqa: E402
from process.conftest import LOG_LINES, agents, pytest_runtest_makereport  # noqa: E402, F401
from support.access import DENY, ROOT, ask, made  # noqa: E402
from support.agent import wait_for  # noqa: E402
from support.failures import has_failed  # noqa: E402
from support.ports import ports_of_its_own  # noqa: E402


@pytest.fixture
def server(agents):  # noqa: F811
    """Denies by default, and has metrics."""
    telemetry = {"prometheus_retention_time": "1m", "disable_hostname": True}
    running = agents("-node=s1", config={**DENY, "telemetry": telemetry}, wait=False)
    wait_for(lambda: running.has_leader() and ask(running, "GET", "/v1/acl/token/self", ROOT).status == 200, SECONDS, what="a leader")
    return running


@pytest.fixture
def agent(agents, server):  # noqa: F811
    """The client agent n1 that the programs use. It has no default token, and its own token can write no service."""
    tokens = {
        "agent": made(server, "token", NodeIdentities=[{"NodeName": "n1", "Datacenter": "dc1"}])["SecretID"],
        "dns": made(server, "token", TemplatedPolicies=[{"TemplateName": "builtin/dns"}])["SecretID"],
    }
    ports = ports_of_its_own()
    config = {"ports": ports, "acl": {**DENY["acl"], "tokens": tokens}, "retry_join": [f"127.0.0.1:{server.ports['serf_lan']}"]}
    running = agents(port=ports["http"], config=config, server=False, wait=False)
    wait_for(running.has_leader, SECONDS, what="a leader")
    assert running.get("/v1/kv/any").status == 403
    return running


@pytest.fixture
def programs(request):
    """programs(name) makes one; all end with the test, and what they said is shown if that failed."""
    started = []

    def make(name, **more):
        started.append(program(name, **more))
        return started[-1]

    yield make
    for each in started:
        if has_failed(request.node):
            print(f"-- {each.path}", *each.log_text().splitlines()[-LOG_LINES:], sep="\n")
        each.close()


@pytest.fixture
def instances(agent):
    """instances(service, name) registers one."""
    started = []

    def make(*what, **more):
        started.append(instance(agent, *what, **more))
        return started[-1]

    yield make
    for each in started:
        each.close()

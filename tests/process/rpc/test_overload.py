"""Admission control: who is shed, who is not, and how an operator finds the heaviest callers."""

import concurrent.futures
import json
import os
import pathlib
import re
import subprocess

import pytest

from support.access import DENY, ROOT, ask, run, token_for
from support.agent import BINARY, wait_for
from support.ports import ports_of_its_own
from support.problems import problem
from support.sites import site

BUILD = pathlib.Path(os.environ.get("BUILD_DIR") or pathlib.Path(__file__).resolve().parents[3] / "build").resolve()
TELEMETRY = {"telemetry": {"prometheus_retention_time": "60s", "disable_hostname": True}}
THREADS = min(os.cpu_count(), 8)


def metrics(agent):
    return ask(agent, "GET", "/v1/agent/metrics?format=prometheus", ROOT).text


@pytest.mark.alone  # the held writes fail if a starved leader steps down
def test_writes_that_pile_up_are_shed_unexecuted_while_the_agent_answers(agents):
    """Without a leader no write ends, which is the deterministic form of a slow one."""
    here = site(agents, "dc1")
    config = {**TELEMETRY, "limits": {"http_max_conns_per_client": 1000}, "performance": {"rpc_hold_timeout": "60s"}}
    first = here.server(expect=2, wait=False, config=config)
    wait_for(lambda: first.get("/v1/status/leader").status == 200, what="the HTTP listener")
    count = 40 * THREADS
    cause = "request bodies in flight are at their limit of at most 4 MiB"
    warning = f"admission: shedding requests: {cause}"
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        writes = [pool.submit(first.request, "PUT", f"/v1/kv/flood/{n}", b"v" * 500_000, timeout=90) for n in range(count)]
        wait_for(lambda: sum(each.done() for each in writes) >= count // 2, what="half of the writes to be shed", seconds=40)
        wait_for(lambda: warning in first.log_text(), what="the warning")
        assert ask(first, "PUT", "/v1/agent/check/pass/absent", None).status == 404
        wait_for(lambda: any(each["Shed"] > 0 for each in first.get("/v1/agent/callers").json()), what="the caller to be listed")
        problem(first, "shedding")
        here.server(expect=2, config=config)
        responses = [each.result() for each in writes]
    shed = [each for each in responses if each.status != 200]
    assert {(each.status, each.headers.get("retry-after"), "overloaded" in each.text) for each in shed} == {(503, "1", True)}
    assert sum(cause in each.text for each in shed) > 1
    assert first.log_text().count(warning) == 1
    accepted = sorted(f"flood/{n}" for n, each in enumerate(responses) if each.status == 200)
    assert accepted and first.get("/v1/kv/flood/?keys").json() == accepted
    assert re.search(rf"^consul_admission_shed {len(shed)}$", metrics(first), re.M)
    assert re.search(r"^consul_admission_waiting 0$", metrics(first), re.M)


def test_the_heaviest_caller_is_named_by_node_and_accessor_and_never_by_its_secret(agents):
    here = site(agents, "dc1")
    server, client = (start(config={**TELEMETRY, **DENY, "ports": ports_of_its_own()}) for start in (here.server, here.client))
    heavy = token_for(server, 'key_prefix "" { policy = "write" }')
    secret, accessor = heavy["SecretID"], heavy["AccessorID"]
    wait_for(lambda: ask(client, "PUT", "/v1/kv/a", secret, "v").status == 200, what="the client to reach the server")
    series = f'consul_admission_caller_load{{(origin="node:dc1-c1",?|accessor="{accessor}",?){{2}}}} 0?\\.?0*[1-9]'

    def is_measured():
        assert ask(client, "PUT", "/v1/kv/a", secret, "v" * 500_000).status == 200
        return re.search(series, metrics(server))

    wait_for(is_measured, what="the caller's metric", seconds=40)
    listed = run(server, "operator usage callers")
    assert listed.stdout.splitlines()[1].split()[:2] == ["node:dc1-c1", accessor]
    first = json.loads(run(server, "operator usage callers", "-format=json").stdout)[0]
    assert first["Writes"] > 0 and first["Bytes"] > 100_000 and first["Shed"] == 0
    assert secret not in listed.stdout + metrics(server) + ask(client, "GET", "/v1/agent/callers", ROOT).text
    assert "agent:read" in run(server, "operator usage callers", token=secret).stderr
    assert 'unexpected argument "extra"' in run(server, "operator usage callers", "extra").stderr

    def client_names_it():
        """A client agent forwards a KV request without resolving its token."""
        assert ask(client, "PUT", "/v1/kv/a", secret, "v" * 500_000).status == 200
        return ask(client, "GET", "/v1/agent/callers", ROOT).json()[0]["AccessorID"] == accessor

    wait_for(client_names_it, what="the client agent to name the token", seconds=40)


@pytest.mark.alone
def test_five_times_the_capacity_costs_no_election_and_no_session(tmp_path):
    # On a slow machine the excess may still be waiting when a short run ends. Every run must keep the guarantees.
    for seconds in ("12", "24", "48"):
        command = [BUILD / "bench/overload/overload", BINARY, seconds]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        assert "elections 0, expired sessions 0" in done.stdout
        assert re.search(r"^session renewals +[1-9]\d* served, 0 shed", done.stdout, re.M), done.stdout
        if int(re.search(r"^writes of 16 KiB +\d+ +\d+ +\d+ +(\d+)", done.stdout, re.M)[1]) > 0:
            return
    pytest.fail(f"nothing was shed:\n{done.stdout}")

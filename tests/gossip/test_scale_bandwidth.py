"""The steady-state bandwidth of gossip_scale, against long simulations and real agents."""

import collections
import contextlib
import json
import re

import pytest
from gossip.test_scale_guide import run
from gossip.test_scale_tune import figure

from support.agent import agent, wait_for
from support.faulty_calls import METRICS

UDP_AND_IP_HEADER_BYTES = 28


def simulate(folder, *flags):
    run(["simulate", *flags, "-json=runs.json"], folder)
    return json.loads((folder / "runs.json").read_text())[0]


def long_run_bandwidth(folder, members):
    """Counts minutes 5 to 35 of an idle pool: the first minutes have no push/pull."""
    runs = [simulate(folder, f"-members={members}", "-as-agents", f"-duration={minutes}m") for minutes in (5, 35)]
    before, after = (each["wire_bytes"] + each["packets"] * UDP_AND_IP_HEADER_BYTES for each in runs)
    return (after - before) / members / (30 * 60)


@pytest.mark.parametrize("members", [32, 33, 260])  # the push/pull interval doubles at 33
def test_a_default_run_reports_the_bandwidth_of_a_long_one(members, tmp_path):
    output = run(["simulate", f"-members={members}", "-crashes=1"], tmp_path)
    reported = figure(output, "steady-state bytes").split(",")[0]
    assert int(reported) == pytest.approx(long_run_bandwidth(tmp_path, members), rel=0.03)
    table = run(["simulate", f"-members=8,{members}", "-duration=1s"], tmp_path)
    assert table.splitlines()[3].split()[-3] == reported


def test_tune_reports_and_limits_the_bandwidth_of_a_long_run(tmp_path):
    expected = long_run_bandwidth(tmp_path, 260)
    flags = ["-members=260", "-crashes=1", "-loss=0", "-pauses=0", "-cores=1", f"-bandwidth={0.95 * expected:.0f}"]
    output = run(["tune", *flags], tmp_path)
    assert int(re.search(r"^current .* (\d+)$", output, re.M)[1]) == pytest.approx(expected, rel=0.03)
    assert float(re.search(r'probe_interval += "([\d.]+)s"', output)[1]) > 1


def test_push_pull_keeps_growing_in_the_largest_pools(tmp_path):
    small, large = (simulate(tmp_path, f"-members={members}", "-quiesce=0s", "-duration=1ms") for members in (1000, 100_000))
    intervals = 13 / 6  # ratio of the push/pull intervals
    assert large["steady_push_pull_bytes_per_s"] == pytest.approx(small["steady_push_pull_bytes_per_s"] * 100 / intervals, rel=0.05)


def counters(nodes):
    """The sum of each memberlist metric."""
    total = collections.Counter()
    for node in nodes:
        text = node.get("/v1/agent/metrics?format=prometheus").text
        for name, value in re.findall(r'^consul_memberlist_(\w+){network="lan"} (\S+)$', text, re.M):
            total[name] += float(value)
    return total


def bytes_per_probe(nodes):
    """None if the pool is not idle yet."""
    before = counters(nodes)

    def window():
        added = counters(nodes) - before
        return added if added["gossip_count"] or added["probeNode_count"] >= 4 * len(nodes) else None

    added = wait_for(window, 60, every=0.5, what="four rounds of probes")
    return None if added["gossip_count"] else added["udp_sent"] / added["probeNode_count"] + 2 * UDP_AND_IP_HEADER_BYTES


def join_the_first(nodes):
    for node in nodes[1:]:
        assert node.put(f"/v1/agent/join/127.0.0.1:{nodes[0].ports['serf_lan']}").status == 200


def bytes_per_push_pull(nodes):
    """A repeated join is the same exchange as a periodic push/pull, the first of which can take a minute."""
    before = counters(nodes)
    for _ in range(5):
        join_the_first(nodes)
    added = counters(nodes) - before
    return added["tcp_sent"] / added["pushPullNode_count"]


def test_real_agents_send_what_is_predicted(tmp_path):
    """Counts bytes per exchange, not per second, so that a slow host does not change the result."""
    members, probe_interval_s, push_pull_interval_s = 16, 2, 30
    config = {**METRICS, "gossip_lan": {"probe_interval": f"{probe_interval_s}s", "probe_timeout": "1500ms"}}
    with contextlib.ExitStack() as stack:
        nodes = [
            stack.enter_context(contextlib.closing(agent(f"-node=member-{i}", config=config, server=False, wait=False)))
            for i in range(members)
        ]
        wait_for(lambda: all(node.get("/v1/agent/members").status == 200 for node in nodes), 60, what="the agents' start")
        join_the_first(nodes)
        wait_for(lambda: all(len(node.get("/v1/agent/members").json()) == members for node in nodes), 90, what="complete views")
        packets = wait_for(lambda: bytes_per_probe(nodes), 120, what="an idle pool") / probe_interval_s
        push_pull = bytes_per_push_pull(nodes) / push_pull_interval_s
    predicted = simulate(tmp_path, f"-members={members}", f"-probe-interval={probe_interval_s}s")
    assert predicted["steady_push_pull_bytes_per_s"] == pytest.approx(push_pull, rel=0.2)
    assert predicted["steady_bytes_per_s"] == pytest.approx(packets + push_pull, rel=0.2)

"""Two datacenters, each with its clients, and a line between them that fails: each goes on by itself as if nothing were,
and they are together again when it heals."""

import pytest

from faults.cluster import line
from faults.test_faults import under_load
from support.agent import wait_for


class two_datacenters:
    def __init__(self, start_datacenter, clocks_ahead=(0,), **how):
        self.here = start_datacenter(datacenter="dc1", net="10.77.1", clients=1, clocks_ahead=clocks_ahead, is_sealed=False)
        self.there = start_datacenter(
            datacenter="dc2", net="10.77.2", clients=1, is_sealed=False, retry_join_wan=["10.77.1.1"], retry_interval_wan="1s"
        )
        self.line = line(self.here, self.there, **how)
        self.wait_until_joined()

    def wait_until_joined(self):
        for each in (self.here, self.there):
            for server in each.servers:
                wait_for(
                    lambda server=server: [m["Status"] for m in server.get("/v1/agent/members?wan=1").json()] == [1] * 6,
                    seconds=60,
                    every=0.2,
                    what=f"all six servers as {server.name} of {each.net} sees them",
                )
        self.wait_until_reached()

    def wait_until_reached(self):
        for each, name in ((self.here, "dc2"), (self.there, "dc1")):
            for node in each.nodes:
                wait_for(
                    lambda node=node, name=name: node.put(f"/v1/kv/from-afar?dc={name}", 1, timeout=15).text == "true",
                    seconds=60,
                    every=0.2,
                    what=f"the way from {node.name} to {name}",
                )


@pytest.fixture
def joined(start_datacenter):
    made = []

    def join(**how):
        made.append(two_datacenters(start_datacenter, **how))
        return made[-1]

    yield join
    for each in made:
        each.line.close()


@pytest.mark.parametrize("how", ["whole", "one-way"])
def test_a_cut_between_datacenters_is_not_felt_at_home(joined, how):
    both = joined(milliseconds=40)
    with under_load(both.here) as load:
        if how == "whole":
            both.line.cut()
        else:
            both.line.cut_from(both.there)
        term, before = both.here.term(), load.count("answered")
        assert both.here.nodes[-1].get("/v1/kv/from-afar?dc=dc2", timeout=15).status == 500
        load.go_on(10)
        assert both.here.term() == term
        assert load.count("answered") - before > 200
        both.line.heal()
    assert load.count("unknown") == load.count("refused connection") == 0, load.errors
    both.wait_until_reached()


def test_a_long_line_that_loses_packets_still_carries_all(joined):
    both = joined(milliseconds=100, loss_percent=5)
    with under_load(both.here) as load:
        load.go_on(8)
        both.wait_until_reached()
    assert load.count("unknown") == load.count("refused connection") == 0, load.errors


@pytest.mark.safety
def test_a_datacenter_that_was_killed_whole_comes_back_and_is_found(joined):
    both = joined(milliseconds=40)
    with under_load(both.here) as load:
        for node in both.there.nodes:
            node.kill()
        load.go_on(5)
        assert "dc2" in both.here.nodes[-1].get("/v1/catalog/datacenters").json()
        for node in both.there.nodes:
            node.start()
        both.there.wait_until_whole(60)
        both.wait_until_reached()
    assert load.count("unknown") == load.count("refused connection") == 0, load.errors


def test_clocks_an_hour_apart_are_not_felt(joined):
    both = joined(milliseconds=40, clocks_ahead=(0, 3600, -3600, 1800))
    with under_load(both.here) as load:
        load.go_on(5)
        both.wait_until_reached()
        both.here.leader().kill()
        load.wait_until_written()
        next(each for each in both.here.servers if not each.is_running).start()
    dates = [node.get("/v1/status/leader").headers["date"] for node in both.here.servers]
    assert len({date[: -len("MM:SS GMT")] for date in dates}) == 3, dates

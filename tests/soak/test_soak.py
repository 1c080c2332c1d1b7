"""An hour of mixed load with churn leaves every process with the memory, descriptors and threads that it had."""

import collections
import contextlib
import itertools
import os
import statistics
import time

import pytest

from soak.load import Round
from support.access import ROOT, made
from support.mesh_traffic import Mesh, api, caller_of, echoes, intentions, opened, set_health
from support.ports import free_port
from support.sealed import sealed_datacenter
from support.sidecar_hosts import hosts_of
from support.usage import anonymous_bytes, descriptors, threads

SECONDS = int(os.environ.get("SOAK_SECONDS", "3600"))
ROUND_SECONDS = 0.6
RESTART_ROUNDS = 100
PERIODS = 12
# Tombstones stay for 15 minutes, and unused tokens for 10.
WARM_UP_PERIODS = 4
GROWTH_MAX = {anonymous_bytes: 1 << 20, descriptors: 4, threads: 1}


def own_ports():
    return {"grpc_tls": -1, "serf_wan": -1, **{each: free_port() for each in ("http", "dns", "grpc")}}


class Soak:
    """Three servers and two clients, of which one is restarted. Each client has a sidecar: one hosted, one in its own process."""

    def __init__(self, datacenter, mesh):
        self.datacenter = datacenter
        datacenter.wait_until_serving(datacenter.first)
        api(datacenter.first, "PUT", "acl/token", {"SecretID": ROOT, "Policies": [{"Name": "global-management"}]}, datacenter.token)
        self.dns_token = made(datacenter.first, "token", TemplatedPolicies=[{"TemplateName": "builtin/dns"}])["SecretID"]
        api(datacenter.first, "PUT", "agent/token/dns", {"Token": self.dns_token})
        # The leader too: a thread that gets only forwarded streams drops and refills its buffer of changes as connections move.
        self.loaded = {"first": datacenter.first, **{name: self.join(name, "-server") for name in ("second", "third")}}
        self.loaded["client"] = self.join("client")
        self.restarted = self.join("restarted")
        datacenter.wait_for_voters(3)
        intentions(datacenter.first, "back", {"front": "allow"})
        tokens = {
            name: made(datacenter.first, "token", ServiceIdentities=[{"ServiceName": name}])["SecretID"] for name in ("back", "front")
        }
        self.back = mesh.service(self.loaded["client"], "back", token=tokens["back"])
        self.upstream = mesh.service(self.restarted, "front", ["back"], token=tokens["front"], hosted=True).to["back"]
        self.connection = opened(self.upstream)

    def join(self, name, *flags):
        line = self.datacenter.new_line(*flags)
        agent = self.datacenter.join(name, *flags, line=line, ports=own_ports(), acl={"tokens": {"dns": self.dns_token}})
        self.datacenter.wait_until_serving(agent)
        return agent

    def processes(self):
        [host] = hosts_of(self.restarted.data_dir)
        return {name: each.process.pid for name, each in self.loaded.items()} | {"sidecar host": host, "proxy": self.back.proxy.pid}

    def run_round(self, number):
        agents = [*self.loaded.values(), self.restarted]
        with Round(agents[number % len(agents)], number, self.back.port) as load:
            load.create_token()
            load.blocking_queries()
            load.http2()
            load.services()
            load.keys_and_sessions()
            load.lookups()
            load.xds()
            load.reconfigure()
        assert caller_of(self.upstream) == "back" and echoes(self.connection)
        if number % RESTART_ROUNDS == 0:
            set_health(self.loaded["client"], self.back, "pass")  # its TTL is an hour
            self.restarted.kill()
            self.restarted.start()
            self.datacenter.wait_until_serving(self.restarted)


def run_period(soak, numbers, processes):
    """The median of each measure by process, so that a snapshot or a burst does not count."""
    samples, end = collections.defaultdict(list), time.monotonic() + SECONDS / PERIODS
    while (began := time.monotonic()) < end:
        soak.run_round(number := next(numbers))
        time.sleep(max(0, began + ROUND_SECONDS - time.monotonic()))
        for (name, pid), measure in itertools.product(processes.items(), GROWTH_MAX):
            samples[name, measure].append(measure(pid))
    medians = {key: statistics.median_low(values) for key, values in samples.items()}
    rows = (f"{name} {medians[name, anonymous_bytes] >> 10}/{medians[name, descriptors]}/{medians[name, threads]}" for name in processes)
    print(f"round {number}, KiB/descriptors/threads:", ", ".join(rows), flush=True)
    return medians


def trend(values):
    """The growth from the first value to the last at the median slope of all pairs (Theil-Sen), so that no single period decides."""
    pairs = itertools.combinations(range(len(values)), 2)
    return statistics.median((values[b] - values[a]) / (b - a) for a, b in pairs) * (len(values) - 1)


@pytest.mark.timeout(SECONDS + 600)
def test_memory_descriptors_and_threads_stay_flat(agents, tmp_path):
    with contextlib.closing(Mesh(tmp_path)) as mesh:
        soak = Soak(sealed_datacenter(agents, tmp_path, ports=own_ports()), mesh)
        numbers, processes = itertools.count(1), soak.processes()
        periods = [run_period(soak, numbers, processes) for _ in range(PERIODS)]
    growth = {key: trend([period[key] for period in periods[WARM_UP_PERIODS:]]) for key in periods[0]}
    assert not {(name, measure.__name__): more for (name, measure), more in growth.items() if more > GROWTH_MAX[measure]}

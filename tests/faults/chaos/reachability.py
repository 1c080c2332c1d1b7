"""Which agents can reach a leader with a quorum. The leaders and the injected faults decide that, never the agent that is judged."""

import contextlib
import functools

from faults.chaos.api import Api
from faults.chaos.checks import SAMPLE_SECONDS
from faults.chaos.workers import Worker


class Reachability:
    def __init__(self, topology, history):
        self.topology, self.history = topology, history
        self.obstacles = []  # sets of nodes: one that is down, or the two ends of a cut link
        self.stalled = set()
        self.confirmed = {}  # by datacenter: its leader, and when a quorum confirmed it

    @contextlib.contextmanager
    def obstructed(self, obstacles):
        self.obstacles.extend(obstacles)
        self.sample()
        try:
            yield
        finally:
            for obstacle in obstacles:
                self.obstacles.remove(obstacle)

    @contextlib.contextmanager
    def stalling(self, server):
        self.stalled.add(server)
        yield
        self.stalled.remove(server)

    def confirm(self, server, api):
        start = self.history.now()
        if api.get("/v1/status/leader").text.startswith(f'"{server.address}:') and api.request("PUT", "/v1/kv/quorum").status == 200:
            self.confirmed[server.datacenter] = server, start

    def leader(self, name):
        server, when = self.confirmed.get(name, (None, 0))
        return server if self.history.now() - when < 2 * SAMPLE_SECONDS and server not in self.stalled else None

    def sample(self):
        """Revocations travel from the primary's leader through the leader of the agent's datacenter."""
        for node in self.topology.nodes:
            local, primary = self.leader(node.datacenter), self.leader("dc1")
            is_cut = any(obstacle <= link for obstacle in list(self.obstacles) for link in ({node, local}, {local, primary}))
            leaders = (local.label, primary.label) if local and primary and not is_cut else None
            self.history.record("reach", self.history.now(), node.label, value=leaders)

    def workers(self):
        yield Worker(self.sample, SAMPLE_SECONDS)
        for server in self.topology.servers:
            yield Worker(functools.partial(self.confirm, server, Api(server, 1)), SAMPLE_SECONDS / 2, server)

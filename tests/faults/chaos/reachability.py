"""Which agents reach a working quorum. The leaders and the injected faults decide that, never the agent that is judged."""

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

    def reaches_quorum(self, node, leader):
        """It is, or reaches, a server that replicates from that leader."""
        members = [server for server in self.topology.servers_beside(leader) if server not in self.stalled]
        obstacles = list(self.obstacles)
        return any(not any(cut <= {node, member} or cut <= {member, leader} for cut in obstacles) for member in members)

    def sample(self):
        """Revocations travel from the primary's leader through the leader of the agent's datacenter."""
        for node in self.topology.nodes:
            local, primary = self.leader(node.datacenter), self.leader("dc1")
            reaches = local and primary and self.reaches_quorum(node, local) and self.reaches_quorum(local, primary)
            leaders = (local.label, primary.label) if reaches else None
            self.history.record("reach", self.history.now(), node.label, value=leaders)

    def workers(self):
        yield Worker(self.sample, SAMPLE_SECONDS)
        for server in self.topology.servers:
            yield Worker(functools.partial(self.confirm, server, Api(server, 1)), SAMPLE_SECONDS / 2, server)

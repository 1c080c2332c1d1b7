"""One chaos run: starts the topology and its clients, injects the schedule, and reports."""

import concurrent.futures
import contextlib
import datetime
import shutil
import time
import traceback

from faults.chaos import injection, operations, problems
from faults.chaos.api import RECOVERY_SECONDS
from faults.chaos.availability import observing
from faults.chaos.checks import CHECKS, deadline, lacks_evidence
from faults.chaos.discovery import Discovery
from faults.chaos.history import History
from faults.chaos.peer import Peer
from faults.chaos.reachability import Reachability
from faults.chaos.revocations import Revocations
from faults.chaos.schedule import OPERATIONS, episodes
from faults.chaos.topology import Topology
from faults.chaos.workers import running
from faults.chaos.writes import Writes
from support.agent import wait_for

VIOLATIONS_SHOWN = 8


class Run:
    def __init__(self, home, seed, seconds):
        self.home, self.seed, self.seconds = home, seed, seconds
        self.episodes = episodes(seed, seconds)
        self.history, self.started = History(), datetime.datetime.now(datetime.UTC)
        self.workers, self.verdicts, self.errors = [], [], []

    def execute(self):
        try:
            # An agent dies with the thread that started it, so the pool outlives the topology.
            with concurrent.futures.ThreadPoolExecutor(max(map(len, self.episodes))) as pool, contextlib.ExitStack() as cleanup:
                self.start(cleanup)
                with running(self.workers):
                    self.wait_until_stable()
                    for number, episode in enumerate(self.episodes, 1):
                        self.history.progress = number / len(self.episodes)
                        self.play(episode, pool)
                    self.wait_until_stable()
                self.topology.wait_for_exclusions_to_end()
                self.peer.wait_for_imports()
                self.topology.finalize()
                problems.wait_until_empty(self.topology)
                self.verdicts.append(self.writes.verdict())
        except Exception:  # the history so far often has the cause
            self.errors.append(traceback.format_exc())
        self.errors += [worker.failure for worker in self.workers if worker.failure]
        self.verdicts += [check(self.history) for check in (*CHECKS, *problems.CHECKS)]
        for verdict in self.verdicts:
            if sources := lacks_evidence(verdict, at_least=len(self.episodes) // 2 + 1):
                self.errors.append(f"too little evidence that {verdict.claim}: {sources}")

    def start(self, cleanup):
        self.topology = Topology(self.home, cleanup, exclude_unresponsive_nodes=self.seed % 2 == 1)
        self.topology.start(unfinalized={fault.datacenter for each in self.episodes for fault in each if fault.kind == "mix_versions"})
        self.revocations = Revocations(self.topology, self.history, self.seconds)
        discovery = Discovery(self.topology, self.history, self.seconds)
        self.peer = Peer(self.topology, discovery)
        self.writes = Writes(self.topology, self.history, self.seed)
        self.reachability = Reachability(self.topology, self.history)
        self.topology.wait_for_traffic()
        for node in self.topology.clients:
            wait_for(lambda node=node: self.revocations.connect(node, 0)[0], 60, 0.1, f"the intentions at {node.label}")
        parts = self.revocations, discovery, self.peer, self.writes, self.reachability
        self.workers = [worker for part in parts for worker in part.workers()]
        self.workers += [worker for node in self.topology.nodes for worker in problems.watchers(node, self.history)]

    def wait_until_stable(self):
        """Before the faults this fills the caches; after them it lets the last revocations become due."""
        since, node = self.history.now(), self.topology.clients[-1].label
        wait_for(lambda: deadline(self.history.grouped("reach", "node")[node,], since), RECOVERY_SECONDS, 1, "stable leaders")

    def play(self, episode, pool):
        roles = {name: self.topology.roles(name) for name in self.topology.datacenters}
        targets = {fault: roles[fault.datacenter][fault.target] for fault in episode}
        start = self.history.now()
        try:
            list(pool.map(self.inject, targets, targets.values()))
            self.topology.wait_for_agents()
            for node in self.topology.nodes:
                self.history.record("default read", self.history.now(), node.label, value=True, detail="by wait_for_agents")
            self.topology.wait_for_traffic()
            problems.wait_for_probes(self.history)
        finally:
            for fault, node in targets.items():
                if not node.is_server:
                    self.history.record("unhealthy", start + fault.delay, node.label, subject=node.application.id, value=True)

    def inject(self, fault, node):
        time.sleep(fault.delay)
        start = self.history.now()
        try:
            with observing(self, node, fault) if fault.is_single else contextlib.nullcontext():
                getattr(operations if fault.kind in OPERATIONS else injection, fault.kind)(self, node, fault)
        finally:
            self.history.record("fault", start, node.label, value=fault)

    def has_failed(self):
        return bool(self.errors) or any(verdict.violations for verdict in self.verdicts)

    def report(self):
        lines = [f"CHAOS_SEED={self.seed} CHAOS_SECONDS={self.seconds}; times are seconds since {self.started:%T.%f} UTC"]
        injected = {event.value: f"{event.start:8.3f} {event.end:8.3f}  {event.node}" for event in self.history.of("fault")}
        for number, episode in enumerate(self.episodes, 1):
            lines += [f"episode {number:2} {injected.get(fault, 'not reached')}: {fault}" for fault in episode]
        for verdict in self.verdicts:
            outcome = f"VIOLATED in {len(verdict.violations)} cases" if verdict.violations else "held"
            lines.append(f"invariant {verdict.invariant}, {verdict.claim}: {outcome}; {verdict.judged.total()} judged")
            for description, events in verdict.violations[:VIOLATIONS_SHOWN]:
                lines += [f"  {description}", *(f"    {event}" for event in events)]
        found = sum(log.read_bytes().count(b" is unresponsive to ") for log in self.home.glob("dc?/*/log"))
        lines.append(f"leaders found a node unresponsive {found} times")
        return "\n".join(lines + self.errors)

    def keep_logs(self, folder):
        for log in self.home.glob("dc?/*/*log"):
            shutil.copy(log, folder / "-".join(log.relative_to(self.home).parts))
        (folder / "history").write_text("".join(f"{event}\n" for event in self.history.events))
        (folder / "report").write_text(self.report() + "\n")

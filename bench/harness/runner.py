"""Runs the chosen loads. Programs and modes take turns, so that a change in the machine's speed affects them all."""

import argparse
import contextlib
import dataclasses
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from . import sweep
from .agents import FAILURES, BenchmarkError
from .cases import GROUPS, MODES, Case, Group
from .cluster import Cluster, Setup
from .measuring import Figures, Round
from .report import Result, Run


@dataclasses.dataclass(frozen=True)
class Job:
    group: Group
    case: Case
    setups: dict[str, Setup]  # by mode


def choose(names: list[str], modes: list[str]) -> list[Job]:
    jobs = []
    for name, group in GROUPS.items():
        setups = {mode: dataclasses.replace(group.setup, **MODES[mode].setup) for mode in group.modes if not modes or mode in modes}
        for case in group.cases:
            wanted = (name in names or case.name in names) if names else (group.published and case.published)
            if wanted and setups:
                jobs.append(Job(group, case, setups))
    return jobs


def resume_interrupt(error: BaseException | None) -> None:
    """Ctrl-C also stops the agents, so a load's cleanup can fail and hide it."""
    while error:
        if isinstance(error, KeyboardInterrupt | SystemExit):
            raise error
        error = error.__context__


class Runner:
    def __init__(self, options: argparse.Namespace, stack: contextlib.ExitStack) -> None:
        self.options, self.stack = options, stack
        self.clusters: dict[tuple[Setup, int], Cluster] = {}  # with the number of the program
        self.lifetimes: dict[tuple[Setup, int], contextlib.ExitStack] = {}

    def provide(self, wanted: set[tuple[Setup, int]]) -> None:
        """Stops all other clusters. New ones start in parallel, because they mostly wait for elections."""
        for key in self.lifetimes.keys() - wanted:
            self.lifetimes.pop(key).close()
            self.clusters.pop(key, None)

        def start(key: tuple[Setup, int]) -> None:
            self.lifetimes[key] = self.stack.enter_context(contextlib.ExitStack())
            programs = self.options.programs[key[1] :]
            self.clusters[key] = Cluster(programs, key[0], self.options.size, self.options.dir, self.lifetimes[key])

        with ThreadPoolExecutor() as pool:
            list(pool.map(start, wanted - self.clusters.keys()))

    def measure(self, job: Job, programs: range) -> list[Result]:
        self.provide({(setup, program) for setup in job.setups.values() for program in programs})
        samples: dict[tuple[str, int], list[Figures]] = {(mode, program): [] for mode in job.setups for program in programs}
        for number in range(self.options.rounds):
            for mode, program in reversed(samples) if number % 2 else samples:
                cluster = self.clusters[job.setups[mode], program]
                try:
                    target = (MODES[mode].target or job.case.target)(cluster)
                    samples[mode, program].append(job.case.load(Round(cluster, target, self.options.seconds)))
                except FAILURES as error:
                    raise BenchmarkError(f"{mode}, {cluster.program}: {error}") from error
        results = []
        for place, (figure, pattern) in enumerate(job.case.rows.items()):
            title = pattern.format(size=f"{self.options.size:,}", keys=f"{2 * self.options.size:,}")
            for mode in job.setups:
                rounds = [[each[figure] for each in samples[mode, program]] for program in programs]
                results.append(
                    Result(job.group.title, title, MODES[mode].title, figure, job.case.chart if place < job.case.charted else "", rounds)
                )
        return results

    def run(self, jobs: list[Job], run: Run) -> None:
        """A failed load is recorded, and the others go on with new clusters."""
        for job in jobs:
            began = time.monotonic()
            alone = job.group.setup.state_check_interval and run.names[-1].startswith("Consul")
            try:
                run.results += self.measure(job, range(1 if alone else len(run.names)))
                print(f"{job.case.name}: {time.monotonic() - began:.0f} s", file=sys.stderr)
            except FAILURES as error:
                resume_interrupt(error)
                run.failures.append(f"{job.case.name}: {error}")
                print(f"error: {run.failures[-1]}", file=sys.stderr)
                self.provide(set())

    def run_sweep(self, run: Run) -> None:
        self.provide(set())
        try:
            run.sweep = sweep.run(self.options, run.names)
        except FAILURES as error:
            resume_interrupt(error)
            run.failures.append(f"sweep: {error}")

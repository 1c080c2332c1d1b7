"""A load runs one round against a cluster, and returns its figures by name. A failed request or a wrong response is an error."""

import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from .agents import Agent, cpu_seconds
from .cluster import Cluster


@dataclass(frozen=True)
class Round:
    cluster: Cluster
    target: Agent  # gets the requests
    seconds: float

    @property
    def involved(self) -> list[Agent]:
        """All servers, and a client agent only if the requests pass through it."""
        return [each for each in self.cluster.agents if each is self.target or each not in self.cluster.clients]

    def repetitions(self, most: int = 10**9) -> Iterator[int]:
        """Counts from 0 until the time is over, but at least twice."""
        deadline = time.monotonic() + self.seconds
        for n in range(most):
            if n >= 2 and time.monotonic() > deadline:
                return
            yield n


Figures = dict[str, float]  # a name ends in its unit: see report.UNITS
Load = Callable[[Round], Figures]


def cpu_us(agents: list[Agent]) -> float:
    return sum(cpu_seconds(each.process) for each in agents) * 1e6


def settle(agents: list[Agent], window: float = 0.02) -> float:
    """Waits up to 2 s for a window in which the agents use under a tenth of a core. Returns their CPU time before it, in us."""
    deadline = time.monotonic() + 2
    while True:
        before = cpu_us(agents)
        time.sleep(window)
        if cpu_us(agents) - before < window * 1e5 or time.monotonic() > deadline:
            return before


class CpuMeter:
    """Runs from idle to idle, so that work after the last response counts for the load that caused it."""

    def __init__(self, agents: list[Agent]) -> None:
        settle(agents)
        self.agents, self.before = agents, cpu_us(agents)

    def stop(self) -> float:
        return settle(self.agents) - self.before

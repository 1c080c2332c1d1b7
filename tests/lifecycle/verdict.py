"""Compares troupe's outcome of a life with Consul's."""

import dataclasses
import fcntl
import json
import pathlib
import tomllib

RECORDING = pathlib.Path(__file__).with_name("consul.json")
EXCEPTIONS = tomllib.loads(pathlib.Path(__file__).with_name("exceptions.toml").read_text())["exception"]
# Consul's time is from another run. A join or gossip sync that just misses is repeated after 30 s, and a saturated machine adds seconds.
TOLERANCE_SECONDS = 45
# For Consul itself, and for a step that has no time of Consul's.
LIMIT_SECONDS = 180


@dataclasses.dataclass
class Outcome:
    seconds: dict = dataclasses.field(default_factory=dict)  # by step; None if the cluster did not serve, which ends the life
    obstacle: str = ""  # why it did not
    faults: list = dataclasses.field(default_factory=list)  # lost writes, and forbidden access that succeeded


@dataclasses.dataclass
class Rules:
    consul: Outcome = dataclasses.field(default_factory=Outcome)
    exceptions: dict = dataclasses.field(default_factory=dict)  # by step

    def limit(self, step):
        seconds = self.consul.seconds.get(step)
        return LIMIT_SECONDS if seconds is None else seconds + TOLERANCE_SECONDS

    def holding_back(self, step):
        return self.exceptions[step]["hosts"] if step in self.exceptions else []

    def violations(self, outcome):
        for step, recorded in zip(outcome.seconds, self.consul.seconds, strict=False):
            if step != recorded:
                yield f"{step}: the recording has {recorded!r} instead; record Consul again"
                return
        for step, seconds in outcome.seconds.items():
            if seconds is None and step not in self.exceptions:
                consul = self.consul.seconds.get(step)
                comparison = "" if consul is None else f" (Consul: {consul} s)"
                yield f"{step}: does not serve within {self.limit(step):.0f} s{comparison}: {outcome.obstacle}"
        for step in self.exceptions:
            if outcome.seconds.get(step, 0) is not None or self.consul.seconds.get(step) is None or not self.consul.faults:
                yield f"{step}: the exception does not apply; it needs a step after which only Consul serves, and allows too much"
        yield from outcome.faults


def rules_for(life, consul):
    return Rules(consul, {each["step"]: each for each in EXCEPTIONS if each["life"] == life})


def recorded():
    return {life: Outcome(**fields) for life, fields in json.loads(RECORDING.read_text()).items()}


def record(life, outcome):
    with RECORDING.open("r+") as file:
        fcntl.flock(file, fcntl.LOCK_EX)  # lives run in parallel
        lives = json.load(file) | {life: {name: value for name, value in dataclasses.asdict(outcome).items() if value}}
        file.seek(0)
        file.truncate()
        file.write(json.dumps(dict(sorted(lives.items())), indent=2) + "\n")

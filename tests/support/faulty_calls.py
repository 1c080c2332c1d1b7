"""Makes library calls of a running agent or proxy fail, throw or hang: see tests/faults/faulty_calls.cpp."""

import contextlib
import re

from faults.cluster import BUILD, preloading

METRICS = {"telemetry": {"prometheus_retention_time": "1h", "disable_hostname": True}}


class FaultyCalls:
    def __init__(self, folder):
        library = BUILD / "tests" / "faults" / "faulty_calls.so"
        assert library.exists(), f"{library} is not built"
        self.file = folder / "faulty_calls"
        self.environment = {**preloading(library), "FAULTY_CALLS": str(self.file)}

    @contextlib.contextmanager
    def __call__(self, rule):
        self.file.with_suffix(".hung").unlink(missing_ok=True)
        draft = self.file.with_suffix(".new")
        draft.write_text(rule)
        draft.rename(self.file)
        try:
            yield
        finally:
            self.file.unlink()

    def has_hung(self):
        return self.file.with_suffix(".hung").exists()


def series(text, name):
    """The values of a Prometheus metric that has one label, by that label's value."""
    return {label: float(value) for label, value in re.findall(rf'^consul_{name}{{\w+="(\w+)"}} (\S+)$', text, re.M)}


def agent_series(node, name):
    return series(node.get("/v1/agent/metrics?format=prometheus").text, name)

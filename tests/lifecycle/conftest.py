from faults.conftest import scratch  # noqa: F401

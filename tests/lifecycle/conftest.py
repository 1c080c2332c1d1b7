from faults.conftest import scratch  # noqa: F401
from process.conftest import agents, pytest_runtest_makereport  # noqa: F401

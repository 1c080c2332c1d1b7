from process.conftest import agents, pytest_runtest_makereport  # noqa: F401

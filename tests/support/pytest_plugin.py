"""What the markers of pytest.ini do, and what tests/run needs of pytest: network isolation and a result file."""

import json
import pathlib

import pytest

from support.isolation import enter_loopback_network
from support.sanitizers import SANITIZER


def pytest_addoption(parser):
    parser.addoption("--isolate-workers", action="store_true", help="give each xdist worker a network namespace with only loopback")
    parser.addoption("--results", metavar="FILE", help="write the failed and skipped tests as JSON")


def pytest_configure(config):
    if hasattr(config, "workerinput"):
        if config.getoption("--isolate-workers"):
            enter_loopback_network()
    elif file := config.getoption("--results"):
        config.pluginmanager.register(Results(pathlib.Path(file), config.rootpath))


def pytest_collection_modifyitems(items):
    items.sort(key=lambda item: not item.get_closest_marker("long"))
    for item in items:
        marker = SANITIZER and item.get_closest_marker("no_sanitizer")
        if marker and marker.kwargs.get("only", SANITIZER) == SANITIZER:
            item.add_marker(pytest.mark.skip(reason=f"runs only without a sanitizer: {marker.args[0]}"))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    report = yield
    report.may_retry = not item.get_closest_marker("safety")
    return report


class Results:
    def __init__(self, file, root):
        self.file, self.root = file, root
        self.failed, self.never_retry, self.skips, self.passed = set(), set(), {}, set()

    def pytest_runtest_logreport(self, report):
        test = f"{self.root}/{report.nodeid}"
        if report.failed:
            self.failed.add(test)
            # The report of a crashed worker or of a collection error does not say what kind of test it was.
            if not getattr(report, "may_retry", False):
                self.never_retry.add(test)
        elif report.skipped:
            reason = f"expected to fail: {report.wasxfail}" if hasattr(report, "wasxfail") else report.longrepr[2]
            self.skips[report.nodeid] = reason.removeprefix("Skipped: ")
        elif report.when == "call":
            self.passed.add(test)

    pytest_collectreport = pytest_runtest_logreport

    def pytest_sessionfinish(self):
        failures = {"failed": sorted(self.failed), "never_retry": sorted(self.never_retry)}
        self.file.write_text(json.dumps({**failures, "passed": len(self.passed - self.failed), "skips": sorted(self.skips.items())}))

"""What the markers of pytest.ini do, and what tests/run needs of pytest: process ownership, network isolation and a result file."""

import collections
import json
import os
import pathlib
import shutil
import subprocess
import tempfile

import pytest

from support import process_owner
from support.crash_reports import reporting_to, take_reports
from support.isolation import enter_loopback_network
from support.sanitizers import SANITIZER
from support.usage import cpu_seconds


def pytest_addoption(parser):
    parser.addoption("--isolate-workers", action="store_true", help="give each xdist worker a network namespace with only loopback")
    parser.addoption("--results", metavar="FILE", help="write the failed and skipped tests as JSON")


def pytest_configure(config):
    config.pluginmanager.register(Processes())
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
        if item.get_closest_marker("consul") and not os.environ.get("CONSUL"):
            item.add_marker(pytest.mark.skip(reason="set CONSUL to a Consul binary"))


class Processes:
    """Charges each test with the faults and the CPU time of the processes that ran during it."""

    def __init__(self):
        self.crashes = pathlib.Path(tempfile.mkdtemp(prefix="troupe-crashes-"))
        os.environ.update(reporting_to(self.crashes))
        subprocess.Popen = process_owner.OwnedProcess
        self.used = 0

    def pytest_unconfigure(self):
        shutil.rmtree(self.crashes, ignore_errors=True)

    def pytest_collection_finish(self):
        self.used = cpu_seconds(os.getpid())

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_teardown(self, nextitem):
        try:
            return (yield)
        finally:
            if nextitem is None:
                process_owner.end_remaining_daemons()

    # Outermost, so that no xfail marker excuses a fault.
    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_runtest_makereport(self, item):
        report = yield
        report.may_retry = not item.get_closest_marker("safety")
        if report.when != "setup":
            # Also before the teardown, which takes the time of orphans out of the total.
            before, self.used = self.used, cpu_seconds(os.getpid())
            report.cpu_seconds = max(0, self.used - before)
        if report.when == "teardown":
            may_crash = bool(item.get_closest_marker("crashes"))
            faults, crashes = process_owner.take_faults(may_crash), take_reports(self.crashes)
            if faults := faults + ([] if may_crash else crashes):
                report.outcome, report.may_retry = "failed", False
                report.longrepr = "\n\n".join([*faults, report.longreprtext])
        return report


class Results:
    def __init__(self, file, root):
        self.file, self.root = file, root
        self.failed, self.never_retry, self.skips, self.passed = set(), set(), {}, set()
        self.cpu, self.causes = collections.Counter(), {}

    def pytest_runtest_logreport(self, report):
        test = f"{self.root}/{report.nodeid}"
        self.cpu[report.nodeid] += getattr(report, "cpu_seconds", 0)
        if report.failed:
            self.failed.add(test)
            crash = getattr(report.longrepr, "reprcrash", None)
            self.causes.setdefault(report.nodeid, (crash.message if crash else report.longreprtext).partition("\n")[0][:300])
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
        failures = {"failed": sorted(self.failed), "never_retry": sorted(self.never_retry), "causes": self.causes}
        others = {"passed": len(self.passed - self.failed), "skips": sorted(self.skips.items()), "cpu": self.cpu}
        self.file.write_text(json.dumps(failures | others))

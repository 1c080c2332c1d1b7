"""The Go client's own tests under a Consul server: one that fails at a troupe client also fails at a Consul client, or is listed."""

import pathlib
import re

import pytest
from clients.official import run as official

from support.agent import BINARY
from under_consul.cluster import CONSUL
from under_consul.test_same_results import Comparison

JOBS = 3


def observe_tests(folder, binary, tests):
    """The status of a failed test is the line of its first failure, if it prints one."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("CLIENT", binary)
        runner = official.runner(official.compiled(), pathlib.Path(__file__).with_name("split_agent.py"), folder)
    failed = runner.run_all(tests, JOBS)
    assert not [output for output in failed.values() if official.AGENT_FAULT.search(output)]
    return {test: {"status": re.search(r"\w+_test\.go:\d+|FAIL|$", failed[test])[0] if test in failed else "passed"} for test in tests}


@pytest.mark.consul
def test_the_go_clients_tests(tmp_path):
    tests = re.findall(r"^\w.*", (official.HERE / "must_pass.txt").read_text(), re.M)
    failed = {test: seen for test, seen in observe_tests(tmp_path / "troupe", BINARY, tests).items() if seen["status"] != "passed"}
    assert len(failed) < len(tests) / 3, "too few tests pass for a comparison"
    Comparison("go", observe_tests(tmp_path / "consul", CONSUL, list(failed))).check_troupe(failed)

"""The jobs of every section, in the order in which they start."""

import os

from runner.jobs import Ctest, GoTest, Job, Pytest
from runner.paths import BUILD, CORES, PYTHON, TESTS

DEFAULT = "lint unit process tidy package faults gossip conformance acl python go official plugged runner".split()
OPTIONAL = ["upgrade"]

# These run once more, in datacenters that `troupe secure` has made.
SECURED = "client_agent joining operator health_checks sessions"
QUICK = "start blocking sessions client_agent health_checks config_entries write_permissions acl_commands dns_queries joining"
SLOW_UNIT_TESTS = r"clusters_under_faults|gossip_(simulation|member_pool|member_serf)_test|simulation_sanitized"


def process_files(names):
    return [TESTS / f"process/test_{name}.py" for name in names.split()]


def lint(with_tidy):
    arguments = [TESTS / "runner/lint", *(["--tidy"] if with_tidy else [])]
    return Job(section="lint", arguments=arguments, needs=("python", "js"), isolate=False)


def python_client(library):
    environment = {"CONSUL_LIBRARY": str(PYTHON / library)}
    return Pytest(section="python", detail=library, arguments=[TESTS / "clients/python"], environment=environment)


def conformance():
    return Pytest(section="conformance", arguments=[TESTS / "conformance"], options=("-s",))


def all_jobs(slots, with_tidy):
    """The longest start first. The fault tests load the machine, so they come last, beside sections that only wait."""
    half, quarter = max(1, slots // 2), max(1, slots // 4)
    fault_workers = max(1, slots * 3 // 8)
    faults = {"section": "faults", "arguments": [TESTS / "faults"], "as_root": True, "needs": ("kubernetes",)}
    process = {"section": "process", "needs": ("python", "seaweedfs", "kubernetes")}
    official = ["python3", TESTS / "clients/official/run.py", os.environ["TROUPE"], f"--jobs={quarter}"]
    plugged_path = {"PATH": f"{BUILD / 'plugged'}:{os.environ['PATH']}"}
    return [
        # It takes only the CPU time that the tests leave.
        Job(section="tidy", arguments=["nice", "-n19", TESTS / "tidy/clang_tidy", BUILD, "--new"], slots=0, isolate=False),
        Ctest(section="unit", arguments=[], slots=min(CORES, quarter)),
        Pytest(**process, arguments=[TESTS / "process"], options=("-m", "not alone"), workers=half, slots=half, timeout=300),
        GoTest(section="official", arguments=official, slots=quarter, needs=("official",)),
        lint(with_tidy),
        # mmdebstrap needs the network; the tests create their own namespaces.
        Pytest(section="package", arguments=[TESTS / "package"], timeout=600, isolate=False, needs=("python", "kubernetes")),
        Pytest(section="acl", arguments=[TESTS / "acl_matrix"], timeout=600),
        Pytest(section="plugged", arguments=[TESTS / "plugged"], timeout=900, needs=("python", "plugged"), environment=plugged_path),
        Pytest(**process, detail="SEALED=1", arguments=process_files(SECURED), environment={"SEALED": "1"}),
        Pytest(section="runner", arguments=[TESTS / "runner"]),
        conformance(),
        GoTest(section="go", arguments=["go", "test", "-C", TESTS / "clients/go", "-v", "-count=1", "./..."], needs=("go",)),
        Pytest(section="gossip", arguments=[TESTS / "gossip"]),
        python_client("python-consul2"),
        python_client("python-consul"),
        Pytest(**faults, options=("-m", "not alone"), workers=fault_workers, slots=max(1, slots * 5 // 8)),
        Pytest(**faults, detail="alone", options=("-m", "alone", "-s"), alone=True),
        Pytest(**process, detail="alone", arguments=[TESTS / "process"], options=("-m", "alone"), alone=True),
        Pytest(section="upgrade", arguments=[TESTS / "upgrade"], options=("-s",), timeout=600, needs=("python", "upgrade"), alone=True),
    ]


def quick_jobs(slots):
    half = max(1, slots // 2)
    return [
        Ctest(section="unit", detail="quick", arguments=["-E", SLOW_UNIT_TESTS], slots=min(CORES, half)),
        Pytest(section="process", detail="quick", arguments=process_files(QUICK), workers=half, slots=half),
        conformance(),
    ]

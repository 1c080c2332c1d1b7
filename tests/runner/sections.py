"""The jobs of every section, in order of priority. prerequisites.py has their needs and explains the locks."""

import itertools
import os

from runner.jobs import AGENT_AND_PYTHON, Ctest, GoTest, Job, OfficialTests, Pytest
from runner.paths import BUILD, CORES, PYTHON, TESTS, marked_files
from runner.previous import previous_jobs
from runner.sanitize import SANITIZERS, sanitize_jobs
from upgrade.old_release import RELEASES

DEFAULT = "unit process faults lifecycle gossip conformance acl sweeps under-consul python go official plugged runner".split()
CI = "lint tidy sanitized package roots".split()
UPGRADES = [f"upgrade-{release}" for release in RELEASES]
ROOTS = ["debian12", "debian13"]
RELEASE = [
    *UPGRADES,
    "previous",
    "consul",
    "integrations",
    "full-size",
    "full-tidy",
    "seeds",
    "soak",
    "sanitize-address",
    "sanitize-thread",
    *ROOTS,
    "arm64",
    "dockerfile",
]

# These run once more, in datacenters that `troupe secure` has made.
SECURED = "client_agent joining operator health_checks sessions"
# These wait for the target test_programs; the other process tests need only the agent.
USE_PROGRAMS = """ca_lifecycle crashes disk_errors enrollment every_message exceptions expired_certificates fleet key_metrics many_cores
overload read_your_writes request_simulation slow_finalize slow_replay slow_restore status_conditions troubleshoot watchdog wrong_clocks"""
QUICK = "start blocking sessions client_agent health_checks config_entries write_permissions acl_commands dns_queries joining"
SLOW_UNIT_TESTS = r"clusters_under_faults|simulation_gossip_test|gossip_member_(pool|serf)_test"
SEEDED = "read_properties envoy_properties data_integrity every_input every_message kv_history_by_seed"
LONG_RUNS = {
    "PROPERTY_STEPS": "800",
    "INPUT_SECONDS": "300",
    "DAY_SECONDS": "300",
    "CHAOS_RUNS": "30",
    "CHAOS_SECONDS": "120",
    "GUARD_RUNS": "20",
}
# Lives mostly wait, so their number does not depend on the cores.
PARALLEL_LIVES = 8
SIMULATED_CLUSTERS = 5000
SIMULATED_REQUEST_RUNS = 2000
SIMULATE_REQUESTS = BUILD / "tests/simulation/requests/simulate_requests"
INTEGRATIONS = TESTS / "plugged/release"

PROGRAMS = (*AGENT_AND_PYTHON, "build test_programs")
LINTERS = "install lint packages"
# The lock puts these after the builds, which tests are waiting for.
AFTER_BUILDS = {"needs": ("build troupe", LINTERS), "locks": ("compiler",), "slots": 0, "isolate": False}


def process_files(names):
    """File names are unique across the folders of process/."""
    files = {file.name: file for file in TESTS.glob("process/*/test_*.py")}
    return [files[f"test_{name}.py"] for name in names.split()]


def python_client(library):
    environment = {"CONSUL_LIBRARY": str(PYTHON / library)}
    return Pytest(section="python", detail=library, arguments=[TESTS / "clients/python"], environment=environment)


def conformance():
    return Pytest(section="conformance", arguments=[TESTS / "conformance"], options=("-s",))


def unit(slots, *options):
    return Ctest(section="unit", arguments=["-LE", "sanitized", *options], slots=slots, needs=("build unit_tests",), locks=("load",))


def lives(section, *options, **more):
    common = {"arguments": [TESTS / "lifecycle"], "as_root": True, "workers": PARALLEL_LIVES, "timeout": 1800}
    return Pytest(section=section, options=options, **common, **more)


def default_jobs(slots):
    """The longest start first. The fault tests load the machine, so they come last, beside sections that only wait."""
    half, quarter = max(1, slots // 2), max(1, slots // 4)
    faults = {
        "section": "faults",
        "arguments": [TESTS / "faults"],
        "as_root": True,
        "needs": (*PROGRAMS, "prepare kubernetes", "prepare oidc", "prepare plugged"),
    }
    process = {"section": "process", "arguments": [TESTS / "process"]}
    servers = ("prepare seaweedfs", "prepare kubernetes", "prepare oidc")
    not_alone, late = ("-m", "not alone and not consul"), process_files(USE_PROGRAMS)
    early = (*not_alone, *(f"--ignore={file}" for file in late))
    official = ["python3", TESTS / "clients/official/run.py", os.environ["TROUPE"], f"--jobs={quarter}"]
    go = ["go", "test", "-C", TESTS / "clients/go", "-v", "-count=1", "./..."]
    plugged_path = f"{BUILD / 'plugged'}:{os.environ['PATH']}"
    plugged = {"needs": (*AGENT_AND_PYTHON, "prepare plugged", "prepare vault", "prepare opentofu"), "environment": {"PATH": plugged_path}}
    return [
        Pytest(**process, options=early, workers=half, slots=half, timeout=300, needs=(*AGENT_AND_PYTHON, *servers)),
        unit(min(CORES, quarter)),
        OfficialTests(section="official", arguments=official, slots=quarter, needs=("build troupe", "prepare official")),
        Pytest(section="acl", arguments=[TESTS / "acl_matrix"], options=not_alone, timeout=600),
        lives("lifecycle", "-m", "not consul"),
        Pytest(section="sweeps", arguments=[TESTS / "sweeps"], options=not_alone, timeout=900),
        Pytest(section="under-consul", arguments=[TESTS / "under_consul"], options=not_alone, timeout=300),
        Pytest(section="plugged", arguments=[TESTS / "plugged"], options=(f"--ignore={INTEGRATIONS}",), timeout=900, **plugged),
        Pytest(section="process", detail="SEALED=1", arguments=process_files(SECURED), environment={"SEALED": "1"}),
        Pytest(section="process", detail="programs", arguments=late, options=not_alone, timeout=300, needs=PROGRAMS, locks=("load",)),
        Pytest(section="runner", arguments=[TESTS / "runner"]),
        conformance(),
        GoTest(section="go", arguments=go, needs=("build troupe", "prepare go")),
        Pytest(section="gossip", arguments=[TESTS / "gossip"], needs=PROGRAMS),
        python_client("python-consul2"),
        python_client("python-consul"),
        Pytest(**faults, options=not_alone, workers=slots * 3 // 8, slots=max(1, slots * 5 // 8), locks=("load",)),
        Pytest(**faults, detail="alone", options=("-m", "alone", "-s"), alone=True),
        Pytest(**process, detail="alone", options=("-m", "alone"), alone=True, needs=(*PROGRAMS, *servers)),
    ]


def ci_jobs(slots, tidy_all):
    # mmdebstrap needs the network; these tests create their own namespaces.
    online = {"isolate": False, "timeout": 1200}
    package_needs = (*AGENT_AND_PYTHON, "build all", "prepare kubernetes")
    cores = min(CORES, max(1, slots // 4))
    return [
        Job(section="lint", arguments=[TESTS / "runner/lint"], needs=(LINTERS, "prepare python", "prepare js"), isolate=False),
        Job(section="lint", detail="unity", arguments=["python3", TESTS / "tidy/check_unity.py", BUILD], **AFTER_BUILDS),
        Job(section="lint", detail="rebuilds", arguments=["python3", TESTS / "tidy/check_rebuilds.py", BUILD], **AFTER_BUILDS),
        Job(section="tidy", arguments=[TESTS / "tidy/clang_tidy", BUILD, *(["--all"] if tidy_all else [])], idle=True, **AFTER_BUILDS),
        Pytest(section="roots", arguments=[TESTS / "roots/test_configure.py"], needs=("prepare python",), **online),
        Pytest(section="package", arguments=[TESTS / "package"], needs=package_needs, locks=("apt",), **online),
        Ctest(section="sanitized", arguments=["-L", "sanitized"], slots=cores, needs=("build sanitized_tests",), locks=("load",)),
    ]


def seed_ranges(seed, count):
    """One for each core, since a simulation has one thread."""
    return itertools.pairwise(seed * count + count * core // CORES for core in range(CORES + 1))


def simulation_jobs(seed):
    for first, end in seed_ranges(seed, SIMULATED_CLUSTERS):
        simulate = [BUILD / "tests/simulation/simulate", "raft", f"--seeds={first}..{end - 1}"]
        yield Job(section="seeds", detail=f"raft from {first}", arguments=simulate, needs=("build test_programs",))


def request_simulation_jobs(seed):
    for first, end in seed_ranges(seed, SIMULATED_REQUEST_RUNS):
        simulate = [SIMULATE_REQUESTS, str(first), str(end - first)]
        yield Job(section="seeds", detail=f"requests from {first}", arguments=simulate, needs=("build test_programs",))


def seeded_jobs(seed):
    environment = LONG_RUNS | {f"{name}_SEED": str(seed) for name in ("PROPERTY", "DAMAGE", "INPUT", "DAY", "HISTORY")}
    environment["CHAOS_SEED"] = environment["GUARD_SEED"] = str(seed * 1000)
    long = {"section": "seeds", "environment": environment, "needs": PROGRAMS, "timeout": 3600, "alone": True}
    fresh_lives = {"LIFECYCLE_SEED": str(seed * 1000), "LIFECYCLE_RUNS": "20"}
    with_last_release = {"needs": (*PROGRAMS, f"build {list(RELEASES)[-1]}")}
    return [
        *simulation_jobs(seed),
        *request_simulation_jobs(seed),
        Pytest(**long, detail="process", arguments=process_files(SEEDED), workers=CORES),
        Pytest(**long, detail="guards", arguments=sorted(TESTS.glob("process/*/*_guards_by_seed.py")), as_root=True, workers=CORES),
        Pytest(**long, detail="day", arguments=[TESTS / "faults/test_day.py"], as_root=True),
        Pytest(**long | with_last_release, detail="chaos", arguments=[TESTS / "faults/test_chaos.py"], as_root=True, workers=CORES),
        lives("seeds", "-m", "not consul", "-k", "test_life and seed_", detail="lives", environment=fresh_lives, alone=True),
    ]


def full_size_jobs():
    """What CI runs at a small size (support/sizes.py, support/sizes.hpp)."""
    full = {"section": "full-size", "environment": {"FULL_SIZE": "1"}, "alone": True}
    scaled = {"arguments": marked_files("scaled"), "options": ("-m", "scaled"), "needs": (*PROGRAMS, "prepare kubernetes")}
    return [
        Ctest(**full, detail="unit", arguments=[], slots=CORES, needs=("build unit_tests", "build sanitized_tests")),
        Pytest(**full, **scaled, detail="processes", timeout=900, as_root=True),
    ]


def release_jobs(slots, seed):
    def part(section, path, keyword, **more):
        options = ("-s", "-k", keyword)
        return Pytest(section=section, arguments=[TESTS / path], options=options, alone=True, live=True, **more)

    go_tests = (*PROGRAMS, "prepare official")
    with_consul = [file for file in marked_files("consul") if file.parent.name != "lifecycle"]
    image_tools = (*AGENT_AND_PYTHON, "prepare kubernetes", "install buildah")
    integrations = (*AGENT_AND_PYTHON, "prepare integrations", "prepare vitess", "prepare keycloak")
    return [
        *(part(f"upgrade-{old}", "upgrade", old, timeout=600, needs=(*AGENT_AND_PYTHON, f"build {old}")) for old in RELEASES),
        *previous_jobs(slots),
        Pytest(section="consul", arguments=with_consul, options=("-m", "consul"), timeout=1800, alone=True, needs=go_tests),
        lives("consul", "-m", "consul", detail="lives", alone=True),
        Pytest(section="integrations", arguments=[INTEGRATIONS], timeout=900, needs=integrations),
        *full_size_jobs(),
        Job(section="full-tidy", arguments=[TESTS / "tidy/clang_tidy", BUILD, "--new"], idle=True, **AFTER_BUILDS),
        *seeded_jobs(seed),
        part("soak", "soak", ""),
        *sanitize_jobs(SANITIZERS, [], slots),
        *(part(root, "roots/test_first_run.py", root, timeout=7200, needs=("prepare python",), isolate=False) for root in ROOTS),
        part("arm64", "roots/test_arm64.py", "", timeout=7200, isolate=False),
        part("dockerfile", "package/test_image.py", "", timeout=7200, needs=image_tools, isolate=False, environment={"DOCKERFILE": "1"}),
    ]


def quick_jobs(slots):
    half = max(1, slots // 2)
    return [
        unit(min(CORES, half), "-E", SLOW_UNIT_TESTS),
        Pytest(section="process", detail="quick", arguments=process_files(QUICK), workers=half, slots=half),
        conformance(),
    ]

"""The installs and builds that test jobs need.

Locks: `apt` for whatever may install a package, `compiler` for jobs that use every core, and `load` for those that would make
each other's tests miss deadlines.
"""

import dataclasses

from runner.jobs import Job
from runner.paths import DEPLOY_BUILD, TESTS
from runner.previous import TREE
from runner.sanitize import SANITIZERS, build_folder
from upgrade.old_release import RELEASES

PACKAGES = "install test packages"
# Packages have jobs of their own, so builds need no apt lock.
NO_APT = {"SKIP_PACKAGES": "1"}


def step(name, arguments, needs=(PACKAGES,), slots=0, **more):
    return Job(section=name, arguments=arguments, needs=needs, slots=slots, isolate=False, **more)


def prepare(name, **more):
    return step(f"prepare {name}", [TESTS / "runner/prepare", name], **more)


def build(target, **more):
    return step(f"build {target}", [DEPLOY_BUILD, "--with", "test", target], locks=("compiler",), environment=NO_APT, **more)


def sanitized_agent(kind):
    environment = {**NO_APT, "SANITIZE": SANITIZERS[kind], "BUILD_DIR": str(build_folder(kind))}
    return step(f"build sanitize-{kind}", [DEPLOY_BUILD, "troupe"], locks=("compiler",), environment=environment, live=True)


def old_agent(release):
    return step(f"build {release}", ["python3", TESTS / "upgrade/old_release.py", release], locks=("apt", "compiler"), live=True)


def builds():
    """What --no-build omits. `all` is the last in its folder: the package tests, which need it, would block on a running build."""
    return [
        step(PACKAGES, [DEPLOY_BUILD, "--with", "test", "--install-only"], needs=(), locks=("apt",), live=True),
        step("install lint packages", [DEPLOY_BUILD, "--with", "lint", "--install-only"], locks=("apt",)),
        build("troupe", live=True),
        *(build(target, idle=True) for target in ("test_programs", "unit_tests", "sanitized_tests", "all")),
        *(sanitized_agent(kind) for kind in SANITIZERS),
        step("build instrumented CAF", [TESTS / "runner/instrumented_caf", build_folder("thread") / "caf"], locks=("compiler",)),
    ]


def preparations():
    compiles = {"locks": ("load",), "slots": 2}
    return [
        step("install plugged packages", [TESTS / "plugged/install"], locks=("apt",)),
        step("install buildah", [DEPLOY_BUILD, "--with", "buildah", "--install-only"], locks=("apt",)),
        step("prepare previous", [TESTS / "runner/prepare", "previous", list(RELEASES)[-1], TREE], needs=()),
        prepare("python"),
        prepare("js"),
        prepare("oidc"),
        prepare("keycloak", needs=("install plugged packages",)),
        prepare("kubernetes", locks=("micromamba",)),
        prepare("seaweedfs", locks=("micromamba",)),
        prepare("vault", locks=("micromamba",)),
        prepare("opentofu", locks=("micromamba",)),
        prepare("integrations", locks=("micromamba",)),
        prepare("go_compiler", needs=("prepare python",)),
        prepare("official", needs=("prepare go_compiler",), **compiles),
        prepare("plugged", needs=("prepare go_compiler", "install plugged packages"), **compiles),
        prepare("go", needs=("prepare go_compiler",), **compiles),
        prepare("vitess", needs=("prepare go_compiler",), **compiles),
    ]


def with_prerequisites(jobs, no_build=False):
    """The jobs, preceded by all that they need."""
    steps = {job.name: job for job in [*map(old_agent, RELEASES), *builds(), *preparations()]}
    omitted = {job.name for job in builds()} if no_build else set()
    needed = [need for job in jobs for need in job.needs]
    for need in needed:
        needed += steps[need].needs
    chosen = [job for name, job in steps.items() if name in needed and name not in omitted]
    return [dataclasses.replace(job, needs=set(job.needs) - omitted) for job in [*chosen, *jobs]]

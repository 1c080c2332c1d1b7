"""deploy/build and its helpers, on a tiny CMake project. tests/roots covers the real project and the real apt."""

import fcntl
import os
import pathlib
import shutil
import signal
import subprocess
import sys

import pytest

from support.agent import wait_for

DEPLOY = pathlib.Path(__file__).resolve().parents[2] / "deploy"
GIB = 1 << 30
PROJECT = r"""
cmake_minimum_required(VERSION 3.25)
project(tiny NONE)
file(APPEND ${CMAKE_SOURCE_DIR}/runs "${TROUPE_TESTS},${TROUPE_BENCHMARKS},${TROUPE_WERROR},${CMAKE_BUILD_TYPE}\n")
if(DEFINED ENV{BROKEN})
  find_package(Absent REQUIRED)
endif()
add_custom_target(troupe ALL COMMAND sh step WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
add_custom_target(gossip_scale_virtual)
"""


class Checkout:
    def __init__(self, path):
        self.path = path
        self.environment = {"PATH": f"{path}/bin:{os.environ['PATH']}", "SKIP_PACKAGES": "1", "TMPDIR": str(path), "JOBS": "1"}
        for name in ("build", "dependencies", "jobs", "package", "packages.txt"):
            self.write(f"deploy/{name}", (DEPLOY / name).read_text())
        self.write("CMakeLists.txt", PROJECT)
        self.write("step", "touch built")

    def write(self, name, text):
        file = self.path / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(f"{text}\n")
        file.chmod(0o755)

    def fake(self, program, script):
        self.write(f"bin/{program}", f"#!/bin/sh\n{script}")

    def run(self, command, status=0):
        done = subprocess.run(command, shell=True, cwd=self.path, env=self.environment, capture_output=True, text=True, timeout=120)
        assert done.returncode == status, done.stdout + done.stderr
        return done.stdout + done.stderr


@pytest.fixture
def checkout(tmp_path):
    return Checkout(tmp_path / "my src")


def full_log(output):
    return pathlib.Path(output.split("Full log: ")[1].strip()).read_text()


@pytest.mark.parametrize(
    ("command", "status", "message"),
    [
        ("deploy/build --help", 0, "--configure-only"),
        ("deploy/build --fast", 2, "unknown option --fast"),
        ("deploy/build --with", 2, "requires a section"),
        ("deploy/build --with tests", 2, "unknown section 'tests'"),
        ("deploy/package . --quick", 2, "unexpected arguments"),
        ("deploy/package --arch", 2, "--arch must be arm64, not ''"),
        ("deploy/package --arch riscv64", 2, "--arch must be arm64, not 'riscv64'"),
        ("deploy/build --arch arm64 --with test", 2, "excludes --with"),
        ("JOBS=0 deploy/build", 2, "JOBS must be"),
        ("JOBS=2x deploy/build", 2, "JOBS must be"),
        ("WERROR=yes deploy/build", 2, "WERROR must be"),
        ("SANITIZE=adress deploy/build", 2, "SANITIZE must be"),
        ("BUILD_TYPE=fast deploy/build", 2, "BUILD_TYPE must be"),
        ("BUILD_DIR=step/build deploy/build", 1, "Cannot write to step/build"),
    ],
)
def test_help_and_bad_input_start_no_build(checkout, command, status, message):
    assert message in checkout.run(command, status)
    assert not (checkout.path / "build").exists()


@pytest.mark.parametrize(("option", "folder", "kind"), [("", "build/optimized", "Optimized"), ("--quick", "build", "")])
def test_a_package_is_optimized_in_its_own_folder(checkout, option, folder, kind):
    checkout.write("step", "exit 1")
    assert f"/{folder}/failed.log" in checkout.run(f"deploy/package {option}", 1)
    assert (checkout.path / "runs").read_text() == f",,,{kind}\n"


def test_options_persist_and_cmake_runs_only_when_one_changes(checkout):
    for command in ("{}", "{} --with bench", "WERROR=1 {} --with test", "WERROR=0 BUILD_TYPE=Debug {}"):
        checkout.run(command.format("deploy/build --configure-only"))
        checkout.run(command.format("deploy/build --configure-only"))
    assert not (checkout.path / "built").exists()
    assert checkout.run("deploy/build") == ""
    assert (checkout.path / "built").exists()
    assert checkout.run("cat runs").split() == [",,,", ",ON,,", "ON,ON,ON,", "ON,ON,OFF,Debug"]


def test_a_failed_configure_is_explained_and_repeated(checkout):
    checkout.run("deploy/build")
    for _ in range(2):
        output = checkout.run("BROKEN=1 deploy/build --with test", 1)
        assert "Configuring failed" in output and "Absent" in output and "building.md" in output
    checkout.run("deploy/build --with test")


def test_a_copied_build_folder_does_not_build_the_original(checkout):
    checkout.run("deploy/build")
    copy = shutil.copytree(checkout.path, checkout.path.with_name("copy"))
    assert f"remove {copy}/build" in checkout.run("../copy/deploy/build", 1)


@pytest.mark.parametrize(
    ("step", "message"),
    [
        ("echo 'int a = mistake;' | c++ -xc++ -fsyntax-only -", "'mistake' was not declared"),
        ("c++ -wrapper 'sh,-c,kill -9 $$' -xc++ -fsyntax-only /dev/null", "Lower JOBS"),
        ("cat step >/dev/full", "The disk is full"),
        ("false", "FAILED: CMakeFiles/troupe"),
    ],
)
def test_a_failed_step_is_explained_in_a_few_lines(checkout, step, message):
    checkout.write("step", f"seq 500; {step}")
    output = checkout.run("deploy/build", 1)
    assert message in output and len(output.splitlines()) <= 16
    assert "\n500\n" in full_log(output)


def test_an_interrupt_is_not_called_an_error(checkout):
    checkout.write("step", "touch started; exec sleep 60")
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    # A shell cannot trap a signal that it inherits as ignored, as from a runner in the background.
    command = ["env", "--default-signal=INT", "deploy/build"]
    with subprocess.Popen(command, cwd=checkout.path, env=checkout.environment, start_new_session=True, **pipes) as build:
        wait_for((checkout.path / "started").exists, 60, what="the build")
        os.killpg(build.pid, signal.SIGINT)
        output = build.communicate(timeout=60)[0]
    assert build.returncode == -signal.SIGINT and "Interrupted" in output and "failed" not in output, output


def test_a_warning_is_shown(checkout):
    checkout.write("step", "echo 'a.cpp: warning: unused'")
    assert "warning: unused" in checkout.run("deploy/build")


def test_an_unknown_target_suggests_the_options(checkout):
    assert "--with test" in checkout.run("deploy/build kv_test", 1)


def test_a_build_holds_the_lock_and_waits_for_it(checkout):
    checkout.write("step", "! flock -n build/ninja.lock true")
    checkout.run("deploy/build")
    with open(checkout.path / "build/ninja.lock") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        build = subprocess.Popen([checkout.path / "deploy/build"], env=checkout.environment, stderr=subprocess.PIPE, text=True)
        assert "Waiting for another build" in build.stderr.readline()
    assert build.wait(120) == 0


@pytest.mark.parametrize(
    ("update", "install", "status", "message"),
    [
        ("fail Failed to fetch", '[ "$DEBIAN_FRONTEND" = noninteractive ]', 0, "Installing absent"),
        ("fail Failed to fetch", "fail Unable to locate", 1, "update failed:\nE: Failed to fetch\nCheck the network"),
        ("true", "fail Unable to locate", 1, "install failed:\nE: Unable to locate\n"),
        ("true", "fail No space left on device", 1, "the disk is full"),
    ],
)
def test_apt_through_sudo(checkout, update, install, status, message):
    checkout.write("deploy/packages.txt", "[build]\ndpkg\nabsent\n[lint]\nunwanted")
    checkout.fake("id", "echo 1000")
    # It resets the environment as sudo does, and leaves the host's policy-rc.d alone.
    checkout.fake("sudo", 'case $1 in install) cat >/dev/null ;; rm) ;; *) exec env -i PATH="$PATH" "$@" ;; esac')
    checkout.fake("apt-get", f'fail() {{ seq 500; echo "E: $*"; exit 100; }}; case $* in *update*) {update} ;; *) {install} ;; esac')
    output = checkout.run("SKIP_PACKAGES=0 deploy/build --install-only", status)
    assert output.startswith("Installing absent\n") and message in output and len(output.splitlines()) <= 10
    assert status == 0 or "\n500\n" in full_log(output)


V2_MEMORY = {"a/b/memory.max": "max", "a/b/memory.current": 0, "a/memory.max": 40 * GIB, "a/memory.current": 39 * GIB}
V1_MEMORY = {"memory/memory.limit_in_bytes": 40 * GIB, "memory/memory.usage_in_bytes": 39 * GIB}


def count_jobs(checkout, available_gib, cgroup_files, command="JOBS= deploy/jobs"):
    checkout.fake("nproc", "echo 64")
    checkout.write("proc/meminfo", f"MemAvailable: {int(available_gib * GIB / 1024)} kB")
    checkout.write("proc/self/cgroup", "2:memory:/a/b\n1:cpu,cpuacct:/a/b\n0::/a/b")
    for name, text in cgroup_files.items():
        checkout.write(f"sys/fs/cgroup/{name}", text)
    return checkout.run(f"TROUPE_TEST_SYSROOT=. {command}")


@pytest.mark.parametrize(
    ("files", "jobs"),
    [
        ({"a/b/cpu.max": "max 100000", "a/cpu.max": "250000 100000", "cpu.max": "800000 100000"}, 3),
        ({"cpu,cpuacct/cpu.cfs_quota_us": 50000, "cpu,cpuacct/cpu.cfs_period_us": 100000}, 1),
        ({"cpu,cpuacct/cpu.cfs_quota_us": -1, "cpu,cpuacct/cpu.cfs_period_us": 100000}, 64),
        ({**V1_MEMORY, "memory/memory.limit_in_bytes": 2**63 - 4096}, 64),
    ],
)
def test_a_cpu_quota_bounds_the_jobs(checkout, files, jobs):
    assert int(count_jobs(checkout, 1000, files)) == jobs


@pytest.mark.parametrize(
    "files",
    [
        {**V2_MEMORY, "a/memory.stat": f"active_file {5 * GIB}\ninactive_file {6 * GIB}"},
        {**V1_MEMORY, "memory/memory.stat": f"active_file 0\ntotal_active_file {5 * GIB}\ntotal_inactive_file {6 * GIB}"},
    ],
)
def test_a_memory_limit_bounds_the_jobs_and_page_cache_counts_as_free(checkout, files):
    assert 1 < int(count_jobs(checkout, 12, {})) == int(count_jobs(checkout, 1000, files)) < 64


def test_too_little_memory_gives_one_job_and_a_warning(checkout):
    assert count_jobs(checkout, 0.5, {}).startswith("1\nWarning: 512 MiB")
    assert count_jobs(checkout, 0.5, {}, "JOBS=7 deploy/jobs") == "7\n"
    assert count_jobs(checkout, 0.5, {}, "JOBS=7 deploy/jobs --cores") == "64\n"


def test_affinity_bounds_the_jobs(checkout):
    assert checkout.run(f"OMP_NUM_THREADS=9 JOBS= taskset -c {min(os.sched_getaffinity(0))} deploy/jobs --cores") == "1\n"


def test_the_demo_finds_the_build_folder_and_names_missing_tools(checkout):
    checkout.write("other/deploy/agent/troupe", "")
    for options, package in ([], "curl"), (["--mesh"], "util-linux"):
        environment = {"PATH": str(checkout.path), "BUILD_DIR": str(checkout.path / "other")}
        done = subprocess.run([sys.executable, DEPLOY / "demo", *options], env=environment, capture_output=True, text=True)
        assert done.returncode == 1 and "apt-get install" in done.stderr and package in done.stderr


@pytest.mark.parametrize(
    ("os_release", "status", "message"),
    [
        ('PRETTY_NAME="Ubuntu 22.04"\nVERSION_CODENAME=jammy', 1, "Ubuntu 22.04 cannot build troupe"),
        ('PRETTY_NAME="Linux Mint 21"\nVERSION_CODENAME=vanessa\nUBUNTU_CODENAME=jammy', 1, "Linux Mint 21 cannot build troupe"),
        ('PRETTY_NAME="Debian 11"\nVERSION_CODENAME=bullseye', 1, "Debian 11 cannot build troupe"),
        ('PRETTY_NAME="Ubuntu 24.04"\nVERSION_CODENAME=noble', 0, "Building on Ubuntu 24.04 is untested"),
        ('PRETTY_NAME="Debian 13"\nVERSION_CODENAME=trixie', 0, "Installing absent"),
    ],
)
def test_a_distribution_that_cannot_build_is_refused_before_apt_runs(checkout, os_release, status, message):
    checkout.write("os-release", os_release)
    checkout.write("deploy/dependencies", (DEPLOY / "dependencies").read_text().replace("/etc/os-release", "os-release"))
    checkout.write("deploy/packages.txt", "[build]\nabsent")
    checkout.fake("id", "echo 1000")
    checkout.fake("sudo", "cat >/dev/null; touch ran-apt")
    output = checkout.run("SKIP_PACKAGES=0 deploy/build --install-only </dev/null", status)
    assert message in output
    assert ("--target tarball" in output, (checkout.path / "ran-apt").exists()) == (status == 1, status == 0)


@pytest.fixture
def cross(checkout):
    """An amd64 host that has built natively. The file `commands` lists what would change it."""
    checkout.write("deploy/packages.txt", "[build]\ncmake\nlibcaf-dev\nlibssl-dev\nlibyaml-dev\n[arm64]\nqemu-user")
    checkout.write("deploy/cmake/arm64.cmake", "set(CMAKE_SYSTEM_NAME Linux)")
    installed = "cmake amd64", "libcaf-dev amd64", "libssl-dev amd64", "libyaml-dev amd64", "libyaml-dev arm64"
    listing = "; ".join(f"echo installed {each}" for each in installed)
    checkout.fake("dpkg-query", f"case $* in *Depends*) echo 'libcaf-core0.17 (= 1), libcaf-io0.17 (= 1)' ;; *) {listing} ;; esac")
    checkout.fake("dpkg", "echo amd64")
    checkout.fake("uname", "echo x86_64")
    checkout.fake("id", "echo 1000")
    checkout.fake("sudo", 'case $1 in install) cat >/dev/null ;; dpkg|env) echo "$*" >>commands ;; esac')
    checkout.fake("apt-get", 'echo "E: no $2"; exit 100')
    return checkout


def test_a_cross_build_installs_only_missing_arm64_libraries_and_downloads_caf(cross):
    assert cross.run("SKIP_PACKAGES=0 deploy/build --install-only") == ""
    output = cross.run("SKIP_PACKAGES=0 deploy/build --arch arm64", 1)
    add, update, install = cross.run("cat commands").splitlines()
    assert add == "dpkg --add-architecture arm64" and " update " in update
    assert install.endswith("--no-remove install --no-install-recommends libssl-dev:arm64 qemu-user")
    assert "Downloading libcaf-core0.17:arm64 failed:\nE: no libcaf-core0.17:arm64\n" in output


@pytest.mark.parametrize(
    ("machine", "options", "folder"),
    [
        ("x86_64", "--arch arm64", "build/optimized/arm64"),
        ("x86_64", "--arch arm64 --quick", "build/arm64"),
        ("x86_64", "--quick --arch arm64", "build/arm64"),
        ("aarch64", "--quick --arch arm64", "build"),
    ],
)
def test_a_cross_build_has_its_own_folder_and_toolchain(cross, machine, options, folder):
    cross.fake("uname", f"echo {machine}")
    cross.write("step", "exit 1")
    assert f"/{folder}/failed.log" in cross.run(f"deploy/package {options}", 1)
    assert ("arm64.cmake" in (cross.path / folder / "CMakeCache.txt").read_text()) == (machine == "x86_64")

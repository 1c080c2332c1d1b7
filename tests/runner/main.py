"""Installs what is missing, builds what the chosen tests need, and runs them. .ci/run adds --ci and -Werror.

Environment:
  BUILD_DIR   the build folder (build)
  JOBS        compiler processes (what deploy/jobs prints)
  TEST_SLOTS  how many tests run at once (4 per core); 1 runs one after the other
"""

import argparse
import os
import pathlib
import resource
import shutil
import subprocess
import tempfile

from runner import sections
from runner.duration import announcement
from runner.jobs import say
from runner.paths import AGENT, BUILD, CORES
from runner.prerequisites import with_prerequisites
from runner.processes import supervised
from runner.sanitize import SANITIZERS, sanitize_jobs
from runner.schedule import Schedule
from runner.summary import Summary
from support.isolation import isolated

SLOTS_PER_CORE = 4


def parse_options(arguments=None):
    parts = [*sections.RELEASE, "upgrade"]
    names = sections.DEFAULT + sections.CI + parts
    epilog = f"Sections: {' '.join(sections.DEFAULT)}\n--ci adds: {' '.join(sections.CI)}\n"
    epilog += f"Parts of --release: {' '.join(sections.RELEASE)}; upgrade means every upgrade-*"
    parser = argparse.ArgumentParser("tests/run", description=__doc__, epilog=epilog, formatter_class=argparse.RawDescriptionHelpFormatter)
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--only", nargs="+", action="extend", choices=names, metavar="SECTION", help="run these sections")
    mode.add_argument("--release", nargs="*", choices=parts, metavar="PART", help="the checks before a release; unlisted skips fail")
    mode.add_argument("--quick", action="store_true", help="a subset for daily work")
    mode.add_argument("--sanitize", nargs="*", metavar="WORD", help="[address|thread] [FILE...]: process tests with a sanitized agent")
    parser.add_argument("--ci", action="store_true", help="add linters, sanitized unit tests and packaging; unlisted skips fail")
    parser.add_argument("--seed", type=int, default=2, help="for the part `seeds` (2; the ordinary tests use 1)")
    parser.add_argument("--skip", nargs="+", action="extend", choices=names, default=[], metavar="SECTION", help="leave these out")
    parser.add_argument("--tidy", action="store_true", help="also run clang-tidy on every file (slow)")
    parser.add_argument("--no-build", action="store_true", help="test the build as it is, or the agent that TROUPE names")
    options = parser.parse_args(arguments)
    options.strict = options.ci or options.release is not None
    words = options.sanitize or []
    options.kinds = [kind for kind in SANITIZERS if kind in words] or list(SANITIZERS)
    options.files = [os.path.abspath(word) for word in words if word not in SANITIZERS]
    for file in options.files:
        if not pathlib.Path(file.split("::")[0]).exists():
            parser.error(f"--sanitize takes address, thread and test files; {file} does not exist")
    slots = os.environ.get("TEST_SLOTS") or str(SLOTS_PER_CORE * CORES)
    if not slots.isdecimal() or int(slots) < 1:
        parser.error(f"TEST_SLOTS must be a positive number, not {slots!r}")
    options.slots = int(slots)
    return parser, options


def set_environment(options):
    os.environ["BUILD_DIR"] = str(BUILD)
    os.environ["TROUPE"] = os.path.abspath(options.no_build and os.environ.get("TROUPE") or BUILD / AGENT)
    # A user's PATH lacks nft, tc and iptables.
    os.environ["PATH"] = f"{BUILD / 'go'}:{os.environ['PATH']}:/usr/sbin:{BUILD / 'seaweedfs/bin'}"
    # An agent with a bucket and no keys would ask this machine's metadata service.
    os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
    # The Go clients take longer to optimize than to run.
    os.environ.setdefault("GOFLAGS", "'-gcflags=all=-N -l -dwarf=false' -ldflags=-w -buildvcs=false")
    # So do Maven and the Spring application.
    os.environ.setdefault("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC")
    # Or every pytest worker would compile all that it imports.
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)


def expanded(names):
    return {*names, *(sections.UPGRADES if "upgrade" in names else [])}


def chosen_jobs(options):
    slots = options.slots
    if options.sanitize is not None:
        return sanitize_jobs(options.kinds, options.files, slots)
    if options.release is not None:
        names = options.release or sections.RELEASE
    else:
        names = options.only or sections.DEFAULT + (sections.CI if options.ci else [])
    names = expanded(names + (["tidy"] if options.tidy else [])) - expanded(options.skip)
    tests = sections.quick_jobs(slots) if options.quick else sections.default_jobs(slots)
    jobs = sections.ci_jobs(slots, options.tidy) + tests + sections.release_jobs(slots, options.seed)
    return [job for job in jobs if job.section in names]


def real_consul():
    """troupe's package installs a `consul` too."""
    if program := shutil.which(os.environ.get("CONSUL", "")):
        version = subprocess.run([program, "version"], capture_output=True, text=True, check=False).stdout
        if version.startswith("Consul v") and "troupe" not in version:
            return os.path.abspath(program)
    return None


def raise_open_file_limit():
    """Tests open thousands of connections, and Debian's default is 1,024. Capped, since some programs loop over the whole range."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, min(hard, 65536)), hard))


def run(jobs, slots, strict):
    raise_open_file_limit()
    summary = Summary(strict)
    try:
        with tempfile.TemporaryDirectory(prefix="troupe-jobs-") as folder, supervised():
            os.chmod(folder, 0o711)  # for the sanitizer reports of other users
            Schedule(jobs, slots, summary, folder).run()
    except KeyboardInterrupt:
        summary.print_times()
        say("interrupted")
        return 130
    finally:
        if costs := summary.test_costs():
            (BUILD / "test_cpu.txt").write_text("\n".join(costs) + "\n")
    if not isolated():
        say("no network namespaces here: the tests shared this machine's network")
    return summary.finish()


def main():
    parser, options = parse_options()
    set_environment(options)
    if not (jobs := chosen_jobs(options)):
        parser.error("no section is left to run")
    if any(job.section == "consul" for job in jobs):
        os.environ["CONSUL"] = real_consul() or parser.error("the part `consul` needs CONSUL to name a Consul binary: see tests/README.md")
    say(announcement(options, CORES))
    BUILD.mkdir(parents=True, exist_ok=True)
    return run(with_prerequisites(jobs, options.no_build), options.slots, options.strict)

"""From nothing to a whole test run: installs what is missing, builds, runs the tests.

Environment:
  BUILD_DIR   the build folder (build)
  JOBS        compiler processes (the number of cores)
  TEST_SLOTS  how many tests run at once (4 x JOBS); 1 runs one after the other
"""

import argparse
import concurrent.futures
import os
import pathlib
import subprocess

from runner import sections
from runner.jobs import Job, Result, say
from runner.paths import AGENT, BUILD, CORES, DEPLOY_BUILD, TESTS
from runner.sanitize import SANITIZERS, build_agents, sanitize_jobs
from runner.schedule import Summary, run_jobs, run_one
from support.isolation import isolated

SLOTS_PER_CORE = 4


def parse_options():
    names = sections.DEFAULT + sections.OPTIONAL
    epilog = f"Sections: {' '.join(sections.DEFAULT)}\nOnly with --only: {' '.join(sections.OPTIONAL)}"
    parser = argparse.ArgumentParser("tests/run", description=__doc__, epilog=epilog, formatter_class=argparse.RawDescriptionHelpFormatter)
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--only", nargs="+", action="extend", choices=names, metavar="SECTION", help="run these sections")
    mode.add_argument("--quick", action="store_true", help="a subset for daily work")
    mode.add_argument("--sanitize", nargs="*", metavar="WORD", help="[address|thread] [FILE...]: process tests with a sanitized agent")
    parser.add_argument("--skip", nargs="+", action="extend", choices=names, default=[], metavar="SECTION", help="leave these out")
    parser.add_argument("--tidy", action="store_true", help="lint also runs clang-tidy on every file (slow)")
    parser.add_argument("--no-build", action="store_true", help="test the build as it is, or the agent that TROUPE names")
    options = parser.parse_args()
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
    os.environ["PATH"] = f"{BUILD / 'go'}:{os.environ['PATH']}"
    # An agent with a bucket and no keys would ask this machine's metadata service.
    os.environ["AWS_EC2_METADATA_DISABLED"] = "true"


def chosen_jobs(options):
    if options.sanitize is not None:
        return sanitize_jobs(options.kinds, options.files, options.slots)
    jobs = sections.quick_jobs(options.slots) if options.quick else sections.all_jobs(options.slots, options.tidy)
    return [job for job in jobs if job.section in (options.only or sections.DEFAULT) and job.section not in options.skip]


def prepare(needs):
    """The results of the preparations that failed, by name."""
    results = {need: run_one(Job(section=need, arguments=[TESTS / "runner/prepare", need], isolate=False)) for need in needs}
    return {need: result for need, result in results.items() if not result.passed}


def build_and_prepare(options, jobs):
    with_lint = ["--with", "lint"] if any(job.section in ("lint", "tidy") for job in jobs) else []
    if not options.no_build:
        subprocess.run([DEPLOY_BUILD, "--with", "test", *with_lint, "--install-only"], check=True)
    BUILD.mkdir(parents=True, exist_ok=True)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        preparing = pool.submit(prepare, dict.fromkeys(need for job in jobs for need in job.needs))
        if not options.no_build and options.sanitize is not None:
            build_agents(options.kinds)
        elif not options.no_build:
            subprocess.run([DEPLOY_BUILD], check=True)
    if (weed := BUILD / "seaweedfs/bin/weed").exists():
        os.environ.setdefault("WEED", str(weed))
    return preparing.result()


def main():
    parser, options = parse_options()
    set_environment(options)
    if not (jobs := chosen_jobs(options)):
        parser.error("no section is left to run")
    try:
        unprepared = build_and_prepare(options, jobs)
    except subprocess.CalledProcessError:
        say("failed: build")
        return 1
    if not isolated():
        say("no network namespaces here: the tests share this machine's network")
    summary, ready = Summary(), []
    for job in jobs:
        if errors := [f"cannot prepare {need}:\n{unprepared[need].output}" for need in job.needs if need in unprepared]:
            summary.add(job, Result(False, "".join(errors)))
        else:
            ready.append(job)
    run_jobs(ready, options.slots, summary)
    return summary.finish()

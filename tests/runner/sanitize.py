"""The process tests and the chaos run against an agent with sanitizers. Any report fails the run, whatever the tests said."""

import dataclasses
import pathlib
import shutil

from runner.jobs import Pytest
from runner.paths import AGENT, BUILD, TESTS

SANITIZERS = {"address": "address,undefined", "thread": "thread"}
PRINTED_REPORTS_MAX = 5


def build_folder(kind):
    return BUILD / f"sanitize-{kind}"


def sanitizer_options(reports):
    # 2: the agent cannot replace these signal handlers, so a crash or a failed assertion leaves a report too.
    log = f"log_path={reports}/report:handle_segv=2:handle_abort=2"
    return {
        # The fault tests preload libraries, none of which replaces the allocator.
        "ASAN_OPTIONS": f"{log}:verify_asan_link_order=0",
        # Linked with ASan, GCC's UBSan writes its details to stderr, and only the summary to the file.
        "UBSAN_OPTIONS": f"{log}:print_summary=1:report_error_type=1:print_stacktrace=1",
        # A second signal or a fatal error exits at once, without joining threads. The soak counts threads instead.
        "TSAN_OPTIONS": f"{log}:report_thread_leaks=0:second_deadlock_stack=1:suppressions='{TESTS}/support/tsan.supp'",
    }


@dataclasses.dataclass(kw_only=True)
class SanitizedPytest(Pytest):
    reports: pathlib.Path  # where they are kept

    def start(self, scratch):
        if not self.is_retry:
            shutil.rmtree(self.reports, ignore_errors=True)
        (scratch / "reports").mkdir()
        (scratch / "reports").chmod(0o1777)  # an agent may switch to another user
        self.environment = {**self.environment, **sanitizer_options(scratch / "reports")}
        return super().start(scratch)

    def read(self, result, status, scratch):
        super().read(result, status, scratch)
        shutil.copytree(scratch / "reports", self.reports, dirs_exist_ok=True)
        if found := sorted(self.reports.iterdir()):
            result.passed, result.retry, result.flaky = False, None, []
            for report in found[:PRINTED_REPORTS_MAX]:
                result.output += f"-- {report}\n{report.read_text(errors='replace')[:20_000]}\n"
        result.output += f"{len(found)} sanitizer reports in {self.reports}\n"


def sanitize_jobs(kinds, files, slots):
    needs = ("prepare python", "prepare seaweedfs", "prepare kubernetes", "prepare oidc", "build test_programs")
    suites = {"process": {"arguments": files or [TESTS / "process"], "workers": slots // 4}}
    if not files:
        suites["process"]["options"] = ("-m", "not alone and not consul")
        suites["alone"] = {"arguments": [TESTS / "process"], "options": ("-m", "alone")}
        suites["chaos"] = {"arguments": [TESTS / "faults/test_chaos.py"], "as_root": True}
    return [
        SanitizedPytest(
            section=f"sanitize-{kind}",
            detail=name,
            environment={"TROUPE": str(build_folder(kind) / AGENT), "TROUPE_SANITIZER": kind},
            reports=build_folder(kind) / "reports" / name,
            timeout=900,
            needs=(*needs, f"build sanitize-{kind}", *(["build instrumented CAF"] if kind == "thread" else [])),
            alone=True,
            **suite,
        )
        for kind in kinds
        for name, suite in suites.items()
    ]

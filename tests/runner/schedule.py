"""Runs jobs side by side, then those that need the machine alone, and sums up."""

import pathlib
import queue
import tempfile
import threading
import traceback

from runner.jobs import Result, say


class Summary:
    def __init__(self):
        self.failed, self.flaky, self.skipped = [], [], 0

    def add(self, job, result):
        verdict = "passed" if result.passed else "will be retried" if result.retry else "FAILED"
        say(f"== {job.name}\n{result.output.rstrip()}\n== {job.name} {verdict}, {result.seconds:.0f} s")
        self.skipped += result.skipped
        self.flaky += result.flaky
        if not result.passed and not result.retry and job.section not in self.failed:
            self.failed.append(job.section)

    def finish(self):
        """Prints the last lines and returns the exit status."""
        if self.flaky:
            say("\n".join(["passed only when tried again, alone:", *self.flaky]))
        verdict = f"failed: {' '.join(self.failed)}" if self.failed else "everything passed"
        say(f"{verdict}; {self.skipped} skipped")
        return 1 if self.failed else 0


def run_one(job):
    try:
        with tempfile.TemporaryDirectory(prefix="troupe-job-") as scratch:
            return job.run(pathlib.Path(scratch))
    except Exception:
        return Result(False, traceback.format_exc())


def run_side_by_side(jobs, slots):
    """Starts the jobs in their order, each once its slots are free. Yields (job, result) as they end."""
    waiting, running, ended = list(jobs), [], queue.Queue()
    while waiting or running:
        while waiting and (not running or sum(job.slots for job in [*running, waiting[0]]) <= slots):
            running.append(waiting.pop(0))
            threading.Thread(target=lambda job=running[-1]: ended.put((job, run_one(job))), daemon=True).start()
        job, result = ended.get()
        running.remove(job)
        yield job, result


def run_jobs(jobs, slots, summary):
    alone = [job for job in jobs if job.alone]
    for job, result in run_side_by_side([job for job in jobs if not job.alone], slots):
        summary.add(job, result)
        alone += [result.retry] if result.retry else []
    while alone:
        job = alone.pop(0)
        summary.add(job, result := run_one(job))
        alone += [result.retry] if result.retry else []

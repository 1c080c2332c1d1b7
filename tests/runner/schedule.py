"""Starts each job once its needs have passed and its locks and slots are free. Earlier jobs have priority."""

import os
import pathlib
import tempfile
import time
import traceback

from runner.jobs import Result, say
from support.crash_reports import take_reports


class Schedule:
    def __init__(self, jobs, slots, summary, folder):
        self.waiting, self.slots, self.summary, self.folder = list(jobs), slots, summary, folder
        self.running = {}  # by process ID: (job, process, scratch folder, start time)
        self.passed = set()

    def run(self):
        while self.waiting or self.running:
            if job := self.next_job():
                self.start(job)
            elif self.running:
                self.wait()
            else:
                raise ValueError(f"unknown or circular needs: {[job.name for job in self.waiting]}")

    def next_job(self):
        running = [job for job, *_ in self.running.values()]
        if any(job.alone for job in running):
            return None
        held = {lock for job in running for lock in job.locks}
        free = self.slots - sum(job.slots for job in running)
        ready = [job for job in self.waiting if self.passed.issuperset(job.needs) and held.isdisjoint(job.locks)]
        for job in (job for job in ready if not job.alone):
            if min(job.slots, self.slots) <= max(free, 0):
                return job
            free = 0  # or smaller jobs would keep overtaking it
        return ready[0] if ready and not running else None

    def start(self, job):
        self.waiting.remove(job)
        say(f"-- {job.name} started")
        scratch = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        try:
            process = job.start(scratch)
        except OSError as error:
            self.finish(job, Result(False, str(error)))
        else:
            self.running[process.pid] = job, process, scratch, time.monotonic()

    def wait(self):
        pid, status, usage = os.wait4(-1, 0)
        if pid not in self.running:  # an adopted orphan
            return
        job, process, scratch, began = self.running.pop(pid)
        process.returncode = os.waitstatus_to_exitcode(status)
        output = (scratch / "output").read_text(errors="replace")
        result = Result(status == 0, output, time.monotonic() - began, usage.ru_utime + usage.ru_stime)
        try:
            job.read(result, process.returncode, scratch)
        except Exception:
            result.passed, result.retry, result.output = False, None, output + traceback.format_exc()
        if reports := take_reports(scratch / "crashes"):
            result.passed, result.retry, result.flaky, result.output = False, None, [], "\n".join([result.output, *reports])
        self.finish(job, result)

    def finish(self, job, result):
        self.summary.add(job, result)
        if result.passed:
            self.passed.add(job.name)
        elif result.retry:
            self.waiting.append(result.retry)
        else:
            while dependent := next((other for other in self.waiting if job.name in other.needs), None):
                self.waiting.remove(dependent)
                self.finish(dependent, Result(False, "", blocked_by=result.blocked_by or job.name))

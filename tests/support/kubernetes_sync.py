"""A replica of `troupe sync kubernetes`, and the role and ACL policy of its manual page."""

import re
import subprocess

from support.agent import BINARY, wait_for
from support.process_owner import end_processes
from support.runbook import PAGES

BLOCKS = dict(re.findall(r"^```(\w+)\n(.*?)^```", (PAGES / "reference/kubernetes-sync.md").read_text(), re.M | re.S))
NODE = "kubernetes-sync"
ACTIVE, STANDBY, SYNCED = "holding the lock", "another replica holds the lock", "initial sync finished"


class replica:
    def __init__(self, log, flags, environment):
        self.log = log
        with log.open("w") as file:
            self.process = subprocess.Popen([BINARY, "sync", "kubernetes", *flags], env=environment, stdout=file, stderr=file)

    def count(self, text):
        return self.log.read_text().count(text)

    def logs(self, text, times=1):
        wait_for(lambda: self.count(text) >= times, 30, what=text)
        return self

    def stop(self):
        self.process.terminate()
        assert self.process.wait(30) == 0

    def close(self):
        end_processes(self.process)
        print(self.log.read_text()[-4000:])

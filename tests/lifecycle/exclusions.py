"""Judges exclude_unresponsive_nodes: no leader may find a healthy host unresponsive."""

import collections
import datetime
import math
import re
import time

VERDICT = re.compile(r"^(\S+) .*exclusion: node (\S+) is unresponsive", re.M)
# The lifetime of an observer's report, which may reach a leader only after the host's return.
REPORT_SECONDS = 3.5


def verdicts(server):
    """The Unix time and the node of each."""
    log = server.log.read_text(errors="replace") if server.log.exists() else ""
    return [(datetime.datetime.fromisoformat(stamp).timestamp(), node) for stamp, node in VERDICT.findall(log)]


class Outages:
    """When each host was off, hung or cut off, until the cluster served with it again."""

    def __init__(self):
        self.periods = collections.defaultdict(list)

    def begin(self, *hosts):
        for host in hosts:
            self.periods[host.name].append((time.time(), math.inf))

    def add(self, host, begin):
        """One that has just ended."""
        self.periods[host.name].append((begin, time.time() + REPORT_SECONDS))

    def end(self, *hosts):
        limit = time.time() + REPORT_SECONDS
        for host in hosts:
            self.periods[host.name] = [(begin, min(end, limit)) for begin, end in self.periods[host.name]]

    def false_verdicts(self, hosts):
        """A leader that is itself cut off cannot commit its verdicts."""
        return [
            f"{server.name} found the healthy {node} unresponsive"
            for server in hosts
            for at, node in verdicts(server)
            if not any(begin <= at <= end for name in (node, server.name) for begin, end in self.periods[name])
        ]

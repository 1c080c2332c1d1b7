"""Limits a container's tasks and memory: with cgroups of version 1 below this process's own, or else with rlimits."""

import contextlib
import pathlib
import re
import tempfile

from support.agent import wait_for

TASKS_MAX = 128
# RLIMIT_NPROC counts the user's tasks in all containers, also those of other tests.
USER_TASKS_MAX = 2048


def own_cgroup(controller):
    found = re.search(rf"^\d+:{controller}:(.*)", pathlib.Path("/proc/self/cgroup").read_text(), re.M)
    if not found:
        raise FileNotFoundError(controller)
    return f"/sys/fs/cgroup/{controller}{found[1]}"


class Limits:
    def __init__(self, memory, tasks=TASKS_MAX):
        self.memory, self.cgroups = memory, {}
        try:
            for controller, file, value in (("pids", "pids.max", tasks), ("memory", "memory.limit_in_bytes", memory)):
                self.cgroups[controller] = pathlib.Path(tempfile.mkdtemp(prefix="troupe-test-", dir=own_cgroup(controller)))
                (self.cgroups[controller] / file).write_text(str(value))
        except OSError:
            self.close()

    def command(self, *words):
        """The words of a command that runs within the limits."""
        if not self.cgroups:
            return ["prlimit", f"--nproc={USER_TASKS_MAX}", f"--data={self.memory}", *words]
        script = 'echo $$ >"$1/cgroup.procs"; echo $$ >"$2/cgroup.procs"; shift 2; exec "$@"'
        return ["sh", "-ec", script, "sh", *self.cgroups.values(), *words]

    def close(self):
        def is_removed(folder):
            with contextlib.suppress(FileNotFoundError):
                folder.rmdir()
            return True

        while self.cgroups:
            _, folder = self.cgroups.popitem()
            wait_for(lambda folder=folder: is_removed(folder), 30, what=f"the end of the processes in {folder}")

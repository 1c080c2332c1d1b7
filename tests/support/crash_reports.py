"""Finds the crashes of troupe processes, whichever program has started them."""

import re

# What a process logs when it crashes, survives a bug, or gives up its shutdown.
ALARMS = re.compile(r"==> [\w ]+ terminated by signal \w+|: unexpected exception |==> graceful shutdown timed out")


def reporting_to(folder):
    """The environment that collects reports there. An agent may switch to another user."""
    folder.mkdir(exist_ok=True)
    folder.chmod(0o1777)
    return {"TROUPE_CRASH_DIR": str(folder)}


def take_reports(folder):
    reports = []
    for file in sorted(folder.glob("*")):
        reports.append(f"crash report {file.name}:\n{file.read_text(errors='replace')[:40_000]}")
        file.unlink()
    return reports

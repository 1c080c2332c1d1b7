"""The logs of a failed life."""

import os
import pathlib
import shutil
import tempfile

LOG_LINES = 15


def keep_logs(name: str, home: pathlib.Path) -> None:
    kept = pathlib.Path(tempfile.mkdtemp(prefix=f"lifecycle-{name}-", dir=os.environ.get("LIFECYCLE_LOGS")))
    for log in sorted(home.glob("*/log")):
        shutil.copy(log, kept / f"{log.parent.name}.log")
        print(f"-- {log.parent.name}", *log.read_text(errors="replace").splitlines()[-LOG_LINES:], sep="\n")
    print(f"The whole logs are in {kept}")

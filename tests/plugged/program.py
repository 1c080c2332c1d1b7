"""A program that somebody runs beside an agent: in a folder of its own."""

import contextlib
import os
import pathlib
import pwd
import shutil
import signal
import subprocess
import tempfile

import pytest

from runner.paths import BUILD

# Where Debian has them, whatever the caller's PATH.
FOLDERS = ["/usr/sbin", *sorted(map(str, pathlib.Path("/usr/lib/postgresql").glob("*/bin")), reverse=True)]

SECONDS = 240  # for each condition: a few each when idle, but these programs also run beside much else


def find(name):
    """Its path; the test is skipped if there is none."""
    found = shutil.which(name, path=os.pathsep.join([os.environ.get("PATH", ""), *FOLDERS]))
    return found or pytest.skip(f"{name} is not installed (tests/run --only plugged installs it)")


def from_conda_forge(folder, name):
    """The path of a program that runner/prepare installs; the test is skipped if there is none."""
    path = BUILD / folder / "bin" / name
    return path if path.exists() else pytest.skip(f"put micromamba on PATH for tests/run to install {name}")


class program:
    """program(name) makes the folder; write() puts files there; start() begins, close() ends all of it."""

    def __init__(self, name, user=None, path=None):
        self.path = path or find(name)
        self.home = pathlib.Path(tempfile.mkdtemp(prefix=f"troupe-{name}-"))
        # Some insist on not being root; whoever is somebody else already stays so.
        self.user = user if os.geteuid() == 0 else None
        self.process = None
        self._own(self.home)

    def _own(self, path):
        if self.user:
            found = pwd.getpwnam(self.user)
            os.chown(path, found.pw_uid, found.pw_gid)

    def write(self, name, text):
        path = self.home / name
        path.write_text(text)
        self._own(path)
        return path

    def start(self, *arguments, **variables):
        who = {"user": self.user, "group": pwd.getpwnam(self.user).pw_gid, "extra_groups": []} if self.user else {}
        environment = {**os.environ, "HOME": str(self.home), **variables}
        with open(self.home / "log", "ab") as log:
            self.process = subprocess.Popen(
                [self.path, *map(str, arguments)],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                cwd=self.home,
                env=environment,
                **who,
            )

    def log_text(self):
        log = self.home / "log"
        return log.read_text(errors="replace") if log.exists() else ""

    def _processes(self):
        """All that work in its folder, whatever session they moved to: PostgreSQL's have one of their own."""
        for entry in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                if (entry / "cwd").readlink().is_relative_to(self.home):
                    yield int(entry.name)
            except OSError:
                pass  # it ended, or is somebody else's

    def kill(self):
        """kill -9 for it and all that it started."""
        while running := list(self._processes()):
            for number in running:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(number, signal.SIGKILL)
            if self.process:
                self.process.wait()

    def close(self):
        self.kill()
        shutil.rmtree(self.home, ignore_errors=True)

"""The resolver configurations of deploy/docs/dns.md, with Debian's systemd-resolved, dnsmasq and Unbound. See resolver_host.py."""

import os
import pathlib
import subprocess
import sys

import pytest

from faults.cluster import BUILD
from plugged.program import FOLDERS, SECONDS, find
from support.agent import BINARY

RESOLVED = BUILD.absolute() / "plugged" / "resolved"
NAMESPACES = ["unshare", "--map-user=1", "--map-group=1", "--keep-caps", "--mount", "--net"]


def follow(folder, heading, *programs, **environment):
    for program in programs:
        find(program)
    path = os.pathsep.join([os.environ["PATH"], *FOLDERS])
    tests = pathlib.Path(__file__).resolve().parents[1]
    environment = {name: value for name, value in os.environ.items() if not name.startswith("CONSUL_")} | environment
    done = subprocess.run(
        [*NAMESPACES, sys.executable, "-m", "plugged.resolver_host", folder, heading],
        env=environment | {"PATH": path, "PYTHONPATH": str(tests), "TROUPE": os.path.abspath(BINARY)},
        cwd=folder,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=SECONDS,
    )
    assert done.returncode == 0, done.stdout


@pytest.mark.parametrize("heading", ["systemd-resolved", "drop-in"])
def test_systemd_resolved(tmp_path, monkeypatch, heading):
    folders = [str(RESOLVED / each) for each in ("usr/bin", "usr/lib/systemd", "lib/systemd")]
    monkeypatch.setenv("PATH", os.pathsep.join([*folders, os.environ["PATH"]]))
    libraries = os.pathsep.join(map(str, RESOLVED.glob("usr/lib/*/systemd")))
    follow(tmp_path, heading, "systemd-resolved", "dbus-daemon", LD_LIBRARY_PATH=libraries, SYSTEMD_LOG_TARGET="console")


def test_dnsmasq(tmp_path):
    follow(tmp_path, "dnsmasq", "dnsmasq")


def test_unbound(tmp_path):
    follow(tmp_path, "Unbound", "unbound")

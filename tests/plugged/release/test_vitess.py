"""Vitess's own tests of its Consul topology server. They start `consul agent -dev` on fixed ports."""

import re
import subprocess

from runner.paths import BUILD
from support.agent import BINARY

TESTS = 5


def test_consultopo(tmp_path):
    (tmp_path / "consul").symlink_to(BINARY)
    command, environment = [BUILD / "vitess/consultopo.test", "-test.v"], {"PATH": str(tmp_path), "TMPDIR": str(tmp_path)}
    done = subprocess.run(command, cwd=tmp_path, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    assert done.returncode == 0 and len(re.findall(r"^--- PASS: ", done.stdout, re.M)) == TESTS, done.stdout

"""Completion in the shells themselves, as the package or a user sets it up: Tab is pressed, and the line that it makes is run."""
import os
import pathlib
import pty
import select
import shlex
import shutil
import subprocess
import time

import pytest

from support.agent import BINARY

SCRIPTS = shlex.quote(str(pathlib.Path(__file__).resolve().parents[3] / "deploy" / "install" / "completion"))
START = {
    "bash": ["bash", "--norc", "--noprofile", "-i"],
    "zsh": ["zsh", "-f", "-i"],
}
SET_UP = {
    "bash": "source {scripts}/troupe.bash",
    "zsh": "autoload -U compinit && compinit -u -D && _troupe() {{ source {scripts}/troupe.zsh }} && compdef _troupe troupe consul",
}


class shell:
    def __init__(self, command, environment):
        self.process, self.terminal = pty.fork()
        if self.process == 0:
            os.execvpe(command[0], command, environment)

    def types(self, keys, until, seconds=20):
        """What the terminal shows, up to `until`."""
        os.write(self.terminal, keys.encode())
        shown, deadline = "", time.monotonic() + seconds
        while until not in shown:
            left = deadline - time.monotonic()
            readable = select.poll()  # select() fails for descriptors above 1023, which a long test run reaches
            readable.register(self.terminal, select.POLLIN)
            assert left > 0 and readable.poll(left * 1000), f"no {until!r} in {shown!r}"
            shown += os.read(self.terminal, 4096).decode(errors="replace")
        return shown

    def close(self):
        os.close(self.terminal)
        os.waitpid(self.process, 0)


@pytest.fixture
def environment(tmp_path):
    (tmp_path / "bin").mkdir()
    for name in ("troupe", "consul"):
        (tmp_path / "bin" / name).symlink_to(BINARY)
    (tmp_path / "a-file").touch()
    return {**os.environ, "HOME": str(tmp_path), "PATH": f"{tmp_path}/bin:{os.environ['PATH']}", "TERM": "dumb",
            "PS1": "> ", "LC_ALL": "C.UTF-8"}


@pytest.mark.parametrize("name", START)
def test_tab_completes_commands_flags_and_files(name, environment):
    if not shutil.which(name):
        pytest.skip(f"{name} is not installed")
    on = shell(START[name], environment)
    try:
        # The shell shows what is typed; only what runs makes one of two words.
        on.types(SET_UP[name].format(scripts=SCRIPTS) + "; cd; echo 're''ady'\n", "ready")
        on.types("troupe versi\t-form\tjson\n", '"Version"')
        on.types("consul operator raf\t-hel\t\n", "Usage: consul operator raft")
        on.types("troupe validate a-f\t; echo 'do''ne'\n", "a-file")
    finally:
        on.close()


@pytest.fixture(params=["plain+1", "it's my $dir"])
def installed(request, tmp_path):
    """A copy, because the program resolves links to itself."""
    (tmp_path / request.param).mkdir()
    yield shutil.copy(BINARY, tmp_path / request.param)
    shutil.rmtree(tmp_path / request.param)


@pytest.mark.parametrize("name, file", [("bash", ".bashrc"), ("zsh", ".zshrc")])
def test_a_new_user_sets_it_up(name, file, environment, installed):
    if not shutil.which(name):
        pytest.skip(f"{name} is not installed")
    pathlib.Path(environment["HOME"], file).touch()
    subprocess.run([installed, "-autocomplete-install"], env=environment, check=True)
    on = shell([name, "-i"], environment)
    try:
        on.types("echo re''ady\n", "ready")
        on.types("troupe versi\t-form\tjson\n", '"Version"')
    finally:
        on.close()


@pytest.mark.skipif(not shutil.which("fish"), reason="fish is not installed")
def test_a_fish_user_sets_it_up(environment, installed, tmp_path):
    (tmp_path / "fish").mkdir()
    environment["XDG_CONFIG_HOME"] = str(tmp_path)
    subprocess.run([installed, "-autocomplete-install"], env=environment, check=True)
    assert subprocess.check_output(["fish", "-c", "complete -C 'troupe versi'"], env=environment, timeout=30).split() == [b"version"]


def test_fish_completes_commands_flags_and_files(environment):
    if not shutil.which("fish"):
        pytest.skip("fish is not installed")

    def fitting(line):
        asked = f"source {SCRIPTS}/troupe.fish; complete -C '{line}'"
        return subprocess.run(["fish", "--no-config", "-c", asked], env=environment, cwd=environment["HOME"], check=True,
                              timeout=30, stdout=subprocess.PIPE, text=True).stdout.split()

    assert fitting("troupe ke") == ["keygen", "keyring"]
    assert fitting("consul kv get -rec") == ["-recurse"]
    assert fitting("troupe validate a-f") == ["a-file"]

"""Completion in the shells themselves, as the package or a user sets it up: Tab is pressed, and the line that it makes is run."""
import os
import pathlib
import pty
import select
import shlex
import shutil
import socket
import subprocess
import time

import pytest

from support.access import DENY, ROOT, ask
from support.agent import BINARY, wait_for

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


UNSAFE_KEYS = ["app/$(touch ran)", "app/`touch ran`", "app/a;touch ran", "app/a b", "app/*", "app/a\nb", "app/\x1b[2J", "-recurse"]


@pytest.fixture
def agent(agents, environment):
    started = agents(config=DENY)
    wait_for(lambda: ask(started, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    writes = [{"KV": {"Verb": "set", "Key": key, "Value": "Zm91bmQ="}} for key in ["app/db/host:port", *UNSAFE_KEYS]]
    assert ask(started, "PUT", "/v1/txn", ROOT, writes).status == 200
    assert ask(started, "PUT", "/v1/agent/service/register", ROOT, {"Name": "web", "ID": "web-1"}).status == 200
    wait_for(lambda: "web" in ask(started, "GET", "/v1/catalog/services", ROOT).json(), what="the service")
    environment.update(CONSUL_HTTP_ADDR=f"127.0.0.1:{started.port}", CONSUL_HTTP_TOKEN=ROOT)
    return started


def candidates(line, environment):
    done = subprocess.run([BINARY], env={**environment, "COMP_LINE": f"troupe {line}"}, capture_output=True, text=True, timeout=5, check=True)
    assert done.stderr == ""
    return done.stdout.splitlines()


@pytest.mark.safety
def test_names_are_completed_unless_a_shell_would_interpret_them(agent, environment):
    for line, expected in {
        "kv delete ": ["app/", "app/db/"],
        "kv get -recurse app/": ["app/db/", "app/db/host:port"],
        "kv put app/a ": [],
        "watch -type=key -key app/db/h": ["app/db/host:port"],
        "intention check web w": ["web"],
        "catalog nodes --service=w": ["--service=web"],
        "maint -service ": ["web-1"],
        "manual reference/k": ["reference/kubernetes-sync", "reference/kv"],
        "help kv get ": [],
    }.items():
        assert candidates(line, environment) == expected, line


def test_completion_is_silent_if_the_agent_denies_is_down_or_hangs(agent, environment, closed_port):
    with socket.create_server(("127.0.0.1", 0)) as hung:
        for flag in ("-token=", "-token=unknown", *(f"-http-addr 127.0.0.1:{port}" for port in (closed_port, hung.getsockname()[1]))):
            assert candidates(f"kv get {flag} a", environment) == candidates(f"intention get {flag} w", environment) == []


@pytest.mark.parametrize("set_up", ["package", "command"])
@pytest.mark.parametrize("name", START)
def test_tab_completes_keys_and_services(name, set_up, agent, environment):
    if not shutil.which(name):
        pytest.skip(f"{name} is not installed")
    on = shell(START[name], environment)
    try:
        line = SET_UP[name].format(scripts=SCRIPTS) if set_up == "package" else f"source <(troupe completion {name})"
        on.types(f"{line}; cd; echo 're''ady'\n", "ready")
        on.types("troupe kv get ap\t\t\t\n", "found")
        on.types("troupe kv get app/db/host:p\t\n", "found")
        on.types("troupe maint -enable -service=w\t\n", 'enabled for "web-1"')
    finally:
        on.close()


@pytest.mark.skipif(not shutil.which("fish"), reason="fish is not installed")
def test_fish_completes_keys(agent, environment):
    asked = "troupe completion fish | source; complete -C 'troupe kv get app/db/h'"
    assert subprocess.check_output(["fish", "--no-config", "-c", asked], env=environment, timeout=30).split() == [b"app/db/host:port"]

"""A new user's first run of HEAD in a minimal Debian: clone, build, the README's example, and the example again from the package."""

import contextlib
import re
import subprocess

import pytest
from minimal_root import CHECKOUT, HOME, assert_no_warnings, measure, root_with_clone, used_mib

from faults import namespaces
from faults.reader import PRELUDE, commands, sections
from support.agent import wait_for


@pytest.fixture(params=["bookworm", "trixie"], ids=["debian12", "debian13"])
def root(request):
    with root_with_clone(request, request.param) as root:
        yield root


def follow_example(root, example, start, cwd, bin_folder):
    """Runs `start` and then the example, in one network namespace that has only loopback."""

    def check(command, expected):
        def attempt():
            assert agent.poll() is None, f"{start} exited"
            script = f"{PRELUDE}PATH='{bin_folder}':$PATH\n{command}"
            done = subprocess.run(network.command(*root.command(script, HOME)), stdout=subprocess.PIPE, text=True, timeout=90)
            print(f"$ {command}\n{done.stdout[:300]}")
            # As in the manual's tests, only a command with a stated output is retried.
            assert done.returncode == 0 or expected, f"{command} failed"
            return done.returncode == 0 and (expected or "") in done.stdout

        wait_for(attempt, seconds=60, every=0.5, what=f"{expected!r} from {command}")

    with contextlib.closing(namespaces.network()) as network, subprocess.Popen(network.command(*root.command(start, cwd))) as agent:
        try:
            check("curl localhost:8500/v1/status/leader", ":8300")
            check("curl localhost:8500/ui/", "<html")
            for command, expected in example:
                check(command, expected)
        finally:
            agent.kill()


def test_first_run(root, capsys):
    [block] = [text for language, text in sections(root.file(f"{CHECKOUT}/README.md"))["Example"] if language == "sh"]
    example = commands(block)
    assert any(expected for _, expected in example)

    with capsys.disabled():
        # The first step of deploy/run, timed apart because it depends on the mirror.
        measure(root, "deploy/build --install-only", online=True)
        measure(root, "deploy/run --build-only")
        print(f"build folder: {used_mib(root.file(f'{CHECKOUT}/build'))} MiB")
    assert_no_warnings(root, "build")
    # Before the example's tools are installed, which could hide a missing dependency.
    root.run("deploy/release /tmp/release && cd /tmp/release && sha256sum -c SHA256SUMS")
    package = root.run("ls /tmp/release/troupe_*.deb").splitlines()[-1]
    main = root.run("nm /tmp/release/troupe_*.debug | grep ' T main$'").splitlines()[-1].split()[0]
    assert re.search(r"main\.cpp:\d+", root.run(f"addr2line -ie /tmp/release/troupe_*.debug {main}")), "the symbol file has line tables"

    root.install("curl", "bind9-dnsutils")
    follow_example(root, example, "deploy/run", CHECKOUT, f"{CHECKOUT}/build/deploy/agent")

    root.install(package)
    # Moved out of the root, not deleted: after a failure the build is still there.
    root.file(CHECKOUT).rename(root.path.parent / "checkout")
    follow_example(root, example, "troupe agent -dev -ui", HOME, "/usr/bin")

"""The arm64 package of HEAD, cross-built in a minimal Debian 13 and run under qemu-user, alone and beside this host's agent."""

import base64
import contextlib
import functools
import os
import platform
import re
import shlex
import signal
import subprocess
import sys

import pytest
from minimal_root import CHECKOUT, SOURCE, assert_no_warnings, measure, root_with_clone

from faults import namespaces
from package.containers import run
from package.notices import assert_covered
from package.test_crash_report import FUNCTION, plant_fault
from process.conftest import agents, pytest_runtest_makereport  # noqa: F401
from support.access import ROOT, ask
from support.agent import BINARY, wait_for
from support.certificates import authority
from upgrade.cluster import SECONDS, Cluster, eventually, read, write
from upgrade.test_rolling_upgrade import check_state_hashes

pytestmark = pytest.mark.skipif(platform.machine() != "x86_64", reason="it cross-builds from x86-64")

OUTPUT = "/var/tmp"
PROGRAMS = ["troupe", "troupe-gossip-scale"]
# `char` is signed on x86-64 and unsigned on arm64, so these keys would sort differently.
KEYS = {"k/a": bytes(range(256)), "k/z": b"\xff" * 70_000, "k/%C3%A9": b"\x80"}
FLAGS = 2**64 - 2


@pytest.fixture(scope="module")
def root(request):
    with root_with_clone(request, "trixie") as root:
        # Most users have built natively before, and these packages must stay.
        root.run("deploy/build --install-only", online=True)
        measure(root, f"deploy/package --quick --arch arm64 {OUTPUT}", online=True)
        assert_no_warnings(root, "build/arm64")
        assert root.run("deploy/build --install-only") == ""
        yield root


@pytest.fixture(scope="module")
def installed(root):
    """The checkout is moved away, so arm64's CAF can come only from the package's Depends."""
    [package] = root.file(OUTPUT).glob("troupe_*_arm64.deb")
    root.install("systemd", f"{OUTPUT}/{package.name}")  # postinst needs a native systemd-sysusers
    root.file(CHECKOUT).rename(root.path.parent / "checkout")
    return root


def emulated(root, program, folder):
    """A script that runs `program`. It needs no binfmt handler, and the root's qemu is static."""
    script = folder / "troupe"
    script.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, [root.file("/usr/bin/qemu-aarch64"), "-L", root.path, program]))} "$@"\n')
    script.chmod(0o755)
    return str(script)


@pytest.fixture
def binaries(installed, tmp_path):
    """By architecture. The test runs in a network that has only loopback."""
    with contextlib.closing(namespaces.network()) as network, network.entered():
        yield {"amd64": BINARY, "arm64": emulated(installed, installed.file("/usr/bin/troupe"), tmp_path)}


def start_server(agents, binary, **more):  # noqa: F811
    server = agents(binary=binary, wait=False, **more)
    wait_for(server.has_leader, SECONDS, what="a leader")
    return server


def write_keys(node, prefix):
    for key, value in KEYS.items():
        assert write(node, f"/v1/kv/{prefix}/{key}?flags={FLAGS}", value) is True


def check_keys(node, prefix):
    found = read(node, f"/v1/kv/{prefix}/?recurse&stale")
    assert [(base64.b64decode(each["Value"]), each["Flags"]) for each in found] == [(value, FLAGS) for value in KEYS.values()]


def test_the_package_is_complete(installed):
    def output(script):
        return installed.run(script, OUTPUT)

    assert output("dpkg-query -W -f='${Architecture}' troupe") == "arm64"
    depends = output("dpkg-query -W -f='${Depends}' troupe")
    assert "libcaf-core" in depends and "libc6 " in depends and "-cross" not in depends
    for program in PROGRAMS:
        headers = output(f"readelf --wide --file-header --sections --dynamic /usr/bin/{program}")
        assert "AArch64" in headers and ".debug_" not in headers and "RUNPATH" not in headers
    assert "usage:" in output("qemu-aarch64 /usr/bin/troupe-gossip-scale -help")
    assert "agent" in output("zcat /usr/share/man/man1/troupe.1.gz")
    libraries = re.findall(r"\t(\S+) =>", output("qemu-aarch64 -E LD_TRACE_LOADED_OBJECTS=1 /usr/bin/troupe"))
    assert_covered(installed.file("/usr/share/doc/troupe"), libraries)


def test_conformance(binaries):
    suite = [sys.executable, "-m", "pytest", "-sq", "-p", "no:cacheprovider", SOURCE / "tests/conformance"]
    subprocess.run(suite, env={**os.environ, "TROUPE": binaries["arm64"]}, check=True)


def test_a_cluster_of_both_architectures(binaries, agents, tmp_path):  # noqa: F811
    verify = {"verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True}
    tls = {"internal_rpc": authority(tmp_path / "ca").sign() | verify}
    cluster = Cluster(agents, BINARY, tls=tls, encrypt=run(binaries["arm64"], "keygen").strip(), state_check_interval="1s")
    for name in ("s1", "c1"):
        cluster.restart(name, binaries["arm64"], signal.SIGTERM)
    ids = {server["Node"]: server["ID"] for server in read(cluster.client, "/v1/operator/raft/configuration")["Servers"]}

    def lead(name):
        if cluster.leader() != name:
            ask(cluster.client, "POST", f"/v1/operator/raft/transfer-leader?id={ids[name]}", ROOT)
        assert cluster.leader() == name

    for leader in ("s1", "s2"):
        eventually(functools.partial(lead, leader), f"{leader} as the leader")
        for name, node in cluster.nodes.items():
            write_keys(node, f"{leader}/{name}")
            for server in cluster.servers.values():
                eventually(functools.partial(check_keys, server, f"{leader}/{name}"), "replication")
        check_state_hashes(cluster)
        assert cluster.leader() == leader
    for node in cluster.nodes.values():
        assert [member["Status"] for member in read(node, "/v1/agent/members")] == [1] * 4
        assert read(node, "/v1/agent/self")["Stats"]["serf_lan"]["encrypted"] == "true"


@pytest.mark.parametrize(("first", "second"), [("amd64", "arm64"), ("arm64", "amd64")])
def test_the_other_architecture_reads_a_snapshot_and_a_data_directory(binaries, agents, tmp_path, first, second):  # noqa: F811
    server = start_server(agents, binaries[first])
    write_keys(server, "saved")
    run(binaries[first], "snapshot", "save", f"-http-addr=127.0.0.1:{server.port}", tmp_path / "snapshot")
    write_keys(server, "later")
    server.kill()

    reopened = start_server(agents, binaries[second], data_dir=server.data_dir)
    eventually(lambda: [check_keys(reopened, prefix) for prefix in ("saved", "later")], "the keys of the data directory")

    fresh = start_server(agents, binaries[second])
    run(binaries[second], "snapshot", "restore", f"-http-addr=127.0.0.1:{fresh.port}", tmp_path / "snapshot")
    check_keys(fresh, "saved")


@pytest.mark.crashes
@pytest.mark.usefixtures("binaries")
def test_a_crash_report_names_the_faulting_function(installed, agents, tmp_path):  # noqa: F811
    program = tmp_path / "faulty"
    run("cp", installed.file("/usr/bin/troupe"), program)
    plant_fault(program, "aarch64")
    server = start_server(agents, emulated(installed, program, tmp_path))
    with pytest.raises(ConnectionError):
        server.get("/debug/pprof/")
    assert server.process.wait(SECONDS) == -signal.SIGSEGV
    (report,) = (each.read_text() for each in server.data_dir.glob("crashes/*"))
    frames = re.findall(r"#\d+ \w+\+(\w+) (.*)", report)
    assert frames[0][1] == FUNCTION and len(frames) > 3, report
    symbols = f"troupe_{re.search('Build ID: (.*)', report)[1]}.debug"
    assert installed.run(f"aarch64-linux-gnu-addr2line -Cfe {symbols} {frames[0][0]}", OUTPUT).startswith(FUNCTION + "(")

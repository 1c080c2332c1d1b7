"""Hosts other than Debian 12: the tarball in a root file system without a C library, and deploy/run without apt."""

import json
import os
import pathlib
import shutil
import subprocess

import pytest

from package.containers import container, network, run
from package.notices import assert_covered, elf_files
from support.agent import BINARY, wait_for
from support.certificates import authority

DEPLOY = pathlib.Path(__file__).resolve().parents[2] / "deploy"


@pytest.fixture(scope="module")
def root(tmp_path_factory):
    """Only a static busybox, with the tarball in a path with a space and a colon, and a relative symlink to it."""
    home = tmp_path_factory.mktemp("tarball")
    root = home / "root"
    for path in ("bin", "dev", "proc", "data", "etc/pki/tls/certs", "opt/my tools:1"):
        (root / path).mkdir(parents=True)
    (root / "etc/hosts").touch()
    shutil.copy("/bin/busybox", root / "bin")
    for applet in ("sh", "env", "readlink", "wget", "pidof"):
        (root / "bin" / applet).symlink_to("busybox")
    run("tar", "-xf", run(DEPLOY / "tarball", BINARY, home).strip(), "--strip-components=1", "-C", root / "opt/my tools:1")
    (root / "bin/consul").symlink_to("../opt/my tools:1/bin/troupe")
    yield root
    shutil.rmtree(home)


def test_every_library_has_a_notice(root, tmp_path):
    top = root / "opt/my tools:1"
    assert_covered(top / "share/doc", elf_files(top) - {"troupe", "troupe.elf"})
    (tmp_path / "libmine.so").touch()
    refused = subprocess.run([DEPLOY / "bundle/notices", tmp_path, BINARY, tmp_path / "libmine.so"], capture_output=True, text=True)
    assert refused.returncode == 1 and "no licence notice for" in refused.stderr and "libmine.so" in refused.stderr


@pytest.mark.skipif(os.geteuid() != 0, reason="only root may change the root directory")
def test_it_runs_without_the_hosts_libraries(root, tmp_path):
    # Red Hat's CA bundle, and NSS modules that this host does not have.
    ca = authority(tmp_path / "ca")
    files = ca.sign("server", "dc1", "-additional-dnsname=one")
    shutil.copy(ca.file, root / "etc/pki/tls/certs/ca-bundle.crt")
    (root / "etc/nsswitch.conf").write_text("hosts: myhostname resolve [!UNAVAIL=return] files dns\ngroup: sss compat\n")
    (root / "etc/group").write_text("web:x:4711:\n")
    data = tmp_path / "data"
    data.mkdir()
    config = {
        "ports": {"https": 8501},
        "addresses": {"https": "0.0.0.0", "http": "127.0.0.1 unix:///data/http.sock"},
        "unix_sockets": {"group": "web"},
        "tls": {"https": {key: f"/data/{pathlib.Path(shutil.copy(files[key], data)).name}" for key in ("cert_file", "key_file")}},
        "services": [{"name": "web", "port": 80, "connect": {"sidecar_service": {"hosted": True}}}],
        "enable_local_script_checks": True,
        "checks": [
            {"name": "https", "http": "https://one:8501/v1/status/leader", "interval": "1s"},
            {"name": "env", "args": ["/bin/env"], "interval": "1s"},
        ],
    }
    (data / "agent.json").write_text(json.dumps(config))
    net = network(tmp_path, ["one"])
    try:
        command = ["/bin/consul", "agent", "-server", "-bootstrap-expect=1", "-data-dir=/data/state", "-config-dir=/data"]
        running = container(net, "one", root, command, environment=["PATH=/bin"], volumes=[(data, "/data", "rw")]).started()
        wait_for(lambda: {check["Status"] for check in running.get("/v1/agent/checks").values()} == {"passing"}, 30, every=0.2)
        inherited = running.get("/v1/agent/checks")["env"]["Output"]
        assert "PATH=/bin" in inherited and "LD_" not in inherited and "my tools" not in inherited
        assert (data / "http.sock").stat().st_gid == 4711
        wait_for(lambda: running.exec("consul", "kv", "put", "a", "1").returncode == 0, 30)
        assert running.output("/opt/my tools:1/bin/troupe", "kv", "get", "-http-addr=https://one:8501", "a") == "1\n"
        assert "Usage: consul" in running.exec("consul", "-help").stdout
        assert "1" in running.output("pidof", "troupe").split()
        assert "share/completion" in running.exec("consul", "-autocomplete-install").stdout
        # What restart_process() relies on: the program's own path cannot be executed, and the command line starts with the loader.
        assert not os.access(root / "opt/my tools:1/lib/troupe.elf", os.X_OK)
        words = pathlib.Path(f"/proc/{running.init()}/cmdline").read_text().split("\0")
        assert "Revision" in running.output("/proc/1/exe", *words[1 : words.index("agent")], "version")
    finally:
        net.close()


def test_without_apt_the_build_says_what_to_do(tmp_path):
    for tool in ("bash", "dirname", "awk", "grep", "id"):
        (tmp_path / tool).symlink_to(shutil.which(tool))

    def attempt(**variables):
        environment = {"PATH": str(tmp_path), "BUILD_DIR": str(tmp_path / "build"), **variables}
        done = subprocess.run([DEPLOY / "run", "--build-only"], env=environment, capture_output=True, text=True)
        assert done.returncode == 1
        return done.stderr

    assert "no apt" in attempt() and "SKIP_PACKAGES=1" in attempt()
    assert attempt(SKIP_PACKAGES="1") == "cmake is not installed: see deploy/docs/reference/building.md\n"

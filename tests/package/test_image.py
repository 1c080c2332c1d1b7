"""The container image, unpacked and started as its configuration says: no container engine is needed."""
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tarfile

import pytest

from support.agent import wait_for

DEPLOY = pathlib.Path(__file__).resolve().parents[2] / "deploy"
SIZE_MAX = 60_000_000  # 11 MB of it are libcurl and the libraries that it links


def children_of(process):
    listed = pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children")
    return [int(child) for child in listed.read_text().split()] if listed.exists() else []


def test_it_is_small_and_starts_without_root(package, tmp_path):
    if os.geteuid() != 0:
        pytest.skip("only root may unpack an image")
    shutil.copy(package, tmp_path)
    made = subprocess.run([DEPLOY / "image", tmp_path / package.name], check=True, stdout=subprocess.PIPE, text=True)
    image = pathlib.Path(made.stdout.strip())
    assert image.stat().st_size < SIZE_MAX
    with tarfile.open(image) as parts:
        [described] = json.load(parts.extractfile("manifest.json"))
        config = json.load(parts.extractfile(described["Config"]))["config"]
        [layer] = described["Layers"]
        with tarfile.open(fileobj=parts.extractfile(layer)) as files:
            files.extractall(tmp_path / "root", numeric_owner=True)
    user, group = config["User"].split(":")
    assert int(user) != 0

    # A network of its own, so that the image's own ports are free.
    start = ["unshare", "--net", "--pid", "--ipc", "--uts", "--fork", "--kill-child", "sh", "-c",
             'ip link set lo up; exec env -i "$@"', "sh", *config["Env"], shutil.which("chroot"), f"--userspec={user}:{group}",
             tmp_path / "root", *config["Entrypoint"], *config["Cmd"]]
    with open(tmp_path / "log", "wb") as log:
        container = subprocess.Popen(start, stdout=log, stderr=log)
    try:
        wait_for(lambda: "Consul agent running!" in (tmp_path / "log").read_text() or container.poll() is not None, 30)
        assert container.poll() is None, (tmp_path / "log").read_text()
        [inside] = children_of(container)
        status = subprocess.run(["nsenter", f"--target={inside}", "--net", "curl", "-s", "http://127.0.0.1:8500/v1/agent/self"],
                                check=True, stdout=subprocess.PIPE, timeout=30)
        assert json.loads(status.stdout)["Config"]["Server"]
    finally:
        # A process that has changed its user does not end with its parent.
        for first in children_of(container):
            os.kill(first, signal.SIGKILL)
        container.kill()
        container.wait()

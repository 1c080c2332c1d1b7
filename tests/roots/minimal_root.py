"""A minimal Debian root file system with one user, who may use sudo."""

import contextlib
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import tempfile
import time

import pytest

from faults import namespaces
from package import debian
from support.isolation import isolated

SOURCE = pathlib.Path(__file__).resolve().parents[2]
HOME = "/home/user"
CHECKOUT = f"{HOME}/my src"
# Mounts and processes end with the command, so a root that is kept is a plain directory.
NAMESPACES = ["unshare", "--mount", "--uts", "--pid", "--kill-child"]
# sudo resolves the host name. The tests need user namespaces, which need the root to be mounted on /.
ENTER = (
    'hostname localhost && mount --bind "$0" "$0" && cd "$0" && mount -t proc proc proc && mount --rbind /sys sys && '
    'mount --rbind /dev dev && mount -t tmpfs tmpfs dev/shm && mount --move . / && exec chroot . "$@"'
)
AS_USER = ["setpriv", "--reuid=user", "--regid=user", "--init-groups", "--reset-env"]


class Root:
    def __init__(self, path):
        self.path = path
        # The user's environment is reset, so JOBS is passed on.
        self.jobs = int(subprocess.check_output([SOURCE / "deploy/jobs"]))

    def file(self, name):
        return self.path / name.lstrip("/")

    def command(self, script, cwd=CHECKOUT):
        shell = ["env", f"--chdir={cwd}", f"JOBS={self.jobs}", "bash", "-ec", script]
        # A change of user cancels --kill-child, so PID 1 is a program that stays root.
        return [*NAMESPACES, "sh", "-c", ENTER, str(self.path), "timeout", "--foreground", "3h", *AS_USER, *shell]

    def run(self, script, cwd=CHECKOUT, status=0, online=False):
        """Returns the output. Only apt needs `online`; everything else has only loopback."""
        command = [*([] if online else isolated()), *self.command(script, cwd)]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        assert done.returncode == status, f"{script}\n{done.stdout[-5000:]}"
        return done.stdout

    def install(self, *packages):
        self.run(f"sudo DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends {shlex.join(packages)}", "/", online=True)


@contextlib.contextmanager
def minimal_root(request, release, *packages, in_memory=False):
    """For a fixture. A root on disk is kept if a test fails. One in memory is several times faster to fill and delete."""
    if reason := debian.why_not():
        pytest.skip(reason)
    # /tmp may be small, or mounted nosuid.
    folder = pathlib.Path(tempfile.mkdtemp(prefix=f"troupe-{release}-", dir="/var/tmp"))
    root = Root(folder / "root")
    if in_memory:
        request.addfinalizer(folder.rmdir)
        namespaces.private_mounts()
        namespaces.mount_memory(folder, 4096)
        request.addfinalizer(lambda: namespaces.unmount(folder))
        folder.chmod(0o700)
    else:
        print(f"To enter the root after a failure: {shlex.join(root.command('bash', HOME))}")
    options = ["--variant=apt", f"--include={','.join(['sudo', 'passwd', *packages])}", "--dpkgopt=force-unsafe-io"]
    subprocess.run(["unshare", "--mount", "mmdebstrap", *options, release, root.path], stdin=subprocess.DEVNULL, check=True)
    subprocess.run(["chroot", root.path, "/usr/sbin/useradd", "--create-home", "user"], check=True)
    root.file("/etc/sudoers.d/user").write_text("user ALL=(ALL) NOPASSWD: ALL\n")
    root.file("/etc/hosts").write_text("127.0.0.1 localhost\n")
    failures = request.session.testsfailed
    yield root
    if not in_memory and request.session.testsfailed == failures:
        shutil.rmtree(folder)


@contextlib.contextmanager
def root_with_clone(request, release):
    if not (SOURCE / ".git").exists():
        pytest.skip("it clones HEAD, so it needs a git checkout")
    with minimal_root(request, release, "git") as root:
        subprocess.run(["git", "clone", "--quiet", "--bare", "--depth=1", SOURCE.as_uri(), root.file("/srv/troupe.git")], check=True)
        root.run(f"sudo chown -R user /srv/troupe.git && git clone --depth=1 file:///srv/troupe.git '{CHECKOUT}'", HOME)
        yield root


def assert_no_warnings(root, folder):
    """Those of the last build in `folder`, and CMake's."""
    output = root.run(f"cat {folder}/build.log && cmake {folder}")
    assert not re.search("warning:|^CMake.* Warning", output, re.M), output[-5000:]


def used_mib(path):
    return int(subprocess.check_output(["du", "-sm", path]).split()[0])


def measure(root, script, online=False):
    disk, start = used_mib(root.path), time.monotonic()
    print(f"\n$ JOBS={root.jobs} {script}", flush=True)
    with subprocess.Popen([*([] if online else isolated()), *root.command(script)], stdin=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
    print(
        f"{script}: {time.monotonic() - start:.0f} s wall, {usage.ru_utime + usage.ru_stime:.0f} s CPU, "
        f"largest process {usage.ru_maxrss // 1024} MiB, disk +{used_mib(root.path) - disk} MiB",
        flush=True,
    )
    assert status == 0, f"{script} failed"

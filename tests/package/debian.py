"""A Debian that has nothing of ours, with systemd, in namespaces: what an operator's machine is."""
import os
import pathlib
import platform
import shlex
import shutil
import subprocess

from support.agent import wait_for

BOOT_SECONDS = 60
TOOLS = "systemd,iputils-ping,procps"  # the last two for script checks
# Known to apt and downloaded, not installed: no test waits for a mirror.
DOWNLOAD = 'APT_CONFIG="$MMDEBSTRAP_APT_CONFIG" apt-get -qq --yes --install-recommends --download-only install {package}'


class cannot_boot(Exception):
    """This machine cannot boot systemd in namespaces. The package is not installed yet, so it is not the cause."""


def why_not():
    """What keeps this machine from it; None if nothing does."""
    if os.geteuid() != 0:
        return "only root may start a Debian in namespaces"
    for program in ("mmdebstrap", "systemd-nspawn", "nsenter"):
        if not shutil.which(program):
            return f"{program} is not installed"
    if subprocess.run(["unshare", "--mount", "--pid", "--net", "--fork", "--mount-proc", "true"], capture_output=True).returncode != 0:
        return "namespaces cannot be created here; a container needs --privileged"
    return None


def prepare(folder, package):
    """A root directory in `folder` that has all the package needs at hand; made anew when that changes."""
    needs = subprocess.run(["dpkg-deb", "--field", package, "Depends"], check=True, stdout=subprocess.PIPE, text=True).stdout
    # The package links the host's libraries.
    release = platform.freedesktop_os_release()["VERSION_CODENAME"]
    needs = f"{release} with {TOOLS}: {needs}"
    root, stamp = folder / "root", folder / "needs"
    if stamp.is_file() and stamp.read_text() == needs:
        return root
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    download = DOWNLOAD.format(package=shlex.quote(str(package)))
    # This resolves the package's Depends, so a failure must not become a skip.
    subprocess.run(["mmdebstrap", "--quiet", "--variant=minbase", f"--include={TOOLS}", "--skip=cleanup/apt",
                    "--dpkgopt=path-exclude=/usr/share/locale/*", f"--customize-hook={download}",
                    release, str(root)], check=True)
    stamp.write_text(needs)
    return root


class machine:
    """machine(...) boots; what it writes is gone with it. Its network is its own loopback."""

    def __init__(self, root, package):
        self.log = pathlib.Path(root).parent / "boot.log"
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(
                ["systemd-nspawn", "--quiet", "--register=no", "--keep-unit", "--private-network", "--volatile=overlay",
                 f"--bind-ro={package}:/root/{package.name}", "--boot", "--directory", str(root)],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.init = self.wait_for(self.find_init)
        self.wait_for(lambda: self.run("systemctl is-system-running").stdout.strip() in ("running", "degraded"))

    def wait_for(self, condition):
        def while_it_runs():
            assert self.process.poll() is None
            return condition()

        try:
            return wait_for(while_it_runs, BOOT_SECONDS, every=0.1)
        except AssertionError:
            self.close()
            raise cannot_boot("systemd does not start in namespaces here; " + str(self.log)) from None

    def find_init(self):
        """The process that is 1 in there."""
        for status in pathlib.Path("/proc").glob("[0-9]*/status"):
            try:
                lines = dict(line.split(":\t", 1) for line in status.read_text().splitlines() if ":\t" in line)
            except OSError:
                continue
            if lines["NSpid"].split()[1:] == ["1"] and self.is_ours(int(lines["PPid"])) and lines["Name"] == "systemd":
                return int(lines["Pid"])
        return None

    def is_ours(self, process):
        while process > 1 and process != self.process.pid:
            process = int(pathlib.Path(f"/proc/{process}/stat").read_text().rsplit(")", 1)[1].split()[1])
        return process == self.process.pid

    def run(self, command, **more):
        """As root types it in their home."""
        return subprocess.run(["nsenter", "--target", str(self.init), "--all", "sh", "-c", f"cd /root; {command}"],
                              env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root"}, timeout=120, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **more)

    def close(self):
        self.process.terminate()
        self.process.wait(30)

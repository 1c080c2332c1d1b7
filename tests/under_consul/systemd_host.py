"""Hosts that boot real systemd, with this machine's /usr and the test's loopback. Consul runs in a unit like its package's."""

import json
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import uuid

from package.debian import machine
from support.agent import BINARY
from under_consul.cluster import CONSUL, Cluster, Host, eventually

USER = 900
UNITS = {
    "consul.service": """
        [Unit]
        ConditionFileNotEmpty=/etc/consul.d/agent.json
        [Service]
        Type=notify
        User=consul
        Environment=DATA=/opt/consul
        ExecStart=/opt/bin/consul agent \\
            -config-dir=/etc/consul.d/ -data-dir=${DATA}
        ExecReload=/bin/kill --signal HUP $MAINPID
        KillMode=process
        Restart=on-failure
    """,
    # systemd would restart it along with consul.service.
    "application.service": """
        [Unit]
        Requires=consul.service
        [Service]
        ExecStart=/bin/sleep infinity
    """,
    # As sshd does, it runs a command on a connection, and leaves it running if the caller goes away.
    "shell.socket": """
        [Socket]
        ListenStream=/run/shared/%H.shell
        Accept=yes
    """,
    "shell@.service": """
        [Unit]
        CollectMode=inactive-or-failed
        [Service]
        Environment=PATH=/opt/bin:/usr/bin
        ExecStart=/bin/sh -c 'echo Welcome; read -r command; eval "$$command"'
        StandardInput=socket
    """,
    "test.target": """
        [Unit]
        Requires=basic.target
        Wants=consul.service application.service shell.socket
    """,
}
RUN = "/usr/bin/python3 -S /run/shared/remote_shell.py $1"


def own_cgroups(name):
    """Each machine needs a subtree of its own, or their units of one name would share a cgroup."""
    found = []
    for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        mounts = {"name=systemd": ["systemd"], "": ["unified", ""]}.get(controllers, [])
        roots = [root for each in mounts if ((root := pathlib.Path("/sys/fs/cgroup", each)) / "cgroup.procs").exists()]
        found += [root / path.lstrip("/") / name for root in roots[:1]]
    return found


class SystemdHost(Host):
    """`process` is the machine. The agent's configuration and data are inside it."""

    is_ours, find_init = machine.is_ours, machine.find_init

    def install(self):
        self.image, self.shared = self.home / "image", self.home.parent / "shared"
        self.cgroups = own_cgroups(f"troupe-test-{uuid.uuid4()}")
        self.data_dir = self.image / "opt/consul"
        for folder in ("usr", "etc/systemd/system", "etc/consul.d", "opt/consul", "opt/bin", "var/log/journal"):
            (self.image / folder).mkdir(parents=True)
        for folder in ("bin", "sbin", "lib", "lib64"):
            (self.image / folder).symlink_to(f"usr/{folder}")
        os.chown(self.data_dir, USER, USER)
        self.shared.mkdir(exist_ok=True)
        shutil.copy(pathlib.Path(__file__).with_name("remote_shell.py"), self.shared)
        files = {f"systemd/system/{name}": text for name, text in UNITS.items()} | {
            "passwd": f"root:x:0:0::/root:/bin/sh\nconsul:x:{USER}:{USER}::/:/bin/false\n",
            "group": f"root:x:0:\nconsul:x:{USER}:\n",
            "machine-id": uuid.uuid4().hex + "\n",
            "os-release": pathlib.Path("/etc/os-release").read_text(),
        }
        for name, text in files.items():
            (self.image / "etc" / name).write_text(text)
        self.write_config()

    def write_config(self):
        config = json.loads(json.dumps(self.config))
        del config["data_dir"]  # the unit has it, as a flag
        files = config.get("tls", {}).get("internal_rpc", {})
        for name in [each for each in files if each.endswith("_file")]:
            (self.image / f"etc/consul.d/{name}.pem").write_bytes(pathlib.Path(files[name]).read_bytes())
            files[name] = f"/etc/consul.d/{name}.pem"
        (self.image / "etc/consul.d/agent.json").write_text(json.dumps(config))

    def run(self, binary=CONSUL, wait=True):
        """Boots, or reboots as after a power failure. The unit decides which program runs."""
        if self.process:
            self.kill()
        else:
            self.install()
        for each in self.cgroups:
            each.mkdir()
        enter = "".join(f"echo $$ >{each}/cgroup.procs; " for each in self.cgroups) + 'exec "$@"'
        options = ["--quiet", "--register=no", "--keep-unit", "--link-journal=no", "--resolv-conf=off", "--timezone=off"]
        options += [f"--machine={self.name}-{uuid.uuid4().hex[:8]}", f"--hostname={self.name}", f"--directory={self.image}"]
        options += ["--bind-ro=/usr", f"--bind-ro={CONSUL}:/opt/bin/consul", f"--bind-ro={BINARY}:/opt/bin/troupe"]
        options += [f"--bind={self.shared}:/run/shared", "--boot", "systemd.unit=test.target"]
        with open(self.home / "log", "ab") as log:
            command = ["sh", "-c", enter, "sh", "systemd-nspawn", *options]
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.init = eventually(lambda: self.process.poll() is not None or self.find_init(), "systemd")
        assert self.process.poll() is None, (self.home / "log").read_text()
        eventually(lambda: self.shell("systemctl is-active basic.target shell.socket").stdout == "active\nactive\n", "the boot")
        if wait:
            self.wait_for_leader()
        return self

    def shell(self, command, token=None):
        environment = {"PATH": "/opt/bin:/usr/bin", "CONSUL_HTTP_ADDR": f"127.0.0.1:{self.port}"}
        environment["CONSUL_HTTP_TOKEN"] = self.root if token is None else token
        words = ["nsenter", "--target", str(self.init), "--all", "sh", "-c", command]
        return subprocess.run(words, env=environment, timeout=300, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)

    def migrate(self, words, exits=0, token=None):
        done = self.shell(f"echo $$ >/run/shared/caller; exec troupe migrate {words}", token)
        print(f"{self.name}$ troupe migrate {words}\n{done.stdout}")
        assert done.returncode == exits, done.stdout
        return done.stdout

    def unit(self, name, unit="consul"):
        return self.shell(f"systemctl show --value -p {name} {unit}").stdout.strip()

    @property
    def program(self):
        """consul, troupe, or nothing."""
        return self.shell(f"cat /proc/{self.unit('MainPID')}/comm 2>/dev/null").stdout.strip()

    @property
    def binary(self):
        return {"consul": CONSUL, "troupe": BINARY}[self.program]

    def log_text(self):
        command = ["journalctl", f"--directory={self.image}/var/log/journal", "--unit=consul", "--output=cat"]
        return subprocess.run(command, capture_output=True, text=True, check=False).stdout

    def kill(self):
        if self.process.poll() is None:
            os.kill(self.init, signal.SIGKILL)
            self.process.wait(60)
        for root in self.cgroups:
            for folder, _, _ in os.walk(root, topdown=False):
                eventually(lambda folder=folder: os.rmdir(folder) is None, "an empty cgroup")

    def close(self):
        self.kill()


class SystemdCluster(Cluster):
    host_type = SystemdHost

    def migrate(self, words, on=0, **more):
        """On one server, which reaches the others."""
        return self.servers[on].migrate(f"{words} -run={shlex.quote(RUN)}", **more)

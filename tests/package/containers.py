"""Runs a root file system as a container engine would, in namespaces that have no route out."""

import json
import os
import pathlib
import signal
import subprocess
import tarfile
import types

from support.agent import wait_for

# The root is read-only, as with `docker run --read-only`.
ENTER = """set -e
root=$1; hostname "$2"; hosts=$3; shift 3
mount --bind "$root" "$root"
mount -t proc proc "$root/proc"
mount -t tmpfs tmpfs "$root/dev"
mknod -m 666 "$root/dev/null" c 1 3; mknod -m 666 "$root/dev/urandom" c 1 9; mkdir -m 1777 "$root/dev/shm"
mount --bind "$hosts" "$root/etc/hosts"
while [ "$1" != -- ]; do mount --bind -o "$3" "$1" "$root$2"; shift 3; done; shift
mount -o remount,bind,ro "$root"
exec env -i "$@"
"""


def run(*command):
    return subprocess.run([str(word) for word in command], check=True, stdout=subprocess.PIPE, text=True).stdout


def children_of(pid):
    return [int(child) for listed in pathlib.Path(f"/proc/{pid}/task").glob("*/children") for child in listed.read_text().split()]


def load_images(archive):
    """Unpacks an archive that `docker load` takes, beside it. Returns its images by tag."""
    images = {}
    with tarfile.open(archive) as parts:
        for described in json.load(parts.extractfile("manifest.json")):
            root = archive.with_name(f"root-{described['Config']}")
            for layer in described["Layers"]:
                with tarfile.open(fileobj=parts.extractfile(layer)) as files:
                    files.extractall(root, numeric_owner=True)
            (root / "etc/hosts").touch()
            config = json.load(parts.extractfile(described["Config"]))["config"]
            image = types.SimpleNamespace(size=archive.stat().st_size, config=config, root=root)
            images |= {tag.rpartition("/")[2]: image for tag in described["RepoTags"]}
    return images


class network:
    """A bridge, and a namespace with an eth0 for each name. The names resolve through /etc/hosts."""

    def __init__(self, home, names):
        self.home, self.holders, self.containers = home, [], []
        self.addresses = {name: f"10.88.0.{2 + i}" for i, name in enumerate(names)}
        self.hosts = home / "hosts"
        self.hosts.write_text("127.0.0.1 localhost\n" + "".join(f"{address} {name}\n" for name, address in self.addresses.items()))
        self.hosts.chmod(0o644)
        bridge = self.hold("ip link add bridge0 up type bridge")
        self.namespaces = {}
        for i, (name, address) in enumerate(self.addresses.items()):
            self.namespaces[name] = self.hold(
                f"ip link set lo up; ip link add eth0 type veth peer name port{i} netns {bridge};"
                f"ip address add {address}/24 dev eth0; ip link set eth0 up;"
                f"nsenter --target={bridge} --net ip link set port{i} master bridge0 up"
            )

    def hold(self, script):
        holder = subprocess.Popen(["unshare", "--net", "sh", "-ec", f"{script}; echo; exec cat"], stdin=-1, stdout=-1)
        self.holders.append(holder)
        assert holder.stdout.readline() == b"\n"
        return holder.pid

    def close(self):
        for each in self.containers:
            each.kill()
        for holder in self.holders:
            holder.communicate()


class container:
    """`volumes`: (host path, path inside, "rw" or "ro") each. `environment`: NAME=VALUE each."""

    def __init__(self, net, name, root, command, user="0:0", environment=(), volumes=()):
        self.user, self.environment = user, list(environment)
        self.log_file = net.home / f"{name}.{len(net.containers)}.log"
        line = ["nsenter", f"--target={net.namespaces[name]}", "--net", "unshare", "--mount", "--pid", "--ipc", "--uts", "--fork"]
        line += ["sh", "-c", ENTER, "sh", root, name, net.hosts, *(word for volume in volumes for word in volume), "--"]
        line += [*self.environment, "/usr/sbin/chroot", f"--userspec={user}", "--groups=", root, *command]
        with open(self.log_file, "wb") as log:
            self.process = subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        net.containers.append(self)

    def log(self):
        return self.log_file.read_text()

    def init(self):
        [pid] = children_of(self.process.pid)
        return pid

    def started(self):
        wait_for(lambda: "Consul agent running!" in self.log() or self.process.poll() is not None, 60)
        assert self.process.poll() is None, self.log()
        return self

    def ended(self):
        """The exit code and the output."""
        return self.process.wait(60), self.log()

    def exec(self, *command):
        """As `docker exec`."""
        uid, gid = self.user.split(":")
        enter = ["nsenter", f"--target={self.init()}", "--all", "--root", "--wd", f"--setuid={uid}", f"--setgid={gid}"]
        line = [*enter, "/bin/env", "-i", *self.environment, *command]
        return subprocess.run(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60)

    def output(self, *command):
        done = self.exec(*command)
        assert done.returncode == 0, done.stdout
        return done.stdout

    def get(self, path):
        return json.loads(self.output("wget", "-qO-", f"http://127.0.0.1:8500{path}"))

    def stop(self):
        os.kill(self.init(), signal.SIGTERM)
        return self.ended()

    def kill(self):
        if self.process.poll() is None:
            for pid in children_of(self.process.pid):
                os.kill(pid, signal.SIGKILL)
        self.process.wait(30)

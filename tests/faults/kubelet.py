"""Runs the pods of workloads: each pod in a network namespace, each container in a PID namespace, within limits, and in a read-only root
that holds only the agent, tini, busybox and their libraries. /etc/hosts stands in for the cluster's DNS. Services resolve to their pods."""

import base64
import contextlib
import http.client
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import subprocess

from faults import namespaces
from faults.container_limits import Limits
from support.agent import BINARY, TIMEOUT_FACTOR, wait_for
from support.peering_wire import Forwarder

# What OpenShift's admission gives a pod that names no user. The image has no such account.
ASSIGNED_IDENTITY = {"runAsUser": 1000650000, "runAsGroup": 0, "fsGroup": 1000650000}


def make_image(root):
    busybox = shutil.which("busybox")
    programs = {"/usr/bin/troupe": BINARY, "/bin/busybox": busybox, "/usr/bin/tini": shutil.which("tini")}
    libraries = re.findall(r"(/\S+) \(0x", subprocess.run(["ldd", *programs.values()], capture_output=True, text=True, check=False).stdout)
    for target, source in {**programs, **{each: each for each in libraries}}.items():
        (root / target[1:]).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, root / target[1:])
    for applet in set(subprocess.check_output([busybox, "--list"], text=True).split()) - {"busybox"}:
        (root / "bin" / applet).symlink_to("busybox")
    for folder in ("etc", "proc", "dev"):
        (root / folder).mkdir()
    (root / "etc/nsswitch.conf").write_text("hosts: files\n")
    (root / "etc/host.conf").write_text("multi on\n")
    for file in ("etc/hosts", "dev/null", "dev/urandom"):
        (root / file).touch()


def children(pid):
    return [int(each) for each in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]


class Container:
    """`process` exits as the container's PID 1 does, whose PID on the host is `pid`."""

    def __init__(self, pod, spec):
        self.pod, self.spec, self.pid = pod, spec, None
        self.limits = Limits(int(spec["resources"].get("limits", {}).get("memory", "512Mi").removesuffix("Mi")) << 20)
        pod.kubelet.cleanup.callback(self.limits.close)
        image = pod.kubelet.image
        mounts = [(pod.home / "hosts", "/etc/hosts", True), *((path, path, False) for path in ("/dev/null", "/dev/urandom"))]
        folders = [(pod.volume(each["name"]), each["mountPath"], each.get("readOnly")) for each in spec.get("volumeMounts", [])]
        # The agent sizes itself by these.
        folders += [(folder, f"/sys/fs/cgroup/{controller}", True) for controller, folder in self.limits.cgroups.items()]
        for _, to, _ in folders:
            (image / to[1:]).mkdir(parents=True, exist_ok=True)
        steps = [
            ["mount", "-n", "-o", "rbind,ro" if read_only else "rbind", str(source), f"{image}{to}"]
            for source, to, read_only in [(image, "", spec["securityContext"]["readOnlyRootFilesystem"]), *mounts, *folders]
        ]
        steps += [["mount", "-n", "-t", "proc", "proc", f"{image}/proc"], ["exec", *self.as_user(*spec["command"], *spec.get("args", []))]]
        unshare = ["unshare", "--mount", "--cgroup", "--pid", "--kill-child", "sh", "-ec", "\n".join(map(shlex.join, steps))]
        with open(pod.home / f"{spec['name']}.log", "ab") as log:
            command = self.limits.command(*pod.network.command(*unshare))
            self.process = subprocess.Popen(command, env=self.environment(), stdout=log, stderr=log, start_new_session=True)

    def wait_until_started(self):
        def find_pid():
            assert self.process.poll() is None, self.pod.log()
            return next((pid for pid in children(self.process.pid) if self.pod.kubelet.image.samefile(f"/proc/{pid}/root")), None)

        self.pid = wait_for(find_pid, 30, what=f"the start of {self.spec['name']}")

    def as_user(self, *words):
        identity = self.pod.identity | self.spec["securityContext"]
        user = [f"--userspec=+{identity['runAsUser']}:+{identity['runAsGroup']}", f"--groups=+{identity['fsGroup']}"]
        return ["setpriv", "--no-new-privs", "/usr/sbin/chroot", *user, str(self.pod.kubelet.image), *words]

    def environment(self):
        environment = dict(self.pod.environment)
        for each in self.spec.get("env", []):
            field = each.get("valueFrom", {}).get("fieldRef", {}).get("fieldPath")
            environment[each["name"]] = (
                self.pod.fields[field] if field else re.sub(r"\$\((\w+)\)", lambda m: environment[m[1]], each.get("value", ""))
            )
        return environment

    def run(self, *words, timeout=60, **variables):
        """Like `kubectl exec`. As with containerd, a timeout kills only the command itself."""
        command = self.limits.command("nsenter", f"--target={self.pid}", "--net", "--mount", "--cgroup", "--pid", *self.as_user(*words))
        pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        with subprocess.Popen(command, env=self.environment() | variables, text=True, **pipes) as process:
            try:
                output = process.communicate(timeout=timeout * TIMEOUT_FACTOR)
            except subprocess.TimeoutExpired:
                for pid in children(process.pid):
                    os.kill(pid, signal.SIGKILL)
                output = "", "timed out"
            return subprocess.CompletedProcess(words, process.wait(), *output)

    def processes(self):
        """The names of all its processes, zombies included, by their PID in the container."""
        names = {}
        for folder in pathlib.Path(f"/proc/{self.pid}/root/proc").glob("[0-9]*"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                names[int(folder.name)] = (folder / "comm").read_text().strip()
        return names

    def signal_program(self, how):
        """From the host, since PID 1 ignores a SIGSTOP from within. An init process is passed over."""
        is_init = pathlib.Path(f"/proc/{self.pid}/comm").read_text() == "tini\n"
        os.kill(children(self.pid)[0] if is_init else self.pid, how)


class Pod:
    def __init__(self, kubelet, namespace, name, spec, node):
        self.kubelet, self.namespace, self.name, self.spec = kubelet, namespace, name, spec
        self.identity = ASSIGNED_IDENTITY | spec["securityContext"]
        number = len(kubelet.pods) + 1
        self.ip, self.home, self.network = f"10.7.0.{number}", kubelet.home / f"pod-{number}", namespaces.network()
        kubelet.switch.connect(f"p{number}", self.network, self.ip)
        self.fields = {"status.podIP": self.ip, "metadata.name": name, "spec.nodeName": node}
        self.containers, self.environment = {}, {"PATH": "/usr/bin:/bin"}
        self.write_volumes()
        if spec["automountServiceAccountToken"]:
            self.mount_service_account()
        self.set_hosts([])

    def mount_service_account(self):
        """The API server appears on the pod's loopback."""
        api, folder = self.kubelet.api, self.volume("account")
        account = f"/api/v1/namespaces/{self.namespace}/serviceaccounts/{self.spec['serviceAccountName']}"
        (folder / "token").write_text(api.must("POST", f"{account}/token", {"spec": {}})["status"]["token"])
        shutil.copyfile(api.ca_file, folder / "ca.crt")
        with self.network.entered():
            listener = socket.create_server(("127.0.0.1", 443))
        self.kubelet.cleanup.enter_context(Forwarder(("127.0.0.1", api.port), listener))
        self.environment |= {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": "443"}
        for container in self.spec["containers"]:
            container["volumeMounts"].append({"name": "account", "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount"})

    def volume(self, name):
        """A volume that the pod does not list is a StatefulSet's claim, which outlives it."""
        source = next((each for each in self.spec["volumes"] if each["name"] == name), {})
        if "hostPath" in source:
            folder = self.kubelet.home / self.fields["spec.nodeName"] / source["hostPath"]["path"][1:]
            folder.mkdir(0o755, parents=True, exist_ok=True)
            return folder
        folder = self.home / name if source else self.kubelet.home / f"claim-{self.namespace}-{name}-{self.name}"
        folder.mkdir(parents=True, exist_ok=True)
        os.chown(folder, 0, self.identity["fsGroup"])
        folder.chmod(0o2775)
        return folder

    def write_volumes(self):
        prefix = f"/api/v1/namespaces/{self.namespace}"
        for volume in self.spec["volumes"]:
            files = {}
            if source := volume.get("configMap"):
                data = self.kubelet.api.must("GET", f"{prefix}/configmaps/{source['name']}")["data"]
                files = {name: text.encode() for name, text in data.items()}
            elif source := volume.get("secret"):
                data = self.kubelet.api.must("GET", f"{prefix}/secrets/{source['secretName']}")["data"]
                files = {name: base64.b64decode(text) for name, text in data.items()}
            for name, content in files.items():
                new = self.volume(volume["name"]) / ".new"
                new.write_bytes(content)
                new.chmod(source["defaultMode"])
                new.rename(new.with_name(name))

    def set_hosts(self, lines):
        (self.home / "hosts").write_text("\n".join(["127.0.0.1 localhost", *lines, ""]))

    def start(self):
        for spec in self.spec.get("initContainers", []):
            assert Container(self, spec).process.wait(30) == 0, self.log()
        for spec in self.spec["containers"]:
            self.containers[spec["name"]] = Container(self, spec)
            self.containers[spec["name"]].wait_until_started()

    @property
    def main(self):
        return next(iter(self.containers.values()))

    def run(self, *words, **variables):
        return self.main.run(*words, **variables)

    def port(self, name):
        [number] = [each["containerPort"] for each in self.main.spec["ports"] if each["name"] == name]
        return number

    def get(self, port, path, timeout=10):
        """The status and the body of the response at a named port."""
        with self.network.entered(), contextlib.closing(http.client.HTTPConnection(self.ip, self.port(port), timeout)) as connection:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read().decode()

    def passes(self, kind):
        for name, container in self.containers.items():
            assert container.process.poll() is None, f"{self.name}/{name} has exited:\n{self.log()}"
        probe = self.main.spec[f"{kind}Probe"]
        if "exec" in probe:
            done = self.run(*probe["exec"]["command"], timeout=probe["timeoutSeconds"])
            if done.returncode != 0:
                print(f"the {kind} probe of {self.name} failed: {done.stdout}{done.stderr}")
            return done.returncode == 0
        try:
            if request := probe.get("httpGet"):
                return 200 <= self.get(request["port"], request["path"], probe["timeoutSeconds"])[0] < 400
            with self.network.entered(), socket.create_connection((self.ip, self.port(probe["tcpSocket"]["port"]))):
                return True
        except OSError:
            return False

    def log(self):
        return "".join(file.read_text(errors="replace") for file in sorted(self.home.glob("*.log")))

    def stop(self, how=signal.SIGTERM):
        """Signals each container's PID 1, and returns the exit codes."""
        for container in self.containers.values():
            if container.process.poll() is None:
                os.kill(container.pid or container.process.pid, how)
        codes = {name: container.process.wait(30) for name, container in self.containers.items()}
        self.containers = {}
        self.network.run("ip", "address", "flush", "dev", "eth0")
        return codes


class Kubelet:
    def __init__(self, api, home: pathlib.Path):
        self.api, self.home, self.image, self.pods = api, home, home / "image", []
        self.switch, self.cleanup = namespaces.switch(), contextlib.ExitStack()
        make_image(self.image)

    def start(self, namespace, resource, name, suffix, prepare=None):
        """`suffix` is a server's ordinal, or a client's node. The pod gets an address that no other has had, and is given to `prepare`."""
        workload = self.api.must("GET", f"/apis/apps/v1/namespaces/{namespace}/{resource}/{name}")["spec"]
        pod = Pod(self, namespace, f"{name}-{suffix}", workload["template"]["spec"], str(suffix))
        pod.labels = workload["template"]["metadata"]["labels"]
        self.pods.append(pod)
        if prepare:
            prepare(pod)
        pod.start()
        return pod

    def publish_dns(self, only_own=False, also=None):
        """The records of headless Services and of `also`. `only_own`: each pod's resolver does not know the other pods yet."""
        running, records = [pod for pod in self.pods if pod.containers], []
        for service in self.api.must("GET", "/api/v1/services")["items"]:
            spec, metadata = service["spec"], service["metadata"]
            for pod in running if spec["clusterIP"] == "None" or metadata["name"] == also else []:
                selected = pod.namespace == metadata["namespace"] and spec["selector"].items() <= pod.labels.items()
                if selected and (spec.get("publishNotReadyAddresses") or pod.passes("readiness")):
                    records.append((pod, f"{pod.ip} {metadata['name']}.{pod.namespace}.svc.cluster.local"))
        for pod in running:
            pod.set_hosts([line for owner, line in records if owner is pod or not only_own])

    def close(self):
        with self.cleanup:
            for pod in self.pods:
                pod.stop(signal.SIGKILL)
                pod.network.close()
        self.switch.close()
        shutil.rmtree(self.home)

"""Runs the pods of workloads as processes: each pod in a network namespace, each container in a read-only root
that holds only the agent, busybox and their libraries. /etc/hosts stands in for the cluster's DNS. Services resolve to their pods."""

import base64
import contextlib
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import subprocess

from faults import namespaces
from support.agent import BINARY
from support.peering_wire import Forwarder


def make_image(root):
    busybox = shutil.which("busybox")
    libraries = re.findall(r"(/\S+) \(0x", subprocess.run(["ldd", BINARY, busybox], capture_output=True, text=True, check=False).stdout)
    for target, source in {"/usr/bin/troupe": BINARY, "/bin/busybox": busybox, **{each: each for each in libraries}}.items():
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


class Pod:
    def __init__(self, kubelet, namespace, name, spec, node):
        self.kubelet, self.namespace, self.name, self.spec = kubelet, namespace, name, spec
        self.containers = {each["name"]: each for each in spec["containers"]}
        number = len(kubelet.pods) + 1
        self.ip, self.home, self.network = f"10.7.0.{number}", kubelet.home / f"pod-{number}", namespaces.network()
        kubelet.switch.connect(f"p{number}", self.network, self.ip)
        self.fields = {"status.podIP": self.ip, "metadata.name": name, "spec.nodeName": node}
        self.processes, self.environment = {}, {"PATH": "/usr/bin:/bin"}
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
        self.kubelet.forwarders.enter_context(Forwarder(("127.0.0.1", api.port), listener))
        self.environment |= {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": "443"}
        for container in self.containers.values():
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
        os.chown(folder, 0, self.spec["securityContext"]["fsGroup"])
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

    def command(self, container, words, **variables):
        image, identity = self.kubelet.image, self.spec["securityContext"] | container["securityContext"]
        environment = dict(self.environment)
        for each in container.get("env", []):
            field = each.get("valueFrom", {}).get("fieldRef", {}).get("fieldPath")
            environment[each["name"]] = (
                self.fields[field] if field else re.sub(r"\$\((\w+)\)", lambda m: environment[m[1]], each.get("value", ""))
            )
        mounts = [(image, "", container["securityContext"]["readOnlyRootFilesystem"]), (self.home / "hosts", "/etc/hosts", True)]
        mounts += [(path, path, False) for path in ("/proc", "/dev/null", "/dev/urandom")]
        for each in container["volumeMounts"]:
            (image / each["mountPath"][1:]).mkdir(parents=True, exist_ok=True)
            mounts.append((self.volume(each["name"]), each["mountPath"], each.get("readOnly")))
        steps = [
            ["mount", "-n", "-o", "rbind,ro" if read_only else "rbind", str(source), f"{image}{to}"] for source, to, read_only in mounts
        ]
        enter = ["unshare", f"--root={image}", f"--setuid={identity['runAsUser']}", f"--setgid={identity['runAsGroup']}"]
        steps.append(["exec", "setpriv", "--no-new-privs", *enter, *words])
        return self.network.command("unshare", "--mount", "sh", "-ec", "\n".join(map(shlex.join, steps))), environment | variables

    def start(self):
        for container in self.spec.get("initContainers", []):
            command, environment = self.command(container, container["command"])
            subprocess.run(command, env=environment, check=True)
        for name, container in self.containers.items():
            command, environment = self.command(container, container["command"] + container.get("args", []))
            with open(self.home / f"{name}.log", "ab") as log:
                self.processes[name] = subprocess.Popen(command, env=environment, stdout=log, stderr=log, start_new_session=True)

    def run(self, *words, **variables):
        """Like `kubectl exec`."""
        command, environment = self.command(self.containers["agent"], words, **variables)
        return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60, check=False)

    def passes(self, kind):
        for name, process in self.processes.items():
            assert process.poll() is None, f"{self.name}/{name} has exited:\n{self.log()}"
        agent = self.containers["agent"]
        probe = agent[f"{kind}Probe"]
        if "exec" in probe:
            return self.run(*probe["exec"]["command"]).returncode == 0
        [port] = [each["containerPort"] for each in agent["ports"] if each["name"] == probe["tcpSocket"]["port"]]
        with self.network.entered(), socket.socket() as connection:
            return connection.connect_ex((self.ip, port)) == 0

    def log(self):
        return "".join(file.read_text(errors="replace") for file in sorted(self.home.glob("*.log")))

    def stop(self, how=signal.SIGTERM):
        if not self.processes:
            return
        for process in self.processes.values():
            process.send_signal(how)
        for process in self.processes.values():
            process.wait(30)
            try:
                os.killpg(process.pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
        self.processes = {}
        self.network.run("ip", "address", "flush", "dev", "eth0")


class Kubelet:
    def __init__(self, api, home: pathlib.Path):
        self.api, self.home, self.image, self.pods = api, home, home / "image", []
        self.switch, self.forwarders = namespaces.switch(), contextlib.ExitStack()
        make_image(self.image)

    def start(self, namespace, resource, name, suffix):
        """`suffix` is a server's ordinal, or a client's node. The pod gets an address that no other has had."""
        workload = self.api.must("GET", f"/apis/apps/v1/namespaces/{namespace}/{resource}/{name}")["spec"]
        pod = Pod(self, namespace, f"{name}-{suffix}", workload["template"]["spec"], str(suffix))
        pod.labels = workload["template"]["metadata"]["labels"]
        self.pods.append(pod)
        pod.start()
        return pod

    def publish_dns(self, only_own=False, also=None):
        """The records of headless Services and of `also`. `only_own`: each pod's resolver does not know the other pods yet."""
        running, records = [pod for pod in self.pods if pod.processes], []
        for service in self.api.must("GET", "/api/v1/services")["items"]:
            spec, metadata = service["spec"], service["metadata"]
            for pod in running if spec["clusterIP"] == "None" or metadata["name"] == also else []:
                selected = pod.namespace == metadata["namespace"] and spec["selector"].items() <= pod.labels.items()
                if selected and (spec.get("publishNotReadyAddresses") or pod.passes("readiness")):
                    records.append((pod, f"{pod.ip} {metadata['name']}.{pod.namespace}.svc.cluster.local"))
        for pod in running:
            pod.set_hosts([line for owner, line in records if owner is pod or not only_own])

    def close(self):
        self.forwarders.close()
        for pod in self.pods:
            pod.stop(signal.SIGKILL)
            pod.network.close()
        self.switch.close()
        shutil.rmtree(self.home)

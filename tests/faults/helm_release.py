"""A release of the Helm chart in a real API server."""

import base64
import pathlib
import re
import shlex
import subprocess

from support.kubernetes import PROGRAMS

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
CHART = REPOSITORY / "deploy/helm/troupe"
MANUAL = (REPOSITORY / "deploy/docs/kubernetes.md").read_text()
SECONDARY = ["datacenter=dc2", "federation.role=secondary", "federation.primaryDatacenter=dc1"]


class Release:
    """The release `troupe`, in a new namespace that enforces a Pod Security level."""

    def __init__(self, api, namespace, level="restricted"):
        self.api, self.namespace, self.prefix = api, namespace, f"/api/v1/namespaces/{namespace}"
        api.must("POST", "/api/v1/namespaces", {"metadata": {"name": namespace, "labels": {"pod-security.kubernetes.io/enforce": level}}})

    def helm(self, *words, values=()):
        command = [PROGRAMS / "helm", *words, f"--namespace={self.namespace}", *(f"--set={each}" for each in values)]
        environment = {"HOME": str(self.api.home), "KUBECONFIG": str(self.api.kubeconfig)}
        return subprocess.run(command, env=environment, cwd=REPOSITORY, capture_output=True, text=True, timeout=120, check=False)

    def apply(self, *values, chart=CHART, flags=()):
        done = self.helm("upgrade", "--install", "troupe", chart, *flags, values=values)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def refuses(self, text, *values):
        done = self.helm("upgrade", "--install", "troupe", CHART, values=values)
        assert done.returncode != 0 and text in done.stderr, done.stderr

    def secrets(self):
        found = self.api.must("GET", f"{self.prefix}/secrets?fieldSelector=type%3DOpaque")["items"]
        decoded = [{key: base64.b64decode(value).decode() for key, value in each["data"].items()} for each in found]
        return {each["metadata"]["name"].removeprefix("troupe-"): data for each, data in zip(found, decoded, strict=True)}

    def workloads(self):
        lists = [
            self.api.must("GET", f"/apis/apps/v1/namespaces/{self.namespace}/{kind}")
            for kind in ("statefulsets", "daemonsets", "deployments")
        ]
        return [each for found in lists for each in found["items"]]

    def templates(self):
        return [each["spec"]["template"] for each in self.workloads()]

    def admission(self):
        """The status with which the API server responds to each workload's pod."""
        pods = [{"metadata": {"name": "trial"}, "spec": each["spec"]} for each in self.templates()]
        pods[0]["spec"]["volumes"].append({"name": "data", "persistentVolumeClaim": {"claimName": "data"}})
        return [self.api.request("POST", f"{self.prefix}/pods?dryRun=All", pod)[0] for pod in pods]


def commands_of_manual(prefix):
    """The words after the prefix."""
    return [shlex.split(line) for line in re.findall(rf"^    {prefix} (.*)", MANUAL.replace("\\\n", ""), re.M)]

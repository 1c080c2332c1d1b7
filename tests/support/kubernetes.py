"""A real Kubernetes API server with its etcd, on loopback. There is no controller or kubelet: objects are validated and stored, not run.

Import the fixture `kubernetes` into a test module: it starts both programs once for that module.
"""

import json
import os
import pathlib
import secrets
import ssl
import subprocess
import urllib.error
import urllib.request

import pytest

from support.agent import wait_for
from support.certificates import CA, certificate, openssl
from support.ports import free_port

# Also holds helm, kubectl and docker-compose.
PROGRAMS = pathlib.Path(os.environ.get("KUBERNETES_BIN") or pathlib.Path(os.environ.get("BUILD_DIR", "build")) / "kubernetes/bin")
IS_INSTALLED = all((PROGRAMS / name).exists() for name in ("etcd", "kube-apiserver"))
WHY_NOT = "kube-apiserver and etcd are not installed: set KUBERNETES_BIN, or put micromamba on PATH for tests/run to install them"


class api_server:
    """`url`, `ca_file`, the administrator's `token`, and a `kubeconfig` with all three. `ca` issues client certificates."""

    def __init__(self, home, name="test"):
        self.home, self.processes = home, []
        port = free_port()
        self.port, self.url, self.token = port, f"https://127.0.0.1:{port}", secrets.token_hex(16)
        (home / "pki").mkdir()
        self.ca = certificate(home / "pki", "kubernetes-ca", *CA)
        self.ca_file = self.ca.file
        self.kubeconfig = home / "kubeconfig"
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": name,
            "contexts": [{"name": name, "context": {"cluster": name, "user": name}}],
            "clusters": [{"name": name, "cluster": {"server": self.url, "certificate-authority": str(self.ca_file)}}],
            "users": [{"name": name, "user": {"token": self.token}}],
        }
        self.kubeconfig.touch(0o600)
        self.kubeconfig.write_text(json.dumps(config))
        trust = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.ca_file))
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), trust)
        try:
            self.start_api_server(self.start_etcd())
            wait_for(self.is_ready, 150, every=0.25, what="kube-apiserver")
        except BaseException:
            self.close()
            raise

    def start(self, program, flags):
        with open(self.home / f"{program}.log", "wb") as log:
            command = [PROGRAMS / program, *(f"--{name}={value}" for name, value in flags.items())]
            self.processes.append(subprocess.Popen(command, cwd=self.home, env={"HOME": str(self.home)}, stdout=log, stderr=log))

    def start_etcd(self):
        clients, peers = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
        flags = {
            "data-dir": self.home / "etcd",
            "listen-client-urls": clients,
            "advertise-client-urls": clients,
            "listen-peer-urls": peers,
            "initial-advertise-peer-urls": peers,
            "initial-cluster": f"default={peers}",
            "unsafe-no-fsync": "true",
        }
        self.start("etcd", flags)
        return clients

    def start_api_server(self, etcd):
        serving = self.ca.issue("kube-apiserver", "subjectAltName=IP:127.0.0.1,DNS:kubernetes", "extendedKeyUsage=serverAuth")
        openssl("ecparam", "-genkey", "-noout", "-name", "prime256v1", "-out", self.home / "accounts.key")
        (self.home / "tokens.csv").write_text(f"{self.token},admin,admin,system:masters\n")
        flags = {
            "etcd-servers": etcd,
            "bind-address": "127.0.0.1",
            "advertise-address": "127.0.0.1",
            "endpoint-reconciler-type": "none",  # the others refuse a loopback address
            "secure-port": self.port,
            "tls-cert-file": serving.file,
            "tls-private-key-file": serving.key,
            "client-ca-file": self.ca_file,
            "token-auth-file": self.home / "tokens.csv",
            "authorization-mode": "RBAC",
            "service-account-issuer": "https://kubernetes.default.svc",
            "service-account-key-file": self.home / "accounts.key",
            "service-account-signing-key-file": self.home / "accounts.key",
            "service-cluster-ip-range": "10.96.0.0/16",
            "disable-admission-plugins": "ServiceAccount",  # no controller creates the default accounts
            "enable-priority-and-fairness": "false",
        }
        self.start("kube-apiserver", flags)

    def is_ready(self):
        for process in self.processes:
            assert process.poll() is None, (self.home / f"{process.args[0].name}.log").read_text()[-4000:]
        try:
            return self.request("GET", "/readyz")[0] == 200 and self.request("GET", "/api/v1/namespaces/default")[0] == 200
        except OSError:
            return False

    def request(self, method, path, body=None, content_type=None):
        """As the administrator. Returns the status and the body, decoded if it is JSON. A PATCH is a merge patch by default."""
        content_type = content_type or ("application/merge-patch+json" if method == "PATCH" else "application/json")
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": content_type}
        sent = urllib.request.Request(self.url + path, None if body is None else json.dumps(body).encode(), headers, method=method)
        try:
            response = self.opener.open(sent, timeout=60)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            text = response.read().decode()
            return response.status, json.loads(text) if response.headers.get_content_type() == "application/json" else text

    def must(self, method, path, body=None):
        status, response = self.request(method, path, body)
        assert status in (200, 201), response
        return response

    def close(self):
        for process in reversed(self.processes):
            process.kill()
            process.wait()


@pytest.fixture(scope="module")
def kubernetes(tmp_path_factory):
    if not IS_INSTALLED:
        pytest.skip(WHY_NOT)
    server = api_server(tmp_path_factory.mktemp("kubernetes"))
    yield server
    server.close()

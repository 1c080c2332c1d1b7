"""Vault 1.1.3 with troupe as its storage, beside an application that writes without end."""

import concurrent.futures
import http.client
import json
import os
import pathlib
import threading

import pytest

from plugged.program import SECONDS
from support.access import DENY, ROOT, ask, run, token_for
from support.agent import answer, wait_for
from support.certificates import openssl
from support.mesh_traffic import wait_for_ca
from support.ports import free_port
from support.volumes import MIB, needs_root, reason, volumes  # noqa: F401

VAULT = pathlib.Path(os.environ.get("BUILD_DIR", pathlib.Path(__file__).parents[2] / "build")) / "vault/bin/vault"
pytestmark = [needs_root, pytest.mark.skipif(not VAULT.exists(), reason="put micromamba on PATH for tests/run to install Vault")]

VAULT_RULES = """
key_prefix "vault/" { policy = "write" }
service "vault" { policy = "write" }
session_prefix "" { policy = "write" }
agent_prefix "" { policy = "read" }
"""


class Vault:
    def __init__(self, program, agent, token):
        self.port, self.token = free_port(), ""
        storage = {"address": f"127.0.0.1:{agent.port}", "path": "vault/", "token": token, "session_ttl": "10s"}
        listener = {"address": f"127.0.0.1:{self.port}", "cluster_address": f"127.0.0.1:{free_port()}", "tls_disable": True}
        config = {"storage": {"consul": storage}, "listener": {"tcp": listener}, "api_addr": f"http://127.0.0.1:{self.port}"}
        program.start(
            "server", f"-config={program.write('vault.json', json.dumps(config | {'disable_mlock': True, 'disable_cache': True}))}"
        )
        wait_for(lambda: self.call("GET", "sys/init"), SECONDS, what="Vault")

    def call(self, method, path, body=None):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=SECONDS)
        try:
            connection.request(method, f"/v1/{path}", body and json.dumps(body), {"X-Vault-Token": self.token})
            response = answer(connection.getresponse())
        finally:
            connection.close()
        assert response.status in (200, 204), response.text
        return response.json() if response.body else None

    def initialize(self):
        keys = self.call("PUT", "sys/init", {"secret_shares": 1, "secret_threshold": 1})
        self.token = keys["root_token"]
        self.call("PUT", "sys/unseal", {"key": keys["keys"][0]})
        wait_for(lambda: self.call("GET", "sys/leader")["is_self"], SECONDS, what="Vault's lock")
        self.call("POST", "sys/mounts/secret", {"type": "kv"})


def test_vault_keeps_its_lock_and_its_writes_beside_a_runaway_writer(agents, programs, volumes):  # noqa: F811
    acl = DENY["acl"] | {"tokens": {"initial_management": ROOT, "agent": ROOT}}
    server = agents(data_dir=volumes(64), config={"acl": acl, "telemetry": {"prometheus_retention_time": "1h", "disable_hostname": True}})
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, SECONDS)
    vault = Vault(programs("vault", path=VAULT), server, token_for(server, VAULT_RULES)["SecretID"])
    vault.initialize()
    assert run(server, "kv quota", "runaway/", "-bytes=8MiB").returncode == 0
    token = token_for(server, 'key_prefix "runaway/" { policy = "write" }')["SecretID"]
    [lock] = ask(server, "GET", "/v1/kv/vault/core/lock", ROOT).json()
    done, written, refusals = threading.Event(), [], []

    def run_away(writer):
        """It adds keys, and overwrites those that it has."""
        count = 0
        while not done.is_set():
            count += 1
            response = ask(server, "PUT", f"/v1/kv/runaway/{writer}/{count % 2 * count}", token, os.urandom(200_000))
            (written if response.status == 200 else refusals).append(reason(response))

    def renewals():
        lines = ask(server, "GET", "/v1/agent/metrics?format=prometheus", ROOT).text.splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith("consul_session_renew_count"))

    secrets = []

    def has_written_enough():
        secrets.append(os.urandom(500).hex())
        vault.call("PUT", f"secret/{len(secrets)}", {"value": secrets[-1]})
        return len(written) * 200_000 > 3 * 64 * MIB and renewals() >= 3

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        writers = [pool.submit(run_away, writer) for writer in range(4)]
        try:
            wait_for(has_written_enough, SECONDS, what="three volumes of writes, and the lock's first TTL")
        finally:
            done.set()
    for each in writers:
        each.result()
    assert set(refusals) == {"quota_exceeded"}
    assert ask(server, "GET", "/v1/kv/vault/core/lock", ROOT).json() == [lock] and vault.call("GET", "sys/leader")["is_self"]
    assert [vault.call("GET", f"secret/{n + 1}")["data"]["value"] for n in range(len(secrets))] == secrets


def test_vaults_pki_engine_signs_the_mesh_ca_and_renews_it(agents, programs, tmp_path):
    server = wait_for_ca(agents(config=DENY))
    vault = Vault(programs("vault", path=VAULT), server, token_for(server, VAULT_RULES)["SecretID"])
    vault.initialize()
    vault.call("POST", "sys/mounts/pki", {"type": "pki", "config": {"max_lease_ttl": "87600h"}})
    root = vault.call("POST", "pki/root/generate/internal", {"common_name": "Company", "ttl": "87600h"})["data"]["certificate"]
    (tmp_path / "root.pem").write_text(root)
    for _ in range(2):
        request = {"csr": run(server, "connect ca csr").stdout, "use_csr_values": True, "ttl": "2160h"}
        issued = vault.call("POST", "pki/root/sign-intermediate", request)["data"]["certificate"]
        done = run(server, "connect ca set-config", "-root-cert=-", input=f"{issued}\n{root}")
        assert done.returncode == 0, done.stderr
    (tmp_path / "leaf.pem").write_text(ask(server, "GET", "/v1/agent/connect/ca/leaf/web", ROOT).json()["CertPEM"])
    assert openssl("verify", "-CAfile", "root.pem", "-untrusted", "leaf.pem", "leaf.pem", cwd=tmp_path)

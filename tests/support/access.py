"""Agents with access control, and whoever asks them with a token."""

import subprocess
import uuid

from support.agent import BINARY
from support.sanitizers import SANITIZER_OPTIONS

ROOT = "11111111-2222-3333-4444-555555555555"
DENY = {"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": ROOT}}}


def ask(agent, method, path, token=None, body=None):
    return agent.request(method, path, body, headers={"X-Consul-Token": token} if token else {})


def made(agent, kind, **row):
    answer = ask(agent, "PUT", f"/v1/acl/{kind}", ROOT, row)
    assert answer.status == 200, answer.text
    return answer.json()


def token_for(agent, rules):
    policy = made(agent, "policy", Name=f"p-{uuid.uuid4()}", Rules=rules)
    return made(agent, "token", Policies=[{"ID": policy["ID"]}])


def run(agent, *arguments, token=ROOT, **more):
    command = [BINARY, *arguments[0].split(), f"-http-addr=127.0.0.1:{agent.port}", *arguments[1:]]
    environment = {**SANITIZER_OPTIONS, "CONSUL_HTTP_TOKEN": token}
    return subprocess.run(command, capture_output=True, text=True, check=False, env=environment, timeout=60, **more)

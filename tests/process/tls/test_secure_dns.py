"""`troupe secure dns` reaches every enrolled agent, and `secure join` checks its token."""

import uuid

import pytest

from support import dns
from support.access import ask
from support.agent import wait_for
from support.ports import free_port
from support.sealed import own_address, restart, run, sealed_datacenter

pytestmark = pytest.mark.safety

SHARED = "/v1/acl/token/00000000-0000-4000-8000-000000000053"


def with_dns():
    return {"http": free_port(), "dns": free_port(), "grpc": -1, "grpc_tls": -1}


def resolves(agent, datacenter="dc1"):
    return bool(dns.resolve(agent.ports["dns"], f"consul.service.{datacenter}.consul").answers)


@pytest.mark.long
def test_one_command_serves_both_datacenters_and_later_agents(agents, tmp_path):
    dc1 = sealed_datacenter(agents, tmp_path / "dc1", uses=2, wan=True, ports=with_dns())
    early, own = dc1.join("early", ports=with_dns()), dc1.join("own", ports=with_dns(), acl={"tokens": {"dns": "anonymous"}})
    assert not resolves(early)
    assert run("secure", "dns", **{**dc1.environment(), "CONSUL_HTTP_TOKEN": ""}).returncode == 1
    assert dc1.operator("secure", "dns") == dc1.operator("secure", "dns")
    dc2 = sealed_datacenter(agents, tmp_path / "dc2", primary=dc1, ports=with_dns())
    late = dc2.join("late", line=dc2.new_line("-no-services"), ports=with_dns())
    nodes = [dc1.first, early, dc2.first, late]
    wait_for(lambda: all(resolves(each, name) for each in nodes for name in ("dc1", "dc2")), 60, 0.2, "DNS everywhere")
    wait_for((own.data_dir / "credentials/dns-token").exists, 30, what="its copy")
    assert not resolves(own), "its own token wins"

    secret, file = dc1.get(early, SHARED).json()["SecretID"], late.data_dir / "credentials/dns-token"
    assert (file.read_text(), file.stat().st_mode & 0o777) == (secret, 0o600)
    assert not any(secret in each.log_text() for each in nodes)
    assert late.get(SHARED).status == 403 and late.get("/v1/catalog/services").json() == {}
    assert ask(late, "PUT", "/v1/kv/a", secret).status == ask(late, "GET", "/v1/kv/serving", secret).status == 403

    dc1.first.kill()
    restart([late])
    late.wait_for_leader()
    assert resolves(late, "dc2")
    dc1.first.start()
    dc1.operator("secure", "dns", "-disable")
    wait_for(lambda: not file.read_text() and not any(map(resolves, nodes)), 90, 0.2, "its removal")


def test_a_new_agent_denies_no_name_before_it_has_the_token(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path, ports=with_dns())

    def rcode(agent, service):
        return dns.resolve(agent.ports["dns"], f"{service}.service.consul").code

    wait_for(lambda: rcode(dc.first, "consul") == dns.NXDOMAIN, what="the knowledge that there is no token")
    dc.operator("secure", "dns")
    new, seen = dc.join("new", wait=False, ports=with_dns()), set()

    def is_served():
        code = rcode(new, "consul")
        seen.add(code)
        return code == dns.NOERROR

    wait_for(is_served, 60, 0.01, "its first answer")
    assert seen <= {dns.SERVFAIL, dns.NOERROR}
    assert rcode(new, "absent") == dns.NXDOMAIN


def test_join_refuses_a_used_up_or_revoked_token_and_uses_none(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path)
    _, revoked = dc.new_line()
    dc.operator("secure", "revoke", revoked)

    def join(name, token=dc.line[1], data_dir=tmp_path / "empty"):
        return run("secure", "join", f"-config-dir={tmp_path / name}", f"-data-dir={data_dir}", f"-bind={own_address()}", token)

    wait_for(lambda: "No server" not in join(str(uuid.uuid4())).stdout, 30, what="a confirmation")
    for data_dir in (dc.join("client").data_dir, ""):
        assert (done := join("client", data_dir=data_dir)).returncode == 0 and "already enrolled" in done.stderr
    for token, cause in ((dc.line[1], "maximum number of uses"), (revoked, "revoked")):
        assert (done := join("late", token)).returncode == 1 and cause in done.stderr and not (tmp_path / "late").exists()
    dc.first.kill()
    assert (done := join("late")).returncode == 0 and "No server has confirmed" in done.stdout

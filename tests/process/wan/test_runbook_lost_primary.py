"""The recovery guide's commands for a primary that loses all of its data."""

import pytest

from support import runbook
from support.access import ROOT, ask, made, run
from support.agent import has_logged, wait_for
from support.replication import METRICS, gauge, keys, rebuild, replicators, wait_for_state
from support.sites import site, wan_address

pytestmark = pytest.mark.safety

REPLICATION = "22222222-2222-3333-4444-555555555555"

# What `operator cluster accept` does, step by step.
STATUS = "troupe operator replication status -datacenter=dc2"
COPY_BACK = "troupe kv export -datacenter=dc2 config/ | troupe kv import -\ntroupe config copy -source=dc2"
RESUME = "troupe operator replication resume -datacenter=dc2 -source=dc1"


class Federation:
    def __init__(self, agents, directory):
        def config(**acl):
            return {"primary_datacenter": "dc1", **METRICS, "acl": {"enabled": True, "default_policy": "deny", **acl}}

        self.directory = directory
        self.primary = site(agents, "dc1").server(config=config(tokens={"initial_management": ROOT}))
        self.wait_for_acls()
        made(self.primary, "token", SecretID=REPLICATION, Policies=[{"Name": "global-management"}])
        self.user = made(self.primary, "token")
        self.write("old")
        self.secondary = site(agents, "dc2").server(
            f"-retry-join-wan={wan_address(self.primary)}",
            config={
                **config(tokens={"replication": REPLICATION}, enable_token_replication=True),
                "replicate": [{"datacenter": "dc1", "prefix": "config/"}],
            },
        )
        wait_for_state(self.secondary, "ok")
        wait_for(lambda: trust_domain(self.secondary) == trust_domain(self.primary), what="one trust domain")

    def wait_for_acls(self):
        wait_for(lambda: ask(self.primary, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")

    def write(self, name):
        assert ask(self.primary, "PUT", f"/v1/kv/config/{name}", ROOT, name).text == "true"
        assert ask(self.primary, "PUT", "/v1/config", ROOT, {"Kind": "service-resolver", "Name": name}).status == 200

    def holds(self, *names):
        entries = ask(self.secondary, "GET", "/v1/config/service-resolver", ROOT).json()
        return [entry["Name"] for entry in entries] == list(names) and keys(self.secondary, "config/") == [f"config/{n}" for n in names]

    def step(self, heading, number=0, at=None, check=True, page="reference/recovery.md"):
        return self.type(runbook.blocks(page, heading)[number], at, check)

    def type(self, commands, at=None, check=True):
        return runbook.run(
            commands,
            replace={"10.1.0.1:8302": wan_address(self.secondary), "REPLICATION_SECRET": REPLICATION},
            environment={"CONSUL_HTTP_ADDR": f"127.0.0.1:{(at or self.primary).port}", "CONSUL_HTTP_TOKEN": ROOT},
            cwd=self.directory,
            check=check,
        )

    def lose_and_rebuild(self, *flags):
        self.primary.kill()
        assert "config-entries" in self.step("While it is down", at=self.secondary)
        assert ask(self.secondary, "PUT", "/v1/kv/local", ROOT, "1").text == "true"
        assert ask(self.secondary, "GET", "/v1/acl/token/self", self.user["SecretID"]).status == 200
        rebuild(self.primary, *flags)
        self.wait_for_acls()
        self.step("Start new servers")
        wait_for_state(self.secondary, "stopped")
        assert "dc1 was rebuilt: its cluster ID changed" in self.type(STATUS, check=False)
        assert has_logged(self.secondary, '"troupe operator cluster accept" in dc1')
        assert gauge(self.secondary, "leader_replication_kv_stopped") == 1

    def wait_for_removals(self, **expected):
        def counted():
            return {kind.split("-")[0]: row.get("PendingRemovals") for kind, row in replicators(self.secondary).items()}

        wait_for(lambda: counted() == expected, seconds=40, every=0.1, what=f"pending removals {expected}")

    def verify(self, *names):
        wait_for_state(self.secondary, "ok")
        self.type(STATUS)
        self.write("resumed")
        wait_for(lambda: self.holds(*names, "resumed"), seconds=20, what="a new write")
        wait_for(lambda: trust_domain(self.secondary) == trust_domain(self.primary), what="one trust domain")


def trust_domain(agent):
    return agent.get("/v1/connect/ca/roots").json()["TrustDomain"]


@pytest.fixture
def federation(agents, tmp_path):
    return Federation(agents, tmp_path)


def test_with_a_snapshot(federation):
    domain = trust_domain(federation.secondary)
    assert run(federation.primary, "snapshot save", str(federation.directory / "dc1.snap")).returncode == 0
    federation.write("newer")
    wait_for(lambda: federation.holds("newer", "old"), what="a write after the snapshot")
    federation.lose_and_rebuild(f"-bootstrap-snapshot={federation.directory / 'dc1.snap'}")

    federation.wait_for_removals(acl=0, ca=0, config=1, kv=1)
    refusal = federation.type(RESUME, check=False)
    assert 'kv config/: resuming removes 1 item from dc2\n    key "config/newer"\n' in refusal and "service-resolver/newer" in refusal
    federation.type(COPY_BACK)
    federation.wait_for_removals(acl=0, ca=0, config=0, kv=0)
    federation.type(RESUME)
    federation.verify("newer", "old")
    assert trust_domain(federation.secondary) == domain
    assert ask(federation.secondary, "GET", "/v1/acl/token/self", federation.user["SecretID"]).status == 200


def test_one_command_copies_back_and_resumes(federation):
    def guide(number):
        return federation.step("Lost primary datacenter", number, page="recovery.md")

    assert run(federation.primary, "snapshot save", str(federation.directory / "dc1.snap")).returncode == 0
    federation.write("newer")
    wait_for(lambda: federation.holds("newer", "old"), what="a write after the snapshot")
    start = runbook.blocks("recovery.md", "Lost primary datacenter")[0].replace("10.1.0.1:8302", wan_address(federation.secondary))
    rebuild(federation.primary, *start.replace("dc1.snap", str(federation.directory / "dc1.snap")).split()[3:])
    federation.wait_for_acls()
    federation.wait_for_removals(acl=0, ca=0, config=1, kv=1)
    assert "config/newer" in guide(1)
    guide(2)
    federation.verify("newer", "old")


@pytest.mark.parametrize("way", ["manual", "step by step"])
def test_without_a_snapshot(federation, way):
    secondary = federation.secondary
    domain = trust_domain(secondary)
    federation.lose_and_rebuild()
    secondary.kill()
    secondary.start()
    wait_for_state(secondary, "stopped")
    assert "global-management" in federation.step("Resume without a snapshot")
    federation.step("Resume without a snapshot", 1)
    federation.wait_for_removals(acl=3, ca=1, config=1, kv=1)
    assert f"token {federation.user['AccessorID']}" in replicators(secondary)["acl"]["PendingRemovalNames"]
    assert federation.holds("old") and trust_domain(secondary) == domain
    assert ask(secondary, "GET", "/v1/acl/token/self", federation.user["SecretID"]).status == 200

    if way == "manual":
        output = federation.step("Resume without a snapshot", 2)
    else:
        output = federation.type(f"{COPY_BACK}\ntroupe operator cluster adopt\n{STATUS} || true\n{RESUME} -force")
    assert "resuming changes the trust domain" in output
    federation.verify("old")
    assert has_logged(secondary, f"the trust domain changed from {domain}")
    assert ask(secondary, "GET", "/v1/acl/token/self", federation.user["SecretID"]).status == 403

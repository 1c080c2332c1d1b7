"""The commands of the deployment guides, as written, and what follows them on the same cluster."""

import pytest

from faults.manual.steps import MESH_CLUSTER, PLAIN_CLUSTER, assert_not_run, assert_secured, start_secured_cluster
from faults.reader import sections
from support import runbook

BY_SECURE, BY_FILES, PLAIN_FEDERATION = (
    "Federate with troupe secure",
    "Federate with your own certificates",
    "Federate without TLS and ACLs",
)
LOOKUPS = ("Query another datacenter", "Look up all datacenters", "Service failover")
REPLICATION = "Replication status"


def test_commands_that_other_tests_run_are_on_their_pages():
    assert_not_run("agent.md", "`troupe join ")  # tests/gossip
    assert_not_run("agent.md", "`troupe force-leave ")
    assert_not_run("agent.md", "`troupe-gossip-scale ")  # tests/package
    assert_not_run("migration.md", "    troupe migrate servers")  # tests/under_consul


def test_secure_and_the_commands_of_operators(reader):
    start_secured_cluster(reader)
    reader.follow("production.md", "Join tokens")
    reader.type("troupe operator replication status")
    reader.type("export CONSUL_HTTP_TOKEN=MANAGEMENT_TOKEN", "10.1.0.1")
    reader.follow("multi-datacenter.md", REPLICATION)


def test_the_configuration_of_an_agent(reader):
    reader.type("systemctl start troupe")
    reader.follow("agent.md", skip=["Join a cluster", "Gossip encryption"])


def test_joining_by_hand(reader):
    reader.type("troupe agent -server -bootstrap-expect 1 -data-dir /var/lib/troupe -bind 10.0.0.1 &\ntroupe members  # => alive")
    reader.follow("agent.md", "Join a cluster")


def test_gossip(reader):
    reader.follow("agent.md", "Gossip encryption", "Members")
    reader.follow("reference/agent.md")
    [remote_exec] = runbook.blocks("reference/agent.md", "Remote execution")
    reader.type(remote_exec)


def test_two_datacenters_without_tls_and_acls(reader):
    reader.follow("production.md", PLAIN_CLUSTER, "Manage servers")
    reader.type("troupe timeline -since=2h  # => host-10-0-0-1: voter", "10.0.0.9")
    reader.follow("multi-datacenter.md", PLAIN_FEDERATION, *LOOKUPS)
    reader.type("dig @127.0.0.1 -p 8600 +short billing.service.dc2.consul  # => 10.1.0.1", "10.0.0.9")


@pytest.mark.safety
def test_two_datacenters_with_certificate_files(reader):
    reader.follow("reference/federation.md", BY_FILES)
    reader.follow("multi-datacenter.md", *LOOKUPS, REPLICATION)
    [replication] = runbook.blocks("acls.md", "Multiple datacenters")
    reader.type(f'{replication.strip()}  # => "Running": true', "10.1.0.1")
    assert_secured(reader.host("10.1.0.1"))


def reach_db_from_dc2(reader):
    """The mesh guide's `web` again, with the upstream in another datacenter."""
    (_, definition), (_, steps) = sections("mesh.md")[MESH_CLUSTER][2:4]
    (reader.host("10.1.0.1").home / "web.hcl").write_text(definition.replace("local_bind_port", 'datacenter = "dc1", local_bind_port'))
    reader.type(steps.replace("troupe intention create web db\n", ""), "10.1.0.1")


@pytest.mark.safety
@pytest.mark.long
def test_secure_federation_then_the_mesh_then_quorum_loss(reader):
    reader.follow("production.md", skip=[PLAIN_CLUSTER])
    reader.follow("multi-datacenter.md", skip=[PLAIN_FEDERATION])
    reader.follow("mesh.md", MESH_CLUSTER)
    reach_db_from_dc2(reader)
    assert_secured(reader.host("10.0.0.9"))
    assert_secured(reader.host("10.1.0.1"))

    survivor = "10.0.0.3"
    reader.type("troupe kv put before outage\ntroupe kv get -stale before  # => outage", survivor)
    for lost in ("10.0.0.1", "10.0.0.2"):
        reader.host(lost).power_off()
    [choose], [recover, start], [new_token] = (
        runbook.blocks("recovery.md", heading) for heading in ("Choose the survivor", "Recover one server", "Replace the lost servers")
    )
    start, status = start.splitlines()
    _, verify = runbook.blocks("reference/recovery.md", "Recover without confirmation")
    # The status exits with an error while servers are missing.
    reader.type(f"{choose}{recover}{start}\n{verify.strip()}  # => leader\n{status} || true  # => dc1\n{new_token}", survivor)
    _, join_server = sections("production.md")["Add servers and clients"][0]
    for replacement in ("10.0.0.4", "10.0.0.5"):
        reader.type(join_server, replacement)
    reader.type("troupe operator autopilot state  # => Failure Tolerance: 1", survivor)

    reader.type("troupe kv get before  # => outage\ntroupe kv put after recovery\ncurl -I 127.0.0.1:9191  # => 200 OK", "10.0.0.9")
    reader.type("troupe kv get -datacenter=dc1 after  # => recovery\ntroupe operator replication status  # => ok", "10.1.0.1")

"""The commands of the README and the manual's guides, as they are written. reader.py has the conventions."""

import pathlib
import re
import tempfile

import pytest

from faults.reader import DOCS, ROOT, Reader, commands, sections
from support import runbook
from support.failures import has_failed

PLAIN_CLUSTER = "Without TLS and ACLs"
BY_SECURE, BY_FILES, PLAIN_FEDERATION = (
    "Federate with troupe secure",
    "Federate with your own certificates",
    "Federate without TLS and ACLs",
)
MESH_CLUSTER = "On a cluster with ACLs"

# Commands that other tests run, or that need what is not here. Each must still be on its page.
NOT_RUN = [
    ("getting-started.md", "    apt install ./troupe_"),  # tests/package
    (ROOT / "README.md", "    deploy/run"),  # tests/package
    (ROOT / "README.md", "    tests/run"),
    ("gossip.md", "`troupe join "),  # tests/gossip
    ("gossip.md", "`troupe force-leave "),
    ("migration.md", "    rm -r /opt/consul/raft"),  # tests/process/test_migration_live.py
    ("monitoring.md", "`troupe timeline -follow"),  # never ends
]


@pytest.fixture
def reader(scratch, request):
    made = Reader(pathlib.Path(tempfile.mkdtemp(dir=scratch)))
    yield made
    if has_failed(request.node):
        for host in made.hosts.values():
            print(f"-- {host.address}", *host.log().splitlines()[-25:], sep="\n")
    made.close()


@pytest.fixture
def development_server(reader):
    reader.follow("getting-started.md", "Start an agent")


def test_commands_that_are_not_run_are_on_their_pages():
    for page, start in NOT_RUN:
        assert start in (DOCS / page).read_text(), start


def test_a_block_is_split_into_commands_and_expected_output():
    block = "# On 10.0.0.2\na \\\n  b\n\nc '{\n}'   # => it's there\n"
    assert commands(block) == [("a \\\n  b", None), ("c '{\n}'", "it's there")]


@pytest.mark.parametrize("command", ["troupe kv get missing", "curl localhost:8500/v1/kv/missing", "export A=$(false)"])
def test_a_failing_command_fails_the_guide(reader, development_server, command):
    with pytest.raises(AssertionError):
        reader.type(command)


def test_getting_started(reader):
    reader.follow("getting-started.md")
    [script] = [text for language, text in sections("getting-started.md")["Register a service"] if language == "python"]
    (reader.host().home / "register.py").write_text(script)
    has_library, _ = reader.host().run("python3 -c 'import consul'")
    if has_library:
        reader.type("python3 register.py")


@pytest.mark.parametrize("page", ["../../README.md", "discovery.md", "health-checks.md", "kv.md", "http-api.md", "backups.md"])
def test_a_guide_on_the_development_server(reader, development_server, page):
    reader.follow(page)


def test_two_services_in_the_mesh(reader, development_server):
    reader.follow("mesh.md", skip=[MESH_CLUSTER])


@pytest.mark.parametrize("page", ["external-checks.md", "locality.md"])
def test_a_guide_that_starts_its_own_agent(reader, page):
    reader.follow(page)


def test_monitoring(reader):
    reader.follow("monitoring.md")


def test_gossip(reader):
    reader.follow("gossip.md")
    [remote_exec] = runbook.blocks("../gossip.md", "Remote execution")
    reader.type(remote_exec)


@pytest.mark.safety
def test_acls(reader):
    reader.follow("acls.md")
    allowed, output = reader.host().run(f"troupe kv put -token={reader.values['SECRET_ID']} app/db 1")
    assert not allowed and "Permission denied" in output


def test_tls_and_the_ca(reader):
    reader.follow("tls.md")
    reader.follow("ca.md")


def test_two_datacenters_without_tls_and_acls(reader):
    reader.follow("production.md", PLAIN_CLUSTER, "Manage servers")
    reader.type("troupe timeline -since=2h  # => host-10-0-0-1: voter", "10.0.0.9")
    reader.follow("multi-datacenter.md", skip=[BY_SECURE, BY_FILES])
    reader.type("dig @127.0.0.1 -p 8600 +short billing.service.dc2.consul  # => 10.1.0.1", "10.0.0.9")


def assert_secured(host):
    allowed, output = host.run("CONSUL_HTTP_TOKEN= troupe kv put app/db 1")
    assert not allowed and "Permission denied" in output
    _, output = host.run("troupe info")
    assert "encrypted = true" in output and "encrypted = false" not in output


@pytest.mark.safety
def test_two_datacenters_with_certificate_files(reader):
    reader.follow("multi-datacenter.md", skip=[BY_SECURE, PLAIN_FEDERATION])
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
    reader.follow("multi-datacenter.md", skip=[BY_FILES, PLAIN_FEDERATION])
    reader.follow("mesh.md", MESH_CLUSTER)
    reach_db_from_dc2(reader)
    assert_secured(reader.host("10.0.0.9"))
    assert_secured(reader.host("10.1.0.1"))

    survivor = "10.0.0.3"
    reader.type("troupe kv put before outage\ntroupe kv get -stale before  # => outage", survivor)
    for lost in ("10.0.0.1", "10.0.0.2"):
        reader.host(lost).power_off()
    [inspect], [export], [recover, verify] = (
        runbook.blocks("quorum-loss.md", heading) for heading in ("Choose the survivor", "Save its data", "Recover one server")
    )
    stop, start, new_token = re.findall(r"`(systemctl .*?|troupe secure token.*?)`", (DOCS / "runbook/quorum-loss.md").read_text())
    reader.type(f"{stop}\n{inspect}{export}{recover}{start}\n{verify.strip()}  # => leader\n{new_token}", survivor)
    _, join_server = sections("production.md")["Add servers and clients"][0]
    for replacement in ("10.0.0.4", "10.0.0.5"):
        reader.type(join_server, replacement)
    reader.type("troupe operator autopilot state  # => Failure Tolerance: 1", survivor)

    reader.type("troupe kv get before  # => outage\ntroupe kv put after recovery\ncurl -I 127.0.0.1:9191  # => 200 OK", "10.0.0.9")
    reader.type("troupe kv get -datacenter=dc1 after  # => recovery\ntroupe operator replication status  # => ok", "10.1.0.1")

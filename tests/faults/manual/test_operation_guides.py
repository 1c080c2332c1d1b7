"""The commands of the guides to monitoring, backups, upgrading and troubleshooting, as written."""

import pytest

from faults.manual.steps import assert_not_run, start_secured_cluster
from support import runbook

STATUS = "Is anything wrong?"


def test_commands_that_other_tests_run_are_on_their_pages():
    assert_not_run("monitoring.md", "`troupe timeline -follow")  # never ends


@pytest.mark.parametrize("page", ["backups.md", "upgrading.md"])
def test_a_guide_on_the_development_server(reader, development_server, page):
    reader.follow(page)


def test_the_status_of_a_development_server(reader):
    reader.follow("monitoring.md", STATUS)


def test_a_drill_serves_a_saved_snapshot(reader, development_server):
    [drill] = runbook.blocks("backups.md", "Test a backup")
    reader.type(f"troupe kv put app/limit 10\ntroupe snapshot save backup.snap\ntroupe kv delete app/limit\n{drill.strip()} &")
    reader.type("troupe kv get -http-addr=127.0.0.1:18500 app/limit  # => 10")


def test_a_cluster_starts_from_a_scheduled_snapshot(reader, development_server):
    [start], schedule = (runbook.blocks("backups.md", heading) for heading in ("Start from a snapshot", "Scheduled snapshots"))
    reader.type("troupe kv put app/limit 10")
    reader.host().spawn(schedule[1].replace("/var/backups/troupe", "backups"))
    reader.type("cp -v backups/*.snap backup.snap  # => backup.snap")
    for address in ("10.0.0.2", "10.0.0.3", "10.0.0.4"):
        reader.type(f"scp backup.snap {address}:")
        reader.type(f"{start.strip()} -bind=OWN_ADDRESS -retry-join=10.0.0.2 &", address)
    reader.type("troupe kv get app/limit  # => 10", "10.0.0.4")


def test_monitoring(reader):
    reader.follow("monitoring.md", skip=[STATUS])


def test_troubleshooting_on_a_secured_cluster(reader):
    start_secured_cluster(reader)
    reader.type("troupe services register -name=web -port=8080")
    reader.follow("troubleshooting.md")

"""The commands of the guides to monitoring, backups and troubleshooting, as written."""

import pytest

from faults.manual.steps import assert_not_run
from support import runbook


def test_commands_that_other_tests_run_are_on_their_pages():
    assert_not_run("monitoring.md", "`troupe timeline -follow")  # never ends


@pytest.mark.parametrize("page", ["backups.md"])
def test_a_guide_on_the_development_server(reader, development_server, page):
    reader.follow(page)


@pytest.mark.parametrize("page", ["status.md"])
def test_a_guide_that_starts_its_own_agent(reader, page):
    reader.follow(page)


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
    reader.follow("monitoring.md")

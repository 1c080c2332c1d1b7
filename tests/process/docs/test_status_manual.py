"""The kinds of problems agree with the alerts and the manual."""

import pathlib
import re

from support.sealed import run

TREE = pathlib.Path(__file__).parents[3]
SOURCES = [TREE / "actors/problems/kinds.cpp", *sorted((TREE / "actors").rglob("condition_kinds.hpp"))]
TABLES = re.sub(r'"\s+"', "", "".join(each.read_text() for each in SOURCES))
KINDS = set(re.findall(r'\{\s*"(\w+)",\s+(?:visibility::)?(?:everyone|operators|peering|catalog|agent|agent_log),', TABLES))

ALERTS_BY_KIND = {
    "audit_log": "AuditLinesLost",
    "backup": "BackupTooOld BackupNotScheduled BackupFailing",
    "ca_certificate": "RootCAExpiring SigningCAExpiring",
    "certificate": "CertificateExpiring CertificateAboutToExpire ProxyCertificateExpiring",
    "damaged_data": "DamagedData",
    "file_descriptors": "FileDescriptorsLow",
    "gossip": "MembersFlapping",
    "no_leader": "NoLeader LeadershipFlapping",
    "node_down": "AgentDown AgentRestarting MembersFailed",
    "peering": "PeeringFailing PeeringLagging",
    "proxy_rejected": "XDSRejected",
    "proxy_stale": "XDSBuildFailing ProxyOutOfSync",
    "raft_rejected": "ForeignCluster",
    "raft_snapshot": "RaftSnapshotFailing",
    "redundancy": "NoFailureTolerance",
    "registration": "RegistrationBlocked",
    "replication": "ReplicationFailing ReplicationStopped ReplicationLagging",
    "rpc": "RPCFailing",
    "server_unhealthy": "ServerUnhealthy SlowFollowerContact",
    "servers_unreachable": "NoServerScraped",
    "shedding": "Overloaded RPCRateLimited LimitReached",
    "slow_disk": "SlowCommits",
    "state_diverged": "StateDiverged",
}


def test_every_alert_has_a_kind_and_every_kind_is_documented():
    alerts = set(re.findall(r"- alert: Troupe(\w+)", (TREE / "deploy/monitoring/alerts.yml").read_text()))
    assert alerts - {"CriticalProblem", "Problem"} == set(" ".join(ALERTS_BY_KIND.values()).split())
    assert ALERTS_BY_KIND.keys() <= KINDS
    assert KINDS <= set(re.findall(r"`(\w+)`", run("manual", "reference/problems").stdout))


def test_every_page_of_a_next_step_is_built_in():
    pages = re.findall(r" ([\w/-]+\.md(?:#[\w-]+)?)(..)", TABLES)
    assert len(pages) > 30
    for page, rest in pages:
        assert rest == '."', f"{page} is linked only at the end of its step"
        assert run("manual", page).stdout.startswith("#"), page
    section = run("manual", "production#add-servers-and-clients").stdout
    assert "# On 10.0.0.2" in section and re.findall("^##+ (.*)", section, re.M) == ["Add servers and clients", "Join tokens"]
    assert run("manual", "commands#kv-put").stdout == run("manual", "reference/commands#kv-put").stdout != ""
    assert run("manual", "recovery").stdout.startswith("# Recovery\n"), "a guide comes before the reference of its name"
    for typo in ("statsu", "dns#none", "../../README.md"):
        assert (done := run("manual", typo)).returncode == 1 and typo in done.stderr


def test_the_topology_and_the_list_count_the_same_share_as_failing():
    files = "actors/problems/cluster_rules.cpp", "gateway/ui/files/topology/model.js"
    assert len({re.search(r"(?i)failing_share_min = ([\d.]+)", (TREE / each).read_text())[1] for each in files}) == 1

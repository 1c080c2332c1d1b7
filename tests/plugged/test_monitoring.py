"""The alert rules and the dashboard of deploy/monitoring, with promtool and with a Prometheus that scrapes real agents."""

import json
import pathlib
import re
import subprocess
import time
import urllib.parse
import urllib.request

import pytest

from plugged.program import find
from support import dns, peering
from support.access import DENY, ROOT, ask, token_for
from support.agent import wait_for
from support.certificates import authority
from support.datacenter import FAST_GOSSIP
from support.ports import free_port, ports_of_its_own
from support.replication import METRICS
from support.sites import site, wan_address
from support.xds_client import LISTENERS, DeltaStream

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
ALERTS = REPOSITORY / "deploy/monitoring/alerts.yml"
CASES = pathlib.Path(__file__).with_name("alerts_test.yml")
DASHBOARD = json.loads((REPOSITORY / "deploy/monitoring/dashboard.json").read_text())
SELECTOR = re.compile(r"\b(?:consul_\w+|process_\w+|up)\b(?![.(])(?:{.*?})?|{__name__.*?}")
# These series appear with the first denial.
ONLY_IN_TROUBLE = {f"consul_acl_blocked_{kind}_registration" for kind in ("node", "service", "check")}


def test_every_rule_fires_only_in_trouble_and_links_to_the_manual():
    for arguments in (["check", "rules", "--lint-fatal", ALERTS], ["test", "rules", CASES]):
        done = subprocess.run([find("promtool"), *arguments], capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
    names = re.findall(r"- alert: (\w+)", ALERTS.read_text())
    assert names == re.findall(r"alertname: (\w+)", CASES.read_text())
    manual = (REPOSITORY / "deploy/docs/reference/problems.md").read_text()
    assert [name for name in names if f"`{name.removeprefix('Troupe')}`" not in manual] == []
    links = re.findall(r"runbook_url: ([^#\s]+)#?(\S*)", ALERTS.read_text())
    assert len(links) == len(names)
    for page, anchor in links:
        headings = re.findall(r"^#+ (.*)", (REPOSITORY / page).read_text(), re.M)
        assert not anchor or anchor in [heading.lower().rstrip("?").replace(" ", "-") for heading in headings], (page, anchor)


class Prometheus:
    def __init__(self, program, token, agents_by_datacenter):
        self.port = free_port()
        job = {
            "job_name": "troupe",
            "metrics_path": "/v1/agent/metrics",
            "params": {"format": ["prometheus"]},
            "authorization": {"credentials": token},
            "static_configs": [
                {"targets": [f"127.0.0.1:{each.port}" for each in agents], "labels": {"dc": name}}
                for name, agents in agents_by_datacenter.items()
            ],
        }
        config = {"global": {"scrape_interval": "2s", "evaluation_interval": "2s"}, "rule_files": [str(ALERTS)], "scrape_configs": [job]}
        file = program.write("prometheus.yml", json.dumps(config))
        program.start(f"--config.file={file}", f"--storage.tsdb.path={program.home}/data", f"--web.listen-address=127.0.0.1:{self.port}")

    def get(self, path, **query):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{self.port}/api/v1/{path}?{urllib.parse.urlencode(query)}", timeout=30) as response:
            return json.load(response)["data"]

    def has_data(self, query):
        return any(each["value"][1] != "NaN" for each in self.get("query", query=query)["result"])

    def rules(self):
        return [rule for group in self.get("rules")["groups"] for rule in group["rules"]]

    def active(self):
        """Pending or firing."""
        return {(each["labels"]["alertname"].removeprefix("Troupe"), each["labels"]["dc"]) for each in self.get("alerts")["alerts"]}


def becomes(value, expected):
    try:
        wait_for(lambda: value() == expected, 60, every=1)
    except AssertionError:
        pytest.fail(f"{value()} did not become {expected}")


def start_datacenters(agents, folder):
    """Three servers and a client in dc1, and a secondary; with TLS, ACLs, scheduled snapshots and an audit log."""
    ca = authority(folder / "tls")

    def config(kind, datacenter, **more):
        tls = {"internal_rpc": {**ca.sign(kind, datacenter), "verify_incoming": True, "verify_server_hostname": True}}
        acl = {**DENY["acl"], "tokens": {"agent": ROOT, "dns": ROOT, "replication": ROOT}, "enable_token_replication": True}
        if (kind, datacenter) == ("server", "dc1"):
            acl["tokens"]["initial_management"] = ROOT
        # The default timeouts: a loaded machine must not cause elections.
        stable = {"performance": {"raft_multiplier": 5}, "gossip_lan": {**FAST_GOSSIP, "probe_interval": "500ms", "probe_timeout": "400ms"}}
        return {**METRICS, **stable, "tls": tls, "acl": acl, "primary_datacenter": "dc1", **more}

    dc1 = site(agents, "dc1")
    (folder / "snapshots").mkdir()
    for _ in range(3):
        more = {"snapshots": {"path": str(folder / "snapshots")}, "autopilot": {"server_stabilization_time": "1s"}}
        dc1.server(expect=3, wait=False, config=config("server", "dc1", **more))
    audit = {"enabled": True, "sink": {"main": {"path": str(folder / "audit.json")}}}
    ports = {**ports_of_its_own(), "grpc": free_port()}
    client = dc1.client("-retry-interval=1s", wait=False, config=config("client", "dc1", ports=ports, audit=audit))
    secondary = site(agents, "dc2").server(
        f"-retry-join-wan={wan_address(dc1.servers[0])}", "-retry-interval-wan=1s", wait=False, config=config("server", "dc2")
    )
    wait_for(lambda: ask(client, "PUT", "/v1/kv/ready", ROOT).status == 200, 60, every=0.2, what="a leader")
    return dc1.servers, client, secondary


@pytest.mark.long
def test_every_query_has_data_and_real_failures_raise_their_alerts(agents, programs, tmp_path):
    servers, client, secondary = start_datacenters(agents, tmp_path)
    token = token_for(client, 'agent_prefix "" { policy = "read" }')["SecretID"]
    prometheus = Prometheus(programs("prometheus"), token, {"dc1": [*servers, client], "dc2": [secondary]})
    for name, sidecar in (("web", {}), ("db", {"Hosted": True})):
        service = {"Name": name, "Port": free_port(), "Connect": {"SidecarService": {"Port": free_port(), **sidecar}}}
        assert ask(client, "PUT", "/v1/agent/service/register", ROOT, service).status == 200

    peering.peer(client, peering.server(agents, "west"), dialer_name="dc1", headers={"X-Consul-Token": ROOT})

    panels = [target["expr"] for panel in DASHBOARD["panels"] for target in panel.get("targets", [])]
    assert all(panel["datasource"]["uid"] == "${datasource}" for panel in DASHBOARD["panels"] if panel["type"] != "row")
    rules = wait_for(prometheus.rules, 120, every=0.5, what="the rules")
    selectors = {each for rule in rules for each in SELECTOR.findall(re.sub(r', "consul_.*?"', "", rule["query"]))}
    assert len(panels) > 30 and len(selectors) > 30
    missing = {query.replace("$dc", "dc1").replace("$__rate_interval", "1m") for query in panels} | selectors - ONLY_IN_TROUBLE

    becomes(lambda: [(each["health"], each["lastError"]) for each in prometheus.get("targets")["activeTargets"]], [("up", "")] * 5)
    stream = DeltaStream(client, "web-sidecar-proxy", ROOT)

    def without_data():
        ask(client, "PUT", "/v1/kv/load", ROOT, str(time.time()))
        dns.resolve(client.ports["dns"], "web.service.consul")
        missing.difference_update([query for query in missing if prometheus.has_data(query)])
        return sorted(missing)

    becomes(without_data, [])
    assert prometheus.get("label/dc/values", **{"match[]": 'up{job="troupe"}'}) == ["dc1", "dc2"]
    assert {rule["health"] for rule in prometheus.rules()} == {"ok"}
    # dc2 has one server and no backups, and no sidecar of web listens.
    becomes(prometheus.active, {("NoFailureTolerance", "dc2"), ("BackupNotScheduled", "dc2"), ("CriticalProblem", "dc1")})
    becomes(lambda: {each["metric"]["kind"] for each in prometheus.get("query", query="consul_problems > 0")["result"]}, {"service_check"})

    def raises(*alerts):
        becomes(lambda: set(alerts) - prometheus.active(), set())

    rejecting = DeltaStream(client, "web-sidecar-proxy", ROOT, rejects={LISTENERS: "no"})
    assert ask(client, "PUT", "/v1/kv/large", ROOT, "x" * 600_000).status == 413
    doomed = token_for(client, 'service "job" { policy = "write" }')
    job = {"Name": "job", "Check": {"CheckID": "job", "TTL": "1h"}}
    assert ask(client, "PUT", "/v1/agent/service/register", doomed["SecretID"], job).status == 200
    assert ask(client, "DELETE", f"/v1/acl/token/{doomed['AccessorID']}", ROOT).status == 200

    def is_blocked():
        ask(client, "PUT", f"/v1/agent/check/pass/job?note={time.time()}", ROOT)
        ask(client, "PUT", "/v1/agent/check/fail/job", ROOT)
        return ("RegistrationBlocked", "dc1") in prometheus.active()

    wait_for(is_blocked, 90, every=1, what="a blocked registration")
    servers[2].kill()
    raises(*((name, "dc1") for name in ("XDSRejected", "LimitReached", "AgentDown", "MembersFailed", "NoFailureTolerance")))
    stream.close()
    rejecting.close()
    servers[1].kill()
    raises(("NoLeader", "dc1"), ("ServerUnhealthy", "dc1"))
    servers[0].kill()
    raises(("NoServerScraped", "dc1"), ("ReplicationFailing", "dc2"))

"""Prometheus finds what to watch in the catalog, and watches the agents themselves."""

import http.client
import json
import urllib.parse

import pytest

from plugged import policies
from plugged.program import SECONDS
from support.access import token_for
from support.agent import wait_for
from support.ports import free_port

DISCOVERY = """
server: 127.0.0.1:{agent}
token: {token}
refresh_interval: 1s
"""
# Debian's Prometheus is built without consul_sd_configs: what these find stands in a file.
CONFIG = """
global:
  scrape_interval: 1s
scrape_configs:
  - job_name: consul-services
    file_sd_configs:
      - files: [{home}/targets.json]
    relabel_configs:
      - source_labels: [__meta_consul_tags]
        regex: .*,metrics,.*
        action: keep
      - source_labels: [__meta_consul_service]
        target_label: job
  - job_name: consul
    metrics_path: /v1/agent/metrics
    authorization:
      credentials: {token}
    params:
      format: [prometheus]
    static_configs:
      - targets: ["127.0.0.1:{agent}"]
"""


class prometheus:
    def __init__(self, running, agent):
        self.port = free_port()
        token = token_for(agent, policies.PROMETHEUS_METRICS)["SecretID"]
        file = running.write("prometheus.yml", CONFIG.format(agent=agent.port, token=token, home=running.home))
        running.start(f"--config.file={file}", f"--storage.tsdb.path={running.home}/data", f"--web.listen-address=127.0.0.1:{self.port}")

    def ask(self, path, **query):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=10)
        try:
            connection.request("GET", f"/api/v1/{path}?{urllib.parse.urlencode(query)}")
            answer = connection.getresponse()
            return json.loads(answer.read())["data"] if answer.status == 200 else None
        finally:
            connection.close()

    def targets(self):
        """By address, the labels that discovery gave."""
        found = (self.ask("targets") or {}).get("activeTargets", [])
        services = [each["discoveredLabels"] for each in found if each["scrapePool"] == "consul-services"]
        return {labels["__address__"]: labels for labels in services}

    def value(self, query):
        result = (self.ask("query", query=query) or {}).get("result")
        return float(result[0]["value"][1]) if result else None


@pytest.fixture
def watching(server, agent, programs):
    discovery, running = programs("consul-sd"), programs("prometheus")
    token = token_for(agent, policies.PROMETHEUS_DISCOVERY)["SecretID"]
    discovery.start(discovery.write("consul_sd.yml", DISCOVERY.format(agent=agent.port, token=token)), running.home / "targets.json")
    return prometheus(running, server)


def test_it_finds_instances_with_their_labels_and_follows_changes(watching, instances):
    first = instances("web", "web1", Tags=["metrics", "blue"], Meta={"version": "7"})
    instances("db", "db1")  # not to be watched: it has no such tag
    at = f"127.0.0.1:{first.port}"
    labels = wait_for(lambda: watching.targets().get(at), SECONDS, what="the first instance")
    expected = {
        "address": "127.0.0.1",
        "dc": "dc1",
        "health": "passing",
        "node": "n1",
        "service": "web",
        "service_address": "127.0.0.1",
        "service_id": "web1",
        "service_port": str(first.port),
        "service_metadata_version": "7",
        "tagged_address_lan": "127.0.0.1",
        "tags": ",metrics,blue,",
    }
    assert {name: labels.get(f"__meta_consul_{name}") for name in expected} == expected
    assert list(watching.targets()) == [at]
    wait_for(lambda: watching.value('instance{job="web",name="web1"}') == 1, SECONDS, what="its metrics")

    second = instances("web", "web2", Tags=["metrics"])
    wait_for(lambda: set(watching.targets()) == {at, f"127.0.0.1:{second.port}"}, SECONDS, what="the second instance")
    first.is_well = False
    wait_for(lambda: watching.targets()[at]["__meta_consul_health"] == "critical", SECONDS, what="the failed check")
    first.deregister()
    wait_for(lambda: list(watching.targets()) == [f"127.0.0.1:{second.port}"], SECONDS, what="the end of the first")


def test_it_reads_an_agents_metrics(watching):
    wait_for(lambda: watching.value('up{job="consul"}') == 1, SECONDS, what="a scrape")
    assert watching.value("consul_server_isLeader") == 1

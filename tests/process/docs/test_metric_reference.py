"""deploy/docs/reference/metrics.md agrees with the source, and with what an agent reports."""

import pathlib
import re
import runpy
import subprocess
import sys
import tomllib

from support.agent import BINARY, wait_for
from support.markdown import named_rows, sections
from support.ports import free_port

GENERATOR = pathlib.Path(__file__).resolve().parents[3] / "deploy/reference/metrics.py"
sys.path.insert(0, str(GENERATOR.parent))
generator = runpy.run_path(str(GENERATOR))
TABLE = tomllib.loads(generator["TABLE"].read_text())
ROWS = [each for text in sections(generator["OUTPUT"].read_text()).values() for each in named_rows(text)]


def test_the_page_is_up_to_date():
    checked = subprocess.run([sys.executable, GENERATOR, BINARY, "--check"], capture_output=True, text=True)
    assert checked.returncode == 0, checked.stderr


def test_each_metric_has_one_row_with_its_own_type_unit_and_labels():
    metrics, described = generator["metrics_in_source"](), generator["described"](TABLE)
    shown = [(name, row["Type"], row["Unit"], re.findall(r"\w+", row.get("Labels", ""))) for name, row in ROWS]
    assert sorted(shown) == sorted((name, metrics[name].kind, unit, labels.split()) for name, (unit, labels, _) in described.items())


def test_a_metric_that_only_one_side_has_is_an_error():
    metrics = dict.fromkeys(generator["described"](TABLE)) | {"raft.new": None}
    del metrics["raft.apply"]
    assert generator["disagreements"](metrics, TABLE) == ["raft.new has no description", "raft.apply is not a metric"]


def test_an_agent_reports_the_documented_types_and_labels(agents):
    telemetry = {"prometheus_retention_time": "1h", "disable_hostname": True, "enable_host_metrics": True}
    agent = agents(config={"telemetry": telemetry, "connect": {"enabled": True}})
    sidecar = {"SidecarService": {"Hosted": True, "Port": free_port(), "Check": {"TTL": "1h"}}}
    assert agent.put("/v1/agent/service/register", {"Name": "web", "Port": 80, "Connect": sidecar}).status == 200

    def scrape():
        text = agent.get("/v1/agent/metrics?format=prometheus").text
        return "consul_mesh_proxy_config_current" in text and text

    text = wait_for(scrape, 60, what="the sidecar's metrics")
    documented = {re.sub(r"\W", "_", name): (row["Type"], set(re.findall(r"\w+", row.get("Labels", "")))) for name, row in ROWS}
    reported = dict(re.findall(r"(?m)^# TYPE (\w+) (\w+)", text))
    assert len(reported) > 80
    for name, kind in reported.items():
        labels = set(re.findall(r'(\w+)="', re.search(rf"(?m)^{name}[{{ ].*", text)[0])) - {"quantile"}
        assert documented.get(re.sub("^(consul_)+", "", name)) == (kind.replace("summary", "sample"), labels), name

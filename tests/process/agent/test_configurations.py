"""Configuration directories of the kinds that people have, each in HCL and in JSON and as editors and Windows save them:
all start, `validate` agrees, and the agent says of itself what stands there."""
import pathlib
import subprocess

import pytest

from support.agent import BINARY, wait_for

DIRECTORIES = pathlib.Path(__file__).resolve().parents[2] / "data" / "configurations"

SAVED_AS = {
    "as it is": lambda text: text.encode(),
    "with a mark": lambda text: text.encode("utf-8-sig"),
    "in Windows": lambda text: text.replace("\n", "\r\n").encode("utf-8-sig"),
    "in Windows as Unicode": lambda text: text.replace("\n", "\r\n").encode("utf-16"),
}

# What /v1/agent/self shows of each, under DebugConfig.
SHOWN = {
    "server": {
        "Datacenter": "east-aws", "ServerMode": True, "Bootstrap": True, "NodeMeta": {"rack": "r1", "os": "linux"},
        "LeaveDrainTime": "2s", "AutopilotCleanupDeadServers": False, "AutopilotLastContactThreshold": "500ms",
        "AutopilotMaxTrailingLogs": 500, "AutopilotServerStabilizationTime": "20s", "HTTPMaxConnsPerClient": 250,
        "KVMaxValueSize": 1048576, "RetryJoinIntervalLAN": "1m0s", "RaftSnapshotThreshold": 8192},
    "client": {"Datacenter": "dc1", "ServerMode": False, "LeaveOnTerm": True, "ClientAddrs": ["127.0.0.1"],
               "GossipLANProbeInterval": "1s", "GossipLANSuspicionMult": 4, "GossipWANProbeTimeout": "3s"},
    "checks": {"EnableLocalScriptChecks": True, "EnableRemoteScriptChecks": False},
    "telemetry": {
        "Telemetry": {"PrometheusOpts": {"Expiration": "1m0s"}, "DisableHostname": True, "MetricsPrefix": "shop",
                      "FilterDefault": True},
        "HTTPResponseHeaders": {"Access-Control-Allow-Origin": "*"}},
    "dns": {
        "DNSDomain": "corp.example.", "DNSMaxStale": "15s", "DNSNodeTTL": "30s", "DNSServiceTTL": {"*": "5s", "web*": "1m30s"},
        "DNSOnlyPassing": True, "DNSUDPAnswerLimit": 5,
        "DNSSOA": {"Refresh": 3601, "Retry": 601, "Expire": 86401, "Minttl": 7}},
}


def copied(kind, form, into, port, save):
    for file in sorted((DIRECTORIES / kind / form).iterdir()):
        (into / file.name).write_bytes(save(file.read_text().replace("PORT", str(port))))
    return into


def told(agent):
    """What of the configuration can be seen, but for what has to differ from one agent to the next."""
    services = agent.get("/v1/agent/services").json()
    checks = agent.get("/v1/agent/checks").json()
    for check in checks.values():
        for changes in ("Status", "Output"):
            del check[changes]
    return {"services": services, "checks": checks}


def as_far_as(wanted, shown):
    """What is shown of that which is wanted."""
    return {name: as_far_as(value, shown.get(name, {})) if isinstance(value, dict) else shown.get(name) for name, value in wanted.items()}


@pytest.mark.parametrize("kind", SHOWN)
def test_a_directory_means_the_same_in_hcl_and_json(agents, closed_port, tmp_path, kind):
    seen = []
    for form in ("hcl", "json"):
        directory = tmp_path / form
        directory.mkdir()
        copied(kind, form, directory, closed_port, SAVED_AS["as it is"])
        validated = subprocess.run([BINARY, "validate", str(directory)], capture_output=True, text=True, timeout=30)
        assert (validated.returncode, validated.stdout) == (0, "Configuration is valid!\n"), validated.stderr
        agent = agents("-config-dir", str(directory), server=kind == "server", wait=False)
        wait_for(lambda: agent.get("/v1/agent/self").status == 200, what="an agent")
        shown = agent.get("/v1/agent/self").json()["DebugConfig"]
        assert as_far_as(SHOWN[kind], shown) == SHOWN[kind]
        seen.append(told(agent))
    assert seen[0] == seen[1]
    expected = {"client": (11, 3), "checks": (1, 9)}.get(kind, (0, 0))
    assert (len(seen[0]["services"]), len(seen[0]["checks"])) == expected


@pytest.mark.parametrize("saved_as", SAVED_AS)
def test_files_are_read_however_they_were_saved(tmp_path, saved_as):
    for kind in SHOWN:
        for form in ("hcl", "json"):
            directory = tmp_path / kind / form
            directory.mkdir(parents=True)
            copied(kind, form, directory, 1, SAVED_AS[saved_as])
            ran = subprocess.run([BINARY, "validate", str(directory)], capture_output=True, text=True, timeout=30)
            assert ran.returncode == 0, ran.stderr


def test_a_script_saved_in_windows_runs(agents, tmp_path):
    (tmp_path / "a.hcl").write_bytes(
        b'enable_local_script_checks = true\r\ncheck {\r\n  name = "c"\r\n  interval = "1s"\r\n'
        b'  args = ["/bin/sh", "-c", <<-END\r\n    set -e\r\n    echo fine\r\n    END\r\n  ]\r\n}\r\n')
    agent = agents("-config-dir", str(tmp_path))
    check = wait_for(lambda: [each for each in agent.get("/v1/agent/checks").json().values() if each["Output"]],
                     what="a result")[0]
    assert (check["Status"], check["Output"]) == ("passing", "fine\n")


def test_a_name_in_another_encoding_is_refused_by_file_and_line(tmp_path):
    file = tmp_path / "a.hcl"
    file.write_bytes('service {\n  name = "café"\n}\n'.encode("cp1252"))
    ran = subprocess.run([BINARY, "agent", "-dev", "-config-dir", str(tmp_path)], capture_output=True, text=True, timeout=30)
    assert ran.returncode == 1
    assert f"{file}: line 2 is not UTF-8 (byte 0xe9): save the file as UTF-8" in ran.stderr


@pytest.mark.parametrize("definition, why", [
    ('check { name = "c" args = ["/bin/true"] interval = "1s" }', "Scripts are disabled on this agent"),
    ('service { name = "c" check { http = "http://127.0.0.1/" } }', "Interval must be > 0"),
])
def test_validate_refuses_what_an_agent_would_not_start_with(tmp_path, definition, why):
    (tmp_path / "a.hcl").write_text('data_dir = "/nowhere"\nbind_addr = "127.0.0.1"\n' + definition)
    ran = subprocess.run([BINARY, "validate", str(tmp_path)], capture_output=True, text=True, timeout=30)
    assert ran.returncode == 1
    assert '"c": ' in ran.stderr and why in ran.stderr


@pytest.mark.parametrize("name, definition, key", [
    ("a.hcl", 'check { name = "c" tcp = "127.0.0.1:1" interval = "10s" timeout = 10 }', "check.timeout"),
    ("a.json", '{"check": {"name": "c", "tcp": "127.0.0.1:1", "interval": 10}}', "check.interval"),
    ("a.hcl", 'service { name = "s" check { ttl = "9s" deregister_critical_service_after = 10 } }',
     "service.check.deregister_critical_service_after"),
])
def test_a_duration_without_a_unit_is_refused(tmp_path, name, definition, key):
    (tmp_path / name).write_text(definition)
    ran = subprocess.run([BINARY, "validate", str(tmp_path)], capture_output=True, text=True, timeout=30)
    assert ran.returncode == 1
    assert f"""{tmp_path / name}: decoding failed""" in ran.stderr
    assert f"""'{key}' is a duration and needs a unit, as in "10s\"""" in ran.stderr


def test_validate_names_settings_without_effect(tmp_path):
    (tmp_path / "a.hcl").write_text('data_dir = "/nowhere"\nbind_addr = "127.0.0.1"\nsegment = "a"')
    (tmp_path / "notes.txt").write_text("not read")
    command = [BINARY, "validate", str(tmp_path)]
    ran = subprocess.run(command, capture_output=True, text=True, timeout=30)
    assert (ran.returncode, ran.stdout) == (0, "Configuration is valid!\n")
    assert ran.stderr == "segment: has no effect in this version\n"
    quiet = subprocess.run([*command[:2], "-quiet", command[2]], capture_output=True, text=True, timeout=30)
    assert (quiet.returncode, quiet.stdout, quiet.stderr) == (0, "", "")

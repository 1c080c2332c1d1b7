"""Every part of a file is applied, or named in an error or a warning."""

import json
import os
import subprocess

import pytest

from support.agent import BINARY, has_logged, wait_for
from support.agent import agent as start_agent

TOKEN = "11111111-2222-4333-8444-555555555555"
INTENTIONS = 'Kind = "service-intentions"\nName = "%s"\n'


@pytest.fixture(scope="module")
def server():
    started = start_agent(config={"acl": {"enabled": True, "tokens": {"initial_management": TOKEN}}})
    wait_for(lambda: started.get("/v1/acl/tokens?token=" + TOKEN).status == 200)
    yield started
    started.close()


def run(agent, command, text, encoding="utf-8"):
    """{} in the command is a file with the text."""
    file = agent.home / "input.hcl"
    file.write_text(text, encoding=encoding)
    environment = {**os.environ, "CONSUL_HTTP_ADDR": f"127.0.0.1:{agent.port}", "CONSUL_HTTP_TOKEN": TOKEN}
    words = [word.format(file) for word in command.split()]
    return subprocess.run([BINARY, *words], env=environment, capture_output=True, text=True, timeout=30)


def succeeds(*args, **more):
    """Returns the warnings."""
    ran = run(*args, **more)
    assert ran.returncode == 0, ran.stderr
    return ran.stderr


def sources(server, name):
    return {each["Name"]: each["Action"] for each in server.get("/v1/config/service-intentions/" + name).json()["Sources"]}


def test_a_second_list_keeps_the_deny_before_it(server):
    text = INTENTIONS % "db" + 'Sources = [{ Name = "web", Action = "deny" }]\nSources = [{ Name = "*", Action = "allow" }]'
    assert succeeds(server, "config write {}", text) == ""
    assert sources(server, "db") == {"web": "deny", "*": "allow"}


def test_the_blocks_of_a_map_in_a_config_entry_are_merged(server):
    text = 'Kind = "proxy-defaults" Name = "global" Meta { a = "1" } Meta { b = "2" } Config { a = "1" } Config { b = "2" }'
    succeeds(server, "config write {}", text)
    entry = server.get("/v1/config/proxy-defaults/global").json()
    assert entry["Meta"] == entry["Config"] == {"a": "1", "b": "2"}
    for key in ("Meta", "Config"):
        assert 'line 2: "a" is already set' in run(server, "config write {}", f'{text}\n{key} {{ a = "3" }}').stderr


TWO_ENTRIES = "".join(INTENTIONS % name + f'Sources {{ Name = "to-{name}" Action = "allow" }}\n' for name in ("web", "vault"))


@pytest.mark.parametrize(
    "command, text, key, lines",
    [
        ("config write {}", TWO_ENTRIES, "Name", (2, 5)),
        ("config delete -filename {}", TWO_ENTRIES, "Name", (2, 5)),
        ("config write {}", INTENTIONS % "vault" + 'Sources = [{ Name = "a" Action = "deny"\nname = "b" }]', "name", (3, 4)),
        ("services register {}", 'services = [{ name = "a"\nname = "vault" }]', "name", (1, 2)),
        ("services deregister {}", '{"service": {"name": "a"},\n"service": {"name": "b"}}', "service", (1, 2)),
        (
            "intention create -file {}",
            '{"SourceName": "a", "DestinationName": "vault", "Action": "deny",\n"action": "allow"}',
            "action",
            (1, 2),
        ),
        ("connect ca set-config -config-file {}", '{"Config": {"LeafCertTTL": "2h",\n"leaf_cert_ttl": "9h"}}', "leaf_cert_ttl", (1, 2)),
        ("acl auth-method create -name m -type jwt -config @{}", '{"BoundIssuer": "a",\n"BoundIssuer": ""}', "BoundIssuer", (1, 2)),
    ],
)
def test_a_command_refuses_a_key_with_two_values(server, command, text, key, lines):
    ran = run(server, command, text)
    assert ran.returncode == 1
    assert f'line {lines[1]}: "{key}" is already set in line {lines[0]}' in ran.stderr
    assert server.get("/v1/config/service-intentions/vault").status == 404
    assert "vault" not in server.get("/v1/agent/services").json()


def test_every_intention_of_a_file_is_created(server):
    a, b, c = ({"SourceName": name, "DestinationName": "api", "Action": "deny"} for name in "abc")
    text = "\n".join(map(json.dumps, [a, b, [{**c, "SourcePear": "x"}]]))
    assert "(line 4)" in run(server, "intention create -file {}", text + "\n}").stderr
    assert server.get("/v1/config/service-intentions/api").status == 404
    assert 'unknown field "SourcePear" is ignored' in succeeds(server, "intention create -file {}", text)
    assert sources(server, "api") == dict.fromkeys("abc", "deny")


def test_a_number_in_a_config_entry_is_nanoseconds(server):
    entry = {"Kind": "service-resolver", "Name": "slow", "ConnectTimeout": 5}
    assert server.put("/v1/config", entry).status == 200
    assert server.get("/v1/config/service-resolver/slow").json()["ConnectTimeout"] == "5ns"
    assert "line 1: ConnectTimeout is 5 nanoseconds" in succeeds(server, "config write {}", json.dumps(entry))


@pytest.mark.parametrize("key", ["destination_namespace", "DestinationPartition"])
@pytest.mark.parametrize("name", ["default", "", "other"])
def test_an_upstream_may_name_the_default_namespace_and_partition(server, key, name):
    proxy = {"destination_service_name": "a", "upstreams": [{"destination_name": "b", "local_bind_port": 2, key: name}]}
    service = {"name": "proxy", "kind": "connect-proxy", "port": 1, "proxy": proxy}
    ran = run(server, "services register {}", json.dumps({"service": service}))
    response = server.put("/v1/agent/service/register", service)
    assert (ran.returncode, response.status) == ((1, 400) if name == "other" else (0, 200))
    if name == "other":
        assert 'must be "default"' in ran.stderr and 'must be "default"' in response.text


def test_services_register_names_what_it_does_not_apply(server):
    text = 'services = [{ name = "s" }]\nservices { name = "s" tags = ["a"] tags = ["b"] }\ncheck { name = "c" ttl = "9s" }'
    warnings = succeeds(server, "services register {}", text)
    assert '"s" is defined more than once' in warnings and "checks outside a service" in warnings
    assert server.get("/v1/agent/service/s").json()["Tags"] == ["a", "b"]


def test_services_register_warns_of_a_mistyped_mode(server):
    text = 'service { name = "typo" port = 80 connect { sidecar_service { proxy { mode = "transparnt" } } } }'
    assert 'invalid Mode "transparnt"' in succeeds(server, "services register {}", text)


@pytest.mark.parametrize(("address", "port"), [("[::1]:80", 80), ("::1:80", 80), ("::1", 0), ("[::1]", 0)])
def test_a_tagged_address_may_be_ipv6(server, address, port):
    succeeds(server, f"services register -name=v6 -tagged-address=wan={address}", "")
    assert server.get("/v1/agent/service/v6").json()["TaggedAddresses"]["wan"] == {"Address": "::1", "Port": port}


def test_a_repeated_check_id_in_a_service_is_a_warning(server):
    text = 'service { name = "t" checks = [{ id = "k" ttl = "5s" }, { id = "k" ttl = "6s" }] }'
    text += ' bind_addr = "127.0.0.1" data_dir = "/nowhere"'
    for command in ("services register {}", "validate {}"):
        assert "check k is defined more than once" in succeeds(server, command, text)


def test_an_empty_rules_file_is_a_warning(server):
    assert "has no rules" in succeeds(server, "acl policy create -name empty -rules @{}", "")


def test_a_ca_configuration_may_be_utf16_with_comments(server):
    wait_for(lambda: server.get("/v1/connect/ca/roots").json()["Roots"])
    text = '// CA\n{"Provider": "consul", "Config": {"LeafCertTTL": "48h",}}'
    succeeds(server, "connect ca set-config -config-file {}", text, encoding="utf-16")
    assert server.get("/v1/connect/ca/configuration").json()["Config"]["LeafCertTTL"] == "48h"


def test_acl_bootstrap_reads_a_file_saved_on_windows(agents):
    agent = agents(config={"acl": {"enabled": True}})
    assert TOKEN in run(agent, "acl bootstrap {}", TOKEN + " \r\n", encoding="utf-16").stdout


def test_the_agent_appends_lists_and_warns_of_replaced_values(agents, tmp_path):
    file = tmp_path / "a.hcl"
    file.write_text('services = [{ name = "a" port = 1\nport = 2 }]\nservices = [{ name = "b" port = 3 }, { name = "b" port = 4 }]')
    agent = agents("-config-file", str(file))
    assert {name: each["Port"] for name, each in agent.get("/v1/agent/services").json().items()} == {"a": 2, "b": 4}
    assert has_logged(agent, f'{file}: line 2: "port" is already set in line 1')
    assert has_logged(agent, "service b is defined more than once")


@pytest.mark.parametrize(
    "dropped, cause",
    [
        ("services = [{ zonk = 1 }]", "invalid config key"),
        ('services = [{ name = "a" check { args = ["true"] interval = "1s" } }]', "Scripts are disabled"),
        ("node_meta { a = <<E\nE \n!\nE\n}", "illegal char"),
    ],
)
def test_a_configuration_that_started_without_its_invalid_part_still_starts(agents, dropped, cause):
    text = dropped + '\nservices = [{ name = "b" }]\nbind_addr = "127.0.0.1"\ndata_dir = "/nowhere"'
    agent = agents("-hcl", text)
    assert list(agent.get("/v1/agent/services").json()) == ["b"]
    has_logged(agent, "agent running!")
    for warnings in (agent.log_text(), succeeds(agent, "validate {}", text)):
        assert cause in warnings.partition(".hcl: read as in release 0.11")[2]
    assert run(agent, "validate {}", text + "\nzap = 1").returncode == 1


INVALID_FIRST_LIST = 'services = [{ name = "a" zonk = 1 }] services = [{ name = "b" }]\n'


def test_an_invalid_list_does_not_drop_a_protective_one(agents):
    agent = agents("-hcl", INVALID_FIRST_LIST + 'http_config { block_endpoints = ["/v1/kv"] block_endpoints = ["/v1/txn"] }')
    assert agent.get("/v1/kv/a").status == 403
    text = 'bind_addr = "127.0.0.1" data_dir = "/nowhere" serf_lan_allowed_cidrs = ["zonk"] serf_lan_allowed_cidrs = []'
    ran = run(agent, "validate {}", text)
    assert ran.returncode == 1 and "zonk" in ran.stderr


def test_a_reload_tolerates_only_the_error_that_the_agent_runs_with(agents, tmp_path):
    file = tmp_path / "a.hcl"
    file.write_text(INVALID_FIRST_LIST)
    agent = agents("-config-file", str(file))
    for key, status, services in [("zonk", 200, "b"), ("zap", 500, "b"), ("port", 200, "ab"), ("zonk", 500, "ab")]:
        file.write_text(INVALID_FIRST_LIST.replace("zonk", key))
        response = agent.put("/v1/agent/reload")
        assert response.status == status and (status == 200 or key in response.text)
        assert set(agent.get("/v1/agent/services").json()) == set(services)

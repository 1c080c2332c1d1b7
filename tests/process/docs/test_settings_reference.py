"""deploy/docs/reference/settings.md says what the agent does."""

import importlib.util
import pathlib
import re
import subprocess
import sys

import pytest

from support.agent import BINARY
from support.markdown import named_rows, sections

GENERATOR = pathlib.Path(__file__).resolve().parents[3] / "deploy/reference/settings.py"
AGENT = str(pathlib.Path(BINARY).resolve())
sys.path.insert(0, str(GENERATOR.parent))
spec = importlib.util.spec_from_file_location("settings_reference", GENERATOR)
generator = importlib.util.module_from_spec(spec)
spec.loader.exec_module(generator)


def test_the_page_is_up_to_date():
    done = subprocess.run([sys.executable, GENERATOR, AGENT, "--check"], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


def test_each_setting_has_one_row_with_its_own_facts_although_rows_are_shared():
    reference = generator.Reference(AGENT)
    tables = [text for anchor, text in sections(generator.PAGE.read_text()).items() if not anchor.endswith("-definitions")]
    rows = [each for text in tables for each in named_rows(text)]
    assert sorted(key for key, _ in rows) == sorted(key for key in reference.client if key.split(".")[0] not in generator.DEFINITIONS)
    for key, row in rows:
        setting = reference.client[key]
        assert row["Type"] == reference.kind(key), key
        if "AliasOf" in setting:
            assert (row["Reload"], row["Stands for"]) == (reference.reloads(key), f"`{setting['AliasOf']}`"), key
        elif setting["Effect"] == "used":
            wanted = reference.default(key), reference.reloads(key), reference.description(key)
            assert (row.get("Default", ""), row.get("Reload", ""), row["Description"]) == wanted, key
        else:
            assert (row["Warning"] == "yes", row["Purpose in Consul"]) == (setting["Effect"] == "none", reference.description(key)), key


@pytest.mark.parametrize(
    ("change", "error"),
    [
        (lambda declared: declared["pid_file"].pop("Description"), "pid_file has no `about`"),
        (lambda declared: declared["node_name"].update(Default="as `datacenter`"), "node_name does not take its value from datacenter"),
    ],
)
def test_wrong_prose_is_refused(change, error):
    reference = generator.Reference(AGENT)
    change(reference.client)
    with pytest.raises(generator.Drift, match=error):
        reference.page()


@pytest.mark.parametrize(("message", "prefix"), [("ServiceDefinition", "services[]."), ("CheckDefinition", "checks[].")])
def test_exactly_the_keys_of_a_definition_are_described(message, prefix):
    source = (GENERATOR.parents[2] / "messages/agent/agent.proto").read_text()
    body = re.search(rf"^message {message} \{{(.*?)^\}}", source, re.M | re.S)[1]
    keys = {prefix + name for name in re.findall(r"^  \w[^=\n]* (\w+) = \d+", body, re.M)}
    assert {key for key in generator.report(AGENT, generator.MINIMAL) if key.startswith(prefix)} == keys


def test_the_reported_numbers_are_those_that_were_set():
    """So the defaults on the page are read from where the settings go."""
    defaults = generator.report(AGENT, generator.MINIMAL)
    wanted = {}
    for number, (key, setting) in enumerate(defaults.items()):
        if setting["Value"] is not None and setting["Type"] in ("integer", "number", "duration"):
            wanted[key] = f"{number + 1}ms" if setting["Type"] == "duration" else number + 2
    wanted |= {"performance.raft_multiplier": 7, "snapshots.interval": "3s", "snapshots.path": "saved", "server": True}
    wanted |= dict.fromkeys(("acl.token_ttl", "acl.policy_ttl", "acl.role_ttl"), "9s")
    wanted |= {"performance.grpc_keepalive_interval": "4s", "performance.grpc_keepalive_timeout": "5s"}
    wanted |= {"exclusion_probe_interval": "1s", "exclusion_timeout": "6s", "performance.io_threads": 3}
    wanted |= {"tls.grpc.cert_file": "/absent.pem", "tls.grpc.key_file": "/absent.pem"}  # or the port stays closed
    for pool, base in (("gossip_lan", 5), ("gossip_wan", 8)):
        wanted |= {f"{pool}.gossip_nodes": base, f"{pool}.retransmit_mult": base + 1, f"{pool}.probe_timeout": f"{base}ms"}
    config = dict(generator.MINIMAL)
    for key, value in wanted.items():
        *blocks, name = key.split(".")
        inside = config
        for block in blocks:
            inside = inside.setdefault(block, {})
        inside[name] = value
    shown = generator.report(AGENT, config)
    assert len(wanted) > 70
    assert {key: shown[key]["Value"] for key in wanted} == wanted

"""The registry's files, against those that Consul 1.14.11 wrote. under_consul/test_one_directory.py runs Consul itself."""

import json
import pathlib
import re
import shutil
import time

import pytest

from support.agent import has_logged
from support.mesh_traffic import api
from support.ports import free_port
from support.registrations import TTL, change, deregister, expect_sidecar_links, file_of, populate, register, registered, without_defaults

pytestmark = pytest.mark.safety

RECORDING = pathlib.Path(__file__).parents[2] / "data/consul/client_files.json"
SCRIPTS = {"enable_script_checks": True}


def recording(port):
    text = RECORDING.read_text()
    text = re.sub(rf"\b{json.loads(text)['port']}\b", str(port), text)
    return json.loads(re.sub(r'(?<=Expires\\":)\d+', str(int(time.time()) + 3600), text))


def restart(agent):
    before = registered(agent)
    agent.kill()
    agent.start()
    assert registered(agent) == before


def test_consuls_files_open_whole_and_changes_to_them_last(agents, tmp_path):
    recorded = recording(port := free_port())
    for name, text in recorded["files"].items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    agent = agents(data_dir=tmp_path, config=SCRIPTS)
    assert registered(agent) == json.loads(recorded["registered"])
    assert all((tmp_path / name).read_text() == text for name, text in recorded["files"].items())
    change(agent, "old", port)
    for number in (1, 2):
        api(agent, "PUT", f"agent/check/deregister/service:old-kept-sidecar-proxy:{number}")
    restart(agent)
    expect_sidecar_links(agent, "old")
    restart(agent)


def test_our_files_have_what_consuls_have(agents):
    agent = agents(config=SCRIPTS)
    populate(agent, "old", port := free_port())
    api(agent, "PUT", "agent/maintenance?enable=true")
    for name, text in recording(port)["files"].items():
        if name.startswith("services/configs"):
            continue
        # As Consul decodes it: case does not count, and the last key wins.
        ours = {key.lower(): value for key, value in json.loads((agent.data_dir / name).read_text()).items()}
        theirs = json.loads(text)
        for key in theirs.keys() & {"Token", "Service", "LocallyRegisteredAsSidecar", "Status", "Output"}:
            assert without_defaults(ours[key.lower()]) == without_defaults(theirs[key])
        if "Expires" in theirs:
            assert 0 < ours["expires"] - time.time() <= 720 * 3600
        if "Check" in theirs:
            assert ours["source"] == "remote"
            assert all(ours["check"][key] == theirs["Check"][key] for key in ("CheckID", "Name", "Notes", "ServiceID", "Type"))
            assert (ours["chktype"] is None) == (theirs["ChkType"] is None)
            for key, value in (ours["chktype"] or {}).items():
                known = theirs["ChkType"]["ScriptArgs" if key == "Args" else key]  # Consul rejects any other key
                if key not in ("Interval", "Timeout", "TTL", "DeregisterCriticalServiceAfter", "FailuresBeforeWarning"):
                    assert (value or None) == (known or None), key
    assert json.loads(file_of(agent, "checks", "old-h2ping").read_text())["ChkType"]["H2PingUseTLS"] is False


def test_the_files_of_earlier_versions_are_converted(agents):
    agent = agents()
    register(agent, "web", {"Port": free_port()}, Check=TTL)
    api(agent, "PUT", "agent/check/pass/service:web")
    names = [("services", "web"), ("checks", "service:web"), ("checks/state", "service:web"), ("services", "web-sidecar-proxy")]
    service, check, state, sidecar = files = [file_of(agent, *each) for each in names]
    current = {file: json.loads(file.read_text()) for file in files}
    for file in (service, check):
        file.write_text(json.dumps({key: value for key, value in current[file].items() if key[0].islower()}))
    state.write_text(json.dumps({"CheckID": "service:web", "Status": "passing", "Expires": current[state]["ExpiresNanos"]}))
    sidecar.unlink()
    service.rename(service.with_name("0" * 32))
    restart(agent)
    assert {file: json.loads(file.read_text()) for file in files} == current
    deregister(agent, "web")
    restart(agent)


def test_a_crash_between_the_files_of_a_sidecar_and_its_parent(agents):
    agent = agents()
    register(agent, "web", {"Port": free_port(), "Tags": ["first"]})
    sidecar = file_of(agent, "services", "web-sidecar-proxy")
    text = sidecar.read_text()
    sidecar.write_text(text.replace("first", "second"))
    restart(agent)
    assert sidecar.read_text() == text
    deregister(agent, "web")
    sidecar.write_text(text)
    restart(agent)
    assert not sidecar.exists()


def test_a_service_that_consul_rejected_does_not_return_without_its_checks(agents):
    agent = agents()
    register(agent, "web", {"Port": free_port(), "Proxy": {"AccessLogs": {"Enabled": True}}})
    restart(agent)
    agent.kill()
    for folder in ("checks", "services/configs"):
        shutil.rmtree(agent.data_dir / folder)
    agent.start()
    assert not registered(agent)
    assert has_logged(agent, "Consul rejected service web")


def test_a_node_id_may_have_white_space_around_it(agents, tmp_path):
    node_id = "11111111-2222-3333-4444-555555555555"
    (tmp_path / "node-id").write_text(f" {node_id}\r\n")
    assert api(agents(data_dir=tmp_path), "GET", "agent/self")["Config"]["NodeID"] == node_id

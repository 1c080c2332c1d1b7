"""An agent's registrations through a rollback and a second upgrade."""

import json

import pytest

from support.agent import BINARY
from support.mesh_traffic import api
from support.ports import free_port
from support.registrations import TTL, change, expect_sidecar_links, file_of, populate, register, registered
from upgrade.old_release import old_agent

pytestmark = pytest.mark.safety


@pytest.mark.parametrize("release", ["0.12.0", "0.13.0"])
def test_each_version_opens_what_the_other_changed(agents, release):
    old, port = str(old_agent(release)), free_port()
    agent = agents(binary=old, config={"enable_script_checks": True})

    def switch(binary):
        before = registered(agent)
        agent.kill()
        agent.command[0] = binary
        agent.start()
        assert registered(agent) == before

    populate(agent, "old", port)
    switch(BINARY)
    for folder, name, key in (("services", "old-web", "Service"), ("checks", "old-ttl", "ChkType")):
        assert key in json.loads(file_of(agent, folder, name).read_text()), "converted for Consul"
    change(agent, "old", port)
    populate(agent, "new", port)
    sidecar = {"Port": port, "Proxy": {"AccessLogs": {"Enabled": True}}}
    register(agent, "db", sidecar, Locality={"Region": "a"}, Check=TTL | {"SetTags": ["primary"]})
    switch(old)
    expect_sidecar_links(agent, "old")
    change(agent, "new", port)
    api(agent, "PUT", "agent/check/pass/service:db")
    assert registered(agent)["db"]["Tags"] == ["primary"]
    api(agent, "PUT", "agent/check/deregister/service:db")
    switch(BINARY)
    expect_sidecar_links(agent, "new")

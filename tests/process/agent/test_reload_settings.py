"""A reload applies changed settings, reports those that it cannot apply, and leaves unchanged checks running."""

import contextlib
import json
import socket
import subprocess

from support import dns
from support.agent import BINARY, QUICK_STOP, wait_for
from support.ports import free_port


def configure(agent, **settings):
    (agent.home / "agent.json").write_text(json.dumps({"ports": agent.ports, **settings}))


def reload(agent, **settings):
    configure(agent, **settings)
    response = agent.put("/v1/agent/reload")
    assert (response.status, response.text, response.headers.get("x-troupe-restart-required")) == (200, "", None)


def check(agent, name):
    return agent.get("/v1/agent/checks").json()[name]


def test_node_meta_and_bootstrap_entries(agents):
    server = agents(config={"node_meta": {"rack": "a", "old": "1"}})

    def meta(node):
        rows = [row["Meta"] or {} for row in server.get("/v1/catalog/nodes").json() if row["Node"] == node]
        return {key: value for row in rows for key, value in row.items() if not key.startswith("consul-")}

    wait_for(lambda: meta("n1") == {"rack": "a", "old": "1"})
    assert server.put("/v1/config", {"Kind": "service-defaults", "Name": "old", "Protocol": "grpc"}).status == 200
    entries = [{"Kind": "service-defaults", "Name": name, "Protocol": "http"} for name in ("old", "new")]
    reload(server, node_meta={"rack": "b"}, config_entries={"bootstrap": entries})
    shown = server.get("/v1/agent/self").json()
    assert (shown["Meta"]["rack"], shown["DebugConfig"]["NodeMeta"]) == ("b", {"rack": "b"})
    wait_for(lambda: meta("n1") == {"rack": "b"})
    wait_for(lambda: server.get("/v1/config/service-defaults/new").status == 200)
    assert server.get("/v1/config/service-defaults/old").json()["Protocol"] == "grpc"

    # A new member makes the leader reconcile its own node, too.
    client = agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False)
    wait_for(lambda: server.get("/v1/health/node/n2").json())
    reload(client, node_meta={"rack": "c"}, **QUICK_STOP)
    wait_for(lambda: meta("n2") == {"rack": "c"})
    assert meta("n1") == {"rack": "b"}


def test_dns_settings(agents):
    ports = {name: free_port() for name in ("http", "dns", "server", "serf_lan", "serf_wan")}
    agent = agents(port=ports["http"], config={"ports": {**ports, "grpc": -1, "grpc_tls": -1}})
    assert agent.put("/v1/agent/service/register", {"Name": "web", "Check": {"TTL": "1h", "Status": "warning"}}).status == 200

    def answers(name):
        """From several sockets, to reach every thread."""
        return {len(dns.resolve(ports["dns"], name, tcp=tcp).answers) for tcp in (False, True) * 4}

    wait_for(lambda: answers("web.service.consul") == {1})
    with contextlib.closing(dns.Recursor()) as recursor:
        reload(agent, dns_config={"only_passing": True}, recursors=[recursor.address])
        assert (answers("web.service.consul"), answers("h1.example.test")) == ({0}, {1})

        configure(agent, recursors=["127.0.0.1:x"], service={"name": "other"})
        refused = agent.put("/v1/agent/reload")
        assert refused.status == 500 and "recursors: " in refused.text
        assert answers("h1.example.test") == {1} and "other" not in agent.get("/v1/agent/services").json()

        reload(agent)
        assert (answers("web.service.consul"), answers("h1.example.test")) == ({1}, {0})


def test_the_command_lists_what_needs_a_restart_until_it_is_reverted(agents):
    agent = agents()
    configure(agent, domain="example", http_config={"response_headers": {"A": "b"}}, node_meta={"a": "b"})
    for _ in range(2):
        done = subprocess.run([BINARY, "reload", f"-http-addr=127.0.0.1:{agent.port}"], capture_output=True, text=True, check=True)
        assert done.stdout == "Configuration reload triggered\n"
        text, keys = done.stderr.strip().split(": ")
        assert text == "These settings require a restart to take effect"
        assert set(keys.split(", ")) == {"domain", "http_config.response_headers"}
    assert agent.get("/v1/agent/self").json()["DebugConfig"]["DNSDomain"].startswith("consul")
    reload(agent)


def test_the_command_counts_new_warnings_once(agents):
    agent = agents()
    configure(agent, services=[{"name": "twice"}] * 2)
    for expected in ("New configuration warnings: 1. See the agent's log.\n", ""):
        done = subprocess.run([BINARY, "reload", f"-http-addr=127.0.0.1:{agent.port}"], capture_output=True, text=True, check=True)
        assert done.stderr == expected


def test_discard_check_output_applies_without_another_result(agents):
    agent = agents()
    assert agent.put("/v1/agent/check/register", {"Name": "job", "TTL": "1h"}).status == 200
    for discard, note, output in ((True, "first", ""), (False, "second", "second")):
        assert agent.put(f"/v1/agent/check/warn/job?note={note}").status == 200
        reload(agent, discard_check_output=discard)
        assert check(agent, "job")["Output"] == output
        wait_for(lambda output=output: [row["Output"] for row in agent.get("/v1/health/state/warning").json()] == [output])


def test_unchanged_checks_keep_their_deadlines_and_counters(agents):
    target = socket.create_server(("127.0.0.1", free_port()))
    probe = {"tcp": f"127.0.0.1:{target.getsockname()[1]}", "interval": "1s", "failures_before_warning": 1, "failures_before_critical": 999}

    def service(name, ttl):
        return {"name": name, "checks": [probe, {"ttl": ttl}]}

    def statuses():
        return {check(agent, f"service:{name}:1")["Status"] for name in ("file", "api")}

    def register():
        reload(agent, service=service("file", "1s"))
        assert agent.put("/v1/agent/service/register", service("api", "1h")).status == 200
        return True

    with target:
        agent = agents()
        register()
        wait_for(lambda: statuses() == {"passing"})
    assert agent.put("/v1/agent/check/pass/service:file:2").status == 200
    wait_for(lambda: register() and check(agent, "service:file:2")["Status"] == "critical", every=0.1, what="the expiry")
    wait_for(lambda: "passing" not in statuses())
    assert statuses() == {"warning"}

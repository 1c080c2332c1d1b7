"""Single cases of what test_mesh_guards_by_seed.py combines."""

import concurrent.futures
import json
import re
import signal
import subprocess
import time

import pytest

from process.mesh.test_mesh_guards_by_seed import SCRIPT
from process.mesh.test_sidecar_host import METRICS, host, is_closed, metric, pair, server_and_client, stored
from process.xds.test_envoy_dead_instances import statuses, stop
from process.xds.test_envoy_extensions import authz, checker, extend, lua, mark, owner, target  # noqa: F401
from support.access import DENY, ROOT, ask, made, run, token_for
from support.agent import BINARY, wait_for
from support.envoy_mesh import Web, answered_with, call, fetch, xds_agent
from support.mesh_traffic import HOST, api, echoes, entry, intentions, opened, served_by
from support.ports import free_port
from support.seeded_faults import configure, dropping, own_network  # noqa: F401

pytestmark = pytest.mark.safety


def test_a_new_script_leaves_open_connections_their_guard_and_an_edit_reaches_them(agents, envoys):
    agent, envoys.drain_seconds = xds_agent(agents), 600
    extend(agent, "api", SCRIPT)
    envoys.web(agent, "api")
    port = envoys.web(agent, "web", ["api"]).to["api"]

    def applied(text):
        wait_for(lambda: text in envoys.admin("api", "/config_dump?resource=ecds_filters"), 30, what=text)

    wait_for(lambda: statuses(port, authorization="a") == {200: 64}, 30)
    stricter = lua('r:respond({[":status"] = "402"}, "stricter")', required=True)
    extend(agent, "api", stricter)
    answered_with(402, port)
    assert statuses(port, authorization="a") == {402: 64}
    assert envoys.stat("api", "listener_manager.listener_modified") == 0
    entry(agent, "proxy-defaults", "global", EnvoyExtensions=[lua(mark("harmless"))])
    applied("harmless")
    assert statuses(port) == {402: 64}


@pytest.mark.parametrize("agent_reads", [True, False])
def test_central_settings_outlast_the_token_of_the_registration(agents, envoys, agent_reads):
    server, client = server_and_client(agents)
    if not agent_reads:
        secret = token_for(server, 'node "dc1-c1" { policy = "write" }')["SecretID"]
        configure(client, acl={"tokens": {"agent": secret}})
    entry(server, "proxy-defaults", "global", Mode="transparent")
    extend(server, "api", SCRIPT)
    deployment, own = made(server, "token", ServiceIdentities=[{"ServiceName": "api"}]), owner(server, "api")
    envoys.service(client, "api", token=deployment["SecretID"], start=False)
    api(server, "DELETE", f"acl/token/{deployment['AccessorID']}")
    client.kill()
    client.start()
    response = wait_for(lambda: (found := ask(client, "GET", "/v1/agent/connect/proxy/api-sidecar-proxy", own)).status == 200 and found, 60)
    proxy = response.json()["Service"]["Proxy"]
    assert (proxy.get("Mode"), len(proxy.get("EnvoyExtensions", []))) == ("transparent", 1)
    if agent_reads:
        wait_for(lambda: api(client, "GET", "agent/service/api-sidecar-proxy")["Proxy"].get("Mode") == "transparent", 30)


@pytest.mark.parametrize("dead", ["application", "sidecar"])
@pytest.mark.parametrize(("kind", "protocol"), [("Http", "http"), ("Http", "tcp"), ("Grpc", "grpc"), ("Grpc", "tcp")])
def test_a_dead_authorization_instance_denies_nothing(agents, envoys, checker, kind, protocol, dead):  # noqa: F811
    agent = xds_agent(agents)
    extend(agent, "authz", protocol=protocol)
    envoys.web(agent, "authz", ID="live", proxy={"LocalServicePort": checker.port} if kind == "Grpc" else {})
    stop(envoys.web(agent, "authz", ID="dead", start=dead == "application"))
    extend(agent, "api", authz({f"{kind}Service": target("authz")}))
    envoys.web(agent, "api")
    port = envoys.web(agent, "web", ["api"], hosted=True, start=False).to["api"]
    wait_for(lambda: all("LIVE" in envoys.admin(name, "/ready") for name in envoys.admin_ports), 60, what="the proxies")
    answered_with(200, port)
    assert statuses(port) == {200: 64}
    assert envoys.stat("api", r"authz\..*upstream_rq_retry$") > 0


def test_a_write_that_closes_sidecars_warns(agents, envoys):
    agent = xds_agent(agents, config=DENY)
    intentions(agent, "*", {"*": "allow"})
    extend(agent, "api")
    db, back = (envoys.service(agent, name, hosted=True) for name in ("db", "api"))
    port = envoys.service(agent, "web", ["db"], hosted=True).to["db"]
    envoys.service(agent, "cache", start=False)
    served_by(port, db)

    def write(kind, name, *extensions, token=ROOT, **more):
        done = run(
            agent, "config write", "-", token=token, input=json.dumps({"Kind": kind, "Name": name, "EnvoyExtensions": extensions, **more})
        )
        assert done.returncode == 0, done.stderr
        return done.stderr

    def warnings(*written, **more):
        return re.findall(r"^Warning: (?:this change closes listeners of )?(\w+).*: (.*)$", write(*written, **more), re.M)

    assert warnings("proxy-defaults", "global", lua("", "outbound")) == []
    assert warnings("proxy-defaults", "global", lua("")) == [("hosted", "api.")]
    wait_for(lambda: is_closed(back.public) and "inbound" in str(api(agent, "GET", "catalog/connect/api")), 30)
    served_by(port, db)  # as Envoy does, it skips the script on TCP
    assert warnings("proxy-defaults", "global", lua(mark("edited"))) == []
    assert warnings("service-defaults", "db", Protocol="http") == [("hosted", "db.")]
    assert warnings("service-defaults", "cache", SCRIPT) == [("Envoy", "cache."), ("sidecars", "cache.")]
    assert "cannot read" in write(
        "service-defaults", "web", SCRIPT, token=token_for(agent, 'service "web" { policy = "write" }')["SecretID"]
    )
    extend(agent, "queue", protocol="tcp")
    entry(agent, "proxy-defaults", "global", Config={"protocol": "http"}, EnvoyExtensions=[lua("")])
    envoys.service(agent, "queue", hosted=True)
    assert "Services: queue." in run(agent, "config delete", "-kind=service-defaults", "-name=queue").stderr


def test_a_new_guard_ends_the_open_connections_of_a_built_in_sidecar(agents, envoys):
    agent = agents(config=DENY)
    _, port = pair(envoys, agent)
    with opened(port) as connection:
        extend(agent, "back", SCRIPT)
        wait_for(lambda: not echoes(connection), 60, every=0.2, what="its reset")


@pytest.mark.parametrize("role", ["zone", "authorization"])
def test_envoy_gives_up_on_an_unreachable_instance_before_its_caller_does(own_network, agents, envoys, role):  # noqa: F811
    agent = xds_agent(agents, config={"locality": {"zone": "a"}})
    entry(agent, "proxy-defaults", "global", Config={"protocol": "http"})
    lost = envoys.web(agent, "db", ID="lost", start=False)
    live, _ = (envoys.web(agent, name, hosted=True, start=False, Locality={"Zone": "b"}) for name in ("db", "api"))
    if role == "zone":
        entry(agent, "service-resolver", "db", PrioritizeByLocality={"Mode": "failover"}, RequestTimeout="4900ms")
    else:
        extend(agent, "web", authz({"HttpService": {"Target": {"Service": {"Name": "db"}, "Timeout": "4900ms"}}}, ListenerType="outbound"))
    with dropping(own_network, f"tcp dport {lost.public}"):
        (port,) = envoys.web(agent, "web", ["db" if role == "zone" else "api"]).to.values()
        answered_with(200, port)
        assert [call(port).status for _ in range(6)] == [200] * 6 and live.hits >= 7


class Buggy(Web):
    def status(self):
        return 500 if self.path == "/bug" else 200


def test_an_applications_own_errors_move_no_traffic_out_of_its_zone(agents, envoys):
    agent = xds_agent(agents, config={"locality": {"zone": "a"}})
    entry(agent, "proxy-defaults", "global", Config={"protocol": "http"}, PrioritizeByLocality={"Mode": "failover"})
    entry(agent, "service-resolver", "db", Failover={"*": {"Service": "spare"}})
    for name, zone in (("db", "a"), ("db", "b"), ("spare", "c")):
        instance = envoys.web(agent, name, ID=zone, handler=Buggy, hosted=True, start=False, Locality={"Zone": zone})
        wait_for(lambda instance=instance: not is_closed(instance.public), 30)
    port = envoys.web(agent, "web", ["db"]).to["db"]
    wait_for(lambda: call(port).app == "a", 30)
    assert {call(port, path).app for path in ["/bug"] * 20 + ["/"] * 5} == {"a"}


def test_proxies_notice_a_hung_agent(agents, envoys):
    agent, status = xds_agent(agents, config=DENY | METRICS), free_port()
    back, port = pair(envoys, agent)
    envoys.service(agent, "envoy")
    command = [BINARY, "connect", "proxy", f"-http-addr={HOST}:{agent.port}", f"-token={ROOT}", f"-metrics-addr={HOST}:{status}"]
    envoys.processes.append(subprocess.Popen([*command, "-service=own", f"-upstream=back:{free_port()}"]))

    def reported(name):
        found = re.search(rf"^\w+config_{name}(?:{{.*}})? (\S+)$", fetch(status, "/metrics")[2].decode(), re.M)
        return found and float(found[1])

    def are_connected(state):
        return reported("current") == state and f"connected_state: {state}" in envoys.admin("envoy", "/stats?filter=connected_state")

    wait_for(lambda: are_connected(1), 30)
    agent.pause()
    paused = time.monotonic()
    wait_for(lambda: reported("current") == 0, 40, what="the outage at the built-in proxy")
    assert reported("age_seconds") >= 13, "counted from the agent's last response"
    wait_for(lambda: envoys.stat("envoy", "local_agent.http2.keepalive_timeout") > 0, 40, what="the outage at Envoy")
    served_by(port, back)
    wait_for(lambda: time.monotonic() > paused + 14, 20, what="the sidecar host's limit")
    agent.process.send_signal(signal.SIGCONT)
    wait_for(lambda: "has not heard from its agent" in agent.log_text(), 30)
    wait_for(lambda: are_connected(1) and metric(agent, "proxy_config_current") == 2, 40, what="current configurations")


def test_hosted_sidecars_stop_when_their_agent_hangs_beyond_the_timeout(agents, envoys):
    agent = agents(config=DENY | {"connect": {"hosted_sidecars_timeout": "10s"}})
    back, port = pair(envoys, agent)
    with opened(port) as connection:
        agent.pause()
        wait_for(lambda: not echoes(connection), 40, what="the timeout")
    agent.process.send_signal(signal.SIGCONT)
    served_by(port, back)


def test_a_leave_drains_hosted_sidecars_and_deletes_their_keys(agents, envoys):
    server, client = server_and_client(agents)
    intentions(server, "*", {"*": "allow"})
    db, back = host(envoys, server, "db"), host(envoys, client, "back", "db")
    port = host(envoys, server, "front", "back").to["back"]
    wait_for(lambda: stored(client), 30)
    served_by(back.to["db"], db)
    with concurrent.futures.ThreadPoolExecutor() as pool, opened(port) as connection:
        leave = pool.submit(run, client, "leave")
        wait_for(lambda: is_closed(back.public), 30, every=0.2)
        assert echoes(connection) and not leave.done()
        served_by(back.to["db"], db)
    assert leave.result().returncode == 0
    assert client.process.wait(25) == 0 and not stored(client)


def test_a_proxy_without_a_registration_is_no_way_around_a_guard(agents, envoys):
    agent, public = xds_agent(agents), free_port()
    flags = [f"-http-addr={HOST}:{agent.port}", "-service=api", f"-listen={HOST}:{public}", f"-service-addr={HOST}:{free_port()}"]
    envoys.processes.append(subprocess.Popen([BINARY, "connect", "proxy", *flags]))
    for extensions in ([], [lua("")], []):
        extend(agent, "api", *extensions)
        wait_for(lambda extensions=extensions: is_closed(public) == bool(extensions), 30)

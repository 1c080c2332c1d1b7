"""What only Envoy can judge holds up nothing else, and is never taken for accepted."""

import os
import signal
import subprocess

import pytest

from process.xds.test_api_gateway import pair_for, presents, write_pair
from process.xds.test_envoy_gateways import rules
from process.xds.test_envoy_intentions import own_token
from process.xds.test_envoy_revocation import connect, ends
from process.xds.test_envoy_updates import rejected, rejections
from process.xds.test_envoy_validation import COMPLEX_CEL, http_route, logs
from support.access import DENY, token_for
from support.agent import BINARY, wait_for
from support.api_gateway import PARENTS, http_listener, http_mesh, rule, start_gateway
from support.envoy_mesh import ENVOY, answered_with, call, reaches, start_envoy, xds_agent
from support.mesh_traffic import HOST, api, entry, intentions
from support.ports import free_port
from support.xds_client import in_sync, streams_of

pytestmark = pytest.mark.safety


@pytest.mark.parametrize("variant", ["DELTA_GRPC", "GRPC", "connect envoy"])
def test_a_deny_ends_connections_although_the_log_cannot_be_opened(agents, envoys, tmp_path, variant):
    agent, log, envoys.expects_rejection = xds_agent(agents, config=DENY), tmp_path / "late" / "access", True
    entry(agent, "proxy-defaults", "global", AccessLogs={"Enabled": True, "Type": "file", "Path": str(log)})
    intentions(agent, "db", {"a": "allow", "b": "allow"})
    db, token = envoys.service(agent, "db", start=False), own_token(agent, "db")
    if variant == "connect envoy":
        command = [BINARY, "connect", "envoy", "-sidecar-for=db", f"-envoy-binary={ENVOY}", f"-admin-bind={HOST}:{free_port()}"]
        command += [f"-http-addr={HOST}:{agent.port}", f"-grpc-addr={HOST}:{agent.ports['grpc']}", "--", "--disable-hot-restart"]
        command += ["--drain-time-s", "1", "--concurrency", "1", "-l", "warn"]
        envoys.processes.append(subprocess.Popen(command, env=os.environ | {"CONSUL_HTTP_TOKEN": token}))
    else:
        start_envoy(envoys, agent, "db", "db-sidecar-proxy", token, variant)
    with connect(db.public, envoys.identity(agent, "a")) as denied:
        intentions(agent, "db", {"b": "allow"})
        ends(denied)
    assert rejected(agent, "db-sidecar-proxy")[0][0] == "listener"
    log.parent.mkdir()
    wait_for(log.exists, seconds=60, what="a retry")
    in_sync(agent, "db-sidecar-proxy")


def test_a_stored_argument_that_envoy_rejects_costs_only_its_header_or_log(agents, envoys):
    bad = {"x-cel": "%CEL(a ==)%", "x-list": '%DYNAMIC_METADATA([""])%', "x-json": "%COALESCE({)%"}
    headers = {"bad": bad, "good": {"x-cel": COMPLEX_CEL}}
    stored = [logs(TextFormat="%CEL(a ==)%")]
    stored += [http_route(name, rule(f"/{name}", "web", Headers=[{"Set": each}])) for name, each in headers.items()]
    agent, port, envoys.expects_rejection = xds_agent(agents, config=DENY | {"config_entries": {"bootstrap": stored}}), free_port(), True
    wait_for(lambda: len(api(agent, "GET", "config/http-route")) == 2, what="the entries")
    intentions(agent, "web", {"edge": "allow"})
    web = envoys.web(agent, "web", hosted=True, start=False)
    entry(agent, "api-gateway", "edge", Listeners=[http_listener(port)])
    start_gateway(agent, envoys)
    assert not bad.keys() & reaches(port, web, "/bad", headers=dict.fromkeys(bad, "forged")).received.keys()
    assert call(port, "/good").received["x-cel"] == "read"
    assert [kind for kind, _ in rejections(agent, "edge")] == ["listener", "route"]
    api(agent, "DELETE", "config/http-route/good")
    answered_with(404, port, "/good")


def test_a_certificate_that_is_rejected_with_others_stays_rejected(agents, envoys, tmp_path):
    agent, ports, envoys.expects_rejection = xds_agent(agents, config=DENY), {name: free_port() for name in "abc"}, True
    envoys.service(agent, "db", hosted=True)
    intentions(agent, "db", {"edge": "allow"})
    old, new = pair_for(tmp_path, "a.test"), pair_for(tmp_path, "a.test")
    must_staple = old.issue("a.test", "subjectAltName=DNS:a.test", "tlsfeature=status_request")
    for name in ports:
        write_pair(agent, name, old)
    tls = {name: {"Certificates": [{"Kind": "inline-certificate", "Name": name}]} for name in ports}
    entry(agent, "api-gateway", "edge", Listeners=[{"Name": name, "Port": port, "TLS": tls[name]} for name, port in ports.items()])
    entry(agent, "tcp-route", "db", Parents=PARENTS, Services=[{"Name": "db"}])
    start_gateway(agent, envoys)
    presents(ports["c"], "a.test", old)
    envoys.processes[-1].send_signal(signal.SIGSTOP)  # the first update is not acknowledged, so the others go out together
    for name, pair in (("a", new), ("b", must_staple), ("c", new), ("a", old)):
        write_pair(agent, name, pair)
    envoys.processes[-1].send_signal(signal.SIGCONT)
    presents(ports["c"], "a.test", new)
    assert rejected(agent, "edge") == [("secret", "inline-certificate/b")]
    write_pair(agent, "b", new)
    presents(ports["b"], "a.test", new)
    in_sync(agent, "edge")


def test_intentions_that_are_rejected_with_others_stay_rejected(agents, envoys):
    agent, envoys.expects_rejection = http_mesh(agents), True
    entry(agent, "terminating-gateway", "exit", Services=[{"Name": name} for name in "abc"])
    # Only the bootstrap of `connect envoy` allows a regular expression of this size.
    large = [{"Name": "front", "Permissions": [{"Action": "allow", "HTTP": {"PathRegex": "/[a-z]{200}"}}]}]
    api(agent, "PUT", "agent/service/register", {"Kind": "terminating-gateway", "Name": "exit", "Address": HOST, "Port": free_port()})
    start_envoy(envoys, agent, "exit", "exit", token_for(agent, rules(write=["exit", *"abc"]))["SecretID"])
    wait_for(lambda: "intentions.requests.c" in envoys.admin("exit", "/stats"), seconds=30, what="the filters")
    in_sync(agent, "exit")
    envoys.processes[-1].send_signal(signal.SIGSTOP)
    intentions(agent, "a", {"front": "allow"})
    wait_for(lambda: not streams_of(agent, "exit")[0]["InSync"], what="an unacknowledged update")
    entry(agent, "service-intentions", "b", Sources=large)
    intentions(agent, "*", {"edge": "allow", "other": "allow"})
    envoys.processes[-1].send_signal(signal.SIGCONT)
    assert rejected(agent, "exit") == [("extension", "intentions.requests.b")]
    intentions(agent, "b", {"front": "allow"})
    in_sync(agent, "exit")

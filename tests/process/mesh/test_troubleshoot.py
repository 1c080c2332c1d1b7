"""`troubleshoot` names the cause of each way in which a connection through the mesh fails."""

import contextlib
import json
import os
import re
import socket
import ssl
import subprocess
import threading

import pytest

from support.access import DENY, ROOT, made, token_for
from support.agent import BINARY, wait_for
from support.certificates import certificate
from support.command import command
from support.envoy_mesh import xds_agent
from support.mesh_traffic import HOST, Mesh, api, caller_of, entry, intentions, refused, served_by, set_health
from support.ports import free_port
from support.sealed import days_ago


def reports(agent, pattern, *flags, code=1, token=ROOT):
    """Waits for a report that matches, with this exit code."""
    runs = []

    def matches():
        runs.append(command(agent, "troubleshoot", "proxy", *flags, CONSUL_HTTP_TOKEN=token))
        return runs[-1].returncode == code and re.search(pattern, runs[-1].stdout)

    try:
        wait_for(matches, seconds=30, every=0.2, what=pattern)
    except AssertionError as error:
        raise AssertionError(f"{error}\n{runs[-1].stdout}{runs[-1].stderr}") from None
    text = runs[-1].stdout
    assert "PRIVATE KEY" not in text and token not in text
    assert len(re.findall("^ *(FAILED|NOT RUN) ", text, re.M)) == len(re.findall("^ *-> ", text, re.M))
    return text


@contextlib.contextmanager
def tls_listener(port, identity):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*identity)

    def serve():
        with contextlib.suppress(OSError):
            while connection := listener.accept()[0]:
                with contextlib.suppress(OSError), connection:
                    context.wrap_socket(connection, server_side=True).close()

    with socket.create_server((HOST, port)) as listener:
        threading.Thread(target=serve, daemon=True).start()
        yield
        listener.shutdown(socket.SHUT_RDWR)


def test_each_cause_is_found_from_the_agent_alone(agents, envoys, tmp_path):
    agent = xds_agent(agents, config=DENY)
    back = envoys.service(agent, "back", hosted=True)
    front = envoys.service(agent, "front", to=["back", "absent", "plain", "broken"], start=False)
    proxy = "-sidecar-for=front"
    to_back = (proxy, "-upstream=back")
    reports(agent, "FAILED No proxy runs", *to_back)
    Mesh.sidecar(envoys, agent, front)

    reports(agent, r"built-in proxy listens(.|\n)*FAILED No intention matches front => back", *to_back)
    intentions(agent, "back", {"*": "deny"})
    reports(
        agent, r"FAILED The intention \* => back \(deny\) denies front => back\n.*intention create -allow -replace front back", *to_back
    )
    intentions(agent, "back", {"front": "allow"})
    text = reports(agent, "All checks passed", *to_back, code=0)
    assert "FAILED" not in text and f"ok The application of back listens on {HOST}:{back.port}" in text

    set_health(agent, back, "fail")
    reports(agent, r"FAILED back in dc1 has no healthy instance(.|\n)*Check \S+ on node n1 is critical", *to_back)
    set_health(agent, back, "pass")
    entry(agent, "service-resolver", "back", DefaultSubset="v2", Subsets={"v2": {"Filter": "Service.Meta.version == v2"}})
    reports(agent, "FAILED No instance matches subset v2 of back", *to_back)
    api(agent, "DELETE", "config/service-resolver/back")
    api(agent, "PUT", "agent/service/register", {"Name": "plain", "Port": 1})
    text = reports(agent, "FAILED plain in dc1 has 1 instances, but none has a sidecar", proxy)
    assert "FAILED absent in dc1 has no instance" in text
    reports(agent, "FAILED The proxy has no upstream other", proxy, "-upstream=other")
    listed = command(agent, "troubleshoot", "upstreams", proxy, CONSUL_HTTP_TOKEN=ROOT).stdout
    assert re.search(rf"^absent +{HOST}:{front.to['absent']} +\S+ +0/0", listed, re.M), listed

    broken = envoys.service(agent, "broken", start=False)
    to_broken = (proxy, "-upstream=broken")
    reports(agent, f"FAILED Cannot connect to its sidecar at {HOST}:{broken.public}", *to_broken)
    (tmp_path / "foreign").mkdir()
    foreign = certificate(tmp_path / "foreign", "broken")
    with tls_listener(broken.public, (foreign.file, foreign.key)):
        reports(agent, "is not signed by the mesh's CA roots", *to_broken)
    with tls_listener(broken.public, (envoys.identity(agent, "back"),)):
        reports(agent, r"names spiffe://\S+/svc/back, not spiffe://\S+/svc/broken", *to_broken)

    entry(agent, "proxy-defaults", "global", Config={"envoy_statsd_url": "udp://127.0.0.1:1"})
    reports(agent, 'FAILED A setting has no effect: Config key "envoy_statsd_url" needs Envoy', *to_back)
    api(agent, "DELETE", "config/proxy-defaults/global")

    reader = token_for(agent, 'service_prefix "" { policy = "read" }')["SecretID"]
    reports(agent, "NOT RUN All checks through the agent", *to_back, token=reader)
    own_rules = 'service_prefix "front" { policy = "write" }'
    narrow = token_for(agent, own_rules)["SecretID"]
    assert "FAILED" not in reports(agent, "NOT RUN Its routes and instances: Permission denied", *to_back, token=narrow)
    narrow = token_for(agent, own_rules + ' service "back" { policy = "read" intentions = "deny" }')["SecretID"]
    assert "FAILED" not in reports(agent, r"NOT RUN The intentions for front => back(.|\n)*NOT RUN The instances", *to_back, token=narrow)
    own = made(agent, "token", ServiceIdentities=[{"ServiceName": "front"}])["SecretID"]
    reports(agent, "All checks passed", *to_back, token=own, code=0)


def test_envoy_is_diagnosed_by_its_admin_api_and_by_its_stream(agents, envoys):
    agent = xds_agent(agents, config=DENY)
    intentions(agent, "*", {"*": "allow"})
    entry(agent, "service-defaults", "back", Protocol="http")
    entry(agent, "service-router", "back", Routes=[{"Match": {"HTTP": {"PathPrefix": "/a"}}}])
    back = envoys.service(agent, "back", hosted=True)
    broken = envoys.service(agent, "broken", start=False)
    token = made(agent, "token", ServiceIdentities=[{"ServiceName": "front"}])
    front = envoys.service(agent, "front", to=["back", "broken"], token=token["SecretID"])
    admin, proxy = f"-envoy-admin-endpoint={HOST}:{envoys.admin_ports['front']}", "-proxy-id=front-sidecar-proxy"
    by_envoy, by_agent = (admin, "-upstream-envoy-id=back"), (proxy, "-upstream=back")
    reports(agent, r"Certificates are valid(.|\n)*ok Cluster back.default.dc1.internal.\S+ has 1 healthy of 1", *by_envoy, code=0)
    reports(agent, r"ok envoy 1\.\S+ is connected", *by_agent, code=0)
    assert "(2)\nback\nbroken\n" in command(agent, "troubleshoot", "upstreams", admin).stdout
    reports(agent, "FAILED Envoy has no listener for this upstream", admin, "-upstream-ip=240.0.0.99")
    reports(agent, "NOT RUN All checks through Envoy's admin API", f"-envoy-admin-endpoint={HOST}:{free_port()}")

    with tls_listener(broken.public, (envoys.identity(agent, "back"),)):
        assert caller_of(front.to["broken"]) is None
        reports(agent, "FAILED .* the peer's certificate names another service", admin, "-upstream-envoy-id=broken")
    set_health(agent, back, "fail")
    reports(agent, r"FAILED Cluster \S+ has no healthy endpoint", *by_envoy)
    set_health(agent, back, "pass")

    envoys.expects_rejection = True
    cluster = {"@type": "type.googleapis.com/envoy.config.cluster.v3.Cluster", "name": "local_app", "connect_timeout": "-1s"}
    entry(agent, "proxy-defaults", "global", Config={"envoy_local_cluster_json": json.dumps(cluster)})
    reports(agent, "FAILED Envoy rejected the cluster update: .*(?i:duration|timeout)", *by_agent)
    reports(agent, "FAILED Envoy has rejected updates since it started: cluster_manager.cds", *by_envoy)
    api(agent, "DELETE", "config/proxy-defaults/global")
    reports(agent, "All checks passed", *by_agent, code=0)

    api(agent, "DELETE", f"acl/token/{token['AccessorID']}")
    reports(agent, "FAILED Envoy listens on .* but has no xDS stream", *by_agent)
    reports(agent, "FAILED Envoy has no xDS stream: the agent refuses it", *by_envoy)


def test_impossible_handshakes_a_dead_application_and_a_taken_port_are_reported(agents, envoys):
    agent, unused = xds_agent(agents), free_port()
    back = envoys.service(agent, "back")
    dead = envoys.service(agent, "dead", proxy={"LocalServicePort": unused})
    front = envoys.service(agent, "front", to=["back", "dead"])
    to_back = ("-sidecar-for=front", "-upstream=back")
    rsa, cbc = ({"CipherSuites": [f"TLS_ECDHE_{name}"]} for name in ("RSA_WITH_AES_128_GCM_SHA256", "ECDSA_WITH_AES_128_CBC_SHA"))
    for tls, cause in [
        ({"Incoming": rsa}, "no suite with _ECDSA_"),
        ({"Incoming": {"TLSMinVersion": "TLSv1_3"}, "Outgoing": {"TLSMaxVersion": "TLSv1_2"}}, "at least TLSv1_3 and at most TLSv1_2"),
        ({"Outgoing": cbc}, "no cipher suite in common"),
    ]:
        api(agent, "PUT", "config", {"Kind": "mesh", "TLS": tls})
        reports(agent, f"FAILED Connections fail: no TLS handshake can succeed.*{cause}", *to_back)
        refused(front.to["back"], back)
    api(agent, "PUT", "config", {"Kind": "mesh", "TLS": {"Incoming": rsa, "Outgoing": {"TLSMaxVersion": "TLSv1_3"}}})
    reports(agent, "All checks passed", *to_back, code=0)
    served_by(front.to["back"], back)

    for flags in (["-sidecar-for=dead"], ["-sidecar-for=front", "-upstream=dead"]):
        reports(agent, f"FAILED Cannot connect to the application of dead at {HOST}:{unused}", *flags)
    refused(front.to["dead"], dead)
    reports(agent, "FAILED .* connections to its application failed", f"-envoy-admin-endpoint={HOST}:{envoys.admin_ports['dead']}")
    for name in ("api1", "api2"):
        envoys.service(agent, "api", ID=name, start=False)
    reports(agent, "note Not checked: whether its application listens", "-sidecar-for=api1")
    for proxy in (["envoy", "-bootstrap"], ["proxy"]):
        said = command(agent, "connect", *proxy, "-sidecar-for=api").stderr
        assert "one of these IDs: api1, api2" in said and "token" not in said

    envoys.expects_rejection = True
    moved = {"DestinationServiceName": "front", "DestinationServiceID": "front"}
    moved["Upstreams"] = [{"DestinationName": "back", "LocalBindPort": agent.port}]
    record = {"Kind": "connect-proxy", "Name": "front-sidecar-proxy", "Address": HOST, "Port": front.public, "Proxy": moved}
    api(agent, "PUT", "agent/service/register", record)
    reports(agent, r"FAILED Envoy rejected the listener update.*\n.*the old one is closed", *to_back)
    refused(front.to["back"], back)


@pytest.mark.no_sanitizer("preloads libfaketime")
def test_expired_certificates_are_reported(agents, envoys):
    agent = xds_agent(agents)
    back = envoys.service(agent, "back", hosted=True)
    front = envoys.service(agent, "front", to=["back"])
    served_by(front.to["back"], back)
    flags = [f"-http-addr={HOST}:{agent.port}", "-sidecar-for=front", f"-envoy-admin-endpoint={HOST}:{envoys.admin_ports['front']}"]
    later = [BINARY, "troubleshoot", "proxy", *flags]
    done = subprocess.run(later, env=os.environ | days_ago(-30), capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 1
    for finding in ("Its certificate", r"The certificate of its sidecar at \S+", r"The certificate with serial number \S+"):
        assert re.search(f"FAILED {finding} expired at", done.stdout), done.stdout + done.stderr

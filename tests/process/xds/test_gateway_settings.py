"""The client's address at API and ingress gateways, and the upstream limits of all gateways."""

import http.client
import json
import socket
import ssl
import struct

import pytest

from support.access import ROOT, ask
from support.agent import wait_for
from support.api_gateway import PARENTS, http_listener, http_mesh, rule, start_gateway
from support.certificates import certificate
from support.envoy_mesh import xds_agent
from support.mesh_traffic import HOST, api, entry, greeting
from support.ports import free_port

FORGED = {"Host": "web.ingress.consul", "X-Forwarded-For": "192.0.2.1,192.0.2.2", "X-Forwarded-Proto": "https", "X-Request-Id": "own"}
PROXY_V1 = b"PROXY TCP4 192.0.2.7 192.0.2.9 1000 80\r\n"
PROXY_V2 = b"\r\n\r\n\0\r\nQUIT\n\x21\x11" + struct.pack("!H8B2H", 12, 192, 0, 2, 8, 192, 0, 2, 9, 1000, 80)


def connect(port, preamble):
    connection = socket.create_connection((HOST, port), 20)
    connection.sendall(preamble)
    return connection


def forwarded(port, preamble=b"", tls=False):
    """What the application learns of the client; None without its response."""
    connection = http.client.HTTPConnection(HOST, port)
    try:
        connection.sock = connect(port, preamble)
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            connection.sock = context.wrap_socket(connection.sock)
        connection.request("GET", "/", headers=FORGED | {"X-Envoy-External-Address": "forged"})
        received = json.load(connection.getresponse())["received"]
    except (OSError, ValueError, http.client.HTTPException):
        return None
    finally:
        connection.close()
    assert received["x-request-id"] == "own"
    return tuple(received.get(name) for name in ("x-forwarded-for", "x-forwarded-proto", "x-envoy-external-address"))


def start_edge(agent, envoys, kind):
    """The ports of HTTP and HTTPS to web, and of TCP to db."""
    plain, secure, raw = free_port(), free_port(), free_port()
    entry(agent, "service-defaults", "db", Protocol="tcp")
    if kind == "ingress":
        web = {"Protocol": "http", "Services": [{"Name": "web"}]}
        db = {"Port": raw, "Services": [{"Name": "db", "MaxPendingRequests": 9}]}
        entry(agent, "ingress-gateway", "edge", Listeners=[{"Port": plain, **web}, {"Port": secure, "TLS": {"Enabled": True}, **web}, db])
        envoys.gateway(agent, kind, "edge")
        return plain, secure, raw
    pair = certificate(envoys.folder, "edge", "subjectAltName=DNS:edge")
    entry(agent, "file-system-certificate", "own", Certificate=str(pair.file), PrivateKey=str(pair.key))
    https = http_listener(secure, Name="https", TLS={"Certificates": [{"Kind": "file-system-certificate", "Name": "own"}]})
    entry(agent, "api-gateway", "edge", Listeners=[http_listener(plain), https, {"Name": "raw", "Port": raw}])
    entry(agent, "http-route", "web", Parents=PARENTS, Rules=[rule("/", "web")])
    entry(agent, "tcp-route", "db", Parents=PARENTS, Services=[{"Name": "db"}])
    start_gateway(agent, envoys)
    return plain, secure, raw


@pytest.mark.parametrize("kind", ["api", "ingress"])
def test_the_application_learns_the_clients_address(agents, envoys, kind):
    agent = http_mesh(agents)
    plain, secure, raw = start_edge(agent, envoys, kind)
    envoys.web(agent, "web")
    envoys.service(agent, "db", hosted=True)

    def configure(**keys):
        entry(agent, "proxy-defaults", "global", Config={"protocol": "http"} | {f"envoy_gateway_{key}": keys[key] for key in keys})

    def shows(expected, *request, **more):
        wait_for(lambda: forwarded(*request, **more) == expected, seconds=30, what=str(expected))

    shows(("192.0.2.1,192.0.2.2", "https", "forged"), plain)
    configure(trusted_hops=0)
    shows((HOST, "http", HOST), plain)
    shows((HOST, "https", HOST), secure, tls=True)
    assert forwarded(plain, PROXY_V1) is None
    configure(trusted_hops=1)
    shows((f"192.0.2.1,192.0.2.2,{HOST}", "https", "192.0.2.2"), plain)
    configure(trusted_hops="2")
    shows((f"192.0.2.1,192.0.2.2,{HOST}", "https", "192.0.2.1"), plain)
    configure(proxy_protocol=True)
    shows(("192.0.2.7", "http", "192.0.2.7"), plain, PROXY_V1)
    shows(("192.0.2.8", "https", "192.0.2.8"), secure, PROXY_V2, tls=True)
    wait_for(lambda: forwarded(plain) is None, what="a refusal without the PROXY header")

    def first_byte():
        with connect(raw, PROXY_V1 + b"x") as connection:
            return greeting(connection) and connection.recv(1)

    wait_for(lambda: first_byte() == b"x", seconds=30, what="TCP without the PROXY header")


def test_a_mistyped_setting_is_refused(agents):
    agent = xds_agent(agents)
    for key, value, why in (
        *(("envoy_gateway_trusted_hops", each, "whole number") for each in (-1, 1.5, "one", "", True, 100)),
        ("envoy_gateway_proxy_protocol", "v2", "true or false"),
        ("envoy_gateway_proxy_protocol", [], "true or false"),
        ("envoy_gateway_trusted_hop", 1, 'did you mean "envoy_gateway_trusted_hops"'),
        ("envoy_proxy_protocol", True, 'did you mean "envoy_gateway_proxy_protocol"'),
        ("envoy_gateway_bind_tagged_addresses", True, ""),
        ("envoy_gateway_bind_addresses", {}, ""),
        ("proxy_protocol", "of another program", ""),
    ):
        record = {"Kind": "api-gateway", "Proxy": {"Config": {key: value}}}
        for path, body in (
            ("config", {"Kind": "proxy-defaults", "Name": "global", "Config": {key: value}}),
            ("agent/service/register", {"Name": "edge", **record}),
            ("catalog/register", {"Node": "pod", "Address": HOST, "Service": {"Service": "edge", **record}}),
        ):
            response = ask(agent, "PUT", f"/v1/{path}", ROOT, body)
            assert (response.status != 200) == bool(why) and why in response.text, (path, key, value, response.text)


@pytest.mark.parametrize("kind", ["api", "ingress", "terminating", "mesh"])
def test_service_defaults_limit_a_gateways_upstreams(agents, envoys, kind):
    agent = http_mesh(agents)
    for name in ("web", "db"):
        envoys.service(agent, name, start=False)
    if kind == "terminating":
        entry(agent, "terminating-gateway", "edge", Services=[{"Name": "web"}, {"Name": "db"}])
    if kind in ("api", "ingress"):
        start_edge(agent, envoys, kind)
    else:
        envoys.gateway(agent, kind, "edge")

    def applied():
        dump = json.loads(envoys.admin("edge", "/config_dump?resource=dynamic_active_clusters") or "{}")
        clusters = {each["cluster"]["name"].split(".")[0]: each["cluster"] for each in dump.get("configs", [])}
        limits = {name: each["circuit_breakers"]["thresholds"][0] | each["outlier_detection"] for name, each in clusters.items()}
        assert all(each.pop("max_retries") == 1024 for each in limits.values())
        return limits

    defaults = {"Limits": {"MaxConnections": 5000, "MaxConcurrentRequests": 6000}, "PassiveHealthCheck": {"MaxFailures": 2}}
    override = {"Name": "db", "Limits": {"MaxConnections": 0, "MaxPendingRequests": 7}, "ConnectTimeoutMs": 1}
    own = {"max_pending_requests": 9} if kind == "ingress" else {}
    wait_for(lambda: applied() == {"web": {}, "db": own}, seconds=30, what="Envoy's defaults")
    entry(agent, "service-defaults", "edge", UpstreamConfig={"Defaults": defaults, "Overrides": [override]})
    expected = {
        "web": {"max_connections": 5000, "max_requests": 6000, "consecutive_5xx": 2},
        "db": {"max_pending_requests": 7, "consecutive_5xx": 2} | own,
    }
    wait_for(lambda: applied() == expected, seconds=30, what="the limits")
    assert "only Limits and PassiveHealthCheck" in str(api(agent, "GET", "agent/connect/xds"))

"""`connect envoy` and `connect expose`, and checks that are exposed through Envoy."""

import json
import os
import pathlib
import ssl
import subprocess
import urllib.error
import urllib.request
from concurrent import futures

import grpc

from support.access import DENY, ROOT, token_for
from support.agent import BINARY, has_logged, wait_for
from support.certificates import authority
from support.command import command
from support.envoy_mesh import ENVOY, Web, fetch, grpc_ports, reaches, xds_agent
from support.mesh_traffic import HOST, api, entry, served_by, wait_for_ca
from support.ports import free_port

CONSUL_BOOTSTRAP = pathlib.Path(__file__).parents[1] / "inputs/consul_1.14_bootstrap.json"
TYPE = "type.googleapis.com/envoy."


def envoy(agent, *flags, token=ROOT, **environment):
    return command(agent, "connect", "envoy", *flags, CONSUL_HTTP_TOKEN=token, **environment)


def bootstrap(agent, *flags, **more):
    done = envoy(agent, "-bootstrap", *flags, **more)
    assert (done.returncode, done.stderr) == (0, "")
    return json.loads(done.stdout)


def refusal(agent, *flags, **more):
    done = envoy(agent, "-bootstrap", *flags, **more)
    assert (done.returncode, done.stdout) == (1, ""), done.stderr
    return done.stderr


def assert_valid(agent, *flags, **more):
    """Through the command's own exec, so that Envoy reads the bootstrap from memory."""
    done = envoy(agent, f"-envoy-binary={ENVOY}", "-ignore-envoy-compatibility", *flags, "--", "--mode", "validate", **more)
    assert done.returncode == 0 and "OK" in done.stdout + done.stderr, done.stderr
    assert "deprecated" not in done.stderr.lower()


def register_proxy(agent, name, **proxy):
    definition = {"Kind": "connect-proxy", "Name": name, "Port": free_port(), "Proxy": {"DestinationServiceName": "web", **proxy}}
    api(agent, "PUT", "agent/service/register", definition)
    return f"-proxy-id={name}"


def test_envoy_accepts_every_key_and_flag(agents, tmp_path):
    agent = xds_agent(agents)
    tls = authority(tmp_path / "tls").sign()
    (tmp_path / "cas").mkdir()
    (tmp_path / "cas/ca.pem").write_text(pathlib.Path(tls["ca_file"]).read_text())
    zipkin = {"@type": TYPE + "config.trace.v3.ZipkinConfig", "collector_cluster": "a", "collector_endpoint": "/spans"}
    config = {
        "envoy_statsd_url": "udp://${HOST_IP}:8125",
        "envoy_dogstatsd_url": "$DOG",
        "envoy_stats_tags": ['quo"te=a\\b', "local_cluster=mine"],
        "envoy_prometheus_bind_addr": "127.0.0.1:9102",
        "envoy_stats_bind_addr": "127.0.0.1:9103",
        "envoy_ready_bind_addr": "127.0.0.1:9104",
        "envoy_stats_flush_interval": "2500ms",
        "envoy_extra_static_clusters_json": '{"name": "a"}, {"name": "b"}',
        "envoy_extra_static_listeners_json": json.dumps(
            {"name": "own", "address": {"pipe": {"path": "@own"}}, "filter_chains": [{"filters": []}]}
        ),
        "envoy_extra_stats_sinks_json": json.dumps(
            {"name": "tcp", "typed_config": {"@type": TYPE + "config.metrics.v3.StatsdSink", "tcp_cluster_name": "a"}}
        ),
    }
    variables = {"HOST_IP": HOST, "DOG": f"unix://{tmp_path}/dog.sock"}
    entry(agent, "proxy-defaults", "global", AccessLogs={"Enabled": True, "JSONFormat": '{"path": "%REQ(:PATH)%"}'})
    full = register_proxy(agent, "full", Config=config)
    metrics = [f"-prometheus-cert-file={tls['cert_file']}", f"-prometheus-key-file={tls['key_file']}"]
    assert_valid(agent, full, *metrics, f"-prometheus-ca-path={tmp_path}/cas", "-prometheus-backend-port=20100", **variables)
    made = bootstrap(agent, full, "-omit-deprecated-tags", **variables)
    assert [each["name"] for each in made["static_resources"]["clusters"]] == ["local_agent", "a", "b", "self_admin"]
    assert len(made["stats_sinks"]) == 3 and len(made["static_resources"]["listeners"]) == 4
    assert "consul.service" not in [each["tag_name"] for each in made["stats_config"]["stats_tags"]]
    assert made["admin"]["access_log"][0]["typed_config"]["log_format"] == {"json_format": {"path": "%REQ(:PATH)%"}}
    assert "stats_sinks" not in bootstrap(agent, full, "-no-central-config")
    assert "envoy_dogstatsd_url" in refusal(agent, full, HOST_IP=HOST)

    tracing = {"http": {"name": "zipkin", "typed_config": zipkin}}
    replaced = {"envoy_stats_config_json": '{"use_all_default_tags": false}', "envoy_tracing_json": json.dumps(tracing)}
    made = bootstrap(agent, register_proxy(agent, "replaced", Config=replaced))
    assert (made["stats_config"], made["tracing"]) == ({"use_all_default_tags": False}, tracing)

    template = """{"node": {"id": "{{ .ProxyID }}", "cluster": "{{ .ProxyCluster }}"}
        {{- if .StatsConfigJSON }}, "stats_config": {{ .StatsConfigJSON }}{{ end }}}"""
    templated = register_proxy(agent, "templated", Config={"envoy_bootstrap_json_tpl": template})
    assert bootstrap(agent, templated)["node"] == {"id": "templated", "cluster": "web"}
    assert_valid(agent, templated)

    wait_for(lambda: api(agent, "GET", "catalog/service/replaced"), what="the catalog")
    assert bootstrap(agent, "-proxy-id=replaced", "-node-name=n1")["node"]["metadata"]["node_name"] == "n1"
    plain = register_proxy(agent, "plain")
    assert_valid(agent, plain, f"-admin-access-log-path={tmp_path}/admin.log", "-admin-bind=[::1]:19000")
    # As Nomad calls it: the socket exists only where Envoy runs.
    made = bootstrap(agent, plain, "-grpc-addr", "unix://alloc/tmp/consul_grpc.sock", "-address", "127.0.0.1:19101")
    assert '"pipe": {"path": "alloc/tmp/consul_grpc.sock"}' in json.dumps(made)


def test_it_execs_envoy_which_serves_metrics_with_consuls_labels(agents, envoys, tmp_path):
    agent = xds_agent(agents, config=DENY)
    entry(agent, "service-intentions", "back", Sources=[{"Name": "front", "Action": "allow"}])
    metrics, stats, ready = free_port(), free_port(), free_port()
    config = {"envoy_prometheus_bind_addr": f"{HOST}:{metrics}", "envoy_stats_bind_addr": f"{HOST}:{stats}"}
    back = envoys.service(agent, "back", hosted=True)
    front = envoys.service(agent, "front", to=["back"], start=False, proxy={"Config": config})
    tls = authority(tmp_path / "tls").sign()
    (tmp_path / "envoy").symlink_to(ENVOY)
    (tmp_path / "token").write_text(ROOT + "\n")
    flags = [f"-http-addr={HOST}:{agent.port}", f"-token-file={tmp_path}/token", f"-admin-bind=localhost:{free_port()}"]
    flags += [f"-envoy-ready-bind-address={HOST}", f"-envoy-ready-bind-port={ready}", "-prometheus-scrape-path=/scrape"]
    flags += [f"-prometheus-{name.replace('_', '-')}={path}" for name, path in tls.items()]
    environment = {"PATH": str(tmp_path), "CONNECT_SIDECAR_FOR": "front"}
    process = subprocess.Popen([BINARY, "connect", "envoy", *flags, "--", "--concurrency", "1", "-l", "warn"], env=environment)
    envoys.processes.append(process)
    served_by(front.to["back"], back)
    assert os.path.samefile(f"/proc/{process.pid}/exe", ENVOY)
    arguments = pathlib.Path(f"/proc/{process.pid}/cmdline").read_text().split("\0")
    assert ROOT not in "".join(arguments) and "--disable-hot-restart --drain-time-s 30" in " ".join(arguments)
    assert os.readlink(f"/proc/{process.pid}/fd/{arguments[2].removeprefix('/dev/fd/')}").startswith("/memfd:")

    def secure(port, path):
        try:
            context = ssl.create_default_context(cafile=tls["ca_file"])
            context.verify_flags &= ~ssl.VERIFY_X509_STRICT
            with urllib.request.urlopen(f"https://{HOST}:{port}{path}", context=context, timeout=20) as response:
                return response.read().decode()
        except urllib.error.HTTPError as error:
            return error.code

    lines = secure(metrics, "/scrape").splitlines()
    labels = ['consul_destination_service="back"', 'consul_destination_datacenter="dc1"', 'consul_source_service="front"']
    assert any(line.startswith("envoy_cluster_upstream_cx_total{") and all(each in line for each in labels) for line in lines)
    assert any(line.startswith("envoy_tcp_downstream_cx_total{") and 'consul_upstream_service="back"' in line for line in lines)
    assert "server.live: 1" in secure(stats, "/stats?filter=server.live")
    assert [secure(stats, "/config_dump"), secure(stats, "/stats/../config_dump"), secure(metrics, "/metrics")] == [404] * 3
    assert (fetch(ready, "/ready")[0], fetch(ready, "/stats")[0]) == (200, 404)

    old = tmp_path / "old"
    old.write_text("#!/bin/sh\necho 'envoy  version: abc/1.24.0/Clean/RELEASE/BoringSSL'\n")
    old.chmod(0o755)
    assert "reports 1.24" in envoy(agent, "-sidecar-for=front", f"-envoy-binary={old}").stderr
    assert "Couldn't find envoy in PATH" in envoy(agent, "-sidecar-for=front", PATH="/nonexistent").stderr

    reader = token_for(agent, 'service_prefix "" { policy = "read" }')["SecretID"]
    assert "lacks service:write on front" in (said := refusal(agent, "-sidecar-for=front", token=reader))
    assert "lacks agent:read" in said
    assert "No sidecar proxy registered for nobody" in refusal(agent, "-sidecar-for=nobody")
    assert "not a Connect proxy" in refusal(agent, "-proxy-id=front")
    assert "do not federate through mesh gateways" in refusal(agent, "-gateway=mesh", "-register", "-expose-servers")
    assert "cannot be used with the gateway flag" in refusal(agent, "-gateway=ingress", "-mesh-gateway")
    done = envoy(agent, "-mesh-gateway", "-register", "-address=127.0.0.1:8444", "-wan-address=198.51.100.1:443", "-bootstrap")
    assert done.returncode == 0, done.stderr
    gateway = api(agent, "GET", "agent/service/mesh-gateway")
    assert (gateway["Kind"], gateway["Port"], gateway["TaggedAddresses"]["wan"]["Address"]) == ("mesh-gateway", 8444, "198.51.100.1")


def test_tls_and_unix_sockets_to_the_agent(agents, envoys, tmp_path):
    ca, other = authority(tmp_path / "ca"), authority(tmp_path / "other")
    client = ca.sign("client")
    ports = grpc_ports(grpc_tls=free_port())
    config = {
        "ports": ports,
        "addresses": {"grpc": f"{HOST} unix://{tmp_path}/grpc.sock"},
        "tls": {"grpc": {**ca.sign(), "verify_incoming": True}},
    }
    agent = wait_for_ca(agents(config=config, port=ports["http"]))
    back = envoys.service(agent, "back", start=False)
    front = envoys.service(agent, "front", to=["back"], start=False)
    trust, proxy = f"-grpc-ca-file={ca.file}", "-sidecar-for=back"
    identity = [f"-grpc-client-cert={client['cert_file']}", f"-grpc-client-key={client['key_file']}"]
    envoys.envoy(agent, "back", proxy, trust, *identity)
    envoys.envoy(agent, "front", "-sidecar-for=front", f"-grpc-addr=unix://{tmp_path}/grpc.sock")
    served_by(front.to["back"], back)
    assert "cluster.local_agent.ssl.handshake: 1" in envoys.admin("back", "/stats?filter=local_agent.ssl.handshake")

    secure, plain = f"{HOST}:{ports['grpc_tls']}", f"{HOST}:{ports['grpc']}"
    for flags, cause in [
        ([f"-grpc-addr={secure}"], "it expects TLS"),
        ([f"-grpc-addr=https://{plain}", trust], "it is plaintext"),
        ([f"-grpc-addr={HOST}:{agent.port}"], "does not speak gRPC"),
        ([f"-grpc-addr=https://{secure}"], "no CA certificate"),
        ([f"-grpc-ca-file={tmp_path}/missing.pem"], "missing.pem: no such file"),
        ([f"-grpc-ca-file={other.file}", *identity], "certificate was rejected"),
        ([trust, *identity, "-grpc-tls-server-name=wrong.example"], "wrong.example"),
        ([trust], "set -grpc-client-cert"),
    ]:
        assert cause in refusal(agent, proxy, *flags), flags
    done = envoy(agent, "-bootstrap", proxy, CONSUL_GRPC_ADDR=f"{HOST}:{free_port()}")
    assert done.returncode == 0 and "Connection refused" in done.stderr

    # Envoy checks the name too, not only the command.
    made = json.dumps(bootstrap(agent, proxy, trust, *identity, "-grpc-tls-server-name=server.dc1.consul", "-admin-bind=127.0.0.1:19000"))
    envoys.admin_ports["wrong"] = free_port()
    envoys.run_envoy("wrong", made.replace("server.dc1.consul", "wrong.example").replace("19000", str(envoys.admin_ports["wrong"])))
    wait_for(lambda: "fail_verify_san" in envoys.admin("wrong", "/stats?usedonly&filter=local_agent"), seconds=30, what="a wrong name")

    assert "has no gRPC listener" in refusal(agents(), proxy)


def test_a_bootstrap_of_consul_works_unchanged(agents, envoys):
    agent = xds_agent(agents)
    back = envoys.service(agent, "back", hosted=True)
    front = envoys.service(agent, "front", to=["back"], start=False)
    text = CONSUL_BOOTSTRAP.read_text().replace("8502", str(agent.ports["grpc"])).replace(": 19000", f": {free_port()}")
    envoys.run_envoy("front", text)
    served_by(front.to["back"], back)


def test_a_gateway_is_registered_and_a_service_exposed_through_it(agents, envoys):
    agent = xds_agent(agents, config=DENY)
    entry(agent, "service-defaults", "web", Protocol="http")
    web = envoys.web(agent, "web")
    own, listener = free_port(), free_port()
    envoys.envoy(agent, "edge", "-gateway=ingress", "-register", "-service=edge", f"-address={HOST}:{own}", "-wan-address=192.0.2.1")
    service = api(agent, "GET", "agent/service/edge")
    assert (service["Kind"], service["Address"], service["Port"]) == ("ingress-gateway", HOST, own)
    assert service["TaggedAddresses"]["wan"] == {"Address": "192.0.2.1", "Port": 8443}
    assert api(agent, "GET", "agent/checks")["service:edge"]["Name"] == "ingress-gateway listening"
    wait_for(lambda: fetch(own, "/ready")[0] == 200, seconds=30, what="the gateway's readiness")

    def expose(*flags):
        return command(agent, "connect", "expose", "-ingress-gateway=edge", f"-port={listener}", *flags, CONSUL_HTTP_TOKEN=ROOT)

    assert expose("-service=web", "-protocol=http", "-host=web.example").stdout == (
        'Successfully updated config entry for ingress service "edge"\nSuccessfully set up intention for "edge" -> "web"\n'
    )
    reaches(listener, web, headers={"Host": "web.example"})
    only_public = [{"Name": "edge", "Permissions": [{"Action": "allow", "HTTP": {"PathPrefix": "/public"}}]}]
    entry(agent, "service-intentions", "web", Sources=only_public)
    assert "Intention already exists" in expose("-service=default/web", "-protocol=http", "-host=www.example").stdout
    assert api(agent, "GET", "config/service-intentions/web")["Sources"][0]["Permissions"]
    services = api(agent, "GET", "config/ingress-gateway/edge")["Listeners"][0]["Services"]
    assert [(each["Name"], each["Hosts"]) for each in services] == [("web", ["www.example"])]
    assert 'conflicting protocol "http"' in expose("-service=db").stderr

    assert bootstrap(agent, "-gateway=ingress")["node"]["id"] == "edge"
    assert "registered as ingress-gateway" in refusal(agent, "-gateway=api", "-proxy-id=edge")
    assert "not on an interface" in refusal(agent, "-gateway=terminating", "-register", "-address=192.0.2.1")
    loopback = '{{ GetAllInterfaces | include "flags" "loopback" | include "type" "IPv4" | attr "address" }}'
    nowhere = '{{ GetAllInterfaces | include "name" "^none$" | attr "address" }}'
    assert "matches no address" in refusal(agent, "-gateway=api", "-register", f"-address={nowhere}:1")
    bootstrap(agent, "-gateway=terminating", "-register", "-address=192.0.2.1", f"-bind-address=a={loopback}:9000")
    bound = api(agent, "GET", "agent/service/terminating-gateway")["Proxy"]["Config"]["envoy_gateway_bind_addresses"]
    assert bound == {"a": {"Address": HOST, "Port": 9000}}
    bootstrap(agent, "-gateway=api", "-register")
    assert "service:api-gateway" not in api(agent, "GET", "agent/checks")


class Health(Web):
    def status(self):
        self.server.through_envoy = "x-request-id" in self.headers
        return 200


def test_checks_are_exposed_through_envoy_and_keep_passing_without_it(agents, envoys):
    first = free_port()
    ports = grpc_ports(expose_min_port=first, expose_max_port=first)
    agent = wait_for_ca(agents(config={"ports": ports}, port=ports["http"]))
    web = envoys.web(agent, "web", handler=Health, start=False)

    def add_check(name, **target):
        api(agent, "PUT", "agent/check/register", {"ID": name, "Name": name, "ServiceID": "web", "Interval": "1s", **target})

    def passes(name, port, target):
        def shown():
            check = api(agent, "GET", "agent/checks")[name]
            return (check["Status"], check["ExposedPort"]) == ("passing", port) and f"{HOST}:{target}" in check["Output"]

        wait_for(shown, seconds=30, what=f"{name} passing at port {target}")

    add_check("http", HTTP=f"http://{HOST}:{web.port}/health?full=1")
    entry(agent, "service-defaults", "web", Expose={"Checks": True})
    passes("http", first, web.port)  # nothing listens on the exposed port, as with the built-in proxy
    envoys.sidecar(agent, web)
    passes("http", first, first)
    assert web.through_envoy and fetch(first, "/other")[0] == 404
    wait_for(lambda: first in [each["ExposedPort"] for each in api(agent, "GET", "health/checks/web")], what="the catalog")

    server = grpc.server(futures.ThreadPoolExecutor(1))
    serving = grpc.unary_unary_rpc_method_handler(lambda *_: b"\x08\x01")
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("grpc.health.v1.Health", {"Check": serving})])
    server.add_insecure_port(f"{HOST}:{(grpc_port := free_port())}")
    server.start()
    try:
        add_check("grpc", GRPC=f"{HOST}:{grpc_port}/web")
        passes("grpc", 0, grpc_port)
        assert has_logged(agent, "No port is free")
        api(agent, "PUT", "agent/check/deregister/http")
        passes("grpc", first, first)
        api(agent, "PUT", "agent/service/deregister/web-sidecar-proxy")
        passes("grpc", 0, grpc_port)
    finally:
        server.stop(0)

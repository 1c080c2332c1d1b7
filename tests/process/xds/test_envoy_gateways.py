"""Envoy as an ingress and as a terminating gateway, under default deny with least-privilege tokens."""

import concurrent.futures
import contextlib
import http.client
import json
import queue
import socket
import ssl

import grpc
from envoy.extensions.transport_sockets.tls.v3.secret_pb2 import Secret
from envoy.service.discovery.v3.discovery_pb2 import DiscoveryRequest, DiscoveryResponse

from support.access import DENY, made, token_for
from support.agent import wait_for
from support.certificates import CA, certificate
from support.envoy_mesh import Web, answered_with, call, reaches, xds_agent
from support.mesh_traffic import HOST, Application, Mesh, api, caller_of, echoes, entry, intentions, opened, refused, served_by
from support.ports import free_port


def rules(write=(), read=()):
    services = [f'service "{name}" {{ policy = "{policy}" }}' for policy, names in (("write", write), ("read", read)) for name in names]
    return "\n".join(['node_prefix "" { policy = "read" }', *services])


def behind_builtin(envoys, agent, name, protocol="http", **more):
    entry(agent, "service-defaults", name, Protocol=protocol)
    application = envoys.service(agent, name, start=False, **more)
    if protocol != "tcp":
        application.RequestHandlerClass = Web
    Mesh.sidecar(envoys, agent, application)
    return application


def warned(agent, text):
    wait_for(lambda: text in agent.log_text(), seconds=30, what=f"the warning {text}")


def https(port, name, ca, newest=ssl.TLSVersion.TLSv1_3):
    """(the application's ID or None, the DNS names of the verified certificate); None without a handshake."""
    context = ssl.create_default_context(cadata=ca)
    context.maximum_version = newest
    try:
        with context.wrap_socket(socket.create_connection((HOST, port), 20), server_hostname=name) as tls:
            names = {value for kind, value in tls.getpeercert()["subjectAltName"] if kind == "DNS"}
            connection = http.client.HTTPConnection(name, port)
            connection.sock = tls
            connection.request("GET", "/")
            response = connection.getresponse()
            return json.loads(response.read())["app"] if response.status == 200 else None, names
    except OSError:
        return None


def served_over_tls(port, name, ca, application):
    return wait_for(lambda: (got := https(port, name, ca)) and got[0] == application.id and got[1], seconds=30, what=f"TLS to {name}")


def test_ingress_gateway(agents, envoys):
    agent = xds_agent(agents, config=DENY)
    web, shop, hidden = (behind_builtin(envoys, agent, name) for name in ("web", "shop", "hidden"))
    db = behind_builtin(envoys, agent, "db", "tcp")
    intentions(agent, "*", {"edge": "allow"})
    readable = [name + suffix for name in ("web", "shop", "db") for suffix in ("", "-sidecar-proxy")]
    token = token_for(agent, rules(write=["edge"], read=readable))["SecretID"]
    more = {"envoy_gateway_bind_addresses": {"second": {"address": "127.0.0.2", "port": 1}}}
    envoys.gateway(agent, "ingress", "edge", token, Proxy={"Config": more})
    wait_for(lambda: "LIVE" in envoys.admin("edge", "/ready"), seconds=30, what="a start without an entry")

    tcp, plain, tls = free_port(), free_port(), free_port()

    def configure(*hosts):
        changes = {"RequestHeaders": {"Set": {"x-edge": "in"}}, "ResponseHeaders": {"Add": {"x-edge": "out"}}}
        custom = {"Name": "shop", "Hosts": ["shop.example", "SHOP.example"], "MaxConnections": 7, **changes}
        secure = [{"Name": "web", "Hosts": list(hosts)}, {"Name": "*"}]
        listeners = [
            {"Port": tcp, "Services": [{"Name": "db"}]},
            {"Port": plain, "Protocol": "http", "Services": [{"Name": "*"}, custom]},
            {"Port": tls, "Protocol": "http", "TLS": {"Enabled": True, "TLSMinVersion": "TLSv1_3"}, "Services": secure},
        ]
        defaults = {"MaxConnections": 11, "PassiveHealthCheck": {"MaxFailures": 99, "Interval": "3s"}}
        entry(agent, "ingress-gateway", "edge", Listeners=listeners, Defaults=defaults)

    configure("www.example", "server.dc1.consul", "*.dc1.consul", "localhost")
    served_by(tcp, db)
    socket.create_connection(("127.0.0.2", tcp), 20).close()
    reaches(plain, web, headers={"Host": "web.ingress.dc1.consul"})
    reply = reaches(plain, shop, headers={"Host": f"shop.example:{plain}"})
    assert (reply.received["x-edge"], reply.headers["x-edge"]) == ("in", "out")
    for host in ("shop.ingress.consul", "db.ingress.consul", "hidden.ingress.consul"):
        assert call(plain, headers={"Host": host}).status == 404
    assert hidden.hits == 0
    clusters = {each["cluster"]["name"].split(".")[0]: each["cluster"] for each in dumped_clusters(envoys, "edge")}
    assert {name: each["circuit_breakers"]["thresholds"][0]["max_connections"] for name, each in clusters.items()} == {
        "db": 11,
        "shop": 7,
        "web": 11,
    }
    assert clusters["web"]["outlier_detection"] == {"consecutive_5xx": 99, "interval": "3s"}

    ca = api(agent, "GET", "connect/ca/roots")["Roots"][0]["RootCert"]
    assert served_over_tls(tls, "www.example", ca, web) == {"*.ingress.consul", "*.ingress.dc1.consul", "www.example"}
    served_over_tls(tls, "shop.ingress.consul", ca, shop)
    assert https(tls, "www.example", ca, ssl.TLSVersion.TLSv1_2) is None
    warned(agent, "reserved for agent identities")
    with opened(tcp) as connection:
        configure("new.example")
        assert "www.example" not in served_over_tls(tls, "new.example", ca, web)
        assert echoes(connection)

    route = {"Match": {"HTTP": {"PathPrefix": "/cart"}}, "Destination": {"Service": "shop"}}
    entry(agent, "service-router", "web", Routes=[route])
    reaches(plain, shop, "/cart", headers={"Host": "web.ingress.consul"})
    intentions(agent, "db", {"edge": "deny"})
    refused(tcp, db)


def dumped_clusters(envoys, name):
    return json.loads(envoys.admin(name, "/config_dump?resource=dynamic_active_clusters"))["configs"]


def serve_secrets(certificates):
    """An SDS server, and its port."""

    def stream(requests, _context):
        for request in requests:
            if request.response_nonce:
                continue
            response = DiscoveryResponse(version_info="1", nonce="1", type_url=request.type_url)
            for name in request.resource_names:
                secret = Secret(name=name)
                secret.tls_certificate.certificate_chain.inline_string = certificates[name].file.read_text()
                secret.tls_certificate.private_key.inline_string = certificates[name].key.read_text()
                response.resources.add().Pack(secret)
            yield response

    method = grpc.stream_stream_rpc_method_handler(stream, DiscoveryRequest.FromString, DiscoveryResponse.SerializeToString)
    handler = grpc.method_handlers_generic_handler("envoy.service.secret.v3.SecretDiscoveryService", {"StreamSecrets": method})
    server, port = grpc.server(concurrent.futures.ThreadPoolExecutor(4), [handler]), free_port()
    server.add_insecure_port(f"{HOST}:{port}")
    server.start()
    return server, port


def authority_in(folder):
    (folder / "pki").mkdir()
    return certificate(folder / "pki", "ca", *CA)


def test_ingress_certificates_from_an_sds_server(agents, envoys, tmp_path):
    agent, ca, port = xds_agent(agents), authority_in(tmp_path), free_port()
    server, sds_port = serve_secrets({name: ca.issue(name, f"subjectAltName=DNS:{name}.example") for name in ("web", "shop")})
    try:
        web, shop = (behind_builtin(envoys, agent, name) for name in ("web", "shop"))
        services = [
            {"Name": "web", "Hosts": ["web.example"]},
            {"Name": "shop", "Hosts": ["shop.example", f"shop.example:{port}"], "TLS": {"SDS": {"CertResource": "shop"}}},
        ]
        tls = {"SDS": {"ClusterName": "secrets", "CertResource": "web"}, "TLSMinVersion": "TLSv1_3"}
        entry(agent, "ingress-gateway", "edge", TLS=tls, Listeners=[{"Port": port, "Protocol": "http", "Services": services}])
        options = "envoy.extensions.upstreams.http.v3.HttpProtocolOptions"
        endpoint = {"endpoint": {"address": {"socket_address": {"address": HOST, "port_value": sds_port}}}}
        cluster = {
            "name": "secrets",
            "typed_extension_protocol_options": {
                options: {"@type": f"type.googleapis.com/{options}", "explicit_http_config": {"http2_protocol_options": {}}}
            },
            "load_assignment": {"cluster_name": "secrets", "endpoints": [{"lb_endpoints": [endpoint]}]},
        }
        envoys.gateway(agent, "ingress", "edge", Proxy={"Config": {"envoy_extra_static_clusters_json": json.dumps(cluster)}})
        for application in (web, shop):
            name = f"{application.id}.example"
            assert served_over_tls(port, name, ca.file.read_text(), application) == {name}
            assert https(port, name, ca.file.read_text(), ssl.TLSVersion.TLSv1_2) is None
    finally:
        server.stop(0)


def test_external_sni_needs_envoy(agents, envoys):
    agent, port = xds_agent(agents), free_port()
    db = behind_builtin(envoys, agent, "db", "tcp")
    entry(agent, "service-defaults", "db", ExternalSNI="db.example")
    entry(agent, "ingress-gateway", "edge", Listeners=[{"Port": port, "Services": [{"Name": "db"}]}])
    envoys.gateway(agent, "ingress", "edge")
    small = behind_builtin(envoys, agent, "small", "tcp", to=["db"])
    served_by(port, db)
    assert dumped_clusters(envoys, "edge")[0]["cluster"]["transport_socket"]["typed_config"]["sni"] == "db.example"
    wait_for(lambda: "ready to serve" in envoys.log_of(small), what="the built-in proxy")
    refused(small.to["db"], db)
    assert "ExternalSNI, which needs Envoy" in envoys.log_of(small)


def outside(envoys, agent, name, handler=None, address=HOST, **fields):
    """An application without a sidecar."""
    application = Application(fields.pop("ID", name))
    envoys.applications.append(application)
    if handler:
        application.RequestHandlerClass = handler
    service = {"Service": name, "ID": application.id, "Port": application.port, **fields}
    api(agent, "PUT", "catalog/register", {"Node": f"outside-{application.id}", "Address": address, "Service": service})
    return application


def test_terminating_gateway(agents, envoys, tmp_path):
    agent, ca = xds_agent(agents, config=DENY), authority_in(tmp_path)
    own, of_gateway = ca.issue("bank", "subjectAltName=DNS:bank.example"), ca.issue("gateway")
    context, names = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=ca.file), queue.Queue()
    context.load_cert_chain(own.file, own.key)
    context.verify_mode, context.sni_callback = ssl.CERT_REQUIRED, lambda _socket, name, _context: names.put(name)

    class SecureWeb(Web):
        def setup(self):
            self.request = context.wrap_socket(self.request, server_side=True)
            super().setup()

    legacy, secret = outside(envoys, agent, "legacy"), outside(envoys, agent, "secret")
    old, new = (outside(envoys, agent, "api", Web, "localhost", ID=f"api-{each}", Meta={"v": each}) for each in ("old", "new"))
    bank = outside(envoys, agent, "bank", SecureWeb)
    for name in ("api", "bank"):
        entry(agent, "service-defaults", name, Protocol="http")
    # A sidecar applies a subset's filter to the gateway too.
    subsets = {each: {"Filter": f'Service.Meta.v == "{each}" or Service.Kind == "terminating-gateway"'} for each in ("old", "new")}
    entry(agent, "service-resolver", "api", DefaultSubset="old", Subsets=subsets)
    route = {"Match": {"HTTP": {"PathPrefix": "/new"}}, "Destination": {"ServiceSubset": "new"}}
    entry(agent, "service-router", "api", Routes=[route])
    intentions(agent, "*", {"front": "allow", "small": "allow"})

    def link(sni):
        tls = {"CAFile": str(ca.file), "CertFile": str(of_gateway.file), "KeyFile": str(of_gateway.key), "SNI": sni}
        entry(agent, "terminating-gateway", "exit", Services=[{"Name": "*"}, {"Name": "secret"}, {"Name": "bank", **tls}])

    link("bank.example")
    policy = made(agent, "policy", Name="exit", Rules=rules(write=["exit", "legacy", "api", "bank"]))
    envoys.gateway(agent, "terminating", "exit", made(agent, "token", Policies=[{"ID": policy["ID"]}])["SecretID"])
    front = envoys.service(agent, "front", ["legacy", "secret", "api", "bank"])
    small = envoys.service(agent, "small", ["legacy"], start=False)
    Mesh.sidecar(envoys, agent, small)

    served_by(front.to["legacy"], legacy)
    served_by(small.to["legacy"], legacy)
    assert reaches(front.to["api"], old).received["host"] == "localhost"
    reaches(front.to["api"], new, "/new")
    reaches(front.to["bank"], bank)
    assert names.get_nowait() == "bank.example"
    assert caller_of(front.to["secret"]) is None
    assert secret.hits == 0
    warned(agent, "it is left out: Permission denied")

    with opened(small.to["legacy"]) as denied:
        intentions(agent, "legacy", {"small": "deny"})
        refused(small.to["legacy"], legacy)
        wait_for(lambda: not echoes(denied), seconds=30, what="the end of the denied connection")
    with opened(front.to["legacy"]) as connection:
        permissions = [{"Action": "deny", "HTTP": {"PathPrefix": "/admin"}}, {"Action": "allow", "HTTP": {"PathPrefix": "/"}}]
        entry(agent, "service-intentions", "api", Sources=[{"Name": "front", "Permissions": permissions}])
        answered_with(403, front.to["api"], "/x/../admin")
        link("other.example")
        answered_with(503, front.to["bank"])
        assert echoes(connection)

    api(agent, "PUT", f"acl/policy/{policy['ID']}", {"Name": "exit", "Rules": rules(write=["exit", "api", "secret"], read=["legacy"])})
    refused(front.to["legacy"], legacy)
    served_by(front.to["secret"], secret)
    reaches(front.to["api"], old)


def test_an_http2_ingress_listener(agents, envoys):
    methods = {"Echo": grpc.unary_unary_rpc_method_handler(lambda request, _: request)}
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(2), [grpc.method_handlers_generic_handler("test.Api", methods)])
    local = server.add_insecure_port(f"{HOST}:0")
    server.start()
    agent, plain, tls = xds_agent(agents), free_port(), free_port()
    entry(agent, "service-defaults", "back", Protocol="http2")
    envoys.service(agent, "back", proxy={"LocalServicePort": local})
    listener = {"Protocol": "http2", "Services": [{"Name": "back"}]}
    entry(agent, "ingress-gateway", "edge", Listeners=[{"Port": plain, **listener}, {"Port": tls, "TLS": {"Enabled": True}, **listener}])
    envoys.gateway(agent, "ingress", "edge")
    roots = grpc.ssl_channel_credentials(api(agent, "GET", "connect/ca/roots")["Roots"][0]["RootCert"].encode())
    host = "back.ingress.consul"
    options = [("grpc.enable_http_proxy", 0), ("grpc.default_authority", host), ("grpc.ssl_target_name_override", host)]
    options.append(("grpc.use_local_subchannel_pool", 1))

    def echoed(channel):
        with channel, contextlib.suppress(grpc.RpcError):
            return channel.unary_unary("/test.Api/Echo")(b"a", timeout=20) == b"a"
        return False

    try:
        wait_for(lambda: echoed(grpc.insecure_channel(f"{HOST}:{plain}", options)), seconds=30, every=0.1, what="HTTP/2")
        wait_for(lambda: echoed(grpc.secure_channel(f"{HOST}:{tls}", roots, options)), seconds=30, every=0.1, what="HTTP/2 by ALPN")
    finally:
        server.stop(0)

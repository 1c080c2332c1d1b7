"""Which certificates are accepted: the same ones as by Go's crypto/tls, for the CLI, checks, HTTPS and RPC."""

import contextlib
import http.server
import socket
import ssl
import subprocess
import threading
import time

import pytest

from support.agent import BINARY, wait_for
from support.certificates import CA, DAY, certificate
from support.ports import free_port
from support.sanitizers import SANITIZER_OPTIONS

pytestmark = pytest.mark.safety

NAME = "server.dc1.consul"
SAN = f"subjectAltName=DNS:{NAME}"
LOCAL = f"{SAN},DNS:localhost,IP:127.0.0.1"
UNKNOWN = "certificate signed by unknown authority"
OUT_OF_DATE = "certificate has expired or is not yet valid: current time"
CONSTRAINED = "not authorized to sign for this name"
PAST = (-2 * DAY, -DAY)


@pytest.fixture
def root(tmp_path):
    (tmp_path / "pki").mkdir()
    return certificate(tmp_path / "pki", "root", *CA)


def ports(**more):
    return {**{name: free_port() for name in ("http", "server", "serf_lan", "serf_wan")}, "dns": -1, "grpc": -1, "grpc_tls": -1, **more}


def https_agent(agents, settings, **more):
    chosen = ports(https=free_port())
    return agents(port=chosen["http"], config={"ports": chosen, "tls": {"https": settings}, **more})


@contextlib.contextmanager
def serving(shown, clients_of=None):
    """An HTTPS server that answers as an empty catalog does. `names` collects the SNI that it receives."""

    class handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.send_header("Content-Length", "2")
            self.end_headers()
            self.wfile.write(b"[]")

        def log_message(self, *_):
            pass

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.set_ciphers("DEFAULT:@SECLEVEL=0")
    context.load_cert_chain(shown.file, shown.key)
    if clients_of:
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_verify_locations(clients_of.file)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        server.names = []
        context.sni_callback = lambda _, name, __: server.names.append(name)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        server.url = f"https://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


def cli(url, *flags, **environment):
    command = [BINARY, "catalog", "datacenters", f"-http-addr={url}", *flags]
    return subprocess.run(command, capture_output=True, text=True, check=False, env=SANITIZER_OPTIONS | environment, timeout=60)


def check_result(agent, url, **more):
    assert agent.put("/v1/agent/check/register", {"Name": "c", "HTTP": url, "Interval": "1s", **more}).status == 200
    found = wait_for(lambda: (check := agent.get("/v1/agent/checks").json()["c"])["Output"] and check, seconds=30, what="a result")
    assert agent.put("/v1/agent/check/deregister/c").status == 200
    return found


def server_cases(root):
    """Name: (the server's certificate, the name expected of it, the error or None), and the CAs that are trusted."""
    anchor = certificate(root.folder.parent, "untrusted root", *CA).issue("anchor", *CA)
    middle = root.issue("middle", *CA)
    old = root.issue("renewed", *CA, valid=PAST)
    renewed = root.issue("renewed", *CA, key=old)
    expired = root.issue("expired", *CA, valid=PAST)
    limited = root.issue("limited", *CA, f"nameConstraints=critical,excluded;DNS:{NAME}")
    no_ca = root.issue("no CA", "basicConstraints=CA:FALSE")
    pinned = certificate(root.folder.parent, "another root", *CA).issue("pinned", SAN)

    def named(san):
        return root.issue("leaf", f"subjectAltName={san}")

    plain, wildcard = named(f"DNS:{NAME}"), named("DNS:*.dc1.consul")
    cases = {
        "intermediate as anchor": (anchor.issue("leaf", SAN), NAME, None),
        "leaf as anchor": (pinned, NAME, None),
        "chain sent": (middle.issue("leaf", SAN).followed_by(middle), NAME, None),
        "chain missing": (middle.issue("leaf", SAN), NAME, UNKNOWN),
        "renewed intermediate": (renewed.issue("leaf", SAN).followed_by(renewed), NAME, None),
        "expired intermediate": (expired.issue("leaf", SAN).followed_by(expired), NAME, OUT_OF_DATE),
        "issuer is no CA": (no_ca.issue("leaf", SAN).followed_by(no_ca), NAME, "x509: "),
        "expired": (root.issue("leaf", SAN, valid=PAST), NAME, OUT_OF_DATE),
        "SHA-1": (root.issue("leaf", SAN, digest="sha1"), NAME, "x509: "),
        "wildcard": (wildcard, NAME, None),
        "wildcard for two labels": (wildcard, f"a.{NAME}", f"certificate is valid for *.dc1.consul, not a.{NAME}"),
        "wildcard under a top-level domain": (named("DNS:*.consul"), "a.consul", None),
        "partial wildcard": (named("DNS:ser*.dc1.consul"), NAME, "certificate is valid for ser*"),
        "upper case": (named("DNS:server.DC1.consul"), NAME, None),
        "trailing dot": (plain, f"{NAME}.", None),
        "leading dot": (plain, ".dc1.consul", "certificate is valid for"),
        "Common Name": (root.issue(NAME), NAME, "certificate relies on legacy Common Name field"),
        "Common Name beside an IP SAN": (root.issue(NAME, "subjectAltName=IP:127.0.0.1"), NAME, "not valid for any names"),
        "address": (named("IP:127.0.0.1"), "127.0.0.1", None),
        "another address": (named("IP:127.0.0.2"), "127.0.0.1", "certificate is valid for 127.0.0.2, not 127.0.0.1"),
        "address as a DNS name": (named("DNS:127.0.0.1"), "127.0.0.1", "doesn't contain any IP SANs"),
        "for clients only": (root.issue("leaf", SAN, "extendedKeyUsage=clientAuth"), NAME, "incompatible key usage"),
        "for any usage": (root.issue("leaf", SAN, "extendedKeyUsage=anyExtendedKeyUsage"), NAME, None),
        "excluded name": (limited.issue("leaf", SAN).followed_by(limited), NAME, CONSTRAINED),
        "wildcard over an excluded name": (
            limited.issue("leaf", "subjectAltName=DNS:*.dc1.consul").followed_by(limited),
            NAME,
            CONSTRAINED,
        ),
    }
    trusted = root.folder / "trusted.pem"
    trusted.write_text("".join(each.file.read_text() for each in (root, anchor, old, pinned)))
    return cases, trusted


def test_the_cli_and_checks_verify_a_server_alike(agents, root):
    cases, trusted = server_cases(root)
    agent = agents(config={"tls": {"defaults": {"ca_file": str(trusted)}}, "enable_agent_tls_for_checks": True})
    wrong = []
    with contextlib.ExitStack() as servers:
        for case, (shown, name, error) in cases.items():
            url = servers.enter_context(serving(shown)).url
            done = cli(url, f"-ca-file={trusted}", f"-tls-server-name={name}")
            if (done.returncode == 0) != (error is None) or (error or "") not in done.stderr:
                wrong.append((case, "CLI", done.stderr))
            check = {"Name": case, "HTTP": url, "TLSServerName": name, "Interval": "1s"}
            assert agent.put("/v1/agent/check/register", check).status == 200
        wait_for(lambda: all(each["Output"] for each in agent.get("/v1/agent/checks").json().values()), seconds=60, what="all results")
        for case, check in agent.get("/v1/agent/checks").json().items():
            error = cases[case][2]
            if (check["Status"] == "passing") != (error is None) or (error or "") not in check["Output"]:
                wrong.append((case, "check", check["Output"]))
    assert not wrong


def test_the_cli_sends_a_name_but_no_address_as_sni(root):
    with serving(root.issue("leaf", LOCAL)) as server:
        assert cli(server.url, f"-ca-file={root.file}").returncode == 0
        assert cli(server.url, f"-ca-file={root.file}", f"-tls-server-name={NAME}:8501").returncode == 0
        assert cli(server.url, "-tls-server-name=other", CONSUL_HTTP_SSL_VERIFY="false").returncode == 0
        assert server.names == [None, NAME, "other"]


def test_checks_use_ca_path_and_follow_a_reload(agents, root, tmp_path):
    (tmp_path / "cas" / "nested").mkdir(parents=True)
    (tmp_path / "cas" / "nested" / "root").write_text(root.file.read_text())
    shown = root.issue("client", valid=PAST)
    settings = {**shown.settings(root), "ca_file": "", "ca_path": str(tmp_path / "cas")}
    agent = agents(config={"tls": {"defaults": settings}, "enable_agent_tls_for_checks": True})
    with serving(root.issue("leaf", LOCAL), clients_of=root) as server:
        assert check_result(agent, server.url, TLSServerName=NAME)["Status"] == "critical"
        shown.file.write_text(root.issue("client", key=shown).file.read_text())
        assert agent.put("/v1/agent/reload").status == 200
        assert check_result(agent, server.url, TLSServerName=NAME)["Status"] == "passing"
        assert check_result(agent, server.url, TLSServerName="other")["Status"] == "critical"
        assert check_result(agent, server.url, TLSServerName="other", TLSSkipVerify=True)["Status"] == "passing"


def client_context(root, shown=None, version=ssl.TLSVersion.TLSv1_3):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.set_ciphers("DEFAULT:@SECLEVEL=0")
    context.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
    context.minimum_version = context.maximum_version = version
    context.load_verify_locations(root.file)
    if shown:
        context.load_cert_chain(shown.file, shown.key)
    return context


def request(agent, context, session=None, text=b"GET /v1/status/leader HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"):
    """(the new session, whether the given one was resumed). Raises unless the response is 200 and ends with close_notify."""
    with socket.create_connection(("127.0.0.1", agent.ports["https"]), 30) as bare:
        with context.wrap_socket(bare, server_hostname=NAME, session=session, suppress_ragged_eofs=False) as connection:
            connection.sendall(text)
            response = b"".join(iter(lambda: connection.recv(65536), b""))
            assert response[8:13] == b" 200 ", response
            return connection.session, connection.session_reused


def test_a_session_is_not_resumed_once_its_chain_has_expired(agents, root):
    agent = https_agent(agents, {**root.issue("leaf", SAN).settings(root), "verify_incoming": True})
    lasting = root.issue("client")
    brief_ca = root.issue("brief", *CA, valid=(-DAY, 10))
    brief = root.issue("client", valid=(-DAY, 10))
    sessions = []
    for shown in (lasting, brief, brief_ca.issue("client").followed_by(brief_ca)):
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            context = client_context(root, shown, version)
            first, _ = request(agent, context)
            second, is_resumed = request(agent, context, first)
            assert is_resumed
            sessions += [(shown, context, first), (shown, context, second)]
    wait_for(lambda: time.time() > brief.ends.timestamp() + 1, seconds=30, what="the expiry")
    for shown, context, session in sessions:
        if shown is lasting:
            assert request(agent, context, session)[1]
        else:
            with pytest.raises(OSError):
                request(agent, context, session)


def test_https_verifies_clients_and_names_its_cas(agents, root):
    middle = root.issue("middle", *CA)
    agent = https_agent(agents, {**root.issue("leaf", SAN).settings(middle), "verify_incoming": True})
    for usage in ("clientAuth", "anyExtendedKeyUsage"):
        request(agent, client_context(root, middle.issue("client", f"extendedKeyUsage={usage}")))
    for shown in (root.issue("client"), middle.issue("client", "extendedKeyUsage=serverAuth")):
        with pytest.raises(OSError):
            request(agent, client_context(root, shown))
    command = ["openssl", "s_client", "-connect", f"127.0.0.1:{agent.ports['https']}"]
    said = subprocess.run(command, input="", capture_output=True, text=True, check=False, timeout=30).stdout
    assert "Acceptable client certificate CA names\nCN=middle\n" in said.replace(" = ", "=")


@pytest.mark.filterwarnings("ignore:ssl.TLSVersion")
@pytest.mark.parametrize(("setting", "lowest"), [("TLS_AUTO", "TLSv1_2"), ("TLSv1_1", "TLSv1_1"), ("TLSv1_3", "TLSv1_3")])
def test_tls_min_version_and_close_notify(agents, root, setting, lowest):
    agent = https_agent(agents, {**root.issue("leaf", SAN).settings(root), "tls_min_version": setting})
    context = client_context(root, version=ssl.TLSVersion[lowest])
    request(agent, context)
    request(agent, context, text=b"GET /v1/status/leader HTTP/1.0\r\n\r\n")
    with pytest.raises(ssl.SSLError, match="PROTOCOL_VERSION"):
        request(agent, client_context(root, version=ssl.TLSVersion(ssl.TLSVersion[lowest] - 1)))


def rpc_agent(agents, name, shown, ca, *flags, **more):
    verify = {"verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True}
    config = {"tls": {"internal_rpc": {**shown.settings(ca), **verify}}, **more}
    return agents(f"-node={name}", *flags, server=False, wait=False, config=config)


def joining(server, pool=""):
    return [f"-retry-join{pool}=127.0.0.1:{server.ports['serf_wan' if pool else 'serf_lan']}", f"-retry-interval{pool}=1s"]


def test_servers_with_wildcards_under_an_intermediate_elect_a_leader(agents, root):
    middle = root.issue("middle", *CA)

    def start(name, san, *flags):
        return rpc_agent(agents, name, middle.issue(name, f"subjectAltName=DNS:{san}"), middle, *flags)

    first = start("s1", "*.dc1.consul", "-server", "-bootstrap-expect=2")
    second = start("s2", "server.DC1.consul", "-server", "-bootstrap-expect=2", *joining(first))
    client = start("c1", "*.client.dc1.consul", *joining(first))
    for each in (first, second, client):
        wait_for(lambda each=each: each.put("/v1/kv/a", "1").status == 200, seconds=60, what="a write")
    remote = start("s3", "*.dc2.consul", "-server", "-bootstrap", "-datacenter=dc2", *joining(first, "-wan"))
    wait_for(lambda: remote.get("/v1/kv/a?dc=dc1").status == 200, seconds=60, what="a read from dc2")
    wait_for(lambda: first.put("/v1/kv/b?dc=dc2", "1").status == 200, seconds=60, what="a write to dc2")


def test_a_client_wildcard_does_not_make_a_server(agents, root):
    server = rpc_agent(agents, "s1", root.issue("s1", SAN), root, "-server", "-bootstrap")
    other = rpc_agent(agents, "s2", root.issue("s2", "subjectAltName=DNS:*.client.dc1.consul"), root, "-server", *joining(server))
    wait_for(lambda: f"certificate is valid for *.client.dc1.consul, not {NAME}" in server.log_text(), seconds=60, what="the cause")
    assert server.put("/v1/kv/a", "1").status == 200
    assert other.get("/v1/kv/a?stale").status != 200


def test_auto_encrypt_under_an_intermediate_as_connect_root(agents, root):
    untrusted = certificate(root.folder.parent, "untrusted root", *CA)
    middle = untrusted.issue("middle", *CA, "subjectAltName=URI:spiffe://11111111-2222-3333-4444-555555555555.consul")
    ca_config = {"root_cert": middle.file.read_text(), "private_key": middle.key.read_text()}
    more = {"connect": {"enabled": True, "ca_config": ca_config}, "auto_encrypt": {"allow_tls": True}}
    server = rpc_agent(agents, "s1", root.issue("s1", SAN), root, "-server", "-bootstrap", **more)
    chosen = ports(server=server.ports["server"])
    config = {"ports": chosen, "tls": {"defaults": {"ca_file": str(root.file)}}, "auto_encrypt": {"tls": True}}
    server.wait_for_leader()
    client = agents("-node=c1", *joining(server), server=False, wait=False, port=chosen["http"], config=config)
    wait_for(lambda: client.put("/v1/kv/a", "1").status == 200, seconds=60, what="a write")

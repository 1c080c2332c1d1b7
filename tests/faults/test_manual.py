"""The commands of the README and the manual's guides, as they are written. reader.py has the conventions."""

import json
import pathlib
import re
import tempfile
import textwrap

import pytest

from faults.privileges import needs_root
from faults.reader import DOCS, ROOT, Reader, commands, sections
from support import runbook
from support.envoy_mesh import ENVOY
from support.failures import has_failed
from support.identity_provider import signing_key

PLAIN_CLUSTER = "Without TLS and ACLs"
BY_SECURE, BY_FILES, PLAIN_FEDERATION = (
    "Federate with troupe secure",
    "Federate with your own certificates",
    "Federate without TLS and ACLs",
)
MESH_CLUSTER = "On a cluster with ACLs"

# Commands that other tests run, or that need what is not here. Each must still be on its page.
NOT_RUN = [
    ("getting-started.md", "    apt install ./troupe_"),  # tests/package
    (ROOT / "README.md", "    deploy/run"),  # tests/package
    (ROOT / "README.md", "    tests/run"),
    ("gossip.md", "`troupe join "),  # tests/gossip
    ("gossip.md", "`troupe force-leave "),
    ("migration.md", "    troupe migrate save"),  # tests/under_consul
    ("monitoring.md", "`troupe timeline -follow"),  # never ends
]


@pytest.fixture
def reader(scratch, request):
    made = Reader(pathlib.Path(tempfile.mkdtemp(dir=scratch)))
    yield made
    if has_failed(request.node):
        for host in made.hosts.values():
            print(f"-- {host.address}", *host.log().splitlines()[-25:], sep="\n")
    made.close()


@pytest.fixture
def development_server(reader):
    reader.follow("getting-started.md", "Start an agent")


def test_commands_that_are_not_run_are_on_their_pages():
    for page, start in NOT_RUN:
        assert start in (DOCS / page).read_text(), start


def test_a_block_is_split_into_commands_and_expected_output():
    block = "# On 10.0.0.2\na \\\n  b\n\nc '{\n}'   # => it's there\n"
    assert commands(block) == [("a \\\n  b", None), ("c '{\n}'", "it's there")]


@pytest.mark.parametrize("command", ["troupe kv get missing", "curl localhost:8500/v1/kv/missing", "export A=$(false)"])
def test_a_failing_command_fails_the_guide(reader, development_server, command):
    with pytest.raises(AssertionError):
        reader.type(command)


def test_getting_started(reader):
    reader.follow("getting-started.md")
    [script] = [text for language, text in sections("getting-started.md")["Register a service"] if language == "python"]
    (reader.host().home / "register.py").write_text(script)
    has_library, _ = reader.host().run("python3 -c 'import consul'")
    if has_library:
        reader.type("python3 register.py")


@pytest.mark.parametrize("page", ["../../README.md", "discovery.md", "health-checks.md", "kv.md", "http-api.md", "backups.md"])
def test_a_guide_on_the_development_server(reader, development_server, page):
    reader.follow(page)


def test_two_services_in_the_mesh(reader, development_server):
    reader.follow("mesh.md", skip=[MESH_CLUSTER])
    reader.type(*runbook.blocks("../mesh.md", "A proxy's configuration"))


@pytest.mark.parametrize("page", ["external-checks.md", "locality.md", "status.md"])
def test_a_guide_that_starts_its_own_agent(reader, page):
    reader.follow(page)


def test_hosted_sidecars_outlive_the_agent_until_they_are_stopped(reader):
    (reader.host().config / "web.hcl").write_text('service { name = "web", port = 80, connect { sidecar_service { hosted = true } } }')
    probe = "echo > /dev/tcp/127.0.0.1/21000"
    reader.type(f"systemctl start troupe\n{probe} && echo open  # => open\nsystemctl stop troupe\n{probe}")
    reader.follow("hosted-sidecars.md")
    assert not reader.host().run(probe)[0]


@needs_root
def test_a_transparent_proxy(reader, development_server):
    db = 'service { name = "db", port = 8500, connect { sidecar_service {} } }'
    (reader.host().home / "db.hcl").write_text(db)
    reader.type("ip route add default dev eth0\ntroupe services register db.hcl\nsudo -u proxy troupe connect proxy -sidecar-for db &")
    reader.follow("transparent-proxy.md")
    reader.type("curl $(dig @127.0.0.1 -p 8600 +short db.virtual.consul)/v1/status/leader  # => 8300")


def install_envoy(reader):
    (reader.host().root / "bin" / "envoy").symlink_to(ENVOY)


def register_mesh_services(reader):
    """Those of the mesh guide, without the proxy of `web` and without the intention."""
    (_, services), (_, steps) = sections("mesh.md")["Two services"]
    (reader.host().home / "services.hcl").write_text(services)
    reader.type(steps.partition("troupe connect proxy")[0])


GATEWAY_IS_UP = "troupe catalog instances -service=mesh-gateway  # => passing"


@pytest.mark.parametrize(
    ("page", "heading", "outcome"),
    [
        ("envoy.md", "Run a sidecar", GATEWAY_IS_UP),
        ("gateways.md", "", "curl 10.0.0.1:8443/ready  # => LIVE"),
        ("mesh-gateways.md", "", GATEWAY_IS_UP),
        ("mesh-gateways.md", "The built-in gateway", GATEWAY_IS_UP),
        ("proxy.md", "", "curl -I 127.0.0.1:9191 && curl -I 127.0.0.1:8181  # => 200 OK"),
        ("proxy.md", "As a mesh gateway", GATEWAY_IS_UP),
    ],
    ids=["envoy", "ingress", "envoy-mesh-gateway", "built-in-mesh-gateway", "proxy", "proxy-as-gateway"],
)
def test_proxies_for_the_services_of_the_mesh_guide(reader, development_server, page, heading, outcome):
    install_envoy(reader)
    register_mesh_services(reader)
    reader.follow(page, heading)
    reader.type(outcome)
    reader.follow("xds.md")
    assert all(process.poll() is None for process in reader.host().processes)


def test_config_entries_and_intentions(reader, development_server):
    reader.follow("central-config.md")
    reader.follow("config-entries.md", "Discovery chains", "")
    reader.follow("intentions.md")
    command, _, output = sections("intentions.md")[""][1][1].partition("\n")
    assert reader.host().run(command.removeprefix("$ ")) == (False, output)
    reader.type(*runbook.blocks("../intentions.md", "Moving to default deny"))


@pytest.mark.parametrize("page", "envoy envoy-extensions gateways intentions mesh-gateways traffic-management transparent-proxy".split())
def test_the_config_entries_of_a_page_are_accepted(reader, development_server, page):
    entries = re.findall(r"^ *Kind +=.*\n(?:[^`\n].*\n)+", (DOCS / f"{page}.md").read_text(), re.M)
    assert entries
    for entry in entries:
        (reader.host().home / "entry.hcl").write_text(textwrap.dedent(entry))
        reader.type("troupe config write entry.hcl")


def start_with_acls(reader):
    reader.type("""troupe agent -dev -config-dir=. -hcl='acl { enabled = true, default_policy = "deny" }' &
        troupe acl bootstrap  # => SecretID
        export CONSUL_HTTP_TOKEN=MANAGEMENT_TOKEN""")


def self_signed(name, host):
    return (
        f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN={host} -addext subjectAltName=DNS:{host} -keyout {name}.key -out {name}.crt"
    )


def test_envoy_with_tls_and_acls_and_its_troubleshooting(reader):
    host = reader.host()
    install_envoy(reader)
    reader.type(f"{self_signed('agent', 'localhost')} && cp agent.crt ca.pem")
    (host.home / "tls.hcl").write_text('ports { grpc_tls = 8503 }\ntls { grpc { cert_file = "agent.crt", key_file = "agent.key" } }')
    start_with_acls(reader)
    register_mesh_services(reader)
    reader.type("troupe acl token create -service-identity=web\necho SECRET_ID > web.token\ntroupe intention create -deny '*' db")
    [start], [transcript] = (runbook.blocks("../envoy.md", heading) for heading in ("TLS and ACLs", "Troubleshooting"))
    host.spawn(f"env -u CONSUL_HTTP_TOKEN {start}")

    troubleshoot = "CONSUL_HTTP_TOKEN=SECRET_ID " + transcript.splitlines()[0].removeprefix("$ ")
    denial, remedy = re.search(r"(FAILED .*)\n.*`(.*)`", transcript).groups()
    for expected in (denial, remedy):
        reader.type(f"! {troubleshoot}  # => {expected}")
    reader.type(f"troupe {remedy}\ncurl -I 127.0.0.1:9191  # => 200 OK\n{troubleshoot}  # => is connected to the agent")


@needs_root
def test_traffic_is_redirected_in_another_namespace(reader, development_server):
    register_mesh_services(reader)
    passwd = reader.host().root / "etc" / "passwd"
    passwd.unlink()  # a link to the real one
    passwd.write_text("envoy:x:4711:4711::/:/bin/false\n")
    [redirect] = runbook.blocks("../envoy.md", "Redirect traffic")
    succeeded, rules = reader.host().run(f"mount -t tmpfs tmpfs /run\nip netns add web\n{redirect}ip netns exec web iptables-save")
    assert succeeded and all(rule in rules for rule in ("--uid-owner 4711", "--dport 22 -j RETURN", "--to-ports 15001")), rules
    assert "CONSUL" not in reader.host().run("iptables-save")[1]


def test_a_cluster_starts_from_a_scheduled_snapshot(reader, development_server):
    [start], schedule = (runbook.blocks("../backups.md", heading) for heading in ("Start from a snapshot", "Scheduled snapshots"))
    reader.type("troupe kv put app/limit 10")
    reader.host().spawn(schedule[1].replace("/var/backups/troupe", "backups"))
    reader.type("cp -v backups/*.snap backup.snap  # => backup.snap")
    for address in ("10.0.0.2", "10.0.0.3", "10.0.0.4"):
        reader.type(f"scp backup.snap {address}:")
        reader.type(f"{start.strip()} -bind=OWN_ADDRESS -retry-join=10.0.0.2 &", address)
    reader.type("troupe kv get app/limit  # => 10", "10.0.0.4")


def test_an_api_gateway(reader):
    install_envoy(reader)
    start_with_acls(reader)
    service = 'service { name = "api", port = 80, connect { sidecar_service { hosted = true } } }'
    (reader.host().home / "api.hcl").write_text(service)
    reader.type(f"""mkdir /etc/edge && {self_signed("/etc/edge/shop", "shop.example.com")}
        echo served > api
        python3 -m http.server 80 --bind 127.0.0.1 &
        troupe services register api.hcl
        echo '{{"Kind": "service-defaults", "Name": "api", "Protocol": "http"}}' | troupe config write -
        troupe intention create edge api""")
    reader.follow("api-gateway.md")
    reader.type("curl --cacert /etc/edge/shop.crt --connect-to ::127.0.0.1: https://shop.example.com:8443/api  # => served")


def test_a_login_with_a_jwt(reader):
    host = reader.host()
    key = signing_key(host.home / "jwt.key", 2048)
    (host.home / "keys").write_text(json.dumps({"keys": [key.jwk()]}))
    (host.home / "job.jwt").write_text(key.sign(aud="troupe", project={"name": "shop"}, groups=["deploy"]))
    (host.root / "etc" / "hosts").unlink()  # a link to the real one
    (host.root / "etc" / "hosts").write_text("127.0.0.1 localhost id.example.com\n")
    reader.type(f"""{self_signed("id", "id.example.com")}
        openssl s_server -WWW -accept 127.0.0.1:443 -cert id.crt -key id.key &
        export SSL_CERT_FILE={host.home}/id.crt no_proxy=id.example.com NO_PROXY=id.example.com
        curl --cacert id.crt https://id.example.com/keys  # => RSA""")
    start_with_acls(reader)
    reader.follow("auth-methods.md")
    reader.type("troupe acl token read -self -token=$(cat acl.token)  # => shop")


def test_peering(reader):
    (reader.host().config / "peering.hcl").write_text(sections("peering.md")["Peer two clusters"][0][1])
    for name, address in (("west", "10.0.0.1"), ("east", "10.1.0.1")):
        start = f"troupe agent -config-dir=/etc/troupe -datacenter={name} -bind=OWN_ADDRESS &"
        reader.type(f"{start}\ntroupe catalog services  # => consul\ncurl localhost:8500/v1/connect/ca/roots  # => BEGIN", address)
    reader.type("troupe services register -name=web")
    reader.follow("peering.md")
    reader.type("dig @127.0.0.1 -p 8600 web.service.west.peer.consul  # => NXDOMAIN", "10.1.0.1")


def test_secure_and_the_commands_of_operators(reader):
    reader.follow("secure.md", "The first server")
    reader.type("systemctl start troupe\nexport CONSUL_HTTP_TOKEN=MANAGEMENT_TOKEN\ntroupe catalog services  # => consul")
    reader.follow("secure.md", skip=["The first server"])
    for address in ("10.0.0.4", "10.1.0.1"):
        reader.type("systemctl start troupe", address)
    reader.type("troupe members  # => 10.0.0.4\ntroupe catalog datacenters  # => dc2")
    for page in ("node-identity", "replication", "unresponsive-nodes", "cluster-identity", "crashes"):
        reader.follow(f"{page}.md")


def test_monitoring(reader):
    reader.follow("monitoring.md")


def test_gossip(reader):
    reader.follow("gossip.md")
    [remote_exec] = runbook.blocks("../gossip.md", "Remote execution")
    reader.type(remote_exec)


@pytest.mark.safety
def test_acls(reader):
    reader.follow("acls.md")
    allowed, output = reader.host().run(f"troupe kv put -token={reader.values['SECRET_ID']} app/db 1")
    assert not allowed and "Permission denied" in output


def test_tls_and_the_ca(reader):
    reader.follow("tls.md")
    reader.follow("ca.md")


def test_two_datacenters_without_tls_and_acls(reader):
    reader.follow("production.md", PLAIN_CLUSTER, "Manage servers")
    reader.type("troupe timeline -since=2h  # => host-10-0-0-1: voter", "10.0.0.9")
    reader.follow("multi-datacenter.md", skip=[BY_SECURE, BY_FILES])
    reader.type("dig @127.0.0.1 -p 8600 +short billing.service.dc2.consul  # => 10.1.0.1", "10.0.0.9")


def assert_secured(host):
    allowed, output = host.run("CONSUL_HTTP_TOKEN= troupe kv put app/db 1")
    assert not allowed and "Permission denied" in output
    _, output = host.run("troupe info")
    assert "encrypted = true" in output and "encrypted = false" not in output


@pytest.mark.safety
def test_two_datacenters_with_certificate_files(reader):
    reader.follow("multi-datacenter.md", skip=[BY_SECURE, PLAIN_FEDERATION])
    [replication] = runbook.blocks("../acls.md", "Multiple datacenters")
    reader.type(f'{replication.strip()}  # => "Running": true', "10.1.0.1")
    assert_secured(reader.host("10.1.0.1"))


def reach_db_from_dc2(reader):
    """The mesh guide's `web` again, with the upstream in another datacenter."""
    (_, definition), (_, steps) = sections("mesh.md")[MESH_CLUSTER][2:4]
    (reader.host("10.1.0.1").home / "web.hcl").write_text(definition.replace("local_bind_port", 'datacenter = "dc1", local_bind_port'))
    reader.type(steps.replace("troupe intention create web db\n", ""), "10.1.0.1")


@pytest.mark.safety
@pytest.mark.long
def test_secure_federation_then_the_mesh_then_quorum_loss(reader):
    reader.follow("production.md", skip=[PLAIN_CLUSTER])
    reader.follow("multi-datacenter.md", skip=[BY_FILES, PLAIN_FEDERATION])
    reader.follow("mesh.md", MESH_CLUSTER)
    reach_db_from_dc2(reader)
    assert_secured(reader.host("10.0.0.9"))
    assert_secured(reader.host("10.1.0.1"))

    survivor = "10.0.0.3"
    reader.type("troupe kv put before outage\ntroupe kv get -stale before  # => outage", survivor)
    for lost in ("10.0.0.1", "10.0.0.2"):
        reader.host(lost).power_off()
    [inspect], [export], [recover, verify] = (
        runbook.blocks("quorum-loss.md", heading) for heading in ("Choose the survivor", "Save its data", "Recover one server")
    )
    stop, start, new_token = re.findall(r"`(systemctl .*?|troupe secure token.*?)`", (DOCS / "runbook/quorum-loss.md").read_text())
    reader.type(f"{stop}\n{inspect}{export}{recover}{start}\n{verify.strip()}  # => leader\n{new_token}", survivor)
    _, join_server = sections("production.md")["Add servers and clients"][0]
    for replacement in ("10.0.0.4", "10.0.0.5"):
        reader.type(join_server, replacement)
    reader.type("troupe operator autopilot state  # => Failure Tolerance: 1", survivor)

    reader.type("troupe kv get before  # => outage\ntroupe kv put after recovery\ncurl -I 127.0.0.1:9191  # => 200 OK", "10.0.0.9")
    reader.type("troupe kv get -datacenter=dc1 after  # => recovery\ntroupe operator replication status  # => ok", "10.1.0.1")

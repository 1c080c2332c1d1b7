"""The commands of the service mesh guides, as written."""

import re
import textwrap

import pytest

from faults.manual.steps import MESH_CLUSTER, self_signed, start_with_acls
from faults.privileges import needs_root
from faults.reader import DOCS, sections
from support import runbook
from support.envoy_mesh import ENVOY


def test_two_services_in_the_mesh(reader, development_server):
    reader.follow("mesh.md", skip=[MESH_CLUSTER])
    reader.type(*runbook.blocks("mesh.md", "A proxy's configuration"))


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
    reader.type(*runbook.blocks("intentions.md", "Moving to default deny"))


@pytest.mark.parametrize("page", "envoy envoy-extensions gateways intentions mesh-gateways traffic-management transparent-proxy".split())
def test_the_config_entries_of_a_page_are_accepted(reader, development_server, page):
    entries = re.findall(r"^ *Kind +=.*\n(?:[^`\n].*\n)+", (DOCS / f"{page}.md").read_text(), re.M)
    assert entries
    for entry in entries:
        (reader.host().home / "entry.hcl").write_text(textwrap.dedent(entry))
        reader.type("troupe config write entry.hcl")


def test_envoy_with_tls_and_acls_and_its_troubleshooting(reader):
    host = reader.host()
    install_envoy(reader)
    reader.type(f"{self_signed('agent', 'localhost')} && cp agent.crt ca.pem")
    (host.home / "tls.hcl").write_text('ports { grpc_tls = 8503 }\ntls { grpc { cert_file = "agent.crt", key_file = "agent.key" } }')
    start_with_acls(reader)
    register_mesh_services(reader)
    reader.type("troupe acl token create -service-identity=web\necho SECRET_ID > web.token\ntroupe intention create -deny '*' db")
    [start], [transcript] = (runbook.blocks("envoy.md", heading) for heading in ("TLS and ACLs", "Troubleshooting"))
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
    [redirect] = runbook.blocks("envoy.md", "Redirect traffic")
    succeeded, rules = reader.host().run(f"mount -t tmpfs tmpfs /run\nip netns add web\n{redirect}ip netns exec web iptables-save")
    assert succeeded and all(rule in rules for rule in ("--uid-owner 4711", "--dport 22 -j RETURN", "--to-ports 15001")), rules
    assert "CONSUL" not in reader.host().run("iptables-save")[1]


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


def test_peering(reader):
    (reader.host().config / "peering.hcl").write_text(sections("peering.md")["Peer two clusters"][0][1])
    for name, address in (("west", "10.0.0.1"), ("east", "10.1.0.1")):
        start = f"troupe agent -config-dir=/etc/troupe -datacenter={name} -bind=OWN_ADDRESS &"
        reader.type(f"{start}\ntroupe catalog services  # => consul\ncurl localhost:8500/v1/connect/ca/roots  # => BEGIN", address)
    reader.type("troupe services register -name=web")
    reader.follow("peering.md")
    reader.type("dig @127.0.0.1 -p 8600 web.service.west.peer.consul  # => NXDOMAIN", "10.1.0.1")

"""The commands of the service mesh pages that test_guides_in_a_row.py leaves out, as written."""

import re
import textwrap

import pytest

from faults.manual.steps import install_envoy, self_signed, start_with_acls
from faults.privileges import needs_root
from faults.reader import DOCS, sections
from support import runbook

PROXY_REFERENCE = "reference/proxies.md"
ENTRY_REFERENCE = "reference/config-entries.md"


def test_hosted_sidecars_outlive_the_agent_until_they_are_stopped(reader):
    (reader.host().config / "web.hcl").write_text('service { name = "web", port = 80, connect { sidecar_service { hosted = true } } }')
    probe = "echo > /dev/tcp/127.0.0.1/21000"
    reader.type(f"systemctl start troupe\n{probe} && echo open  # => open\nsystemctl stop troupe\n{probe}")
    reader.follow("proxies.md", "Stop hosted sidecars")
    assert not reader.host().run(probe)[0]


@needs_root
def test_a_transparent_proxy(reader, development_server):
    db = 'service { name = "db", port = 8500, connect { sidecar_service {} } }'
    (reader.host().home / "db.hcl").write_text(db)
    reader.type("ip route add default dev eth0\ntroupe services register db.hcl\nsudo -u proxy troupe connect proxy -sidecar-for db &")
    reader.follow("proxies.md", "Transparent proxy")
    reader.type("curl $(dig @127.0.0.1 -p 8600 +short db.virtual.consul)/v1/status/leader  # => 8300")


def register_mesh_services(reader):
    """Those of the mesh guide, without the proxy of `web` and without the intention."""
    (_, services), (_, steps) = sections("mesh.md")["Two services"]
    (reader.host().home / "services.hcl").write_text(services)
    reader.type(steps.partition("troupe connect proxy")[0])


@pytest.mark.parametrize(
    ("page", "heading"),
    [(PROXY_REFERENCE, "Starting Envoy"), ("gateways.md", "Envoy as a mesh gateway"), ("gateways.md", "Mesh gateways")],
    ids=["envoy", "envoy-mesh-gateway", "built-in-mesh-gateway"],
)
def test_gateways_for_the_services_of_the_mesh_guide(reader, development_server, page, heading):
    install_envoy(reader)
    register_mesh_services(reader)
    reader.follow(page, heading)
    reader.type("troupe catalog instances -service=mesh-gateway  # => passing")
    reader.follow("proxies.md", "A rejected configuration")
    assert all(process.poll() is None for process in reader.host().processes)


def test_bootstrap_entries_make_a_new_cluster_deny(reader):
    [(_, entries)] = sections("traffic.md")["Create entries when a cluster starts"]
    (reader.host().config / "entries.hcl").write_text(entries)
    reader.type("troupe agent -dev -config-file=/etc/troupe/entries.hcl &\n! troupe intention check web db  # => Denied")


@pytest.mark.parametrize("page", ["proxies.md", "traffic.md", "intentions.md", "gateways.md", PROXY_REFERENCE, ENTRY_REFERENCE])
def test_the_config_entries_of_a_page_are_accepted(reader, development_server, page):
    entries = re.findall(r"^ *Kind +=.*\n(?:[^`\n].*\n)+", (DOCS / page).read_text(), re.M)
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
    [start], [transcript] = (runbook.blocks("proxies.md", heading) for heading in ("Envoy with TLS and ACLs", "Find a fault"))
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
    [redirect] = runbook.blocks("proxies.md", "Transparent proxy")
    succeeded, rules = reader.host().run(f"mount -t tmpfs tmpfs /run\nip netns add web\n{redirect}ip netns exec web iptables-save")
    assert succeeded and all(rule in rules for rule in ("--uid-owner 4711", "--dport 22 -j RETURN", "--to-ports 15001")), rules
    assert "CONSUL" not in reader.host().run("iptables-save")[1]


def test_an_api_gateway(reader):
    install_envoy(reader)
    start_with_acls(reader)
    service = 'service { name = "api", port = 80, connect { sidecar_service { hosted = true } } }'
    (reader.host().home / "api.hcl").write_text(service)
    reader.type(f"""mkdir /etc/front && {self_signed("/etc/front/shop", "shop.example.com")}
        echo served > api
        python3 -m http.server 80 --bind 127.0.0.1 &
        troupe services register api.hcl
        echo '{{"Kind": "service-defaults", "Name": "api", "Protocol": "http"}}' | troupe config write -
        troupe intention create front api""")
    reader.follow("gateways.md", "API gateways")
    reader.type("curl --cacert /etc/front/shop.crt --connect-to ::127.0.0.1: https://shop.example.com:8443/api  # => served")


def test_peering(reader):
    (reader.host().config / "peering.hcl").write_text(sections("peering.md")["Peer two clusters"][0][1])
    for name, address in (("west", "10.0.0.1"), ("east", "10.1.0.1")):
        start = f"troupe agent -config-dir=/etc/troupe -datacenter={name} -bind=OWN_ADDRESS &"
        reader.type(f"{start}\ntroupe catalog services  # => consul\ncurl localhost:8500/v1/connect/ca/roots  # => BEGIN", address)
    reader.type("troupe services register -name=web")
    reader.follow("peering.md")
    reader.type("dig @127.0.0.1 -p 8600 web.service.west.peer.consul  # => NXDOMAIN", "10.1.0.1")

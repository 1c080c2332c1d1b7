"""The guides that use the development server, on one machine: one after the other as Getting started invites, and each alone.

Nothing is cleaned up between them unless a guide says so.
"""

import re

import pytest

from faults.manual.steps import MESH_CLUSTER, install_envoy
from faults.privileges import needs_root
from faults.reader import sections
from plugged.program import find
from runner.paths import BUILD
from support import runbook
from support.agent import wait_for
from support.sizes import size

# A reader's machine has none of the addresses in the manual.
OWN_MACHINE = "10.99.0.1"
# The guides in the order of the index. Each has the sections for which it asks for another host or cluster; other tests follow those.
ROW = {
    "getting-started.md": [],
    "services.md": [],
    "dns.md": ["systemd-resolved", "dnsmasq", "Unbound", "Verify the setup"],
    "configuration.md": [],
    "locks.md": [],
    "http-api.md": [],
    "mesh.md": [MESH_CLUSTER],
    "intentions.md": [],
    "proxies.md": ["Stop hosted sidecars", "Transparent proxy"],
    "traffic.md": ["Create entries when a cluster starts"],
    "gateways.md": ["API gateways", "Mesh gateways", "Envoy as a mesh gateway"],
}
NOT_IN_THE_ROW = ["concepts.md", "install.md", "terraform.md", "web-ui.md", "peering.md"]
CONTINUES_MESH = ["proxies.md", "gateways.md"]


def register_with_python(reader):
    [script] = [text for language, text in sections("getting-started.md")["Register a service"] if language == "python"]
    (reader.host().home / "register.py").write_text(script)
    has_library, _ = reader.host().run("python3 -c 'import consul'")
    if has_library:
        reader.type("python3 register.py")


def serve_a_site_with_nginx(reader):
    """The indented blocks of configuration.md. tests/plugged/test_configuration_guide.py runs them on a fresh cluster with ACLs."""
    host = reader.host()
    host.home /= "empty"
    host.home.mkdir()

    def blocks(heading):
        return runbook.blocks("configuration.md", heading)

    def run(block):
        succeeded, output = host.run(block)
        assert succeeded, f"{block}\n{output}"
        return output

    def assert_as_shown(heading, output):
        [(_, shown)] = sections("configuration.md")[heading]
        assert re.sub(r"index \d+", "", shown) in re.sub(r"index \d+", "", output)

    def wait_for_health(status):
        def has_status():
            host.assert_jobs_are_well()
            return f'"Status": "{status}"' in run(f"curl localhost:8500/v1/health/checks/{service}")

        wait_for(has_status, seconds=60, every=0.2, what=f"{status} nginx")

    create, apply = blocks("Apply a file")
    run(create)
    assert_as_shown("Apply a file", run(apply))
    run(*blocks("Keep a whole file in one key"))
    run(*blocks("Review a change"))

    template, start, register = blocks("Render nginx's configuration")
    service, url = re.search(r'name = "(\w+)".* http = "(.*?)"', register).groups()
    run(template)
    host.start_job(start.strip().removesuffix(" &"))
    run(register)
    wait_for_health("passing")
    reader.type(f"curl -i {url}  # => X-Version: 1.11")

    typo, look, undo = blocks("Find and undo a bad change")
    run(typo)
    wait_for_health("critical")
    bad = re.search(r"^(\d+) .* write ", run(look), re.M)[1]
    run(undo.replace("=34", f"={bad}"))
    wait_for_health("passing")

    [guarded] = blocks("Undo a bad change automatically")
    assert_as_shown("Undo a bad change automatically", run(f"{guarded.rstrip()} || [ $? = 2 ]"))
    wait_for_health("passing")
    run(*blocks("History"))


def read_a_proxys_configuration(reader):
    reader.type(*runbook.blocks("reference/proxies.md", "A proxy's configuration"))


def explain_and_move_to_default_deny(reader):
    command, _, output = sections("intentions.md")[""][1][1].partition("\n")
    assert reader.host().run(command.removeprefix("$ ")) == (False, output)
    reader.type(*runbook.blocks("intentions.md", "Moving to default deny"))
    reader.type(re.search(r"Run `(.*?)`", runbook.section("intentions.md", "Moving to default deny"))[1])


def call_through_the_proxies(reader):
    reader.type("""curl -I 127.0.0.1:8181  # => 200 OK
        troupe catalog instances -service=db-proxy  # => passing
        curl localhost:8500/v1/agent/connect/xds?proxy=web-sidecar-proxy  # => "InSync": true""")


def read_the_defaults(reader):
    reader.type("troupe config read -kind=service-defaults -name=db  # => 2000")


def call_through_the_gateways(reader):
    reader.type("""curl 127.0.0.1:8443/ready  # => LIVE
        troupe connect proxy -service=web -upstream=billing:8182 &
        curl -I 127.0.0.1:8182  # => 200 OK""")


# What a guide has outside its fenced blocks, and the results that it states in prose.
THE_REST = {
    "getting-started.md": register_with_python,
    "configuration.md": serve_a_site_with_nginx,
    "mesh.md": read_a_proxys_configuration,
    "intentions.md": explain_and_move_to_default_deny,
    "proxies.md": call_through_the_proxies,
    "traffic.md": read_the_defaults,
    "gateways.md": call_through_the_gateways,
}


def follow(reader, page):
    print("Following", page)
    reader.follow(page, skip=ROW[page])
    if page in THE_REST:
        THE_REST[page](reader)
    reader.host().assert_jobs_are_well()


@pytest.fixture
def host(reader):
    reader.default_host = OWN_MACHINE
    install_envoy(reader)
    return reader.host()


def test_the_row_is_that_of_the_index():
    parts = "".join(runbook.section("README.md", part) for part in ("Start", "Use", "Connect services"))
    assert [page for page in re.findall(r"\]\((.*?)\)", parts) if page not in NOT_IN_THE_ROW] == list(ROW)


@needs_root  # nginx's workers change their user
@pytest.mark.long
def test_the_guides_in_a_row(reader, host):
    reader.directory.chmod(0o755)  # for those workers
    renderer = BUILD / "plugged" / "consul-template"
    for name, path in (("nginx", find("nginx")), ("consul-template", renderer if renderer.exists() else find("consul-template"))):
        (host.root / "bin" / name).symlink_to(path)
    host.environment |= {f"GIT_{who}_{field}": "test" for who in ("AUTHOR", "COMMITTER") for field in ("NAME", "EMAIL")}
    for page in ROW:
        follow(reader, page)


# Getting started begins the row, and tests/plugged has configuration.md alone. The sidecars' checks make the others slow.
QUICK = ["services.md", "dns.md", "locks.md", "http-api.md", "intentions.md", "traffic.md"]


@pytest.mark.scaled
@pytest.mark.parametrize("page", size(QUICK, QUICK + CONTINUES_MESH))
def test_a_guide_alone(reader, host, development_server, page):
    if page in CONTINUES_MESH:
        follow(reader, "mesh.md")
    follow(reader, page)

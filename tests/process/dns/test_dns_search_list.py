"""Stale DNS answers reach a program that is linked with musl, whose resolver ends a search at the first SERVFAIL."""

import subprocess

import pytest

from faults.privileges import needs_root
from support.agent import wait_for
from support.dns import NXDOMAIN, SERVFAIL, resolve
from support.ports import ports_of_its_own

PROGRAM = """
#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
int main(int count, char** words) {
  struct addrinfo* found;
  int error = getaddrinfo(words[1], 0, 0, &found);
  puts(error ? gai_strerror(error) : inet_ntoa(((struct sockaddr_in*)found->ai_addr)->sin_addr));
}
"""
SEARCHES = [
    ("web", "service.consul"),
    ("web", "node.consul service.consul"),
    ("web", "query.consul service.consul"),
    ("web", "service.typo.consul service.dc1.consul"),
    ("v1.web", "node.consul service.consul"),
    ("web.service.consul", "service.consul node.consul consul"),
]


@pytest.fixture
def musl_lookup(tmp_path):
    subprocess.run(["musl-gcc", "-static", "-xc", "-", "-o", tmp_path / "lookup"], input=PROGRAM, text=True, check=True)
    (tmp_path / "etc").mkdir()

    def lookup(name, search):
        (tmp_path / "etc/resolv.conf").write_text(f"nameserver 127.0.0.1\nsearch {search}\noptions ndots:5\n")
        return subprocess.run(["chroot", tmp_path, "/lookup", name], capture_output=True, text=True, check=True).stdout.strip()

    return lookup


@needs_root
def test_a_search_list_resolves_during_an_outage(agents, musl_lookup):
    server = agents()
    config = {"ports": {**ports_of_its_own(), "dns": 53}}  # musl uses no other port
    agents("-node=c", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, port=config["ports"]["http"], config=config)
    service = {"Service": "web", "Address": "10.0.0.1", "Tags": ["v1"]}
    assert server.put("/v1/catalog/register", {"Node": "host", "Address": "10.0.0.9", "Service": service}).status == 200

    def dig(name):
        return resolve(53, name, udp_bytes=1232)

    assert [musl_lookup(*each) for each in SEARCHES] == ["10.0.0.1"] * len(SEARCHES)
    for name in ("db.service.consul", "web.service.typo.consul", "web.service.typo.consul"):
        assert (dig(name).code, dig(name).stale) == (NXDOMAIN, False)

    server.kill()
    wait_for(lambda: dig("web.service.consul").stale)
    assert [musl_lookup(*each) for each in SEARCHES] == ["10.0.0.1"] * len(SEARCHES)
    assert (dig("web.node.consul").code, dig("web.node.consul").stale) == (NXDOMAIN, True)
    # No search is waiting behind the first, and the second was never looked up.
    assert dig("db.service.consul").code == dig("web.connect.consul").code == SERVFAIL

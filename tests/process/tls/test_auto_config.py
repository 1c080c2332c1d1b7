"""Servers and clients of a `troupe secure` datacenter enroll with their platform's JWT, as in the manual's autoscaling.md."""

import time

import pytest

from support.agent import wait_for
from support.identity_provider import identity_provider, signing_key
from support.sealed import logs, own_address, sealed_datacenter

pytestmark = pytest.mark.safety

SERVERS = {"server_claim_assertions": ['value.group == "servers"']}


class Platform:
    def __init__(self, agents, folder, issuer, **more_rules):
        self.folder, self.key = folder, signing_key(folder / "key", "P-256")
        keys = issuer.key_set(self.key.jwk())
        rules = {"jwks_url": keys["JWKSURL"], "jwks_ca_cert": keys["JWKSCACert"], "claim_mappings": {"sub": "node", "group": "group"}}
        rules |= {"claim_assertions": ['value.node == "${node}"'], **more_rules}
        self.authorization = {"authorization": {"enabled": True, "static": rules}}
        self.datacenter = sealed_datacenter(agents, folder, auto_config=self.authorization)
        self.datacenter.wait_until_serving(self.datacenter.first)
        (folder / "ca.pem").write_text(self.datacenter.roots()[0]["RootCert"])

    def issue(self, name, **claims):
        (self.folder / "new.jwt").write_text(self.key.sign("ES256", **{"sub": name, **claims}))
        (self.folder / "new.jwt").rename(self.folder / f"{name}.jwt")

    def launch(self, name, server, **claims):
        self.issue(name, **claims)
        (self.folder / name).mkdir()
        auto_config = {"enabled": True, "intro_token_file": str(self.folder / f"{name}.jwt"), **(self.authorization if server else {})}
        tls = {"internal_rpc": {"ca_file": str(self.folder / "ca.pem"), "verify_outgoing": True, "verify_server_hostname": True}}
        settings = {"server": server, "auto_config": auto_config, "tls": tls, "retry_join": [self.datacenter.address]}
        return self.datacenter.start(name, own_address(), wait=False, **settings)


@pytest.fixture
def platform(agents, tmp_path):
    issuer = identity_provider(tmp_path)
    yield lambda **rules: Platform(agents, tmp_path, issuer, **rules)
    issuer.close()


@pytest.mark.parametrize("rules", [{}, {"server_claim_assertions": []}])
def test_no_jwt_enrolls_a_server_by_default(platform, rules):
    logs(platform(**rules).launch("s", server=True, group="servers"), "unless the servers set auto_config.authorization.static.server_")


def test_a_server_must_satisfy_both_lists_of_assertions(platform):
    cloud = platform(**SERVERS)
    logs(cloud.launch("client", server=True, group="clients"), "do not satisfy server_claim_assertions")
    logs(cloud.launch("no-group", server=True), "do not satisfy server_claim_assertions")
    misnamed = cloud.launch("misnamed", server=True, group="servers", sub="other")
    logs(misnamed, 'do not satisfy auto_config.authorization: node "misnamed", value.group "servers", value.')
    logs(misnamed, '"other"')


def test_a_server_verifies_the_servers_name_before_it_sends_its_jwt(platform, tmp_path):
    cloud = platform(**SERVERS)
    cloud.issue("s", group="servers")
    (tmp_path / "s").mkdir()
    auto_config = {"enabled": True, "intro_token_file": str(tmp_path / "s.jwt"), "server_addresses": [cloud.datacenter.address]}
    settings = {"server": True, "datacenter": "dc9", "tls": {"internal_rpc": {"ca_file": str(tmp_path / "ca.pem")}}}
    logs(cloud.datacenter.start("s", own_address(), wait=False, auto_config=auto_config, **settings), "x509: hostname mismatch")


def test_hosts_enroll_with_the_first_root_after_a_rotation(platform):
    cloud = platform(**SERVERS)
    cloud.datacenter.rotate(384)
    hosts = cloud.launch("s", server=True, group="servers"), cloud.launch("c", server=False, group="clients")
    for host in hosts:
        cloud.datacenter.wait_until_serving(host)
    wait_for(lambda: len(hosts[0].get("/v1/status/peers").json()) == 2, 60, what="the second server")


@pytest.mark.parametrize("server", [False, True])
def test_only_enrollment_needs_a_current_jwt(platform, server):
    cloud = platform(**SERVERS)
    expired = {"group": "servers", "iat": int(time.time()) - 7200, "exp": int(time.time()) - 3600}
    host = cloud.launch("n", server, **expired)
    logs(host, "expired")
    cloud.issue("n", group="servers")
    cloud.datacenter.wait_until_serving(host)
    cloud.issue("n", **expired)
    host.kill()
    host.start(wait=False)
    cloud.datacenter.wait_until_serving(host)

"""The commands of the security guides, as written."""

import json
import shlex

import pytest

from faults.manual.steps import self_signed, start_secured_cluster, start_with_acls
from faults.reader import sections
from support import oidc
from support.identity_provider import signing_key

LOGIN = "Auth methods"
NODE_IDENTITY = ("Limit a node's services", "Revoke a node")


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
    reader.follow("acls.md", LOGIN)
    reader.type("troupe acl token read -self -token=$(cat acl.token)  # => shop")


@pytest.mark.safety
def test_acls(reader):
    reader.follow("acls.md", "Enable ACLs", "Policies")
    assert_cannot_write_keys(reader)
    reader.follow("acls.md", skip=["Enable ACLs", "Policies", LOGIN, *NODE_IDENTITY])
    assert_cannot_write_keys(reader)


def assert_cannot_write_keys(reader):
    """With the token that was created last."""
    allowed, output = reader.host().run(f"troupe kv put -token={reader.values['SECRET_ID']} app/db 1")
    assert not allowed and "Permission denied" in output


def test_tls_and_the_ca(reader):
    reader.follow("tls.md")


def test_node_identity_the_audit_log_and_network_restrictions(reader):
    start_secured_cluster(reader)
    reader.follow("acls.md", *NODE_IDENTITY)
    reader.follow("reference/security.md")
    reader.follow("threat-model.md")
    reader.type("troupe kv put from loopback  # => Success")
    allowed, output = reader.host().run("curl --interface 10.0.0.1 -X PUT -d 1 127.0.0.1:8500/v1/kv/app/db")
    assert not allowed and "Access is restricted" in output


def test_two_teams_get_their_own_keys_services_and_quotas(reader):
    host = reader.host()
    people = {name: {"email": f"{name}@example.com", "groups": [team]} for name, team in (("alice", "pay"), ("bob", "payroll"))}
    host.spawn(shlex.join(oidc.provider_command(9000, [oidc.CLI_CALLBACK], "CLIENT_SECRET", people)))
    # In place of the desktop's browser.
    browser = host.root / "bin/xdg-open"
    browser.write_text(f'#!/bin/sh\nexec python3 {oidc.__file__} "$1" "$(cat {host.home}/person)"\n')
    browser.chmod(0o755)
    reader.type("export DISPLAY=:0\ncurl 127.0.0.1:9000/.well-known/openid-configuration  # => issuer")
    start_with_acls(reader)
    reader.follow("teams.md", "One policy for all teams", "Quotas")
    [(_, setup)] = sections("teams.md")["Single sign-on"]
    reader.type(setup.replace("https://id.example.com", "http://127.0.0.1:9000"))
    (host.home / "person").write_text("bob")
    reader.type("troupe login -method=sso -type=oidc -token-sink-file=bob.token\ntroupe kv put -token-file=bob.token teams/payroll/a 1")
    (host.home / "person").write_text("alice")
    reader.follow("teams.md", "Log in")
    for command in (
        "kv put -token-file=bob.token teams/pay/limit 0",
        "kv put -token-file=team.token teams/payroll/a 0",
        "services register -token-file=team.token -name=payroll-api",
        "kv quota -token-file=team.token teams/pay/ -keys=1000000",
    ):
        allowed, output = host.run(f"CONSUL_HTTP_TOKEN= troupe {command}")
        assert not allowed and "Permission denied" in output, command

"""The commands of the security guides, as written."""

import json

import pytest

from faults.manual.steps import self_signed, start_secured_cluster, start_with_acls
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

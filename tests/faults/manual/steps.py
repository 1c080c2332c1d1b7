"""What the tests of several guides share."""

from faults.reader import DOCS
from support.envoy_mesh import ENVOY

PLAIN_CLUSTER = "Without TLS and ACLs"
MESH_CLUSTER = "On a cluster with ACLs"


def assert_not_run(page, start):
    """A command that another test runs, or that needs what is not here, is still on its page."""
    assert start in (DOCS / page).read_text(), start


def start_with_acls(reader):
    reader.type("""troupe agent -dev -config-dir=. -hcl='acl { enabled = true, default_policy = "deny" }' &
        troupe acl bootstrap  # => SecretID
        export CONSUL_HTTP_TOKEN=MANAGEMENT_TOKEN""")


def start_secured_cluster(reader):
    """dc1: the server 10.0.0.1, which has the management token, and the client 10.0.0.4. dc2: the server 10.1.0.1.

    10.0.0.2 is configured as a second server of dc1, but not started.
    """
    reader.type("""troupe secure -bind=10.0.0.1 -uses=2
        systemctl start troupe
        export CONSUL_HTTP_TOKEN=MANAGEMENT_TOKEN
        troupe catalog services  # => consul
        troupe secure token
        troupe secure token -server -uses=2 -ttl=30m
        troupe secure dns
        dig @127.0.0.1 -p 8600 +short consul.service.consul  # => 10.0.0.1
        troupe secure federate dc2""")
    reader.type("troupe secure join -bind=10.0.0.4 CLIENT_TOKEN", "10.0.0.4")
    reader.type("troupe secure join -server -bind=10.0.0.2 SERVER_TOKEN", "10.0.0.2")
    reader.type("troupe secure join -server -bind=10.1.0.1 FEDERATION_TOKEN", "10.1.0.1")
    for address in ("10.0.0.4", "10.1.0.1"):
        reader.type("systemctl start troupe", address)
    reader.type("troupe members  # => 10.0.0.4\ntroupe catalog datacenters  # => dc2")


def install_envoy(reader):
    (reader.host().root / "bin" / "envoy").symlink_to(ENVOY)


def self_signed(name, host):
    return (
        f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN={host} -addext subjectAltName=DNS:{host} -keyout {name}.key -out {name}.crt"
    )


def assert_secured(host):
    allowed, output = host.run("CONSUL_HTTP_TOKEN= troupe kv put app/db 1")
    assert not allowed and "Permission denied" in output
    _, output = host.run("troupe info")
    assert "encrypted = true" in output and "encrypted = false" not in output

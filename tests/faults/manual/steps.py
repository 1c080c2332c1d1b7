"""What the tests of several guides share."""

from faults.reader import DOCS

PLAIN_CLUSTER = "Without TLS and ACLs"
MESH_CLUSTER = "On a cluster with ACLs"


def assert_not_run(page, start):
    """A command that another test runs, or that needs what is not here, is still on its page."""
    assert start in (DOCS / page).read_text(), start


def start_with_acls(reader):
    reader.type("""troupe agent -dev -config-dir=. -hcl='acl { enabled = true, default_policy = "deny" }' &
        troupe acl bootstrap  # => SecretID
        export CONSUL_HTTP_TOKEN=MANAGEMENT_TOKEN""")


def self_signed(name, host):
    return (
        f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN={host} -addext subjectAltName=DNS:{host} -keyout {name}.key -out {name}.crt"
    )


def assert_secured(host):
    allowed, output = host.run("CONSUL_HTTP_TOKEN= troupe kv put app/db 1")
    assert not allowed and "Permission denied" in output
    _, output = host.run("troupe info")
    assert "encrypted = true" in output and "encrypted = false" not in output

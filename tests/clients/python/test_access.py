"""What may be done with which token, as python-consul2 makes, gives and shows them."""

import consul
import pytest

from support.access import DENY, ROOT, ask
from support.agent import agent, wait_for

pytestmark = pytest.mark.skipif(not hasattr(consul.Consul.ACL, "Policy"), reason="only python-consul2 has policies and roles")


@pytest.fixture
def locked():
    running = agent(config=DENY)
    wait_for(lambda: ask(running, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the first token")
    yield running
    running.close()


@pytest.mark.safety
def test_tokens_policies_and_roles(locked):
    root = consul.Consul(port=locked.port, token=ROOT)
    policy = root.acl.policy.create("reader", rules='key_prefix "app/" { policy = "read" }')
    assert root.acl.policy.get(name="reader")["ID"] == policy["ID"]
    role = root.acl.roles.create({"Name": "readers", "Policies": [{"Name": "reader"}]})
    token = root.acl.tokens.create({"Description": "of a program", "Roles": [{"ID": role["ID"]}]})
    root.kv.put("app/a", "1")

    reader = consul.Consul(port=locked.port, token=token["SecretID"])
    assert reader.kv.get("app/a")[1]["Value"] == b"1"
    with pytest.raises(consul.ACLPermissionDenied):
        reader.kv.put("app/a", "2")
    assert reader.kv.put("app/a", "2", token=ROOT), "a token for one call"
    assert reader.acl.tokens.self()["AccessorID"] == token["AccessorID"]
    copy = root.acl.tokens.clone("another", accessor_id=token["AccessorID"])
    assert consul.Consul(port=locked.port, token=copy["SecretID"]).kv.get("app/a")[1]["Value"] == b"2"
    root.acl.tokens.delete(token["AccessorID"])
    with pytest.raises(consul.ACLPermissionDenied):
        reader.kv.get("app/a")

"""The columns of the matrix: each token and what it is granted."""

import uuid


def fixed_id(name):
    return str(uuid.uuid5(uuid.NAMESPACE_DNS, name))


def rules(policy, **names):
    return "".join(f'{resource} "{name}" {{ policy = "{policy}" }}\n' for resource, name in names.items())


def global_rules(policy, *resources):
    return "".join(f'{resource} = "{policy}"\n' for resource in resources)


ALL_DATA = {f"{resource}_prefix": "" for resource in ("key", "node", "service", "session", "query", "event")}
HIDDEN = {"key_prefix": "app/secret/", "service": "db", "node": "hidden", "session": "hidden", "query": "query-db", "event": "event-db"}

POLICIES = {
    "reader": {"Rules": rules("read", **ALL_DATA, agent_prefix="") + global_rules("read", "acl", "operator", "keyring")},
    "prefix": {
        "Rules": rules("write", key_prefix="app/", service_prefix="we", session="ext", query_prefix="query-w", event_prefix="event-w")
        + rules("read", node_prefix="ex")
    },
    "deny_inside": {"Rules": rules("write", **ALL_DATA) + rules("deny", **HIDDEN)},
    "operator": {"Rules": rules("write", agent_prefix="") + global_rules("write", "operator", "keyring")},
    "acl_admin": {"Rules": global_rules("write", "acl")},
    "other_dc": {"Rules": rules("write", **ALL_DATA) + global_rules("write", "acl", "operator"), "Datacenters": ["dc2"]},
}
ROLE_RULES = rules("read", service="db", key="app/key-open") + global_rules("write", "mesh")
MANAGEMENT = {"Policies": [{"Name": "global-management"}]}


def node_identities(*nodes):
    return {"NodeIdentities": [{"NodeName": node, "Datacenter": "dc1"} for node in nodes]}


# The body of the request that creates each token.
CREATED = {
    **{name: {"Policies": [{"Name": name}]} for name in POLICIES},
    "service": {"ServiceIdentities": [{"ServiceName": "web"}]},
    "node": node_identities("c1", "ext"),
    "role": {"Roles": [{"Name": "role-mesh"}]},
    "expired": {**MANAGEMENT, "ExpirationTTL": "60s"},  # the shortest that is accepted
    "deleted": MANAGEMENT,
}
TOKENS = ["anonymous", "management", "recovery", *CREATED]
REVOKED = ["expired", "deleted"]
SECRETS = {name: fixed_id(f"secret.{name}") for name in [*TOKENS, "s1", "c1"]} | {"anonymous": ""}

"""The objects that the requests read and write. A response is reduced to the NAMES that occur in it."""

import subprocess
import time

from acl_matrix.cluster import TIMEOUT
from acl_matrix.tokens import CREATED, POLICIES, ROLE_RULES, SECRETS, fixed_id, node_identities
from support.agent import wait_for
from support.tokens import signed

SERVICES = ["web", "db"]
EXTERNAL_NODES = {"ext": "127.0.9.1", "hidden": "127.0.9.2"}
KEYS = ["app/key-open", "app/secret/key-secret", "outside/key-outside"]
NAMES = {
    *("s1", "c1", *EXTERNAL_NODES, *SERVICES, "db1", "web-proxy", "db-proxy", "check-node", "tag-hidden"),
    *(f"{kind}-{service}" for kind in ("check", "query", "event") for service in SERVICES),
    *(part for key in KEYS for part in key.split("/")),
    *("policy-mesh", "role-mesh", "method-jwt"),
} - {"app"}
COORDINATE = {"Vec": [0.001] * 8, "Error": 1.5, "Adjustment": 0, "Height": 0.00001}
BINDING_RULE = {"AuthMethod": "method-jwt", "BindType": "service", "BindName": "web"}


def external_node(node):
    return {"Node": node, "ID": fixed_id(node), "Address": EXTERNAL_NODES[node]}


def instance(service):
    return {"ID": f"{service}1", "Service": service, "Port": 80}


def proxy_for(service):
    return {"Kind": "connect-proxy", "Port": 81, "Proxy": {"DestinationServiceName": service}}


def check(owner):
    """The check of a service, or of "node"."""
    service = {"ServiceID": ""} if owner == "node" else {"ServiceID": f"{owner}1", "ServiceName": owner}
    return {"CheckID": f"check-{owner}", "Name": "check", "Status": "passing", **service}


def local_check(owner):
    return {"ID": f"check-{owner}", "Name": "check", "Status": "passing", "ServiceID": check(owner)["ServiceID"], "TTL": "1h"}


def register_external(agent, node="ext"):
    for service in SERVICES:
        tagged = {**instance(service), "Tags": [f"tag-{node}"]}
        agent.manage("PUT", "/v1/catalog/register", {**external_node(node), "Service": tagged, "Checks": [check(service), check("node")]})


def register_local(agent):
    for service in SERVICES:
        agent.manage("PUT", "/v1/agent/service/register", {"ID": f"{service}1", "Name": service, "Port": 80})
    for owner in [*SERVICES, "node"]:
        agent.manage("PUT", "/v1/agent/check/register", local_check(owner))


def write_keys(agent):
    agent.manage("PUT", "/v1/txn", [{"KV": {"Verb": "set", "Key": key, "Value": "dg=="}} for key in KEYS])


def session(node):
    return {"Node": node, "Checks": [], "NodeChecks": [], "LockDelay": "0s"}


def create_tokens(server):
    """Returns the time by which the token "expired" has expired."""
    for name, policy in POLICIES.items():
        server.manage("PUT", "/v1/acl/policy", {"Name": name, **policy})
    server.manage("PUT", "/v1/acl/policy", {"Name": "policy-mesh", "Rules": ROLE_RULES})
    server.manage("PUT", "/v1/acl/role", {"Name": "role-mesh", "Policies": [{"Name": "policy-mesh"}]})
    for name, token in (CREATED | {node: node_identities(node) for node in ("s1", "c1")}).items():
        server.manage("PUT", "/v1/acl/token", {"AccessorID": fixed_id(name), "SecretID": SECRETS[name], **token})
    return time.time() + 60


def create_auth_method(server):
    key = server.home / "jwt.pem"
    subprocess.run(["openssl", "genrsa", "-out", key, "2048"], capture_output=True, check=True)
    public = subprocess.run(["openssl", "rsa", "-in", key, "-pubout"], capture_output=True, check=True, text=True).stdout
    server.manage("PUT", "/v1/acl/auth-method", {"Name": "method-jwt", "Type": "jwt", "Config": {"JWTValidationPubKeys": [public]}})
    now = int(time.time())
    return {
        "public_key": public.replace("\n", "\\n"),
        "jwt": signed(key, sub="web", iat=now, nbf=now - 60, exp=now + 3600),
        "rule": server.manage("PUT", "/v1/acl/binding-rule", BINDING_RULE)["ID"],
    }


def create_queries(server, session_id):
    queries = {
        "query_web": {"Name": "query-web", "Service": {"Service": "web"}},
        "query_db": {"Name": "query-db", "Service": {"Service": "db", "Tags": ["tag-hidden"]}, "Token": SECRETS["management"]},
        "query_unnamed": {"Session": session_id, "Service": {"Service": "web"}},
    }
    return {name: server.manage("POST", "/v1/query", query)["ID"] for name, query in queries.items()}


def wait_until_visible(agent):
    def count(path):
        return len(agent.manage("GET", path))

    wait_for(lambda: count("/v1/health/state/passing") == 14, TIMEOUT, what="three checks on each node, and two of gossip")
    wait_for(lambda: count("/v1/event/list") == len(SERVICES), TIMEOUT, what="the events")
    for path in ("operator/autopilot/health", "agent/connect/ca/leaf/web"):
        wait_for(lambda path=path: agent.attempt("GET", f"/v1/{path}").status == 200, TIMEOUT, what=path)


def seed(server, client):
    """Returns the values of the $variables in the cases."""
    variables = create_auth_method(server)
    write_keys(server)
    for node in EXTERNAL_NODES:
        register_external(server, node)
        server.manage("PUT", "/v1/coordinate/update", {"Node": node, "Coord": COORDINATE})
        variables[f"session_{node}"] = server.manage("PUT", "/v1/session/create", session(node))["ID"]
    variables |= create_queries(server, variables["session_hidden"])
    for service in SERVICES:
        proxy = {"Service": f"{service}-proxy", **proxy_for(service)}
        server.manage("PUT", "/v1/catalog/register", {**external_node("ext"), "Service": proxy})
        server.manage("PUT", "/v1/config", {"Kind": "service-resolver", "Name": service})
        server.manage("PUT", f"/v1/event/fire/event-{service}")
    server.manage("PUT", "/v1/config", {"Kind": "exported-services", "Name": "default"})
    server.manage("PUT", "/v1/config", {"Kind": "mesh"})
    for agent in (server, client):
        register_local(agent)
        # Otherwise it depends on timing whether the agents have reported coordinates.
        wait_for(lambda agent=agent: server.manage("GET", f"/v1/catalog/node/{agent.node}"), TIMEOUT, what="the node")
        server.manage("PUT", "/v1/coordinate/update", {"Node": agent.node, "Coord": COORDINATE})
    wait_for(lambda: len(server.manage("GET", "/v1/coordinate/nodes")) == 4, TIMEOUT, what="the coordinates")
    for agent in (server, client):
        wait_until_visible(agent)
    for status in ("critical", "passing"):  # entries for the timeline
        for node in EXTERNAL_NODES:
            checks = [{**check(service), "Status": status} for service in SERVICES]
            server.manage("PUT", "/v1/catalog/register", {**external_node(node), "Checks": checks})
    return variables | {
        "policy": server.manage("GET", "/v1/acl/policy/name/policy-mesh")["ID"],
        "role": server.manage("GET", "/v1/acl/role/name/role-mesh")["ID"],
        "accessor": fixed_id("role"),
        "unknown": fixed_id("unknown"),
        "server": server.gossip_address,
        "past": 1,  # stays under Consul's servers, which refuse to prepare a history
    }

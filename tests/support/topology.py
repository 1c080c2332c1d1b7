"""A small mesh with every kind of connection, and a large one, for the tests of the topology."""

from support.access import ROOT, ask


def ok(agent, method, path, body=None, token=ROOT):
    response = ask(agent, method, f"/v1/{path}", token, body)
    assert response.status == 200, response.text
    return response.json() if response.body else None


def upstreams_of(names):
    rows = [{"DestinationName": each} if isinstance(each, str) else each for each in names]
    return [{**row, "LocalBindPort": 9000 + i} for i, row in enumerate(rows)]


def register(agent, name, *upstreams, node="a", status="passing", proxy_status="passing", mode="", meta=None):
    """An instance with its sidecar."""
    proxy = {"DestinationServiceName": name, "DestinationServiceID": name, "Mode": mode, "Upstreams": upstreams_of(upstreams)}
    sidecar = {"Service": f"{name}-sidecar-proxy", "Kind": "connect-proxy", "Proxy": proxy}
    for service, state in (({"Service": name}, status), (sidecar, proxy_status)):
        own = service["Service"]
        check = {"CheckID": own, "Name": own, "ServiceID": own, "Status": state}
        body = {"Node": node, "Address": "127.0.0.1", "Service": {**service, "ID": own, "Port": 1, "Meta": meta}, "Check": check}
        ok(agent, "PUT", "catalog/register", body)


def write(agent, kind, name, **fields):
    ok(agent, "PUT", "config", {"Kind": kind, "Name": name, **fields})


def intentions(agent, destination, *sources, **actions):
    rows = [{"Name": "*" if name == "any" else name, "Action": action} for name, action in actions.items()]
    write(agent, "service-intentions", destination, Sources=[*rows, *sources])


def observe(agent, source, destination, allowed, datacenter="dc1"):
    pair = {"Source": source, "Destination": destination, "Allowed": allowed, "SourceDatacenter": datacenter}
    ok(agent, "PUT", "connect/intentions/observed", [pair])


def report(agent, service, other, token=ROOT, **counts):
    """Ten seconds of a proxy's traffic with another service, which is a name or an API object."""
    row = {"Other": {"Name": other} if isinstance(other, str) else other, "Connections": 10, **counts}
    return ask(agent, "PUT", "/v1/internal/ui/traffic", token, {"Service": service, "Counts": [row]}).status


def traffic(agent, token=ROOT):
    """The newest rates, by source and destination."""
    edges = ok(agent, "GET", "internal/ui/traffic", token=token)["Edges"]
    return {(each["Source"]["Name"], each["Destination"]["Name"]): each["History"][0] for each in edges}


def make_shop(agent):
    """Meant for a default policy of deny."""
    write(agent, "proxy-defaults", "global", Config={"protocol": "http"})
    register(agent, "web", "api", "cache", "payments", {"DestinationName": "search", "Datacenter": "dc2"})
    register(agent, "api", "db", "legacy", {"DestinationName": "rates", "DestinationPeer": "bank"})
    register(agent, "db")
    register(agent, "db", node="b", proxy_status="critical")
    register(agent, "cache", status="warning")
    register(agent, "payments-v2", "db", "ledger", status="critical")
    register(agent, "batch", mode="transparent")
    for service in (
        {"Service": "edge", "Kind": "ingress-gateway"},
        {"Service": "exit", "Kind": "terminating-gateway"},
        {"Service": "legacy"},
    ):
        ok(agent, "PUT", "catalog/register", {"Node": "a", "Address": "127.0.0.1", "Service": {**service, "Port": 1}})
    write(agent, "service-resolver", "payments", Redirect={"Service": "payments-v2"})
    write(agent, "ingress-gateway", "edge", Listeners=[{"Port": 80, "Protocol": "http", "Services": [{"Name": "web"}]}])
    write(agent, "terminating-gateway", "exit", Services=[{"Name": "legacy"}])
    intentions(agent, "web", edge="allow")
    intentions(agent, "api", {"Name": "web", "Permissions": [{"Action": "allow", "HTTP": {"PathPrefix": "/v1"}}]})
    intentions(agent, "db", api="allow", any="deny")
    intentions(agent, "cache", any="allow")
    intentions(agent, "payments-v2", web="allow")
    intentions(agent, "*", api="allow", batch="allow")


def make_large(agent, count):
    """Each service calls two others and hub, which has an intention for each. Every 500th fails."""
    operations = [{"Node": {"Verb": "set", "Node": {"Node": "large", "Address": "127.0.0.1"}}}]
    for i in range(count):
        name = f"svc-{i:04}"
        calls = [f"svc-{(i * 7 + 1) % count:04}", f"svc-{(i * 13 + 2) % count:04}", "hub"]
        proxy = {"DestinationServiceName": name, "DestinationServiceID": name, "Upstreams": upstreams_of(dict.fromkeys(calls))}
        for service in ({"Service": name}, {"Service": f"{name}-proxy", "Kind": "connect-proxy", "Proxy": proxy}):
            operations.append({"Service": {"Verb": "set", "Node": "large", "Service": {**service, "ID": service["Service"], "Port": 1}}})
        if i % 500 == 499:
            check = {"Node": "large", "CheckID": name, "Name": name, "ServiceID": name, "Status": "critical"}
            operations.append({"Check": {"Verb": "set", "Check": check}})
    for start in range(0, len(operations), 128):
        ok(agent, "PUT", "txn", operations[start : start + 128])
    register(agent, "hub")
    intentions(agent, "hub", *({"Name": f"svc-{i:04}", "Action": "allow"} for i in range(count)))

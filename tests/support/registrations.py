"""Registrations that must outlive a change of the agent's program."""

import hashlib

from support.access import ROOT
from support.mesh_traffic import api

TTL = {"TTL": "720h"}


def register(agent, name, sidecar=None, token=ROOT, **fields):
    connect = {} if sidecar is None else {"Connect": {"SidecarService": sidecar}}
    api(agent, "PUT", "agent/service/register", {"Name": name, "Port": 80} | connect | fields, token)


def deregister(agent, name):
    api(agent, "PUT", f"agent/service/deregister/{name}")


def file_of(agent, folder, name):
    return agent.data_dir / folder / hashlib.sha256(name.encode()).hexdigest()


def populate(agent, stage, port, token=ROOT):
    """Every ID starts with `stage`. All probes go to `port`."""
    target = f"127.0.0.1:{port}"
    probes = {
        "http": {"HTTP": f"http://{target}/", "Method": "POST", "Header": {"X-A": ["1", "2"]}, "Body": "<ü>", "Timeout": "2s"},
        "tcp": {"TCP": target, "FailuresBeforeCritical": 3, "DeregisterCriticalServiceAfter": "720h"},
        "udp": {"UDP": target},
        "grpc": {"GRPC": target, "GRPCUseTLS": True, "TLSServerName": "a"},
        "h2ping": {"H2PING": target, "H2PingUseTLS": False},
        "script": {"Args": ["true", "ü"]},
    }
    kinds = {kind: probe | {"Interval": "1h"} for kind, probe in probes.items()} | {"ttl": TTL, "alias": {"AliasService": f"{stage}-gone"}}
    checks = [check | {"CheckID": f"{stage}-{kind}", "Notes": kind} for kind, check in kinds.items()]
    details = {"Tags": ["a", "ü"], "Meta": {"k": "v"}, "Address": "127.0.0.1", "Weights": {"Passing": 3, "Warning": 0}}
    register(agent, f"{stage}-web", token=token, Checks=checks, EnableTagOverride=True, **details)
    proxy = {"Config": {"a": {"b": [1, "c"]}}, "Upstreams": [{"DestinationName": "db", "LocalBindPort": 5432}]}
    for name in ("kept", "gone", "bare", "changed", "unnamed", "separate"):
        register(agent, f"{stage}-{name}", {"Port": port, "Proxy": proxy}, token)
    api(agent, "PUT", "agent/check/register", {"Name": f"{stage}-node"} | TTL)
    api(agent, "PUT", f"agent/check/warn/{stage}-ttl?note=slow")
    for name in ("web", "kept-sidecar-proxy"):
        api(agent, "PUT", f"agent/service/maintenance/{stage}-{name}?enable=true&reason={stage}")


def change(agent, stage, port):
    """Changes what populate() registered, in each way that involves a sidecar."""
    deregister(agent, f"{stage}-gone")
    assert f"{stage}-gone-sidecar-proxy" not in api(agent, "GET", "agent/services")
    deregister(agent, f"{stage}-bare-sidecar-proxy")
    register(agent, f"{stage}-changed", {"Port": port, "Tags": ["changed"]})
    register(agent, f"{stage}-unnamed", Port=81)
    separate = {"Name": f"{stage}-separate-sidecar-proxy", "Kind": "connect-proxy", "Port": port, "Proxy": {"DestinationServiceName": "a"}}
    api(agent, "PUT", "agent/service/register?replace-existing-checks", separate)
    api(agent, "PUT", f"agent/check/deregister/{stage}-node")
    api(agent, "PUT", f"agent/check/pass/{stage}-ttl?note=fine")
    api(agent, "PUT", f"agent/service/maintenance/{stage}-web?enable=false")


def expect_sidecar_links(agent, stage):
    """Deregisters the parents that change() has left."""
    for name in ("kept", "changed", "unnamed", "separate"):
        deregister(agent, f"{stage}-{name}")
    left = {each for each in api(agent, "GET", "agent/services") if each.startswith(stage)}
    assert left == {f"{stage}-{name}" for name in ("web", "bare", "separate-sidecar-proxy")}


def without_defaults(value):
    if isinstance(value, list):
        return [without_defaults(each) for each in value]
    if not isinstance(value, dict):
        return value
    return {key: kept for key, each in value.items() if (kept := without_defaults(each)) and (key, each) != ("DestinationType", "service")}


def registered(agent):
    """The agent's services and checks, without the results of probes."""
    found = api(agent, "GET", "agent/services")
    for service in found.values():
        service.get("TaggedAddresses", {}).pop("consul-virtual", None)  # arrives from the catalog later
    for name, check in api(agent, "GET", "agent/checks").items():
        results = {"ttl": ["Status", "Output"], "maintenance": ["Status"]}.get(check["Type"], [])
        found[f"check {name}"] = {key: check[key] for key in ["Node", "Name", "ServiceID", "Notes", "Type", *results]}
    return without_defaults(found)

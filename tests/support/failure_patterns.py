"""A service whose failures have a planted cause."""

from support.access import ROOT, ask

VERSION_PATTERN = "9 of 10 failing instances have `version=2.1`; 1 of 50 healthy ones does"


def set_instances(agent, numbers, status):
    """Those below 10 run version 2.1."""
    for i in numbers:
        service = {"ID": f"web-{i}", "Service": "web", "Port": 80, "Meta": {"version": "2.1" if i < 10 else "2.0"}}
        check = {"CheckID": "http", "Name": "http", "ServiceID": f"web-{i}", "Status": status, "Output": f"dial tcp 10.0.0.{i}:80: refused"}
        body = {"Node": f"host-{i:02}", "Address": f"10.0.0.{i}", "Service": service, "Check": check}
        assert ask(agent, "PUT", "/v1/catalog/register", ROOT, body).status == 200


def deploy(agent):
    set_instances(agent, range(60), "passing")


def fail(agent):
    set_instances(agent, [*range(9), 30], "critical")

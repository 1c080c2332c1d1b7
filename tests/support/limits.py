"""An agent with DNS and Prometheus metrics, and the counter of limits that were reached."""

import contextlib
import re

from support.agent import agent, wait_for
from support.ports import ports_of_its_own


@contextlib.contextmanager
def observed_agent(*flags, server=True, **config):
    ports = ports_of_its_own()
    telemetry = {"prometheus_retention_time": "1h", "disable_hostname": True}
    made = agent(*flags, server=server, port=ports["http"], config={"ports": ports, "telemetry": telemetry, **config}, wait=False)
    with contextlib.closing(made):
        made.wait_for_leader()
        wait_for(lambda: made.get("/v1/catalog/nodes").json(), what="a node in the catalog")
        yield made


def reached(node):
    """The count of each limit."""
    text = node.get("/v1/agent/metrics?format=prometheus").text
    return {name: float(count) for name, count in re.findall(r'^consul_limit_reached\{limit="(\w+)"\} (\S+)$', text, re.M)}


@contextlib.contextmanager
def counting(node):
    """When the block has ended, the dict has the limits that were reached in it, and how often."""
    before, grown = reached(node), {}
    yield grown
    grown.update({name: count - before[name] for name, count in reached(node).items() if count != before[name]})

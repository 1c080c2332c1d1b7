"""What the tests of outages share: keys that must survive, and what a server says of itself."""

import base64
import re

from support.agent import wait_for
from support.command import command
from support.datacenter import datacenter

# Agents then follow no rebuilt cluster without an operator.
KEEP_DATA = {"disposable_data": False}


def three_servers(agents, **settings):
    """With a cluster ID on all of them. Dead servers stay voters."""
    three = datacenter(agents, {"cleanup_dead_servers": False}, **settings)
    for server in three.servers.values():
        wait_for(lambda server=server: server.get("/v1/agent/self").status == 200, seconds=30, what="token resolution")
        wait_for(lambda server=server: cluster_id(server) != "none", seconds=30, what="a cluster ID")
    return three


def cluster_id(server):
    return server.get("/v1/agent/self").json()["Stats"]["raft"]["cluster_id"]


def write_keys(agent, names):
    """The keys with their values, all acknowledged."""
    written = {f"data/{name}": f"<value of {name}>" for name in names}
    for key, value in written.items():
        wait_for(lambda key=key, value=value: agent.put(f"/v1/kv/{key}", value).text == "true", seconds=30, what="a write")
    return written


def read_keys(agent, mode="consistent"):
    """None while it cannot answer."""
    answer = agent.get(f"/v1/kv/data/?recurse&{mode}")
    if answer.status not in (200, 404):
        return None
    return {row["Key"]: base64.b64decode(row["Value"]).decode("latin-1") for row in (answer.json() if answer.status == 200 else [])}


def wait_for_own_state(server, stale_read, seconds=40, what="the data", **request):
    """Until `stale_read()` holds in this server's own state. Alone it does not show that: a lagging server forwards reads."""

    def has_caught_up():
        index = server.get("/v1/kv/?keys&separator=/&consistent", **request).headers.get("x-consul-index")
        own = server.get("/v1/agent/self", **request)
        if not index or own.status != 200:
            return False
        raft = own.json()["Stats"]["raft"]
        return raft["last_log_term"] == raft["term"] and int(raft["applied_index"]) >= int(index)

    wait_for(lambda: stale_read() and has_caught_up() and stale_read(), seconds, what=what)


def wait_for_keys(server, expected):
    wait_for_own_state(server, lambda: read_keys(server, "stale") == expected, what="all keys")


def wait_until_healthy(agent, servers=3):
    def is_healthy():
        answer = agent.get("/v1/operator/autopilot/health")
        return answer.status == 200 and sum(one["Voter"] for one in answer.json()["Servers"]) == servers

    wait_for(is_healthy, seconds=40, every=0.1, what="healthy servers")


def metric(agent, name):
    """Needs telemetry.prometheus_retention_time."""
    text = agent.get("/v1/agent/metrics?format=prometheus").text
    found = re.search(rf"^consul_{name.replace('.', '_')} (\S+)$", text, re.M)
    return float(found[1]) if found else 0.0


def replace_in_place(file, old, new):
    """As bit rot would, also under a running server."""
    content = file.read_bytes()
    assert old in content and len(old) == len(new)
    with file.open("r+b") as opened:
        for found in re.finditer(re.escape(old), content):
            opened.seek(found.start())
            opened.write(new)


def restored(agents, snapshot):
    """The keys that a new cluster has after restoring it."""
    fresh = agents()
    done = command(fresh, "snapshot", "restore", str(snapshot))
    assert done.returncode == 0, done.stderr
    return read_keys(fresh)


def wait_for_seen(agent, text):
    """Until the agent has stored this about its cluster."""
    file = agent.data_dir / "seen-state"
    wait_for(lambda: file.exists() and text in file.read_text(), 60, 0.1, f"{text!r} in {file}")


def current_index(server):
    """A query with it blocks until its result changes. One with a higher index returns within seconds."""
    return int(server.get("/v1/agent/self").json()["Stats"]["raft"]["applied_index"])

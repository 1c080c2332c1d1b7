"""A client agent's memory follows the data, its cache budget and its cgroup."""

import base64
import json
import os
import pathlib
import random
import re
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.agent import wait_for
from support.usage import anonymous_bytes

pytestmark = pytest.mark.no_sanitizer("measures memory")

MIB = 1 << 20
INSTANCES = int(os.environ.get("BUDGET_INSTANCES", "1000"))
SEED = os.environ.get("BUDGET_SEED", "1")
METRICS = '-hcl=telemetry { prometheus_retention_time = "60s" disable_hostname = true }'
# The agent reads these files, and the test enforces the limit.
CGROUP = "mount -t tmpfs none /sys/fs/cgroup; cd /sys/fs/cgroup; mkdir memory; echo $0 | tee memory.max >memory/memory.limit_in_bytes"
CAPPED = ["unshare", "--mount", "sh", "-ec", f'{CGROUP}; exec "$@"', str(128 * MIB)]


def host(n, output=""):
    node = f"host-{n}"
    service = {"ID": "web", "Service": "web", "Port": 80, "Tags": ["http"], "Meta": {"shard": str(n)}}
    check = {"Node": node, "CheckID": "c", "Name": "c", "ServiceID": "web", "Status": "passing", "Output": output}
    return [
        {"Node": {"Verb": "set", "Node": {"Node": node, "Address": f"10.0.{n >> 8}.{n & 255}"}}},
        {"Service": {"Verb": "set", "Node": node, "Service": service}},
        {"Check": {"Verb": "set", "Check": check}},
        {"KV": {"Verb": "set", "Key": f"app/{n}", "Value": base64.b64encode(random.Random(n).randbytes(500)).decode()}},
    ]


@pytest.fixture
def client_of_large_service(agents):
    server = agents()
    for first in range(0, INSTANCES, 10):
        assert server.put("/v1/txn", [each for n in range(first, first + 10) for each in host(n)]).status == 200
    assert server.request("POST", "/v1/query", {"Name": "web", "Service": {"Service": "web"}}).status == 200
    join = f"-retry-join=127.0.0.1:{server.ports['serf_lan']}"
    return lambda *flags, **more: agents("-node=c1", join, METRICS, *flags, server=False, **more)


def gauge(agent, name):
    text = agent.get("/v1/agent/metrics?format=prometheus").text
    return sum(map(float, re.findall(rf"^consul_runtime_{name}\S* (\S+)", text, re.M)))


def io_threads(agent):
    # A worker has this name too, for a moment.
    return os.popen(f"cat /proc/{agent.process.pid}/task/*/comm").read().split().count("io")


def read_all_but(client, n, more=""):
    body = client.get(f"/v1/health/service/web?filter=Node.Node!=%22host-{n}%22{more}").body
    assert body.count(b'"Checks":') == INSTANCES - 1 and b'"host-%d"' % n not in body


def test_many_views_of_one_list_take_little_more_than_the_list(client_of_large_service):
    client = client_of_large_service()
    before = anonymous_bytes(client.process.pid)
    for n in range(60):
        read_all_but(client, n)
    assert anonymous_bytes(client.process.pid) < before + 32 * MIB


def test_a_reload_shrinks_the_caches_and_no_read_fails(client_of_large_service, tmp_path):
    file = tmp_path / "budget.json"
    file.write_text(json.dumps({"limits": {"cache_size_mb": 64}, "performance": {"io_threads": 3}}))
    client = client_of_large_service(f"-config-file={file}")
    wait_for(lambda: io_threads(client) == 3, what="three I/O threads")
    for n in range(20):
        read_all_but(client, n, "&cached&index=1")
    assert 2 * MIB < gauge(client, "cache_bytes") <= gauge(client, "cache_limit_bytes") == 64 * MIB
    file.write_text(file.read_text().replace("64", "1"))
    assert client.put("/v1/agent/reload").status == 200
    wait_for(lambda: gauge(client, "cache_bytes") <= MIB, 60, 0.2, what="the eviction")
    small = "/v1/health/service/consul?cached"
    assert client.get(small).headers["x-cache"] == "MISS"
    for more in ["", "&cached", "&index=1"] * 2:
        read_all_but(client, 1, more)
    assert client.get(small).headers["x-cache"] == "HIT", "a result that cannot fit displaces nothing"


def test_a_client_stays_within_128_mib_under_any_mix_of_reads(client_of_large_service):
    client = client_of_large_service(under=CAPPED)
    assert gauge(client, "cache_limit_bytes") == 32 * MIB
    wait_for(lambda: io_threads(client) == 1, what="one I/O thread")
    by_node = ["catalog/service/web", "catalog/nodes", "health/checks/web", "health/state/any", "internal/ui/nodes"]
    paths = [f"{path}?filter=Node!=%22none-{{}}%22" for path in by_node]
    paths += ["health/service/web?filter=Node.Node!=%22host-{}%22", "kv/app/?recurse", "kv/?keys", "query/web/execute?near=host-{}"]

    def read(number):
        draw = random.Random(f"{SEED} {number}")
        assert client.put("/v1/txn", host(draw.randrange(INSTANCES), str(number))).status == 200
        path = draw.choice(paths).format(draw.randrange(20)) + draw.choice(["", "&cached", "&index=1", "&stale", "&pretty"])
        # A busy machine may shed a read.
        body = wait_for(lambda: (got := client.get(f"/v1/{path}")).status not in (429, 503) and got, 120, 0.5, what=path).body
        assert len(set(re.findall(rb'"(?:host-|app/)\d+"', body))) >= INSTANCES - 1, (path, body[:200])

    with ThreadPoolExecutor(int(os.environ.get("BUDGET_READERS", "24"))) as pool:
        list(pool.map(read, range(int(os.environ.get("BUDGET_READS", "200")))))
    status = pathlib.Path(f"/proc/{client.process.pid}/status").read_text()
    peak, files = (int(re.search(rf"{name}:\s+(\d+)", status)[1]) * 1024 for name in ("VmHWM", "RssFile"))
    print(f"at most {(peak - files) // MIB} MiB")
    assert peak - files < 112 * MIB, "the kernel can evict most of the program, but not all"

"""The server's CPU time for every request of the permission matrix, which covers all routes, at two sizes."""

import argparse
import contextlib
import json
import re
import socket
import statistics
import string
import struct
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from .agents import FAILURES, HOST, TIMEOUT, BenchmarkError, Connection, require
from .measuring import settle
from .sweep_cluster import SweepCluster, matrix
from .sweep_report import Cost, SweepRow

# These options and kinds of DNS query matter to the cost, but not to permissions.
MORE_READS = [
    "GET /v1/catalog/nodes?node-meta=rack:rack-1",
    "GET /v1/catalog/services?node-meta=rack:rack-1",
    "GET /v1/catalog/services?filter=ServicePort==8080",
    "GET /v1/health/service/web?tag=group-0",
    "GET /v1/health/service/web?node-meta=rack:rack-1",
    "GET /v1/health/service/web?near=ext",
    "GET /v1/health/state/critical",
    "GET /v1/query/query-web/execute?limit=3",
    "GET /v1/config/service-defaults",
    "AAAA web.service.consul",
    "TXT ext.node.consul",
    "A missing.service.consul",
    "A db.virtual.consul",
    "A db.ingress.consul",
    "A 7f000901.addr.dc1.consul",
]
# ?cached leaves a watch that would add to every later write. The others remove or replace the data.
LAST = ["?cached", "DELETE /v1/kv/?recurse", "PUT /v1/snapshot"]
WARM_UP = 3
SAMPLES_PER_ROUND = 8
QUIET_SECONDS = 0.001


def chosen_cases(pattern: str) -> list[tuple[Any, bool]]:
    """Each with whether the data changes before it. `agent/leave` would end the server."""
    reads = matrix("read_cases").READS + [matrix("case").Case(name) for name in MORE_READS]
    writes = [case for case in matrix("write_cases").WRITES if case is not matrix("write_cases").LEAVE]
    entry = {"Kind": "service-defaults", "Name": "db", "Meta": {"version": "$unique"}}
    writes.insert(0, matrix("case").Case("PUT /v1/config service-defaults, changed", entry))
    cases = [(case, "?cached" not in case.name) for case in reads] + [(case, False) for case in writes]
    cases.sort(key=lambda each: [text in each[0].name for text in reversed(LAST)])
    return [each for each in cases if re.search(pattern, each[0].name)]


def send_dns(cluster: SweepCluster, case: Any) -> tuple[int, int]:
    with socket.socket(type=socket.SOCK_DGRAM) as resolver:
        resolver.settimeout(TIMEOUT)
        resolver.sendto(matrix("outcome").dns_query(case), (HOST, cluster.server.ports["dns"]))
        response = resolver.recv(65535)
    return struct.unpack_from("!2H", response)[1] & 15, len(response)


def send_http(connection: Connection, case: Any, variables: dict[str, Any]) -> tuple[int, int]:
    body = variables.get("raw_body") if case.body is None else string.Template(json.dumps(case.body)).substitute(variables).encode()
    connection.send(string.Template(case.target).substitute(variables), body, case.method)
    response = connection.http.getresponse()
    size = len(matrix("outcome").read_body(case, response))
    if not response.isclosed():  # a stream
        response.close()
        connection.http.close()
    return response.status, size


def sample(cluster: SweepCluster, connection: Connection, case: Any, changes: bool) -> Cost:
    variables = cluster.variables | {"unique": uuid.uuid4().hex} | ((case.prepare and case.prepare(cluster.server)) or {})
    if changes:
        cluster.change()
    if case.is_dns:
        time.sleep(matrix("outcome").DNS_CACHE_SECONDS)
    if connection.http.sock is None:
        connection.request("/v1/status/leader")
    before = settle([cluster.server], QUIET_SECONDS)
    status, size = send_dns(cluster, case) if case.is_dns else send_http(connection, case, variables)
    return Cost(settle([cluster.server], QUIET_SECONDS) - before, status, size)


def measure(cluster: SweepCluster, case: Any, changes: bool, options: argparse.Namespace) -> Cost:
    """The median of at least --rounds requests, and of more while they are quick."""
    costs: list[Cost] = []
    deadline = time.monotonic() + options.seconds / 5
    try:
        with cluster.server.connect() as connection:
            while len(costs) < WARM_UP + options.rounds * (SAMPLES_PER_ROUND if time.monotonic() < deadline else 1):
                costs.append(sample(cluster, connection, case, changes))
    except FAILURES as error:
        raise BenchmarkError(f"{case.name}, {cluster.server.program}: {error}") from error
    return costs[-1]._replace(cpu_us=round(statistics.median(each.cpu_us for each in costs[WARM_UP:]), 1))


def run(options: argparse.Namespace, names: list[str]) -> list[SweepRow]:
    cases, sizes = chosen_cases(options.requests), [options.size // 2, options.size // 2 * 10]
    require(cases, f"no request matches {options.requests}")
    with contextlib.ExitStack() as stack, ThreadPoolExecutor() as pool:
        started = [[pool.submit(SweepCluster, program, size, options.dir, stack) for program in options.programs] for size in sizes]
        rows = []
        clusters = [[each.result() for each in of_size] for of_size in started]
        for case, changes in cases:
            programs = 1 if names[-1].startswith("Consul") and not case.in_consul else len(names)
            for size, of_size in zip(sizes, clusters, strict=True):
                rows.append(SweepRow(case.name, size, [measure(cluster, case, changes, options) for cluster in of_size[:programs]]))
        return rows

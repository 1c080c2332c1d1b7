"""Reduces responses to aspects, as in tests/sweeps, without what differs between two runs."""

import contextlib
import json
import re
import subprocess

from support.xds_client import DeltaStream
from sweeps.comparison import flatten
from under_consul.cluster import REFUSAL, eventually

GENERATED = {
    r"-----BEGIN[^\"]+": "<PEM>",
    r"[0-9a-f]{8}-?([0-9a-f]{4}-?){3}[0-9a-f]{12}": "<id>",
    r"\d{4}-\d\d-\d\dT[^\"]+": "<time>",
    r"([0-9a-f]{2}:){8,}[0-9a-f]{2}": "<key ID>",
    r"(?<=127\.0\.0\.\d:)\d{5}": "<port>",
    r"(?<=index )\d\d+|(?<=index: )\d+": "<index>",
    r"rpc error making call: ": "",
}
ONLY_IF_SET = re.compile(r"(?!Op)\w*Index|(Content)?Hash|SerialNumber|LastTerm|LTime|\w+_port|Coord")
# What they return describes the program or the moment.
STATUS_ONLY = re.compile(r"/debug|/v1/(snapshot|agent/(self|host|metrics|monitor|members)|internal/ui/catalog-overview)")
# Consul shuffles these, or sorts them by a generated ID.
UNORDERED = re.compile(r"/v1/(acl|agent/health|session|query|event|operator/keyring|catalog/(services|node-services)|internal/ui)")
VERSION = "consul-version"  # node metadata since Consul 1.16
HEADERS = ["x-consul-index", "x-consul-knownleader", "x-consul-results-filtered-by-acls"]


def without_generated(text):
    for pattern, placeholder in GENERATED.items():
        text = re.sub(pattern, placeholder, text)
    return text


def reduced(value, is_unordered):
    """Without empty fields: whether a response omits them depends on Consul's version."""
    if isinstance(value, list):
        items = [reduced(each, is_unordered) for each in value]
        return sorted(items, key=json.dumps) if is_unordered else items
    if isinstance(value, dict):
        fields = {key: reduced(each, is_unordered) for key, each in sorted(value.items())}
        generated = [key for key, each in fields.items() if ONLY_IF_SET.fullmatch(key) or key.endswith("Port") and len(str(each)) == 5]
        return {key: "<set>" if key in generated else each for key, each in fields.items() if each and key != VERSION}
    return value


def http_result(case, status, headers, body):
    value = without_generated(body.decode(errors="replace")).strip()
    if status >= 400 and REFUSAL in value:
        return {"status": "refused"}
    if status == 200 and STATUS_ONLY.match(case.target):
        return {"status": status}
    if status == 403:  # the details depend on Consul's version
        value = next((cause for cause in ("ACL not found", "Permission denied") if cause in value), value)
    with contextlib.suppress(ValueError):
        value = json.loads(value)
        if case.target.startswith("/v1/catalog/services"):  # its keys are data, also without tags
            value = [f"{name} {sorted(tags)}" for name, tags in value.items()]
    flags = {name: True for name in HEADERS if status in (200, 404) and headers.get(name, "0") not in ("0", "false")}
    return {"status": status} | flags | flatten(reduced(value, UNORDERED.match(case.target)), "body")


def dns_result(host, case):
    command = ["dig", "@127.0.0.1", "-p", str(host.ports["dns"]), "+tcp", "+time=60", "-t", case.method, "-q", case.target]
    text = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    sections = re.findall(r";; (ANSWER|AUTHORITY|ADDITIONAL) SECTION:\n(.*?)\n\n", re.sub(r"\d{10}", "<serial>", text), re.S)
    records = {
        name.lower(): sorted(" ".join(line.split()) for line in lines.splitlines() if VERSION not in line) for name, lines in sections
    }
    return {"status": re.search(r"status: (\w+)", text)[1]} | records


def xds_result(host, case):
    with contextlib.closing(DeltaStream(host, case.target, host.root)) as stream:
        eventually(lambda: "public_listener" in stream.listeners() or "default" in stream.listeners(), f"the listener of {case.target}")
        return {"status": "listening"}

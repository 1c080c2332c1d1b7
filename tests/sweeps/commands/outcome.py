"""Turns the outcome of a case into aspects that are the same in every run."""

import collections
import dataclasses
import io
import json
import re
import tarfile

from sweeps.commands.formats import certificate_fields, envoy_config, iptables_chains
from sweeps.comparison import changes, flatten, matches

VARYING_TEXT = [
    (r"(?s)-----BEGIN ([A-Z ]+)-----.*?-----END \1-----", r"<\1>"),
    (r"\b(?!0{8})[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "<uuid>"),
    (r"2\d{3}-\d\d-\d\d([T ])\d\d[:-]\d\d[:-]\d\d(\.\d+)?", r"<date>\1<time>"),
    (r"(?i)(index:? +|index=)[1-9]\d*", r"\1<index>"),
    (r"(Hash: +)[0-9a-f]{64}", r"\1<hash>"),
]
VARYING_FIELD = re.compile(r"(Index|Hash|LTime)$")
LINKS = "Policies", "Roles", "ServiceIdentities", "NodeIdentities"
IDENTIFIERS = "Key", "AccessorID", "CheckID", "Name", "ID"


@dataclasses.dataclass
class Outcome:
    values: dict
    before: dict
    after: dict | None = None
    exit: int | None = None
    stdout: bytes = b""
    stderr: bytes = b""
    files: dict | None = None
    requests: list | None = None


def normalize(text, values, masks=()):
    for name, value in values.items():
        if str(value) in text and name != "public_key":
            text = re.sub(rf"\b{value}\b", f"${name}", text) if isinstance(value, int) else text.replace(str(value), f"${name}")
    for pattern, replacement in [*VARYING_TEXT, *((mask, "<varies>") for mask in masks)]:
        text = re.sub(pattern, replacement, text)
    return text


def identifier(item):
    if "SourceName" in item:
        return f"{item['SourceName']}>{item['DestinationName']}"
    return next((item[field] for field in IDENTIFIERS if item.get(field)), "")


def by_identifier(value):
    """For lists whose order depends on random IDs, and so that a new item does not move the others."""
    if not isinstance(value, list) or not all(isinstance(item, dict) for item in value):
        return value
    groups = collections.defaultdict(list)
    for item in value:
        groups[identifier(item)].append(item)
    ordered = {key: sorted(items, key=lambda item: item.get("CreateIndex", 0)) for key, items in groups.items()}
    return {key + "'" * number: item for key, items in ordered.items() for number, item in enumerate(items)}


def with_sorted_links(fields):
    """The links of a token or role are sets, and Consul shuffles some."""
    (fields.get("ExpandedPolicies") or []).sort(key=lambda policy: policy["Description"])
    return {
        key: sorted(json.dumps(item, sort_keys=True) for item in child) if key in LINKS and child else child
        for key, child in fields.items()
    }


def json_aspects(value, path, values, masks=(), ordered=False):
    ports = {port: f"${name}" for name, port in values.items() if isinstance(port, int)}
    quoted = json.loads(json.dumps(value), parse_int=lambda digits: ports.get(int(digits), int(digits)))
    value = json.loads(normalize(json.dumps(quoted), values, masks), object_hook=with_sorted_links)
    leaves = flatten(value if ordered else by_identifier(value), path)
    return {key: "<varies>" if leaf and VARYING_FIELD.search(key) else leaf for key, leaf in leaves.items()}


def state_aspects(state, values, masks=()):
    """Without what the server alone decides: how it writes empty fields, and when it assigns virtual addresses."""
    leaves = (each for path, value in state.items() for each in json_aspects(value, path, values, masks).items())
    return {key: leaf for key, leaf in leaves if leaf and leaf != "0s" and "consul-virtual" not in key}


def text_aspects(content, path, values, samples):
    """JSON by its leaves. Other text by the first word of each line, so that an added line is one difference."""
    text = content.decode(errors="replace")
    if re.match(r'\s*(\{\s*["}]|\[\s*[]{"])', text):
        value = json.loads(text)
        return json_aspects(
            envoy_config(value) if "static_resources" in value else value, path, values, samples["masks"], samples["ordered"]
        )
    lines = collections.defaultdict(list)
    if not samples["exact_spaces"]:
        text = re.sub(r"(?<=\S)[ \t]+", " ", re.sub(r"\s*\n", "\n", text)).lstrip("\n")
    for line in normalize(text, values, samples["masks"]).splitlines(keepends=True):
        lines[(line.split() or ["<blank>"])[0]].append(line)
    aspects = {f"{path} {word}": "".join(found if samples["ordered"] else sorted(found)) for word, found in lines.items()}
    return aspects | ({f"{path} <order>": " ".join(lines)} if samples["ordered"] and len(lines) > 1 else {})


def file_aspects(path, content, values, samples):
    if content.startswith(b"\x1f\x8b"):
        with tarfile.open(fileobj=io.BytesIO(content)) as archive:
            return {f"{path} has {normalize(each.name, values)}": True for each in archive if each.isfile()}
    if content.startswith(b"-----BEGIN CERTIFICATE"):
        return json_aspects(certificate_fields(content), path, values, samples["masks"])
    if path == "file rules":
        return flatten(iptables_chains(content), path)
    return text_aspects(content, path, values, samples)


def aspects_of(outcome, samples):
    values, masks = outcome.values, samples["masks"]
    aspects = {"exit": outcome.exit} | text_aspects(outcome.stdout, "stdout", values, samples)
    if outcome.before != outcome.after:
        aspects |= changes(state_aspects(outcome.before, values, masks), state_aspects(outcome.after, values, masks))
    for method, path, token in outcome.requests[-1:]:
        aspects |= flatten(
            {"token": normalize(token or "", values), "dc": "dc=dc2" in path, "stale": method == "GET" and "stale" in path}, "request"
        )
    for name, (mode, content) in outcome.files.items():
        path = f"file {normalize(name, values, masks)}"
        aspects |= {f"{path} mode": f"{mode & 0o777:o}"} | file_aspects(path, content, values, samples)
    return {key: value for key, value in aspects.items() if not any(matches(pattern, key) for pattern in samples["ignore"])}

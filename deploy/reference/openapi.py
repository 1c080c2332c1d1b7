#!/usr/bin/env python3
"""Generates deploy/docs/reference/openapi.json, which the agent embeds and serves at /v1/openapi.json.

Operations come from the agent's route table, and schemas from the Protobuf descriptors. Build again afterwards.
"""

import argparse
import json
import pathlib
import re
import sys
from typing import Any

from proto_schemas import SCALARS, Messages, Schema, nullable, reference, type_name
from route_table import Operation, RouteTable, wire_name

ROOT = pathlib.Path(__file__).resolve().parents[2]
OUTPUT = ROOT / "deploy/docs/reference/openapi.json"

DESCRIPTION = """
The HTTP API of a troupe agent, compatible with Consul's.

Send an ACL token in `X-Consul-Token`, as a bearer token, or in `?token`. Each operation names the permission that it requires \
when ACLs are enabled. "Filtered by" means that results the token may not read are left out.

`?pretty` indents JSON responses. Field names in requests are case-insensitive. The last parameter of a path, such as a KV key, \
may contain slashes. `?ns` and `?partition` are refused: they are Consul Enterprise features.
"""
ERRORS = """
The cause, as text. 400: invalid request. 401: the feature is disabled. 403: permission denied, or unknown token. 404: not found. \
413: too large. 429: rate limit. 500: refused by a server, or no leader. 501: not implemented. 503: overloaded.
"""
PRIMITIVES: dict[str, Schema] = {name: {"type": name} for name in ("string", "number", "boolean", "object")} | {
    "integer": SCALARS["TYPE_INT64"],
    "base64": SCALARS["TYPE_BYTES"],
}
TEXT = {"text/plain": {"schema": {"type": "string"}}}
BINARY = {"type": "string", "format": "binary"}


def schema_of(expression: str) -> Schema:
    """A|B, T[] (array), T{} (map) and T? (may be null), of primitives and schema names."""
    if "|" in expression:
        return {"anyOf": [schema_of(each) for each in expression.split("|")]}
    if expression.endswith("?"):
        return nullable(schema_of(expression[:-1]))
    if expression.endswith("[]"):
        return {"type": "array", "items": schema_of(expression[:-2])}
    if expression.endswith("{}"):
        return {"type": "object", "additionalProperties": schema_of(expression[:-2])}
    return PRIMITIVES.get(expression) or reference(expression)


def content_of(types: str) -> dict[str, Schema]:
    """Media types, or a type expression for JSON."""
    return {
        each if "/" in each else "application/json": {"schema": {"type": "string"} if each.startswith("text/") else BINARY}
        if "/" in each
        else {"schema": schema_of(each)}
        for each in types.split()
    }


def query_parameter(table: RouteTable, name: str) -> Schema:
    kind, description = table.defined["parameters"][name.strip("!")]
    found: Schema = {"name": wire_name(name), "in": "query", "description": description}
    if kind == "flag":
        return found | {"allowEmptyValue": True, "schema": {"type": "string"}}
    schema = {"type": "string", "enum": kind.split()[1:]} if kind.startswith("enum ") else schema_of(kind)
    return found | {"schema": schema} | ({"required": True} if name.endswith("!") else {})


def responses_of(table: RouteTable, entry: Operation) -> Schema:
    responses: Schema = {}
    if "summary" in entry:
        streams = " text/event-stream" if "stream" in table.query_of(entry) else ""
        responses["200"] = {"description": entry.get("returns", "Success.")}
        if content := content_of(entry.get("response", "") + streams):
            responses["200"]["content"] = content
        if headers := table.headers_of(entry):
            responses["200"]["headers"] = {name: {"$ref": f"#/components/headers/{name}"} for name in headers}
    for status, (description, types) in entry["statuses"].items():
        responses[status] = {"description": description, "content": TEXT | content_of(types)}
    return responses | {"default": {"$ref": "#/components/responses/Error"}}


def operation_of(table: RouteTable, entry: Operation) -> Schema:
    name = f"{entry['method']} {entry['path']}"
    words = re.findall(r"[a-z0-9]+", name.lower().replace("/v1/", "/").replace("{", "by-"))
    operation: Schema = {"operationId": words[0] + "".join(map(str.title, words[1:])), "tags": [entry["section"]]}
    if "summary" not in entry:
        operation |= {"summary": "Not available", "description": entry["description"]}
    else:
        description = f"{entry.get('description', '')} Required ACL: {entry['acl']}.".strip()
        operation |= {"summary": entry["summary"], "description": description, "x-required-acl": entry["acl"]}
    parameters = [{"name": each, "in": "path", "required": True, "schema": {"type": "string"}} for each in re.findall(r"{(\w+)}", name)]
    for each in table.query_of(entry):
        shared = {"$ref": f"#/components/parameters/{each.replace('/', '.')}"}
        parameters.append(query_parameter(table, each) if each.endswith("!") else shared)
    if parameters:
        operation["parameters"] = parameters
    if body := entry.get("body") or entry.get("optional_body"):
        operation["requestBody"] = {"required": "body" in entry, "content": content_of(body)}
    return operation | {"responses": responses_of(table, entry)}


def config_entry_schema(kinds: dict[str, str]) -> Schema:
    mapping = {kind: reference(name)["$ref"] for name, kind in kinds.items()}
    return {"oneOf": list(map(reference, kinds)), "discriminator": {"propertyName": "Kind", "mapping": mapping}}


def schemas_for(paths: Schema, table: RouteTable) -> dict[str, Schema]:
    """Only those that the paths lead to: most messages never leave the cluster."""
    messages = Messages(ROOT)
    kinds = {type_name(field): field["name"][0].replace("_", "-") for field in messages.fields("ConfigEntry")}

    def properties(name: str) -> dict[str, Schema]:
        if name not in table.defined["schemas"]:
            return messages.properties(name)
        own: dict[str, Schema] = {}
        for word in table.defined["schemas"][name][0].split():
            if word.startswith("+"):
                own |= messages.properties(name) if word[1:] == name else properties(word[1:])
            else:
                key, expression = word.split(":")
                own[key] = schema_of(expression)
        return own

    def named_in(schema: Schema) -> set[str]:
        return set(re.findall(r"#/components/schemas/([\w.]+)", json.dumps(schema)))

    found: dict[str, Schema] = {}
    pending = named_in(paths)
    while pending:
        name = pending.pop()
        if name == "ConfigEntry":
            found[name] = config_entry_schema(kinds)
        elif name in kinds:
            # Some generators ignore the discriminator, and take the first schema that fits.
            kind = {"Kind": {"type": "string", "enum": [kinds[name]]}}
            found[name] = {"type": "object", "required": ["Kind"], "properties": properties(name) | kind}
        else:
            found[name] = {"type": "object", "properties": properties(name)}
        if name in table.defined["required"]:
            found[name]["required"] = table.defined["required"][name][0].split()
        for key, description in (row[2:] for row in table.rows if row[:2] == ["fields", name]):
            found[name]["properties"][key] = found[name]["properties"][key] | {"description": description}
        pending |= named_in(found[name]) - set(found)
    return dict(sorted(found.items()))


def document(table: RouteTable) -> Schema:
    paths: Schema = {}
    for entry in table.operations:
        if entry["is_listed"]:
            paths.setdefault(entry["path"], {})[entry["method"].lower()] = operation_of(table, entry)
    shared = set(re.findall(r"#/components/parameters/([\w.-]+)", json.dumps(paths)))
    return {
        "openapi": "3.1.0",
        "info": {"title": "troupe HTTP API", "version": "1", "description": DESCRIPTION.strip()},
        "servers": [{"url": "/", "description": "The agent that serves this document; by default http://127.0.0.1:8500."}],
        "security": [{}, {"token": []}, {"bearer": []}],
        "tags": [{"name": tag} for tag in table.sections],
        "paths": paths,
        "components": {
            "securitySchemes": {
                "token": {"type": "apiKey", "in": "header", "name": "X-Consul-Token"},
                "bearer": {"type": "http", "scheme": "bearer"},
            },
            "parameters": {name: query_parameter(table, name.replace(".", "/")) for name in sorted(shared)},
            "headers": {
                name: {"description": text, "schema": {"type": "string"}} for name, (_, text) in sorted(table.defined["headers"].items())
            },
            "responses": {"Error": {"description": ERRORS.strip(), "content": TEXT}},
            "schemas": schemas_for(paths, table),
        },
    }


def render(value: Any, depth: int = 0) -> str:
    """Small objects take one line, which halves the file and keeps its diffs readable."""
    line = json.dumps(value)
    if len(line) <= 160 or not isinstance(value, dict | list):
        return line
    indent = "\n" + " " * (depth + 1)
    if isinstance(value, list):
        return "[" + ",".join(indent + render(each, depth + 1) for each in value) + indent[:-1] + "]"
    return "{" + ",".join(f"{indent}{json.dumps(key)}: {render(each, depth + 1)}" for key, each in value.items()) + indent[:-1] + "}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("agent", help="the troupe program")
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if the file is out of date")
    options = parser.parse_args()
    table = RouteTable.of(options.agent)
    if problems := table.problems():
        print(*(f"gateway/http: {problem}" for problem in problems), sep="\n", file=sys.stderr)
        return 1
    text = render(document(table)) + "\n"
    if OUTPUT.exists() and OUTPUT.read_text() == text:
        return 0
    if options.check:
        print(f"{OUTPUT.relative_to(ROOT)} is out of date: run deploy/reference/openapi.py {options.agent}", file=sys.stderr)
        return 1
    OUTPUT.write_text(text)
    return 0


if __name__ == "__main__":
    sys.exit(main())

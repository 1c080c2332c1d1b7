#!/usr/bin/env python3
"""Generates deploy/docs/reference/openapi.json, which the agent embeds and serves at /v1/openapi.json.

Routes and methods come from gateway/http/**/routes.cpp, schemas from the Protobuf descriptors, and the rest from
operations.toml. Fails if that table and the source disagree on a route, a method or a query parameter.
"""

import argparse
import json
import pathlib
import re
import sys
import tomllib
from typing import Any

from proto_schemas import SCALARS, Messages, Schema, nullable, reference, type_name

ROOT = pathlib.Path(__file__).resolve().parents[2]
HTTP = ROOT / "gateway/http"
TABLE = pathlib.Path(__file__).with_name("operations.toml")
OUTPUT = ROOT / "deploy/docs/reference/openapi.json"

# The permission matrix has the one parser of the route tables.
sys.path.insert(0, str(ROOT / "tests"))
from acl_matrix.routes import parse_routes  # type: ignore[import-not-found]  # noqa: E402

Table = dict[str, Any]
Route = tuple[str, str]

PRIMITIVES: dict[str, Schema] = {name: {"type": name} for name in ("string", "number", "boolean", "object")} | {
    "integer": SCALARS["TYPE_INT64"],
    "base64": SCALARS["TYPE_BYTES"],
}
PARAMETER_USE = re.compile(
    r'(?:(?:http|request)\.(?:has|value)\(|(?:_name|parse_switch|parse_positive)\(http, |_name_parameter = |each\.name [!=]= )"([\w-]+)"'
)
TEXT = {"text/plain": {"schema": {"type": "string"}}}
BINARY = {"type": "string", "format": "binary"}


def operations_of(table: Table) -> dict[str, Table]:
    return {name: entry | {"tag": tag} for tag, entries in table["operations"].items() for name, entry in entries.items()}


def route_of(name: str) -> Route:
    method, path = name.split()
    return method, path.partition("{")[0]


def expand(table: Table, kind: str, names: str) -> list[str]:
    """Replaces each @group by its members."""
    found: list[str] = []
    for name in names.split():
        found += expand(table, kind, table["groups"][name[1:]].get(kind, "")) if name.startswith("@") else [name]
    return list(dict.fromkeys(found))


def query_of(table: Table, entry: Table) -> list[str]:
    return expand(table, "query", entry.get("query", ""))


def wire_name(parameter: str) -> str:
    return parameter.strip("!").partition("/")[0]


def parameters_read(folder: pathlib.Path) -> set[str]:
    return {name for file in folder.rglob("*.?pp") for name in PARAMETER_USE.findall(file.read_text())}


def disagreements(table: Table) -> list[str]:
    operations = operations_of(table)
    described = {route_of(name) for name in operations} | {route_of(name) for name in table["omitted_routes"]}
    folders: dict[pathlib.Path, set[Route]] = {file.parent: parse_routes(file.read_text()) for file in sorted(HTTP.rglob("routes.cpp"))}
    routes = set().union(*folders.values())
    problems = [f"{method} {path} has no description" for method, path in sorted(routes - described)]
    problems += [f"{method} {path} is not a route" for method, path in sorted(described - routes)]
    for name, entry in operations.items():
        problems += [f"{name} has no {key}" for key in ("summary", "acl") if key not in entry and "unavailable" not in entry]
    for folder, own in folders.items():
        entries = [entry for name, entry in operations.items() if folder == HTTP or route_of(name) in own]
        known = {wire_name(each) for entry in entries for each in query_of(table, entry)} | set(table["omitted_parameters"])
        problems += [f"?{name}, read in {folder.relative_to(ROOT)}, has no description" for name in sorted(parameters_read(folder) - known)]
    used = {each.strip("!") for entry in operations.values() for each in query_of(table, entry)}
    problems += [f"parameter {name} is not used" for name in sorted(set(table["parameters"]) - used)]
    return problems + [f"?{name} is never read" for name in sorted(set(map(wire_name, used)) - parameters_read(HTTP))]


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


def query_parameter(table: Table, name: str) -> Schema:
    kind, description = table["parameters"][name.strip("!")]
    found: Schema = {"name": wire_name(name), "in": "query", "description": description}
    if kind == "flag":
        return found | {"allowEmptyValue": True, "schema": {"type": "string"}}
    schema = {"type": "string", "enum": kind} if isinstance(kind, list) else schema_of(kind)
    return found | {"schema": schema} | ({"required": True} if name.endswith("!") else {})


def responses_of(table: Table, entry: Table) -> Schema:
    responses: Schema = {}
    if "unavailable" not in entry:
        streams = " text/event-stream" if "stream" in query_of(table, entry) else ""
        responses["200"] = {"description": entry.get("returns", "Success.")}
        if content := content_of(entry.get("response", "") + streams):
            responses["200"]["content"] = content
        groups = " ".join(name for name in entry.get("query", "").split() if name.startswith("@"))
        if headers := expand(table, "headers", f"{groups} {entry.get('headers', '')}"):
            responses["200"]["headers"] = {name: {"$ref": f"#/components/headers/{name}"} for name in headers}
    for status, (description, types) in entry.get("statuses", {}).items():
        responses[status] = {"description": description, "content": TEXT | content_of(types)}
    return responses | {"default": {"$ref": "#/components/responses/Error"}}


def operation_of(table: Table, name: str, entry: Table) -> Schema:
    words = re.findall(r"[a-z0-9]+", name.lower().replace("/v1/", "/").replace("{", "by-"))
    operation: Schema = {"operationId": words[0] + "".join(map(str.title, words[1:])), "tags": [entry["tag"]]}
    if "unavailable" in entry:
        operation |= {"summary": "Not available", "description": entry["unavailable"]}
    else:
        description = f"{entry.get('description', '')} Required ACL: {entry['acl']}.".strip()
        operation |= {"summary": entry["summary"], "description": description, "x-required-acl": entry["acl"]}
    parameters = [{"name": each, "in": "path", "required": True, "schema": {"type": "string"}} for each in re.findall(r"{(\w+)}", name)]
    for each in query_of(table, entry):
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


def schemas_for(paths: Schema, table: Table) -> dict[str, Schema]:
    """Only those that the paths lead to: most messages never leave the cluster."""
    messages = Messages(ROOT)
    kinds = {type_name(field): field["name"][0].replace("_", "-") for field in messages.fields("ConfigEntry")}

    def properties(name: str) -> dict[str, Schema]:
        if name not in table["schemas"]:
            return messages.properties(name)
        own = dict(table["schemas"][name])
        inherited = [messages.properties(base) if base == name else properties(base) for base in own.pop("extends", [])]
        return {key: value for base in inherited for key, value in base.items()} | {key: schema_of(each) for key, each in own.items()}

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
        if name in table["required"]:
            found[name]["required"] = table["required"][name]
        for key, description in table["fields"].get(name, {}).items():
            found[name]["properties"][key] = found[name]["properties"][key] | {"description": description}
        pending |= named_in(found[name]) - set(found)
    return dict(sorted(found.items()))


def document(table: Table) -> Schema:
    paths: Schema = {}
    for name, entry in operations_of(table).items():
        method, path = name.split()
        paths.setdefault(path, {})[method.lower()] = operation_of(table, name, entry)
    shared = set(re.findall(r"#/components/parameters/([\w.-]+)", json.dumps(paths)))
    return {
        "openapi": "3.1.0",
        "info": {"title": "troupe HTTP API", "version": "1", "description": table["description"].strip()},
        "servers": [{"url": "/", "description": "The agent that serves this document; by default http://127.0.0.1:8500."}],
        "security": [{}, {"token": []}, {"bearer": []}],
        "tags": [{"name": tag} for tag in table["operations"]],
        "paths": paths,
        "components": {
            "securitySchemes": {
                "token": {"type": "apiKey", "in": "header", "name": "X-Consul-Token"},
                "bearer": {"type": "http", "scheme": "bearer"},
            },
            "parameters": {name: query_parameter(table, name.replace(".", "/")) for name in sorted(shared)},
            "headers": {name: {"description": text, "schema": {"type": "string"}} for name, text in table["headers"].items()},
            "responses": {"Error": {"description": table["errors"].strip(), "content": TEXT}},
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
    parser.add_argument("agent", nargs="?", help="accepted like the other generators; this one reads only the source")
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if the file is out of date")
    is_check = parser.parse_args().check
    table = tomllib.loads(TABLE.read_text())
    if problems := disagreements(table):
        print(*(f"{TABLE.relative_to(ROOT)}: {problem}" for problem in problems), sep="\n", file=sys.stderr)
        return 1
    text = render(document(table)) + "\n"
    if OUTPUT.exists() and OUTPUT.read_text() == text:
        return 0
    if is_check:
        print(f"{OUTPUT.relative_to(ROOT)} is out of date: run deploy/reference/openapi.py", file=sys.stderr)
        return 1
    OUTPUT.write_text(text)
    return 0


if __name__ == "__main__":
    sys.exit(main())

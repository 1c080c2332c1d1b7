"""Generates the variations of every field that our OpenAPI document, Consul's structs or the Go client has.

A type is a scalar's name, a struct's name, T[] or T{}. A field's types are {source: type}."""

import functools
import json
import pathlib

GO_TYPES = pathlib.Path(__file__).with_name("go_types.jsonl")
OPENAPI = json.loads((pathlib.Path(__file__).parents[3] / "deploy/docs/reference/openapi.json").read_text())
SCHEMAS = OPENAPI["components"]["schemas"]
ENTRY_SCHEMAS = SCHEMAS["ConfigEntry"]["discriminator"]["mapping"]
BODY_SCHEMAS = {
    f"{method.upper()} {path}": content["schema"]
    for path, methods in OPENAPI["paths"].items()
    for method, operation in methods.items()
    if (content := operation.get("requestBody", {}).get("content", {}).get("application/json"))
}
MISSING = object()
# type: (empty, set)
SCALARS = {
    "string": ("", "sample"),
    "any": ("", "sample"),
    "boolean": (False, True),
    "number": (0, 7),
    "duration": ("", "77m"),
    "time": ("0001-01-01T00:00:00Z", "2001-02-03T04:05:06Z"),
    "base64": ("", "c2FtcGxl"),
}


def type_of(schema):
    schema = schema.get("anyOf", [schema])[0]
    if "$ref" in schema:
        return schema["$ref"].rpartition("/")[2]
    name = schema["type"] if isinstance(schema["type"], str) else schema["type"][0]
    if name == "array":
        return type_of(schema["items"]) + "[]"
    if name == "object":
        return type_of(schema.get("additionalProperties", {"type": "any"})) + "{}"
    return "duration" if "duration" in schema.get("description", "") else name.replace("integer", "number")


@functools.cache
def structs():
    ours = {name: {key: type_of(each) for key, each in schema.get("properties", {}).items()} for name, schema in SCHEMAS.items()}
    return ours | dict(map(json.loads, GO_TYPES.read_text().splitlines()))


def main_type(types):
    return min(types.values(), key=lambda name: (name != "duration", name.startswith("any")))


def sample(name):
    if name.endswith(("[]", "{}")):
        return [sample(name[:-2])] if name.endswith("[]") else {"key": sample(name[:-2])}
    return SCALARS[name][1] if name in SCALARS else {}


def empty(name):
    return SCALARS[name][0] if name in SCALARS else [] if name.endswith("[]") else {}


def members(types):
    """(spellings, types) of what a value contains. A list has the member 0, and a map the member "key"."""
    suffix = main_type(types)[-2:]
    if suffix in ("[]", "{}"):
        return [([0 if suffix == "[]" else "key"], {source: name.removesuffix(suffix) for source, name in types.items()})]
    found = {}
    for source, struct in types.items():
        for key, name in structs().get(struct, {}).items():
            spellings, member = found.setdefault(key.lower().replace("_", ""), (set(), {}))
            spellings.add(key)
            member[source] = name
            if types.get("server", "").startswith("any"):
                member["server"] = "any"
    return [(sorted(spellings), member) for spellings, member in found.values()]


def lookup(body, path):
    try:
        return functools.reduce(lambda value, key: value[key], path, body)
    except (LookupError, TypeError):
        return MISSING


def replaced(body, path, value):
    if not path:
        return value
    inner = replaced(lookup(body, path[:1]), path[1:], value)
    if path[0] == 0:
        return [inner, *([] if body is MISSING else body[1:])]
    return {key: each for key, each in (({} if body is MISSING else body) | {path[0]: inner}).items() if each is not MISSING}


def closest_example(examples, path):
    return max(examples, key=lambda name: sum(lookup(examples[name], path[: end + 1]) is not MISSING for end in range(len(path))))


def variations(example, path, spellings, types):
    name, given = main_type(types), lookup(example, path)
    value = sample(name) if given is MISSING else given
    bodies = {"null": replaced(example, path, None), "empty": replaced(example, path, empty(name))}
    if "server" not in types and "troupe" in types and given is MISSING:
        # Consul 1.14 is no reference for its effect.
        return {"null (not in 1.14)": bodies["null"]}
    if path[-1] == 0 and name in structs():
        del bodies["null"]  # it can crash Consul
    if name == "duration":
        bodies |= {"zero": replaced(example, path, 0), "number": replaced(example, path, 4 * 10**12)}
    if path[-1] not in (0, "key"):
        without = replaced(example, path, MISSING)
        bodies |= {"set": replaced(example, path, value)} if given is MISSING else {"absent": without}
        for label, key in {"other case": path[-1].swapcase(), **{f"as {key}": key for key in spellings[1:]}}.items():
            bodies[label] = replaced(without, (*path[:-1], key), value)
    return bodies


def walk(examples, path, types):
    if main_type(types) in structs():
        example = closest_example(examples, path)
        yield (*path, "Unknown"), "set", example, replaced(examples[example], (*path, "Unknown"), "sample")
    for spellings, member in members(types):
        inner = (*path, spellings[0])
        example = closest_example(examples, inner)
        for label, body in variations(examples[example], inner, spellings, member).items():
            yield inner, label, example, body
        # A sidecar has the type of its service, whose nested objects are covered there.
        if {"server", "troupe"} <= member.keys() and "SidecarService" not in path:
            yield from walk(examples, inner, member)


def cases_of(write):
    """(name, the example that it varies, body)"""
    schema = {"$ref": ENTRY_SCHEMAS[write.name]} if write.name in ENTRY_SCHEMAS else BODY_SCHEMAS[write.operation]
    types = dict(zip(["server", "client"], write.go_types.split(), strict=False)) | {"troupe": type_of(schema)}
    for path, label, example, body in walk(write.examples, (), types):
        yield f".{'.'.join(map(str, path))} {label}", example, body

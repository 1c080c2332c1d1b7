"""The settings and flags that each program has."""

import json
import pathlib
import re
import runpy
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[3]


def troupe_settings():
    """{dotted key: type}, with aliases. A repeated block, and a definition that the HTTP API shares, is one setting."""
    schemas = runpy.run_path(str(ROOT / "deploy/reference/proto_schemas.py"))
    messages, option, type_name = schemas["Messages"](ROOT), schemas["option"], schemas["type_name"]

    def walk(message, prefix):
        for field in messages.fields(message):
            block = type_name(field)
            for name in field["name"] + option(field, "also"):
                if field["label"] == ["LABEL_REPEATED"]:
                    yield prefix + name, "map" if messages.is_map(field) else "blocks" if block else "list"
                elif block in messages.messages and not block.endswith("Definition"):
                    yield from walk(block, f"{prefix}{name}.")
                else:
                    yield prefix + name, (option(field, "notation") or field["type"])[0].removeprefix("TYPE_").lower()

    return dict(walk("Config", ""))


def troupe_flags(program):
    """{flag: its setting, or None}"""
    commands = json.loads(subprocess.check_output([program, "help", "-format=json"]))["Commands"]
    flags = next(command["Flags"] for command in commands if command["Name"] == "agent")
    return {"-" + flag["Name"]: (key := re.search(r"Config key: ([\w.]*\w)", flag["Description"])) and key[1] for flag in flags}


def nested(settings):
    config = {}
    for key, value in settings.items():
        *blocks, name = key.split(".")
        parent = config
        for block in blocks:
            parent = parent.setdefault(block, {})
        parent[name] = value
    return config


def output(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout


def consul_names(program, ours, folder):
    """Consul prints no list of settings, but its binary has their names in struct tags, and `validate` reports each unknown key."""
    tags = re.findall(rb'(?:mapstructure|alias):"([a-z0-9_]+)', pathlib.Path(program).read_bytes())
    words = {tag.decode() for tag in tags} | {word for key in ours for word in key.split(".")}
    blocks = {key[: dot.end()] for key in ours for dot in re.finditer(r"\.", key)}

    def walk(prefix):
        keys = {prefix + word for word in words}
        (folder / "keys.json").write_text(json.dumps(nested(dict.fromkeys(keys))))
        text = output(program, "validate", folder / "keys.json")
        unknown = set(re.findall(r"invalid config key (\S+)", text))
        assert unknown, text
        for key in keys - unknown:
            yield from walk(key + ".") if key + "." in blocks else [key]

    return [*walk(""), *re.findall(r"^  (-[\w-]+)", output(program, "agent", "-help"), re.MULTILINE)]

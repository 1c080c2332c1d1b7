#!/usr/bin/env python3
"""Writes descriptors.pb.gz, the descriptors of Envoy's v3 API, from the installed package xds-protos."""

import gzip
import importlib
import importlib.metadata
import pathlib
from collections.abc import Iterable
from typing import Any

descriptor_pb2: Any = importlib.import_module("google.protobuf.descriptor_pb2")
# Extensions without a v3 package, such as those in contrib, can be written as a TypedStruct.
OTHER_MODULES = ("xds.type.v3.typed_struct_pb2", "udpa.type.v1.typed_struct_pb2", "google.rpc.status_pb2")


def module_names() -> list[str]:
    files = importlib.metadata.files("xds-protos") or []
    ours = [file for file in files if file.name.endswith("_pb2.py") and file.parts[0] == "envoy" and file.parts[-2].startswith("v3")]
    return [".".join(file.with_suffix("").parts) for file in ours] + list(OTHER_MODULES)


def keep_options(owner: Any, *names: str) -> None:
    """Validation rules and annotations are most of the size, and the conversion needs none."""
    kept = {name: getattr(owner.options, name) for name in names if owner.options.HasField(name)}
    owner.ClearField("options")
    for name, value in kept.items():
        setattr(owner.options, name, value)


def strip_enums(enums: Iterable[Any]) -> None:
    for enum in enums:
        keep_options(enum, "allow_alias")
        for value in enum.value:
            keep_options(value, "deprecated")


def strip_messages(messages: Iterable[Any]) -> None:
    for message in messages:
        keep_options(message, "map_entry")
        for field in message.field:
            keep_options(field, "deprecated", "packed")
        for oneof in message.oneof_decl:
            keep_options(oneof)
        strip_enums(message.enum_type)
        strip_messages(message.nested_type)


def collect(file: Any, found: dict[str, Any]) -> None:
    if file.name in found:
        return
    proto = found[file.name] = descriptor_pb2.FileDescriptorProto.FromString(file.serialized_pb)
    for unused in ("options", "service", "extension"):
        proto.ClearField(unused)
    strip_enums(proto.enum_type)
    strip_messages(proto.message_type)
    for dependency in file.dependencies:
        collect(dependency, found)


def main() -> None:
    found: dict[str, Any] = {}
    for name in module_names():
        collect(importlib.import_module(name).DESCRIPTOR, found)
    encoded = descriptor_pb2.FileDescriptorSet(file=[found[name] for name in sorted(found)]).SerializeToString(deterministic=True)
    pathlib.Path(__file__).with_name("descriptors.pb.gz").write_bytes(gzip.compress(encoded, mtime=0))
    print(f"{len(found)} files, {len(encoded)} bytes, from xds-protos {importlib.metadata.version('xds-protos')}")


if __name__ == "__main__":
    main()

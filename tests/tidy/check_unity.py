#!/usr/bin/env python3
"""Finds private names that unity groups would leak into another file:  check_unity.py BUILD

There such a name is a compile error or, worse, a better overload.
"""

import collections
import functools
import itertools
import pathlib
import re
import sys

from build_units import ROOT, compiled_units
from report import report

NOT_CODE = re.compile(r"""//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|(?<!\w)'(?:\\.|[^'\\\n])+'|^#[^\n]*""", re.S | re.M)


@functools.cache
def code_of(file):
    return NOT_CODE.sub("", file.read_text())


def declared_name(declaration):
    replaced = 1
    while replaced:
        declaration, replaced = re.subn(r"<[^<>]*>|\[\[.*?\]\]", "", declaration)
    words = re.split(r"[(=\[]| : | final\b", declaration)[0].split()
    # An alias may be repeated, and the compiler reports one that conflicts.
    is_named = len(words) > 1 and words[0] not in ("using", "namespace") and words[-1] != "operator"
    return words[-1] if is_named and words[-1].isidentifier() else None


def declarations(file):
    """(namespace, name, whether it is private) for each declaration at namespace scope."""
    namespaces, depth = [], 0
    for text, end in re.findall(r"([^{};]*)([{};])", code_of(file)):
        if depth == 0 and end == "{" and (opened := re.fullmatch(r"\s*namespace\s*([\w:]*)\s*", text)):
            namespaces.append(opened[1])
        elif depth == 0 and end == "}":
            namespaces.pop()
        else:
            # A declaration starts in the first column; other text continues one after its braces.
            is_declaration = depth == 0 and re.match(r"\s*\n[a-zA-Z\[]", text)
            if is_declaration and (name := declared_name(text)):
                yield "::".join(filter(None, namespaces)), name, "" in namespaces or text.split()[0] == "static"
            depth += {"{": 1, "}": -1, ";": 0}[end]


@functools.cache
def private_names(file):
    return {(namespace, name) for namespace, name, is_private in declarations(file) if is_private}


@functools.cache
def included_names(file):
    headers = [header for name in re.findall(r'^#include "(.*)"', file.read_text(), re.M) if (header := ROOT / name).exists()]
    return {name for _, name, is_private in declarations(file) if not is_private}.union(*map(included_names, headers))


def duplicates(units):
    """Any two files of a target may come to share a group."""
    owners = collections.defaultdict(set)
    for unit in units:
        for file in unit.sources:
            for name in private_names(file):
                owners[unit.target, name].add(str(file))
    for (_, (_, name)), files in owners.items():
        if len(files) > 1:
            yield f"{' and '.join(sorted(files))}: each has a private {name}: share it or rename one"


def hidden_names(unit):
    for earlier, later in itertools.combinations(unit.sources, 2):
        for namespace, name in private_names(earlier):
            if name in included_names(later) and re.search(rf"namespace {namespace}\b.*[^\w.:>]{name}\(", code_of(later), re.S):
                yield f"{earlier}: its private {name} may take the place of the one that {later} calls: rename it"


def faults(units):
    return sorted({*duplicates(units), *(fault for unit in units for fault in hidden_names(unit))})


if __name__ == "__main__":
    sys.exit(report(faults(list(compiled_units(pathlib.Path(sys.argv[1])))), "no private name leaks in a unity group"))

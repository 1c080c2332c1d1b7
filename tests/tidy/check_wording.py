#!/usr/bin/env python3
"""Keeps paraphrases of standard terms out of the product's string literals: operators search logs and
errors for the field's own words. Comments and identifiers are not checked."""

import pathlib
import re
import sys
from collections.abc import Iterator

from report import report

ROOT = pathlib.Path(__file__).resolve().parents[2]
PRODUCT = ("messages", "storage", "actors", "gateway", "deploy/agent")

# The paraphrase, as a regular expression, and what to write instead.
TERMS = {
    r"(un)?seal(s|ed|ing)?": "TLS, mTLS or encrypted",
    r"(?<!certificate )(?<!unknown )authorit(y|ies)": "CA",
    r"who asks|whoever|nobody|somebody|anybody": "the caller, or name the component",
    r"rights": "permissions",
    r"porters?": "RPC dispatcher",
    r"greet(s|ed|ings?|ers?)": "handshake",
    r"doors?": "listener",
    r"lanes?": "worker",
    r"askers?|answerers?": "client, handler",
    r"questions?": "request",
    r"answer(s|ed)?": "response, respond",
    r"patience": "timeout",
    r"pass(es|ed)? (on|over)": "forward, skip",
    r"vocabulary": "feature level",
    r"keepers?": "manager",
    r"(brings?|brought) over": "replicate",
    r"begins? (a|the) datacenter": "bootstrap",
    r"(has|have) ended": "expired, exited or closed",
    r"(is|are) not (kept|told)": "failed to persist, failed to notify",
    r"hand(s|ed)? over": "transfer",
    r"makes no sense": "invalid",
    r"pieces?": "chunk",
    r"bells?": "eventfd",
    r"yardsticks?": "baseline",
}
# The names of a DNS message's sections.
DNS_TERMS = re.compile(r"question|answer|authority", re.IGNORECASE)

# Comments and character literals are matched only to skip the quotes in them.
TOKEN = re.compile(
    r"""//[^\n]*|/\*.*?\*/|(?<![0-9a-fA-F])'(?:\\.|[^'\\\n])+'"""
    r"""|R"(?P<mark>\w*)\((?P<raw>.*?)\)(?P=mark)\""""
    r"""|(?P<adjacent>(?:"(?:\\.|[^"\\\n])*"\s*)+)""",
    re.DOTALL,
)
QUOTED = re.compile(r'"((?:\\.|[^"\\\n])*)"')
# Not part of a path, flag, key or header name.
WORDS = {re.compile(rf"(?<![\w/.:-])(?:{old})(?![\w/=-]|\.\w)", re.IGNORECASE): new for old, new in TERMS.items()}


def literals(source: str) -> Iterator[tuple[int, str]]:
    """The offset and text of each string literal, with adjacent literals joined."""
    for token in TOKEN.finditer(source):
        if token["raw"]:
            yield token.start(), token["raw"]
        elif token["adjacent"]:
            yield token.start(), "".join(QUOTED.findall(token["adjacent"])).replace("\\n", "\n")


def faults_in(name: str, source: str) -> Iterator[str]:
    for offset, text in literals(source):
        if " " not in text:  # a key or a name, not prose
            continue
        for pattern, standard in WORDS.items():
            found = pattern.search(text)
            if found and not (name.startswith("gateway/dns/") and DNS_TERMS.match(found[0])):
                line = source.count("\n", 0, offset) + 1
                yield f'{name}:{line}: "{found[0]}" in a string literal; write: {standard}'


def faults() -> Iterator[str]:
    for folder in PRODUCT:
        for path in sorted((ROOT / folder).rglob("*.[ch]pp")):
            yield from faults_in(path.relative_to(ROOT).as_posix(), path.read_text())


if __name__ == "__main__":
    sys.exit(report(faults(), "string literals use standard terms"))

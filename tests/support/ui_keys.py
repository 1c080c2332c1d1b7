"""Keys and their history, for the tests of the web UI."""

import base64
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from support.ui_editing import ROOT, EditingTab


def track(tab: EditingTab, prefix: str) -> None:
    assert tab.api(f"kv-history/tracked?prefix={prefix}", method="PUT")


def apply(tab: EditingTab, prefix: str, values: dict[str, str], message: str = "") -> Any:
    """Returns the change's index."""
    entries = [{"Key": prefix + key, "Value": base64.b64encode(value.encode()).decode()} for key, value in values.items()]
    return tab.api(f"kv-apply?prefix={prefix}", {"Entries": entries, "Message": message})["Index"]


def stored(tab: EditingTab, prefix: str) -> dict[str, str]:
    return {
        each["Key"].removeprefix(prefix): base64.b64decode(each["Value"] or "").decode() for each in tab.api(f"kv/{prefix}?recurse") or []
    }


def diff_lines(tab: EditingTab) -> Any:
    tab.wait("document.querySelector('dialog[open] details')")
    return tab.run("[...document.querySelectorAll('dialog ins, dialog del')].map(e => (e.tagName === 'INS' ? '+' : '-') + e.textContent)")


@contextmanager
def logged_in(tab: EditingTab, name: str, policies: dict[str, str]) -> Iterator[None]:
    """With a token that has only these policies, by key prefix."""
    tab.log_in(tab.token(name, "\n".join(f'key_prefix "{prefix}" {{ policy = "{policy}" }}' for prefix, policy in policies.items())))
    try:
        yield
    finally:
        tab.run("document.querySelector('dialog[open]')?.close()")
        tab.log_in(ROOT)

"""The web UI acts on exactly the names that it shows."""

import json
from contextlib import closing

import pytest

from support.agent import agent
from support.odd_names import odd_names, outside, quoted, store_only, stored_keys
from support.ui import UI_FLAG
from support.ui_editing import EditingTab


@pytest.fixture(scope="module")
def tab(chromium):
    with closing(agent(UI_FLAG)) as server, closing(EditingTab(server, "#/keys", chromium)) as opened:
        yield opened
        assert opened.errors() == []


def holds(tab, model):
    tab.until(lambda: stored_keys(tab.server) == model, f"the keys {model}")


def test_a_stray_folder_is_deleted_and_restored_alone(tab):
    inside = [f"team/../{name}" for name in odd_names(6, 20, "\udce9")]
    model = store_only(tab.server, ["a", "team/a", "team//a", "/a", "\udce9/a", *inside])
    for parent, folder in (("team/", "../"), ("team/", "/"), ("", "/"), ("", "\udce9/")):
        tab.open(f"#/keys/{quoted(parent)}")
        route = f"#/keys/{quoted(parent + folder)}"
        tab.wait(f"[...document.querySelectorAll('[role=listitem] a')].some(link => link.hash === {json.dumps(route)})")
        tab.open(route)
        tab.click("Delete folder")
        rest = outside(model, parent + folder)
        tab.shows(f"Delete {len(model) - len(rest)} key")
        tab.accept()
        holds(tab, rest)
        tab.click("Undo")
        holds(tab, model)


def test_a_key_is_opened_saved_deleted_and_restored_alone(tab):
    odd = ["team/../prod/db", "prod/db ", "..", "/%2F?#\udce9\U0001f480"]
    model = store_only(tab.server, ["prod/db", *odd])
    for name in odd:
        tab.open(f"#/keys/{quoted(name)}", model[name].decode())
        tab.append("!")
        tab.save()
        model[name] += b"!"
        holds(tab, model)
        tab.delete()
        holds(tab, outside(model, name))
        tab.shows("Deleted.")
        tab.click("Undo")
        holds(tab, model)


def test_matching_keys_are_deleted_by_their_bytes(tab):
    model = store_only(tab.server, ["a", "old/../a", "old\udce9"])
    tab.open("#/keys?q=old")
    tab.click("Delete matching keys")
    tab.click("Delete 2 keys")
    holds(tab, outside(model, "old"))
    tab.click("Undo")
    holds(tab, model)


def test_a_config_entry_is_deleted_alone(tab):
    for name in ("web", "x/../web", ".."):
        tab.api("config", {"Kind": "service-defaults", "Name": name})
    for name in ("x/../web", ".."):
        tab.open(f"#/config/service-defaults/{quoted(name)}")
        tab.delete()
    assert [each["Name"] for each in tab.api("config/service-defaults")] == ["web"]

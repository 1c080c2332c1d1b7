"""KV history in the web UI: changes, diffs, deleted keys, rollback, permissions and the timeline."""

import urllib.parse

import pytest

from support.ui import HOSTILE, control
from support.ui_editing import ROOT, tab_with_acls
from support.ui_keys import apply, diff_lines, stored, track

HOSTILE_KEY = "<img src=x onerror=alert(1)>&prefix=#?"


@pytest.fixture(scope="module")
def tab():
    with tab_with_acls() as opened:
        yield opened
        assert opened.errors() == []


def activate(tab, label):
    """By keyboard."""
    tab.wait(f"(e => e && (e.focus(), e === document.activeElement))({control(label)})")
    tab.press("Enter")


def test_changes_diff_and_rollback_keep_hostile_text_as_text(tab):
    track(tab, "app/")
    first = apply(tab, "app/", {"root": "html", HOSTILE_KEY: "1"}, "First settings")
    tab.open("#/keys/app/")
    tab.click("History")
    tab.row(str(first), "apply", "Initial Management Token", "First settings", "created", HOSTILE_KEY)
    second = apply(tab, "app/", {"root": HOSTILE, HOSTILE_KEY: "2", "extra": "x"}, HOSTILE)
    tab.row(str(second), HOSTILE)
    tab.check_appearance("kv-history")

    activate(tab, "Diff")
    assert diff_lines(tab) == ["-1", "+2", "+x", "-html", "+" + HOSTILE.replace("\u202e", "<U+202E>")]
    tab.shows("3 keys: 1 created, 2 updated, 0 deleted.")
    tab.check_appearance("kv-history-diff")
    assert tab.run("document.querySelectorAll('main img, dialog img').length") == 0
    tab.press("Escape")
    tab.wait("!document.querySelector('dialog') && document.activeElement.textContent === 'Diff'")

    tab.click(f"Roll back to {second}")
    tab.shows(f"Nothing differs from index {second}.")
    activate(tab, f"Roll back to {first}")
    tab.shows("3 keys: 0 created, 2 updated, 1 deleted.")
    assert stored(tab, "app/")["extra"] == "x"
    tab.fill("Message (optional)", "Wrong folder")
    tab.check_appearance("kv-history-rollback")
    tab.press("Enter")
    tab.row(f"rollback to {first}", "Wrong folder")
    assert stored(tab, "app/") == {"root": "html", HOSTILE_KEY: "1"}

    tab.click(HOSTILE_KEY)
    tab.shows(f"History of app/{HOSTILE_KEY}")
    tab.click(f"Roll back to {second}")
    assert diff_lines(tab) == ["-1", "+2"]
    tab.accept()
    assert stored(tab, "app/") == {"root": "html", HOSTILE_KEY: "2"}

    tab.open("#/now", "Folder app/\nnow tracked", "Folder app/\nrolled back\n3 keys changed: Wrong folder\nby Initial", HOSTILE)
    tab.check_appearance("kv-history-timeline")
    tab.click(f"Key app/{HOSTILE_KEY}")
    tab.shows(f"History of app/{HOSTILE_KEY}")


def test_deleted_folder_and_key_are_found_and_restored(tab):
    track(tab, "shop/")
    values = {"db/host": "a", "db/port": "1", "limit": "5", "back": "1"}
    apply(tab, "shop/", values)
    tab.api("kv/shop/?recurse", method="DELETE")
    tab.api("kv/shop/back", "1")
    tab.api("kv/shop/back", method="DELETE")
    tab.open("#/keys")
    tab.click("Deleted keys")
    tab.click("shop/")
    tab.row("back")
    tab.api("kv/shop/back", "1")
    tab.until(lambda: len(tab.rows()) == 2, "that a key which exists again is not listed")
    tab.row("db/", "2 deleted keys")
    tab.check_appearance("kv-history-deleted")
    tab.click("Restore", "db/")
    assert diff_lines(tab) == ["+a", "+1"]
    tab.accept()
    assert stored(tab, "shop/") == {"db/host": "a", "db/port": "1", "back": "1"}

    tab.open("#/keys/shop/limit", "This key does not exist")
    tab.click("History")
    tab.row("deleted", "limit")
    tab.click("Deleted keys")
    tab.click("Restore")
    tab.accept()
    tab.shows("No deleted keys are recorded.")
    assert stored(tab, "shop/") == values


def test_change_after_the_preview_needs_another_confirmation(tab):
    track(tab, "race/")
    first = apply(tab, "race/", {"a": "1"})
    apply(tab, "race/", {"a": "2"})
    tab.open("#/history/race/")
    tab.click(f"Roll back to {first}")
    assert diff_lines(tab) == ["-2", "+1"]
    tab.api("kv/race/b", "theirs")
    tab.click("Roll back")
    tab.shows("Nothing was written")
    assert stored(tab, "race/") == {"a": "2", "b": "theirs"}
    assert diff_lines(tab) == ["-2", "+1", "-theirs"]
    tab.accept()
    assert stored(tab, "race/") == {"a": "1"}


def test_rollback_to_an_entered_index_warns_before_it_empties_the_folder(tab):
    track(tab, "new/")
    first = apply(tab, "new/", {"a": "1"})
    tab.open("#/history/new/")
    tab.click("Roll back to an index")
    for index, text in (("x", "must be a positive whole number"), ("1", "is gone")):
        tab.fill("Index", index)
        tab.click("Preview")
        tab.shows(text)
    tab.click("Roll back to an index")
    tab.fill("Index", str(first - 1))
    tab.click("Preview")
    tab.shows("This deletes every key in the folder.")
    tab.accept()
    assert stored(tab, "new/") == {}


def test_undo_keeps_later_changes_and_names_a_purged_key(tab):
    track(tab, "undo/")
    apply(tab, "undo/", {"a": "1", "password": "leaked"})
    second = apply(tab, "undo/", {"a": "2", "password": "new"})
    apply(tab, "undo/", {"b": "later"})
    assert tab.api("kv-history/changes?key=undo/password", method="DELETE")
    tab.open("#/history/undo/")
    tab.click(f"Undo {second}")
    tab.shows("undo/password is left alone: purged from the history.")
    tab.accept()
    tab.row(f"rollback of {second}")
    assert stored(tab, "undo/") == {"a": "1", "b": "later", "password": "new"}
    tab.open("#/history/undo/password")
    tab.click("Diff")
    tab.shows("A value is unknown: purged from the history.")
    tab.click("Close")


def test_binary_keys_and_values_and_flags(tab):
    track(tab, "raw/")
    path = "kv/raw/names/" + urllib.parse.quote(b"caf\xe9")
    tab.api(path, b"\xff")
    tab.api(f"{path}?flags={2**64 - 1}", b"a")
    tab.open("#/history/raw/")
    tab.click("Diff")
    assert diff_lines(tab) == ["-ff", "+61"]
    tab.shows(f"Flags: 0 → {2**64 - 1}")
    tab.click("Close")
    tab.api(path, method="DELETE")
    tab.click("Deleted keys")
    tab.click("Restore")
    tab.accept()
    assert [tab.api(path)[0][name] for name in ("Value", "Flags")] == ["YQ==", 2**64 - 1]


def test_long_histories_and_large_changes_are_paged(tab):
    track(tab, "big/")
    apply(tab, "big/", {f"k{number:03}": "1" for number in range(120)}, "Import")
    for number in range(50):
        tab.api("kv/big/counter", str(number))
    tab.open("#/history/big/")
    assert len(tab.rows()) == 50
    tab.click("Older changes")
    tab.row("Import", "and 117 more")
    assert len(tab.rows()) == 1
    tab.click("Diff")
    tab.click("Show more keys")
    tab.click("createdbig/k119")
    tab.wait("document.querySelector('dialog details:last-child ins')")
    tab.click("Close")
    tab.click("Deleted keys")
    tab.shows("Only the first keys of large changes were searched")


def test_untracked_prefix_can_be_tracked(tab):
    tab.api("kv/plain/a", "1")
    tab.open("#/history/plain/a", "plain/a is not tracked", "troupe kv track")
    assert tab.run("document.getElementById('trouble').hidden")
    tab.check_appearance("kv-history-untracked")
    tab.click("Track this folder")
    tab.shows("Old values of the keys under plain/ will be kept")
    tab.accept()
    tab.shows("No changes are recorded.", "The history of plain/ begins at index")
    tab.api("kv/plain/a", "2")
    tab.row("write", "updated")
    tab.api("kv-history/tracked?prefix=plain/", method="DELETE")
    tab.shows("plain/a is not tracked")
    assert tab.rows() == []


def test_least_privilege(tab):
    track(tab, "team/")
    first = apply(tab, "team/", {"web/a": "1", "shared": "1", "secret/password": "hunter2"})
    apply(tab, "team/", {"web/a": "2"})
    rules = {"team/": "read", "team/web/": "write", "team/secret/": "deny", "other/": "write"}
    secret = tab.token("web-team", "\n".join(f'key_prefix "{prefix}" {{ policy = "{policy}" }}' for prefix, policy in rules.items()))
    tab.log_in(secret)
    try:
        tab.open("#/history/team/", "ACLs hide some results")
        assert "key:write" in tab.why_disabled(f"Roll back to {first}")
        tab.click("Diff", "shared")
        assert diff_lines(tab) == ["+1", "+1"]
        tab.shows("ACLs may hide some keys of this change.")
        assert "password" not in tab.text()
        tab.open("#/history/team/web/")
        tab.click(f"Roll back to {first}")
        tab.accept()
        tab.row("rollback", "web-team")
        assert stored(tab, "team/web/") == {"a": "1"}
        tab.open("#/history/team/secret/", "The history could not be loaded", "Permission denied")
        assert "No changes" not in tab.text() and "not tracked" not in tab.text()
        tab.open("#/history/other/", "is not tracked")
        assert "operator:write" in tab.why_disabled("Track this folder")
    finally:
        tab.log_in(ROOT)


@pytest.mark.parametrize("status", [404, 501])
def test_servers_without_history(tab, status):
    tab.api("kv/old/a", "1")
    tab.open("#/keys/old/")
    # Live queries run in a worker, so its port stands in for the older servers.
    tab.run(f"""import(new URL('core/port.js', document.querySelector('script[src$="app.js"]').src)).then(({{port}}) => {{
        const real = port.postMessage;
        const real_fetch = fetch;
        window.restore_port = () => [port.postMessage, window.fetch] = [real, real_fetch];
        window.fetch = async (url, options) => url.includes('/kv-history/')
            ? new Response('', {{status: {status}, headers: {{'X-Consul-Index': '1'}}}}) : real_fetch(url, options);
        const response = {status} === 404 ? {{text: 'null', left: 0, meta: {{}}}} : {{failed: 'Not supported', status: {status}}};
        port.postMessage = message => message.url?.includes('/kv-history/')
            ? queueMicrotask(() => port.onmessage({{data: {{id: message.watch, ...response}}}}))
            : real.call(port, message);
    }})""")
    try:
        tab.click("History")
        tab.shows("The history could not be loaded")
        tab.click("Open folder")
        tab.click("a")
        tab.shows("Modified at index", "The history is not available.")
        assert tab.run("document.getElementById('trouble').hidden")
    finally:
        tab.run("restore_port()")

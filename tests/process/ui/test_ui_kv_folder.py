"""Configuration in the web UI: a folder's values and authors, a save's message, and Undo on the latest change."""

import base64
import json

import pytest

from support.ui import HOSTILE, form_field
from support.ui_editing import tab_with_acls
from support.ui_keys import apply, diff_lines, logged_in, stored, track

AUTHOR = "Initial Management Token"
RECORD_REQUESTS = """window.requests = [];
    window.fetch = (real => async (url, options) => {
        const response = await real(url, options);
        requests.push({url, body: options.body ?? '', bytes: (await response.clone().text()).length});
        return response;
    })(window.unrecorded_fetch ??= fetch);"""


@pytest.fixture(scope="module")
def tab():
    with tab_with_acls() as opened:
        opened.until(lambda: opened.api("health/node/n1"), "the node's check")
        yield opened
        assert opened.errors() == []


def latest(tab, *texts):
    tab.until(lambda: all(text in tab.run("document.querySelector('.latest')?.innerText ?? ''") for text in texts), f"the line {texts}")


def save(tab, message):
    tab.review()
    tab.fill("Message (optional)", message)
    tab.accept()


def test_folder_shows_values_and_authors_and_follows_them(tab):
    tab.api("kv/shop/old", "from before")
    track(tab, "shop/")
    apply(tab, "shop/", {"db/host": "deep", "empty": "", "motd": HOSTILE, "yaml": "a: 1\r\nb:\r\n  c: 2\r\n"}, "First settings")
    apply(tab, "shop/", {"large": "x" + "é" * 100_000, "limit": "10"}, HOSTILE)
    tab.api("kv/shop/logo", b"\x89PNG\0")
    tab.api("kv/shop/limit?ttl=1h", "10")  # moves the index without a change
    tab.api("kv/shop/leader?acquire=" + tab.api("session/create", {})["ID"], "web-1")
    tab.open("#/keys/shop/")
    tab.row("db/", "Folder")
    tab.row("old", "from before", "Not in the history")
    tab.row("empty", "Empty", AUTHOR, "First settings")
    tab.row("motd", HOSTILE.replace("\u202e", "<U+202E>"))
    tab.row("yaml", "a: 1 ↵ b: ↵ c: 2")
    tab.row("large", "xéé", "195 KiB", HOSTILE)
    tab.row("limit", "10", "expires", HOSTILE)
    tab.row("logo", "Binary", "5 B", AUTHOR)
    tab.row("leader", "web-1", "locked")
    assert "deep" not in tab.text() and tab.run("document.querySelectorAll('main img').length") == 0
    tab.check_appearance("kv-folder")

    focus_and_place = "[document.activeElement.textContent, document.activeElement.getBoundingClientRect().top]"
    tab.run("[...document.querySelectorAll('[role=listitem] a')].find(link => link.textContent === 'empty').focus()")
    before = tab.run(focus_and_place)
    apply(tab, "shop/", {"empty": "filled"}, "Second thoughts")
    tab.row("empty", "filled", "Second thoughts")
    latest(tab, "empty updated", AUTHOR, "Second thoughts")
    assert tab.run(focus_and_place) == before

    tab.open("#/keys")
    tab.row("shop/", "tracked")
    tab.fill("Search", "host")
    tab.row("shop/db/host", "deep", "First settings")
    tab.open("#/keys/nothing/", "There are no keys here.", "Not tracked")


def test_only_visible_values_are_downloaded_and_only_once(tab):
    apply(tab, "many/", {f"k{number:04}": f"value {number}." for number in range(2000)} | {"deep/large": "x" * 500_000})
    tab.api("kv/many/a-large", "y" * 300_000)
    tab.run(RECORD_REQUESTS)
    tab.open("#/keys/many/")
    tab.row("k0005", "value 5.")
    tab.api("kv/many/k0001", "changed")
    tab.row("k0001", "changed")
    tab.run("scrollTo(0, document.body.scrollHeight)")
    tab.row("k1999", "value 1999.")
    requests = tab.run("requests")
    reads = [json.loads(each["body"]) for each in requests if "get-or-empty" in each["body"]]
    assert len(reads) < 12 and sum(map(len, reads)) < 100
    assert sum(each["bytes"] for each in requests) < 750_000  # the large value has 400,000 in Base64


def test_values_that_cannot_be_loaded_say_so_and_recover(tab):
    tab.api("kv/flaky/a", "arrived")
    tab.run("""window.working_fetch = fetch;
        window.fetch = (url, options) => url.includes('/txn') ? Promise.reject(new Error()) : working_fetch(url, options);0""")
    tab.open("#/keys/flaky/")
    tab.row("Could not be loaded")
    tab.run("window.fetch = working_fetch;0")
    tab.row("arrived")
    tab.wait("document.getElementById('trouble').hidden")


def test_message_is_recorded_and_flags_expiry_and_check_and_set_stay(tab):
    track(tab, "app/")
    tab.api(f"kv/app/limit?flags={2**64 - 1}&ttl=1h", "1")
    [before] = tab.api("kv/app/limit")
    tab.open("#/keys/app/limit")
    latest(tab, "created at", AUTHOR)
    assert "Modified at index" not in tab.text()
    tab.append("0")
    tab.review()
    tab.type(HOSTILE)
    tab.check_appearance("key-message")
    tab.accept()
    latest(tab, "updated at", HOSTILE)
    tab.check_appearance("key-tracked")
    [after] = tab.api("kv/app/limit")
    assert (base64.b64decode(after["Value"]), after["Flags"], after["ExpiresAt"]) == (b"10", 2**64 - 1, before["ExpiresAt"])

    for theirs in (98, 99):  # before the dry run, and after it
        tab.append("0")
        tab.review()
        tab.fill("Message (optional)", "Mine")
        tab.race("kv/app/limit", theirs, skip=theirs - 98)
        tab.accept()
        tab.shows("Not saved", "Someone else has changed this key")
        assert stored(tab, "app/") == {"limit": str(theirs)}
        tab.click("Keep my version")
    tab.review()
    assert tab.value("Message (optional)") == "Mine"
    tab.accept()
    latest(tab, "Mine")

    tab.click("Delete")
    tab.fill("Message (optional)", "Unused")
    tab.accept()
    latest(tab, "deleted at", "Unused")
    tab.click("Undo change")
    assert diff_lines(tab) == ["+1000"]
    tab.accept()
    assert stored(tab, "app/") == {"limit": "1000"}

    tab.open("#/keys/app/new", "No change is recorded")
    tab.append("1")
    save(tab, "Born")
    latest(tab, "created at", "Born")


def test_no_message_is_asked_where_none_is_recorded(tab):
    track(tab, "jobs/")
    session = tab.api("session/create", {})["ID"]
    tab.api(f"kv/jobs/lock?acquire={session}", "1")
    tab.api("kv/untracked", "1")
    for key, text in (("untracked", "Not tracked"), ("jobs/lock", "Last recorded change")):
        tab.open(f"#/keys/{key}", text)
        tab.append("0")
        tab.review()
        assert not tab.run(f"Boolean({form_field('Message (optional)')})")
        tab.accept()
        tab.shows("Saved.")
    assert tab.why_disabled("Undo change") == "The key is locked."
    assert tab.api("kv/jobs/lock")[0]["Session"] == session


def test_undo_of_the_latest_change_of_a_key_or_folder(tab):
    track(tab, "undo/")
    apply(tab, "undo/", {"a": "1", "b": "1", "c": "1"})
    tab.open("#/keys/undo/")
    latest(tab, "3 keys changed")
    apply(tab, "undo/", {"a": "2", "b": "2"}, "Both")
    latest(tab, "2 keys changed", "Both")
    tab.click("Undo change")
    assert diff_lines(tab) == ["-2", "+1", "-2", "+1"]
    tab.accept()
    assert stored(tab, "undo/") == {"a": "1", "b": "1", "c": "1"}
    tab.open("#/keys/undo/a")
    tab.click("Undo change")
    assert diff_lines(tab) == ["-1", "+2"]
    tab.accept()
    tab.until(lambda: tab.editor_text() == "2", "the earlier value")
    assert stored(tab, "undo/") == {"a": "2", "b": "1", "c": "1"}


def test_least_privilege(tab):
    track(tab, "team/")
    apply(tab, "team/", {"shared": "readable", "password": "hunter2", "web/a": "1"}, "Start")
    apply(tab, "team/", {"password": "hunter3"}, "Rotate")
    with logged_in(tab, "web-team", {"team/": "read", "team/web/": "write", "team/password": "deny"}):
        tab.open("#/keys/team/", "ACLs hide some results")
        tab.row("shared", "readable", "Start")
        latest(tab, "2 keys changed", "Start")
        assert "key:write" in tab.why_disabled("Undo change")
        assert not any(text in tab.text() for text in ("hunter", "password", "Rotate"))
    with logged_in(tab, "web-only", {"team/web/": "write"}):
        tab.open("#/keys/team/", "The history is not available.")
        tab.click("web/")
        tab.row("a", "1", "Start")
        tab.open("#/keys/team/web/a")
        tab.append("0")
        save(tab, "More")
        latest(tab, "web-only", "More")

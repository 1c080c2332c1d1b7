"""The web UI's editor, on keys: what it preserves, and how it deals with errors, other writers and unsaved text."""

import base64
import datetime

import pytest

from support.ui import HOSTILE
from support.ui_editing import CONTENT, ROOT, tab_with_acls

LOCK_FLAGS = 3304740253564472344


@pytest.fixture(scope="module")
def tab():
    with tab_with_acls() as opened:
        yield opened
        assert opened.errors() == []


def entry(tab, key):
    found = tab.api(f"kv/{key}")
    return found and {**found[0], "Value": base64.b64decode(found[0]["Value"] or "")}


def test_untouched_bytes_and_flags_survive(tab):
    cases = [
        (b"a=1\r\nb=2\r\n", "c=3\n", b"a=1\r\nb=2\r\nc=3\r\n"),
        (b"a\r\nb\nc\rd", "!", b"a\r\nb\nc\rd!"),
        ("\ufeffé\u2028\x1b no newline".encode(), "!", "\ufeffé\u2028\x1b no newline!".encode()),
        (b"a\0b", " 21", b"a\0b!"),
        (b"\xff\xfe\r\n", " 21", b"\xff\xfe\r\n!"),
    ]
    for number, (before, typed, after) in enumerate(cases):
        tab.api(f"kv/bytes/{number}?flags={2**64 - 1}", before)
        tab.open(f"#/keys/bytes/{number}")
        tab.click("Save")
        tab.shows("There are no changes to save")
        tab.append(typed.rstrip("\n"))
        if typed.endswith("\n"):
            tab.press("Enter")
        tab.save()
        assert (entry(tab, f"bytes/{number}")["Value"], entry(tab, f"bytes/{number}")["Flags"]) == (after, 2**64 - 1)
    tab.fill("Format", "Text")
    tab.shows("not UTF-8 text")
    tab.open("#/keys/bytes/0", "CRLF line ends")
    tab.fill("Format", "Hexadecimal")
    assert tab.editor_text().startswith("61 3d 31 0d 0a") and "Unsaved" not in tab.text()
    tab.fill("Format", "Text")
    tab.fill("Flags", str(2**64))
    tab.click("Save")
    tab.shows("Flags must be a whole number")
    tab.fill("Flags", str(LOCK_FLAGS))
    assert tab.save() == [f"-Flags: {2**64 - 1}", f"+Flags: {LOCK_FLAGS}"]
    assert (entry(tab, "bytes/0")["Value"], entry(tab, "bytes/0")["Flags"]) == (cases[0][2], LOCK_FLAGS)


def test_lock_and_expiry_survive_a_save_and_flags_survive_a_release(tab):
    tab.until(lambda: tab.api("health/node/n1"), "the node's check")
    session = tab.api("session/create", {"Name": "nightly billing"})["ID"]
    assert tab.api(f"kv/job/.lock?acquire={session}&flags={LOCK_FLAGS}&ttl=1h", b"one\r\n")
    end = datetime.datetime.fromisoformat(entry(tab, "job/.lock")["ExpiresAt"])

    def state():
        now = entry(tab, "job/.lock")
        assert abs(datetime.datetime.fromisoformat(now["ExpiresAt"]) - end).total_seconds() < 60
        return now["Value"], now["Flags"], now.get("Session"), now["LockIndex"]

    tab.open("#/keys/job/.lock", "Locked by nightly billing on n1", "Expires at")
    tab.run("window.real_now = Date.now; Date.now = () => real_now() + 1800e3")  # the browser's clock is wrong
    tab.append("two")
    tab.save()
    tab.run("Date.now = real_now")
    assert state() == (b"one\r\ntwo", LOCK_FLAGS, session, 1)
    tab.check_appearance("key-locked")
    tab.click("Release lock")
    tab.accept()
    tab.lacks("Locked by")
    assert state() == (b"one\r\ntwo", LOCK_FLAGS, None, 1)
    tab.append("!")
    tab.save()
    assert state()[0] == b"one\r\ntwo!"

    large = (b"x" * 99 + b"\n") * 5000  # too large for a transaction
    assert tab.api(f"kv/large?acquire={session}&flags={LOCK_FLAGS}", large)
    tab.open("#/keys/large", "Locked by")
    tab.append("!")
    tab.save()
    tab.click("Release lock")
    tab.accept()
    assert [entry(tab, "large").get(name) for name in ("Value", "Flags", "Session")] == [large + b"!", LOCK_FLAGS, None]


def test_syntax_errors_have_a_position_and_keep_the_text(tab):
    for key, wrong, message, right in (
        ("a.json", '{\n  "a": 1,\n}', "Line 3, column 1: expected a name in double quotes", '{"a": [1, true, "\\u00e9"]}'),
        (
            "a.hcl",
            'a "b" {\n  c = read\n}',
            "Line 2, column 7: expected a value",
            'a "b" { c = ["${f("x")}", 0x1f,] } # d\ne = <<-X\n {\n X\n',
        ),
        ("a.yaml", "a: 1\na: 2", "Line 2, column 1: Map keys must be unique", "a: !Ref 1\n---\nb: [2]\n"),
    ):
        tab.open(f"#/keys/{key}", "This key does not exist. Saving creates it.")
        tab.replace(wrong)
        tab.shows(message)
        tab.click("Save")
        tab.shows(f"Not saved: {message}")
        assert tab.editor_text() == wrong and entry(tab, key) is None
        tab.replace(right)
        tab.shows("Valid ")
        tab.wait("document.querySelector('.cm-line .code-name') && document.querySelector('.cm-lineNumbers').innerText.includes('1')")
        tab.save()
        assert entry(tab, key)["Value"] == right.encode()


def test_another_writer_is_followed_but_never_overwritten_or_overwriting(tab):
    tab.api("kv/limit", "10")
    tab.open("#/keys/limit")
    tab.api("kv/limit", "11")
    tab.until(lambda: tab.editor_text() == "11", "the live update")
    tab.replace(HOSTILE)
    assert tab.review() == ["-11", "+" + HOSTILE.replace("\u202e", "<U+202E>")]
    tab.check_appearance("key-review")
    tab.race("kv/limit", 99)
    tab.accept()
    tab.shows("Not saved", "Someone else has changed this key")
    assert entry(tab, "limit")["Value"] == b"99" and "onerror" in tab.editor_text()
    tab.check_appearance("key-conflict")
    tab.click("Keep my version")
    assert tab.save()[0] == "-99"
    assert entry(tab, "limit")["Value"] == HOSTILE.encode() and tab.run("document.querySelectorAll('img[src=x]').length") == 0
    tab.click("Undo")
    tab.until(lambda: tab.editor_text() == "99", "the earlier value")
    tab.append("9")
    tab.api("kv/limit", "5")
    tab.click("Discard my changes")
    assert tab.editor_text() == "5"
    tab.delete("limit will be deleted")
    assert entry(tab, "limit") is None
    tab.click("Undo")
    tab.until(lambda: tab.editor_text() == "5", "the restored key")
    assert entry(tab, "limit")["Value"] == b"5"


def test_keyboard_and_unsaved_text(tab):
    closing_is_guarded = "!dispatchEvent(new Event('beforeunload', {cancelable: true}))"
    tab.open("#/keys/typed")
    assert not tab.run(closing_is_guarded)
    tab.focus_editor()
    tab.press("g", "s", "/")  # shortcuts elsewhere
    tab.shows("Unsaved changes")
    assert tab.run(closing_is_guarded) and tab.run(f"{CONTENT}.ariaLabel") == "Value"
    tab.press("Tab")
    assert tab.run("document.activeElement.textContent") == "Save"
    tab.go("#/nodes")
    tab.click("Cancel")
    tab.wait("location.hash === '#/keys/typed'")
    tab.focus_editor()
    tab.press("s", ctrl=True)
    tab.accept()
    assert entry(tab, "typed")["Value"] == b"gs/"
    tab.append("!")
    tab.discard()
    assert entry(tab, "typed")["Value"] == b"gs/"


def test_read_only_and_logged_out(tab):
    tab.api("kv/shared", "visible")
    tab.log_in(tab.token("reader", 'key_prefix "" { policy = "read" }'))
    tab.open("#/keys/shared", "visible", 'Read-only: your token lacks key:write on "shared"')
    assert "key:write" in tab.why_disabled("Save") and tab.why_disabled("Delete")
    tab.replace("changed")
    assert tab.editor_text() == "visible"
    tab.log_out()
    tab.shows("Log in to see this key")
    assert "visible" not in tab.text()
    tab.log_in(ROOT)

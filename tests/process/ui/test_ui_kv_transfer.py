"""Export and import of a folder in the web UI."""

import base64
import json

import pytest

from support.access import run
from support.odd_names import exact
from support.ui import HOSTILE
from support.ui_editing import ROOT, tab_with_acls
from support.ui_keys import apply, diff_lines, logged_in, stored, track

PRUNE = "Delete keys that the file lacks"
FILE = '[\n\t{\n\t\t"key": "saved/grüße 😀",\n\t\t"flags": 18446744073709551615,\n\t\t"value": "/wA="\n\t}\n]\n'
SAVED = {
    "byte order mark": FILE.encode("utf-8-sig"),
    "CRLF": FILE.replace("\n", "\r\n").encode(),
    "PowerShell": FILE.replace("\n", "\r\n").encode("utf-16"),
    "big-endian": ("\ufeff" + FILE).encode("utf-16-be"),
    "comments and commas": ("// it's \"mine\n" + FILE.replace("\t}", ", /* x */ },")).encode(),
    "one entry": FILE.strip("[]\n").encode(),
    "from the API": FILE.replace('"key"', '"LockIndex": 0, "Key"').encode(),
}
GOOD = '{"key": "bad/a", "value": "Mg=="}'
BAD = [
    (b"", "The input is empty."),
    (FILE.replace("😀", "").encode("cp1252"), "not UTF-8 or UTF-16"),
    (f"[{GOOD}]".encode("utf-16-le"), "UTF-16 without a byte order mark"),
    (f"[\n{GOOD},\n{GOOD[:-1]}".encode(), "Line 3: "),
    (b"a: 1", "must be JSON"),
    (b'{"db": {"port": 1}}', "must be a list of entries"),
    *(
        (f"[{GOOD},\n{entry}]".encode(), cause)
        for entry, cause in (
            ("7", "Entry 2: expected an object"),
            ('{"value": ""}', 'Entry 2: "key" must be'),
            ('{"key": "bad/b"}', 'Entry 2 (bad/b): "value" is missing'),
            ('{"key": "bad/b", "vaule": ""}', 'unknown field "vaule"'),
            ('{"key": "bad/b", "value": "plain text"}', '"value" must be Base64'),
            ('{"key": "bad/b", "value": "", "flags": 18446744073709551616}', '"flags" must be a whole number'),
            ('{"key": "bad/b", "value": "", "expires_at": "01/02/2030"}', '"expires_at" must be a time'),
            ('{"key": "bad/b", "value": "", "key": "bad/c"}', 'Line 2: "key" occurs twice'),
            (GOOD, "is given twice"),
            (json.dumps({"key": HOSTILE, "value": ""}), f"The key {HOSTILE} is not under bad/"),
            ('{"key": "bad/../b", "value": ""}', "path traversal"),
        )
    ),
]


@pytest.fixture(scope="module")
def tab():
    with tab_with_acls() as opened:
        yield opened
        assert opened.errors() == []


def export(tab, folder, *confirmation):
    """Returns the downloaded file."""
    tab.browser.ask("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
    tab.click("Export")
    for label in confirmation:
        tab.click(label)
    return tab.until(lambda: next((each for each in folder.glob("*.json") if each.stat().st_size), None), "the download")


def choose(tab, content):
    tab.wait("document.querySelector('dialog [type=file]')")
    tab.run(f"""{{const input = document.querySelector('dialog [type=file]'), chosen = new DataTransfer();
        chosen.items.add(new File([new Uint8Array({list(content)})], 'keys.json'));
        input.files = chosen.files;
        input.dispatchEvent(new Event('change'));}}""")


def paste(tab, values):
    tab.click("Import")
    tab.fill(
        "Or paste its text", json.dumps([{"key": key, "value": base64.b64encode(text.encode()).decode()} for key, text in values.items()])
    )


def preview(tab):
    tab.click("Preview")
    return diff_lines(tab)


def entries(tab, prefix):
    fields = ("Key", "KeyBytes", "Value", "Flags", "ExpiresAt")
    return [[each.get(name) for name in fields] for each in tab.api(f"kv/{prefix}?recurse") or []]


def test_export_equals_the_commands_and_survives_a_round_trip(tab, tmp_path):
    for name in ("", "a//b", "./%2F?#", "caf\udce9", "tab\there\n\x7f/😀", '"//*,]', HOSTILE):
        tab.api(exact("kv", f"trip/{name}").removeprefix("/v1/"), b"")
    tab.api(f"kv/trip/binary?flags={2**64 - 1}&ttl=1h", bytes(range(256)))
    before = entries(tab, "trip/")
    tab.open("#/keys/trip/")
    file = export(tab, tmp_path)
    tab.shows("Exported 8 keys")
    assert file.name == "dc1-trip.json"
    assert file.read_text() == run(tab.server, "kv export", "trip/", token=ROOT).stdout
    tab.api("kv/trip/?recurse", method="DELETE")
    tab.click("Export")
    tab.shows("This folder has no keys. Nothing was exported.")
    tab.click("Import")
    choose(tab, file.read_bytes())
    tab.click("Preview")
    tab.shows("8 keys: 8 created", "Keys that are not tracked have no Undo.")
    assert "Message" not in tab.text() and tab.run("document.querySelectorAll('dialog img').length") == 0
    tab.accept()
    assert entries(tab, "trip/") == before


def test_import_writes_what_it_previewed(tab):
    track(tab, "prod/")
    apply(tab, "prod/", {"same": "1", "limit": "1", "extra": "1"})
    tab.open("#/keys/prod/")
    paste(tab, {"staging/same": "1", "staging/limit": "2", "staging/new": "3"})
    tab.fill("Exported from", "staging")
    tab.check_appearance("kv-import")
    assert preview(tab) == ["-1", "+2", "+3"]
    tab.click("Cancel")
    tab.fill(PRUNE, True)
    assert preview(tab) == ["-1", "-1", "+2", "+3"]
    tab.fill("Message (optional)", "Promote staging")
    tab.check_appearance("kv-import-preview")
    tab.api("kv/prod/same", "theirs")
    tab.click("Import")
    tab.shows("Nothing was written")
    assert stored(tab, "prod/") == {"same": "theirs", "limit": "1", "extra": "1"}
    assert "-theirs" in diff_lines(tab)
    tab.accept()
    assert stored(tab, "prod/") == {"same": "1", "limit": "2", "new": "3"}
    tab.row("limit", "2", "Promote staging")

    paste(tab, {})
    tab.fill(PRUNE, True)
    tab.click("Preview")
    tab.shows("This deletes every key in the folder.")
    tab.open("#/keys")
    assert len(stored(tab, "prod/")) == 3 and not tab.run("document.querySelectorAll('dialog[open]').length")


def test_files_as_people_save_them(tab):
    tab.open("#/keys/saved/")
    for how, content in SAVED.items():
        tab.api("kv/saved/?recurse", method="DELETE")
        tab.click("Import")
        choose(tab, content)
        preview(tab)
        tab.accept()
        assert entries(tab, "saved/") == [["saved/grüße 😀", None, "/wA=", 2**64 - 1, None]], how
    tab.click("Import")
    choose(tab, FILE.encode())
    tab.accept()
    tab.shows("Nothing differs from the file.")


def test_bad_input_names_its_cause_and_changes_nothing(tab):
    tab.api("kv/bad/a", "1")
    tab.open("#/keys/bad/")
    tab.click("Import")
    tab.click("Preview")
    tab.shows("Choose a file, or paste its text.")
    for content, cause in BAD:
        choose(tab, content)
        tab.click("Preview")
        tab.shows(cause)
    tab.click("Cancel")
    assert stored(tab, "bad/") == {"a": "1"}


def test_least_privilege(tab, tmp_path):
    before = {"shared": "1", "web/a": "1", "secret/password": "hunter2"}
    apply(tab, "team/", before)
    with logged_in(tab, "web-team", {"team/": "read", "team/web/": "write", "team/secret/": "deny"}):
        tab.open("#/keys/team/")
        file = export(tab, tmp_path, "Export 2 keys")
        tab.shows("the file is incomplete")
        assert file.name == "dc1-team.incomplete.json"
        assert [each["key"] for each in json.loads(file.read_text())] == ["team/shared", "team/web/a"]
        paste(tab, {"team/shared": "2", "team/web/a": "2"})
        tab.fill(PRUNE, True)
        tab.click("Preview")
        tab.shows("Permission denied")
        tab.fill(PRUNE, False)
        preview(tab)
        tab.click("Import")
        tab.shows("Permission denied", "team/shared")
        assert stored(tab, "team/") == before
        tab.open("#/keys/team/secret/")
        tab.click("Export")
        tab.shows("ACLs hide keys of this folder from you. Nothing was exported.")
        tab.open("#/keys/team/web/")
        paste(tab, {"team/web/b": "2"})
        tab.fill(PRUNE, True)
        preview(tab)
        tab.accept()
        assert stored(tab, "team/web/") == {"b": "2"}

"""`kv apply`: its inputs and its refusals."""

import json

import pytest

from support.access import run
from support.agent import wait_for
from support.kv_history import apply, apply_file, changes, reason, stored, succeeded, track

YAML = """\
# Settings
defaults: &defaults
  retry: no
  version: 1.10
db:
  <<: *defaults
  version: 007
  hosts: [a, "grüße 😀"]
  motd: |
    one
    two
  empty:
  none: null
  nothing: {}
"""
JSON = """{
\t"defaults": {"retry": "no", "version": 1.10},  // a comment
\t"db": {"retry": "no", "version": "007", "hosts": ["a", "gr\\u00fc\\u00dfe \\ud83d\\ude00"], "motd": "one\\ntwo\\n",
\t\t"empty": "", "none": null, "nothing": {},},
}
"""
KEYS = {"defaults/retry": "no", "defaults/version": "1.10", "db/retry": "no", "db/version": "007", "db/hosts/0": "a"}
KEYS |= {"db/hosts/1": "grüße 😀", "db/motd": "one\ntwo\n", "db/empty": "", "db/none": ""}
SAVED = {
    "plain": str.encode,
    "no final line feed": lambda text: text.rstrip().encode(),
    "crlf": lambda text: text.replace("\n", "\r\n").encode(),
    "utf-8 with a mark": lambda text: text.encode("utf-8-sig"),
    "utf-16": lambda text: text.replace("\n", "\r\n").encode("utf-16"),
}
EXPANDING = "a0: &a0 [x, x, x, x, x, x, x, x]\n" + "".join(f"a{n}: &a{n} [{', '.join([f'*a{n - 1}'] * 8)}]\n" for n in range(1, 12))
BAD = [
    ("a.yaml", "a: 1\nb: 2\na: hunter2\n", 'line 3: the key "a" is given twice'),
    ("a.json", '{"a": 1,\n"a": "hunter2"}', 'line 2: the key "a" is given twice'),
    ("a.yaml", "a: {b: 1}\na/b: 2\n", "given twice"),
    ("a.yaml", "a: 1\n\tb: hunter2\n", "line 2"),
    ("a.yaml", "a: 1\n<<<<<<< HEAD\nb: 2\n", "line"),
    ("a.json", '{"a": "hunter2"', "line 1"),
    ("a.json", '{"a": 1}\n{"b": 2}', "extra data"),
    ("a.yaml", "a: 1\n---\nb: 2\n", "second document"),
    ("a.yaml", "a: !hunter2 x\n", "tag"),
    ("a.yaml", "a: {{ hunter2 }}\n", "quote"),
    ("a.yaml", "a=hunter2\n", "must be a map"),
    ("a.yaml", "../other: 1\n", "empty part"),
    ("a.yaml", "'a ': 1\n", "trailing spaces"),
    ("a.yaml", "a: " + "[" * 100_000, "nested"),
    ("a.yaml", EXPANDING, "one change can have"),
    ("a.yaml", f"a: 1\nb: {'x' * 600_000}\n", "kv_max_value_size"),
    ("a.json", '[{"key": "other/a", "value": "MQ=="}]', "-from-prefix"),
    ("a.yaml", "# all gone\n", "Give -force"),
    ("a.json", "[]", "Give -force"),
]


@pytest.fixture
def server(agents):
    return agents()


def written(file, text):
    file.write_text(text)
    return file


def under(prefix, keys):
    return {prefix + key: value for key, value in keys.items()}


def test_files_as_people_save_them_give_the_same_keys(server, tmp_path):
    for extension, text in ((".yaml", YAML), (".json", JSON), (".YML", f"---\n{YAML}...\n"), ("", YAML), ("", JSON)):
        for name, save in SAVED.items():
            (file := tmp_path / f"app{extension}").write_bytes(save(text))
            done = apply_file(server, file, "-prune")
            assert done.returncode == 0 and stored(server, "app/") == under("app/", KEYS), f"{file.name}, {name}: {done.stderr}"
    assert apply_file(server, "-", input=YAML).stdout == "No changes.\n"


def test_an_export_and_a_folder(server, tmp_path):
    server.put("/v1/kv/app/a?flags=7", b"\xff\x00")
    server.put("/v1/kv/app/lease?ttl=1h", "1")
    export = written(tmp_path / "app.json", run(server, "kv export", "app/").stdout)
    assert apply_file(server, export, "-prune").stdout == "No changes.\n"
    assert apply_file(server, export, "-from-prefix=app", prefix="copy").returncode == 0
    assert run(server, "kv export", "copy/").stdout == export.read_text().replace("app/", "copy/")
    assert apply_file(server, "-", input="a: text").returncode == 0
    assert server.get("/v1/kv/app/a").json()[0]["Flags"] == 7

    for name in ("conf/db/host", "conf/db/host~", "conf/.git/HEAD", "outside"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(b"a\r\n")
    (tmp_path / "conf/same").symlink_to("db")
    assert apply_file(server, tmp_path / "conf", "-prune").returncode == 0
    assert stored(server, "app/") == {"app/db/host": "a\r\n", "app/same/host": "a\r\n"}
    for target, cause in (("../outside", "out of the folder"), (".", "nested too deeply"), ("missing", "No such file")):
        (link := tmp_path / "conf/link").symlink_to(target)
        assert cause in apply_file(server, tmp_path / "conf").stderr
        link.unlink()


def test_bad_input_writes_nothing(server, tmp_path):
    server.put("/v1/kv/app/stays", "1")
    for name, text, cause in BAD:
        done = apply_file(server, written(tmp_path / name, text), "-prune")
        assert done.returncode == 1 and cause in done.stderr and "hunter2" not in done.stderr, f"{text[:40]}: {done.stderr}"
    assert "no such file" in apply_file(server, tmp_path / "missing.yaml", "-prune", "-force").stderr
    assert "the input has no key" in apply_file(server, "-", input="").stderr
    assert "empty part" in apply_file(server, "-", input="a: 1", prefix="app//").stderr
    assert stored(server, "") == {"app/stays": "1"}
    assert apply_file(server, "-", "-prune", "-force", input="").returncode == 0 and not stored(server, "")


def test_a_prune_at_the_top_level_needs_force_to_delete_a_folder(server):
    before = {"app/a": "hunter2", "app/b": "hunter2", "billing/db/password": "hunter2", "vault/": "hunter2", "plain": "hunter2"}
    for key, value in before.items():
        server.put(f"/v1/kv/{key}", value)
    text = "app: {a: 1}\nvault: 1\nbill: {a: 1}"
    for flags in ([], ["-dry-run"], ["-format=json"]):
        done = apply_file(server, "-", "-prune", *flags, prefix="/", input=text)
        assert (done.returncode, done.stdout) == (1, "") and "hunter2" not in done.stderr
        assert "has no key: billing/, vault/\nGive -force" in done.stderr
    for prefix in ("", "//", ".", "./", "/.", "app/.."):
        assert "-prefix" in apply_file(server, "-", "-prune", "-force", prefix=prefix, input=text).stderr
    assert "is not tracked" in apply_file(server, "-", "-prune", "-force", "-dry-run", prefix="/", input=text).stderr
    assert stored(server, "") == before

    # The command sends the digest of the plan that it has checked, so a folder that appears meanwhile survives.
    wanted = {"app/a": "1", "billing/a": "1", "vault/a": "1"}
    digest = succeeded(apply(server, "", wanted, query={"dry_run": ""}, Prune=True))["Digest"]
    server.put("/v1/kv/late/a", "1")
    assert reason(apply(server, "", wanted, Prune=True, Digest=digest)) == "concurrent_change"

    wanted["late/a"] = "1"
    assert apply_file(server, "-", "-prune", prefix="/", input=json.dumps(wanted)).returncode == 0 and stored(server, "") == wanted
    assert apply_file(server, "-", "-prune", "-force", prefix="/", input="a: 1").returncode == 0 and stored(server, "") == {"a": "1"}


def test_5000_keys_are_one_change_and_equal_ones_stay_untouched(server, tmp_path):
    track(server, "app/")
    server.put("/v1/kv/apple", "beside the prefix")
    keys = {f"group{number % 50}/key{number}": "v" * 100 for number in range(5000)}
    assert apply_file(server, written(tmp_path / "a.json", json.dumps(keys))).returncode == 0
    file = written(tmp_path / "a.json", json.dumps(keys | {"group0/key0": "secret"}))
    preview = apply_file(server, file, "-prune", "-dry-run", "-hide-values", prefix="app").stdout
    assert preview == "~ app/group0/key0\nDry run, nothing was written: 0 created, 1 updated, 0 deleted\n"
    plan = json.loads(apply_file(server, file, "-prune", "-format=json", "-message=why").stdout)
    second, first = changes(server, "app/")
    assert (first["KeyCount"], len(first["Keys"]), second["Message"], plan["Unchanged"]) == (5000, 100, "why", 4999)
    assert [each["ModifyIndex"] for each in server.get("/v1/kv/app/?recurse").json()] == [plan["Index"]] + [first["Index"]] * 4999


def test_a_lock_or_a_concurrent_change_writes_nothing(server):
    wanted = {"app/a": "new", "app/b": "equal"}
    for interference in ("a", "b", "c"):
        succeeded(apply(server, "app/", {"app/a": "old", "app/b": "equal"}, Prune=True))
        digest = succeeded(apply(server, "app/", wanted, query={"dry_run": ""}, Prune=True))["Digest"]
        server.put(f"/v1/kv/app/{interference}", "theirs")
        before = stored(server, "app/")
        assert reason(apply(server, "app/", wanted, Prune=True, Digest=digest)) == "concurrent_change"
        assert stored(server, "app/") == before
    session = wait_for(lambda: (found := server.put("/v1/session/create")).status == 200 and found.json()["ID"], what="a session")
    digest = succeeded(apply(server, "app/", wanted, query={"dry_run": ""}))["Digest"]
    assert server.put(f"/v1/kv/app/c?acquire={session}", "leader").text == "true"
    refused = apply(server, "app/", wanted | {"app/c": "mine"}, Prune=True)
    assert reason(refused) == "key_locked" and "app/c" in refused.text and stored(server, "app/")["app/a"] == "old"
    # Neither the lock nor the write concerns a change that leaves that key alone.
    succeeded(apply(server, "app/", wanted, Digest=digest))

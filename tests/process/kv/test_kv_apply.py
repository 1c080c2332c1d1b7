"""`kv apply`: its inputs, its refusals, and -watch-service."""

import json
import subprocess

import pytest

from support.access import DENY, ROOT, ask, run, token_for
from support.agent import BINARY, wait_for
from support.kv_history import apply, changes, reason, stored, succeeded, track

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
KEYS |= {"db/hosts/1": "grüße 😀", "db/motd": "one\ntwo\n", "db/empty": "", "db/none": "null"}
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


def apply_file(agent, file, *flags, prefix="app/", **more):
    return run(agent, "kv apply", f"-prefix={prefix}", *flags, file, **more)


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
    refused = apply(server, "app/", wanted, Prune=True)
    assert reason(refused) == "key_locked" and "app/c" in refused.text and stored(server, "app/")["app/a"] == "old"
    # Neither the lock nor the write concerns a change that leaves that key alone.
    succeeded(apply(server, "app/", wanted, Digest=digest))


def set_health(agent, node, status):
    instance = {"Service": {"Service": "web"}, "Check": {"Name": "up", "ServiceID": "web", "Status": status}}
    assert ask(agent, "PUT", "/v1/catalog/register", ROOT, {"Node": node, "Address": "127.0.0.9", **instance}).status == 200


@pytest.fixture
def guarded(agents, tmp_path):
    """The server, a token with the least permissions, and a function that returns a running apply once it watches."""
    server = agents(config=DENY)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    for node in "ab":
        set_health(server, node, "passing")
    succeeded(apply(server, "app/", {"app/a": "old", "app/pruned": "1"}))
    token = token_for(server, 'key_prefix "app/" { policy = "write" } service "web" { policy = "read" } node_prefix "" { policy = "read" }')
    file = written(tmp_path / "app.yaml", "a: new\nadded: 1\n")

    def start(*flags):
        command = [BINARY, "kv", "apply", f"-http-addr=127.0.0.1:{server.port}", f"-token={token['SecretID']}", "-prefix=app/", "-prune"]
        process = subprocess.Popen(
            [*command, "-watch-service=web", *flags, file], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        assert any(line.startswith("Watching") for line in process.stdout)
        return process

    return server, token, start


def outcome(process):
    text = process.communicate(timeout=90)[0]
    return process.returncode, text


def test_a_loss_of_health_undoes_only_that_change(guarded):
    server, _, start = guarded
    process = start("-tolerate=1")
    ask(server, "PUT", "/v1/kv/app/theirs", ROOT, "1")
    for node in "ab":
        set_health(server, node, "critical")
    code, text = outcome(process)
    assert code == 2 and "from 2 to 0" in text
    assert stored(server, "app/") == {"app/a": "old", "app/pruned": "1", "app/theirs": "1"}


def test_a_healthy_service_keeps_the_change(guarded):
    server, _, start = guarded
    process = start("-for=2s", "-tolerate=1")
    set_health(server, "a", "critical")
    assert outcome(process) == (0, "web has stayed healthy.\n") and stored(server, "app/") == {"app/a": "new", "app/added": "1"}


def test_a_restart_of_the_agent_is_no_alarm(guarded):
    server, _, start = guarded
    process = start("-for=3s")
    server.kill()
    server.start()
    assert outcome(process)[0] == 0


@pytest.mark.parametrize("mishap", ["another writer", "ACL not found", "Cannot tell"])
def test_nothing_more_changes_if_it_cannot_tell_or_undo(guarded, mishap):
    server, token, start = guarded
    process = start()
    if mishap == "another writer":
        ask(server, "PUT", "/v1/kv/app/added", ROOT, "theirs")
        set_health(server, "a", "critical")
    elif mishap == "ACL not found":
        ask(server, "DELETE", f"/v1/acl/token/{token['AccessorID']}", ROOT)
    else:
        server.kill()
    code, text = outcome(process)
    if mishap == "Cannot tell":
        server.start()
    assert code == 3 and mishap in text and stored(server, "app/")["app/a"] == "new"


def test_a_service_that_cannot_be_watched_stops_the_change(guarded):
    server, _, _ = guarded
    partly = token_for(server, 'key_prefix "" { policy = "write" } service "web" { policy = "read" } node "a" { policy = "read" }')
    for flags, token, cause in [
        (["-watch-service=wbe"], ROOT, "0 healthy instances"),
        (["-watch-service=web", "-tolerate=2"], ROOT, "no loss could be noticed"),
        (["-watch-service=web"], partly["SecretID"], "ACLs hide instances"),
        (["-for=1m"], ROOT, "need -watch-service"),
    ]:
        done = apply_file(server, "-", *flags, input="a: new", token=token)
        assert done.returncode == 1 and cause in done.stderr
    assert stored(server, "app/")["app/a"] == "old"

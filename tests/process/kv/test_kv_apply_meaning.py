"""After `kv apply`, the keys mean what the file means. HISTORY_SEED=N chooses other files."""

import json
import os
import random

import pytest

from support.access import DENY, ROOT, ask, run, token_for
from support.agent import wait_for
from support.kv_history import apply, apply_file, changes, stored, succeeded, track
from support.sizes import size

pytestmark = pytest.mark.safety

SEED = int(os.environ.get("HISTORY_SEED", "125"))


@pytest.fixture
def server(agents):
    started = agents(config=DENY)
    wait_for(lambda: ask(started, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    return started


def applied(server, text, *flags, **more):
    done = apply_file(server, "-", *flags, input=text, **more)
    assert done.returncode == 0, done.stderr
    return done


def random_map(draw, depth=0):
    return {name: random_value(draw, depth + 1) for name in draw.sample(["a", "ab", "a.b", "b", "0"], draw.randint(0, 4))}


def random_value(draw, depth):
    kind = draw.choice(["value", "list", "map"]) if depth < 3 else "value"
    if kind == "list":
        return [random_value(draw, depth + 1) for _ in range(draw.choice([0, 1, 2, 3, 12 // depth]))]
    return random_map(draw, depth) if kind == "map" else draw.choice(["x", "y", "", None])


def leaves(node, name):
    if not isinstance(node, dict | list):
        return {name: node or ""}
    members = node.items() if isinstance(node, dict) else enumerate(node)
    return {key: value for each, member in members for key, value in leaves(member, f"{name}/{each}").items()}


def merged(old, new):
    if not isinstance(new, dict):
        return new
    kept = {str(at): each for at, each in enumerate(old)} if isinstance(old, list) else old if isinstance(old, dict) else {}
    return kept | {name: merged(kept.get(name), value) for name, value in new.items()}


@pytest.mark.scaled
def test_a_file_replaces_its_lists_and_values_and_with_prune_everything(server):
    draw = random.Random(SEED)
    for number in range(size(60, 1000)):
        first, second = random_map(draw), random_map(draw)
        applied(server, json.dumps(first), "-prune", "-force")
        prunes = number % 3 == 0
        # JSON is YAML too, so a comment chooses the other parser.
        applied(server, "#\n" * (number % 2) + json.dumps(second), "-force", f"-prune={prunes}")
        assert stored(server, "app/") == leaves(second if prunes else merged(first, second), "app"), (first, second)


def test_a_shorter_list_loses_its_items_and_their_fields(server):
    applied(server, "admins: [ann, eve]\nusers: [{name: root, admin: true}, {name: guest}]\ndb: h\nother: 1")
    done = applied(server, "admins: [ann]\nusers: [{name: guest}]\ndb: {host: h}")
    assert '- app/admins/1: "eve"' in done.stdout and "the keys that it deletes cannot be restored" in done.stderr
    assert stored(server, "app/") == {"app/admins/0": "ann", "app/users/0/name": "guest", "app/db/host": "h", "app/other": "1"}
    applied(server, "admins: []")
    assert not stored(server, "app/admins")
    assert "Give -force" in apply_file(server, "-", input="app: 1", prefix="/").stderr


def test_a_folder_replaces_a_value_and_a_file_a_folder(server, tmp_path):
    applied(server, "db: h\nweb: {port: 1}")
    (tmp_path / "conf/db").mkdir(parents=True)
    for name in ("db/host", "web"):
        (tmp_path / "conf" / name).write_text("x")
    assert apply_file(server, tmp_path / "conf").returncode == 0 and stored(server, "app/") == {"app/db/host": "x", "app/web": "x"}


def test_an_equal_key_loses_its_ttl(server):
    ask(server, "PUT", "/v1/kv/app/a?ttl=1h", ROOT, "1")
    assert "~ app/a (TTL)" in applied(server, "a: 1").stdout and "ExpiresAt" not in ask(server, "GET", "/v1/kv/app/a", ROOT).text


def test_only_an_unquoted_null_is_empty(server):
    applied(server, "a: null\nb: ~\nc: NULL\nd: 'null'\ne: !!str null\nnull: x\nf: [~]")
    assert stored(server, "app/") == leaves({"a": "", "b": "", "c": "", "d": "null", "e": "null", "null": "x", "f": [""]}, "app")


def test_what_keys_cannot_express_is_named(server):
    text = f"tls: {{}}\nallowed: []\nten: {[1] * 10}\nrules: {[1] * 11}\ncors: {{'[/api/**]': 1}}"
    refused = apply_file(server, "-", "-strict", input=text)
    assert refused.returncode == 1 and not stored(server, "app/")
    for done in (refused, applied(server, text, "-dry-run"), applied(server, text)):
        for warning in ("line 1: app/tls is an empty map", "app/allowed is an empty list", "app/rules has 11 items", '"[/api/**]"'):
            assert warning in done.stderr
        assert "app/ten" not in done.stderr
    applied(server, "a: [1]", "-strict")


def test_hidden_keys_matter_only_inside_a_list(server):
    applied(server, "admins: [ann, eve]\nsecret: {a: 1}\nusers: [a, b]")
    rules = 'key_prefix "app/" { policy = "write" } key_prefix "app/secret/" { policy = "deny" } key "app/admins/1" { policy = "deny" }'
    token = token_for(server, rules + ' key "app/users/2" { policy = "read" }')["SecretID"]
    applied(server, "users: [a]", token=token)
    assert stored(server, "app/users") == {"app/users/0": "a"}
    succeeded(apply(server, "app/", {"app/users/2": "c"}))
    before = stored(server, "app/")
    for text, cause in (("admins: [bob]", "app/admins cannot be replaced"), ("users: [b]", "Permission denied")):
        done = apply_file(server, "-", input=text, token=token)
        assert done.returncode == 1 and cause in done.stderr and stored(server, "app/") == before
    ask(server, "DELETE", "/v1/kv/app/admins/0", ROOT)
    assert "cannot be replaced" in apply_file(server, "-", input="admins: []", token=token).stderr


def test_a_whole_file_is_one_key(server, tmp_path):
    def put(content, *flags, key="config/shop/data"):
        file.write_bytes(content)
        return run(server, "kv apply", f"-key={key}", *flags, file, token=token)

    file, token = tmp_path / "app.properties", token_for(server, 'key "config/shop/data" { policy = "write" }')["SecretID"]
    track(server, "config/")
    first = b"\xef\xbb\xbfa=1\r\n---\r\nb=2\r\n"
    assert put(first, "-message=why").returncode == 0 and changes(server, "config/")[0]["Message"] == "why"
    assert put(first.replace(b"2", b"3"), "-dry-run").stdout.splitlines()[1:3] == [r'    - 3: "b=2\r\n"', r'    + 3: "b=3\r\n"']
    for done, cause in [
        (put(b""), "is empty"),
        (put(b"a", "-prune"), "need -prefix"),
        (put(b"a", "-prefix=app/"), "give -prefix, or -key"),
        (put(b"a", key="config/"), "names a folder"),
        (put(b"a", key="config/../a"), "empty part"),
    ]:
        assert done.returncode == 1 and cause in done.stderr
    assert ask(server, "GET", "/v1/kv/config/shop/data?raw", ROOT).body == first

    minified = json.dumps({f"name{number}": number for number in range(300)}, separators=",:")
    put(minified.encode())
    column = minified.index('"name200"') + 1
    assert put(minified.replace(":200,", ":7,").encode()).stdout.splitlines()[1:-1] == [
        rf'    - 1:{column}: "\"name200\":200,"',
        rf'    + 1:{column}: "\"name200\":7,"',
    ]


def test_another_format_points_to_one_key(server, tmp_path):
    valid_yaml = "greeting=Hello: world"
    files = {"a.properties": valid_yaml, ".env": valid_yaml, ".env.prod": valid_yaml, "a.TOML": "[a]", "a.conf": "a {\n}"}
    for name, text in (files | {"a.yml": "a: 1\n---\na: 2"}).items():
        (tmp_path / name).write_text(text)
        done = apply_file(server, tmp_path / name)
        assert done.returncode == 1 and "-key" in done.stderr and not stored(server, "app/"), name


def test_a_reader_reviews_and_the_apply_writes_exactly_that(server):
    reader = token_for(server, 'key_prefix "app/" { policy = "read" }')["SecretID"]
    applied(server, "a: 1\nb: 1\ngone: 1")
    text = "a: 2\nb: 1"

    def review(*flags):
        return apply_file(server, "-", "-prune", "-dry-run", *flags, input=text, token=reader)

    plan, shown = json.loads(review("-format=json").stdout), review("-exit-code")
    digest = f"-digest={plan['Digest']}"
    assert (plan["Outcome"], shown.returncode) == ("planned", 2) and digest in shown.stderr and "cannot be restored" in shown.stderr
    assert plan["Digest"] not in review("-hide-values").stderr
    assert apply_file(server, "-", "-prune", input=text, token=reader).returncode == 1

    for flags, edited, hotfix in [([digest], "a: 3\nb: 1", "1"), ([digest], text, "hotfix"), (["-digest="], text, "1")]:
        ask(server, "PUT", "/v1/kv/app/b", ROOT, hotfix)
        done = apply_file(server, "-", "-prune", *flags, input=edited)
        assert done.returncode == 1 and "-digest" in done.stderr and stored(server, "app/")["app/a"] == "1"
    assert "Success" in applied(server, text, "-prune", digest).stdout
    assert applied(server, text, "-prune", digest).stdout == "No changes.\n" and review("-exit-code").returncode == 0

"""Consul's snapshots: a recorded one, and variants of it with other records."""

import hashlib
import io
import json
import pathlib
import struct
import subprocess
import tarfile

import msgpack
import pytest

from support.access import DENY, ROOT, ask, run
from support.agent import BINARY, wait_for
from support.mesh_traffic import api, wait_for_ca

DATA = pathlib.Path(__file__).resolve().parents[2] / "data/consul"
SAMPLE = DATA / "consul-1.14.11.snap"
RECORDED = json.loads((DATA / "answers.json").read_text())
MANAGEMENT = RECORDED["management_token"]
REGISTER, KV, CA_ROOT, CA_KEY, CA_CONFIG, TOKEN, CONFIG_ENTRY = 0, 2, 13, 14, 15, 17, 22


def packed(value):
    return msgpack.packb(value, use_bin_type=False)


def sample_records():
    with tarfile.open(SAMPLE) as archive:
        state = archive.extractfile("state.bin").read()
    values = msgpack.Unpacker(io.BytesIO(state), raw=True)
    values.unpack()
    records = []
    while values.tell() < len(state):
        records.append((values.read_bytes(1)[0], values.unpack()))
    return records


def write_snapshot(path, records, damage=lambda state: state):
    state = packed({"LastIndex": 83}) + b"".join(bytes([kind]) + packed(value) for kind, value in records)
    members = {
        "meta.json": json.dumps({"Version": 1, "ID": "2-83-1", "Index": 83, "Term": 2, "Size": len(state)}).encode(),
        "state.bin": state,
    }
    members["SHA256SUMS"] = "".join(f"{hashlib.sha256(members[name]).hexdigest()}  {name}\n" for name in reversed(members)).encode()
    members["state.bin"] = damage(state)
    with tarfile.open(path, "w:gz", compresslevel=1, format=tarfile.USTAR_FORMAT) as archive:
        for name, content in members.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    return str(path)


def config_entry(kind, **fields):
    return CONFIG_ENTRY, packed(kind) + packed({"Entry": {"Kind": kind, "CreateIndex": 80, "ModifyIndex": 80, **fields}})


def differences(recorded, found, ignored, path=""):
    """Fields that later versions add, and empty ones, do not count."""
    if isinstance(recorded, dict) and isinstance(found, dict):
        for key in recorded.keys() - ignored:
            yield from differences(recorded[key], found.get(key), ignored, f"{path}.{key}")
    elif isinstance(recorded, list) and isinstance(found, list) and len(recorded) == len(found):
        for index, pair in enumerate(zip(recorded, found, strict=True)):
            yield from differences(*pair, ignored, f"{path}[{index}]")
    elif recorded != found and (recorded or found):
        yield f"{path}: {found!r} instead of {recorded!r}"


def replay(server, requests):
    wrong = []
    for each in requests:
        body = json.dumps(each["body"]) if "body" in each else None
        response = ask(server, each["method"], "/v1/" + each["path"], each.get("token", MANAGEMENT), body)
        if response.status != each["status"]:
            wrong.append(f"{each['path']}: {response.status} {response.text}")
        elif response.status == 200:
            wrong += differences(each["answer"], response.json(), {"Hash", *each.get("ignore", [])}, each["path"])
    assert wrong == []


def openssl(*arguments, folder):
    return subprocess.run(["openssl", *arguments], cwd=folder, check=True, capture_output=True, text=True).stdout


def assert_signs_under(server, root, folder):
    leaf = api(server, "GET", "agent/connect/ca/leaf/web", token=MANAGEMENT)["CertPEM"]
    (folder / "leaf.pem").write_text(leaf)
    (folder / "root.pem").write_text(root)
    openssl("verify", "-CAfile", "root.pem", "-untrusted", "leaf.pem", "leaf.pem", folder=folder)


def roots_of(server):
    return api(server, "GET", "connect/ca/roots", token=MANAGEMENT)


def inspect(*arguments):
    return subprocess.run([BINARY, "snapshot", "inspect", *arguments], capture_output=True, text=True, check=False)


def exported_sample(server, folder):
    assert run(server, "snapshot restore", SAMPLE).returncode == 0
    wait_for(lambda: ask(server, "GET", "/v1/agent/self", ROOT).status == 200, what="the configured management token")
    assert run(server, "snapshot save", folder / "own.snap").returncode == 0
    subprocess.run([BINARY, "migrate", "export", "-consul-version=1.14", "-output=consul.snap", "own.snap"], cwd=folder, check=True)
    return folder / "consul.snap"


def piped(agent, *arguments, file=SAMPLE, **more):
    with subprocess.Popen(["cat", file], stdout=subprocess.PIPE) as cat:
        return run(agent, *arguments, stdin=cat.stdout, **more)


@pytest.fixture
def server(agents):
    return wait_for_ca(agents(config=DENY))


@pytest.mark.safety
@pytest.mark.parametrize("way", ["command", "http", "export"])
def test_the_sample_gives_its_recorded_answers_after_a_restore_and_a_restart(server, tmp_path, way):
    if way != "http":
        done = run(server, "snapshot restore", exported_sample(server, tmp_path) if way == "export" else SAMPLE)
        assert (done.returncode, done.stdout) == (0, "Restored snapshot\n"), done.stderr
    else:
        response = ask(server, "PUT", "/v1/snapshot", ROOT, SAMPLE.read_bytes())
        assert (response.status, response.text) == (200, "")
    wait_for(lambda: len(roots_of(server)["Roots"]) == 1, what="the new cluster's own root to go")
    requests = RECORDED["requests"]
    first_write = next(index for index, each in enumerate(requests) if each["path"] == "acl/login")
    replay(server, requests[:first_write])
    assert_signs_under(server, roots_of(server)["Roots"][0]["RootCert"], tmp_path)
    wait_for(lambda: ask(server, "GET", "/v1/agent/self", ROOT).status == 200, what="the configured management token")
    assert "denied" in run(server, "acl tokenless-agents status", token=MANAGEMENT).stdout

    server.kill()
    server.start()
    replay(server, requests)
    assert api(server, "GET", "kv/app/text", token=MANAGEMENT)[0]["ModifyIndex"] > 83
    assert ask(server, "DELETE", "/v1/config/service-resolver/web", MANAGEMENT).status == 500, "its splitter needs the subsets"
    assert not list(server.data_dir.glob("convert-*"))


def test_inspect_counts_consuls_records_and_keys():
    shown = json.loads(inspect("-format=json", "-kvdetails", "-kvdepth=1", str(SAMPLE)).stdout)
    assert (shown["Meta"]["Index"], shown["Meta"]["ID"]) == (83, "2-83-1798183489264")
    counts = {row["Name"]: row["Count"] for row in shown["Stats"]}
    assert counts.items() >= {"Register": 12, "KVS": 9, "ACLToken": 8, "ConfigEntry": 12, "Tombstone": 2}.items()
    assert {row["Name"]: row["Count"] for row in shown["StatsKV"]} == {"app": 7, "locks": 2}


def test_a_pipe_is_read_and_a_truncated_file_is_named(tmp_path):
    command = [BINARY, "snapshot", "inspect", "/dev/stdin"]
    assert subprocess.run(command, input=SAMPLE.read_bytes(), capture_output=True, check=True).stdout.decode() == inspect(SAMPLE).stdout
    for size in (100, SAMPLE.stat().st_size // 2, -4):
        (tmp_path / "cut.snap").write_bytes(SAMPLE.read_bytes()[:size])
        assert "unexpected EOF: the file is truncated" in inspect(tmp_path / "cut.snap").stderr


@pytest.mark.safety
def test_another_datacenters_snapshot_needs_a_deliberate_rename(server, agents, tmp_path):
    records = [(kind, value | {b"Datacenter": b"dc2"} if kind == REGISTER else value) for kind, value in sample_records()]
    strays = [(REGISTER, {"Node": f"stray{n}", "Datacenter": "dc9"}) for n in range(4)]  # the servers' name decides
    file = pathlib.Path(write_snapshot(tmp_path / "dc2.snap", records + strays))
    assert ["Datacenter", "dc2"] in [line.split() for line in inspect(file).stdout.splitlines()]
    assert json.loads(inspect("-format=json", file).stdout)["Meta"]["Datacenter"] == "dc2"
    refusal = 'of datacenter "dc2", but the target is datacenter "dc1"'
    policy = api(server, "PUT", "acl/policy", {"Name": "restore", "Rules": 'acl = "write"'})
    no_agent_read = api(server, "PUT", "acl/token", {"Policies": [{"ID": policy["ID"]}]})["SecretID"]
    for done in (
        run(server, "snapshot restore", "-allow-incomplete", file),
        run(server, "snapshot restore", file, token=no_agent_read),
        piped(server, "snapshot restore", "/dev/stdin", file=file),
        run(server, "migrate verify", f"-snapshot={file}"),
    ):
        assert (done.returncode, done.stdout) == (1, "") and refusal in done.stderr, done.stderr
    response = ask(server, "PUT", "/v1/snapshot", ROOT, file.read_bytes())
    assert response.status == 400 and refusal in response.text
    assert 'but -from-datacenter is "dc3"' in run(server, "snapshot restore", "-from-datacenter=dc3", file).stderr
    assert ask(server, "GET", "/v1/kv/app/text", ROOT).status == 404

    done = run(server, "snapshot restore", "-from-datacenter=dc2", file)
    assert done.returncode == 0 and 'from datacenter "dc2" to "dc1"' in done.stderr
    assert api(server, "GET", "catalog/node/ext-1", token=MANAGEMENT)["Node"]["Datacenter"] == "dc1"
    assert run(server, "migrate verify", f"-snapshot={file}", "-from-datacenter=dc2", token=MANAGEMENT).returncode == 0

    near, far = agents(), agents(config={"datacenter": "dc2"})
    api(near, "PUT", f"agent/join/127.0.0.1:{far.ports['serf_wan']}?wan=1")
    wait_for(lambda: near.get("/v1/kv/app/text?dc=dc2").status == 404)
    reverse = 'of datacenter "dc1", but the target is datacenter "dc2"'
    assert reverse in run(near, "snapshot restore", "-datacenter=dc2", SAMPLE).stderr
    assert reverse in near.put("/v1/snapshot?dc=dc2", SAMPLE.read_bytes()).text
    assert near.put("/v1/snapshot?dc=dc2", file.read_bytes()).status == 200
    assert run(near, "snapshot restore", "-datacenter=dc2", file).returncode == 0
    assert (near.get("/v1/kv/app/text").status, far.get("/v1/kv/app/text").status) == (404, 200)


def test_what_is_left_out_is_reported_by_name_or_number_and_count(server, tmp_path):
    more = [(99, {"A": [1]}), (99, None), (35, b"peer"), (KV, {"Key": "later", "Value": "1", "Shape": "round", "ModifyIndex": 5})]
    more.append((0, {"Node": "theirs", "PeerName": "east"}))
    file = write_snapshot(tmp_path / "more.snap", sample_records() + more)
    expected = ["unknown record type 99: left out (2 records)", "Peering (35): left out (1 record)", 'field "Shape"', "from a peer"]
    done = run(server, "snapshot restore", file)
    assert (done.returncode, done.stdout) == (0, "Restored snapshot, with the warnings above\n")
    response = ask(server, "PUT", "/v1/snapshot", MANAGEMENT, pathlib.Path(file).read_bytes())
    from_pipe = piped(server, "snapshot restore", "/dev/stdin", file=file, token=MANAGEMENT)
    for text in done.stderr, from_pipe.stderr, inspect(file).stderr, response.text, server.log_text():
        assert [each for each in expected if each not in text] == []
    assert ask(server, "GET", "/v1/kv/later?raw", MANAGEMENT).text == "1"


@pytest.mark.safety
def test_a_loss_that_affects_access_must_be_accepted(server, tmp_path):
    more = [
        (TOKEN, {"AccessorID": "a", "SecretID": "legacy-secret", "Rules": 'key "" { policy = "deny" }'}),
        (KV, {"Key": "team", "Namespace": "blue"}),
        config_entry("service-intentions", Name="x", Sources=[{"Name": "y", "Action": "allow", "OnlyAt": "night"}]),
        config_entry("sameness-group", Name="all"),
    ]
    records = [record for record in sample_records() if record[0] not in (CA_KEY, CA_CONFIG)]
    trust_domain = next(value for kind, value in records if kind == CA_ROOT)[b"ExternalTrustDomain"].decode()
    more.append((CA_CONFIG, {"ClusterID": trust_domain, "Provider": "vault", "Config": {"Token": "vault-secret"}}))
    file = write_snapshot(tmp_path / "lossy.snap", records + more)
    expected = ["legacy ACL token", "Enterprise namespace", '"Sources.OnlyAt"', '"sameness-group"', 'provider "vault"', "-accept-loss="]
    done = run(server, "snapshot restore", file)
    response = ask(server, "PUT", "/v1/snapshot", ROOT, pathlib.Path(file).read_bytes())
    assert (done.returncode, response.status) == (1, 500)
    for text in done.stderr, response.text, inspect(file).stderr:
        assert [each for each in expected if each not in text] == []
        assert "-secret" not in text
    assert ask(server, "GET", "/v1/kv/app/text", ROOT).status == 404

    assert run(server, "snapshot restore", "-allow-incomplete", file).returncode == 0
    assert ask(server, "GET", "/v1/acl/token/self", "legacy-secret").status == 403
    assert ask(server, "GET", "/v1/kv/team", MANAGEMENT).status == 404
    roots = roots_of(server)
    assert roots["TrustDomain"] == trust_domain + ".consul"
    assert any(root["Name"] == "Consul CA Primary Cert" and root["SerialNumber"] == 12 and not root["Active"] for root in roots["Roots"])
    assert_signs_under(server, next(root["RootCert"] for root in roots["Roots"] if root["Active"]), tmp_path)


def test_a_secondary_datacenter_goes_on_signing_with_its_intermediate(server, tmp_path):
    records = sample_records()
    root, state = (next(value for kind, value in records if kind == wanted) for wanted in (CA_ROOT, CA_KEY))
    (tmp_path / "ca.pem").write_bytes(root[b"RootCert"])
    (tmp_path / "ca.key").write_bytes(state[b"PrivateKey"])
    for name in "old", "new":
        key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-keyout", f"{name}.key"]
        openssl("req", "-x509", *key, "-subj", f"/CN={name}", "-CA", "ca.pem", "-CAkey", "ca.key", "-out", f"{name}.pem", folder=tmp_path)
    old, new = ((tmp_path / f"{name}.pem").read_bytes() for name in ("old", "new"))
    root[b"IntermediateCerts"] = [old, new]
    state |= {b"IntermediateCert": new, b"PrivateKey": (tmp_path / "new.key").read_bytes()}
    assert run(server, "snapshot restore", write_snapshot(tmp_path / "secondary.snap", records)).returncode == 0
    assert_signs_under(server, root[b"RootCert"].decode(), tmp_path)
    assert "new" in openssl("x509", "-in", "leaf.pem", "-noout", "-issuer", folder=tmp_path)


def test_a_large_one_shows_progress_and_a_damaged_one_replaces_nothing(server, tmp_path):
    keys = [(KV, {"Key": f"bulk/{n}", "Value": b"v" * 1000, "CreateIndex": 7, "ModifyIndex": 8}) for n in range(10_000)]
    api(server, "PUT", "kv/kept", "1")
    for damage, cause in [
        (lambda state: state.replace(b"bulk/9999", b"bulk/XXXX"), "checksum mismatch"),
        (lambda state: state[:-500], "KVS record 10009: unexpected EOF"),
    ]:
        done = run(server, "snapshot restore", write_snapshot(tmp_path / "bad.snap", sample_records() + keys, damage))
        assert done.returncode == 1 and cause in done.stderr, done.stderr
        assert ask(server, "GET", "/v1/kv/kept", ROOT).status == 200
    done = run(server, "snapshot restore", write_snapshot(tmp_path / "large.snap", sample_records() + keys))
    assert done.returncode == 0 and done.stderr.count("%\n") >= 3 and "100%" in done.stderr, done.stderr
    assert len(api(server, "GET", "kv/bulk/?keys", token=MANAGEMENT)) == 10_000


def test_the_ca_configuration_is_restored_as_written_without_its_key(server, tmp_path):
    written = {"LeafCertTTL": "90m", "RotationPeriod": "2160h"}
    config = {b"Config": written | {"PrivateKey": "secret"}}
    records = [(kind, value | config if kind == CA_CONFIG else value) for kind, value in sample_records()]
    done = run(server, "snapshot restore", write_snapshot(tmp_path / "ca.snap", records))
    assert done.returncode == 0, done.stderr
    assert api(server, "GET", "connect/ca/configuration", token=MANAGEMENT)["Config"] == written


@pytest.mark.parametrize(("minutes", "expected"), [(-210, "2098-12-31T20:30:00-03:30"), (-1, "2099-01-01T00:00:00Z")])
def test_an_expiration_time_is_restored_with_its_offset(server, tmp_path, minutes, expected):
    seconds_since_year_1 = 62_135_596_800 + 4_070_908_800
    time = {b"ExpirationTime": struct.pack(">BqIh", 1, seconds_since_year_1, 0, minutes)}
    records = [(kind, value | time if kind == TOKEN else value) for kind, value in sample_records()]
    done = run(server, "snapshot restore", write_snapshot(tmp_path / "offset.snap", records))
    assert done.returncode == 0, done.stderr
    assert api(server, "GET", "acl/token/self", token=MANAGEMENT)["ExpirationTime"] == expected

"""Synthetic snapshots with the fields and kinds of Consul versions after 1.14."""

import re

from process.migration.test_consul_snapshots import KV, MANAGEMENT, REGISTER, config_entry, inspect, sample_records, write_snapshot
from support.access import DENY, run
from support.mesh_traffic import api, wait_for_ca

SESSION = 3


def test_losses_are_accepted_one_by_one(agents, tmp_path):
    server = wait_for_ca(agents(config=DENY))
    more = [config_entry("sameness-group", Name="all"), (KV, {"Key": "team", "Namespace": "blue"})]
    file = write_snapshot(tmp_path / "two.snap", sample_records() + more)
    namespace, group = re.findall(r"-accept-loss=\w+", inspect(file).stderr)
    done = run(server, "snapshot restore", group, file)
    assert done.returncode == 1 and f"{namespace}: KV entry" in done.stderr and "sameness-group" not in done.stderr
    grown = write_snapshot(tmp_path / "grown.snap", more + more)
    assert "(2 records)" in run(server, "snapshot restore", namespace, group, grown).stderr
    many = write_snapshot(tmp_path / "many.snap", [config_entry(f"kind{n}") for n in range(101)])
    listed = re.findall(r"-accept-loss=\w+", inspect(many).stderr)
    assert "-allow-incomplete: ~ and further findings" in run(server, "snapshot restore", *listed, many).stderr
    done = run(server, "snapshot restore", namespace, group, file)
    assert (done.returncode, done.stdout) == (0, "Restored snapshot, with the warnings above\n")


def test_fields_of_later_versions_are_restored_without_a_warning(agents, tmp_path):
    server = wait_for_ca(agents(config=DENY))
    session = "11111111-2222-3333-4444-555555555555"
    service = {"ID": "esm", "Service": "esm", "Ports": [{"Name": "http", "Port": 81, "Default": True}]}
    check = {"CheckID": "alive", "Type": "session", "Status": "passing", "Definition": {"SessionName": "x"}}
    more = [(REGISTER, {"Node": "esm", "Address": "127.0.0.9", **part}) for part in ({}, {"Service": service}, {"Check": check})]
    more.append((SESSION, {"ID": session, "Name": "x", "Node": "esm", "NodeChecks": ["alive"]}))
    more.append(config_entry("proxy-defaults", Name="global", Config={"protocol": "http"}, Protocol="http", Hash=7))
    done = run(server, "snapshot restore", write_snapshot(tmp_path / "later.snap", sample_records() + more))
    assert (done.returncode, done.stdout) == (0, "Restored snapshot\n"), done.stderr
    assert api(server, "GET", "config/proxy-defaults/global", token=MANAGEMENT)["Config"] == {"protocol": "http"}
    assert api(server, "GET", "health/service/esm?passing", token=MANAGEMENT)[0]["Service"]["Port"] == 81
    api(server, "PUT", f"session/destroy/{session}", token=MANAGEMENT)
    assert api(server, "GET", "health/service/esm?passing", token=MANAGEMENT) == []

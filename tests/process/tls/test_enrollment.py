"""Enrollment depends on no host. The invariants are in deploy/agent/enrollment/README.md."""

import contextlib
import json
import re
import shutil
import signal
import socket

import pytest

from support.agent import wait_for
from support.clouds import aws_front, isolated_clouds  # noqa: F401
from support.problems import list_when
from support.sealed import days_ago, logs, own_address, restart, run, sealed_datacenter

ENROLLED = "received a TLS certificate"


@contextlib.contextmanager
def cloud(addresses):
    """Yields a cloud auto-join entry that finds what the list holds at the time."""

    def respond(_):
        items = "".join(f"<item><privateIpAddress>{each}</privateIpAddress></item>" for each in addresses)
        reservations = f"<reservationSet><item><instancesSet>{items}</instancesSet></item></reservationSet>"
        return 200, f"<DescribeInstancesResponse>{reservations}</DescribeInstancesResponse>"

    with aws_front(respond) as api:
        keys = f'region={api.REGION} access_key_id=STATIC secret_access_key="hush/static="'
        yield f"provider=aws tag_key=role tag_value=server {keys} endpoint={api.endpoint}"


def address_of(agent):
    return next(each for each in reversed(agent.command) if str(each).startswith("-bind=")).removeprefix("-bind=")


def launch(dc, name, token, server=False, **settings):
    """A host whose configuration holds the token, without `secure join`."""
    (dc.folder / name).mkdir()
    auto_config = {"enabled": True, "intro_token": token, **settings.pop("auto_config", {})}
    (dc.folder / name / "host.json").write_text(json.dumps({"server": server, "auto_config": auto_config}))
    return dc.start(name, own_address(), wait=False, **settings)


def live_members(dc):
    return {each["Name"] for each in dc.get(dc.first, "/v1/agent/members").json() if each["Status"] == 1}


def rotate_gossip_key(dc):
    [old_key] = json.loads((dc.first.data_dir / "serf" / "local.keyring").read_text())
    new_key = dc.operator("keygen").strip()
    for method, key in (("POST", new_key), ("PUT", new_key), ("DELETE", old_key)):
        wait_for(lambda how=method, key=key: dc.first.request(how, "/v1/operator/keyring", {"Key": key}, dc.headers).status == 200, 60)


def test_a_token_outlives_its_servers_their_root_and_their_gossip_key(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path)
    _, token = dc.new_line("-server", "-uses=10")
    dc.rotate(384)
    rotate_gossip_key(dc)
    second = launch(dc, "second", token, server=True)
    dc.wait_for_voters(2)
    dc.operator("leave")
    assert dc.first.process.wait(60) == 0
    dc.wait_until_serving(second)
    live = address_of(second)

    listed = []
    with cloud(listed) as entry, contextlib.ExitStack() as frozen:
        # In turn, these would take a minute to time out.
        silent = [dc.address, *(own_address() for _ in range(5))]
        for each in silent:
            frozen.enter_context(socket.create_server((each, 8300)))
        by_address = launch(dc, "by-address", token, retry_join=[*silent, f"{live}:8301"])
        logs(by_address, ENROLLED, 40)
        frozen.close()

        by_cloud = launch(dc, "by-cloud", token, server=True, retry_join=[entry])
        logs(by_cloud, "failed to obtain a TLS certificate")
        listed.append(live)
        by_program = launch(dc, "by-program", token, retry_join=[f"exec=echo {live}"])
        for each in (by_address, by_cloud, by_program):
            dc.wait_until_serving(each)


def test_a_token_file_may_hold_the_printed_command_and_a_bad_one_is_explained(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path)
    printed = dc.operator("secure", "token")
    file = tmp_path / "intro-token"
    settings = {"retry_join": [dc.address]}
    for name, text, cause in (
        ("empty", " \n", f"the intro token file {file} is empty"),
        ("truncated", printed[:200], "not a single, complete join token"),
        ("two", printed + dc.operator("secure", "token"), "not a single, complete join token"),
    ):
        file.write_text(text)
        refused = launch(dc, name, "", auto_config={"intro_token_file": str(file)}, **settings)
        assert refused.process.wait(60) == 1
        assert cause in refused.log_text()
    file.write_text("\r\n" + printed.replace("\n", "\r\n"), encoding="utf-16")
    dc.wait_until_serving(launch(dc, "client", "", auto_config={"intro_token_file": str(file)}, **settings))


def test_another_clusters_server_gets_no_token_and_hides_no_refusal(agents, tmp_path):
    dc, other = sealed_datacenter(agents, tmp_path / "a"), sealed_datacenter(agents, tmp_path / "b")
    _, token = dc.new_line()
    dc.operator("secure", "revoke", token)
    client = launch(dc, "client", token, retry_join=[other.address, own_address()])
    logs(client, "the join token has been revoked")
    dc.first.kill()
    logs(client, f"{other.address}:8300: tls: failed to verify certificate")
    assert ENROLLED not in client.log_text()
    problems(other, "enrollment", 0)


def test_clients_find_servers_that_were_rebuilt_on_new_addresses(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path)
    _, token = dc.new_line("-uses=3")
    listed = [dc.address]
    with cloud(listed) as entry:
        clients = [
            launch(dc, "by-retry-join", token, retry_join=[entry]),
            launch(dc, "by-server-addresses", token, auto_config={"server_addresses": [entry]}),
            launch(dc, "stopped", token, auto_config={"server_addresses": [entry]}),
        ]
        for each in clients:
            dc.wait_until_serving(each)
        clients[-1].stop(seconds=60)
        dc.operator("snapshot", "save", tmp_path / "backup.snap")
        dc.first.kill()

        listed[:] = [own_address()]
        shutil.copytree(tmp_path / "first", tmp_path / "rebuilt")
        rebuilt = dc.start("rebuilt", listed[0], wait=False)
        assert rebuilt.process.wait(60) == 1
        rebuilt.command += ["-bootstrap", f"-bootstrap-snapshot={tmp_path / 'backup.snap'}"]
        rebuilt.start(wait=False)
        clients[-1].start(wait=False)
        for each in clients:
            dc.wait_until_serving(each)


@pytest.mark.no_sanitizer("preloads libfaketime")
def test_a_client_whose_certificate_expired_enrolls_with_its_current_token(agents, tmp_path):
    clock_file, token_file = tmp_path / "clock", tmp_path / "token"
    clock_file.write_text("+0d")
    clock = {**days_ago(0), "FAKETIME_TIMESTAMP_FILE": str(clock_file), "FAKETIME_CACHE_DURATION": "1"}
    del clock["FAKETIME"]
    dc = sealed_datacenter(agents, tmp_path)
    token_file.write_text(dc.new_line("-uses=4")[1])
    dc.clock = clock
    clients = [launch(dc, name, "", auto_config={"intro_token_file": str(token_file)}) for name in ("a", "b", "c", "revoked")]
    for each in clients:
        dc.wait_until_serving(each)
    running, stopped, suspended, revoked = clients
    stopped.stop(seconds=60)
    suspended.process.send_signal(signal.SIGSTOP)
    try:
        wait_for(lambda: "c" not in live_members(dc), 60, what="its failure")
        rotate_gossip_key(dc)
        restart([dc.first], days_ago(-100))
        _, token = dc.new_line("-uses=4")
        dc.operator("acl", "node", "revoke", "revoked")
        token_file.write_text(token)
        (tmp_path / "later").write_text("+100d")
        (tmp_path / "later").rename(clock_file)
    finally:
        suspended.process.send_signal(signal.SIGCONT)
    stopped.start(wait=False)
    wait_for(lambda: {"a", "b", "c"} <= live_members(dc), 60, what="their return")
    for each in (running, stopped, suspended):
        wait_for(lambda each=each: each.log_text().count(ENROLLED) == 2, 60, what="a second enrollment")
        dc.wait_until_serving(each)
    logs(revoked, 'node "revoked" has been revoked')
    assert revoked.log_text().count(ENROLLED) == 1


def problems(dc, kind, count):
    def of_kind(found):
        return [each for each in found["Problems"] if each["Kind"] == kind]

    return of_kind(list_when(dc.first, lambda found: len(of_kind(found)) == count, token=dc.token))


def test_refused_enrollments_are_one_warning(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path)
    dc.join("client")
    for name in ("late", "later"):
        logs(launch(dc, name, dc.line[1]), "maximum number of uses")
    [refused] = problems(dc, "enrollment", 1)
    assert refused["Severity"] == "warning" and "troupe secure token" in refused["NextStep"]
    assert re.search(r'"later?": the join token has reached its maximum number of uses', refused["Detail"])
    status = run("status", **dc.environment()).stdout
    assert "refuses to enroll" in status and dc.line[1].split(".")[-1] not in status + dc.first.log_text()


@pytest.mark.no_sanitizer("preloads libfaketime")
def test_a_token_in_use_warns_before_it_expires(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path, clock=days_ago(25))
    used, _unused = (dc.new_line("-uses=100", "-ttl=720h") for _ in range(2))
    dc.join("client", line=used).stop(seconds=60)
    problems(dc, "join_token", 0)
    restart([dc.first])
    [expiring] = problems(dc, "join_token", 1)
    assert expiring["Severity"] == "warning" and "expires soon" in expiring["Title"] and "1 of 100 uses" in expiring["Detail"]
    dc.operator("secure", "revoke", used[1])
    problems(dc, "join_token", 0)

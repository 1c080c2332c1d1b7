"""Whom an agent joins: addresses, and programs that print them."""
import subprocess

import pytest

from support.agent import BINARY, wait_for


def program(folder, text):
    file = folder / "find"
    file.write_text("#!/bin/sh\n" + text)
    file.chmod(0o755)
    return file


def members(agent):
    return sorted(member["Name"] for member in agent.get("/v1/agent/members").json())


def test_a_program_tells_whom_to_join_once_it_can(agents, tmp_path):
    server = agents()
    known = tmp_path / "known"
    file = program(tmp_path, f'''echo "asked for $1 and $2" >&2
[ -e {known} ] || {{ echo "nobody is known
yet" >&2; exit 3; }}
cat {known}
''')
    client = agents("-node=n2", f"-retry-join=exec={file}  a=b secret", "-retry-interval=100ms", server=False, wait=False)
    wait_for(lambda: "exit code 3: asked for a=b and secret nobody is known yet" in client.log_text(),
             what="the program's words")
    known.write_text("not-an-address")
    wait_for(lambda: '"not-an-address" is not an IP address' in client.log_text(), what="a refusal of what is none")
    next_one = tmp_path / "next"
    next_one.write_text(f"127.0.0.1:{server.ports['serf_lan']}\n[::1]:1 ")
    next_one.rename(known)
    wait_for(lambda: members(client) == ["n1", "n2"], what="both in the pool")


def test_a_program_that_never_ends_does_not_hold_up_the_agent(agents, tmp_path):
    file = program(tmp_path, f"echo $$ > {tmp_path}/pid\nexec sleep 1000\n")
    client = agents("-node=n2", f"-retry-join=exec={file}", server=False, wait=False)
    pid = wait_for(lambda: (tmp_path / "pid").read_text().strip(), what="the program")
    assert client.get("/v1/agent/self").status == 200
    client.stop(seconds=5)
    assert subprocess.run(["kill", "-0", pid], stderr=subprocess.DEVNULL).returncode != 0, "it goes on"


@pytest.mark.parametrize("entry, named", [("provider=linode tag_name=x", "provider=linode is not supported"),
                                          ("exce=/bin/true", '"exce=" is not known')])
def test_what_cannot_be_asked_is_refused_at_the_start(tmp_path, entry, named):
    ended = subprocess.run([BINARY, "agent", "-bind=127.0.0.1", f"-data-dir={tmp_path}", f"-retry-join={entry}"],
                           capture_output=True, text=True, timeout=20)
    assert ended.returncode == 1
    assert f"retry_join: {named}" in ended.stderr and ended.stderr.count("\n") == 1

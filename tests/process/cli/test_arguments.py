"""No command drops a word in silence."""

import json
import os
import shlex
import subprocess

import pytest

from support.agent import BINARY, wait_for
from support.command import command

REGISTER_HELP = "See `troupe services register -help`."


@pytest.fixture
def agent(agents):
    started = agents()
    assert started.put("/v1/agent/service/register", {"Name": "web", "Port": 80}).status == 200
    wait_for(lambda: "web" in started.get("/v1/catalog/services").json(), what="the service")
    return started


def typed(agent, line):
    done = command(agent, *shlex.split(line))
    return done.returncode, done.stdout, done.stderr


def maintenance(agent):
    return {name: check["Notes"] for name, check in agent.get("/v1/agent/checks").json().items()}


@pytest.mark.parametrize(
    ("line", "error", "suggestion"),
    [
        (
            "maint -enable -reason new disk -service=web",
            'unexpected argument "disk"',
            "If the value of -reason has several words, put it in quotes.",
        ),
        ("maint -enable web", 'unexpected argument "web"', "Is it the value of -service?"),
        ("maint web -enable", 'unexpected argument "web"', "Is it the value of -service?"),
        ("maint -enable -reason -service=web", "-reason has no value, and would take -service as one", "Write -reason=VALUE."),
        ("maint -enable false", '"false" is not read as the value of -enable', "Write -enable=false."),
        ("kv put -base64 false a", '"false" is not read as the value of -base64', "Write -base64=false."),
        ("kv put a new disk", 'unexpected argument "disk"', "If DATA has several words, put it in quotes."),
        ("kv put a 1 -token=secret", 'unexpected argument "-token=..."', "Put options before the arguments."),
        ("kv put '' 1", "missing KEY argument", "See `troupe kv put -help`."),
        (
            "keyring -install= pUqJrVyVRj5jsiYEkM/tFQ==",
            'unexpected argument "pUqJrVyV..."',
            "If the value of -install has several words, put it in quotes.",
        ),
        (
            "operator autopilot set-config cleanup-dead-servers",
            'unexpected argument "cleanup-dead-servers"',
            "Did you mean -cleanup-dead-servers?",
        ),
        (
            "acl token create -description deploy token",
            'unexpected argument "token"',
            "If the value of -description has several words, put it in quotes.",
        ),
        ("operator raft remove-peer 127.0.0.1:8300", 'unexpected argument "127.0.0.1:8300"', "Is it the value of -address?"),
        ("services register -name=w -tag a b", '"b" is read as a file, on whose services -name has no effect', REGISTER_HELP),
        ("services register -name=w -check-http=/health", "-check-http needs a URL, such as http://localhost:8080/health", REGISTER_HELP),
        ("services register -name=w -check-http=", "-check-http needs a URL, such as http://localhost:8080/health", REGISTER_HELP),
        ("services register -name=w -check-tcp=8500", "-check-tcp needs host:port, such as localhost:8080", REGISTER_HELP),
        ("data-dir export here", "missing FILE argument", "See `troupe data-dir export -help`."),
    ],
)
def test_a_word_that_may_change_a_write_is_refused(agent, line, error, suggestion):
    assert typed(agent, line) == (1, "", f"Error: {error}\n{suggestion}\n")
    assert maintenance(agent) == {} and agent.get("/v1/kv/?recurse").status == 404


def test_a_word_that_changes_no_write_is_a_warning(agent):
    nodes = typed(agent, "catalog nodes")[1]
    assert typed(agent, "catalog nodes web") == (0, nodes, 'Warning: ignoring the argument "web". Is it the value of -service?\n')
    assert typed(agent, "maint web")[:2] == (0, "")
    assert typed(agent, "maint -enable true '' -reason=a -reason=b -service=web")[::2] == (
        0,
        "Warning: only the last value of -reason is used\n"
        'Warning: "true" is not read as the value of -enable. Write -enable=true.\n'
        'Warning: ignoring the argument ""\n',
    )
    assert maintenance(agent) == {"_service_maintenance:web": "b"}


def test_flags_may_follow_arguments_but_not_text(agent):
    assert typed(agent, "kv put app/a -5")[::2] == (0, "")
    assert typed(agent, "kv put app/b -cas")[::2] == (0, 'Warning: "-cas" is read as DATA. Put options before the arguments.\n')
    assert typed(agent, "kv put -cas -- false -cas")[::2] == (0, "")
    assert typed(agent, "kv get app/ -recurse") == (0, "app/a:-5\napp/b:-cas\n", "")
    assert "did you mean -recurse?" in typed(agent, "kv get app/ -recusre")[2]
    assert typed(agent, "kv get app/ -h")[1].startswith("Usage: troupe kv get")
    assert typed(agent, "kv delete -- -recurse") == (0, "Success! Deleted key: -recurse\n", "")
    assert typed(agent, "lock app/lock echo -n -verbose") == (0, "-verbose", "")


def test_help_never_runs_the_command(agent):
    code, out, err = typed(agent, "help kv put a")
    assert (code, out, err) == (0, typed(agent, "kv put -h")[1], 'Warning: ignoring "a" and what follows\n')
    assert agent.get("/v1/kv/a").status == 404


def test_kv_and_services_have_list_commands_and_json(agent):
    assert typed(agent, "kv list -format=json") == (0, "[]\n", "")
    for key in ("app/a", "app/db/b"):
        assert agent.put(f"/v1/kv/{key}", "1").status == 200
    assert typed(agent, "kv list app/") == (0, "app/a\napp/db/\n", "")
    assert typed(agent, "kv list -recurse") == (0, "app/a\napp/db/b\n", "")
    for words, path in (("app/a", "app/a"), ("-recurse app/", "app/?recurse"), ("-keys", "?keys&separator=/")):
        assert json.loads(typed(agent, f"kv get -format=json {words}")[1]) == agent.get(f"/v1/kv/{path}").json()
    assert typed(agent, "kv get -format=json missing")[:2] == (1, "")
    assert typed(agent, "services list") == (0, "consul\nweb\n", "")


def test_a_service_is_registered_with_health_checks(agent, closed_port):
    checks = f"-check-http=http://127.0.0.1:{agent.port}/v1/status/leader -check-tcp=127.0.0.1:{closed_port} -check-interval=1s"
    assert typed(agent, f"services register -name=db {checks}") == (0, "Registered service: db\n", "")

    def results():
        return {
            (each["Type"], each["Status"], each["Interval"]) for each in agent.get("/v1/agent/checks").json().values() if each["Output"]
        }

    wait_for(lambda: results() == {("http", "passing", "1s"), ("tcp", "critical", "1s")}, what="both results")
    assert typed(agent, "services register -name=db -check-interval=1s")[0] == 1
    assert typed(agent, f"services register -name=db -check-tcp=127.0.0.1:{agent.port}")[0] == 0
    assert [each["Type"] for each in agent.get("/v1/agent/checks").json().values()] == ["tcp"]


def test_a_modify_index_is_refused_without_cas(agent, tmp_path):
    (tmp_path / "web.hcl").write_text('Kind = "service-defaults"\nName = "web"')
    for line in ("kv put -modify-index=1 a 9", f"config write -modify-index=1 {tmp_path}/web.hcl"):
        code, _, err = typed(agent, line)
        assert code == 1 and "-modify-index without -cas" in err
    assert agent.get("/v1/kv/a").status == agent.get("/v1/config/service-defaults/web").status == 404


def test_doubtful_words_are_named(agent, tmp_path):
    assert typed(agent, "kv put -session=abc a 1")[::2] == (0, "Warning: -session has no effect without -acquire or -release\n")
    assert typed(agent, "kv list -recurse false")[2] == 'Warning: "false" is read as PREFIX. To set the option, write -recurse=false.\n'
    assert typed(agent, "maint -enable -reason '-token=x rotated'")[::2] == (0, "")
    assert 'did you mean "kv put"' in typed(agent, "kv set a b")[2]
    words = [BINARY, "agent", f"-data-dir={tmp_path}", "-bind=127.0.0.1", "-retry-join", "-server"]
    done = subprocess.run(words, env=os.environ | {"TROUPE_VALIDATE_ONLY": "1"}, capture_output=True, text=True, check=True)
    assert "Warning: -retry-join has no value, and would take -server as one" in done.stderr


def test_the_version_begins_with_the_name_that_was_called():
    own, consul = (subprocess.check_output([name, "version"], executable=BINARY, text=True).splitlines() for name in ("troupe", "consul"))
    assert consul[0].startswith("Consul v") and own == [consul[1].replace("Revision troupe-", "troupe "), *consul]

"""The commands of the README, as written, and the reader itself. faults/reader.py has the conventions."""

import pytest

from faults.manual.steps import assert_not_run
from faults.reader import ROOT, commands


def test_commands_that_other_tests_run_are_on_their_pages():
    assert_not_run("install.md", "    apt install ./troupe_")  # tests/package
    assert_not_run(ROOT / "README.md", "    deploy/run")  # tests/package
    assert_not_run(ROOT / "README.md", "    tests/run")


def test_a_block_is_split_into_commands_and_expected_output():
    block = "# On 10.0.0.2\na \\\n  b\n\nc '{\n}'   # => it's there\n"
    assert commands(block) == [("a \\\n  b", None), ("c '{\n}'", "it's there")]


@pytest.mark.parametrize("command", ["troupe kv get missing", "curl localhost:8500/v1/kv/missing", "export A=$(false)"])
def test_a_failing_command_fails_the_guide(reader, development_server, command):
    with pytest.raises(AssertionError):
        reader.type(command)


def test_the_readme(reader, development_server):
    reader.follow("../../README.md")

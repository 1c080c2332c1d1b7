"""tidy/check_unity.py on a build folder with one group of two files."""

import json
import subprocess
import sys

import pytest

from runner.paths import TESTS

PRIVATE = "namespace {\nint folded(const char* text) {\n  return text[0] == '}';\n}\n}"


@pytest.mark.parametrize(
    "namespace, second, finding",
    [
        ("a", "static std::vector<int> folded(int);", "each has a private folded"),
        ("a", "namespace {\nstruct folded : base {};\n}", "each has a private folded"),
        ("a::b", '#include "messages/text/ascii.hpp"\nauto name = folded("A");', "may take the place"),
        ("a", '#include "messages/text/ascii.hpp"\nauto name = messages::folded("A");', None),
        ("a", "namespace {\nstruct other {\n  int folded;\n};\n}", None),
        ("b", PRIVATE, None),
    ],
)
def test_a_private_name_that_would_leak_is_reported(tmp_path, namespace, second, finding):
    (tmp_path / "first.cpp").write_text(f"namespace a {{\n{PRIVATE}\n}}\n")
    (tmp_path / "second.cpp").write_text(f"namespace {namespace} {{\n{second}\n}}\n")
    (unit := tmp_path / "unity/unit.cpp").parent.mkdir()
    unit.write_text(f"#include <{tmp_path}/first.cpp>\n#include <{tmp_path}/second.cpp>\n")
    (tmp_path / "compile_commands.json").write_text(json.dumps([{"file": str(unit), "command": "c++ -o CMakeFiles/a.dir/unit.o"}]))
    done = subprocess.run([sys.executable, TESTS / "tidy/check_unity.py", tmp_path], capture_output=True, text=True, check=False)
    assert done.returncode == bool(finding)
    assert (finding or "no private name leaks") in done.stdout + done.stderr

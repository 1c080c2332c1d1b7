"""tests/coverage/report.py, on a small program."""

import subprocess
import sys

from runner.paths import TESTS

SOURCES = {
    "storage/log/main.c": "int main(int count, char** words) {\n  if (count > 1)\n    return 1;\n  return 0;\n}\n",
    "actors/unlinked.c": "int unlinked(void) { return 1; }\n",
    "tests/ignored.c": "int ignored(void) { return 1; }\n",
}


def test_lines_that_never_ran_are_counted_and_listed(tmp_path):
    build = tmp_path / "build"
    build.mkdir()
    for name, text in SOURCES.items():
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_text(text)
        subprocess.run(["gcc", "--coverage", "-c", f"../{name}"], cwd=build, check=True)
    subprocess.run(["gcc", "--coverage", "main.o"], cwd=build, check=True)
    report = [sys.executable, TESTS / "coverage/report.py", tmp_path, build]
    assert "no coverage data" in subprocess.run(report, capture_output=True, text=True, check=False).stderr
    subprocess.run([build / "a.out"], check=True)
    rows = dict(line.split()[:2] for line in subprocess.check_output(report, text=True).splitlines()[:-1])
    assert rows == {"actors": "0.0%", "storage": "75.0%", "storage/log": "75.0%", "total": "60.0%"}
    assert (build / "uncovered.txt").read_text().split() == ["actors/unlinked.c:1", "storage/log/main.c:3"]

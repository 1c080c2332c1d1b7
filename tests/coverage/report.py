"""Prints line coverage by folder, and lists the other lines in BUILD/uncovered.txt:  report.py SOURCES BUILD"""

import collections
import json
import pathlib
import subprocess
import sys

PRODUCT = {"actors", "deploy", "gateway", "messages", "storage"}


def read_lines(root, build):
    """By file and line, whether it ran in any unit or template instance."""
    files = collections.defaultdict(lambda: collections.defaultdict(bool))
    # Every unit has notes. Only those that ran have counters.
    for notes in build.rglob("*.gcno"):
        done = subprocess.run(["gcov", "--json-format", "--stdout", notes], cwd=build, capture_output=True, check=False)
        if done.returncode != 0:
            sys.exit(done.stderr.decode())
        for source in json.loads(done.stdout)["files"]:
            path = (build / source["file"]).resolve()
            if path.is_relative_to(root) and (name := path.relative_to(root)).parts[0] in PRODUCT:
                for line in source["lines"]:
                    files[name][line["line_number"]] |= line["count"] > 0
    return files


def main(root, build):
    files = read_lines(root, build)
    folders = collections.defaultdict(list)
    for name, lines in files.items():
        for folder in {"total", name.parts[0], "/".join(name.parent.parts[:2])}:
            folders[folder] += lines.values()
    if not any(folders["total"]):
        sys.exit(f"{build} has no coverage data")
    for folder, lines in sorted(folders.items()):
        print(f"{folder:32} {sum(lines) / len(lines):6.1%} of {len(lines):6} lines")
    uncovered = build / "uncovered.txt"
    missed = sorted((name, number) for name, lines in files.items() for number, ran in lines.items() if not ran)
    uncovered.write_text("".join(f"{name}:{number}\n" for name, number in missed))
    print(f"Uncovered lines: {uncovered}")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*(pathlib.Path(each).resolve() for each in sys.argv[1:]))

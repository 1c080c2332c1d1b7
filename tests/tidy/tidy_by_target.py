#!/usr/bin/env python3
"""Runs clang-tidy once per build target:  tidy_by_target.py DATABASE_FOLDER HEADER_PATTERN FILE...

Nearly all of its time goes into library headers, which the files of a target share. A target that fails is checked
again file by file, and that result counts: private names of two files may collide.
"""

import collections
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys


def tidy(database, pattern, file):
    command = ["clang-tidy", "-p", str(database), "--quiet", f"--header-filter={pattern}", str(file)]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def entries_by_target(database, files):
    wanted = {str(pathlib.Path(file).absolute()) for file in files}
    targets = collections.defaultdict(list)
    for entry in json.loads((database / "compile_commands.json").read_text()):
        if entry["file"] in wanted:
            wanted.remove(entry["file"])
            targets[re.search(r"CMakeFiles/([^/]+)\.dir/", entry["command"])[1]].append(entry)
    return targets


def mirror_folder(root, file):
    """The file's folder below `root`, with the same .clang-tidy files above it."""
    relative = pathlib.Path(file).parent.relative_to(pathlib.Path.cwd())
    (root / relative).mkdir(parents=True, exist_ok=True)
    for folder in (relative, *relative.parents):
        if (folder / ".clang-tidy").exists():
            shutil.copy(folder / ".clang-tidy", root / folder)
    return root / relative


def passes_together(root, header_pattern, entries):
    folder = mirror_folder(root, entries[0]["file"])
    joined, first = folder / "joined.cpp", entries[0]
    joined.write_text("".join(f'#include "{entry["file"]}"  // NOLINT(bugprone-suspicious-include)\n' for entry in entries))
    command = {**first, "file": str(joined), "command": first["command"].replace(f"-c {first['file']}", f"-c {joined}")}
    (folder / "compile_commands.json").write_text(json.dumps([command]))
    return tidy(folder, "|".join([header_pattern, *(entry["file"] for entry in entries)]), joined).returncode == 0


def main(database, header_pattern, *files):
    database = pathlib.Path(database).absolute()

    def check(target, entries):
        if len(entries) > 1 and passes_together(database / "targets" / target, header_pattern, entries):
            return True
        failed = [done for entry in entries if (done := tidy(database, header_pattern, entry["file"])).returncode != 0]
        for done in failed:
            print(done.stdout or done.stderr, flush=True)
        return not failed

    targets = entries_by_target(database, files)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        passed = list(pool.map(check, targets.keys(), targets.values()))
    print(f"clang-tidy: {sum(passed)} of {len(passed)} targets are clean")
    return 0 if passed and all(passed) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))

#!/usr/bin/env python3
"""Lists the source tree, with or without git:  source_files.py [cpp|python|shell]"""

import fnmatch
import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
SUFFIXES = {".cpp": "cpp", ".hpp": "cpp", ".py": "python", ".sh": "shell"}
SHEBANGS = {"python": rb"#!.*python", "shell": rb"#!.*\b(ba)?sh\b"}


def walk(root):
    """Supports only the .gitignore at the root, and only patterns for a file or folder name."""
    patterns = (root / ".gitignore").read_text().splitlines()

    def is_ignored(name):
        return any(fnmatch.fnmatch(name, pattern) for pattern in patterns)

    for folder, subfolders, files in os.walk(root):
        subfolders[:] = [name for name in subfolders if not is_ignored(f"{name}/")]
        yield from (os.path.relpath(f"{folder}/{name}", root) for name in files if not is_ignored(name))


def language_of(file):
    if file.suffix:
        return SUFFIXES.get(file.suffix)
    with file.open("rb") as text:
        first_line = text.readline(100)
    return next((language for language, shebang in SHEBANGS.items() if re.match(shebang, first_line)), None)


def source_files(language=None, root=ROOT):
    """The sorted, root-relative names of the files that are not ignored."""
    if (root / ".git").exists():
        names = subprocess.check_output(["git", "ls-files", "-coz", "--exclude-standard"], cwd=root, text=True).split("\0")
    else:
        names = walk(root)
    return sorted(name for name in names if (root / name).is_file() and (not language or language_of(root / name) == language))


if __name__ == "__main__":
    print(*source_files(*sys.argv[1:2]), sep="\n")

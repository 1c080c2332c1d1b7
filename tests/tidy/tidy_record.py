"""The contents with which files have passed clang-tidy. The record is checked in, so that a fresh clone has it."""

import hashlib

NAME = "tests/tidy/passed_cpp"


class Record:
    def __init__(self, root, tool):
        self.root, self.tool, self.file = root, tool, root / NAME
        lines = self.file.read_text(errors="replace").splitlines() if self.file.exists() else []
        # A line that is no entry, such as a merge's marker, matches no file.
        self.passed = {root / name: key for key, _, name in (line.partition(" ") for line in lines)}

    def key(self, file):
        settings = [folder / ".clang-tidy" for folder in file.parents if folder.is_relative_to(self.root)]
        contents = [each.read_bytes() for each in (file, *settings) if each.exists()]
        return hashlib.sha256(b"\0".join([self.tool.encode(), *contents])).hexdigest()[:16]

    def has_passed(self, file):
        return self.passed.get(file) == self.key(file)

    def update(self, keys, failed):
        """`keys` are from before the check, so a file that was edited meanwhile has not passed. Returns whether it has changed."""
        passed = {file: key for file, key in (self.passed | keys).items() if file.is_file() and file not in failed}
        if has_changed := passed != self.passed:
            self.passed = passed
            self.file.write_text("".join(f"{key} {file.relative_to(self.root)}\n" for file, key in sorted(passed.items())))
        return has_changed

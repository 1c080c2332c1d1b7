"""Remembers which translation units have passed clang-tidy, by content, so that all checkouts share the results."""

import hashlib
import os
import pathlib
import time

UNUSED_SECONDS_MAX = 30 * 24 * 3600


class Cache:
    def __init__(self, root, build, tool):
        self.root, self.build, self.tool = root, build, tool
        self.folder = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "troupe" / "clang-tidy"
        self.folder.mkdir(parents=True, exist_ok=True)
        self.digests = {}
        for entry in self.folder.iterdir():
            if time.time() - entry.stat().st_mtime > UNUSED_SECONDS_MAX:
                entry.unlink(missing_ok=True)

    def portable(self, text):
        return str(text).replace(str(self.build), "<build>").replace(str(self.root), "<root>")

    def digest(self, file):
        status = file.stat()
        version = file, status.st_mtime_ns, status.st_size
        if version not in self.digests:
            self.digests[version] = hashlib.sha256(file.read_bytes()).hexdigest()
        return self.digests[version]

    def key(self, unit):
        folders = {folder for file in unit.checked for folder in file.parents if folder.is_relative_to(self.root)}
        configurations = [file for folder in folders if (file := folder / ".clang-tidy").exists()]
        contents = sorted(f"{self.portable(file)} {self.digest(file)}" for file in (*unit.inputs, *configurations))
        parts = [self.tool, *map(self.portable, (unit.file, *unit.flags, *unit.checked)), *contents]
        return hashlib.sha256("\0".join(parts).encode()).hexdigest()

    def has(self, key):
        if found := (self.folder / key).exists():
            (self.folder / key).touch()
        return found

    def add(self, unit, key):
        """`key` is from before the check: a file that was edited meanwhile has not passed."""
        if self.key(unit) == key:
            (self.folder / key).touch()

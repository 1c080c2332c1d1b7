"""The checks see the same files in a clone and in a source archive."""

import shutil
import subprocess

import pytest

from support.source_files import ROOT, source_files

SOURCES = {"a b/ü.cpp": "", "deploy/build": "#!/usr/bin/env bash\n", "deploy/demo": "#!/usr/bin/env python3\n"}
IGNORED = {"build-debug/a.cpp": "", "deploy/__pycache__/a.pyc": "", "compile_commands.json": ""}


@pytest.mark.parametrize("with_git", [True, False])
def test_sources_are_listed_and_ignored_files_are_not(tmp_path, with_git):
    root = tmp_path / "my src"
    for name, text in (SOURCES | IGNORED).items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    shutil.copy(ROOT / ".gitignore", root)
    if with_git:
        subprocess.run(["git", "init", "-q", root], check=True)
    assert source_files(root=root) == [".gitignore", *SOURCES]
    assert [source_files(language, root) for language in ("cpp", "shell", "python")] == [[name] for name in SOURCES]

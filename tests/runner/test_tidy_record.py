"""Which files clang-tidy checks again."""

import shutil

import pytest
from tidy.tidy_record import NAME, Record


@pytest.fixture
def clone(tmp_path):
    """A copy, at another path, of a tree whose two files have passed."""
    root = tmp_path / "original"
    (root / NAME).parent.mkdir(parents=True)
    for name in ("a.cpp", "tests/b c.cpp", ".clang-tidy"):
        (root / name).write_text(name)
    record = Record(root, "tool")
    assert record.update({file: record.key(file) for file in root.rglob("*.cpp")}, failed=set())
    return shutil.copytree(root, tmp_path / "clone")


def pending(root, tool="tool"):
    return sorted(file.stem for file in root.rglob("*.cpp") if not Record(root, tool).has_passed(file))


@pytest.mark.parametrize(
    "written, expected",
    [
        ("README.md", []),
        ("a.cpp", ["a"]),
        ("new.cpp", ["new"]),
        ("tests/.clang-tidy", ["b c"]),
        (".clang-tidy", ["a", "b c"]),
        (NAME, ["a", "b c"]),
    ],
)
def test_a_clone_checks_only_what_has_changed(clone, written, expected):
    (clone / written).write_text("=======")
    assert pending(clone) == expected


def test_another_version_checks_everything(clone):
    assert pending(clone, "newer tool") == ["a", "b c"]


def test_a_file_that_fails_or_is_edited_during_the_check_has_not_passed(clone):
    record = Record(clone, "tool")
    keys = {file: record.key(file) for file in clone.rglob("*.cpp")}
    (clone / "a.cpp").write_text("edited")
    record.update(keys, failed={clone / "tests/b c.cpp"})
    assert pending(clone) == ["a", "b c"]

"""What every artifact's licence notices must cover."""

import re


def assert_covered(docs, shipped):
    """`docs` is the folder with `copyright`; `shipped` has the names of other people's files."""
    assert "Envoy" in (docs / "copyright").read_text()
    folder = docs / "third-party"
    assert "Apache License" in (folder / "common-licenses/Apache-2.0").read_text()
    rows = [line.split() for line in (folder / "INDEX").read_text().splitlines() if not line.startswith("#")]
    package_of = {file: package for file, package, _source, _version in rows}
    assert len(shipped) > 20
    assert set(shipped) - set(package_of) == set()
    # Compiled into the program.
    assert {"version.hpp", "libstdc++.a", "libgcc.a", "libbacktrace.a", "libiberty.a"} <= set(package_of)
    assert "Boost Software License" in (folder / f"{package_of['version.hpp']}.copyright").read_text()
    assert "@codemirror/view" in (folder / "web-ui.copyright").read_text()
    for package in set(package_of.values()):
        assert re.search("copyright|licen[sc]e", (folder / f"{package}.copyright").read_text(errors="replace"), re.I), package


def elf_files(folder):
    def is_elf(path):
        with open(path, "rb") as file:
            return file.read(4) == b"\x7fELF"

    return {path.name for path in folder.rglob("*") if not path.is_symlink() and path.is_file() and is_elf(path)}

"""deploy/release. tests/roots/test_first_run.py runs it with the optimized build."""

import csv
import os
import re
import subprocess
import tarfile

import pytest

from package.notices import elf_files
from support.agent import BINARY
from support.kubernetes import IS_INSTALLED, PROGRAMS, WHY_NOT
from support.source_files import ROOT

RELEASE = ROOT / "deploy/release"


def run(*words, **more):
    return subprocess.run(words, capture_output=True, text=True, check=False, **more)


def output(*words, **more):
    done = run(*words, **more)
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.fixture(scope="module")
def version():
    return re.search(r"^troupe (\S+)", output(BINARY, "version"), re.M)[1]


def only(folder, pattern):
    [file] = folder.glob(pattern)
    return file


def test_the_files_are_of_one_version_and_build_and_have_checksums(release, version, tmp_path):
    package, tarball = only(release, f"troupe_{version}+*.deb"), only(release, f"troupe_{version}_linux_*.tar.gz")
    assert output("dpkg-deb", "--field", package, "Version").startswith(f"{version}+")
    output("tar", "-xf", tarball, "-C", tmp_path)
    top = tmp_path / f"troupe-{version}"
    assert f"troupe {version}\n" in output(top / "bin/troupe", "version")
    build_id = re.search(r"Build ID: (\w+)", output("readelf", "--notes", top / "lib/troupe.elf"))[1]
    expected = {package.name, tarball.name, f"troupe-{version}.tgz", f"troupe_{build_id}.debug", "libraries.tsv"}
    assert set(os.listdir(release)) == expected | {"SHA256SUMS"}
    assert set(output("sha256sum", "-c", "SHA256SUMS", cwd=release).splitlines()) == {f"{name}: OK" for name in expected}

    with open(release / "libraries.tsv") as table:
        rows = {row["name"]: row for row in csv.DictReader(table, delimiter="\t")}
    assert all(all(row.values()) for row in rows.values())
    assert elf_files(top) - {"troupe", "troupe.elf"} <= {name for row in rows.values() for name in row["files"].split()}
    assert rows["lmdb"]["version"] == output("dpkg-query", "--show", "--showformat=${source:Version}", "liblmdb0")
    assert (rows["lmdb"]["licence"], rows["openssl"]["licence"], rows["yaml"]["licence"]) == ("OLDAP-2.8", "Apache-2.0", "ISC")
    assert f"xds-protos=={rows['xds-protos']['version']}\n" in (ROOT / "tests/clients/python/requirements.txt").read_text()
    assert sum(row["origin"] == "npm" for row in rows.values()) == (ROOT / "gateway/ui/vendor/NOTICES").read_text().count("\n== ")


@pytest.mark.skipif(not IS_INSTALLED, reason=WHY_NOT)
def test_the_chart_needs_no_checkout(release, version, tmp_path):
    chart = only(release, "*.tgz")
    with tarfile.open(chart) as archive:
        assert all(member.isfile() or member.isdir() for member in archive)
        assert archive.extractfile("troupe/files/alerts.yml").read() == (ROOT / "deploy/monitoring/alerts.yml").read_bytes()
    helm = {"env": {"HOME": str(tmp_path)}}
    described = output(PROGRAMS / "helm", "show", "chart", chart, **helm).splitlines()
    assert {f"version: {version}", f"appVersion: {version}"} <= set(described)
    output(PROGRAMS / "helm", "lint", "--strict", chart, **helm)
    assert f'image: "troupe:{version}"' in output(PROGRAMS / "helm", "install", "troupe", chart, "--dry-run=client", **helm)


def test_a_used_directory_and_bad_arguments_are_refused(tmp_path):
    (tmp_path / "old").write_text("kept")
    for words, cause in [
        ([tmp_path], "is not empty"),
        ([tmp_path / "old"], "is not a directory"),
        ([], "name one directory"),
        (["--quik", tmp_path / "new"], "unknown option --quik"),
    ]:
        refused = run(RELEASE, *words)
        assert refused.returncode != 0 and cause in refused.stderr, refused.stderr
    assert [(file.name, file.read_text()) for file in tmp_path.iterdir()] == [("old", "kept")]


def test_a_failed_build_leaves_no_file(tmp_path):
    failed = run(RELEASE, "--quick", tmp_path / "release", env={**os.environ, "JOBS": "none"})
    assert failed.returncode != 0 and "JOBS must be" in failed.stderr
    assert os.listdir(tmp_path / "release") == []


@pytest.mark.parametrize(
    ("line", "is_valid"),
    [
        ("version: &version 1.2.3\r", True),
        ('version: &version "1.2.3"  # next', True),
        ("version: 1.2.3", False),
        ("version: &version v1.2.3", False),
        ("version: &version 1.2", False),
    ],
)
def test_the_build_reads_the_version_from_the_chart(tmp_path, line, is_valid):
    start = (ROOT / "CMakeLists.txt").read_text().partition("LANGUAGES CXX)")[0]
    (tmp_path / "CMakeLists.txt").write_text(start + 'LANGUAGES NONE)\nmessage("is ${PROJECT_VERSION}.")\n')
    chart = tmp_path / "deploy/helm/troupe/Chart.yaml"
    chart.parent.mkdir(parents=True)
    chart.write_text(f"name: troupe\n{line}\nappVersion: *version\n")
    done = run("cmake", "-G", "Ninja", "-S", tmp_path, "-B", tmp_path / "build")
    assert (done.returncode == 0) == is_valid and ("is 1.2.3." if is_valid else "MAJOR.MINOR.PATCH") in done.stderr


def test_a_library_of_unknown_licence_is_an_error(tmp_path):
    (tmp_path / "INDEX").write_text("libz.so.1 zlib1g zlib 1.2\nlibmine.so.1 libmine1 mine 1.0\n")
    (tmp_path / "web-ui.copyright").touch()
    refused = run(ROOT / "deploy/bundle/libraries", tmp_path)
    assert refused.returncode == 1 and "source package mine is unknown" in refused.stderr

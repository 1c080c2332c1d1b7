"""Objects are shared between locales and with -Werror builds, which still fail on a warning."""

import os
import shutil
import subprocess

import pytest

from runner.paths import ROOT


@pytest.fixture
def compile_source(tmp_path):
    def run(source, *flags, **locale):
        (tmp_path / "a.cpp").write_text(source)
        log = tmp_path / "statistics"
        log.unlink(missing_ok=True)
        command = [ROOT / "deploy/cmake/cached_compiler", "c++", "-Wall", *flags, "-MD", "-MF", "a.d", "-c", "a.cpp", "-o", "a.o"]
        environment = {**os.environ, "CCACHE_DIR": str(tmp_path / "cache"), "CCACHE_STATSLOG": str(log), **locale}
        done = subprocess.run(command, cwd=tmp_path, env=environment, stderr=subprocess.PIPE, text=True, check=False)
        return done.returncode, "direct_cache_hit" in log.read_text(), done.stderr

    return run


def test_a_clean_object_is_shared(compile_source):
    assert compile_source("int a;", LANG="C") == (0, False, "")
    assert compile_source("int a;", "-Werror", LANG="C.UTF-8", LC_ALL="C.UTF-8") == (0, True, "")


def test_a_warning_fails_with_werror_whether_or_not_it_is_cached(compile_source):
    source = "void f() { int unused; }"
    results = [compile_source(source, *flags) for flags in (["-Werror"], [], ["-Werror"])]
    assert [(status, is_hit) for status, is_hit, _ in results] == [(1, False), (0, False), (1, True)]
    assert all("unused-variable" in diagnostics for _, _, diagnostics in results)


@pytest.mark.parametrize("first", ["plain", "with space"])
def test_a_second_checkout_depends_on_its_own_headers(tmp_path, first):
    for checkout in (tmp_path / first, tmp_path / "second"):
        shutil.copytree(ROOT / "deploy/cmake", checkout / "deploy/cmake")
        (checkout / "a.hpp").write_text("int a;")
        (checkout / "a.cpp").write_text('#include "a.hpp"')
        for name in ("a.hpp", "a.cpp"):
            os.utime(checkout / name, (0, 0))
        command = [checkout / "deploy/cmake/cached_compiler", "c++", "-MD", "-MF", "a.d", "-c", checkout / "a.cpp", "-o", "a.o"]
        subprocess.run(command, cwd=checkout, env={**os.environ, "CCACHE_DIR": str(tmp_path / "cache")}, check=True)
    [header] = [word for word in (checkout / "a.d").read_text().split() if word.endswith("a.hpp")]
    assert (checkout / header).resolve() == (checkout / "a.hpp").resolve()

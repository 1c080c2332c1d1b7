"""The program that is packaged has Debian's hardening."""

import subprocess

import pytest

from support.agent import BINARY


@pytest.mark.parametrize(
    "option, mark",
    [
        ("--dynamic", "BIND_NOW"),
        ("--dynamic", "PIE"),
        ("--segments", "GNU_RELRO"),
        ("--dyn-syms", "__stack_chk_fail"),
        ("--dyn-syms", "printf_chk"),
    ],
)
def test_the_program_is_hardened(option, mark):
    assert mark in subprocess.run(["readelf", "--wide", option, BINARY], check=True, capture_output=True, text=True).stdout

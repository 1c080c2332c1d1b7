"""Runs a program as on Linux 4.18: a seccomp filter answers every newer system call with ENOSYS."""

import ctypes
import errno
import os
import struct
import sys

# Linux 5.1 continued from this number on every architecture.
FIRST_NEWER_CALL = 424
UNDER_OLD_KERNEL = (sys.executable, "-I", "-S", __file__)


def refuse_newer_calls():
    load_number, jump_if_at_least, return_value = 0x20, 0x35, 0x06
    fail, allow = 0x00050000, 0x7FFF0000
    steps = [
        (load_number, 0, 0, 0),
        (jump_if_at_least, 0, 1, FIRST_NEWER_CALL),
        (return_value, 0, 0, fail | errno.ENOSYS),
        (return_value, 0, 0, allow),
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *each) for each in steps))
    prctl, word = ctypes.CDLL(None).prctl, ctypes.c_ulong
    no_new_privileges, set_seccomp, filter_mode = 38, 22, 2
    assert prctl(no_new_privileges, word(1), word(0), word(0), word(0)) == 0
    assert prctl(set_seccomp, word(filter_mode), struct.pack("HP", len(steps), ctypes.addressof(code))) == 0


if __name__ == "__main__":
    refuse_newer_calls()
    os.execvp(sys.argv[1], sys.argv[1:])

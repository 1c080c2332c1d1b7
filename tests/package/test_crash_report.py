"""A fault in the shipped program is found from its report and the symbol file."""

import platform
import re
import signal

import pytest

from package.conftest import ROOT
from package.containers import run
from support.agent import agent

FUNCTION = "troupe::gateway::serve_profile"
# One instruction each: at a second one, the unwind tables would describe a prologue that has not run.
# x86-64 writes to address 0. arm64 has no absolute addressing, and writes to its return address.
INVALID_WRITE = {"x86_64": "88042500000000", "aarch64": "df0300f9"}
FAULT_ADDRESS = {"x86_64": "0x0", "aarch64": "0x[1-9a-f][0-9a-f]+"}


def plant_fault(program, machine):
    """Overwrites the function's first instruction."""
    address = int(re.search(r"^(\w+) [tT] _ZN6troupe7gateway13serve_profileE\w+$", run("nm", "--no-sort", program), re.M)[1], 16)
    start, offset = re.search(r" \.text +PROGBITS +(\w+) (\w+)", run("readelf", "--wide", "--sections", program)).groups()
    with open(program, "r+b") as file:
        file.seek(address - int(start, 16) + int(offset, 16))
        file.write(bytes.fromhex(INVALID_WRITE[machine]))


def from_package(package, to):
    """The command, the program's file, and the folder that should have the symbol file."""
    run("dpkg-deb", "--extract", package, to)
    return to / "usr/bin/troupe", to / "usr/bin/troupe", package.parent


def from_tarball(package, to):
    run("tar", "-xf", run(ROOT / "deploy/tarball", package, to).strip(), "--strip-components=1", "-C", to)
    return to / "bin/troupe", to / "lib/troupe.elf", to


@pytest.mark.crashes
@pytest.mark.parametrize("unpack", [from_package, from_tarball])
def test_the_report_names_the_faulting_function(package, tmp_path, unpack):
    command, program, folder = unpack(package, tmp_path)
    plant_fault(program, platform.machine())
    server = agent(binary=command)
    try:
        program.unlink()  # as an upgrade does
        with pytest.raises(ConnectionError):
            server.get("/debug/pprof/")
        assert server.process.wait(30) == -signal.SIGSEGV
        (report,) = (each.read_text() for each in server.data_dir.glob("crashes/*"))
    finally:
        server.close()
    assert re.search(f"Fault address: {FAULT_ADDRESS[platform.machine()]} ", report)
    frames = re.findall(r"#\d+ troupe\+(\w+) (.*)", report)
    assert frames[0][1] == FUNCTION and len(frames) > 3, report
    symbols = folder / f"troupe_{re.search('Build ID: (.*)', report)[1]}.debug"
    assert run("addr2line", "-Cfe", symbols, frames[0][0]).startswith(FUNCTION + "(")

#!/usr/bin/env python3
"""Rewrites consul.txt with the responses of a Consul binary."""

import argparse
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from acl_matrix.observe import CASES, observe  # noqa: E402
from acl_matrix.table import RECORDED, format_table  # noqa: E402


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("consul", help="path of the binary")
    binary = parser.parse_args().consul
    try:
        version = subprocess.run([binary, "version"], capture_output=True, text=True, check=True).stdout
    except (OSError, subprocess.CalledProcessError) as error:
        parser.error(str(error))
    if not version.startswith("Consul v") or "troupe" in version.lower():
        parser.error(f"{binary} is not Consul")
    table = observe(binary, [case for case in CASES if case.in_consul])
    RECORDED.write_text(f"# Recorded from {version.splitlines()[0]} by record.py. Do not edit.\n\n{format_table(table)}")


if __name__ == "__main__":
    main()

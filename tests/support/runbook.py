"""Runs the commands of a page of the manual exactly as they are written there."""

import os
import pathlib
import re
import subprocess

from support.agent import BINARY

PAGES = pathlib.Path(__file__).resolve().parents[2] / "deploy" / "docs"


def section(page, heading):
    """The text under a `##` or `###` heading, with its subsections."""
    found = list(re.finditer(rf"^(###?) {re.escape(heading)}\n", (PAGES / page).read_text(), re.M))
    assert len(found) == 1, f"{page} has {len(found)} sections {heading!r}"
    [start] = found
    return re.split(rf"^#{{2,{len(start[1])}}} ", start.string[start.end() :], maxsplit=1, flags=re.M)[0]


def blocks(page, heading):
    """The indented code blocks of a section, in order."""
    found = re.findall(r"(?:^ {4}.*\n)+", section(page, heading), re.M)
    return [re.sub(r"^ {4}", "", block, flags=re.M) for block in found]


def run(block, replace=None, environment=None, cwd=None, check=True):
    """Runs a block in bash, with the page's example values replaced. Returns stdout and stderr together."""
    if replace:
        examples = "|".join(re.escape(example) for example in sorted(replace, key=len, reverse=True))
        block = re.sub(examples, lambda found: str(replace[found[0]]), block)
    path = f"{pathlib.Path(BINARY).parent}:{os.environ['PATH']}"
    done = subprocess.run(
        ["bash", "-euo", "pipefail", "-c", block],
        env={**os.environ, "PATH": path, **(environment or {})},
        cwd=cwd,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=90,
    )
    assert not check or done.returncode == 0, f"exit code {done.returncode} from:\n{block}\n{done.stdout}"
    return done.stdout

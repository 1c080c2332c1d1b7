"""An earlier release, from git history.

old_release.py VERSION          builds its agent into the user's cache folder
old_release.py VERSION FOLDER   replaces FOLDER with its source tree
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

# The releases from which a rolling upgrade is supported, the newest last.
RELEASES = {"0.10.0": "58a4dca", "0.11.0": "6209b4e", "0.12.0": "b33a5991", "0.13.0": "9a0da8e3"}
LAST_RELEASE = list(RELEASES)[-1]
BEFORE_LEVEL_8 = ["0.10.0", "0.11.0"]
ROOT = pathlib.Path(__file__).resolve().parents[2]


def archive(release):
    done = subprocess.run(["git", "archive", RELEASES[release]], cwd=ROOT, stdout=subprocess.PIPE, check=False)
    if done.returncode != 0:
        sys.exit(
            f"Release {release} (commit {RELEASES[release]}) is not in this tree's git history.\n"
            "In a shallow clone, run `git fetch --unshallow`. Or set OLD_TROUPE to that release's binary."
        )
    return done.stdout


def extract(release, folder):
    files = archive(release)
    shutil.rmtree(folder, ignore_errors=True)
    os.makedirs(folder)
    subprocess.run(["tar", "-x", "-C", folder], input=files, check=True)


def old_agent(release):
    """OLD_TROUPE replaces the build of the release that it reports."""
    given = os.environ.get("OLD_TROUPE")
    if given and f"troupe-{release}" in subprocess.check_output([given, "version"], text=True):
        return pathlib.Path(given).resolve()
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "troupe"
    binary = cache / f"release-{RELEASES[release]}" / "troupe"
    if not binary.exists():
        binary.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=binary.parent) as folder:
            extract(release, folder)
            # Without the test packages, 0.11.0 fails to configure on a host that has GoogleTest but not GoogleMock.
            command = [f"{folder}/deploy/build", "--with", "test", "troupe"]
            subprocess.run(command, env={**os.environ, "BUILD_DIR": f"{folder}/build"}, check=True)
            shutil.move(f"{folder}/build/deploy/agent/troupe", binary)
    return binary


if __name__ == "__main__":
    if len(sys.argv) > 2:
        extract(*sys.argv[1:])
    else:
        print(old_agent(sys.argv[1]))

"""The agent of release 0.10.0: the binary that OLD_TROUPE names, or a build from git history in the user's cache folder."""

import os
import pathlib
import shutil
import subprocess
import tempfile

COMMIT = "58a4dca"
ROOT = pathlib.Path(__file__).resolve().parents[2]


def old_agent():
    if given := os.environ.get("OLD_TROUPE"):
        return pathlib.Path(given).resolve(strict=True)
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "troupe"
    binary = cache / f"release-{COMMIT}" / "troupe"
    if not binary.exists():
        binary.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=binary.parent) as folder:
            sources = subprocess.run(["git", "archive", COMMIT], cwd=ROOT, check=True, stdout=subprocess.PIPE).stdout
            subprocess.run(["tar", "-x", "-C", folder], input=sources, check=True)
            subprocess.run([f"{folder}/deploy/build", "troupe"], env={**os.environ, "BUILD_DIR": f"{folder}/build"}, check=True)
            shutil.move(f"{folder}/build/deploy/agent/troupe", binary)
    return binary


if __name__ == "__main__":
    print(old_agent())

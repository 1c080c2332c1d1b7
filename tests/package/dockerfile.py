"""Builds the Dockerfile with buildah, which needs no engine. A new Debian root is the base image, so no registry is needed."""

import pathlib
import shlex
import shutil
import subprocess
import tempfile

from package.containers import run

ROOT = pathlib.Path(__file__).resolve().parents[2]


def build_images(home):
    """Runs the `docker build` commands of the manual. Returns an archive of each image, in `home`."""
    lines = (ROOT / "deploy/docs/install.md").read_text().splitlines()
    builds = [shlex.split(line)[2:] for line in lines if line.startswith("    docker build ")]
    # /tmp may be too small: vfs copies the whole root for each instruction.
    storage = pathlib.Path(tempfile.mkdtemp(prefix="troupe-buildah-", dir="/var/tmp"))
    buildah = ["unshare", "--mount", "buildah", f"--root={storage}/root", f"--runroot={storage}/run", "--storage-driver=vfs"]
    offline = ["unshare", "--net", *buildah]
    archives = []
    try:
        run("unshare", "--mount", "mmdebstrap", "--variant=minbase", "--dpkgopt=force-unsafe-io", "bookworm", storage / "base.tar")
        base = run(*offline, "from", "scratch").strip()
        run(*offline, "add", base, storage / "base.tar", "/")
        run(*offline, "commit", "--rm", base, "docker.io/library/debian:12")
        # The OCI format has no HEALTHCHECK. With --layers, the second build compiles nothing.
        options = ["--isolation=chroot", "--pull-never", "--format=docker", "--layers"]
        options.append(f"--build-arg=JOBS={int(run(ROOT / 'deploy/jobs'))}")
        for arguments in builds:
            if "--output" in arguments:
                arguments[arguments.index("--output") + 1] = str(home)
            subprocess.run([*buildah, "build", *options, *arguments], cwd=ROOT, check=True)
            if "--output" in arguments:
                run("tar", "-C", home, "-xf", *home.glob("troupe_*_linux_*.tar.gz"))
                assert "Revision troupe-" in run(*home.glob("troupe-*/bin/troupe"), "version")
                continue
            name = arguments[arguments.index("-t") + 1]
            started = run(*offline, "from", "--pull-never", name).strip()
            assert "Revision troupe-" in run(*offline, "run", "--isolation=chroot", started, "docker-entrypoint.sh", "version")
            archives.append(home / f"{len(archives)}.tar")
            run(*offline, "push", name, f"docker-archive:{archives[-1]}:{name}")
    finally:
        shutil.rmtree(storage)
    return archives

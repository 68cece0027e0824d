#!/usr/bin/env python3
"""The container image without a container engine: what deploy/Dockerfile puts into it, run as an engine would run it.

  image_test.py BUILD_OR_ROOT

The argument is a build tree, whose packages deploy/stage-image.sh makes into the image's root; or such a root. It's
run in a chroot, read-only but for the volume, by the image's user. Needs root: without it the test says so and ends
with 77. tests/deploy/image_build.sh runs the steps before that, too.
"""

import json
import pathlib
import re
import shutil
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers
import namespaces

ROOT = pathlib.Path(__file__).resolve().parents[2]
IMAGE_MIB_MAX = 100
# Mounts as an engine makes them: a volume of the image user's, the root read-only, /proc.
RUN = """
set -e
mount --bind "$1" "$1"
mount -t tmpfs -o mode=700,uid=$2,gid=$3 volume "$1/var/lib/catamaran"
mkdir -p "$1/proc" && mount -t proc proc "$1/proc"
mount -o remount,bind,ro "$1"
exec "${@:4}"
"""


def instructions():
    """Of the last stage: (name, rest)."""
    text = (ROOT / "deploy/Dockerfile").read_text().replace("\\\n", " ")
    lines = [line for line in text.splitlines() if line and not line.startswith("#")]
    last = max(index for index, line in enumerate(lines) if line.startswith("FROM "))
    return [tuple(line.split(None, 1)) for line in lines[last:]]


def of(name):
    return next(rest for instruction, rest in instructions() if instruction == name)


def chroot(root, environment, command):
    user, group = of("USER").split(":")
    if int(user) == 0:
        raise AssertionError("the image runs as root")
    program = [shutil.which("chroot"), f"--userspec={user}:{group}", str(root), *command]
    return ["unshare", "--mount", "bash", "-c", RUN, "run", str(root), user, group, "env", "-i", *environment, *program]


def check(root):
    size = sum(file.lstat().st_size for file in root.rglob("*") if not file.is_symlink()) / 2**20
    print(f"the image has {size:.0f} MiB")
    if size > IMAGE_MIB_MAX:
        raise AssertionError(f"more than {IMAGE_MIB_MAX} MiB")
    environment = re.findall(r"\S+=\S+", of("ENV"))
    health = json.loads(of("HEALTHCHECK").partition(" CMD ")[2])
    with brokers.BrokerProcess("the image's broker") as broker:
        broker.launch(chroot(root, environment, json.loads(of("ENTRYPOINT"))))

        def is_healthy():
            broker.check()
            return subprocess.run(chroot(root, [], health), capture_output=True, check=False).returncode == 0

        brokers.wait_for("the health check", is_healthy)
        if broker.stop() != 0:
            raise AssertionError("SIGTERM didn't end it well")
    print("it starts by its user on a read-only root, is healthy, and stops at SIGTERM")


def main():
    given = pathlib.Path(sys.argv[1]).resolve()
    namespaces.isolate(needs_root=True)
    with brokers.Workspace() as workspace:
        folder = workspace.directory
        root = given
        if not (given / "usr/bin/catamarand").exists():
            root = folder / "root"
            packages = folder / "packages"
            subprocess.run(["cpack", "--config", given / "CPackConfig.cmake", "-B", packages], check=True,
                           stdout=subprocess.DEVNULL)
            subprocess.run([ROOT / "deploy/stage-image.sh", packages, root], check=True)
        check(root)


if __name__ == "__main__":
    main()

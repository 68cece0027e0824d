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
import tomllib

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers
import namespaces

ROOT = pathlib.Path(__file__).resolve().parents[2]
IMAGE_MIB_MAX = 100
LOADED_LATER = "libcurl.so.4"  # by the broker, for OIDC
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


def output(*command, stdin=""):
    return subprocess.run(command, input=stdin, stdout=subprocess.PIPE, text=True, check=True, timeout=120).stdout


def sources_of(files):
    """Debian's source packages of this machine's files, as Static-Built-Using names them."""
    paths = {str(pathlib.Path(file).resolve()) for file in files}
    # dpkg knows some files of /usr/lib as files of /lib.
    found = output("dpkg-query", "--search", *("*" + path[4:] if ".so" in path else path for path in paths))
    packages = {line.partition(": ")[0] for line in found.splitlines()}
    return set(output("dpkg-query", "--show", "--showformat=${source:Package} (= ${source:Version})\\n",
                      *packages).splitlines())


def records_of(root):
    """The fields of each package that a scanner finds in the image."""
    return {file.name: dict(re.findall(r"^([\w-]+): (.*)", file.read_text(), re.MULTILINE))
            for file in (root / "var/lib/dpkg/status.d").iterdir() if file.suffix != ".md5sums"}


def check_built_using(build, packages):
    """A package names each library that the compiler or the linker has read, unless its program loads the library."""
    ninja = ["ninja", "-C", build, "-t"]
    for package, program in (("catamaran", "client/cli/catamaran"), ("catamaran-broker", "broker/catamarand")):
        objects = re.findall(r".*\.(?:o|gch)$", output(*ninja, "inputs", program), re.MULTILINE)
        headers = re.findall(r" (/usr/include/\S+)", output(*ninja, "deps", *objects))
        archives = re.findall(r"/usr/lib/[^ ,]+\.a\b", output(*ninja, "commands", "-s", program))
        loaded = re.findall(r"/\S+", output("env", f"LD_PRELOAD={LOADED_LATER}", "ldd", build / program))
        inside = {source for source in sources_of({*headers, *archives}) - sources_of(loaded)
                  if not source.startswith("linux ")}
        named = output("dpkg-deb", "--field", *packages.glob(f"{package}_*.deb"), "Static-Built-Using").strip()
        if set(named.split(", ")) != inside:
            raise AssertionError(f"{package} contains {sorted(inside)}, but its Static-Built-Using is '{named}'")


def check_records(root):
    records = records_of(root)
    sums = "".join(file.read_text() for file in root.glob("var/lib/dpkg/status.d/*.md5sums"))
    for library in root.rglob("*.so*"):
        if f"/{library.name}" not in sums:
            raise AssertionError(f"no record has {library}")
    sources = {fields.get("Source", name).split()[0] for name, fields in records.items()}
    for package in ("catamaran", "catamaran-broker"):
        if missing := set(re.findall(r"(\S+) \(", records[package]["Static-Built-Using"])) - sources:
            raise AssertionError(f"no record has {missing}, which {package} contains")
    for name in records:
        text = (root / "usr/share/doc" / name / "copyright").read_text()
        for path in re.findall(r"/(usr/share/common-licenses/[\w.-]*\w)", text):
            if pathlib.Path("/", path).exists() and not (root / path).exists():
                raise AssertionError(f"{path} is missing, to which the copyright of {name} refers")
    if "ID=debian" not in (root / "etc/os-release").read_text():
        raise AssertionError("the image doesn't name its distribution")
    print(f"it has the records and copyright files of {len(records)} packages")


def check_oidc_parts(root):
    # The loader complains about a library that is missing, or that misses one.
    loaded = subprocess.run(chroot(root, [f"LD_PRELOAD={LOADED_LATER}"], ["/usr/bin/catamarand", "--version"]),
                            capture_output=True, text=True, check=False)
    if loaded.returncode != 0 or loaded.stderr:
        raise AssertionError(f"the broker can't load {LOADED_LATER}: {loaded.stderr}")
    if "BEGIN CERTIFICATE" not in (root / "etc/ssl/certs/ca-certificates.crt").read_text():
        raise AssertionError("the image trusts no authority")


def check_kafka(root, published):
    listen = tomllib.loads((root / "etc/catamaran/broker.toml").read_text())["listen"]
    ports = {name: address.partition(":")[2] for name, address in listen.items()}
    if sorted(ports.values()) != sorted(of("EXPOSE").split()) or sorted(published) != [ports["client"], ports["kafka"]]:
        raise AssertionError(f"it listens on {ports} and exposes {of('EXPOSE')}, and the page publishes {published}")
    kcat = ["kcat", "-b", f"localhost:{ports['kafka']}", "-t", "greetings"]
    # The health check passes before the broker serves clients.
    brokers.wait_for("the Kafka port", lambda: subprocess.run([*kcat[:3], "-L"], capture_output=True).returncode == 0)
    output(*kcat, "-P", stdin="hello\n")
    if (read := output(*kcat, "-C", "-e", "-q")) != "hello\n":
        raise AssertionError(f"kcat has read {read!r}")


def check(root):
    size = sum(file.lstat().st_size for file in root.rglob("*") if not file.is_symlink()) / 2**20
    print(f"the image has {size:.0f} MiB")
    if size > IMAGE_MIB_MAX:
        raise AssertionError(f"more than {IMAGE_MIB_MAX} MiB")
    check_records(root)
    check_oidc_parts(root)
    run = re.search(r"^docker run [^`]*", (ROOT / "docs/start/install.md").read_text(), re.MULTILINE)[0]
    environment = re.findall(r"\S+=\S+", of("ENV")) + re.findall(r" -e (\S+)", run)
    health = json.loads(of("HEALTHCHECK").partition(" CMD ")[2])
    closed = [each for each in environment if not each.startswith("CATAMARAN_SECURITY_PROFILE=")]
    refused = subprocess.run(chroot(root, closed, json.loads(of("ENTRYPOINT"))), capture_output=True, text=True,
                             check=False, timeout=brokers.WAIT_SECONDS_MAX)
    if refused.returncode != 2 or "CATAMARAN_SECURITY_PROFILE=open" not in refused.stderr:
        raise AssertionError(f"it doesn't ask before it opens its ports: {refused.stderr}")
    with brokers.BrokerProcess("the image's broker") as broker:
        broker.launch(chroot(root, environment, json.loads(of("ENTRYPOINT"))))

        def is_healthy():
            broker.check()
            return subprocess.run(chroot(root, [], health), capture_output=True, check=False).returncode == 0

        brokers.wait_for("the health check", is_healthy)
        check_kafka(root, re.findall(r" -p \S+:(\d+)", run))
        if broker.stop() != 0:
            raise AssertionError("SIGTERM didn't end it well")
    print("it starts by its user on a read-only root, is healthy, serves kcat, and stops at SIGTERM")


def main():
    given = pathlib.Path(sys.argv[1]).resolve()
    namespaces.isolate(needs_root=True)
    namespaces.need_tools("kcat")
    with brokers.Workspace() as workspace:
        folder = workspace.directory
        root = given
        if not (given / "usr/bin/catamarand").exists():
            root = folder / "root"
            packages = folder / "packages"
            subprocess.run(["cpack", "--config", given / "CPackConfig.cmake", "-B", packages,
                            "-D", "CPACK_CATAMARAN_WITHOUT_SITE=ON",
                            "-D", "CPACK_DEBIAN_COMPRESSION_TYPE=gzip"], check=True, stdout=subprocess.DEVNULL)
            check_built_using(given, packages)
            subprocess.run([ROOT / "deploy/stage-image.sh", packages, root], check=True)
        check(root)


if __name__ == "__main__":
    main()

"""Makes the archive of the build from conda-forge. pack-archive.sh runs it with that environment's Python.

  bin/                  the programs
  lib/catamaran/        their libraries, except glibc. In lib/, they could replace a host's libraries in /usr/local.
  share/catamaran/      a sample of the configuration, and a systemd service
  share/doc/catamaran/  the licenses, and libraries.txt with the versions
  conda-meta/           the same versions, where scanners look for conda's packages
"""

import json
import pathlib
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from typing import Any, NoReturn

ROOT = pathlib.Path(__file__).resolve().parents[1]
ENVIRONMENT = ROOT / "build/conda-forge"
PROGRAMS = (ROOT / "build/conda/broker/catamarand", ROOT / "build/conda/client/cli/catamaran")
LOADED_LATER = ("libcurl.so.4",)  # by dlopen
# Packages whose code is in the programs, although no shared library shows that.
COMPILED_IN = ("asio", "cli11", "fmt", "libboost-headers", "nlohmann_json", "tomlplusplus")
CONSOLE_LIBRARIES = ("preact", "uplot")
GLIBC = re.compile(r"ld-linux-x86-64\.so\.2|lib(c|dl|m|pthread|resolv|rt|util)\.so\.\d")
GLIBC_VERSION_MAX = (2, 28)
RECORD_FIELDS = ("name", "version", "build", "build_number", "subdir", "license", "sha256")
NOWHERE = b"/nonexistent"

Package = dict[str, Any]  # a record of conda-meta


def fail(message: str) -> NoReturn:
    sys.exit(f"pack-archive: {message}")


def output(program: pathlib.Path, *words: str | pathlib.Path) -> str:
    done = subprocess.run([program, *words], stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        fail(f"{program.name} {' '.join(map(str, words))} failed with exit code {done.returncode}.")
    return done.stdout


def binutils(name: str, *words: str | pathlib.Path) -> str:
    return output(ENVIRONMENT / f"bin/x86_64-conda-linux-gnu-{name}", *words)


def patchelf(*words: str | pathlib.Path) -> str:
    return output(ENVIRONMENT / "bin/patchelf", *words)


def needed_libraries() -> list[pathlib.Path]:
    """What the programs load, directly or not, under the names by which they ask for it."""
    found = {name: ENVIRONMENT / "lib" / name for name in LOADED_LATER}
    unread = [*PROGRAMS, *found.values()]
    while unread:
        file = unread.pop()
        for name in patchelf("--print-needed", file).split():
            if name in found or GLIBC.fullmatch(name):
                continue
            found[name] = ENVIRONMENT / "lib" / name
            if not found[name].exists():
                fail(f"{file.name} needs {name}, which isn't in build/conda-forge/lib. Build the programs again.")
            unread.append(found[name])
    return sorted(found.values())


def without_environment(content: bytes) -> bytes:
    """Replaces the environment's path by one of the same length that only root can create.

    conda writes that path into libraries, which look there for authorities, settings and plug-ins. On another machine,
    it might belong to another user. base/net/host_openssl.h gives OpenSSL and libcurl the host's paths instead.
    """
    path = bytes(ENVIRONMENT)
    return content.replace(path, NOWHERE.ljust(len(path), b"/"))


def copy_binary(source: pathlib.Path, folder: pathlib.Path, search_path: str) -> None:
    target = folder / source.name
    folder.mkdir(parents=True, exist_ok=True)
    binutils("strip", "--strip-unneeded", "-o", target, source)
    target.chmod(0o755)
    if patchelf("--print-rpath", target).strip().rstrip("/.") != search_path:
        # Unlike a RUNPATH, an RPATH takes precedence over LD_LIBRARY_PATH.
        patchelf("--force-rpath", "--set-rpath", search_path, target)
    target.write_bytes(without_environment(target.read_bytes()))
    for major, minor in re.findall(r"Name: GLIBC_(\d+)\.(\d+)", binutils("readelf", "--version-info", target)):
        if (int(major), int(minor)) > GLIBC_VERSION_MAX:
            fail(f"{source.name} needs glibc {major}.{minor}, which is too new for the archive. "
                 "Delete build/conda-forge, and build again.")


def packages_of(libraries: list[pathlib.Path]) -> list[Package]:
    installed = [json.loads(file.read_text()) for file in sorted(ENVIRONMENT.glob("conda-meta/*.json"))]
    files = {str(library.resolve().relative_to(ENVIRONMENT)) for library in libraries}
    packages = [each for each in installed if each["name"] in COMPILED_IN or files.intersection(each["files"])]
    unknown = files.difference(*(each["files"] for each in packages))
    unknown |= set(COMPILED_IN) - {each["name"] for each in packages}
    if unknown:
        fail(f"no package of build/conda-forge has {', '.join(sorted(unknown))}.")
    return packages


def copy_licenses(package: Package, folder: pathlib.Path) -> None:
    """Most packages leave them in the installer's cache. Those of GCC install them."""
    cached = pathlib.Path(package["link"]["source"]) / "info/licenses"
    files = {file.relative_to(cached): file for file in cached.rglob("*") if file.is_file()}
    files |= {pathlib.Path(pathlib.Path(name).name): ENVIRONMENT / name
              for name in package["files"] if name.startswith("share/licenses/")}
    if not files:
        fail(f"the license of {package['name']} isn't in {cached}. If that cache was cleaned, delete "
             "build/conda-forge, and build again.")
    for name, file in files.items():
        copy(file, folder / name)


def copy(source: pathlib.Path, target: pathlib.Path) -> None:
    write(target, source.read_bytes())


def write(target: pathlib.Path, content: bytes) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    target.write_bytes(content)


def describe(packages: list[Package], tree: pathlib.Path) -> None:
    documents = tree / "share/doc/catamaran"
    copy(ROOT / "LICENSE", documents / "LICENSE")
    for name in CONSOLE_LIBRARIES:
        copy(ROOT / "console/vendor" / name / "LICENSE", documents / "licenses" / name / "LICENSE")
    for package in packages:
        copy_licenses(package, documents / "licenses" / package["name"])
        record = {field: package[field] for field in RECORD_FIELDS} | {"channel": "conda-forge"}
        write(tree / "conda-meta/{name}-{version}-{build}.json".format(**record), json.dumps(record, indent=2).encode())
    lines = ["{name}\t{version}\t{build}\t{license}\n".format(**package) for package in packages]
    write(documents / "libraries.txt", "".join(["package of conda-forge\tversion\tbuild\tlicense\n", *lines]).encode())


def copy_samples(folder: pathlib.Path) -> None:
    copy(ROOT / "deploy/catamaran/broker.toml", folder / "broker.toml")
    service = (ROOT / "deploy/catamaran/catamaran.service").read_bytes()
    write(folder / "catamaran.service", service.replace(b"ExecStart=/usr/bin/", b"ExecStart=/opt/catamaran/bin/"))


def owned_by_root(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    """Whoever packs it, and with whatever umask."""
    return entry.replace(uid=0, gid=0, uname="root", gname="root", mtime=int(entry.mtime), deep=False,
                         mode=0o755 if entry.mode & 0o100 else 0o644)


def main(folder: pathlib.Path) -> None:
    name = f"catamaran-{output(PROGRAMS[0], '--version').split()[1]}-linux-x86_64"
    folder.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix=".packing.", dir=folder) as work:
        tree = pathlib.Path(work, name)
        libraries = needed_libraries()
        describe(packages_of(libraries), tree)
        copy_samples(tree / "share/catamaran")
        for program in PROGRAMS:
            copy_binary(program, tree / "bin", "$ORIGIN/../lib/catamaran")
        for library in libraries:
            copy_binary(library, tree / "lib/catamaran", "$ORIGIN")
        packed = pathlib.Path(work, f"{name}.tar.gz")
        with tarfile.open(packed, "w:gz", compresslevel=6) as archive:
            archive.add(tree, name, filter=owned_by_root)
        print(shutil.move(packed, folder / packed.name))


if __name__ == "__main__":
    try:
        main(pathlib.Path(sys.argv[1]).resolve())
    except OSError as error:
        fail(str(error))

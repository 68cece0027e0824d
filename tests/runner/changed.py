#!/usr/bin/env python3
"""Builds and runs the tests that the changes since a commit concern: `tests/run.sh --changed`.

  changed.py COMMIT JOBS

The changed sources leave their units in build/release, so that each further edit compiles one file. They stay apart
until another stage or the quickstart configures that tree.
"""

import json
import pathlib
import re
import subprocess
import sys

import catalog
import concerns

ROOT = pathlib.Path(__file__).resolve().parents[2]
TREE = ROOT / "build/release"
# A changed header compiles each of them again, which must not take much longer than their units would.
SOURCES_APART_MAX = 12


def say(text: str) -> None:
    print(f"== changed: {text}", flush=True)


def run(*command: str | pathlib.Path) -> None:
    subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, check=True)


def changed_files(root: pathlib.Path, commit: str) -> list[str]:
    """Committed or not, new and deleted ones too."""
    names = "".join(
        subprocess.check_output(["git", *arguments], cwd=root, text=True)
        for arguments in (["diff", "-z", "--name-only", "--no-renames", "--end-of-options", commit, "--"],
                          ["ls-files", "-z", "--others", "--exclude-standard"]))
    return sorted(set(names.split("\0")) - {""})


def sources_apart(root: pathlib.Path, paths: list[str]) -> list[str]:
    """Those of `paths` that are sources, and were edited last."""
    sources = {path for path in paths if path.endswith(".cc") and (root / path).is_file()}
    return sorted(sorted(sources, key=lambda path: ((root / path).stat().st_mtime_ns, path))[-SOURCES_APART_MAX:])


def cached(variable: str) -> str:
    cache = TREE / "CMakeCache.txt"
    found = cache.exists() and re.search(rf"^{variable}:\w+=(.*)", cache.read_text(encoding="utf-8"), re.MULTILINE)
    return found[1] if found else ""


def configure(paths: list[str]) -> None:
    # A source stays apart after its commit, since its return would compile its unit again.
    before = cached("CATAMARAN_EDITING")
    editing = ";".join(sources_apart(ROOT, [*before.split(";"), *paths]))
    if editing == before and cached("CATAMARAN_TESTS") == "ON" and (TREE / "build.ninja").exists():
        command = ["ninja", "-C", str(TREE), "build.ninja"]  # finds new files of tests
    else:
        command = ["cmake", "--preset", "release", f"-DCATAMARAN_EDITING={editing}"]
    done = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        sys.exit(done.stdout)
    if editing:
        say(f"the sources that were edited last are compiled alone, and hardly optimized: {editing.replace(';', ' ')}")
        say("before you measure speed, run tests/run.sh --only build")


def targets_of(tests: set[catalog.Test]) -> list[str]:
    return sorted({target for test in tests for target in test.targets})


def is_compiled_for(source: str, tests: set[catalog.Test]) -> bool:
    """A benchmark, for example, has tests close to it that don't compile it."""
    targets = targets_of(tests)
    return bool(targets) and f"/{source}" in subprocess.check_output(["ninja", "-t", "inputs", *targets], cwd=TREE,
                                                                     text=True)


def run_tests(tests: set[catalog.Test], jobs: int) -> None:
    if targets := targets_of(tests):
        run("ninja", "-C", TREE, "-j", str(jobs), *targets)
    # By their numbers, since ctest takes no long list of names.
    listed = json.loads(subprocess.check_output(["ctest", "--show-only=json-v1"], cwd=TREE, stderr=subprocess.DEVNULL))
    names = [entry["name"] for entry in listed["tests"]]
    if unknown := sorted(test.name for test in tests if not any(map(test.is_named, names))):
        sys.exit(f"ctest doesn't know {', '.join(unknown)}. Does the program fail with --gtest_list_tests?")
    numbers = [str(number) for number, name in enumerate(names, 1) if any(test.is_named(name) for test in tests)]
    run("ctest", "--preset", "release", "--parallel", str(2 * jobs), "--no-label-summary", "--no-tests=error",
        "--tests-information", f"0,0,0,{','.join(numbers)}")


def main(commit: str, jobs: int) -> None:
    paths = changed_files(ROOT, commit)
    if not paths:
        say(f"no file differs from {commit}, so no test ran. For the last commit, use --changed=HEAD~")
        return
    configure(paths)
    tests = list(catalog.read(ROOT, TREE))
    concerned = {path: concerns.tests_for(ROOT, path, tests) for path in paths}
    for path in paths:
        if path.endswith(".cc") and (ROOT / path).exists() and not is_compiled_for(path, concerned[path]):
            concerned[path] = set()
    if chosen := {test for found in concerned.values() for test in found}:
        run_tests(chosen, jobs)
    if languages := sorted(set(filter(None, map(concerns.language_of, paths)))):
        run("ninja", "-C", TREE, "-j", str(jobs), "catamarand", "catamaran")
        run("tests/client/libraries.sh", TREE, *languages)
    if untested := [path for path in paths if not concerned[path] and not concerns.language_of(path)]:
        say(f"NOT TESTED, since no quick test has them: {' '.join(untested)}")


if __name__ == "__main__":
    try:
        main(sys.argv[1], int(sys.argv[2]))
    except subprocess.CalledProcessError:
        sys.exit(1)  # the command has said why

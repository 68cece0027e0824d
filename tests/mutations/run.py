#!/usr/bin/env python3
"""Plants each bug of this folder in a copy of the tree, and checks that the tests find it (README.md).

  run.py [NAME...]    NAME is an area (raft) or one bug (raft/vote_twice); without names: all
  run.py --check      only checks that every patch applies and has a complete header
"""

import argparse
import concurrent.futures
import fcntl
import hashlib
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import time

import mutation

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
WORK = ROOT / "build" / "mutations"
TREE = WORK / "tree"
BUILD = TREE / "build" / "release"  # where the preset builds, so that both trees share the compiler cache
JOBS = len(os.sched_getaffinity(0))
RUN_SECONDS_MAX = 300
BUILD_SECONDS_MAX = 3600


def copy_tree() -> bytes:
    """Makes TREE equal to the files that git doesn't ignore, and touches only what differs. Returns their hash."""
    listed = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=ROOT,
                            stdout=subprocess.PIPE, text=True, check=True).stdout.split("\0")
    paths = {path for path in listed if (ROOT / path).is_file() and not path.endswith(".patch")}
    for copy in [file for top in TREE.glob("*") if top.name != "build" for file in [top, *top.rglob("*")]]:
        if copy.is_file() and copy.relative_to(TREE).as_posix() not in paths:
            copy.unlink()
    digest = hashlib.sha256()
    for path in sorted(paths):
        content, copy = (ROOT / path).read_bytes(), TREE / path
        if not copy.is_file() or copy.read_bytes() != content:
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_bytes(content)
            copy.chmod((ROOT / path).stat().st_mode)
        if not path.endswith(".md"):
            digest.update(path.encode() + hashlib.sha256(content).digest())
    return digest.digest()


def call(log: pathlib.Path, directory: pathlib.Path, *command: str) -> None:
    with log.open("a", encoding="utf-8") as file:
        # `timeout` ends ninja with a signal that lets it stop the compilers.
        done = subprocess.run(["timeout", "--foreground", str(BUILD_SECONDS_MAX), *command], cwd=directory,
                              stdin=subprocess.DEVNULL, stdout=file, stderr=file, check=False)
    if done.returncode != 0:
        raise mutation.Failure(f"the build failed; see {log.relative_to(ROOT)}")


def prepare(bugs: list[mutation.Mutation], targets: list[str]) -> dict[str, list[str]]:
    """Builds `targets` without a bug. Returns the commands that compile each source and link each program."""
    log = WORK / "build.log"
    log.write_text("")
    print(f"Building {', '.join(targets)}; see {log.relative_to(ROOT)}", flush=True)
    # The sources of all bugs are set apart, so that another selection recompiles nothing.
    sources = sorted({hunk.path for bug in bugs for hunk in bug.hunks})
    call(log, TREE, "cmake", "--preset", "release", "-UCMAKE_PROJECT_INCLUDE",  # an older tree names a file there
         f"-DCATAMARAN_EDITING={';'.join(sources)}")
    call(log, BUILD, "ninja", "-j", str(JOBS), *targets)
    commands = {}
    for line in subprocess.check_output(["ninja", "-t", "commands", *targets], cwd=BUILD, text=True).splitlines():
        words = shlex.split(line.removeprefix(": && ").removesuffix(" && :"))
        if "-o" in words:
            name = words[-1].removeprefix(f"{TREE}/") if "-c" in words else os.path.basename(output_of(words))
            commands[name] = words
    return commands


def output_of(command: list[str]) -> str:
    return command[command.index("-o") + 1]


def build_patched(bug: mutation.Mutation, commands: dict[str, list[str]], folder: pathlib.Path,
                  log: pathlib.Path) -> None:
    """Builds the bug's programs in `folder`, from patched copies of its sources and the rest of BUILD."""
    objects = {}
    for path, text in mutation.patched(bug, TREE).items():
        if path not in commands:
            raise mutation.Failure(f"{path} isn't a source of the programs that the patch runs")
        source, plain = folder / path.replace("/", "_"), output_of(commands[path])
        source.write_text(text, encoding="utf-8")
        objects[plain] = f"{source}.o"
        # Without warnings, because a planted bug can leave a variable unused.
        call(log, BUILD, *(word.replace(plain, objects[plain]) for word in commands[path][:-1]), "-w", str(source))
    for target in {trial.target for trial in bug.trials}:
        link = [word for word in commands[target] if word not in objects]
        # Before the libraries, so that the linker takes nothing from the objects without the bug.
        at = link.index("-o")
        call(log, BUILD, *link[:at], *objects.values(), "-o", str(folder / target), *link[at + 2:])


def try_bug(name: str, bug: mutation.Mutation, commands: dict[str, list[str]]) -> bool:
    """Prints the outcome, and returns whether the bug was found."""
    began, log, folder = time.monotonic(), WORK / "logs" / f"{name}.log", TREE / "build" / "patched" / name
    for directory in (log.parent, folder):
        directory.mkdir(parents=True, exist_ok=True)
    log.write_text("")
    try:
        build_patched(bug, commands, folder, log)
        violations = [mutation.find(trial, folder / trial.target, TREE, log, RUN_SECONDS_MAX) for trial in bug.trials]
        found, outcome = True, "; ".join(violation[:100] for violation in violations)
    except mutation.Failure as failure:
        found, outcome = False, f"FAILED: {failure} ({log.relative_to(ROOT)})"
    shutil.rmtree(folder)
    print(f"{name:40} {time.monotonic() - began:5.1f} s  {outcome}\n", end="", flush=True)
    return found


def run(bugs: dict[str, mutation.Mutation], names: list[str]) -> int:
    """Returns how many of `names` weren't found."""
    tree = copy_tree()
    marks = {name: WORK / "found" / hashlib.sha256(tree + (HERE / f"{name}.patch").read_bytes()).hexdigest()
             for name in names}
    left = [name for name in names if not marks[name].exists()]
    if len(left) < len(names):
        print(f"{len(names) - len(left)} were found before in the same tree. To repeat them, remove",
              (WORK / "found").relative_to(ROOT))
    if not left:
        return 0
    commands = prepare(list(bugs.values()), sorted({trial.target for name in left for trial in bugs[name].trials}))

    def work(name: str) -> None:
        if try_bug(name, bugs[name], commands):
            marks[name].touch()

    with concurrent.futures.ThreadPoolExecutor(JOBS) as pool:
        list(pool.map(work, left))
    return sum(not marks[name].exists() for name in left)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME")
    parser.add_argument("--check", action="store_true")
    options = parser.parse_args()
    names = sorted(f"{file.parent.name}/{file.stem}" for file in HERE.glob("*/*.patch"))
    chosen = {wanted: [name for name in names if f"{name}/".startswith(f"{wanted}/")] for wanted in options.names}
    if unknown := [wanted for wanted, matches in chosen.items() if not matches]:
        parser.error(f"no area or bug has the name {', '.join(unknown)}")
    bugs = {}
    for name in names:
        try:
            bug = mutation.parse((HERE / f"{name}.patch").read_text(encoding="utf-8"))
            mutation.patched(bug, ROOT)
            bugs[name] = bug
        except mutation.Failure as failure:
            print(f"{HERE.relative_to(ROOT)}/{name}.patch: {failure}")
    if chosen:
        names = sorted({name for matches in chosen.values() for name in matches})
    failed = len(set(names) - bugs.keys())
    if not options.check:
        (WORK / "found").mkdir(parents=True, exist_ok=True)
        with (WORK / "lock").open("w") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                failed += run(bugs, [name for name in names if name in bugs])
            except BlockingIOError:
                sys.exit(f"Another run uses {WORK.relative_to(ROOT)}.")
            except mutation.Failure as failure:
                print(failure)
                failed = len(names)
    print(f"{len(names) - failed} passed, {failed} failed")
    return 1 if failed or not names else 0


if __name__ == "__main__":
    sys.exit(main())

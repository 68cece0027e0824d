#!/usr/bin/env python3
"""Generates the figures of a page from one run of the benchmarks, on one commit and one machine.

People write the page's text. Each figure is in a region, whose first line says what fills it:

  <!-- figures: NAME OPTIONS -->   the tables and notes of `tests/bench/run.py NAME OPTIONS`
  <!-- figures: run -->            the version, the commit, the day and the machine
  <!-- figures: losses -->         each figure of these benchmarks in which a peer's median is better
  <!-- end -->                     ends a region

The benchmarks need an idle machine. The tree must have no uncommitted changes, except in the page's folder. The page is
written only when all benchmarks have ended well. Until then, the same command continues with those that are left.
After a change of the page, it runs only the benchmarks whose region is new or has other options.
"""

import argparse
import datetime
import hashlib
import os
import pathlib
import re
import shlex
import statistics
import subprocess
import sys
from collections.abc import Mapping
from typing import Any

import run  # puts the shared modules on the path

sys.path.append(str(run.HERE.parent / "runner"))
import machine
import report
import state_folder
import systems

RUN, LOSSES = "run", "losses"
REGION = re.compile(r"^(<!-- figures: ([^\n]+?) -->\n)((?:(?!<!-- figures: )[^\n]*\n)*?)(<!-- end -->)$", re.MULTILINE)
LOSS_HEADINGS = ("figure", "Catamaran", "peer", "its figure", "ratio", "each run of the peer was better")

Result = dict[str, Any]  # the tables, notes and contests of a benchmark


def commands_of(page: str) -> list[str]:
    """The benchmarks of the page's regions, with their options. Exits if a region is wrong."""
    names = [found[2] for found in REGION.finditer(page)]
    if not names or not len(names) == page.count("<!-- figures:") == page.count("<!-- end -->"):
        sys.exit("The page has no regions for figures, or one of them lacks its first or last line. See --help.")
    commands = [name for name in dict.fromkeys(names) if name not in (RUN, LOSSES)]
    for command in commands:
        if command.split()[0] not in run.BENCHMARKS:
            sys.exit(f'The region "{command}" names no benchmark: use one of {", ".join(run.BENCHMARKS)}.')
    return commands


def figures_of(command: str, result: Result) -> str:
    notes = [f"Command: `tests/bench/run.py {command}`", *result["notes"]]
    return "\n".join([result["tables"].strip(), "", *(f"- {note}" for note in notes)])


def losses_of(results: Mapping[str, Result]) -> str:
    contests = [report.Contest(**each) for result in results.values() for each in result["contests"]]
    lost = [each for each in contests if each.is_lost()]
    summary = f"A peer's median is better in {len(lost)} of the {len(contests)} figures that are compared on this page."
    if not lost:
        return summary
    rows = [LOSS_HEADINGS, ["---"] * len(LOSS_HEADINGS), *map(cells_of, lost)]
    return "\n".join([summary, "", *(f"| {' | '.join(cells)} |" for cells in rows)])


def cells_of(lost: report.Contest) -> list[str]:
    is_clear = max(lost.ours) < min(lost.theirs) if lost.more_is_better else min(lost.ours) > max(lost.theirs)
    return [lost.what, report.with_spread(lost.ours), lost.peer, report.with_spread(lost.theirs),
            report.ratio(lost.ours, lost.theirs) if statistics.median(lost.theirs) else "", "yes" if is_clear else "no"]


def filled(page: str, description: str, results: Mapping[str, Result]) -> str:
    """The page with new contents in all regions."""
    contents = {RUN: description, LOSSES: losses_of(results),
                **{command: figures_of(command, result) for command, result in results.items()}}
    return REGION.sub(lambda found: f"{found[1]}\n{contents[found[2]]}\n\n{found[4]}", page)


class Run:
    """The results of one commit on one machine, in a folder. Another commit, machine or boot begins another run."""

    def __init__(self, parent: pathlib.Path, commit: str) -> None:
        boot = pathlib.Path("/proc/sys/kernel/random/boot_id").read_text().strip()
        self._folder = parent / f"{commit}-{boot[:8]}"
        state_folder.lock(self._folder)

    def result_of(self, command: str) -> Result | None:
        """Runs the benchmark, unless it has ended well before. None if it fails or can't run."""
        file = self._folder / f"{hashlib.sha256(command.encode()).hexdigest()[:16]}.json"
        if not file.exists():
            report.say(f"== {command}")
            extras = self._folder / "extras.json"
            done = subprocess.run([sys.executable, run.__file__, *shlex.split(command)], cwd=machine.ROOT, text=True,
                                  env={**os.environ, run.RESULTS_VARIABLE: str(extras)}, stdout=subprocess.PIPE,
                                  check=False)
            if done.returncode != 0:
                return None
            state_folder.store(file, {"tables": done.stdout, **state_folder.load(extras)})
        return dict(state_folder.load(file))


def git(*arguments: str) -> str:
    return machine.run(["git", "-C", str(machine.ROOT), *arguments]).strip()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("page", type=pathlib.Path, help="the Markdown file")
    path = parser.parse_args().page.resolve()
    if not path.is_file():
        parser.error(f"{path} isn't a file")
    commands = commands_of(path.read_text(encoding="utf-8"))
    spared = [f":!{path.parent.relative_to(machine.ROOT)}"] if machine.ROOT in path.parent.parents else []
    if changes := git("status", "--porcelain", "--", ".", *spared):
        sys.exit(f"The figures must be those of a commit. Commit or undo these changes:\n{changes}")
    commit = git("rev-parse", "--short=8", "HEAD")
    this_run = Run(machine.ROOT / "build/bench/pages", commit)
    build = systems.Build(str(machine.ROOT / "build/release"))
    subprocess.run(["cmake", "--build", build.folder, "--target", "all", "catamaran_benchmarks"], check=True)
    results = {command: result for command in commands if (result := this_run.result_of(command))}
    if failed := [command for command in commands if command not in results]:
        sys.exit(f"The page is unchanged, since these benchmarks didn't end well: {'; '.join(failed)}.")
    version = " with ".join(build.version().splitlines())
    description = (f"All figures are from one run of {version}, at commit {commit}, on "
                   f"{datetime.datetime.now(datetime.UTC):%Y-%m-%d}. The machine had {machine.describe()}.")
    # Its text might have been edited meanwhile.
    page = path.read_text(encoding="utf-8")
    if commands_of(page) != commands:
        sys.exit("The page's regions have changed meanwhile. The same command runs the new ones.")
    state_folder.write(path, filled(page, description, results))
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit("The run was interrupted. The same command continues it.")

#!/usr/bin/env python3
"""Checks a release: runs each stage of `tests/run.sh --all` that hasn't passed, and prints a table of all stages.

It needs root and takes hours. `tests/run.sh --list` describes the stages.

The tree must have no uncommitted changes. Results and logs are in build/release-check. After an interruption, the same
command continues. A pass on an earlier commit stands if only Markdown files that the stage doesn't read have changed.

The exit code is 0 only if all stages have passed.
"""

import argparse
import dataclasses
import pathlib
import signal
import subprocess
import sys
import time

import release_stage_run
import release_stages
import state_folder
from release_stage_run import Outcome

ROOT = pathlib.Path(__file__).resolve().parents[2]
FOLDER = ROOT / "build/release-check"
COMMIT_DIGITS = 10


def git(*arguments: str) -> str:
    return subprocess.run(["git", "--no-optional-locks", *arguments], cwd=ROOT, capture_output=True, text=True,
                          check=True).stdout


def uncommitted() -> list[str]:
    return [line[3:] for line in git("status", "--porcelain", "--untracked-files=normal").splitlines()]


class Tree:
    """The checkout at one moment. The times of its files also reveal an edit that was undone."""

    def __init__(self) -> None:
        self.commit = git("rev-parse", "HEAD").strip()
        self._times = {name: (ROOT / name).lstat().st_mtime_ns
                       for name in git("ls-files", "-z").split("\0")[:-1] if (ROOT / name).exists()}

    def later_changes(self) -> list[str]:
        now = Tree()
        if now.commit != self.commit:
            return ["the commit"]
        return uncommitted() or [name for name in self._times if self._times[name] != now._times.get(name)]


@dataclasses.dataclass
class Attempt:
    """One run of a stage. `kept_for` is a later commit for which a person has accepted its pass."""

    commit: str
    outcome: str = Outcome.UNFINISHED
    reason: str = ""
    seconds: int = 0
    kept_for: str = ""


class Stage:
    """The stored attempts of a stage, and what they say about the commit `head`. Only the last attempt counts."""

    def __init__(self, name: str, head: str) -> None:
        self.name = name
        self._head = head
        self._file = FOLDER / f"{name}.json"
        self._attempts = [Attempt(**each) for each in state_folder.load(self._file) or []]

    def ended_on_head(self, *outcomes: Outcome) -> bool:
        return any(last.commit == self._head and last.outcome in outcomes for last in self._attempts[-1:])

    def stands(self) -> bool:
        return self._has_passed() and not self._change()

    def keep(self) -> None:
        if not self._has_passed():
            sys.exit(f"The stage {self.name} can't be kept, since its last run isn't a pass.")
        if not self.stands():
            self._attempts[-1].kept_for = self._head
            self._store()

    def run(self, tree: Tree, minutes: float) -> None:
        # Stored first, so that no earlier pass hides an interruption.
        self._attempts.append(Attempt(self._head))
        self._store()
        print(f"== {self.name}: at most {minutes:g} minutes, into {self._log()}", flush=True)
        started = time.monotonic()
        outcome, reason = release_stage_run.run(ROOT, self.name, ROOT / self._log(), minutes)
        if changes := tree.later_changes():
            sys.exit(f"The tree changed during the stage {self.name}, so its result isn't recorded: "
                     f"{', '.join(changes)}. Commit or undo the change, and start the check again.")
        self._attempts[-1] = Attempt(self._head, outcome, reason, round(time.monotonic() - started))
        self._store()
        print(f"== {self.name}: {self._result()}", flush=True)

    def row(self) -> str:
        if not self._attempts:
            return f"| {self.name} | | not run | |"
        last = self._attempts[-1]
        took = "" if last.outcome == Outcome.UNFINISHED else f"{last.seconds // 60} min {last.seconds % 60} s"
        result = self._result().replace("|", "\\|")
        return f"| {self.name} | {last.commit[:COMMIT_DIGITS]} | {result} | {took} |"

    def _has_passed(self) -> bool:
        return bool(self._attempts) and self._attempts[-1].outcome == Outcome.PASSED

    def _change(self) -> str:
        """A change since the last attempt that can change its result, or nothing."""
        last = self._attempts[-1]
        try:
            paths = git("diff", "--name-only", "--no-renames", "-z", last.kept_for or last.commit, self._head, "--")
        except subprocess.CalledProcessError:
            return "this clone lacks that commit"
        return next((f"{path} has changed" for path in paths.split("\0")[:-1]
                     if release_stages.can_change(self.name, path)), "")

    def _result(self) -> str:
        last = self._attempts[-1]
        text = last.outcome + (f": {last.reason}" if last.reason else "")
        if not self._has_passed():
            return f"{text} ({self._log()})"
        if change := self._change():
            return f"out of date: {change}"
        if failures := sum(each.commit == last.commit and each.outcome == Outcome.FAILED for each in self._attempts):
            text += f"; earlier failures on that commit: {failures}"
        if last.kept_for:
            return f"{text}; kept by hand for {last.kept_for[:COMMIT_DIGITS]}"
        return text if last.commit == self._head else f"{text}; no later change affects it"

    def _log(self) -> pathlib.Path:
        return FOLDER.relative_to(ROOT) / f"{self.name}-{len(self._attempts)}.log"

    def _store(self) -> None:
        state_folder.store(self._file, [dataclasses.asdict(each) for each in self._attempts])


def run_stages(stages: list[Stage], tree: Tree, minutes: float | None) -> None:
    release_stage_run.end_leftovers(FOLDER)
    # After an interruption, new results come before the repetition of known failures.
    for stage in sorted(stages, key=lambda each: each.ended_on_head(Outcome.FAILED, Outcome.INCOMPLETE)):
        stage.run(tree, minutes or release_stages.MINUTES.get(stage.name, release_stages.MINUTES_DEFAULT))


def report(stages: list[Stage], commit: str) -> bool:
    """Prints the table. Returns true if the tree has passed."""
    print("| stage | commit | result | time |\n|---|---|---|---:|", *(stage.row() for stage in stages), sep="\n")
    passed = sum(stage.stands() for stage in stages)
    print(f"\n{passed} of {len(stages)} stages have passed for {commit[:COMMIT_DIGITS]}.")
    if changes := uncommitted():
        print("The tree has uncommitted changes, which no stage has checked.")
    return passed == len(stages) and not changes


def parse_options(names: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("stages", nargs="*", metavar="STAGE",
                        help="run only these stages, unless they have passed on this very commit")
    parser.add_argument("--keep", nargs="+", action="extend", default=[], metavar="STAGE",
                        help="accept the earlier passes of these stages for this commit. The table marks them as kept")
    parser.add_argument("--minutes", type=float,
                        help="the time limit of each stage (default: its own, in release_stages.py)")
    parser.add_argument("--table", action="store_true", help="print the table, and run nothing")
    options = parser.parse_intermixed_args()
    for name in options.stages + options.keep:
        if name not in names:
            parser.error(f"'{name}' isn't a valid stage: use one of {', '.join(names)}")
    if options.minutes is not None and not 0 < options.minutes < float("inf"):
        parser.error(f"'{options.minutes:g}' isn't a valid time limit: use a positive number, such as 90")
    if options.table and (options.stages or options.keep):
        parser.error("--table changes nothing, and takes no stages")
    return options


def main() -> int:
    listed = subprocess.check_output(["bash", "tests/run.sh", "--list"], cwd=ROOT, text=True)
    names = [line.partition("\t")[0] for line in listed.splitlines()]
    options = parse_options(names)
    if not options.table:
        state_folder.lock(FOLDER)
    tree = Tree()
    stages = [Stage(name, tree.commit) for name in names]
    if not options.table:
        if changes := uncommitted():
            sys.exit(f"A release is a commit, but the tree has uncommitted changes: {', '.join(changes)}. "
                     "Commit or undo them.")
        for stage in stages:
            if stage.name in options.keep:
                stage.keep()
        if options.stages:
            due = [each for each in stages if each.name in options.stages and not each.ended_on_head(Outcome.PASSED)]
        else:
            due = [each for each in stages if not each.stands()]
        run_stages(due, tree, options.minutes)
        print()
    return 0 if report(stages, tree.commit) else 1


if __name__ == "__main__":
    for number in (signal.SIGHUP, signal.SIGTERM):
        if signal.getsignal(number) != signal.SIG_IGN:  # as under nohup
            signal.signal(number, signal.default_int_handler)
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit("The check was interrupted. The same command continues it.")

#!/usr/bin/env python3
"""Runs fresh seeds of whole simulated clusters, over all profiles, and prints a table of what they found.

A new campaign copies the programs into its folder, and runs only the copies. After an interruption, the same command
continues it. A violation doesn't end it. For another campaign, name another folder, or delete this one.

The exit code is 0 only if all seeds have run without a violation.
"""

import argparse
import concurrent.futures
import dataclasses
import os
import pathlib
import re
import secrets
import shutil
import signal
import subprocess
import sys
import time
from typing import Any

import campaign_profiles
import state_folder
from campaign_piece import PORCUPINE, Piece

ROOT = pathlib.Path(__file__).resolve().parents[2]
SEEDS_DEFAULT = 10_000
# The programs run their 20th seed twice, and compare the traces. A smaller piece would lose that check.
PIECE_SEEDS = 20
SIMULATED_FILES = ("*.cc", "*.h", "*.proto", ":!*_test.cc", ":!client/cli", ":!tests/bench", ":!tests/cluster")


def version_of(build: pathlib.Path, built_at: float) -> str:
    """The commit of the build's source tree, with each reason to doubt that the programs are of that commit."""
    home = re.search(r"^CMAKE_HOME_DIRECTORY:\w+=(.*)", (build / "CMakeCache.txt").read_text(), re.MULTILINE)
    source = pathlib.Path(home[1]) if home else ROOT

    def git(*arguments: str) -> str:
        return subprocess.run(["git", "--no-optional-locks", "-C", source, *arguments], capture_output=True,
                              text=True, check=False).stdout.strip()

    version = git("rev-parse", "--short=10", "HEAD") or "unknown"
    if git("status", "--porcelain"):
        version += ", with uncommitted changes"
    for name in git("ls-files", *SIMULATED_FILES).splitlines():
        if (source / name).exists() and (source / name).stat().st_mtime > built_at:
            return f"{version}, but built before the last change of {name}"
    return version


class Campaign:
    """A campaign's folder: its plan, the copies of its programs, and a file for each piece that has ended."""

    def __init__(self, folder: pathlib.Path) -> None:
        self._folder = folder
        self.plan = state_folder.load(folder / "plan.json")

    def begin(self, build: pathlib.Path, start: int, seeds: int) -> None:
        simulations = [build / "tests/sim" / name for name in (campaign_profiles.SYSTEM, campaign_profiles.MIRROR)]
        programs = [*simulations, build.parent / "tools" / PORCUPINE]
        if missing := [str(program) for program in programs if not os.access(program, os.X_OK)]:
            sys.exit(f"Programs are missing: {', '.join(missing)}. Build them with "
                     "`tests/run.sh --only sim --compile-only` and tests/linearizability/build.sh.")
        built_at = [program.stat().st_mtime for program in simulations]
        copies = self._folder / "programs"
        copies.mkdir(exist_ok=True)
        for program in programs:
            state_folder.sync(pathlib.Path(shutil.copy(program, copies)))
        state_folder.sync(copies)
        if built_at != [program.stat().st_mtime for program in simulations]:
            sys.exit(f"The programs in {build} changed while they were copied. Start again after the build.")
        profiles = campaign_profiles.in_turns(len(range(0, seeds, PIECE_SEEDS)))
        self.plan = {"commit": version_of(build, max(built_at)), "start": start, "seeds": seeds, "profiles": profiles}
        state_folder.store(self._folder / "plan.json", self.plan)

    def title(self) -> str:
        return f"{self.plan['seeds']:,} seeds from {self.plan['start']} on, at commit {self.plan['commit']}"

    def run(self, jobs: int) -> None:
        left = [index for index in range(len(self.plan["profiles"])) if not self._file_of(index).exists()]
        with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
            # An error in one piece cancels those that haven't begun.
            for count, (index, result) in enumerate(zip(left, pool.map(self._run_piece, left), strict=True), 1):
                print(f"[{count}/{len(left)}] {self.plan['profiles'][index]}: {result['seconds']:.0f} s", flush=True)
                for violation in result["violations"]:
                    print(f"  seed {violation['seed']}: {violation['what']}", flush=True)

    def report(self) -> bool:
        """Prints the table and the violations. Returns true if the campaign has passed."""
        by_profile: dict[str, list[Any]] = {profile: [] for profile in self.plan["profiles"]}
        for index, profile in enumerate(self.plan["profiles"]):
            if result := state_folder.load(self._file_of(index)):
                by_profile[profile].append(result)
        every = [result for results in by_profile.values() for result in results]
        print(f"\n{self.title()}\n\n| profile | seeds | violations | virtual hours | minutes |")
        print("|---|---:|---:|---:|---:|")
        for name, results in [*((f"`{profile}`", each) for profile, each in by_profile.items()), ("all", every)]:
            print(f"| {name} | {sum(result['seeds'] for result in results):,} "
                  f"| {sum(len(result['violations']) for result in results)} "
                  f"| {sum(result['virtual_hours'] for result in results):.1f} "
                  f"| {sum(result['seconds'] for result in results) / 60:.1f} |")
        seeds = sum(result["seeds"] for result in every)
        violations = [violation for result in every for violation in result["violations"]]
        print(f"\nViolations: {len(violations)} in {seeds:,} seeds, "
              f"or {1000 * len(violations) / max(seeds, 1):.2f} in 1,000.")
        for violation in violations:
            print("\nseed {seed}: {what}\n  replay: {replay}\n  output: {output}".format(**violation))
        if seeds < self.plan["seeds"]:
            print(f"\nThe campaign isn't finished: {self.plan['seeds'] - seeds:,} seeds are left.")
        return not violations and seeds == self.plan["seeds"]

    def _file_of(self, index: int) -> pathlib.Path:
        return self._folder / f"piece-{index}.json"

    def _run_piece(self, index: int) -> dict[str, Any]:
        all_seeds = range(self.plan["start"], self.plan["start"] + self.plan["seeds"])
        seeds = all_seeds[index * PIECE_SEEDS:(index + 1) * PIECE_SEEDS]
        started = time.monotonic()
        piece = Piece(self._folder, self.plan["profiles"][index], seeds)
        piece.run()
        result = {"seeds": len(seeds), "virtual_hours": piece.virtual_hours, "seconds": time.monotonic() - started,
                  "violations": [dataclasses.asdict(violation) for violation in piece.violations.values()]}
        state_folder.store(self._file_of(index), result)
        return result


def positive(text: str) -> int:
    if not text.isdecimal() or not 0 < int(text) < 2**62:
        raise argparse.ArgumentTypeError(f"'{text}' isn't a valid number: use a positive one, such as 20")
    return int(text)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=positive, help=f"how many seeds run (default: {SEEDS_DEFAULT})")
    parser.add_argument("--start", type=positive, help="the first seed (default: a random one)")
    parser.add_argument("--jobs", type=positive, default=len(os.sched_getaffinity(0)),
                        help="how many cores it uses (default: all)")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build/release",
                        help="the build tree, beside the folder tools with Porcupine (default: build/release)")
    parser.add_argument("--folder", type=pathlib.Path, default=ROOT / "build/campaign",
                        help="where the campaign keeps its programs and results (default: build/campaign)")
    parser.add_argument("--table", action="store_true", help="print the results so far, and run nothing")
    options = parser.parse_args()
    folder = options.folder.resolve()
    if not options.table:
        state_folder.lock(folder)
    campaign = Campaign(folder)
    if campaign.plan is None:
        if options.table:
            sys.exit(f"{folder} has no campaign.")
        campaign.begin(options.build.resolve(), options.start or secrets.randbits(48), options.seeds or SEEDS_DEFAULT)
    elif any(getattr(options, name) not in (None, campaign.plan[name]) for name in ("seeds", "start")):
        sys.exit(f"{folder} has another campaign: {campaign.title()}. Name another --folder, or delete this one.")
    if not options.table:
        # Every moment is safe for an end, and no thread then takes an interrupted program for a crash.
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        print(f"{campaign.title()}, in {folder}", flush=True)
        campaign.run(options.jobs)
    has_passed = campaign.report()
    if has_passed and not options.table:
        shutil.rmtree(folder / "programs", ignore_errors=True)  # over 200 MB, which only a replay needs
    return 0 if has_passed else 1


if __name__ == "__main__":
    sys.exit(main())

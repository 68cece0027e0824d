"""Runs one piece of a campaign: consecutive seeds of one profile, past every violation."""

import dataclasses
import pathlib
import re
import shlex
import shutil
import signal
import subprocess

import state_folder

PORCUPINE = "linearizability"
# The programs end a seed after 120 s, and Porcupine a search after 60 s. This limit is for a hang outside of both.
COMMAND_SECONDS_MAX = 3600
INVALID_FLAGS = 2
STOPPED = (-signal.SIGHUP, -signal.SIGINT, -signal.SIGKILL, -signal.SIGTERM)
# tests/sim/harness/campaign.cc prints both.
FAILED_SEED = re.compile(r"seed (\d+): ((?:VIOLATION|TIMEOUT|ABORTED).*)")
VIRTUAL_HOURS = re.compile(r"^\d+ seeds, \d+ events, ([\d.]+) virtual hours", re.MULTILINE)


def run_command(*command: str | pathlib.Path) -> tuple[int, str]:
    """Returns the exit code and the output. The command ends with the campaign, however that ends."""
    try:
        ended = subprocess.run(["setpriv", "--pdeathsig=KILL", *command], stdin=subprocess.DEVNULL, check=False,
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=COMMAND_SECONDS_MAX)
    except subprocess.TimeoutExpired:
        return 1, f"no end after {COMMAND_SECONDS_MAX} s\n"
    return ended.returncode, ended.stdout.decode(errors="replace")


@dataclasses.dataclass
class Violation:
    """A seed that failed. The file `output` has all that it printed."""

    seed: int
    what: str
    replay: str
    output: str


class Piece:
    """Runs seeds with the programs in a campaign's folder, and collects their violations and their virtual time."""

    def __init__(self, folder: pathlib.Path, profile: str, seeds: range) -> None:
        program, *flags = profile.split()
        self._folder = folder
        self._seeds = seeds
        self._command = [str(folder / "programs" / program), *flags]
        self._histories = folder / f"histories-{seeds.start}" if "--tables" in flags else None
        self.violations: dict[int, Violation] = {}
        self.virtual_hours = 0.0

    def run(self) -> None:
        if self._histories:
            shutil.rmtree(self._histories, ignore_errors=True)
            self._histories.mkdir()
        left = self._seeds
        while left:
            left = range(self._simulate(left), left.stop)
        if self._histories:
            self._check_histories(self._histories)

    def _simulate(self, seeds: range) -> int:
        """Runs until the first failure. Returns the first seed that hasn't run."""
        chosen = [f"--start={seeds.start}", f"--seeds={len(seeds)}"]
        code, output = run_command(*self._command, *chosen,
                                   *([f"--history={self._histories}"] if self._histories else []))
        if code == INVALID_FLAGS:
            raise SystemExit(f"{shlex.join(self._command)} rejects its flags:\n{output}")
        if totals := VIRTUAL_HOURS.search(output):
            self.virtual_hours += float(totals[1])
        if code == 0 and totals:
            return seeds.stop
        if (failed := FAILED_SEED.search(output)) and (seed := int(failed[1])) in seeds:
            twin = ["--twin"] if "--twin" in failed[2] else []
            self._note(seed, failed[2], [*self._command, f"--seed={seed}", *twin], output)
            return seed + 1
        # A crash names no seed, so each runs alone. If none fails then, only a signal from outside is an excuse.
        known = len(self.violations)
        if len(seeds) > 1:
            for seed in seeds:
                self._simulate(range(seed, seed + 1))
        if len(seeds) == 1 or (len(self.violations) == known and code not in STOPPED):
            self._note(seeds.start, f"CRASH: exit code {code}", [*self._command, *chosen], output)
        return seeds.stop

    def _check_histories(self, histories: pathlib.Path) -> None:
        """Keeps the histories of the seeds that failed. Such a seed might have written none."""
        for seed in self._seeds:
            if seed in self.violations:
                continue
            # For a missing history, Porcupine gets the pattern, which is an invalid file.
            pattern = f"seed-{seed}-*.jsonl"
            history = next(histories.glob(pattern), histories / pattern)
            command = [str(self._folder / "programs" / PORCUPINE), str(history)]
            code, output = run_command(*command)
            if code == 0:
                history.unlink()
            else:
                verdict = output.partition("\n")[0].removeprefix(f"{history}: ")
                self._note(seed, f"PORCUPINE: {verdict}", command,
                           f"The history is of: {shlex.join(self._command)} --seed={seed}\n{output}")
        if not self.violations:
            shutil.rmtree(histories)

    def _note(self, seed: int, what: str, command: list[str], output: str) -> None:
        file = self._folder / f"violation-{seed}.txt"
        state_folder.write(file, f"{shlex.join(command)}\n\n{output}")
        self.violations[seed] = Violation(seed, what, shlex.join(command), str(file))

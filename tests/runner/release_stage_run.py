"""Runs one stage of tests/run.sh within a time limit, ends what it leaves behind, and reads its result from its log."""

import contextlib
import enum
import os
import pathlib
import re
import signal
import subprocess
import time

import release_stages

# Every process of a stage has this variable, also one that left its session. Its value is the folder of the logs.
# The name has no prefix CATAMARAN_, since the harness removes those variables for brokers.
MARK = "RELEASE_CHECK_FOLDER"
# Other variables of the project and of GoogleTest can make a stage run less.
VARIABLES_KEPT = {"CATAMARAN_JOBS", "CATAMARAN_LIBRARY_SECONDS"}
# How long processes get to clean up after SIGTERM, and again to end after SIGKILL.
END_SECONDS_MAX = 30
SKIPPED_TEST = re.compile(r"Test +#\d+: (\S+) .*\*\*\*Skipped")
SKIPPED_PART = re.compile(r"^SKIPPED: (.*)", re.MULTILINE)


class Outcome(enum.StrEnum):
    """How a run of a stage ended. The values are stored, and shown in the table."""

    PASSED = "passed"
    FAILED = "FAILED"
    CANT_RUN = "can't run here"
    INCOMPLETE = "incomplete"
    UNFINISHED = "not finished"


def _leftovers(folder: pathlib.Path, session: int | None) -> list[int]:
    found = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # it has ended, or belongs to another user
            state, _, _, its_session = (process / "stat").read_bytes().rpartition(b")")[2].split()[:4]
            variables = (process / "environ").read_bytes().split(b"\0")
            if state != b"Z" and (int(its_session) == session or os.fsencode(f"{MARK}={folder}") in variables):
                found.append(int(process.name))
    return found


def end_leftovers(folder: pathlib.Path, session: int | None = None) -> None:
    """Ends the processes of all stages that logged into this folder, also those of a check that was killed."""
    def send(number: signal.Signals) -> None:
        for process in _leftovers(folder, session):
            with contextlib.suppress(OSError):
                os.kill(process, number)

    # Only once, so that the commands with which a script cleans up can finish.
    send(signal.SIGTERM)
    started = time.monotonic()
    while left := _leftovers(folder, session):
        if time.monotonic() - started > 2 * END_SECONDS_MAX:
            raise SystemExit(f"The processes {left} of a stage don't end. Start the check again when they are gone.")
        if time.monotonic() - started > END_SECONDS_MAX:
            send(signal.SIGKILL)
        time.sleep(0.02)


def run(root: pathlib.Path, stage: str, log: pathlib.Path, minutes: float) -> tuple[Outcome, str]:
    """Returns the outcome, and its reason if there is one."""
    variables = {name: value for name, value in os.environ.items()
                 if name in VARIABLES_KEPT or not name.startswith(("CATAMARAN_", "GTEST_"))}
    with log.open("wb") as output:
        process = subprocess.Popen(["bash", "tests/run.sh", "--whole", "--only", stage], cwd=root,
                                   env={**variables, MARK: str(log.parent), "CLICOLOR": "0"}, start_new_session=True,
                                   stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT)
        try:
            code = process.wait(minutes * 60)
        except subprocess.TimeoutExpired:
            return Outcome.FAILED, f"no end after {minutes:g} minutes"
        finally:
            end_leftovers(log.parent, process.pid)
            process.wait()
            os.fsync(output.fileno())
    return _judge(stage, code, log.read_text(encoding="utf-8", errors="replace"))


def _judge(stage: str, code: int, log: str) -> tuple[Outcome, str]:
    if code != 0:
        before, refusal, _ = log.partition(f"\n== {stage}: CAN'T RUN HERE")
        if refusal and not re.search(r"^== \w+: FAILED", log, re.MULTILINE):
            return Outcome.CANT_RUN, before.rstrip().rpartition("\n")[2]
        return Outcome.FAILED, ""
    tests = ", ".join(sorted(set(SKIPPED_TEST.findall(log))))
    skipped = "; ".join([*([f"ctest skipped {tests}"] if tests else []), *SKIPPED_PART.findall(log)])
    if skipped and stage not in release_stages.SKIPS_BY_DESIGN:
        return Outcome.INCOMPLETE, skipped
    return Outcome.PASSED, skipped and f"as designed, {skipped}"

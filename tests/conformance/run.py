#!/usr/bin/env python3
"""Plays the conformance cases with a client library, against real brokers (README.md)."""

from __future__ import annotations

import argparse
import contextlib
import dataclasses
import functools
import json
import pathlib
import socket
import subprocess
import sys
import tempfile
import time
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import administration  # noqa: F401 (it adds its cases to DAYS)
import brokers
import exactly_once  # noqa: F401 (it adds its cases to DAYS)
import leaders  # noqa: F401 (it adds its cases to DAYS)
import namespaces
import queues  # noqa: F401 (it adds its cases to DAYS)
import readers  # noqa: F401 (it adds its cases to DAYS)
import sizes  # noqa: F401 (it adds its cases to DAYS)
import tables  # noqa: F401 (it adds its cases to DAYS)
import workers  # noqa: F401 (it adds its cases to DAYS)
from closed_cluster import ClosedCluster
from cluster import LOOPBACK, Cluster
from day import DAYS
from driver import Json, Library, needs_leaders
from script import Script

HERE = pathlib.Path(__file__).resolve().parent
FILES_OF_CASES = ("administration.py", "day.py", "exactly_once.py", "leaders.py", "queues.py", "readers.py",
                  "sizes.py", "workers.py")
TOLD_BYTES_MAX = 4000  # of what the drivers of a failed case wrote to their standard error


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    promise: str
    play: Callable[[Any, Library], str | None]  # takes the cluster, and can return figures
    brokers: int
    quick: bool
    closed: bool = False
    host: str = LOOPBACK
    flags: tuple[str, ...] = ()
    not_for_cpp: str = ""


def all_cases() -> list[Case]:
    """The longest first."""

    def play_script(case: Json, cluster: Cluster | ClosedCluster, library: Library) -> None:
        Script(case, cluster, library).play()

    days = [Case(day.play.__name__, " ".join(str(day.play.__doc__).split()), day.play, day.brokers, day.quick,
                 host=day.host, flags=day.flags, not_for_cpp=day.not_for_cpp) for day in DAYS]
    scripts = [Case(case["name"], case["promise"], functools.partial(play_script, case), case.get("brokers", 1),
                    case.get("quick", True), case.get("closed", False))
               for case in json.loads((HERE / "cases.json").read_text())]
    return days + scripts


def play(case: Case, command: str, cluster_of: Callable[[], contextlib.AbstractContextManager[Any]]) -> bool:
    began = time.monotonic()
    with tempfile.TemporaryFile() as errors:
        try:
            with cluster_of() as cluster, Library(command, errors) as library:
                passed, text = True, case.play(cluster, library) or ""
        except AssertionError as failure:
            lines = [f"{name}:{frame.lineno}" for frame in traceback.extract_tb(failure.__traceback__)
                     if (name := pathlib.Path(frame.filename).name) in FILES_OF_CASES]
            errors.seek(0)
            told = errors.read()[-TOLD_BYTES_MAX:].decode(errors="replace")
            passed, text = False, f"{failure} {' '.join(lines)}\n{told}"
    line = f"{'ok' if passed else 'FAILED':6} {case.name:20} {time.monotonic() - began:5.1f} s  {text}"
    print(line.rstrip() + "\n", end="", flush=True)
    return passed


def play_isolated(case: Case, build: pathlib.Path, command: str) -> bool:
    """In a network of its own, where /etc/hosts has the case's host name. The machine's file stays as it is."""
    namespaces.isolate()
    with tempfile.NamedTemporaryFile("w") as hosts:
        print(LOOPBACK, "localhost", socket.gethostname(), case.host, file=hosts, flush=True)
        subprocess.run(["mount", "--bind", hosts.name, "/etc/hosts"], check=True)
        return play(case, command, lambda: Cluster(build, case.brokers, case.host, *case.flags))


def play_all(cases: list[Case], build: pathlib.Path, command: str, jobs: int) -> int:
    """Returns how many passed. A broker ends with the thread that started it, so each job has its own cluster."""

    def play_open(case: Case) -> int:
        if case.host == LOOPBACK:
            return play(case, command, lambda: Cluster(build, case.brokers, case.host, *case.flags))
        again = [sys.executable, __file__, f"--build={build}", f"--driver={command}", f"--isolated={case.name}"]
        return subprocess.run(brokers.tied(again), check=False).returncode == 0

    def play_closed(closed: list[Case]) -> int:
        with ClosedCluster(build) as cluster:
            return sum(play(case, command, lambda: contextlib.nullcontext(cluster)) for case in closed)

    pool = ThreadPoolExecutor(jobs)
    try:
        closed = [case for case in cases if case.closed]
        results = [pool.submit(play_closed, closed)] if closed else []
        results += [pool.submit(play_open, case) for case in cases if not case.closed]
        return sum(result.result() for result in results)
    finally:
        pool.shutdown(cancel_futures=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "--build", type=pathlib.Path, default=pathlib.Path("build/release"), help="a build of the project"
    )
    parser.add_argument("--driver", help="the command that starts the library's driver")
    parser.add_argument("--case", action="append", default=[], help="only this case (repeatable)")
    parser.add_argument("--quick", action="store_true", help="only the quick cases, which have each kind of fault")
    parser.add_argument("--closed", action="store_true", help="only the cases on a closed cluster")
    parser.add_argument("--jobs", type=int, default=3, help="how many cases run at once (default: 3)")
    parser.add_argument("--list", action="store_true", help="print the cases and their promises")
    parser.add_argument("--isolated", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    cases = {case.name: case for case in all_cases()}
    if arguments.isolated:
        return 0 if play_isolated(cases[arguments.isolated], arguments.build, arguments.driver) else 1
    if unknown := set(arguments.case) - cases.keys():
        parser.error(f"there is no case {', '.join(sorted(unknown))}; --list shows them")
    chosen = [case for case in (cases[name] for name in arguments.case or cases)
              if (case.quick or not arguments.quick) and (case.closed or not arguments.closed)]
    if not chosen:
        parser.error("no case matches all options")
    if arguments.list:
        for case in chosen:
            print(f"{case.name:20} {'quick' if case.quick else '':6} {case.promise}")
        return 0
    if not arguments.driver:
        parser.error("--driver is missing")
    if arguments.jobs < 1:
        parser.error("--jobs must be at least 1")
    for case in [case for case in chosen if case.not_for_cpp and needs_leaders(arguments.driver)]:
        print(f"{'skip':6} {case.name:20} {case.not_for_cpp}")
        chosen.remove(case)
    passed = play_all(chosen, arguments.build.resolve(), arguments.driver, arguments.jobs)
    print(f"{passed} of {len(chosen)} cases passed")
    return 0 if passed == len(chosen) else 1


if __name__ == "__main__":
    sys.exit(main())

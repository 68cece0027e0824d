#!/usr/bin/env python3
"""Prints the slowest units of the build trees, and the slowest tests in the logs of .ci/run.

  slowest.py BUILD     the folder with the trees and with ci/

The seconds are those of the clock, so they include waiting, also for a processor.
"""

import pathlib
import re
import sys

ROWS = 20
UNIT = re.compile(r"^(\d+)\t(\d+)\t\d+\t\S*CMakeFiles/(\w+)\.dir/(\S+)\.(?:o|gch|pch)\t", re.MULTILINE)
TEST = re.compile(r"Test +#\d+: (\S+) .* (\d+\.\d+) sec$", re.MULTILINE)


def units(build: pathlib.Path) -> dict[str, float]:
    """Of a unit that was compiled several times, the last time counts."""
    seconds = {}
    for log in build.glob("*/.ninja_log"):
        for start_ms, end_ms, target, file in UNIT.findall(log.read_text()):
            name = file if file.startswith(target) else f"{target} {file}"
            seconds[f"{log.parent.name}: {name}"] = (int(end_ms) - int(start_ms)) / 1000
    return seconds


def tests(build: pathlib.Path) -> dict[str, float]:
    return {f"{log.stem}: {name}": float(seconds)
            for log in build.glob("ci/*.log") for name, seconds in TEST.findall(log.read_text(errors="replace"))}


def table(title: str, seconds: dict[str, float]) -> str:
    names = sorted(seconds, key=lambda name: -seconds[name])[:ROWS]
    return "\n".join([f"== the slowest {title}:", *(f"{seconds[name]:7.0f} s  {name}" for name in names)])


if __name__ == "__main__":
    folder = pathlib.Path(sys.argv[1])
    print(table("units", units(folder)), table("tests", tests(folder)), sep="\n")

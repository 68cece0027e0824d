#!/usr/bin/env python3
"""Prints a pattern for ctest that names a seeded share of a stage's tests.

  share.py matrices|sim PERCENT SEED

Each matrix and each simulation keeps at least one test. The others are named on the standard error.
"""

import collections
import math
import pathlib
import random
import re
import sys

import catalog
import matrices

ROOT = pathlib.Path(__file__).resolve().parents[2]


def simulations() -> list[list[str]]:
    """The runs with fixed seeds, by program."""
    runs = collections.defaultdict(list)
    for test in catalog.read(ROOT, ROOT / "build/release"):
        if "sim" in test.labels:
            runs[test.targets].append(test.name)
    return list(runs.values())


def share_of(groups: list[list[str]], percent: int, seed: int) -> list[str]:
    chance = random.Random(seed)
    return [name for names in groups for name in chance.sample(names, math.ceil(len(names) * percent / 100))]


def main(stage: str, percent: str, seed: str) -> None:
    groups = simulations() if stage == "sim" else list(matrices.MATRICES.values())
    chosen = share_of(groups, int(percent), int(seed))
    if left_out := [name for names in groups for name in names if name not in chosen]:
        print(f"== a share of {percent} % leaves out: {' '.join(left_out)}", file=sys.stderr)
    print(f"^({'|'.join(map(re.escape, chosen))})$")


if __name__ == "__main__":
    main(*sys.argv[1:])

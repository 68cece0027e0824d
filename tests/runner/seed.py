#!/usr/bin/env python3
"""Prints the first seed of the stages sim and fuzz: a hash of the code that the simulations run.

Documentation, comments, formatting, scripts and tests draw no new seeds, and neither does a commit. So a run before
the commit sees what CI will see, and a corrected checker still meets the seed that it failed on.
"""

import hashlib
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tidy"))
import tidy

CODE = {".cc", ".h", ".proto"}
SIMULATED = [
    "base", "broker", "client/core", "client/member", "client/rpc", "metadata", "migrate", "proto", "raft", "schema",
    "storage"
]


def seed_of(root: pathlib.Path) -> int:
    """At least 1, since libFuzzer takes 0 for a random seed."""
    digest = hashlib.sha256()
    for file in tidy.files_of(root, CODE):
        if tidy.owner(file.relative_to(root).as_posix(), SIMULATED):
            digest.update("".join(tidy.code_only(file.read_text(encoding="utf-8")).split()).encode())
    return int(digest.hexdigest()[:7], 16) + 1


if __name__ == "__main__":
    print(seed_of(pathlib.Path(__file__).resolve().parents[2]))

"""What release_check.py knows of single stages. A stage that no table names gets the careful default."""

import fnmatch

# The limits leave room for two slow cores and an empty compiler cache.
MINUTES_DEFAULT = 180
MINUTES = {"deps": 30, "lint": 30, "asan": 360, "debian13": 300, "conda": 300, "kafka": 300, "mutations": 300,
           "campaign": 300}

# The build compiles this page into the broker's console.
COMPILED_PAGES = ["docs/configuration.md"]
# The other Markdown files that a stage reads. By default it reads all: many tests take examples from the manual.
PAGES_READ: dict[str, list[str]] = {
    "deps": [],
    "build": [],
    "sim": [],
    "fuzz": ["tests/fuzz/*"],
    "benchmarks": [],
    "recipes": ["docs/develop/*"],
    "buckets": [],
    "upgrade": ["CHANGELOG.md"],
    "campaign": ["tests/linearizability/README.md"],
    "mutations": [],
}

# This stage runs as a plain user and without clang-format. Other stages must run the tests that it skips.
SKIPS_BY_DESIGN = {"debian13"}


def can_change(stage: str, path: str) -> bool:
    """Whether a change of this file can change the stage's result."""
    patterns = COMPILED_PAGES + PAGES_READ.get(stage, ["*"])
    return not path.endswith(".md") or any(fnmatch.fnmatchcase(path, pattern) for pattern in patterns)

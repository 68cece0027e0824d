"""Which tests a changed file concerns. These are the tests closest to it, not all that it could break."""

import functools
import pathlib
import posixpath
import re
from collections.abc import Iterable

import matrices
from catalog import Test

INCLUDE = re.compile(r'^#include "(.+)"', re.MULTILINE)
# Where a folder is tested, besides the folder that mirrors it in tests/. Both sides are beginnings of paths.
ALSO_TESTED_IN = {
    ".ci/": ["tests/runner/"],
    "broker/coordinator/transaction/": ["tests/broker/front/api/transact"],
    "broker/front/api/mirror/": ["tests/sim/mirror/"],
    "broker/front/api/tier/": ["tests/sim/tier/"],
    "broker/mirror/": ["tests/sim/mirror/"],
    "broker/mirror/restore/": ["tests/sim/tier/"],
    "broker/process/": ["tests/sim/start_stop"],
    "broker/queue/": ["tests/broker/coordinator/group/queue", "tests/broker/front/api/queue", "tests/sim/workers/"],
    "broker/replica/driver/": ["tests/broker/node/"],
    "broker/routing/": ["tests/sim/any_broker"],
    "broker/service/": ["tests/broker/front/api/"],
    "broker/service/consume/": ["tests/sim/consume"],
    "broker/service/produce/": ["tests/sim/produce"],
    "broker/tier/": ["tests/sim/tier/"],
    "metadata/controller/controller_mirrors.cc": ["tests/sim/mirror/"],
    "metadata/controller/controller_tiers.cc": ["tests/sim/tier/"],
    "metadata/image/descent.cc": ["tests/sim/mirror/"],
    "metadata/image/mirror_records.cc": ["tests/sim/mirror/"],
    "metadata/image/tier_records.cc": ["tests/sim/tier/"],
    "proto/": ["tests/broker/front/api/"],
    "schema/schema.cc": ["tests/broker/front/api/foreign_schemas", "tests/broker/front/api/schema"],
    "tests/run.sh": ["tests/runner/"],
}
LANGUAGES = ("go", "java", "node", "python")


def language_of(path: str) -> str | None:
    """The client library that the file belongs to. tests/client/libraries.sh runs its tests."""
    return next((name for name in LANGUAGES if path.startswith(f"client/{name}/") and not path.endswith(".md")), None)


def is_long(test: Test) -> bool:
    return "sim" in test.labels or any(map(test.is_named, matrices.NAMES))


def below(beginning: str, tests: Iterable[Test]) -> set[Test]:
    return {test for test in tests if any(file.startswith(beginning) for file in test.files)}


def nearest(path: str, tests: list[Test]) -> set[Test]:
    """The tests of the file's folder in tests/, or else of the closest folder above it that has some."""
    folder = path.removeprefix("tests/")
    while folder := posixpath.dirname(folder):
        if found := below(f"tests/{folder}/", tests):
            return found
    return set()


@functools.cache
def text_of(root: pathlib.Path, path: str) -> str:
    """Empty for a file of a library, or a generated one."""
    return (root / path).read_text(encoding="utf-8") if (root / path).is_file() else ""


@functools.cache
def includes_of(root: pathlib.Path, path: str) -> frozenset[str]:
    """What the file includes itself, and the headers of tests/ that it reaches through others."""
    direct = INCLUDE.findall(text_of(root, path))
    further = (name for header in direct if header.startswith("tests/") for name in includes_of(root, header))
    return frozenset([*direct, *(name for name in further if name.startswith("tests/"))])


def readers_of(root: pathlib.Path, page: str, tests: list[Test]) -> set[Test]:
    """The linters of all pages, and the tests that have this one's path as a string, to compare it with the code."""
    return {test for test in below("tests/docs/", tests) if "lint" in test.labels} | {
        test for test in tests if any(f'"{page}"' in text_of(root, file) for file in test.files)}


def tests_for(root: pathlib.Path, path: str, tests: list[Test]) -> set[Test]:
    """A long test is among them only if `path` is one of its own files."""
    own = {test for test in tests if path in test.files}
    if path.endswith(".md"):
        return own | readers_of(root, path, tests)
    if own or language_of(path) or path.endswith(("_test.py", "_fuzz.cc")):  # other stages have those that aren't known
        return own
    found = nearest(path, tests)
    for code, places in ALSO_TESTED_IN.items():
        if path.startswith(code):
            found.update(*(below(place, tests) for place in places))
    header = re.sub(r"\.cc$", ".h", path)
    found.update(test for test in tests if any(header in includes_of(root, file) for file in test.files))
    return {test for test in found if not is_long(test)}

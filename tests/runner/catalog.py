"""The tests of a build tree, as cmake/CatamaranTests.cmake lists them. Nothing needs to be built for that."""

import dataclasses
import pathlib
import re
from collections.abc import Iterator

SUITE = re.compile(r"^(?:TYPED_)?TEST(?:_F|_P)?\(\s*(\w+),", re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Test:
    """A script, a run of a program, or a suite of GoogleTest."""

    name: str
    labels: tuple[str, ...]
    targets: tuple[str, ...]  # what must be built for it
    files: tuple[str, ...]  # its script or sources, as paths from the root

    def is_named(self, ctest_name: str) -> bool:
        """ctest has each instance of a suite: "program.Instances/Suite" or "program.Suite/0"."""
        program, _, suite = ctest_name.partition(".")
        return self.name == ctest_name or any(self.name == f"{program}.{part}" for part in suite.split("/"))


def read(root: pathlib.Path, tree: pathlib.Path) -> Iterator[Test]:
    """A suite that has cases in several files comes once for each."""
    for line in (tree / "tests.tsv").read_text(encoding="utf-8").splitlines():
        kind, name, *lists = line.split("\t")
        labels, targets, files = (tuple(filter(None, text.split(";"))) for text in lists)
        if kind == "check":
            yield Test(name, labels, targets, files)
            continue
        for file in files:
            for suite in sorted(set(SUITE.findall((root / file).read_text(encoding="utf-8")))):
                yield Test(f"{name}.{suite}", labels, targets, (file,))

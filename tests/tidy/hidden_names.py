#!/usr/bin/env python3
"""Finds names whose meaning depends on which files are compiled together.

A file in catamaran::broker that says `Foo` means catamaran::Foo, until an earlier file of its unit declares
catamaran::broker::Foo. That can compile, and then two units disagree about what a member is. So a file must either
include the inner declaration itself, or qualify the name. Renaming one of the two is usually best.

This reads types and constants, which clang-format puts at the start of a line.
"""

import collections
import pathlib
import re
import sys
from collections.abc import Iterator

import heavy_headers
import tidy

NAMESPACE = re.compile(r"^namespace (catamaran[\w:]*) \{$(.*?)(?=^namespace catamaran|\Z)", re.MULTILINE | re.DOTALL)
DECLARATION = re.compile(r"^(?:(?:class|struct|enum class|enum|using) (\w+)[ ;]|\w[^(=\n]* (k[A-Z]\w+) ?[={[])",
                         re.MULTILINE)
UNQUALIFIED = re.compile(r"(?<![\w:.>])k?[A-Z]\w+")


def can_precede(declarer: str, user: str) -> bool:
    """Whether a unit can have both. No test comes before the product's sources, and a source stays in its area."""
    is_test = declarer.startswith("tests/")
    if declarer.endswith(".h"):
        return not is_test or user.startswith("tests/") or user.endswith(".h")
    depth = 2 if is_test else 1
    return user.endswith(".h") or declarer.split("/")[:depth] == user.split("/")[:depth]


def findings(texts: dict[str, str]) -> Iterator[str]:
    """`texts`: each header and source by its path."""
    includes = {path: [name for _, name in tidy.INCLUDE.findall(text)] for path, text in texts.items()}
    blocks = [(path, f"{space}::", code)
              for path, text in texts.items() for space, code in NAMESPACE.findall(tidy.code_only(text))]
    declared = collections.defaultdict(set)
    for path, space, code in blocks:
        for names in DECLARATION.findall(code):
            declared["".join(names)].add((space, path))
    for path, space, code in blocks:
        reached = {path, *heavy_headers.chains_from(path, includes)}
        for name in sorted(set(UNQUALIFIED.findall(code))):
            around = [(each, file) for each, file in declared.get(name, ()) if space.startswith(each)]
            meant = max((each for each, file in around if file in reached), default=space)
            for inner, file in sorted(around):
                if inner > meant and can_precede(file, path):
                    yield f"{path}: {name} means {meant}{name}, but {inner}{name} of {file} can hide it"


def main() -> int:
    root = pathlib.Path(__file__).resolve().parents[2]
    lines = list(findings({file.relative_to(root).as_posix(): file.read_text(encoding="utf-8")
                           for file in tidy.files_of(root, {".cc", ".h"})}))
    print(*lines, f"hidden_names: {len(lines)} findings", sep="\n")
    return 1 if lines else 0


if __name__ == "__main__":
    sys.exit(main())

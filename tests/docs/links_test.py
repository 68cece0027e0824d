#!/usr/bin/env python3
"""Checks that the relative links of all Markdown files lead to files and headings that exist."""

import os
import pathlib
import re
import tempfile
import unittest
from collections.abc import Iterator

import run_blocks

LINK = re.compile(r"\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]+))?\)")
NOT_OURS = {"build", "node_modules", "target"}


def pages(root: pathlib.Path) -> Iterator[pathlib.Path]:
    for folder, folders, files in os.walk(root):
        folders[:] = [name for name in folders if name not in NOT_OURS and not name.startswith(".")]
        yield from (pathlib.Path(folder, name) for name in files if name.endswith(".md"))


def prose(page: pathlib.Path) -> str:
    return run_blocks.FENCE.sub("", page.read_text(encoding="utf-8"))


def anchors(page: pathlib.Path) -> set[str]:
    """As GitHub makes them of the headings."""
    headings = re.findall(r"^#+ (.*)$", prose(page), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def broken_links(root: pathlib.Path) -> Iterator[str]:
    for page in pages(root):
        for link in LINK.finditer(re.sub(r"`[^`\n]*`", "", prose(page))):
            target = page.parent / link[1] if link[1] else page
            if not target.exists() or (link[2] and target.suffix == ".md" and link[2] not in anchors(target)):
                yield f"{page.relative_to(root)}: {link[0][2:-1]}"


class LinksTest(unittest.TestCase):
    maxDiff = None

    def test_no_link_is_broken(self) -> None:
        self.assertEqual(list(broken_links(run_blocks.ROOT)), [])

    def test_a_missing_file_or_heading_is_found(self) -> None:
        with tempfile.TemporaryDirectory() as directory:
            root = pathlib.Path(directory)
            (root / "a.md").write_text("# Kafka's clients\n[1](#kafkas-clients) [2](a.md#other) [3](b.md)\n")
            self.assertEqual(list(broken_links(root)), ["a.md: a.md#other", "a.md: b.md"])


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
"""Checks that each command which the manual names exists, and has the flags that the manual gives it.

run_blocks.py runs only the commands of fenced blocks. The steps for a bad day have theirs in sentences, and can't run.
The help comes from docs/reference/commands.md, which another test compares with the program.
"""

import re
import unittest
from collections.abc import Iterator

import run_blocks

DOCS = run_blocks.ROOT / "docs"
HELP = re.compile(r"^###? catamaran ?(.*)\n\n```text\n((?s:.*?))^```", re.MULTILINE)
DECLARATION = re.compile(r"^ {2}(?:-\w, | {4})--.*?(?=  |$)", re.MULTILINE)
FLAG = re.compile(r"(?<!\S)--[a-z][\w-]*")


def flags_by_command() -> dict[str, set[str]]:
    """The global flags are those of the command ""."""
    helps = HELP.findall((DOCS / "reference/commands.md").read_text(encoding="utf-8"))
    return {command: set(FLAG.findall(" ".join(DECLARATION.findall(text)))) for command, text in helps}


def mistakes(page: str, known: dict[str, set[str]]) -> Iterator[str]:
    """A piece of code is a command if it begins with `catamaran`, or with a command and one of its subcommands."""
    for code in re.findall(r"`([^`]+)`", run_blocks.FENCE.sub("", page)):
        words = re.split(r" [|><] ", " ".join(code.split()))[0].split()
        has_program = words[:1] == ["catamaran"]
        words = words[has_program:]
        first, both = " ".join(words[:1]), " ".join(words[:2])
        command = both if " " in both and both in known else first
        if not re.fullmatch(r"[a-z][a-z -]*", command) or not (has_program or " " in command):
            continue
        has_subcommands = any(each.startswith(f"{command} ") for each in known)
        if command not in known or (has_subcommands and re.fullmatch(r"\S+ [a-z][a-z-]*", both)):
            yield f"`{code}` isn't a command"
            continue
        for flag in sorted(set(FLAG.findall(" ".join(words))) - known[command] - known[""]):
            yield f"`{code}` has no {flag}"


class NamedCommandsTest(unittest.TestCase):
    maxDiff = None

    def test_the_commands_and_flags_exist(self) -> None:
        known = flags_by_command()
        found = [f"{page.relative_to(run_blocks.ROOT)}: {mistake}"
                 for page in [run_blocks.ROOT / "README.md", *sorted(DOCS.rglob("*.md"))]
                 for mistake in mistakes(page.read_text(encoding="utf-8"), known)]
        self.assertEqual(found, [])

    def test_a_wrong_command_or_flag_is_found(self) -> None:
        page = ("`catamaran topik list`, `catamaran topic lost`, `topic list --lost`, `topic list --deleted --quiet`, "
                "`catamaran consume cars --num 1 | sort --stable`")
        self.assertEqual(list(mistakes(page, flags_by_command())), [
            "`catamaran topik list` isn't a command", "`catamaran topic lost` isn't a command",
            "`topic list --lost` has no --lost"])


if __name__ == "__main__":
    unittest.main()

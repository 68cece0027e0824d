#!/usr/bin/env python3
"""Checks that the generated parts of docs/reference are what the code says.

  references.py [--update] [--catamaran PATH]

--update writes them. The pages about the command line come from that program, so they need --catamaran.
"""

import argparse
import functools
import pathlib
import re
import subprocess
import sys
import textwrap
from collections.abc import Callable, Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/proto/lint"))
import descriptors  # noqa: E402

BEGIN, END = "<!-- generated from the code: begin -->\n", "<!-- generated from the code: end -->\n"
FIRST_HELP = "\n## catamaran\n"
HELP_COLUMNS = 100
NO_SIDE_EFFECTS, IDEMPOTENT = 1, 2
KINDS = {(False, False): "unary", (False, True): "server stream", (True, False): "client stream",
         (True, True): "two-way stream"}

BROKER_FOLDERS = ("broker", "metadata", "raft", "schema", "storage")
LEVEL = re.compile(r"((?:^ *//.*\n)*)^.*constexpr int32_t kFeatureLevelOf(\w+) = (\d+);", re.MULTILINE)
LEVEL_COMMENT = "From this level on, "


def sentences(comment: str) -> str:
    """A comment as Markdown on one line, with identifiers as code."""
    text = " ".join(comment.split()).replace("|", "\\|").replace("<", "&lt;")
    return re.sub(r"`[^`]*`|\b\w*[A-Za-z]_[\w.]*\w", lambda name: f"`{name[0].strip('`')}`", text)


def repetition_of(call: descriptors.Item, names: set[str]) -> str:
    if "stream " in call.type:
        return "-"
    if call.idempotency in (NO_SIDE_EFFECTS, IDEMPOTENT):
        return "read" if call.idempotency == NO_SIDE_EFFECTS else "idempotent"
    return "request id" if f"{call.request}.request_id" in names else "check"


def calls() -> Iterator[str]:
    items = [item for item in descriptors.load(ROOT / "proto") if item.name.startswith("catamaran.v1.")]
    names = {item.name for item in items}
    for service in sorted((item for item in items if item.kind == "service"), key=lambda item: item.name):
        yield f"\n## {service.short}\n\n{sentences(service.comment)}\n\n"
        yield f"Messages: [{pathlib.PurePath(service.file).name}](../../proto/{service.file})\n\n"
        yield "| call | kind | repeat | what it does |\n| --- | --- | --- | --- |\n"
        for call in (item for item in items if item.kind == "rpc" and item.parent == service.name):
            request, _, response = call.type.partition(" returns ")
            kind = KINDS["stream " in request, "stream " in response]
            yield f"| `{call.short}` | {kind} | {repetition_of(call, names)} | {sentences(call.comment)} |\n"
    yield "\n"


def feature_levels() -> Iterator[str]:
    """The levels at which brokers serve. Each constant's comment says what its level adds."""
    sources = (file for folder in BROKER_FOLDERS for file in (ROOT / folder).rglob("*") if file.suffix in (".h", ".cc"))
    code = "".join(source.read_text(encoding="utf-8") for source in sorted(sources))
    [lowest], [highest] = (map(int, re.findall(rf"kFeatureLevel{end} = (\d+);", code)) for end in ("Min", "Max"))
    features = {lowest: ["All that no higher level adds. Brokers serve at no lower level."]}
    for comment, name, level in LEVEL.findall(code):
        if said := sentences(comment.replace("//", "")).partition(LEVEL_COMMENT)[2]:
            features.setdefault(int(level), []).append(said[:1].upper() + said[1:])
        elif name != "RollCall":  # it only tells versions apart
            sys.exit(f'Give kFeatureLevelOf{name} a comment "{LEVEL_COMMENT}..."')
    changelog = (ROOT / "CHANGELOG.md").read_text(encoding="utf-8")
    latest = re.findall(r"^\| \d[\d.]+ \|.*\| (\d+) \|$", changelog, re.MULTILINE)[0]
    if int(latest) != highest or sorted(features) != list(range(lowest, highest + 1)):
        sys.exit(f"kFeatureLevelMax is {highest}. The table of CHANGELOG.md must have that level, "
                 f"and exactly the levels above {lowest} up to it need a constant kFeatureLevelOf...")
    yield "| level | from this level on |\n| ---: | --- |\n"
    for level, texts in sorted(features.items()):
        yield f"| {level} | {' '.join(texts)} |\n"


def conventions(reference: str) -> Iterator[str]:
    """What `catamaran __reference` prints between its introduction and the help of the commands."""
    yield "\n" + reference[reference.index("Data goes to standard output"):reference.index(FIRST_HELP)] + "\n"


def commands(reference: str) -> Iterator[str]:
    """An index, and the help of each command."""
    helps = reference[reference.index(FIRST_HELP):]
    index: dict[str, list[str]] = {}
    for command, subcommand in re.findall(r"^###? catamaran (\S+) ?(.*)$", helps, re.MULTILINE):
        links = index.setdefault(command, [])
        if subcommand:
            links.append(f"[{subcommand}](#catamaran-{command}-{subcommand.replace(' ', '-')})")
    yield "| command | subcommands |\n| --- | --- |\n"
    for command, links in sorted(index.items()):
        yield f"| [{command}](#catamaran-{command}) | {', '.join(links)} |\n"
    # A terminal wraps the summary, which is a help's first line. The page names the global flags once.
    wrapper = textwrap.TextWrapper(HELP_COLUMNS, break_on_hyphens=False)
    helps = re.sub(r"(?<=```text\n).*", lambda summary: wrapper.fill(summary[0]), helps)
    yield re.sub(r"\ncatamaran --help lists the global flags.*\n", "", helps).rstrip() + "\n\n"


def pages(catamaran: pathlib.Path | None) -> dict[str, Callable[[], Iterator[str]]]:
    found: dict[str, Callable[[], Iterator[str]]] = {
        "docs/reference/grpc.md": calls, "docs/reference/feature-levels.md": feature_levels}
    if catamaran:
        reference = subprocess.run([catamaran, "__reference"], check=True, stdout=subprocess.PIPE, text=True).stdout
        found["docs/reference/command-line.md"] = functools.partial(conventions, reference)
        found["docs/reference/commands.md"] = functools.partial(commands, reference)
    return found


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--update", action="store_true")
    parser.add_argument("--catamaran", type=pathlib.Path, metavar="PATH")
    options = parser.parse_args()
    behind = []
    for page, generate in pages(options.catamaran).items():
        text = (ROOT / page).read_text(encoding="utf-8")
        current = text[:text.index(BEGIN)] + BEGIN + "".join(generate()) + text[text.index(END):]
        if options.update:
            (ROOT / page).write_text(current, encoding="utf-8")
        elif current != text:
            behind.append(page)
            print(f"{page} is behind the code. Run tests/docs/references.py --update", *sys.argv[1:])
    return 1 if behind else 0


if __name__ == "__main__":
    sys.exit(main())

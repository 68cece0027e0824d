#!/usr/bin/env python3
"""Writes deploy/helm/catamaran/files, since a chart can't read outside of its folder. manifests_test.py checks them."""

import json
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]
FOLDER = ROOT / "deploy/helm/catamaran/files"
# Its value is a list of choices.
LISTS = {"topic.cleanup.policy"}


def settings() -> dict[str, list[str]]:
    """Each setting of broker.toml with its choices, if it has any. broker_test generates their tables from the code."""
    page = (ROOT / "docs/configuration.md").read_text()
    found = {}
    for heading, prefix in (("Keys", ""), ("Topic settings", "topic.")):
        section = page.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
        for name, values, default in re.findall(r"^\| `(\S+)` \| .*? \| (.*?) \| (.*?) \|", section, re.MULTILINE):
            has_choices = re.fullmatch(r"[\w.:]+(, [\w.:]+)+", values) and prefix + name not in LISTS
            found[prefix + name] = values.split(", ") + [""] * (default == "(empty)") if has_choices else []
    del found["topic.protected"], found["topic.table"]  # they have no default for all topics
    return found


def contents() -> dict[pathlib.Path, str]:
    header = "# Written by tests/deploy/chart_files.py from {}.\n"
    rules = "deploy/prometheus/catamaran.rules.yml"
    return {
        FOLDER / "catamaran.rules.yml": header.format(rules) + (ROOT / rules).read_text(),
        FOLDER / "settings.yaml": header.format("docs/configuration.md") + "".join(
            f"{name}: {json.dumps(choices)}\n" for name, choices in settings().items()),
    }


if __name__ == "__main__":
    for file, text in contents().items():
        file.write_text(text)

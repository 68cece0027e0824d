#!/usr/bin/env python3
"""Every package has the version of the root's CMakeLists.txt, and the changelog has a section for it."""

from __future__ import annotations

import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
VERSION = r"(\d+\.\d+\.\d+)"
PLACES = {
    "client/python/pyproject.toml": rf'^version = "{VERSION}"$',
    "client/java/pom.xml": rf"<artifactId>catamaran-client</artifactId>\s*<version>{VERSION}</version>",
    "client/java/README.md": rf"<version>{VERSION}</version>",
    "client/node/package.json": rf'"version": "{VERSION}"',
    "client/node/package-lock.json": rf'\A{{\s*"name": "catamaran",\s*"version": "{VERSION}"',
    "deploy/helm/catamaran/Chart.yaml": rf"^version: {VERSION}\nappVersion: \1$",
    "deploy/k8s/base/kustomization.yaml": rf"newTag: {VERSION}$",
    "CHANGELOG.md": rf"^## {VERSION}",
}


def find(file: str, pattern: str) -> str:
    found = re.search(pattern, (ROOT / file).read_text(), re.MULTILINE)
    return found[1] if found else "no version"


def main() -> int:
    version = find("CMakeLists.txt", rf"project\(catamaran VERSION {VERSION}")
    wrong = {file: found for file, pattern in PLACES.items() if (found := find(file, pattern)) != version}
    for file, found in wrong.items():
        print(f"{file} has {found}, and CMakeLists.txt has {version}")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())

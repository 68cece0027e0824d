#!/usr/bin/env python3
"""Generates a file from the console's sources and the proto files. The same input always gives the same bytes.

  generate.py assets FILE.cc    the console and the OpenAPI description, for catamarand
  generate.py types FILE.d.ts   the API's types, for the type checker
"""

import argparse
import pathlib

import assets
import descriptors
import openapi
import typescript


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("kind", choices=["assets", "types"])
    parser.add_argument("file", type=pathlib.Path)
    parser.add_argument("--version", default="0", help="Catamaran's version, for the OpenAPI description")
    parser.add_argument("--protoc", default="protoc")
    parser.add_argument("--esbuild", default="esbuild")
    options = parser.parse_args()

    api = descriptors.read_api(assets.CONSOLE.parent / "proto", options.protoc)
    if options.kind == "types":
        text = typescript.declarations(api)
    else:
        description = openapi.description(api, options.version).encode()
        text = assets.cxx_source({**assets.bundle(options.esbuild), "/api/openapi.json": description})
    options.file.parent.mkdir(parents=True, exist_ok=True)
    options.file.write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main()

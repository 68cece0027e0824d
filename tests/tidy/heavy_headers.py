#!/usr/bin/env python3
"""Keeps headers that take long to compile where they are needed.

  heavy_headers.py     prints each header that reaches a heavy one and mustn't, with the chain of includes

A source can include what it needs. A header that includes a heavy one, also through others, passes the cost on to
every source that includes it, and makes all of them compile again when the heavy one changes. Declare the class
instead, or move the code that needs it into a source.
"""

import pathlib
import re
import sys
from collections.abc import Iterator

import tidy

# A shard and its parts. No other header includes them.
SHARD = [f"broker/replica/driver/{name}.h"
         for name in ("replica_shard", "shard_replica", "controller_reports", "saved_marks", "waiting_reads")]
# A heavy header, as a pattern, and the folders or headers that can reach it.
HEAVY = {
    r"broker/replica/core/replica_core\.h": SHARD,
    r"storage/log/(partition_log|log_jobs)\.h": ["storage", "migrate", "broker/replica/core", *SHARD],
    r"broker/front/api/handlers\.h": [  # it has all generated messages
        *(f"broker/front/{name}" for name in ("api", "console", "grpc", "http_api", "registry", "web")), "broker/node",
        "broker/observe/process_gauges.h", "broker/process"
    ],
    r"metadata/controller/controller\.h": ["metadata/controller", "metadata/service/service_core.h"],
    r"catamaran/internal/v1/metadata_records\.pb\.h": ["metadata", "broker/process"],
    r"raft/core/raft\.h": [
        "raft", "metadata/service/service_core.h", "metadata/service/service_options.h", "broker/process",
        "broker/observe", "broker/config/quorum_setup.h", "broker/service/admin/quorum.h"
    ],
    r".*\.grpc\.pb\.h": ["client/rpc"],
    r"grpcpp/.*": ["broker/front/grpc", "client/rpc", "client/driver"],
    r"asio/.*": ["base/net/socket.h"],
    r"rocksdb/.*": ["base/versions/rocksdb.h", "raft/store/rocks_latched_files.h",
                    "raft/store/rocks_small_tables.h", "raft/store/rocks_synced_mark.h"],
    r"CLI/.*": ["client/cli/command/command_tree.h"],
    r"toml\+\+/.*": ["base/versions/toml.h"],
    r"nlohmann/.*": ["schema/json_tree.h"],
    r"(spdlog|fmt|re2)/.*|regex|iostream": [],
}


def chains_from(header: str, includes: dict[str, list[str]]) -> dict[str, list[str]]:
    """For everything that `header` reaches, a shortest chain of includes."""
    chains = {header: [header]}
    queue = [header]
    for current in queue:
        for name in includes.get(current, []):
            if name not in chains:
                chains[name] = [*chains[current], name]
                queue.append(name)
    del chains[header]
    return chains


def findings(includes: dict[str, list[str]], heavy: dict[str, list[str]]) -> Iterator[str]:
    """`includes`: what each header names. A place that no header needs is a finding, too."""
    chains = {header: chains_from(header, includes) for header in includes}
    for pattern, places in heavy.items():
        needed = set()
        for header, reached in chains.items():
            chain = next((reached[name] for name in reached if re.fullmatch(pattern, name)), None)
            if chain is None:
                continue
            if place := tidy.owner(header, places):
                needed.add(place)
            else:
                yield f"{header}: reaches a heavy header: {' -> '.join(chain[1:])}"
        for place in sorted(set(places) - needed):
            yield f"{place}: doesn't reach {pattern} any more: remove it from HEAVY"


def main() -> int:
    root = pathlib.Path(__file__).resolve().parents[2]
    includes = {
        path: [name for _, name in tidy.INCLUDE.findall(file.read_text(encoding="utf-8"))]
        for file in tidy.files_of(root, {".h"}) if not (path := file.relative_to(root).as_posix()).startswith("tests/")
    }
    lines = list(findings(includes, HEAVY))
    print(*lines, f"heavy_headers: {len(includes)} headers, {len(lines)} findings", sep="\n")
    return 1 if lines else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""How the two programs are linked (cmake/CatamaranStatic.cmake): a mistake there shows only as a slower broker.

  programs_test.py --catamaran PATH --catamarand PATH
"""

import argparse
import pathlib
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers

FAMILY = ("libgrpc", "libgpr", "libprotobuf", "libabsl")


def check_libraries(program):
    """A program with a static and a shared part of these would have their global state twice."""
    libraries = subprocess.run(["ldd", program], check=True, capture_output=True, text=True).stdout
    shared = [name for name in FAMILY if name in libraries]
    assert len(shared) in (0, len(FAMILY)), f"{program} loads only {shared}"


def check_threads():
    with brokers.Cluster(1) as cluster:
        threads = subprocess.run(["ps", "-L", "-o", "comm=", "-p", str(cluster.brokers[0].process.pid)], check=True,
                                 capture_output=True, text=True).stdout.split()
    assert "grpc-poller" in threads and "nexting_thread" not in threads, f"gRPC runs its own pollers: {threads}"
    assert "jemalloc_bg_thd" in threads, f"jemalloc isn't used, or not with the broker's settings: {threads}"


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--catamaran", required=True)
    parser.add_argument("--catamarand", required=True)
    options = parser.parse_args()
    check_libraries(options.catamaran)
    check_libraries(options.catamarand)
    brokers.use(options.catamarand, options.catamaran)
    check_threads()


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""How the two programs are linked (cmake/CatamaranStatic.cmake): a mistake there shows only as a slower broker.

  programs_test.py --catamaran PATH --catamarand PATH
"""

import argparse
import pathlib
import re
import subprocess
import tempfile

FAMILY = ("libgrpc", "libgpr", "libprotobuf", "libabsl")


def check_libraries(program):
    """A program with a static and a shared part of these would have their global state twice."""
    libraries = subprocess.run(["ldd", program], check=True, capture_output=True, text=True).stdout
    shared = [name for name in FAMILY if name in libraries]
    assert len(shared) in (0, len(FAMILY)), f"{program} loads only {shared}"


def check_threads(options):
    with tempfile.TemporaryDirectory() as folder:
        listen = [f"--listen.{name}=127.0.0.1:0" for name in ("client", "http", "peer", "replication")]
        command = [options.catamarand, f"--data.directory={folder}/data", f"--ports-file={folder}/ports", *listen]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as broker:
            try:
                assert any("broker_started" in line for line in broker.stderr), "the broker didn't start"
                address = re.match(r"client=(\S+)", pathlib.Path(folder, "ports").read_text())[1]
                subprocess.run([options.catamaran, "--brokers", address, "cluster", "info"], check=True)
                threads = subprocess.run(["ps", "-L", "-o", "comm=", "-p", str(broker.pid)], check=True,
                                         capture_output=True, text=True).stdout.split()
            finally:
                broker.kill()
    assert "grpc-poller" in threads and "nexting_thread" not in threads, f"gRPC runs its own pollers: {threads}"
    assert "jemalloc_bg_thd" in threads, f"jemalloc isn't used, or not with the broker's settings: {threads}"


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--catamaran", required=True)
    parser.add_argument("--catamarand", required=True)
    options = parser.parse_args()
    check_libraries(options.catamaran)
    check_libraries(options.catamarand)
    check_threads(options)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Measures the client libraries beside Kafka's clients, on one cluster of three brokers with default settings.

speed   records per second in writing and reading, and the brokers' processor time (speed.py)
pauses  how long a group consumer gets no record when its broker is stopped or killed (pauses.py)

Records have 1 KiB, three replicas and acks=all. All figures are medians of the rounds. The machine must be idle.
"""

from __future__ import annotations

import argparse
import os
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
VENV = ROOT / "build/kafka/venv"  # has confluent-kafka
PARTS = ["speed", "pauses"]
LANGUAGES = ["python", "go", "java", "node"]

if __name__ == "__main__" and pathlib.Path(sys.prefix).resolve() != VENV.resolve():
    subprocess.run([ROOT / "tests/kafka/fetch.sh", "python"], check=True)
    os.execv(VENV / "bin/python", [str(VENV / "bin/python"), *sys.argv])

sys.path += [str(ROOT / "tests/harness"), str(ROOT / "tests/conformance")]
import brokers  # noqa: E402
import pauses  # noqa: E402
import speed  # noqa: E402


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build/release", help="a build of the project")
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=PARTS)
    parser.add_argument("--languages", nargs="+", choices=LANGUAGES, default=LANGUAGES)
    parser.add_argument("--rounds", type=positive, default=3, help="default: 3")
    parser.add_argument("--records", type=positive, default=200_000, help="of one run of speed (default: 200000)")
    parser.add_argument("--partitions", type=positive, default=3, help="of a topic of speed (default: 3)")
    parser.add_argument("--directory", type=pathlib.Path, help="for the brokers' data (default: the temporary one)")
    options = parser.parse_args()
    brokers.use_build(options.build)
    with brokers.Cluster(3, kafka=True, parent=options.directory) as cluster:
        if "speed" in options.parts:  # first, while every broker leads its share
            speed.report(cluster, options.languages, options.rounds, options.records, options.partitions)
        if "pauses" in options.parts:
            pauses.report(cluster, options.build, options.languages, options.rounds)


if __name__ == "__main__":
    main()

"""Measures how long the commands for the trash take for a topic with many partitions, on three brokers.

Each partition has three replicas and a record. A time includes the start of the command line. That of `topic delete`
includes its preview, which asks every leader. The last row is the first read of all records after the undelete.
"""

import argparse
import collections
import time

import arguments
import machine
import report
import systems

TOPIC = "large"
SECONDS_MAX = 1000


def add_options(parser: arguments.Parser) -> None:
    parser.data("/var/tmp")
    parser.rounds(5)
    parser.option("partitions", arguments.number(1, 10_000), 4000, "of the topic")


def measure(options: argparse.Namespace) -> None:
    steps = {"topic delete": ("topic", "delete", TOPIC, "--yes"), "topic undelete": ("topic", "undelete", TOPIC),
             "consume": ("consume", TOPIC, "--offset", "start:end", "--require-all")}
    seconds: dict[str, list[float]] = collections.defaultdict(list)
    with systems.Catamaran(options.build, options.data, kafka=False) as system:
        system.cluster.run("config", "set", "cluster", "trash.retention.ms=1d")
        system.create_topic(TOPIC, options.partitions, synced=True)
        system.cluster.wait_until_healthy()
        system.cluster.run("--timeout=200s", "produce", TOPIC, "--format", r"%p:%v\n",
                           stdin="".join(f"{partition}:x\n" for partition in range(options.partitions)))
        for _ in range(options.rounds):
            for name, words in steps.items():
                began = time.monotonic()
                output = machine.run(system.command(*words), SECONDS_MAX)
                seconds[name].append(time.monotonic() - began)
            if output.split() != ["x"] * options.partitions:
                raise machine.Failure(f"{len(output.split())} of {options.partitions} records came back.")
    report.note(f"A cell has the median of {options.rounds} rounds, and the lowest and highest.")
    report.table([f"{options.partitions:,} partitions", "seconds"],
                 ([name, report.with_spread(times)] for name, times in seconds.items()))

"""Measures shapes of load that users have: many partitions, many producers, many readers.

A cluster has three brokers. Topics have three replicas and min.insync.replicas=2. The client is franz-go, with
acks=all, random keys and values of 1 KiB. Each reader follows all partitions. A latency counts from the time at which
the record was due. --kafka needs a JDK and Maven.

  shape        partitions   producers   readers   records per second
{shapes}

old-data has two runs in each round. During the second one, another client reads another topic at full speed, again and
again, while that topic's segments are evicted from the page cache.

  async        a batch is acknowledged when all in-sync replicas have written it (Kafka's default)
  sync         ... when they have synced it to disk (Catamaran's default; flush.messages=1 in Kafka)

This build and --old take turns, so one cluster is idle beside the other. Apache Kafka runs alone, afterwards.
"""

import argparse
import collections
import contextlib
import itertools
import os
import shutil
import statistics
from collections.abc import Mapping

import arguments
import loads
import machine
import report
import runs
import systems
from runs import Figures, Shape

OLD_DATA = "old-data"
WITH_READER = "old-data, with the reader"
# Shapes with the same number of partitions share a topic. The one that fills the disk is their last.
SHAPES = {
    "few": Shape(6, rate=2000),
    "crowd": Shape(6, producers=1000, rate=2000),
    "fan-out": Shape(6, readers=50, rate=500),
    OLD_DATA: Shape(6, rate=2000),
    "bulk": Shape(6),
    "keyed": Shape(288, producers=50, rate=2000),
    "bulk-keyed": Shape(288, producers=10),
    "wide": Shape(3000, producers=4, rate=2000),
    "bulk-wide": Shape(3000),
}
CLASSES = ("async", "sync")
COLUMNS = {"ack_ms": "acknowledgment: median, ms", "ack_p99_ms": "99th percentile, ms",
           "end_to_end_ms": "end to end: median, ms", "rate": "records per second",
           "brokers_us": "brokers' processor time per record, µs"}
NEW, OLD, KAFKA = "Catamaran", "the old build", systems.Kafka.name
# Apache Kafka's brokers are JVMs that must get warm.
KAFKA_WARM_UP = Shape(48, producers=10, rate=4000)
KAFKA_WARM_UP_FACTOR = 15
KAFKA_HEAP = "2g"
# What all runs of one shape and class can write, with all replicas. A run ends early when it has written its share.
DISK_BYTES_MAX = 36 * 10**9
FREE_BYTES_MIN = 10 * 10**9

Clusters = Mapping[str, systems.System]


def add_options(parser: arguments.Parser) -> None:
    parser.description = __doc__.format(shapes="\n".join(
        f"  {name:12} {shape.partitions:10} {shape.producers:11} {shape.readers:9}   "
        f"{shape.rate or 'as many as possible'}" for name, shape in SHAPES.items()))
    parser.data("/var/tmp")
    parser.seconds(8, most=60)
    parser.rounds(3)
    parser.old()
    parser.port(19400)
    parser.some("shapes", SHAPES, "shapes of load")
    parser.some("classes", CLASSES, "classes of durability")
    parser.option("warm-up", arguments.number(0, 30), 3,
                  f"seconds before each run; first {KAFKA_WARM_UP_FACTOR} times that for Kafka")
    parser.add_argument("--kafka", action="store_true", help="also measure Apache Kafka")


class Results:
    def __init__(self) -> None:
        # By shape, class and system: the figures of each round.
        self.rounds: dict[tuple[str, str, str], list[Figures]] = collections.defaultdict(list)

    def add(self, shape: str, durability: str, system: str, figures: Figures) -> None:
        self.rounds[shape, durability, system].append(figures)
        shown = ", ".join(f"{name} {report.shown(value)}" for name, value in figures.items())
        report.say(f"{shape}, {durability}, {system}: {shown}")

    def median(self, shape: str, durability: str, system: str, figure: str) -> float:
        return statistics.median(each[figure] for each in self.rounds[shape, durability, system])

    def cell(self, shape: str, durability: str, system: str, figure: str) -> str:
        value = self.median(shape, durability, system, figure)
        is_compared = system == NEW and (shape, durability, OLD) in self.rounds
        old = self.median(shape, durability, OLD, figure) if is_compared else 0
        return report.shown(value) + (f" ({value / old:.2f})" if old else "")

    def reader_line(self, durability: str, system: str) -> str:
        reader, disk, beside = (self.median(WITH_READER, durability, system, figure)
                                for figure in ("reader_mb", "disk_mb", "ack_p99_ms"))
        alone = self.median(OLD_DATA, durability, system, "ack_p99_ms")
        return (f"{OLD_DATA}, {durability}, {system}: the reader got {reader:.0f} MB/s, and the brokers read "
                f"{disk:.0f} MB/s from disk. The writers' 99th percentile was {beside / alone:.2f} times that without "
                "the reader.")

    def print_table(self) -> None:
        shapes = list(SHAPES)
        shapes.insert(shapes.index(OLD_DATA) + 1, WITH_READER)
        rows = [row for row in itertools.product(shapes, CLASSES, (NEW, OLD, KAFKA)) if row in self.rounds]
        report.table(["shape", "class", "system", *COLUMNS.values()],
                     ([*row, *(self.cell(*row, figure) for figure in COLUMNS)] for row in rows))
        for row in rows:
            if row[0] == WITH_READER:
                report.note(self.reader_line(*row[1:]))

    def note_contests(self) -> None:
        for (shape, durability, system), theirs in self.rounds.items():
            if system != KAFKA:
                continue
            is_bulk = shape in SHAPES and not SHAPES[shape].rate
            for figure in ("rate", "brokers_us") if is_bulk else ("ack_ms", "ack_p99_ms", "brokers_us"):
                report.contest(f"the shape {shape}, {durability}: {COLUMNS[figure]}", KAFKA,
                               (run[figure] for run in self.rounds[shape, durability, NEW]),
                               (run[figure] for run in theirs), figure == "rate")


class Benchmark:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.results = Results()
        room = min(DISK_BYTES_MAX, shutil.disk_usage(options.data).free * 2 // 3)
        self.run_bytes_max = room // (systems.BROKERS * options.rounds * (2 if options.old else 1))

    def catamaran(self) -> None:
        with contextlib.ExitStack() as stack:
            self.all_shapes({name: stack.enter_context(systems.Catamaran(build, self.options.data))
                             for name, build in ((NEW, self.options.build), (OLD, self.options.old)) if build})

    def kafka(self) -> None:
        os.environ.setdefault("KAFKA_HEAP", KAFKA_HEAP)
        with systems.Kafka(self.options.data, self.options.port) as kafka:
            if seconds := KAFKA_WARM_UP_FACTOR * self.options.warm_up:
                with runs.new_topic([kafka], "warm", KAFKA_WARM_UP.partitions, synced=False):
                    runs.run(kafka, "warm", KAFKA_WARM_UP, 0, seconds, self.run_bytes_max)
            self.all_shapes({KAFKA: kafka})

    def all_shapes(self, clusters: Clusters) -> None:
        for partitions, group in itertools.groupby(self.options.shapes, lambda name: SHAPES[name].partitions):
            names = list(group)
            for durability in self.options.classes:
                topic = f"{durability}{partitions}"
                with runs.new_topic(list(clusters.values()), topic, partitions, durability == "sync"):
                    for name in names:
                        self.in_turns(clusters, topic, name, durability)

    def in_turns(self, clusters: Clusters, topic: str, shape: str, durability: str) -> None:
        def run(system: str) -> Figures:
            return runs.run(clusters[system], topic, SHAPES[shape], self.options.warm_up, self.options.seconds,
                            self.run_bytes_max)

        has_reader = shape == OLD_DATA
        with runs.history(list(clusters.values()), durability == "sync") if has_reader else contextlib.nullcontext():
            for system in loads.in_turns(clusters, self.options.rounds):
                self.results.add(shape, durability, system, run(system))
                if has_reader:
                    with runs.reading_history(clusters[system]) as of_reader:
                        of_writers = run(system)
                    self.results.add(WITH_READER, durability, system, of_writers | of_reader)


def measure(options: argparse.Namespace) -> None:
    machine.need_space(options.data, FREE_BYTES_MIN)
    runs.build_client()
    if options.kafka:
        systems.fetch_kafka()
    benchmark = Benchmark(options)
    ratios = " The ratio to the old build is in parentheses." if options.old else ""
    report.note(f"Runs: {options.rounds} for each cell, of {options.seconds} s or {benchmark.run_bytes_max / 1e9:.1f} "
                f"GB of records. A cell has their median.{ratios}")
    try:
        benchmark.catamaran()
        if options.kafka:
            benchmark.kafka()
            benchmark.results.note_contests()
    finally:
        benchmark.results.print_table()

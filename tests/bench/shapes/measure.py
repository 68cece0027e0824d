#!/usr/bin/env python3
"""Measures shapes of load that users have: many partitions, many producers, many readers.

  tests/bench/shapes/measure.py --old OLD_BUILD                            all shapes, beside an earlier build
  tests/bench/shapes/measure.py --kafka --shapes keyed,wide --classes sync
  tests/bench/shapes/measure.py --shapes few --seconds 1 --warm-up 0 --rounds 1    a trial

Needs a release build and an idle machine, and a JDK and Maven for --kafka. A cluster has three brokers. Topics have
three replicas and min.insync.replicas=2. The client is franz-go, with acks=all, random keys and values of 1 KiB. Each
reader follows all partitions. A latency counts from the time at which the record was due.

  shape        partitions   producers   readers   records per second
{shapes}

old-data has two runs in each round. During the second one, another client reads another topic at full speed, again and
again, while that topic's segments are evicted from the page cache.

  async        a batch is acknowledged when all in-sync replicas have written it (Kafka's default)
  sync         ... when they have synced it to disk (Catamaran's default; flush.messages=1 in Kafka)

This build and --old take turns, so one cluster is idle beside the other. Apache Kafka runs alone, afterwards. Each run
goes to standard error. Standard output gets a table with the medians of all rounds.
"""

import argparse
import collections
import contextlib
import itertools
import os
import pathlib
import shlex
import shutil
import signal
import statistics
import sys
import tempfile
from collections.abc import Callable, Mapping

import runs
from runs import Figures, Shape

sys.path.append(str(runs.HERE.parent / "kafka"))
import compare
import machine
import same_client
import systems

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


class Results:
    def __init__(self) -> None:
        # By shape, class and system: the figures of each round.
        self.rounds: dict[tuple[str, str, str], list[Figures]] = collections.defaultdict(list)

    def add(self, shape: str, durability: str, system: str, figures: Figures) -> None:
        self.rounds[shape, durability, system].append(figures)
        shown = ", ".join(f"{name} {same_client.shown(value)}" for name, value in figures.items())
        compare.say(f"{shape}, {durability}, {system}: {shown}")

    def median(self, shape: str, durability: str, system: str, figure: str) -> float:
        return statistics.median(each[figure] for each in self.rounds[shape, durability, system])

    def cell(self, shape: str, durability: str, system: str, figure: str) -> str:
        value = self.median(shape, durability, system, figure)
        is_compared = system == NEW and (shape, durability, OLD) in self.rounds
        old = self.median(shape, durability, OLD, figure) if is_compared else 0
        return same_client.shown(value) + (f" ({value / old:.2f})" if old else "")

    def reader_line(self, durability: str, system: str) -> str:
        reader, disk, beside = (self.median(WITH_READER, durability, system, figure)
                                for figure in ("reader_mb", "disk_mb", "ack_p99_ms"))
        alone = self.median(OLD_DATA, durability, system, "ack_p99_ms")
        return (f"- {OLD_DATA}, {durability}, {system}: the reader got {reader:.0f} MB/s, and the brokers read "
                f"{disk:.0f} MB/s from disk. The writers' 99th percentile was {beside / alone:.2f} times that without "
                "the reader.")

    def markdown(self) -> str:
        shapes = list(SHAPES)
        shapes.insert(shapes.index(OLD_DATA) + 1, WITH_READER)
        rows = [row for row in itertools.product(shapes, CLASSES, (NEW, OLD, KAFKA)) if row in self.rounds]
        table = [["shape", "class", "system", *COLUMNS.values()], ["---"] * 3 + ["---:"] * len(COLUMNS),
                 *([*row, *(self.cell(*row, figure) for figure in COLUMNS)] for row in rows)]
        return "\n".join([*(f"| {' | '.join(cells)} |" for cells in table), "",
                          *(self.reader_line(*row[1:]) for row in rows if row[0] == WITH_READER)])


class Benchmark:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.results = Results()
        self.versions: list[str] = []
        room = min(DISK_BYTES_MAX, shutil.disk_usage(options.data).free * 2 // 3)
        self.run_bytes_max = room // (runs.CLUSTER.brokers * options.rounds * (2 if options.old else 1))

    def catamaran(self, directory: pathlib.Path) -> None:
        with contextlib.ExitStack() as stack:
            clusters = {}
            for name, option in ((NEW, "build"), (OLD, "old")):
                if build := getattr(self.options, option):
                    clusters[name] = stack.enter_context(systems.running(systems.Catamaran(
                        runs.CLUSTER, directory / option, f"{build}/broker/catamarand", f"{build}/client/cli/catamaran",
                        kafka=True)))
            self.all_shapes(clusters)

    def kafka(self, directory: pathlib.Path) -> None:
        os.environ.setdefault("KAFKA_HEAP", KAFKA_HEAP)
        with systems.running(systems.Kafka(runs.CLUSTER, directory / "kafka", self.options.port)) as kafka:
            if seconds := KAFKA_WARM_UP_FACTOR * self.options.warm_up:
                with runs.new_topic([kafka], "warm", KAFKA_WARM_UP.partitions, synced=False):
                    runs.run(kafka, "warm", KAFKA_WARM_UP, 0, seconds, self.run_bytes_max)
            self.all_shapes({KAFKA: kafka})

    def all_shapes(self, clusters: Clusters) -> None:
        self.versions += [f"{name} {system.version}" for name, system in clusters.items()]
        for partitions, group in itertools.groupby(self.options.shapes, lambda name: SHAPES[name].partitions):
            names = list(group)
            for durability in self.options.classes:
                topic = f"{durability}{partitions}"
                with runs.new_topic(list(clusters.values()), topic, partitions, durability == "sync"):
                    for name in names:
                        self.in_turns(clusters, topic, name, durability)

    def in_turns(self, clusters: Clusters, topic: str, shape: str, durability: str) -> None:
        """Every other round has the opposite order."""
        def run(system: str) -> Figures:
            return runs.run(clusters[system], topic, SHAPES[shape], self.options.warm_up, self.options.seconds,
                            self.run_bytes_max)

        has_reader = shape == OLD_DATA
        with runs.history(list(clusters.values()), durability == "sync") if has_reader else contextlib.nullcontext():
            for number in range(self.options.rounds):
                for system in list(clusters)[::-1 if number % 2 else 1]:
                    self.results.add(shape, durability, system, run(system))
                    if has_reader:
                        with runs.reading_history(clusters[system]) as of_reader:
                            of_writers = run(system)
                        self.results.add(WITH_READER, durability, system, of_writers | of_reader)

    def report(self) -> str:
        ratios = " The ratio to the old build is in parentheses." if self.options.old else ""
        return (f"{self.results.markdown()}\n"
                f"- Command: `{shlex.join(['tests/bench/shapes/measure.py', *sys.argv[1:]])}`\n"
                f"- Versions: {', '.join(self.versions)}\n"
                f"- Machine: {machine.describe()}\n"
                f"- Runs: {self.options.rounds} for each cell, of {self.options.seconds} s or "
                f"{self.run_bytes_max / 1e9:.1f} GB of records. A cell has their median.{ratios}")


def parse_arguments() -> argparse.Namespace:
    shapes = "\n".join(f"  {name:12} {shape.partitions:10} {shape.producers:11} {shape.readers:9}   "
                       f"{shape.rate or 'as many as possible'}" for name, shape in SHAPES.items())
    parser = argparse.ArgumentParser(description=__doc__.format(shapes=shapes),
                                     formatter_class=argparse.RawDescriptionHelpFormatter)

    def path(text: str) -> pathlib.Path:
        return pathlib.Path(text).resolve()

    settings: list[tuple[str, Callable[[str], object], str | None, str]] = [
        ("build", path, str(compare.ROOT / "build/release"), "build tree"),
        ("old", path, None, "an earlier build tree"),
        ("shapes", compare.some_of(tuple(SHAPES)), ",".join(SHAPES), "shapes of load"),
        ("classes", compare.some_of(CLASSES), ",".join(CLASSES), "classes of durability"),
        ("seconds", compare.number(1, 60), "8", "length of a run"),
        ("warm-up", compare.number(0, 30), "3", f"seconds before each run; first {KAFKA_WARM_UP_FACTOR} times that for "
                                                "Kafka"),
        ("rounds", compare.number(1, 9), "3", "runs of each figure"),
        ("port", compare.number(1024, 65000), "19400", "the first of Kafka's six ports"),
        ("data", path, "/var/tmp", "directory on the disk to measure")]
    for name, kind, default, meaning in settings:
        parser.add_argument(f"--{name}", type=kind, default=default, help=f"{meaning}: %(default)s")
    parser.add_argument("--kafka", action="store_true", help="also measure Apache Kafka")
    options = parser.parse_args()
    for build in filter(None, (options.build, options.old)):
        if not systems.has_programs(build):
            parser.error(f"{build} has no catamarand and catamaran. Build them, or name another build tree")
    if not options.data.is_dir() or shutil.disk_usage(options.data).free < FREE_BYTES_MIN:
        parser.error(f"{options.data} must be a directory with {FREE_BYTES_MIN // 10**9} GB free")
    return options


def main() -> None:
    options = parse_arguments()
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, compare.interrupt)
    benchmark = Benchmark(options)
    try:
        runs.build_client()
        if options.kafka:
            machine.run([systems.KAFKA, "fetch"], seconds_max=1800)
        with tempfile.TemporaryDirectory(prefix="shapes-", dir=options.data, ignore_cleanup_errors=True) as data:
            benchmark.catamaran(pathlib.Path(data))
            if options.kafka:
                benchmark.kafka(pathlib.Path(data))
    except (AssertionError, KeyboardInterrupt) as failure:
        if benchmark.results.rounds:
            print(f"{benchmark.report()}\n- Incomplete: the benchmark ended early, so cells can have fewer runs.")
        sys.exit(130 if isinstance(failure, KeyboardInterrupt) else f"measure.py: {failure}")
    print(benchmark.report())


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Measures Catamaran and Apache Kafka on this machine, in turn and with equal durability.

  tests/bench/kafka/compare.py                                    three brokers, all measurements: about 50 minutes
  tests/bench/kafka/compare.py --brokers 1
  tests/bench/kafka/compare.py --seconds 10 --rounds 1            a quick trial: the figures are rough

Needs Java 17 or newer, Maven and a release build. Maven fetches Kafka the first time (55 MB).

Each system runs as many brokers as --brokers says, and a topic has a replica on each. Producers use acks=all. Every
line of the output names its durability class:

  page cache   a batch is acknowledged when all in-sync replicas have written it, without a sync to disk
               (durability=async in Catamaran, the default in Kafka)
  fsync        a batch is acknowledged when all in-sync replicas have synced it to disk
               (durability=sync in Catamaran, which is the default, and flush.messages=1 in Kafka)

Each system is measured with its own client: `catamaran bench` and Kafka's ProducerPerformance and ConsumerPerformance,
with the same batches and buffers. Kafka's rates leave out the time in which the client's JVM warms up. Catamaran's
count everything. At a fixed rate, Catamaran's latency counts from the time at which a record was due, and Kafka's from
the time at which it was sent, which is never earlier.

Progress goes to standard error. The result is a Markdown table on standard output: medians of all rounds, rounded down
where that makes Catamaran look worse, and up for Kafka, and the other way round where less is better. Run nothing else
meanwhile: the output says how busy other programs kept the processors.
"""

import argparse
import collections
import dataclasses
import math
import operator
import os
import pathlib
import shlex
import shutil
import signal
import statistics
import sys
import tempfile
import time
from collections.abc import Callable

import machine
import systems
from systems import System

ROOT = pathlib.Path(__file__).resolve().parents[3]
MEASUREMENTS = ("write", "read", "latency")
CLASSES = {"page-cache": "page cache", "fsync": "fsync"}
WARM_UP_SECONDS = 20
WARM_UP_RATE = 5000  # records per second, each in a request of its own if the system can keep up
WARM_UP_RECORDS = 200_000
WARM_UP_GAIN = 1.1
IDLE_SECONDS = 10
# Records that are read come from the page cache, so all replicas must fit into it.
READ_BYTES_MAX = 4 * 10**9
READ_MEMORY_SHARE = 0.4
# Nor should writing them take much longer than a run, but long enough to read them for some seconds.
READ_WRITE_SECONDS_MIN = 30
FREE_BYTES_MIN = 4 * 10**9
# What deleted topics may leave behind, and how long the files may stay.
EMPTY_BYTES = 512 << 20
DELETION_SECONDS_MAX = 120
# Above this, other programs have probably changed the result.
OTHERS_PERCENT_MAX = 10


@dataclasses.dataclass(frozen=True)
class Run:
    """One measured run of one system."""
    rate: float  # records per second
    latency_ms: dict[str, float]
    seconds: float
    brokers_seconds_per_gb: float  # processor time
    client_seconds_per_gb: float
    others_percent: float  # of the processors, used by programs that weren't measured


@dataclasses.dataclass(frozen=True)
class Row:
    """A row of the result, and which runs it is from."""
    label: str
    measurement: str
    value: Callable[[Run], float]
    more_is_better: bool = False
    unit: str = ""


# Without the clients' processor time: for Kafka, much of it is the start of a JVM, which programs do once.
ROWS = (
    Row("records written per second", "write", lambda run: run.rate, more_is_better=True),
    Row("CPU time of all brokers per GB written", "write", lambda run: run.brokers_seconds_per_gb, unit=" s"),
    Row("records read per second", "read", lambda run: run.rate, more_is_better=True),
    Row("CPU time of all brokers per GB read", "read", lambda run: run.brokers_seconds_per_gb, unit=" s"),
    Row("latency at {rate:,} records/s, median", "latency", lambda run: run.latency_ms["50"], unit=" ms"),
    Row("latency at {rate:,} records/s, 99th percentile", "latency", lambda run: run.latency_ms["99"], unit=" ms"),
)


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def rounded(value: float, up: bool) -> str:
    """Three significant digits."""
    if value <= 0:
        return "0"
    digits = 2 - math.floor(math.log10(value))
    scaled = value * 10**digits
    # A value that already has three digits stays, whatever its binary fraction is.
    whole = round(scaled) if math.isclose(scaled, round(scaled)) else math.ceil(scaled) if up else math.floor(scaled)
    return f"{whole / 10**digits:,.{max(digits, 0)}f}"


def cell(system: str, value: float, more_is_better: bool, unit: str) -> str:
    return rounded(value, up=(system == systems.Catamaran.name) != more_is_better) + unit


class Comparison:
    def __init__(self, options: argparse.Namespace, directory: pathlib.Path) -> None:
        self.options = options
        self.directory = directory
        self.shape = systems.Shape(options.brokers, options.partitions, options.size)
        self.systems: list[System] = [
            systems.Kafka(self.shape, directory / "kafka", options.port),
            systems.Catamaran(self.shape, directory / "catamaran", str(options.build / "broker/catamarand"),
                              str(options.build / "client/cli/catamaran")),
        ]
        self.rates: dict[tuple[str, str], float] = {}  # records per second that a system last wrote in a class
        self.runs: dict[tuple[str, str, str], list[Run]] = collections.defaultdict(list)
        self.memory: dict[tuple[str, str], float] = {}
        self.records_to_read = 0  # the same for both systems and in all rounds
        self.disk = ""

    def brokers(self) -> str:
        return "one broker" if self.shape.brokers == 1 else f"{self.shape.brokers} brokers"

    def stop(self) -> None:
        for system in self.systems:
            system.stop()

    def note_memory(self, when: str) -> None:
        for system in self.systems:
            self.memory[system.name, when] = statistics.median(map(machine.memory_mib, system.brokers))

    def measure(self, system: System, work: Callable[[], tuple[int, systems.Produced]]) -> Run:
        """Does `work`, which returns how many records it moved, and meters it."""
        brokers = [broker for each in self.systems for broker in each.brokers]

        def meters() -> tuple[float, ...]:
            return (time.monotonic(), machine.seconds_of(system.brokers), machine.seconds_of_clients(),
                    machine.seconds_of(brokers), machine.seconds_of_machine())

        before = meters()
        records, result = work()
        seconds, own, client, all_brokers, everything = map(operator.sub, meters(), before)
        gigabytes = records * self.shape.record_bytes / 1e9
        others = max(0.0, everything - all_brokers - client) / (seconds * (os.cpu_count() or 1)) * 100
        return Run(result.records_per_second, result.latency_ms, seconds, own / gigabytes, client / gigabytes, others)

    def report(self, system: System, measurement: str, durability: str, run: Run, note: str) -> None:
        text = f"{note:8}  {system.name:12}  {measurement:7}  {CLASSES[durability]:10}  "
        if measurement == "latency":
            text += "".join(f"{name}th percentile {run.latency_ms[name]:.2f} ms, " for name in ("50", "99", "99.9"))
        else:
            text += (f"{run.rate:9,.0f} records/s, {run.rate * self.shape.record_bytes / 1e6:.1f} MB/s, "
                     f"CPU time per GB: brokers {run.brokers_seconds_per_gb:.2f} s, "
                     f"client {run.client_seconds_per_gb:.2f} s, ")
        say(f"{text}{run.seconds:.0f} s, other programs {run.others_percent:.0f} % CPU")

    def check_space(self, records: int) -> None:
        needed = records * self.shape.record_bytes * self.shape.brokers + FREE_BYTES_MIN
        free = shutil.disk_usage(self.directory).free
        if free < needed:
            raise machine.Failure(
                f"{self.directory.parent} has {free / 1e9:.0f} GB of free space, and the next run needs "
                f"{needed / 1e9:.0f} GB. Use --data DIR for another disk, or fewer --seconds.")

    def write(self, system: System, topic: str, durability: str, records: int, rate: int | None = None) -> Run:
        self.check_space(records)
        expected = records / (rate or self.rates.get((system.name, durability), 1000))
        return self.measure(system, lambda: (records, system.produce(topic, records, 10 * expected + 120, rate)))

    def delete(self, system: System, topic: str) -> None:
        """Returns when the disk has nothing left to do for the topic, since the next run would wait for it."""
        system.delete_topic(topic)
        deadline = time.monotonic() + DELETION_SECONDS_MAX
        while machine.stored_bytes(system.directory) > EMPTY_BYTES and time.monotonic() < deadline:
            time.sleep(0.5)
        os.sync()

    def warm_up(self, system: System, durability: str) -> None:
        """Writes until the rate no longer rises. It says how many records a run of --seconds takes."""
        topic, last = f"warm-up-{durability}", 0.0
        system.create_topic(topic, durability == "fsync")
        # A JVM compiles what it has run often, so it needs many requests and not many bytes.
        self.write(system, topic, durability, WARM_UP_RATE * WARM_UP_SECONDS, WARM_UP_RATE)
        records = WARM_UP_RECORDS
        while True:
            run = self.write(system, topic, durability, records)
            self.rates[system.name, durability] = run.rate
            if run.seconds >= WARM_UP_SECONDS:
                if run.rate < last * WARM_UP_GAIN:
                    break
                last = run.rate
            records = math.ceil(run.rate * 1.2 * WARM_UP_SECONDS)
        self.report(system, "write", durability, run, "warm-up")
        self.delete(system, topic)

    def run_write(self, system: System, topic: str, durability: str) -> Run:
        while True:
            # A little more than it takes, since the rate varies.
            records = math.ceil(self.rates[system.name, durability] * self.options.seconds * 1.15)
            run = self.write(system, topic, durability, records)
            self.rates[system.name, durability] = run.rate
            if run.seconds >= self.options.seconds:
                return run
            say(f"{system.name} was faster than before and took only {run.seconds:.0f} s: again, with more records")

    def run_latency(self, system: System, topic: str, durability: str) -> Run:
        return self.write(system, topic, durability, self.options.rate * self.options.seconds, self.options.rate)

    def run_read(self, system: System, topic: str, durability: str) -> Run:
        """Reads the same records until --seconds are over."""
        if self.records_to_read == 0:
            size = min(READ_BYTES_MAX, int(READ_MEMORY_SHARE * machine.available_memory() / self.shape.brokers))
            written = min(self.rates.values()) * max(self.options.seconds, READ_WRITE_SECONDS_MIN)
            self.records_to_read = min(size // self.shape.record_bytes, int(written))
        records = self.records_to_read
        self.write(system, topic, durability, records)

        def read() -> tuple[int, systems.Produced]:
            began = time.monotonic()
            rates: list[float] = []
            while not rates or time.monotonic() - began < self.options.seconds:
                rates.append(system.consume(topic, records, 10 * self.options.seconds + 120))
            return records * len(rates), systems.Produced(statistics.median(rates), {})

        return self.measure(system, read)

    def run(self) -> None:
        say(f"Starting {self.brokers()} of each system in {self.directory}")
        self.disk = machine.describe_disk(self.directory)
        for system in self.systems:
            system.start()
            say(f"{system.name} {system.version} runs")
        time.sleep(IDLE_SECONDS)
        self.note_memory("idle")
        for durability in self.options.durability:
            for system in self.systems:
                self.warm_up(system, durability)
        measure = {"write": self.run_write, "read": self.run_read, "latency": self.run_latency}
        for number in range(1, self.options.rounds + 1):
            for measurement in self.options.measure:
                # Reads come from the page cache in both classes.
                for durability in self.options.durability[:1] if measurement == "read" else self.options.durability:
                    for system in self.systems:
                        topic = f"{measurement}-{durability}-{number}"
                        system.create_topic(topic, durability == "fsync")
                        run = measure[measurement](system, topic, durability)
                        self.delete(system, topic)
                        self.runs[system.name, measurement, durability].append(run)
                        self.report(system, measurement, durability, run, f"round {number}")
            # Each system is first in half of the rounds.
            self.systems.reverse()
        self.note_memory("after load")

    def table(self) -> str:
        names = (systems.Catamaran.name, systems.Kafka.name)
        lines = [f"| | durability | {names[0]} | {names[1]} |", "| --- | --- | ---: | ---: |"]
        for row in ROWS:
            for durability in self.options.durability:
                if (names[0], row.measurement, durability) not in self.runs:
                    continue
                cells = [cell(name, statistics.median(map(row.value, self.runs[name, row.measurement, durability])),
                              row.more_is_better, row.unit) for name in names]
                lines.append(f"| {row.label.format(rate=self.options.rate)} | {CLASSES[durability]} | "
                             + " | ".join(cells) + " |")
        for when in ("idle", "after load"):
            cells = [cell(name, self.memory[name, when], False, " MiB") for name in names]
            lines.append(f"| memory per broker, {when} | | {' | '.join(cells)} |")
        return "\n".join(lines)

    def summary(self) -> str:
        """The table, and all that one has to know to judge or repeat it."""
        versions = {system.name: system.version for system in self.systems}
        runs = [run for each in self.runs.values() for run in each]
        others = max(run.others_percent for run in runs)
        command = shlex.join(["tests/bench/kafka/compare.py", *sys.argv[1:]])
        return "\n".join([
            self.table(),
            "",
            f"- Command: `{command}`",
            f"- Versions: {', '.join(f'{name} {version}' for name, version in sorted(versions.items(), reverse=True))}",
            f"- Load: {self.brokers()}, replication factor {self.shape.brokers}, number of partitions: "
            f"{self.shape.partitions}, records of {self.shape.record_bytes:,} bytes, `acks=all`",
            f"- Machine: {machine.describe()}",
            f"- Disk: {self.disk}",
            f"- Runs: medians of {self.options.rounds}, each of {min(run.seconds for run in runs):.0f} s or more. "
            f"Other programs used up to {others:.0f} % of the processors"
            + (": repeat the comparison on an idle machine." if others > OTHERS_PERCENT_MAX else "."),
        ])


def number(least: int, most: int) -> Callable[[str], int]:
    def parse(text: str) -> int:
        if not text.isascii() or not text.isdigit() or not least <= int(text) <= most:
            raise argparse.ArgumentTypeError(
                f'"{text}" isn\'t a valid value: use a whole number from {least} to {most}')
        return int(text)
    return parse


def some_of(names: tuple[str, ...]) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        chosen = text.split(",")
        for name in chosen:
            if name not in names:
                raise argparse.ArgumentTypeError(
                    f'"{name}" isn\'t a valid value: use {", ".join(names)}, or several with commas between')
        return [name for name in names if name in chosen]
    return parse


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--brokers", type=int, choices=(1, 3), default=3, help="brokers of each system. Default: 3")
    parser.add_argument("--partitions", type=number(1, 1000), default=3, metavar="N",
                        help="partitions of each topic. Default: 3")
    parser.add_argument("--size", type=number(10, 500_000), default=1024, metavar="BYTES",
                        help="size of a record's value. Default: 1024")
    parser.add_argument("--seconds", type=number(5, 3600), default=60, metavar="N",
                        help="shortest time of a measured run. Default: 60")
    parser.add_argument("--rounds", type=number(1, 100), default=3, metavar="N",
                        help="measured runs of each kind and system. Default: 3")
    parser.add_argument("--rate", type=number(10, 1_000_000), default=1000, metavar="N",
                        help="records per second at which latency is measured. Default: 1000")
    parser.add_argument("--measure", type=some_of(MEASUREMENTS), default=list(MEASUREMENTS), metavar="LIST",
                        help=f"what to measure. Default: {','.join(MEASUREMENTS)}")
    parser.add_argument("--durability", type=some_of(tuple(CLASSES)), default=list(CLASSES), metavar="LIST",
                        help=f"durability classes. Default: {','.join(CLASSES)}")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build/release", metavar="DIR",
                        help="build tree with Catamaran's programs. Default: build/release")
    parser.add_argument("--data", type=pathlib.Path, default=ROOT / "build", metavar="DIR",
                        help="where the brokers store their data, which is deleted at the end. Default: build")
    parser.add_argument("--port", type=number(1024, 65_000), default=19_100, metavar="N",
                        help="first of the ports for Kafka, two per broker. Default: 19100")
    options = parser.parse_args()
    options.build = options.build.resolve()
    if not systems.has_programs(options.build):
        parser.error(f"{options.build} has no broker/catamarand and client/cli/catamaran. Build them first with "
                     "tests/run.sh --only build, or name another build tree with --build")
    if not options.data.is_dir():
        parser.error(f"--data: {options.data} isn't a directory")
    return options


def interrupt(_signal: int, _frame: object) -> None:
    raise KeyboardInterrupt


def main() -> int:
    options = parse_arguments()
    for name in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(name, interrupt)
    directory = pathlib.Path(tempfile.mkdtemp(prefix="kafka-comparison-", dir=options.data.resolve()))
    comparison = Comparison(options, directory)
    try:
        say(machine.run([systems.KAFKA, "fetch"], seconds_max=1800).strip() or "Kafka was fetched before")
        comparison.run()
        print(comparison.summary())
        return 0
    except AssertionError as failure:
        say(f"compare.py: {failure}")
        return 1
    except KeyboardInterrupt:
        say("Interrupted")
        return 130
    finally:
        # Nothing may interrupt this: brokers would stay.
        for name in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(name, signal.SIG_IGN)
        say("Stopping the brokers and deleting their data")
        comparison.stop()
        shutil.rmtree(directory, ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main())

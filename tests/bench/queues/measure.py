#!/usr/bin/env python3
"""Measures queues beside Apache Kafka's share groups, and what idle queues cost.

  tests/bench/queues/measure.py                                            everything: about 4 minutes
  tests/bench/queues/measure.py --only accept --systems catamaran --sizes 100 --modes implicit
  tests/bench/queues/measure.py --seconds 1 --warm-up 0 --rounds 1         a trial: cold JVMs make the figures useless

Needs a JDK 17 or newer, Maven, a release build and an idle machine. Only one system runs at a time, with three brokers.
Topics have three partitions, three replicas and min.insync.replicas=2.

  accept   Kafka's share consumers for Java read a full topic in a new group, and accept each record. They set only
           share.acknowledgement.mode. A record counts when the broker has confirmed its acceptance. The group sets
           share.auto.offset.reset=earliest, and heartbeats of 0.5 s so that a run starts soon.
           The state of a queue has three replicas. Catamaran always syncs it before a confirmation. Kafka does with
           `fsync`, which is flush.messages=1 on __share_group_state, and doesn't with `page-cache`, its default.
  idle     the processor time of Catamaran's brokers with idle queues, minus that without queues. The queues have the
           default settings, so each has a topic for dead letters. They all read one topic.

Each run goes to standard error. Standard output gets a table for each part: the median of all rounds, and the lowest
and highest in parentheses.
"""

import argparse
import contextlib
import itertools
import json
import os
import pathlib
import shlex
import shutil
import signal
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

HERE = pathlib.Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "kafka"), str(HERE.parent / "cost"), str(HERE.parents[1] / "harness"),
             str(HERE.parents[1] / "kafka")]
import brokers  # noqa: E402
import compare  # noqa: E402
import harness  # noqa: E402
import machine  # noqa: E402
import same_client  # noqa: E402
import systems  # noqa: E402
import usage  # noqa: E402

SHAPE = systems.Shape(brokers=3, partitions=3, record_bytes=0)
HEARTBEAT_MS = 500
GROUP = {"group.share.auto.offset.reset": "earliest", "group.share.heartbeat.interval.ms": HEARTBEAT_MS}
FLUSH_MESSAGES = {"fsync": 1, "page-cache": 2**63 - 1}
# Catamaran's durability, and Kafka's.
COMPARISONS = {("fsync", "fsync"): "both fsync", ("fsync", "page-cache"): "defaults: only Catamaran fsync"}
# Apache Kafka's brokers are three more JVMs that must get warm.
KAFKA_WARM_UP_FACTOR = 4
# Steps of IdleQueues.java, and the state after each.
IDLE_STEPS = {"receive": "each with a waiting `Receive` stream", "close": "without workers, after they have left"}
IDLE_SETTLE_SECONDS = 5
IDLE_SECONDS = 10  # a multiple of the intervals of leases and signs of life

Case = tuple[int, str, str]  # the bytes of a record, the mode of acknowledgment, and the durability
Results = dict[Case, list[dict[str, float]]]


def as_table(headings: list[str], rows: list[list[str]]) -> str:
    return "\n".join(f"| {' | '.join(line)} |" for line in [headings, ["---"] * len(headings), *rows])


def comparison(ours: Results, theirs: Results) -> str:
    rows = []
    for size, mode in dict.fromkeys(case[:2] for case in ours | theirs):
        for durabilities, name in COMPARISONS.items():
            both = [results.get((size, mode, durability), [])
                    for results, durability in zip((ours, theirs), durabilities, strict=True)]
            if not all(both) and (not any(both) or len(set(durabilities)) > 1):
                continue
            rows.append([f"{size:,} B", mode, name])
            for figure in ("rate", "brokers"):
                values = [[run[figure] for run in runs] for runs in both]
                ratio = f"{statistics.median(values[0]) / statistics.median(values[1]):.2f}" if all(both) else ""
                rows[-1] += [*(same_client.with_spread(some) if some else "" for some in values), ratio]
    return as_table(["record", "acknowledgment", "durability of the state",
                     "Catamaran, records per second", "Apache Kafka", "ratio",
                     "Catamaran, brokers' CPU time per record in µs", "Apache Kafka", "ratio"], rows)


def percent_of_a_core(processes: list[int]) -> float:
    time.sleep(IDLE_SETTLE_SECONDS)
    before, start = usage.of(processes), time.monotonic()
    time.sleep(IDLE_SECONDS)
    return 100 * usage.of(processes).since(before).seconds / (time.monotonic() - start)


class Benchmark:
    """Each method that PARTS names runs new clusters, and returns its table."""

    def __init__(self, options: argparse.Namespace, directory: pathlib.Path) -> None:
        self.options = options
        self.directory = directory
        self.versions: set[str] = set()

    def accept(self) -> str:
        machine.run([systems.KAFKA, "fetch"], seconds_max=1800)
        options = self.options
        ours: Results = {}
        theirs: Results = {}
        if "kafka" in options.systems:  # Each system gets a client that is equally cold.
            with self.share_client() as client, self.apache_kafka() as kafka:
                theirs = self.accept_on(kafka, client, options.durability, KAFKA_WARM_UP_FACTOR * options.warm_up)
        if "catamaran" in options.systems:
            with self.share_client() as client, self.catamaran() as cluster:
                ours = self.accept_on(cluster, client, ["fsync"], options.warm_up)
        return comparison(ours, theirs)

    def accept_on(self, system: systems.System, client: harness.Process, durabilities: list[str],
                  warm_up_seconds: int) -> Results:
        options = self.options

        def step(size: int, **more: object) -> dict[str, float]:
            words = {"bootstrap": system.kafka_addresses, "brokers": ",".join(map(str, system.brokers)),
                     "topic": f"jobs-{size}", "record_bytes": size, "records": options.megabytes * 10**6 // size,
                     "consumers": options.consumers, "seconds": options.seconds, **more}
            return dict(json.loads(client.ask(" ".join(f"{word}={value}" for word, value in words.items()))))

        def run(size: int, mode: str, durability: str) -> dict[str, float]:
            state = {"state.flush.messages": FLUSH_MESSAGES[durability]} if isinstance(system, systems.Kafka) else {}
            return step(size, step="accept", mode=mode, **GROUP, **state)

        for size in options.sizes:
            system.create_topic(f"jobs-{size}", synced=False)  # The runs only read it.
            step(size, step="fill", batch_bytes=options.batch_bytes)
        os.sync()
        results: Results = {case: [] for case in itertools.product(options.sizes, options.modes, durabilities)}
        warm_at = time.monotonic() + warm_up_seconds
        for case in itertools.takewhile(lambda _: time.monotonic() < warm_at, itertools.cycle(results)):
            run(*case)
        for number in range(options.rounds):
            for case in reversed(results) if number % 2 else results:
                results[case].append(result := run(*case))
                figures = "; ".join(f"{label}: {same_client.shown(result[figure])}"
                                    for figure, label in same_client.BOTH.items())
                compare.say(f"{system.name}, {case[0]} B {case[1]} {case[2]}, {result['seconds']:.1f} s: {figures}")
        return results

    def idle(self) -> str:
        machine.run([str(compare.ROOT / "tests/conformance/make_driver.sh"), "java"], seconds_max=1800)
        target = compare.ROOT / "client/java/target"
        classes = f"{target / 'classes'}:{(target / 'test.classpath').read_text()}"
        rows = []
        with self.catamaran() as system:
            system.create_topic("jobs", synced=True)
            brokers.run(system.addresses, "produce", "jobs", stdin=b"job\n").check_returncode()
            without = percent_of_a_core(system.brokers)
            command = ["java", "-cp", classes, HERE / "IdleQueues.java", system.addresses, "jobs", self.options.queues]
            with harness.Process(self.directory, "client", command) as client:
                client.ask("create")
                for step, state in IDLE_STEPS.items():
                    client.ask(step)
                    percent = percent_of_a_core(system.brokers)
                    compare.say(f"idle, {state}: {percent:.2f} % of a core")
                    rows.append([state, *(f"{value:.2f}" for value in (percent, without, percent - without))])
        return as_table([f"{self.options.queues:,} idle queues", "three brokers, % of a core", "without queues",
                         "difference"], rows)

    def share_client(self) -> harness.Process:
        return harness.Process(self.directory, "client", [systems.KAFKA, "run", HERE / "ShareLoad.java"])

    @contextlib.contextmanager
    def catamaran(self) -> Iterator[systems.Catamaran]:
        broker, program = f"{self.options.build}/broker/catamarand", f"{self.options.build}/client/cli/catamaran"
        system = systems.Catamaran(SHAPE, self.directory / "catamaran", broker, program, kafka=True)
        with systems.running(system):
            self.versions.add(f"{system.name} {system.version}")
            yield system

    @contextlib.contextmanager
    def apache_kafka(self) -> Iterator[systems.Kafka]:
        settings = f"group.share.min.heartbeat.interval.ms={HEARTBEAT_MS}"
        system = systems.Kafka(SHAPE, self.directory / "kafka", self.options.port, settings=settings)
        with systems.running(system):
            self.versions.add(f"{system.name} {system.version}")
            yield system


PARTS = {"accept": Benchmark.accept, "idle": Benchmark.idle}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    number, some_of = compare.number, compare.some_of

    def path(text: str) -> pathlib.Path:
        return pathlib.Path(text).resolve()

    settings: list[tuple[str, Callable[[str], object], str, str]] = [
        ("only", some_of(tuple(PARTS)), ",".join(PARTS), "parts"),
        ("systems", some_of(("kafka", "catamaran")), "kafka,catamaran", "what runs in `accept`"),
        ("durability", some_of(tuple(FLUSH_MESSAGES)), ",".join(FLUSH_MESSAGES), "durability classes of Kafka"),
        ("sizes", lambda text: sorted(set(map(number(10, 100_000), text.split(",")))), "100,1024", "bytes of a record"),
        ("modes", some_of(("implicit", "explicit")), "implicit,explicit", "modes of acknowledgment"),
        ("consumers", number(1, 9), "3", "consumers, each on its own thread"),
        ("seconds", number(1, 30), "2", "length of a run"),
        ("warm-up", number(0, 90), "10", "seconds of runs that don't count; 4 times that for Apache Kafka"),
        ("rounds", number(1, 99), "2", "runs of each figure"),
        ("megabytes", number(10, 2000), "300", "of each topic. A run ends early when 80 percent are accepted"),
        ("batch-bytes", number(1, 10**6), "16384", "batch.size of the producer that fills the topics"),
        ("queues", number(1, 10_000), "1000", "queues in `idle`"),
        ("port", number(1024, 65000), "19300", "the first of Kafka's six ports"),
        ("build", path, str(compare.ROOT / "build/release"), "build tree"),
        ("data", path, "/var/tmp", "directory on the disk to measure")]
    for name, kind, default, meaning in settings:
        parser.add_argument(f"--{name}", type=kind, default=default, help=f"{meaning}: %(default)s")
    options = parser.parse_args()
    if ("catamaran" in options.systems or "idle" in options.only) and not systems.has_programs(options.build):
        parser.error(f"{options.build} has no catamarand and catamaran. Build them, or use --build")
    gigabytes = 2 + 2 * SHAPE.brokers * len(options.sizes) * options.megabytes // 1000
    if not options.data.is_dir() or shutil.disk_usage(options.data).free < gigabytes * 10**9:
        parser.error(f"{options.data} must be a directory with {gigabytes} GB free")
    return options


def main() -> None:
    options = parse_arguments()
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, compare.interrupt)
    try:
        with tempfile.TemporaryDirectory(prefix="queues-", dir=options.data, ignore_cleanup_errors=True) as data:
            benchmark = Benchmark(options, pathlib.Path(data))
            for name in options.only:
                print(f"{PARTS[name](benchmark)}\n", flush=True)
    except AssertionError as failure:
        sys.exit(f"measure.py: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)
    print(f"- Command: `{shlex.join(['tests/bench/queues/measure.py', *sys.argv[1:]])}`\n"
          f"- Versions: {', '.join(sorted(benchmark.versions, reverse=True))}\n"
          f"- Machine: {machine.describe()}\n"
          f"- Runs: {options.rounds} for each cell of `accept`, of at most {options.seconds} s, with "
          f"{options.consumers} consumers. A cell has their median, and the lowest and highest in parentheses. "
          f"A cell of `idle` is one run of {IDLE_SECONDS} s.")


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Measures transactions, each kind beside what it must be compared with.

  tests/bench/transactions/measure.py --old OLD_BUILD                       everything: about 7 minutes
  tests/bench/transactions/measure.py --only transact,bulk --seconds 10
  tests/bench/transactions/measure.py --seconds 1 --warm-up 0 --rounds 1    a trial: cold JVMs make the figures useless

Needs a JDK 17 or newer, Maven, a release build and an idle machine. A cluster has three brokers. Topics have three
partitions, three replicas and min.insync.replicas=2. Catamaran syncs every write to disk, which is its default.

  kafka      transactions per second of Kafka's producer for Java, each with 10 records of 100 bytes in 3 partitions and
             an offset. The first row has all defaults, with which Apache Kafka mostly waits between retries. The other
             two shorten these waits. In the last one Apache Kafka syncs as well: it has flush.messages=1 on the topic,
             __transaction_state and __consumer_offsets
  transact   the median time of Transact with that content, and of one Produce of the 10 records to one partition with
             acks=all. Both use Java's gRPC stubs, back to back and with a pause of 20 ms after each call
  bulk       records of 1 KiB per second of Kafka's producer, with a commit after every 100 ms of sending, and with
             idempotence alone
  plain      load without transactions on this build and on --old, with the same clients. Left out without --old

Runs that are compared take turns, except those of Apache Kafka, which runs alone. Each run goes to standard error.
Standard output gets a table: the median of all rounds, and the lowest and highest in parentheses.
"""

import argparse
import contextlib
import dataclasses
import functools
import itertools
import os
import pathlib
import shlex
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping

HERE = pathlib.Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "kafka"), str(HERE.parents[1] / "harness")]
import brokers  # noqa: E402
import compare  # noqa: E402
import machine  # noqa: E402
import same_client  # noqa: E402
import systems  # noqa: E402

SHAPE = systems.Shape(brokers=3, partitions=3, record_bytes=1024)
SMALL = {"records": 10, "record_bytes": 100}
BULK = {"record_bytes": SHAPE.record_bytes, "commit_ms": 100, "producer.linger.ms": systems.LINGER_MS,
        "producer.batch.size": systems.BATCH_BYTES}
KAFKA_SYNCED = {"topic.flush.messages": 1, "internal.flush.messages": 1}
# Apache Kafka answers CONCURRENT_TRANSACTIONS while the markers of the previous transaction are on their way, and while
# it adds another partition. The producer then waits for 100 ms to send its offsets again, and a leader waits for 20 ms
# to add its partition again (KAFKA-18654). linger.ms has no effect here, since a commit sends the batches at once.
TUNED_PRODUCER = {"retry.backoff.ms": 1}
TUNED_KAFKA = {"add.partitions.to.txn.retry.backoff.ms": 1}
PAUSE_MS = 20
# `catamaran bench` takes a number of records: so many for each second of a run.
PLAIN_RECORDS = 100_000
PLAIN_RATE = 1000
# Apache Kafka's brokers are three more JVMs that must get warm.
KAFKA_WARM_UP_FACTOR = 4
FREE_BYTES_MIN = 10 * 10**9
LEFT_BYTES_MAX = 64 << 20

Run = Callable[[], float]
Words = Mapping[str, object]


@dataclasses.dataclass(frozen=True)
class Row:
    what: str
    figures: list[float]
    baseline: str
    baseline_figures: list[float]

    def cells(self) -> list[str]:
        ratio = statistics.median(self.figures) / statistics.median(self.baseline_figures)
        return [self.what, same_client.with_spread(self.figures), self.baseline,
                same_client.with_spread(self.baseline_figures), f"{ratio:.2f}"]


def as_line(words: Words) -> str:
    return " ".join(f"{name}={value}" for name, value in words.items())


@contextlib.contextmanager
def java_client(command: list[str]) -> Iterator[Callable[[Words], float]]:
    """A function that makes a run in a JVM, which stays warm. The clients' own time limits end a run that hangs."""
    with subprocess.Popen(brokers.tied(command), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        def run(words: Words) -> float:
            assert process.stdin and process.stdout
            print(as_line(words), file=process.stdin, flush=True)
            answer = process.stdout.readline()
            try:
                return float(answer)
            except ValueError:
                raise machine.Failure(f"{command[-1]} printed no result: {answer or 'it has ended'}") from None

        try:
            yield run
        finally:
            process.kill()


class Benchmark:
    """Each method that ROWS names runs new clusters and a new client, and returns its rows."""

    def __init__(self, options: argparse.Namespace, directory: pathlib.Path) -> None:
        self.options = options
        self.directory = directory
        self.versions: set[str] = set()
        self.kafka_ports = itertools.count(options.port, 2 * SHAPE.brokers)

    def kafka(self) -> list[Row]:
        small = {"load": "small", **SMALL}
        tuned = {**small, **{f"producer.{name}": value for name, value in TUNED_PRODUCER.items()}}
        with self.catamaran() as cluster, self.kafka_client() as client:
            ours, ours_tuned = self.in_turns({"Catamaran": self.kafka_run(client, cluster, small),
                                              "Catamaran, tuned": self.kafka_run(client, cluster, tuned)})
        with self.kafka_client() as client:
            # The brokers' setting needs a restart. The client stays, and is warm for the slow runs with the defaults.
            with self.apache_kafka("tuned-kafka", TUNED_KAFKA) as kafka:
                # In this order, since the settings of the internal topics stay.
                [cached] = self.in_turns({"Kafka, tuned": self.kafka_run(client, kafka, tuned)}, KAFKA_WARM_UP_FACTOR)
                [synced] = self.in_turns(
                    {"Kafka, tuned and synced": self.kafka_run(client, kafka, {**tuned, **KAFKA_SYNCED})})
            with self.apache_kafka("kafka", {}) as kafka:
                [default] = self.in_turns({"Kafka": self.kafka_run(client, kafka, small)})
        what = "transactions per second of one Java producer"
        what_tuned = f"{what} with `{as_line(TUNED_PRODUCER)}`"
        kafka_tuned = f"Apache Kafka with `{as_line(TUNED_KAFKA)}`"
        return [Row(f"{what}, all defaults", ours, "Apache Kafka, page cache", default),
                Row(f"{what_tuned}, default durability", ours_tuned, f"{kafka_tuned}, page cache", cached),
                Row(f"{what_tuned}, equal durability", ours_tuned, f"{kafka_tuned}, fsync", synced)]

    def transact(self) -> list[Row]:
        machine.run([str(compare.ROOT / "tests/conformance/make_driver.sh"), "java"], seconds_max=1800)
        target = compare.ROOT / "client/java/target"
        classes = f"{target / 'classes'}:{(target / 'test.classpath').read_text()}"
        pauses = {0: "back to back", PAUSE_MS: f"with pauses of {PAUSE_MS} ms"}
        with self.catamaran() as cluster, java_client(["java", "-cp", classes, f"{HERE}/TransactLoad.java"]) as client:
            cluster.create_topic("small", synced=True)
            words = {"brokers": cluster.addresses, "topic": "small", "seconds": self.options.seconds, **SMALL}
            rows = []
            for pause, name in pauses.items():
                runs: dict[str, Run] = {
                    f"{load}, {name}": functools.partial(client, {**words, "load": load, "pause_ms": pause})
                    for load in ("transact", "produce")}
                transact, produce = self.in_turns(runs, warm_ups=int(pause == 0))
                rows.append(Row(f"median of `Transact` in ms, {name}", transact, "one `Produce`", produce))
            return rows

    def bulk(self) -> list[Row]:
        with self.catamaran() as cluster, self.kafka_client() as client:
            committed, idempotent = self.in_turns(
                {load: self.kafka_run(client, cluster, {"load": load, **BULK}) for load in ("committed", "idempotent")})
        return [Row("records per second with a commit every 100 ms", committed, "idempotent writes", idempotent)]

    def plain(self) -> list[Row]:
        if self.options.old is None:
            return []
        with self.catamaran() as new, self.catamaran("old") as old, self.kafka_client() as client:
            loads: dict[str, Callable[[systems.Catamaran], Run]] = {
                "idempotent records per second of the Java producer":
                    lambda cluster: self.kafka_run(client, cluster, {"load": "idempotent", **BULK}),
                "records per second, written and then read by `catamaran bench`":
                    lambda cluster: functools.partial(self.write_and_read, cluster),
                f"median of a write in ms, at {PLAIN_RATE:,} per second":
                    lambda cluster: functools.partial(self.latency, cluster)}
            rows = []
            for index, (what, run_on) in enumerate(loads.items()):
                runs = {f"{what}, new": run_on(new), f"{what}, old": run_on(old)}
                ours, before = self.in_turns(runs, warm_ups=int(index == 0))  # Only the first one has a JVM.
                rows.append(Row(f"without transactions: {what}", ours, "the old build", before))
            return rows

    def write_and_read(self, cluster: systems.Catamaran) -> float:
        records = PLAIN_RECORDS * self.options.seconds // 2
        with self.topic(cluster) as topic:
            written = cluster.produce(topic, records, brokers.WAIT_SECONDS_MAX).records_per_second
            return statistics.harmonic_mean([written, cluster.consume(topic, records, brokers.WAIT_SECONDS_MAX)]) / 2

    def latency(self, cluster: systems.Catamaran) -> float:
        with self.topic(cluster) as topic:
            seconds = self.options.seconds
            produced = cluster.produce(topic, PLAIN_RATE * seconds, seconds + brokers.WAIT_SECONDS_MAX, PLAIN_RATE)
            return produced.latency_ms["50"]

    @contextlib.contextmanager
    def topic(self, cluster: systems.Catamaran) -> Iterator[str]:
        with self.leaving_no_data():
            cluster.create_topic("plain", synced=True)
            yield "plain"
            cluster.delete_topic("plain")

    @contextlib.contextmanager
    def leaving_no_data(self) -> Iterator[None]:
        """Ends when a run's records have left the disk, so that the next run has room and doesn't pay for them."""
        before = machine.stored_bytes(self.directory)
        yield
        brokers.wait_for("the deletion of the topic",
                         lambda: machine.stored_bytes(self.directory) < before + LEFT_BYTES_MAX)
        os.sync()

    @contextlib.contextmanager
    def catamaran(self, option: str = "build") -> Iterator[systems.Catamaran]:
        """A cluster of the build that this option names. The command line is always that of --build."""
        broker = f"{getattr(self.options, option)}/broker/catamarand"
        program = f"{self.options.build}/client/cli/catamaran"
        system = systems.Catamaran(SHAPE, self.directory / option, broker, program, kafka=True)
        with systems.running(system):
            self.versions.add(f"{system.name} {system.version}")
            yield system

    @contextlib.contextmanager
    def apache_kafka(self, name: str, settings: Words) -> Iterator[systems.Kafka]:
        """Each cluster has its own ports, since the brokers of the previous one might still be ending."""
        system = systems.Kafka(SHAPE, self.directory / name, next(self.kafka_ports), settings=as_line(settings))
        with systems.running(system):
            self.versions.add(f"{system.name} {system.version}")
            yield system

    def kafka_client(self) -> contextlib.AbstractContextManager[Callable[[Words], float]]:
        machine.run([systems.KAFKA, "fetch"], seconds_max=1800)
        return java_client([systems.KAFKA, "run", f"{HERE}/KafkaLoad.java"])

    def kafka_run(self, client: Callable[[Words], float], system: systems.System, words: Words) -> Run:
        def run() -> float:
            with self.leaving_no_data():
                return client({"producer.bootstrap.servers": system.kafka_addresses, "seconds": self.options.seconds,
                               "topic.min.insync.replicas": SHAPE.min_in_sync, **words})

        return run

    def in_turns(self, runs: Mapping[str, Run], warm_ups: int = 1) -> list[list[float]]:
        """The figures of each run in all rounds. Every other round has the opposite order."""
        warm_at = time.monotonic() + warm_ups * self.options.warm_up
        while time.monotonic() < warm_at:
            for run in runs.values():
                run()
        figures: dict[str, list[float]] = {name: [] for name in runs}
        for number in range(self.options.rounds):
            for name in reversed(figures) if number % 2 else figures:
                figures[name].append(runs[name]())
                compare.say(f"{name}: {same_client.shown(figures[name][-1])}")
        return list(figures.values())


ROWS = {"kafka": Benchmark.kafka, "transact": Benchmark.transact, "bulk": Benchmark.bulk, "plain": Benchmark.plain}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)

    def path(text: str) -> pathlib.Path:
        return pathlib.Path(text).resolve()

    settings: list[tuple[str, Callable[[str], object], str | None, str]] = [
        ("only", compare.some_of(tuple(ROWS)), ",".join(ROWS), "measurements"),
        ("seconds", compare.number(1, 30), "3", "length of a run"),
        ("warm-up", compare.number(0, 90), "8", "seconds of load for a new JVM, at least; 4 times that for Kafka"),
        ("rounds", compare.number(1, 99), "3", "runs of each figure"),
        ("port", compare.number(1024, 65000), "19300", "the first of Kafka's twelve ports"),
        ("build", path, str(compare.ROOT / "build/release"), "build tree"),
        ("old", path, None, "an earlier build tree, for `plain`"),
        ("data", path, "/var/tmp", "directory on the disk to measure")]
    for name, kind, default, meaning in settings:
        parser.add_argument(f"--{name}", type=kind, default=default, help=f"{meaning}: %(default)s")
    options = parser.parse_args()
    for build in filter(None, (options.build, options.old)):
        if not systems.has_programs(build):
            parser.error(f"{build} has no catamarand and catamaran. Build them, or name another build tree")
    if options.only == ["plain"] and options.old is None:
        parser.error("`plain` needs --old")
    if not options.data.is_dir() or shutil.disk_usage(options.data).free < FREE_BYTES_MIN:
        parser.error(f"{options.data} must be a directory with {FREE_BYTES_MIN // 10**9} GB free")
    return options


def main() -> None:
    options = parse_arguments()
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, compare.interrupt)
    try:
        with tempfile.TemporaryDirectory(prefix="transactions-", dir=options.data, ignore_cleanup_errors=True) as data:
            benchmark = Benchmark(options, pathlib.Path(data))
            print("| what | Catamaran, fsync | compared with | its figure | ratio |")
            print("| --- | ---: | --- | ---: | ---: |")
            for name in options.only:
                for row in ROWS[name](benchmark):
                    print(f"| {' | '.join(row.cells())} |", flush=True)
    except AssertionError as failure:
        sys.exit(f"measure.py: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)
    print(f"\n- Command: `{shlex.join(['tests/bench/transactions/measure.py', *sys.argv[1:]])}`\n"
          f"- Versions: {', '.join(sorted(benchmark.versions, reverse=True))}\n"
          f"- Machine: {machine.describe()}\n"
          f"- Runs: {options.rounds} for each cell, of {options.seconds} s. A cell has their median, and the lowest "
          "and highest in parentheses.")


if __name__ == "__main__":
    main()

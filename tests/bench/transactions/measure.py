"""Measures transactions, each kind beside what it must be compared with.

It takes about 7 minutes, and needs a JDK 17 or newer and Maven. A cluster has three brokers. Topics have three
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

Runs that are compared take turns, except those of Apache Kafka, which runs alone.
"""

import argparse
import contextlib
import functools
import itertools
import pathlib
import statistics
import time
from collections.abc import Callable, Iterator, Mapping

import arguments
import loads
import machine
import report
import systems
from loads import Ask, Words, as_line

HERE = pathlib.Path(__file__).resolve().parent
PARTITIONS = 3
SMALL = {"records": 10, "record_bytes": 100}
BULK = {"record_bytes": systems.RECORD_BYTES, "commit_ms": 100, "producer.linger.ms": systems.LINGER_MS,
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

Run = Callable[[], float]


def add_options(parser: arguments.Parser) -> None:
    parser.data("/var/tmp")
    parser.seconds(3, most=30)
    parser.rounds(3)
    parser.old()
    parser.port(19300)
    parser.some("only", ROWS, "measurements")
    parser.option("warm-up", arguments.number(0, 90), 8,
                  "seconds of load for a new JVM, at least; 4 times that for Kafka")


def row(what: str, figures: list[float], baseline: str, others: list[float]) -> None:
    report.row(what, report.with_spread(figures), baseline, report.with_spread(others), report.ratio(figures, others))


def figure(ask: Ask, words: Words) -> float:
    return float(ask(as_line(words)))


class Benchmark:
    """Each method that ROWS names runs new clusters and a new client, and prints its rows."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.kafka_ports = itertools.count(options.port, 2 * systems.BROKERS)

    def kafka(self) -> None:
        small = {"load": "small", **SMALL}
        tuned = {**small, **{f"producer.{name}": value for name, value in TUNED_PRODUCER.items()}}
        with self.catamaran() as cluster, self.kafka_client() as client:
            ours, ours_tuned = self.in_turns({"Catamaran": self.kafka_run(client, cluster, small),
                                              "Catamaran, tuned": self.kafka_run(client, cluster, tuned)})
        with self.kafka_client() as client:
            # The brokers' setting needs a restart. The client stays, and is warm for the slow runs with the defaults.
            with self.apache_kafka(TUNED_KAFKA) as kafka:
                # In this order, since the settings of the internal topics stay.
                [cached] = self.in_turns({"Kafka, tuned": self.kafka_run(client, kafka, tuned)}, KAFKA_WARM_UP_FACTOR)
                [synced] = self.in_turns(
                    {"Kafka, tuned and synced": self.kafka_run(client, kafka, {**tuned, **KAFKA_SYNCED})})
            with self.apache_kafka({}) as kafka:
                [default] = self.in_turns({"Kafka": self.kafka_run(client, kafka, small)})
        what = "transactions per second of one Java producer"
        what_tuned = f"{what} with `{as_line(TUNED_PRODUCER)}`"
        kafka_tuned = f"Apache Kafka with `{as_line(TUNED_KAFKA)}`"
        for load, figures, peer, others in (
                (f"{what}, all defaults", ours, "Apache Kafka, page cache", default),
                (f"{what_tuned}, default durability", ours_tuned, f"{kafka_tuned}, page cache", cached),
                (f"{what_tuned}, equal durability", ours_tuned, f"{kafka_tuned}, fsync", synced)):
            row(load, figures, peer, others)
            report.contest(load, peer, figures, others, more_is_better=True)

    def transact(self) -> None:
        pauses = {0: "back to back", PAUSE_MS: f"with pauses of {PAUSE_MS} ms"}
        with self.catamaran() as cluster, loads.java_with_library(HERE / "TransactLoad.java") as client:
            cluster.create_topic("small", PARTITIONS, synced=True)
            words = {"brokers": cluster.cluster.addresses, "topic": "small", "seconds": self.options.seconds, **SMALL}
            for pause, name in pauses.items():
                runs: dict[str, Run] = {
                    f"{load}, {name}": functools.partial(figure, client, {**words, "load": load, "pause_ms": pause})
                    for load in ("transact", "produce")}
                transact, produce = self.in_turns(runs, warm_ups=int(pause == 0))
                row(f"median of `Transact` in ms, {name}", transact, "one `Produce`", produce)

    def bulk(self) -> None:
        with self.catamaran() as cluster, self.kafka_client() as client:
            committed, idempotent = self.in_turns(
                {load: self.kafka_run(client, cluster, {"load": load, **BULK}) for load in ("committed", "idempotent")})
        row("records per second with a commit every 100 ms", committed, "idempotent writes", idempotent)

    def plain(self) -> None:
        if self.options.old is None:
            report.note("`plain` is left out, since it needs --old.")
            return
        with self.catamaran() as new, self.catamaran(self.options.old) as old, self.kafka_client() as client:
            kinds: dict[str, Callable[[systems.Catamaran], Run]] = {
                "idempotent records per second of the Java producer":
                    lambda cluster: self.kafka_run(client, cluster, {"load": "idempotent", **BULK}),
                "records per second, written and then read by `catamaran bench`":
                    lambda cluster: functools.partial(self.write_and_read, cluster),
                f"median of a write in ms, at {PLAIN_RATE:,} per second":
                    lambda cluster: functools.partial(self.latency, cluster)}
            for index, (what, run_on) in enumerate(kinds.items()):
                runs = {f"{what}, new": run_on(new), f"{what}, old": run_on(old)}
                ours, before = self.in_turns(runs, warm_ups=int(index == 0))  # Only the first one has a JVM.
                row(f"without transactions: {what}", ours, "the old build", before)

    def write_and_read(self, cluster: systems.Catamaran) -> float:
        records = PLAIN_RECORDS * self.options.seconds // 2
        with self.topic(cluster) as topic:
            return statistics.harmonic_mean([cluster.produce(topic, records), cluster.consume(topic, records)]) / 2

    def latency(self, cluster: systems.Catamaran) -> float:
        flags = f"--batch-bytes={systems.BATCH_BYTES}", "--linger=0ms", f"--rate={PLAIN_RATE}"
        with self.topic(cluster) as name:
            return float(cluster.bench("produce", name, PLAIN_RATE * self.options.seconds, *flags)["latency_ms"]["p50"])

    @contextlib.contextmanager
    def topic(self, cluster: systems.Catamaran) -> Iterator[str]:
        with loads.leaving_no_data(self.options.data):
            cluster.create_topic("plain", PARTITIONS, synced=True)
            yield "plain"
            cluster.delete_topic("plain")

    def catamaran(self, build: systems.Build | None = None) -> systems.Catamaran:
        """The command line is always that of --build."""
        return systems.Catamaran(build or self.options.build, self.options.data, client=self.options.build.client)

    def apache_kafka(self, settings: Words) -> systems.Kafka:
        """Each cluster has its own ports, since the brokers of the previous one might still be ending."""
        return systems.Kafka(self.options.data, next(self.kafka_ports), settings=as_line(settings))

    def kafka_client(self) -> contextlib.AbstractContextManager[Ask]:
        return loads.java_with_kafka(HERE / "KafkaLoad.java")

    def kafka_run(self, client: Ask, system: systems.System, words: Words) -> Run:
        def run() -> float:
            with loads.leaving_no_data(self.options.data):
                return figure(client, {"producer.bootstrap.servers": system.kafka_addresses,
                                       "seconds": self.options.seconds,
                                       "topic.min.insync.replicas": systems.MIN_IN_SYNC, **words})

        return run

    def in_turns(self, runs: Mapping[str, Run], warm_ups: int = 1) -> list[list[float]]:
        """The figures of each run in all rounds."""
        warm_at = time.monotonic() + warm_ups * self.options.warm_up
        while time.monotonic() < warm_at:
            for run in runs.values():
                run()
        figures: dict[str, list[float]] = {name: [] for name in runs}
        for name in loads.in_turns(runs, self.options.rounds):
            figures[name].append(runs[name]())
            report.say(f"{name}: {report.shown(figures[name][-1])}")
        return list(figures.values())


ROWS = {"kafka": Benchmark.kafka, "transact": Benchmark.transact, "bulk": Benchmark.bulk, "plain": Benchmark.plain}


def measure(options: argparse.Namespace) -> None:
    if options.only == ["plain"] and options.old is None:
        raise machine.Missing("`plain` needs --old")
    machine.need_space(options.data, FREE_BYTES_MIN)
    report.table(["what", "Catamaran, fsync", "compared with", "its figure", "ratio"])
    benchmark = Benchmark(options)
    for name in options.only:
        ROWS[name](benchmark)
    report.note(f"Runs: {options.rounds} for each cell, of {options.seconds} s. A cell has their median, and the "
                "lowest and highest in parentheses.")

"""Measures what schemas cost one broker on this machine.

records    Records per second with schema.validation.value off, id, full and strict. The levels take turns.
           The producer repeats prebuilt batches over Kafka's protocol, to topics with durability=async, so that
           neither a client library nor syncs hide the cost of the check.
registry   Registrations and look-ups by id per second. Then the time from a broker's start until it's ready and
           serves the last id, and its memory, beside a broker without schemas.
"""

import argparse
import collections
import dataclasses
import functools
import itertools
import random
import signal
import statistics
import time
from collections.abc import Iterable

import arguments
import brokers
import machine
import orders
import traffic
import usage
from report import row, table

PARTITIONS = 4
PRODUCERS = 8
REGISTRY_CLIENTS = 16
DIFFERENT_RECORDS = 1000
INVALID_RECORD = 87  # Kafka's error code
STARTS = 3


def add_options(parser: arguments.Parser) -> None:
    parser.data(machine.ROOT / "build")
    parser.rounds(9)
    parser.flag()
    parser.some("only", PARTS, "parts")
    parser.option("mib", arguments.number(1, 10**6), 512, "written in each run")
    parser.option("batch-kib", arguments.number(1, 10**6), 64, "size of a batch")
    parser.option("schemas", arguments.number(1, 10**7), 50_000, "to register")


@dataclasses.dataclass(frozen=True)
class Speed:
    per_second: float
    broker_us: float  # processor time for each
    client_us: float


def drive(broker: brokers.Broker, listener: str, requests: Iterable[bytes], count: int) -> Speed:
    """`count` is the number of records or calls in the requests."""
    clocks = (time.CLOCK_MONOTONIC, usage.processor_clock(broker.process.pid), time.CLOCK_PROCESS_CPUTIME_ID)
    connections, read = (PRODUCERS, traffic.produced(0)) if listener == "kafka" else (REGISTRY_CLIENTS,
                                                                                      traffic.http_body)
    before = [time.clock_gettime(clock) for clock in clocks]
    traffic.pump(functools.partial(broker.connect, listener), connections, requests, read)
    wall, of_broker, of_client = (time.clock_gettime(clock) - then for clock, then in zip(clocks, before, strict=True))
    return Speed(count / wall, 1e6 * of_broker / count, 1e6 * of_client / count)


class Writer:
    """Writes one load to a topic that exists only for one run, which keeps the data small."""

    def __init__(self, cluster: brokers.Cluster, load: orders.Load, options: argparse.Namespace) -> None:
        self.cluster = cluster
        self.broker = cluster.brokers[0]
        self.topic = load.name
        registration = traffic.registration(f"{self.topic}-value", load.schema, load.type)
        prefix = b"\0" + traffic.ask_registry(self.broker, registration).to_bytes(4)
        values = [prefix + payload for payload in load.payloads]
        self.value_bytes = statistics.mean(map(len, values))
        per_batch = max(round(options.batch_kib * 1024 / self.value_bytes), 1)
        supply = itertools.cycle(values)
        self.request = traffic.produce(
            self.topic, [traffic.batch(list(itertools.islice(supply, per_batch))) for _ in range(PARTITIONS)])
        self.requests = max((options.mib << 20) // len(self.request), 1)
        self.records = self.requests * PARTITIONS * per_batch
        self.refused = {"id": b"no id", "full": values[0][:-1], "strict": prefix + b"{}"}

    def send(self, request: bytes, error: int) -> None:
        traffic.pump(functools.partial(self.broker.connect, "kafka"), 1, [request], traffic.produced(error))

    def run(self, level: str) -> Speed:
        self.cluster.run("topic", "create", self.topic, f"--partitions={PARTITIONS}", "--config=durability=async",
                         f"--config=schema.validation.value={level}")
        self.cluster.wait_until_healthy()
        self.send(self.request, 0)
        if level in self.refused:  # shows that the check is on
            self.send(traffic.produce(self.topic, [traffic.batch([self.refused[level]])]), INVALID_RECORD)
        speed = drive(self.broker, "kafka", itertools.repeat(self.request, self.requests), self.records)
        stored = machine.stored_bytes(self.broker.data)
        self.cluster.run("topic", "delete", self.topic, "--purge", "--yes")
        written = self.requests * len(self.request)
        brokers.wait_for("the deletion", lambda: machine.stored_bytes(self.broker.data) < stored - written / 2)
        return speed


def measure_records(options: argparse.Namespace) -> None:
    table(["records", "validation", "records/s", "of `off` (lowest to highest round)", "broker's µs per record",
           "client's µs"])
    with brokers.Cluster(1, *options.flag, kafka=True, schemas=True, parent=options.data) as cluster:
        for load in orders.loads(DIFFERENT_RECORDS):
            writer = Writer(cluster, load, options)
            writer.run("off")  # warms up
            speeds = collections.defaultdict(list)
            for number in range(options.rounds):
                first = number % len(load.levels)
                for level in load.levels[first:] + load.levels[:first]:
                    speeds[level].append(writer.run(level))
            for level, runs in speeds.items():
                shares = [run.per_second / off.per_second for run, off in zip(runs, speeds["off"], strict=True)]
                median = Speed(*map(statistics.median, zip(*map(dataclasses.astuple, runs), strict=True)))
                row(f"{load.name}, {writer.value_bytes:,.0f} bytes", level, f"{median.per_second:,.0f}",
                    f"{statistics.median(shares):.1%} ({min(shares):.0%} to {max(shares):.0%})",
                    f"{median.broker_us:.3f}", f"{median.client_us:.3f}")


def restart(broker: brokers.Broker, how: signal.Signals, last_id: int) -> float:
    broker.stop(how)
    began = time.monotonic()
    broker.start()
    if last_id:
        traffic.ask_registry(broker, traffic.look_up(last_id))
    return time.monotonic() - began


def measure_registry(options: argparse.Namespace) -> None:
    count = options.schemas
    with (brokers.Broker(*options.flag, schemas=True, parent=options.data) as empty,
          brokers.Broker(*options.flag, schemas=True, parent=options.data) as full):
        table(["call", "per second", "broker's µs per call", "client's"])
        registrations = [traffic.registration(f"events-{at}-value", orders.numbered_schema(at)) for at in range(count)]
        look_ups = [traffic.look_up(number) for number in random.Random(1).sample(range(1, count + 1), count)]
        for name, requests in ((f"register {len(orders.numbered_schema(count)):,} bytes", registrations),
                               ("look up an id", look_ups)):
            speed = drive(full, "schemas", requests, count)
            row(name, f"{speed.per_second:,.0f}", f"{speed.broker_us:.0f}", f"{speed.client_us:.0f}")

        table(["what", "no schemas", f"{count:,} schemas"])
        row("resident memory after the calls", *(f"{each.resident_mib():.0f} MiB" for each in (empty, full)))
        # The kills come first, so that no clean stop has prepared their starts.
        for name, how in (("`kill -9`", signal.SIGKILL), ("a clean stop", signal.SIGTERM)):
            rounds = [(restart(empty, how, 0), restart(full, how, count)) for _ in range(STARTS)]
            row(f"each start after {name}",
                *(", ".join(f"{each:.2f}" for each in times) + " s" for times in zip(*rounds, strict=True)))
            row("resident memory then", *(f"{each.resident_mib():.0f} MiB" for each in (empty, full)))


PARTS = {"records": measure_records, "registry": measure_registry}


def measure(options: argparse.Namespace) -> None:
    for part in options.only:
        PARTS[part](options)

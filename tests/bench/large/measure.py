"""Measures small writes to one topic while another one gets 50 MB per second, in records of 1 MB or of 50 MB.

franz-go writes 2,000 records of 1 KiB per second to six partitions. Beside it, librdkafka writes the other topic's
records to three partitions in turn. Both topics have three replicas.
"""

import argparse
import collections
import itertools
import os
import statistics
import time

import confluent_kafka

import arguments
import machine
import report
import runs
import systems

SMALL, LARGE = "small", "large"
WRITERS = runs.Shape(partitions=6, readers=0, rate=2000)
PARTITIONS = 3
BYTES_PER_SECOND = 50_000_000
RECORD_BYTES = (1_000_000, 50_000_000)
LIMIT = 100 * 2**20
FLUSH_SECONDS_MAX = 120
FREE_BYTES_MIN = 10 * 10**9
COLUMNS = {"rate": "MB/s", "ack_ms": "median, ms", "ack_p99_ms": "99th percentile, ms", "ack_max_ms": "slowest, ms"}


def add_options(parser: arguments.Parser) -> None:
    parser.data("/var/tmp")
    parser.rounds(3)
    parser.seconds(15)


def write_large(system: systems.Catamaran, size: int, seconds: float) -> float:
    """Returns the rate in MB/s."""
    producer = confluent_kafka.Producer({"bootstrap.servers": system.kafka_addresses, "message.max.bytes": LIMIT,
                                         "enable.idempotence": True, "batch.num.messages": 1})
    errors: list[object] = []
    value = os.urandom(size)
    count = max(1, int(seconds * BYTES_PER_SECOND / size))
    began = time.monotonic()
    for number, partition in zip(range(count), itertools.cycle(range(PARTITIONS))):
        producer.produce(LARGE, value, partition=partition, on_delivery=lambda error, _: errors.append(error))
        producer.poll(0)
        time.sleep(max(0.0, began + (number + 1) * size / BYTES_PER_SECOND - time.monotonic()))
    if producer.flush(FLUSH_SECONDS_MAX) > 0 or any(errors):
        raise machine.Failure(f"Not all records of {size:,} bytes were stored: {next(filter(None, errors), 'timeout')}")
    return count * size / (time.monotonic() - began) / 1e6


def beside(system: systems.Catamaran, size: int, seconds: float, synced: bool) -> runs.Figures:
    with runs.new_topic([system], LARGE, PARTITIONS, synced):
        system.cluster.run("topic", "alter", LARGE, "--set", f"max.message.bytes={LIMIT}")
        with runs.writing(system, SMALL, WRITERS) as figures:
            rate = write_large(system, size, seconds)
    return {**figures, "rate": rate}


def measure(options: argparse.Namespace) -> None:
    machine.need_space(options.data, FREE_BYTES_MIN)
    runs.build_client()
    results: dict[tuple[bool, int], list[runs.Figures]] = collections.defaultdict(list)
    with systems.Catamaran(options.build, options.data) as system:
        system.cluster.run("config", "set", "cluster", f"limits.batch_bytes={LIMIT}")
        for synced in (True, False):
            with runs.new_topic([system], SMALL, WRITERS.partitions, synced):
                for size in RECORD_BYTES * options.rounds:
                    results[synced, size].append(beside(system, size, options.seconds, synced))

    def median(synced: bool, size: int, key: str) -> float:
        return statistics.median(each[key] for each in results[synced, size])

    report.note(f"A cell has the median of {options.rounds} rounds. The ratio is that of the 99th percentiles.")
    report.table(["durability", "beside records of", *COLUMNS.values(), "ratio"],
                 (["sync" if synced else "async", f"{size // 10**6} MB",
                   *(report.shown(median(synced, size, key)) for key in COLUMNS),
                   report.shown(median(synced, size, "ack_p99_ms") / median(synced, RECORD_BYTES[0], "ack_p99_ms"))]
                  for synced, size in results))

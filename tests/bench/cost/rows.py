"""The measurements. Each one starts its own brokers, and returns figures by their names."""

import argparse
import dataclasses
import json
import subprocess
import time

import jetstream
import machine
import systems
import usage
from systems import BROKERS, RECORD_BYTES, Build, Catamaran

TOPIC = "cost"
PARTITIONS = 6
SMALL_RATE = 5000  # records a second
PACED_RATE = 500  # so slow that each record is answered before the next one is due
WARM_UP_SECONDS = 1
BULK_RECORDS = 500_000
BULK_BATCH_BYTES = 256 * 1024
IDLE_PARTITIONS = 3000
IDLE_SETTLE_SECONDS = 8  # new replicas have had their first maintenance, and the allocator has returned memory

BATCH_TIME = "brokers' processor time per small batch, us"
BATCH_SWITCHES = "brokers' context switches per small batch"
BATCH_RATE = "small batches a second"
PRODUCER_TIME = "producer's processor time per small batch, us"
PRODUCER_SWITCHES = "producer's context switches per small batch"
PRODUCER_RATE = "producer's batches a second"
ONE_AT_A_TIME = "one record at a time, median, ms"
PACED = f"{PACED_RATE} records a second, median, ms"

Figures = dict[str, float]


def running(options: argparse.Namespace, build: Build) -> Catamaran:
    return Catamaran(build, options.data, kafka=False)


def batches_of(brokers: Catamaran) -> int:
    """How many batches producers have sent to the brokers."""
    return sum(int(systems.metric(broker, "produce_batches_total")) for broker in brokers.cluster.brokers)


def thread_figures(options: argparse.Namespace, used: usage.Usage, count: float, unit: str) -> Figures:
    figures = {}
    for thread in used.by_name() if options.threads else []:
        figures[f"- `{thread.name}`: us per {unit}"] = thread.seconds / count * 1e6
        figures[f"- `{thread.name}`: switches per {unit}"] = thread.switches / count
    return figures


@dataclasses.dataclass(frozen=True)
class SmallBatches:
    batches: int
    seconds: float
    brokers: usage.Usage
    producer: usage.Usage
    median_ms: float


def send_small_batches(brokers: Catamaran, client: str, seconds: float) -> SmallBatches:
    """Measures the middle of a producer's run, without its start and its end."""
    brokers.create_topic(TOPIC, PARTITIONS, synced=False)
    records = int(SMALL_RATE * (seconds + 1.5 * WARM_UP_SECONDS))
    command = brokers.bench_command("produce", TOPIC, records, ["--rate", str(SMALL_RATE)], client)
    process = machine.start(command, subprocess.PIPE)
    try:
        time.sleep(WARM_UP_SECONDS)
        batches, began = batches_of(brokers), time.monotonic()
        of_brokers, of_producer = usage.of(brokers.pids), usage.of([process.pid])
        time.sleep(seconds)
        of_brokers = usage.of(brokers.pids).since(of_brokers)
        of_producer = usage.of([process.pid]).since(of_producer)
        seconds, batches = time.monotonic() - began, batches_of(brokers) - batches
        output = process.communicate()[0].decode(errors="replace")
    finally:
        machine.stop(process)
    if process.returncode != 0 or batches == 0:
        raise machine.Failure(f"This command failed or stored nothing: {' '.join(command)}\n{output[-2000:]}")
    return SmallBatches(batches, seconds, of_brokers, of_producer, json.loads(output)["latency_ms"]["p50"])


def small(options: argparse.Namespace, build: Build) -> Figures:
    with running(options, build) as brokers:
        run = send_small_batches(brokers, build.client, options.seconds)
    return {BATCH_TIME: run.brokers.seconds / run.batches * 1e6,
            BATCH_SWITCHES: run.brokers.switches / run.batches,
            BATCH_RATE: run.batches / run.seconds,
            "brokers' load with small batches, % of a core": run.brokers.seconds / run.seconds * 100,
            "latency with small batches, median, ms": run.median_ms,
            **thread_figures(options, run.brokers, run.batches, "batch")}


def run_floor(options: argparse.Namespace, rate: float | str, batches: float, size: float) -> list[Figures]:
    """What the servers and the client use for a batch."""
    words = [word if isinstance(word, str) else str(round(word)) for word in (rate, batches, size)]
    output = machine.run([options.build.floor, str(options.data), *words], seconds_max=600)
    return [json.loads(line) for line in output.splitlines()]


def floor(options: argparse.Namespace, batch_rate: float) -> tuple[Figures, Figures]:
    """The floor of the brokers and that of the producer.

    It gets as many batches and bytes as the build: a processor that wakes more often needs less time for each."""
    size = RECORD_BYTES * SMALL_RATE / batch_rate
    servers, client = run_floor(options, batch_rate, batch_rate * options.seconds, size)
    return ({BATCH_TIME: servers["processor_us"], BATCH_SWITCHES: servers["context_switches"]},
            {PRODUCER_TIME: client["processor_us"], PRODUCER_SWITCHES: client["context_switches"]})


def producer(options: argparse.Namespace, build: Build) -> Figures:
    with running(options, options.build) as brokers:
        run = send_small_batches(brokers, build.client, options.seconds)
    return {PRODUCER_TIME: run.producer.seconds / run.batches * 1e6,
            PRODUCER_SWITCHES: run.producer.switches / run.batches,
            PRODUCER_RATE: run.batches / run.seconds,
            "producer's load, % of a core": run.producer.seconds / run.seconds * 100,
            **thread_figures(options, run.producer, run.batches, "batch")}


def latency_records(options: argparse.Namespace) -> int:
    return int(PACED_RATE * options.seconds / 2)


def latency(options: argparse.Namespace, build: Build) -> Figures:
    records = latency_records(options)
    with running(options, build) as brokers:
        brokers.create_topic(TOPIC, 1, synced=False)
        paced = brokers.bench("produce", TOPIC, records, "--rate", str(PACED_RATE))
        single = brokers.bench("produce", TOPIC, 4 * records, "--one-at-a-time", client=options.build.client)
    return {PACED: paced["latency_ms"]["p50"], ONE_AT_A_TIME: single["latency_ms"]["p50"]}


def latency_of_jetstream(options: argparse.Namespace, program: str) -> Figures:
    records = latency_records(options)
    with jetstream.running(program, options.data) as connection:
        return {PACED: connection.median_ms(records, RECORD_BYTES, PACED_RATE),
                ONE_AT_A_TIME: connection.median_ms(4 * records, RECORD_BYTES)}


def use_free_memory() -> None:
    """A virtual machine's host provides each page at its first use, which costs more than to store a page of records.

    Without this, the version that is measured first would pay for the others."""
    memory = b"x" * (2 * BROKERS * BULK_RECORDS * RECORD_BYTES)
    del memory


def bulk(options: argparse.Namespace, build: Build) -> Figures:
    gigabytes = BULK_RECORDS * RECORD_BYTES / 1e9
    figures: Figures = {}
    with running(options, build) as brokers:
        brokers.create_topic(TOPIC, PARTITIONS, synced=False)
        brokers.produce(TOPIC, BULK_RECORDS // 10)
        use_free_memory()
        for verb in ("stored", "read"):
            before, of_clients = usage.of(brokers.pids), machine.seconds_of_clients()
            rate = (brokers.produce if verb == "stored" else brokers.consume)(TOPIC, BULK_RECORDS)
            used, of_clients = usage.of(brokers.pids).since(before), machine.seconds_of_clients() - of_clients
            figures |= {f"brokers' processor time per GB {verb}, s": used.seconds / gigabytes,
                        f"client's processor time per GB {verb}, s": of_clients / gigabytes,
                        f"MB {verb} a second": rate * RECORD_BYTES / 1e6,
                        **thread_figures(options, used, gigabytes * 1000, f"MB {verb}")}
    return figures


def bulk_floor(options: argparse.Namespace) -> Figures:
    """Each byte is copied through three sockets into three files. To read it, from one file into one socket."""
    batches = BULK_RECORDS * RECORD_BYTES // BULK_BATCH_BYTES
    use_free_memory()
    servers, _ = run_floor(options, batches * 1000, batches, BULK_BATCH_BYTES)
    [reader] = run_floor(options, "read", batches, BULK_BATCH_BYTES)
    return {f"brokers' processor time per GB {verb}, s": used["processor_us"] * 1000 / BULK_BATCH_BYTES
            for verb, used in (("stored", servers), ("read", reader))}


def idle_figures(options: argparse.Namespace, brokers: Catamaran, name: str) -> Figures:
    used = usage.idle(brokers.pids, IDLE_SETTLE_SECONDS, options.seconds)
    seconds = options.seconds * BROKERS
    return {f"{name}, MiB": sum(broker.resident_mib() for broker in brokers.cluster.brokers) / BROKERS,
            f"{name}, % of a core": used.seconds / seconds * 100,
            f"{name}, context switches a second": used.switches / seconds,
            **thread_figures(options, used, seconds, "second")}


def idle(options: argparse.Namespace, build: Build) -> Figures:
    with running(options, build) as brokers:
        return idle_figures(options, brokers, "idle broker")


def idle_partitions(options: argparse.Namespace, build: Build) -> Figures:
    with running(options, build) as brokers:
        brokers.create_topic(TOPIC, IDLE_PARTITIONS, synced=False)
        return idle_figures(options, brokers, f"idle broker with {IDLE_PARTITIONS:,} replicas")

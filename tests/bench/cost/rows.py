"""The measurements. Each one starts its own brokers, and returns figures by their names."""

import dataclasses
import json
import pathlib
import subprocess
import time

import cluster
import jetstream
import machine
import usage
from cluster import BROKERS, RECORD_BYTES, Cluster, Programs

TOPIC = "cost"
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


@dataclasses.dataclass(frozen=True)
class Settings:
    build: Programs
    data: pathlib.Path
    seconds: float
    threads: bool


def thread_figures(settings: Settings, used: usage.Usage, count: float, unit: str) -> Figures:
    figures = {}
    for thread in used.by_name() if settings.threads else []:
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


def send_small_batches(brokers: Cluster, client: str, seconds: float) -> SmallBatches:
    """Measures the middle of a producer's run, without its start and its end."""
    brokers.create_topic(TOPIC, synced=False)
    records = int(SMALL_RATE * (seconds + 1.5 * WARM_UP_SECONDS))
    command = brokers.produce_command(TOPIC, records, "--rate", str(SMALL_RATE), client=client)
    process = machine.start(command, subprocess.PIPE)
    try:
        time.sleep(WARM_UP_SECONDS)
        batches, began = brokers.batches(), time.monotonic()
        of_brokers, of_producer = usage.of(brokers.brokers), usage.of([process.pid])
        time.sleep(seconds)
        of_brokers = usage.of(brokers.brokers).since(of_brokers)
        of_producer = usage.of([process.pid]).since(of_producer)
        seconds, batches = time.monotonic() - began, brokers.batches() - batches
        output = process.communicate()[0].decode(errors="replace")
    finally:
        machine.stop(process)
    if process.returncode != 0 or batches == 0:
        raise machine.Failure(f"This command failed or stored nothing:\n{' '.join(command)}\n{output[-2000:]}")
    return SmallBatches(batches, seconds, of_brokers, of_producer, json.loads(output)["latency_ms"]["p50"])


def small(settings: Settings, programs: Programs) -> Figures:
    with cluster.running(programs, settings.data) as brokers:
        run = send_small_batches(brokers, programs.client, settings.seconds)
    return {BATCH_TIME: run.brokers.seconds / run.batches * 1e6,
            BATCH_SWITCHES: run.brokers.switches / run.batches,
            BATCH_RATE: run.batches / run.seconds,
            "brokers' load with small batches, % of a core": run.brokers.seconds / run.seconds * 100,
            "latency with small batches, median, ms": run.median_ms,
            **thread_figures(settings, run.brokers, run.batches, "batch")}


def run_floor(settings: Settings, program: str, rate: float, batches: float, size: float) -> list[Figures]:
    """What the servers and the client use for a batch."""
    numbers = [str(round(number)) for number in (rate, batches, size)]
    output = machine.run([program, str(settings.data), *numbers], seconds_max=600)
    return [json.loads(line) for line in output.splitlines()]


def floor(settings: Settings, program: str, batch_rate: float) -> tuple[Figures, Figures]:
    """The floor of the brokers and that of the producer.

    It gets as many batches and bytes as the build: a processor that wakes more often needs less time for each."""
    size = RECORD_BYTES * SMALL_RATE / batch_rate
    servers, client = run_floor(settings, program, batch_rate, batch_rate * settings.seconds, size)
    return ({BATCH_TIME: servers["processor_us"], BATCH_SWITCHES: servers["context_switches"]},
            {PRODUCER_TIME: client["processor_us"], PRODUCER_SWITCHES: client["context_switches"]})


def producer(settings: Settings, programs: Programs) -> Figures:
    with cluster.running(settings.build, settings.data) as brokers:
        run = send_small_batches(brokers, programs.client, settings.seconds)
    return {PRODUCER_TIME: run.producer.seconds / run.batches * 1e6,
            PRODUCER_SWITCHES: run.producer.switches / run.batches,
            PRODUCER_RATE: run.batches / run.seconds,
            "producer's load, % of a core": run.producer.seconds / run.seconds * 100,
            **thread_figures(settings, run.producer, run.batches, "batch")}


def latency_records(settings: Settings) -> int:
    return int(PACED_RATE * settings.seconds / 2)


def latency(settings: Settings, programs: Programs) -> Figures:
    records = latency_records(settings)
    with cluster.running(programs, settings.data, partitions=1) as brokers:
        brokers.create_topic(TOPIC, synced=False)
        paced = brokers.bench_produce(TOPIC, records, "--rate", str(PACED_RATE))
        single = brokers.bench_produce(TOPIC, 4 * records, "--one-at-a-time", client=settings.build.client)
    return {PACED: paced["latency_ms"]["p50"], ONE_AT_A_TIME: single["latency_ms"]["p50"]}


def latency_of_jetstream(settings: Settings, program: str) -> Figures:
    records = latency_records(settings)
    with jetstream.running(program, settings.data) as connection:
        return {PACED: connection.median_ms(records, RECORD_BYTES, PACED_RATE),
                ONE_AT_A_TIME: connection.median_ms(4 * records, RECORD_BYTES)}


def use_free_memory() -> None:
    """A virtual machine's host provides each page at its first use, which costs more than to store a page of records.

    Without this, the version that is measured first would pay for the others."""
    memory = b"x" * (2 * BROKERS * BULK_RECORDS * RECORD_BYTES)
    del memory


def bulk(settings: Settings, programs: Programs) -> Figures:
    gigabytes = BULK_RECORDS * RECORD_BYTES / 1e9
    figures = {}
    with cluster.running(programs, settings.data) as brokers:
        brokers.create_topic(TOPIC, synced=False)
        brokers.produce(TOPIC, BULK_RECORDS // 10, seconds_max=600)
        use_free_memory()
        for verb in ("stored", "read"):
            before, of_clients = usage.of(brokers.brokers), machine.seconds_of_clients()
            if verb == "stored":
                rate = brokers.produce(TOPIC, BULK_RECORDS, seconds_max=600).records_per_second
            else:
                rate = brokers.consume(TOPIC, BULK_RECORDS, seconds_max=600)
            used, of_clients = usage.of(brokers.brokers).since(before), machine.seconds_of_clients() - of_clients
            figures |= {f"brokers' processor time per GB {verb}, s": used.seconds / gigabytes,
                        f"client's processor time per GB {verb}, s": of_clients / gigabytes,
                        f"MB {verb} a second": rate * RECORD_BYTES / 1e6,
                        **thread_figures(settings, used, gigabytes * 1000, f"MB {verb}")}
    return figures


def bulk_floor(settings: Settings, program: str) -> Figures:
    """Each byte is copied through three sockets into three files. To read it, from one file into one socket."""
    batches = BULK_RECORDS * RECORD_BYTES // BULK_BATCH_BYTES
    use_free_memory()
    servers, _ = run_floor(settings, program, batches * 1000, batches, BULK_BATCH_BYTES)
    reader = json.loads(machine.run([program, str(settings.data), "read", str(batches), str(BULK_BATCH_BYTES)],
                                    seconds_max=600))
    return {f"brokers' processor time per GB {verb}, s": used["processor_us"] * 1000 / BULK_BATCH_BYTES
            for verb, used in (("stored", servers), ("read", reader))}


def idle_figures(settings: Settings, brokers: Cluster, name: str) -> Figures:
    time.sleep(IDLE_SETTLE_SECONDS)
    before = usage.of(brokers.brokers)
    time.sleep(settings.seconds)
    used = usage.of(brokers.brokers).since(before)
    seconds = settings.seconds * BROKERS
    return {f"{name}, MiB": sum(map(machine.memory_mib, brokers.brokers)) / BROKERS,
            f"{name}, % of a core": used.seconds / seconds * 100,
            f"{name}, context switches a second": used.switches / seconds,
            **thread_figures(settings, used, seconds, "second")}


def idle(settings: Settings, programs: Programs) -> Figures:
    with cluster.running(programs, settings.data) as brokers:
        return idle_figures(settings, brokers, "idle broker")


def idle_partitions(settings: Settings, programs: Programs) -> Figures:
    with cluster.running(programs, settings.data, IDLE_PARTITIONS) as brokers:
        brokers.create_topic(TOPIC, synced=False)
        return idle_figures(settings, brokers, f"idle broker with {IDLE_PARTITIONS:,} replicas")

"""Runs Catamaran and Apache Kafka, each with its own benchmark programs."""

import abc
import contextlib
import dataclasses
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import TypeVar

import machine

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers

HERE = pathlib.Path(__file__).resolve().parent
KAFKA = str(HERE / "kafka.sh")
READY_SECONDS_MAX = 320

# Producers of both systems at full speed: how large a batch gets, how long it waits, and how much can wait in all.
BATCH_BYTES = 256 << 10
LINGER_MS = 5
BUFFER_BYTES = 128 << 20
# Kafka's clients report how fast they were once their JVM is warm. Catamaran's count from the start.
WARM_UP_SECONDS = 5
REPORT_INTERVAL_MS = 250


@dataclasses.dataclass(frozen=True)
class Shape:
    """What is the same in both systems."""
    brokers: int
    partitions: int
    record_bytes: int

    @property
    def min_in_sync(self) -> int:
        return (self.brokers + 1) // 2


@dataclasses.dataclass(frozen=True)
class Produced:
    records_per_second: float
    latency_ms: dict[str, float]  # by percentile: "50", "99", "99.9"


class System(abc.ABC):
    """A cluster that runs on this machine, in a directory of its own."""
    name: str

    def __init__(self, shape: Shape, directory: pathlib.Path) -> None:
        self.shape = shape
        self.directory = directory
        self.version = ""
        self.addresses = ""
        self.kafka_addresses = ""  # for Kafka's protocol
        self.brokers: list[int] = []  # process ids

    @abc.abstractmethod
    def start(self) -> None:
        """Returns when all brokers are ready, and sets the version, the addresses and the brokers."""

    @abc.abstractmethod
    def stop(self) -> None:
        pass

    @abc.abstractmethod
    def create_topic(self, topic: str, synced: bool) -> None:
        """With `synced`, each replica syncs a batch to disk before the batch is acknowledged."""

    @abc.abstractmethod
    def delete_topic(self, topic: str) -> None:
        pass

    @abc.abstractmethod
    def produce(self, topic: str, records: int, seconds_max: float, rate: int | None = None) -> Produced:
        """Writes with acks=all, as fast as possible or so many records a second, which then don't wait in a batch."""

    @abc.abstractmethod
    def consume(self, topic: str, records: int, seconds_max: float) -> float:
        """Reads from the first record on. Returns records per second."""


AnySystem = TypeVar("AnySystem", bound=System)


@contextlib.contextmanager
def running(system: AnySystem) -> Iterator[AnySystem]:
    try:
        system.start()
        yield system
    finally:
        system.stop()
        shutil.rmtree(system.directory, ignore_errors=True)


class Catamaran(System):
    name = "Catamaran"

    def __init__(self, shape: Shape, directory: pathlib.Path, broker_program: str, program: str,
                 kafka: bool = False) -> None:
        super().__init__(shape, directory)
        self.broker_program = broker_program
        self.program = program
        self.kafka = kafka  # whether the brokers also serve Kafka's protocol
        self.cluster: brokers.Cluster | None = None

    def start(self) -> None:
        self.version = machine.run([self.broker_program, "--version"]).split()[-1]
        brokers.use(self.broker_program, self.program)
        self.directory.mkdir()
        self.cluster = brokers.Cluster(self.shape.brokers, kafka=self.kafka, parent=self.directory)
        self.cluster.start()
        self.brokers = [broker.process.pid for broker in self.cluster.brokers]
        self.addresses = self.cluster.addresses
        self.kafka_addresses = ",".join(broker.kafka for broker in self.cluster.brokers if broker.kafka)

    def stop(self) -> None:
        if self.cluster is not None:
            self.cluster.close()

    def run(self, *arguments: str, seconds_max: float = 120) -> str:
        return machine.run([self.program, "--brokers", self.addresses, "--quiet", *arguments], seconds_max)

    def create_topic(self, topic: str, synced: bool) -> None:
        self.run("topic", "create", topic, "--partitions", str(self.shape.partitions),
                 "--replication-factor", str(self.shape.brokers), "-c", f"durability={'sync' if synced else 'async'}",
                 "-c", f"min.insync.replicas={self.shape.min_in_sync}")

    def delete_topic(self, topic: str) -> None:
        self.run("topic", "delete", topic, "--yes")

    def produce(self, topic: str, records: int, seconds_max: float, rate: int | None = None) -> Produced:
        speed = ["--linger", f"{LINGER_MS}ms"] if rate is None else ["--linger", "0ms", "--rate", str(rate)]
        result = json.loads(self.run("bench", "produce", topic, "--records", str(records), "--size",
                                     str(self.shape.record_bytes), "--batch-bytes", str(BATCH_BYTES), *speed,
                                     "--output", "json", seconds_max=seconds_max))
        latency = {name.removeprefix("p"): value for name, value in result["latency_ms"].items()}
        return Produced(result["records_per_second"], latency)

    def consume(self, topic: str, records: int, seconds_max: float) -> float:
        result = json.loads(self.run("bench", "consume", topic, "--records", str(records), "--output", "json",
                                     seconds_max=seconds_max))
        return float(result["records_per_second"])


class Kafka(System):
    name = "Apache Kafka"

    def __init__(self, shape: Shape, directory: pathlib.Path, port: int, secrets: pathlib.Path | None = None,
                 settings: str = "") -> None:
        super().__init__(shape, directory)
        self.secrets = secrets
        self.settings = settings  # of the brokers, as NAME=VALUE with spaces between them
        self.port = port
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        log = pathlib.Path(f"{self.directory}.log")
        with open(log, "wb") as output:
            self.process = machine.start(
                ["env", f"KAFKA_SECRETS={self.secrets or ''}", f"KAFKA_SETTINGS={self.settings}", KAFKA, "start",
                 str(self.shape.brokers), str(self.directory), str(self.port)], output)
        deadline = time.monotonic() + READY_SECONDS_MAX
        while not self.is_ready():
            if self.process.poll() is not None or time.monotonic() > deadline:
                raise machine.Failure(f"{self.name} didn't start:\n{log.read_text(errors='replace')[-2000:].strip()}")
            time.sleep(0.1)
        java = machine.run(["java", "-version"]).splitlines()[0]
        version = re.findall(r"Kafka (\S+) runs", log.read_text())[0]
        self.version = f"{version} ({java})"

    def stop(self) -> None:
        if self.process is not None:
            machine.stop(self.process)

    def is_ready(self) -> bool:
        file = self.directory / "brokers"
        if not file.exists():
            return False
        rows = [line.split() for line in file.read_text().splitlines()]
        self.addresses = self.kafka_addresses = ",".join(address for address, _ in rows)
        self.brokers = [int(process) for _, process in rows]
        return True

    def run(self, program: str, *arguments: str, seconds_max: float = 120) -> str:
        return machine.run([KAFKA, "run", f"org.apache.kafka.tools.{program}", "--bootstrap-server", self.addresses,
                            *arguments], seconds_max)

    def create_topic(self, topic: str, synced: bool) -> None:
        self.run("TopicCommand", "--create", "--topic", topic, "--partitions", str(self.shape.partitions),
                 "--replication-factor", str(self.shape.brokers),
                 "--config", f"min.insync.replicas={self.shape.min_in_sync}",
                 *(["--config", "flush.messages=1"] if synced else []))

    def delete_topic(self, topic: str) -> None:
        self.run("TopicCommand", "--delete", "--topic", topic)

    def produce(self, topic: str, records: int, seconds_max: float, rate: int | None = None) -> Produced:
        speed = [f"linger.ms={LINGER_MS if rate is None else 0}", f"batch.size={BATCH_BYTES}",
                 f"buffer.memory={BUFFER_BYTES}"]
        warm_up = records // 4 if rate is None else min(records // 4, rate * WARM_UP_SECONDS)
        return parse_produced(self.run(
            "ProducerPerformance", "--topic", topic, "--num-records", str(records), "--warmup-records", str(warm_up),
            "--record-size", str(self.shape.record_bytes), "--throughput", str(rate or -1),
            "--command-property", "acks=all", *speed, seconds_max=seconds_max))

    def consume(self, topic: str, records: int, seconds_max: float) -> float:
        return parse_consumed(self.run(
            "ConsumerPerformance", "--topic", topic, "--num-records", str(records), "--timeout", "60000",
            "--show-detailed-stats", "--reporting-interval", str(REPORT_INTERVAL_MS), seconds_max=seconds_max))


def parse_produced(output: str) -> Produced:
    """The last line of ProducerPerformance, which leaves out the warm-up."""
    line = output.strip().splitlines()[-1]
    rate = re.search(r"steady state records sent, ([\d.]+) records/sec", line)
    if rate is None:
        raise machine.Failure(f"ProducerPerformance printed no result:\n{output[-2000:]}")
    latency = {percentile: float(value) for value, percentile in re.findall(r"(\d+) ms ([\d.]+)th", line)}
    return Produced(float(rate[1]), latency)


def parse_consumed(output: str) -> float:
    """Records per second in the second half of a run of ConsumerPerformance, when its JVM is warm."""
    lines = [line.split(", ") for line in output.splitlines() if ", " in line]
    heads = [index for index, line in enumerate(lines) if line[0] == "time"]
    if not heads or len(lines) < heads[0] + 4:
        raise machine.Failure("ConsumerPerformance ended too soon to measure it. Use more --seconds. "
                              f"It printed:\n{output[-2000:]}")
    head, rows = lines[heads[0]], lines[heads[0] + 1:]
    records = [int(row[head.index("data.consumed.in.nMsg")]) for row in rows]
    milliseconds = [int(row[head.index("rebalance.time.ms")]) + int(row[head.index("fetch.time.ms")]) for row in rows]
    middle = next(index for index, count in enumerate(records) if count * 2 >= records[-1])
    middle = min(middle, len(rows) - 2)
    return (records[-1] - records[middle]) / sum(milliseconds[middle + 1:]) * 1000


def has_programs(build: pathlib.Path) -> bool:
    return all(os.access(build / program, os.X_OK) for program in ("broker/catamarand", "client/cli/catamaran"))

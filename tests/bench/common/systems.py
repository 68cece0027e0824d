"""Clusters of Catamaran and of Apache Kafka on this machine. `with` starts three brokers, and deletes their data."""

import abc
import contextlib
import json
import pathlib
import re
import time
from collections.abc import Sequence
from typing import Any

import brokers
import machine
import report

KAFKA = str(machine.ROOT / "tests/bench/kafka/kafka.sh")
READY_SECONDS_MAX = 320
BROKERS = 3
MIN_IN_SYNC = 2
RECORD_BYTES = 1024
# Producers at full speed: how large a batch gets, and how long it waits.
BATCH_BYTES = 256 << 10
LINGER_MS = 5
BENCH_SECONDS_MAX = 600


class Build:
    """The programs of a build tree, or of a folder that has both."""

    def __init__(self, folder: str) -> None:
        self.folder = pathlib.Path(folder).resolve()
        is_flat = (self.folder / "catamarand").is_file()
        self.broker = str(self.folder / ("catamarand" if is_flat else "broker/catamarand"))
        self.client = str(self.folder / ("catamaran" if is_flat else "client/cli/catamaran"))
        self.floor = str(self.folder / "tests/bench/cost_floor")

    def __str__(self) -> str:
        return str(self.folder)

    def version(self) -> str:
        return machine.run([self.broker, "--version"]).strip()


def metric(broker: brokers.Broker, name: str) -> float:
    found = re.search(rf"^catamaran_{name} (\S+)", broker.get("/metrics")[1], re.MULTILINE)
    assert found, f"{broker.name} has no metric catamaran_{name}"
    return float(found[1])


def fetch_kafka() -> None:
    machine.need("java", "mvn")
    machine.fetch(KAFKA, "fetch")


class System(brokers.Workspace, abc.ABC):
    name: str
    kafka_addresses: str  # for Kafka's protocol
    pids: list[int]  # of the brokers

    @abc.abstractmethod
    def create_topic(self, topic: str, partitions: int, synced: bool) -> None:
        """Each broker gets a replica. With `synced`, it syncs a batch to disk before the batch is acknowledged."""

    @abc.abstractmethod
    def delete_topic(self, topic: str) -> None:
        pass


class Catamaran(System):
    name = "Catamaran"

    def __init__(self, build: Build, parent: pathlib.Path, *flags: str, kafka: bool = True, client: str = "") -> None:
        """`client` replaces the build's command line."""
        super().__init__(parent)
        self.programs = build.broker, client or build.client
        self.cluster = self.push(brokers.Cluster(BROKERS, *flags, kafka=kafka, parent=self.directory))

    def start(self) -> None:
        brokers.use(*self.programs)
        self.cluster.start()
        # A deleted topic must free its disk space. Older builds have no trash, and no flag --purge.
        if "trash.retention.ms" in self.cluster.run("config", "list", "cluster"):
            self.cluster.run("config", "set", "cluster", "trash.retention.ms=0")
        self.pids = [broker.process.pid for broker in self.cluster.brokers]
        self.kafka_addresses = ",".join(broker.kafka for broker in self.cluster.brokers)

    def advertised(self, broker: brokers.Broker, listener: str) -> str:
        """Where clients reach the listener, such as "client" or "kafka"."""
        return str(getattr(broker, listener))

    def preparing(self) -> contextlib.AbstractContextManager[None]:
        """Around work that isn't measured: a subclass lifts what slows the cluster down."""
        return contextlib.nullcontext()

    def command(self, *words: object, client: str = "") -> list[str]:
        return [client or self.programs[1], "--brokers", self.cluster.addresses, "--quiet", *map(str, words)]

    def create_topic(self, topic: str, partitions: int, synced: bool) -> None:
        machine.run(self.command("topic", "create", topic, "--partitions", partitions, "--replication-factor", BROKERS,
                                 "-c", f"durability={'sync' if synced else 'async'}",
                                 "-c", f"min.insync.replicas={MIN_IN_SYNC}"))

    def delete_topic(self, topic: str) -> None:
        machine.run(self.command("topic", "delete", topic, "--yes"))

    def bench_command(self, verb: str, topic: str, records: int, flags: Sequence[str], client: str = "") -> list[str]:
        size = ["--size", RECORD_BYTES] if verb == "produce" else []
        return self.command("bench", verb, topic, "--records", records, *size, "--output", "json", *flags,
                            client=client)

    def bench(self, verb: str, topic: str, records: int, *flags: str, client: str = "") -> Any:
        """The result of `catamaran bench`."""
        return json.loads(machine.run(self.bench_command(verb, topic, records, flags, client), BENCH_SECONDS_MAX))

    def produce(self, topic: str, records: int) -> float:
        """Writes as fast as possible. Returns records per second."""
        flags = f"--batch-bytes={BATCH_BYTES}", f"--linger={LINGER_MS}ms"
        return float(self.bench("produce", topic, records, *flags)["records_per_second"])

    def consume(self, topic: str, records: int) -> float:
        """Reads from the first record on. Returns records per second."""
        return float(self.bench("consume", topic, records)["records_per_second"])


class Kafka(System):
    name = "Apache Kafka"

    def __init__(self, parent: pathlib.Path, port: int, secrets: pathlib.Path | None = None,
                 settings: str = "") -> None:
        """kafka.sh describes the secrets and the settings."""
        fetch_kafka()
        super().__init__(parent)
        self.command = ["env", f"KAFKA_SECRETS={secrets or ''}", f"KAFKA_SETTINGS={settings}", KAFKA, "start",
                        str(BROKERS), str(self.directory / "kafka"), str(port)]

    def start(self) -> None:
        log, ready = self.directory / "log", self.directory / "kafka/brokers"
        with open(log, "wb") as output:
            process = machine.start(self.command, output)
        self.callback(machine.stop, process)
        deadline = time.monotonic() + READY_SECONDS_MAX
        while not ready.exists():
            if process.poll() is not None or time.monotonic() > deadline:
                raise machine.Failure(f"{self.name} didn't start:\n{log.read_text(errors='replace')[-2000:].strip()}")
            time.sleep(0.1)
        words = ready.read_text().split()
        self.kafka_addresses, self.pids = ",".join(words[::2]), list(map(int, words[1::2]))
        version = re.findall(r"Kafka (\S+) runs", log.read_text())[0]
        report.note(f"{self.name}: {version} ({machine.run(['java', '-version']).splitlines()[0]})")

    def topic_command(self, *words: object) -> None:
        machine.run([KAFKA, "run", "org.apache.kafka.tools.TopicCommand", "--bootstrap-server", self.kafka_addresses,
                     *map(str, words)])

    def create_topic(self, topic: str, partitions: int, synced: bool) -> None:
        self.topic_command("--create", "--topic", topic, "--partitions", partitions, "--replication-factor", BROKERS,
                           "--config", f"min.insync.replicas={MIN_IN_SYNC}",
                           *(["--config", "flush.messages=1"] if synced else []))

    def delete_topic(self, topic: str) -> None:
        self.topic_command("--delete", "--topic", topic)

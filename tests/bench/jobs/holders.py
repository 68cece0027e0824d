"""The systems that hold scheduled jobs, each with the client that load.go builds."""

import abc
import argparse
import contextlib
import json
import pathlib
import re
from collections.abc import Callable
from typing import Any

import brokers
import jetstream
import kafka_wire
import loads
import machine
import systems

PARTITIONS = 6
PROGRAM = machine.ROOT / "build/bench/jobs"
STATE_TOPIC = "__consumer_offsets"
LOCKS_MAX = 2000  # of a partition: the default of share.partition.max.record.locks

Figures = dict[str, float]
Client = Callable[..., Figures]  # takes the name of a step of load.go, and its fields


def build() -> None:
    loads.build_go(PROGRAM, *sorted(pathlib.Path(__file__).resolve().parent.glob("*.go")))


class Holder(contextlib.ExitStack, abc.ABC):
    """Three new servers, which end with `with`. A queue has the name of its topic, or of its streams."""
    name: str
    pids: list[int]

    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__()
        self.options = options
        self.is_synced = options.durability == "fsync"

    @abc.abstractmethod
    def create_topic(self, name: str) -> Client:
        pass

    @abc.abstractmethod
    def create_queue(self, name: str, client: Client) -> None:
        """Starts its worker, and returns when the queue has read the topic."""

    def state_bytes(self) -> float | None:
        """All that was ever written for the state of queues, to one replica."""
        return None

    def anonymous_bytes(self) -> list[int]:
        """Of each server: its resident memory without mapped files."""
        texts = (pathlib.Path(f"/proc/{pid}/status").read_text() for pid in self.pids)
        return [1024 * int(re.findall(r"^RssAnon:\s*(\d+)", text, re.MULTILINE)[0]) for text in texts]

    def start_client(self, protocol: str, name: str, addresses: str) -> Client:
        ask = self.enter_context(loads.asking("load.go", [
            PROGRAM, f"-protocol={protocol}", f"-name={name}", f"-addresses={addresses}", f"-partitions={PARTITIONS}",
            f"-batch-bytes={self.options.batch_bytes}"]))
        return lambda step, **fields: dict(json.loads(ask(json.dumps({"step": step, **fields}))))


class Catamaran(Holder):
    name = "Catamaran"

    def __init__(self, options: argparse.Namespace, programs: systems.Build | None = None) -> None:
        super().__init__(options)
        self.system = self.enter_context(systems.Catamaran(programs or options.build, options.data, *options.flag))
        self.cluster = self.system.cluster

    @property
    def pids(self) -> list[int]:  # type: ignore[override]
        return [broker.process.pid for broker in self.cluster.brokers]

    def ask(self, *words: str) -> Any:
        return json.loads(machine.run(self.system.command(*words, "--output", "json")))

    def create_topic(self, name: str) -> Client:
        self.system.create_topic(name, PARTITIONS, self.is_synced)
        return self.start_client("kafka", name, self.system.kafka_addresses)

    def create_queue(self, name: str, client: Client, *settings: str) -> None:
        def has_read_all() -> bool:
            queue = self.ask("queue", "describe", name, "--allow-partial")
            return bool(queue["member_count"] and len(queue["partitions"]) == PARTITIONS and not queue["error"]
                        and not queue["waiting"])

        self.ask("queue", "create", name, "--topic", name, *(f"--config={each}" for each in settings))
        client("work")
        brokers.wait_for(f"the queue {name} to read its topic", has_read_all)

    def state_bytes(self) -> float:
        (topic,) = (each for each in self.ask("topic", "list", "--internal")["topics"] if each["name"] == STATE_TOPIC)
        freed = sum(systems.metric(broker, "compaction_freed_bytes_total") for broker in self.cluster.brokers)
        return float(topic["size_bytes"] + freed) / systems.BROKERS

    def leaders(self, topic: str) -> list[brokers.Broker]:
        """By partition."""
        (described,) = self.ask("topic", "describe", topic)["topics"]
        return [self.cluster.brokers[each["leader"] - 1] for each in described["partitions"]]

    def coordinator(self, queue: str) -> brokers.Broker:
        return self.leaders(STATE_TOPIC)[kafka_wire.coordinator_of(queue)]


class Nats(Holder):
    name = "NATS"

    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__(options)
        self.ports, self.pids = self.enter_context(jetstream.servers(jetstream.fetch(), options.data, self.is_synced))

    def addresses(self, servers: list[int]) -> str:
        return ",".join(f"127.0.0.1:{self.ports[server]}" for server in servers)

    def create_topic(self, name: str) -> Client:
        leaders = [jetstream.create_stream(self.ports[0], f"{name}{index}", subjects=[f"{name}{index}.>"],
                                           allow_msg_schedules=True) for index in range(PARTITIONS)]
        return self.start_client("nats", name, self.addresses(leaders))

    def create_queue(self, name: str, client: Client) -> None:
        leaders = [jetstream.create_consumer(self.ports[0], f"{name}{index}", "worker", max_ack_pending=LOCKS_MAX,
                                             filter_subject=f"{name}{index}.due") for index in range(PARTITIONS)]
        client("work", addresses=self.addresses(leaders))

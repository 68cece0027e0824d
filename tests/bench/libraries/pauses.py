"""The longest time between two records of a group consumer, when its broker is stopped cleanly or killed.

All consumers meet the same fault at once. Each has a group of its own, and reads the same topic of one partition. They
start with the address of its leader, so that broker serves all of them, and is the one that goes away. One producer
writes a record every 20 ms. A pause therefore includes the failover of the partition and of that producer. After
`kill -9` of a broker that is also the controller, it includes an election, for all consumers of that round.

The producer is `catamaran produce`, and its row has the longest time between two acknowledgments. librdkafka looks for
a new leader only once a second, so all consumers would show the pause of such a producer instead of their own.
"""

from __future__ import annotations

import contextlib
import itertools
import pathlib
import random
import re
import shlex
import signal
import statistics
import subprocess
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor

import brokers
import confluent_kafka
import machine
import report
from driver import Library
from systems import RECORD_BYTES

FAULTS = {"clean restart": signal.SIGTERM, "kill -9": signal.SIGKILL}
KAFKA = "confluent-kafka"
PRODUCER = "(the producer)"
SEND_SECONDS = 0.02
READ_MS = 200
RECORDS_BEFORE = 50  # that each consumer must get before the fault
RECORDS_AFTER = 100  # that are written after the broker has ended, and that each consumer must get

Read = Callable[[], bytes | str | None]  # the key of the next record, or None after READ_MS


def driver_commands(build: pathlib.Path, languages: list[str]) -> dict[str, str]:
    names = [*languages, *(["asyncio"] if "python" in languages else [])]
    make = machine.ROOT / "tests/conformance/make_driver.sh"
    commands = {name: subprocess.check_output([make, name], text=True) for name in names}
    if (cpp := build / "tests/conformance/conformance_cpp_driver").exists():
        commands["C++"] = shlex.quote(str(cpp))
    else:
        report.note(f"C++ is left out, since {cpp} isn't built")
    return commands


@contextlib.contextmanager
def our_consumer(command: str, broker: brokers.Broker, topic: str, group: str) -> Iterator[Read]:
    with Library(command) as library:
        driver = library.connect([broker.client])
        driver.do("subscribe", reader="r", group=group, topics=[topic])

        def read() -> str | None:
            records = driver.do("read", reader="r", count=1, timeout_ms=READ_MS, commit=False)["records"]
            return str(records[0]["key"]) if records else None

        yield read
        driver.do("close_reader", reader="r")


@contextlib.contextmanager
def kafka_consumer(broker: brokers.Broker, topic: str, group: str) -> Iterator[Read]:
    settings = {"bootstrap.servers": broker.kafka, "group.id": group, "auto.offset.reset": "earliest", "log_level": 0}
    with contextlib.closing(confluent_kafka.Consumer(settings)) as consumer:
        consumer.subscribe([topic])

        def read() -> bytes | None:
            message = consumer.poll(READ_MS / 1000)
            return None if message is None or message.error() else bytes(message.key())

        yield read


class Round:
    """One fault. The key of a record is its number."""

    def __init__(self, cluster: brokers.Cluster, topic: str) -> None:
        self._cluster = cluster
        self._topic = topic
        self._ended = threading.Event()
        self._sent = 0
        self._latest: dict[str, int] = {}  # the highest number that each consumer has got
        self._arrivals: dict[str, list[float]] = {}

    def _produce(self) -> None:
        command = [brokers.CATAMARAN, "--quiet", "produce", self._topic, "--key-separator=:", "--linger=0ms",
                   "--receipts"]
        with (subprocess.Popen(brokers.tied(command), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                               env=brokers.environment(self._cluster.addresses)) as producer,
              ThreadPoolExecutor(1) as pool):
            assert producer.stdin and producer.stdout
            pool.submit(self._note_receipts, producer.stdout)
            with producer.stdin:
                while not self._ended.wait(SEND_SECONDS):
                    print(f"{self._sent}:{'x' * RECORD_BYTES}", file=producer.stdin, flush=True)
                    self._sent += 1
        assert producer.returncode == 0, f"the producer ended with code {producer.returncode}"

    def _note_receipts(self, lines: Iterable[str]) -> None:
        for _ in lines:
            self._arrivals[PRODUCER].append(time.monotonic())

    def _consume(self, name: str, read: Read) -> None:
        while not self._ended.is_set():
            if (key := read()) is not None and int(key) > self._latest[name]:
                self._arrivals[name].append(time.monotonic())
                self._latest[name] = int(key)

    def play(self, commands: dict[str, str], how: signal.Signals) -> dict[str, float]:
        """Returns the pause of each consumer."""
        cluster, topic = self._cluster, self._topic
        cluster.run("topic", "create", topic, "--partitions=1", "--replication-factor=3")
        leader = cluster.brokers[cluster.ask("topic", "describe", topic)["topics"][0]["partitions"][0]["leader"] - 1]
        with contextlib.ExitStack() as stack:
            reads = {name: stack.enter_context(our_consumer(command, leader, topic, f"{topic}-{number}"))
                     for number, (name, command) in enumerate(commands.items())}
            reads[KAFKA] = stack.enter_context(kafka_consumer(leader, topic, f"{topic}-kafka"))
            self._latest, self._arrivals = dict.fromkeys(reads, -1), {name: [] for name in [*reads, PRODUCER]}
            pool = stack.enter_context(ThreadPoolExecutor(len(reads) + 1))
            stack.callback(self._ended.set)
            tasks = [pool.submit(self._produce), *(pool.submit(self._consume, *each) for each in reads.items())]

            def await_more(count: int) -> None:
                wanted = self._sent + count
                brokers.wait_for(lambda: f"record {wanted}; the consumers are at {self._latest}",
                                 lambda: min(self._latest.values()) >= wanted or any(task.done() for task in tasks))
                for task in tasks:
                    if task.done():
                        task.result()

            await_more(RECORDS_BEFORE)
            # Now all have caught up. The fault meets the clients' timers of one second at any point.
            await_more(RECORDS_BEFORE + random.randrange(round(1 / SEND_SECONDS)))
            streams = re.search(r"^catamaran_rpc_open_streams\S* (\d+)", leader.get("/metrics")[1], re.MULTILINE)
            assert streams and int(streams[1]) >= len(commands.keys() - {"C++"}), "a consumer uses another broker"
            first = {name: len(arrivals) - 1 for name, arrivals in self._arrivals.items()}
            leader.stop(how)
            await_more(RECORDS_AFTER)
            leader.start()
            cluster.wait_until_healthy()
            await_more(RECORDS_BEFORE)
        return {name: max(later - earlier for earlier, later in itertools.pairwise(arrivals[first[name]:]))
                for name, arrivals in self._arrivals.items()}


def compare(cluster: brokers.Cluster, build: pathlib.Path, languages: list[str], rounds: int) -> None:
    commands = driver_commands(build, languages)
    measured: dict[str, list[dict[str, float]]] = {fault: [] for fault in FAULTS}
    for number in range(rounds):
        for fault, how in FAULTS.items():
            pauses = Round(cluster, f"pause-{how.name}-{number}").play(commands, how)
            report.say(f"{fault}: " + ", ".join(f"{name} {pause:.2f} s" for name, pause in pauses.items()))
            measured[fault].append(pauses)
    print(f"\nPause of a group consumer, medians of {rounds} rounds")
    report.table(["consumer", *(each for fault in FAULTS for each in (fault, "longest", f"ratio to {KAFKA}"))])
    for name in [*commands, KAFKA, PRODUCER]:
        cells = []
        for fault, results in measured.items():
            ours, kafka = ([pauses[each] for pauses in results] for each in (name, KAFKA))
            if name in commands:
                report.contest(f"the library for {name}: a consumer's pause at a {fault}, s", KAFKA, ours, kafka)
            median = statistics.median(ours)
            cells += [f"{median:.2f} s", f"{max(ours):.2f} s", f"{median / statistics.median(kafka):.1f}"]
        report.row(name, *cells)

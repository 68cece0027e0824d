#!/usr/bin/env python3
"""One intact copy is enough: each file of a partition, with each harm, on each replica and on two at once.

  damage_matrix_test.py --catamaran PATH --catamarand PATH [Killed | KilledWithJournal | Stopped]

Each case has a partition of its own, so one restart of three real brokers serves all. Needs confluent_kafka.
"""

import collections
import concurrent.futures
import dataclasses
import http.client
import itertools
import pathlib
import random
import shutil
import sys
import unittest
from collections.abc import Callable, Iterator
from typing import Any

from confluent_kafka import Producer

sys.path.extend(str(pathlib.Path(__file__).resolve().parents[1] / folder)
                for folder in ("harness", "broker/front/web"))
import brokers
import damage
import namespaces
from web_client import Answer, Web

NODES = (1, 2, 3)
PLACES = ("first", "middle", "last")
TOPICS = PLAIN, COMPACTED, TRANSACTIONAL = "plain", "compacted", "transactional"
SEGMENT_FILES = [f"{place} .log{more}" for place in PLACES for more in ("", " and history")]
STATE_FILES = ["history", "newest checkpoint", "checkpoints", "checkpoints and history"]
INDEXES = [".index", ".timeindex", ".aborted"]
NEVER_REWRITTEN = ["topic-id", *INDEXES]  # so they have no older copy
LOG_START = 2  # of the transactional topic
REPLACED = 1  # the offset that compaction removes

Records = dict[int, tuple[int, str]]  # timestamp and value by offset


@dataclasses.dataclass(frozen=True)
class Case:
    topic: str
    partition: int
    blows: tuple[tuple[int, str, str], ...]  # broker, file, harm

    @property
    def directory(self) -> str:
        return f"{self.topic}-{self.partition}"

    def __str__(self) -> str:
        return f"{self.directory} ({'; '.join(f'broker {node}: {file}, {how}' for node, file, how in self.blows)})"


def blows_of(topic: str) -> Iterator[tuple[tuple[int, str, str], ...]]:
    """Only the transactional topic has all kinds of files. In the others, the victims take turns."""
    victims = [*itertools.combinations(NODES, 1), *itertools.combinations(NODES, 2)]
    turns = itertools.cycle(victims)
    files = ["directory", *STATE_FILES, *SEGMENT_FILES]
    if topic == TRANSACTIONAL:
        files += ["log-start", *NEVER_REWRITTEN]
    for file, how in itertools.product(files, damage.HARMS):
        if how == "older" and file in NEVER_REWRITTEN:
            continue
        for nodes in victims if topic == TRANSACTIONAL else [next(turns)]:
            yield tuple((node, file, how) for node in nodes)
    # No replica is intact, but each batch is somewhere.
    for places, turn in itertools.product(itertools.permutations(PLACES), range(len(damage.HARMS))):
        yield tuple((node, f"{place} .log", damage.HARMS[turn * node % len(damage.HARMS)])
                    for node, place in zip(NODES, places, strict=True))


def cases(step: int) -> list[Case]:
    return [Case(topic, *numbered) for topic in TOPICS for numbered in enumerate(list(blows_of(topic))[::step])]


def files_of(directory: pathlib.Path, kind: str, chance: random.Random) -> list[pathlib.Path]:
    if " and " in kind:
        return [file for each in kind.split(" and ") for file in files_of(directory, each, chance)]
    if kind == "directory":
        return sorted(file for file in directory.iterdir() if file.suffix != ".tmp")
    if kind in ("checkpoints", "newest checkpoint"):
        return damage.checkpoints(directory)[:None if kind == "checkpoints" else 1]
    if kind in INDEXES:
        return [chance.choice(sorted(directory.glob(f"*{kind}")))]
    if kind not in SEGMENT_FILES:
        return [directory / kind]
    place, _ = kind.split()
    first, *middle, last = damage.segments(directory)
    return [{"first": first, "middle": max(middle, key=lambda file: file.stat().st_size), "last": last}[place]]


class Matrix(unittest.TestCase):

    def begin(self, step: int = 1, on_disk: bool = False) -> None:
        """Takes every `step`th case. On a disk, the syncs of all their files would take minutes."""
        self.cases = cases(step)
        parent = None if on_disk else self.enterContext(damage.memory("2g"))
        self.cluster = self.enterContext(damage.Trio(kafka=True, parent=parent))
        self.web = Web(self.cluster.brokers[0])
        for topic, count in collections.Counter(case.topic for case in self.cases).items():
            self.web.call("TopicService/CreateTopic", name=topic, assignments=[{"replicas": NODES}] * count,
                          configs={"index.interval.bytes": "4096", "min.cleanable.dirty.ratio": "0"})
        settings = {"bootstrap.servers": ",".join(broker.kafka for broker in self.cluster.brokers), "log_level": 0,
                    "linger.ms": 1000, "retry.backoff.max.ms": 200, "reconnect.backoff.max.ms": 200,
                    "message.timeout.ms": brokers.WAIT_SECONDS_MAX * 1000}
        # They outlive the restart, so the replicas must still know their sequence numbers.
        self.producer = Producer({**settings, "enable.idempotence": True})
        self.transactor = Producer({**settings, "transactional.id": "t", "transaction.timeout.ms": 600_000})
        self.transactor.init_transactions()
        self.expected: dict[Case, Records] = {case: {} for case in self.cases}
        self.rounds = itertools.count()
        self.write_logs()

    def replicas(self, case: Case) -> list[pathlib.Path]:
        return [broker.data / case.directory for broker in self.cluster.brokers]

    def older(self, case: Case, node: int) -> pathlib.Path:
        return self.cluster.directory / f"older-{node}" / case.directory

    def await_all(self, what: str, holds: Callable[[Case], object], topics: tuple[str, ...] = TOPICS) -> None:
        left = [case for case in self.cases if case.topic in topics]

        def done() -> bool:
            for broker in self.cluster.brokers:
                broker.check()
            left[:] = [case for case in left if not holds(case)]
            return not left
        brokers.wait_for(lambda: "\n".join([f"{what}:", *map(str, left)]), done)

    def configure(self, setting: str, value: object, topics: tuple[str, ...] = TOPICS) -> None:
        for topic in topics:
            self.web.call("TopicService/UpdateTopicConfig", name=topic, set_configs={setting: str(value)})

    def write(self, producer: Producer, topics: tuple[str, ...] = TOPICS, *, keys: str = "",
              aborted: bool = False) -> None:
        """A batch for each partition, by default with one record that has a new key."""
        number = next(self.rounds)
        answers = []
        chosen = [case for case in self.cases if case.topic in topics]
        for case, key in itertools.product(chosen, keys or [str(number)]):
            value = f"{case.directory} {number} {key}".ljust(1500, ".")
            producer.produce(case.topic, value, key, case.partition,
                             on_delivery=lambda *answer, case=case: answers.append((case, *answer)))
        producer.flush()
        if errors := [f"{case}: {error}" for case, error, _ in answers if error]:
            self.fail("\n".join(errors))
        for case, _, record in answers:
            if not aborted and (case.topic, record.offset()) != (COMPACTED, REPLACED):
                self.expected[case][record.offset()] = record.timestamp()[1], record.value().decode()

    def transact(self) -> None:
        for end in (self.transactor.abort_transaction, self.transactor.commit_transaction):
            self.transactor.begin_transaction()
            self.write(self.transactor, (TRANSACTIONAL,), aborted=end == self.transactor.abort_transaction)
            end()

    def await_markers(self) -> None:
        """A commit is answered before they are written."""
        brokers.wait_for("the markers",
                         lambda: not self.web.call("TransactionService/ListTransactions")["transactions"])

    def roll(self) -> None:
        """Finishes the active segments. `segment.bytes` can't be small enough for so many partitions."""
        active = [damage.segments(replica)[-1] for case in self.cases for replica in self.replicas(case)]
        self.configure("segment.ms", 1)
        while any(damage.segments(log.parent)[-1] == log for log in active):
            self.write(self.producer)
        self.configure("segment.ms", 3_600_000)

    def await_checkpoints(self) -> None:
        self.await_all("checkpoints", lambda case: all(
            (replica / "checkpoint").exists() and damage.segments(replica)[-2].with_suffix(".timeindex").exists()
            and not any(replica.glob("*.tmp")) for replica in self.replicas(case)))

    def delete_before(self, offset: int) -> None:
        self.cluster.run("topic", "delete-records", TRANSACTIONAL, "--all-partitions", "--before", offset, "--yes")
        self.await_all("the log start", lambda case: all(
            offset.to_bytes(8) in file.read_bytes() if (file := replica / "log-start").exists() else False
            for replica in self.replicas(case)), (TRANSACTIONAL,))
        for case in self.cases:
            if case.topic == TRANSACTIONAL:
                del self.expected[case][offset - 1]

    def write_logs(self) -> None:
        """Three segments or more, with all their files. The older copies are made after the first."""
        self.write(self.producer, keys="abc")  # deletions stay within this batch, so all replicas keep all batches
        self.write(self.producer, keys="b")
        self.transact()
        self.roll()
        self.delete_before(1)
        self.await_checkpoints()
        for case in self.cases:
            for node in (node for node, _, how in case.blows if how == "older"):
                shutil.copytree(self.replicas(case)[node - 1], self.older(case, node),
                                ignore=shutil.ignore_patterns("*.tmp"))
        self.configure("cleanup.policy", "compact", (COMPACTED,))
        self.await_all("compaction", lambda case: all(
            damage.segments(replica)[0].suffixes[0] != ".log" and len(list(replica.glob("0" * 20 + "*.log"))) == 1
            for replica in self.replicas(case)), (COMPACTED,))
        self.configure("min.cleanable.dirty.ratio", 1, (COMPACTED,))
        self.delete_before(LOG_START)
        for node in (2, 1):  # so the older history lacks an epoch
            self.lead(node)
        self.transact()
        self.write(self.producer)
        self.roll()
        self.await_checkpoints()
        self.transact()
        self.write(self.producer)
        self.await_markers()
        self.check_records()

    def strike(self) -> None:
        for case in self.cases:
            chance = random.Random(case.directory)
            for node, kind, how in case.blows:
                directory = self.replicas(case)[node - 1]
                if (kind, how) == ("directory", "missing"):
                    shutil.rmtree(directory)
                elif (kind, how) == ("directory", "older"):
                    damage.put_back(self.older(case, node), directory)
                else:
                    files = files_of(directory, kind, chance)
                    self.assertTrue(files, f"{case} has no such file")
                    for file in files:
                        damage.harm(file, how, chance, self.older(case, node))

    def read(self, case: Case, query: str = "") -> Records:
        def served() -> Answer | None:
            answer = self.web.ask(f"/api/topics/{case.topic}/records?partition={case.partition}{query}")
            return None if answer.status == 503 else answer
        return {record["offset"]: (record["timestamp_ms"], record["value"])
                for record in brokers.wait_for("a read", served).lines()
                if (case.topic, record["offset"]) != (COMPACTED, REPLACED)}

    def find_fault(self, case: Case) -> str:
        expected = self.expected[case]
        try:
            if (found := self.read(case)) != expected:
                return f"{case} has the offsets {list(found)}, expected {list(expected)}"
            for timestamp, _ in expected.values() if case.blows[0][1] == ".timeindex" else []:
                if [each for each, _ in self.read(case, f"&from=@{timestamp}&limit=1").values()] != [timestamp]:
                    return f"{case} doesn't find the record with the timestamp {timestamp}"
        except (AssertionError, http.client.IncompleteRead) as error:
            return f"{case}: {getattr(error, 'partial', str(error))[-500:]!r}"
        return ""

    def check_records(self) -> None:
        with concurrent.futures.ThreadPoolExecutor(32) as readers:  # a reader of damage pauses during the repair
            if faults := list(filter(None, readers.map(self.find_fault, self.cases))):
                self.fail("\n".join(faults))

    def await_leaders(self, node: int | None = None) -> None:
        """Any leader for each partition, or this broker with all replicas in sync."""
        left: list[str] = []

        def is_led(state: Any) -> bool:
            if node is None:
                return state["leader"] in NODES
            return state["leader"] == node and len(state["in_sync_replicas"]) == len(NODES)

        def are_led() -> bool:
            if node:
                self.web.call("ClusterService/ElectLeaders", all_topics=True, election_type="ELECTION_TYPE_PREFERRED")
            states = {topic: self.web.call("TopicService/GetTopic", name=topic)["topic"]["partitions"]
                      for topic in TOPICS}
            left[:] = [f"{case}: {state}" for case in self.cases
                       if not is_led(state := states[case.topic][case.partition])]
            return not left
        brokers.wait_for(lambda: "\n".join([f"broker {node} to lead:" if node else "leaders:", *left]), are_led)

    def lead(self, node: int) -> None:
        replicas = sorted(NODES, key=lambda each: each != node)
        self.web.call("PartitionService/ReassignPartitions", assignments=[
            {"topic": case.topic, "partition": case.partition, "replicas": replicas} for case in self.cases])
        self.await_leaders(node)

    def are_equal(self, case: Case) -> bool:
        logs = [damage.stored(replica) for replica in self.replicas(case)]
        offsets = list(range(max(self.expected[case]) + 1))
        return (case.topic == COMPACTED or len(set(logs)) == 1) and all(
            [offset for span, _ in damage.batches(log) for offset in span] == offsets for log in logs)

    def check_survival(self) -> None:
        self.strike()
        self.cluster.resume(*self.cluster.brokers)
        self.await_leaders()
        self.check_records()
        self.write(self.producer)
        for broker in self.cluster.brokers:  # some damage is only found by a read, or by the daily scrub
            self.web = Web(broker)  # it reads its own replicas
            self.lead(broker.node)
            self.check_records()
        self.transact()
        self.await_markers()  # so each log ends with a record whose offset is known
        self.write(self.producer)
        self.await_all("equal replicas", self.are_equal)
        self.cluster.wait_until_healthy()
        self.assertEqual(self.cluster.aside(), [])


class Killed(Matrix):

    def test_nothing_is_lost(self) -> None:
        self.begin()
        self.cluster.kill()
        self.check_survival()


class KilledWithJournal(Matrix):
    """The start writes the journal's batches into the damaged segments."""

    def test_nothing_is_lost(self) -> None:
        self.begin(step=7, on_disk=True)
        self.cluster.kill(keep_journals=True)
        if not any(journal for broker in self.cluster.brokers for journal in broker.data.glob("journal.*")):
            self.skipTest("brokers use no journal on this file system")
        self.check_survival()


class Stopped(Matrix):
    """Broker 3 stops first, so it isn't eligible when it has the only intact log."""

    def test_nothing_is_lost(self) -> None:
        self.begin()
        for broker in reversed(self.cluster.brokers):
            self.assertEqual(broker.stop(), 0)
        self.check_survival()


if __name__ == "__main__":
    namespaces.isolate()
    brokers.main()

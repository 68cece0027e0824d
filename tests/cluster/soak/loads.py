"""Kafka's clients (librdkafka) that write and read during the soak test, and remember what they have seen."""

import concurrent.futures
import itertools
import random
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

import brokers
import checks
from confluent_kafka import (
    OFFSET_BEGINNING,
    AcknowledgeType,
    Consumer,
    KafkaError,
    KafkaException,
    Message,
    Producer,
    ShareConsumer,
    TopicPartition,
)

PARTITIONS = 4
POLL_SECONDS = 0.1
PATIENCE = brokers.WAIT_SECONDS_MAX
LEDGER, STATES = "app.ledger", "app.states"
PADDING = {"padding": "." * 200}  # so that segments fill

Settings = dict[str, Any]


def record_of(message: Message) -> checks.Record:
    return checks.Record(message.partition(), message.offset(), message.key(), message.value())


def read_all(settings: Settings, topic: str) -> list[checks.Record]:
    """The committed records, in the order of each partition."""
    consumer = Consumer({**settings, "group.id": "app.unused", "enable.auto.commit": False, "check.crcs": True,
                         "enable.partition.eof": True, "fetch.queue.backoff.ms": 10})
    try:
        unread = set(consumer.list_topics(topic, PATIENCE).topics[topic].partitions)
        assert unread, f"{topic} doesn't exist"
        consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in unread])
        records = []
        while unread:
            message = consumer.poll(PATIENCE)
            assert message is not None, f"{topic} can't be read to its end"
            if not message.error():
                records.append(record_of(message))
            elif message.error().code() == KafkaError._PARTITION_EOF:
                unread.discard(message.partition())
            else:
                raise KafkaException(message.error())
        return records
    finally:
        consumer.close()


def now_ms() -> int:
    return time.time_ns() // 10**6


class Load:
    """Clients in threads. Writers run until stop_writing(), and readers until stop()."""

    def __init__(self, name: str, settings: Settings) -> None:
        self.name = name
        self.settings = settings
        self.progress = 0  # rises while all of its clients work
        self._writing_ends, self._reading_ends = threading.Event(), threading.Event()
        self._writer: concurrent.futures.Future[None] | None = None
        self._threads: list[concurrent.futures.Future[None]] = []

    def wait_for(self, what: str, condition: Callable[[], bool]) -> None:
        """Raises what a client has raised."""
        def holds() -> bool:
            for thread in self._threads:
                if thread.done():
                    thread.result()
            return condition()

        brokers.wait_for(f"{self.name}: {what}", holds)

    def stop_writing(self) -> None:
        self._writing_ends.set()
        if self._writer:
            self._writer.result(2 * PATIENCE)

    def stop(self) -> None:
        self._reading_ends.set()
        for thread in self._threads:
            thread.result(PATIENCE)

    def finish(self) -> Iterator[str]:
        """Yields the problems. All loads must have stopped writing."""
        raise NotImplementedError

    def summary(self) -> str:
        raise NotImplementedError

    def _start(self, work: Callable[..., None], *arguments: object) -> concurrent.futures.Future[None]:
        self._threads.append(concurrent.futures.ThreadPoolExecutor().submit(work, *arguments))
        return self._threads[-1]

    def _numbers(self, per_second: int) -> Iterator[int]:
        return itertools.takewhile(lambda _: not self._writing_ends.wait(1 / per_second), itertools.count())

    def _produce(self, topic: str, records: Iterator[dict[str, Any]], on_stored: Callable[[], None]) -> None:
        """Each record must be acknowledged: the producer retries without a limit."""
        def report(error: KafkaError | None, _: Message) -> None:
            if error:
                raise KafkaException(error)
            on_stored()

        # A batch must fit into a segment.
        producer = Producer({**self.settings, "enable.idempotence": True, "message.timeout.ms": 0, "linger.ms": 50,
                             "batch.size": 16_384})
        for record in records:
            producer.produce(topic, on_delivery=report, **record)
            producer.poll(0)
        assert producer.flush(PATIENCE) == 0, f"{self.name}: records aren't acknowledged"

    def _advance(self) -> None:
        self.progress += 1

    def _catch_up(self, condition: Callable[[], bool]) -> Iterator[str]:
        """The checks after it say what is missing."""
        try:
            self.wait_for("the last records", condition)
        except AssertionError as error:
            yield str(error)


class Transactions(Load):
    """Each transaction writes its number to all partitions of LEDGER. Every fifth is stored and then aborted."""

    def __init__(self, settings: Settings) -> None:
        super().__init__("transactions", settings)
        self._committed: list[bytes] = []
        self._aborted = 0
        self._writer = self._start(self._write)

    def _write(self) -> None:
        producer = Producer({**self.settings, "transactional.id": "app.writer",
                             "transaction.timeout.ms": PATIENCE * 1000})
        producer.init_transactions(PATIENCE)
        for number in self._numbers(10):
            producer.begin_transaction()
            try:
                for partition in range(PARTITIONS):
                    producer.produce(LEDGER, b"%d" % number, partition=partition)
                producer.flush(PATIENCE)
                if number % 5:
                    producer.commit_transaction(PATIENCE)
                    self._committed.append(b"%d" % number)
                    self._advance()
                    continue
            except KafkaException as error:
                if not error.args[0].txn_requires_abort():
                    raise
            producer.abort_transaction(PATIENCE)
            self._aborted += 1

    def finish(self) -> Iterator[str]:
        # A commit is acknowledged before all partitions have its marker.
        yield from self._catch_up(lambda: len(read_all(self.settings, LEDGER)) >= PARTITIONS * len(self._committed))
        yield from checks.transactions(self._committed, read_all(self.settings, LEDGER), PARTITIONS)

    def summary(self) -> str:
        return f"{len(self._committed):,} committed and {self._aborted:,} aborted, each in {PARTITIONS} partitions"


class Group(Load):
    """Two members read LEDGER and commit. They leave and join all the time."""

    def __init__(self, settings: Settings, protocol: str) -> None:
        super().__init__(f"a group with the {protocol} protocol", settings)
        self._member = {**settings, "group.id": f"app.{protocol}", "group.protocol": protocol,
                        "auto.offset.reset": "earliest", "enable.auto.commit": False}
        if protocol == "classic":  # some faults last longer
            self._member |= {"session.timeout.ms": 6000, "heartbeat.interval.ms": 500}
        self._read: set[checks.Record] = set()
        self._members = 0
        for life_seconds in (47, 113):
            self._start(self._run_members, life_seconds)

    def _run_members(self, life_seconds: int) -> None:
        while not self._reading_ends.is_set():
            consumer = Consumer(self._member)
            consumer.subscribe([LEDGER])
            self._members += 1
            end = time.monotonic() + life_seconds
            while time.monotonic() < end and not self._reading_ends.is_set():
                self._read_and_commit(consumer)
            consumer.close()

    def _read_and_commit(self, consumer: Consumer) -> None:
        for message in consumer.consume(1000, 2 * POLL_SECONDS):
            if not message.error():
                self._read.add(record_of(message))
            elif message.error().fatal():
                raise KafkaException(message.error())
        try:
            consumer.commit(asynchronous=False)
            self._advance()
        except KafkaException as error:  # Nothing is new, or the group is changing.
            if error.args[0].fatal():
                raise

    def _offsets(self) -> dict[int, int]:
        consumer = Consumer(self._member)
        found = consumer.committed([TopicPartition(LEDGER, each) for each in range(PARTITIONS)], PATIENCE)
        consumer.close()
        return {each.partition: each.offset for each in found}

    def finish(self) -> Iterator[str]:
        stored = read_all(self.settings, LEDGER)
        yield from self._catch_up(lambda: not any(checks.group(stored, self._offsets(), stored)))
        self.stop()
        yield from checks.group(self._read, self._offsets(), stored)

    def summary(self) -> str:
        return f"{len(self._read):,} records, read by {self._members:,} members"


class Queue(Load):
    """The queue and its topic have one name. The worker rejects some jobs, and releases some before it accepts them."""

    def __init__(self, settings: Settings, topic: str, delay_ms_max: int = 0) -> None:
        super().__init__("jobs for later" if delay_ms_max else "a queue", settings)
        self._topic = topic
        self._jobs = checks.Jobs({}, {}, set(), set(), set())
        self._writer = self._start(self._produce, topic, self._new_jobs(delay_ms_max), lambda: None)
        self._start(self._work)

    def _new_jobs(self, delay_ms_max: int) -> Iterator[dict[str, Any]]:
        for number in self._numbers(20):
            due = self._jobs.due_ms[b"%d" % number] = now_ms() + random.randint(0, delay_ms_max)
            yield {"value": b"%d" % number, "partition": number % PARTITIONS,
                   "headers": {"catamaran.deliver-at": str(due)} if delay_ms_max else {}}

    def _work(self) -> None:
        worker = ShareConsumer({**self.settings, "group.id": self._topic, "share.acknowledgement.mode": "explicit"})
        worker.subscribe([self._topic])
        confirmed: set[bytes] = set()
        while not self._reading_ends.is_set():
            try:
                messages = worker.poll(POLL_SECONDS)
            except KafkaException as error:
                if error.args[0].fatal():
                    raise
                continue
            self._jobs.repeated.update(confirmed.intersection(message.value() for message in messages))
            finished = [message for message in messages if self._settle(worker, message)]
            if messages:
                stored = {each.partition for each, failure in worker.commit_sync(PATIENCE).items() if not failure}
                confirmed.update(message.value() for message in finished if message.partition() in stored)
                self.progress = len(confirmed)
        worker.close()

    def _settle(self, worker: ShareConsumer, message: Message) -> bool:
        """Returns whether that finishes the job."""
        if message.error():
            raise KafkaException(message.error())
        job = message.value()
        is_first = job not in self._jobs.first_ms
        self._jobs.first_ms.setdefault(job, now_ms())
        if is_first and int(job) % 11 == 0:
            worker.acknowledge(message, AcknowledgeType.RELEASE)
            return False
        is_bad = int(job) % 47 == 0
        worker.acknowledge(message, AcknowledgeType.REJECT if is_bad else AcknowledgeType.ACCEPT)
        (self._jobs.rejected if is_bad else self._jobs.accepted).add(job)
        return True

    def _letters(self) -> set[bytes | None]:
        return {record.value for record in read_all(self.settings, f"dlq.{self._topic}")}

    def finish(self) -> Iterator[str]:
        jobs = self._jobs
        yield from self._catch_up(lambda: len(jobs.accepted) + len(jobs.rejected) >= len(jobs.due_ms)
                                  and self._letters() >= jobs.rejected)
        self.stop()
        yield from checks.queue(jobs, self._letters())

    def summary(self) -> str:
        return f"{len(self._jobs.accepted):,} jobs accepted, and {len(self._jobs.rejected):,} rejected"


class Compaction(Load):
    """Sets and deletes keys of STATES. Low keys change often, and high ones stay through many compactions."""

    def __init__(self, settings: Settings) -> None:
        super().__init__("a compacted topic", settings)
        self._written: list[tuple[bytes, bytes | None]] = []
        self._left = 0
        self._writer = self._start(self._produce, STATES, self._changes(), self._advance)

    def _changes(self) -> Iterator[dict[str, Any]]:
        for number in self._numbers(50):
            key, value = b"%d" % random.expovariate(1 / 100), b"%d" % number if number % 10 else None
            self._written.append((key, value))
            yield {"key": key, "value": value, "headers": PADDING}

    def finish(self) -> Iterator[str]:
        stored = read_all(self.settings, STATES)
        self._left = len(stored)
        yield from checks.compaction(self._written, stored)

    def summary(self) -> str:
        return f"{len(self._written):,} changes of {len(dict(self._written)):,} keys, compacted to {self._left:,}"

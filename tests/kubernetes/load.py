"""A steady Kafka producer that connects through the Service, and the check of what it has stored."""

import collections
import threading
from typing import Any

import confluent_kafka as kafka
from kube import WAIT_SECONDS_MAX, wait_for

PARTITIONS = 6
RECORDS_PER_SECOND = 50
ANSWER_SECONDS_MAX = 5


def client_settings(namespace: str, settings: dict[str, str]) -> dict[str, Any]:
    return {"bootstrap.servers": f"catamaran.{namespace}.svc:9092", "log_level": 0, **settings}


def lists_topics(namespace: str, settings: dict[str, str]) -> bool:
    """Whether a client with these settings gets an answer."""
    try:
        kafka.Producer(client_settings(namespace, settings)).list_topics(timeout=ANSWER_SECONDS_MAX)
    except kafka.KafkaException:
        return False
    return True


class Load:
    """Writes 0, 1, 2 ... to a topic, each number to the partition that is its remainder."""

    def __init__(self, namespace: str, topic: str, settings: dict[str, str]) -> None:
        self._topic = topic
        self._settings = client_settings(namespace, settings)
        self._producer = kafka.Producer({**self._settings, "enable.idempotence": True, "message.timeout.ms": 120_000})
        self._sent = 0
        self._waits: list[float] = []  # of each acknowledged record
        self._failures: list[str] = []
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._produce)
        self._thread.start()

    def await_progress(self) -> None:
        """Returns when all records so far, and a further one for each partition, have an answer."""
        wanted = self._sent + PARTITIONS
        wait_for("acknowledgements", lambda: len(self._waits) + len(self._failures) >= wanted)

    def stop(self) -> None:
        self._stopping.set()
        self._thread.join()

    def verify(self) -> str:
        """Stops. Fails unless each record was acknowledged, and is stored once and in order. Returns a summary."""
        self.await_progress()
        self.stop()
        self._producer.flush(WAIT_SECONDS_MAX)
        if len(self._waits) != self._sent:
            raise AssertionError(f"{len(self._waits)} of {self._sent} records were acknowledged. "
                                 f"Failures: {collections.Counter(self._failures)}")
        for partition, stored in enumerate(self._read()):
            sent = list(range(partition, self._sent, PARTITIONS))
            if stored != sent:
                raise AssertionError(f"{self._topic}-{partition} differs from what was sent: "
                                     f"{len(set(sent) - set(stored))} lost, {len(stored) - len(set(stored))} doubled")
        return f"{self._sent} records, longest wait {max(self._waits):.1f} s"

    def _produce(self) -> None:
        while not self._stopping.wait(1 / RECORDS_PER_SECOND):
            self._producer.produce(self._topic, str(self._sent), partition=self._sent % PARTITIONS,
                                   on_delivery=self._take_answer)
            self._sent += 1
            self._producer.poll(0)

    def _take_answer(self, error: Any, record: Any) -> None:
        if error:
            self._failures.append(error.str())
        else:
            self._waits.append(record.latency())

    def _read(self) -> list[list[int]]:
        consumer = kafka.Consumer({**self._settings, "group.id": "unused", "enable.auto.commit": False,
                                   "enable.partition.eof": True})
        consumer.assign([kafka.TopicPartition(self._topic, each, kafka.OFFSET_BEGINNING) for each in range(PARTITIONS)])
        stored: list[list[int]] = [[] for _ in range(PARTITIONS)]
        ended: set[int] = set()
        try:
            while len(ended) < PARTITIONS:
                record = consumer.poll(WAIT_SECONDS_MAX)
                if record is None:
                    raise AssertionError(f"only the partitions {ended} of {self._topic} could be read")
                if not record.error():
                    stored[record.partition()].append(int(record.value()))
                elif record.error().code() == kafka.KafkaError._PARTITION_EOF:
                    ended.add(record.partition())
                else:
                    raise kafka.KafkaException(record.error())
        finally:
            consumer.close()
        return stored

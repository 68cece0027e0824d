"""Writes or reads records with our library or with kafka-python, and prints the time. speed.py starts it.

Both clients have their default settings, with acks=all and without duplicates.
"""

import collections
import importlib
import json
import sys
import time
import uuid
from collections.abc import Callable
from typing import Any

WAIT_SECONDS_MAX = 60.0  # for a record
# Of records whose results aren't checked yet. kafka-python has no limit of its own. Ours is about as large.
UNCHECKED_BYTES_MAX = 32 << 20
RECORD_OVERHEAD_BYTES = 64


def write(producer: Any, check: Callable[[Any], object], topic: str, records: int, size: int) -> float:
    """`check` waits for the future of a record, and raises its error."""
    value = b"x" * size
    unchecked: collections.deque[Any] = collections.deque()
    unchecked_max = UNCHECKED_BYTES_MAX // (size + RECORD_OVERHEAD_BYTES)
    start = time.perf_counter()
    for _ in range(records):
        unchecked.append(producer.send(topic, value))
        if len(unchecked) > unchecked_max:
            check(unchecked.popleft())
    producer.flush()
    for future in unchecked:
        check(future)
    seconds = time.perf_counter() - start
    producer.close()
    return seconds


def write_catamaran(catamaran: Any, address: str, topic: str, records: int, size: int) -> float:
    return write(catamaran.Producer(address), lambda future: future.result(), topic, records, size)


def write_kafka(kafka: Any, address: str, topic: str, records: int, size: int) -> float:
    producer = kafka.KafkaProducer(bootstrap_servers=address, acks="all", enable_idempotence=True)
    return write(producer, lambda future: future.get(), topic, records, size)


def read(consumer: Any, poll: Callable[[], Any], records: int, size: int) -> float:
    """`poll` returns the next records, or none after WAIT_SECONDS_MAX."""
    start, total, left = 0.0, 0, records
    while left > 0:
        found = poll()
        if not found:
            sys.exit("The topic has too few records.")
        start = start or time.perf_counter()
        for record in found[:left]:
            total += len(record.value)
        left -= len(found)
    seconds = time.perf_counter() - start
    consumer.close()
    if total != records * size:
        sys.exit(f"The values have {total} bytes instead of {records * size}.")
    return seconds


def read_catamaran(catamaran: Any, address: str, topic: str, records: int, size: int) -> float:
    consumer = catamaran.Consumer(address, topic, group=f"bench-{uuid.uuid4()}")
    return read(consumer, lambda: (record,) if (record := consumer.poll(WAIT_SECONDS_MAX)) else (), records, size)


def read_kafka(kafka: Any, address: str, topic: str, records: int, size: int) -> float:
    group = f"bench-{uuid.uuid4()}"
    consumer = kafka.KafkaConsumer(topic, bootstrap_servers=address, group_id=group, auto_offset_reset="earliest")

    def poll() -> list[Any]:
        return [record for some in consumer.poll(WAIT_SECONDS_MAX * 1000).values() for record in some]

    return read(consumer, poll, records, size)


RUNS = {
    ("catamaran", "write"): write_catamaran,
    ("catamaran", "read"): read_catamaran,
    ("kafka", "write"): write_kafka,
    ("kafka", "read"): read_kafka,
}


def main(arguments: list[str]) -> None:
    if len(arguments) != 6 or (arguments[0], arguments[1]) not in RUNS:
        sys.exit("Usage: bench.py catamaran|kafka write|read ADDRESS TOPIC RECORDS BYTES")
    client, task, address, topic, records, size = arguments
    seconds = RUNS[client, task](importlib.import_module(client), address, topic, int(records), int(size))
    print(json.dumps({"records": int(records), "seconds": round(seconds, 4)}))


if __name__ == "__main__":
    main(sys.argv[1:])

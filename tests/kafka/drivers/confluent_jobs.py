"""confluent_jobs.py schedule|work BOOTSTRAP TOPIC: schedules jobs, or receives them, until its input ends.

A job's value is NAME@DUE. Times are milliseconds since 1970. An error of the library ends the program.

  schedule   prints `stored VALUE` for each acknowledged job. The headers have the two forms of a time in turns.
  work       is a share consumer with default settings, of the queue with the topic's name. It prints
             `VALUE PARTITION TIME` for each arrival.
"""

import datetime
import random
import sys
import time

from confluent_kafka import KafkaError, KafkaException, Message, Producer, ShareConsumer
from serve import input_is_open, say

PAUSE_SECONDS = 0.01
POLL_SECONDS = 0.1
DELAY_MS_MAX = 10_000
EPOCH = datetime.datetime.fromtimestamp(0, datetime.timezone(datetime.timedelta(hours=5, minutes=30)))


def now_ms() -> int:
    return time.time_ns() // 10**6


def report(error: KafkaError | None, record: Message) -> None:
    if error:
        raise KafkaException(error)
    say("stored", record.value().decode())


def schedule(bootstrap: str, topic: str) -> None:
    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True})
    number = 0
    while input_is_open(PAUSE_SECONDS):
        due = now_ms() + random.randrange(DELAY_MS_MAX)
        text = (EPOCH + datetime.timedelta(milliseconds=due)).isoformat() if number % 2 else str(due)
        producer.produce(topic, f"librdkafka-{number}@{due}", key=str(number),
                         headers={"catamaran.deliver-at": text}, on_delivery=report)
        producer.poll(0)
        number += 1
    producer.flush()


def work(bootstrap: str, topic: str) -> None:
    consumer = ShareConsumer({"bootstrap.servers": bootstrap, "group.id": topic})
    consumer.subscribe([topic])
    while input_is_open():
        records = consumer.poll(POLL_SECONDS)
        now = now_ms()
        for record in records:
            if record.error():
                raise KafkaException(record.error())
            say(record.value().decode(), record.partition(), now)
    consumer.close()


if __name__ == "__main__":
    {"schedule": schedule, "work": work}[sys.argv[1]](*sys.argv[2:])

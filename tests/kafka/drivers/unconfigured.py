"""unconfigured.py produce|consume BOOTSTRAP NAME TOPIC: a client with default settings, until its input ends.

The producer writes NAME-0, NAME-1 ..., and prints `sending VALUE` and then `acked VALUE` or `failed VALUE ERROR`
for each. The consumer is a member of the group NAME, and prints `record VALUE` or `error ERROR`. Neither ends after an
error.
"""

import sys
from typing import Any

import confluent_kafka as client

import serve

PAUSE_SECONDS = 0.05


def report(error: Any, record: Any) -> None:
    value = record.value().decode()
    serve.say(*(("failed", value, error.name()) if error else ("acked", value)))


def produce(bootstrap: str, name: str, topic: str) -> None:
    producer = client.Producer({"bootstrap.servers": bootstrap})
    sent = 0
    while serve.input_is_open(PAUSE_SECONDS):
        serve.say("sending", f"{name}-{sent}")
        try:
            producer.produce(topic, f"{name}-{sent}", on_delivery=report)
        except client.KafkaException as error:
            serve.say("failed", f"{name}-{sent}", error.args[0].name())
        producer.poll(0)
        sent += 1
    producer.flush()


def consume(bootstrap: str, name: str, topic: str) -> None:
    consumer = client.Consumer({"bootstrap.servers": bootstrap, "group.id": name})
    consumer.subscribe([topic])
    while serve.input_is_open():
        if (message := consumer.poll(PAUSE_SECONDS)) is not None:
            serve.say(*(("error", message.error().name()) if message.error() else ("record", message.value().decode())))
    consumer.close()


if __name__ == "__main__":
    {"produce": produce, "consume": consume}[sys.argv[1]](*sys.argv[2:])

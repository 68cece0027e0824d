"""A worker of a queue with confluent-kafka (../README.md)."""

import sys
from collections.abc import Iterator

from confluent_kafka import AcknowledgeType, KafkaException, Message, ShareConsumer
from serve import say

POLL_SECONDS = 0.1


def run(consumer: ShareConsumer, polled: dict[str, Message], command: str, *values: str) -> Iterator[str]:
    if command == "poll":
        for record in consumer.poll(POLL_SECONDS):
            if record.error():
                raise KafkaException(record.error())
            polled[record.value().decode()] = record
            yield f"{record.value().decode()}#{record.delivery_count()}"
    elif command == "commit":
        yield from (error.args[0].name() for error in consumer.commit_sync().values() if error)
    else:
        for value in values:
            consumer.acknowledge(polled[value], AcknowledgeType[command.upper()])


def main(topic: str, *settings: str) -> None:
    consumer = ShareConsumer(dict(setting.split("=") for setting in settings))
    consumer.subscribe([topic])
    polled: dict[str, Message] = {}
    for line in sys.stdin:
        try:
            say("ok", *run(consumer, polled, *line.split()))
        except KafkaException as error:  # The test decides whether it's expected.
            say("error", repr(error))
    consumer.close()


if __name__ == "__main__":
    main(*sys.argv[1:])

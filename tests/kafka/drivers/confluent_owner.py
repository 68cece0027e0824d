"""confluent_owner.py BOOTSTRAP GROUP TOPIC SETTING=VALUE...: a member of the group until its input ends.

Prints `got PARTITION TIME` and `released PARTITION TIME` with the machine's monotonic clock in nanoseconds, and
`record PARTITION OFFSET` for each record. It commits what it has printed. Fails at an error of the group.
"""

import sys
import time
from collections.abc import Callable
from typing import Any

import confluent_kafka as client

import serve


def report(event: str) -> Callable[[Any, list[Any]], None]:
    def callback(_: Any, partitions: list[Any]) -> None:
        for each in partitions:
            serve.say(event, each.partition, time.monotonic_ns())
    return callback


def main(bootstrap: str, group: str, topic: str, *settings: str) -> None:
    consumer = client.Consumer({"bootstrap.servers": bootstrap, "group.id": group,
                                **dict(each.split("=") for each in settings)})
    consumer.subscribe([topic], on_assign=report("got"), on_revoke=report("released"))
    while serve.input_is_open():
        if (message := consumer.poll(0.1)) is None:
            continue
        if message.error():
            raise client.KafkaException(message.error())
        serve.say("record", message.partition(), message.offset())
    consumer.close()


if __name__ == "__main__":
    main(*sys.argv[1:])

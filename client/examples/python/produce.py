#!/usr/bin/env python3
"""Stores each line of its input as a record, exactly once, also while brokers fail.

  PYTHONPATH=stubs python3 produce.py ADDRESS[,ADDRESS...] TOPIC <FILE

docs/develop/grpc.md shows how to generate the stubs.
"""

import collections
import itertools
import sys
from collections.abc import Iterator

from stream import Stream

from catamaran.v1.producer_service_pb2 import ProduceSessionRequest as Request
from catamaran.v1.producer_service_pb2_grpc import ProducerServiceStub

RECORDS_PER_MESSAGE = 100
BYTES_PER_MESSAGE = 256 << 10  # well below a topic's default max.message.bytes
UNANSWERED_MESSAGES_MAX = 16


def read_messages() -> Iterator[list[dict[str, bytes]]]:
    """The records of each message. Only a message with a single record can be above BYTES_PER_MESSAGE."""
    records: list[dict[str, bytes]] = []
    size = 0
    for line in sys.stdin.buffer:
        if records and size + len(line) > BYTES_PER_MESSAGE:
            yield records
            records, size = [], 0
        records.append({"value": line.removesuffix(b"\n")})
        size += len(line)
        if len(records) == RECORDS_PER_MESSAGE:
            yield records
            records, size = [], 0
    if records:
        yield records


def main(addresses: str, topic: str) -> None:
    stream = Stream(addresses, lambda channel: ProducerServiceStub(channel).ProduceSession)
    messages = read_messages()
    message_ids = itertools.count()
    opening = Request.Open(topic=topic)
    unanswered: collections.deque[Request] = collections.deque()
    partition_count = stored = 0

    # A new stream resumes the session, and repeats the unanswered messages as they were.
    for response in stream.responses(lambda: [Request(open=opening), *unanswered]):
        for result in response.results:
            if result.HasField("error"):  # The stream's status doesn't report rejected records.
                sys.exit(f"{result.error.reason}: {result.error.message}")
            stored += len(result.record_indexes)
        if response.message_id >= 0:
            unanswered.popleft()
        opening.resume.CopyFrom(response.resume)
        partition_count = max(partition_count, response.partition_count)

        while len(unanswered) < UNANSWERED_MESSAGES_MAX and (records := next(messages, None)):
            send = Request.Send(message_id=next(message_ids), records=records, partition_count=partition_count)
            unanswered.append(Request(send=send))
            stream.send(unanswered[-1])
        if not unanswered:
            stream.close()
    print(f"Stored {stored} records.")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit("usage: produce.py ADDRESS[,ADDRESS...] TOPIC <FILE")
    main(*sys.argv[1:])

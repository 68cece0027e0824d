#!/usr/bin/env python3
"""Prints the records of topics as a member of a consumer group, until SIGTERM or Ctrl-C.

  PYTHONPATH=stubs python3 consume.py ADDRESS[,ADDRESS...] GROUP TOPIC...

docs/develop/grpc.md shows how to generate the stubs.
"""

import sys

import grpc
from stream import Stream

from catamaran.v1.group_service_pb2 import ConsumeRequest as Request
from catamaran.v1.group_service_pb2_grpc import GroupServiceStub

# The member loses its partitions if one message takes it longer than this.
SESSION_TIMEOUT_MS = 45_000


def note(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def main(addresses: str, group: str, *topics: str) -> None:
    stream = Stream(addresses, lambda channel: GroupServiceStub(channel).Consume)
    # FENCED_MEMBER_EPOCH and UNKNOWN_MEMBER: a new stream joins again.
    stream.retried |= {grpc.StatusCode.ABORTED, grpc.StatusCode.NOT_FOUND}
    stream.close_on_signals()
    opening = Request.Open(group=group, topics=topics, offset_reset="OFFSET_RESET_EARLIEST",
                           session_timeout_ms=SESSION_TIMEOUT_MS, report_gaps=True, resumable=True)

    for response in stream.responses(lambda: [Request(open=opening)]):
        match response.WhichOneof("kind"):
            case "records":
                for record in response.records.records:
                    print(record.value.decode(errors="replace"))
                sys.stdout.flush()
                stream.send(Request(acknowledge={"message_id": response.records.message_id}))
            case "alive":  # This loop replies, and no other thread, so that a member that hangs falls silent.
                opening.resume_token = response.alive.resume_token or opening.resume_token
                stream.send(Request(alive={}))
            case "assignment":
                opening.resume_token = response.assignment.resume_token
                assigned = {topic.topic: list(topic.partitions) for topic in response.assignment.partitions}
                for topic in topics:  # One that is missing, or hidden from the user, just has no partitions.
                    note(f"reads {topic} {assigned.get(topic, [])}")
            case "gap":  # deleted, or lost, before the group had read them
                gap = response.gap
                note(f"{gap.topic}-{gap.partition}: {gap.records} records can't be read any more; resumes at offset "
                     f"{gap.resumes_at}")
                stream.send(Request(acknowledge={"message_id": gap.message_id}))
            case "stopped":  # until a Seek past that offset
                stopped = response.stopped
                note(f"{stopped.topic}-{stopped.partition}: stopped at offset {stopped.offset}: "
                     f"{stopped.error.message}")


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit("usage: consume.py ADDRESS[,ADDRESS...] GROUP TOPIC...")
    main(*sys.argv[1:])

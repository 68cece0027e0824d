#!/usr/bin/env python3
"""Works on a queue whose records are mail addresses, until SIGTERM or Ctrl-C.

  PYTHONPATH=stubs python3 work.py ADDRESS[,ADDRESS...] QUEUE

docs/develop/grpc.md shows how to generate the stubs.
"""

import sys

from stream import Stream

from catamaran.v1.queue_service_pb2 import Delivery, Settlement
from catamaran.v1.queue_service_pb2 import ReceiveRequest as Request
from catamaran.v1.queue_service_pb2_grpc import QueueServiceStub


def work_on(delivery: Delivery) -> Settlement:
    """The job. After a failure that might pass, use OUTCOME_RELEASE: the record then comes again."""
    address = delivery.record.value.decode(errors="replace")
    if "@" not in address:
        return Settlement(receipt=delivery.receipt, outcome="OUTCOME_REJECT", reason="The address has no @.")
    print(f"Sent a mail to {address}", flush=True)
    return Settlement(receipt=delivery.receipt, outcome="OUTCOME_ACCEPT")


def main(addresses: str, queue: str) -> None:
    stream = Stream(addresses, lambda channel: QueueServiceStub(channel).Receive)
    stream.close_on_signals()

    # Without a credit, the worker gets one record at a time.
    for response in stream.responses(lambda: [Request(open={"queue": queue})]):
        match response.WhichOneof("kind"):
            case "deliveries":
                stream.send(Request(settle={"settlements": [work_on(each) for each in response.deliveries.deliveries]}))
            case "settled":
                for failure in response.settled.failures:
                    print(f"A job might run again: {failure.error.message}", file=sys.stderr)
            case "deleted":
                deleted = response.deleted
                print(f"{deleted.topic}-{deleted.partition}: {deleted.records} records were deleted before they were "
                      "finished", file=sys.stderr)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit("usage: work.py ADDRESS[,ADDRESS...] QUEUE")
    main(*sys.argv[1:])

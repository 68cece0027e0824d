#!/usr/bin/env python3
"""Stores each line of a file in a topic exactly once, with nothing but generated stubs.

  # in the root of the repository; needs Debian's python3-grpcio and protobuf-compiler-grpc
  mkdir -p stubs
  protoc -I proto --python_out=stubs --grpc_out=stubs --plugin=protoc-gen-grpc="$(which grpc_python_plugin)" \\
    catamaran/v1/{common,records,group_service,transaction_service}.proto
  PYTHONPATH=stubs python3 client/examples/python/transact.py 127.0.0.1:7400 FILE TOPIC

Run it again after a crash, or when the file has grown: it continues behind the last line that was stored.
"""

import itertools
import sys
import time
from collections.abc import Callable
from typing import Any

import grpc

from catamaran.v1 import transaction_service_pb2, transaction_service_pb2_grpc

LINES_PER_TRANSACTION = 100
BYTES_PER_TRANSACTION = 256 << 10  # it takes no further line then
ATTEMPTS_MAX = 60
# A broker or a connection has failed, or is busy. The request might have taken effect or not.
RETRIED = {grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED, grpc.StatusCode.RESOURCE_EXHAUSTED,
           grpc.StatusCode.CANCELLED}


def call(method: Callable[..., Any], request: object) -> Any:
    """Sends the same request until it's answered. The broker knows a repeated transaction by its sequence number."""
    for _ in range(ATTEMPTS_MAX - 1):
        try:
            return method(request, timeout=10)
        except grpc.RpcError as error:
            # gRPC itself refuses a request that is far too large, also with RESOURCE_EXHAUSTED.
            if error.code() not in RETRIED or "larger than max" in (error.details() or ""):
                raise
            print("retrying:", error.details(), file=sys.stderr, flush=True)
            time.sleep(0.5)
    return method(request, timeout=10)


def main(address: str, path: str, topic: str) -> None:
    options = [("grpc.enable_http_proxy", 0), ("grpc.max_reconnect_backoff_ms", 1_000)]
    stub = transaction_service_pb2_grpc.TransactionServiceStub(grpc.insecure_channel(address, options))
    writer = f"import.{topic}"
    last = call(stub.GetWriter, transaction_service_pb2.GetWriterRequest(writer=writer))
    with open(path, "rb") as file:
        file.seek(int(last.state or 0))
        for sequence in itertools.count(last.sequence + 1):
            lines: list[bytes] = []
            full_at = file.tell() + BYTES_PER_TRANSACTION
            while len(lines) < LINES_PER_TRANSACTION and file.tell() < full_at and (line := file.readline()):
                lines.append(line)
            if not lines:
                return
            request = transaction_service_pb2.TransactRequest(
                writer=writer, sequence=sequence, state=b"%d" % file.tell(),
                records=[{"topic": topic, "record": {"value": line.removesuffix(b"\n")}} for line in lines])
            # `duplicate` needs no check: with this position in its state, another instance has stored these very lines.
            call(stub.Transact, request)
            print(f"{file.tell()} bytes are stored", flush=True)


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit("usage: transact.py ADDRESS FILE TOPIC")
    try:
        main(*sys.argv[1:])
    except grpc.RpcError as error:
        sys.exit(error.details())

#!/usr/bin/env python3
"""Prints the records of topics as a member of a consumer group, until SIGTERM or Ctrl-C.

  # in the root of the repository; needs Debian's python3-grpcio and protobuf-compiler-grpc
  mkdir -p stubs
  protoc -I proto --python_out=stubs --grpc_out=stubs --plugin=protoc-gen-grpc="$(which grpc_python_plugin)" \\
    catamaran/v1/common.proto catamaran/v1/records.proto catamaran/v1/group_service.proto
  PYTHONPATH=stubs python3 client/examples/python/consume.py 127.0.0.1:7400 GROUP TOPIC...

With the variables CATAMARAN_CLIENT_CA, CATAMARAN_USER and CATAMARAN_PASSWORD, it uses TLS and logs in.
"""

import base64
import os
import queue
import signal
import sys

import grpc

from catamaran.v1 import group_service_pb2, group_service_pb2_grpc

Request = group_service_pb2.ConsumeRequest
OPTIONS = [
    ("grpc.max_receive_message_length", -1),  # else 4 MiB, and a larger record could never be read
    # Without pings a stream to a machine that has vanished would never end.
    ("grpc.keepalive_time_ms", 20_000),
    ("grpc.keepalive_timeout_ms", 10_000),
    ("grpc.http2.ping_timeout_ms", 10_000),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.enable_http_proxy", 0),
]


def connect(address):
    if "CATAMARAN_USER" not in os.environ:
        return grpc.insecure_channel(address, options=OPTIONS), []
    with open(os.environ["CATAMARAN_CLIENT_CA"], "rb") as authorities:
        channel = grpc.secure_channel(address, grpc.ssl_channel_credentials(authorities.read()), options=OPTIONS)
    login = base64.b64encode(f"{os.environ['CATAMARAN_USER']}:{os.environ['CATAMARAN_PASSWORD']}".encode()).decode()
    return channel, [("authorization", f"Basic {login}")]


def main(address, group, *topics):
    requests = queue.SimpleQueue()
    requests.put(Request(open=Request.Open(
        group=group, topics=topics, offset_reset=group_service_pb2.OFFSET_RESET_EARLIEST, report_gaps=True)))
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: requests.put(None))  # ends the stream: others take over at once

    channel, metadata = connect(address)
    stub = group_service_pb2_grpc.GroupServiceStub(channel)
    for response in stub.Consume(iter(requests.get, None), metadata=metadata):
        if response.HasField("assignment"):
            for topic in response.assignment.partitions:
                print("reads", topic.topic, list(topic.partitions), file=sys.stderr, flush=True)
        elif response.HasField("stopped"):  # until a Seek past that place
            place = response.stopped
            print("stopped at", place.topic, place.partition, place.offset, place.error.message, file=sys.stderr)
        elif response.HasField("gap"):  # deleted, or lost, before the group had read them
            gap = response.gap
            print(f"{gap.topic}-{gap.partition}: {gap.records} records can't be read any more; resumes at offset "
                  f"{gap.resumes_at}", file=sys.stderr, flush=True)
            requests.put(Request(acknowledge=Request.Acknowledge(message_id=gap.message_id)))
        elif response.HasField("records"):
            for record in response.records.records:
                print(record.value.decode(errors="replace"))
            sys.stdout.flush()
            # Printed: the group needn't read these again.
            requests.put(Request(acknowledge=Request.Acknowledge(message_id=response.records.message_id)))


if __name__ == "__main__":
    main(*sys.argv[1:])

"""Requests that are built before the clock starts, so that sending them costs much less than serving them."""

import collections
import contextlib
import io
import json
import socket
import struct
import time
from collections.abc import Callable, Iterable, Sequence

import brokers
import orders
import wire

ReadAnswer = Callable[[io.BufferedReader], object]


def pump(connect: Callable[[], socket.socket], connections: int, requests: Iterable[bytes], read: ReadAnswer) -> None:
    """Keeps one request in flight on each connection."""
    with contextlib.ExitStack() as stack:
        waiting: collections.deque[tuple[socket.socket, io.BufferedReader]] = collections.deque()
        for request in requests:
            if len(waiting) < connections:
                link = stack.enter_context(connect())
                link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                stream = stack.enter_context(link.makefile("rb"))
            else:
                link, stream = waiting.popleft()
                read(stream)
            link.sendall(request)
            waiting.append((link, stream))
        for _, stream in waiting:
            read(stream)


def batch(values: Sequence[bytes]) -> bytes:
    """Without keys, compression and a producer id."""
    now = time.time_ns() // 1_000_000
    body = struct.pack(">hiqqqhii", 0, len(values) - 1, now, now, -1, -1, -1, len(values))
    for index, value in enumerate(values):
        record = b"\0\0" + orders.varint(2 * index) + b"\1" + orders.varint(2 * len(value)) + value + b"\0"
        body += orders.varint(2 * len(record)) + record
    return struct.pack(">qiibI", 0, 9 + len(body), -1, 2, wire.crc32c(body)) + body


def produce(topic: str, batches: Sequence[bytes]) -> bytes:
    """Kafka's request with acks=all, and a batch for each partition."""
    topics = wire.by_topic([(topic, index) for index in range(len(batches))],
                           lambda partition: struct.pack(">i", len(batches[partition[1]])) + batches[partition[1]])
    request = struct.pack(">hhihhhi", *wire.PRODUCE, 0, -1, -1, -1, wire.PRODUCE_TIMEOUT_MS) + topics
    return struct.pack(">i", len(request)) + request


def produced(error: int) -> ReadAnswer:
    """Each partition must answer with this error code."""
    def read(stream: io.BufferedReader) -> None:
        answer = wire.Reader(stream.read(int.from_bytes(stream.read(4)))[4:])
        assert answer.data, "the broker closed the connection"
        for partition in answer.partitions():
            found = answer.take(">hqq")[0]
            assert found == error, f"{partition} answered with Kafka's error code {found}, not {error}"

    return read


def registration(subject: str, schema: str, kind: str = "AVRO") -> bytes:
    body = json.dumps({"schema": schema, "schemaType": kind})
    return (f"POST /subjects/{subject}/versions HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
            f"Content-Length: {len(body)}\r\n\r\n{body}").encode()


def look_up(number: int) -> bytes:
    return f"GET /schemas/ids/{number} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode()


def http_body(stream: io.BufferedReader) -> bytes:
    status, length = stream.readline(), 0
    while line := stream.readline().strip().lower():
        if line.startswith(b"content-length:"):
            length = int(line.partition(b":")[2])
    body = stream.read(length)
    assert status.startswith(b"HTTP/1.1 200"), f"the registry answered {status!r} {body!r}"
    return body


def ask_registry(broker: brokers.Broker, request: bytes) -> int:
    """The id in the answer."""
    with broker.connect("schemas") as link, link.makefile("rb") as stream:
        link.sendall(request)
        return int(json.loads(http_body(stream))["id"])

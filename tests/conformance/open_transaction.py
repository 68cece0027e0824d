"""Leaves a transaction open. Only Kafka's protocol can do that, so this speaks the few requests that it takes."""

from __future__ import annotations

import struct

from brokers import Broker, wait_for

PRODUCE, FIND_COORDINATOR, INIT_PRODUCER_ID, ADD_PARTITIONS = (0, 3), (10, 1), (22, 0), (24, 0)  # key and version
ADD_OFFSETS = (25, 0)
TIMEOUT_MS = 600_000  # longer than any case
TRANSACTIONAL = 0x10


def _string(text: str) -> bytes:
    return struct.pack(">h", len(text)) + text.encode()


def _crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def _batch(producer: bytes, value: bytes) -> bytes:
    """One record without a key. Each length must fit into a varint of one byte."""
    record = bytes([0, 0, 0, 1, 2 * len(value), *value, 0])
    checked = struct.pack(">hiqq10siiB", TRANSACTIONAL, 0, -1, -1, producer, 0, 1, 2 * len(record)) + record
    return struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, _crc32c(checked)) + checked


def open_transaction(broker: Broker, name: str, topic: str, value: str, group: str = "") -> None:
    """Stores a record in partition 0, and adds the group if there is one. The broker must be the only one."""
    with broker.connect("kafka") as connection, connection.makefile("rb") as answers:

        def call(api: tuple[int, int], body: bytes, error_at: int) -> bytes:
            """Sends the request until it succeeds: a new cluster has no coordinator yet."""
            request = struct.pack(">hhi", *api, 0) + _string("conformance") + body
            codes: list[int] = []

            def attempt() -> bytes:
                connection.sendall(struct.pack(">i", len(request)) + request)
                answer = answers.read(int.from_bytes(answers.read(4)))[4:]
                codes.append(struct.unpack_from(">h", answer, error_at)[0])
                return b"" if codes[-1] else answer

            return wait_for(lambda: f"Kafka's API {api[0]}, which answers with error {codes[-1]}", attempt)

        call(FIND_COORDINATOR, _string(name) + b"\1", error_at=4)
        producer = call(INIT_PRODUCER_ID, _string(name) + struct.pack(">i", TIMEOUT_MS), error_at=4)[6:]
        partition = struct.pack(">i", 1) + _string(topic) + struct.pack(">ii", 1, 0)
        call(ADD_PARTITIONS, _string(name) + producer + partition, error_at=-2)
        if group:
            call(ADD_OFFSETS, _string(name) + producer + _string(group), error_at=4)
        batch = _batch(producer, value.encode())
        records = partition + struct.pack(">i", len(batch)) + batch
        call(PRODUCE, _string(name) + struct.pack(">hi", -1, 30_000) + records, error_at=-22)

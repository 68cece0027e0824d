"""Records that travel in one message of a ProduceSession.

The records are kept in the wire format of protobuf. That is several times faster than a message object for each.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Optional

from catamaran import _proto
from catamaran._delivery import DeliveryFuture as DeliveryFuture
from catamaran._delivery import RecordMetadata as RecordMetadata
from catamaran._murmur2 import partition_of

RECORD_OVERHEAD_BYTES = 64  # in the buffer, of a record without key and value, and of a header
_ENVELOPE_BYTES_MAX = 40  # of a message, without its records
_CACHED_LENGTH_MAX = 1 << 14
Headers = Sequence[tuple[str, Optional[bytes]]]


class _Prefixes(dict[int, bytes]):
    """The tag and the length that precede the content of a field, by that length."""

    def __init__(self, field_number: int) -> None:
        self._tag = field_number << 3 | 2

    def __missing__(self, length: int) -> bytes:
        encoded, rest = [self._tag], length
        while rest > 0x7F:
            encoded.append(rest & 0x7F | 0x80)
            rest >>= 7
        prefix = bytes([*encoded, rest])
        if length < _CACHED_LENGTH_MAX:
            self[length] = prefix
        return prefix


_KEY = _Prefixes(_proto.Record.DESCRIPTOR.fields_by_name["key"].number)
_VALUE = _Prefixes(_proto.Record.DESCRIPTOR.fields_by_name["value"].number)
_RECORD = _Prefixes(_proto.ProduceSessionRequest.Send.DESCRIPTOR.fields_by_name["records"].number)
_SEND = _Prefixes(_proto.ProduceSessionRequest.DESCRIPTOR.fields_by_name["send"].number)


def size_of(key: bytes | None, value: bytes | None, headers: Headers) -> int:
    """What a record takes in the buffer."""
    size = RECORD_OVERHEAD_BYTES + (len(key) if key else 0) + (len(value) if value else 0)
    if headers:
        size += sum(RECORD_OVERHEAD_BYTES + len(name) + len(content or b"") for name, content in headers)
    return size


def encode(key: bytes | None, value: bytes | None, headers: Headers, timestamp_ms: int | None) -> tuple[bytes, bytes]:
    """A record as a field of Send, in two pieces, so that the value isn't copied."""
    head = b"" if key is None else _KEY[len(key)] + key
    if headers or timestamp_ms is not None:
        rest = _proto.Record(timestamp_ms=timestamp_ms)
        for name, content in headers:
            rest.headers.add(key=name, value=content)
        head += rest.SerializeToString()
    if value is None:
        return _RECORD[len(head)] + head, b""
    length = len(value)
    head += _VALUE[length]
    return _RECORD[len(head) + length] + head, value


class Batch:
    """Records for one partition, or for those that their keys choose (`partition` is None)."""

    def __init__(self, partition: int | None, created: float, deadline: float) -> None:
        self.partition = partition
        self.created = created
        self.deadline = deadline
        self.bytes = 0
        self.futures: list[DeliveryFuture] = []
        self.pieces: list[bytes] = []  # two for each record
        self.message_id: int | None = None  # with which it was sent, in the current session
        self.partition_count = 0  # likewise
        self.in_doubt = False  # an earlier attempt might have stored records of it
        self._envelope()  # raises an error if the partition isn't a valid number

    @property
    def send(self) -> _proto.ProduceSessionRequest.Send:
        """The message, decoded."""
        return _proto.ProduceSessionRequest.FromString(self.request()).send

    def request(self) -> bytes:
        envelope = self._envelope()
        return b"".join([_SEND[len(envelope) + sum(map(len, self.pieces))], envelope, *self.pieces])

    def is_larger_than(self, message_bytes: int) -> bool:
        return _ENVELOPE_BYTES_MAX + sum(map(len, self.pieces)) > message_bytes

    def _envelope(self) -> bytes:
        return _proto.ProduceSessionRequest.Send(
            message_id=self.message_id, partition=self.partition, partition_count=self.partition_count
        ).SerializeToString()

    def part(self, indexes: Iterable[int], partition: int | None) -> Batch:
        """A new batch with some of the records."""
        part = Batch(partition, self.created, self.deadline)
        part.in_doubt, part.partition_count = self.in_doubt, self.partition_count
        for index in indexes:
            part.pieces += self.pieces[2 * index : 2 * index + 2]
            part.futures.append(self.futures[index])
        part.bytes = RECORD_OVERHEAD_BYTES * len(part.futures) + sum(map(len, part.pieces))
        return part

    def halves(self, indexes: Sequence[int], partition: int | None) -> list[Batch]:
        middle = len(indexes) // 2
        return [self.part(indexes[:middle], partition), self.part(indexes[middle:], partition)]

    def partitions(self) -> dict[int, list[int]]:
        """The indexes of the records, by the partition that the broker chose when the batch was sent."""
        if self.partition is not None:
            return {self.partition: list(range(len(self.futures)))}
        assert self.message_id is not None
        count = self.partition_count
        indexes: dict[int, list[int]] = {}
        for index, record in enumerate(self.send.records):
            partition = partition_of(record.key, count) if record.HasField("key") else self.message_id % count
            indexes.setdefault(partition, []).append(index)
        return indexes

    def by_partition(self) -> list[Batch]:
        """The same records as one batch for each partition: they can be sent with any id."""
        return [self.part(indexes, partition) for partition, indexes in self.partitions().items()]

    def depends_on_id(self) -> bool:
        """Whether the partition of a record depends on the message's id."""
        return self.partition is None and any(not record.HasField("key") for record in self.send.records)

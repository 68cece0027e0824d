"""Records that travel in one message of a ProduceSession.

The records are kept in the wire format of protobuf. That is several times faster than a message object for each.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import repeat
from typing import Optional

from catamaran import _proto
from catamaran._delivery import DeliveryFuture

RECORD_OVERHEAD_BYTES = 64  # of a record without key and value, and of a header. Above the broker's 32
_ENVELOPE_BYTES_MAX = 40  # of a message, without its records
_CACHED_LENGTH_MAX = 1 << 14
Headers = Sequence[tuple[str, Optional[bytes]]]
# A record's number in the order of sending, its size, its key, and the partition that the user has named.
Origin = tuple[int, int, Optional[bytes], Optional[int]]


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
    """What a record takes in the buffer and in a batch."""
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
    """Records for one partition. While `partition` is None, it isn't chosen yet, and the batch can't be sent."""

    def __init__(self, partition: int | None, created: float, deadline: float) -> None:
        self.partition = partition
        self.created = created
        self.deadline = deadline
        self.bytes = 0  # Invariant: the sum of the sizes in `origins`
        self.futures: list[DeliveryFuture] = []
        self.origins: list[Origin] = []
        self.pieces: list[bytes] = []  # two for each record
        self.message_id: int | None = None  # with which it was last sent
        self.in_doubt = False  # an earlier attempt might have stored it
        self._envelope()  # raises an error if the partition isn't a valid number

    def add(self, pieces: tuple[bytes, bytes], future: DeliveryFuture, origin: Origin) -> None:
        self.bytes += origin[1]
        self.pieces += pieces
        self.futures.append(future)
        self.origins.append(origin)

    def request(self) -> bytes:
        envelope = self._envelope()
        return b"".join([_SEND[len(envelope) + sum(map(len, self.pieces))], envelope, *self.pieces])

    def is_larger_than(self, message_bytes: int) -> bool:
        return _ENVELOPE_BYTES_MAX + sum(map(len, self.pieces)) > message_bytes

    def _envelope(self) -> bytes:
        send = _proto.ProduceSessionRequest.Send(message_id=self.message_id, partition=self.partition)
        return send.SerializeToString()

    def records(self) -> Iterator[tuple[Origin, float, tuple[bytes, bytes], DeliveryFuture]]:
        """What another batch needs of each record. These tuples sort in the order of sending."""
        return zip(self.origins, repeat(self.created), zip(self.pieces[::2], self.pieces[1::2]), self.futures)

    def halves(self) -> list[Batch]:
        """The same records in two batches that aren't in doubt."""
        middle = len(self.futures) // 2
        return [self._part(0, middle), self._part(middle, len(self.futures))]

    def _part(self, start: int, end: int) -> Batch:
        part = Batch(self.partition, self.created, self.deadline)
        part.futures, part.origins = self.futures[start:end], self.origins[start:end]
        part.pieces = self.pieces[2 * start : 2 * end]
        part.bytes = sum(size for _, size, _, _ in part.origins)
        return part

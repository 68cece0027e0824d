"""Turns the records of a response into `Record`s, a field at a time.

To read the fields of each record's own message takes several times as long. Protobuf merges the occurrences of a field
that is declared as a single message, and appends their repeated fields. So the same bytes can be parsed as one message
with a list for each field of a record: a column.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from itertools import repeat
from operator import length_hint
from typing import Any

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

from catamaran import _proto
from catamaran.records import Record

Field = descriptor_pb2.FieldDescriptorProto

_POOL = descriptor_pool.DescriptorPool()
_RECORD_BYTES_MAX = 1 << 20  # on average. The columns of larger records would only be one more copy


def _as_columns(kind: Any) -> Any:
    """The class that parses a response of this kind, with its innermost `records` as columns."""
    package = kind.DESCRIPTOR.name
    file = descriptor_pb2.FileDescriptorProto(name=f"{package}.proto", package=package, syntax="proto3")
    original = kind.DESCRIPTOR
    while (records := original.fields_by_name.get("records")) is not None:
        inner = f".{package}.{records.message_type.name}"
        file.message_type.add(name=original.name).field.add(
            name="records", number=records.number, type=Field.TYPE_MESSAGE, type_name=inner, label=Field.LABEL_OPTIONAL
        )
        original = records.message_type
    columns = file.message_type.add(name=original.name)
    for field in original.fields:
        content: Any = Field.TYPE_BYTES if field.type == Field.TYPE_MESSAGE else field.type
        columns.field.add(name=field.name, number=field.number, type=content, label=Field.LABEL_REPEATED)
    _POOL.AddSerializedFile(file.SerializeToString())
    # Protobuf 4.22 crashes at a field whose class wasn't asked for, or is gone.
    classes: list[Any] = [
        message_factory.GetMessageClass(_POOL.FindMessageTypeByName(f"{package}.{message.name}"))
        for message in file.message_type
    ]
    classes[0].parts = classes
    return classes[0]


_AS_COLUMNS = {kind: _as_columns(kind) for kind in (_proto.ConsumeResponse, _proto.FetchResponse)}


class Columns:
    """The records of a response. `encoded` is the same response in the wire format.

    The iterator `records` creates each one when it's asked for. It runs no Python code, which Ctrl-C could interrupt.
    """

    def __init__(
        self, topic: str, partition: int, response: _proto.ConsumeResponse | _proto.FetchResponse, encoded: bytes
    ) -> None:
        stored = response.records.records if isinstance(response, _proto.ConsumeResponse) else response.records
        are_large = len(encoded) > _RECORD_BYTES_MAX * len(stored)
        columns = _AS_COLUMNS[type(response)].FromString(b"" if are_large else encoded).records
        if isinstance(response, _proto.ConsumeResponse):
            columns = columns.records

        def column(name: str, absent: int | None, read: Callable[[_proto.StoredRecord], Any]) -> list[Any]:
            """It has no entry for a record without the field. So it helps only if all have the field, or none."""
            values = getattr(columns, name)
            if not values and not are_large:
                return [absent] * len(stored)
            return values[:] if len(values) == len(stored) else list(map(read, stored))

        self.offsets: list[int] = column("offset", 0, lambda record: record.offset)
        self.leader_epochs: list[int] = column("leader_epoch", 0, lambda record: record.leader_epoch)
        self._left = iter(self.offsets)
        fields = zip(
            repeat(topic),
            repeat(partition),
            self._left,
            column("timestamp_ms", 0, lambda record: record.timestamp_ms),
            column("key", None, lambda record: record.key if record.HasField("key") else None),
            column("value", None, lambda record: record.value if record.HasField("value") else None),
            list(map(_headers, stored)) if columns.headers or are_large else repeat(()),
        )
        self.records: Iterator[Record] = map(tuple.__new__, repeat(Record), fields)

    def taken(self) -> int:
        """How many `records` has returned."""
        return len(self.offsets) - length_hint(self._left)


def _headers(record: _proto.StoredRecord) -> tuple[tuple[str, bytes | None], ...]:
    return tuple([(header.key, header.value if header.HasField("value") else None) for header in record.headers])

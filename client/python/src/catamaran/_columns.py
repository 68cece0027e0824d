"""Turns the records of a message into `Record`s, a field at a time.

To read the fields of each record's own message takes four times as long. Protobuf merges the occurrences of a field
that is declared as a single message, and appends their repeated fields. So the same bytes can be parsed as one message
with a list for each field of a record: a column.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from itertools import repeat
from typing import Any

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

from catamaran import _proto
from catamaran.records import Record

Field = descriptor_pb2.FieldDescriptorProto

_POOL = descriptor_pool.DescriptorPool()


def _as_columns(kind: Any) -> Any:
    """The class that parses a message of this kind, with its `records` as columns."""
    package = kind.DESCRIPTOR.name
    file = descriptor_pb2.FileDescriptorProto(name=f"{package}.proto", package=package, syntax="proto3")
    columns = file.message_type.add(name="Columns")
    for field in _proto.StoredRecord.DESCRIPTOR.fields:
        content: Any = Field.TYPE_BYTES if field.type == Field.TYPE_MESSAGE else field.type
        columns.field.add(name=field.name, number=field.number, type=content, label=Field.LABEL_REPEATED)
    number = kind.DESCRIPTOR.fields_by_name["records"].number
    file.message_type.add(name="Message").field.add(
        name="records",
        number=number,
        type=Field.TYPE_MESSAGE,
        type_name=f".{package}.Columns",
        label=Field.LABEL_OPTIONAL,
    )
    _POOL.AddSerializedFile(file.SerializeToString())
    message: Any = message_factory.GetMessageClass(_POOL.FindMessageTypeByName(f"{package}.Message"))
    # Protobuf 4.22 crashes at a field whose class wasn't asked for.
    message.Columns = message_factory.GetMessageClass(_POOL.FindMessageTypeByName(f"{package}.Columns"))
    return message


_AS_COLUMNS = {kind: _as_columns(kind) for kind in (_proto.ConsumeResponse.Records, _proto.FetchResponse)}


def to_records(
    topic: str, partition: int, message: _proto.ConsumeResponse.Records | _proto.FetchResponse
) -> list[Record]:
    stored = message.records
    columns = _AS_COLUMNS[type(message)].FromString(message.SerializeToString()).records

    def column(name: str, absent: int | None, read: Callable[[_proto.StoredRecord], Any]) -> Iterable[Any]:
        """A column has no entry for a record without the field. So it helps only if all have the field, or none."""
        values = getattr(columns, name)
        if not values:
            return repeat(absent, len(stored))
        return values[:] if len(values) == len(stored) else map(read, stored)

    fields = zip(
        repeat(topic),
        repeat(partition),
        column("offset", 0, lambda record: record.offset),
        column("timestamp_ms", 0, lambda record: record.timestamp_ms),
        column("key", None, lambda record: record.key if record.HasField("key") else None),
        column("value", None, lambda record: record.value if record.HasField("value") else None),
        map(_headers, stored) if columns.headers else repeat(()),
    )
    return list(map(tuple.__new__, repeat(Record), fields))


def _headers(record: _proto.StoredRecord) -> tuple[tuple[str, bytes | None], ...]:
    return tuple([(header.key, header.value if header.HasField("value") else None) for header in record.headers])

"""Records that were read."""

from __future__ import annotations

from typing import NamedTuple

from catamaran import _proto
from catamaran.errors import logger, make_error

_ISOLATIONS = {
    "read_committed": _proto.ISOLATION_LEVEL_READ_COMMITTED,
    "read_uncommitted": _proto.ISOLATION_LEVEL_READ_UNCOMMITTED,
}


class Record(NamedTuple):
    """`timestamp_ms` counts from 1970. `headers` has pairs of a name and a value."""

    topic: str
    partition: int
    offset: int
    timestamp_ms: int
    key: bytes | None
    value: bytes | None
    headers: tuple[tuple[str, bytes | None], ...] = ()


class Gap(NamedTuple):
    """Records that can't be read any more (docs/develop/consuming.md).

    cause: "deleted", "lost", "tombstones" or "unknown".
    position: the next offset without the gap.
    resumes_at: the offset of the next record that is read.
    records: the maximum number of affected records.
    """

    topic: str
    partition: int
    cause: str
    position: int
    resumes_at: int
    records: int


def to_isolation(name: str) -> int:
    if name not in _ISOLATIONS:
        raise ValueError(f'isolation "{name}" isn\'t valid: use "read_committed" or "read_uncommitted"')
    return _ISOLATIONS[name]


def raise_gap(gap: Gap) -> None:
    """What a consumer does without another `on_gap`."""
    message = (
        f"{gap.topic}-{gap.partition}: up to {gap.records} records can't be read any more ({gap.cause}). "
        f"Read again to continue at offset {gap.resumes_at}, or set on_gap to handle gaps."
    )
    raise make_error("OFFSET_OUT_OF_RANGE", message, {name: str(value) for name, value in gap._asdict().items()})


def log_gap(gap: Gap) -> None:
    """An `on_gap` that only warns."""
    logger.warning(
        "%s-%d: up to %d records can't be read any more (%s). Reading resumes at offset %d.",
        gap.topic,
        gap.partition,
        gap.records,
        gap.cause,
        gap.resumes_at,
    )

"""What must hold for the records of the soak test. Each check yields its problems, and talks to no broker."""

import collections
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import NamedTuple

EXAMPLES = 5


class Record(NamedTuple):
    """Of one topic. A tombstone has no value."""

    partition: int
    offset: int
    key: bytes | None
    value: bytes | None


def some(what: str, cases: Iterable[object]) -> Iterator[str]:
    if found := list(cases):
        yield f"{what}: {len(found)}, such as {found[:EXAMPLES]}"


def transactions(committed: list[bytes], stored: list[Record], partitions: int) -> Iterator[str]:
    """Each partition has each committed transaction once and in order, and nothing else."""
    for partition in range(partitions):
        values = [record.value for record in stored if record.partition == partition]
        if values != committed:
            has, wanted = collections.Counter(values), collections.Counter[bytes | None](committed)
            yield (f"partition {partition} hasn't the committed transactions in their order. Missing: "
                   f"{list(wanted - has)[:EXAMPLES]}. Aborted or repeated: {list(has - wanted)[:EXAMPLES]}")


def group(read: Collection[Record], offsets: Mapping[int, int], stored: list[Record]) -> Iterator[str]:
    """The group has read exactly the stored records, and its committed offsets are past them."""
    yield from some("records that the group has skipped", set(stored).difference(read))
    yield from some("records that the group has read, and that aren't stored", set(read).difference(stored))
    yield from some("records that the group's offsets don't cover",
                    (record for record in stored if record.offset >= offsets.get(record.partition, 0)))


class Jobs(NamedTuple):
    """What a producer and a worker have seen, by the jobs' values."""

    due_ms: dict[bytes, int]  # of each acknowledged job
    first_ms: dict[bytes, int]  # of its first delivery
    accepted: set[bytes]
    rejected: set[bytes]
    repeated: set[bytes]  # delivered after the confirmation of an accept or a reject


def queue(jobs: Jobs, letters: Collection[bytes | None]) -> Iterator[str]:
    """Each job is finished, not early, and not again. Exactly the rejected ones have dead letters."""
    yield from some("lost jobs", jobs.due_ms.keys() - jobs.accepted - jobs.rejected)
    yield from some("delivered jobs that weren't written", jobs.first_ms.keys() - jobs.due_ms.keys())
    yield from some("jobs that came early", (job for job, at in jobs.first_ms.items() if at < jobs.due_ms.get(job, 0)))
    yield from some("finished jobs that came again", jobs.repeated)
    yield from some("rejected jobs without a dead letter", jobs.rejected.difference(letters))
    yield from some("dead letters of jobs that weren't rejected", set(letters) - jobs.rejected)


def latest(records: Iterable[Record]) -> list[Record]:
    """The last record of each key, unless that is a tombstone."""
    last = {(record.partition, record.key): record for record in records}
    return [record for record in last.values() if record.value is not None]


def compaction(written: list[tuple[bytes, bytes | None]], stored: list[Record]) -> Iterator[str]:
    """Each key ends with its last value, and each record that is left was written."""
    wanted = {key: value for key, value in dict(written).items() if value is not None}
    has = {record.key: record.value for record in latest(stored)}
    yield from some("keys without their last value", {key for key, _ in has.items() ^ wanted.items()})
    yield from some("records that weren't written", {(each.key, each.value) for each in stored}.difference(written))
    if len(stored) >= len(written):
        yield "nothing was compacted, so the run shows too little"


def mirror(source: list[Record], copy: list[Record], is_compacted: bool) -> Iterator[str]:
    """Both have the same records at the same offsets. Each side compacts at its own time."""
    if is_compacted:
        source, copy = latest(source), latest(copy)
    yield from some("records that the copy lacks", set(source).difference(copy))
    yield from some("records that only the copy has", set(copy).difference(source))

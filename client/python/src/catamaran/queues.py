"""Queues, as `Admin` creates and shows them."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, fields
from typing import Literal, TypeVar

from catamaran import _proto
from catamaran._settings import Seconds, Setting, to_configs, to_duration
from catamaran.errors import CatamaranError, from_message


@dataclass(frozen=True)
class QueueCounts:
    """The records of a queue or of a partition.

    waiting: for a consumer. locked: with a consumer. delayed: until their backoff ends.
    dying: dead, and their dead letters aren't written yet. dead: they have a dead letter, and can be redriven.
    deleted: before they were finished, since the last reset.
    oldest_age_ms: of the first record that is waiting, locked or delayed. 0: there is none.
    scheduled: until their header catamaran.deliver-at, or the end of share.delay.ms.
    next_due_ms: of the first scheduled record, since 1970. 0: there is none, or it isn't known.
    longest_wait_ms: a lower retention.ms can delete a scheduled record before it's due.
    dropped_expired, dropped_invalid: expired or had an invalid time, and got no dead letter. Since the last reset.
    """

    waiting: int
    locked: int
    delayed: int
    dying: int
    dead: int
    deleted: int
    oldest_age_ms: int
    scheduled: int = 0
    next_due_ms: int = 0
    longest_wait_ms: int = 0
    dropped_expired: int = 0
    dropped_invalid: int = 0


@dataclass(frozen=True)
class QueueSummary:
    """`member_count` counts only Kafka's clients. `error` says why a partition is missing in `counts`.

    `jobs_at_risk` says why jobs are at risk or were lost, and what to do. It's empty if none is.
    """

    name: str
    topics: list[str]
    dead_letter_topic: str | None
    member_count: int
    counts: QueueCounts
    error: CatamaranError | None
    # Not an argument, which would come before those of Queue and so break callers. `kw_only` needs Python 3.10.
    jobs_at_risk: str = field(default="", init=False)


@dataclass(frozen=True)
class QueuePartition:
    """All records before `start_offset` are finished or dead. With an `error`, offsets and counts aren't known."""

    topic: str
    partition: int
    start_offset: int
    end_offset: int
    counts: QueueCounts
    error: CatamaranError | None
    dead_letter_error: CatamaranError | None


@dataclass(frozen=True)
class QueueMember:
    """One of Kafka's clients."""

    member_id: str
    client_id: str
    host: str
    topics: list[str]


@dataclass(frozen=True)
class Queue(QueueSummary):
    partitions: list[QueuePartition]
    members: list[QueueMember]


_Summary = TypeVar("_Summary", bound=QueueSummary)


def to_queue_configs(
    configs: Mapping[str, Setting] | None,
    attempts: int | None,
    lock: Seconds | None,
    backoff: Seconds | Iterable[Seconds] | None,
    order_by_key: bool,
    dead_letters: str | Literal[False] | None,
    start: str | Seconds | None,
) -> dict[str, str]:
    """The arguments of `create_queue` as settings. The broker checks their ranges."""
    words: dict[str, Setting] = {}
    if attempts is not None:
        words["share.delivery.count.limit"] = attempts
    if lock is not None:
        words["share.record.lock.duration.ms"] = to_duration("lock", lock)
    if backoff is not None:
        delays = backoff if isinstance(backoff, Iterable) and not isinstance(backoff, (str, bytes)) else [backoff]
        words["share.retry.backoff.ms"] = [to_duration("backoff", delay) for delay in delays]
    if order_by_key:
        words["share.ordering"] = "key"
    if dead_letters is not None:
        if dead_letters is not False and not isinstance(dead_letters, str):
            raise TypeError(f"dead_letters {dead_letters!r} isn't valid: use a topic, or False for no dead letters")
        words["errors.deadletterqueue.topic.name"] = dead_letters or ""
    if start is not None:
        words["share.auto.offset.reset"] = _to_start(start)
    others = to_configs(configs)
    if twice := sorted(words.keys() & others.keys()):
        raise ValueError(f"{twice[0]} is set both by an argument and in configs: remove one of them")
    return others | to_configs(words)


def _to_start(start: str | Seconds) -> str:
    if not isinstance(start, str):
        return f"by_duration:PT{math.ceil(to_duration('start', start).total_seconds())}S"
    if start not in ("earliest", "latest"):
        raise ValueError(f'start "{start}" isn\'t valid: use "earliest", "latest", or an age in seconds')
    return start


def to_queue_summary(queue: _proto.QueueSummary) -> QueueSummary:
    return _described(QueueSummary, queue)


def to_queue(answer: _proto.DescribeQueueResponse) -> Queue:
    partitions = [
        QueuePartition(
            one.topic,
            one.partition,
            one.start_offset,
            one.end_offset,
            _counts(one.counts),
            _error(one.error),
            _error(one.dead_letter_error),
        )
        for one in answer.partitions
    ]
    members = [QueueMember(one.member_id, one.client_id, one.client_host, list(one.topics)) for one in answer.members]
    return _described(Queue, answer.queue, partitions, members)


def _described(kind: type[_Summary], queue: _proto.QueueSummary, *more: object) -> _Summary:
    """`more` are the fields that `kind` adds to those of a summary."""
    described = kind(
        queue.name,
        list(queue.topics),
        queue.dead_letter_topic or None,
        queue.member_count,
        _counts(queue.counts),
        _error(queue.error),
        *more,
    )
    object.__setattr__(described, "jobs_at_risk", queue.jobs_at_risk)
    return described


def _counts(counts: _proto.QueueCounts) -> QueueCounts:
    return QueueCounts(*(getattr(counts, one.name) for one in fields(QueueCounts)))


def _error(error: _proto.Error) -> CatamaranError | None:
    return from_message(error) if error.reason else None

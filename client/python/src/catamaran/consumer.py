"""Reads topics as a member of a consumer group."""

from __future__ import annotations

import contextlib
import inspect
import math
import time
import weakref
from collections.abc import Callable, Iterable, Iterator, Mapping
from types import TracebackType
from typing import Any

from catamaran import _proto
from catamaran._brokers import CLIENT_ID, Bootstrap, Brokers
from catamaran._member import Member
from catamaran._membership import Commit
from catamaran._patience import LIMIT_SECONDS_DEFAULT, Patience
from catamaran._rebalances import Name, Rebalance, by_topic
from catamaran.errors import make_error
from catamaran.records import Gap, Record, raise_gap, to_isolation
from catamaran.records import log_gap as log_gap
from catamaran.security import Security

_STARTS = {
    "earliest": _proto.OFFSET_RESET_EARLIEST,
    "latest": _proto.OFFSET_RESET_LATEST,
    "error": _proto.OFFSET_RESET_ERROR,
}

OnRebalance = Callable[[Any, dict[str, list[int]]], object]  # gets the consumer, and partitions by topic


class BaseConsumer:
    """All of a consumer but its waits, which differ between threads and asyncio."""

    _RESUME_TIMEOUT_MS = 0  # of a member without an instance id. 0: the session timeout

    def __init__(
        self,
        bootstrap: Bootstrap,
        topics: str | Iterable[str],
        *,
        group: str,
        start: str = "earliest",
        isolation: str = "read_committed",
        instance_id: str | None = None,
        on_gap: Callable[[Gap], object] = raise_gap,
        on_assigned: OnRebalance | None = None,
        on_revoked: OnRebalance | None = None,
        on_lost: OnRebalance | None = None,
        prefetch_records: int | None = None,
        prefetch_bytes: int | None = None,
        session_timeout: float = 45.0,
        poll_interval_max: float | None = LIMIT_SECONDS_DEFAULT,
        security: Security | None = None,
        client_id: str = CLIENT_ID,
        options: Iterable[tuple[str, Any]] = (),
    ) -> None:
        if start not in _STARTS:
            raise ValueError(f'start "{start}" isn\'t valid: use "earliest", "latest" or "error"')
        settings = _proto.ConsumeRequest.Open(
            group=group,
            topics=[topics] if isinstance(topics, str) else topics,
            instance_id=instance_id,
            offset_reset=_STARTS[start],
            isolation_level=to_isolation(isolation),
            credit=_proto.ConsumeRequest.Credit(records=prefetch_records, bytes=prefetch_bytes),
            session_timeout_ms=int(session_timeout * 1000),
            report_gaps=True,
            resumable=True,
        )
        if self._RESUME_TIMEOUT_MS and not instance_id:
            settings.resume_timeout_ms = self._RESUME_TIMEOUT_MS
        self._topics = set(settings.topics)
        self._on_gap = on_gap
        self._callbacks = {"assigned": on_assigned, "revoked": on_revoked, "lost": on_lost or on_revoked}
        tells = any(self._callbacks.values())
        patience = Patience(poll_interval_max)
        self._member = Member(Brokers(bootstrap, options, security, client_id), settings, tells, patience)
        self._core = self._member.core
        # Leaves the group when the consumer is dropped or the program ends, so that others needn't wait.
        self._finalizer = weakref.finalize(self, self._member.close)

    @property
    def assignment(self) -> dict[str, list[int]]:
        """The partitions that are assigned to this member, by topic. While it reconnects: those that it had."""
        with self._member.locked() as core:
            return core.assignment()

    def seek(self, topic: str, partition: int, offset: int) -> None:
        """Continues a partition at another offset. It must be assigned to this member."""
        with self._member.locked() as core:
            core.seek(topic, partition, offset)

    @property
    def paused(self) -> dict[str, list[int]]:
        """The partitions that are paused, by topic."""
        with self._member.locked() as core:
            return by_topic(core.paused)

    def pause(self, partitions: Mapping[str, Iterable[int]]) -> None:
        """Returns no more records of these partitions, such as {"cars": [0]} or `assignment`. Any thread can call it.

        A partition stays paused until `resume`, also if it's assigned only later, or leaves and comes back.
        """
        names = self._to_names(partitions)
        with self._member.locked() as core:
            core.pause(names)

    def resume(self, partitions: Mapping[str, Iterable[int]]) -> None:
        """Continues paused partitions with the first record that wasn't returned. Any thread can call it."""
        names = self._to_names(partitions)
        with self._member.locked() as core:
            core.resume(names)

    def _to_names(self, partitions: Mapping[str, Iterable[int]]) -> set[Name]:
        if not isinstance(partitions, Mapping) or not all(isinstance(some, Iterable) for some in partitions.values()):
            raise TypeError(f'{partitions!r} aren\'t valid partitions: use lists by topic, such as {{"cars": [0, 1]}}')
        names = {(topic, partition) for topic, some in partitions.items() for partition in some}
        for topic, partition in names:
            if topic not in self._topics or not isinstance(partition, int) or not 0 <= partition < 1 << 31:
                raise ValueError(f"{topic}-{partition!r} isn't a valid partition of the topics {sorted(self._topics)}")
        return names

    def _call_back(self, rebalance: Rebalance) -> object:
        callback = self._callbacks[rebalance.kind]
        return None if callback is None else callback(self, rebalance.partitions)

    def _last_rebalances(self, is_processed: bool) -> Iterator[Rebalance]:
        """What the callbacks must learn before the member leaves."""
        while any(self._callbacks.values()):
            with self._member.locked() as core:
                rebalance = core.give_up(is_processed)
            if rebalance is None:
                return
            yield rebalance

    def _next(self) -> Record | Rebalance | bool | None:
        """An attempt to get a record. False: the consumer is closed."""
        while (record := next(self._core.records, None)) is None:
            with self._member.locked() as core:
                news = core.advance()
            if isinstance(news, Gap):
                self._on_gap(news)
            elif isinstance(news, Rebalance):
                return news
            elif not news:
                return False if core.is_closing else None
        return record

    @contextlib.contextmanager
    def _committing(self, wait: bool, timeout: float) -> Iterator[Commit]:
        """Starts a commit for the block to wait for, and raises its error afterwards."""
        with self._member.locked() as core:
            commit = core.commit(wait)
        try:
            yield commit
        finally:
            with self._member.locked() as core:
                is_done = commit.is_done
                core.abandon(commit)
        if not is_done:
            raise make_error("OUTCOME_UNKNOWN", f"No broker confirmed the commit within {timeout:g} s.")
        if commit.error is not None:
            raise commit.error

    def _close(self, is_processed: bool) -> None:
        if self._finalizer.detach():
            self._member.close(is_processed)


class Consumer(BaseConsumer):
    """An iterator over the records of topics. The members of a group share the partitions.

    A record counts as processed when the next one is asked for, at `commit`, and at the normal end of a `with` block.
    The broker then commits its offset. So a crash repeats records and loses none. One thread at a time can use it.

    bootstrap: addresses of brokers, such as "localhost:7400" or a list of them. One that answers is enough.
    topics: their names. A topic that doesn't exist yet is read as soon as it is created.
    start: where a new group starts: "earliest", "latest", or "error" to raise an error instead.
    isolation: "read_committed" waits for open transactions and skips aborted ones. "read_uncommitted" does neither.
    instance_id: a name that this member keeps across restarts. Its partitions then stay assigned to it.
    on_gap: called when records can't be read any more. Without it, `poll` raises OFFSET_OUT_OF_RANGE once.
    on_assigned, on_revoked, on_lost: called by `poll` and the loop, with the consumer and the partitions by topic.
        `on_assigned` runs before their first record, and can `seek`. `on_revoked` runs after their last record and
        in `close`, and can `commit`. `on_lost` runs instead if offsets can't be committed. Default: `on_revoked`.
    prefetch_records, prefetch_bytes: how much the broker sends before records are processed. Use few records if each
        takes long: a revoked partition waits until those that were sent are processed. Default: what was processed in
        the last second, from 1,000 to 1,000,000 records and from 4 to 32 MiB.
    session_timeout: after how many seconds without a connection the group excludes this member.
    poll_interval_max: after so many seconds without a request for a record, from 1 to 86,400, this member leaves the
        group. The next request calls `on_lost`, and joins again. None: no limit.
    security: TLS and the login. Default: neither.
    client_id: the name of this client for the brokers' quotas.
    options: more gRPC channel options.
    """

    def __iter__(self) -> Iterator[Record]:
        return self

    def __next__(self) -> Record:
        record = next(self._core.records, None) or self.poll()
        if record is None:
            raise StopIteration
        return record

    def poll(self, timeout: float | None = None) -> Record | None:
        """The next record. None after `timeout` seconds, or when the consumer is closed.

        Raises a CatamaranError if a partition can't be read any further: its metadata has `topic`, `partition` and
        `offset`. The other partitions continue, and `seek` continues behind that offset. The error for a gap has the
        fields of `Gap` in its metadata instead, and the next call continues behind the gap.
        """
        record = next(self._core.records, None)
        if record is not None:
            return record
        deadline = time.monotonic() + (math.inf if timeout is None else timeout)
        while isinstance(found := self._member.changed.wait(self._next, deadline - time.monotonic()), Rebalance):
            self._report(found)
        return found if isinstance(found, Record) else None

    def commit(self, wait: bool = True, timeout: float = 30.0) -> None:
        """Commits the offsets of all returned records, including the last one.

        With `wait`, raises a CatamaranError unless the offsets are stored within `timeout` seconds. Otherwise a failure
        is logged. Records whose offsets weren't committed can come again, also those of partitions that this member
        has lost before the call.
        """
        with self._committing(wait, timeout) as commit:
            self._member.changed.wait(lambda: commit.is_done or None, timeout)

    def close(self) -> None:
        """Leaves the group. Other members then take over at once.

        The last returned record doesn't count as processed, since `finally` also closes after its failure. Call
        `commit` first, or the group reads it again.
        """
        self._end(is_processed=False)

    def __enter__(self) -> Consumer:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        """After an exception, the last record counts as not processed: the group reads it again."""
        self._end(is_processed=kind is None)

    def _report(self, rebalance: Rebalance) -> None:
        if inspect.iscoroutine(result := self._call_back(rebalance)):
            result.close()
            raise TypeError(f"on_{rebalance.kind} is an `async def`: use a plain function, or catamaran.aio.Consumer")

    def _end(self, is_processed: bool) -> None:
        try:
            for rebalance in self._last_rebalances(is_processed):
                self._report(rebalance)
        finally:
            self._close(is_processed)

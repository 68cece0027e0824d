"""Reads topics as a member of a consumer group."""

from __future__ import annotations

import contextlib
import weakref
from collections.abc import Callable, Iterable, Iterator
from types import TracebackType
from typing import Any

from catamaran import _proto
from catamaran._brokers import CLIENT_ID, Bootstrap, Brokers
from catamaran._member import Member
from catamaran._membership import Commit
from catamaran.errors import make_error
from catamaran.records import Gap, Record, to_isolation
from catamaran.records import log_gap as log_gap
from catamaran.security import Security

_STARTS = {
    "earliest": _proto.OFFSET_RESET_EARLIEST,
    "latest": _proto.OFFSET_RESET_LATEST,
    "error": _proto.OFFSET_RESET_ERROR,
}


class BaseConsumer:
    """All of a consumer but its waits, which differ between threads and asyncio."""

    def __init__(
        self,
        bootstrap: Bootstrap,
        topics: str | Iterable[str],
        *,
        group: str,
        start: str = "earliest",
        isolation: str = "read_committed",
        instance_id: str | None = None,
        on_gap: Callable[[Gap], object] = log_gap,
        # With too few bytes, the broker sends many small messages. So the records are the usual limit.
        prefetch_records: int = 2_000,
        prefetch_bytes: int = 32 << 20,
        session_timeout: float = 45.0,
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
        self._on_gap = on_gap
        self._member = Member(Brokers(bootstrap, options, security, client_id), settings)
        self._core = self._member.core
        # Leaves the group when the consumer is dropped or the program ends, so that others needn't wait.
        self._finalizer = weakref.finalize(self, self._member.close)

    @property
    def assignment(self) -> dict[str, list[int]]:
        """The partitions that are assigned to this member, by topic. While it reconnects: those that it had."""
        with self._member.locked() as core:
            return {} if core.is_closing else core.assignment()

    def seek(self, topic: str, partition: int, offset: int) -> None:
        """Continues a partition at another offset. It must be assigned to this member."""
        with self._member.locked() as core:
            core.seek(topic, partition, offset)

    def _next(self) -> Record | bool | None:
        """An attempt to get a record. False: the consumer is closed."""
        while (record := next(self._core.records, None)) is None:
            with self._member.locked() as core:
                news = core.advance()
            if isinstance(news, Gap):
                self._on_gap(news)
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

    A record counts as processed when the next one is asked for. The broker then commits its offset. So a crash repeats
    records and loses none. One thread at a time can use a consumer.

    bootstrap: addresses of brokers, such as "localhost:7400" or a list of them. One that answers is enough.
    topics: their names. A topic that doesn't exist yet is read as soon as it is created.
    start: where a new group starts: "earliest", "latest", or "error" to raise an error instead.
    isolation: "read_committed" waits for open transactions and skips aborted ones. "read_uncommitted" does neither.
    instance_id: a name that this member keeps across restarts. Its partitions then stay assigned to it.
    on_gap: called when records can't be read any more. Default: a warning of the logger `catamaran`.
    prefetch_records, prefetch_bytes: how much the broker sends before records are processed. Use few records if each
        takes long: a revoked partition waits until those that were sent are processed.
    session_timeout: after how many seconds without a connection the group excludes this member.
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
        `offset`. The other partitions continue, and `seek` continues behind that offset.
        """
        record = next(self._core.records, None)
        if record is not None:
            return record
        found = self._member.changed.wait(self._next, timeout)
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
        """Commits the offsets of all returned records, and leaves the group. Other members then take over at once."""
        self._close(is_processed=True)

    def __enter__(self) -> Consumer:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        """After an exception, the last record counts as not processed: the group reads it again."""
        self._close(is_processed=kind is None)

"""Reads topics as a member of a consumer group."""

from __future__ import annotations

import time
import weakref
from collections.abc import Callable, Iterable, Iterator
from types import TracebackType
from typing import Any

from catamaran import _proto
from catamaran._brokers import CLIENT_ID, Bootstrap, Brokers
from catamaran._forks import ForkCheck
from catamaran._member import Member
from catamaran.errors import from_message, in_partition, logger
from catamaran.records import Gap, Record, to_records
from catamaran.security import Security

_STARTS = {
    "earliest": _proto.OFFSET_RESET_EARLIEST,
    "latest": _proto.OFFSET_RESET_LATEST,
    "error": _proto.OFFSET_RESET_ERROR,
}
_CAUSES = {
    _proto.ConsumeResponse.Gap.CAUSE_DELETED: "deleted",
    _proto.ConsumeResponse.Gap.CAUSE_LOST: "lost",
    _proto.ConsumeResponse.Gap.CAUSE_TOMBSTONES: "tombstones",
}
COMMIT_SECONDS = 1.0  # while the records of one message are processed


def log_gap(gap: Gap) -> None:
    logger.warning(
        "%s-%d: up to %d records can't be read any more (%s). Reading resumes at offset %d.",
        gap.topic,
        gap.partition,
        gap.records,
        gap.cause,
        gap.resumes_at,
    )


class Consumer:
    """An iterator over the records of topics. The members of a group share the partitions.

    A record counts as processed when the next one is asked for. The broker then commits its offset. So a crash repeats
    records and loses none. One thread at a time can use a consumer.

    bootstrap: addresses of brokers, such as "localhost:7400" or a list of them. One that answers is enough.
    topics: their names. A topic that doesn't exist yet is read as soon as it is created.
    start: where a new group starts: "earliest", "latest", or "error" to raise an error instead.
    instance_id: a name that this member keeps across restarts. Its partitions then stay assigned to it.
    on_gap: called when records can't be read any more. Default: a warning of the logger `catamaran`.
    prefetch_records, prefetch_bytes: how much the broker sends before records are processed. Use few records if each
        takes long: a revoked partition waits until those that were sent are processed.
    session_timeout: after how many seconds without a connection the group excludes this member.
    security: TLS and the login. Default: neither.
    client_id: the name of this client for the brokers' quotas.
    options: more gRPC channel options.
    """

    def __init__(
        self,
        bootstrap: Bootstrap,
        topics: str | Iterable[str],
        *,
        group: str,
        start: str = "earliest",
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
            credit=_proto.ConsumeRequest.Credit(records=prefetch_records, bytes=prefetch_bytes),
            session_timeout_ms=int(session_timeout * 1000),
            report_gaps=True,
        )
        self._on_gap = on_gap
        self._member = Member(Brokers(bootstrap, options, security, client_id), settings)
        # Leaves the group when the consumer is dropped or the program ends, so that others needn't wait.
        self._leave = weakref.finalize(self, self._member.close)
        self._fork = ForkCheck()
        self._message: _proto.ConsumeResponse.Records | None = None  # whose records are being returned
        self._stream = -1  # from which it came
        self._records: Iterator[Record] = iter(())
        self._left = 0  # records of it that weren't returned yet
        self._settle_at = 0.0
        self._uncommitted: dict[tuple[str, int], _proto.PartitionOffset] = {}  # processed, but not confirmed
        self._seeks: dict[tuple[str, int], int] = {}  # the generation of the last one
        self._generation = 0

    @property
    def assignment(self) -> dict[str, list[int]]:
        """The partitions that are assigned to this member, by topic."""
        return dict(self._member.assignment)

    def __iter__(self) -> Iterator[Record]:
        return self

    def __next__(self) -> Record:
        record = self.poll()
        if record is None:
            raise StopIteration
        return record

    def poll(self, timeout: float | None = None) -> Record | None:
        """The next record. None after `timeout` seconds, or when the consumer is closed.

        Raises a CatamaranError if a partition can't be read any further: its metadata has `topic`, `partition` and
        `offset`. The other partitions continue, and `seek` continues behind that offset.
        """
        if self._left and self._stream == self._member.streams:
            if time.monotonic() > self._settle_at:
                self._settle()
            self._left -= 1
            return next(self._records)
        return self._poll_message(timeout)

    def commit(self, wait: bool = True, timeout: float = 30.0) -> None:
        """Commits the offsets of all returned records, including the last one.

        With `wait`, raises a CatamaranError unless the offsets are stored. Records whose offsets weren't committed can
        come again.
        """
        self._settle()
        offsets = list(self._uncommitted.values())
        if wait and offsets:
            self._member.wait_for(self._member.commit(offsets), timeout)
            self._uncommitted.clear()

    def seek(self, topic: str, partition: int, offset: int) -> None:
        """Continues a partition at another offset. It must be assigned to this member."""
        if partition not in self._member.assignment.get(topic, ()):
            raise ValueError(f"{topic}-{partition} isn't assigned to this member")
        self._settle()
        if self._message is not None and (self._message.topic, self._message.partition) == (topic, partition):
            self._acknowledge(self._message.message_id)
            self._message, self._left = None, 0
        self._generation += 1
        self._seeks[topic, partition] = self._generation
        self._uncommitted.pop((topic, partition), None)
        offsets = [_proto.PartitionOffset(topic=topic, partition=partition, offset=offset)]
        seek = _proto.ConsumeRequest.Seek(offsets=offsets, generation=self._generation)
        self._member.send(_proto.ConsumeRequest(seek=seek))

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

    def _close(self, is_processed: bool) -> None:
        if self._leave.alive:
            self._settle(is_processed)
            self._message, self._left = None, 0
            self._leave()

    def _poll_message(self, timeout: float | None) -> Record | None:
        self._fork.check()
        self._settle()
        deadline = None if timeout is None else time.monotonic() + timeout
        while True:
            answer = self._member.next(None if deadline is None else deadline - time.monotonic())
            if answer is None:
                return None
            stream, response = answer
            if stream != self._stream:
                self._stream = stream
                self._uncommitted.clear()
                self._seeks.clear()
            if response.HasField("gap"):
                self._report(response.gap)
            elif response.HasField("stopped"):
                self._stop(response.stopped)
            elif response.HasField("records"):
                message = response.records
                if message.generation < self._seeks.get((message.topic, message.partition), 0):
                    self._acknowledge(message.message_id)
                    continue
                self._message = message
                self._records = to_records(message.topic, message.partition, message.records)
                self._left = len(message.records) - 1
                self._settle_at = time.monotonic() + COMMIT_SECONDS
                return next(self._records)

    def _settle(self, is_processed: bool = True) -> None:
        """The returned records are processed. `is_processed`: the last one, too."""
        message = self._message
        if message is None:
            return
        if self._stream != self._member.streams:  # they come again
            self._message, self._left = None, 0
            self._uncommitted.clear()
            return
        count = len(message.records) - self._left - (0 if is_processed else 1)
        if count > 0:
            last = message.records[count - 1]
            offset = _proto.PartitionOffset(
                topic=message.topic,
                topic_id=message.topic_id,
                partition=message.partition,
                offset=last.offset + 1,
                leader_epoch=last.leader_epoch,
            )
            self._uncommitted[message.topic, message.partition] = offset
            if count < len(message.records):
                self._member.commit([offset])
        if count == len(message.records):
            self._acknowledge(message.message_id)
            self._message = None
        self._settle_at = time.monotonic() + COMMIT_SECONDS

    def _acknowledge(self, message_id: int) -> None:
        acknowledge = _proto.ConsumeRequest.Acknowledge(message_id=message_id)
        self._member.send(_proto.ConsumeRequest(acknowledge=acknowledge))

    def _report(self, gap: _proto.ConsumeResponse.Gap) -> None:
        cause = _CAUSES.get(gap.cause, "unknown")
        self._on_gap(Gap(gap.topic, gap.partition, cause, gap.position, gap.resumes_at, gap.records))
        self._acknowledge(gap.message_id)

    def _stop(self, stopped: _proto.ConsumeResponse.Stopped) -> None:
        error = in_partition(from_message(stopped.error), stopped.topic, stopped.partition)
        error.metadata["offset"] = str(stopped.offset)
        raise error

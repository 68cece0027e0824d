"""Reads chosen partitions of a topic, without a consumer group."""

from __future__ import annotations

import queue
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from types import TracebackType
from typing import Any, Union

import grpc

from catamaran import _proto
from catamaran._brokers import CLIENT_ID, Backoff, Bootstrap, Brokers
from catamaran._forks import ForkCheck
from catamaran.consumer import log_gap
from catamaran.errors import CatamaranError, in_partition, logger, make_error
from catamaran.records import Gap, Record, to_records
from catamaran.security import Security

Offset = Union[int, str]

FETCH_RECORDS_MAX = 10_000
FETCH_BYTES_MAX = 1 << 20
FETCH_WAIT_MS = 5_000
_WAIT_SECONDS_MAX = 1.0  # on Windows, Ctrl-C doesn't end a longer wait
_ANY_END = (1 << 63) - 1  # the error names the real one


class _Position:
    """Where a partition is read, and its request."""

    def __init__(self, partition: int, offset: Offset) -> None:
        self.partition = partition
        self.is_start = isinstance(offset, str)  # the real offset isn't known yet
        self.next = offset if isinstance(offset, int) else _ANY_END if offset == "latest" else 0
        self.epoch: int | None = None  # of the last record before `next`
        self.end: int | None = None  # the high watermark of the first response
        self.call: grpc.Future[Any] | None = None
        self.channel: grpc.Channel | None = None
        self.backoff = Backoff()
        self.retry_at = 0.0


class PartitionConsumer:
    """An iterator over the records of partitions, in order within each partition. One thread at a time can use it.

    bootstrap: addresses of brokers, such as "localhost:7400" or a list of them. One that answers is enough.
    offsets: where to start in each partition: an offset, "earliest" or "latest". A single value is for all partitions.
    stop_at_end: whether to end after the records that exist now. Otherwise the iterator waits for new records.
    on_gap: called when records can't be read any more. Default: a warning of the logger `catamaran`.
    timeout: after how many seconds without an answer for a partition an error is raised.
    security: TLS and the login. Default: neither.
    client_id: the name of this client for the brokers' quotas.
    options: more gRPC channel options.
    """

    def __init__(
        self,
        bootstrap: Bootstrap,
        topic: str,
        offsets: Offset | Mapping[int, Offset] = "earliest",
        *,
        stop_at_end: bool = False,
        on_gap: Callable[[Gap], object] = log_gap,
        timeout: float = 30.0,
        security: Security | None = None,
        client_id: str = CLIENT_ID,
        options: Iterable[tuple[str, Any]] = (),
    ) -> None:
        for offset in offsets.values() if isinstance(offsets, Mapping) else [offsets]:
            if isinstance(offset, str) and offset not in ("earliest", "latest"):
                raise ValueError(f'offset "{offset}" isn\'t valid: use a number, "earliest" or "latest"')
        self._topic = topic
        self._stop_at_end = stop_at_end
        self._on_gap = on_gap
        self._timeout = timeout
        self._brokers = Brokers(bootstrap, options, security, client_id)
        self._fork = ForkCheck()
        if not isinstance(offsets, Mapping):
            request = _proto.GetTopicRequest(name=topic)
            found = self._brokers.call("TopicService/GetTopic", request, _proto.GetTopicResponse, timeout).topic
            offsets = {partition.partition: offsets for partition in found.partitions}
        self._positions = {partition: _Position(partition, offset) for partition, offset in offsets.items()}
        self._answered: queue.SimpleQueue[tuple[_Position, Any]] = queue.SimpleQueue()
        self._records: Iterator[Record] = iter(())
        self._silent_since = time.monotonic()

    def __iter__(self) -> Iterator[Record]:
        return self

    def __next__(self) -> Record:
        record = self.poll()
        if record is None:
            raise StopIteration
        return record

    def poll(self, timeout: float | None = None) -> Record | None:
        """The next record. None after `timeout` seconds, at the end with `stop_at_end`, and after `close`.

        Raises a CatamaranError if a partition can't be read. The next call tries it again.
        """
        record = next(self._records, None)
        if record is not None:
            return record
        self._fork.check()
        deadline = None if timeout is None else time.monotonic() + timeout
        while self._positions:
            now = time.monotonic()
            for position in self._positions.values():
                if position.call is None and position.retry_at <= now:
                    self._fetch(position)
            wait = _WAIT_SECONDS_MAX if deadline is None else min(deadline - now, _WAIT_SECONDS_MAX)
            paused = [position.retry_at - now for position in self._positions.values() if position.call is None]
            try:
                position, call = self._answered.get(timeout=max(0, min([wait, *paused])))
            except queue.Empty:
                if deadline is not None and time.monotonic() >= deadline:
                    return None
                continue
            if position.call is call:  # else it was closed meanwhile
                position.call = None
                self._take(position, call)
                record = next(self._records, None)
                if record is not None:
                    return record
        return None

    def position(self, partition: int) -> int:
        """The offset at which to continue later, behind the records that were fetched."""
        return self._positions[partition].next

    def close(self) -> None:
        """Ends the requests."""
        positions, self._positions = self._positions, {}
        for position in positions.values():
            if position.call is not None:
                position.call.cancel()
        self._records = iter(())
        self._brokers.close()

    def __enter__(self) -> PartitionConsumer:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()

    def _fetch(self, position: _Position) -> None:
        request = _proto.FetchRequest(
            topic=self._topic,
            partition=position.partition,
            offset=position.next,
            max_records=FETCH_RECORDS_MAX,
            max_bytes=FETCH_BYTES_MAX,
            max_wait_ms=0 if position.is_start or self._stop_at_end else FETCH_WAIT_MS,
            last_read_epoch=position.epoch,
        )
        position.channel = self._brokers.channel()
        timeout = FETCH_WAIT_MS / 1000 + self._timeout / 3
        position.call = self._brokers.start(
            position.channel, "ConsumerService/Fetch", request, _proto.FetchResponse, timeout
        )
        position.call.add_done_callback(lambda call: self._answered.put((position, call)))

    def _take(self, position: _Position, call: Any) -> None:
        try:
            response: _proto.FetchResponse = call.result()
        except grpc.RpcError as failure:
            self._fail(position, failure)
            return
        self._silent_since = time.monotonic()
        position.backoff.reset()
        position.is_start = False
        if position.end is None:
            stable = response.last_stable_offset
            position.end = stable if stable >= 0 else response.high_watermark
        if response.HasField("next_offset_epoch"):
            position.epoch = response.next_offset_epoch
        elif response.next_offset != position.next:
            position.epoch = None
        position.next = response.next_offset
        self._records = to_records(self._topic, position.partition, response.records)
        if self._stop_at_end and position.next >= position.end:
            del self._positions[position.partition]
        else:
            self._fetch(position)  # while the user processes these records

    def _fail(self, position: _Position, failure: grpc.RpcError) -> None:
        assert position.channel is not None
        error, cause = self._brokers.on_failure(position.channel, failure)
        if error is not None and error.reason == "OFFSET_OUT_OF_RANGE" and self._resume(position, error):
            return
        if error is not None:
            error = in_partition(error, self._topic, position.partition)
            if not error.retriable:
                raise error
        logger.info("%s-%d: reading will be retried: %s", self._topic, position.partition, error or cause)
        now = time.monotonic()
        position.retry_at = now + position.backoff.seconds(error)
        if now - self._silent_since > self._timeout:
            self._silent_since = now
            raise error or make_error(
                "DEADLINE_EXCEEDED", f"No broker answered for {self._timeout:g} s. Last error: {cause}"
            )

    def _resume(self, position: _Position, error: CatamaranError) -> bool:
        """Where the log can be read, if records before that are gone. Reports them, except at the start."""
        start = int(error.metadata.get("log_start", -1))
        end = int(error.metadata.get("log_end", -1))
        diverged = int(error.metadata.get("diverged_at", -1))
        before, cause = position.next, "deleted"
        if position.is_start:
            resumes_at = start if before == 0 else end
        elif diverged >= 0:
            resumes_at, cause = diverged, "lost"
        else:
            resumes_at = start if start > before else -1
        if resumes_at < 0:
            return False
        position.next = resumes_at
        position.epoch = int(error.metadata.get("diverged_epoch", -1)) if diverged >= 0 else None
        if not position.is_start:
            lost = abs(before - resumes_at)
            self._on_gap(Gap(self._topic, position.partition, cause, before, resumes_at, lost))
        return True

"""Stores records and commits offsets in transactions: all or nothing, and exactly once."""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from typing import Any, NamedTuple

from catamaran import _proto
from catamaran._batch import size_of
from catamaran._brokers import CLIENT_ID, Backoff, Bootstrap, Brokers, Failure, call_seconds
from catamaran.errors import REJECTED, CatamaranError, is_final, make_error
from catamaran.producer import Bytes, HeadersArgument, to_bytes, to_compression, to_headers
from catamaran.security import Security

Request = _proto.TransactRequest

ATTEMPT_SECONDS_MIN = 1.0  # a retry with less time would only turn a clear refusal into an unknown outcome


class Write(NamedTuple):
    """A record to store. Without a `partition`, its key chooses one."""

    topic: str
    value: Bytes | None
    key: Bytes | None = None
    headers: HeadersArgument = ()
    partition: int | None = None
    timestamp_ms: int | None = None


class Processed(NamedTuple):
    """The records of one partition that a transaction has processed.

    offset: the one to commit: that of the last record, plus 1.
    first_offset: that of the first record. If the group is past it, the transaction fails with VERSION_MISMATCH.
    topic_id, leader_epoch: of the last record, if they are known.
    """

    topic: str
    partition: int
    offset: int
    first_offset: int | None = None
    topic_id: bytes = b""
    leader_epoch: int | None = None


class Progress(NamedTuple):
    """The offsets that a transaction commits. Without a `member_id`, the group must have no members."""

    group: str
    partitions: Sequence[Processed]
    member_id: str = ""
    member_epoch: int = 0


class Written(NamedTuple):
    """Where the records of one partition are. Records of others can be between them."""

    topic: str
    partition: int
    first_offset: int
    last_offset: int


def _to_request(records: Iterable[Write], progress: Progress | None) -> tuple[Request, int]:
    """Also returns the size of the records."""
    if isinstance(records, Write):
        raise TypeError("expected a list of Write, and got a single one")
    request, size = Request(), 0
    for one in records:
        key, value = to_bytes(one.key, "key"), to_bytes(one.value, "value")
        pairs = to_headers(one.headers) if one.headers else ()
        headers = [_proto.RecordHeader(key=name, value=content) for name, content in pairs]
        record = {"key": key, "value": value, "headers": headers, "timestamp_ms": one.timestamp_ms}  # saves a copy
        request.records.add(topic=one.topic, partition=one.partition, record=record)
        size += size_of(key, value, pairs)
    if progress is not None:
        request.progress.group = progress.group
        request.progress.member_id, request.progress.member_epoch = progress.member_id, progress.member_epoch
        for topic, partition, offset, first_offset, topic_id, leader_epoch in progress.partitions:
            place = _proto.PartitionOffset(
                topic=topic, topic_id=topic_id, partition=partition, offset=offset, leader_epoch=leader_epoch
            )
            request.progress.partitions.add(next=place, first_offset=first_offset)
    return request, size


def _is_replaced(error: CatamaranError) -> bool:
    return error.reason == "VERSION_MISMATCH" and "last_sequence" in error.metadata


class BaseWriter:
    """All of a writer but its waits, which differ between threads and asyncio."""

    def __init__(
        self,
        bootstrap: Bootstrap,
        name: str,
        *,
        compression: str | None = None,
        timeout: float = 30.0,
        security: Security | None = None,
        client_id: str = CLIENT_ID,
        options: Iterable[tuple[str, Any]] = (),
    ) -> None:
        self.name = name
        self._compression = to_compression(compression)
        self._timeout = timeout
        self._brokers = Brokers(bootstrap, options, security, client_id)
        self._busy = threading.Lock()
        self._last: _proto.GetWriterResponse | None = None  # until it's opened
        self._in_doubt: Request | None = None  # it might be committed
        self._replaced: CatamaranError | None = None  # it stays
        self._on_created()

    @property
    def sequence(self) -> int:
        """The number of the last committed transaction with this name. 0: there is none."""
        return self._opened().sequence

    @property
    def state(self) -> bytes:
        """The state that this transaction has stored."""
        return self._opened().state

    def _on_created(self) -> None:
        """The end of the constructor."""

    def _opened(self) -> _proto.GetWriterResponse:
        if self._last is None:
            raise RuntimeError("the writer isn't open yet: use `async with`, or await its `open`")
        return self._last

    def _fetch_last(self) -> _proto.GetWriterResponse:
        """It waits for a broker."""
        request = _proto.GetWriterRequest(writer=self.name)
        return self._brokers.call("TransactionService/GetWriter", request, _proto.GetWriterResponse, self._timeout)

    @contextlib.contextmanager
    def _transaction(
        self, records: Iterable[Write], progress: Progress | None, state: Bytes | None, timeout: float | None
    ) -> Iterator[Callable[[], list[Written]]]:
        """The block must call the function, which waits. If the block is interrupted, the writer stays in doubt."""
        if not self._busy.acquire(blocking=False):
            raise RuntimeError("a writer takes one transaction at a time")
        try:
            if self._replaced is not None:
                raise self._replaced.with_traceback(None)
            request, size = _to_request(records, progress)
            request.writer, request.sequence, request.compression = self.name, self.sequence + 1, self._compression
            request.state = self.state if state is None else to_bytes(state, "state") or b""
            is_in_doubt = self._in_doubt is not None
            if is_in_doubt and request != self._in_doubt:
                raise self._unknown(request, "This call has other content, and wasn't sent.")
            self._in_doubt = request
            yield partial(self._send, request, size, is_in_doubt, self._timeout if timeout is None else timeout)
            self._last, self._in_doubt = _proto.GetWriterResponse(sequence=request.sequence, state=request.state), None
        except CatamaranError as error:
            if error.outcome == REJECTED:
                self._in_doubt, self._replaced = None, error if _is_replaced(error) else None
            raise
        finally:
            self._busy.release()

    def _send(self, request: Request, size: int, is_in_doubt: bool, timeout: float) -> list[Written]:
        """Raises an error with the outcome `rejected` only if no attempt can have committed the transaction."""
        deadline, limit, backoff = time.monotonic() + timeout, call_seconds(size), Backoff(self._brokers)
        while True:
            started = time.monotonic()
            seconds = min(limit, deadline - started)
            answer = self._brokers.attempt("TransactionService/Transact", request, _proto.TransactResponse, seconds)
            if not isinstance(answer, Failure):
                if answer.duplicate and not is_in_doubt:
                    raise self._committed_by_other(request)
                return [
                    Written(one.topic, one.partition, one.first_offset, one.last_offset) for one in answer.partitions
                ]
            error = answer.error
            # Any other number leaves the doubt: after a lost attempt of this writer, another instance might have
            # continued, or the name might have been forgotten.
            if error and _is_replaced(error) and int(error.metadata["last_sequence"]) == request.sequence:
                raise error
            is_in_doubt = is_in_doubt or answer.is_unknown
            pause = backoff.seconds(error)
            if (error and is_final(error)) or time.monotonic() + pause + ATTEMPT_SECONDS_MIN > deadline:
                if is_in_doubt:
                    raise self._unknown(request, f"Last error: {answer.cause}") from error
                raise answer.after(timeout)
            limit = max(limit, 2 * (time.monotonic() - started))
            time.sleep(pause)

    def _committed_by_other(self, request: Request) -> CatamaranError:
        return make_error(
            "VERSION_MISMATCH",
            f"Another instance of writer {self.name} has committed the same content as transaction {request.sequence}. "
            "Stop one of them.",
            {"writer": self.name, "last_sequence": str(request.sequence)},
        )

    def _unknown(self, request: Request, cause: str) -> CatamaranError:
        return make_error(
            "OUTCOME_UNKNOWN",
            f"Transaction {request.sequence} of writer {self.name} might have been committed. Send the same content "
            f"again, or open the writer again and continue from its state. {cause}",
        )


class Writer(BaseWriter):
    """A named series of transactions. One thread at a time can use it.

    It asks the brokers for `sequence` and `state` of the last transaction with its name. If two writers use one name,
    the slower one fails with VERSION_MISMATCH from then on.

    bootstrap: addresses of brokers, such as "localhost:7400" or a list of them. One that answers is enough.
    name: 1 to 249 bytes. ACLs know it as a transactional id.
    compression: how the brokers compress the records: "gzip", "snappy", "lz4" or "zstd". Default: not at all.
    timeout: for how many seconds a call tries brokers.
    security, client_id, options: as in `Producer`.
    """

    def _on_created(self) -> None:
        try:
            self._last = self._fetch_last()
        except BaseException:
            self.close()
            raise

    def transact(
        self,
        records: Iterable[Write],
        progress: Progress | None = None,
        state: Bytes | None = None,
        *,
        timeout: float | None = None,
    ) -> list[Written]:
        """Stores the records, commits the offsets and replaces the state (None: keeps it), all or nothing.

        Returns one entry for each partition that got records, sorted. After an OutcomeUnknownError or Ctrl-C, the
        writer accepts only the same content again, which then takes effect once.
        """
        with self._transaction(records, progress, state, timeout) as send:
            return send()

    def close(self) -> None:
        self._brokers.close()

    def __enter__(self) -> Writer:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

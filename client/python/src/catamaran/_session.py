"""The records of one topic, and the state of their ProduceSession.

A core: no threads, clock or sockets. Its owner holds a lock, passes the time and the events of the stream, sends what
`take` returns, and completes the futures in the returned results without the lock.

Why nothing is stored twice: a message is sent again only in the session that it was first sent in, where the broker
recognizes its records by their sequences. If that isn't possible, records that might have been stored fail with
OUTCOME_UNKNOWN, and a new session starts with the others.

Why the order holds: messages are sent in the order of their records, and the broker stores none after a gap.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Union

from catamaran import _proto
from catamaran._batch import Batch, DeliveryFuture, Headers, RecordMetadata
from catamaran.errors import REJECTED, CatamaranError, from_message, make_error

Results = list[tuple[DeliveryFuture, Union[RecordMetadata, CatamaranError]]]

UNANSWERED_MAX = 1_000  # the broker reads no more messages than that
UNKNOWN_TOPIC_SECONDS = 1.0  # a topic that was just created might not be known to every broker yet

# Of one record, in every attempt: the other records of its batch are sent without it.
_RECORD_REASONS = {"RECORD_TOO_LARGE", "REQUEST_TOO_LARGE", "INVALID_RECORD", "INVALID_TIMESTAMP"}
# An earlier attempt would have failed in the same way.
_CERTAIN_REASONS = {*_RECORD_REASONS, "INVALID_ARGUMENT", "UNKNOWN_PARTITION"}
# The broker doesn't know the session's producer id or its last records any more.
_LOST_SESSION_REASONS = {"OUT_OF_ORDER_SEQUENCE", "PRODUCER_FENCED", "UNKNOWN_PRODUCER"}
# The first message without an answer wasn't appended, nor later ones for its partition.
_NOT_APPENDED_REASONS = {"NOT_ENOUGH_REPLICAS", "STORAGE_FULL"}
# About the client, not about a message. Before such an end, the broker answers all messages that it has stored.
_ACCESS_REASONS = {"UNAUTHENTICATED", "PERMISSION_DENIED"}


@dataclass
class Limits:
    """What the sessions of one producer share."""

    batch_bytes: int
    linger: float
    delivery_timeout: float
    buffered_bytes: int = 0  # now


class Session:
    def __init__(self, topic: str, limits: Limits) -> None:
        self._topic = topic
        self._limits = limits
        self._open: dict[int | None, Batch] = {}  # take records. Invariant: only None, or only partitions
        self._waiting: deque[Batch] = deque()  # to be sent next, in this order
        self._sent: deque[Batch] = deque()  # without an answer, in the order of their ids
        self._sent_bytes = 0
        self._retries: list[Batch] = []  # come before `_sent` when the stream has ended
        self._resume: _proto.ProduceSessionResume | None = None
        self._next_id = 0
        self._window_bytes = 0
        self._is_open = False  # whether the stream takes messages
        self._has_opened = False  # whether it did
        self._is_lost = False  # the broker can't continue the session
        self._alone = 0  # so many messages are sent one at a time, to find the one that the broker rejects
        self._last_error: CatamaranError | None = None
        self.trouble = ""  # why the last stream ended, if the broker gave no reason. Its owner sets it
        self._unknown_since: float | None = None
        self._progress_at = 0.0

    # ---- records ----

    def add(
        self,
        now: float,
        key: bytes | None,
        value: bytes | None,
        headers: Headers,
        partition: int | None,
        timestamp_ms: int | None,
        size: int,
    ) -> tuple[DeliveryFuture, bool]:
        """Returns the record's future, and whether there is something new to send."""
        batch = self._open.get(partition)
        is_news = batch is None
        if batch is None:
            if self._open and (partition is None or None in self._open):
                self.seal()  # else a later record could overtake an earlier one of its partition
        elif batch.bytes + size > self._limits.batch_bytes:
            self._waiting.append(self._open.pop(partition))
            batch, is_news = None, True
        if batch is None:
            batch = self._open[partition] = Batch(partition, now, now + self._limits.delivery_timeout)
        future = batch.add(key, value, headers, timestamp_ms, size)
        self._limits.buffered_bytes += size
        return future, is_news

    def seal(self) -> None:
        """Sends the records so far without waiting for more."""
        self._waiting.extend(self._open.values())
        self._open.clear()

    def has_records(self) -> bool:
        return bool(self._open or self._waiting or self._sent)

    def pending(self) -> list[DeliveryFuture]:
        batches = [*self._retries, *self._sent, *self._waiting, *self._open.values()]
        return [future for batch in batches for future in batch.futures]

    # ---- the stream ----

    def begin(self, now: float) -> _proto.ProduceSessionResume | None:
        """A stream starts. Returns the state to resume."""
        self._progress_at = now
        self._has_opened = False
        return self._resume

    def take(self, now: float) -> tuple[_proto.ProduceSessionRequest | None, float | None]:
        """The next message. If there is none yet: after how many seconds to ask again, or None after the next event."""
        if not self._is_open or (self._sent and (self._alone or len(self._sent) >= UNANSWERED_MAX)):
            return None, None
        if not self._waiting:
            if not self._open:
                return None, None
            oldest = next(iter(self._open.values()))
            wait = oldest.created + self._limits.linger - now
            if self._sent and wait > 0:
                return None, wait
            self._waiting.append(self._open.pop(oldest.partition))
        if self._sent and self._sent_bytes + self._waiting[0].bytes > self._window_bytes:
            return None, None
        batch = self._waiting.popleft()
        if batch.message_id not in (None, self._next_id) and batch.depends_on_id():
            assert self._resume is not None
            parts = batch.by_partition(self._resume.partition_count)
            self._limits.buffered_bytes += sum(part.bytes for part in parts) - batch.bytes
            self._waiting.extendleft(reversed(parts))
            batch = self._waiting.popleft()
        if not self._sent:
            self._progress_at = now
        batch.message_id = batch.request.send.message_id = self._next_id
        self._next_id += 1
        self._sent.append(batch)
        self._sent_bytes += batch.bytes
        return batch.request, None

    def on_response(self, response: _proto.ProduceSessionResponse, now: float) -> Results:
        self._progress_at = now
        self.trouble = ""
        results: Results = []
        if response.message_id == -1:
            self._is_open = self._has_opened = True
            self._unknown_since = None
            self._window_bytes = response.window_bytes
            self._next_id = response.resume.next_message_id
        elif not self._sent:
            return results  # of a session that was given up
        else:
            self._on_answer(self._sent.popleft(), response, results)
        self._resume = response.resume
        return results

    def _on_answer(self, batch: Batch, response: _proto.ProduceSessionResponse, results: Results) -> None:
        self._sent_bytes -= batch.bytes
        self._alone = max(0, self._alone - 1)
        self._last_error = None
        topic, futures = self._topic, batch.futures
        for result in response.results:
            if result.HasField("error"):
                self._is_open = False  # the broker ends the stream after this answer
                self._refuse(batch, result.record_indexes, result.partition, from_message(result.error), results)
                continue
            partition, offset = result.partition, result.receipt.base_offset
            step = 0 if offset < 0 else 1
            for index in result.record_indexes:
                results.append((futures[index], RecordMetadata(topic, partition, offset)))
                offset += step
        self._limits.buffered_bytes -= batch.bytes

    def _refuse(
        self, batch: Batch, indexes: Sequence[int], partition: int | None, error: CatamaranError, results: Results
    ) -> None:
        """Records that weren't stored: sends them again where that can help."""
        parts: list[Batch] = []
        if error.reason in _LOST_SESSION_REASONS:
            self._is_lost = True
            if not batch.in_doubt:
                parts = [batch.part(indexes, partition)]
        elif error.reason in _RECORD_REASONS and len(indexes) > 1:
            parts = batch.halves(indexes, partition)
            for part in parts:
                part.in_doubt = False
        if parts:
            self._limits.buffered_bytes += sum(part.bytes for part in parts)
            self._retries += parts
            return
        if batch.in_doubt and error.reason not in _CERTAIN_REASONS:
            error = self._unknown(str(error))
        results += [(batch.futures[index], error) for index in indexes]

    def on_end(self, error: CatamaranError | None, now: float) -> Results:
        """The stream has ended. `error` is None if the broker gave no reason."""
        if error is not None and (error.reason in _ACCESS_REASONS or error.reason == "TLS_FAILED"):
            while self._sent and error.reason in _ACCESS_REASONS:
                self._waiting.appendleft(self._sent.pop())
            self._last_error = error
            results = self._fail_all(error)
            self._last_error = None
            return results
        results = []
        self._is_open = False
        sent, self._sent, self._sent_bytes = self._sent, deque(), 0
        is_final = error is not None and error.outcome == REJECTED and not error.retriable
        if error is not None and sent and is_final:
            if len(sent) > 1:
                self._alone = len(sent)
            else:
                batch = sent.popleft()
                self._limits.buffered_bytes -= batch.bytes
                self._refuse(batch, range(len(batch.futures)), batch.partition, error, results)
        self._doubt(sent, error)
        self._waiting.extendleft(reversed([*self._retries, *sent]))
        self._retries = []
        if self._is_lost:
            self._give_up(results)
        if error is not None and is_final and not self._has_opened:
            self._on_rejected_open(error, now, results)
        if error is not None:
            self._last_error = error
        return results

    def _doubt(self, sent: deque[Batch], error: CatamaranError | None) -> None:
        """Notes which messages without an answer might have been stored."""
        count = self._resume.partition_count if self._resume else 1
        rejected = None
        if sent and error is not None and error.reason in _NOT_APPENDED_REASONS:
            rejected = sent[0].only_partition(count)
        for batch in sent:
            if rejected is None or batch.only_partition(count) != rejected:
                batch.in_doubt = True

    def _on_rejected_open(self, error: CatamaranError, now: float, results: Results) -> None:
        if error.reason == "UNKNOWN_TOPIC":
            if self._unknown_since is None:
                self._unknown_since = now
            if now - self._unknown_since < UNKNOWN_TOPIC_SECONDS:
                return
        if self._resume is not None:
            self._give_up(results)  # and the others get a new session
            return
        self.seal()
        while self._waiting:
            self._fail(self._waiting.popleft(), error, results)

    # ---- time ----

    def is_stuck(self, now: float, timeout: float) -> bool:
        """Whether the broker has been silent for too long. Another one might answer."""
        return (not self._is_open or bool(self._sent)) and now - self._progress_at > timeout

    def expire(self, now: float) -> tuple[Results, bool]:
        """Fails records whose delivery timeout has passed. Returns also whether the stream must be canceled."""
        results: Results = []
        ends = False
        while self._sent or self._waiting:
            oldest = self._sent[0] if self._sent else self._waiting[0]
            if oldest.deadline > now:
                break
            if self._sent or oldest.in_doubt:
                self._give_up(results)
                ends = True
            else:
                self._fail(self._waiting.popleft(), self._timeout_error(), results)
        for batch in list(self._open.values()):
            if batch.deadline <= now:
                self._fail(self._open.pop(batch.partition), self._timeout_error(), results)
        return results, ends

    def give_up_all(self) -> Results:
        """For a producer that is closed before all its records have a result."""
        return self._fail_all(
            make_error("DEADLINE_EXCEEDED", "The producer was closed before it could send the record.")
        )

    def _fail_all(self, error: CatamaranError) -> Results:
        """`error` is for the records that surely weren't stored."""
        results: Results = []
        self.seal()
        self._give_up(results)
        while self._waiting:
            self._fail(self._waiting.popleft(), error, results)
        return results

    def _give_up(self, results: Results) -> None:
        """Ends the session. Records that might have been stored can't be sent again in another one."""
        cause = str(self._last_error) if self._last_error else self.trouble
        error = self._unknown(cause or "no broker acknowledged them in time")
        others: deque[Batch] = deque()
        for batch in self._sent:
            batch.in_doubt = True
        for batch in [*self._retries, *self._sent, *self._waiting]:
            if batch.in_doubt:
                self._fail(batch, error, results)
            else:
                batch.message_id = None
                others.append(batch)
        self._waiting, self._sent, self._retries = others, deque(), []
        self._sent_bytes = self._alone = 0
        self._resume = None
        self._is_open = self._is_lost = False

    def _fail(self, batch: Batch, error: CatamaranError, results: Results) -> None:
        self._limits.buffered_bytes -= batch.bytes
        results += [(future, error) for future in batch.futures]

    def _timeout_error(self) -> CatamaranError:
        if self._last_error is not None and self._last_error.outcome == REJECTED:
            return self._last_error
        seconds = f"{self._limits.delivery_timeout:g}"
        text = f"No broker accepted records for {self._topic} within {seconds} s."
        return make_error("DEADLINE_EXCEEDED", f"{text} Last error: {self.trouble}" if self.trouble else text)

    def _unknown(self, cause: str) -> CatamaranError:
        # The broker's verdict and advice concern only the last attempt. An earlier one got no answer.
        cause = cause.partition(" The request was rejected")[0]
        return make_error(
            "OUTCOME_UNKNOWN",
            f"The records for {self._topic} might have been stored. Read the topic before you send them again. "
            f"Cause: {cause}",
        )

"""The records of one topic, and the state of their ProduceSession.

A core: no threads, clock or sockets. Its owner holds a lock, passes the time and the events of the stream, sends what
`take` returns, and completes the futures in the returned results.

Why nothing is stored twice: a message is sent again only in the session that it was first sent in, and with the same
partition count. There, the broker recognizes its records by their sequences. If that isn't possible, records that
might have been stored fail with OUTCOME_UNKNOWN, and a new session starts with the others.

A message is *in doubt* if an earlier attempt might have stored it, or still might. Its sequences must then stay the
same, so the session also ends when records fail in that message or before it. A refusal says nothing about earlier
attempts: the broker checks records against the time and the topic's current settings before it looks for a duplicate.

Why the order holds: messages are sent in the order of their records, and the broker stores none after a gap.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import chain, count, repeat

from catamaran import _proto
from catamaran._batch import Batch, Headers, encode
from catamaran._delivery import DeliveryFuture, RecordMetadata
from catamaran._delivery import Results as Results
from catamaran.errors import ACCESS_REASONS, REJECTED, CatamaranError, from_message, is_final, make_error

UNANSWERED_MAX = 1_000  # the broker reads no more messages than that
UNKNOWN_TOPIC_SECONDS = 1.0  # a topic that was just created might not be known to every broker yet
LAST_ATTEMPT_SECONDS = 1.0  # a later retry of a rejected batch could only make its outcome unknown

# Of one record: the other records of its batch are sent without it.
_RECORD_REASONS = {"RECORD_TOO_LARGE", "REQUEST_TOO_LARGE", "INVALID_RECORD", "INVALID_TIMESTAMP"}
# With a broker of 0.2, these count for earlier attempts too, since all messages behind a refused one are in doubt.
_CERTAIN_REASONS = {*_RECORD_REASONS, "INVALID_ARGUMENT", "UNKNOWN_PARTITION"}
# The broker doesn't know the session's producer id or its last records any more.
_LOST_SESSION_REASONS = {"OUT_OF_ORDER_SEQUENCE", "PRODUCER_FENCED", "UNKNOWN_PRODUCER"}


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
        self._results: Results = []  # that the owner doesn't have yet
        self._resume: _proto.ProduceSessionResume | None = None
        self._partition_count = 0  # the highest that the session has heard of
        self._next_id = 0
        self._opened: _proto.ProduceSessionResponse | None = None  # the stream's answer to `open`
        self._maybe_stored: set[int] | None = None  # from the stream's last notice
        self._has_stream = False
        self._is_open = False  # whether the stream takes messages
        self._is_abandoned = False  # the stream belongs to a session that was given up
        self._lost_by: CatamaranError | None = None  # the refusal after which the session can't continue
        self._alone = 0  # so many messages are sent one at a time, to find the one that an older broker rejects
        self._last_error: CatamaranError | None = None
        self._trouble = ""  # why the last stream ended, if the broker gave no reason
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
        pieces = encode(key, value, headers, timestamp_ms)
        future = DeliveryFuture()
        limits = self._limits
        batch = self._open.get(partition)
        is_news = False
        if batch is None or batch.bytes + size > limits.batch_bytes:
            batch, is_news = self._start_batch(now, partition), True
        batch.bytes += size
        limits.buffered_bytes += size
        batch.pieces += pieces
        batch.futures.append(future)
        return future, is_news

    def _start_batch(self, now: float, partition: int | None) -> Batch:
        batch = Batch(partition, now, now + self._limits.delivery_timeout)
        if partition is None or None in self._open:
            self.seal()  # else a later record could overtake an earlier one of its partition
        elif partition in self._open:
            self._waiting.append(self._open.pop(partition))
        self._open[partition] = batch
        return batch

    def seal(self) -> None:
        """Sends the records so far without waiting for more."""
        self._waiting.extend(self._open.values())
        self._open.clear()

    def has_records(self) -> bool:
        return bool(self._open or self._waiting or self._sent)

    def pending(self) -> list[DeliveryFuture]:
        futures = [future for future, _ in self._results]
        for batch in [*self._retries, *self._sent, *self._waiting, *self._open.values()]:
            futures += batch.futures
        return futures

    # ---- the stream ----

    def begin(self, now: float) -> _proto.ProduceSessionResume | None:
        """A stream starts. Returns the state to resume."""
        self._progress_at = now
        self._has_stream = True
        return self._resume

    def take(self, now: float) -> tuple[Batch | None, float | None]:
        """The next message. If there is none yet: after how many seconds to ask again, or None after the next event."""
        if not self._is_open or (self._sent and (self._alone or len(self._sent) >= UNANSWERED_MAX)):
            return None, None
        assert self._opened is not None
        while True:
            if not self._waiting:
                if not self._open:
                    return None, None
                oldest = next(iter(self._open.values()))
                wait = oldest.created + self._limits.linger - now
                if self._sent and wait > 0:
                    return None, wait
                self._waiting.append(self._open.pop(oldest.partition))
            if self._sent and self._sent_bytes + self._waiting[0].bytes > self._opened.window_bytes:
                return None, None
            batch = self._waiting.popleft()
            if self._prepare(batch, self._opened.message_bytes_max, now):
                break
            if not self._is_open:
                return None, None
        if not self._sent:
            self._progress_at = now
        batch.message_id = self._next_id
        batch.partition_count = batch.partition_count or self._partition_count
        self._next_id += 1
        self._sent.append(batch)
        self._sent_bytes += batch.bytes
        return batch, None

    def _replace(self, batch: Batch, parts: list[Batch]) -> list[Batch]:
        self._limits.buffered_bytes += sum(part.bytes for part in parts) - batch.bytes
        return parts

    def _prepare(self, batch: Batch, bytes_max: int, now: float) -> bool:
        """Whether the batch can be sent as it is. Otherwise it fails, or its parts are next."""
        is_late = batch.deadline - now < min(LAST_ATTEMPT_SECONDS, self._limits.delivery_timeout / 10)
        was_rejected = self._last_error is not None and self._last_error.outcome == REJECTED
        if is_late and was_rejected and not batch.in_doubt and not self._sent:
            self._time_out(batch)
        elif batch.message_id not in (None, self._next_id) and batch.depends_on_id():
            self._waiting.extendleft(reversed(self._replace(batch, batch.by_partition())))
        elif batch.partition_count or not bytes_max or not batch.is_larger_than(bytes_max):
            return True
        elif len(batch.futures) > 1:
            halves = batch.halves(range(len(batch.futures)), batch.partition)
            self._waiting.extendleft(reversed(self._replace(batch, halves)))
        else:
            text = f"The record for {self._topic} is too large: a request can have at most {bytes_max} bytes."
            self._drop(batch, make_error("REQUEST_TOO_LARGE", text))
        return False

    def on_response(self, response: _proto.ProduceSessionResponse, now: float) -> Results:
        if self._is_abandoned:
            return []
        self._progress_at = now
        self._trouble = ""
        self._partition_count = max(self._partition_count, response.partition_count, response.resume.partition_count)
        if response.message_id == -1:
            self._opened, self._is_open = response, True
            self._unknown_since = None
            self._next_id = response.resume.next_message_id
        elif response.message_id >= 0:
            self._on_answer(self._sent.popleft(), response)
        elif response.HasField("end"):
            self._is_open = False
            self._maybe_stored = set(response.end.maybe_stored)
        if response.HasField("resume"):
            self._resume = response.resume
        return self._take_results()

    def _on_answer(self, batch: Batch, response: _proto.ProduceSessionResponse) -> None:
        self._sent_bytes -= batch.bytes
        self._limits.buffered_bytes -= batch.bytes
        self._alone = max(0, self._alone - 1)
        self._last_error = None
        for result in response.results:
            if result.HasField("error"):
                self._is_open = False  # the broker ends the stream after this answer
                self._refuse(batch, result.record_indexes, result.partition, from_message(result.error))
                continue
            futures, offset = batch.futures, result.receipt.base_offset
            if len(result.record_indexes) < len(futures):
                futures = [futures[index] for index in result.record_indexes]
            places = zip(repeat(self._topic), repeat(result.partition), repeat(-1) if offset < 0 else count(offset))
            self._results += zip(futures, map(tuple.__new__, repeat(RecordMetadata), places))

    def _refuse(self, batch: Batch, indexes: Sequence[int], partition: int | None, error: CatamaranError) -> None:
        """Records that this attempt hasn't stored: sends them again where that can help."""
        assert self._opened is not None
        is_certain = error.reason in _CERTAIN_REASONS and not self._opened.alive_interval_ms
        if error.reason in _LOST_SESSION_REASONS or (not is_certain and (batch.in_doubt or self._has_doubt())):
            self._lost_by = error
        if batch.in_doubt and not is_certain:
            parts, error = [], self._unknown(str(error))
        elif error.reason in _LOST_SESSION_REASONS:
            parts = [batch.part(indexes, partition)]
        else:
            parts = batch.halves(indexes, partition) if error.reason in _RECORD_REASONS and len(indexes) > 1 else []
        for part in parts:
            part.in_doubt = False
            self._limits.buffered_bytes += part.bytes
        self._retries += parts
        if not parts:
            self._fail([batch.futures[index] for index in indexes], error)

    def _has_doubt(self) -> bool:
        return any(batch.in_doubt for batch in chain(self._sent, self._waiting))

    def note_trouble(self, cause: str, is_unreachable: bool) -> None:
        """A stream has failed without a reason. A broker's last error says more, until no broker can be reached."""
        self._trouble = cause
        if is_unreachable:
            self._last_error = None

    def on_end(self, error: CatamaranError | None, now: float) -> Results:
        """The stream has ended. `error` is None if the broker gave no reason."""
        opened, maybe_stored = self._opened, self._maybe_stored
        if error is not None and self._sent and opened is not None and not opened.alive_interval_ms:
            maybe_stored = self._infer_end(error)
        for batch in self._sent:
            batch.in_doubt = batch.in_doubt or maybe_stored is None or batch.message_id in maybe_stored
        self._waiting.extendleft(reversed([*self._retries, *self._sent]))
        self._sent, self._sent_bytes, self._retries = deque(), 0, []
        was_abandoned = self._is_abandoned
        self._opened = self._maybe_stored = None
        self._has_stream = self._is_open = self._is_abandoned = False
        self._last_error = error or self._last_error
        if self._lost_by is not None:
            self._give_up()
        if error is not None and error.reason in ACCESS_REASONS:
            self._fail_all(error)
        elif error is not None and is_final(error) and opened is None and not was_abandoned:
            self._on_rejected_open(error, now)
        return self._take_results()

    def _infer_end(self, error: CatamaranError) -> set[int] | None:
        """A broker of 0.2 sends no notice. Returns the ids that might be stored, if its error shows them."""
        if error.reason in ACCESS_REASONS:  # it has answered all that it has stored
            return set()
        if error.reason in ("NOT_ENOUGH_REPLICAS", "STORAGE_FULL"):  # about the first message, and its partition
            first = self._sent[0].partitions().keys()
            others = [batch for batch in self._sent if len(first) > 1 or batch.partitions().keys() != first]
            return {batch.message_id or 0 for batch in others}
        if is_final(error) and len(self._sent) > 1:  # about one of the messages
            self._alone = len(self._sent)
        elif is_final(error):
            batch = self._sent.pop()
            self._limits.buffered_bytes -= batch.bytes
            self._refuse(batch, range(len(batch.futures)), batch.partition, error)
        return None

    def _on_rejected_open(self, error: CatamaranError, now: float) -> None:
        if error.reason == "UNKNOWN_TOPIC":
            if self._unknown_since is None:
                self._unknown_since = now
            if now - self._unknown_since < UNKNOWN_TOPIC_SECONDS:
                return
        if self._resume is not None:
            self._give_up()  # and the others get a new session
        else:
            self._fail_all(error)

    # ---- time ----

    def is_stuck(self, now: float, timeout: float) -> bool:
        """Whether a broker has let records wait for too long without a response. Another one might answer."""
        is_old = self._opened is not None and not self._opened.alive_interval_ms
        is_awaited = self._opened is None or (is_old and (bool(self._sent) or not self._is_open))
        return self._has_stream and is_awaited and now - self._progress_at > timeout

    def expire(self, now: float) -> tuple[Results, bool]:
        """Fails records whose delivery timeout has passed. Returns also whether the stream must be canceled."""
        while self._sent or self._waiting:
            oldest = self._sent[0] if self._sent else self._waiting[0]
            if oldest.deadline > now:
                break
            if self._sent or oldest.in_doubt:
                self._give_up()
            else:
                self._time_out(self._waiting.popleft())
        for batch in list(self._open.values()):
            if batch.deadline <= now:
                self._drop(self._open.pop(batch.partition), self._timeout_error())
        return self._take_results(), self._is_abandoned

    def _time_out(self, batch: Batch) -> None:
        """The first waiting batch, which isn't in doubt."""
        self._drop(batch, self._timeout_error())
        if self._has_doubt():
            self._give_up()

    def give_up_all(self) -> Results:
        """For a producer that is closed before all its records have a result."""
        self._fail_all(make_error("DEADLINE_EXCEEDED", "The producer was closed before it could send the record."))
        return self._take_results()

    def _fail_all(self, error: CatamaranError) -> None:
        """`error` is for the records that surely weren't stored."""
        self.seal()
        self._give_up()
        while self._waiting:
            self._drop(self._waiting.popleft(), error)
        self._last_error = self._unknown_since = None

    def _give_up(self) -> None:
        """Ends the session. Records that might have been stored can't be sent again in another one."""
        cause = str(self._lost_by or self._last_error or self._trouble)
        error = self._unknown(cause or "no broker acknowledged them in time")
        others: deque[Batch] = deque()
        for batch in self._sent:
            batch.in_doubt = True
        for batch in [*self._retries, *self._sent, *self._waiting]:
            if batch.in_doubt:
                self._drop(batch, error)
            else:
                batch.message_id, batch.partition_count = None, 0
                others.append(batch)
        self._waiting, self._sent, self._retries = others, deque(), []
        self._sent_bytes = self._alone = self._partition_count = 0
        self._resume = self._lost_by = None
        self._is_open, self._is_abandoned = False, self._has_stream

    def _drop(self, batch: Batch, error: CatamaranError) -> None:
        self._limits.buffered_bytes -= batch.bytes
        self._fail(batch.futures, error)

    def _fail(self, futures: list[DeliveryFuture], error: CatamaranError) -> None:
        self._results += zip(futures, repeat(error))

    def _take_results(self) -> Results:
        results, self._results = self._results, []
        return results

    def _timeout_error(self) -> CatamaranError:
        if self._last_error is not None and self._last_error.outcome == REJECTED:
            return self._last_error
        seconds = f"{self._limits.delivery_timeout:g}"
        text = f"No broker accepted records for {self._topic} within {seconds} s."
        return make_error("DEADLINE_EXCEEDED", f"{text} Last error: {self._trouble}" if self._trouble else text)

    def _unknown(self, cause: str) -> CatamaranError:
        # The broker's verdict and advice concern only the last attempt. An earlier one got no answer.
        cause = cause.partition(" The request was rejected")[0]
        return make_error(
            "OUTCOME_UNKNOWN",
            f"The records for {self._topic} might have been stored. Read the topic before you send them again. "
            f"Cause: {cause}",
        )

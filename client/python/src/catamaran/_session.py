"""The state of one ProduceSession, and the records of the partitions that belong to it.

A core: no threads, clock or sockets. Its owner holds a lock, passes the time and the events of the stream, sends what
`take` returns, and completes the futures in the returned results.

Why nothing is stored twice: a message that might have been stored is sent again only in the session that it was first
sent in. There, the broker recognizes its records by their sequences. If that isn't possible, these records fail with
OUTCOME_UNKNOWN, and a new session starts with the others.

A message is *in doubt* if an earlier attempt might have stored it, or still might. Its sequences must then stay the
same, so the session also ends when records fail in that message or before it in its partition. A refusal says nothing
about earlier attempts: the broker checks records against the time and the topic's current settings before it looks for
a duplicate.

Why the order holds: each message names its partition, a partition's messages are sent in the order of their records,
and the broker stores none after a missing one. Between partitions, neither messages nor answers have an order.
"""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass
from itertools import chain, count, repeat

from catamaran import _proto
from catamaran._batch import Batch
from catamaran._delivery import DeliveryFuture, RecordMetadata, Results
from catamaran._lane import Lane
from catamaran.errors import ACCESS_REASONS, REJECTED, CatamaranError, from_message, is_final, make_error

UNANSWERED_MAX = 1_000  # the broker reads no more messages than that
UNKNOWN_TOPIC_SECONDS = 1.0  # a topic that was just created might not be known to every broker yet
LAST_ATTEMPT_SECONDS = 1.0  # a later retry of a rejected batch could only make its outcome unknown
RAISED_MESSAGE_BYTES_MAX = 104 << 20  # what the cluster's limits.batch_bytes can raise a broker's limit to
REST_SECONDS = 0.2  # after a partition's error has ended a stream, the next one is for the others that long

# Of one record: the other records of its batch are sent without it.
_RECORD_REASONS = {"RECORD_TOO_LARGE", "REQUEST_TOO_LARGE", "INVALID_RECORD", "INVALID_TIMESTAMP"}
# The broker doesn't know the session's producer id or its last records any more.
_LOST_SESSION_REASONS = {"OUT_OF_ORDER_SEQUENCE", "PRODUCER_FENCED", "UNKNOWN_PRODUCER"}


@dataclass
class Limits:
    """What the sessions of one producer share."""

    batch_bytes: int | None  # None: as much as the topic takes
    linger: float
    delivery_timeout: float
    leader_streams: int = 0  # so many more can be opened
    buffered_bytes: int = 0  # now


def _sendable_bytes_max(opened: _proto.ProduceSessionResponse) -> int:
    """A broker's limit can change while the stream lasts, so the broker decides.

    A message above the window travels alone, so a refusal has only one explanation.
    """
    limit = opened.message_bytes_max
    return max(limit, RAISED_MESSAGE_BYTES_MAX) if limit > opened.window_bytes else limit


class Session:
    def __init__(self, topic: str, limits: Limits) -> None:
        self.opened: _proto.ProduceSessionResponse | None = None  # the stream's answer to `open`
        self.is_abandoned = False  # the stream belongs to a session that was given up, and must be canceled
        self._topic = topic
        self._limits = limits
        # In the order of their turns. The lane None has records whose partition isn't chosen yet.
        self._lanes: dict[int | None, Lane] = {}  # Invariant: none is empty
        self._leaving: set[int] = set()  # these partitions send nothing new, so that they can move
        self._sent: dict[int, Batch] = {}  # without an answer, by id. Invariant: those in the lanes' `sent`
        self._sent_bytes = 0
        self._results: Results = []  # that the owner doesn't have yet
        self._resume: _proto.ProduceSessionResume | None = None
        self._next_id = 0
        self._maybe_stored: set[int] | None = None  # from the stream's last notice
        self._has_stream = False
        self._is_open = False  # whether the stream takes messages
        self._lost_by: CatamaranError | None = None  # the refusal after which the session can't continue
        self._trouble = ""  # why the last stream ended, if the broker gave no reason
        self._unknown_since: float | None = None
        self._begun_at = 0.0  # of the stream

    # ---- records ----

    def batch_with_room(self, partition: int | None, size: int, batch_bytes: int) -> Batch | None:
        """The partition's open batch, if a record of this size fits into it."""
        lane = self._lanes.get(partition)
        batch = None if lane is None else lane.open
        return batch if batch is not None and batch.bytes + size <= batch_bytes else None

    def start_batch(self, partition: int | None, now: float) -> Batch:
        """The owner must add a record to it, and count its bytes in the buffer."""
        batch = Batch(partition, now, now + self._limits.delivery_timeout)
        lane = self._lanes.get(partition) or self._lanes.setdefault(partition, Lane())
        lane.seal()
        lane.open = batch
        return batch

    def seal(self) -> None:
        """Sends the records so far without waiting for more."""
        for lane in self._lanes.values():
            lane.seal()

    def has_records(self) -> bool:
        return bool(self._lanes)

    def is_stalled(self, partition: int) -> bool:
        """Whether a new record of this partition would have to wait for earlier ones."""
        lane = self._lanes.get(partition)
        return lane is not None and (partition in self._leaving or lane.is_stalled())

    def pending(self) -> list[DeliveryFuture]:
        futures = [future for future, _ in self._results]
        for batch in chain.from_iterable(self._lanes.values()):
            futures += batch.futures
        return futures

    # ---- moves between sessions ----

    def hand_over(self, partition: int, successor: Session) -> bool:
        """Moves a partition with its records. False if it's too early: then it sends no new message until `keep`."""
        lane = self._lanes.get(partition)
        if lane is not None and not lane.can_move():
            if partition not in self._leaving:
                lane.seal()  # so that records without a key go elsewhere
            self._leaving.add(partition)
            return False
        if lane is not None:
            successor._lanes[partition] = self._lanes.pop(partition)
        self._leaving.discard(partition)
        return True

    def keep(self, partition: int) -> None:
        self._leaving.discard(partition)

    def withdraw(self) -> list[Batch]:
        """Removes all batches. None of them can be sent or in doubt."""
        lanes, self._lanes = self._lanes.values(), {}
        assert all(lane.can_move() for lane in lanes)
        return list(chain.from_iterable(lanes))

    def start_over(self) -> None:
        """The next stream gets a new producer id. Only without records."""
        assert not self._lanes
        self._resume = None

    # ---- the stream ----

    def begin(self, now: float) -> _proto.ProduceSessionResume | None:
        """A stream starts. Returns the state to resume."""
        self._begun_at = now
        self._has_stream = True
        return self._resume

    def take(self, now: float) -> tuple[Batch | None, float | None]:
        """The next message. If there is none yet: after how many seconds to ask again, or None after the next event."""
        while self._is_open and len(self._sent) < UNANSWERED_MAX:
            assert self.opened is not None
            lane, wait = self._next_lane(now)
            if lane is None:
                return None, wait
            batch = lane.waiting[0] if lane.waiting else lane.open
            assert batch is not None
            if self._sent and self._sent_bytes + batch.bytes > self.opened.window_bytes:
                break
            if batch is lane.open:
                lane.seal()
            if self._prepare(lane, _sendable_bytes_max(self.opened), now):
                return self._send(lane), None
        return None, None

    def _next_lane(self, now: float) -> tuple[Lane | None, float | None]:
        """The first one that can send. Else the seconds until one can."""
        linger = self._limits.linger if self._sent else 0
        waits = []
        for partition, lane in self._lanes.items():
            due_at = lane.due_at(linger)
            if due_at is None or (partition in self._leaving and not any(one.in_doubt for one in lane.waiting)):
                continue
            if due_at <= now:
                return lane, None
            waits.append(due_at - now)
        return None, min(waits, default=None)

    def _prepare(self, lane: Lane, bytes_max: int, now: float) -> bool:
        """Whether the first waiting batch can be sent as it is. Otherwise it fails, or its halves are next."""
        batch = lane.waiting[0]
        is_late = batch.deadline - now < min(LAST_ATTEMPT_SECONDS, self._limits.delivery_timeout / 10)
        was_rejected = lane.error is not None and lane.error.outcome == REJECTED
        if is_late and was_rejected and not batch.in_doubt and not lane.sent:
            self._fail_first(lane, self._timeout_error(lane))
        elif not batch.is_larger_than(bytes_max) or batch.in_doubt:
            return True
        elif len(batch.futures) > 1:
            lane.waiting.extendleft(reversed(lane.waiting.popleft().halves()))
        else:
            text = f"The record for {self._topic} is too large: a request can have at most {bytes_max} bytes."
            self._fail_first(lane, make_error("REQUEST_TOO_LARGE", text))
        return False

    def _send(self, lane: Lane) -> Batch:
        batch = self._sent[self._next_id] = lane.waiting.popleft()
        assert batch.partition is not None
        batch.message_id = self._next_id
        self._next_id += 1
        self._sent_bytes += batch.bytes
        lane.sent.append(batch)
        self._lanes[batch.partition] = self._lanes.pop(batch.partition)  # the others are next
        return batch

    def on_response(self, response: _proto.ProduceSessionResponse) -> Results:
        if self.is_abandoned:
            return []
        self._trouble = ""
        if response.message_id == -1:
            self.opened, self._is_open = response, True
            self._unknown_since = None
            self._next_id = response.resume.next_message_id
        elif response.message_id >= 0:
            (result,) = response.results
            error = from_message(result.error) if result.HasField("error") else None
            self._conclude(response.message_id, error or result.receipt.base_offset)
        elif response.HasField("end"):
            self._maybe_stored = set(response.end.maybe_stored)
        if response.HasField("resume"):
            self._resume = response.resume
        return self._take_results()

    def _conclude(self, message_id: int, outcome: int | CatamaranError) -> None:
        """A message was stored at this offset, or was refused."""
        batch = self._sent.pop(message_id)
        self._sent_bytes -= batch.bytes
        lane = self._lanes[batch.partition]
        lane.sent.remove(batch)
        lane.error = None
        if isinstance(outcome, CatamaranError):
            self._is_open = False  # the broker ends the stream
            self._refuse(lane, batch, outcome)
        else:
            self._limits.buffered_bytes -= batch.bytes
            places = zip(repeat(self._topic), repeat(batch.partition), repeat(-1) if outcome < 0 else count(outcome))
            self._results += zip(batch.futures, map(tuple.__new__, repeat(RecordMetadata), places))
        if lane.is_empty():
            del self._lanes[batch.partition]

    def _refuse(self, lane: Lane, batch: Batch, error: CatamaranError) -> None:
        """This attempt hasn't stored the records: sends them again where that can help."""
        if error.reason in _LOST_SESSION_REASONS or batch.in_doubt or lane.has_doubt():
            self._lost_by = error
        if batch.in_doubt:
            self._drop(batch, self._unknown(str(error)))
        elif error.reason in _LOST_SESSION_REASONS:
            lane.retries.append(batch)
        elif error.reason in _RECORD_REASONS and len(batch.futures) > 1:
            lane.retries += batch.halves()
        else:
            self._drop(batch, error)

    def note_trouble(self, cause: str, is_unreachable: bool) -> None:
        """A stream has failed without a reason. A broker's last error says more, until no broker can be reached."""
        self._trouble = cause
        if is_unreachable:
            for lane in self._lanes.values():
                lane.error = None

    def on_end(self, error: CatamaranError | None, now: float) -> Results:
        """The stream has ended. `error` is None if the broker gave no reason."""
        opened, maybe_stored = self.opened, self._maybe_stored
        if error is not None and error.reason == "REQUEST_TOO_LARGE" and len(self._sent) == 1 and not maybe_stored:
            self._conclude(min(self._sent), error)  # a message that the broker doesn't read gets no answer or notice
            error = None  # it isn't about the other records
        for message_id, batch in self._sent.items():
            batch.in_doubt = batch.in_doubt or maybe_stored is None or message_id in maybe_stored
        self._sent, self._sent_bytes = {}, 0
        culprit = error.metadata.get("partition") if error and opened else None
        for partition, lane in self._lanes.items():
            lane.rewind()
            lane.error = error or lane.error
            if culprit in (f"{partition}", f"{self._topic}-{partition}"):
                lane.rests_until = now + REST_SECONDS
        was_abandoned = self.is_abandoned
        self.opened = self._maybe_stored = None
        self._has_stream = self._is_open = self.is_abandoned = False
        if self._lost_by is not None:
            self._give_up()
        if error is not None and error.reason in ACCESS_REASONS:
            self._fail_all(error)
        elif error is not None and is_final(error) and opened is None and not was_abandoned:
            self._on_rejected_open(error, now)
        return self._take_results()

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
        """Whether a broker has left `open` without an answer for too long. Another one might answer."""
        return self._has_stream and self.opened is None and now - self._begun_at > timeout

    def expire(self, now: float) -> Results:
        """Fails records whose delivery timeout has passed."""
        for lane in list(self._lanes.values()):
            while (oldest := next(iter(lane), None)) is not None and oldest.deadline <= now:
                if lane.sent or lane.retries or oldest.in_doubt:
                    self._give_up()
                else:
                    lane.seal()
                    self._fail_first(lane, self._timeout_error(lane))
        return self._take_results()

    # ---- failures ----

    def give_up_all(self) -> Results:
        """For a producer that is closed before all its records have a result."""
        self._fail_all(make_error("DEADLINE_EXCEEDED", "The producer was closed before it could send the record."))
        return self._take_results()

    def _fail_first(self, lane: Lane, error: CatamaranError) -> None:
        """The first waiting batch, which isn't in doubt."""
        batch = lane.waiting.popleft()
        self._drop(batch, error)
        if any(later.in_doubt for later in lane.waiting):
            self._give_up()
        elif lane.is_empty():
            del self._lanes[batch.partition]

    def _fail_all(self, error: CatamaranError) -> None:
        """`error` is for the records that surely weren't stored."""
        self._give_up()
        for batch in self.withdraw():
            self._drop(batch, error)
        self._unknown_since = None

    def _give_up(self) -> None:
        """Ends the session. Records that might have been stored can't be sent again in another one."""
        for batch in self._sent.values():
            batch.in_doubt = True
        for partition, lane in list(self._lanes.items()):
            cause = str(self._lost_by or lane.error or self._trouble)
            error = self._unknown(cause or "no broker acknowledged them in time")
            lane.rewind()
            for batch in lane.waiting:
                if batch.in_doubt:
                    self._drop(batch, error)
            lane.waiting = deque(batch for batch in lane.waiting if not batch.in_doubt)
            if lane.is_empty():
                del self._lanes[partition]
        self._sent = {}
        self._sent_bytes = 0
        self._resume = self._lost_by = None
        self._is_open, self.is_abandoned = False, self._has_stream

    def _drop(self, batch: Batch, error: CatamaranError) -> None:
        self._limits.buffered_bytes -= batch.bytes
        self._results += zip(batch.futures, repeat(error))

    def _take_results(self) -> Results:
        results, self._results = self._results, []
        return results

    def _timeout_error(self, lane: Lane) -> CatamaranError:
        if lane.error is not None and lane.error.outcome == REJECTED:
            return lane.error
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

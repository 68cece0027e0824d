"""A member of a consumer group behind GroupService.Consume, across its streams.

A core: no threads, clock or sockets. Its owner holds a lock, passes the events of the stream and the calls of the user,
and sends `requests`. Without the lock, the user takes records from `records`.

Invariants:
1. `open` is the first request of each stream. Only replies to `alive` follow it before the first assignment.
2. No request covers a record that the user hasn't processed, unless a seek or a gap has passed it.
3. Only a seek or a gap moves a committed offset backwards.
4. While the membership lasts and a partition stays, the user gets each of its records once.
5. With `tells`, the user gets a partition's records only between its "assigned" and its "revoked" or "lost".
6. From `step_out` until the user asks for records again, no new membership begins, and no more records are processed.

An acknowledgment covers all earlier messages. So records of a paused partition can't wait in the buffer: when it's
their turn, a seek goes back to the first one, and they are dropped.

A user of transactions calls `take_bunch` instead of `advance`. Those records are processed only after `confirm`.

| event                             | buffered records | progress                 | waiting commits          |
| --------------------------------- | ---------------- | ------------------------ | ------------------------ |
| the stream ends                   | dropped          | sent with the next open  | wait                     |
| the membership is resumed         |                  | kept                     | sent again               |
| the membership isn't resumed      |                  | forgotten                | FENCED_MEMBER_EPOCH      |
| a partition is revoked            | still returned   | forgotten                | go on                    |
| the user hangs (`step_out`)       | dropped          | committed, and forgotten | new ones fail            |
| an error that no retry can change | dropped          | forgotten                | fail, like all that come |
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from itertools import islice
from typing import NamedTuple

from catamaran import _proto
from catamaran._columns import Columns
from catamaran._rebalances import Name, Rebalance, Told, by_topic
from catamaran.errors import CatamaranError, from_message, in_partition, is_final, logger, make_error
from catamaran.records import Gap, Record

Request = _proto.ConsumeRequest
Response = _proto.ConsumeResponse

_FENCED_REASONS = {"UNKNOWN_MEMBER", "FENCED_MEMBER_EPOCH"}  # the group has excluded the member
_CAUSES = {
    Response.Gap.CAUSE_DELETED: "deleted",
    Response.Gap.CAUSE_LOST: "lost",
    Response.Gap.CAUSE_TOMBSTONES: "tombstones",
}
BUNCH_PARTITIONS_MAX = 1_000  # as in a transaction
_NO_RECORDS: Iterator[Record] = iter(())


@dataclass(eq=False)
class _Claim:
    """A partition, from its assignment until it leaves. Messages that refer to it can live longer."""

    topic: str
    topic_id: bytes
    partition: int
    offset: int | None = None  # after the last processed record
    leader_epoch: int | None = None  # of that record. None after a seek or a gap
    is_covered: bool = True  # by this stream's `open`, an acknowledgment or a seek, or there is no offset
    is_refused: bool = False  # the broker takes no more commits for it
    generation: int = 0  # of its last seek on this stream
    is_rewound: bool = False  # by a gap, to before the committed offset. Until the next transaction
    must_seek: bool = False  # the user's seek waits for a stream
    sought: int | None = None  # the offset of its last seek on this stream, until a message from there is taken

    def move(self, offset: int, leader_epoch: int | None) -> None:
        self.offset, self.leader_epoch, self.is_covered = offset, leader_epoch, False

    def has_processed(self, offset: int, leader_epoch: int) -> bool:
        if self.offset is None or self.leader_epoch is None:
            return False
        return offset < self.offset and leader_epoch <= self.leader_epoch

    def to_offset(self) -> _proto.PartitionOffset:
        return _proto.PartitionOffset(
            topic=self.topic,
            topic_id=self.topic_id,
            partition=self.partition,
            offset=self.offset,
            leader_epoch=self.leader_epoch,
        )


@dataclass
class _Message:
    """Records, or a gap."""

    claim: _Claim
    message_id: int | None  # None: its stream has ended
    content: Columns | Gap
    generation: int = 0
    settled: int = 0  # so many records count as processed
    assignment: Response.Assignment | None = None  # the last one before it
    is_before_seek: bool = False  # of a gap


class Span(NamedTuple):
    """The records of one partition in a bunch."""

    claim: _Claim
    first_offset: int | None  # None: it can be below the committed offset
    next_offset: int
    leader_epoch: int


@dataclass
class Bunch:
    """Records for one transaction: those of consecutive messages after one assignment."""

    member_id: str
    member_epoch: int
    stream: object  # that brought them
    message_id: int | None = None  # of the last message
    records: list[Record] = field(default_factory=list)
    spans: dict[tuple[str, int], Span] = field(default_factory=dict)

    def add(self, message: _Message, content: Columns) -> None:
        self.message_id, claim = message.message_id, message.claim
        pairs = zip(content.records, content.leader_epochs)
        new = [record for record, leader_epoch in pairs if not claim.has_processed(record.offset, leader_epoch)]
        if new:
            name = claim.topic, claim.partition
            first = None if claim.is_rewound else new[0].offset
            first = self.spans[name].first_offset if name in self.spans else first
            self.spans[name] = Span(claim, first, new[-1].offset + 1, content.leader_epochs[-1])
            self.records += new


@dataclass(eq=False)
class Commit:
    """`error` is set before `is_done`."""

    is_awaited: bool  # else its failure is logged
    progress: int  # that it covers
    is_done: bool = False
    error: CatamaranError | None = None


class Membership:
    def __init__(self, settings: Request.Open, tells: bool = False) -> None:
        self.records = _NO_RECORDS
        self.requests: deque[Request | None] = deque()  # of this stream. None: half-close it, which leaves the group
        self.error: CatamaranError | None = None  # it stays
        self.is_closing = False
        self.is_absent = False  # the user hasn't asked for records since `step_out`
        self.is_over = False  # no more streams
        self.is_joined = False  # this stream has had an assignment
        self.paused: set[Name] = set()  # also partitions that aren't assigned
        self._settings = settings
        self._tells = tells  # of rebalances
        self._told: Told[_Claim] = Told()
        self._keeps_last = False  # the last record never counts as processed
        self._token = b""  # resumes the membership. Empty until a broker has responded
        self._has_stream = False
        self._assignment = Response.Assignment()  # the last one
        self._is_leaving = False  # since `close`, or from `step_out` until the membership has ended
        self._has_left = False  # this stream is half-closed
        self._claims: dict[tuple[str, int], _Claim] = {}  # of the assigned partitions
        # Within the credit. With `tells`, the claims after each assignment are among them, never two in a row.
        self._messages: deque[_Message | CatamaranError | dict[Name, _Claim]] = deque()
        self._hand: _Message | None = None  # whose records the user is getting
        self._offered: Columns | None = None  # the source of `records`
        self._asks = 0  # counts the user's requests for new `records`
        self._commits: dict[int, Commit] = {}  # without an answer, by id
        self._last_id = 0  # of commits and seeks
        self._progress = 0  # counts the changes of offsets
        self._reported = 0  # the progress at the last commit that was sent
        self._confirmed = 0  # and at the last one that needs no retry

    def assignment(self) -> dict[str, list[int]]:
        return {} if self._is_leaving else by_topic(self._claims)

    def needs_stream(self) -> bool:
        return self._is_leaving or not self.is_absent

    def activity(self) -> tuple[int, int]:
        """Changes whenever the user asks for a record."""
        return self._asks, 0 if self._offered is None else self._offered.taken()

    # ---- the stream ----

    def begin(self) -> None:
        """A stream starts."""
        self._settle(includes_last=False)
        first = Request(open=self._settings)
        first.open.resume_token = self._token
        first.open.processed.extend(claim.to_offset() for claim in self._claims.values() if claim.offset is not None)
        for claim in self._claims.values():
            claim.generation, claim.sought, claim.is_covered = 0, None, True
        self.requests = deque([first])
        self._has_stream = True

    def on_response(self, response: Response, encoded: bytes) -> None:
        """`encoded` is the same response in the wire format."""
        kind = response.WhichOneof("kind")
        if kind == "alive":
            self._token = response.alive.resume_token or self._token
            self._send(Request(alive=Request.Alive()))
        elif kind == "assignment":
            self._on_assignment(response.assignment)
        elif kind == "committed":
            self._on_committed(response.committed)
        elif kind in ("records", "gap", "stopped") and not self._is_leaving:
            self._messages.append(self._to_message(kind, response, encoded))

    def _to_message(self, kind: str, response: Response, encoded: bytes) -> _Message | CatamaranError:
        given = getattr(response, kind)
        topic, partition = given.topic, given.partition
        if kind == "stopped":
            error = in_partition(from_message(given.error), topic, partition)
            error.metadata["offset"] = str(given.offset)
            return error
        claim = self._claims.get((topic, partition)) or _Claim(topic, given.topic_id, partition)
        if kind == "records":
            content = Columns(topic, partition, response, encoded)
            return _Message(claim, given.message_id, content, given.generation, assignment=self._assignment)
        cause = _CAUSES.get(given.cause, "unknown")
        gap = Gap(topic, partition, cause, given.position, given.resumes_at, given.records)
        return _Message(claim, given.message_id, gap)

    def _on_assignment(self, assignment: Response.Assignment) -> None:
        self._token = assignment.resume_token or self._token
        self._assignment = assignment
        is_first, self.is_joined = not self.is_joined, True
        if is_first and not assignment.resumed:
            text = "The group has excluded this member, so the offsets weren't committed. Their records come again."
            self._forget(make_error("FENCED_MEMBER_EPOCH", text))
        before, self._claims = self._claims, {}
        revoked = {(one.topic, partition) for one in assignment.revoked for partition in one.partitions}
        for one in assignment.partitions:
            for partition in one.partitions:
                name = one.topic, partition
                stays = name in before and name not in revoked and before[name].topic_id == one.topic_id
                self._claims[name] = before[name] if stays else _Claim(one.topic, one.topic_id, partition)
        self._send_pause(self.paused & self._claims.keys(), resume=False)
        if self._tells and not self._is_leaving:
            if self._messages and isinstance(self._messages[-1], dict):
                self._messages.pop()
            self._messages.append(self._claims)
        if is_first:
            self._told.lose_all_but(self._claims)
            self._send_seeks()
            commits, self._commits = self._commits, {}
            for commit in commits.values():
                self._send_commit(commit)
            if self._is_leaving:
                self._leave()

    def _on_committed(self, committed: Response.Committed) -> None:
        errors = []
        for result in committed.results:
            if result.HasField("error"):
                errors.append(in_partition(from_message(result.error), result.topic, result.partition))
                hand = self._hand
                if hand and (hand.claim.topic, hand.claim.partition) == (result.topic, result.partition):
                    hand.claim.is_refused = result.error.reason in _FENCED_REASONS
        commit = self._commits.pop(committed.commit_id, None) or Commit(is_awaited=False, progress=0)
        if commit.is_awaited and all(error.reason in _FENCED_REASONS for error in errors):
            self._confirmed = max(self._confirmed, commit.progress)
        self._finish(commit, errors[0] if errors else None)

    def on_end(self, error: CatamaranError | None, has_failed: bool) -> None:
        """The stream has ended. `error` is the reason that the broker gave for a failure."""
        self.records = _NO_RECORDS
        self._messages.clear()
        if self._hand is not None:
            self._hand.message_id = None
        self._commits = {number: commit for number, commit in self._commits.items() if commit.is_awaited}
        is_fenced = error is not None and error.reason in _FENCED_REASONS
        if error is not None and is_final(error) and not is_fenced:
            self.error, self.is_over = error, True
            self._forget(error)
        if self._is_leaving and (is_fenced or not self._token or (self._has_left and not has_failed)):
            self._on_left()
        self._has_stream = self.is_joined = self._has_left = False

    def _forget(self, error: CatamaranError) -> None:
        """The membership has ended."""
        self._claims, self._hand = {}, None
        self._reported = self._confirmed = self._progress
        commits, self._commits = self._commits, {}
        for commit in commits.values():
            self._finish(commit, error)

    def _send(self, request: Request) -> None:
        if not self._has_left:
            self.requests.append(request)

    # ---- records ----

    def advance(self) -> Gap | Rebalance | bool:
        """The user has processed all that it got, and `records` is used up.

        Returns whether there are new `records`, or something to report first. Raises the error of a stopped partition.
        """
        self._asks += 1
        if self.is_absent and not self.is_closing:
            self.is_absent = False
            if lost := self._told.step_to({}):
                return lost
        if self.error is not None and (lost := self.give_up(includes_last=True)):
            return lost
        self._check()
        if self._is_leaving:
            return False
        self._settle()
        hand, self._hand = self._hand, None
        if hand is not None and hand.message_id is not None:  # a pause has interrupted it
            self._messages.appendleft(hand)
        while self._messages:
            message = self._messages.popleft()
            if isinstance(message, CatamaranError):
                raise message
            if isinstance(message, dict):
                if rebalance := self._told.step_to(message):
                    self._messages.appendleft(message)
                    return rebalance
            elif isinstance(message.content, Gap):
                gap, claim = message.content, message.claim
                if claim.sought is None and gap.position < gap.resumes_at <= (claim.offset or 0):
                    self._acknowledge(message)  # a new stream repeats a gap that was reported
                    continue
                message.is_before_seek = message.claim.sought not in (None, message.content.position)
                if not message.is_before_seek:
                    message.claim.sought = None
                self._hand = message
                return message.content
            elif self._offer(message, message.content):
                return True
            else:
                self._acknowledge(message)
        return False

    def _offer(self, message: _Message, content: Columns) -> bool:
        """Makes the rest of a message the new `records`. False if the user must get none of them."""
        claim = message.claim
        if message.generation < claim.generation:
            return False
        claim.sought = None
        for offset, leader_epoch in islice(zip(content.offsets, content.leader_epochs), content.taken(), None):
            if claim.has_processed(offset, leader_epoch):
                next(content.records)
            elif (claim.topic, claim.partition) in self.paused:
                position = claim.to_offset()
                position.offset, position.leader_epoch = offset, leader_epoch
                self._send_seek(claim, position)
                return False
            else:
                message.settled = content.taken()
                self._hand, self._offered, self.records = message, content, content.records
                return True
        return False

    def _settle(self, includes_last: bool = True) -> None:
        """The records that the user got are processed, with or without the last one."""
        hand, includes_last = self._hand, includes_last and not self._keeps_last
        if hand is None or self._is_leaving:
            return
        claim, content = hand.claim, hand.content
        if isinstance(content, Gap):
            is_over = includes_last
            is_before_seek = claim.leader_epoch is None and claim.offset not in (None, content.position)
            if is_over and not is_before_seek and not hand.is_before_seek:
                claim.move(content.resumes_at, None)
                claim.is_rewound |= content.resumes_at < content.position
                self._progress += 1
        else:
            count = content.taken() - (0 if includes_last else 1)
            if count > hand.settled:
                hand.settled = count
                claim.move(content.offsets[count - 1] + 1, content.leader_epochs[count - 1])
                self._progress += 1
            is_over = hand.settled == len(content.offsets)
        if is_over:
            self._hand = None
            self._acknowledge(hand)
            claim.is_covered = claim.is_covered or hand.message_id is not None

    def _acknowledge(self, message: _Message) -> None:
        if message.message_id is not None:
            self._send(Request(acknowledge=Request.Acknowledge(message_id=message.message_id)))

    def seek(self, topic: str, partition: int, offset: int) -> None:
        self._check()
        current = self._claims.get((topic, partition))
        claim = self._told.claims.get((topic, partition), current)  # the user might not know yet that it has left
        if claim is None or self._is_leaving or self.is_absent:
            raise ValueError(f"{topic}-{partition} isn't assigned to this member")
        if not 0 <= offset < 1 << 63:
            raise ValueError(f"offset {offset} isn't valid: use 0 or more")
        if self._hand is not None and self._hand.claim is not claim:
            self._settle()
        claim.move(offset, None)
        claim.must_seek = True
        self._progress += 1
        if self.is_joined and current in (None, claim):
            self._send_seek(claim, claim.to_offset())
        if self._hand is not None and self._hand.claim is claim:
            self._acknowledge(self._hand)  # after the seek, it only returns the credit
            self._hand, self.records = None, _NO_RECORDS

    def _send_seeks(self) -> None:
        for claim in self._claims.values():
            if claim.must_seek:
                self._send_seek(claim, claim.to_offset())

    def _send_seek(self, claim: _Claim, position: _proto.PartitionOffset) -> None:
        self._last_id += 1
        claim.generation, claim.sought = self._last_id, position.offset
        claim.must_seek, claim.is_covered = False, True
        self._send(Request(seek=Request.Seek(offsets=[position], generation=claim.generation)))

    def pause(self, names: set[Name]) -> None:
        self._send_pause(names - self.paused, resume=False)
        self.paused |= names
        if self._hand is not None and (self._hand.claim.topic, self._hand.claim.partition) in names:
            self.records = _NO_RECORDS

    def resume(self, names: set[Name]) -> None:
        self._send_pause(names & self.paused, resume=True)
        self.paused -= names

    def _send_pause(self, names: Iterable[Name], resume: bool) -> None:
        topics = [_proto.TopicPartitions(topic=topic, partitions=some) for topic, some in by_topic(names).items()]
        if topics and self.is_joined:
            self._send(Request(pause=Request.Pause(partitions=topics, resume=resume)))

    def _check(self) -> None:
        if self.error is not None and not self.is_closing:
            raise self.error.with_traceback(None)

    # ---- records for transactions ----

    def take_bunch(self) -> Bunch | Gap | None:
        """Like `advance`. The previous bunch must be confirmed, since acknowledging a later message would cover it."""
        self._asks += 1
        self._check()
        self._settle()
        while bunch := self._gather():
            if bunch.records:
                return bunch
            self.confirm(bunch)  # a new stream has repeated them
        news = self.advance()
        return news if isinstance(news, Gap) else None

    def _gather(self) -> Bunch | None:
        first = self._messages[0] if self._messages else None
        if not isinstance(first, _Message) or first.assignment is None:
            return None
        bunch = Bunch(first.assignment.member_id, first.assignment.member_epoch, self.requests)
        while self._messages and len(bunch.spans) < BUNCH_PARTITIONS_MAX:
            message = self._messages[0]
            if not isinstance(message, _Message) or message.assignment is not first.assignment:
                break
            assert isinstance(message.content, Columns)  # a gap has no assignment
            self._messages.popleft()
            bunch.add(message, message.content)
        return bunch

    def confirm(self, bunch: Bunch) -> None:
        """A transaction has committed the offsets of this bunch."""
        for span in bunch.spans.values():
            span.claim.move(span.next_offset, span.leader_epoch)
            span.claim.is_covered, span.claim.is_rewound = True, False
        if bunch.stream is self.requests:
            self._send(Request(acknowledge=Request.Acknowledge(message_id=bunch.message_id)))

    # ---- commits ----

    def report(self, includes_last: bool) -> None:
        """Commits the progress that no acknowledgment covers, if there is any. A failure is logged."""
        self._settle(includes_last)
        if self.is_joined and self._progress > self._reported and self._uncovered():
            self._send_commit(Commit(is_awaited=False, progress=self._progress))

    def commit(self, is_awaited: bool) -> Commit:
        """Commits the offsets of all records that the user got."""
        self._check()
        if self.is_closing:
            return Commit(is_awaited, self._progress, is_done=True)
        commit = Commit(is_awaited, self._progress)
        if self.is_absent or self._is_leaving:
            text = "This member has left its group after poll_interval_max. Its last records come again."
            self._finish(commit, make_error("FENCED_MEMBER_EPOCH", text))
            return commit
        self._settle()
        commit.progress = self._progress
        if not is_awaited:
            self.report(includes_last=True)
        if not is_awaited or self._progress == self._confirmed:
            commit.is_done = True
        elif self.is_joined:
            self._send_commit(commit)
        else:
            self._last_id += 1
            self._commits[self._last_id] = commit
        return commit

    def abandon(self, commit: Commit) -> None:
        """The user doesn't wait any longer."""
        commit.is_awaited = False
        if not self.is_joined:
            self._commits = {number: one for number, one in self._commits.items() if one is not commit}

    def _uncovered(self) -> list[_Claim]:
        claims = [claim for claim in self._claims.values() if not claim.is_covered]
        hand = self._hand
        # A revoked partition is released only after its last message.
        if hand and hand.message_id is not None and hand.settled and not hand.claim.is_refused:
            claims += [hand.claim] if hand.claim not in claims else []
        return claims

    def _send_commit(self, commit: Commit) -> None:
        self._last_id += 1
        self._commits[self._last_id] = commit
        self._reported = self._progress
        offsets = [claim.to_offset() for claim in self._uncovered()]
        self._send(Request(commit=Request.Commit(offsets=offsets, commit_id=self._last_id, acknowledged=True)))

    def _finish(self, commit: Commit, error: CatamaranError | None) -> None:
        commit.error, commit.is_done = error, True
        if error is not None and not commit.is_awaited:
            logger.warning("Group %s: some offsets weren't committed: %s", self._settings.group, error)

    # ---- the end ----

    def give_up(self, includes_last: bool) -> Rebalance | None:
        """Before `close`, or after a final error: the next report, until the user knows of no partition."""
        self._keeps_last |= not includes_last
        if self.error is not None:
            self._told.lose_all_but({})
        return self._told.step_to({})

    def close(self, includes_last: bool) -> None:
        """Commits and leaves the group, permanently."""
        self.is_closing = True
        self._begin_leaving(includes_last)

    def step_out(self) -> None:
        """The user hangs, perhaps at its last record. Commits and leaves the group until it asks for records again."""
        self.is_absent = True
        self._told.lose_all_but({})
        self._begin_leaving(includes_last=False)

    def _begin_leaving(self, includes_last: bool) -> None:
        """On this stream, or as soon as another one has resumed the membership."""
        if self._is_leaving:
            return
        self._settle(includes_last)
        self.records = _NO_RECORDS
        self._messages.clear()
        self._is_leaving = True
        if self.is_joined or (self._has_stream and not self._token):
            self._leave()
        elif not self._token:
            self._on_left()

    def _on_left(self) -> None:
        if self.is_closing:
            self.is_over = True
        else:
            self._forget(make_error("OUTCOME_UNKNOWN", "The member left its group before the commit had an answer."))
            self._token, self._is_leaving = b"", False

    def _leave(self) -> None:
        if self._uncovered():
            self._send_commit(Commit(is_awaited=False, progress=self._progress))
        self.requests.append(None)
        self._has_left = True

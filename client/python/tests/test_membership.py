"""The member's core against a model of the broker's Consume and its group, with failures from seeds."""

from __future__ import annotations

import logging
import random
import unittest
from collections import deque
from typing import Any

from catamaran import CatamaranError, Gap, Record, _proto
from catamaran._membership import Commit, Membership
from catamaran._rebalances import Rebalance
from catamaran.errors import make_error

Request = _proto.ConsumeRequest
Response = _proto.ConsumeResponse

PARTITIONS = range(3)
LOG_END = 40
UNACKNOWLEDGED_MAX = 4


def topic(partitions: Any) -> list[_proto.TopicPartitions]:
    return [_proto.TopicPartitions(topic="t", partitions=sorted(partitions))] if partitions else []


def receive(core: Membership, response: Response) -> None:
    core.on_response(response, response.SerializeToString())


class Group:
    """The coordinator. A *tenure* lasts while the member has a partition without a break."""

    def __init__(self, has_seeks: bool) -> None:
        self.has_seeks = has_seeks
        self.committed = dict.fromkeys(PARTITIONS, 0)
        self.processed: dict[int, set[int]] = {partition: set() for partition in PARTITIONS}  # by any member
        self.tenures: dict[int, int] = {}
        self.revoked: set[int] = set()  # but not yet released
        self.last_tenure = 0
        self.token = b""  # of the membership, if there is one

    def commit(self, partition: int, offset: int) -> None:
        assert self.processed[partition].issuperset(range(offset)), "past an unprocessed record"
        assert self.has_seeks or offset >= self.committed[partition], "backwards"
        self.committed[partition] = offset

    def exclude(self) -> None:
        self.token, self.tenures, self.revoked = b"", {}, set()


class Stream:
    """At the broker. `responses` are on their way to the client."""

    def __init__(self, group: Group, chance: random.Random, first: Request | None) -> None:
        assert first is not None and first.HasField("open")
        self.group, self.chance, self.open = group, chance, first.open
        self.token = first.open.resume_token or chance.randbytes(8)
        self.responses = deque([Response(alive=Response.Alive(interval_ms=1000, resume_token=self.token))])
        self.is_joined = self.has_left = False
        self.next: dict[int, int] = {}  # of the partitions that aren't revoked
        self.generations: dict[int, int] = {}
        self.sent: deque[tuple[int, int, int, int]] = deque()  # id, partition, end, generation
        self.last_id = 0
        self.paused: set[int] = set()

    def on_request(self, request: Request | None) -> None:
        assert not self.has_left
        if request is None:
            self.has_left = True
            self.group.exclude()
        elif not self.is_joined:
            assert request.HasField("alive"), request
            self.join()
        elif request.HasField("acknowledge"):
            assert request.acknowledge.message_id <= self.last_id
            while self.sent and self.sent[0][0] <= request.acknowledge.message_id:
                _, partition, end, generation = self.sent.popleft()
                if partition in self.group.tenures and generation == self.generations.get(partition, 0):
                    self.group.commit(partition, end)
            self.release()
        elif request.HasField("commit"):
            answer = Response.Committed(commit_id=request.commit.commit_id)
            for offset in request.commit.offsets:
                result = answer.results.add(topic="t", partition=offset.partition)
                if offset.partition in self.group.tenures:
                    self.group.commit(offset.partition, offset.offset)
                else:
                    result.error.reason = "FENCED_MEMBER_EPOCH"
            self.responses.append(Response(committed=answer))
        elif request.HasField("pause"):
            named = self.next.keys() & request.pause.partitions[0].partitions
            self.paused = self.paused - named if request.pause.resume else self.paused | named
        elif request.HasField("seek"):
            (offset,) = request.seek.offsets
            if offset.partition in self.group.tenures:
                self.generations[offset.partition] = request.seek.generation
                self.group.commit(offset.partition, offset.offset)
            if offset.partition in self.next:
                self.next[offset.partition] = offset.offset

    def join(self) -> None:
        group = self.group
        resumed = bool(group.token) and group.token == self.open.resume_token
        if not resumed:
            group.exclude()
            self.token = self.chance.randbytes(8)
        self.release()
        revoked = [offset.partition for offset in self.open.processed if offset.partition not in group.tenures]
        for offset in self.open.processed:
            if offset.partition in group.tenures:
                group.commit(offset.partition, offset.offset)
        group.token, self.is_joined = self.token, True
        self.next = {partition: group.committed[partition] for partition in group.tenures}
        self.announce(revoked, resumed)

    def announce(self, revoked: list[int], resumed: bool = False) -> None:
        assignment = Response.Assignment(
            partitions=topic(self.next), revoked=topic(revoked), resume_token=self.token, resumed=resumed
        )
        self.responses.append(Response(assignment=assignment))

    def assign(self, partition: int) -> None:
        if partition not in self.group.tenures:
            self.group.last_tenure += 1
            self.group.tenures[partition] = self.group.last_tenure
            self.next[partition] = self.group.committed[partition]
            self.generations.pop(partition, None)
            self.paused.discard(partition)
            self.token = self.group.token = self.chance.randbytes(8)  # a new epoch
            self.announce([])

    def revoke(self, partition: int) -> None:
        if self.next.pop(partition, None) is not None:
            self.group.revoked.add(partition)
            self.announce([partition])
            self.release()

    def release(self) -> None:
        """Another member then processes some records."""
        for partition in self.group.revoked - {sent[1] for sent in self.sent}:
            self.group.revoked.remove(partition)
            del self.group.tenures[partition]
            end = min(self.group.committed[partition] + self.chance.randrange(3), LOG_END)
            self.group.processed[partition].update(range(self.group.committed[partition], end))
            self.group.commit(partition, end)

    def read(self, partition: int) -> None:
        start = self.next.get(partition, LOG_END)
        if start == LOG_END or partition in self.paused or len(self.sent) == UNACKNOWLEDGED_MAX:
            return
        end = self.next[partition] = min(start + self.chance.randint(1, 4), LOG_END)
        self.last_id += 1
        generation, tenure = self.generations.get(partition, 0), self.group.tenures[partition]
        self.sent.append((self.last_id, partition, end, generation))
        stored = [_proto.StoredRecord(offset=offset, timestamp_ms=tenure) for offset in range(start, end)]
        message = Response.Records(
            message_id=self.last_id, topic="t", partition=partition, records=stored, generation=generation
        )
        self.responses.append(Response(records=message))


class Run:
    """A user, the core, and the network."""

    def __init__(self, seed: int) -> None:
        self.chance = random.Random(seed)
        self.group = Group(has_seeks=seed % 3 == 0)
        self.steers = seed % 4 < 2  # it pauses, and learns of rebalances
        self.core = Membership(Request.Open(group="g"), tells=self.steers)
        self.told: set[int] = set()
        self.held: Record | None = None  # the user is processing it
        self.positions: dict[int, tuple[int, int]] = {}  # by partition: the tenure, and the next offset to expect
        self.waiting: Commit | None = None
        self.hangs = seed % 5 < 2
        self.must_lose: set[int] = set()  # the next report
        self.begin()

    def begin(self) -> None:
        self.core.begin()
        self.stream = Stream(self.group, self.chance, self.core.requests.popleft())

    def end(self, reason: str | None = None, has_failed: bool = True) -> None:
        self.core.on_end(make_error(reason, "") if reason else None, has_failed)
        if self.chance.random() < 0.3:
            self.use()
        while not self.core.needs_stream():
            self.use()
        self.begin()

    def hang(self) -> None:
        """The user stands still, at its last record or in a commit."""
        self.core.step_out()
        assert next(self.core.records, None) is None
        self.must_lose = set(self.told)

    def fence(self) -> None:
        self.group.exclude()
        self.end(self.chance.choice([None, "FENCED_MEMBER_EPOCH", "UNKNOWN_MEMBER"]))

    def carry(self) -> None:
        if self.core.requests and self.chance.random() < 0.5:
            self.stream.on_request(self.core.requests.popleft())
        elif self.stream.responses:
            receive(self.core, self.stream.responses.popleft())
        elif self.stream.has_left:
            self.end(has_failed=False)

    def serve(self, *actions: str) -> None:
        action = self.chance.choice(actions)
        if action == "assign" and (self.core.requests or self.stream.responses):
            return  # a message is quicker than a partition that goes to another member and comes back
        if self.stream.is_joined and not self.stream.has_left:
            getattr(self.stream, action)(self.chance.choice(PARTITIONS))

    def finish_record(self) -> None:
        if self.held is not None:
            self.group.processed[self.held.partition].add(self.held.offset)

    def use(self) -> None:
        if self.waiting is not None:
            if self.waiting.is_done:
                self.check_commit(self.waiting)
                self.waiting = None
            return
        self.finish_record()
        choice = self.chance.random()
        if choice < 0.1:
            self.waiting = self.core.commit(is_awaited=True)
        elif choice < 0.15:
            self.core.commit(is_awaited=False)
        elif choice < 0.2 and self.group.has_seeks and self.held is not None:
            if self.held.partition in self.core.assignment().get("t", []):
                offset = max(0, self.held.offset - self.chance.randrange(3))
                self.core.seek("t", self.held.partition, offset)
                self.positions[self.held.partition] = (self.held.timestamp_ms, offset)
        else:
            self.poll()

    def poll(self) -> None:
        self.held = next(self.core.records, None)
        if self.held is None and (news := self.core.advance()):
            self.held = next(self.core.records, None)
            if isinstance(news, Rebalance):
                named = set(news.partitions["t"])
                assert not self.must_lose or (news.kind, named) == ("lost", self.must_lose)
                self.must_lose = set()
                assert self.told.isdisjoint(named) if news.kind == "assigned" else self.told >= named
                self.told ^= named
        assert not self.must_lose
        if self.held is not None:
            assert ("t", self.held.partition) not in self.core.paused
            assert self.held.partition in self.told or not self.steers
            tenure, expected = self.positions.get(self.held.partition, (None, None))
            assert tenure != self.held.timestamp_ms or self.held.offset == expected, "repeated or skipped"
            self.positions[self.held.partition] = (self.held.timestamp_ms, self.held.offset + 1)

    def toggle_pause(self) -> None:
        name = "t", self.chance.choice(PARTITIONS)
        (self.core.resume if name in self.core.paused else self.core.pause)({name})

    def check_commit(self, commit: Commit) -> None:
        if commit.error is not None:
            assert commit.error.reason == "FENCED_MEMBER_EPOCH"
            return
        for partition in self.core.assignment().get("t", []):
            tenure, offset = self.positions.get(partition, (0, 0))
            assert tenure != self.group.tenures.get(partition) or self.group.committed[partition] == offset

    def play(self) -> None:
        actions = {
            self.carry: 40,
            self.use: 25,
            lambda: self.serve("read", "assign"): 25,
            lambda: self.serve("revoke"): 1.5,
            lambda: self.core.report(includes_last=False): 3,
            self.toggle_pause: 4 if self.steers else 0,
            self.end: 2,
            self.fence: 0.3,
            self.hang: 0.7 if self.hangs else 0,
        }
        for action in self.chance.choices(list(actions), list(actions.values()), k=600):
            action()

    def read_the_rest(self) -> None:
        self.core.resume(set(self.core.paused))
        for _ in range(20_000):
            if self.waiting is None and all(offset == LOG_END for offset in self.group.committed.values()):
                return
            self.carry()
            self.use()
            self.serve("read", "assign")
        raise AssertionError(f"stuck at {self.group.committed}")

    def close(self) -> None:
        """Commits what was processed in the current tenures, and leaves."""
        self.finish_record()
        assigned = self.core.assignment().get("t", [])
        self.core.close(includes_last=True)
        if self.core.is_over:
            return
        if self.chance.random() < 0.5:
            self.core.on_end(None, has_failed=True)
            if self.core.is_over:
                return
            self.begin()
        tenures = {}
        while not self.stream.has_left:
            tenures = dict(self.group.tenures)
            self.carry()
        for partition in assigned:
            tenure, offset = self.positions.get(partition, (0, 0))
            assert tenure != tenures.get(partition) or self.group.committed[partition] == offset
        self.core.on_end(None, has_failed=False)
        assert self.core.is_over


def joined(**settings: Any) -> Membership:
    core = Membership(Request.Open(group="g", **settings))
    core.begin()
    receive(core, Response(alive=Response.Alive(interval_ms=1000, resume_token=b"secret")))
    receive(core, Response(assignment=Response.Assignment(partitions=topic([0]))))
    return core


def take(core: Membership, message_id: int, offsets: range, leader_epoch: int = 0) -> int:
    """The first record that the user gets of a new message."""
    stored = [_proto.StoredRecord(offset=offset, leader_epoch=leader_epoch) for offset in offsets]
    receive(core, Response(records=Response.Records(message_id=message_id, topic="t", records=stored)))
    assert core.advance() is True
    return next(core.records).offset


def resume(core: Membership, resumed: bool) -> Request.Open:
    core.begin()
    receive(core, Response(alive=Response.Alive(interval_ms=1000)))
    receive(core, Response(assignment=Response.Assignment(partitions=topic([0]), resumed=resumed)))
    assert core.requests[0] is not None
    return core.requests[0].open


def last_commit(core: Membership) -> Request.Commit:
    assert core.requests[-1] is not None and core.requests[-1].HasField("commit")
    return core.requests[-1].commit


class MembershipTest(unittest.TestCase):
    def test_invariants_hold_through_failures(self) -> None:
        logging.disable(logging.WARNING)
        self.addCleanup(logging.disable, logging.NOTSET)
        for seed in range(200):
            with self.subTest(seed=seed):
                run = Run(seed)
                run.play()
                if seed % 2:
                    run.read_the_rest()
                run.close()

    def test_a_user_that_hangs_commits_all_but_its_last_record_and_stays_out(self) -> None:
        core = joined()
        take(core, 1, range(3))
        next(core.records)
        core.step_out()
        self.assertEqual(None, core.requests.pop(), "it leaves")
        self.assertEqual([1], [one.offset for one in last_commit(core).offsets])
        receive(core, Response(committed=Response.Committed(commit_id=last_commit(core).commit_id)))
        core.on_end(None, has_failed=False)
        error = core.commit(is_awaited=True).error
        self.assertEqual(("FENCED_MEMBER_EPOCH", False), (error and error.reason, core.needs_stream()))
        self.assertEqual((False, True), (core.advance(), core.needs_stream()))
        opened = resume(core, resumed=False)
        self.assertEqual((b"", []), (opened.resume_token, list(opened.processed)))

    def test_offsets_of_a_partition_that_left_are_forgotten(self) -> None:
        core = joined()
        take(core, 1, range(2))
        receive(core, Response(assignment=Response.Assignment(revoked=topic([0]))))
        first = core.commit(is_awaited=True)
        refusal = _proto.PartitionOffsetResult(topic="t", error=_proto.Error(reason="FENCED_MEMBER_EPOCH"))
        receive(core, Response(committed=Response.Committed(commit_id=last_commit(core).commit_id, results=[refusal])))
        self.assertIsNotNone(first.error)
        next(core.records)
        core.commit(is_awaited=True)
        self.assertEqual([], last_commit(core).offsets)

    def test_a_commit_between_streams_waits_for_the_assignment(self) -> None:
        for resumed in (True, False):
            core = joined()
            take(core, 1, range(2))
            core.on_end(None, has_failed=True)
            commit = core.commit(is_awaited=True)
            opened = resume(core, resumed)
            self.assertEqual((b"secret", [1]), (opened.resume_token, [one.offset for one in opened.processed]))
            kinds = [request and request.WhichOneof("kind") for request in core.requests]
            self.assertEqual(["open", "alive", "commit"] if resumed else ["open", "alive"], kinds)
            self.assertEqual(None if resumed else "FENCED_MEMBER_EPOCH", commit.error and commit.error.reason)

    def test_records_of_a_newer_leader_are_not_skipped(self) -> None:
        for leader_epoch, first in [(3, 6), (4, 5)]:
            core = joined()
            take(core, 1, range(5, 6), leader_epoch=3)
            core.on_end(None, has_failed=True)
            resume(core, resumed=True)
            self.assertEqual(first, take(core, 1, range(5, 8), leader_epoch))

    def test_a_gap_is_passed_only_after_it_was_reported(self) -> None:
        for is_reported, processed in [(False, []), (True, [9])]:
            core = joined()
            receive(core, Response(gap=Response.Gap(message_id=1, topic="t", resumes_at=9)))
            self.assertIsInstance(core.advance(), Gap)
            if is_reported:
                core.advance()
            core.on_end(None, has_failed=True)
            self.assertEqual(processed, [one.offset for one in resume(core, resumed=True).processed])

    def test_a_gap_that_was_reported_is_not_reported_again(self) -> None:
        core = joined()
        receive(core, Response(gap=Response.Gap(message_id=1, topic="t", resumes_at=9)))
        self.assertIsInstance(core.advance(), Gap)
        receive(core, Response(gap=Response.Gap(message_id=2, topic="t", resumes_at=9)))
        self.assertFalse(core.advance())

    def test_a_gap_does_not_pass_records_that_a_pause_has_dropped(self) -> None:
        core = joined()
        take(core, 1, range(3))
        receive(core, Response(gap=Response.Gap(message_id=2, topic="t", position=3, resumes_at=9)))
        core.pause({("t", 0)})
        self.assertIsInstance(core.advance(), Gap)
        self.assertFalse(core.advance())
        core.on_end(None, has_failed=True)
        self.assertEqual([1], [one.offset for one in resume(core, resumed=True).processed])

    def test_a_replaced_member_stays_out(self) -> None:
        core = joined(instance_id="one")
        take(core, 1, range(2))
        commit = core.commit(is_awaited=True)
        core.on_end(make_error("FENCED_MEMBER_EPOCH", ""), has_failed=True)
        self.assertFalse(core.is_over, "the next stream shows whether it was replaced")
        core.begin()
        error = make_error("INVALID_ARGUMENT", "replaced")
        core.on_end(error, has_failed=True)
        self.assertEqual((True, error), (core.is_over, commit.error))
        self.assertRaises(CatamaranError, core.advance)
        self.assertRaises(CatamaranError, core.commit, False)
        self.assertRaises(CatamaranError, core.seek, "t", 0, 0)

    def test_failures_that_no_call_waits_for_are_logged(self) -> None:
        core = joined()
        take(core, 1, range(2))
        abandoned = core.commit(is_awaited=True)
        core.abandon(abandoned)
        failure = _proto.PartitionOffsetResult(topic="t", error=_proto.Error(reason="STORAGE_FULL"))
        for commit_id in (0, last_commit(core).commit_id):
            with self.assertLogs("catamaran", "WARNING"):
                receive(core, Response(committed=Response.Committed(commit_id=commit_id, results=[failure])))
        self.assertFalse(core.commit(is_awaited=True).is_done, "it's tried again")


if __name__ == "__main__":
    unittest.main()

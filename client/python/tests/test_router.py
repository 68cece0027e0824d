"""The router against a model of a cluster whose leaders, addresses and topic change, with failures from seeds."""

from __future__ import annotations

import random
import unittest
from collections import Counter, deque
from dataclasses import dataclass
from typing import Any

from test_session import BAD, Log, decode

from catamaran import CatamaranError, OutcomeUnknownError, RecordMetadata, _proto
from catamaran._batch import encode, size_of
from catamaran._delivery import DeliveryFuture, Results
from catamaran._lane import EAGER_MESSAGES_MAX
from catamaran._murmur2 import partition_of
from catamaran._route import IDLE_SECONDS, Route
from catamaran._router import Router
from catamaran._session import REST_SECONDS, Limits
from catamaran.errors import make_error

Response = _proto.ProduceSessionResponse
BROKERS = (1, 2, 3)


class StrictLog(Log):
    """Like a broker, it checks the records before it looks for a duplicate."""

    def __init__(self, invalid: set[bytes]) -> None:
        super().__init__()
        self.invalid = invalid

    def append(self, producer: int, sequence: int, values: list[bytes]) -> int | str:
        return super().append(producer, sequence, values) if self.invalid.isdisjoint(values) else "INVALID_RECORD"


class Cluster:
    """It has one topic. `reached` says which broker an address leads to: None for none, 0 for another cluster's."""

    def __init__(self, partitions: int, batch_bytes_max: int) -> None:
        self.invalid = {BAD}
        self.batch_bytes_max = batch_bytes_max
        self.addresses = {broker: f"host:{broker}" for broker in BROKERS}
        self.reached: dict[str, int | None] = {address: broker for broker, address in self.addresses.items()}
        self.topics: list[list[Log]] = []  # the last one exists
        self.revision = self.producers = 0
        self.create_topic(partitions)

    def create_topic(self, partitions: int) -> None:
        self.topics.append([])
        self.leaders: list[int | None] = []
        for _ in range(partitions):
            self.add_partition()

    def add_partition(self) -> None:
        self.topics[-1].append(StrictLog(self.invalid))
        self.leaders.append(BROKERS[len(self.leaders) % len(BROKERS)])
        self.revision += 1

    def elect(self, partition: int, leader: int | None) -> None:
        self.leaders[partition] = leader
        self.revision += 1

    def readdress(self, broker: int) -> None:
        self.revision += 1
        self.addresses[broker] = f"new-{self.revision}:{broker}"
        self.reached[self.addresses[broker]] = broker

    def layout(self) -> Response.Layout:
        layout = Response.Layout(revision=self.revision, batch_bytes_max=self.batch_bytes_max)
        for broker, address in self.addresses.items():
            if partitions := [partition for partition, leader in enumerate(self.leaders) if leader == broker]:
                layout.leaders.add(broker_id=broker, address=address, partitions=partitions)
        return layout


@dataclass
class Ending:
    reason: str | None


class Stream:
    """A session at a broker. `responses` are on their way to the client, and `inbox` waits to be stored."""

    def __init__(self, cluster: Cluster, broker: int | None, settings: Any, claimed: int | None) -> None:
        self.cluster, self.broker = cluster, broker
        self.responses: deque[Response | Ending] = deque()
        self.inbox: list[Any] = []
        self.has_ended = False
        self.logs = cluster.topics[-1]
        self.state = _proto.ProduceSessionResume(topic_id=b"%d" % len(cluster.topics), partition_count=len(self.logs))
        if not broker or (settings.HasField("resume") and settings.resume.topic_id != self.state.topic_id):
            self.has_ended = True
            self.responses.append(Ending({None: None, 0: "PERMISSION_DENIED"}.get(broker, "VERSION_MISMATCH")))
            return
        self.is_right = claimed in (None, broker)
        cluster.producers += 1
        self.state.producer.producer_id = cluster.producers
        if settings.HasField("resume"):
            self.state.CopyFrom(settings.resume)
        self.sequences = Counter({one.partition: one.next_sequence for one in self.state.next_sequences})
        self.next_id = self.state.next_message_id
        self.respond(
            -1, resume=self.state, window_bytes=1 << 20, message_bytes_max=4 << 20, cluster_id="ours", broker_id=broker
        )

    def respond(self, message_id: int, **fields: Any) -> None:
        layout = self.cluster.layout() if self.logs is self.cluster.topics[-1] else None
        self.responses.append(Response(message_id=message_id, partition_count=len(self.logs), layout=layout, **fields))

    def receive(self, send: Any) -> None:
        assert self.is_right, "records for an address that leads to another broker"
        assert send.message_id == self.next_id and send.HasField("partition")
        self.next_id += 1
        self.inbox.append(send)

    def storable(self) -> list[Any]:
        firsts = {send.partition: send for send in reversed(self.inbox)}
        return [] if self.has_ended else list(firsts.values())

    def append(self, send: Any) -> int | str:
        values = [record.value for record in send.records]
        if send.partition >= len(self.logs):
            return "UNKNOWN_PARTITION"
        log: Log = self.logs[send.partition]
        return log.append(self.state.producer.producer_id, self.sequences[send.partition], values)

    def store(self, send: Any) -> None:
        if self.logs is not self.cluster.topics[-1]:
            return self.end("UNKNOWN_TOPIC")
        self.inbox.remove(send)
        result = _proto.ProduceResponse.PartitionResult(partition=send.partition)
        offset = self.append(send)
        if isinstance(offset, str):
            result.error.reason = offset
        else:
            result.receipt.base_offset = offset
            self.sequences[send.partition] += len(send.records)
        self.state.next_message_id = max(self.state.next_message_id, send.message_id + 1)
        del self.state.next_sequences[:]
        for partition, sequence in self.sequences.items():
            self.state.next_sequences.add(partition=partition, next_sequence=sequence)
        self.respond(send.message_id, results=[result], resume=self.state)
        if isinstance(offset, str):
            self.end(None)

    def store_silently(self) -> None:
        """The next message, whose answer the client doesn't get."""
        send = self.inbox.pop(0)
        self.append(send)
        self.sequences[send.partition] += len(send.records)

    def end(self, reason: str | None, in_doubt: int = 0, use_another_broker: bool = False) -> None:
        """With a notice. So many messages were stored without an answer."""
        if not self.has_ended:
            maybe_stored = [send.message_id for send in self.inbox[:in_doubt]]
            for _ in maybe_stored:
                self.store_silently()
            self.respond(-2, end=Response.End(maybe_stored=maybe_stored, use_another_broker=use_another_broker))
            self.responses.append(Ending(reason))
            self.has_ended = True


@dataclass
class Sent:
    future: DeliveryFuture
    value: bytes
    key: bytes | None
    partition: int | None


class Run:
    """A user, the router and its threads, and the network. Like a thread, a route acts only after it was woken."""

    def __init__(self, seed: int = 0, partitions: int = 3, batch_bytes_max: int = 1000, streams: int = 3) -> None:
        self.chance = random.Random(seed)
        self.cluster = Cluster(partitions, batch_bytes_max)
        self.limits = Limits(None, linger=0, delivery_timeout=1e9, leader_streams=streams)
        self.router = Router("t", self.limits)
        self.now = 0.0
        self.streams: dict[Route, Stream] = {}
        self.awake: list[Route] = []
        self.frozen: list[Stream] = []  # broken ones, whose broker might still store what it has received
        self.stalled: set[int] = set()  # partitions
        self.sent: list[Sent] = []
        self.results: dict[DeliveryFuture, RecordMetadata | CatamaranError] = {}
        self.carriers: dict[bytes, list[int | None]] = {}  # by value: the leader of each session that sent it

    def note(self, results: Results) -> None:
        for future, result in results:
            assert future not in self.results, "a second result"
            self.results[future] = result
        woken = self.router.take_woken(self.now)
        self.awake += [route for route in self.router.routes() if route in woken and route not in self.awake]
        assert self.limits.leader_streams >= 0

    def send(self, key: bytes | None = None, partition: int | None = None, is_bad: bool = False) -> Sent:
        value = b"%d" % len(self.sent)
        if is_bad:
            self.cluster.invalid.add(value)
        future, is_news = self.router.add(
            self.now, encode(key, value, (), None), size_of(key, value, ()), key, partition
        )
        self.sent.append(Sent(future, value, key, partition))
        if is_news:
            self.note([])
        return self.sent[-1]

    def act(self, route: Route) -> None:
        """What the route's threads do next."""
        stream = self.streams.get(route)
        if stream is None:
            settings = self.router.begin(route, self.now)
            if settings is not None and route.is_direct:
                self.streams[route] = Stream(
                    self.cluster, self.cluster.reached[route.address], settings, route.broker_id
                )
            elif settings is not None:
                self.streams[route] = Stream(self.cluster, self.chance.choice(BROKERS), settings, None)
        elif route.must_cancel:
            return self.cut(route)
        elif route.is_ending:
            stream.end(None)
        elif (batch := self.router.take(route, self.now)[0]) is not None:
            send = decode(batch)
            stream.receive(send)
            for record in send.records:
                self.carriers.setdefault(record.value, []).append(route.broker_id)
            return
        self.awake.remove(route)

    def deliver(self, route: Route) -> None:
        response = self.streams[route].responses.popleft()
        if isinstance(response, Ending):
            self.on_end(route, make_error(response.reason, "") if response.reason else None)
        else:
            self.note(self.router.on_response(route, response, self.now))

    def cut(self, route: Route) -> None:
        if not self.streams[route].has_ended:
            self.frozen.append(self.streams[route])
        self.on_end(route, None)

    def on_end(self, route: Route, error: CatamaranError | None) -> None:
        del self.streams[route]
        self.note(self.router.on_end(route, error, self.now))
        self.awake += [] if route in self.awake else [route]

    def step(self) -> bool:
        """Something that works as it should. False if nothing is left."""
        steps: list[tuple[Any, Any]] = [(self.act, route) for route in self.awake]
        for route, stream in self.streams.items():
            steps += [(self.deliver, route)] if stream.responses else []
            steps += [(stream.store, send) for send in stream.storable() if send.partition not in self.stalled]
        if steps:
            action, argument = self.chance.choice(steps)
            action(argument)
        return bool(steps)

    def settle(self) -> None:
        assert not all(self.step() for _ in range(20_000)), "it never rests"

    def wait(self, seconds: float) -> None:
        self.now += seconds
        self.note(self.router.expire(self.now))

    def write(self, *partitions: int) -> list[list[int | None]]:
        """Returns the sessions that have carried a record for each of these partitions."""
        sent = [self.send(partition=partition) for partition in partitions]
        self.settle()
        assert all(isinstance(self.results[one.future], RecordMetadata) for one in sent)
        return [self.carriers[one.value] for one in sent]

    # ---- at random ----

    def send_any(self, bad_share: float) -> None:
        kind, is_bad = self.chance.random(), self.chance.random() < bad_share
        key = b"k%d" % self.chance.randrange(9) if kind < 0.5 else None
        self.send(key, self.chance.randrange(2) if kind > 0.8 else None, is_bad)

    def break_stream(self) -> None:
        if self.streams:
            route, stream = self.chance.choice(list(self.streams.items()))
            if self.chance.random() < 0.5:
                self.cut(route)
            else:
                stream.end("LEADER_UNKNOWN", self.chance.randrange(3), self.chance.random() < 0.5)

    def thaw(self) -> None:
        self.frozen = [stream for stream in self.frozen if stream.inbox]
        if self.frozen:
            self.chance.choice(self.frozen).store_silently()

    def mislead(self) -> None:
        broker = self.chance.choice(BROKERS)
        self.cluster.reached[self.cluster.addresses[broker]] = self.chance.choice([broker, broker, None, 0, *BROKERS])

    def play(self, refuses: bool, recreates: bool, expires: bool) -> None:
        cluster, chance = self.cluster, self.chance
        self.limits.delivery_timeout = 1 if expires else 1e9
        actions = {
            self.step: 70,
            lambda: self.send_any(0.02 * refuses): 14,
            lambda: self.wait(chance.choice([0.3] * 9 + [IDLE_SECONDS])): 2,
            self.break_stream: 2,
            self.thaw: 2,
            self.mislead: 0.5,
            lambda: cluster.elect(chance.randrange(len(cluster.leaders)), chance.choice([*BROKERS, None])): 2,
            lambda: cluster.readdress(chance.choice(BROKERS)): 0.3,
            lambda: cluster.invalid.update(one.value for one in self.sent[-5:-4]): 0.5 * refuses,
            lambda: cluster.create_topic(chance.randint(2, 5)): 0.3 * recreates,
            cluster.add_partition: 0.2,
        }
        for action in chance.choices(list(actions), list(actions.values()), k=700):
            action()
        self.settle()
        self.wait(0)


class ModelTest(unittest.TestCase):
    def test_every_result_is_true_and_the_order_holds(self) -> None:
        carriers: Counter[int | None] = Counter()
        for seed in range(200):
            with self.subTest(seed=seed):
                run = Run(seed, seed % 3 + 2, batch_bytes_max=[1, 200, 3000][seed // 3 % 3], streams=seed % 7)
                faults = {"refuses": seed % 5 == 1, "recreates": seed % 5 == 2, "expires": seed % 5 == 3}
                run.play(**faults)
                self.check(run, **faults)
                carriers.update(ways[-1] for ways in run.carriers.values())
                run.wait(2 * IDLE_SECONDS)
                run.settle()
                self.assertEqual((0, seed % 7), (run.limits.buffered_bytes, run.limits.leader_streams))
        self.assertGreater(min(carriers[broker] for broker in (None, *BROKERS)), 500, "the seeds use all sessions")

    def check(self, run: Run, refuses: bool, recreates: bool, expires: bool) -> None:
        places = [
            (value, (topic, partition, offset))
            for topic, logs in enumerate(run.cluster.topics)
            for partition, log in enumerate(logs)
            for offset, value in enumerate(log.values)
        ]
        stored = dict(places)
        self.assertEqual(len(places), len(stored), "a record is stored twice")
        last: dict[tuple[int, int], int] = {}
        for sent in run.sent:
            result = run.results[sent.future]
            if isinstance(result, RecordMetadata):
                topic, partition, offset = stored[sent.value]
                self.assertEqual(("t", partition, offset), result)
                self.assertGreater(offset, last.get((topic, partition), -1))
                last[topic, partition] = offset
                self.assertIn(sent.partition, (None, partition))
                if sent.key is not None:
                    counts = range(2, len(run.cluster.topics[topic]) + 1)
                    self.assertIn(partition, [partition_of(sent.key, count) for count in counts])
            elif isinstance(result, OutcomeUnknownError):
                self.assertTrue(refuses or recreates or expires, result)
            else:
                self.assertNotIn(sent.value, stored)
                self.assertTrue(expires or (result.reason == "INVALID_RECORD" and sent.value in run.cluster.invalid))


class RouterTest(unittest.TestCase):
    def setUp(self) -> None:
        """Broker 1 leads the partitions 0 and 3, and so on. All leaders are trusted."""
        self.one = Run(partitions=4)
        self.cluster = self.one.cluster
        self.one.write(0, 1, 2)
        self.first = self.one.router.routes()[1]

    def test_records_go_to_the_leaders_and_follow_them(self) -> None:
        self.assertEqual([[1], [2], [3], [1]], self.one.write(0, 1, 2, 3))
        self.cluster.elect(0, 2)
        self.cluster.elect(1, None)
        self.assertEqual([[[1]], [[2], [None]]], [self.one.write(0), self.one.write(0, 1)])

    def test_leaders_beyond_the_limit_use_the_shared_session(self) -> None:
        run = Run(streams=1)
        for partition in range(3):
            run.write(partition)
        self.assertEqual([[1], [None], [None]], run.write(0, 1, 2))

    def test_a_partition_sends_nothing_new_until_it_has_moved(self) -> None:
        self.one.stalled.add(0)
        before = self.one.send(partition=0)
        self.cluster.elect(0, 2)
        self.one.write(1)
        after = self.one.send(partition=0)
        self.assertEqual([[1]], self.one.write(3))
        self.assertNotIn(after.value, self.one.carriers)
        self.one.stalled.clear()
        self.one.settle()
        self.assertEqual([[1], [2]], [self.one.carriers[sent.value] for sent in (before, after)])

    def test_a_stalled_partition_holds_back_no_other(self) -> None:
        self.cluster.batch_bytes_max = 1 << 20
        self.cluster.elect(0, 1)
        self.one.stalled.add(0)
        for _ in range(2 * EAGER_MESSAGES_MAX):
            self.one.send(partition=0)
            self.one.write(3)
        self.assertEqual(EAGER_MESSAGES_MAX, len(self.one.streams[self.first].inbox))

    def test_records_without_a_key_avoid_a_stalled_partition(self) -> None:
        self.cluster.batch_bytes_max = 1 << 20
        self.cluster.elect(0, 1)
        self.one.stalled.add(0)
        for _ in range(8 * EAGER_MESSAGES_MAX):
            self.one.send()
            self.one.settle()
        self.assertEqual(EAGER_MESSAGES_MAX, len(self.one.router.pending()))

    def test_records_without_a_key_avoid_a_partition_that_waits_to_move(self) -> None:
        self.one.stalled.add(0)
        self.one.send(partition=0)
        self.one.settle()
        self.one.router._keyless = 3
        self.one.send()
        self.one.cut(self.first)
        for _ in range(8):
            self.one.send()
            self.one.settle()
        self.assertEqual(2, len(self.one.router.pending()))

    def test_a_message_in_doubt_lets_no_later_one_exceed_the_limit_of_a_request(self) -> None:
        self.one.stalled.add(0)
        doubtful = self.one.send(partition=0)
        self.one.settle()
        self.one.streams[self.first].end("LEADER_UNKNOWN", in_doubt=1)
        self.one.settle()
        assert self.first.session.opened is not None
        self.first.session.opened.message_bytes_max = 100
        large, small = self.one.send(b"k" * 100, partition=0), self.one.send(partition=0)
        self.one.settle()
        self.one.stalled.clear()
        self.one.settle()
        results = [self.one.results[sent.future] for sent in (doubtful, large, small)]
        self.assertEqual([None, "REQUEST_TOO_LARGE", None], [getattr(result, "reason", None) for result in results])

    def test_a_partition_that_has_ended_a_stream_lets_the_others_go_first(self) -> None:
        self.one.stalled.add(0)
        refused = self.one.send(partition=0)
        self.one.settle()
        self.one.streams[self.first].end(None)
        self.one.deliver(self.first)
        self.one.on_end(self.first, make_error("NOT_ENOUGH_REPLICAS", "", {"partition": "t-0"}))
        self.assertEqual(([[1]], [1]), (self.one.write(3), self.one.carriers[refused.value]))
        self.assertEqual((None, REST_SECONDS), self.one.router.take(self.first, self.one.now))
        self.one.wait(1e9)
        self.assertEqual("NOT_ENOUGH_REPLICAS", getattr(self.one.results[refused.future], "reason", None))

    def test_a_detour_is_only_for_messages_in_doubt(self) -> None:
        self.one.stalled.add(0)
        doubtful = self.one.send(partition=0)
        self.one.settle()
        self.one.cut(self.first)
        later = self.one.send(partition=0)
        self.assertEqual([[None]], self.one.write(3))
        self.assertFalse(self.first.is_direct)
        self.one.stalled.clear()
        self.one.settle()
        self.assertEqual([[1, 1], [None]], [self.one.carriers[sent.value] for sent in (doubtful, later)])
        self.assertFalse(self.first.is_running)

    def test_an_address_is_tried_again_after_pauses_that_double(self) -> None:
        self.cluster.reached[self.first.address] = None
        self.one.cut(self.first)
        pauses = []
        for _ in range(11):
            self.assertEqual([[None]], self.one.write(0))
            pauses.append(round(self.first.retry_at - self.one.now, 1))
            self.one.now = self.first.retry_at
            self.one.write(0)
        self.assertEqual([0.1, 0.2, 0.4, 0.8, 1.6, 3.2, 6.4, 12.8, 25.6, 30, 30], pauses)
        self.cluster.readdress(1)
        self.one.write(0)
        self.one.write(0)
        self.assertEqual([[1]], self.one.write(0), "a new address is tried at once")

    def test_an_idle_session_ends_its_stream_and_stays_trusted(self) -> None:
        self.one.wait(IDLE_SECONDS)
        self.one.settle()
        self.assertEqual([self.one.router.shared], list(self.one.streams))
        self.assertEqual([[1]], self.one.write(0))

    def test_keys_get_their_partitions_again_in_a_recreated_topic(self) -> None:
        self.cluster.create_topic(3)
        sent = [self.one.send(b"k%d" % number) for number in range(20)]
        self.one.settle()
        for partition, log in enumerate(self.cluster.topics[-1]):
            self.assertEqual([one.value for one in sent if partition_of(one.key or b"", 3) == partition], log.values)
        self.one.wait(1)
        self.one.write(0)
        self.one.wait(1)
        self.one.write(0)
        self.assertEqual([[1]], self.one.write(0))

    def test_partitions_that_were_added_while_no_stream_was_open_count(self) -> None:
        for route in list(self.one.streams):
            self.one.cut(route)
        self.cluster.add_partition()
        sent = [self.one.send(b"k%d" % number) for number in range(20)]
        self.one.settle()
        expected = [one.value for one in sent if partition_of(one.key or b"", 5) == 4]
        self.assertEqual((True, expected), (bool(expected), self.cluster.topics[-1][4].values))

    def test_records_without_a_key_fill_one_partition_after_another(self) -> None:
        for limit, option, size, per_batch in [(1000, None, 100, 10), (1000, 300, 100, 3), (1 << 30, None, 1 << 20, 4)]:
            run = Run(batch_bytes_max=limit)
            run.limits.batch_bytes = option
            run.router = Router("t", run.limits)
            futures = [
                run.router.add(0, encode(None, b"x", (), None), size, None, None)[0] for _ in range(3 * per_batch)
            ]
            run.note([])
            run.settle()
            expected = [("t", partition, offset) for partition in range(3) for offset in range(per_batch)]
            self.assertEqual(expected, [run.results[future] for future in futures])

    def test_invalid_records_fail_alone_while_no_stream_breaks(self) -> None:
        for _ in range(300):
            self.one.send_any(bad_share=0.03)
        self.one.settle()
        failed = {one.value for one in self.one.sent if isinstance(self.one.results[one.future], CatamaranError)}
        self.assertEqual((True, self.cluster.invalid - {BAD}), (bool(failed), failed))


if __name__ == "__main__":
    unittest.main()

"""The records of one topic: chooses the partition of each record, and the session of each partition.

A core: no threads, clock or sockets. Its owner holds a lock, and runs the streams of the routes that `take_woken`
returns. "Writing to the leaders" in client/protocol.md has the rules.

Invariants:
1. All records of a partition that have no result are in one session: its *home*.
2. A partition changes its home only while none of its messages is unanswered or in doubt. That keeps their order.
3. A session sees no response and no error from a leader's address before the checked answer to `open`. So it sends no
   record there before that answer, and no record fails.
4. A leader's session that isn't trusted has records only while some of them are unanswered or in doubt.
5. The number of partitions is unknown at the start, when the topic was recreated, and after a time without streams and
   records. The router is then *placing*: all partitions return to the shared session, which sends nothing. When they
   have, and a broker has named the number, all records get their partitions again, in the order of sending.
"""

from __future__ import annotations

from itertools import chain

from catamaran import _proto
from catamaran._batch import Batch, Origin
from catamaran._delivery import DeliveryFuture, Results
from catamaran._murmur2 import partition_of
from catamaran._route import Route
from catamaran._session import Limits, Session
from catamaran.errors import CatamaranError, is_final

Response = _proto.ProduceSessionResponse

BATCH_BYTES_DEFAULT = 256 << 10  # while no broker has named the topic's limit
BATCH_BYTES_MAX = 4 << 20  # unless the user sets more


class Router:
    def __init__(self, topic: str, limits: Limits) -> None:
        self.shared = Route(Session(topic, limits), None)
        self.cluster_id = ""  # the shared session's
        self._topic = topic
        self._limits = limits
        self._topic_id: bytes | None = None  # the shared session's
        self._partition_count = 0  # the highest that a broker has named for that id
        self._is_placing = True
        self._revision = -1  # of the layout
        self._batch_bytes = BATCH_BYTES_DEFAULT if limits.batch_bytes is None else limits.batch_bytes
        self._routes: dict[int, Route] = {}  # one for each broker that a layout has named
        self._leaders: dict[int | None, Route] = {}  # by partition, as in the layout
        self._homes: dict[int | None, Route] = {}  # by partition. Default: the shared session
        self._moves: dict[int, Route] = {}  # partitions that wait to change their home, with the next one
        self._woken: set[Route] = set()
        self._added = 0  # so many records
        self._keyless = 0  # the partition of the last record without a key

    def routes(self) -> list[Route]:
        return [self.shared, *self._routes.values()]

    # ---- records ----

    def add(
        self, now: float, pieces: tuple[bytes, bytes], size: int, key: bytes | None, partition: int | None
    ) -> tuple[DeliveryFuture, bool]:
        """Returns the record's future, and whether the owner must call `take_woken`."""
        future = DeliveryFuture()
        self._added += 1
        self._put(now, pieces, future, (self._added, size, key, partition))
        self._limits.buffered_bytes += size
        return future, bool(self._woken)

    def _put(self, now: float, pieces: tuple[bytes, bytes], future: DeliveryFuture, origin: Origin) -> None:
        """Records without a key fill a batch of one partition after another."""
        _, size, key, partition = origin
        is_free = partition is None and not self._is_placing
        if is_free:
            partition = self._keyless if key is None else partition_of(key, self._partition_count)
        batch = self._homes.get(partition, self.shared).session.batch_with_room(partition, size, self._batch_bytes)
        if batch is None:
            if is_free and key is None:
                partition = self._keyless = self._next_keyless()
            batch = self._find_batch(now, partition, size)
        batch.add(pieces, future, origin)

    def _next_keyless(self) -> int:
        """The next partition that isn't stalled, if there is one: a stalled one would collect all records."""
        for step in range(1, self._partition_count + 1):
            partition = (self._keyless + step) % self._partition_count
            if not self._homes.get(partition, self.shared).session.is_stalled(partition):
                return partition
        return (self._keyless + 1) % self._partition_count

    def _find_batch(self, now: float, partition: int | None, size: int) -> Batch:
        home, leader = self._homes.get(partition, self.shared), self._leaders.get(partition)
        session = home.session
        batch = session.batch_with_room(partition, size, self._batch_bytes) or session.start_batch(partition, now)
        self._woken.add(home)
        if leader is not None and not leader.is_trusted and not leader.is_running and now >= leader.retry_at:
            leader.is_wanted = True
            self._woken.add(leader)
        return batch

    def _place(self) -> None:
        """Ends the placing."""
        batches = self.shared.session.withdraw()
        self._is_placing, self._keyless = False, self._partition_count - 1
        self._plan_moves()
        self._move()
        for origin, created, pieces, future in sorted(chain.from_iterable(batch.records() for batch in batches)):
            self._put(created, pieces, future, origin)
        self.seal()  # they have waited, and a flush might wait for them

    def seal(self) -> None:
        """Sends the records so far without waiting for more."""
        for route in self.routes():
            if route.session.has_records():
                route.session.seal()
                self._woken.add(route)

    def pending(self) -> list[DeliveryFuture]:
        return [future for route in self.routes() for future in route.session.pending()]

    def expire(self, now: float) -> Results:
        """Fails records whose delivery timeout has passed, and ends idle streams."""
        results: Results = []
        for route in self.routes():
            if failed := route.session.expire(now):
                results += failed
                self._woken.add(route)
        self._settle(now)
        return results

    def give_up_all(self) -> Results:
        """For a producer that is closed before all its records have a result."""
        return [result for route in self.routes() for result in route.session.give_up_all()]

    # ---- streams ----

    def take_woken(self, now: float) -> list[Route]:
        """The running routes that have news. If one has no thread, the owner starts one, which calls `begin`."""
        woken = []
        while self._woken:
            route = self._woken.pop()
            if not route.is_running and route.needs_stream():
                self._start(route, now)
            if route.is_running:
                woken.append(route)
        return woken

    def _start(self, route: Route, now: float) -> None:
        if route is self.shared:
            route.is_running = True
        elif self._limits.leader_streams:
            self._limits.leader_streams -= 1
            route.is_running = True
        else:  # it has nothing in doubt, or it would still run
            self._distrust(route, now)
            self._settle(now)

    def begin(self, route: Route, now: float) -> _proto.ProduceSessionRequest.Open | None:
        """A stream starts, at the route's address if it `is_direct`. None if it needs none: then it isn't running."""
        if not route.needs_stream():
            route.is_running = False
            self._limits.leader_streams += route is not self.shared
            return None
        route.begin(is_direct=route.is_trusted or route.is_wanted)
        route.is_wanted = False
        return _proto.ProduceSessionRequest.Open(resume=route.session.begin(now))

    def take(self, route: Route, now: float) -> tuple[Batch | None, float | None]:
        """As `Session.take`."""
        if route.is_ending or (route is self.shared and self._is_placing):
            return None, None
        batch, wait = route.session.take(now)
        if batch is not None:
            route.active_at = now
        return batch, wait

    def on_response(self, route: Route, response: Response, now: float) -> Results:
        self._woken.add(route)
        if not route.is_checked and not self._check(route, response, now):
            return []
        results = route.session.on_response(response)
        if response.HasField("end"):
            route.ends_well = not response.end.use_another_broker
        elif response.message_id >= 0 and route.is_direct:
            route.forgive()
        if route.session.opened is not None:
            if response.message_id == -1 and route is self.shared:
                self._identify(response)
            if route.session.opened.resume.topic_id == self._topic_id:
                self._learn(response)
        self._settle(now)
        return results

    def on_end(self, route: Route, error: CatamaranError | None, now: float) -> Results:
        """The stream has ended. `error` is None if the broker gave no reason."""
        results = route.session.on_end(error if route.is_checked else None, now)
        route.is_impostor = False
        if route.is_direct and not route.ends_well:
            self._distrust(route, now)
        self._settle(now)
        if not route.is_checked and error is not None and is_final(error) and not route.session.has_records():
            route.session.start_over()
        return results

    # ---- trust ----

    def _check(self, route: Route, response: Response, now: float) -> bool:
        """Whether the first response at a leader's address comes from that leader, and is about the same topic."""
        expected = -1, self.cluster_id, route.broker_id, self._topic_id
        found = response.message_id, response.cluster_id, response.broker_id, response.resume.topic_id
        route.is_impostor = route.is_impostor or found != expected
        if not route.is_impostor:
            route.is_checked = route.is_trusted = True
            route.active_at = now
            self._plan_moves()
        return route.is_checked

    def _distrust(self, route: Route, now: float) -> None:
        was_trusted = route.is_trusted
        route.distrust(now)
        if was_trusted:
            self._plan_moves()

    # ---- what the brokers say about the topic ----

    def _identify(self, opened: Response) -> None:
        """The shared session decides which cluster and topic the records are for."""
        self.cluster_id = opened.cluster_id
        if opened.resume.topic_id != self._topic_id:
            self._topic_id, self._revision, self._leaders = opened.resume.topic_id, -1, {}
            for route in self._routes.values():
                route.is_trusted = False
                route.forgive()
            self._begin_placing()

    def _learn(self, response: Response) -> None:
        self._partition_count = max(self._partition_count, response.partition_count)
        if not response.HasField("layout") or response.layout.revision <= self._revision:
            return
        layout = response.layout
        self._revision, self._leaders = layout.revision, {}
        if self._limits.batch_bytes is None:
            self._batch_bytes = min(layout.batch_bytes_max, BATCH_BYTES_MAX)
        for leader in layout.leaders:
            route = self._routes.get(leader.broker_id)
            if route is None:
                route = self._routes[leader.broker_id] = Route(Session(self._topic, self._limits), leader.broker_id)
            if route.address != leader.address:
                route.address, route.is_trusted = leader.address, False
                route.forgive()
            self._leaders.update(dict.fromkeys(leader.partitions, route))
        self._plan_moves()

    def _begin_placing(self) -> None:
        self._is_placing, self._partition_count = True, 0
        self._plan_moves()

    # ---- moves ----

    def _plan_moves(self) -> None:
        """After a change of the layout, of trust or of the placing."""
        for partition in {*self._leaders, *self._homes, *self._moves}:
            assert partition is not None
            home, leader = self._homes.get(partition, self.shared), self._leaders.get(partition)
            goal = leader if leader is not None and leader.is_trusted and not self._is_placing else self.shared
            if goal is not home:
                self._moves[partition] = goal
            elif self._moves.pop(partition, None) is not None:
                home.session.keep(partition)
                self._woken.add(home)

    def _move(self) -> None:
        for partition, goal in list(self._moves.items()):
            if self._homes.get(partition, self.shared).session.hand_over(partition, goal.session):
                self._homes[partition] = self._moves.pop(partition)
                self._woken.add(goal)

    def _settle(self, now: float) -> None:
        """After each event."""
        sessions = (route.session for route in self.routes())
        if self._partition_count and not any(session.opened or session.has_records() for session in sessions):
            self._begin_placing()  # no stream would report added partitions
        self._move()
        if self._is_placing and self._partition_count and not self._moves:
            self._place()
        self._woken.update(route for route in self._routes.values() if route.maybe_end_stream(now))

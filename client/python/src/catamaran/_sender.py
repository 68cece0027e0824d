"""Runs the sessions of one topic. While a session needs a stream, a thread opens one and reads its answers."""

from __future__ import annotations

import threading
import time
from collections import deque
from collections.abc import Callable, Iterator
from functools import partial

from google.protobuf.message import DecodeError

from catamaran import _proto
from catamaran._brokers import Brokers
from catamaran._delivery import DeliveryFuture, Failures, Results, announce, set_results
from catamaran._route import Route
from catamaran._router import Router
from catamaran._session import Limits
from catamaran._signal import Signal
from catamaran._stream import WARN_SECONDS, BrokerTooOldError, Streams, start_thread
from catamaran.errors import CatamaranError, logger

Open = _proto.ProduceSessionRequest.Open


class _Runner:
    """The streams of one route."""

    def __init__(self, route: Route, brokers: Brokers, lock: threading.Lock) -> None:
        self.route = route
        self.streams = Streams(brokers, "ProducerService/ProduceSession")
        self.changed = threading.Condition(lock)
        self.ended = 0  # so many streams
        self.thread: threading.Thread | None = None  # while the route is running


class Sender:
    """`lock` is the producer's, and protects the router. `completed` is notified when records got their results."""

    def __init__(
        self,
        brokers: Brokers,
        limits: Limits,
        settings: Open,
        completed: Signal,
        failures: Failures,
        lock: threading.Lock,
    ) -> None:
        self.router = Router(settings.topic, limits)
        self._brokers = brokers
        self._settings = settings
        self._lock = lock
        self._completed = completed
        self._failures = failures
        self._runners: dict[Route, _Runner] = {}
        self._closed = False
        self._warn_at = time.monotonic()
        # The callbacks of answered records run one at a time and in order, also if their partition changes its thread.
        self._watched: deque[list[DeliveryFuture]] = deque()  # at most one entry for each thread
        self._announcing = threading.Lock()

    def threads(self) -> list[threading.Thread]:
        """Needs the lock."""
        return [runner.thread for runner in self._runners.values() if runner.thread is not None]

    def wake(self) -> None:
        """The router might have something new to send. Needs the lock."""
        if self._closed:
            return
        for route in self.router.take_woken(time.monotonic()):
            runner = self._runners.get(route)
            if runner is None:
                runner = self._runners[route] = _Runner(route, self._brokers, self._lock)
            if runner.thread is None:
                runner.thread = start_thread(f"produce-{self._settings.topic}", partial(self._run, runner))
            runner.changed.notify_all()

    def close(self) -> None:
        """Fails the records that are left."""
        with self._lock:
            self._closed = True
            for runner in self._runners.values():
                runner.changed.notify_all()
        self._step(self.router.give_up_all)
        for runner in self._runners.values():
            runner.streams.cancel()

    def tick(self, seconds: float, request_timeout: float) -> None:
        """Enforces the timeouts. The producer calls this regularly."""

        def expire() -> Results:
            now = time.monotonic()
            results = self.router.expire(now)
            for route, runner in self._runners.items():
                runner.streams.tick(seconds)
                if route.must_cancel or route.session.is_stuck(now, request_timeout):
                    runner.streams.cancel()
            return results

        self._step(expire)

    def _step(self, event: Callable[[], Results], is_answer: bool = False) -> None:
        """Passes an event to the router, and completes futures. Only an answer waits for earlier callbacks."""
        with self._lock:
            results = event()
            failed = [(future, result) for future, result in results if isinstance(result, CatamaranError)]
            if failed:
                self._failures.add(failed)
            watched = set_results(results)
            if watched and is_answer:
                self._watched.append(watched)
            self.wake()
        if failed:
            logger.warning("Records for %s failed (%d): %s", self._settings.topic, len(failed), failed[-1][1])
        if results:
            self._completed.notify()
        if watched and is_answer:
            with self._announcing:
                announce(self._watched.popleft())
        elif watched:
            announce(watched)
        if watched:
            self._completed.notify()  # `flush` waits for the callbacks of failed records

    def _run(self, runner: _Runner) -> None:
        route = runner.route
        while True:
            with self._lock:
                if runner.thread is not threading.current_thread():  # Ctrl-C has interrupted its start
                    return
                settings = None if self._closed else self.router.begin(route, time.monotonic())
                if settings is None:
                    runner.thread = None
                    return
                address = route.address if route.is_direct else None
            settings.MergeFrom(self._settings)
            pause = self._run_stream(runner, settings, address)
            with self._lock:
                runner.changed.wait_for(lambda: self._closed, pause)

    def _run_stream(self, runner: _Runner, settings: Open, address: str | None) -> float:
        """At `address`, or at any broker. Returns the pause before the next stream."""
        route = runner.route
        requests = self._requests(runner, settings, runner.ended)
        cluster_id = "" if address is None else self.router.cluster_id
        end = runner.streams.run(requests, partial(self._on_response, runner), address, cluster_id)
        logger.info("A session for %s at %s ended: %s", self._settings.topic, address or "any broker", end.describe())
        is_unreachable = self._brokers.is_unreachable()

        def on_end() -> Results:
            runner.ended += 1
            runner.changed.notify_all()
            if end.error is None:
                route.session.note_trouble(end.cause, is_unreachable)
            return self.router.on_end(route, end.error, time.monotonic())

        self._step(on_end)
        with self._lock:
            if route.is_ending or (route.is_direct and not route.is_trusted):
                return 0  # no failure, or one that says nothing about the other brokers
            is_waiting = route.session.has_records()
        if is_waiting and end.pause and (end.error is None or end.error.retriable):
            self._warn_of_outage(end.cause)
        return end.pause

    def _warn_of_outage(self, cause: str) -> None:
        """All brokers were tried. The program would otherwise seem to hang until the delivery timeout."""
        if time.monotonic() >= self._warn_at:
            self._warn_at = time.monotonic() + WARN_SECONDS
            logger.warning("Records for %s can't be sent, and will be retried. Cause: %s", self._settings.topic, cause)

    def _on_response(self, runner: _Runner, encoded: bytes) -> None:
        try:
            response = _proto.ProduceSessionResponse.FromString(encoded)
        except DecodeError:  # another program has the address
            runner.streams.cancel()
            return
        if response.message_id == -1:
            if not response.HasField("layout"):
                raise BrokerTooOldError
            runner.streams.silence.expect(response.alive_interval_ms)
        elif response.message_id >= 0:
            runner.streams.on_progress()
        elif response.HasField("end"):
            runner.streams.stay.is_allowed = not response.end.use_another_broker
        self._step(lambda: self.router.on_response(runner.route, response, time.monotonic()), is_answer=True)
        if runner.route.must_cancel:
            runner.streams.cancel()

    def _requests(self, runner: _Runner, settings: Open, number: int) -> Iterator[bytes]:
        """The messages of a stream. gRPC asks for the next one on a thread of its own."""
        yield _proto.ProduceSessionRequest(open=settings).SerializeToString()
        while True:
            with self._lock:
                while True:
                    if runner.ended != number or runner.route.is_ending:
                        return
                    batch, wait = self.router.take(runner.route, time.monotonic())
                    if batch is not None:
                        break
                    runner.changed.wait(wait)
                request = batch.request()
            yield request

"""Runs a membership: one thread opens its streams and reads them, and another one watches the time."""

from __future__ import annotations

import contextlib
import threading
import time
from collections import deque
from collections.abc import Iterator

from catamaran import _proto
from catamaran._brokers import Brokers
from catamaran._membership import Membership
from catamaran._patience import Patience
from catamaran._signal import Signal
from catamaran._stream import TICK_SECONDS, WARN_SECONDS, BrokerTooOldError, End, Streams, start_thread
from catamaran.errors import logger, make_error

LEAVE_SECONDS_MAX = 15.0  # the broker commits and leaves the group within 10 s
COMMIT_SECONDS = 1.0  # while the records of one message are processed
TOPIC_SECONDS = 2.0  # a topic that was just created might not be known to every broker yet


class Member:
    """Thread-safe. `changed` is notified when the user might get records, an answer or an error."""

    def __init__(self, brokers: Brokers, settings: _proto.ConsumeRequest.Open, tells: bool, patience: Patience) -> None:
        self.patience = patience
        self.core = Membership(settings, tells)
        self.changed = Signal()
        self._brokers = brokers
        self._settings = settings
        self._lock = threading.Condition()
        self._streams = Streams(brokers, "GroupService/Consume")
        self._stopped = threading.Event()
        self._is_parked = False  # the thread waits until the core needs a stream
        self._is_greeted = False  # the current stream has had an `alive`, which is its first response
        self._warned: dict[str, float] = {}  # when, by cause
        self._check_topics_at = time.monotonic() + TOPIC_SECONDS
        if not settings.topics:
            self._warn("no topics", "this member has no topics, and will get no records.")
        self._thread = start_thread(f"consume-{settings.group}", self._run)
        start_thread(f"consume-{settings.group}-timeouts", self._watch)

    @contextlib.contextmanager
    def locked(self) -> Iterator[Membership]:
        """The core. Afterwards, its requests are sent."""
        self._brokers.fork.check()
        with self._lock:
            try:
                yield self.core
            finally:
                if self.core.requests or self.core.is_closing or self._is_parked:
                    self._lock.notify_all()

    def close(self, includes_last: bool = False, timeout: float = LEAVE_SECONDS_MAX) -> None:
        """Commits, and leaves the group."""
        if self._brokers.fork.is_forked:
            return
        with self.locked() as core:
            if not core.is_closing:
                core.close(includes_last)
        self.changed.notify()
        if threading.current_thread() is not self._thread:  # the garbage collector runs on any thread
            self._thread.join(timeout)
        with self.locked() as core:
            if not core.is_over:
                self._warn("leave", f"no broker confirmed within {timeout:g} s that this member has left.")
            core.is_over = True
        self._streams.cancel()
        self._brokers.close()

    def _run(self) -> None:
        try:
            while (end := self._run_stream()) is not None:
                with self._lock:
                    if end.pause and self.core.is_closing and not self.core.is_over:
                        self._warn("leave", f"can't commit and leave, since no broker answers. Cause: {end.cause}")
                        self.core.is_over = True
                    self._lock.wait_for(lambda: self.core.is_closing or self.core.is_over, end.pause)
        except Exception as bug:  # else the user would wait forever
            self.core.error = make_error("INTERNAL", f"The consumer's thread has failed: {bug!r}")
            self.changed.notify()
            raise
        finally:
            self._stopped.set()

    def _run_stream(self) -> End | None:
        with self._lock:
            self._is_parked = True
            self._lock.wait_for(lambda: self.core.is_over or self.core.needs_stream())
            self._is_parked = False
            if self.core.is_over:
                return None
            self.core.begin()
            requests = self.core.requests
        self._is_greeted = False
        end = self._streams.run(self._requests(requests), self._on_response)
        with self.locked() as core:
            was_joined = core.is_joined
            core.on_end(end.error, has_failed=bool(end.cause))
            requests.append(None)  # ends the thread of gRPC that waits for requests
        self.changed.notify()
        if was_joined and not core.is_closing:
            logger.info("The stream of a member of group %s ended: %s", self._settings.group, end.describe())
        elif end.pause and not core.is_closing and not core.is_over:
            self._warn(end.error.reason if end.error else "", f"can't join, and will retry. Cause: {end.cause}")
        return end

    def _requests(self, requests: deque[_proto.ConsumeRequest | None]) -> Iterator[bytes]:
        """The messages of a stream. gRPC asks for the next one on a thread of its own."""
        while True:
            with self._lock:
                self._lock.wait_for(lambda: requests)
                request = requests.popleft()
            if request is None:
                return
            yield request.SerializeToString()

    def _on_response(self, encoded: bytes) -> None:
        response = _proto.ConsumeResponse.FromString(encoded)
        if response.HasField("alive"):
            self._is_greeted = True
            self._streams.silence.expect(response.alive.interval_ms)
        elif not self._is_greeted:
            raise BrokerTooOldError
        elif response.HasField("records") or response.HasField("committed"):
            self._streams.on_progress()
        with self.locked() as core:
            core.on_response(response, encoded)
        self.changed.notify()

    def _watch(self) -> None:
        report_at = time.monotonic() + COMMIT_SECONDS
        while not self._stopped.wait(TICK_SECONDS):
            self._streams.tick(TICK_SECONDS)
            self._brokers.learn()
            self._check_topics()
            self._check_user()
            if time.monotonic() >= report_at:
                report_at = time.monotonic() + COMMIT_SECONDS
                with self.locked() as core:
                    core.report(includes_last=False)

    def _check_user(self) -> None:
        """Leaves the group if the application hangs."""
        if self.patience.limit is None:
            return
        with self.locked() as core:
            hangs = self.patience.tick(TICK_SECONDS, core.activity()) and not core.is_closing and not core.is_over
            if hangs:
                core.step_out()
        self.changed.notify()  # a call that waits for records asks again, which shows that its thread or task runs
        if hangs:
            logger.warning(
                "Group %s: the application hasn't asked for records within poll_interval_max (%g s). "
                "This member leaves the group, and joins again at the next request.",
                self._settings.group,
                self.patience.limit,
            )

    def _warn(self, cause: str, text: str) -> None:
        """Logs a warning, unless there was one with this cause a short time ago."""
        now = time.monotonic()
        if now - self._warned.get(cause, -WARN_SECONDS) >= WARN_SECONDS:
            self._warned[cause] = now
            logger.warning("Group %s: %s", self._settings.group, text)

    def _check_topics(self) -> None:
        """Warns of topics that don't exist or are hidden from the user: the broker just assigns nothing."""
        now = time.monotonic()
        if now < self._check_topics_at:
            return
        self._check_topics_at = now + TOPIC_SECONDS
        with self._lock:
            missing = set(self._settings.topics) - self.core.assignment().keys()
        if not missing or self.core.is_absent:
            return

        def on_answer(metadata: _proto.GetMetadataResponse) -> None:
            self._check_topics_at = time.monotonic() + WARN_SECONDS
            for topic in sorted(missing - {found.name for found in metadata.topics}):
                self._warn(topic, f"topic {topic} doesn't exist, or the user has no right on it. Waiting for it.")

        self._brokers.ask_metadata(_proto.GetMetadataRequest(topics=missing), on_answer)

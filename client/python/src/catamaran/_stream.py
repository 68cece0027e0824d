"""Streams to one broker after another, and the limit for a broker's silence."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

import grpc

from catamaran._brokers import SILENCE_SECONDS, SILENCE_SECONDS_MAX, Backoff, Brokers, Call
from catamaran.errors import CatamaranError, logger, make_error
from catamaran.security import NO_TOKEN

TICK_SECONDS = 0.25
SILENT_INTERVALS = 5  # so many signs of life can be missing
LARGE_BYTES_MIN = 8 << 20  # the wait for such a response shows how slow the link is
STEADY_SECONDS = 1.0  # after a stream that lasted this long, the next one starts without a pause
STAY_SECONDS = 10.0  # the longest series of failed streams at a broker that doesn't ask the client to leave
WARN_SECONDS = 60.0  # between two warnings with the same cause


class BrokerTooOldError(Exception):
    """The first response of a stream lacks what every supported broker sends. Users never get one."""


class Silence:
    """How long a broker has been silent. A core: no threads or clock.

    It counts ticks, since this process runs none while it stands still.

    Nothing on its connection can pass a large response, and gRPC shows nothing of a response before its last byte. So
    the limit grows until such a response arrives, and then stays at twice the time that it took.
    """

    def __init__(self) -> None:
        self.factor = 1  # doubles while streams fall silent, so that a slow link makes progress
        self.seconds = 0.0
        self._age = 0.0  # of the stream
        self._large_seconds = 0.0  # the longest wait for a large response
        self._limit: float | None = None
        self._has_opened = False

    def begin(self) -> None:
        self.seconds, self._age, self._limit, self._has_opened = 0.0, 0.0, SILENCE_SECONDS, False

    def hear(self, size: int) -> None:
        """A response with so many bytes has arrived."""
        if size >= LARGE_BYTES_MIN:
            self._large_seconds = max(self._large_seconds, self.seconds)
            self._limit = self._limit and max(self._limit, min(2 * self._large_seconds, SILENCE_SECONDS_MAX))
        self.seconds = 0.0

    def note_progress(self) -> None:
        """A young stream proves nothing: its small records might precede the large one that ended the last one."""
        if self._age >= SILENCE_SECONDS * self.factor:
            self.factor = 1

    def expect(self, interval_ms: int, intervals: int = SILENT_INTERVALS) -> None:
        """The broker has answered, and has promised a sign of life so often."""
        self._has_opened = True
        limit = intervals * interval_ms / 1000
        grown = max(limit * self.factor, 2 * self._large_seconds)
        self._limit = max(limit, min(grown, SILENCE_SECONDS_MAX))

    def tick(self, seconds: float) -> bool:
        """Returns True when the limit is reached, once."""
        self.seconds += seconds
        self._age += seconds
        if self._limit is None or self.seconds <= self._limit:
            return False
        if self._has_opened and self._limit < SILENCE_SECONDS_MAX:
            self.factor *= 2
        self._limit = None
        return True


class Stay:
    """Whether the broker is kept after a failed stream. A core: no threads or clock.

    A broker that reports the failure of a leader works, while the next address might be silent. So it's tried again,
    but not for ever: it might be the only one that can't reach that leader.
    """

    def __init__(self) -> None:
        self.is_allowed = False  # the broker ends the current stream without asking for another broker
        self._until: float | None = None

    def decide(self, has_worked: bool, now: float) -> bool:
        """Follows each stream. After one that has worked, a new series begins."""
        until = now + STAY_SECONDS if has_worked or self._until is None else self._until
        self._until = until if self.is_allowed and now < until else None
        self.is_allowed = False
        return self._until is not None


class End(NamedTuple):
    """How a stream ended."""

    error: CatamaranError | None  # the reason that the broker gave
    cause: str  # for people. Empty if the broker has ended the stream without an error
    pause: float  # until the next stream. 0 until all brokers were tried

    def describe(self) -> str:
        return self.cause or "the broker reported no error"


class Streams:
    """One thread calls `run` again and again. Any other can call `tick` and `cancel`."""

    def __init__(self, brokers: Brokers, method: str) -> None:
        self.silence = Silence()
        self.stay = Stay()
        self._brokers = brokers
        self._method = method
        self._backoff = Backoff(brokers)
        self._call: Call | None = None
        self._is_reading = False  # else the client is busy, for example with the callbacks of a user
        self._has_progress = False  # on the current stream

    def run(
        self,
        requests: Iterator[bytes],
        on_response: Callable[[bytes], None],
        address: str | None = None,
        cluster_id: str = "",
    ) -> End:
        """Opens a stream and reads it to its end. `requests` must not end before that, except to half-close it.

        `address` and `cluster_id` are as in `Brokers.connect`.
        If `on_response` raises `BrokerTooOldError`, the stream ends with NOT_SUPPORTED.
        """
        started = time.monotonic()
        error, cause, failure = None, "", None
        self._has_progress = False
        self.silence.begin()
        try:
            connection = self._brokers.connect(address, cluster_id)
            call = self._call = self._brokers.stream(connection, self._method, requests)
        except (RuntimeError, ValueError):
            if self._brokers.is_closed:
                return End(None, "the client is closed", 0)
            raise
        try:
            self._is_reading = True
            for response in call:
                self._is_reading = False
                self.silence.hear(len(response))
                on_response(response)
                self._is_reading = True
        except grpc.RpcError as status:
            failure = status.with_traceback(None)  # which would refer to this frame
        except BrokerTooOldError:
            cause = "The broker is older than version 0.5.0. Upgrade it, or use the library of its version."
            error = make_error("NOT_SUPPORTED", cause)
        finally:
            self._call, self._is_reading = None, False
            call.cancel()
        is_steady = time.monotonic() - started > STEADY_SECONDS
        stays = self.stay.decide(is_steady and self._has_progress, time.monotonic())
        if failure is not None:
            error, cause = self._brokers.on_failure(connection, failure, stays)
        if is_steady and NO_TOKEN not in cause:  # a callback can fail slowly
            self._backoff.reset()
        return End(error, cause, self._backoff.seconds(error))

    def on_progress(self) -> None:
        """Records or answers have arrived."""
        self._has_progress = True
        self.silence.note_progress()
        self._backoff.reset()

    def tick(self, seconds: float) -> None:
        if self._is_reading and self.silence.tick(seconds):
            if self.silence.seconds > SILENCE_SECONDS_MAX:
                text = "%s has had no response for %d s, and is retried. The link might be too slow for a large record."
                logger.warning(text, self._method, self.silence.seconds)
            self.cancel()

    def cancel(self) -> None:
        """Ends the stream, if there is one. The next one goes to another broker, unless it has an address."""
        call = self._call
        if call is not None:
            call.cancel()


def start_thread(name: str, target: Callable[[], object]) -> threading.Thread:
    thread = threading.Thread(target=target, name=f"catamaran-{name}", daemon=True)
    thread.start()
    return thread

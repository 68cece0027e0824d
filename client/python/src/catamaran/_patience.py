"""The limit for an application that doesn't ask for records."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

LIMIT_SECONDS_DEFAULT = 300.0
LIMIT_SECONDS_MIN = 1
LIMIT_SECONDS_MAX = 24 * 3600


def check_limit(limit: float | None) -> float | None:
    if limit is not None and not LIMIT_SECONDS_MIN <= limit <= LIMIT_SECONDS_MAX:
        text = f"use {LIMIT_SECONDS_MIN} to {LIMIT_SECONDS_MAX} seconds, or None"
        raise ValueError(f"poll_interval_max {limit} isn't valid: {text}")
    return limit


class Patience:
    """A core: no threads or clock. One thread calls `tick`, and the user's thread calls `excusing`.

    It compares the user's activity at each tick, so taking a record needs no clock. Time in which the whole process
    stands still has no ticks, and doesn't count.
    """

    def __init__(self, limit: float | None) -> None:
        self.limit = check_limit(limit)
        self._activity: object = None
        self._seconds = 0.0  # since it has changed
        self._is_excused = False

    def tick(self, seconds: float, activity: object) -> bool:
        """Returns True when the limit is reached, once until there is new activity."""
        if activity != self._activity or self._is_excused:
            self._activity, self._seconds = activity, 0.0
            return False
        before, self._seconds = self._seconds, self._seconds + seconds
        return self.limit is not None and before < self.limit <= self._seconds

    @contextlib.contextmanager
    def excusing(self) -> Iterator[None]:
        """The library waits in this block, not the application."""
        self._is_excused = True
        try:
            yield
        finally:
            self._is_excused = False

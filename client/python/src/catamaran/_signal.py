"""The one way to wait in this package, for threads and for tasks of asyncio.

Each call that waits is an *attempt* that never blocks, repeated after each change. A task is suspended only between
two attempts, so its cancellation can't lose what an attempt has returned.
"""

from __future__ import annotations

import asyncio
import contextlib
import math
import threading
import time
from collections.abc import Callable, Iterator
from typing import TypeVar

T = TypeVar("T")

_WAIT_SECONDS_MAX = 1.0  # on Windows, Ctrl-C doesn't end a longer wait


class Signal:
    """Thread-safe. The waits return the first result of `attempt` that isn't None, or None after `timeout` seconds."""

    def __init__(self) -> None:
        self._wakers: list[Callable[[], object]] = []

    def notify(self) -> None:
        for wake in self._wakers.copy():
            with contextlib.suppress(RuntimeError):  # the waiter's event loop is closed
                wake()

    def wait(self, attempt: Callable[[], T | None], timeout: float | None) -> T | None:
        deadline = time.monotonic() + (math.inf if timeout is None else timeout)
        changed = threading.Event()
        with self._waking(changed.set):
            while (result := attempt()) is None and (left := deadline - time.monotonic()) > 0:
                changed.wait(min(left, _WAIT_SECONDS_MAX))
                changed.clear()
        return result

    async def wait_async(self, attempt: Callable[[], T | None], timeout: float | None) -> T | None:
        """Lets other tasks run first, also if the first attempt succeeds."""
        await asyncio.sleep(0)
        loop = asyncio.get_running_loop()
        deadline = loop.time() + (math.inf if timeout is None else timeout)
        changed = asyncio.Event()
        with self._waking(lambda: loop.call_soon_threadsafe(changed.set)):
            while (result := attempt()) is None and (left := deadline - loop.time()) > 0:
                timer = loop.call_later(min(left, _WAIT_SECONDS_MAX), changed.set)
                try:
                    await changed.wait()
                finally:
                    timer.cancel()
                changed.clear()
        return result

    @contextlib.contextmanager
    def _waking(self, wake: Callable[[], object]) -> Iterator[None]:
        self._wakers.append(wake)
        try:
            yield
        finally:
            self._wakers.remove(wake)

"""gRPC doesn't survive a fork while it has connections: depending on its version, the parent or the child fails."""

from __future__ import annotations

import os
import warnings
import weakref


class ForkCheck:
    """Part of each client, from its creation until `close`."""

    def __init__(self) -> None:
        self.is_forked = False  # the client was inherited from the parent process, without its threads
        _open.add(self)

    def check(self) -> None:
        if self.is_forked:
            raise RuntimeError('the client was created before a fork: use the start method "spawn"')

    def close(self) -> None:
        _open.discard(self)


_open: weakref.WeakSet[ForkCheck] = weakref.WeakSet()


def _warn() -> None:
    if _open:
        warnings.warn(
            "The process forks while a Catamaran client is open. gRPC can then crash or hang in both processes. "
            'Use the start method "spawn", or fork before you create the first client.',
            RuntimeWarning,
            stacklevel=2,
        )


def _mark() -> None:
    for client in _open:
        client.is_forked = True
    _open.clear()


if hasattr(os, "register_at_fork"):  # `subprocess` runs these only with a `preexec_fn`
    os.register_at_fork(before=_warn, after_in_child=_mark)

"""The batches of one partition that have no result yet."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from itertools import chain

from catamaran._batch import Batch
from catamaran.errors import CatamaranError

# Then a batch is sent only when it's full. So a stalled partition can't use up a stream's messages with small ones.
EAGER_MESSAGES_MAX = 32


class Lane:
    """Belongs to one session at a time, and moves between sessions as a whole.

    Invariant: `retries`, `sent`, `waiting` and `open` have the records in the order in which the user sent them.
    """

    def __init__(self) -> None:
        self.retries: list[Batch] = []  # parts of refused messages, until their stream has ended
        self.sent: deque[Batch] = deque()  # without an answer
        self.waiting: deque[Batch] = deque()
        self.open: Batch | None = None  # takes more records
        self.error: CatamaranError | None = None  # of the last stream that failed since the last answer
        self.rests_until = 0.0  # sends nothing before that time

    def __iter__(self) -> Iterator[Batch]:
        return chain(self.retries, self.sent, self.waiting, () if self.open is None else (self.open,))

    def is_empty(self) -> bool:
        return not (self.open or self.waiting or self.sent or self.retries)

    def has_doubt(self) -> bool:
        return any(batch.in_doubt for batch in self)

    def can_move(self) -> bool:
        """Whether no record depends on the sequences of the session."""
        return not (self.sent or self.retries or self.has_doubt())

    def is_stalled(self) -> bool:
        return self.error is not None or len(self.sent) >= EAGER_MESSAGES_MAX

    def due_at(self, linger: float) -> float | None:
        """When the next batch can be sent. None: there is none, or it waits for an answer."""
        if self.waiting:
            return self.rests_until
        if self.open is None or len(self.sent) >= EAGER_MESSAGES_MAX:
            return None
        return max(self.rests_until, self.open.created + linger)

    def seal(self) -> None:
        """The open batch takes no more records."""
        if self.open is not None:
            self.waiting.append(self.open)
            self.open = None

    def rewind(self) -> None:
        """The stream has ended: its messages without a result are next."""
        self.waiting.extendleft(reversed([*self.retries, *self.sent]))
        self.retries, self.sent = [], deque()

"""A session, and whether its streams go to a leader's address or to any broker."""

from __future__ import annotations

from catamaran._session import Session

RETRY_SECONDS_MIN = 0.1  # until a leader's address is tried again. The pause doubles
RETRY_SECONDS_MAX = 30.0
IDLE_SECONDS = 60.0  # without a message: then a leader's session ends its stream


class Route:
    """Part of a router, which alone changes it. `broker_id` is the leader's, and None for the shared session."""

    def __init__(self, session: Session, broker_id: int | None) -> None:
        self.session = session
        self.broker_id = broker_id
        self.address = ""  # the leader's
        self.is_trusted = False  # the leader's partitions belong to this session
        self.is_wanted = False  # records have come for the leader, so a stream must try its address
        self.is_running = False  # a thread opens its streams
        self.retry_at = 0.0
        self.active_at = 0.0  # when it last opened a stream or sent a message
        self._pause = RETRY_SECONDS_MIN
        self.begin(is_direct=False)

    def begin(self, is_direct: bool) -> None:
        """A stream starts."""
        self.is_direct = is_direct  # it goes to `address`
        self.is_checked = not is_direct  # its responses count
        self.is_impostor = False  # the response at `address` wasn't the leader's
        self.is_ending = False  # it has no messages, and must be half-closed
        self.ends_well = False  # it has had an `end` notice without `use_another_broker`

    @property
    def must_cancel(self) -> bool:
        """Whether the stream is of no more use."""
        return self.is_impostor or self.session.is_abandoned

    def needs_stream(self) -> bool:
        return self.is_wanted or self.session.has_records()

    def distrust(self, now: float) -> None:
        """The address has failed."""
        self.is_trusted = self.is_wanted = False
        self.retry_at = now + self._pause
        self._pause = min(2 * self._pause, RETRY_SECONDS_MAX)

    def forgive(self) -> None:
        """The address has worked, or is a new one."""
        self.retry_at, self._pause = 0.0, RETRY_SECONDS_MIN

    def maybe_end_stream(self, now: float) -> bool:
        """Returns True, once, if a leader's session has no more use for its stream."""
        if self.is_ending or self.session.opened is None or self.session.has_records():
            return False
        self.is_ending = not self.is_trusted or now - self.active_at >= IDLE_SECONDS
        return self.is_ending

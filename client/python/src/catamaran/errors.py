"""Errors with the broker's reason (docs/errors.md)."""

from __future__ import annotations

import logging
from collections.abc import Mapping

import grpc

from catamaran import _proto

logger = logging.getLogger("catamaran")

REJECTED = "rejected"
UNKNOWN = "unknown"

# About the client, not about its request. They say nothing about an earlier attempt.
ACCESS_REASONS = frozenset({"UNAUTHENTICATED", "PERMISSION_DENIED", "TLS_FAILED"})

# The reasons that aren't `rejected` or that are retriable, as in docs/errors.md. A test compares them.
_UNKNOWN_OUTCOMES = frozenset({"INTERNAL", "STORAGE_FAILED", "OUTCOME_UNKNOWN", "CANCELLED"})
_RETRIABLE = frozenset(
    {
        "NOT_LEADER",
        "LEADER_UNKNOWN",
        "FENCED_EPOCH",
        "NOT_ENOUGH_REPLICAS",
        "OVERLOADED",
        "QUOTA_EXCEEDED",
        "STORAGE_FULL",
        "DEADLINE_EXCEEDED",
        "SHUTTING_DOWN",
        "LOGIN_EXPIRED",
        "TRANSACTION_PENDING",
    }
)


class CatamaranError(Exception):
    """The base of all errors of this package.

    reason: a stable code, such as "UNKNOWN_TOPIC" (docs/errors.md).
    outcome: "rejected" if nothing was changed or stored, "unknown" if it might have been.
    retriable: whether the same request can succeed later.
    metadata: the values in the message, such as "log_start" -> "42".
    retry_delay: how many seconds to wait before a retry. 0 if waiting doesn't help.
    """

    def __init__(
        self, reason: str, message: str, metadata: Mapping[str, str] | None = None, retry_delay: float = 0
    ) -> None:
        super().__init__(message)
        self.reason = reason
        self.message = message
        self.metadata = dict(metadata or {})
        self.retry_delay = retry_delay
        self.outcome = UNKNOWN if reason in _UNKNOWN_OUTCOMES else REJECTED
        self.retriable = reason in _RETRIABLE

    def __str__(self) -> str:
        return f"{self.message} ({self.reason})"

    def __reduce__(self) -> tuple[object, ...]:  # an error can cross the border of a process
        return type(self), (self.reason, self.message, self.metadata, self.retry_delay)


class OutcomeUnknownError(CatamaranError):
    """The records might have been stored, or the change might have been made."""


class UnknownTopicError(CatamaranError):
    """No topic has this name."""


class TopicExistsError(CatamaranError):
    """A topic with this name already exists."""


class UnknownGroupError(CatamaranError):
    """No consumer group with this name has members or committed offsets."""


class UnknownTransactionError(CatamaranError):
    """No writer or transactional id has this name."""


class UnknownQueueError(CatamaranError):
    """No queue has this name."""


class QueueExistsError(CatamaranError):
    """A queue with this name already exists."""


class LockLostError(CatamaranError):
    """The lock of a delivery had ended before its settlement, so its record is or was delivered again."""


class RecordTooLargeError(CatamaranError):
    """The record exceeds the topic's `max.message.bytes`, or the broker's limit for a request."""


class UnauthenticatedError(CatamaranError):
    """The login is missing, wrong or expired, or the token callback failed."""


class PermissionDeniedError(CatamaranError):
    """The user lacks a right."""


class TlsError(CatamaranError):
    """The TLS handshake failed, and no other broker can be reached."""


_CLASSES: dict[str, type[CatamaranError]] = {
    "UNAUTHENTICATED": UnauthenticatedError,
    "LOGIN_EXPIRED": UnauthenticatedError,
    "PERMISSION_DENIED": PermissionDeniedError,
    "TLS_FAILED": TlsError,
    "UNKNOWN_TOPIC": UnknownTopicError,
    "TOPIC_EXISTS": TopicExistsError,
    "UNKNOWN_GROUP": UnknownGroupError,
    "UNKNOWN_TRANSACTION": UnknownTransactionError,
    "UNKNOWN_QUEUE": UnknownQueueError,
    "QUEUE_EXISTS": QueueExistsError,
    "LOCK_LOST": LockLostError,
    "RECORD_TOO_LARGE": RecordTooLargeError,
    "REQUEST_TOO_LARGE": RecordTooLargeError,
    **dict.fromkeys(_UNKNOWN_OUTCOMES, OutcomeUnknownError),
}


def make_error(
    reason: str, message: str, metadata: Mapping[str, str] | None = None, retry_delay: float = 0
) -> CatamaranError:
    """The error with the class of its reason."""
    return _CLASSES.get(reason, CatamaranError)(reason, message, metadata, retry_delay)


def is_final(error: CatamaranError) -> bool:
    """Whether every broker would reject the same request again."""
    return error.outcome == REJECTED and not error.retriable


def from_message(error: _proto.Error) -> CatamaranError:
    """From a part of a response."""
    return make_error(error.reason or "INTERNAL", error.message, error.metadata, error.retry_delay_ms / 1000)


def in_partition(error: CatamaranError, topic: str, partition: int) -> CatamaranError:
    """The same error, naming the partition."""
    name = f"{topic}-{partition}"
    message = error.message if name in error.message else f"{name}: {error.message}"
    metadata = {**error.metadata, "topic": topic, "partition": str(partition)}
    return make_error(error.reason, message, metadata, error.retry_delay)


def from_rpc(error: grpc.RpcError) -> CatamaranError | None:
    """From a failed call. None if the status comes from gRPC itself, for example when a connection broke."""
    for key, value in getattr(error, "trailing_metadata", tuple)() or ():
        if key == "grpc-status-details-bin":
            return _from_status(value)
    return None


def _from_status(encoded: bytes) -> CatamaranError | None:
    status = _proto.Status.FromString(encoded)
    info, delay = None, 0.0
    for detail in status.details:
        kind = detail.type_url.rpartition("/")[2]
        if kind == "google.rpc.ErrorInfo":
            info = _proto.ErrorInfo.FromString(detail.value)
        elif kind == "google.rpc.RetryInfo":
            wait = _proto.RetryInfo.FromString(detail.value).retry_delay
            delay = wait.seconds + wait.nanos / 1e9
    return make_error(info.reason, status.message, info.metadata, delay) if info else None


def describe(error: grpc.RpcError) -> str:
    """What gRPC says about a call without a reason."""
    code = getattr(error, "code", lambda: None)()
    details = getattr(error, "details", lambda: None)()
    return f"{code.name if code else 'UNKNOWN'}: {details or 'no details'}"

"""Client for Catamaran, a distributed log."""

from catamaran._delivery import RecordMetadata
from catamaran.access import Acl, Quota, User
from catamaran.admin import Admin
from catamaran.consumer import Consumer
from catamaran.errors import (
    CatamaranError,
    OutcomeUnknownError,
    PermissionDeniedError,
    RecordTooLargeError,
    TlsError,
    TopicExistsError,
    UnauthenticatedError,
    UnknownGroupError,
    UnknownTopicError,
)
from catamaran.partition_consumer import PartitionConsumer
from catamaran.producer import Producer
from catamaran.records import Gap, Record
from catamaran.security import Security

__all__ = [
    "Acl",
    "Admin",
    "CatamaranError",
    "Consumer",
    "Gap",
    "OutcomeUnknownError",
    "PartitionConsumer",
    "PermissionDeniedError",
    "Producer",
    "Quota",
    "Record",
    "RecordMetadata",
    "RecordTooLargeError",
    "Security",
    "TlsError",
    "TopicExistsError",
    "UnauthenticatedError",
    "UnknownGroupError",
    "UnknownTopicError",
    "User",
]

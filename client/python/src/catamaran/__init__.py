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
    UnknownTransactionError,
)
from catamaran.partition_consumer import PartitionConsumer
from catamaran.processor import Processor
from catamaran.producer import Producer
from catamaran.records import Gap, Record
from catamaran.security import Security
from catamaran.writer import Processed, Progress, Write, Writer, Written

__all__ = [
    "Acl",
    "Admin",
    "CatamaranError",
    "Consumer",
    "Gap",
    "OutcomeUnknownError",
    "PartitionConsumer",
    "PermissionDeniedError",
    "Processed",
    "Processor",
    "Producer",
    "Progress",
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
    "UnknownTransactionError",
    "User",
    "Write",
    "Writer",
    "Written",
]

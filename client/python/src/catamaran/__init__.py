"""Client for Catamaran, a distributed log."""

from catamaran._delivery import RecordMetadata
from catamaran.access import Acl, Quota, User
from catamaran.admin import Admin
from catamaran.consumer import Consumer
from catamaran.errors import (
    CatamaranError,
    LockLostError,
    OutcomeUnknownError,
    PermissionDeniedError,
    QueueExistsError,
    RecordTooLargeError,
    TlsError,
    TopicExistsError,
    UnauthenticatedError,
    UnknownGroupError,
    UnknownQueueError,
    UnknownTopicError,
    UnknownTransactionError,
)
from catamaran.partition_consumer import PartitionConsumer
from catamaran.processor import Processor
from catamaran.producer import Producer
from catamaran.queue_consumer import QueueConsumer, QueueDelivery
from catamaran.queue_worker import QueueWorker, Reject
from catamaran.records import Gap, Record
from catamaran.security import Security
from catamaran.writer import Processed, Progress, Write, Writer, Written

__all__ = [
    "Acl",
    "Admin",
    "CatamaranError",
    "Consumer",
    "Gap",
    "LockLostError",
    "OutcomeUnknownError",
    "PartitionConsumer",
    "PermissionDeniedError",
    "Processed",
    "Processor",
    "Producer",
    "Progress",
    "QueueConsumer",
    "QueueDelivery",
    "QueueExistsError",
    "QueueWorker",
    "Quota",
    "Record",
    "RecordMetadata",
    "RecordTooLargeError",
    "Reject",
    "Security",
    "TlsError",
    "TopicExistsError",
    "UnauthenticatedError",
    "UnknownGroupError",
    "UnknownQueueError",
    "UnknownTopicError",
    "UnknownTransactionError",
    "User",
    "Write",
    "Writer",
    "Written",
]

"""Transactions, as `Admin` shows them."""

from __future__ import annotations

from dataclasses import dataclass

from catamaran import _proto

_STATES = {
    _proto.TRANSACTION_STATE_EMPTY: "empty",
    _proto.TRANSACTION_STATE_OPEN: "open",
    _proto.TRANSACTION_STATE_COMMITTING: "committing",
    _proto.TRANSACTION_STATE_ABORTING: "aborting",
    _proto.TRANSACTION_STATE_COMMITTED: "committed",
    _proto.TRANSACTION_STATE_ABORTED: "aborted",
}


@dataclass(frozen=True)
class TransactionSummary:
    """A writer or a transactional id of Kafka's protocol, and its newest transaction.

    state: "empty", "open", "committing", "aborting", "committed" or "aborted".
    producer_id, producer_epoch: None for a writer without an unfinished transaction.
    age_ms: of its oldest unfinished transaction. None: it has none.
    sequence: of a writer's last committed transaction.
    coordinator: a broker id.
    """

    id: str
    is_writer: bool
    state: str
    producer_id: int | None
    producer_epoch: int | None
    age_ms: int | None
    timeout_ms: int
    sequence: int
    coordinator: int


@dataclass(frozen=True)
class Transaction(TransactionSummary):
    """With the partitions (by topic) and the groups that wait for an outcome."""

    partitions: dict[str, list[int]]
    groups: list[str]


@dataclass(frozen=True)
class OpenTransaction:
    """It holds back the readers of a partition. `Admin.list_transactions` finds its name by the producer id."""

    producer_id: int
    first_offset: int


def to_summary(summary: _proto.TransactionSummary) -> TransactionSummary:
    has_producer = summary.HasField("producer")
    return TransactionSummary(
        summary.id,
        summary.is_writer,
        _STATES.get(summary.state, "unknown"),
        summary.producer.producer_id if has_producer else None,
        summary.producer.producer_epoch if has_producer else None,
        None if summary.age_ms < 0 else summary.age_ms,
        summary.timeout_ms,
        summary.sequence,
        summary.coordinator_broker_id,
    )


def to_transaction(answer: _proto.DescribeTransactionResponse) -> Transaction:
    partitions = {one.topic: list(one.partitions) for one in answer.partitions}
    return Transaction(**vars(to_summary(answer.transaction)), partitions=partitions, groups=list(answer.groups))

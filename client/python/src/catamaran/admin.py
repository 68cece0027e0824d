"""Manages a cluster: with any call of the API, and with functions for the common tasks."""

from __future__ import annotations

import copy
import uuid
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from types import TracebackType
from typing import Any, Literal, Protocol, TypeVar

from google.protobuf.message import Message

from catamaran import _proto
from catamaran._brokers import CLIENT_ID, Bootstrap, Brokers
from catamaran._settings import Seconds, Setting, to_configs
from catamaran.access import Acl, Quota, User, from_acl, to_acl, to_quota, to_user
from catamaran.errors import QueueExistsError, from_message, in_partition
from catamaran.queues import Queue, QueueSummary, to_queue, to_queue_configs, to_queue_summary
from catamaran.security import Security
from catamaran.transactions import OpenTransaction, Transaction, TransactionSummary, to_summary, to_transaction

Response = TypeVar("Response", bound=Message)
Response_co = TypeVar("Response_co", bound=Message, covariant=True)

_WAIT_MS_MAX = 60_000  # brokers refuse a longer max_wait_ms


class Request(Protocol[Response_co]):
    """A request in `catamaran.api`, of a call without streams."""

    @property
    def _response(self) -> type[Response_co]: ...


@dataclass(frozen=True)
class Partition:
    """`leader` is a broker id, or None if the partition has no leader."""

    partition: int
    leader: int | None
    replicas: list[int]
    in_sync_replicas: list[int]


@dataclass(frozen=True)
class Topic:
    """`configs` has all effective settings. `list_topics` leaves it empty."""

    name: str
    partitions: list[Partition]
    configs: dict[str, str]


@dataclass(frozen=True)
class GroupSummary:
    """`state` is "empty", "reconciling" or "stable"."""

    group: str
    state: str
    member_count: int


@dataclass(frozen=True)
class GroupMember:
    """`partitions` are those that the member reads now, by topic."""

    member_id: str
    instance_id: str
    host: str
    partitions: dict[str, list[int]]


@dataclass(frozen=True)
class GroupOffset:
    """The progress of a group in a partition. None: not known, or there is none."""

    topic: str
    partition: int
    committed: int | None
    log_end: int | None
    lag: int | None
    member_id: str | None
    open_transaction: OpenTransaction | None = None


@dataclass(frozen=True)
class Group:
    group: str
    state: str
    members: list[GroupMember]
    offsets: list[GroupOffset]


_STATES = {
    _proto.GROUP_STATE_EMPTY: "empty",
    _proto.GROUP_STATE_RECONCILING: "reconciling",
    _proto.GROUP_STATE_STABLE: "stable",
}


class Admin:
    """Thread-safe. Each call is sent to other brokers until one answers, or `timeout` seconds have passed.

    A change is made only once, however often it is sent. `security` and `client_id` are as in `Producer`.
    """

    def __init__(
        self,
        bootstrap: Bootstrap,
        *,
        timeout: float = 30.0,
        security: Security | None = None,
        client_id: str = CLIENT_ID,
        options: Iterable[tuple[str, Any]] = (),
    ) -> None:
        self._brokers = Brokers(bootstrap, options, security, client_id)
        self._timeout = timeout

    def call(self, request: Request[Response]) -> Response:
        """Makes any call of the API that isn't a stream, such as `call(catamaran.api.ListBrokersRequest())`.

        "Administration" in client/README.md says when it's retried.
        """
        message: Any = request
        if not hasattr(type(message), "_method"):
            raise TypeError(f"{type(message).__name__} isn't a valid request: use a unary one of catamaran.api")
        has_id = hasattr(message, "request_id")
        if has_id and not message.request_id:
            message = copy.deepcopy(message)
            message.request_id = str(uuid.uuid4())
        changes = message._idempotency != "NO_SIDE_EFFECTS" and not getattr(message, "validate_only", False)
        at_most_once = changes and not has_id and message._idempotency != "IDEMPOTENT"
        wait_ms = getattr(message, "max_wait_ms", 0)
        wait = wait_ms / 1000 if 0 < wait_ms <= _WAIT_MS_MAX else 0
        return self._brokers.call(
            message._method, message, request._response, self._timeout, changes, at_most_once, wait
        )

    def create_topic(
        self,
        name: str,
        partitions: int | None = None,
        replication_factor: int | None = None,
        configs: Mapping[str, Setting] | None = None,
    ) -> Topic:
        """Creates a topic. None: the cluster's default. Raises TopicExistsError.

        A value in `configs` is a string, a number, a bool, a list, or a timedelta for a setting that ends with `.ms`.
        Times and sizes can have a unit, as on the command line: "7d", "1GB", "512MiB".
        """
        request = _proto.CreateTopicRequest(
            name=name,
            partition_count=partitions,
            replication_factor=replication_factor,
            configs=to_configs(configs),
        )
        return _topic(self.call(request).topic)

    def delete_topic(self, name: str) -> None:
        """Deletes a topic, which the trash keeps for the cluster's trash.retention.ms. Raises UnknownTopicError."""
        self.call(_proto.DeleteTopicRequest(name=name))

    def add_partitions(self, name: str, partitions: int) -> Topic:
        """Raises the number of partitions to `partitions`. New records with an existing key might then go elsewhere."""
        return _topic(self.call(_proto.CreatePartitionsRequest(name=name, partition_count=partitions)).topic)

    def list_topics(self, include_internal: bool = False) -> list[Topic]:
        """Returns all topics, sorted by name."""
        topics: list[Topic] = []
        request = _proto.ListTopicsRequest(include_internal=include_internal)
        while True:
            page = self.call(request)
            topics += [_topic(topic) for topic in page.topics]
            if not page.next_page_token:
                return topics
            request.page_token = page.next_page_token

    def describe_topic(self, name: str) -> Topic:
        """Returns a topic with its partitions and settings. Raises UnknownTopicError."""
        return _topic(self.call(_proto.GetTopicRequest(name=name)).topic)

    def list_groups(self) -> list[GroupSummary]:
        """Returns all consumer groups, sorted by name."""
        groups: list[GroupSummary] = []
        request = _proto.ListGroupsRequest()
        while True:
            page = self.call(request)
            if page.HasField("incomplete"):
                raise from_message(page.incomplete)
            groups += [GroupSummary(one.group, _state(one.state), one.member_count) for one in page.groups]
            if not page.next_page_token:
                return groups
            request.page_token = page.next_page_token

    def describe_group(self, group: str) -> Group:
        """Returns a group with its members, committed offsets and lag. Raises UnknownGroupError."""
        answer = self.call(_proto.DescribeGroupRequest(group=group))
        members = [
            GroupMember(
                member.member_id,
                member.instance_id,
                member.client_host,
                {owned.topic: list(owned.partitions) for owned in member.owned},
            )
            for member in answer.members
        ]
        offsets = [
            GroupOffset(
                position.committed.topic,
                position.committed.partition,
                _known(position.committed.offset),
                _known(position.log_end_offset),
                _known(position.lag_records),
                position.member_id or None,
                _open_transaction(position),
            )
            for position in answer.positions
        ]
        return Group(answer.group, _state(answer.state), members, offsets)

    def list_transactions(
        self, include_finished: bool = False, producer_ids: Iterable[int] = ()
    ) -> list[TransactionSummary]:
        """Returns the ids that have an unfinished transaction, sorted. `producer_ids`: only those with one of these."""
        transactions: list[TransactionSummary] = []
        request = _proto.ListTransactionsRequest(include_finished=include_finished, producer_ids=producer_ids)
        while True:
            page = self.call(request)
            if page.HasField("incomplete"):
                raise from_message(page.incomplete)
            transactions += map(to_summary, page.transactions)
            if not page.next_page_token:
                return transactions
            request.page_token = page.next_page_token

    def describe_transaction(self, id: str) -> Transaction:
        """Returns the newest transaction of a writer or a transactional id. Raises UnknownTransactionError."""
        return to_transaction(self.call(_proto.DescribeTransactionRequest(id=id)))

    def abort_transaction(self, id: str) -> None:
        """Aborts the open transaction of an id. Reason if it has none: INVALID_TRANSACTION_STATE.

        After an unknown outcome, the request isn't sent again: it could abort the id's next transaction.
        """
        self.call(_proto.AbortTransactionRequest(id=id))

    def create_queue(
        self,
        name: str,
        topics: str | Iterable[str],
        configs: Mapping[str, Setting] | None = None,
        *,
        attempts: int | None = None,
        lock: Seconds | None = None,
        backoff: Seconds | Iterable[Seconds] | None = None,
        order_by_key: bool = False,
        dead_letters: str | Literal[False] | None = None,
        start: str | Seconds | None = None,
        if_not_exists: bool = False,
        dry_run: bool = False,
    ) -> dict[str, str]:
        """Creates a queue of existing topics, and its topic for dead letters. Returns the settings that are set for it.

        The keywords are flags of `catamaran queue create`. A duration is a number of seconds, or a timedelta.

        configs: other settings, with values as in `create_topic`.
        attempts: how often a record is delivered before it's dead. Default: 5.
        lock: how long a record stays locked unless its lock is renewed. Default: 30.
        backoff: the delay after each failed attempt. The last one repeats, and [] is none. Default: [1, 5, 30, 120].
        order_by_key: deliver a record only when all earlier ones with its key are finished.
        dead_letters: the topic for copies of dead records, or False for none. Default: dlq.NAME.
        start: the flag `--from`: "earliest" (default), "latest", or a duration, to start with records of that age.
        if_not_exists: leave an existing queue unchanged, and return {}.
        dry_run: only validate the request.

        Raises QueueExistsError. No change of a queue is sent again after an unknown outcome.
        """
        request = _proto.CreateQueueRequest(
            queue=name,
            topics=[topics] if isinstance(topics, str) else topics,
            configs=to_queue_configs(configs, attempts, lock, backoff, order_by_key, dead_letters, start),
            validate_only=dry_run,
        )
        try:
            return dict(self.call(request).configs)
        except QueueExistsError:
            if not if_not_exists:
                raise
            return {}

    def list_queues(self) -> list[QueueSummary]:
        """Returns all queues, sorted by name."""
        queues: list[QueueSummary] = []
        request = _proto.ListQueuesRequest()
        while True:
            page = self.call(request)
            queues += map(to_queue_summary, page.queues)
            if not page.next_page_token:
                return queues
            request.page_token = page.next_page_token

    def describe_queue(self, name: str) -> Queue:
        """Returns a queue with its partitions and their counts. Raises UnknownQueueError."""
        return to_queue(self.call(_proto.DescribeQueueRequest(queue=name)))

    def delete_queue(self, name: str) -> None:
        """Deletes a queue with its state and its settings. Its topics stay. Raises UnknownQueueError."""
        self.call(_proto.DeleteQueueRequest(queue=name))

    def reset_queue(self, name: str, starts: Mapping[tuple[str, int], int]) -> None:
        """Sets the first offset of partitions, such as {("jobs", 0): 42}. All later records wait, and locks end."""
        request = _proto.ResetQueueRequest(queue=name)
        for (topic, partition), offset in starts.items():
            request.starts.add(topic=topic, partition=partition, offset=offset)
        self.call(request)

    def redrive_queue(
        self, name: str, topic: str | None = None, partition: int | None = None, offset: int | None = None
    ) -> int:
        """Makes dead records wait again: all, or those of a topic, a partition or an offset. Returns their number.

        If a partition doesn't confirm it, its error is raised. The others are redriven, and the call can be repeated.
        """
        answer = self.call(_proto.RedriveQueueRequest(queue=name, topic=topic, partition=partition, offset=offset))
        for failed in answer.failed:
            raise in_partition(from_message(failed.error), failed.topic, failed.partition)
        return int(answer.records)

    def create_user(self, name: str, password: str | None = None, groups: Iterable[str] = ()) -> User:
        """Creates a user. One that logs in with a certificate or a token needs no password. Reason: USER_EXISTS."""
        return self._update_user(name, password, groups, (), _proto.USER_EXPECTATION_NEW)

    def update_user(
        self, name: str, password: str | None = None, add_groups: Iterable[str] = (), remove_groups: Iterable[str] = ()
    ) -> User:
        """Changes a user. A new password ends its connections and tokens. Reason: UNKNOWN_USER."""
        return self._update_user(name, password, add_groups, remove_groups, _proto.USER_EXPECTATION_EXISTING)

    def delete_user(self, name: str) -> None:
        """Deletes a user and its allowances, and ends its connections and tokens. Reason: UNKNOWN_USER."""
        self.call(_proto.DeleteUserRequest(name=name))

    def list_users(self) -> list[User]:
        """Returns all users, sorted by name."""
        answer = self.call(_proto.ListUsersRequest())
        return [to_user(user) for user in answer.users]

    def create_acls(self, *acls: Acl) -> None:
        """Adds ACLs, all or none. One that exists is no error."""
        self.call(_proto.CreateAclsRequest(acls=[from_acl(acl) for acl in acls]))

    def delete_acls(self, *filters: Acl) -> list[Acl]:
        """Removes the ACLs that match any of the filters. Returns those that the last attempt removed."""
        answer = self.call(_proto.DeleteAclsRequest(filters=[from_acl(acl) for acl in filters]))
        return [to_acl(acl) for acl in answer.acls]

    def list_acls(self, matching: Acl | None = None) -> list[Acl]:
        """Returns the ACLs that match a filter, or all."""
        return [to_acl(acl) for acl in self.call(_proto.ListAclsRequest(filter=from_acl(matching or Acl()))).acls]

    def update_quota(
        self, limits: Mapping[str, float | None], *, user: str | None = None, client_id: str | None = None
    ) -> Quota:
        """Sets limits, such as "producer_byte_rate", for a user, a client id or both. None removes a limit."""
        request = _proto.UpdateQuotaRequest(
            entity=_proto.QuotaEntity(user=user, client_id=client_id),
            set={name: value for name, value in limits.items() if value is not None},
            remove=[name for name, value in limits.items() if value is None],
        )
        return to_quota(self.call(request).quota)

    def list_quotas(self) -> list[Quota]:
        """Returns all quotas."""
        answer = self.call(_proto.ListQuotasRequest())
        return [to_quota(quota) for quota in answer.quotas]

    def close(self) -> None:
        self._brokers.close()

    def __enter__(self) -> Admin:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()

    def _update_user(
        self, name: str, password: str | None, add: Iterable[str], remove: Iterable[str], expectation: int
    ) -> User:
        request = _proto.UpdateUserRequest(
            name=name,
            password=password,
            add_groups=[add] if isinstance(add, str) else add,
            remove_groups=[remove] if isinstance(remove, str) else remove,
            expectation=expectation,
        )
        return to_user(self.call(request).user)


def _topic(topic: _proto.Topic) -> Topic:
    partitions = [
        Partition(one.partition, _known(one.leader), list(one.replicas), list(one.in_sync_replicas))
        for one in topic.partitions
    ]
    return Topic(topic.name, partitions, {config.name: config.value for config in topic.configs})


def _open_transaction(position: Any) -> OpenTransaction | None:
    found = position.open_transaction
    return OpenTransaction(found.producer_id, found.first_offset) if position.HasField("open_transaction") else None


def _known(value: int) -> int | None:
    return None if value < 0 else value


def _state(state: int) -> str:
    return _STATES.get(state, "unknown")

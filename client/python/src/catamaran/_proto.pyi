"""The messages of the API. Written by generate.py: don't change it here."""

from collections.abc import Iterable, Mapping, MutableMapping

from google.protobuf.internal.containers import RepeatedCompositeFieldContainer, RepeatedScalarFieldContainer
from google.protobuf.message import Message

ACKS_UNSPECIFIED: int
ACKS_NONE: int
ACKS_LEADER: int
ACKS_ALL: int
DURABILITY_UNSPECIFIED: int
DURABILITY_ASYNC: int
DURABILITY_SYNC: int
ISOLATION_LEVEL_UNSPECIFIED: int
ISOLATION_LEVEL_READ_UNCOMMITTED: int
ISOLATION_LEVEL_READ_COMMITTED: int
COMPRESSION_UNSPECIFIED: int
COMPRESSION_NONE: int
COMPRESSION_GZIP: int
COMPRESSION_SNAPPY: int
COMPRESSION_LZ4: int
COMPRESSION_ZSTD: int

class ProducerIdentity(Message):
    producer_id: int
    producer_epoch: int
    def __init__(
        self,
        *,
        producer_id: int | None = ...,
        producer_epoch: int | None = ...,
    ) -> None: ...

class OpenTransaction(Message):
    producer_id: int
    first_offset: int
    def __init__(
        self,
        *,
        producer_id: int | None = ...,
        first_offset: int | None = ...,
    ) -> None: ...

class Receipt(Message):
    base_offset: int
    last_offset: int
    leader_epoch: int
    replicas_written: int
    replicas_synced: int
    duplicate: bool
    log_append_time_ms: int
    offset_checked: bool
    def __init__(
        self,
        *,
        base_offset: int | None = ...,
        last_offset: int | None = ...,
        leader_epoch: int | None = ...,
        replicas_written: int | None = ...,
        replicas_synced: int | None = ...,
        duplicate: bool | None = ...,
        log_append_time_ms: int | None = ...,
        offset_checked: bool | None = ...,
    ) -> None: ...

class Error(Message):
    code: int
    reason: str
    message: str
    @property
    def metadata(self) -> MutableMapping[str, str]: ...
    retry_delay_ms: int
    def __init__(
        self,
        *,
        code: int | None = ...,
        reason: str | None = ...,
        message: str | None = ...,
        metadata: Mapping[str, str] | None = ...,
        retry_delay_ms: int | None = ...,
    ) -> None: ...

class RecordHeader(Message):
    key: str
    value: bytes
    def __init__(
        self,
        *,
        key: str | None = ...,
        value: bytes | None = ...,
    ) -> None: ...

class Record(Message):
    key: bytes
    value: bytes
    @property
    def headers(self) -> RepeatedCompositeFieldContainer[RecordHeader]: ...
    timestamp_ms: int
    def __init__(
        self,
        *,
        key: bytes | None = ...,
        value: bytes | None = ...,
        headers: Iterable[RecordHeader] | None = ...,
        timestamp_ms: int | None = ...,
    ) -> None: ...

class StoredRecord(Message):
    offset: int
    timestamp_ms: int
    key: bytes
    value: bytes
    @property
    def headers(self) -> RepeatedCompositeFieldContainer[RecordHeader]: ...
    leader_epoch: int
    def __init__(
        self,
        *,
        offset: int | None = ...,
        timestamp_ms: int | None = ...,
        key: bytes | None = ...,
        value: bytes | None = ...,
        headers: Iterable[RecordHeader] | None = ...,
        leader_epoch: int | None = ...,
    ) -> None: ...

OFFSET_RESET_UNSPECIFIED: int
OFFSET_RESET_LATEST: int
OFFSET_RESET_EARLIEST: int
OFFSET_RESET_ERROR: int
GROUP_STATE_UNSPECIFIED: int
GROUP_STATE_EMPTY: int
GROUP_STATE_RECONCILING: int
GROUP_STATE_STABLE: int

class TopicPartitions(Message):
    topic_id: bytes
    topic: str
    @property
    def partitions(self) -> RepeatedScalarFieldContainer[int]: ...
    def __init__(
        self,
        *,
        topic_id: bytes | None = ...,
        topic: str | None = ...,
        partitions: Iterable[int] | None = ...,
    ) -> None: ...

class ConsumeRequest(Message):
    class Open(Message):
        group: str
        @property
        def topics(self) -> RepeatedScalarFieldContainer[str]: ...
        topic_pattern: str
        instance_id: str
        rack: str
        offset_reset: int
        isolation_level: int
        @property
        def credit(self) -> ConsumeRequest.Credit: ...
        automatic_acknowledge: bool
        session_timeout_ms: int
        report_gaps: bool
        resumable: bool
        resume_token: bytes
        @property
        def processed(self) -> RepeatedCompositeFieldContainer[PartitionOffset]: ...
        resume_timeout_ms: int
        @property
        def batch_codecs(self) -> RepeatedScalarFieldContainer[int]: ...
        def __init__(
            self,
            *,
            group: str | None = ...,
            topics: Iterable[str] | None = ...,
            topic_pattern: str | None = ...,
            instance_id: str | None = ...,
            rack: str | None = ...,
            offset_reset: int | None = ...,
            isolation_level: int | None = ...,
            credit: ConsumeRequest.Credit | None = ...,
            automatic_acknowledge: bool | None = ...,
            session_timeout_ms: int | None = ...,
            report_gaps: bool | None = ...,
            resumable: bool | None = ...,
            resume_token: bytes | None = ...,
            processed: Iterable[PartitionOffset] | None = ...,
            resume_timeout_ms: int | None = ...,
            batch_codecs: Iterable[int] | None = ...,
        ) -> None: ...

    class Alive(Message): ...

    class Credit(Message):
        records: int
        bytes: int
        def __init__(
            self,
            *,
            records: int | None = ...,
            bytes: int | None = ...,
        ) -> None: ...

    class Acknowledge(Message):
        message_id: int
        def __init__(
            self,
            *,
            message_id: int | None = ...,
        ) -> None: ...

    class Commit(Message):
        @property
        def offsets(self) -> RepeatedCompositeFieldContainer[PartitionOffset]: ...
        commit_id: int
        acknowledged: bool
        def __init__(
            self,
            *,
            offsets: Iterable[PartitionOffset] | None = ...,
            commit_id: int | None = ...,
            acknowledged: bool | None = ...,
        ) -> None: ...

    class Seek(Message):
        @property
        def offsets(self) -> RepeatedCompositeFieldContainer[PartitionOffset]: ...
        generation: int
        def __init__(
            self,
            *,
            offsets: Iterable[PartitionOffset] | None = ...,
            generation: int | None = ...,
        ) -> None: ...

    class Pause(Message):
        @property
        def partitions(self) -> RepeatedCompositeFieldContainer[TopicPartitions]: ...
        resume: bool
        def __init__(
            self,
            *,
            partitions: Iterable[TopicPartitions] | None = ...,
            resume: bool | None = ...,
        ) -> None: ...

    @property
    def open(self) -> ConsumeRequest.Open: ...
    @property
    def credit(self) -> ConsumeRequest.Credit: ...
    @property
    def acknowledge(self) -> ConsumeRequest.Acknowledge: ...
    @property
    def commit(self) -> ConsumeRequest.Commit: ...
    @property
    def seek(self) -> ConsumeRequest.Seek: ...
    @property
    def pause(self) -> ConsumeRequest.Pause: ...
    @property
    def alive(self) -> ConsumeRequest.Alive: ...
    def __init__(
        self,
        *,
        open: ConsumeRequest.Open | None = ...,
        credit: ConsumeRequest.Credit | None = ...,
        acknowledge: ConsumeRequest.Acknowledge | None = ...,
        commit: ConsumeRequest.Commit | None = ...,
        seek: ConsumeRequest.Seek | None = ...,
        pause: ConsumeRequest.Pause | None = ...,
        alive: ConsumeRequest.Alive | None = ...,
    ) -> None: ...

class ConsumeResponse(Message):
    class Alive(Message):
        interval_ms: int
        resume_token: bytes
        def __init__(
            self,
            *,
            interval_ms: int | None = ...,
            resume_token: bytes | None = ...,
        ) -> None: ...

    class Stopping(Message): ...

    class Assignment(Message):
        member_id: str
        @property
        def partitions(self) -> RepeatedCompositeFieldContainer[TopicPartitions]: ...
        @property
        def revoked(self) -> RepeatedCompositeFieldContainer[TopicPartitions]: ...
        resume_token: bytes
        resumed: bool
        member_epoch: int
        def __init__(
            self,
            *,
            member_id: str | None = ...,
            partitions: Iterable[TopicPartitions] | None = ...,
            revoked: Iterable[TopicPartitions] | None = ...,
            resume_token: bytes | None = ...,
            resumed: bool | None = ...,
            member_epoch: int | None = ...,
        ) -> None: ...

    class Records(Message):
        message_id: int
        topic: str
        topic_id: bytes
        partition: int
        @property
        def records(self) -> RepeatedCompositeFieldContainer[StoredRecord]: ...
        high_watermark: int
        generation: int
        batches: bytes
        def __init__(
            self,
            *,
            message_id: int | None = ...,
            topic: str | None = ...,
            topic_id: bytes | None = ...,
            partition: int | None = ...,
            records: Iterable[StoredRecord] | None = ...,
            high_watermark: int | None = ...,
            generation: int | None = ...,
            batches: bytes | None = ...,
        ) -> None: ...

    class Stopped(Message):
        topic: str
        topic_id: bytes
        partition: int
        offset: int
        @property
        def error(self) -> Error: ...
        def __init__(
            self,
            *,
            topic: str | None = ...,
            topic_id: bytes | None = ...,
            partition: int | None = ...,
            offset: int | None = ...,
            error: Error | None = ...,
        ) -> None: ...

    class Gap(Message):
        CAUSE_UNSPECIFIED: int
        CAUSE_DELETED: int
        CAUSE_LOST: int
        CAUSE_TOMBSTONES: int
        message_id: int
        topic: str
        topic_id: bytes
        partition: int
        cause: int
        position: int
        resumes_at: int
        records: int
        def __init__(
            self,
            *,
            message_id: int | None = ...,
            topic: str | None = ...,
            topic_id: bytes | None = ...,
            partition: int | None = ...,
            cause: int | None = ...,
            position: int | None = ...,
            resumes_at: int | None = ...,
            records: int | None = ...,
        ) -> None: ...

    class Committed(Message):
        @property
        def results(self) -> RepeatedCompositeFieldContainer[PartitionOffsetResult]: ...
        commit_id: int
        def __init__(
            self,
            *,
            results: Iterable[PartitionOffsetResult] | None = ...,
            commit_id: int | None = ...,
        ) -> None: ...

    @property
    def assignment(self) -> ConsumeResponse.Assignment: ...
    @property
    def records(self) -> ConsumeResponse.Records: ...
    @property
    def committed(self) -> ConsumeResponse.Committed: ...
    @property
    def stopped(self) -> ConsumeResponse.Stopped: ...
    @property
    def gap(self) -> ConsumeResponse.Gap: ...
    @property
    def alive(self) -> ConsumeResponse.Alive: ...
    @property
    def stopping(self) -> ConsumeResponse.Stopping: ...
    def __init__(
        self,
        *,
        assignment: ConsumeResponse.Assignment | None = ...,
        records: ConsumeResponse.Records | None = ...,
        committed: ConsumeResponse.Committed | None = ...,
        stopped: ConsumeResponse.Stopped | None = ...,
        gap: ConsumeResponse.Gap | None = ...,
        alive: ConsumeResponse.Alive | None = ...,
        stopping: ConsumeResponse.Stopping | None = ...,
    ) -> None: ...

class PartitionOffset(Message):
    topic: str
    topic_id: bytes
    partition: int
    offset: int
    leader_epoch: int
    metadata: str
    tombstones_from: int
    copied: bool
    def __init__(
        self,
        *,
        topic: str | None = ...,
        topic_id: bytes | None = ...,
        partition: int | None = ...,
        offset: int | None = ...,
        leader_epoch: int | None = ...,
        metadata: str | None = ...,
        tombstones_from: int | None = ...,
        copied: bool | None = ...,
    ) -> None: ...

class PartitionOffsetResult(Message):
    topic: str
    partition: int
    @property
    def error(self) -> Error: ...
    def __init__(
        self,
        *,
        topic: str | None = ...,
        partition: int | None = ...,
        error: Error | None = ...,
    ) -> None: ...

class GroupHeartbeatRequest(Message):
    _method: str
    _response: type[GroupHeartbeatResponse]
    _idempotency: str
    class Subscription(Message):
        @property
        def topics(self) -> RepeatedScalarFieldContainer[str]: ...
        topic_pattern: str
        instance_id: str
        rack: str
        assignor: str
        session_timeout_ms: int
        rebalance_timeout_ms: int
        def __init__(
            self,
            *,
            topics: Iterable[str] | None = ...,
            topic_pattern: str | None = ...,
            instance_id: str | None = ...,
            rack: str | None = ...,
            assignor: str | None = ...,
            session_timeout_ms: int | None = ...,
            rebalance_timeout_ms: int | None = ...,
        ) -> None: ...

    class Partitions(Message):
        @property
        def topics(self) -> RepeatedCompositeFieldContainer[TopicPartitions]: ...
        def __init__(
            self,
            *,
            topics: Iterable[TopicPartitions] | None = ...,
        ) -> None: ...

    group: str
    member_id: str
    member_epoch: int
    @property
    def subscription(self) -> GroupHeartbeatRequest.Subscription: ...
    @property
    def owned(self) -> GroupHeartbeatRequest.Partitions: ...
    max_wait_ms: int
    def __init__(
        self,
        *,
        group: str | None = ...,
        member_id: str | None = ...,
        member_epoch: int | None = ...,
        subscription: GroupHeartbeatRequest.Subscription | None = ...,
        owned: GroupHeartbeatRequest.Partitions | None = ...,
        max_wait_ms: int | None = ...,
    ) -> None: ...

class GroupHeartbeatResponse(Message):
    member_id: str
    member_epoch: int
    heartbeat_interval_ms: int
    @property
    def assignment(self) -> GroupHeartbeatRequest.Partitions: ...
    coordinator_broker_id: int
    def __init__(
        self,
        *,
        member_id: str | None = ...,
        member_epoch: int | None = ...,
        heartbeat_interval_ms: int | None = ...,
        assignment: GroupHeartbeatRequest.Partitions | None = ...,
        coordinator_broker_id: int | None = ...,
    ) -> None: ...

class GroupSessionRequest(Message):
    @property
    def heartbeat(self) -> GroupHeartbeatRequest: ...
    def __init__(
        self,
        *,
        heartbeat: GroupHeartbeatRequest | None = ...,
    ) -> None: ...

class GroupSessionResponse(Message):
    @property
    def heartbeat(self) -> GroupHeartbeatResponse: ...
    def __init__(
        self,
        *,
        heartbeat: GroupHeartbeatResponse | None = ...,
    ) -> None: ...

class CommitOffsetsRequest(Message):
    _method: str
    _response: type[CommitOffsetsResponse]
    _idempotency: str
    group: str
    member_id: str
    member_epoch: int
    @property
    def offsets(self) -> RepeatedCompositeFieldContainer[PartitionOffset]: ...
    sequence: int
    def __init__(
        self,
        *,
        group: str | None = ...,
        member_id: str | None = ...,
        member_epoch: int | None = ...,
        offsets: Iterable[PartitionOffset] | None = ...,
        sequence: int | None = ...,
    ) -> None: ...

class CommitOffsetsResponse(Message):
    @property
    def results(self) -> RepeatedCompositeFieldContainer[PartitionOffsetResult]: ...
    def __init__(
        self,
        *,
        results: Iterable[PartitionOffsetResult] | None = ...,
    ) -> None: ...

class FetchOffsetsRequest(Message):
    _method: str
    _response: type[FetchOffsetsResponse]
    _idempotency: str
    group: str
    @property
    def partitions(self) -> RepeatedCompositeFieldContainer[TopicPartitions]: ...
    page_token: str
    def __init__(
        self,
        *,
        group: str | None = ...,
        partitions: Iterable[TopicPartitions] | None = ...,
        page_token: str | None = ...,
    ) -> None: ...

class FetchOffsetsResponse(Message):
    @property
    def offsets(self) -> RepeatedCompositeFieldContainer[PartitionOffset]: ...
    next_page_token: str
    def __init__(
        self,
        *,
        offsets: Iterable[PartitionOffset] | None = ...,
        next_page_token: str | None = ...,
    ) -> None: ...

class AlterOffsetsRequest(Message):
    _method: str
    _response: type[AlterOffsetsResponse]
    _idempotency: str
    group: str
    @property
    def offsets(self) -> RepeatedCompositeFieldContainer[PartitionOffset]: ...
    @property
    def removals(self) -> RepeatedCompositeFieldContainer[TopicPartitions]: ...
    fence_members: bool
    validate_only: bool
    def __init__(
        self,
        *,
        group: str | None = ...,
        offsets: Iterable[PartitionOffset] | None = ...,
        removals: Iterable[TopicPartitions] | None = ...,
        fence_members: bool | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class AlterOffsetsResponse(Message):
    @property
    def results(self) -> RepeatedCompositeFieldContainer[PartitionOffsetResult]: ...
    def __init__(
        self,
        *,
        results: Iterable[PartitionOffsetResult] | None = ...,
    ) -> None: ...

class ListGroupsRequest(Message):
    _method: str
    _response: type[ListGroupsResponse]
    _idempotency: str
    page_size: int
    page_token: str
    topic: str
    def __init__(
        self,
        *,
        page_size: int | None = ...,
        page_token: str | None = ...,
        topic: str | None = ...,
    ) -> None: ...

class ListGroupsResponse(Message):
    class Summary(Message):
        group: str
        state: int
        member_count: int
        coordinator_broker_id: int
        owner: str
        def __init__(
            self,
            *,
            group: str | None = ...,
            state: int | None = ...,
            member_count: int | None = ...,
            coordinator_broker_id: int | None = ...,
            owner: str | None = ...,
        ) -> None: ...

    @property
    def groups(self) -> RepeatedCompositeFieldContainer[ListGroupsResponse.Summary]: ...
    next_page_token: str
    @property
    def incomplete(self) -> Error: ...
    def __init__(
        self,
        *,
        groups: Iterable[ListGroupsResponse.Summary] | None = ...,
        next_page_token: str | None = ...,
        incomplete: Error | None = ...,
    ) -> None: ...

class DescribeGroupRequest(Message):
    _method: str
    _response: type[DescribeGroupResponse]
    _idempotency: str
    group: str
    def __init__(
        self,
        *,
        group: str | None = ...,
    ) -> None: ...

class DescribeGroupResponse(Message):
    class Member(Message):
        member_id: str
        instance_id: str
        client_host: str
        rack: str
        member_epoch: int
        @property
        def topics(self) -> RepeatedScalarFieldContainer[str]: ...
        topic_pattern: str
        @property
        def owned(self) -> RepeatedCompositeFieldContainer[TopicPartitions]: ...
        @property
        def target(self) -> RepeatedCompositeFieldContainer[TopicPartitions]: ...
        last_heartbeat_ago_ms: int
        def __init__(
            self,
            *,
            member_id: str | None = ...,
            instance_id: str | None = ...,
            client_host: str | None = ...,
            rack: str | None = ...,
            member_epoch: int | None = ...,
            topics: Iterable[str] | None = ...,
            topic_pattern: str | None = ...,
            owned: Iterable[TopicPartitions] | None = ...,
            target: Iterable[TopicPartitions] | None = ...,
            last_heartbeat_ago_ms: int | None = ...,
        ) -> None: ...

    class Position(Message):
        @property
        def committed(self) -> PartitionOffset: ...
        committed_at_ms: int
        log_end_offset: int
        lag_records: int
        lag_ms: int
        member_id: str
        @property
        def open_transaction(self) -> OpenTransaction: ...
        missed_records: int
        def __init__(
            self,
            *,
            committed: PartitionOffset | None = ...,
            committed_at_ms: int | None = ...,
            log_end_offset: int | None = ...,
            lag_records: int | None = ...,
            lag_ms: int | None = ...,
            member_id: str | None = ...,
            open_transaction: OpenTransaction | None = ...,
            missed_records: int | None = ...,
        ) -> None: ...

    group: str
    state: int
    group_epoch: int
    assignor: str
    coordinator_broker_id: int
    @property
    def members(self) -> RepeatedCompositeFieldContainer[DescribeGroupResponse.Member]: ...
    @property
    def positions(self) -> RepeatedCompositeFieldContainer[DescribeGroupResponse.Position]: ...
    @property
    def missing_topics(self) -> RepeatedScalarFieldContainer[str]: ...
    def __init__(
        self,
        *,
        group: str | None = ...,
        state: int | None = ...,
        group_epoch: int | None = ...,
        assignor: str | None = ...,
        coordinator_broker_id: int | None = ...,
        members: Iterable[DescribeGroupResponse.Member] | None = ...,
        positions: Iterable[DescribeGroupResponse.Position] | None = ...,
        missing_topics: Iterable[str] | None = ...,
    ) -> None: ...

class DeleteGroupRequest(Message):
    _method: str
    _response: type[DeleteGroupResponse]
    _idempotency: str
    group: str
    validate_only: bool
    def __init__(
        self,
        *,
        group: str | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class DeleteGroupResponse(Message): ...

ACTIVITY_ORDER_UNSPECIFIED: int
ACTIVITY_ORDER_SIZE: int
ACTIVITY_ORDER_LOAD: int
ACTIVITY_ORDER_MOVING: int

class ActivityPage(Message):
    contains: str
    order: int
    skip: int
    size: int
    def __init__(
        self,
        *,
        contains: str | None = ...,
        order: int | None = ...,
        skip: int | None = ...,
        size: int | None = ...,
    ) -> None: ...

class GetActivityRequest(Message):
    _method: str
    _response: type[GetActivityResponse]
    _idempotency: str
    @property
    def topics(self) -> ActivityPage: ...
    @property
    def groups(self) -> ActivityPage: ...
    include_internal: bool
    @property
    def replicas_of(self) -> RepeatedScalarFieldContainer[str]: ...
    def __init__(
        self,
        *,
        topics: ActivityPage | None = ...,
        groups: ActivityPage | None = ...,
        include_internal: bool | None = ...,
        replicas_of: Iterable[str] | None = ...,
    ) -> None: ...

class GetActivityResponse(Message):
    time_ms: int
    @property
    def brokers(self) -> RepeatedCompositeFieldContainer[BrokerActivity]: ...
    @property
    def missing_broker_ids(self) -> RepeatedScalarFieldContainer[int]: ...
    @property
    def all_topics(self) -> TopicActivity: ...
    @property
    def all_groups(self) -> GroupActivity: ...
    @property
    def topics(self) -> RepeatedCompositeFieldContainer[TopicActivity]: ...
    topic_count: int
    @property
    def groups(self) -> RepeatedCompositeFieldContainer[GroupActivity]: ...
    group_count: int
    @property
    def replicas(self) -> RepeatedCompositeFieldContainer[ReplicaActivity]: ...
    def __init__(
        self,
        *,
        time_ms: int | None = ...,
        brokers: Iterable[BrokerActivity] | None = ...,
        missing_broker_ids: Iterable[int] | None = ...,
        all_topics: TopicActivity | None = ...,
        all_groups: GroupActivity | None = ...,
        topics: Iterable[TopicActivity] | None = ...,
        topic_count: int | None = ...,
        groups: Iterable[GroupActivity] | None = ...,
        group_count: int | None = ...,
        replicas: Iterable[ReplicaActivity] | None = ...,
    ) -> None: ...

class BrokerActivity(Message):
    broker_id: int
    size_bytes: int
    free_bytes: int
    produced_bytes: int
    fetched_bytes: int
    produced_bytes_per_second: float
    fetched_bytes_per_second: float
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
        size_bytes: int | None = ...,
        free_bytes: int | None = ...,
        produced_bytes: int | None = ...,
        fetched_bytes: int | None = ...,
        produced_bytes_per_second: float | None = ...,
        fetched_bytes_per_second: float | None = ...,
    ) -> None: ...

class TopicActivity(Message):
    topic: str
    partition_count: int
    replication_factor: int
    leaderless_count: int
    under_replicated_count: int
    moving_count: int
    size_bytes: int
    record_count: int
    records_per_second: float
    internal: bool
    def __init__(
        self,
        *,
        topic: str | None = ...,
        partition_count: int | None = ...,
        replication_factor: int | None = ...,
        leaderless_count: int | None = ...,
        under_replicated_count: int | None = ...,
        moving_count: int | None = ...,
        size_bytes: int | None = ...,
        record_count: int | None = ...,
        records_per_second: float | None = ...,
        internal: bool | None = ...,
    ) -> None: ...

class GroupActivity(Message):
    group: str
    state: int
    member_count: int
    lag_records: int
    lag_ms: int
    def __init__(
        self,
        *,
        group: str | None = ...,
        state: int | None = ...,
        member_count: int | None = ...,
        lag_records: int | None = ...,
        lag_ms: int | None = ...,
    ) -> None: ...

class ReplicaActivity(Message):
    topic: str
    partition: int
    broker_id: int
    size_bytes: int
    log_start_offset: int
    high_watermark: int
    log_end_offset: int
    def __init__(
        self,
        *,
        topic: str | None = ...,
        partition: int | None = ...,
        broker_id: int | None = ...,
        size_bytes: int | None = ...,
        log_start_offset: int | None = ...,
        high_watermark: int | None = ...,
        log_end_offset: int | None = ...,
    ) -> None: ...

OFFSET_POSITION_UNSPECIFIED: int
OFFSET_POSITION_EARLIEST: int
OFFSET_POSITION_LATEST: int

class PartitionRef(Message):
    topic_id: bytes
    partition: int
    leader_epoch: int
    def __init__(
        self,
        *,
        topic_id: bytes | None = ...,
        partition: int | None = ...,
        leader_epoch: int | None = ...,
    ) -> None: ...

class AppendBatchesRequest(Message):
    _method: str
    _response: type[AppendBatchesResponse]
    _idempotency: str
    class PartitionBatch(Message):
        @property
        def partition(self) -> PartitionRef: ...
        batch: bytes
        expected_offset: int
        def __init__(
            self,
            *,
            partition: PartitionRef | None = ...,
            batch: bytes | None = ...,
            expected_offset: int | None = ...,
        ) -> None: ...

    acks: int
    durability: int
    timeout_ms: int
    @property
    def batches(self) -> RepeatedCompositeFieldContainer[AppendBatchesRequest.PartitionBatch]: ...
    def __init__(
        self,
        *,
        acks: int | None = ...,
        durability: int | None = ...,
        timeout_ms: int | None = ...,
        batches: Iterable[AppendBatchesRequest.PartitionBatch] | None = ...,
    ) -> None: ...

class AppendBatchesResponse(Message):
    @property
    def results(self) -> RepeatedCompositeFieldContainer[AppendResult]: ...
    def __init__(
        self,
        *,
        results: Iterable[AppendResult] | None = ...,
    ) -> None: ...

class AppendResult(Message):
    @property
    def receipt(self) -> Receipt: ...
    @property
    def error(self) -> Error: ...
    log_start_offset: int
    def __init__(
        self,
        *,
        receipt: Receipt | None = ...,
        error: Error | None = ...,
        log_start_offset: int | None = ...,
    ) -> None: ...

class AppendStreamRequest(Message):
    correlation_id: int
    @property
    def append(self) -> AppendBatchesRequest: ...
    def __init__(
        self,
        *,
        correlation_id: int | None = ...,
        append: AppendBatchesRequest | None = ...,
    ) -> None: ...

class AppendStreamResponse(Message):
    correlation_id: int
    @property
    def results(self) -> RepeatedCompositeFieldContainer[AppendResult]: ...
    credit_bytes: int
    def __init__(
        self,
        *,
        correlation_id: int | None = ...,
        results: Iterable[AppendResult] | None = ...,
        credit_bytes: int | None = ...,
    ) -> None: ...

class FetchBatchesRequest(Message):
    _method: str
    _response: type[FetchBatchesResponse]
    _idempotency: str
    class FetchPartition(Message):
        @property
        def partition(self) -> PartitionRef: ...
        offset: int
        max_bytes: int
        last_read_epoch: int
        def __init__(
            self,
            *,
            partition: PartitionRef | None = ...,
            offset: int | None = ...,
            max_bytes: int | None = ...,
            last_read_epoch: int | None = ...,
        ) -> None: ...

    @property
    def partitions(self) -> RepeatedCompositeFieldContainer[FetchBatchesRequest.FetchPartition]: ...
    min_bytes: int
    max_bytes: int
    max_wait_ms: int
    isolation_level: int
    rack: str
    def __init__(
        self,
        *,
        partitions: Iterable[FetchBatchesRequest.FetchPartition] | None = ...,
        min_bytes: int | None = ...,
        max_bytes: int | None = ...,
        max_wait_ms: int | None = ...,
        isolation_level: int | None = ...,
        rack: str | None = ...,
    ) -> None: ...

class FetchBatchesResponse(Message):
    @property
    def partitions(self) -> RepeatedCompositeFieldContainer[PartitionData]: ...
    def __init__(
        self,
        *,
        partitions: Iterable[PartitionData] | None = ...,
    ) -> None: ...

class PartitionData(Message):
    topic_id: bytes
    partition: int
    @property
    def error(self) -> Error: ...
    batches: bytes
    next_offset: int
    high_watermark: int
    last_stable_offset: int
    log_start_offset: int
    leader_epoch: int
    @property
    def aborted_transactions(self) -> RepeatedCompositeFieldContainer[AbortedTransaction]: ...
    preferred_read_replica: int
    tombstones_from: int
    def __init__(
        self,
        *,
        topic_id: bytes | None = ...,
        partition: int | None = ...,
        error: Error | None = ...,
        batches: bytes | None = ...,
        next_offset: int | None = ...,
        high_watermark: int | None = ...,
        last_stable_offset: int | None = ...,
        log_start_offset: int | None = ...,
        leader_epoch: int | None = ...,
        aborted_transactions: Iterable[AbortedTransaction] | None = ...,
        preferred_read_replica: int | None = ...,
        tombstones_from: int | None = ...,
    ) -> None: ...

class AbortedTransaction(Message):
    producer_id: int
    first_offset: int
    def __init__(
        self,
        *,
        producer_id: int | None = ...,
        first_offset: int | None = ...,
    ) -> None: ...

class FetchStreamRequest(Message):
    isolation_level: int
    rack: str
    @property
    def positions(self) -> RepeatedCompositeFieldContainer[FetchStreamPosition]: ...
    @property
    def removals(self) -> RepeatedCompositeFieldContainer[PartitionRef]: ...
    add_credit_bytes: int
    def __init__(
        self,
        *,
        isolation_level: int | None = ...,
        rack: str | None = ...,
        positions: Iterable[FetchStreamPosition] | None = ...,
        removals: Iterable[PartitionRef] | None = ...,
        add_credit_bytes: int | None = ...,
    ) -> None: ...

class FetchStreamPosition(Message):
    @property
    def partition(self) -> PartitionRef: ...
    offset: int
    generation: int
    last_read_epoch: int
    def __init__(
        self,
        *,
        partition: PartitionRef | None = ...,
        offset: int | None = ...,
        generation: int | None = ...,
        last_read_epoch: int | None = ...,
    ) -> None: ...

class FetchStreamResponse(Message):
    @property
    def data(self) -> PartitionData: ...
    generation: int
    caught_up: bool
    def __init__(
        self,
        *,
        data: PartitionData | None = ...,
        generation: int | None = ...,
        caught_up: bool | None = ...,
    ) -> None: ...

class ListOffsetsRequest(Message):
    _method: str
    _response: type[ListOffsetsResponse]
    _idempotency: str
    class OffsetQuery(Message):
        @property
        def partition(self) -> PartitionRef: ...
        position: int
        timestamp_ms: int
        def __init__(
            self,
            *,
            partition: PartitionRef | None = ...,
            position: int | None = ...,
            timestamp_ms: int | None = ...,
        ) -> None: ...

    @property
    def queries(self) -> RepeatedCompositeFieldContainer[ListOffsetsRequest.OffsetQuery]: ...
    isolation_level: int
    def __init__(
        self,
        *,
        queries: Iterable[ListOffsetsRequest.OffsetQuery] | None = ...,
        isolation_level: int | None = ...,
    ) -> None: ...

class ListOffsetsResponse(Message):
    class OffsetResult(Message):
        offset: int
        timestamp_ms: int
        leader_epoch: int
        @property
        def error(self) -> Error: ...
        def __init__(
            self,
            *,
            offset: int | None = ...,
            timestamp_ms: int | None = ...,
            leader_epoch: int | None = ...,
            error: Error | None = ...,
        ) -> None: ...

    @property
    def results(self) -> RepeatedCompositeFieldContainer[ListOffsetsResponse.OffsetResult]: ...
    def __init__(
        self,
        *,
        results: Iterable[ListOffsetsResponse.OffsetResult] | None = ...,
    ) -> None: ...

CONFIG_ORIGIN_UNSPECIFIED: int
CONFIG_ORIGIN_DEFAULT: int
CONFIG_ORIGIN_CLUSTER: int
CONFIG_ORIGIN_BROKER: int
CONFIG_ORIGIN_TOPIC: int
CONFIG_ORIGIN_BROKER_OVERRIDE: int
CONFIG_ORIGIN_GROUP: int

class Topic(Message):
    name: str
    topic_id: bytes
    @property
    def partitions(self) -> RepeatedCompositeFieldContainer[Partition]: ...
    @property
    def configs(self) -> RepeatedCompositeFieldContainer[ConfigEntry]: ...
    version: int
    internal: bool
    @property
    def retention(self) -> TopicRetention: ...
    @property
    def deletion(self) -> TopicDeletion: ...
    def __init__(
        self,
        *,
        name: str | None = ...,
        topic_id: bytes | None = ...,
        partitions: Iterable[Partition] | None = ...,
        configs: Iterable[ConfigEntry] | None = ...,
        version: int | None = ...,
        internal: bool | None = ...,
        retention: TopicRetention | None = ...,
        deletion: TopicDeletion | None = ...,
    ) -> None: ...

class TopicRetention(Message):
    age_ms: int
    partition_bytes: int
    is_compacted: bool
    is_protected: bool
    def __init__(
        self,
        *,
        age_ms: int | None = ...,
        partition_bytes: int | None = ...,
        is_compacted: bool | None = ...,
        is_protected: bool | None = ...,
    ) -> None: ...

class TopicDeletion(Message):
    time_ms: int
    principal: str
    revision: int
    purge_time_ms: int
    size_bytes: int
    def __init__(
        self,
        *,
        time_ms: int | None = ...,
        principal: str | None = ...,
        revision: int | None = ...,
        purge_time_ms: int | None = ...,
        size_bytes: int | None = ...,
    ) -> None: ...

class Partition(Message):
    partition: int
    leader: int
    leader_epoch: int
    @property
    def replicas(self) -> RepeatedScalarFieldContainer[int]: ...
    @property
    def in_sync_replicas(self) -> RepeatedScalarFieldContainer[int]: ...
    @property
    def eligible_leader_replicas(self) -> RepeatedScalarFieldContainer[int]: ...
    @property
    def target_replicas(self) -> RepeatedScalarFieldContainer[int]: ...
    def __init__(
        self,
        *,
        partition: int | None = ...,
        leader: int | None = ...,
        leader_epoch: int | None = ...,
        replicas: Iterable[int] | None = ...,
        in_sync_replicas: Iterable[int] | None = ...,
        eligible_leader_replicas: Iterable[int] | None = ...,
        target_replicas: Iterable[int] | None = ...,
    ) -> None: ...

class ConfigEntry(Message):
    name: str
    value: str
    origin: int
    note: str
    def __init__(
        self,
        *,
        name: str | None = ...,
        value: str | None = ...,
        origin: int | None = ...,
        note: str | None = ...,
    ) -> None: ...

class CreateTopicRequest(Message):
    _method: str
    _response: type[CreateTopicResponse]
    _idempotency: str
    name: str
    partition_count: int
    replication_factor: int
    @property
    def configs(self) -> MutableMapping[str, str]: ...
    request_id: str
    validate_only: bool
    @property
    def assignments(self) -> RepeatedCompositeFieldContainer[ReplicaAssignment]: ...
    def __init__(
        self,
        *,
        name: str | None = ...,
        partition_count: int | None = ...,
        replication_factor: int | None = ...,
        configs: Mapping[str, str] | None = ...,
        request_id: str | None = ...,
        validate_only: bool | None = ...,
        assignments: Iterable[ReplicaAssignment] | None = ...,
    ) -> None: ...

class ReplicaAssignment(Message):
    @property
    def replicas(self) -> RepeatedScalarFieldContainer[int]: ...
    def __init__(
        self,
        *,
        replicas: Iterable[int] | None = ...,
    ) -> None: ...

class CreateTopicResponse(Message):
    @property
    def topic(self) -> Topic: ...
    def __init__(
        self,
        *,
        topic: Topic | None = ...,
    ) -> None: ...

class GetTopicRequest(Message):
    _method: str
    _response: type[GetTopicResponse]
    _idempotency: str
    name: str
    topic_id: bytes
    def __init__(
        self,
        *,
        name: str | None = ...,
        topic_id: bytes | None = ...,
    ) -> None: ...

class GetTopicResponse(Message):
    @property
    def topic(self) -> Topic: ...
    def __init__(
        self,
        *,
        topic: Topic | None = ...,
    ) -> None: ...

class ListTopicsRequest(Message):
    _method: str
    _response: type[ListTopicsResponse]
    _idempotency: str
    page_size: int
    page_token: str
    include_internal: bool
    deleted: bool
    def __init__(
        self,
        *,
        page_size: int | None = ...,
        page_token: str | None = ...,
        include_internal: bool | None = ...,
        deleted: bool | None = ...,
    ) -> None: ...

class ListTopicsResponse(Message):
    @property
    def topics(self) -> RepeatedCompositeFieldContainer[Topic]: ...
    next_page_token: str
    def __init__(
        self,
        *,
        topics: Iterable[Topic] | None = ...,
        next_page_token: str | None = ...,
    ) -> None: ...

class UpdateTopicConfigRequest(Message):
    _method: str
    _response: type[UpdateTopicConfigResponse]
    _idempotency: str
    name: str
    @property
    def set_configs(self) -> MutableMapping[str, str]: ...
    @property
    def remove_configs(self) -> RepeatedScalarFieldContainer[str]: ...
    expected_version: int
    request_id: str
    validate_only: bool
    def __init__(
        self,
        *,
        name: str | None = ...,
        set_configs: Mapping[str, str] | None = ...,
        remove_configs: Iterable[str] | None = ...,
        expected_version: int | None = ...,
        request_id: str | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class UpdateTopicConfigResponse(Message):
    @property
    def topic(self) -> Topic: ...
    def __init__(
        self,
        *,
        topic: Topic | None = ...,
    ) -> None: ...

class CreatePartitionsRequest(Message):
    _method: str
    _response: type[CreatePartitionsResponse]
    _idempotency: str
    name: str
    partition_count: int
    request_id: str
    validate_only: bool
    @property
    def assignments(self) -> RepeatedCompositeFieldContainer[ReplicaAssignment]: ...
    def __init__(
        self,
        *,
        name: str | None = ...,
        partition_count: int | None = ...,
        request_id: str | None = ...,
        validate_only: bool | None = ...,
        assignments: Iterable[ReplicaAssignment] | None = ...,
    ) -> None: ...

class CreatePartitionsResponse(Message):
    @property
    def topic(self) -> Topic: ...
    def __init__(
        self,
        *,
        topic: Topic | None = ...,
    ) -> None: ...

class DeleteTopicRequest(Message):
    _method: str
    _response: type[DeleteTopicResponse]
    _idempotency: str
    name: str
    topic_id: bytes
    request_id: str
    validate_only: bool
    purge: bool
    def __init__(
        self,
        *,
        name: str | None = ...,
        topic_id: bytes | None = ...,
        request_id: str | None = ...,
        validate_only: bool | None = ...,
        purge: bool | None = ...,
    ) -> None: ...

class DeleteTopicResponse(Message):
    topic_id: bytes
    trash_retention_ms: int
    warning: str
    def __init__(
        self,
        *,
        topic_id: bytes | None = ...,
        trash_retention_ms: int | None = ...,
        warning: str | None = ...,
    ) -> None: ...

class UndeleteTopicRequest(Message):
    _method: str
    _response: type[UndeleteTopicResponse]
    _idempotency: str
    name: str
    topic_id: bytes
    new_name: str
    swap: bool
    request_id: str
    validate_only: bool
    force: bool
    def __init__(
        self,
        *,
        name: str | None = ...,
        topic_id: bytes | None = ...,
        new_name: str | None = ...,
        swap: bool | None = ...,
        request_id: str | None = ...,
        validate_only: bool | None = ...,
        force: bool | None = ...,
    ) -> None: ...

class UndeleteTopicResponse(Message):
    @property
    def topic(self) -> Topic: ...
    def __init__(
        self,
        *,
        topic: Topic | None = ...,
    ) -> None: ...

class PurgeTopicRequest(Message):
    _method: str
    _response: type[PurgeTopicResponse]
    _idempotency: str
    name: str
    topic_id: bytes
    deletion_revision: int
    request_id: str
    validate_only: bool
    def __init__(
        self,
        *,
        name: str | None = ...,
        topic_id: bytes | None = ...,
        deletion_revision: int | None = ...,
        request_id: str | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class PurgeTopicResponse(Message): ...

class PreviewDeletionRequest(Message):
    _method: str
    _response: type[PreviewDeletionResponse]
    _idempotency: str
    class TopicChange(Message):
        topic: str
        @property
        def set_configs(self) -> MutableMapping[str, str]: ...
        @property
        def remove_configs(self) -> RepeatedScalarFieldContainer[str]: ...
        delete_topic: bool
        @property
        def before_offsets(self) -> MutableMapping[int, int]: ...
        def __init__(
            self,
            *,
            topic: str | None = ...,
            set_configs: Mapping[str, str] | None = ...,
            remove_configs: Iterable[str] | None = ...,
            delete_topic: bool | None = ...,
            before_offsets: Mapping[int, int] | None = ...,
        ) -> None: ...

    @property
    def topics(self) -> RepeatedCompositeFieldContainer[PreviewDeletionRequest.TopicChange]: ...
    @property
    def set_cluster_configs(self) -> MutableMapping[str, str]: ...
    @property
    def remove_cluster_configs(self) -> RepeatedScalarFieldContainer[str]: ...
    def __init__(
        self,
        *,
        topics: Iterable[PreviewDeletionRequest.TopicChange] | None = ...,
        set_cluster_configs: Mapping[str, str] | None = ...,
        remove_cluster_configs: Iterable[str] | None = ...,
    ) -> None: ...

class PreviewDeletionResponse(Message):
    @property
    def topics(self) -> RepeatedCompositeFieldContainer[TopicDeletionPreview]: ...
    unlisted_topic_count: int
    def __init__(
        self,
        *,
        topics: Iterable[TopicDeletionPreview] | None = ...,
        unlisted_topic_count: int | None = ...,
    ) -> None: ...

class TopicDeletionPreview(Message):
    class Reader(Message):
        name: str
        is_queue: bool
        member_count: int
        unread_records: int
        def __init__(
            self,
            *,
            name: str | None = ...,
            is_queue: bool | None = ...,
            member_count: int | None = ...,
            unread_records: int | None = ...,
        ) -> None: ...

    topic: str
    @property
    def reasons(self) -> RepeatedScalarFieldContainer[str]: ...
    records: int
    bytes: int
    bucket_records: int
    bucket_bytes: int
    is_upper_limit: bool
    total_records: int
    @property
    def readers(self) -> RepeatedCompositeFieldContainer[TopicDeletionPreview.Reader]: ...
    @property
    def dead_letters_of(self) -> RepeatedScalarFieldContainer[str]: ...
    incomplete: str
    is_protected: bool
    @property
    def jobs_at_risk(self) -> RepeatedScalarFieldContainer[str]: ...
    def __init__(
        self,
        *,
        topic: str | None = ...,
        reasons: Iterable[str] | None = ...,
        records: int | None = ...,
        bytes: int | None = ...,
        bucket_records: int | None = ...,
        bucket_bytes: int | None = ...,
        is_upper_limit: bool | None = ...,
        total_records: int | None = ...,
        readers: Iterable[TopicDeletionPreview.Reader] | None = ...,
        dead_letters_of: Iterable[str] | None = ...,
        incomplete: str | None = ...,
        is_protected: bool | None = ...,
        jobs_at_risk: Iterable[str] | None = ...,
    ) -> None: ...

class DeleteRecordsRequest(Message):
    _method: str
    _response: type[DeleteRecordsResponse]
    _idempotency: str
    topic: str
    partition: int
    before_offset: int
    def __init__(
        self,
        *,
        topic: str | None = ...,
        partition: int | None = ...,
        before_offset: int | None = ...,
    ) -> None: ...

class DeleteRecordsResponse(Message):
    log_start_offset: int
    def __init__(
        self,
        *,
        log_start_offset: int | None = ...,
    ) -> None: ...

BROKER_STATE_UNSPECIFIED: int
BROKER_STATE_RUNNING: int
BROKER_STATE_FENCED: int
BROKER_STATE_DRAINING: int
CLUSTER_HEALTH_STATUS_UNSPECIFIED: int
CLUSTER_HEALTH_STATUS_HEALTHY: int
CLUSTER_HEALTH_STATUS_DEGRADED: int
CLUSTER_HEALTH_STATUS_UNAVAILABLE: int
HEALTH_SEVERITY_UNSPECIFIED: int
HEALTH_SEVERITY_INFO: int
HEALTH_SEVERITY_WARNING: int
HEALTH_SEVERITY_CRITICAL: int
HEALTH_FINDING_KIND_UNSPECIFIED: int
HEALTH_FINDING_KIND_NO_CONTROLLER: int
HEALTH_FINDING_KIND_METADATA_STOPPED: int
HEALTH_FINDING_KIND_METADATA_DIFFERS: int
HEALTH_FINDING_KIND_QUORUM_EVEN: int
HEALTH_FINDING_KIND_QUORUM_SMALL: int
HEALTH_FINDING_KIND_BROKER_FENCED: int
HEALTH_FINDING_KIND_BROKER_STOPPED: int
HEALTH_FINDING_KIND_BROKER_DRAINING: int
HEALTH_FINDING_KIND_PARTITION_LOST: int
HEALTH_FINDING_KIND_PARTITION_AWAITS_ALL: int
HEALTH_FINDING_KIND_PARTITION_AWAITS_ONE: int
HEALTH_FINDING_KIND_PARTITION_BELOW_MIN_IN_SYNC: int
HEALTH_FINDING_KIND_PARTITION_UNDER_REPLICATED: int
HEALTH_FINDING_KIND_PARTITION_NOT_PREFERRED: int
HEALTH_FINDING_KIND_UPGRADE_NOT_FINALIZED: int
HEALTH_FINDING_KIND_STORAGE_FULL: int
HEALTH_FINDING_KIND_STORAGE_FAILED: int
HEALTH_FINDING_KIND_CLOCK_CONTRADICTED: int
HEALTH_FINDING_KIND_FILES_EXHAUSTED: int
HEALTH_FINDING_KIND_DISK_SLOW: int
HEALTH_FINDING_KIND_DATA_OUTDATED: int
HEALTH_FINDING_KIND_KAFKA_LISTENER_MISSING: int
HEALTH_FINDING_KIND_RECORDS_UNREADABLE: int
HEALTH_FINDING_KIND_COMMITTED_DATA_MISSING: int
HEALTH_FINDING_KIND_ADDRESS_UNREACHABLE: int
HEALTH_FINDING_KIND_CERTIFICATE_EXPIRING: int
HEALTH_FINDING_KIND_PERMISSIONS_NOT_ENFORCED: int
HEALTH_FINDING_KIND_LISTENER_MISSING: int
HEALTH_FINDING_KIND_DEAD_LETTERS_STUCK: int
HEALTH_FINDING_KIND_SECURITY_OPTIONAL: int
HEALTH_FINDING_KIND_BUDGET_REACHED: int
HEALTH_FINDING_KIND_QUEUE_HELD_UP: int
HEALTH_FINDING_KIND_QUEUE_HAS_DEAD_RECORDS: int
HEALTH_FINDING_KIND_TRANSACTION_OPEN_LONG: int
HEALTH_FINDING_KIND_TIER_STALLED: int
HEALTH_FINDING_KIND_TIER_DAMAGED: int
HEALTH_FINDING_KIND_BUCKET_CONTESTED: int
HEALTH_FINDING_KIND_MIRROR_STOPPED: int
HEALTH_FINDING_KIND_MIRROR_BEHIND: int
HEALTH_FINDING_KIND_MIRROR_DIFFERS: int
HEALTH_FINDING_KIND_SETTINGS_DIFFER: int
HEALTH_FINDING_KIND_DATA_SKEWED: int
HEALTH_FINDING_KIND_NO_ROOM_FOR_MOVES: int
HEALTH_FINDING_KIND_JOBS_AT_RISK: int
HEALTH_FINDING_KIND_TABLE_FULL: int
HEALTH_FINDING_KIND_TABLE_KEYS_MISPLACED: int
HEALTH_FINDING_KIND_RECORDS_MISSED: int
HEALTH_FINDING_KIND_DISK_FILLING: int
CLOCK_STATE_UNSPECIFIED: int
CLOCK_STATE_SETTLING: int
CLOCK_STATE_CONTRADICTED: int
CLOCK_STATE_CONFIRMED: int
CLOCK_STATE_CONFIRMED_BY_OPERATOR: int
ELECTION_TYPE_UNSPECIFIED: int
ELECTION_TYPE_PREFERRED: int
ELECTION_TYPE_UNCLEAN: int
CHECK_LEVEL_UNSPECIFIED: int
CHECK_LEVEL_OK: int
CHECK_LEVEL_WARNING: int
CHECK_LEVEL_FAILURE: int

class Broker(Message):
    broker_id: int
    address: str
    rack: str
    state: int
    broker_epoch: int
    @property
    def listeners(self) -> RepeatedCompositeFieldContainer[BrokerListener]: ...
    directory_id: str
    feature_level_min: int
    feature_level_max: int
    draining: bool
    stopped_cleanly: bool
    decommissioning: bool
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
        address: str | None = ...,
        rack: str | None = ...,
        state: int | None = ...,
        broker_epoch: int | None = ...,
        listeners: Iterable[BrokerListener] | None = ...,
        directory_id: str | None = ...,
        feature_level_min: int | None = ...,
        feature_level_max: int | None = ...,
        draining: bool | None = ...,
        stopped_cleanly: bool | None = ...,
        decommissioning: bool | None = ...,
    ) -> None: ...

class BrokerListener(Message):
    name: str
    address: str
    def __init__(
        self,
        *,
        name: str | None = ...,
        address: str | None = ...,
    ) -> None: ...

class GetClusterInfoRequest(Message):
    _method: str
    _response: type[GetClusterInfoResponse]
    _idempotency: str

class GetClusterInfoResponse(Message):
    cluster_id: str
    broker_id: int
    controller_id: int
    @property
    def brokers(self) -> RepeatedCompositeFieldContainer[Broker]: ...
    topic_count: int
    partition_count: int
    revision: int
    version: str
    @property
    def limits(self) -> Limits: ...
    feature_level: int
    grpc_version: str
    sizing: str
    def __init__(
        self,
        *,
        cluster_id: str | None = ...,
        broker_id: int | None = ...,
        controller_id: int | None = ...,
        brokers: Iterable[Broker] | None = ...,
        topic_count: int | None = ...,
        partition_count: int | None = ...,
        revision: int | None = ...,
        version: str | None = ...,
        limits: Limits | None = ...,
        feature_level: int | None = ...,
        grpc_version: str | None = ...,
        sizing: str | None = ...,
    ) -> None: ...

class Limits(Message):
    request_bytes_max: int
    batch_bytes_max: int
    def __init__(
        self,
        *,
        request_bytes_max: int | None = ...,
        batch_bytes_max: int | None = ...,
    ) -> None: ...

class GetMetadataRequest(Message):
    _method: str
    _response: type[GetMetadataResponse]
    _idempotency: str
    @property
    def topics(self) -> RepeatedScalarFieldContainer[str]: ...
    @property
    def topic_ids(self) -> RepeatedScalarFieldContainer[bytes]: ...
    all_topics: bool
    def __init__(
        self,
        *,
        topics: Iterable[str] | None = ...,
        topic_ids: Iterable[bytes] | None = ...,
        all_topics: bool | None = ...,
    ) -> None: ...

class GetMetadataResponse(Message):
    cluster_id: str
    @property
    def brokers(self) -> RepeatedCompositeFieldContainer[Broker]: ...
    @property
    def topics(self) -> RepeatedCompositeFieldContainer[Topic]: ...
    controller_id: int
    revision: int
    def __init__(
        self,
        *,
        cluster_id: str | None = ...,
        brokers: Iterable[Broker] | None = ...,
        topics: Iterable[Topic] | None = ...,
        controller_id: int | None = ...,
        revision: int | None = ...,
    ) -> None: ...

class WatchMetadataRequest(Message):
    from_revision: int
    def __init__(
        self,
        *,
        from_revision: int | None = ...,
    ) -> None: ...

class WatchMetadataResponse(Message):
    revision: int
    @property
    def snapshot(self) -> GetMetadataResponse: ...
    @property
    def events(self) -> RepeatedCompositeFieldContainer[MetadataEvent]: ...
    def __init__(
        self,
        *,
        revision: int | None = ...,
        snapshot: GetMetadataResponse | None = ...,
        events: Iterable[MetadataEvent] | None = ...,
    ) -> None: ...

class MetadataEvent(Message):
    class TopicRemoved(Message):
        name: str
        topic_id: bytes
        def __init__(
            self,
            *,
            name: str | None = ...,
            topic_id: bytes | None = ...,
        ) -> None: ...

    class BrokerRemoved(Message):
        broker_id: int
        def __init__(
            self,
            *,
            broker_id: int | None = ...,
        ) -> None: ...

    class ConfigChanged(Message):
        broker_id: int
        def __init__(
            self,
            *,
            broker_id: int | None = ...,
        ) -> None: ...

    @property
    def topic_updated(self) -> Topic: ...
    @property
    def topic_removed(self) -> MetadataEvent.TopicRemoved: ...
    @property
    def broker_updated(self) -> Broker: ...
    @property
    def broker_removed(self) -> MetadataEvent.BrokerRemoved: ...
    controller_changed: int
    @property
    def config_changed(self) -> MetadataEvent.ConfigChanged: ...
    def __init__(
        self,
        *,
        topic_updated: Topic | None = ...,
        topic_removed: MetadataEvent.TopicRemoved | None = ...,
        broker_updated: Broker | None = ...,
        broker_removed: MetadataEvent.BrokerRemoved | None = ...,
        controller_changed: int | None = ...,
        config_changed: MetadataEvent.ConfigChanged | None = ...,
    ) -> None: ...

class HealthFinding(Message):
    kind: int
    severity: int
    message: str
    action: str
    count: int
    @property
    def broker_ids(self) -> RepeatedScalarFieldContainer[int]: ...
    @property
    def partitions(self) -> RepeatedCompositeFieldContainer[PartitionHealth]: ...
    @property
    def clocks(self) -> RepeatedCompositeFieldContainer[BrokerClock]: ...
    @property
    def disks(self) -> RepeatedCompositeFieldContainer[BrokerDisk]: ...
    def __init__(
        self,
        *,
        kind: int | None = ...,
        severity: int | None = ...,
        message: str | None = ...,
        action: str | None = ...,
        count: int | None = ...,
        broker_ids: Iterable[int] | None = ...,
        partitions: Iterable[PartitionHealth] | None = ...,
        clocks: Iterable[BrokerClock] | None = ...,
        disks: Iterable[BrokerDisk] | None = ...,
    ) -> None: ...

class BrokerDisk(Message):
    broker_id: int
    sync_ms: int
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
        sync_ms: int | None = ...,
    ) -> None: ...

class BrokerClock(Message):
    broker_id: int
    time_ms: int
    state: int
    ahead_ms: int
    asked_count: int
    agreeing_count: int
    settles_in_ms: int
    disk_full_in_ms: int
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
        time_ms: int | None = ...,
        state: int | None = ...,
        ahead_ms: int | None = ...,
        asked_count: int | None = ...,
        agreeing_count: int | None = ...,
        settles_in_ms: int | None = ...,
        disk_full_in_ms: int | None = ...,
    ) -> None: ...

class PartitionHealth(Message):
    topic: str
    partition: int
    leader: int
    @property
    def replicas(self) -> RepeatedScalarFieldContainer[int]: ...
    @property
    def in_sync_replicas(self) -> RepeatedScalarFieldContainer[int]: ...
    min_in_sync_replicas: int
    def __init__(
        self,
        *,
        topic: str | None = ...,
        partition: int | None = ...,
        leader: int | None = ...,
        replicas: Iterable[int] | None = ...,
        in_sync_replicas: Iterable[int] | None = ...,
        min_in_sync_replicas: int | None = ...,
    ) -> None: ...

class ClusterCounts(Message):
    brokers_running: int
    brokers_fenced: int
    brokers_draining: int
    partitions: int
    partitions_leaderless: int
    partitions_below_min_in_sync: int
    partitions_at_min_in_sync: int
    partitions_under_replicated: int
    partitions_not_preferred: int
    partitions_preferred_offline: int
    def __init__(
        self,
        *,
        brokers_running: int | None = ...,
        brokers_fenced: int | None = ...,
        brokers_draining: int | None = ...,
        partitions: int | None = ...,
        partitions_leaderless: int | None = ...,
        partitions_below_min_in_sync: int | None = ...,
        partitions_at_min_in_sync: int | None = ...,
        partitions_under_replicated: int | None = ...,
        partitions_not_preferred: int | None = ...,
        partitions_preferred_offline: int | None = ...,
    ) -> None: ...

class GetClusterHealthRequest(Message):
    _method: str
    _response: type[GetClusterHealthResponse]
    _idempotency: str

class GetClusterHealthResponse(Message):
    status: int
    @property
    def findings(self) -> RepeatedCompositeFieldContainer[HealthFinding]: ...
    @property
    def counts(self) -> ClusterCounts: ...
    broker_id: int
    controller_id: int
    revision: int
    cluster_id: str
    def __init__(
        self,
        *,
        status: int | None = ...,
        findings: Iterable[HealthFinding] | None = ...,
        counts: ClusterCounts | None = ...,
        broker_id: int | None = ...,
        controller_id: int | None = ...,
        revision: int | None = ...,
        cluster_id: str | None = ...,
    ) -> None: ...

class ElectLeadersRequest(Message):
    _method: str
    _response: type[ElectLeadersResponse]
    _idempotency: str
    topic: str
    @property
    def partitions(self) -> RepeatedScalarFieldContainer[int]: ...
    all_topics: bool
    election_type: int
    validate_only: bool
    def __init__(
        self,
        *,
        topic: str | None = ...,
        partitions: Iterable[int] | None = ...,
        all_topics: bool | None = ...,
        election_type: int | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class ElectLeadersResponse(Message):
    changed_count: int
    leaderless_count: int
    def __init__(
        self,
        *,
        changed_count: int | None = ...,
        leaderless_count: int | None = ...,
    ) -> None: ...

class FinalizeUpgradeRequest(Message):
    _method: str
    _response: type[FinalizeUpgradeResponse]
    _idempotency: str
    feature_level: int
    validate_only: bool
    def __init__(
        self,
        *,
        feature_level: int | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class FinalizeUpgradeResponse(Message):
    feature_level: int
    previous_feature_level: int
    def __init__(
        self,
        *,
        feature_level: int | None = ...,
        previous_feature_level: int | None = ...,
    ) -> None: ...

class DiagnoseClusterRequest(Message):
    _method: str
    _response: type[DiagnoseClusterResponse]
    _idempotency: str

class CheckResult(Message):
    check: str
    subject: str
    level: int
    found: str
    advice: str
    def __init__(
        self,
        *,
        check: str | None = ...,
        subject: str | None = ...,
        level: int | None = ...,
        found: str | None = ...,
        advice: str | None = ...,
    ) -> None: ...

class DiagnoseClusterResponse(Message):
    @property
    def results(self) -> RepeatedCompositeFieldContainer[CheckResult]: ...
    def __init__(
        self,
        *,
        results: Iterable[CheckResult] | None = ...,
    ) -> None: ...

RESTART_MOMENT_UNSPECIFIED: int
RESTART_MOMENT_BEFORE: int
RESTART_MOMENT_AFTER: int
RESTART_OBSTACLE_KIND_UNSPECIFIED: int
RESTART_OBSTACLE_KIND_NO_CONTROLLER: int
RESTART_OBSTACLE_KIND_QUORUM_LOSES_MAJORITY: int
RESTART_OBSTACLE_KIND_PARTITION_LOSES_LEADER: int
RESTART_OBSTACLE_KIND_PARTITION_BELOW_MIN_IN_SYNC: int
RESTART_OBSTACLE_KIND_BROKER_NOT_SERVING: int
RESTART_OBSTACLE_KIND_REPLICA_NOT_IN_SYNC: int
REPLICA_VERDICT_UNSPECIFIED: int
REPLICA_VERDICT_INTACT: int
REPLICA_VERDICT_REPAIRED: int
REPLICA_VERDICT_DAMAGED: int
REPLICA_VERDICT_UNCHECKED: int

class BrokerDescription(Message):
    @property
    def broker(self) -> Broker: ...
    is_controller: bool
    replica_count: int
    in_sync_replica_count: int
    leader_count: int
    preferred_leader_count: int
    movable_leader_count: int
    leaderless_replica_count: int
    is_empty: bool
    def __init__(
        self,
        *,
        broker: Broker | None = ...,
        is_controller: bool | None = ...,
        replica_count: int | None = ...,
        in_sync_replica_count: int | None = ...,
        leader_count: int | None = ...,
        preferred_leader_count: int | None = ...,
        movable_leader_count: int | None = ...,
        leaderless_replica_count: int | None = ...,
        is_empty: bool | None = ...,
    ) -> None: ...

class RestartObstacle(Message):
    kind: int
    message: str
    count: int
    @property
    def partitions(self) -> RepeatedCompositeFieldContainer[PartitionHealth]: ...
    def __init__(
        self,
        *,
        kind: int | None = ...,
        message: str | None = ...,
        count: int | None = ...,
        partitions: Iterable[PartitionHealth] | None = ...,
    ) -> None: ...

class CheckRestartRequest(Message):
    _method: str
    _response: type[CheckRestartResponse]
    _idempotency: str
    broker_id: int
    moment: int
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
        moment: int | None = ...,
    ) -> None: ...

class CheckRestartResponse(Message):
    may_go_on: bool
    @property
    def obstacles(self) -> RepeatedCompositeFieldContainer[RestartObstacle]: ...
    revision: int
    def __init__(
        self,
        *,
        may_go_on: bool | None = ...,
        obstacles: Iterable[RestartObstacle] | None = ...,
        revision: int | None = ...,
    ) -> None: ...

class ListBrokersRequest(Message):
    _method: str
    _response: type[ListBrokersResponse]
    _idempotency: str
    page_size: int
    page_token: str
    def __init__(
        self,
        *,
        page_size: int | None = ...,
        page_token: str | None = ...,
    ) -> None: ...

class ListBrokersResponse(Message):
    @property
    def brokers(self) -> RepeatedCompositeFieldContainer[BrokerDescription]: ...
    next_page_token: str
    revision: int
    def __init__(
        self,
        *,
        brokers: Iterable[BrokerDescription] | None = ...,
        next_page_token: str | None = ...,
        revision: int | None = ...,
    ) -> None: ...

class DescribeBrokerRequest(Message):
    _method: str
    _response: type[DescribeBrokerResponse]
    _idempotency: str
    broker_id: int
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
    ) -> None: ...

class DescribeBrokerResponse(Message):
    @property
    def broker(self) -> BrokerDescription: ...
    revision: int
    def __init__(
        self,
        *,
        broker: BrokerDescription | None = ...,
        revision: int | None = ...,
    ) -> None: ...

class DrainBrokerRequest(Message):
    _method: str
    _response: type[DrainBrokerResponse]
    _idempotency: str
    broker_id: int
    broker_epoch: int
    validate_only: bool
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
        broker_epoch: int | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class DrainBrokerResponse(Message):
    changed: bool
    @property
    def broker(self) -> BrokerDescription: ...
    def __init__(
        self,
        *,
        changed: bool | None = ...,
        broker: BrokerDescription | None = ...,
    ) -> None: ...

class UndrainBrokerRequest(Message):
    _method: str
    _response: type[UndrainBrokerResponse]
    _idempotency: str
    broker_id: int
    broker_epoch: int
    validate_only: bool
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
        broker_epoch: int | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class UndrainBrokerResponse(Message):
    changed: bool
    @property
    def broker(self) -> BrokerDescription: ...
    def __init__(
        self,
        *,
        changed: bool | None = ...,
        broker: BrokerDescription | None = ...,
    ) -> None: ...

class DecommissionBrokerRequest(Message):
    _method: str
    _response: type[DecommissionBrokerResponse]
    _idempotency: str
    broker_id: int
    validate_only: bool
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class DecommissionBrokerResponse(Message):
    changed: bool
    @property
    def broker(self) -> BrokerDescription: ...
    def __init__(
        self,
        *,
        changed: bool | None = ...,
        broker: BrokerDescription | None = ...,
    ) -> None: ...

class RecommissionBrokerRequest(Message):
    _method: str
    _response: type[RecommissionBrokerResponse]
    _idempotency: str
    broker_id: int
    validate_only: bool
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class RecommissionBrokerResponse(Message):
    changed: bool
    @property
    def broker(self) -> BrokerDescription: ...
    def __init__(
        self,
        *,
        changed: bool | None = ...,
        broker: BrokerDescription | None = ...,
    ) -> None: ...

class DescribeClockRequest(Message):
    _method: str
    _response: type[DescribeClockResponse]
    _idempotency: str
    broker_id: int
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
    ) -> None: ...

class DescribeClockResponse(Message):
    @property
    def clock(self) -> BrokerClock: ...
    def __init__(
        self,
        *,
        clock: BrokerClock | None = ...,
    ) -> None: ...

class ConfirmClockRequest(Message):
    _method: str
    _response: type[ConfirmClockResponse]
    _idempotency: str
    broker_id: int
    validate_only: bool
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class ConfirmClockResponse(Message):
    changed: bool
    @property
    def clock(self) -> BrokerClock: ...
    def __init__(
        self,
        *,
        changed: bool | None = ...,
        clock: BrokerClock | None = ...,
    ) -> None: ...

class VerifyReplicasRequest(Message):
    _method: str
    _response: type[VerifyReplicasResponse]
    _idempotency: str
    broker_id: int
    topic: str
    partition: int
    bytes_per_second: int
    resume_token: str
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
        topic: str | None = ...,
        partition: int | None = ...,
        bytes_per_second: int | None = ...,
        resume_token: str | None = ...,
    ) -> None: ...

class DamagedOffsets(Message):
    first_offset: int
    last_offset: int
    def __init__(
        self,
        *,
        first_offset: int | None = ...,
        last_offset: int | None = ...,
    ) -> None: ...

class ReplicaVerification(Message):
    topic: str
    topic_id: bytes
    partition: int
    deleted: bool
    verdict: int
    start_offset: int
    next_offset: int
    end_offset: int
    read_bytes: int
    found_count: int
    repaired_count: int
    damaged_offset_count: int
    @property
    def damaged(self) -> RepeatedCompositeFieldContainer[DamagedOffsets]: ...
    problem: str
    def __init__(
        self,
        *,
        topic: str | None = ...,
        topic_id: bytes | None = ...,
        partition: int | None = ...,
        deleted: bool | None = ...,
        verdict: int | None = ...,
        start_offset: int | None = ...,
        next_offset: int | None = ...,
        end_offset: int | None = ...,
        read_bytes: int | None = ...,
        found_count: int | None = ...,
        repaired_count: int | None = ...,
        damaged_offset_count: int | None = ...,
        damaged: Iterable[DamagedOffsets] | None = ...,
        problem: str | None = ...,
    ) -> None: ...

class VerifyReplicasResponse(Message):
    @property
    def replicas(self) -> RepeatedCompositeFieldContainer[ReplicaVerification]: ...
    @property
    def current(self) -> ReplicaVerification: ...
    resume_token: str
    finished: bool
    def __init__(
        self,
        *,
        replicas: Iterable[ReplicaVerification] | None = ...,
        current: ReplicaVerification | None = ...,
        resume_token: str | None = ...,
        finished: bool | None = ...,
    ) -> None: ...

class ConfigSetting(Message):
    name: str
    value: str
    origin: int
    description: str
    note: str
    def __init__(
        self,
        *,
        name: str | None = ...,
        value: str | None = ...,
        origin: int | None = ...,
        description: str | None = ...,
        note: str | None = ...,
    ) -> None: ...

class ConfigDescription(Message):
    @property
    def settings(self) -> RepeatedCompositeFieldContainer[ConfigSetting]: ...
    version: int
    def __init__(
        self,
        *,
        settings: Iterable[ConfigSetting] | None = ...,
        version: int | None = ...,
    ) -> None: ...

class GetClusterConfigRequest(Message):
    _method: str
    _response: type[GetClusterConfigResponse]
    _idempotency: str

class GetClusterConfigResponse(Message):
    @property
    def config(self) -> ConfigDescription: ...
    def __init__(
        self,
        *,
        config: ConfigDescription | None = ...,
    ) -> None: ...

class UpdateClusterConfigRequest(Message):
    _method: str
    _response: type[UpdateClusterConfigResponse]
    _idempotency: str
    @property
    def set_configs(self) -> MutableMapping[str, str]: ...
    @property
    def remove_configs(self) -> RepeatedScalarFieldContainer[str]: ...
    expected_version: int
    request_id: str
    validate_only: bool
    def __init__(
        self,
        *,
        set_configs: Mapping[str, str] | None = ...,
        remove_configs: Iterable[str] | None = ...,
        expected_version: int | None = ...,
        request_id: str | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class UpdateClusterConfigResponse(Message):
    @property
    def config(self) -> ConfigDescription: ...
    def __init__(
        self,
        *,
        config: ConfigDescription | None = ...,
    ) -> None: ...

class GetBrokerConfigRequest(Message):
    _method: str
    _response: type[GetBrokerConfigResponse]
    _idempotency: str
    broker_id: int
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
    ) -> None: ...

class GetBrokerConfigResponse(Message):
    @property
    def config(self) -> ConfigDescription: ...
    broker_id: int
    def __init__(
        self,
        *,
        config: ConfigDescription | None = ...,
        broker_id: int | None = ...,
    ) -> None: ...

class UpdateBrokerConfigRequest(Message):
    _method: str
    _response: type[UpdateBrokerConfigResponse]
    _idempotency: str
    broker_id: int
    @property
    def set_configs(self) -> MutableMapping[str, str]: ...
    @property
    def remove_configs(self) -> RepeatedScalarFieldContainer[str]: ...
    expected_version: int
    request_id: str
    validate_only: bool
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
        set_configs: Mapping[str, str] | None = ...,
        remove_configs: Iterable[str] | None = ...,
        expected_version: int | None = ...,
        request_id: str | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class UpdateBrokerConfigResponse(Message):
    @property
    def config(self) -> ConfigDescription: ...
    def __init__(
        self,
        *,
        config: ConfigDescription | None = ...,
    ) -> None: ...

class GetGroupConfigRequest(Message):
    _method: str
    _response: type[GetGroupConfigResponse]
    _idempotency: str
    group_id: str
    def __init__(
        self,
        *,
        group_id: str | None = ...,
    ) -> None: ...

class GetGroupConfigResponse(Message):
    @property
    def config(self) -> ConfigDescription: ...
    def __init__(
        self,
        *,
        config: ConfigDescription | None = ...,
    ) -> None: ...

class UpdateGroupConfigRequest(Message):
    _method: str
    _response: type[UpdateGroupConfigResponse]
    _idempotency: str
    group_id: str
    @property
    def set_configs(self) -> MutableMapping[str, str]: ...
    @property
    def remove_configs(self) -> RepeatedScalarFieldContainer[str]: ...
    expected_version: int
    request_id: str
    validate_only: bool
    def __init__(
        self,
        *,
        group_id: str | None = ...,
        set_configs: Mapping[str, str] | None = ...,
        remove_configs: Iterable[str] | None = ...,
        expected_version: int | None = ...,
        request_id: str | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class UpdateGroupConfigResponse(Message):
    @property
    def config(self) -> ConfigDescription: ...
    def __init__(
        self,
        *,
        config: ConfigDescription | None = ...,
    ) -> None: ...

class ListConfiguredRequest(Message):
    _method: str
    _response: type[ListConfiguredResponse]
    _idempotency: str
    page_token: str
    def __init__(
        self,
        *,
        page_token: str | None = ...,
    ) -> None: ...

class ListConfiguredResponse(Message):
    @property
    def groups(self) -> RepeatedScalarFieldContainer[str]: ...
    @property
    def subjects(self) -> RepeatedScalarFieldContainer[str]: ...
    next_page_token: str
    def __init__(
        self,
        *,
        groups: Iterable[str] | None = ...,
        subjects: Iterable[str] | None = ...,
        next_page_token: str | None = ...,
    ) -> None: ...

class FetchRequest(Message):
    _method: str
    _response: type[FetchResponse]
    _idempotency: str
    topic: str
    topic_id: bytes
    partition: int
    offset: int
    max_records: int
    max_bytes: int
    max_wait_ms: int
    isolation_level: int
    last_read_epoch: int
    def __init__(
        self,
        *,
        topic: str | None = ...,
        topic_id: bytes | None = ...,
        partition: int | None = ...,
        offset: int | None = ...,
        max_records: int | None = ...,
        max_bytes: int | None = ...,
        max_wait_ms: int | None = ...,
        isolation_level: int | None = ...,
        last_read_epoch: int | None = ...,
    ) -> None: ...

class FetchResponse(Message):
    @property
    def records(self) -> RepeatedCompositeFieldContainer[StoredRecord]: ...
    next_offset: int
    high_watermark: int
    last_stable_offset: int
    log_start_offset: int
    topic_id: bytes
    next_offset_epoch: int
    tombstones_from: int
    @property
    def open_transaction(self) -> OpenTransaction: ...
    def __init__(
        self,
        *,
        records: Iterable[StoredRecord] | None = ...,
        next_offset: int | None = ...,
        high_watermark: int | None = ...,
        last_stable_offset: int | None = ...,
        log_start_offset: int | None = ...,
        topic_id: bytes | None = ...,
        next_offset_epoch: int | None = ...,
        tombstones_from: int | None = ...,
        open_transaction: OpenTransaction | None = ...,
    ) -> None: ...

WAY_BACK_STATE_UNSPECIFIED: int
WAY_BACK_STATE_WORKS: int
WAY_BACK_STATE_NEEDS_RIGHTS: int
WAY_BACK_STATE_NOT_CHECKED: int
WAY_BACK_STATE_BLOCKED: int
MIRROR_STATE_UNSPECIFIED: int
MIRROR_STATE_PROMOTED: int
MIRROR_STATE_FORCED: int
MIRROR_STATE_PROMOTING: int
MIRROR_STATE_FOLLOWING: int
MIRROR_STATE_PAUSED: int
MIRROR_STATE_RETRYING: int
MIRROR_STATE_STOPPED: int

class SourceSelection(Message):
    @property
    def topics(self) -> RepeatedScalarFieldContainer[str]: ...
    @property
    def groups(self) -> RepeatedScalarFieldContainer[str]: ...
    acls: bool
    @property
    def subjects(self) -> RepeatedScalarFieldContainer[str]: ...
    no_groups: bool
    no_subjects: bool
    def __init__(
        self,
        *,
        topics: Iterable[str] | None = ...,
        groups: Iterable[str] | None = ...,
        acls: bool | None = ...,
        subjects: Iterable[str] | None = ...,
        no_groups: bool | None = ...,
        no_subjects: bool | None = ...,
    ) -> None: ...

class CheckSourceRequest(Message):
    _method: str
    _response: type[CheckSourceResponse]
    _idempotency: str
    source: str
    @property
    def selection(self) -> SourceSelection: ...
    def __init__(
        self,
        *,
        source: str | None = ...,
        selection: SourceSelection | None = ...,
    ) -> None: ...

class CheckSourceResponse(Message):
    @property
    def brokers(self) -> RepeatedCompositeFieldContainer[SourceCheck]: ...
    @property
    def missing_rights(self) -> RepeatedCompositeFieldContainer[MissingRight]: ...
    @property
    def problems(self) -> RepeatedCompositeFieldContainer[SourceProblem]: ...
    truncated: bool
    @property
    def size(self) -> CopySize: ...
    @property
    def way_back(self) -> WayBackCheck: ...
    def __init__(
        self,
        *,
        brokers: Iterable[SourceCheck] | None = ...,
        missing_rights: Iterable[MissingRight] | None = ...,
        problems: Iterable[SourceProblem] | None = ...,
        truncated: bool | None = ...,
        size: CopySize | None = ...,
        way_back: WayBackCheck | None = ...,
    ) -> None: ...

class SourceCheck(Message):
    broker_id: int
    passed: bool
    cluster_id: str
    source_broker_count: int
    topic_count: int
    partition_count: int
    group_count: int
    free_bytes: int
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
        passed: bool | None = ...,
        cluster_id: str | None = ...,
        source_broker_count: int | None = ...,
        topic_count: int | None = ...,
        partition_count: int | None = ...,
        group_count: int | None = ...,
        free_bytes: int | None = ...,
    ) -> None: ...

class CopySize(Message):
    source_bytes: int
    replication_factor: int
    needed_bytes: int
    free_bytes: int
    def __init__(
        self,
        *,
        source_bytes: int | None = ...,
        replication_factor: int | None = ...,
        needed_bytes: int | None = ...,
        free_bytes: int | None = ...,
    ) -> None: ...

class WayBackCheck(Message):
    state: int
    @property
    def notes(self) -> RepeatedCompositeFieldContainer[SourceProblem]: ...
    window_ms: int
    def __init__(
        self,
        *,
        state: int | None = ...,
        notes: Iterable[SourceProblem] | None = ...,
        window_ms: int | None = ...,
    ) -> None: ...

class MissingRight(Message):
    resource: str
    name: str
    is_pattern: bool
    operation: str
    @property
    def broker_ids(self) -> RepeatedScalarFieldContainer[int]: ...
    def __init__(
        self,
        *,
        resource: str | None = ...,
        name: str | None = ...,
        is_pattern: bool | None = ...,
        operation: str | None = ...,
        broker_ids: Iterable[int] | None = ...,
    ) -> None: ...

class SourceProblem(Message):
    message: str
    is_warning: bool
    @property
    def subjects(self) -> RepeatedScalarFieldContainer[str]: ...
    subject_count: int
    @property
    def broker_ids(self) -> RepeatedScalarFieldContainer[int]: ...
    def __init__(
        self,
        *,
        message: str | None = ...,
        is_warning: bool | None = ...,
        subjects: Iterable[str] | None = ...,
        subject_count: int | None = ...,
        broker_ids: Iterable[int] | None = ...,
    ) -> None: ...

class PreviewMirrorAclsRequest(Message):
    _method: str
    _response: type[PreviewMirrorAclsResponse]
    _idempotency: str
    source: str
    @property
    def selection(self) -> SourceSelection: ...
    def __init__(
        self,
        *,
        source: str | None = ...,
        selection: SourceSelection | None = ...,
    ) -> None: ...

class PreviewMirrorAclsResponse(Message):
    @property
    def acls(self) -> RepeatedScalarFieldContainer[str]: ...
    acl_count: int
    @property
    def notes(self) -> RepeatedScalarFieldContainer[str]: ...
    def __init__(
        self,
        *,
        acls: Iterable[str] | None = ...,
        acl_count: int | None = ...,
        notes: Iterable[str] | None = ...,
    ) -> None: ...

class CreateMirrorRequest(Message):
    _method: str
    _response: type[CreateMirrorResponse]
    _idempotency: str
    source: str
    @property
    def selection(self) -> SourceSelection: ...
    bytes_per_second: int
    from_ms: int
    adopt: bool
    def __init__(
        self,
        *,
        source: str | None = ...,
        selection: SourceSelection | None = ...,
        bytes_per_second: int | None = ...,
        from_ms: int | None = ...,
        adopt: bool | None = ...,
    ) -> None: ...

class CreateMirrorResponse(Message):
    created: bool
    @property
    def check(self) -> CheckSourceResponse: ...
    def __init__(
        self,
        *,
        created: bool | None = ...,
        check: CheckSourceResponse | None = ...,
    ) -> None: ...

class UpdateMirrorRequest(Message):
    _method: str
    _response: type[UpdateMirrorResponse]
    _idempotency: str
    source: str
    @property
    def selection(self) -> SourceSelection: ...
    bytes_per_second: int
    paused: bool
    adopt: bool
    def __init__(
        self,
        *,
        source: str | None = ...,
        selection: SourceSelection | None = ...,
        bytes_per_second: int | None = ...,
        paused: bool | None = ...,
        adopt: bool | None = ...,
    ) -> None: ...

class UpdateMirrorResponse(Message):
    changed: bool
    def __init__(
        self,
        *,
        changed: bool | None = ...,
    ) -> None: ...

class DeleteMirrorRequest(Message):
    _method: str
    _response: type[DeleteMirrorResponse]
    _idempotency: str
    source: str
    def __init__(
        self,
        *,
        source: str | None = ...,
    ) -> None: ...

class DeleteMirrorResponse(Message):
    changed: bool
    def __init__(
        self,
        *,
        changed: bool | None = ...,
    ) -> None: ...

class DescribeMirrorsRequest(Message):
    _method: str
    _response: type[DescribeMirrorsResponse]
    _idempotency: str
    source: str
    topic: str
    def __init__(
        self,
        *,
        source: str | None = ...,
        topic: str | None = ...,
    ) -> None: ...

class DescribeMirrorsResponse(Message):
    @property
    def mirrors(self) -> RepeatedCompositeFieldContainer[Mirror]: ...
    revision: int
    def __init__(
        self,
        *,
        mirrors: Iterable[Mirror] | None = ...,
        revision: int | None = ...,
    ) -> None: ...

class Mirror(Message):
    source: str
    cluster_id: str
    @property
    def selection(self) -> SourceSelection: ...
    bytes_per_second: int
    from_ms: int
    paused: bool
    promoted: bool
    @property
    def topics(self) -> RepeatedCompositeFieldContainer[MirroredTopic]: ...
    @property
    def problems(self) -> RepeatedScalarFieldContainer[str]: ...
    offsets_as_of_ms: int
    group_count: int
    adopt: bool
    def __init__(
        self,
        *,
        source: str | None = ...,
        cluster_id: str | None = ...,
        selection: SourceSelection | None = ...,
        bytes_per_second: int | None = ...,
        from_ms: int | None = ...,
        paused: bool | None = ...,
        promoted: bool | None = ...,
        topics: Iterable[MirroredTopic] | None = ...,
        problems: Iterable[str] | None = ...,
        offsets_as_of_ms: int | None = ...,
        group_count: int | None = ...,
        adopt: bool | None = ...,
    ) -> None: ...

class MirroredTopic(Message):
    topic: str
    partition_count: int
    @property
    def progress(self) -> MirrorProgress: ...
    follows_deletions: bool
    @property
    def differing_settings(self) -> MutableMapping[str, str]: ...
    @property
    def partitions(self) -> RepeatedCompositeFieldContainer[MirroredPartition]: ...
    def __init__(
        self,
        *,
        topic: str | None = ...,
        partition_count: int | None = ...,
        progress: MirrorProgress | None = ...,
        follows_deletions: bool | None = ...,
        differing_settings: Mapping[str, str] | None = ...,
        partitions: Iterable[MirroredPartition] | None = ...,
    ) -> None: ...

class MirroredPartition(Message):
    partition: int
    @property
    def progress(self) -> MirrorProgress: ...
    start_offset: int
    stable_offset: int
    end_offset: int
    source_start_offset: int
    source_end_offset: int
    can_skip: bool
    @property
    def rewind(self) -> MirrorRewind: ...
    def __init__(
        self,
        *,
        partition: int | None = ...,
        progress: MirrorProgress | None = ...,
        start_offset: int | None = ...,
        stable_offset: int | None = ...,
        end_offset: int | None = ...,
        source_start_offset: int | None = ...,
        source_end_offset: int | None = ...,
        can_skip: bool | None = ...,
        rewind: MirrorRewind | None = ...,
    ) -> None: ...

class MirrorRewind(Message):
    first_offset: int
    last_offset: int
    differing_offset: int
    def __init__(
        self,
        *,
        first_offset: int | None = ...,
        last_offset: int | None = ...,
        differing_offset: int | None = ...,
    ) -> None: ...

class MirrorProgress(Message):
    state: int
    lag: int
    complete_as_of_ms: int
    problem: str
    aborted_count: int
    def __init__(
        self,
        *,
        state: int | None = ...,
        lag: int | None = ...,
        complete_as_of_ms: int | None = ...,
        problem: str | None = ...,
        aborted_count: int | None = ...,
    ) -> None: ...

class VerifyMirrorRequest(Message):
    _method: str
    _response: type[VerifyMirrorResponse]
    _idempotency: str
    source: str
    topic: str
    partition: int
    attempt: int
    def __init__(
        self,
        *,
        source: str | None = ...,
        topic: str | None = ...,
        partition: int | None = ...,
        attempt: int | None = ...,
    ) -> None: ...

class VerifyMirrorResponse(Message):
    finished: bool
    @property
    def differences(self) -> RepeatedScalarFieldContainer[str]: ...
    @property
    def notes(self) -> RepeatedScalarFieldContainer[str]: ...
    record_count: int
    group_count: int
    partial: bool
    unreadable: bool
    def __init__(
        self,
        *,
        finished: bool | None = ...,
        differences: Iterable[str] | None = ...,
        notes: Iterable[str] | None = ...,
        record_count: int | None = ...,
        group_count: int | None = ...,
        partial: bool | None = ...,
        unreadable: bool | None = ...,
    ) -> None: ...

class ResumeMirrorRequest(Message):
    _method: str
    _response: type[ResumeMirrorResponse]
    _idempotency: str
    source: str
    topic: str
    accept_loss_revision: int
    follows_deletions: bool
    rewind_revision: int
    def __init__(
        self,
        *,
        source: str | None = ...,
        topic: str | None = ...,
        accept_loss_revision: int | None = ...,
        follows_deletions: bool | None = ...,
        rewind_revision: int | None = ...,
    ) -> None: ...

class ResumeMirrorResponse(Message):
    resumed_count: int
    def __init__(
        self,
        *,
        resumed_count: int | None = ...,
    ) -> None: ...

class PromoteMirrorRequest(Message):
    _method: str
    _response: type[PromoteMirrorResponse]
    _idempotency: str
    source: str
    @property
    def topics(self) -> RepeatedScalarFieldContainer[str]: ...
    force: bool
    writers_stopped: bool
    validate_only: bool
    keep_own: bool
    def __init__(
        self,
        *,
        source: str | None = ...,
        topics: Iterable[str] | None = ...,
        force: bool | None = ...,
        writers_stopped: bool | None = ...,
        validate_only: bool | None = ...,
        keep_own: bool | None = ...,
    ) -> None: ...

class PromoteMirrorResponse(Message):
    finished: bool
    @property
    def obstacles(self) -> RepeatedScalarFieldContainer[str]: ...
    @property
    def notes(self) -> RepeatedScalarFieldContainer[str]: ...
    def __init__(
        self,
        *,
        finished: bool | None = ...,
        obstacles: Iterable[str] | None = ...,
        notes: Iterable[str] | None = ...,
    ) -> None: ...

class ReturnMirrorRequest(Message):
    _method: str
    _response: type[ReturnMirrorResponse]
    _idempotency: str
    source: str
    @property
    def topics(self) -> RepeatedScalarFieldContainer[str]: ...
    validate_only: bool
    @property
    def groups(self) -> RepeatedScalarFieldContainer[str]: ...
    allow_scheduled_jobs: bool
    def __init__(
        self,
        *,
        source: str | None = ...,
        topics: Iterable[str] | None = ...,
        validate_only: bool | None = ...,
        groups: Iterable[str] | None = ...,
        allow_scheduled_jobs: bool | None = ...,
    ) -> None: ...

class ReturnMirrorResponse(Message):
    finished: bool
    @property
    def obstacles(self) -> RepeatedScalarFieldContainer[str]: ...
    @property
    def notes(self) -> RepeatedScalarFieldContainer[str]: ...
    record_count: int
    group_count: int
    topic_count: int
    def __init__(
        self,
        *,
        finished: bool | None = ...,
        obstacles: Iterable[str] | None = ...,
        notes: Iterable[str] | None = ...,
        record_count: int | None = ...,
        group_count: int | None = ...,
        topic_count: int | None = ...,
    ) -> None: ...

class RestoreBackupRequest(Message):
    _method: str
    _response: type[RestoreBackupResponse]
    _idempotency: str
    class SavedPartition(Message):
        start_offset: int
        end_offset: int
        def __init__(
            self,
            *,
            start_offset: int | None = ...,
            end_offset: int | None = ...,
        ) -> None: ...

    topic: str
    source: str
    @property
    def partitions(self) -> RepeatedCompositeFieldContainer[RestoreBackupRequest.SavedPartition]: ...
    replication_factor: int
    @property
    def configs(self) -> MutableMapping[str, str]: ...
    no_gap: bool
    finish: bool
    validate_only: bool
    def __init__(
        self,
        *,
        topic: str | None = ...,
        source: str | None = ...,
        partitions: Iterable[RestoreBackupRequest.SavedPartition] | None = ...,
        replication_factor: int | None = ...,
        configs: Mapping[str, str] | None = ...,
        no_gap: bool | None = ...,
        finish: bool | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class RestoreBackupResponse(Message):
    topic_id: bytes
    finishing: bool
    finished: bool
    def __init__(
        self,
        *,
        topic_id: bytes | None = ...,
        finishing: bool | None = ...,
        finished: bool | None = ...,
    ) -> None: ...

class RestoreBatchesRequest(Message):
    _method: str
    _response: type[RestoreBatchesResponse]
    _idempotency: str
    topic: str
    topic_id: bytes
    partition: int
    offset: int
    next_offset: int
    batches: bytes
    def __init__(
        self,
        *,
        topic: str | None = ...,
        topic_id: bytes | None = ...,
        partition: int | None = ...,
        offset: int | None = ...,
        next_offset: int | None = ...,
        batches: bytes | None = ...,
    ) -> None: ...

class RestoreBatchesResponse(Message):
    end_offset: int
    def __init__(
        self,
        *,
        end_offset: int | None = ...,
    ) -> None: ...

class PartitionAssignment(Message):
    topic: str
    topic_id: bytes
    partition: int
    @property
    def replicas(self) -> RepeatedScalarFieldContainer[int]: ...
    @property
    def expected_replicas(self) -> RepeatedScalarFieldContainer[int]: ...
    def __init__(
        self,
        *,
        topic: str | None = ...,
        topic_id: bytes | None = ...,
        partition: int | None = ...,
        replicas: Iterable[int] | None = ...,
        expected_replicas: Iterable[int] | None = ...,
    ) -> None: ...

class ReassignPartitionsRequest(Message):
    _method: str
    _response: type[ReassignPartitionsResponse]
    _idempotency: str
    @property
    def assignments(self) -> RepeatedCompositeFieldContainer[PartitionAssignment]: ...
    validate_only: bool
    def __init__(
        self,
        *,
        assignments: Iterable[PartitionAssignment] | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class ReassignPartitionsResponse(Message):
    changed_count: int
    def __init__(
        self,
        *,
        changed_count: int | None = ...,
    ) -> None: ...

class PlanRebalanceRequest(Message):
    _method: str
    _response: type[PlanRebalanceResponse]
    _idempotency: str
    copies_max: int
    def __init__(
        self,
        *,
        copies_max: int | None = ...,
    ) -> None: ...

class PlanRebalanceResponse(Message):
    @property
    def assignments(self) -> RepeatedCompositeFieldContainer[PartitionAssignment]: ...
    def __init__(
        self,
        *,
        assignments: Iterable[PartitionAssignment] | None = ...,
    ) -> None: ...

class ListReplicaSizesRequest(Message):
    _method: str
    _response: type[ListReplicaSizesResponse]
    _idempotency: str
    deleted: bool
    def __init__(
        self,
        *,
        deleted: bool | None = ...,
    ) -> None: ...

class ListReplicaSizesResponse(Message):
    broker_id: int
    @property
    def replicas(self) -> RepeatedCompositeFieldContainer[ReplicaSize]: ...
    disk_total_bytes: int
    disk_free_bytes: int
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
        replicas: Iterable[ReplicaSize] | None = ...,
        disk_total_bytes: int | None = ...,
        disk_free_bytes: int | None = ...,
    ) -> None: ...

class ReplicaSize(Message):
    topic: str
    partition: int
    size_bytes: int
    topic_id: bytes
    def __init__(
        self,
        *,
        topic: str | None = ...,
        partition: int | None = ...,
        size_bytes: int | None = ...,
        topic_id: bytes | None = ...,
    ) -> None: ...

class InitProducerIdRequest(Message):
    _method: str
    _response: type[InitProducerIdResponse]
    _idempotency: str
    @property
    def current(self) -> ProducerIdentity: ...
    def __init__(
        self,
        *,
        current: ProducerIdentity | None = ...,
    ) -> None: ...

class InitProducerIdResponse(Message):
    @property
    def producer(self) -> ProducerIdentity: ...
    def __init__(
        self,
        *,
        producer: ProducerIdentity | None = ...,
    ) -> None: ...

class ProduceRequest(Message):
    _method: str
    _response: type[ProduceResponse]
    _idempotency: str
    topic: str
    topic_id: bytes
    partition: int
    @property
    def records(self) -> RepeatedCompositeFieldContainer[Record]: ...
    acks: int
    durability: int
    timeout_ms: int
    compression: int
    @property
    def producer(self) -> ProducerIdentity: ...
    base_sequence: int
    expected_offset: int
    def __init__(
        self,
        *,
        topic: str | None = ...,
        topic_id: bytes | None = ...,
        partition: int | None = ...,
        records: Iterable[Record] | None = ...,
        acks: int | None = ...,
        durability: int | None = ...,
        timeout_ms: int | None = ...,
        compression: int | None = ...,
        producer: ProducerIdentity | None = ...,
        base_sequence: int | None = ...,
        expected_offset: int | None = ...,
    ) -> None: ...

class ProduceResponse(Message):
    class PartitionResult(Message):
        partition: int
        @property
        def record_indexes(self) -> RepeatedScalarFieldContainer[int]: ...
        @property
        def receipt(self) -> Receipt: ...
        @property
        def error(self) -> Error: ...
        def __init__(
            self,
            *,
            partition: int | None = ...,
            record_indexes: Iterable[int] | None = ...,
            receipt: Receipt | None = ...,
            error: Error | None = ...,
        ) -> None: ...

    topic_id: bytes
    @property
    def results(self) -> RepeatedCompositeFieldContainer[ProduceResponse.PartitionResult]: ...
    def __init__(
        self,
        *,
        topic_id: bytes | None = ...,
        results: Iterable[ProduceResponse.PartitionResult] | None = ...,
    ) -> None: ...

class ProduceSessionRequest(Message):
    class Open(Message):
        topic: str
        acks: int
        durability: int
        timeout_ms: int
        compression: int
        @property
        def resume(self) -> ProduceSessionResume: ...
        notices: bool
        unordered: bool
        report_layout: bool
        def __init__(
            self,
            *,
            topic: str | None = ...,
            acks: int | None = ...,
            durability: int | None = ...,
            timeout_ms: int | None = ...,
            compression: int | None = ...,
            resume: ProduceSessionResume | None = ...,
            notices: bool | None = ...,
            unordered: bool | None = ...,
            report_layout: bool | None = ...,
        ) -> None: ...

    class Send(Message):
        message_id: int
        partition: int
        @property
        def records(self) -> RepeatedCompositeFieldContainer[Record]: ...
        partition_count: int
        def __init__(
            self,
            *,
            message_id: int | None = ...,
            partition: int | None = ...,
            records: Iterable[Record] | None = ...,
            partition_count: int | None = ...,
        ) -> None: ...

    @property
    def open(self) -> ProduceSessionRequest.Open: ...
    @property
    def send(self) -> ProduceSessionRequest.Send: ...
    def __init__(
        self,
        *,
        open: ProduceSessionRequest.Open | None = ...,
        send: ProduceSessionRequest.Send | None = ...,
    ) -> None: ...

class ProduceSessionResume(Message):
    class PartitionSequence(Message):
        partition: int
        next_sequence: int
        def __init__(
            self,
            *,
            partition: int | None = ...,
            next_sequence: int | None = ...,
        ) -> None: ...

    @property
    def producer(self) -> ProducerIdentity: ...
    topic_id: bytes
    partition_count: int
    next_message_id: int
    @property
    def next_sequences(self) -> RepeatedCompositeFieldContainer[ProduceSessionResume.PartitionSequence]: ...
    def __init__(
        self,
        *,
        producer: ProducerIdentity | None = ...,
        topic_id: bytes | None = ...,
        partition_count: int | None = ...,
        next_message_id: int | None = ...,
        next_sequences: Iterable[ProduceSessionResume.PartitionSequence] | None = ...,
    ) -> None: ...

class ProduceSessionResponse(Message):
    class Layout(Message):
        revision: int
        batch_bytes_max: int
        @property
        def leaders(self) -> RepeatedCompositeFieldContainer[ProduceSessionResponse.Leader]: ...
        def __init__(
            self,
            *,
            revision: int | None = ...,
            batch_bytes_max: int | None = ...,
            leaders: Iterable[ProduceSessionResponse.Leader] | None = ...,
        ) -> None: ...

    class Leader(Message):
        broker_id: int
        address: str
        @property
        def partitions(self) -> RepeatedScalarFieldContainer[int]: ...
        def __init__(
            self,
            *,
            broker_id: int | None = ...,
            address: str | None = ...,
            partitions: Iterable[int] | None = ...,
        ) -> None: ...

    class Alive(Message): ...

    class End(Message):
        @property
        def maybe_stored(self) -> RepeatedScalarFieldContainer[int]: ...
        use_another_broker: bool
        def __init__(
            self,
            *,
            maybe_stored: Iterable[int] | None = ...,
            use_another_broker: bool | None = ...,
        ) -> None: ...

    message_id: int
    @property
    def results(self) -> RepeatedCompositeFieldContainer[ProduceResponse.PartitionResult]: ...
    @property
    def resume(self) -> ProduceSessionResume: ...
    window_bytes: int
    partition_count: int
    message_bytes_max: int
    alive_interval_ms: int
    @property
    def alive(self) -> ProduceSessionResponse.Alive: ...
    @property
    def end(self) -> ProduceSessionResponse.End: ...
    cluster_id: str
    broker_id: int
    @property
    def layout(self) -> ProduceSessionResponse.Layout: ...
    def __init__(
        self,
        *,
        message_id: int | None = ...,
        results: Iterable[ProduceResponse.PartitionResult] | None = ...,
        resume: ProduceSessionResume | None = ...,
        window_bytes: int | None = ...,
        partition_count: int | None = ...,
        message_bytes_max: int | None = ...,
        alive_interval_ms: int | None = ...,
        alive: ProduceSessionResponse.Alive | None = ...,
        end: ProduceSessionResponse.End | None = ...,
        cluster_id: str | None = ...,
        broker_id: int | None = ...,
        layout: ProduceSessionResponse.Layout | None = ...,
    ) -> None: ...

class Delivery(Message):
    receipt: str
    topic: str
    partition: int
    @property
    def record(self) -> StoredRecord: ...
    delivery_count: int
    def __init__(
        self,
        *,
        receipt: str | None = ...,
        topic: str | None = ...,
        partition: int | None = ...,
        record: StoredRecord | None = ...,
        delivery_count: int | None = ...,
    ) -> None: ...

class DeletedRecords(Message):
    topic: str
    partition: int
    before_offset: int
    records: int
    def __init__(
        self,
        *,
        topic: str | None = ...,
        partition: int | None = ...,
        before_offset: int | None = ...,
        records: int | None = ...,
    ) -> None: ...

class Settlement(Message):
    OUTCOME_UNSPECIFIED: int
    OUTCOME_ACCEPT: int
    OUTCOME_RELEASE: int
    OUTCOME_REJECT: int
    OUTCOME_EXTEND: int
    OUTCOME_RETURN: int
    receipt: str
    outcome: int
    duration_ms: int
    reason: str
    def __init__(
        self,
        *,
        receipt: str | None = ...,
        outcome: int | None = ...,
        duration_ms: int | None = ...,
        reason: str | None = ...,
    ) -> None: ...

class SettleFailure(Message):
    index: int
    @property
    def error(self) -> Error: ...
    def __init__(
        self,
        *,
        index: int | None = ...,
        error: Error | None = ...,
    ) -> None: ...

class ReceiveRequest(Message):
    class Open(Message):
        queue: str
        @property
        def topics(self) -> RepeatedScalarFieldContainer[str]: ...
        @property
        def credit(self) -> ReceiveRequest.Credit: ...
        processing_timeout_ms: int
        resumes: bool
        @property
        def held(self) -> RepeatedCompositeFieldContainer[ReceiveRequest.Held]: ...
        def __init__(
            self,
            *,
            queue: str | None = ...,
            topics: Iterable[str] | None = ...,
            credit: ReceiveRequest.Credit | None = ...,
            processing_timeout_ms: int | None = ...,
            resumes: bool | None = ...,
            held: Iterable[ReceiveRequest.Held] | None = ...,
        ) -> None: ...

    class Held(Message):
        receipt: str
        held_ms: int
        def __init__(
            self,
            *,
            receipt: str | None = ...,
            held_ms: int | None = ...,
        ) -> None: ...

    class Credit(Message):
        records: int
        def __init__(
            self,
            *,
            records: int | None = ...,
        ) -> None: ...

    class Settle(Message):
        settle_id: int
        @property
        def settlements(self) -> RepeatedCompositeFieldContainer[Settlement]: ...
        def __init__(
            self,
            *,
            settle_id: int | None = ...,
            settlements: Iterable[Settlement] | None = ...,
        ) -> None: ...

    @property
    def open(self) -> ReceiveRequest.Open: ...
    @property
    def credit(self) -> ReceiveRequest.Credit: ...
    @property
    def settle(self) -> ReceiveRequest.Settle: ...
    def __init__(
        self,
        *,
        open: ReceiveRequest.Open | None = ...,
        credit: ReceiveRequest.Credit | None = ...,
        settle: ReceiveRequest.Settle | None = ...,
    ) -> None: ...

class ReceiveResponse(Message):
    class Alive(Message):
        interval_ms: int
        @property
        def delay(self) -> Error: ...
        def __init__(
            self,
            *,
            interval_ms: int | None = ...,
            delay: Error | None = ...,
        ) -> None: ...

    class Deliveries(Message):
        @property
        def deliveries(self) -> RepeatedCompositeFieldContainer[Delivery]: ...
        def __init__(
            self,
            *,
            deliveries: Iterable[Delivery] | None = ...,
        ) -> None: ...

    class Lost(Message):
        @property
        def receipts(self) -> RepeatedScalarFieldContainer[str]: ...
        def __init__(
            self,
            *,
            receipts: Iterable[str] | None = ...,
        ) -> None: ...

    class Settled(Message):
        settle_id: int
        @property
        def failures(self) -> RepeatedCompositeFieldContainer[SettleFailure]: ...
        def __init__(
            self,
            *,
            settle_id: int | None = ...,
            failures: Iterable[SettleFailure] | None = ...,
        ) -> None: ...

    @property
    def alive(self) -> ReceiveResponse.Alive: ...
    @property
    def deliveries(self) -> ReceiveResponse.Deliveries: ...
    @property
    def settled(self) -> ReceiveResponse.Settled: ...
    @property
    def deleted(self) -> DeletedRecords: ...
    @property
    def lost(self) -> ReceiveResponse.Lost: ...
    def __init__(
        self,
        *,
        alive: ReceiveResponse.Alive | None = ...,
        deliveries: ReceiveResponse.Deliveries | None = ...,
        settled: ReceiveResponse.Settled | None = ...,
        deleted: DeletedRecords | None = ...,
        lost: ReceiveResponse.Lost | None = ...,
    ) -> None: ...

class PullRequest(Message):
    _method: str
    _response: type[PullResponse]
    _idempotency: str
    queue: str
    @property
    def topics(self) -> RepeatedScalarFieldContainer[str]: ...
    max_records: int
    max_wait_ms: int
    def __init__(
        self,
        *,
        queue: str | None = ...,
        topics: Iterable[str] | None = ...,
        max_records: int | None = ...,
        max_wait_ms: int | None = ...,
    ) -> None: ...

class PullResponse(Message):
    @property
    def deliveries(self) -> RepeatedCompositeFieldContainer[Delivery]: ...
    lock_duration_ms: int
    @property
    def deleted(self) -> RepeatedCompositeFieldContainer[DeletedRecords]: ...
    def __init__(
        self,
        *,
        deliveries: Iterable[Delivery] | None = ...,
        lock_duration_ms: int | None = ...,
        deleted: Iterable[DeletedRecords] | None = ...,
    ) -> None: ...

class SettleRequest(Message):
    _method: str
    _response: type[SettleResponse]
    _idempotency: str
    queue: str
    @property
    def settlements(self) -> RepeatedCompositeFieldContainer[Settlement]: ...
    def __init__(
        self,
        *,
        queue: str | None = ...,
        settlements: Iterable[Settlement] | None = ...,
    ) -> None: ...

class SettleResponse(Message):
    @property
    def failures(self) -> RepeatedCompositeFieldContainer[SettleFailure]: ...
    def __init__(
        self,
        *,
        failures: Iterable[SettleFailure] | None = ...,
    ) -> None: ...

class QueueCounts(Message):
    waiting: int
    locked: int
    delayed: int
    dying: int
    dead: int
    deleted: int
    oldest_age_ms: int
    behind_transactions: int
    accepted_last_minute: int
    failed_last_minute: int
    died_last_minute: int
    scheduled: int
    next_due_ms: int
    longest_wait_ms: int
    dropped_expired: int
    dropped_invalid: int
    def __init__(
        self,
        *,
        waiting: int | None = ...,
        locked: int | None = ...,
        delayed: int | None = ...,
        dying: int | None = ...,
        dead: int | None = ...,
        deleted: int | None = ...,
        oldest_age_ms: int | None = ...,
        behind_transactions: int | None = ...,
        accepted_last_minute: int | None = ...,
        failed_last_minute: int | None = ...,
        died_last_minute: int | None = ...,
        scheduled: int | None = ...,
        next_due_ms: int | None = ...,
        longest_wait_ms: int | None = ...,
        dropped_expired: int | None = ...,
        dropped_invalid: int | None = ...,
    ) -> None: ...

class FinishedJobs(Message):
    below_offset: int
    before_ms: int
    def __init__(
        self,
        *,
        below_offset: int | None = ...,
        before_ms: int | None = ...,
    ) -> None: ...

class QueueSummary(Message):
    name: str
    @property
    def topics(self) -> RepeatedScalarFieldContainer[str]: ...
    member_count: int
    @property
    def counts(self) -> QueueCounts: ...
    @property
    def error(self) -> Error: ...
    dead_letter_topic: str
    owner: str
    worker_count: int
    held_up: str
    jobs_at_risk: str
    def __init__(
        self,
        *,
        name: str | None = ...,
        topics: Iterable[str] | None = ...,
        member_count: int | None = ...,
        counts: QueueCounts | None = ...,
        error: Error | None = ...,
        dead_letter_topic: str | None = ...,
        owner: str | None = ...,
        worker_count: int | None = ...,
        held_up: str | None = ...,
        jobs_at_risk: str | None = ...,
    ) -> None: ...

class QueuePartition(Message):
    topic: str
    partition: int
    start_offset: int
    end_offset: int
    @property
    def counts(self) -> QueueCounts: ...
    @property
    def error(self) -> Error: ...
    @property
    def dead_letter_error(self) -> Error: ...
    @property
    def open_transaction(self) -> OpenTransaction: ...
    @property
    def finished_jobs(self) -> FinishedJobs: ...
    def __init__(
        self,
        *,
        topic: str | None = ...,
        partition: int | None = ...,
        start_offset: int | None = ...,
        end_offset: int | None = ...,
        counts: QueueCounts | None = ...,
        error: Error | None = ...,
        dead_letter_error: Error | None = ...,
        open_transaction: OpenTransaction | None = ...,
        finished_jobs: FinishedJobs | None = ...,
    ) -> None: ...

class QueueWorker(Message):
    client_id: str
    client_host: str
    broker_id: int
    pulls: bool
    unsettled: int
    def __init__(
        self,
        *,
        client_id: str | None = ...,
        client_host: str | None = ...,
        broker_id: int | None = ...,
        pulls: bool | None = ...,
        unsettled: int | None = ...,
    ) -> None: ...

class QueueMember(Message):
    member_id: str
    client_id: str
    client_host: str
    @property
    def topics(self) -> RepeatedScalarFieldContainer[str]: ...
    def __init__(
        self,
        *,
        member_id: str | None = ...,
        client_id: str | None = ...,
        client_host: str | None = ...,
        topics: Iterable[str] | None = ...,
    ) -> None: ...

class CreateQueueRequest(Message):
    _method: str
    _response: type[CreateQueueResponse]
    _idempotency: str
    queue: str
    @property
    def topics(self) -> RepeatedScalarFieldContainer[str]: ...
    @property
    def configs(self) -> MutableMapping[str, str]: ...
    validate_only: bool
    def __init__(
        self,
        *,
        queue: str | None = ...,
        topics: Iterable[str] | None = ...,
        configs: Mapping[str, str] | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class CreateQueueResponse(Message):
    @property
    def configs(self) -> MutableMapping[str, str]: ...
    def __init__(
        self,
        *,
        configs: Mapping[str, str] | None = ...,
    ) -> None: ...

class ListQueuesRequest(Message):
    _method: str
    _response: type[ListQueuesResponse]
    _idempotency: str
    page_size: int
    page_token: str
    def __init__(
        self,
        *,
        page_size: int | None = ...,
        page_token: str | None = ...,
    ) -> None: ...

class ListQueuesResponse(Message):
    @property
    def queues(self) -> RepeatedCompositeFieldContainer[QueueSummary]: ...
    next_page_token: str
    def __init__(
        self,
        *,
        queues: Iterable[QueueSummary] | None = ...,
        next_page_token: str | None = ...,
    ) -> None: ...

class DescribeQueueRequest(Message):
    _method: str
    _response: type[DescribeQueueResponse]
    _idempotency: str
    queue: str
    def __init__(
        self,
        *,
        queue: str | None = ...,
    ) -> None: ...

class DescribeQueueResponse(Message):
    @property
    def queue(self) -> QueueSummary: ...
    @property
    def partitions(self) -> RepeatedCompositeFieldContainer[QueuePartition]: ...
    @property
    def members(self) -> RepeatedCompositeFieldContainer[QueueMember]: ...
    @property
    def workers(self) -> RepeatedCompositeFieldContainer[QueueWorker]: ...
    def __init__(
        self,
        *,
        queue: QueueSummary | None = ...,
        partitions: Iterable[QueuePartition] | None = ...,
        members: Iterable[QueueMember] | None = ...,
        workers: Iterable[QueueWorker] | None = ...,
    ) -> None: ...

class DeleteQueueRequest(Message):
    _method: str
    _response: type[DeleteQueueResponse]
    _idempotency: str
    queue: str
    validate_only: bool
    def __init__(
        self,
        *,
        queue: str | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class DeleteQueueResponse(Message): ...

class QueueStart(Message):
    topic: str
    partition: int
    offset: int
    @property
    def finished_jobs(self) -> FinishedJobs: ...
    def __init__(
        self,
        *,
        topic: str | None = ...,
        partition: int | None = ...,
        offset: int | None = ...,
        finished_jobs: FinishedJobs | None = ...,
    ) -> None: ...

class ResetQueueRequest(Message):
    _method: str
    _response: type[ResetQueueResponse]
    _idempotency: str
    queue: str
    @property
    def starts(self) -> RepeatedCompositeFieldContainer[QueueStart]: ...
    validate_only: bool
    def __init__(
        self,
        *,
        queue: str | None = ...,
        starts: Iterable[QueueStart] | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class ResetQueueResponse(Message): ...

class RedriveQueueRequest(Message):
    _method: str
    _response: type[RedriveQueueResponse]
    _idempotency: str
    queue: str
    topic: str
    partition: int
    offset: int
    validate_only: bool
    def __init__(
        self,
        *,
        queue: str | None = ...,
        topic: str | None = ...,
        partition: int | None = ...,
        offset: int | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class RedriveQueueResponse(Message):
    records: int
    @property
    def failed(self) -> RepeatedCompositeFieldContainer[QueuePartition]: ...
    def __init__(
        self,
        *,
        records: int | None = ...,
        failed: Iterable[QueuePartition] | None = ...,
    ) -> None: ...

class DiscardDeadRecordsRequest(Message):
    _method: str
    _response: type[DiscardDeadRecordsResponse]
    _idempotency: str
    queue: str
    topic: str
    partition: int
    offset: int
    validate_only: bool
    def __init__(
        self,
        *,
        queue: str | None = ...,
        topic: str | None = ...,
        partition: int | None = ...,
        offset: int | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class DiscardDeadRecordsResponse(Message):
    records: int
    @property
    def failed(self) -> RepeatedCompositeFieldContainer[QueuePartition]: ...
    def __init__(
        self,
        *,
        records: int | None = ...,
        failed: Iterable[QueuePartition] | None = ...,
    ) -> None: ...

QUORUM_ROLE_UNSPECIFIED: int
QUORUM_ROLE_FOLLOWER: int
QUORUM_ROLE_PRE_CANDIDATE: int
QUORUM_ROLE_CANDIDATE: int
QUORUM_ROLE_LEADER: int
QUORUM_NODE_STATE_UNSPECIFIED: int
QUORUM_NODE_STATE_OPENING: int
QUORUM_NODE_STATE_FOUNDING: int
QUORUM_NODE_STATE_RUNNING: int
QUORUM_NODE_STATE_FAILED: int
QUORUM_NODE_STATE_STOPPED: int
QUORUM_MEMBERSHIP_UNSPECIFIED: int
QUORUM_MEMBERSHIP_VOTER: int
QUORUM_MEMBERSHIP_LEARNER: int

class Quorum(Message):
    node_id: int
    directory_id: str
    cluster_id: str
    state: int
    founding: str
    failure: str
    role: int
    term: int
    @property
    def leader(self) -> QuorumLeader: ...
    leader_age_ms_max: int
    commit_index: int
    applied_index: int
    last_index: int
    durable_index: int
    snapshot_index: int
    joint: bool
    storage_full: bool
    removed: bool
    last_refusal: str
    @property
    def members(self) -> RepeatedCompositeFieldContainer[QuorumMember]: ...
    def __init__(
        self,
        *,
        node_id: int | None = ...,
        directory_id: str | None = ...,
        cluster_id: str | None = ...,
        state: int | None = ...,
        founding: str | None = ...,
        failure: str | None = ...,
        role: int | None = ...,
        term: int | None = ...,
        leader: QuorumLeader | None = ...,
        leader_age_ms_max: int | None = ...,
        commit_index: int | None = ...,
        applied_index: int | None = ...,
        last_index: int | None = ...,
        durable_index: int | None = ...,
        snapshot_index: int | None = ...,
        joint: bool | None = ...,
        storage_full: bool | None = ...,
        removed: bool | None = ...,
        last_refusal: str | None = ...,
        members: Iterable[QuorumMember] | None = ...,
    ) -> None: ...

class QuorumLeader(Message):
    node_id: int
    directory_id: str
    address: str
    def __init__(
        self,
        *,
        node_id: int | None = ...,
        directory_id: str | None = ...,
        address: str | None = ...,
    ) -> None: ...

class QuorumMember(Message):
    node_id: int
    directory_id: str
    @property
    def endpoints(self) -> RepeatedScalarFieldContainer[str]: ...
    address: str
    membership: int
    connected: bool
    caught_up: bool
    match_index: int
    lag_entries: int
    lag_ms: int
    silent_ms: int
    phase: str
    def __init__(
        self,
        *,
        node_id: int | None = ...,
        directory_id: str | None = ...,
        endpoints: Iterable[str] | None = ...,
        address: str | None = ...,
        membership: int | None = ...,
        connected: bool | None = ...,
        caught_up: bool | None = ...,
        match_index: int | None = ...,
        lag_entries: int | None = ...,
        lag_ms: int | None = ...,
        silent_ms: int | None = ...,
        phase: str | None = ...,
    ) -> None: ...

class DescribeQuorumRequest(Message):
    _method: str
    _response: type[DescribeQuorumResponse]
    _idempotency: str
    stale: bool
    def __init__(
        self,
        *,
        stale: bool | None = ...,
    ) -> None: ...

class DescribeQuorumResponse(Message):
    @property
    def quorum(self) -> Quorum: ...
    def __init__(
        self,
        *,
        quorum: Quorum | None = ...,
    ) -> None: ...

class PromoteMemberRequest(Message):
    _method: str
    _response: type[PromoteMemberResponse]
    _idempotency: str
    node_id: int
    directory_id: str
    validate_only: bool
    def __init__(
        self,
        *,
        node_id: int | None = ...,
        directory_id: str | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class PromoteMemberResponse(Message):
    changed: bool
    @property
    def quorum(self) -> Quorum: ...
    def __init__(
        self,
        *,
        changed: bool | None = ...,
        quorum: Quorum | None = ...,
    ) -> None: ...

class DemoteMemberRequest(Message):
    _method: str
    _response: type[DemoteMemberResponse]
    _idempotency: str
    node_id: int
    directory_id: str
    validate_only: bool
    def __init__(
        self,
        *,
        node_id: int | None = ...,
        directory_id: str | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class DemoteMemberResponse(Message):
    changed: bool
    @property
    def quorum(self) -> Quorum: ...
    def __init__(
        self,
        *,
        changed: bool | None = ...,
        quorum: Quorum | None = ...,
    ) -> None: ...

class RemoveMemberRequest(Message):
    _method: str
    _response: type[RemoveMemberResponse]
    _idempotency: str
    node_id: int
    directory_id: str
    validate_only: bool
    def __init__(
        self,
        *,
        node_id: int | None = ...,
        directory_id: str | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class RemoveMemberResponse(Message):
    changed: bool
    @property
    def quorum(self) -> Quorum: ...
    def __init__(
        self,
        *,
        changed: bool | None = ...,
        quorum: Quorum | None = ...,
    ) -> None: ...

class TransferLeadershipRequest(Message):
    _method: str
    _response: type[TransferLeadershipResponse]
    _idempotency: str
    node_id: int
    directory_id: str
    validate_only: bool
    def __init__(
        self,
        *,
        node_id: int | None = ...,
        directory_id: str | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class TransferLeadershipResponse(Message):
    changed: bool
    @property
    def quorum(self) -> Quorum: ...
    def __init__(
        self,
        *,
        changed: bool | None = ...,
        quorum: Quorum | None = ...,
    ) -> None: ...

SCHEMA_FORMAT_UNSPECIFIED: int
SCHEMA_FORMAT_AVRO: int
SCHEMA_FORMAT_PROTOBUF: int
SCHEMA_FORMAT_JSON: int
SCHEMA_COMPATIBILITY_UNSPECIFIED: int
SCHEMA_COMPATIBILITY_NONE: int
SCHEMA_COMPATIBILITY_BACKWARD: int
SCHEMA_COMPATIBILITY_BACKWARD_TRANSITIVE: int
SCHEMA_COMPATIBILITY_FORWARD: int
SCHEMA_COMPATIBILITY_FORWARD_TRANSITIVE: int
SCHEMA_COMPATIBILITY_FULL: int
SCHEMA_COMPATIBILITY_FULL_TRANSITIVE: int
SCHEMA_MODE_UNSPECIFIED: int
SCHEMA_MODE_READWRITE: int
SCHEMA_MODE_READONLY: int
SCHEMA_MODE_READONLY_OVERRIDE: int
SCHEMA_MODE_IMPORT: int

class SchemaReference(Message):
    name: str
    subject: str
    version: int
    def __init__(
        self,
        *,
        name: str | None = ...,
        subject: str | None = ...,
        version: int | None = ...,
    ) -> None: ...

class Schema(Message):
    id: int
    guid: str
    format: int
    text: str
    @property
    def references(self) -> RepeatedCompositeFieldContainer[SchemaReference]: ...
    metadata_json: str
    rule_set_json: str
    def __init__(
        self,
        *,
        id: int | None = ...,
        guid: str | None = ...,
        format: int | None = ...,
        text: str | None = ...,
        references: Iterable[SchemaReference] | None = ...,
        metadata_json: str | None = ...,
        rule_set_json: str | None = ...,
    ) -> None: ...

class SchemaVersion(Message):
    subject: str
    version: int
    id: int
    deleted: bool
    registered_at_ms: int
    def __init__(
        self,
        *,
        subject: str | None = ...,
        version: int | None = ...,
        id: int | None = ...,
        deleted: bool | None = ...,
        registered_at_ms: int | None = ...,
    ) -> None: ...

class SchemaSettings(Message):
    compatibility: int
    mode: int
    normalize: bool
    lenient: bool
    validate_new: bool
    last_reserved_id: int
    def __init__(
        self,
        *,
        compatibility: int | None = ...,
        mode: int | None = ...,
        normalize: bool | None = ...,
        lenient: bool | None = ...,
        validate_new: bool | None = ...,
        last_reserved_id: int | None = ...,
    ) -> None: ...

class ListSubjectsRequest(Message):
    _method: str
    _response: type[ListSubjectsResponse]
    _idempotency: str
    prefix: str
    include_deleted: bool
    page_size: int
    page_token: str
    contains: str
    def __init__(
        self,
        *,
        prefix: str | None = ...,
        include_deleted: bool | None = ...,
        page_size: int | None = ...,
        page_token: str | None = ...,
        contains: str | None = ...,
    ) -> None: ...

class SubjectSummary(Message):
    @property
    def latest(self) -> SchemaVersion: ...
    format: int
    version_count: int
    compatibility: int
    def __init__(
        self,
        *,
        latest: SchemaVersion | None = ...,
        format: int | None = ...,
        version_count: int | None = ...,
        compatibility: int | None = ...,
    ) -> None: ...

class ListSubjectsResponse(Message):
    @property
    def subjects(self) -> RepeatedCompositeFieldContainer[SubjectSummary]: ...
    next_page_token: str
    def __init__(
        self,
        *,
        subjects: Iterable[SubjectSummary] | None = ...,
        next_page_token: str | None = ...,
    ) -> None: ...

class GetSubjectRequest(Message):
    _method: str
    _response: type[GetSubjectResponse]
    _idempotency: str
    subject: str
    include_deleted: bool
    def __init__(
        self,
        *,
        subject: str | None = ...,
        include_deleted: bool | None = ...,
    ) -> None: ...

class GetSubjectResponse(Message):
    @property
    def versions(self) -> RepeatedCompositeFieldContainer[SchemaVersion]: ...
    @property
    def settings(self) -> SchemaSettings: ...
    def __init__(
        self,
        *,
        versions: Iterable[SchemaVersion] | None = ...,
        settings: SchemaSettings | None = ...,
    ) -> None: ...

class ListSchemasRequest(Message):
    _method: str
    _response: type[ListSchemasResponse]
    _idempotency: str
    prefix: str
    include_deleted: bool
    latest_only: bool
    page_size: int
    page_token: str
    def __init__(
        self,
        *,
        prefix: str | None = ...,
        include_deleted: bool | None = ...,
        latest_only: bool | None = ...,
        page_size: int | None = ...,
        page_token: str | None = ...,
    ) -> None: ...

class VersionedSchema(Message):
    @property
    def version(self) -> SchemaVersion: ...
    @property
    def schema(self) -> Schema: ...
    def __init__(
        self,
        *,
        version: SchemaVersion | None = ...,
        schema: Schema | None = ...,
    ) -> None: ...

class ListSchemasResponse(Message):
    @property
    def schemas(self) -> RepeatedCompositeFieldContainer[VersionedSchema]: ...
    next_page_token: str
    def __init__(
        self,
        *,
        schemas: Iterable[VersionedSchema] | None = ...,
        next_page_token: str | None = ...,
    ) -> None: ...

class GetSchemaRequest(Message):
    _method: str
    _response: type[GetSchemaResponse]
    _idempotency: str
    guid: str
    id: int
    subject: str
    version: int
    include_deleted: bool
    with_dependencies: bool
    with_uses: bool
    serialized: bool
    resolved: bool
    def __init__(
        self,
        *,
        guid: str | None = ...,
        id: int | None = ...,
        subject: str | None = ...,
        version: int | None = ...,
        include_deleted: bool | None = ...,
        with_dependencies: bool | None = ...,
        with_uses: bool | None = ...,
        serialized: bool | None = ...,
        resolved: bool | None = ...,
    ) -> None: ...

class SchemaDependency(Message):
    name: str
    text: str
    def __init__(
        self,
        *,
        name: str | None = ...,
        text: str | None = ...,
    ) -> None: ...

class GetSchemaResponse(Message):
    @property
    def schema(self) -> Schema: ...
    @property
    def version(self) -> SchemaVersion: ...
    @property
    def dependencies(self) -> RepeatedCompositeFieldContainer[SchemaDependency]: ...
    @property
    def uses(self) -> RepeatedCompositeFieldContainer[SchemaVersion]: ...
    @property
    def referenced_by(self) -> RepeatedScalarFieldContainer[int]: ...
    last_id: int
    def __init__(
        self,
        *,
        schema: Schema | None = ...,
        version: SchemaVersion | None = ...,
        dependencies: Iterable[SchemaDependency] | None = ...,
        uses: Iterable[SchemaVersion] | None = ...,
        referenced_by: Iterable[int] | None = ...,
        last_id: int | None = ...,
    ) -> None: ...

class FindSchemaRequest(Message):
    _method: str
    _response: type[FindSchemaResponse]
    _idempotency: str
    subject: str
    @property
    def schema(self) -> Schema: ...
    normalize: bool
    include_deleted: bool
    serialized: bool
    resolved: bool
    def __init__(
        self,
        *,
        subject: str | None = ...,
        schema: Schema | None = ...,
        normalize: bool | None = ...,
        include_deleted: bool | None = ...,
        serialized: bool | None = ...,
        resolved: bool | None = ...,
    ) -> None: ...

class FindSchemaResponse(Message):
    @property
    def version(self) -> SchemaVersion: ...
    @property
    def schema(self) -> Schema: ...
    def __init__(
        self,
        *,
        version: SchemaVersion | None = ...,
        schema: Schema | None = ...,
    ) -> None: ...

class CheckSchemaRequest(Message):
    _method: str
    _response: type[CheckSchemaResponse]
    _idempotency: str
    subject: str
    @property
    def schema(self) -> Schema: ...
    version: int
    compatibility: int
    def __init__(
        self,
        *,
        subject: str | None = ...,
        schema: Schema | None = ...,
        version: int | None = ...,
        compatibility: int | None = ...,
    ) -> None: ...

class SchemaIncompatibility(Message):
    version: int
    backward: bool
    path: str
    rule: str
    problem: str
    advice: str
    def __init__(
        self,
        *,
        version: int | None = ...,
        backward: bool | None = ...,
        path: str | None = ...,
        rule: str | None = ...,
        problem: str | None = ...,
        advice: str | None = ...,
    ) -> None: ...

class CheckSchemaResponse(Message):
    @property
    def incompatibilities(self) -> RepeatedCompositeFieldContainer[SchemaIncompatibility]: ...
    compatibility: int
    def __init__(
        self,
        *,
        incompatibilities: Iterable[SchemaIncompatibility] | None = ...,
        compatibility: int | None = ...,
    ) -> None: ...

class RegisterSchemaRequest(Message):
    _method: str
    _response: type[RegisterSchemaResponse]
    _idempotency: str
    subject: str
    @property
    def schema(self) -> Schema: ...
    normalize: bool
    version: int
    def __init__(
        self,
        *,
        subject: str | None = ...,
        schema: Schema | None = ...,
        normalize: bool | None = ...,
        version: int | None = ...,
    ) -> None: ...

class RegisterSchemaResponse(Message):
    @property
    def version(self) -> SchemaVersion: ...
    @property
    def schema(self) -> Schema: ...
    created: bool
    def __init__(
        self,
        *,
        version: SchemaVersion | None = ...,
        schema: Schema | None = ...,
        created: bool | None = ...,
    ) -> None: ...

class DeleteSchemasRequest(Message):
    _method: str
    _response: type[DeleteSchemasResponse]
    _idempotency: str
    subject: str
    version: int
    permanent: bool
    def __init__(
        self,
        *,
        subject: str | None = ...,
        version: int | None = ...,
        permanent: bool | None = ...,
    ) -> None: ...

class DeleteSchemasResponse(Message):
    @property
    def versions(self) -> RepeatedScalarFieldContainer[int]: ...
    def __init__(
        self,
        *,
        versions: Iterable[int] | None = ...,
    ) -> None: ...

class GetSchemaSettingsRequest(Message):
    _method: str
    _response: type[GetSchemaSettingsResponse]
    _idempotency: str
    subject: str
    def __init__(
        self,
        *,
        subject: str | None = ...,
    ) -> None: ...

class GetSchemaSettingsResponse(Message):
    @property
    def own(self) -> SchemaSettings: ...
    @property
    def effective(self) -> SchemaSettings: ...
    def __init__(
        self,
        *,
        own: SchemaSettings | None = ...,
        effective: SchemaSettings | None = ...,
    ) -> None: ...

class UpdateSchemaSettingsRequest(Message):
    _method: str
    _response: type[UpdateSchemaSettingsResponse]
    _idempotency: str
    subject: str
    @property
    def set(self) -> SchemaSettings: ...
    reset_compatibility: bool
    reset_mode: bool
    force: bool
    def __init__(
        self,
        *,
        subject: str | None = ...,
        set: SchemaSettings | None = ...,
        reset_compatibility: bool | None = ...,
        reset_mode: bool | None = ...,
        force: bool | None = ...,
    ) -> None: ...

class UpdateSchemaSettingsResponse(Message):
    @property
    def own(self) -> SchemaSettings: ...
    @property
    def effective(self) -> SchemaSettings: ...
    def __init__(
        self,
        *,
        own: SchemaSettings | None = ...,
        effective: SchemaSettings | None = ...,
    ) -> None: ...

USER_EXPECTATION_UNSPECIFIED: int
USER_EXPECTATION_NEW: int
USER_EXPECTATION_EXISTING: int
ACL_RESOURCE_UNSPECIFIED: int
ACL_RESOURCE_TOPIC: int
ACL_RESOURCE_GROUP: int
ACL_RESOURCE_CLUSTER: int
ACL_RESOURCE_TRANSACTIONAL_ID: int
ACL_PATTERN_UNSPECIFIED: int
ACL_PATTERN_MATCH: int
ACL_PATTERN_LITERAL: int
ACL_PATTERN_PREFIXED: int
ACL_OPERATION_UNSPECIFIED: int
ACL_OPERATION_ALL: int
ACL_OPERATION_READ: int
ACL_OPERATION_WRITE: int
ACL_OPERATION_CREATE: int
ACL_OPERATION_DELETE: int
ACL_OPERATION_ALTER: int
ACL_OPERATION_DESCRIBE: int
ACL_OPERATION_CLUSTER_ACTION: int
ACL_OPERATION_DESCRIBE_CONFIGS: int
ACL_OPERATION_ALTER_CONFIGS: int
ACL_OPERATION_IDEMPOTENT_WRITE: int
ACL_EFFECT_UNSPECIFIED: int
ACL_EFFECT_DENY: int
ACL_EFFECT_ALLOW: int

class LoginRequest(Message):
    _method: str
    _response: type[LoginResponse]
    _idempotency: str

class LoginResponse(Message):
    principal: str
    @property
    def groups(self) -> RepeatedScalarFieldContainer[str]: ...
    token: str
    expires_at_ms: int
    def __init__(
        self,
        *,
        principal: str | None = ...,
        groups: Iterable[str] | None = ...,
        token: str | None = ...,
        expires_at_ms: int | None = ...,
    ) -> None: ...

class User(Message):
    name: str
    @property
    def groups(self) -> RepeatedScalarFieldContainer[str]: ...
    @property
    def mechanisms(self) -> RepeatedScalarFieldContainer[str]: ...
    def __init__(
        self,
        *,
        name: str | None = ...,
        groups: Iterable[str] | None = ...,
        mechanisms: Iterable[str] | None = ...,
    ) -> None: ...

class ListUsersRequest(Message):
    _method: str
    _response: type[ListUsersResponse]
    _idempotency: str

class ListUsersResponse(Message):
    @property
    def users(self) -> RepeatedCompositeFieldContainer[User]: ...
    def __init__(
        self,
        *,
        users: Iterable[User] | None = ...,
    ) -> None: ...

class UpdateUserRequest(Message):
    _method: str
    _response: type[UpdateUserResponse]
    _idempotency: str
    name: str
    password: str
    @property
    def add_groups(self) -> RepeatedScalarFieldContainer[str]: ...
    @property
    def remove_groups(self) -> RepeatedScalarFieldContainer[str]: ...
    expectation: int
    request_id: str
    def __init__(
        self,
        *,
        name: str | None = ...,
        password: str | None = ...,
        add_groups: Iterable[str] | None = ...,
        remove_groups: Iterable[str] | None = ...,
        expectation: int | None = ...,
        request_id: str | None = ...,
    ) -> None: ...

class UpdateUserResponse(Message):
    @property
    def user(self) -> User: ...
    def __init__(
        self,
        *,
        user: User | None = ...,
    ) -> None: ...

class DeleteUserRequest(Message):
    _method: str
    _response: type[DeleteUserResponse]
    _idempotency: str
    name: str
    request_id: str
    def __init__(
        self,
        *,
        name: str | None = ...,
        request_id: str | None = ...,
    ) -> None: ...

class DeleteUserResponse(Message): ...

class PasswordHash(Message):
    mechanism: str
    iterations: int
    salt: bytes
    stored_key: bytes
    server_key: bytes
    def __init__(
        self,
        *,
        mechanism: str | None = ...,
        iterations: int | None = ...,
        salt: bytes | None = ...,
        stored_key: bytes | None = ...,
        server_key: bytes | None = ...,
    ) -> None: ...

class UserPasswordHashes(Message):
    name: str
    @property
    def hashes(self) -> RepeatedCompositeFieldContainer[PasswordHash]: ...
    def __init__(
        self,
        *,
        name: str | None = ...,
        hashes: Iterable[PasswordHash] | None = ...,
    ) -> None: ...

class ExportPasswordHashesRequest(Message):
    _method: str
    _response: type[ExportPasswordHashesResponse]
    _idempotency: str
    page_token: str
    def __init__(
        self,
        *,
        page_token: str | None = ...,
    ) -> None: ...

class ExportPasswordHashesResponse(Message):
    @property
    def users(self) -> RepeatedCompositeFieldContainer[UserPasswordHashes]: ...
    next_page_token: str
    def __init__(
        self,
        *,
        users: Iterable[UserPasswordHashes] | None = ...,
        next_page_token: str | None = ...,
    ) -> None: ...

class ImportPasswordHashesRequest(Message):
    _method: str
    _response: type[ImportPasswordHashesResponse]
    _idempotency: str
    @property
    def users(self) -> RepeatedCompositeFieldContainer[UserPasswordHashes]: ...
    validate_only: bool
    def __init__(
        self,
        *,
        users: Iterable[UserPasswordHashes] | None = ...,
        validate_only: bool | None = ...,
    ) -> None: ...

class ImportPasswordHashesResponse(Message):
    @property
    def changed(self) -> RepeatedScalarFieldContainer[str]: ...
    def __init__(
        self,
        *,
        changed: Iterable[str] | None = ...,
    ) -> None: ...

class Acl(Message):
    resource: int
    name: str
    pattern: int
    principal: str
    host: str
    operation: int
    effect: int
    def __init__(
        self,
        *,
        resource: int | None = ...,
        name: str | None = ...,
        pattern: int | None = ...,
        principal: str | None = ...,
        host: str | None = ...,
        operation: int | None = ...,
        effect: int | None = ...,
    ) -> None: ...

class ListAclsRequest(Message):
    _method: str
    _response: type[ListAclsResponse]
    _idempotency: str
    @property
    def filter(self) -> Acl: ...
    def __init__(
        self,
        *,
        filter: Acl | None = ...,
    ) -> None: ...

class ListAclsResponse(Message):
    @property
    def acls(self) -> RepeatedCompositeFieldContainer[Acl]: ...
    def __init__(
        self,
        *,
        acls: Iterable[Acl] | None = ...,
    ) -> None: ...

class CreateAclsRequest(Message):
    _method: str
    _response: type[CreateAclsResponse]
    _idempotency: str
    @property
    def acls(self) -> RepeatedCompositeFieldContainer[Acl]: ...
    def __init__(
        self,
        *,
        acls: Iterable[Acl] | None = ...,
    ) -> None: ...

class CreateAclsResponse(Message):
    created: int
    def __init__(
        self,
        *,
        created: int | None = ...,
    ) -> None: ...

class DeleteAclsRequest(Message):
    _method: str
    _response: type[DeleteAclsResponse]
    _idempotency: str
    @property
    def filters(self) -> RepeatedCompositeFieldContainer[Acl]: ...
    def __init__(
        self,
        *,
        filters: Iterable[Acl] | None = ...,
    ) -> None: ...

class DeleteAclsResponse(Message):
    @property
    def acls(self) -> RepeatedCompositeFieldContainer[Acl]: ...
    def __init__(
        self,
        *,
        acls: Iterable[Acl] | None = ...,
    ) -> None: ...

class CheckAccessRequest(Message):
    _method: str
    _response: type[CheckAccessResponse]
    _idempotency: str
    principal: str
    @property
    def groups(self) -> RepeatedScalarFieldContainer[str]: ...
    host: str
    operation: int
    resource: int
    name: str
    def __init__(
        self,
        *,
        principal: str | None = ...,
        groups: Iterable[str] | None = ...,
        host: str | None = ...,
        operation: int | None = ...,
        resource: int | None = ...,
        name: str | None = ...,
    ) -> None: ...

class CheckAccessResponse(Message):
    allowed: bool
    explanation: str
    @property
    def acls(self) -> RepeatedCompositeFieldContainer[Acl]: ...
    enforced: bool
    def __init__(
        self,
        *,
        allowed: bool | None = ...,
        explanation: str | None = ...,
        acls: Iterable[Acl] | None = ...,
        enforced: bool | None = ...,
    ) -> None: ...

class QuotaEntity(Message):
    user: str
    client_id: str
    def __init__(
        self,
        *,
        user: str | None = ...,
        client_id: str | None = ...,
    ) -> None: ...

class Quota(Message):
    @property
    def entity(self) -> QuotaEntity: ...
    @property
    def limits(self) -> MutableMapping[str, float]: ...
    def __init__(
        self,
        *,
        entity: QuotaEntity | None = ...,
        limits: Mapping[str, float] | None = ...,
    ) -> None: ...

class ListQuotasRequest(Message):
    _method: str
    _response: type[ListQuotasResponse]
    _idempotency: str

class ListQuotasResponse(Message):
    @property
    def quotas(self) -> RepeatedCompositeFieldContainer[Quota]: ...
    def __init__(
        self,
        *,
        quotas: Iterable[Quota] | None = ...,
    ) -> None: ...

class UpdateQuotaRequest(Message):
    _method: str
    _response: type[UpdateQuotaResponse]
    _idempotency: str
    @property
    def entity(self) -> QuotaEntity: ...
    @property
    def set(self) -> MutableMapping[str, float]: ...
    @property
    def remove(self) -> RepeatedScalarFieldContainer[str]: ...
    def __init__(
        self,
        *,
        entity: QuotaEntity | None = ...,
        set: Mapping[str, float] | None = ...,
        remove: Iterable[str] | None = ...,
    ) -> None: ...

class UpdateQuotaResponse(Message):
    @property
    def quota(self) -> Quota: ...
    def __init__(
        self,
        *,
        quota: Quota | None = ...,
    ) -> None: ...

class Budget(Message):
    principal: str
    kind: str
    used: int
    limit: int
    broker_id: int
    def __init__(
        self,
        *,
        principal: str | None = ...,
        kind: str | None = ...,
        used: int | None = ...,
        limit: int | None = ...,
        broker_id: int | None = ...,
    ) -> None: ...

class ListBudgetsRequest(Message):
    _method: str
    _response: type[ListBudgetsResponse]
    _idempotency: str
    principal: str
    def __init__(
        self,
        *,
        principal: str | None = ...,
    ) -> None: ...

class ListBudgetsResponse(Message):
    @property
    def budgets(self) -> RepeatedCompositeFieldContainer[Budget]: ...
    @property
    def incomplete(self) -> Error: ...
    def __init__(
        self,
        *,
        budgets: Iterable[Budget] | None = ...,
        incomplete: Error | None = ...,
    ) -> None: ...

class TableEntry(Message):
    key: bytes
    value: bytes
    version: int
    token: int
    ttl_ms: int
    timestamp_ms: int
    partition: int
    def __init__(
        self,
        *,
        key: bytes | None = ...,
        value: bytes | None = ...,
        version: int | None = ...,
        token: int | None = ...,
        ttl_ms: int | None = ...,
        timestamp_ms: int | None = ...,
        partition: int | None = ...,
    ) -> None: ...

class GetKeyRequest(Message):
    _method: str
    _response: type[GetKeyResponse]
    _idempotency: str
    topic: str
    topic_id: bytes
    key: bytes
    after_version: int
    max_wait_ms: int
    stale: bool
    @property
    def partitions(self) -> RepeatedScalarFieldContainer[int]: ...
    def __init__(
        self,
        *,
        topic: str | None = ...,
        topic_id: bytes | None = ...,
        key: bytes | None = ...,
        after_version: int | None = ...,
        max_wait_ms: int | None = ...,
        stale: bool | None = ...,
        partitions: Iterable[int] | None = ...,
    ) -> None: ...

class GetKeyResponse(Message):
    @property
    def entry(self) -> TableEntry: ...
    topic_id: bytes
    deleted_in: int
    misplaced: bool
    @property
    def holds(self) -> RepeatedCompositeFieldContainer[TableHold]: ...
    def __init__(
        self,
        *,
        entry: TableEntry | None = ...,
        topic_id: bytes | None = ...,
        deleted_in: int | None = ...,
        misplaced: bool | None = ...,
        holds: Iterable[TableHold] | None = ...,
    ) -> None: ...

class TableHold(Message):
    partition: int
    producer_id: int
    first_offset: int
    def __init__(
        self,
        *,
        partition: int | None = ...,
        producer_id: int | None = ...,
        first_offset: int | None = ...,
    ) -> None: ...

class ListKeysRequest(Message):
    _method: str
    _response: type[ListKeysResponse]
    _idempotency: str
    topic: str
    topic_id: bytes
    prefix: bytes
    page_size: int
    page_token: str
    keys_only: bool
    stale: bool
    def __init__(
        self,
        *,
        topic: str | None = ...,
        topic_id: bytes | None = ...,
        prefix: bytes | None = ...,
        page_size: int | None = ...,
        page_token: str | None = ...,
        keys_only: bool | None = ...,
        stale: bool | None = ...,
    ) -> None: ...

class ListKeysResponse(Message):
    @property
    def entries(self) -> RepeatedCompositeFieldContainer[TableEntry]: ...
    next_page_token: str
    topic_id: bytes
    partition: int
    offset: int
    tombstones_from: int
    misplaced_keys: int
    @property
    def hold(self) -> TableHold: ...
    partition_keys: int
    partition_bytes: int
    def __init__(
        self,
        *,
        entries: Iterable[TableEntry] | None = ...,
        next_page_token: str | None = ...,
        topic_id: bytes | None = ...,
        partition: int | None = ...,
        offset: int | None = ...,
        tombstones_from: int | None = ...,
        misplaced_keys: int | None = ...,
        hold: TableHold | None = ...,
        partition_keys: int | None = ...,
        partition_bytes: int | None = ...,
    ) -> None: ...

class KeyCondition(Message):
    key: bytes
    exists: bool
    version: int
    token: int
    def __init__(
        self,
        *,
        key: bytes | None = ...,
        exists: bool | None = ...,
        version: int | None = ...,
        token: int | None = ...,
    ) -> None: ...

class KeyChange(Message):
    key: bytes
    value: bytes
    ttl_ms: int
    def __init__(
        self,
        *,
        key: bytes | None = ...,
        value: bytes | None = ...,
        ttl_ms: int | None = ...,
    ) -> None: ...

class WriteKeysRequest(Message):
    _method: str
    _response: type[WriteKeysResponse]
    _idempotency: str
    topic: str
    topic_id: bytes
    @property
    def conditions(self) -> RepeatedCompositeFieldContainer[KeyCondition]: ...
    @property
    def changes(self) -> RepeatedCompositeFieldContainer[KeyChange]: ...
    request_id: str
    timeout_ms: int
    def __init__(
        self,
        *,
        topic: str | None = ...,
        topic_id: bytes | None = ...,
        conditions: Iterable[KeyCondition] | None = ...,
        changes: Iterable[KeyChange] | None = ...,
        request_id: str | None = ...,
        timeout_ms: int | None = ...,
    ) -> None: ...

class WriteKeysResponse(Message):
    class Result(Message):
        version: int
        token: int
        def __init__(
            self,
            *,
            version: int | None = ...,
            token: int | None = ...,
        ) -> None: ...

    @property
    def results(self) -> RepeatedCompositeFieldContainer[WriteKeysResponse.Result]: ...
    topic_id: bytes
    partition: int
    duplicate: bool
    def __init__(
        self,
        *,
        results: Iterable[WriteKeysResponse.Result] | None = ...,
        topic_id: bytes | None = ...,
        partition: int | None = ...,
        duplicate: bool | None = ...,
    ) -> None: ...

BUCKET_STEP_UNSPECIFIED: int
BUCKET_STEP_ASK: int
BUCKET_STEP_CONFIGURE: int
BUCKET_STEP_WRITE: int
BUCKET_STEP_READ: int
BUCKET_STEP_LIST: int
BUCKET_STEP_SHARE: int
BUCKET_STEP_DELETE: int

class CheckBucketRequest(Message):
    _method: str
    _response: type[CheckBucketResponse]
    _idempotency: str
    probe_id: int
    def __init__(
        self,
        *,
        probe_id: int | None = ...,
    ) -> None: ...

class CheckBucketResponse(Message):
    @property
    def brokers(self) -> RepeatedCompositeFieldContainer[BucketCheck]: ...
    def __init__(
        self,
        *,
        brokers: Iterable[BucketCheck] | None = ...,
    ) -> None: ...

class BucketCheck(Message):
    broker_id: int
    url: str
    failed_step: int
    problem: str
    provider_code: str
    advice: str
    def __init__(
        self,
        *,
        broker_id: int | None = ...,
        url: str | None = ...,
        failed_step: int | None = ...,
        problem: str | None = ...,
        provider_code: str | None = ...,
        advice: str | None = ...,
    ) -> None: ...

class EnableTieringRequest(Message):
    _method: str
    _response: type[EnableTieringResponse]
    _idempotency: str
    validate_only: bool
    force: bool
    def __init__(
        self,
        *,
        validate_only: bool | None = ...,
        force: bool | None = ...,
    ) -> None: ...

class EnableTieringResponse(Message):
    @property
    def brokers(self) -> RepeatedCompositeFieldContainer[BucketCheck]: ...
    enabled: bool
    topic_count: int
    @property
    def topics(self) -> RepeatedScalarFieldContainer[str]: ...
    def __init__(
        self,
        *,
        brokers: Iterable[BucketCheck] | None = ...,
        enabled: bool | None = ...,
        topic_count: int | None = ...,
        topics: Iterable[str] | None = ...,
    ) -> None: ...

class DescribeTierRequest(Message):
    _method: str
    _response: type[DescribeTierResponse]
    _idempotency: str
    topic: str
    def __init__(
        self,
        *,
        topic: str | None = ...,
    ) -> None: ...

class DescribeTierResponse(Message):
    enabled: bool
    contested: bool
    @property
    def topics(self) -> RepeatedCompositeFieldContainer[TieredTopic]: ...
    def __init__(
        self,
        *,
        enabled: bool | None = ...,
        contested: bool | None = ...,
        topics: Iterable[TieredTopic] | None = ...,
    ) -> None: ...

class TieredTopic(Message):
    topic: str
    folder: str
    @property
    def usage(self) -> TierUsage: ...
    @property
    def partitions(self) -> RepeatedCompositeFieldContainer[TieredPartition]: ...
    def __init__(
        self,
        *,
        topic: str | None = ...,
        folder: str | None = ...,
        usage: TierUsage | None = ...,
        partitions: Iterable[TieredPartition] | None = ...,
    ) -> None: ...

class TierUsage(Message):
    bucket_bytes: int
    local_bytes: int
    pending_bytes: int
    lag_ms: int
    problem: str
    def __init__(
        self,
        *,
        bucket_bytes: int | None = ...,
        local_bytes: int | None = ...,
        pending_bytes: int | None = ...,
        lag_ms: int | None = ...,
        problem: str | None = ...,
    ) -> None: ...

class TieredPartition(Message):
    partition: int
    start_offset: int
    local_start_offset: int
    uploaded_offset: int
    @property
    def usage(self) -> TierUsage: ...
    def __init__(
        self,
        *,
        partition: int | None = ...,
        start_offset: int | None = ...,
        local_start_offset: int | None = ...,
        uploaded_offset: int | None = ...,
        usage: TierUsage | None = ...,
    ) -> None: ...

class RepairTierRequest(Message):
    _method: str
    _response: type[RepairTierResponse]
    _idempotency: str
    topic: str
    partition: int
    accept_loss: bool
    @property
    def histories(self) -> RepeatedScalarFieldContainer[str]: ...
    def __init__(
        self,
        *,
        topic: str | None = ...,
        partition: int | None = ...,
        accept_loss: bool | None = ...,
        histories: Iterable[str] | None = ...,
    ) -> None: ...

class RepairTierResponse(Message):
    finished: bool
    changed: bool
    @property
    def lost(self) -> RepeatedCompositeFieldContainer[LostOffsets]: ...
    @property
    def histories(self) -> RepeatedCompositeFieldContainer[StoredHistory]: ...
    def __init__(
        self,
        *,
        finished: bool | None = ...,
        changed: bool | None = ...,
        lost: Iterable[LostOffsets] | None = ...,
        histories: Iterable[StoredHistory] | None = ...,
    ) -> None: ...

class StoredHistory(Message):
    id: str
    first_offset: int
    last_offset: int
    leader_epoch: int
    newest_record_ms: int
    def __init__(
        self,
        *,
        id: str | None = ...,
        first_offset: int | None = ...,
        last_offset: int | None = ...,
        leader_epoch: int | None = ...,
        newest_record_ms: int | None = ...,
    ) -> None: ...

class VerifyTierRequest(Message):
    _method: str
    _response: type[VerifyTierResponse]
    _idempotency: str
    topic: str
    partition: int
    from_offset: int
    def __init__(
        self,
        *,
        topic: str | None = ...,
        partition: int | None = ...,
        from_offset: int | None = ...,
    ) -> None: ...

class VerifyTierResponse(Message):
    next_offset: int
    end_offset: int
    local_start_offset: int
    intact_bytes: int
    @property
    def unreadable(self) -> RepeatedCompositeFieldContainer[UnreadableOffsets]: ...
    def __init__(
        self,
        *,
        next_offset: int | None = ...,
        end_offset: int | None = ...,
        local_start_offset: int | None = ...,
        intact_bytes: int | None = ...,
        unreadable: Iterable[UnreadableOffsets] | None = ...,
    ) -> None: ...

class UnreadableOffsets(Message):
    first_offset: int
    last_offset: int
    problem: str
    def __init__(
        self,
        *,
        first_offset: int | None = ...,
        last_offset: int | None = ...,
        problem: str | None = ...,
    ) -> None: ...

class LostOffsets(Message):
    first_offset: int
    last_offset: int
    def __init__(
        self,
        *,
        first_offset: int | None = ...,
        last_offset: int | None = ...,
    ) -> None: ...

class ConfirmBucketRequest(Message):
    _method: str
    _response: type[ConfirmBucketResponse]
    _idempotency: str

class ConfirmBucketResponse(Message):
    changed: bool
    def __init__(
        self,
        *,
        changed: bool | None = ...,
    ) -> None: ...

class ListStoredTopicsRequest(Message):
    _method: str
    _response: type[ListStoredTopicsResponse]
    _idempotency: str
    cluster_id: str
    def __init__(
        self,
        *,
        cluster_id: str | None = ...,
    ) -> None: ...

class ListStoredTopicsResponse(Message):
    finished: bool
    @property
    def topics(self) -> RepeatedCompositeFieldContainer[StoredTopic]: ...
    @property
    def notes(self) -> RepeatedScalarFieldContainer[str]: ...
    def __init__(
        self,
        *,
        finished: bool | None = ...,
        topics: Iterable[StoredTopic] | None = ...,
        notes: Iterable[str] | None = ...,
    ) -> None: ...

class StoredTopic(Message):
    topic: str
    folder: str
    partition_count: int
    bucket_bytes: int
    catalog_at_ms: int
    newest_record_ms: int
    deleted: bool
    def __init__(
        self,
        *,
        topic: str | None = ...,
        folder: str | None = ...,
        partition_count: int | None = ...,
        bucket_bytes: int | None = ...,
        catalog_at_ms: int | None = ...,
        newest_record_ms: int | None = ...,
        deleted: bool | None = ...,
    ) -> None: ...

class RestoreTopicRequest(Message):
    _method: str
    _response: type[RestoreTopicResponse]
    _idempotency: str
    topic: str
    folder: str
    new_name: str
    from_ms: int
    @property
    def configs(self) -> MutableMapping[str, str]: ...
    skip_schemas: bool
    validate_only: bool
    accept_loss_revision: int
    partition_count: int
    include_deleted: bool
    @property
    def histories(self) -> RepeatedScalarFieldContainer[str]: ...
    def __init__(
        self,
        *,
        topic: str | None = ...,
        folder: str | None = ...,
        new_name: str | None = ...,
        from_ms: int | None = ...,
        configs: Mapping[str, str] | None = ...,
        skip_schemas: bool | None = ...,
        validate_only: bool | None = ...,
        accept_loss_revision: int | None = ...,
        partition_count: int | None = ...,
        include_deleted: bool | None = ...,
        histories: Iterable[str] | None = ...,
    ) -> None: ...

class RestoreTopicResponse(Message):
    finished: bool
    @property
    def stored(self) -> StoredTopic: ...
    @property
    def partitions(self) -> RepeatedCompositeFieldContainer[RestoredPartition]: ...
    @property
    def notes(self) -> RepeatedScalarFieldContainer[str]: ...
    revision: int
    created: bool
    def __init__(
        self,
        *,
        finished: bool | None = ...,
        stored: StoredTopic | None = ...,
        partitions: Iterable[RestoredPartition] | None = ...,
        notes: Iterable[str] | None = ...,
        revision: int | None = ...,
        created: bool | None = ...,
    ) -> None: ...

class RestoredPartition(Message):
    partition: int
    start_offset: int
    end_offset: int
    copied_offset: int
    problem: str
    @property
    def lost(self) -> LostOffsets: ...
    def __init__(
        self,
        *,
        partition: int | None = ...,
        start_offset: int | None = ...,
        end_offset: int | None = ...,
        copied_offset: int | None = ...,
        problem: str | None = ...,
        lost: LostOffsets | None = ...,
    ) -> None: ...

TRANSACTION_STATE_UNSPECIFIED: int
TRANSACTION_STATE_EMPTY: int
TRANSACTION_STATE_OPEN: int
TRANSACTION_STATE_COMMITTING: int
TRANSACTION_STATE_ABORTING: int
TRANSACTION_STATE_COMMITTED: int
TRANSACTION_STATE_ABORTED: int

class TransactRequest(Message):
    _method: str
    _response: type[TransactResponse]
    _idempotency: str
    class Write(Message):
        topic: str
        partition: int
        @property
        def record(self) -> Record: ...
        def __init__(
            self,
            *,
            topic: str | None = ...,
            partition: int | None = ...,
            record: Record | None = ...,
        ) -> None: ...

    class Progress(Message):
        group: str
        member_id: str
        member_epoch: int
        @property
        def partitions(self) -> RepeatedCompositeFieldContainer[TransactRequest.Processed]: ...
        def __init__(
            self,
            *,
            group: str | None = ...,
            member_id: str | None = ...,
            member_epoch: int | None = ...,
            partitions: Iterable[TransactRequest.Processed] | None = ...,
        ) -> None: ...

    class Processed(Message):
        @property
        def next(self) -> PartitionOffset: ...
        first_offset: int
        def __init__(
            self,
            *,
            next: PartitionOffset | None = ...,
            first_offset: int | None = ...,
        ) -> None: ...

    writer: str
    sequence: int
    @property
    def records(self) -> RepeatedCompositeFieldContainer[TransactRequest.Write]: ...
    @property
    def progress(self) -> TransactRequest.Progress: ...
    state: bytes
    compression: int
    def __init__(
        self,
        *,
        writer: str | None = ...,
        sequence: int | None = ...,
        records: Iterable[TransactRequest.Write] | None = ...,
        progress: TransactRequest.Progress | None = ...,
        state: bytes | None = ...,
        compression: int | None = ...,
    ) -> None: ...

class TransactResponse(Message):
    class Written(Message):
        topic: str
        partition: int
        first_offset: int
        last_offset: int
        def __init__(
            self,
            *,
            topic: str | None = ...,
            partition: int | None = ...,
            first_offset: int | None = ...,
            last_offset: int | None = ...,
        ) -> None: ...

    @property
    def partitions(self) -> RepeatedCompositeFieldContainer[TransactResponse.Written]: ...
    duplicate: bool
    def __init__(
        self,
        *,
        partitions: Iterable[TransactResponse.Written] | None = ...,
        duplicate: bool | None = ...,
    ) -> None: ...

class GetWriterRequest(Message):
    _method: str
    _response: type[GetWriterResponse]
    _idempotency: str
    writer: str
    def __init__(
        self,
        *,
        writer: str | None = ...,
    ) -> None: ...

class GetWriterResponse(Message):
    sequence: int
    state: bytes
    def __init__(
        self,
        *,
        sequence: int | None = ...,
        state: bytes | None = ...,
    ) -> None: ...

class TransactionSummary(Message):
    id: str
    is_writer: bool
    state: int
    @property
    def producer(self) -> ProducerIdentity: ...
    age_ms: int
    timeout_ms: int
    sequence: int
    coordinator_broker_id: int
    owner: str
    def __init__(
        self,
        *,
        id: str | None = ...,
        is_writer: bool | None = ...,
        state: int | None = ...,
        producer: ProducerIdentity | None = ...,
        age_ms: int | None = ...,
        timeout_ms: int | None = ...,
        sequence: int | None = ...,
        coordinator_broker_id: int | None = ...,
        owner: str | None = ...,
    ) -> None: ...

class ListTransactionsRequest(Message):
    _method: str
    _response: type[ListTransactionsResponse]
    _idempotency: str
    page_size: int
    page_token: str
    include_finished: bool
    @property
    def producer_ids(self) -> RepeatedScalarFieldContainer[int]: ...
    def __init__(
        self,
        *,
        page_size: int | None = ...,
        page_token: str | None = ...,
        include_finished: bool | None = ...,
        producer_ids: Iterable[int] | None = ...,
    ) -> None: ...

class ListTransactionsResponse(Message):
    @property
    def transactions(self) -> RepeatedCompositeFieldContainer[TransactionSummary]: ...
    next_page_token: str
    @property
    def incomplete(self) -> Error: ...
    def __init__(
        self,
        *,
        transactions: Iterable[TransactionSummary] | None = ...,
        next_page_token: str | None = ...,
        incomplete: Error | None = ...,
    ) -> None: ...

class DescribeTransactionRequest(Message):
    _method: str
    _response: type[DescribeTransactionResponse]
    _idempotency: str
    id: str
    def __init__(
        self,
        *,
        id: str | None = ...,
    ) -> None: ...

class DescribeTransactionResponse(Message):
    @property
    def transaction(self) -> TransactionSummary: ...
    @property
    def partitions(self) -> RepeatedCompositeFieldContainer[TopicPartitions]: ...
    @property
    def groups(self) -> RepeatedScalarFieldContainer[str]: ...
    def __init__(
        self,
        *,
        transaction: TransactionSummary | None = ...,
        partitions: Iterable[TopicPartitions] | None = ...,
        groups: Iterable[str] | None = ...,
    ) -> None: ...

class AbortTransactionRequest(Message):
    _method: str
    _response: type[AbortTransactionResponse]
    _idempotency: str
    id: str
    def __init__(
        self,
        *,
        id: str | None = ...,
    ) -> None: ...

class AbortTransactionResponse(Message): ...

class DeleteTransactionalIdRequest(Message):
    _method: str
    _response: type[DeleteTransactionalIdResponse]
    _idempotency: str
    id: str
    def __init__(
        self,
        *,
        id: str | None = ...,
    ) -> None: ...

class DeleteTransactionalIdResponse(Message): ...

class Status(Message):
    class Detail(Message):
        type_url: str
        value: bytes
        def __init__(
            self,
            *,
            type_url: str | None = ...,
            value: bytes | None = ...,
        ) -> None: ...

    code: int
    message: str
    @property
    def details(self) -> RepeatedCompositeFieldContainer[Status.Detail]: ...
    def __init__(
        self,
        *,
        code: int | None = ...,
        message: str | None = ...,
        details: Iterable[Status.Detail] | None = ...,
    ) -> None: ...

class ErrorInfo(Message):
    reason: str
    domain: str
    @property
    def metadata(self) -> MutableMapping[str, str]: ...
    def __init__(
        self,
        *,
        reason: str | None = ...,
        domain: str | None = ...,
        metadata: Mapping[str, str] | None = ...,
    ) -> None: ...

class RetryInfo(Message):
    class Delay(Message):
        seconds: int
        nanos: int
        def __init__(
            self,
            *,
            seconds: int | None = ...,
            nanos: int | None = ...,
        ) -> None: ...

    @property
    def retry_delay(self) -> RetryInfo.Delay: ...
    def __init__(
        self,
        *,
        retry_delay: RetryInfo.Delay | None = ...,
    ) -> None: ...

// The fields of the protocol's messages that this package uses, as wire.js decodes them. proto/ explains them.

export interface ErrorMessage {
  code: number;
  reason: string;
  message: string;
  metadata: Record<string, string>;
  retry_delay_ms: number;
}

export interface PartitionResult {
  partition: number;
  record_indexes: number[];
  receipt: { base_offset: number } | null;
  error: ErrorMessage | null;
}

export interface ProduceSessionResponse {
  message_id: number;
  results: PartitionResult[];
  /** Still encoded. */
  resume: Uint8Array | undefined;
  /** In the answer to `open`: the fields of `resume`. */
  opened?: { topic_id: string; next_message_id: number };
  window_bytes: number;
  partition_count: number;
  message_bytes_max: number;
  alive_interval_ms: number;
  end?: { maybe_stored: number[]; use_another_broker: boolean };
  cluster_id: string;
  broker_id: number;
  layout: Layout | null;
}

export interface Layout {
  revision: number;
  batch_bytes_max: number;
  leaders: { broker_id: number; address: string; partitions: number[] }[];
}

export interface PartitionName {
  topic: string;
  topic_id: Buffer;
  partition: number;
}

export interface PartitionOffset extends PartitionName {
  offset: number;
  leader_epoch: number;
}

export interface ConsumeRequest {
  open?: { resumable: boolean; resume_token?: Buffer; processed: PartitionOffset[] };
  acknowledge?: { message_id: number };
  commit?: { offsets: PartitionOffset[]; commit_id: number; acknowledged: boolean };
  seek?: { offsets: PartitionOffset[]; generation: number };
  alive?: {};
}

export interface TopicPartitions {
  topic: string;
  topic_id: Buffer;
  partitions: number[];
}

export interface Assignment {
  member_id: string;
  member_epoch: number;
  partitions: TopicPartitions[];
  revoked: TopicPartitions[];
  resume_token: Buffer;
  resumed: boolean;
}

export interface WireRecord {
  offset: number;
  timestamp_ms: number;
  key: Buffer | null;
  value: Buffer | null;
  headers: { key: string; value: Buffer | null }[];
  leader_epoch: number;
}

export interface Records extends PartitionName {
  message_id: number;
  /** Decodes the records at its first call. Throws a DecodeError. */
  read(): WireRecord[];
  generation: number;
}

export interface Gap extends PartitionName {
  message_id: number;
  cause: string;
  position: number;
  resumes_at: number;
  records: number;
}

export interface Stopped extends PartitionName {
  offset: number;
  error: ErrorMessage;
}

export interface Committed {
  results: { topic: string; partition: number; error: ErrorMessage | null }[];
  commit_id: number;
}

export interface ConsumeResponse {
  assignment?: Assignment;
  records?: Records;
  committed?: Committed;
  stopped?: Stopped;
  gap?: Gap;
  alive?: { interval_ms: number; resume_token: Buffer };
}

export interface Topic {
  name: string;
  partitions: { partition: number; leader: number; replicas: number[]; in_sync_replicas: number[] }[];
  configs: { name: string; value: string }[];
}

export interface TransactionSummary {
  id: string;
  is_writer: boolean;
  /** A number if the broker is newer than proto/. */
  state: string | number;
  producer: { producer_id: number; producer_epoch: number } | null;
  age_ms: number;
  timeout_ms: number;
  sequence: number;
  coordinator_broker_id: number;
}

export interface Delivery {
  receipt: string;
  topic: string;
  partition: number;
  record: WireRecord;
  delivery_count: number;
}

export interface Settlement {
  receipt: string;
  outcome: number;
  duration_ms?: number;
  reason?: string;
}

export interface Settled {
  settle_id: number;
  failures: { index: number; error: ErrorMessage }[];
}

export interface ReceiveResponse {
  alive?: { interval_ms: number; delay: ErrorMessage | null };
  deliveries?: { deliveries: Delivery[] };
  settled?: Settled;
  lost?: { receipts: string[] };
  deleted?: { topic: string; partition: number; before_offset: number; records: number };
}

export type QueueCounts = Record<
  | 'waiting' | 'locked' | 'delayed' | 'dying' | 'dead' | 'deleted' | 'oldest_age_ms'
  | 'scheduled' | 'next_due_ms' | 'longest_wait_ms' | 'dropped_expired' | 'dropped_invalid',
  number
>;

export interface QueueSummary {
  name: string;
  topics: string[];
  member_count: number;
  counts: QueueCounts | null;
  error: ErrorMessage | null;
  dead_letter_topic: string;
  jobs_at_risk: string;
}

export interface QueuePartition {
  topic: string;
  partition: number;
  start_offset: number;
  end_offset: number;
  counts: QueueCounts | null;
  error: ErrorMessage | null;
  dead_letter_error: ErrorMessage | null;
}

/** The response of each method. */
export interface Responses {
  'ClusterService/GetMetadata': { cluster_id: string; brokers: { address: string }[]; topics: Topic[] };
  'GroupService/Consume': ConsumeResponse;
  'ProducerService/Produce': { results: PartitionResult[] };
  'ProducerService/ProduceSession': ProduceSessionResponse;
  'QueueService/CreateQueue': { configs: Record<string, string> };
  'QueueService/DeleteQueue': {};
  'QueueService/DescribeQueue': {
    queue: QueueSummary;
    partitions: QueuePartition[];
    members: { member_id: string; client_id: string; client_host: string; topics: string[] }[];
  };
  'QueueService/ListQueues': { queues: QueueSummary[]; next_page_token: string };
  'QueueService/Receive': ReceiveResponse;
  'QueueService/RedriveQueue': { records: number; failed: QueuePartition[] };
  'QueueService/ResetQueue': {};
  'TopicService/CreatePartitions': { topic: Topic };
  'TopicService/CreateTopic': { topic: Topic };
  'TopicService/DeleteTopic': {};
  'TopicService/GetTopic': { topic: Topic };
  'TopicService/ListTopics': { topics: Topic[]; next_page_token: string };
  'TransactionService/AbortTransaction': {};
  'TransactionService/DescribeTransaction': {
    transaction: TransactionSummary; partitions: TopicPartitions[]; groups: string[];
  };
  'TransactionService/GetWriter': { sequence: number; state: Buffer };
  'TransactionService/ListTransactions': {
    transactions: TransactionSummary[]; next_page_token: string; incomplete: ErrorMessage | null;
  };
  'TransactionService/Transact': {
    partitions: { topic: string; partition: number; first_offset: number; last_offset: number }[];
    duplicate: boolean;
  };
}

export type Method = keyof Responses;

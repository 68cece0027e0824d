/** Addresses of brokers: `'host1:7400'`, `'host1:7400,host2:7400'`, or an array. One that answers is enough. */
export type Bootstrap = string | readonly string[];

/** Text is stored as UTF-8. Null isn't the same as empty. */
export type Data = string | Uint8Array | null;

export interface NewRecord {
  /** Records with the same key go to the same partition. */
  key?: Data;
  value?: Data;
  headers?: [name: string, value: Data][];
}

export interface ProducerRecord extends NewRecord {
  /** Default: chosen by the key. */
  partition?: number;
  /** A number counts milliseconds since 1970. Default: the time of arrival at the broker. */
  timestamp?: Date | number;
}

/** Where a record was stored. */
export interface Place {
  partition: number;
  /** -1 if a retry found that the record had been stored, but too long ago to know its offset. */
  offset: number;
}

export interface StoredRecord {
  topic: string;
  partition: number;
  offset: number;
  timestamp: Date;
  key: Buffer | null;
  value: Buffer | null;
  headers: [name: string, value: Buffer | null][];
}

/** Records that the group can't read any more. Reading resumes behind them. */
export interface Gap {
  topic: string;
  partition: number;
  /** CAUSE_DELETED, CAUSE_LOST or CAUSE_TOMBSTONES. */
  cause: string;
  /** The highest possible number of affected records. */
  records: number;
  /** The next offset without the gap. */
  position: number;
  resumes_at: number;
}

/** A partition that can't be read any further, until a seek past `offset`. */
export interface Stopped {
  topic: string;
  partition: number;
  offset: number;
  error: { reason: string; message: string };
}

/** Turns TLS on. `{}` trusts Node's authorities and doesn't log in. The files are PEM, and are read for each connection. */
export interface Security {
  /** The authorities of the brokers' certificates. */
  caFile?: string;
  /** The name that the broker's certificate must have. Default: the host of the address. */
  serverName?: string;
  /** The client's own certificate and key, to log in with. Both or neither. */
  certificateFile?: string;
  keyFile?: string;
  /** Both or neither. */
  user?: string;
  password?: string;
  /**
   * Instead of a password: returns a token that is valid now. It's called for each call and each new stream. If it
   * throws, the client retries, with the reason LOGIN_EXPIRED.
   */
  token?: () => string | Promise<string>;
}

export interface ConnectionOptions {
  /** Default: no TLS and no login. */
  security?: Security;
  /** The name of this client for the broker's quotas. Default: catamaran-node. */
  clientId?: string;
}

/** Every failure of a broker or of a connection. A wrong argument is a TypeError. */
export class CatamaranError extends Error {
  constructor(
    reason: string, message: string,
    details?: { metadata?: Record<string, string>; retryDelayMs?: number; code?: number },
  );
  /** A stable code, such as UNKNOWN_TOPIC or TLS_FAILED. */
  reason: string;
  /** `rejected`: nothing was stored or changed. `unknown`: it might have been. */
  outcome: 'rejected' | 'unknown';
  /** Whether the same request can succeed later. The client has already retried until its time limit. */
  retriable: boolean;
  /** The values in the message, such as `log_start`. */
  metadata: Record<string, string>;
  /** How long to wait before a retry. 0 if waiting doesn't help. */
  retryDelayMs: number;
  /** The gRPC status code, if the broker gave one. */
  code: number | undefined;
}

export interface ProducerOptions extends ConnectionOptions {
  /** Who must have a record before it counts as stored. Default: all in-sync replicas. */
  acks?: 'all' | 'leader';
  /** How the brokers compress the records. Default: none. */
  compression?: 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd';
  /**
   * How long a batch waits for more records while others are on their way. It waits longer while five batches of its
   * partition have no answer. Default: 5.
   */
  lingerMs?: number;
  /** The size at which a batch is full. Default: the topic's limit, at most 4 MiB. */
  batchBytes?: number;
  /**
   * Whether records go straight to their partition's leader, if its address can be reached. Otherwise one broker
   * forwards them. Default: true.
   */
  writeToLeaders?: boolean;
  /**
   * The size of all records without a result at which `send` fails with OVERLOADED. A record counts as at most a quarter
   * of it. Default: 64 MiB.
   */
  bufferBytes?: number;
  /** The longest time from `send` to the record's result. Default: 120,000. */
  deliveryTimeoutMs?: number;
  /** Learns of failed records and of outages, once per minute for each reason. Default: process.emitWarning. */
  onWarning?: (text: string) => void;
}

/**
 * Stores records in order and without duplicates. It connects with its first record. If the process ends without `close`
 * while records have no result, or have failures that `flush` would report, it prints that, and exit code 0 becomes 1.
 */
export class Producer {
  constructor(bootstrap: Bootstrap, options?: ProducerOptions);
  /**
   * Copies the record and sends it. Call it again without waiting: the records then share their requests. A failure
   * rejects the promise and causes a warning. If nothing awaits or handles the promise, that is no unhandled rejection:
   * `flush` or `close` reports it. A wrong argument throws at once.
   */
  send(topic: string, record: ProducerRecord): Promise<Place>;
  /** Waits until the buffer is less than half full. In a busy loop, it also lets the event loop send the records. */
  ready(): Promise<void>;
  /**
   * Waits until each record that was sent before has its result. If records have failed whose promises nothing has awaited
   * or handled, it rejects with the first of their errors, and their number as `metadata.failed_records`. It reports each
   * failure once, and the producer stays usable.
   */
  flush(): Promise<void>;
  /** Waits, disconnects, and reports failed records as `flush` does. Records that have no result after `timeoutMs` fail. */
  close(options?: { timeoutMs?: number }): Promise<void>;
}

export interface ConsumerOptions extends ConnectionOptions {
  /** Where a new group starts. `error` fails with OFFSET_OUT_OF_RANGE instead, also at a gap. Default: earliest. */
  start?: 'earliest' | 'latest' | 'error';
  /** `read_committed`, the default, waits for open transactions and skips aborted ones. */
  isolation?: 'read_committed' | 'read_uncommitted';
  /** A name that the member keeps across restarts, and with it its partitions. A second process replaces the first. */
  instanceId?: string;
  /** The group excludes a member that doesn't reply for so long. Default: 45,000. */
  sessionTimeoutMs?: number;
  /** How many records the broker sends ahead. Default: as many as were processed in the last second, from 1,000 to 1,000,000. */
  prefetchRecords?: number;
  /** How many bytes the broker sends ahead. Default: as many as were processed in the last second, from 4 to 32 MiB. */
  prefetchBytes?: number;
  /**
   * If the application doesn't ask for a record for so long, the member commits what was processed and leaves the
   * group. The next request joins again. Waiting for a record doesn't count. From 1 s to 24 h, or Infinity.
   * Default: 300,000.
   */
  pollIntervalMaxMs?: number;
  /** Ends the loop after the current record, commits that record too, and leaves the group. */
  signal?: AbortSignal;
  /**
   * It's awaited. If it throws, the gap comes again. Default: `poll` fails once with OFFSET_OUT_OF_RANGE and
   * `metadata.resumes_at`, and a loop ends with that error. The next `poll` or `commit` passes the gap, but `close` doesn't.
   */
  onGap?: (gap: Gap) => unknown;
  /** Like `onGap`. The other partitions continue. Default: the broker's error, once, with `metadata.offset`. */
  onStopped?: (stopped: Stopped) => unknown;
  /** Learns of failed commits, outages and missing topics, once per minute each. Default: process.emitWarning. */
  onWarning?: (text: string) => void;
}

/**
 * Reads topics as a member of a consumer group, at least once. It joins at once. A record counts as processed when the
 * next one is requested, or with `commit`. If a broker rejects the member, every later call throws that error.
 */
export class Consumer {
  constructor(bootstrap: Bootstrap, group: string, topics: string | string[], options?: ConsumerOptions);
  /** The partitions that are assigned to this member. */
  get assignment(): { topic: string; partition: number }[];
  /** The end of the loop closes the consumer. After a `break` or an exception, the group reads the last record again. */
  [Symbol.asyncIterator](): AsyncGenerator<StoredRecord, void, void>;
  /** Returns the next record. Returns undefined after `timeoutMs`, or when the consumer is closed. */
  poll(options?: { timeoutMs?: number }): Promise<StoredRecord | undefined>;
  /**
   * Commits the offsets of all returned records, including the last one, and waits until they are stored. Fails with
   * OUTCOME_UNKNOWN after `timeoutMs` (30,000), and once with FENCED_MEMBER_EPOCH if the last record's partition was
   * lost before its offset was committed.
   */
  commit(options?: { timeoutMs?: number }): Promise<void>;
  /** Continues an assigned partition at another offset. Throws INVALID_ARGUMENT for any other partition. */
  seek(topic: string, partition: number, offset: number): void;
  /**
   * Commits the offsets of the processed records and leaves the group. Never throws: a failure is a warning. The last
   * returned record counts only with `processed`, since the work on it might have failed or might still run.
   */
  close(options?: { processed?: boolean }): Promise<void>;
}

/**
 * A record of a queue that is locked for this consumer. The promise of a settlement resolves when the broker has stored
 * it. It rejects with LOCK_LOST if the lock had ended, and with OUTCOME_UNKNOWN after 30 s without a confirmation. A
 * failure also causes a warning, but never an unhandled rejection. Durations are at most 12 hours.
 */
export interface Delivery extends StoredRecord {
  /** 1 at the record's first delivery. A count can repeat after a broker has failed. */
  deliveryCount: number;
  /**
   * Is aborted when the lock or the consumer ends before the delivery is settled. Its reason is then a CatamaranError
   * with LOCK_LOST. Another worker can get the record, so work on it should stop. Settle the delivery anyway: it counts
   * towards `maxUnsettled` until then.
   */
  readonly signal: AbortSignal;
  /** Finishes the record. */
  accept(): Promise<void>;
  /**
   * Ends a failed attempt. The record comes again after `delayMs`, by default the queue's backoff. After its last
   * attempt it's dead instead, and its dead letter has the reason.
   */
  release(options?: { delayMs?: number; reason?: string }): Promise<void>;
  /** Makes the record dead at once. Its dead letter has the first 256 bytes of the reason. */
  reject(reason?: string): Promise<void>;
  /** Keeps the lock at least so long from now on, also beyond `processingTimeoutMs`. Default: the queue's lock duration. */
  extend(durationMs?: number): Promise<void>;
}

export interface QueueConsumerOptions extends ConnectionOptions {
  /** Default: those of the queue's setting share.topics. */
  topics?: string | string[];
  /** The broker sends no more records while so many are unsettled. At most 10,000. Default: 1, or the `concurrency`. */
  maxUnsettled?: number;
  /** The broker renews a record's lock for so long after it has sent the record. Default: 300,000. */
  processingTimeoutMs?: number;
  /** Ends the loop and `poll`. The deliveries that they have returned can be settled until the consumer is closed. */
  signal?: AbortSignal;
  /**
   * Learns of failed settlements and handlers, outages, delayed partitions and deleted records, once per minute each.
   * Default: process.emitWarning.
   */
  onWarning?: (text: string) => void;
}

/**
 * Takes the records of an existing queue one by one, at least once. It connects at once. If a broker rejects the
 * consumer, such as with UNKNOWN_QUEUE, every later call throws that error.
 */
export class QueueConsumer {
  constructor(bootstrap: Bootstrap, queue: string, options?: QueueConsumerOptions);
  /** The end of the loop closes the consumer. */
  [Symbol.asyncIterator](): AsyncGenerator<Delivery, void, void>;
  /** Returns the next delivery, or undefined after `timeoutMs`, the `signal` or `close`. Several calls can wait. */
  poll(options?: { timeoutMs?: number }): Promise<Delivery | undefined>;
  /**
   * Releases the returned deliveries that aren't settled, and waits for all confirmations. The other deliveries go back
   * to the queue without using an attempt. Never throws: a failure is a warning.
   */
  close(): Promise<void>;
}

/** A handler of `processQueue` throws it to make its record dead at once. The message is the reason. */
export class RejectError extends Error {
  constructor(reason: string, options?: ErrorOptions);
}

/** The `signal` ends `processQueue` when the running handlers have returned and their records are settled. */
export interface ProcessQueueOptions extends QueueConsumerOptions {
  /** How many calls of the handler can run at a time. Default: 1. */
  concurrency?: number;
}

/**
 * Awaits the handler for each record of a queue. A return accepts the record, a RejectError rejects it, and any other
 * exception releases it. If the handler has settled the delivery itself, that counts instead. A failed settlement is
 * only a warning. Rejects with an error that no retry can fix.
 */
export function processQueue(
  bootstrap: Bootstrap, queue: string, handler: (delivery: Delivery) => unknown, options?: ProcessQueueOptions,
): Promise<void>;

export interface QueueCounts {
  /** Among the records that the queue hasn't read yet, offsets without a record count too. */
  waiting: number;
  locked: number;
  /** They wait for the end of their backoff. */
  delayed: number;
  /** They are dead, and their dead letters aren't written yet. */
  dying: number;
  /** They can be redriven. */
  dead: number;
  /** They were deleted before they were finished. */
  deleted: number;
  /** Of the first record that is waiting, locked or delayed. 0: there is none. */
  oldestAgeMs: number;
  /** They wait for their header catamaran.deliver-at, or for the end of share.delay.ms. */
  scheduled: number;
  /** Of the first scheduled record. Null: there is none, or it isn't known. */
  nextDue: Date | null;
  /** A lower retention.ms can delete a scheduled record before it's due. */
  longestWaitMs: number;
  /** They expired since the last reset, and got no dead letter. */
  droppedExpired: number;
  /** Likewise, for an invalid time. */
  droppedInvalid: number;
}

export interface QueueSummary {
  name: string;
  topics: string[];
  /** Null: it writes no dead letters. */
  deadLetterTopic: string | null;
  /** Only Kafka's clients are members. */
  memberCount: number;
  counts: QueueCounts;
  /** Why jobs are at risk or were lost, and what to do. Null: none is. */
  jobsAtRisk: string | null;
  /** Why a partition is missing in the counts. */
  error: CatamaranError | null;
}

export interface QueuePartition {
  topic: string;
  partition: number;
  /** All records before it are finished or dead. */
  startOffset: number;
  endOffset: number;
  counts: QueueCounts;
  /** Why the offsets and counts aren't known. */
  error: CatamaranError | null;
  /** Why its dead letters can't be written at present. */
  deadLetterError: CatamaranError | null;
}

export interface Queue extends QueueSummary {
  partitions: QueuePartition[];
  members: { id: string; clientId: string; host: string; topics: string[] }[];
}

/** The first record that a partition delivers after a reset. */
export interface QueueStart {
  topic: string;
  partition: number;
  offset: number;
}

/** Narrows the choice of dead records. Each field needs the one before it. */
export type RedriveOptions = Partial<QueueStart>;

/** A record of a transaction. */
export interface Write extends ProducerRecord {
  topic: string;
}

/** The records of one partition that a transaction has processed. */
export interface Processed {
  topic: string;
  partition: number;
  /** The offset to commit: that of the last record, plus 1. */
  offset: number;
  /** The offset of the first record. If the group is past it, the transaction fails with VERSION_MISMATCH. */
  firstOffset?: number;
  /** Of the last record, if they are known. */
  topicId?: Uint8Array;
  leaderEpoch?: number;
}

/** The offsets that a transaction commits. */
export interface Progress {
  group: string;
  partitions: Processed[];
  /** Without them, the group must have no members. */
  memberId?: string;
  memberEpoch?: number;
}

/** Where the records of one partition are. Records of others can be between them. */
export interface Written {
  topic: string;
  partition: number;
  firstOffset: number;
  lastOffset: number;
}

export interface WriterOptions extends AdminOptions {
  /** How the brokers compress the records. Default: none. */
  compression?: ProducerOptions['compression'];
}

/** A named series of transactions. If two writers use one name, the slower one fails with VERSION_MISMATCH from then on. */
export interface Writer {
  /** The number of the last committed transaction with this name. 0: there is none. */
  readonly sequence: number;
  /** The state that this transaction has stored. */
  readonly state: Buffer;
  /**
   * Stores the records, commits the offsets and replaces the state (absent: keeps it), all or nothing. One call at a
   * time. Returns one entry for each partition that got records, sorted. After OUTCOME_UNKNOWN, the writer accepts only
   * the same content again, which then takes effect once.
   */
  transact(
    records: Iterable<Write>, options?: { progress?: Progress; state?: string | Uint8Array; timeoutMs?: number },
  ): Promise<Written[]>;
  /** Disconnects. A transaction that has no answer yet fails with OUTCOME_UNKNOWN. */
  close(): Promise<void>;
}

/** Asks for the sequence number and the state of a name, which has 1 to 249 bytes. ACLs know it as a transactional id. */
export function openWriter(bootstrap: Bootstrap, name: string, options?: WriterOptions): Promise<Writer>;

/** Returns the records to store for these records, if any. */
export type Handler = (records: StoredRecord[]) => Iterable<Write> | void | Promise<Iterable<Write> | void>;

/**
 * The handler gets about `prefetchRecords` (here 2,000) and `prefetchBytes` (here 1 MiB) at most, and its output must fit
 * into a request. `pollIntervalMaxMs` limits the handler together with its transaction. The `signal` ends the loop after
 * the current transaction.
 */
export interface ProcessOptions extends WriterOptions, Omit<ConsumerOptions, 'isolation' | 'onStopped'> {
  /** The name of the loop's writer, which no other process must use. Default: the group, a dot and random letters. */
  writer?: string;
}

/**
 * Reads topics as a member of a group. Stores the handler's output and the offsets of its input in one transaction.
 * After a crash, a lost partition or an outage, the handler can get a record again, but only one of its outputs is
 * stored. Rejects with an exception of the handler, or with an error that no retry can fix.
 */
export function processRecords(
  bootstrap: Bootstrap, group: string, topics: string | string[], handler: Handler, options?: ProcessOptions,
): Promise<void>;

/** A writer or a transactional id of Kafka's protocol, and its newest transaction. */
export interface TransactionSummary {
  id: string;
  isWriter: boolean;
  /** empty, open, committing, aborting, committed or aborted. */
  state: string;
  /** Null for a writer without an unfinished transaction. */
  producer: { id: number; epoch: number } | null;
  /** Of its oldest unfinished transaction. Null: it has none. */
  ageMs: number | null;
  timeoutMs: number;
  /** Of a writer's last committed transaction. */
  sequence: number;
  /** A broker id. */
  coordinator: number;
}

/** With the partitions and groups that wait for an outcome. */
export interface Transaction extends TransactionSummary {
  partitions: { topic: string; partition: number }[];
  groups: string[];
}

export interface Topic {
  name: string;
  /** The numbers are broker ids. `leader` is null while the partition has none. */
  partitions: { partition: number; leader: number | null; replicas: number[]; inSyncReplicas: number[] }[];
  /** All effective settings. `listTopics` leaves it empty. */
  configs: Record<string, string>;
}

/** What is absent has the cluster's default. */
export interface TopicOptions {
  partitions?: number;
  replicationFactor?: number;
  configs?: Record<string, string | number | boolean>;
}

export interface AdminOptions extends ConnectionOptions {
  /** How long a call tries brokers. Default: 30,000. */
  timeoutMs?: number;
}

/**
 * Manages a cluster. A change is made only once, however often the client must send it. A change of a queue
 * isn't retried after an unknown outcome.
 */
export class Admin {
  constructor(bootstrap: Bootstrap, options?: AdminOptions);
  /**
   * Makes any call of the API that isn't a stream, such as 'BrokerService/ListBrokers'. Fields and values of enums have
   * their names from the files in proto/. "Administration" in client/README.md says when it's retried.
   */
  call(method: string, request?: object): Promise<Record<string, any>>;
  /** Fails with TOPIC_EXISTS if the name is taken. */
  createTopic(name: string, options?: TopicOptions): Promise<Topic>;
  /** Deletes a topic and its records. The trash keeps them for the cluster's trash.retention.ms. */
  deleteTopic(name: string): Promise<void>;
  /** Raises the number of partitions to `total`. New records with an existing key might then go to another one. */
  addPartitions(name: string, total: number): Promise<Topic>;
  describeTopic(name: string): Promise<Topic>;
  /** Returns all topics, sorted by name. */
  listTopics(options?: { includeInternal?: boolean }): Promise<Topic[]>;
  /** Creates a queue of existing topics, and its topic for dead letters. Returns its settings, or fails with QUEUE_EXISTS. */
  createQueue(
    name: string, topics: string | string[], options?: { configs?: Record<string, string | number | boolean> },
  ): Promise<{ configs: Record<string, string> }>;
  /** Returns all queues, sorted by name. */
  listQueues(): Promise<QueueSummary[]>;
  describeQueue(name: string): Promise<Queue>;
  /** Deletes a queue with its state and its settings. Its topics stay. */
  deleteQueue(name: string): Promise<void>;
  /** Sets where partitions start: earlier records are finished, and all later ones wait as if they were new. */
  resetQueue(name: string, starts: QueueStart[]): Promise<void>;
  /** Makes dead records wait again. Returns their number, and the partitions that didn't confirm it. */
  redriveQueue(name: string, options?: RedriveOptions): Promise<{ records: number; failed: QueuePartition[] }>;
  /** Returns the ids that have an unfinished transaction, sorted. `producerIds`: only those with one of these. */
  listTransactions(options?: { includeFinished?: boolean; producerIds?: number[] }): Promise<TransactionSummary[]>;
  /** Fails with UNKNOWN_TRANSACTION if the id isn't in use. */
  describeTransaction(id: string): Promise<Transaction>;
  /** Aborts the id's open transaction, or fails with INVALID_TRANSACTION_STATE. An unknown outcome isn't retried. */
  abortTransaction(id: string): Promise<void>;
  /** Disconnects. Calls that have no answer yet fail. */
  close(): Promise<void>;
}

export type ProduceOptions = AdminOptions;
export type ConsumeOptions = ConsumerOptions;

/**
 * Stores records with one request on a connection of its own, and returns where. The records of a partition are stored
 * completely or not at all. It retries only what surely wasn't stored, and fails with OUTCOME_UNKNOWN if the connection
 * breaks before the answer. If only some partitions fail, the error has the `results` of all.
 */
export function produce(
  address: Bootstrap, topic: string, records: NewRecord[], options?: ProduceOptions,
): Promise<Place[]>;

/** Iterates over a new Consumer. */
export function consume(
  address: Bootstrap, group: string, topics: string[], options?: ConsumeOptions,
): AsyncGenerator<StoredRecord, void, void>;

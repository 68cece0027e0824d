// Manages a cluster: with any call of the API, and with functions for the common tasks.
/** @import { AdminOptions, Bootstrap, Topic, TopicOptions, Transaction, TransactionSummary } from '../index.js' */
/** @import { Queue, QueueCounts, QueuePartition, QueueStart, QueueSummary, RedriveOptions } from '../index.js' */
/** @import * as messages from './messages.js' */
/** @import { Method, Topic as TopicMessage, TransactionSummary as SummaryMessage } from './messages.js' */
import { randomUUID } from 'node:crypto';
import { Brokers } from './brokers.js';
import { integer, text } from './checks.js';
import { fromMessage } from './errors.js';
import { prepare } from './requests.js';

// A table remembers a request id for two minutes. A later attempt could be stored a second time.
const TABLE_WRITE_MS_MAX = 90_000;

/** @type {(topic: TopicMessage) => Topic} */
const toTopic = ({ name, partitions, configs }) => ({
  name,
  partitions: partitions.map(({ partition, leader, replicas, in_sync_replicas: inSyncReplicas }) => (
    { partition, leader: leader < 0 ? null : leader, replicas, inSyncReplicas })),
  configs: Object.fromEntries(configs.map((entry) => [entry.name, entry.value])),
});

/** @type {(summary: SummaryMessage) => TransactionSummary} */
const toSummary = ({ id, state, producer, sequence, ...more }) => ({
  id,
  isWriter: more.is_writer,
  state: /^TRANSACTION_STATE_(?!UNSPECIFIED)(\w+)$/.exec(`${state}`)?.[1].toLowerCase() ?? 'unknown',
  producer: producer && { id: producer.producer_id, epoch: producer.producer_epoch },
  ageMs: more.age_ms < 0 ? null : more.age_ms,
  timeoutMs: more.timeout_ms,
  sequence,
  coordinator: more.coordinator_broker_id,
});

/** @param {Record<string, string | number | boolean>} configs */
const asTexts = (configs) => Object.fromEntries(Object.entries(configs).map(([key, value]) => [key, `${value}`]));

/** @param {number} offset */
const checkOffset = (offset) => integer('offset', offset, 0, Number.MAX_SAFE_INTEGER);

/** @type {(counts: messages.QueueCounts | null) => QueueCounts} */
function toCounts(counts) {
  const { waiting = 0, locked = 0, delayed = 0, dying = 0, dead = 0, deleted = 0, scheduled = 0 } = counts ?? {};
  return {
    waiting, locked, delayed, dying, dead, deleted, scheduled,
    oldestAgeMs: counts?.oldest_age_ms ?? 0,
    nextDue: counts?.next_due_ms ? new Date(counts.next_due_ms) : null,
    longestWaitMs: counts?.longest_wait_ms ?? 0,
    droppedExpired: counts?.dropped_expired ?? 0,
    droppedInvalid: counts?.dropped_invalid ?? 0,
  };
}

/** @type {(queue: messages.QueueSummary) => QueueSummary} */
const toQueueSummary = ({ name, topics, counts, error, ...more }) => ({
  name,
  topics,
  deadLetterTopic: more.dead_letter_topic || null,
  memberCount: more.member_count,
  jobsAtRisk: more.jobs_at_risk || null,
  counts: toCounts(counts),
  error: error && fromMessage(error),
});

/** @type {(partition: messages.QueuePartition) => QueuePartition} */
const toQueuePartition = ({ topic, partition, counts, error, ...more }) => ({
  topic,
  partition,
  startOffset: more.start_offset,
  endOffset: more.end_offset,
  counts: toCounts(counts),
  error: error && fromMessage(error),
  deadLetterError: more.dead_letter_error && fromMessage(more.dead_letter_error),
});

export class Admin {
  #brokers;
  #timeoutMs;

  /**
   * @param {Bootstrap} bootstrap
   * @param {AdminOptions} options
   */
  constructor(bootstrap, options = {}) {
    this.#timeoutMs = integer('timeoutMs', options.timeoutMs ?? 30_000, 1);
    this.#brokers = new Brokers(bootstrap, options);
  }

  /**
   * @param {string} method
   * @param {object} request
   * @returns {Promise<any>}
   */
  async call(method, request = {}) {
    const { fields, hasId, idempotency } = prepare(method, request);
    if (hasId) fields.request_id ||= randomUUID();
    const changes = idempotency !== 'NO_SIDE_EFFECTS' && !fields.validate_only;
    const isRepeatable = hasId || idempotency === 'IDEMPOTENT';
    // A table doesn't remember its refusals, so an earlier attempt can still be stored.
    const isTableWrite = method === 'TableService/WriteKeys';
    const change = { doubt: `${method} might have made its change.`, hasId: hasId && !isTableWrite, isRepeatable };
    const timeoutMs = isTableWrite ? Math.min(this.#timeoutMs, TABLE_WRITE_MS_MAX) : this.#timeoutMs;
    return this.#call(/** @type {Method} */ (method), fields, changes ? change : undefined, timeoutMs);
  }

  /**
   * @param {string} name
   * @param {TopicOptions} options
   */
  async createTopic(name, { partitions = 0, replicationFactor = 0, configs = {} } = {}) {
    const { topic } = await this.#change('TopicService/CreateTopic', name, {
      partition_count: integer('partitions', partitions, 0),
      replication_factor: integer('replicationFactor', replicationFactor, 0),
      configs: asTexts(configs),
    });
    return toTopic(topic);
  }

  /** @param {string} name */
  async deleteTopic(name) {
    await this.#change('TopicService/DeleteTopic', name, {});
  }

  /**
   * @param {string} name
   * @param {number} total
   */
  async addPartitions(name, total) {
    const request = { partition_count: integer('total', total, 1) };
    return toTopic((await this.#change('TopicService/CreatePartitions', name, request)).topic);
  }

  /** @param {string} name */
  async describeTopic(name) {
    return toTopic((await this.#call('TopicService/GetTopic', { name: text('topic', name) })).topic);
  }

  /** @param {{ includeInternal?: boolean }} options */
  async listTopics({ includeInternal = false } = {}) {
    /** @type {Topic[]} */
    const topics = [];
    const request = { include_internal: includeInternal, page_token: '' };
    do {
      const page = await this.#call('TopicService/ListTopics', request);
      topics.push(...page.topics.map(toTopic));
      request.page_token = page.next_page_token;
    } while (request.page_token);
    return topics;
  }

  /**
   * @param {string} name
   * @param {string | string[]} topics
   * @param {{ configs?: Record<string, string | number | boolean> }} options
   */
  async createQueue(name, topics, { configs = {} } = {}) {
    const request = { topics: [topics].flat().map((topic) => text('topic', topic)), configs: asTexts(configs) };
    return this.#changeQueue('QueueService/CreateQueue', name, request);
  }

  async listQueues() {
    /** @type {QueueSummary[]} */
    const queues = [];
    const request = { page_token: '' };
    do {
      const page = await this.#call('QueueService/ListQueues', request);
      queues.push(...page.queues.map(toQueueSummary));
      request.page_token = page.next_page_token;
    } while (request.page_token);
    return queues;
  }

  /**
   * @param {string} name
   * @returns {Promise<Queue>}
   */
  async describeQueue(name) {
    const { queue, partitions, members } = await this.#call('QueueService/DescribeQueue', { queue: text('queue', name) });
    return {
      ...toQueueSummary(queue),
      partitions: partitions.map(toQueuePartition),
      members: members.map(({ member_id: id, client_id: clientId, client_host: host, topics }) => (
        { id, clientId, host, topics })),
    };
  }

  /** @param {string} name */
  async deleteQueue(name) {
    await this.#changeQueue('QueueService/DeleteQueue', name, {});
  }

  /**
   * @param {string} name
   * @param {QueueStart[]} starts
   */
  async resetQueue(name, starts) {
    const checked = starts.map(({ topic, partition, offset }) => (
      { topic: text('topic', topic), partition: integer('partition', partition, 0), offset: checkOffset(offset) }));
    await this.#changeQueue('QueueService/ResetQueue', name, { starts: checked });
  }

  /**
   * @param {string} name
   * @param {RedriveOptions} options
   */
  async redriveQueue(name, { topic = '', partition, offset } = {}) {
    const { records, failed } = await this.#changeQueue('QueueService/RedriveQueue', name, {
      topic: text('topic', topic),
      ...(partition !== undefined && { partition: integer('partition', partition, 0) }),
      ...(offset !== undefined && { offset: checkOffset(offset) }),
    });
    return { records, failed: failed.map(toQueuePartition) };
  }

  /** @param {{ includeFinished?: boolean, producerIds?: number[] }} options */
  async listTransactions({ includeFinished = false, producerIds = [] } = {}) {
    /** @type {TransactionSummary[]} */
    const transactions = [];
    const ids = producerIds.map((id) => integer('a producer id', id, 0, Number.MAX_SAFE_INTEGER));
    const request = { include_finished: includeFinished, producer_ids: ids, page_token: '' };
    do {
      const page = await this.#call('TransactionService/ListTransactions', request);
      if (page.incomplete) throw fromMessage(page.incomplete);
      transactions.push(...page.transactions.map(toSummary));
      request.page_token = page.next_page_token;
    } while (request.page_token);
    return transactions;
  }

  /**
   * @param {string} id
   * @returns {Promise<Transaction>}
   */
  async describeTransaction(id) {
    const answer = await this.#call('TransactionService/DescribeTransaction', { id: text('id', id) });
    const partitions = answer.partitions.flatMap(({ topic, partitions: numbers }) => (
      numbers.map((partition) => ({ topic, partition }))));
    return { ...toSummary(answer.transaction), partitions, groups: answer.groups };
  }

  /** @param {string} id */
  async abortTransaction(id) {
    // A second request could abort the id's next transaction.
    const change = { doubt: `The transaction of ${id} might have been aborted.`, isRepeatable: false };
    await this.#call('TransactionService/AbortTransaction', { id: text('id', id) }, change);
  }

  async close() {
    this.#brokers.close();
  }

  /**
   * With its request id, a change is made only once, however often it's sent.
   * @template {Method} M
   * @param {M} method
   * @param {string} name
   * @param {object} fields
   */
  #change(method, name, fields) {
    const request = { ...fields, name: text('topic', name), request_id: randomUUID() };
    return this.#call(method, request, { doubt: `The change of topic ${name} might have been made.` });
  }

  /**
   * These requests have no id, so a second one could make a second change.
   * @template {Method} M
   * @param {M} method
   * @param {string} name
   * @param {object} fields
   */
  #changeQueue(method, name, fields) {
    const change = { doubt: `The change of queue ${name} might have been made.`, isRepeatable: false };
    return this.#call(method, { ...fields, queue: text('queue', name) }, change);
  }

  /**
   * @template {Method} M
   * @param {M} method
   * @param {object} request
   * @param {import('./brokers.js').Change} [change]
   */
  async #call(method, request, change, timeoutMs = this.#timeoutMs) {
    const response = await this.#brokers.call(method, request, timeoutMs, change);
    this.#brokers.learn();
    return response;
  }
}

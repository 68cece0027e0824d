// Manages topics and transactions.
/** @import { AdminOptions, Bootstrap, Topic, TopicOptions, Transaction, TransactionSummary } from '../index.js' */
/** @import { Method, Topic as TopicMessage, TransactionSummary as SummaryMessage } from './messages.js' */
import { randomUUID } from 'node:crypto';
import { Brokers } from './brokers.js';
import { integer, text } from './checks.js';
import { fromMessage } from './errors.js';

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
   * @param {string} name
   * @param {TopicOptions} options
   */
  async createTopic(name, { partitions = 0, replicationFactor = 0, configs = {} } = {}) {
    const { topic } = await this.#change('TopicService/CreateTopic', name, {
      partition_count: integer('partitions', partitions, 0),
      replication_factor: integer('replicationFactor', replicationFactor, 0),
      configs: Object.fromEntries(Object.entries(configs).map(([key, value]) => [key, `${value}`])),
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
   * @template {Method} M
   * @param {M} method
   * @param {object} request
   * @param {import('./brokers.js').Change} [change]
   */
  async #call(method, request, change) {
    const response = await this.#brokers.call(method, request, this.#timeoutMs, change);
    this.#brokers.learn();
    return response;
  }
}

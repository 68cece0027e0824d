// The driver of this library for tests/conformance, whose README.md has the protocol.
/** @import { Bootstrap, ConnectionOptions, Data, Delivery, StoredRecord, Writer } from './index.js' */
import { readFile } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  Admin, CatamaranError, Consumer, openWriter, processQueue, processRecords, Producer, QueueConsumer, RejectError,
} from './index.js';
import { POLL_INTERVAL_MS_DEFAULT } from './src/consumer.js';

const SHOWN_BYTES_MAX = 1_000;
const SLOW_MS = 3_000;
const HOLD_MS = 20; // between two looks at whether a job can finish

// Protobuf's JSON has bytes in Base64. Of the requests in the cases, only those for tables have some.
const BYTES_FIELDS = new Set(['key', 'value', 'prefix']);
/** @type {(request: object) => object} */
const withBuffers = (request) => JSON.parse(JSON.stringify(request), (name, value) => (
  BYTES_FIELDS.has(name) && typeof value === 'string' ? Buffer.from(value, 'base64') : value));
/** @type {(response: object) => object} */
const withBase64 = (response) => JSON.parse(JSON.stringify(response), (_, value) => (
  value?.type === 'Buffer' ? Buffer.from(value.data).toString('base64') : value));

/** @typedef {string | null | undefined | { fill: string, bytes: number }} Given */
/** @typedef {{ key: Given, value: Given, headers?: [string, Given][] }} GivenRecord */

/** @type {{ bootstrap: Bootstrap, options: ConnectionOptions, admin: Admin, producer: Producer }} */
let client;
/** @type {Promise<object>[]} */
const results = [];
/** @type {Record<string, Consumer>} */
const readers = {};
/** @type {Record<string, object[]>} by reader, since its last `read` */
const gaps = {};
/** @type {Record<string, Writer>} */
const writers = {};
/** @type {Record<string, { stop: AbortController, ended: Promise<object | void> }>} */
const copiers = {};
/** @type {Record<string, { consumer: QueueConsumer, taken: Delivery[] }>} */
const workers = {};
/** @type {Record<string, { stop: AbortController, finish(): void, notes: object, ended: Promise<object> }>} */
const handlers = {};

/** @type {(given: Given) => Data} */
const toData = (given) => (given && typeof given === 'object' ? Buffer.alloc(given.bytes, given.fill) : given ?? null);

/** @param {GivenRecord} record */
const toRecord = ({ key, value, headers = [] }) => ({
  key: toData(key),
  value: toData(value),
  headers: headers.map(([name, data]) => /** @type {[string, Data]} */ ([name, toData(data)])),
});

/** @param {Buffer | null} data */
function shown(data) {
  if (!data || data.length <= SHOWN_BYTES_MAX) return data && `${data}`;
  const isMixed = !data.equals(Buffer.alloc(data.length, data[0]));
  return { fill: String.fromCharCode(data[0]), bytes: data.length, ...(isMixed && { mixed: true }) };
}

/** @param {StoredRecord} record */
const toJson = ({ topic, partition, offset, key, value, headers }) => ({
  topic, partition, offset, key: shown(key), value: shown(value),
  ...(headers.length > 0 && { headers: headers.map(([name, data]) => [name, shown(data)]) }),
});

/** @param {Delivery} delivery */
const deliveryToJson = (delivery) => ({ ...toJson(delivery), delivery_count: delivery.deliveryCount });

/** @param {unknown} error */
function failure(error) {
  if (!(error instanceof CatamaranError)) throw error;
  return { error: { reason: error.reason, outcome: error.outcome, message: error.message, metadata: error.metadata } };
}

/** @type {Record<string, (command: any) => Promise<object | void>>} */
const commands = {
  async connect({ bootstrap, delivery_timeout_ms: deliveryTimeoutMs, security: given }) {
    const options = {
      security: given && {
        caFile: given.ca_file, serverName: given.server_name, certificateFile: given.certificate_file,
        keyFile: given.key_file, user: given.user, password: given.password,
        token: given.token_file && (() => readFile(given.token_file, 'utf8')),
      },
    };
    const producer = new Producer(bootstrap, { ...options, deliveryTimeoutMs });
    client = { bootstrap, options, admin: new Admin(bootstrap, options), producer };
  },

  async create_topic({ topic, partitions, replication_factor: replicationFactor, configs }) {
    await client.admin.createTopic(topic, { partitions, replicationFactor, configs });
  },

  delete_topic: ({ topic }) => client.admin.deleteTopic(topic),

  add_partitions: async ({ topic, partitions }) => void await client.admin.addPartitions(topic, partitions),

  describe_topic: async ({ topic }) => ({ partitions: (await client.admin.describeTopic(topic)).partitions.length }),

  call: async ({ method, request }) => ({ response: withBase64(await client.admin.call(method, withBuffers(request))) }),

  list_topics: async () => ({ topics: (await client.admin.listTopics()).map(({ name }) => name) }),

  /** @param {{ topic: string, partition?: number, records: GivenRecord[], forget?: boolean }} _ */
  async send({ topic, partition, records, forget }) {
    for (const record of records) {
      await client.producer.ready();
      const result = client.producer.send(topic, { partition, ...toRecord(record) });
      if (!forget) results.push(result.catch(failure));
    }
  },

  async flush() {
    return { results: await Promise.all(results.splice(0)), ...await client.producer.flush().then(() => ({}), failure) };
  },

  close_producer: () => client.producer.close(),

  defaults: async () => ({ poll_interval_max_ms: POLL_INTERVAL_MS_DEFAULT }),

  async subscribe({
    reader, group, topics, instance_id: instanceId, session_timeout_ms: sessionTimeoutMs,
    poll_interval_max_ms: intervalMs, on_gap: hasHandler,
  }) {
    gaps[reader] = [];
    readers[reader] = new Consumer(client.bootstrap, group, topics, {
      ...client.options, instanceId, sessionTimeoutMs, pollIntervalMaxMs: intervalMs === 0 ? Infinity : intervalMs,
      onGap: !hasHandler ? undefined : ({ topic, partition, cause, position, resumes_at }) => (
        gaps[reader].push({ topic, partition, cause: cause.replace('CAUSE_', '').toLowerCase(), position, resumes_at })),
    });
  },

  async read({ reader, count, timeout_ms: timeoutMs, commit = true }) {
    const deadline = performance.now() + timeoutMs;
    const records = [];
    try {
      while (records.length < count) {
        const record = await readers[reader].poll({ timeoutMs: Math.max(0, Math.ceil(deadline - performance.now())) });
        if (!record) break;
        records.push(toJson(record));
      }
    } catch (error) {
      return { ...(records.length > 0 && { records }), gaps: gaps[reader].splice(0), ...failure(error) };
    }
    const failed = commit && await readers[reader].commit().catch(failure);
    return { records, gaps: gaps[reader].splice(0), ...(failed && { commit_error: failed.error }) };
  },

  commit: ({ reader }) => readers[reader].commit(),

  close_reader: ({ reader }) => readers[reader].close(),

  async open_writer({ writer, name }) {
    const { sequence, state } = writers[writer] = await openWriter(client.bootstrap, name, client.options);
    return { sequence, state: `${state}` };
  },

  /** @param {{ writer: string, records: any[], state?: string, progress?: { group: string, offsets: any[] } }} _ */
  async transact({ writer, records, state, progress: given }) {
    const progress = given && {
      group: given.group, partitions: given.offsets.map((one) => ({ ...one, firstOffset: one.first_offset })),
    };
    const written = await writers[writer].transact(records.map((one) => ({ ...one, ...toRecord(one) })), { progress, state });
    const partitions = written.map(({ topic, partition, firstOffset, lastOffset }) => (
      { topic, partition, first_offset: firstOffset, last_offset: lastOffset }));
    return { sequence: writers[writer].sequence, partitions };
  },

  async start_copy({ copier, group, from, to, session_timeout_ms: sessionTimeoutMs }) {
    const stop = new AbortController();
    const ended = processRecords(client.bootstrap, group, from,
      (records) => records.map(({ key, value }) => ({ topic: to, key, value })),
      { ...client.options, sessionTimeoutMs, signal: stop.signal });
    copiers[copier] = { stop, ended: ended.catch(failure) };
  },

  stop_copy({ copier }) {
    copiers[copier].stop.abort();
    return copiers[copier].ended;
  },

  list_transactions: async () => (
    { ids: (await client.admin.listTransactions({ includeFinished: true })).map(({ id }) => id) }),

  describe_transaction: ({ id }) => client.admin.describeTransaction(id).then(({ state, sequence }) => ({ state, sequence })),

  abort_transaction: ({ id }) => client.admin.abortTransaction(id),

  create_queue: async ({ queue, topics, configs }) => void await client.admin.createQueue(queue, topics, { configs }),

  list_queues: async () => ({ queues: (await client.admin.listQueues()).map(({ name }) => name) }),

  async describe_queue({ queue }) {
    const { topics, counts: { waiting, locked, delayed, dying, dead } } = await client.admin.describeQueue(queue);
    return { topics, waiting, locked, delayed, dying, dead };
  },

  delete_queue: ({ queue }) => client.admin.deleteQueue(queue),

  reset_queue: ({ queue, topic, partition, offset }) => client.admin.resetQueue(queue, [{ topic, partition, offset }]),

  redrive_queue: async ({ queue }) => ({ records: (await client.admin.redriveQueue(queue)).records }),

  async open_queue({ worker, queue, topics, max_unsettled: maxUnsettled, processing_timeout_ms: processingTimeoutMs }) {
    const options = { ...client.options, topics, maxUnsettled, processingTimeoutMs };
    workers[worker] = { consumer: new QueueConsumer(client.bootstrap, queue, options), taken: [] };
  },

  async take({ worker, count, timeout_ms: timeoutMs }) {
    const { consumer, taken } = workers[worker];
    const deadline = performance.now() + timeoutMs;
    const before = taken.length;
    while (taken.length < before + count) {
      const delivery = await consumer.poll({ timeoutMs: Math.max(0, Math.ceil(deadline - performance.now())) });
      if (!delivery) break;
      taken.push(delivery);
    }
    return { records: taken.slice(before).map(deliveryToJson) };
  },

  settle({ worker, delivery: index, outcome, duration_ms: durationMs, reason }) {
    const delivery = workers[worker].taken[index];
    if (outcome === 'release') return delivery.release({ delayMs: durationMs, reason });
    if (outcome === 'reject') return delivery.reject(reason);
    return outcome === 'extend' ? delivery.extend(durationMs) : delivery.accept();
  },

  close_queue: ({ worker }) => workers[worker].consumer.close(),

  async start_handler({ worker, queue, concurrency, processing_timeout_ms: processingTimeoutMs }) {
    const stop = new AbortController();
    /** @type {object[]} */
    const records = [];
    /** @type {object[]} */
    const lost = [];
    const finish = new AbortController();
    const ended = processQueue(client.bootstrap, queue, async (delivery) => {
      records.push(deliveryToJson(delivery));
      if (`${delivery.value}` === 'fail') throw new Error('the handler failed');
      if (`${delivery.value}` === 'reject') throw new RejectError('the handler rejected');
      if (`${delivery.value}` === 'slow') await sleep(SLOW_MS);
      if (`${delivery.value}` === 'panic') throw new RangeError('the handler panicked');
      while (`${delivery.value}`.startsWith('hold') && !finish.signal.aborted) {
        await sleep(HOLD_MS, null, { signal: delivery.signal }).catch((error) => {
          lost.push(deliveryToJson(delivery));
          throw error;
        });
      }
    }, { ...client.options, concurrency, processingTimeoutMs, signal: stop.signal });
    handlers[worker] = {
      stop, finish: () => finish.abort(), notes: { records, lost }, ended: ended.then(() => ({ records }), failure),
    };
  },

  async watch_handler({ worker, stop, finish }) {
    if (stop) handlers[worker].stop.abort();
    if (finish) handlers[worker].finish();
    return handlers[worker].notes;
  },

  stop_handler({ worker }) {
    handlers[worker].stop.abort();
    return handlers[worker].ended;
  },
};

// Nothing is closed at the end: clients that nobody waits for let the process end.
for await (const line of createInterface({ input: process.stdin })) {
  const command = JSON.parse(line);
  console.log(JSON.stringify(await commands[command.do](command).catch(failure) ?? {}));
}

// `produce` and `consume`: for a program that needs one call, and no client that it must close.
/** @import { Bootstrap, ConsumeOptions, Data, NewRecord, Place, ProduceOptions, StoredRecord } from '../index.js' */
/** @import { PartitionResult } from './messages.js' */
import { setTimeout as sleep } from 'node:timers/promises';
import { Backoff, Brokers } from './brokers.js';
import { integer, text } from './checks.js';
import { Consumer } from './consumer.js';
import { CatamaranError, fromMessage } from './errors.js';

const STATUS_NAMES = ('OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS '
  + 'PERMISSION_DENIED RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE '
  + 'DATA_LOSS UNAUTHENTICATED').split(' ');

/** @param {Data | undefined} data */
const toBytes = (data) => (data == null ? undefined : Buffer.from(data));

/** @param {NewRecord} record */
const toMessage = ({ key, value, headers = [] }) => ({
  key: toBytes(key), value: toBytes(value),
  headers: headers.map(([name, data]) => ({ key: name, value: toBytes(data) })),
});

/**
 * Both functions also take an address as gRPC's libraries do: with a scheme, or without the port 443.
 * @param {Bootstrap} address
 */
function toBootstrap(address) {
  if (typeof address !== 'string') return address;
  const bare = address.replace(/^(dns|ipv4|ipv6):\/*(?!\d+$)/, '');
  return /:\d+\s*$|^$/.test(bare) ? bare : `${bare}:443`;
}

/**
 * Both functions report a failed call as gRPC's libraries do, with `code` and `details`.
 * @param {unknown} error
 */
function withStatus(error) {
  if (!(error instanceof CatamaranError)) return error;
  const { code = STATUS_NAMES.indexOf('UNAVAILABLE'), message } = error;
  return Object.assign(error, { code, details: message, message: `${code} ${STATUS_NAMES[code]}: ${message}` });
}

/**
 * Sends one request, not a session: that would leave a new producer id in the partitions with each call, and
 * wouldn't store the records of a partition as one batch. So only what surely wasn't stored is sent again.
 * @param {Bootstrap} address
 * @param {string} topic
 * @param {NewRecord[]} records
 * @param {ProduceOptions} options
 */
export async function produce(address, topic, records, options = {}) {
  const deadline = performance.now() + integer('timeoutMs', options.timeoutMs ?? 30_000, 1);
  const request = { topic: text('topic', topic), records: records.map(toMessage) };
  const brokers = new Brokers(toBootstrap(address), options);
  const change = { doubt: `The records for ${topic} might have been stored.`, isRepeatable: false };
  const call = async (/** @type {object} */ fields) => {
    const leftMs = deadline - performance.now();
    return (await brokers.call('ProducerService/Produce', { ...request, ...fields }, leftMs, change)).results;
  };

  /** @type {(result: PartitionResult) => Promise<void>} */
  async function retry(result) {
    const backoff = new Backoff();
    const fields = { partition: result.partition, records: result.record_indexes.map((i) => request.records[i]) };
    while (result.error && fromMessage(result.error).retriable) {
      const pauseMs = backoff.pauseAfter(fromMessage(result.error), 1);
      if (performance.now() + pauseMs >= deadline) return;
      await sleep(pauseMs);
      const [{ receipt, error }] = await call(fields).catch(({ reason, message, code, metadata }) => (
        [{ receipt: null, error: { reason, message, code, metadata, retry_delay_ms: 0 } }]));
      Object.assign(result, { receipt, error });
    }
  }

  try {
    const results = await call({}).catch((error) => { throw withStatus(error); });
    await Promise.all(results.map(retry));
    /** @type {Place[]} */
    const places = [];
    for (const { partition, record_indexes: indexes, receipt, error } of results) {
      // The other partitions might have stored their records.
      if (error) throw Object.assign(fromMessage(error), { results });
      indexes.forEach((index, i) => { places[index] = { partition, offset: (receipt?.base_offset ?? 0) + i }; });
    }
    return places;
  } finally {
    brokers.close();
  }
}

/**
 * @param {Bootstrap} address
 * @param {string} group
 * @param {string[]} topics
 * @param {ConsumeOptions} options
 * @returns {AsyncGenerator<StoredRecord, void, void>}
 */
export async function* consume(address, group, topics, options = {}) {
  try {
    yield* new Consumer(toBootstrap(address), group, topics, options);
  } catch (error) {
    throw withStatus(error);
  }
}

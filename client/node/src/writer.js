// Stores records and commits offsets in transactions: all or nothing, and exactly once.
/** @import { Bootstrap, Data, Progress, Write, Writer as PublicWriter, WriterOptions, Written } from '../index.js' */
import { Brokers } from './brokers.js';
import { choice, integer, invalid, text } from './checks.js';
import { CatamaranError } from './errors.js';
import { COMPRESSIONS } from './producer.js';
import { encode } from './wire.js';

const METHOD = 'TransactionService/Transact';

/** @param {Data | undefined} data protobufjs would read a string as base64 */
function toBytes(data) {
  if (typeof data === 'string') return Buffer.from(data);
  if (data == null || data instanceof Uint8Array) return data ?? undefined;
  throw invalid('a key, value or state of the type', typeof data, 'a string, a Buffer or a Uint8Array');
}

/** @type {(name: string, value: number | undefined) => number | undefined} */
const optional64 = (name, value) => (value == null ? undefined : integer(name, value, 0, Number.MAX_SAFE_INTEGER));

/** @param {Write} write */
const toWrite = ({ topic, partition, key, value, headers = [], timestamp }) => ({
  topic: text('topic', topic),
  partition: partition == null ? undefined : integer('partition', partition, 0),
  record: {
    key: toBytes(key),
    value: toBytes(value),
    headers: headers.map(([name, data]) => ({ key: text("a header's name", name), value: toBytes(data) })),
    timestamp_ms: optional64('timestamp', timestamp == null ? undefined : +timestamp),
  },
});

/** @param {Progress} progress */
const toProgress = ({ group, partitions, memberId = '', memberEpoch = 0 }) => ({
  group: text('group', group),
  member_id: text('memberId', memberId),
  member_epoch: integer('memberEpoch', memberEpoch, 0),
  partitions: partitions.map(({ topic, partition, offset, firstOffset, topicId, leaderEpoch = -1 }) => ({
    first_offset: optional64('firstOffset', firstOffset),
    next: {
      topic: text('topic', topic),
      topic_id: toBytes(topicId),
      partition: integer('partition', partition, 0),
      offset: integer('offset', offset, 0, Number.MAX_SAFE_INTEGER),
      leader_epoch: integer('leaderEpoch', leaderEpoch, -1),
    },
  })),
});

/** @param {CatamaranError} error */
const isReplaced = ({ reason, metadata }) => reason === 'VERSION_MISMATCH' && 'last_sequence' in metadata;

/**
 * @param {string} writer
 * @param {number} sequence
 */
const committedByOther = (writer, sequence) => new CatamaranError('VERSION_MISMATCH',
  `Another instance of writer ${writer} has committed the same content as transaction ${sequence}. Stop one of them.`,
  { metadata: { writer, last_sequence: `${sequence}` } });

class Writer {
  #brokers;
  #settings;
  #timeoutMs;
  #last;
  #isBusy = false;
  /** @type {Uint8Array | undefined} the request that might be committed */
  #inDoubt;
  /** @type {CatamaranError | undefined} once set, the writer sends nothing */
  #replaced;

  /**
   * @param {Brokers} brokers
   * @param {{ writer: string, compression: number }} settings
   * @param {number} timeoutMs
   * @param {{ sequence: number, state: Buffer }} last
   */
  constructor(brokers, settings, timeoutMs, last) {
    this.#brokers = brokers;
    this.#settings = settings;
    this.#timeoutMs = timeoutMs;
    this.#last = last;
  }

  get sequence() {
    return this.#last.sequence;
  }

  get state() {
    return Buffer.from(this.#last.state);
  }

  /**
   * @param {Iterable<Write>} records
   * @param {{ progress?: Progress, state?: string | Uint8Array, timeoutMs?: number }} options
   * @returns {Promise<Written[]>}
   */
  async transact(records, { progress, state, timeoutMs = this.#timeoutMs } = {}) {
    if (this.#isBusy) throw new Error('a writer takes one transaction at a time');
    if (this.#replaced) throw this.#replaced;
    integer('timeoutMs', timeoutMs, 1);
    const next = { sequence: this.sequence + 1, state: Buffer.from(toBytes(state) ?? this.#last.state) };
    const [request] = encode(METHOD, {
      ...this.#settings, ...next, records: Array.from(records, toWrite), progress: progress && toProgress(progress),
    });
    const doubt = `Transaction ${next.sequence} of writer ${this.#settings.writer} might have been committed. `
      + 'Send the same content again, or open the writer again and continue from its state.';
    if (this.#inDoubt && Buffer.compare(this.#inDoubt, request) !== 0) {
      throw new CatamaranError('OUTCOME_UNKNOWN', `${doubt} This call has other content, and wasn't sent.`);
    }
    this.#isBusy = true;
    try {
      // Any other number leaves the doubt: after a lost attempt of this writer, another instance might have continued,
      // or the name might have been forgotten.
      /** @param {CatamaranError} error */
      const endsDoubt = (error) => isReplaced(error) && Number(error.metadata.last_sequence) === next.sequence;
      const exactlyOnce = { isInDoubt: !!this.#inDoubt, endsDoubt };
      const { partitions, duplicate } = await this.#brokers.call(METHOD, [request], timeoutMs, { doubt, exactlyOnce });
      if (duplicate && !exactlyOnce.isInDoubt) throw committedByOther(this.#settings.writer, next.sequence);
      this.#last = next;
      this.#inDoubt = undefined;
      this.#brokers.learn();
      return partitions.map(({ topic, partition, first_offset: firstOffset, last_offset: lastOffset }) => (
        { topic, partition, firstOffset, lastOffset }));
    } catch (error) {
      if (!(error instanceof CatamaranError)) throw error;
      if (isReplaced(error)) this.#replaced = error;
      if (error.outcome === 'unknown') this.#inDoubt = request;
      throw error;
    } finally {
      this.#isBusy = false;
    }
  }

  async close() {
    this.#brokers.close();
  }
}

/**
 * @param {Bootstrap} bootstrap
 * @param {string} name
 * @param {WriterOptions} options
 * @returns {Promise<PublicWriter>}
 */
export async function openWriter(bootstrap, name, options = {}) {
  const timeoutMs = integer('timeoutMs', options.timeoutMs ?? 30_000, 1);
  const writer = text('name', name);
  const compression = choice('compression', options.compression ?? 'none', COMPRESSIONS);
  const brokers = new Brokers(bootstrap, options);
  try {
    const last = await brokers.call('TransactionService/GetWriter', { writer }, timeoutMs);
    brokers.learn();
    return new Writer(brokers, { writer, compression }, timeoutMs, last);
  } catch (error) {
    brokers.close();
    throw error;
  }
}

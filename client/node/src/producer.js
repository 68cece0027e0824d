// Stores records: runs one Session for each topic, and bounds their memory.
/** @import { Bootstrap, Place, ProducerOptions, ProducerRecord } from '../index.js' */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Brokers } from './brokers.js';
import { choice, integer, text } from './checks.js';
import { CatamaranError, warner } from './errors.js';
import { Link, OUTAGE_MS, TICK_MS } from './link.js';
import { join, RecordEncoder } from './records.js';
import { Session } from './session.js';
import { encodeSend } from './wire.js';

const ACKS = { leader: 2, all: 3 };
export const COMPRESSIONS = { none: 0, gzip: 2, snappy: 3, lz4: 4, zstd: 5 };
const RECORD_OVERHEAD_BYTES = 256; // about what its promise and its entry take
const ACKNOWLEDGE_MS_MAX = 10_000; // then the broker ends the stream, and another one can try
const IDLE_MS_MAX = 300_000; // then a topic's session ends
const BUSY_MS_MAX = 10; // then `ready` gives the event loop a turn, without which nothing is sent

/**
 * @typedef {object} Delivery
 * @property {Buffer} slab
 * @property {number} start
 * @property {number} size
 * @property {number | undefined} keyHash
 * @property {number} number counts the records of the producer
 * @property {Promise<Place>} promise
 * @property {(place: Place) => void} resolve
 * @property {(error: CatamaranError) => void} reject
 *
 * @typedef {object} Sender
 * @property {RecordEncoder} encoder
 * @property {Session<Delivery>} session
 * @property {Link<'ProducerService/ProduceSession'>} link
 * @property {number} usedAt
 * @property {boolean} isDue whether it's about to send
 * @property {NodeJS.Timeout} [linger]
 */

const RESOLVED = Promise.resolve();
const ignore = () => {};

export class Producer {
  #brokers;
  #limits;
  #settings;
  #bufferBytes;
  #warn;
  /** @type {Map<string, Sender>} */
  #senders = new Map();
  /** @type {NodeJS.Timeout | undefined} runs while there are senders, and holds the process while records wait */
  #ticker;
  #sent = 0;
  #pending = 0;
  #pendingBytes = 0;
  #busySince = Infinity; // when the first record came in this turn of the event loop
  /** @type {(() => void)[]} */
  #awaitingRoom = [];
  /** @type {Set<{ below: number, left: number, resolve: () => void }>} */
  #flushes = new Set();
  /** @type {Promise<void> | undefined} */
  #closed;

  /**
   * @param {Bootstrap} bootstrap
   * @param {ProducerOptions} options
   */
  constructor(bootstrap, options = {}) {
    const {
      acks = 'all', compression = 'none', lingerMs = 5, batchBytes = 256 << 10, bufferBytes = 64 << 20,
      deliveryTimeoutMs = 120_000,
    } = options;
    this.#limits = {
      lingerMs: integer('lingerMs', lingerMs, 0),
      batchBytes: integer('batchBytes', batchBytes, 1),
      deliveryTimeoutMs: integer('deliveryTimeoutMs', deliveryTimeoutMs, 1),
    };
    this.#settings = {
      acks: choice('acks', acks, ACKS),
      compression: choice('compression', compression, COMPRESSIONS),
      timeout_ms: Math.ceil(Math.min(ACKNOWLEDGE_MS_MAX, deliveryTimeoutMs / 4)),
      notices: true,
    };
    this.#bufferBytes = integer('bufferBytes', bufferBytes, 1, Number.MAX_SAFE_INTEGER);
    this.#warn = warner(options.onWarning);
    this.#brokers = new Brokers(bootstrap, options);
  }

  /**
   * @param {string} topic
   * @param {ProducerRecord} record
   * @returns {Promise<Place>}
   */
  send(topic, record) {
    if (this.#closed) throw new Error('the producer is closed');
    if (typeof record !== 'object' || Array.isArray(record) || ArrayBuffer.isView(record)) {
      throw new TypeError('send takes one record, such as { key, value }');
    }
    const { partition } = record;
    if (partition !== undefined) integer('partition', partition, 0);
    const sender = this.#senders.get(topic) ?? this.#start(text('topic', topic));
    const { slab, start, size, keyHash } = sender.encoder.encode(record);
    /** @type {Delivery['resolve']} */
    let resolve = ignore;
    /** @type {Delivery['reject']} */
    let reject = ignore;
    /** @type {Promise<Place>} */
    const promise = new Promise((onStored, onFailed) => {
      resolve = onStored;
      reject = onFailed;
    });
    const delivery = { slab, start, size, keyHash, number: this.#sent++, promise, resolve, reject };
    if (this.#pendingBytes >= this.#bufferBytes) {
      const advice = "The record wasn't sent. Await ready() before each send().";
      this.#fail(topic, delivery, new CatamaranError('OVERLOADED', `The producer's buffer is full. ${advice}`));
      return promise;
    }
    if (this.#pending++ === 0) this.#ticker?.ref();
    this.#pendingBytes += size + RECORD_OVERHEAD_BYTES;
    sender.usedAt = performance.now();
    this.#busySince = Math.min(this.#busySince, sender.usedAt);
    sender.session.add(delivery, partition, sender.usedAt);
    this.#sendSoon(sender);
    return promise;
  }

  /** @returns {Promise<void>} */
  ready() {
    if (!this.#hasRoom) return new Promise((resolve) => { this.#awaitingRoom.push(resolve); });
    return performance.now() - this.#busySince > BUSY_MS_MAX ? nextTurn() : RESOLVED;
  }

  /** @returns {Promise<void>} */
  flush() {
    if (this.#pending === 0) return RESOLVED;
    for (const sender of this.#senders.values()) {
      sender.session.seal();
      this.#sendSoon(sender);
    }
    return new Promise((resolve) => { this.#flushes.add({ below: this.#sent, left: this.#pending, resolve }); });
  }

  /** @param {{ timeoutMs?: number }} options */
  close({ timeoutMs } = {}) {
    // Also for a second call, whose limit might be shorter.
    const timer = timeoutMs === undefined ? undefined
      : setTimeout(() => this.#stop(), integer('timeoutMs', timeoutMs, 0));
    this.#closed ??= this.flush().then(() => this.#stop());
    return this.#closed.finally(() => clearTimeout(timer));
  }

  /** The other half of the buffer is for callers that pass `ready` at the same time. */
  get #hasRoom() {
    return this.#pendingBytes < this.#bufferBytes / 2;
  }

  /** @param {string} topic */
  #start(topic) {
    /** @type {Session<Delivery>} */
    const session = new Session(topic, this.#limits, (delivery, result) => this.#settle(topic, delivery, result));
    let failsSince = Infinity; // the first stream that failed after the last answer
    const link = new Link(this.#brokers, 'ProducerService/ProduceSession', {
      isWanted: () => session.hasRecords,
      open: () => ({ open: { ...this.#settings, topic, resume: session.resume } }),
      onResponse: (response) => {
        session.onResponse(response);
        this.#sendSoon(sender);
        const isAnswer = response.message_id >= 0;
        if (isAnswer) failsSince = Infinity;
        return isAnswer;
      },
      onEnd: (failure) => {
        const now = performance.now();
        session.onEnd(failure, now);
        failsSince = failure && session.hasRecords ? Math.min(failsSince, now) : Infinity;
        if (!failure || now - failsSince <= OUTAGE_MS) return;
        this.#warn('outage', `Records for ${topic} can't be sent, and will be retried. Cause: ${failure.message}`);
      },
      aliveIntervalMs: () => session.aliveIntervalMs,
    });
    /** @type {Sender} */
    const sender = { encoder: new RecordEncoder(), session, link, usedAt: 0, isDue: false };
    this.#senders.set(topic, sender);
    this.#ticker ??= setInterval(() => this.#tick(), TICK_MS).unref();
    return sender;
  }

  /** @param {Sender} sender sends after this turn of the event loop, whose records then share their messages */
  #sendSoon(sender) {
    if (sender.isDue) return;
    sender.isDue = true;
    setImmediate(() => {
      const { session, link } = sender;
      const now = performance.now();
      sender.isDue = false;
      this.#busySince = Infinity;
      link.wake();
      for (let batch; (batch = session.take(now));) {
        const fields = { message_id: batch.id, partition: batch.partition, partition_count: batch.partitionCount };
        link.stream?.write(encodeSend(fields, join(batch.entries)));
      }
      const waitMs = session.lingersUntil - now;
      clearTimeout(sender.linger);
      if (waitMs > 0 && waitMs < Infinity) sender.linger = setTimeout(() => this.#sendSoon(sender), waitMs).unref();
    });
  }

  #tick() {
    const now = performance.now();
    for (const [topic, sender] of this.#senders) {
      const { session, link } = sender;
      link.tick();
      if (session.expire(now)) link.cancel();
      if (session.hasRecords) {
        this.#sendSoon(sender);
      } else if (now - sender.usedAt > IDLE_MS_MAX) {
        link.close();
        this.#senders.delete(topic);
      }
    }
    if (this.#senders.size > 0) return;
    clearInterval(this.#ticker);
    this.#ticker = undefined;
  }

  /**
   * @param {string} topic
   * @param {Delivery} delivery
   * @param {Place | CatamaranError} result
   */
  #settle(topic, delivery, result) {
    if (result instanceof CatamaranError) this.#fail(topic, delivery, result);
    else delivery.resolve(result);
    this.#pendingBytes -= delivery.size + RECORD_OVERHEAD_BYTES;
    if (--this.#pending === 0) this.#ticker?.unref();
    if (this.#awaitingRoom.length > 0 && this.#hasRoom) for (const resolve of this.#awaitingRoom.splice(0)) resolve();
    for (const flush of this.#flushes) {
      if (delivery.number >= flush.below || --flush.left > 0) continue;
      this.#flushes.delete(flush);
      flush.resolve();
    }
  }

  /**
   * A caller might look at the promise only much later. So a failure is a warning, not an unhandled rejection.
   * @param {string} topic
   * @param {Delivery} delivery
   * @param {CatamaranError} error
   */
  #fail(topic, { promise, reject }, error) {
    promise.catch(ignore);
    reject(error);
    this.#warn(error.reason, `Records for ${topic} failed with ${error.reason}: ${error.message}`);
  }

  #stop() {
    const error = new CatamaranError('DEADLINE_EXCEEDED', 'The producer was closed before it could send the record.');
    for (const { session, link, linger } of this.#senders.values()) {
      clearTimeout(linger);
      link.close();
      session.failAll(error);
    }
    clearInterval(this.#ticker);
    this.#brokers.close();
  }
}

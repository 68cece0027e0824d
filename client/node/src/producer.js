// Stores records: runs one Sender for each topic, and bounds their memory.
/** @import { Bootstrap, Place, ProducerOptions, ProducerRecord } from '../index.js' */
/** @import { Entry } from './batch.js' */
/** @import { Encoded } from './records.js' */
/** @import { Context } from './sender.js' */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Brokers } from './brokers.js';
import { choice, integer, invalid, text } from './checks.js';
import { CatamaranError, warner } from './errors.js';
import { checkAtExit, Failures, RecordPromise, recordsText } from './failures.js';
import { TICK_MS } from './link.js';
import { hashOfKey, measure, NO_SLAB } from './records.js';
import { Sender } from './sender.js';

const ACKS = { leader: 2, all: 3 };
export const COMPRESSIONS = { none: 0, gzip: 2, snappy: 3, lz4: 4, zstd: 5 };
const RECORD_OVERHEAD_BYTES = 256; // about what its promise and its entry take
const ACKNOWLEDGE_MS_MAX = 10_000; // then the broker ends the stream, and another one can try
const IDLE_MS_MAX = 300_000; // then a topic's sessions end
const BUSY_MS_MAX = 10; // then `ready` gives the event loop a turn, without which nothing is sent

/**
 * @typedef {object} Result
 * @property {RecordPromise} promise
 * @property {(result: Place | PromiseLike<Place>) => void} resolve
 *
 * @typedef {Entry & Encoded & Result} Delivery
 */

const RESOLVED = Promise.resolve();
const closedError = () => new CatamaranError('DEADLINE_EXCEEDED', 'The producer was closed before it could send the record.');

// A record has no executor and no `reject` of its own, since the garbage collector takes most of a producer's time.
/** @type {Result['resolve']} */
let lastResolve;
/** @param {Result['resolve']} resolve */
const keepResolve = (resolve) => { lastResolve = resolve; };

export class Producer {
  /** @type {Context} */
  #context;
  #bufferBytes;
  /** @type {Map<string, Sender<Delivery>>} */
  #senders = new Map();
  /** @type {NodeJS.Timeout | undefined} runs while there are senders, and holds the process while records wait */
  #ticker;
  #sent = 0;
  #pending = 0;
  #pendingBytes = 0;
  #chargedBytes = 0; // see #chargeOf
  #busySince = Infinity; // when the first record came in this turn of the event loop
  /** @type {(() => void)[]} */
  #awaitingRoom = [];
  /** @type {Set<{ below: number, left: number, resolve: () => void }>} */
  #flushes = new Set();
  #failures = new Failures();
  /** @type {Promise<void> | undefined} */
  #closed;

  /**
   * @param {Bootstrap} bootstrap
   * @param {ProducerOptions} options
   */
  constructor(bootstrap, options = {}) {
    const {
      acks = 'all', compression = 'none', lingerMs = 5, batchBytes, bufferBytes = 64 << 20, deliveryTimeoutMs = 120_000,
      writeToLeaders = true,
    } = options;
    if (typeof writeToLeaders !== 'boolean') throw invalid('writeToLeaders', writeToLeaders, 'true or false');
    const limits = {
      lingerMs: integer('lingerMs', lingerMs, 0),
      batchBytes: batchBytes === undefined ? undefined : integer('batchBytes', batchBytes, 1),
      deliveryTimeoutMs: integer('deliveryTimeoutMs', deliveryTimeoutMs, 1),
      writeToLeaders,
    };
    const settings = {
      acks: choice('acks', acks, ACKS),
      compression: choice('compression', compression, COMPRESSIONS),
      timeout_ms: Math.ceil(Math.min(ACKNOWLEDGE_MS_MAX, deliveryTimeoutMs / 4)),
      notices: true,
      unordered: true,
      report_layout: true,
    };
    this.#bufferBytes = integer('bufferBytes', bufferBytes, 1, Number.MAX_SAFE_INTEGER);
    this.#context = { brokers: new Brokers(bootstrap, options), limits, settings, warn: warner(options.onWarning) };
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
    const measured = measure(record);
    const { size, weight } = measured;
    const promise = new RecordPromise(keepResolve);
    const keyHash = partition === undefined ? hashOfKey(measured.key) : undefined;
    const number = this.#sent++;
    const delivery = { number, size, weight, partition, keyHash, slab: NO_SLAB, start: 0, promise, resolve: lastResolve };
    if (this.#chargedBytes >= this.#bufferBytes) {
      const advice = "The record wasn't sent. Await ready() before each send().";
      this.#fail(topic, delivery, new CatamaranError('OVERLOADED', `The producer's buffer is full. ${advice}`));
      return promise;
    }
    if (this.#pending++ === 0) this.#ticker?.ref();
    this.#pendingBytes += size + RECORD_OVERHEAD_BYTES;
    this.#chargedBytes += this.#chargeOf(size);
    const now = performance.now();
    if (this.#busySince === Infinity) {
      this.#busySince = now;
      setImmediate(() => { this.#busySince = Infinity; });
    }
    sender.add(delivery, now).write(measured, delivery);
    return promise;
  }

  /** @returns {Promise<void>} */
  ready() {
    if (!this.#hasRoom) return new Promise((resolve) => { this.#awaitingRoom.push(resolve); });
    return performance.now() - this.#busySince > BUSY_MS_MAX ? nextTurn() : RESOLVED;
  }

  /** @returns {Promise<void>} */
  flush() {
    return this.#awaitResults().then(() => this.#report());
  }

  /** @returns {Promise<void>} */
  #awaitResults() {
    if (this.#pending === 0) return RESOLVED;
    for (const sender of this.#senders.values()) sender.flush();
    return new Promise((resolve) => { this.#flushes.add({ below: this.#sent, left: this.#pending, resolve }); });
  }

  /** @param {{ timeoutMs?: number }} options */
  close({ timeoutMs } = {}) {
    // Also for a second call, whose limit might be shorter.
    const timer = timeoutMs === undefined ? undefined
      : setTimeout(() => this.#stop(), integer('timeoutMs', timeoutMs, 0));
    this.#closed ??= this.#awaitResults().then(() => this.#stop());
    return this.#closed.then(() => {
      clearTimeout(timer);
      checkAtExit(this.#describeLoss, false);
      this.#report();
    });
  }

  #report() {
    const error = this.#failures.report();
    if (error) throw error;
  }

  /** Records wait only if the process ends by force, as with `process.exit`. */
  #describeLoss = () => {
    const error = this.#failures.report();
    if (error) return `${error.reason}: ${error.message}`;
    return this.#pending > 0 ? `${recordsText(this.#pending)} might not have been stored.` : undefined;
  };

  /** The other half of the buffer is for callers that pass `ready` at the same time. */
  get #hasRoom() {
    return this.#pendingBytes < this.#bufferBytes / 2;
  }

  /**
   * What a record counts for OVERLOADED. A large one mustn't fail the callers that have passed `ready` with it.
   * @param {number} size
   */
  #chargeOf(size) {
    return Math.min(size + RECORD_OVERHEAD_BYTES, Math.ceil(this.#bufferBytes / 4));
  }

  /** @param {string} topic */
  #start(topic) {
    /** @type {Sender<Delivery>} */
    const sender = new Sender(topic, this.#context, (delivery, result) => this.#settle(topic, delivery, result));
    this.#senders.set(topic, sender);
    checkAtExit(this.#describeLoss, true);
    this.#ticker ??= setInterval(() => this.#tick(), TICK_MS).unref();
    return sender;
  }

  #tick() {
    for (const [topic, sender] of this.#senders) {
      sender.tick();
      if (performance.now() - sender.usedAt <= IDLE_MS_MAX || sender.hasRecords) continue;
      sender.close(closedError());
      this.#senders.delete(topic);
    }
    if (this.#senders.size > 0) return;
    clearInterval(this.#ticker);
    this.#ticker = undefined;
    checkAtExit(this.#describeLoss, !this.#failures.isEmpty);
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
    this.#chargedBytes -= this.#chargeOf(delivery.size);
    if (--this.#pending === 0) this.#ticker?.unref();
    if (this.#awaitingRoom.length > 0 && this.#hasRoom) for (const resolve of this.#awaitingRoom.splice(0)) resolve();
    if (this.#flushes.size === 0) return;
    for (const flush of this.#flushes) {
      if (delivery.number >= flush.below || --flush.left > 0) continue;
      this.#flushes.delete(flush);
      flush.resolve();
    }
  }

  /**
   * The warning is for a program that runs long without a `flush`.
   * @param {string} topic
   * @param {Delivery} delivery
   * @param {CatamaranError} error
   */
  #fail(topic, { promise, resolve }, error) {
    RecordPromise.expectFailure(promise, error, this.#failures);
    // Unlike Promise.reject, this lets the record's handlers run before a `flush` ends.
    resolve({ then: (_, reject) => /** @type {any} */ (reject)(error) });
    this.#context.warn(error.reason, `Records for ${topic} failed with ${error.reason}: ${error.message}`);
  }

  #stop() {
    for (const sender of this.#senders.values()) sender.close(closedError());
    this.#senders.clear();
    clearInterval(this.#ticker);
    this.#context.brokers.close();
  }
}

// Takes the records of a queue over a series of Receive streams, and lets the user settle each of them.
/** @import { Bootstrap, Delivery, QueueConsumerOptions } from '../index.js' */
/** @import { Failure } from './errors.js' */
/** @import { Delivery as DeliveryMessage, ReceiveResponse, Settlement } from './messages.js' */
import { Brokers } from './brokers.js';
import { integer, text } from './checks.js';
import { toStoredRecord } from './consumer.js';
import { CatamaranError, isFinal, warner } from './errors.js';
import { Link, OUTAGE_MS, SILENT_INTERVALS, TICK_MS } from './link.js';
import { Settlements } from './settlements.js';
import { encode } from './wire.js';

export const UNSETTLED_MAX = 10_000;
const METHOD = 'QueueService/Receive';
const [ACCEPT, RELEASE, REJECT, EXTEND, RETURN] = [1, 2, 3, 4, 5];
const DURATION_MS_MAX = 12 * 3_600_000;
const REASON_LENGTH_MAX = 256; // the broker keeps so many bytes
const QUEUE_SILENT_INTERVALS = 3; // fewer than on other streams, whose intervals are shorter
const CLOSE_MS_MAX = 15_000;
const CLOSED_REASON = 'The consumer was closed before it settled the record.';
const LOCK_LOST_MESSAGE = "The record's lock is lost, so another worker can get the record.";

/**
 * @typedef {object} Held a delivery that the user has
 * @property {string} receipt
 * @property {number} deliveredAt
 * @property {AbortController} lock
 */

/**
 * The user's listeners run later, since they can call the consumer.
 * @param {Held} held
 */
const loseLock = ({ lock }) => queueMicrotask(() => lock.abort(new CatamaranError('LOCK_LOST', LOCK_LOST_MESSAGE)));

/** @type {(name: string, ms: number | undefined) => number | undefined} */
const duration = (name, ms) => (ms === undefined ? ms : integer(name, ms, 0, DURATION_MS_MAX));

/**
 * The way through a Buffer replaces half a surrogate pair, which protobufjs would encode as invalid UTF-8.
 * @param {string} reason
 */
const shortened = (reason) => `${Buffer.from(text('reason', reason).slice(0, REASON_LENGTH_MAX))}`;

/**
 * For worker.js.
 * @type {(consumer: QueueConsumer) => { isInHand(delivery: Delivery): boolean, warn(cause: string, what: string): void }}
 */
export let internalsOf;

export class QueueConsumer {
  static {
    internalsOf = (consumer) => ({ isInHand: (delivery) => consumer.#inHand.has(delivery), warn: consumer.#warn });
  }

  #brokers;
  #link;
  #settings;
  #signal;
  #warn;
  #ticker;
  #settlements = new Settlements();
  /** @type {{ message: DeliveryMessage, deliveredAt: number }[]} */
  #inbox = [];
  /** @type {Map<Delivery, Held>} what the user has and hasn't settled */
  #inHand = new Map();
  /** @type {Set<Delivery>} those of them that came on earlier streams, which the broker doesn't count */
  #inherited = new Set();
  #maxUnsettled;
  #credit = 0; // of the current stream
  /** @type {Set<() => void>} each ends the wait of a `poll`, oldest first */
  #wakers = new Set();
  #aliveIntervalMs = 0; // 0: the current stream has had no response
  #workedAt = performance.now(); // when the consumer last had a working stream
  #isFlushDue = false;
  #isDraining = false;
  /** @type {Promise<void> | undefined} */
  #closed;
  /** @type {(() => void) | undefined} ends the wait of `close` */
  #onStopped;
  /** @type {CatamaranError | undefined} a broker has refused the consumer */
  #error;

  /**
   * @param {Bootstrap} bootstrap
   * @param {string} queue
   * @param {QueueConsumerOptions} options
   */
  constructor(bootstrap, queue, options = {}) {
    this.#settings = {
      queue: text('queue', queue),
      topics: [options.topics ?? []].flat().map((topic) => text('topic', topic)),
      processing_timeout_ms: duration('processingTimeoutMs', options.processingTimeoutMs),
      resumes: true,
    };
    this.#maxUnsettled = integer('maxUnsettled', options.maxUnsettled ?? 1, 1, UNSETTLED_MAX);
    const warn = warner(options.onWarning);
    this.#warn = (/** @type {string} */ cause, /** @type {string} */ what) => warn(cause, `Queue ${queue}: ${what}`);
    this.#brokers = new Brokers(bootstrap, options);
    /** @type {Link<typeof METHOD>} */
    const link = new Link(this.#brokers, METHOD, {
      isWanted: () => true,
      open: () => this.#open(),
      onResponse: (response) => this.#onResponse(response),
      onEnd: (failure, isLoginHopeless) => this.#onEnd(failure, isLoginHopeless),
      aliveIntervalMs: () => this.#aliveIntervalMs * QUEUE_SILENT_INTERVALS / SILENT_INTERVALS,
    });
    this.#link = link;
    this.#ticker = setInterval(() => this.#tick(), TICK_MS).unref();
    this.#signal = options.signal;
    this.#signal?.addEventListener('abort', this.#drain);
    if (this.#signal?.aborted) void this.close();
    else link.wake();
  }

  /** @returns {AsyncGenerator<Delivery, void, void>} */
  async* [Symbol.asyncIterator]() {
    try {
      for (let delivery; (delivery = await this.poll());) yield delivery;
    } finally {
      await this.close();
    }
  }

  /**
   * @param {{ timeoutMs?: number }} options
   * @returns {Promise<Delivery | undefined>}
   */
  async poll({ timeoutMs } = {}) {
    const deadline = timeoutMs === undefined ? Infinity : performance.now() + integer('timeoutMs', timeoutMs, 0);
    for (;;) {
      if (this.#error) throw this.#error;
      const next = this.#inbox.shift();
      if (next) return this.#toDelivery(next.message, next.deliveredAt);
      if (this.#isDraining || !await this.#waitForNews(deadline)) return undefined;
    }
  }

  close() {
    if (this.#closed) return this.#closed;
    this.#drain();
    for (const held of this.#inHand.values()) {
      loseLock(held);
      this.#settlements.add({ receipt: held.receipt, outcome: RELEASE, reason: CLOSED_REASON });
    }
    this.#inHand.clear();
    this.#closed = new Promise((resolve) => {
      const timer = setTimeout(() => {
        this.#warn('close', 'no broker confirmed that the consumer has closed. Some records might be delivered again.');
        this.#stop();
      }, CLOSE_MS_MAX);
      this.#onStopped = () => resolve(clearTimeout(timer));
    });
    if (this.#error) this.#stop();
    else this.#flush();
    return this.#closed;
  }

  /** @param {number} deadline returns false if it has come */
  #waitForNews(deadline) {
    return new Promise((resolve) => {
      const end = (hasNews = true) => {
        clearTimeout(timer);
        this.#wakers.delete(end);
        this.#holdProcess();
        resolve(hasNews);
      };
      const timer = deadline < Infinity ? setTimeout(end, Math.max(0, deadline - performance.now()), false) : undefined;
      this.#wakers.add(end);
      this.#holdProcess();
    });
  }

  #wake(count = Infinity) {
    let left = count;
    for (const wake of this.#wakers) {
      if (left-- === 0) return;
      wake();
    }
  }

  /** The ticker keeps the process alive while the user waits for something. */
  #holdProcess() {
    if (this.#wakers.size > 0 || !this.#settlements.isEmpty) this.#ticker.ref();
    else this.#ticker.unref();
  }

  /** The broker renews the locks that this names. Unconfirmed settlements need no renewal: they are sent next. */
  #open() {
    this.#credit = this.#wantedCredit();
    const held = [...this.#inHand.values()].filter(({ lock }) => !lock.signal.aborted)
      .map(({ receipt, deliveredAt }) => ({ receipt, held_ms: Math.round(performance.now() - deliveredAt) }));
    return { open: { ...this.#settings, credit: { records: this.#credit }, held } };
  }

  #wantedCredit() {
    return this.#isDraining ? 0 : this.#maxUnsettled - this.#inherited.size;
  }

  /**
   * @param {DeliveryMessage} message
   * @param {number} deliveredAt
   */
  #toDelivery(message, deliveredAt) {
    const { receipt } = message;
    const lock = new AbortController();
    const settle = (/** @type {number} */ outcome, fields = {}) => this.#settle(delivery, { receipt, outcome, ...fields });
    /** @type {Delivery} */
    const delivery = {
      ...toStoredRecord(message, message.record),
      deliveryCount: message.delivery_count,
      get signal() { return lock.signal; }, // Node creates it only on demand
      accept: () => settle(ACCEPT),
      release: ({ delayMs, reason = '' } = {}) => (
        settle(RELEASE, { duration_ms: duration('delayMs', delayMs), reason: shortened(reason) })),
      reject: (reason = '') => settle(REJECT, { reason: shortened(reason) }),
      extend: (durationMs) => settle(EXTEND, { duration_ms: duration('durationMs', durationMs) }),
    };
    this.#inHand.set(delivery, { receipt, deliveredAt, lock });
    return delivery;
  }

  /**
   * @param {Delivery} delivery
   * @param {Settlement} settlement
   */
  #settle(delivery, settlement) {
    if (settlement.outcome !== EXTEND) {
      this.#inHand.delete(delivery);
      this.#inherited.delete(delivery);
    }
    /** @type {Promise<void>} */
    const result = new Promise((resolve, reject) => {
      if (this.#error || this.#closed) throw this.#error ?? new Error('the consumer is closed');
      this.#settlements.add(settlement, (error) => {
        const held = error?.reason === 'LOCK_LOST' && this.#inHand.get(delivery);
        if (held) loseLock(held);
        if (error) reject(error);
        else resolve();
      });
      if (!this.#isFlushDue) setImmediate(() => this.#flush());
      this.#isFlushDue = true;
    });
    // This also prevents an unhandled rejection.
    result.catch((error) => this.#warn(`settle ${error.reason}`,
      `offset ${delivery.offset} of ${delivery.topic}-${delivery.partition} wasn't settled: ${error.message}`));
    return result;
  }

  /** Gets no more records. The deliveries in hand can still be settled. */
  #drain = () => {
    if (this.#isDraining) return;
    this.#isDraining = true;
    this.#returnInbox();
    this.#flush();
    this.#wake();
  };

  /** @param {Set<string>} [receipts] absent: all */
  #returnInbox(receipts) {
    for (const one of this.#inbox.splice(0)) {
      const { receipt } = one.message;
      if (receipts && !receipts.has(receipt)) this.#inbox.push(one);
      else this.#settlements.add({ receipt, outcome: RETURN });
    }
  }

  /** Sends the credit and the settlements that wait, and continues closing. */
  #flush() {
    const { stream } = this.#link;
    this.#isFlushDue = false;
    if (stream && this.#credit !== this.#wantedCredit()) {
      this.#credit = this.#wantedCredit();
      stream.write(encode(METHOD, { credit: { records: this.#credit } }));
    }
    for (let message; stream && (message = this.#settlements.nextMessage());) stream.write(encode(METHOD, message));
    this.#holdProcess();
    if (!this.#closed || !this.#settlements.isEmpty) return;
    if (stream) stream.halfClose();
    else this.#stop();
  }

  #tick() {
    this.#link.tick();
    this.#settlements.tick(TICK_MS);
    this.#flush();
  }

  /** @param {ReceiveResponse} response */
  #onResponse({ alive, deliveries, settled, deleted, lost }) {
    if (alive) this.#aliveIntervalMs = alive.interval_ms;
    if (alive?.delay) {
      this.#warn(`delay ${alive.delay.reason}`, `some partitions deliver nothing at present. Cause: ${alive.delay.message}`);
    }
    if (deleted) {
      const name = `${deleted.topic}-${deleted.partition}`;
      this.#warn(`deleted ${name}`,
        `up to ${deleted.records} records of ${name} before offset ${deleted.before_offset} were deleted unfinished.`);
    }
    if (settled) this.#settlements.onSettled(settled);
    if (lost) {
      const receipts = new Set(lost.receipts);
      for (const held of this.#inHand.values()) if (receipts.has(held.receipt)) loseLock(held);
      this.#returnInbox(receipts); // that frees their credit
    }
    if (deliveries && !this.#closed) { // the half-close returns those that arrive while the consumer closes
      const deliveredAt = performance.now();
      for (const message of deliveries.deliveries) this.#inbox.push({ message, deliveredAt });
      if (this.#isDraining) this.#returnInbox();
      this.#wake(this.#inbox.length);
    }
    this.#flush();
    return !alive;
  }

  /**
   * @param {Failure | undefined} failure
   * @param {boolean} isLoginHopeless
   */
  #onEnd(failure, isLoginHopeless) {
    if (failure instanceof CatamaranError && (isLoginHopeless || isFinal(failure))) {
      this.#error = failure;
      this.#stop();
      return;
    }
    if (this.#aliveIntervalMs > 0) this.#workedAt = performance.now();
    if (failure && performance.now() - this.#workedAt > OUTAGE_MS) {
      this.#warn('outage', `can't receive records, and will retry. Cause: ${failure.message}`);
    }
    this.#aliveIntervalMs = 0;
    this.#inherited = new Set(this.#inHand.keys());
    this.#returnInbox(); // nothing renews their locks any more
    this.#settlements.onEnd(failure);
    this.#flush();
  }

  #stop() {
    clearInterval(this.#ticker);
    this.#signal?.removeEventListener('abort', this.#drain);
    this.#link.close();
    this.#brokers.close();
    this.#settlements.abandon(this.#error);
    this.#inHand.forEach(loseLock);
    this.#wake();
    this.#onStopped?.();
  }
}

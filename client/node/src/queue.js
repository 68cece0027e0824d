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
  /** @type {DeliveryMessage[]} */
  #inbox = [];
  /** @type {Map<Delivery, string>} what the user has and hasn't settled, with the receipts */
  #inHand = new Map();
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
      credit: { records: integer('maxUnsettled', options.maxUnsettled ?? 1, 1, UNSETTLED_MAX) },
      processing_timeout_ms: duration('processingTimeoutMs', options.processingTimeoutMs),
    };
    const warn = warner(options.onWarning);
    this.#warn = (/** @type {string} */ cause, /** @type {string} */ what) => warn(cause, `Queue ${queue}: ${what}`);
    this.#brokers = new Brokers(bootstrap, options);
    /** @type {Link<typeof METHOD>} */
    const link = new Link(this.#brokers, METHOD, {
      isWanted: () => true,
      open: () => ({ open: this.#settings }),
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
      const message = this.#inbox.shift();
      if (message) return this.#toDelivery(message);
      if (this.#isDraining || !await this.#waitForNews(deadline)) return undefined;
    }
  }

  close() {
    if (this.#closed) return this.#closed;
    this.#drain();
    for (const receipt of this.#inHand.values()) this.#settlements.add({ receipt, outcome: RELEASE, reason: CLOSED_REASON });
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

  /** @param {DeliveryMessage} message */
  #toDelivery(message) {
    const { receipt } = message;
    const settle = (/** @type {number} */ outcome, fields = {}) => this.#settle(delivery, { receipt, outcome, ...fields });
    /** @type {Delivery} */
    const delivery = {
      ...toStoredRecord(message, message.record),
      deliveryCount: message.delivery_count,
      accept: () => settle(ACCEPT),
      release: ({ delayMs, reason = '' } = {}) => (
        settle(RELEASE, { duration_ms: duration('delayMs', delayMs), reason: shortened(reason) })),
      reject: (reason = '') => settle(REJECT, { reason: shortened(reason) }),
      extend: (durationMs) => settle(EXTEND, { duration_ms: duration('durationMs', durationMs) }),
    };
    this.#inHand.set(delivery, receipt);
    return delivery;
  }

  /**
   * @param {Delivery} delivery
   * @param {Settlement} settlement
   */
  #settle(delivery, settlement) {
    if (settlement.outcome !== EXTEND) this.#inHand.delete(delivery);
    /** @type {Promise<void>} */
    const result = new Promise((resolve, reject) => {
      if (this.#error || this.#closed) throw this.#error ?? new Error('the consumer is closed');
      this.#settlements.add(settlement, (error) => (error ? reject(error) : resolve()));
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
    this.#settings.credit = { records: 0 };
    this.#link.stream?.write(encode(METHOD, { credit: this.#settings.credit }));
    this.#returnInbox();
    this.#flush();
    this.#wake();
  };

  #returnInbox() {
    for (const { receipt } of this.#inbox.splice(0)) this.#settlements.add({ receipt, outcome: RETURN });
  }

  /** Sends the settlements that wait, and continues closing. */
  #flush() {
    const { stream } = this.#link;
    this.#isFlushDue = false;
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
  #onResponse({ alive, deliveries, settled, deleted }) {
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
    if (deliveries && !this.#closed) { // the half-close returns those that arrive while the consumer closes
      this.#inbox.push(...deliveries.deliveries);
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
    this.#wake();
    this.#onStopped?.();
  }
}

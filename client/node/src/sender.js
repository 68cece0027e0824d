// Sends the records of one topic: runs a Router, with a Link for each of its routes. A Producer owns it.
/** @import { Place } from '../index.js' */
/** @import { Limits } from './backlog.js' */
/** @import { Entry } from './batch.js' */
/** @import { Brokers } from './brokers.js' */
/** @import { CatamaranError } from './errors.js' */
/** @import { Encoded } from './records.js' */
/** @import { Route } from './route.js' */
import { Link, OUTAGE_MS } from './link.js';
import { join } from './records.js';
import { Router } from './router.js';
import { encodeSend } from './wire.js';

const METHOD = 'ProducerService/ProduceSession';

/**
 * What all senders of a producer share.
 * @typedef {object} Context
 * @property {Brokers} brokers
 * @property {Limits & { writeToLeaders: boolean }} limits
 * @property {object} settings the fields of `open`
 * @property {(cause: string, text: string) => void} warn
 */

/** @template {Entry & Encoded} E */
export class Sender {
  /** When it last got a record. */
  usedAt = 0;
  #topic;
  #context;
  #router;
  /** @type {Map<Route<E>, Link<typeof METHOD>>} */
  #links = new Map();
  /** @type {NodeJS.Immediate | undefined} set while it's about to send */
  #soon;
  /** @type {NodeJS.Timeout | undefined} runs until the next batch is due */
  #timer;

  /**
   * @param {string} topic
   * @param {Context} context
   * @param {(entry: E, result: Place | CatamaranError) => void} settle runs exactly once for each record
   */
  constructor(topic, context, settle) {
    this.#topic = topic;
    this.#context = context;
    this.#router = new Router(topic, context.limits, settle);
  }

  get hasRecords() {
    return this.#router.hasRecords;
  }

  /**
   * Returns the encoder to which the caller must write the record at once.
   * @param {E} entry
   * @param {number} now
   */
  add(entry, now) {
    this.usedAt = now;
    this.#sendSoon();
    return this.#router.add(entry, now).encoder;
  }

  /** Sends the records so far without waiting for more. */
  flush() {
    this.#router.flush(performance.now());
    this.#sendSoon();
  }

  /** The owner calls this every TICK_MS. */
  tick() {
    for (const link of this.#links.values()) link.tick();
    for (const route of this.#router.expire(performance.now())) this.#links.get(route)?.cancel();
    this.#sendSoon();
  }

  /** @param {CatamaranError} error for the records that surely weren't stored */
  close(error) {
    clearImmediate(this.#soon);
    clearTimeout(this.#timer);
    for (const link of this.#links.values()) link.close();
    this.#router.failAll(error);
  }

  /** Sends after this turn of the event loop, whose records then share their messages. */
  #sendSoon() {
    this.#soon ??= setImmediate(() => this.#send());
  }

  #send() {
    const now = performance.now();
    const { routes } = this.#router;
    this.#soon = undefined;
    const nextAt = this.#router.flow(now, (route, { id, partition, entries }) => {
      this.#links.get(route)?.stream?.write(encodeSend({ message_id: id, partition }, join(entries)));
    });
    for (const route of routes) if (!this.#links.has(route)) this.#links.set(route, this.#linkFor(route));
    for (const [route, link] of this.#links) {
      if (!routes.has(route)) {
        link.close();
        this.#links.delete(route);
      } else if (route.hangsUp(now)) {
        link.hangUp();
      } else {
        link.wake();
      }
    }
    clearTimeout(this.#timer);
    if (nextAt < Infinity) this.#timer = setTimeout(() => this.#sendSoon(), nextAt - now).unref();
  }

  /** @param {Route<E>} route */
  #linkFor(route) {
    const { brokers, settings, warn } = this.#context;
    const topic = this.#topic;
    let failsSince = Infinity; // the first stream that failed after the last answer
    return new Link(brokers, METHOD, {
      isWanted: () => this.#router.routes.has(route) && route.wantsStream(performance.now()),
      address: () => route.begin(performance.now()),
      open: () => ({ open: { ...settings, topic, resume: route.session.resume } }),
      onResponse: (response) => {
        this.#sendSoon();
        this.#router.onResponse(route, response);
        const isAnswer = response.message_id >= 0;
        if (isAnswer) failsSince = Infinity;
        return isAnswer;
      },
      letsStay: ({ end }) => !!end && !end.use_another_broker,
      onEnd: (failure) => {
        const now = performance.now();
        const { isAwaited } = route;
        this.#sendSoon();
        this.#router.onEnd(route, failure, now);
        failsSince = failure && isAwaited && this.hasRecords ? Math.min(failsSince, now) : Infinity;
        if (!failure || now - failsSince <= OUTAGE_MS) return;
        warn('outage', `Records for ${topic} can't be sent, and will be retried. Cause: ${failure.message}`);
      },
      aliveIntervalMs: () => route.session.aliveIntervalMs,
    });
  }
}

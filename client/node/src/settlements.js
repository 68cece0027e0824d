// The unconfirmed settlements of a queue consumer over a series of streams, without sockets or a clock. Each one is
// sent until it's confirmed, fails permanently or runs out of time.
/** @import { CatamaranError, Failure } from './errors.js' */
/** @import { Settled, Settlement } from './messages.js' */
import { fromMessage, isFinal, outcomeUnknown } from './errors.js';

export const TIMEOUT_MS = 30_000;
export const MESSAGES_MAX = 8; // without an answer; further settlements wait, and then share a message
export const PER_MESSAGE_MAX = 1_000;
const NOT_CONFIRMED = 'No broker confirmed the settlement, so the record might be delivered again.';

/**
 * @typedef {object} Entry
 * @property {Settlement} settlement
 * @property {(error?: CatamaranError) => void} onResult
 * @property {number} ageMs
 * @property {boolean} wasSent
 * @property {Failure} [lastFailure]
 */

export class Settlements {
  /** @type {Set<Entry>} oldest first */
  #unconfirmed = new Set();
  /** @type {Set<Entry>} */
  #unsent = new Set();
  /** @type {Entry[]} until the next tick */
  #pausing = [];
  /** @type {Map<number, Entry[]>} without an answer, by id */
  #messages = new Map();
  #lastId = 0;

  get isEmpty() {
    return this.#unconfirmed.size === 0;
  }

  /**
   * @param {Settlement} settlement
   * @param {Entry['onResult']} onResult runs exactly once
   */
  add(settlement, onResult = () => {}) {
    const entry = { settlement, onResult, ageMs: 0, wasSent: false };
    this.#unconfirmed.add(entry);
    this.#unsent.add(entry);
  }

  /** Returns the next message for the current stream, if there is one. */
  nextMessage() {
    if (this.#unsent.size === 0 || this.#messages.size === MESSAGES_MAX) return undefined;
    const entries = [...this.#unsent].slice(0, PER_MESSAGE_MAX);
    for (const entry of entries) {
      entry.wasSent = true;
      this.#unsent.delete(entry);
    }
    this.#messages.set(++this.#lastId, entries);
    return { settle: { settle_id: this.#lastId, settlements: entries.map(({ settlement }) => settlement) } };
  }

  /** @param {Settled} settled */
  onSettled({ settle_id: id, failures }) {
    const errors = new Map(failures.map(({ index, error }) => [index, fromMessage(error)]));
    for (const [index, entry] of (this.#messages.get(id) ?? []).entries()) {
      const error = entry.lastFailure = errors.get(index);
      if (!error || isFinal(error)) this.#finish(entry, error);
      else this.#pausing.push(entry);
    }
    this.#messages.delete(id);
  }

  /**
   * The next stream gets all of them again.
   * @param {Failure | undefined} failure
   */
  onEnd(failure) {
    this.#messages.clear();
    this.#pausing = [];
    this.#unsent = new Set(this.#unconfirmed);
    for (const entry of this.#unconfirmed) entry.lastFailure = failure;
  }

  /** @param {number} elapsedMs since the last tick */
  tick(elapsedMs) {
    for (const entry of this.#pausing.splice(0)) if (this.#unconfirmed.has(entry)) this.#unsent.add(entry);
    for (const entry of this.#unconfirmed) {
      entry.ageMs += elapsedMs;
      if (entry.ageMs >= TIMEOUT_MS) this.#finish(entry, outcomeUnknown(NOT_CONFIRMED, entry.lastFailure));
    }
  }

  /**
   * No further stream comes.
   * @param {CatamaranError | undefined} error absent if the time for closing is over
   */
  abandon(error) {
    for (const entry of this.#unconfirmed) {
      this.#finish(entry, error && !entry.wasSent ? error : outcomeUnknown(NOT_CONFIRMED, error ?? entry.lastFailure));
    }
  }

  /**
   * @param {Entry} entry
   * @param {CatamaranError | undefined} error
   */
  #finish(entry, error) {
    this.#unsent.delete(entry);
    if (this.#unconfirmed.delete(entry)) entry.onResult(error);
  }
}

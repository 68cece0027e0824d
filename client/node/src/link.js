// Keeps a stream open for a core: notices a silent broker, and opens the next stream at another one.
/** @import { Address } from './address.js' */
/** @import { Brokers } from './brokers.js' */
/** @import { Call } from './call.js' */
/** @import { Failure } from './errors.js' */
/** @import { Method, Responses } from './messages.js' */
import { Backoff, SILENCE_MS, SILENCE_MS_MAX } from './brokers.js';
import { ConnectionError } from './errors.js';
import { encode } from './wire.js';

/** Silence is counted in ticks. A process that stands still gets none, so it doesn't blame the broker. */
export const TICK_MS = 250;
export const OUTAGE_MS = 3_000; // a shorter time without a broker isn't worth a warning
export const SILENT_INTERVALS = 5;
const STABLE_MS = 1_000; // the end of a stream that has lasted so long isn't a failed attempt
export const STAY_MS = 10_000; // the longest series of failed streams at a broker that doesn't ask the client to leave

/**
 * @template {Method} M
 * @typedef {object} Owner
 * @property {() => boolean} isWanted whether a stream should be opened
 * @property {() => Address | undefined} [address] of the stream that begins now. Default: the current broker
 * @property {() => object} open returns the first request of a stream
 * @property {(response: Responses[M]) => boolean} onResponse returns whether it's more than a sign of life
 * @property {(response: Responses[M]) => boolean} [letsStay] whether it ends the stream without asking for another broker
 * @property {(failure: Failure | undefined, isLoginHopeless: boolean) => void} onEnd
 * @property {() => number} aliveIntervalMs what the broker has promised on this stream; 0: nothing yet
 */

/** @template {Method} M */
export class Link {
  #brokers;
  #method;
  #owner;
  /** @type {Call<M> | undefined} */
  #call;
  /** @type {NodeJS.Timeout | undefined} */
  #pause;
  #backoff = new Backoff();
  #patience = 1; // doubles while streams open and then fall silent, so that a slow link makes progress
  #silentMs = 0;
  #openMs = 0;
  #hasResponse = false;
  #hasProgress = false;
  #isHungUp = false; // whether the owner has ended the current stream
  #mayStay = false; // by the last response of the current stream
  /** @type {number | undefined} during a series of failed streams at one broker */
  #stayUntil;
  #isClosed = false;

  /**
   * @param {Brokers} brokers
   * @param {M} method
   * @param {Owner<M>} owner
   */
  constructor(brokers, method, owner) {
    this.#brokers = brokers;
    this.#method = method;
    this.#owner = owner;
  }

  /** The current stream, once its first request is written. */
  get stream() {
    return this.#call?.hasStarted ? this.#call : undefined;
  }

  /** Opens a stream if one is wanted, and none is there or about to be opened. */
  wake() {
    if (this.#call || this.#pause || this.#isClosed || !this.#owner.isWanted()) return;
    this.#silentMs = this.#openMs = 0;
    this.#hasResponse = this.#hasProgress = this.#isHungUp = this.#mayStay = false;
    const call = this.#brokers.start(this.#method, {
      onStart: () => call.write(encode(this.#method, this.#owner.open())),
      onBytes: () => { this.#silentMs = 0; },
      onResponse: (response) => this.#onResponse(response),
      onEnd: (failure) => this.#onEnd(call, failure),
    }, { address: this.#owner.address?.() });
    this.#call = call;
  }

  /** The owner calls this every TICK_MS. */
  tick() {
    if (!this.#call) return;
    this.#silentMs += TICK_MS;
    let limitMs = SILENCE_MS;
    if (this.#hasResponse) {
      this.#openMs += TICK_MS;
      this.#brokers.learn();
      limitMs = SILENT_INTERVALS * this.#owner.aliveIntervalMs() || SILENCE_MS;
    }
    if (this.#silentMs < Math.max(limitMs, Math.min(limitMs * this.#patience, SILENCE_MS_MAX))) return;
    if (this.#hasResponse) this.#patience *= 2;
    this.cancel();
  }

  /**
   * Continues at another broker.
   * @param {string} why follows this broker's address in the failure
   */
  cancel(why = "didn't answer in time.") {
    this.#call?.cancel(why);
  }

  /** Ends the stream without blaming its broker. */
  hangUp() {
    this.#isHungUp = true;
    this.cancel();
  }

  /** The owner gets no more calls. */
  close() {
    this.#isClosed = true;
    clearTimeout(this.#pause);
    this.cancel();
  }

  /** @param {Responses[M]} response */
  #onResponse(response) {
    if (!this.#hasResponse) this.#brokers.learn();
    this.#hasResponse = true;
    this.#mayStay = this.#owner.letsStay?.(response) ?? false;
    if (!this.#owner.onResponse(response)) return;
    this.#hasProgress = true;
    this.#patience = 1;
  }

  /**
   * @param {Call<M>} call
   * @param {Failure | undefined} status
   */
  #onEnd(call, status) {
    this.#call = undefined;
    if (this.#isClosed) return;
    const isOrderly = this.#isHungUp || (!status && this.#hasProgress);
    if (isOrderly || this.#openMs >= STABLE_MS) this.#backoff = new Backoff();
    const stays = this.#decideToStay(!isOrderly && this.#mayStay);
    const failure = isOrderly ? undefined
      : this.#brokers.onFailure(call.connection, status ?? new ConnectionError('The broker ended the stream.'), stays);
    const pauseMs = failure ? this.#backoff.pauseAfter(failure, this.#brokers.round) : 0;
    this.#pause = setTimeout(() => {
      this.#pause = undefined;
      this.wake();
    }, pauseMs).unref();
    this.#owner.onEnd(status && failure, this.#backoff.isLoginHopeless && !this.#hasProgress);
  }

  /**
   * A broker that reports the failure of a leader works, while the next address might be silent. So it's tried again,
   * but not for ever: it might be the only one that can't reach that leader.
   * @param {boolean} mayStay
   */
  #decideToStay(mayStay) {
    const now = performance.now();
    const hasWorked = this.#hasProgress && this.#openMs >= STABLE_MS;
    const until = hasWorked ? now + STAY_MS : this.#stayUntil ?? now + STAY_MS;
    this.#stayUntil = mayStay && now < until ? until : undefined;
    return this.#stayUntil !== undefined;
  }
}

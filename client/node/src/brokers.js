// The brokers that a client knows, which one it uses, and calls with one request. Any broker serves every call.
/** @import { Bootstrap, ConnectionOptions } from '../index.js' */
/** @import { Address } from './address.js' */
/** @import { Handlers } from './call.js' */
/** @import { Failure } from './errors.js' */
/** @import { Method, Responses } from './messages.js' */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseAddress } from './address.js';
import { Call } from './call.js';
import { invalid } from './checks.js';
import { Connection } from './connection.js';
import { CatamaranError, ConnectionError, isFinal, outcomeUnknown, reasonOf, TokenError } from './errors.js';
import { warnOfUnknown } from './options.js';
import { checkSecurity, VISIBLE_ASCII } from './security.js';
import { encode } from './wire.js';

export const SILENCE_MS = 5_000;
export const SILENCE_MS_MAX = 30_000;
const TRANSFER_BYTES_PER_SECOND = 8 << 20; // an attempt gets one more second for so many bytes of its request
export const PAUSE_MS_MIN = 50;
export const PAUSE_MS_MAX = 1_000;
// A transaction's retry with less time would only turn a clear refusal into an unknown outcome.
const ATTEMPT_MS_MIN = 1_000;
const LEARN_INTERVAL_MS = 300_000;
// A token can expire on its way. If fresh ones are expired for this long, the callback is at fault.
const LOGIN_MS_MAX = 10_000;
const LOGIN_REASONS = new Set(['LOGIN_EXPIRED', 'UNAUTHENTICATED']);
const ACCESS_REASONS = new Set([...LOGIN_REASONS, 'PERMISSION_DENIED', 'TLS_FAILED']);
const THROTTLING_REASONS = new Set(['OVERLOADED', 'QUOTA_EXCEEDED']);
const WAIT_MS_MAX = 60_000; // brokers refuse a longer max_wait_ms

/**
 * The time for which a request lets the broker wait for news. It's added to a call's limit, and all attempts share it.
 * @param {object} request
 */
function askedWaitMs(request) {
  const asked = 'max_wait_ms' in request ? Number(request.max_wait_ms) : 0;
  return asked > 0 && asked <= WAIT_MS_MAX ? asked : 0;
}

/** @param {Address[]} addresses */
function shuffled(addresses) {
  return addresses.map((address) => ({ address, rank: Math.random() }))
    .sort((a, b) => a.rank - b.rank).map(({ address }) => address);
}

/** @param {Address[]} addresses its first one is returned, and becomes its last */
function takeTurn(addresses) {
  const [first] = addresses.splice(0, 1);
  addresses.push(first);
  return first;
}

/** @param {Failure} failure */
const isAboutTheRequest = (failure) => isFinal(failure) || reasonOf(failure) === 'LOGIN_EXPIRED';

/** The pauses between the attempts of one call or stream: none until each broker was tried, then longer and longer. */
export class Backoff {
  #failures = 0;
  #pauseMs = PAUSE_MS_MIN;
  #expiredSince = Infinity;

  /** Whether every login has been expired for so long that more attempts can't help. */
  get isLoginHopeless() {
    return performance.now() - this.#expiredSince > LOGIN_MS_MAX;
  }

  /**
   * @param {Failure} failure
   * @param {number} round after so many attempts, each broker was tried
   */
  pauseAfter(failure, round) {
    const reason = reasonOf(failure);
    const isExpired = reason === 'LOGIN_EXPIRED' && !(failure instanceof TokenError); // a provider can come back
    this.#expiredSince = isExpired ? Math.min(this.#expiredSince, performance.now()) : Infinity;
    if (!isAboutTheRequest(failure) && !THROTTLING_REASONS.has(reason) && ++this.#failures % round > 0) return 0;
    const pauseMs = this.#pauseMs * (1 + Math.random()) / 2;
    this.#pauseMs = Math.min(2 * this.#pauseMs, PAUSE_MS_MAX);
    return Math.max(pauseMs, failure instanceof CatamaranError ? failure.retryDelayMs : 0);
  }
}

/**
 * @typedef {object} Change
 * @property {string} [doubt] what might have happened without an answer
 * @property {boolean} [isRepeatable] whether it can be sent again then
 * @property {boolean} [hasId] whether it has a request id, so that a refusal also holds for earlier attempts
 * @property {{ isInDoubt: boolean, endsDoubt: (error: CatamaranError) => boolean }} [exactlyOnce] for a transaction:
 *   it's sent again after every unknown outcome, which sets `isInDoubt`. Only some refusals show that no earlier attempt
 *   can take effect.
 */

export class Brokers {
  #security;
  #clientId;
  #given;
  /** @type {Address[]} what the brokers report, without the given ones */
  #learned = [];
  #current;
  /** @type {Connection | undefined} to the current address */
  #connection;
  /** @type {Map<string, Connection>} to the addresses that callers have named, such as those of leaders */
  #named = new Map();
  /** @type {Set<string>} the addresses that have failed since a broker last answered */
  #unreached = new Set();
  /** @type {Set<{ cancel(why: string): void }>} */
  #calls = new Set();
  #learnAt = 0;
  #closing = new AbortController();

  /**
   * @param {Bootstrap} bootstrap
   * @param {ConnectionOptions} options
   */
  constructor(bootstrap, options) {
    const { security, clientId = 'catamaran-node' } = options;
    warnOfUnknown(options);
    if (!VISIBLE_ASCII.test(clientId) || clientId.length > 64) {
      throw invalid('clientId', clientId, '1 to 64 visible ASCII characters');
    }
    if (security) checkSecurity(security);
    this.#security = security || undefined;
    this.#clientId = clientId;
    this.#given = shuffled(`${bootstrap}`.split(',').map((text) => {
      const address = parseAddress(text.trim());
      if (!address) throw invalid('the address', text, 'host:port, such as localhost:7400');
      return address;
    }));
    this.#current = takeTurn(this.#given);
    setMaxListeners(0, this.#closing.signal); // each call that pauses listens
  }

  /** After so many failures, each broker was tried. */
  get round() {
    return this.#learned.length > 0 ? 2 * Math.max(this.#given.length, this.#learned.length) : this.#given.length;
  }

  /**
   * Starts a call, by default at the current broker.
   * @template {Method} M
   * @param {M} method
   * @param {Handlers<M>} handlers
   * @param {{ timeoutMs?: number, address?: Address }} options
   */
  start(method, handlers, { timeoutMs, address }) {
    /** @type {Call<M>} */
    const call = new Call(address ? this.#connectTo(address) : this.#connect(), method, {
      ...handlers,
      onResponse: (response) => {
        this.#unreached.clear();
        handlers.onResponse(response);
      },
      onEnd: (failure) => {
        this.#calls.delete(call);
        handlers.onEnd(failure);
      },
    }, timeoutMs);
    this.#calls.add(call);
    return call;
  }

  /**
   * Makes later calls use the next broker, if that can help. Returns the failure as the caller must take it.
   * @param {Connection} connection
   * @param {Failure} failure
   * @param {boolean} stays whether the caller knows that this broker isn't the cause
   * @returns {Failure}
   */
  onFailure(connection, failure, stays = false) {
    const { address } = connection;
    const moves = !stays && !isAboutTheRequest(failure);
    // A new connection reads the files again, which might have a renewed certificate.
    if (moves || LOGIN_REASONS.has(reasonOf(failure))) connection.retire();
    if (moves && address.text === this.#current.text) this.#moveOn();
    if (failure instanceof CatamaranError) {
      this.#unreached.clear();
      return failure;
    }
    this.#unreached.add(address.text);
    // One broker with a bad certificate is like one that is down.
    const isLast = [...this.#given, ...this.#learned].every(({ text }) => this.#unreached.has(text));
    return failure.isOfTls && isLast ? new CatamaranError('TLS_FAILED', failure.message) : failure;
  }

  /** Asks for the addresses of all brokers in the background, if it's time to. */
  learn() {
    if (performance.now() < this.#learnAt) return;
    this.#learnAt = performance.now() + SILENCE_MS;
    void this.askMetadata([]).then((metadata) => {
      if (!metadata) return;
      this.#learnAt = performance.now() + LEARN_INTERVAL_MS;
      const isNew = (/** @type {string} */ text) => this.#given.every((address) => address.text !== text);
      const texts = metadata.brokers.map(({ address }) => address).filter(isNew);
      // The current broker can be among them, under another name. If it hangs, it mustn't be the next one.
      const isCurrent = (/** @type {Address} */ address) => Number(this.#connection?.leadsTo(address));
      this.#learned = shuffled(texts.flatMap((text) => parseAddress(text, metadata.cluster_id) ?? []))
        .sort((a, b) => isCurrent(a) - isCurrent(b));
    });
  }

  /**
   * Asks the current broker once, without keeping the process alive. Returns undefined after a failure.
   * @param {string[]} topics
   */
  async askMetadata(topics) {
    if (this.#closing.signal.aborted) return undefined;
    const method = 'ClusterService/GetMetadata';
    return (await this.#attempt(method, encode(method, { topics }), SILENCE_MS, SILENCE_MS, false)).response;
  }

  /**
   * Calls brokers until one answers, or until the time is over.
   * @template {Method} M
   * @param {M} method
   * @param {object | Uint8Array[]} request its fields, or its encoded parts
   * @param {number} timeoutMs
   * @param {Change} [change]
   * @returns {Promise<Responses[M]>}
   */
  async call(method, request, timeoutMs, { doubt, isRepeatable = true, hasId = true, exactlyOnce } = {}) {
    let parts = Array.isArray(request) ? request : encode(method, request);
    const { signal } = this.#closing;
    if (signal.aborted) throw new Error('the client is closed');
    const waitMs = askedWaitMs(request);
    const waitEnd = performance.now() + waitMs;
    const deadline = waitEnd + timeoutMs;
    const backoff = new Backoff();
    const bytes = parts.reduce((sum, part) => sum + part.length, 0);
    let limitMs = SILENCE_MS + 1000 * Math.floor(bytes / TRANSFER_BYTES_PER_SECOND);
    let isInDoubt = exactlyOnce?.isInDoubt ?? false;
    /** @type {TokenError | undefined} why the last attempt that had time enough wasn't sent */
    let noToken;
    for (;;) {
      const leftMs = Math.max(1, deadline - performance.now());
      const startMs = Math.min(limitMs, leftMs);
      const waitLeftMs = Math.max(0, Math.min(Math.ceil(waitEnd - performance.now()), waitMs));
      if (waitMs > 0) parts = encode(method, { ...request, max_wait_ms: waitLeftMs });
      const answerMs = isRepeatable ? Math.min(startMs + waitLeftMs, leftMs) : leftMs;
      const attempt = await this.#attempt(method, parts, startMs, answerMs, true);
      if (attempt.response) return attempt.response;
      // Only the controller serves the quorum's calls, so the other brokers must be learned.
      if (reasonOf(attempt.failure) === 'NOT_LEADER') this.learn();
      const failure = this.onFailure(attempt.call.connection, attempt.failure);
      const error = failure instanceof CatamaranError ? failure : undefined;
      if (!attempt.isLate || attempt.call.hasStarted) noToken = error instanceof TokenError ? error : undefined;
      if (attempt.isLate && attempt.call.hasStarted) limitMs = Math.min(2 * limitMs, SILENCE_MS_MAX);
      if (isFinal(error) && (exactlyOnce?.endsDoubt(error) ?? (hasId && !ACCESS_REASONS.has(error.reason)))) throw error;
      isInDoubt ||= error ? error.outcome === 'unknown' : attempt.call.hasStarted;
      if (exactlyOnce) exactlyOnce.isInDoubt = isInDoubt;
      const pauseMs = backoff.pauseAfter(failure, this.round);
      const canHelp = !error || error.retriable || error.reason === 'OUTCOME_UNKNOWN' || (exactlyOnce && !isFinal(error));
      const isSafe = isRepeatable || !isInDoubt;
      const hasTime = performance.now() + pauseMs + (exactlyOnce ? ATTEMPT_MS_MIN : 0) < deadline;
      if (canHelp && isSafe && !backoff.isLoginHopeless && hasTime) {
        if (await sleep(pauseMs, true, { signal }).catch(() => false)) continue;
      }
      if (doubt && isInDoubt && (exactlyOnce || error?.outcome !== 'unknown')) throw outcomeUnknown(doubt, noToken ?? failure);
      const when = signal.aborted ? 'before the client was closed' : `within ${Math.round(timeoutMs + waitMs)} ms`;
      const text = `No broker answered ${when}. Last error: ${failure.message}`;
      throw error ?? noToken ?? new CatamaranError('DEADLINE_EXCEEDED', text);
    }
  }

  /** Ends all calls and connections. */
  close() {
    this.#closing.abort();
    for (const call of this.#calls) call.cancel("didn't answer before the client was closed.");
    for (const connection of [this.#connection, ...this.#named.values()]) connection?.retire();
  }

  #connect() {
    if (!this.#connection || this.#connection.isRetired) {
      this.#connection = new Connection(this.#current, this.#security, this.#clientId);
    }
    return this.#connection;
  }

  /** @param {Address} named if the user has given it too, its calls name no cluster */
  #connectTo(named) {
    const address = this.#given.find(({ text }) => text === named.text) ?? named;
    for (const [key, { isRetired }] of this.#named) if (isRetired) this.#named.delete(key);
    const key = `${address.clusterId} ${address.text}`;
    const connection = this.#named.get(key) ?? new Connection(address, this.#security, this.#clientId);
    this.#named.set(key, connection);
    return connection;
  }

  /** The reported addresses might not be reachable from here. So they take turns with the given ones. */
  #moveOn() {
    const others = this.#learned.length > 0 && this.#given.includes(this.#current) ? this.#learned : this.#given;
    this.#current = takeTurn(others);
    this.#connection?.retire();
    this.#learnAt = 0;
  }

  /**
   * @template {Method} M
   * @param {M} method
   * @param {Uint8Array[]} parts
   * @param {number} startMs the limit for connecting
   * @param {number} answerMs the limit for all of it
   * @param {boolean} isAwaited whether it keeps the process alive
   * @returns {Promise<{ response?: Responses[M], failure: Failure, call: Call<M>, isLate: boolean }>}
   */
  #attempt(method, parts, startMs, answerMs, isAwaited) {
    return new Promise((resolve) => {
      /** @type {Responses[M] | undefined} */
      let response;
      let isLate = false;
      const giveUp = () => {
        isLate = true;
        call.cancel("didn't answer in time.");
      };
      const timers = [setTimeout(giveUp, startMs), setTimeout(giveUp, answerMs)];
      if (!isAwaited) timers.forEach((timer) => timer.unref());
      const call = this.start(method, {
        onStart() {
          clearTimeout(timers[0]);
          call.write(parts);
          call.halfClose();
        },
        onResponse(received) { response = received; },
        onEnd(failure = new ConnectionError('The call ended without a response.')) {
          timers.forEach((timer) => clearTimeout(timer));
          resolve({ response, failure, call, isLate });
        },
      }, { timeoutMs: answerMs });
    });
  }
}

// A session, and where its streams go. Cores: no sockets, timers or clock. A Router owns them.
// "Writing to the leaders" in client/protocol.md has the rules.
/** @import { Address } from './address.js' */
/** @import { Entry } from './batch.js' */
/** @import { Failure } from './errors.js' */
/** @import { ProduceSessionResponse } from './messages.js' */
/** @import { Session } from './session.js' */
import { isFinal } from './errors.js';
import { OPEN_ID } from './session.js';

const RETRY_MS_MIN = 100;
const RETRY_MS_MAX = 30_000;
const IDLE_MS_MAX = 60_000;

/**
 * The shared session, whose streams go to any broker.
 * @template {Entry} E
 */
export class Route {
  /** Whether the last `Router.flow` has seen records for it. */
  isNeeded = false;
  /** When it last got a batch, or began a stream. */
  usedAt = 0;

  /** @param {Session<E>} session */
  constructor(session) {
    this.session = session;
  }

  /** Whether records wait for its stream. */
  get isAwaited() {
    return this.session.hasRecords || this.isNeeded;
  }

  /** @param {number} _now */
  wantsStream(_now) {
    return this.isAwaited;
  }

  /**
   * A stream begins. Returns its address, or undefined for any broker.
   * @param {number} _now
   * @returns {Address | undefined}
   */
  begin(_now) {
    return undefined;
  }

  /**
   * If it returns true, the owner must end the current stream, which has no messages.
   * @param {number} _now
   */
  hangsUp(_now) {
    return false;
  }

  /** @param {ProduceSessionResponse} response throws if the stream must be canceled */
  onResponse(response) {
    this.session.onResponse(response);
  }

  /**
   * Returns the error if the brokers refuse a new session.
   * @param {Failure | undefined} failure
   * @param {number} now
   */
  onEnd(failure, now) {
    return this.session.onEnd(failure, now);
  }
}

/**
 * A leader's session. Its streams go to the leader's address, or to any broker on a detour.
 *
 * Invariants:
 * 1. The session sees nothing of a stream to the address before the checked answer to `open`. So it sends no record
 *    there, and no error from there fails one.
 * 2. It's trusted only for the address that has given this answer.
 * 3. It isn't trusted during a detour, so it gets no new batches then.
 * @template {Entry} E
 * @extends {Route<E>}
 */
export class LeaderRoute extends Route {
  #brokerId;
  #address;
  /** @type {Address | undefined} */
  #trusted;
  #retryAt = 0;
  #retryMs = RETRY_MS_MIN;
  /** @type {{ address: Address | undefined, isChecked: boolean, keepsTrust: boolean } | undefined} */
  #stream;

  /**
   * @param {Session<E>} session
   * @param {number} brokerId
   * @param {Address} address
   */
  constructor(session, brokerId, address) {
    super(session);
    this.#brokerId = brokerId;
    this.#address = address;
  }

  get isTrusted() {
    return this.#trusted === this.#address;
  }

  get isAwaited() {
    return this.session.hasRecords || (this.isNeeded && this.isTrusted);
  }

  /** Whether nothing is lost if it's forgotten. */
  get isUnused() {
    return !this.#stream && !this.session.hasRecords;
  }

  /** @param {Address} address from a newer layout */
  moveTo(address) {
    if (address.text === this.#address.text && address.clusterId === this.#address.clusterId) return;
    this.#address = address;
    this.#retryAt = 0;
    this.#retryMs = RETRY_MS_MIN;
  }

  /** @param {number} now */
  wantsStream(now) {
    return this.isAwaited || (this.isNeeded && now >= this.#retryAt);
  }

  /** @param {number} now */
  begin(now) {
    const isDetour = !this.isTrusted && this.session.hasRecords;
    this.#stream = { address: isDetour ? undefined : this.#address, isChecked: false, keepsTrust: false };
    this.usedAt = now;
    return this.#stream.address;
  }

  /** @param {number} now */
  hangsUp(now) {
    const stream = this.#stream;
    if (!stream || this.session.hasRecords) return false;
    if (stream.address === this.#address && now - this.usedAt < IDLE_MS_MAX) return false;
    stream.keepsTrust = true;
    return true;
  }

  /** @param {ProduceSessionResponse} response */
  onResponse(response) {
    const stream = this.#stream;
    if (stream?.address && !stream.isChecked) {
      const { message_id: id, cluster_id: clusterId, broker_id: brokerId } = response;
      if (id !== OPEN_ID || clusterId !== stream.address.clusterId || brokerId !== this.#brokerId) {
        throw new Error(`it isn't broker ${this.#brokerId} of cluster ${stream.address.clusterId}`);
      }
      stream.isChecked = true;
      this.#trusted = stream.address;
      this.#retryMs = RETRY_MS_MIN;
    }
    if (stream && response.end) stream.keepsTrust = !response.end.use_another_broker;
    super.onResponse(response);
  }

  /**
   * Only the shared session can tell that the brokers refuse a new one.
   * @param {Failure | undefined} failure
   * @param {number} now
   */
  onEnd(failure, now) {
    const { address, isChecked, keepsTrust } = this.#stream ?? {};
    this.#stream = undefined;
    if (!address || isChecked) super.onEnd(failure, now);
    else if (isFinal(failure) && !this.session.hasRecords) this.session.abandon();
    if (address === this.#address && !keepsTrust) {
      this.#trusted = undefined;
      this.#retryAt = now + this.#retryMs;
      this.#retryMs = Math.min(2 * this.#retryMs, RETRY_MS_MAX);
    }
    return undefined;
  }
}

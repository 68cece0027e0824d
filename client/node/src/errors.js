// Errors with the broker's reason, and warnings.
/** @import { ErrorMessage } from './messages.js' */

// As in docs/errors.md. A test compares them.
const UNKNOWN_OUTCOMES = new Set(['INTERNAL', 'STORAGE_FAILED', 'OUTCOME_UNKNOWN', 'CANCELLED']);
const RETRIABLE = new Set([
  'NOT_LEADER', 'LEADER_UNKNOWN', 'FENCED_EPOCH', 'NOT_ENOUGH_REPLICAS', 'OVERLOADED', 'QUOTA_EXCEEDED',
  'STORAGE_FULL', 'DEADLINE_EXCEEDED', 'SHUTTING_DOWN', 'LOGIN_EXPIRED', 'TRANSACTION_PENDING',
]);
const WARNING_INTERVAL_MS = 60_000;

export class CatamaranError extends Error {
  /**
   * @param {string} reason
   * @param {string} message
   * @param {{ metadata?: Record<string, string>, retryDelayMs?: number, code?: number }} [details]
   */
  constructor(reason, message, { metadata = {}, retryDelayMs = 0, code } = {}) {
    super(message);
    this.name = 'CatamaranError';
    this.reason = reason;
    /** @type {'rejected' | 'unknown'} */
    this.outcome = UNKNOWN_OUTCOMES.has(reason) ? 'unknown' : 'rejected';
    this.retriable = RETRIABLE.has(reason);
    this.metadata = metadata;
    this.retryDelayMs = retryDelayMs;
    this.code = code;
  }
}

/** The token callback has failed, so the call wasn't sent. */
export class TokenError extends CatamaranError {
  /** @param {unknown} thrown */
  constructor(thrown) {
    super('LOGIN_EXPIRED', `The token callback failed: ${textOf(thrown)}`);
  }
}

/** A call that ended without a broker's reason. Users never get one: it's retried, or becomes a CatamaranError. */
export class ConnectionError extends Error {
  /** @param {string} message */
  constructor(message, isOfTls = false) {
    super(message);
    this.isOfTls = isOfTls;
  }
}

/** @typedef {CatamaranError | ConnectionError} Failure */

/** @param {ErrorMessage} error a part of a response */
export function fromMessage({ reason, message, metadata, retry_delay_ms: retryDelayMs, code }) {
  return new CatamaranError(reason || 'INTERNAL', message, { metadata, retryDelayMs, code });
}

/** @param {Failure | undefined} failure */
export const reasonOf = (failure) => (failure instanceof CatamaranError ? failure.reason : '');

/**
 * Whether every broker would reject the same request again.
 * @param {Failure | undefined} failure
 * @returns {failure is CatamaranError & { retriable: false }}
 */
export const isFinal = (failure) => (
  failure instanceof CatamaranError && failure.outcome === 'rejected' && !failure.retriable);

/**
 * @param {string} what might have happened
 * @param {Failure | undefined} last the failure of the last attempt
 */
export function outcomeUnknown(what, last) {
  // The broker's verdict and advice concern only the last attempt. An earlier one got no answer.
  const cause = last?.message.split(' The request was rejected')[0] ?? 'No broker answered in time.';
  return new CatamaranError('OUTCOME_UNKNOWN', `${what} Cause: ${cause}`);
}

/** For a stream whose first response lacks what every supported broker sends. */
export const brokerTooOld = () => new CatamaranError(
  'NOT_SUPPORTED', 'The broker is older than version 0.5.0. Upgrade it, or use the library of its version.');

/** @param {unknown} thrown */
export const textOf = (thrown) => (thrown instanceof Error ? thrown.message : String(thrown));

/**
 * Returns a function that passes on one warning per minute for each cause.
 * @param {(text: string) => void} onWarning
 * @returns {(cause: string, text: string) => void}
 */
export function warner(onWarning = (text) => process.emitWarning(text, 'CatamaranWarning')) {
  /** @type {Map<string, number>} */
  const warnedAt = new Map();
  return (cause, text) => {
    const now = performance.now();
    if (now - (warnedAt.get(cause) ?? -Infinity) < WARNING_INTERVAL_MS) return;
    warnedAt.set(cause, now);
    queueMicrotask(() => onWarning(text)); // the user's code never runs in the middle of a core's step
  };
}

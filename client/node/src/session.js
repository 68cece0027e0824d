// The records of one topic, and the state of their ProduceSession. A core: no sockets, timers or clock.
//
// Nothing is stored twice: a record that might have been stored is sent again only in the same session, where the
// broker recognizes it by its sequence. If the session is lost, such records fail with OUTCOME_UNKNOWN, and the others
// continue in a new session.
//
// The sequences of a record in doubt never go to another record: it might be stored already, or later by a frozen
// broker that wakes up. A refusal shifts the sequences behind it, so it loses the session while a record is in doubt.
// Nor does it end the doubt, since the broker validates a batch before it recognizes a duplicate.
//
// The order holds: messages are sent in the order of their records, and the broker stores none after a gap.
//
// | event                                      | records in doubt | other records                    |
// | ------------------------------------------ | ---------------- | -------------------------------- |
// | the stream ends                            | sent again       | sent again                       |
// | a refusal, and nothing is in doubt         | (none)           | fail; for RECORD_REASONS, halved |
// | a refusal, and something is in doubt       | OUTCOME_UNKNOWN  | continue in a new session        |
// | LOST_SESSION_REASONS, or a refused resume  | OUTCOME_UNKNOWN  | continue in a new session        |
// | a delivery timeout, and something in doubt | OUTCOME_UNKNOWN  | continue in a new session        |
// | a new session is refused                   | (none)           | the broker's reason              |
/** @import { Place } from '../index.js' */
/** @import { Entry } from './batch.js' */
/** @import { Failure } from './errors.js' */
/** @import { ProduceSessionResponse } from './messages.js' */
import { Batch } from './batch.js';
import { CatamaranError, fromMessage, isFinal, outcomeUnknown } from './errors.js';

const OPEN_ID = -1;
const UNANSWERED_MAX = 1_000; // the broker reads no more messages than that
const MESSAGE_OVERHEAD_BYTES = 64; // of a message, beside its records
const UNKNOWN_TOPIC_MS = 1_000; // a topic that was just created might not be known to every broker yet
const OPEN_BATCH_MS_MAX = 1_000; // the records of a batch time out together

// Of one record: the other records of its batch are sent without it.
const RECORD_REASONS = new Set(['RECORD_TOO_LARGE', 'REQUEST_TOO_LARGE', 'INVALID_RECORD', 'INVALID_TIMESTAMP']);
// Of the message itself, not of the session or the topic.
const MESSAGE_REASONS = new Set([...RECORD_REASONS, 'INVALID_ARGUMENT', 'UNKNOWN_PARTITION']);
// The broker doesn't know the session's producer id or its last records any more.
const LOST_SESSION_REASONS = new Set(['OUT_OF_ORDER_SEQUENCE', 'PRODUCER_FENCED', 'UNKNOWN_PRODUCER']);

/** @typedef {{ batchBytes: number, lingerMs: number, deliveryTimeoutMs: number }} Limits */

/** @template {Entry} E */
export class Session {
  aliveIntervalMs = 0;
  #topic;
  #limits;
  #settle;

  // The records, from the oldest to the newest.
  /** @type {Batch<E>[]} refused, and to be sent again when the stream has ended */
  #retries = [];
  /** @type {Batch<E>[]} on this stream, without an answer */
  #sent = [];
  /** @type {Batch<E>[]} */
  #waiting = [];
  /** @type {Map<number | undefined, Batch<E>>} still take records. Invariant: only undefined, or only partitions */
  #filling = new Map();

  // The session.
  /** @type {ProduceSessionResponse['resume']} */
  #resume = null;
  #answeredIds = 0;
  #partitionCount = 0;
  #isLost = false;
  /** @type {Failure | undefined} since the last answer */
  #lastFailure;
  #unknownSince = Infinity;

  // The stream.
  /** @type {'opening' | 'open' | 'ending'} */
  #stage = 'opening';
  #sentBytes = 0;
  #windowBytes = 0;
  #messageBytesMax = Infinity;
  /** @type {Set<number> | undefined} from the broker's last notice */
  #maybeStored;
  #hasRefused = false;

  /**
   * @param {string} topic
   * @param {Limits} limits
   * @param {(entry: E, result: Place | CatamaranError) => void} settle runs exactly once for each record
   */
  constructor(topic, limits, settle) {
    this.#topic = topic;
    this.#limits = limits;
    this.#settle = settle;
  }

  get hasRecords() {
    return this.#retries.length + this.#sent.length + this.#waiting.length + this.#filling.size > 0;
  }

  /** What the next stream opens with. */
  get resume() {
    return this.#resume;
  }

  /** When the oldest batch that still takes records has waited long enough for more. */
  get lingersUntil() {
    const [oldest] = this.#filling.values();
    return oldest ? oldest.createdAt + this.#limits.lingerMs : Infinity;
  }

  /**
   * @param {E} entry
   * @param {number | undefined} partition
   * @param {number} now
   */
  add(entry, partition, now) {
    let batch = this.#filling.get(partition);
    if (!batch && (partition === undefined || this.#filling.has(undefined))) {
      this.seal(); // else a later record could overtake an earlier one of its partition
    } else if (batch && batch.bytes + entry.size > this.#limits.batchBytes) {
      this.#sealOne(batch);
      batch = undefined;
    }
    if (!batch) this.#filling.set(partition, batch = new Batch(partition, now));
    batch.add(entry);
  }

  /** Sends the records so far without waiting for more. */
  seal() {
    for (const batch of this.#filling.values()) this.#sealOne(batch);
  }

  /**
   * Returns the next message for the stream, if there is one now.
   * @param {number} now
   */
  take(now) {
    while (this.#stage === 'open' && this.#sent.length < UNANSWERED_MAX && !this.#sent.at(-1)?.isSuspect) {
      const isIdle = this.#sent.length === 0;
      if (this.#waiting.length === 0 && (isIdle || this.lingersUntil <= now)) this.seal();
      const [batch] = this.#waiting;
      if (!batch || (!isIdle && this.#sentBytes + batch.bytes > this.#windowBytes)) break;
      this.#waiting.shift();
      const id = this.#answeredIds + this.#sent.length;
      if (batch.mightBeStored && batch.partition === undefined && batch.id !== id) {
        this.#waiting = batch.byPartition().concat(this.#waiting);
      } else if (batch.partitionCount === undefined && batch.bytes + MESSAGE_OVERHEAD_BYTES > this.#messageBytesMax) {
        const text = `The record has ${batch.bytes} bytes, and the broker reads at most ${this.#messageBytesMax}.`;
        this.#waiting.unshift(...this.#refuse(batch, new CatamaranError('REQUEST_TOO_LARGE', text)));
      } else {
        batch.id = id;
        batch.partitionCount ??= this.#partitionCount;
        this.#sent.push(batch);
        this.#sentBytes += batch.bytes;
        return batch;
      }
    }
    return undefined;
  }

  /** @param {ProduceSessionResponse} response */
  onResponse(response) {
    const { message_id: id, resume, end } = response;
    if (id >= 0 && id !== this.#sent[0]?.id) throw new Error(`the broker has answered message ${id} out of turn`);
    this.#resume = resume ?? this.#resume;
    // An older broker has the count only in `resume`.
    this.#partitionCount = Math.max(this.#partitionCount, response.partition_count, resume?.partition_count ?? 0);
    if (id === OPEN_ID) {
      this.#stage = 'open';
      this.#unknownSince = Infinity;
      this.#windowBytes = response.window_bytes;
      this.#messageBytesMax = response.message_bytes_max || Infinity;
      this.aliveIntervalMs = response.alive_interval_ms;
    } else if (end) {
      this.#stage = 'ending';
      this.#maybeStored = new Set(end.maybe_stored);
    } else if (id >= 0) {
      this.#onAnswer(response);
    }
  }

  /**
   * The stream has ended, or couldn't be opened.
   * @param {Failure | undefined} failure
   * @param {number} now
   */
  onEnd(failure, now) {
    const hadOpened = this.#stage !== 'opening';
    this.#lastFailure = failure ?? this.#lastFailure;
    // An older broker refuses some messages only with a status, which doesn't say which one.
    if (isFinal(failure) && MESSAGE_REASONS.has(failure.reason) && this.#stage === 'open') {
      this.#hasRefused = true;
      for (const batch of this.#sent) batch.isSuspect = true;
      if (this.#sent.length === 1) this.#retries = this.#refuse(this.#sent.splice(0)[0], failure);
    }
    this.#endStream();
    if (this.#isLost) this.#abandon();
    if (hadOpened || !isFinal(failure)) return;
    if (failure.reason === 'UNKNOWN_TOPIC') {
      this.#unknownSince = Math.min(this.#unknownSince, now);
      if (now - this.#unknownSince < UNKNOWN_TOPIC_MS) return;
    }
    if (this.#resume) this.#abandon();
    else this.failAll(failure);
  }

  /**
   * Fails the records whose delivery timeout has passed. If it returns true, the owner must cancel the stream.
   * @param {number} now
   */
  expire(now) {
    const { lingerMs, deliveryTimeoutMs } = this.#limits;
    if (this.lingersUntil - lingerMs + Math.min(OPEN_BATCH_MS_MAX, deliveryTimeoutMs) <= now) this.seal();
    const isLate = (/** @type {Batch<E>} */ batch) => batch.createdAt + deliveryTimeoutMs <= now;
    const isOver = this.#sent.some(isLate) || this.#retries.some(isLate)
      || (this.#waiting.some(isLate) && [...this.#sent, ...this.#waiting].some(({ mightBeStored }) => mightBeStored));
    if (isOver) {
      this.#endStream();
      this.#abandon();
    }
    const late = this.#waiting.filter(isLate);
    if (late.length === 0) return isOver;
    this.#waiting = this.#waiting.filter((batch) => !isLate(batch));
    const last = this.#lastFailure;
    const text = `No broker accepted records for ${this.#topic} within ${deliveryTimeoutMs} ms.`;
    const error = last instanceof CatamaranError && last.outcome === 'rejected' ? last
      : new CatamaranError('DEADLINE_EXCEEDED', last ? `${text} Last error: ${last.message}` : text);
    for (const batch of late) this.#fail(batch, error);
    return isOver;
  }

  /**
   * Ends the session and its stream.
   * @param {CatamaranError} error for the records that surely weren't stored
   */
  failAll(error) {
    this.seal();
    this.#endStream();
    this.#abandon();
    for (const batch of this.#waiting.splice(0)) this.#fail(batch, error);
    this.#lastFailure = undefined;
    this.#unknownSince = Infinity;
  }

  /** @param {Batch<E>} batch */
  #sealOne(batch) {
    this.#filling.delete(batch.partition);
    this.#waiting.push(batch);
  }

  /** @param {ProduceSessionResponse} response */
  #onAnswer({ results }) {
    const [batch] = this.#sent;
    if (results.reduce((sum, result) => sum + result.record_indexes.length, 0) !== batch.entries.length) {
      this.#isLost = true;
      throw new Error(`the broker's answer to message ${batch.id} doesn't have a result for each record`);
    }
    this.#sent.shift();
    this.#sentBytes -= batch.bytes;
    this.#answeredIds++;
    this.#lastFailure = undefined;
    for (const { partition, record_indexes: indexes, receipt, error } of results) {
      if (error) {
        const part = batch.part(indexes.map((index) => batch.entries[index]), partition < 0 ? undefined : partition);
        const next = this.#sent[0] ?? this.#waiting[0];
        part.isSuspect = true;
        if (next) next.isSuspect = true;
        this.#retries.push(...this.#refuse(part, this.#lastFailure = fromMessage(error)));
        this.#hasRefused = true;
        this.#stage = 'ending'; // the broker ends the stream after this answer
        continue;
      }
      const base = receipt?.base_offset ?? -1;
      const step = base < 0 ? 0 : 1;
      indexes.forEach((index, i) => this.#settle(batch.entries[index], { partition, offset: base + i * step }));
    }
  }

  /**
   * This attempt has stored nothing of the batch. Returns what to send in its place, and fails the rest.
   * @param {Batch<E>} batch
   * @param {CatamaranError} error
   */
  #refuse(batch, error) {
    if (MESSAGE_REASONS.has(error.reason) && !batch.isInDoubt) batch.mightBeStored = false;
    if (batch.mightBeStored || LOST_SESSION_REASONS.has(error.reason)) {
      this.#isLost = true;
      return [batch];
    }
    if (RECORD_REASONS.has(error.reason) && batch.entries.length > 1) return batch.halves();
    this.#fail(batch, error);
    return [];
  }

  #endStream() {
    // An older broker doesn't say what it has stored behind a refused message. But it has finished with all of them.
    const isSettled = this.#hasRefused && this.aliveIntervalMs === 0;
    for (const batch of this.#sent) {
      if (this.#maybeStored?.has(batch.id ?? -1) === false) continue;
      batch.mightBeStored = true;
      batch.isInDoubt ||= !isSettled;
    }
    this.#waiting = this.#retries.concat(this.#sent, this.#waiting);
    this.#isLost ||= this.#hasRefused && this.#waiting.some(({ isInDoubt }) => isInDoubt);
    this.#retries = [];
    this.#sent = [];
    this.#sentBytes = 0;
    this.#maybeStored = undefined;
    this.#hasRefused = false;
    this.#stage = 'opening';
  }

  /** Gives up the session, between two streams. */
  #abandon() {
    const what = `The records for ${this.#topic} might have been stored. Read the topic before you send them again.`;
    const error = outcomeUnknown(what, this.#lastFailure);
    for (const batch of this.#waiting) {
      if (batch.mightBeStored) this.#fail(batch, error);
      batch.id = batch.partitionCount = undefined;
    }
    this.#waiting = this.#waiting.filter((batch) => !batch.mightBeStored);
    this.#resume = null;
    this.#answeredIds = this.#partitionCount = 0;
    this.#isLost = false;
  }

  /**
   * @param {Batch<E>} batch
   * @param {CatamaranError} error
   */
  #fail(batch, error) {
    for (const entry of batch.entries) this.#settle(entry, error);
  }
}

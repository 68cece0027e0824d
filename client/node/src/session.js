// The state of one ProduceSession, and the batches that it has. A core: no sockets, timers or clock. A Route owns it.
//
// Nothing is stored twice: a record that might have been stored is sent again only in the same session, where the
// broker recognizes it by its sequence. If the session is lost, such records fail with OUTCOME_UNKNOWN. Between two
// streams, the session releases the other records, which can continue in any session.
//
// The sequences of a record in doubt never go to another record: it might be stored already, or later by a frozen
// broker that wakes up. A refusal shifts the sequences behind it, so it loses the session while a record of its
// partition is in doubt. Nor does it end the doubt, since the broker validates a batch before it recognizes a duplicate.
//
// The order holds: a partition's messages are sent in the order of their records, and the broker stores none after a
// missing one. Only the answers for one partition keep their order.
//
// | event                                       | records in doubt | other records                    |
// | ------------------------------------------- | ---------------- | -------------------------------- |
// | the stream ends                             | sent again       | released                         |
// | a refusal, and no doubt in its partition    | sent again       | fail; for RECORD_REASONS, halved |
// | a refusal, and doubt in its partition       | OUTCOME_UNKNOWN  | as above                         |
// | LOST_SESSION_REASONS, or a refused resume   | OUTCOME_UNKNOWN  | released                         |
// | `abandon`, such as after a delivery timeout | OUTCOME_UNKNOWN  | released                         |
/** @import { Place } from '../index.js' */
/** @import { Batch, Entry } from './batch.js' */
/** @import { Failure } from './errors.js' */
/** @import { ProduceSessionResponse } from './messages.js' */
import { brokerTooOld, CatamaranError, fromMessage, isFinal, outcomeUnknown } from './errors.js';

export const OPEN_ID = -1;
const UNANSWERED_MAX = 1_000; // the broker reads no more messages than that
// One partition gets at most so many of them, and half of the window. If it stalls, the others still have room.
const PARTITION_UNANSWERED_MAX = 100;
const MESSAGE_OVERHEAD_BYTES = 64; // of a message, beside its records
const RAISED_MESSAGE_BYTES_MAX = 104 << 20; // what the cluster's limits.batch_bytes can raise a broker's limit to
const STALL_MS = 5_000; // the oldest message has no answer for so long: its partition is probably stalled
const UNKNOWN_TOPIC_MS = 1_000; // a topic that was just created might not be known to every broker yet

// Of one record: the other records of its batch are sent without it.
const RECORD_REASONS = new Set(['RECORD_TOO_LARGE', 'REQUEST_TOO_LARGE', 'INVALID_RECORD', 'INVALID_TIMESTAMP']);
// The broker doesn't know the session's producer id or its last records any more.
const LOST_SESSION_REASONS = new Set(['OUT_OF_ORDER_SEQUENCE', 'PRODUCER_FENCED', 'UNKNOWN_PRODUCER']);

/**
 * A broker's limit can change while the stream lasts, so the broker decides. A message above the window travels alone,
 * so a refusal has only one explanation.
 * @param {ProduceSessionResponse} opened
 */
function sendableBytesMax({ message_bytes_max: limit, window_bytes: windowBytes }) {
  return limit > windowBytes ? Math.max(limit, RAISED_MESSAGE_BYTES_MAX) : limit;
}

/** @template {Entry} E */
export class Session {
  aliveIntervalMs = 0;
  /** @type {Uint8Array | undefined} what the next stream opens with */
  resume;
  /** @type {string | undefined} set together with `resume` */
  topicId;
  /** @type {Failure | undefined} since the last answer */
  lastFailure;
  #topic;
  #settle;
  #isLost = false;
  #unknownSince = Infinity;

  // The batches. Those of one partition are listed from the oldest to the newest.
  /** @type {Batch<E>[]} refused, and to be sent again when the stream has ended */
  #retries = [];
  /** @type {Batch<E>[]} on this stream, without an answer */
  #sent = [];
  /** @type {Batch<E>[]} */
  #waiting = [];

  // The stream.
  /** @type {'opening' | 'open' | 'ending'} */
  #stage = 'opening';
  #nextId = 0;
  #sentBytes = 0;
  /** @type {Map<number, { messages: number, bytes: number }>} what each partition has in `#sent`, if anything */
  #loads = new Map();
  #windowBytes = 0;
  /** @type {{ id: number | undefined, stalledAt: number } | undefined} the oldest message that `stalledAt` has seen */
  #oldest;
  #messageBytesMax = Infinity;
  /** @type {Set<number> | undefined} from the broker's last notice */
  #maybeStored;
  /** @type {Set<number>} the partitions whose messages it has refused, or might have */
  #refused = new Set();

  /**
   * @param {string} topic
   * @param {(entry: E, result: Place | CatamaranError) => void} settle runs once for each record that isn't released
   */
  constructor(topic, settle) {
    this.#topic = topic;
    this.#settle = settle;
  }

  get hasRecords() {
    return this.#retries.length + this.#sent.length + this.#waiting.length > 0;
  }

  /** Whether it has a stream whose `open` is answered. */
  get hasOpened() {
    return this.#stage !== 'opening';
  }

  /** @param {(batch: Batch<E>) => boolean} matches */
  has(matches) {
    return this.#retries.some(matches) || this.#sent.some(matches) || this.#waiting.some(matches);
  }

  /** @param {number} partition */
  holds(partition) {
    const matches = (/** @type {Batch<E>} */ batch) => batch.partition === partition;
    return this.#loads.has(partition) || this.#retries.some(matches) || this.#waiting.some(matches);
  }

  /** @param {number} partition */
  unanswered(partition) {
    return this.#loads.get(partition)?.messages ?? 0;
  }

  /** @param {Batch<E>} batch a new one */
  hasRoomFor(batch) {
    if (this.#waiting.length > 0 || !this.#canSend(batch)) return false;
    const load = this.#loads.get(batch.partition);
    return !load || (load.messages < PARTITION_UNANSWERED_MAX && load.bytes + batch.bytes <= this.#windowBytes / 2);
  }

  /**
   * Whether the batch needs most of the window, so that a series of smaller ones could keep it out for ever.
   * @param {Batch<E>} batch
   */
  isLarge({ bytes }) {
    return this.#stage === 'open' && bytes > this.#windowBytes / 2;
  }

  /**
   * When the session counts as stalled, unless its oldest message gets an answer. The first call for a message starts the time.
   * @param {number} now
   */
  stalledAt(now) {
    const id = this.#sent[0]?.id;
    if (!this.#oldest || this.#oldest.id !== id) this.#oldest = { id, stalledAt: now + STALL_MS };
    return this.#oldest.stalledAt;
  }

  /** @param {Batch<E>} batch for which it has room */
  add(batch) {
    this.#waiting.push(batch);
  }

  /** Returns the next message for the stream, if there is one now. */
  take() {
    for (let batch; (batch = this.#waiting[0]) && this.#canSend(batch);) {
      this.#waiting.shift();
      if (batch.id === undefined && batch.bytes + MESSAGE_OVERHEAD_BYTES > this.#messageBytesMax) {
        const text = `The record has ${batch.bytes} bytes, and the broker reads at most ${this.#messageBytesMax}.`;
        this.#waiting.unshift(...this.#refuse(batch, new CatamaranError('REQUEST_TOO_LARGE', text)));
        continue;
      }
      batch.id = this.#nextId++;
      this.#sent.push(batch);
      this.#count(batch, 1);
      return batch;
    }
    return undefined;
  }

  /** @param {ProduceSessionResponse} response throws if no supported broker would send it */
  onResponse(response) {
    const { message_id: id, opened, end } = response;
    if (id >= 0) {
      this.#onAnswer(response);
    } else if (opened) {
      if (!response.layout) throw brokerTooOld();
      this.#stage = 'open';
      this.#unknownSince = Infinity;
      this.topicId = opened.topic_id;
      this.#nextId = opened.next_message_id;
      this.#windowBytes = response.window_bytes;
      this.#messageBytesMax = sendableBytesMax(response);
      this.aliveIntervalMs = response.alive_interval_ms;
    } else if (end) {
      this.#stage = 'ending';
      this.#maybeStored = new Set(end.maybe_stored);
    }
    this.resume = response.resume ?? this.resume;
  }

  /**
   * The stream has ended, or couldn't be opened. Returns the error if the brokers refuse a new session.
   * @param {Failure | undefined} failure
   * @param {number} now
   */
  onEnd(failure, now) {
    const hadOpened = this.hasOpened;
    this.lastFailure = failure ?? this.lastFailure;
    // Only a status refuses a message that is too large. It doesn't say which one.
    if (isFinal(failure) && failure.reason === 'REQUEST_TOO_LARGE' && this.#stage === 'open') {
      for (const batch of this.#sent) {
        batch.isSuspect = true;
        this.#refused.add(batch.partition);
      }
      if (this.#sent.length === 1) this.#retries = this.#refuse(this.#sent.splice(0)[0], failure);
    }
    this.#endStream();
    if (this.#isLost) this.abandon();
    if (hadOpened || !isFinal(failure)) return undefined;
    if (failure.reason === 'UNKNOWN_TOPIC') {
      this.#unknownSince = Math.min(this.#unknownSince, now);
      if (now - this.#unknownSince < UNKNOWN_TOPIC_MS) return undefined;
    }
    if (this.resume) return void this.abandon();
    this.lastFailure = undefined;
    this.#unknownSince = Infinity;
    return failure;
  }

  /** Gives up the session. If it has a stream, the owner must cancel that. */
  abandon() {
    this.#endStream();
    const what = `The records for ${this.#topic} might have been stored. Read the topic before you send them again.`;
    const error = outcomeUnknown(what, this.lastFailure);
    for (const batch of this.#waiting) if (batch.mightBeStored) this.#fail(batch, error);
    this.#waiting = this.#waiting.filter((batch) => !batch.mightBeStored);
    this.resume = this.topicId = undefined;
    this.#isLost = false;
  }

  /** Removes and returns the batches that any session can send, between two streams. */
  release() {
    // A batch before one that might be stored must keep its sequences.
    const lastKept = new Map(this.#waiting.flatMap(({ partition, mightBeStored }, i) => (mightBeStored ? [[partition, i]] : [])));
    /** @type {(batch: Batch<E>, index: number) => boolean} */
    const isKept = ({ partition }, index) => index <= (lastKept.get(partition) ?? -1);
    const released = this.#waiting.filter((batch, index) => !isKept(batch, index));
    this.#waiting = this.#waiting.filter(isKept);
    for (const batch of released) batch.id = undefined;
    return released;
  }

  /** @param {Batch<E>} batch */
  #canSend({ bytes }) {
    if (this.#stage !== 'open' || this.#sent.length >= UNANSWERED_MAX || this.#sent.at(-1)?.isSuspect) return false;
    return this.#sent.length === 0 || this.#sentBytes + bytes <= this.#windowBytes;
  }

  /**
   * @param {Batch<E>} batch
   * @param {1 | -1} sign whether it was sent or answered
   */
  #count({ partition, bytes }, sign) {
    const load = this.#loads.get(partition) ?? { messages: 0, bytes: 0 };
    load.messages += sign;
    load.bytes += sign * bytes;
    this.#sentBytes += sign * bytes;
    if (load.messages > 0) this.#loads.set(partition, load);
    else this.#loads.delete(partition);
  }

  /** @param {ProduceSessionResponse} response */
  #onAnswer({ message_id: id, results: [result] }) {
    const batch = this.#sent.find((sent) => sent.id === id);
    const firstOfPartition = () => this.#sent.find(({ partition }) => partition === batch?.partition);
    if (!batch || batch !== firstOfPartition()) throw new Error(`the broker has answered message ${id} out of turn`);
    if (result?.record_indexes.length !== batch.entries.length) {
      this.#isLost = true;
      throw new Error(`the broker's answer to message ${id} doesn't have a result for each record`);
    }
    this.#sent.splice(this.#sent.indexOf(batch), 1);
    this.#count(batch, -1);
    const { partition, entries } = batch;
    if (result.error) {
      (firstOfPartition() ?? batch).isSuspect = batch.isSuspect = true;
      this.#retries.push(...this.#refuse(batch, this.lastFailure = fromMessage(result.error)));
      this.#refused.add(partition);
      this.#stage = 'ending'; // the broker ends the stream after this answer
      return;
    }
    this.lastFailure = undefined;
    const base = result.receipt?.base_offset ?? -1;
    const step = base < 0 ? 0 : 1;
    for (let i = 0; i < entries.length; i++) this.#settle(entries[i], { partition, offset: base + i * step });
  }

  /**
   * This attempt has stored nothing of the batch. Returns what to send in its place, and fails the rest.
   * @param {Batch<E>} batch
   * @param {CatamaranError} error
   */
  #refuse(batch, error) {
    if (batch.mightBeStored || LOST_SESSION_REASONS.has(error.reason)) {
      this.#isLost = true;
      return [batch];
    }
    if (RECORD_REASONS.has(error.reason) && batch.entries.length > 1) return batch.halves();
    this.#fail(batch, error);
    return [];
  }

  #endStream() {
    for (const batch of this.#sent) batch.mightBeStored ||= this.#maybeStored?.has(batch.id ?? -1) ?? true;
    this.#waiting = this.#retries.concat(this.#sent, this.#waiting);
    this.#isLost ||= this.#waiting.some(({ partition, mightBeStored }) => mightBeStored && this.#refused.has(partition));
    this.#retries = [];
    this.#sent = [];
    this.#sentBytes = 0;
    this.#loads.clear();
    this.#maybeStored = undefined;
    this.#refused.clear();
    this.#stage = 'opening';
  }

  /**
   * @param {Batch<E>} batch
   * @param {CatamaranError} error
   */
  #fail(batch, error) {
    for (const entry of batch.entries) this.#settle(entry, error);
  }
}

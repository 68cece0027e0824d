// Reads topics as a member of a consumer group: runs a Member, and lets the user wait for it.
/** @import { Bootstrap, ConsumerOptions, Gap, Processed, Progress, StoredRecord } from '../index.js' */
/** @import { Failure } from './errors.js' */
/** @import { Bunch, Message } from './member.js' */
/** @import { ConsumeResponse, WireRecord } from './messages.js' */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Brokers } from './brokers.js';
import { choice, integer, text } from './checks.js';
import { CatamaranError, warner } from './errors.js';
import { DecodeError } from './fetched.js';
import { Link, OUTAGE_MS, TICK_MS } from './link.js';
import { Member } from './member.js';
import { encode } from './wire.js';

const METHOD = 'GroupService/Consume';
const STARTS = { latest: 1, earliest: 2, error: 3 };
const ISOLATIONS = { read_committed: 2, read_uncommitted: 1 };
const SESSION_MS_MAX = 1_800_000;
export const POLL_INTERVAL_MS_DEFAULT = 300_000;
const POLL_INTERVAL_MS_MAX = 86_400_000;
const UNCOMPRESSED = 1; // Compression.COMPRESSION_NONE
const OUT_OF_RANGE = 11; // gRPC's status code
const LEAVE_MS_MAX = 15_000;
const COMMIT_INTERVAL_MS = 1_000; // while the records of one message are processed
const BUSY_MS_MAX = 100; // then the event loop gets its turn, even if more records are buffered
const NEW_TOPIC_MS = 2_000; // a topic that was just created might not be known to every broker yet
const NOT_LEFT = 'no broker confirmed that the member has left. The group might read some records again.';

/** @type {(from: { topic: string, partition: number }, record: WireRecord) => StoredRecord} */
export const toStoredRecord = ({ topic, partition }, { offset, timestamp_ms: time, key, value, headers }) => ({
  topic, partition, offset, timestamp: new Date(time), key: key ?? null, value: value ?? null,
  headers: headers.map((header) => [header.key, header.value ?? null]),
});

/** @param {Gap} gap */
function gapError({ topic, partition, cause: name, position, resumes_at: offset, records }) {
  const cause = name.replace('CAUSE_', '').toLowerCase();
  const metadata = { topic, partition: `${partition}`, cause, position: `${position}`, resumes_at: `${offset}`, records: `${records}` };
  return new CatamaranError('OFFSET_OUT_OF_RANGE', `Up to ${records} records of ${topic}-${partition} can't be read any more `
    + `(cause: ${cause}), and reading resumes at offset ${offset}. Read again to continue behind the gap, or set a handler `
    + 'for gaps. `for await` and processRecords need that handler, onGap.', { metadata, code: OUT_OF_RANGE });
}

/** @param {NonNullable<Message['stopped']>} stopped */
function stoppedError({ topic, partition, offset, error }) {
  const metadata = { topic, partition: `${partition}`, offset: `${offset}` };
  return new CatamaranError(error.reason, `${topic}-${partition}: ${error.message}`, { metadata, code: error.code });
}

/** @typedef {{ records: StoredRecord[], progress: Omit<Progress, 'group'> }} Input of one transaction */

/** @type {(bunch: Bunch) => Input} */
function toInput({ after, parts }) {
  /** @type {Map<string, Processed>} */
  const partitions = new Map();
  for (const { claim: { name: { topic, topic_id: topicId, partition }, isRewound }, records } of parts) {
    const key = `${topic}/${partition}`;
    const firstOffset = isRewound ? undefined : partitions.get(key)?.firstOffset ?? records[0].offset;
    const { offset, leader_epoch: leaderEpoch } = records[records.length - 1];
    partitions.set(key, { topic, topicId, partition, firstOffset, offset: offset + 1, leaderEpoch });
  }
  return {
    records: parts.flatMap(({ claim, records }) => records.map((record) => toStoredRecord(claim.name, record))),
    progress: { memberId: after.member_id, memberEpoch: after.member_epoch, partitions: [...partitions.values()] },
  };
}

/**
 * For process.js, instead of `poll`: the records of `next` count as processed only after `confirm`.
 * @type {(consumer: Consumer) => { next(): Promise<Input | undefined>, confirm(): void, sessionTimeoutMs(): number }}
 */
export let bunchesOf;

/** An option for process.js. Transactions fence a former member, so a killed process needn't keep its partitions. */
export const IN_LOOP = Symbol('in loop');
const LOOP_RESUME_TIMEOUT_MS = 1_000;

export class Consumer {
  static {
    bunchesOf = (consumer) => ({
      next: () => /** @type {Promise<Input | undefined>} */ (consumer.#next(true)),
      confirm: () => consumer.#member.confirm(),
      sessionTimeoutMs: () => consumer.#settings.session_timeout_ms,
    });
  }

  #brokers;
  #member;
  #link;
  #settings;
  #signal;
  #warn;
  #onGap;
  #onStopped;
  #ticker;
  #waits = 0; // the ticker keeps the process alive while the user waits for something
  #isPolling = false;
  /** @type {(() => void) | undefined} ends the wait of `poll` */
  #wake;
  #turnAt = performance.now(); // when the event loop last had a turn
  #joinedAt = performance.now(); // when the member last had a stream
  #pollIntervalMaxMs;
  #busySince = performance.now(); // when the application last asked for a record or got one; Infinity while it waits
  /** @type {Promise<void> | undefined} from when the member begins to leave for a hung application, until it rejoins */
  #resigned;
  #commitAt = 0;
  #checkTopicsAt = performance.now() + NEW_TOPIC_MS;
  /** @type {Promise<void> | undefined} */
  #closed;
  /** @type {(() => void) | undefined} set while the member leaves, and ends that wait */
  #onLeft;
  #isLeaving = false; // whether the current stream is half-closed

  /**
   * @param {Bootstrap} bootstrap
   * @param {string} group
   * @param {string | string[]} topics
   * @param {ConsumerOptions & { [IN_LOOP]?: boolean }} options
   */
  constructor(bootstrap, group, topics, options = {}) {
    const { start = 'earliest', instanceId = '', sessionTimeoutMs = 45_000 } = options;
    const { prefetchRecords, prefetchBytes, pollIntervalMaxMs = POLL_INTERVAL_MS_DEFAULT } = options;
    this.#pollIntervalMaxMs = pollIntervalMaxMs === Infinity ? Infinity
      : integer('pollIntervalMaxMs', pollIntervalMaxMs, 1_000, POLL_INTERVAL_MS_MAX);
    this.#settings = {
      group: text('group', group),
      topics: [topics].flat().map((topic) => text('topic', topic)),
      instance_id: text('instanceId', instanceId),
      offset_reset: choice('start', start, STARTS),
      isolation_level: choice('isolation', options.isolation ?? 'read_committed', ISOLATIONS),
      session_timeout_ms: integer('sessionTimeoutMs', sessionTimeoutMs, 1_000, SESSION_MS_MAX),
      credit: { // 0: the broker lets it follow the application
        records: prefetchRecords === undefined ? 0 : integer('prefetchRecords', prefetchRecords, 1, 1_000_000),
        bytes: prefetchBytes === undefined ? 0 : integer('prefetchBytes', prefetchBytes, 1, 64 << 20),
      },
      batch_codecs: [UNCOMPRESSED], // the broker decodes the others
      report_gaps: true,
      resume_timeout_ms: options[IN_LOOP] && !instanceId ? LOOP_RESUME_TIMEOUT_MS : 0,
    };
    const warn = warner(options.onWarning);
    this.#warn = (/** @type {string} */ cause, /** @type {string} */ what) => warn(cause, `Group ${group}: ${what}`);
    this.#onGap = options.onGap;
    this.#onStopped = options.onStopped;
    this.#brokers = new Brokers(bootstrap, options);
    if (this.#settings.topics.length === 0) this.#warn('no topics', 'this member has no topics, and will get no records.');
    this.#member = new Member((request) => this.#link.stream?.write(encode(METHOD, request)), this.#warn);
    /** @type {Link<typeof METHOD>} */
    const link = new Link(this.#brokers, METHOD, {
      isWanted: () => !this.#member.error && !this.#member.isAway,
      open: () => ({ open: { ...this.#settings, ...this.#member.open() } }),
      onResponse: (response) => this.#onResponse(response),
      onEnd: (failure, isLoginHopeless) => this.#onEnd(failure, isLoginHopeless),
      aliveIntervalMs: () => this.#member.aliveIntervalMs,
    });
    this.#link = link;
    this.#ticker = setInterval(() => this.#tick(), TICK_MS).unref();
    this.#signal = options.signal;
    this.#signal?.addEventListener('abort', this.#onAbort);
    if (this.#signal?.aborted) void this.close();
    else link.wake();
  }

  get assignment() {
    return this.#closed ? [] : this.#member.partitions;
  }

  /** @returns {AsyncGenerator<StoredRecord, void, void>} */
  async* [Symbol.asyncIterator]() {
    try {
      for (let record; (record = this.#takeBuffered() ?? await this.poll());) yield record;
    } finally {
      await this.close();
    }
  }

  /**
   * @param {{ timeoutMs?: number }} options
   * @returns {Promise<StoredRecord | undefined>}
   */
  poll({ timeoutMs } = {}) {
    return /** @type {Promise<StoredRecord | undefined>} */ (this.#next(false, timeoutMs));
  }

  /** Does what `poll` would do if that needs no waiting, which saves the loop a promise for each record. */
  #takeBuffered() {
    const now = performance.now();
    if (this.#isPolling || this.#closed || this.#resigned || this.#signal?.aborted) return undefined;
    if (now - this.#turnAt > BUSY_MS_MAX) return undefined;
    this.#busySince = now;
    const taken = this.#take(false);
    return taken?.record && toStoredRecord(taken.message.claim.name, taken.record);
  }

  /** @param {boolean} isForTransaction */
  #take(isForTransaction) {
    try {
      return isForTransaction ? this.#member.takeBunch() : this.#member.take();
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#onUndecodable(error);
      return undefined;
    }
  }

  /** @param {DecodeError} error ends the stream. The next one resumes before these records */
  #onUndecodable({ message }) {
    this.#warn('decode', `records can't be decoded, so the broker decodes them from now on. Cause: ${message}.`);
    const hadBatches = this.#settings.batch_codecs.length > 0;
    this.#settings.batch_codecs = [];
    if (hadBatches) this.#link.hangUp();
    else this.#link.cancel(`sent records that can't be decoded: ${message}.`); // so the attempts get pauses
  }

  /**
   * @param {boolean} isForTransaction
   * @param {number} [timeoutMs]
   * @returns {Promise<StoredRecord | Input | undefined>}
   */
  async #next(isForTransaction, timeoutMs) {
    if (this.#isPolling) throw new Error('a consumer takes one poll or loop at a time');
    const now = performance.now();
    const deadline = timeoutMs === undefined ? Infinity : now + integer('timeoutMs', timeoutMs, 0);
    const member = this.#member;
    this.#isPolling = true;
    this.#busySince = now;
    try {
      if (now - this.#turnAt > BUSY_MS_MAX && !this.#closed) await this.#giveTurn();
      for (;;) {
        if (member.error) throw member.error;
        if (this.#closed || this.#signal?.aborted) return void await this.close({ processed: true });
        if (member.isAway) this.#rejoin();
        const { message, record, bunch } = (this.#resigned ? undefined : this.#take(isForTransaction)) ?? {};
        if (bunch) return toInput(bunch);
        if (message?.records && record) return toStoredRecord(message.records, record);
        if (message) {
          await this.#announce(message);
        } else if (!await this.#waitForNews(deadline)) {
          return undefined;
        }
      }
    } finally {
      this.#isPolling = false;
    }
  }

  /** @param {Message} message a gap or a stopped partition, for its handler. Without one, it's an error once */
  async #announce(message) {
    const { gap, stopped } = message;
    if (gap && !this.#onGap) {
      this.#member.handOver(message);
      throw gapError(gap);
    }
    if (gap) await this.#onGap?.(gap);
    if (stopped) await this.#onStopped?.(stopped);
    this.#member.pass(message);
    if (stopped && !this.#onStopped) throw stoppedError(stopped);
  }

  /**
   * @param {{ timeoutMs?: number }} options
   * @returns {Promise<void>}
   */
  async commit({ timeoutMs = 30_000 } = {}) {
    const deadline = performance.now() + integer('timeoutMs', timeoutMs, 0);
    if (this.#closed) throw this.#member.error ?? new Error('the consumer is closed');
    /** @type {CatamaranError | undefined} */
    const error = await this.#hold(new Promise((resolve) => { this.#member.commit(deadline, resolve); }));
    if (error) throw error;
  }

  /**
   * @param {string} topic
   * @param {number} partition
   * @param {number} offset
   */
  seek(topic, partition, offset) {
    integer('offset', offset, 0, Number.MAX_SAFE_INTEGER);
    if (this.#member.error || this.#closed) throw this.#member.error ?? new Error('the consumer is closed');
    if (this.#member.seek(topic, partition, offset)) return;
    throw new CatamaranError('INVALID_ARGUMENT', `${topic}-${partition} isn't assigned to this member.`);
  }

  /** @param {{ processed?: boolean }} options */
  close({ processed = false } = {}) {
    if (this.#closed) return this.#closed;
    if (processed) this.#member.settle();
    this.#wake?.();
    this.#closed = (this.#resigned ?? this.#leave()).then(() => this.#stop());
    return this.#closed;
  }

  /** A record that is being processed gets its time: the next `poll` closes the consumer. */
  #onAbort = () => {
    if (!this.#member.isProcessing) void this.close();
  };

  /**
   * @template T
   * @param {Promise<T>} promise never rejects
   */
  async #hold(promise) {
    if (this.#waits++ === 0) this.#ticker.ref();
    const result = await promise;
    if (--this.#waits === 0) this.#ticker.unref();
    return result;
  }

  /** @param {number} deadline returns false if it has come */
  async #waitForNews(deadline) {
    /** @type {NodeJS.Timeout | undefined} */
    let timer;
    this.#busySince = Infinity;
    const hasNews = await this.#hold(new Promise((resolve) => {
      this.#wake = () => resolve(true);
      if (deadline < Infinity) timer = setTimeout(resolve, Math.max(0, deadline - performance.now()), false);
    }));
    clearTimeout(timer);
    this.#wake = undefined;
    this.#busySince = performance.now();
    return hasNews;
  }

  /**
   * A loop over buffered records would never return to the event loop. The member then couldn't reply to the broker,
   * would be fenced, and would get the same records again.
   */
  async #giveTurn() {
    this.#noteTurn();
    this.#member.settle();
    await nextTurn(); // might come before the sockets are read
    await nextTurn();
    this.#commitIfDue();
    await nextTurn(); // the requests are written
    this.#turnAt = performance.now();
  }

  /** A record that blocks the event loop for a whole session would otherwise come again without end. */
  #noteTurn() {
    const now = performance.now();
    const blockedMs = Math.round(now - this.#turnAt);
    this.#turnAt = now;
    if (!this.#member.isProcessing || blockedMs < this.#settings.session_timeout_ms / 2) return;
    this.#settings.session_timeout_ms = Math.min(3 * blockedMs, SESSION_MS_MAX);
    this.#warn('blocked', `the event loop was blocked for ${blockedMs} ms, which can end the membership. The next `
      + `session has a timeout of ${this.#settings.session_timeout_ms} ms. Raise sessionTimeoutMs, or block less.`);
  }

  #commitIfDue() {
    if (performance.now() < this.#commitAt) return;
    this.#commitAt = performance.now() + COMMIT_INTERVAL_MS;
    this.#member.commitProgress(false);
  }

  #tick() {
    this.#noteTurn();
    this.#link.tick();
    this.#member.expire(performance.now());
    this.#commitIfDue();
    this.#maybeLeave();
    if (this.#closed || this.#resigned) return;
    if (performance.now() - this.#busySince > this.#pollIntervalMaxMs) this.#resigned = this.#resign();
    else if (this.#member.isJoined && performance.now() > this.#checkTopicsAt) void this.#checkTopics();
  }

  /** Gives the partitions of a hung application to other members. The record in its hands isn't committed. */
  async #resign() {
    this.#warn('hung', `the application hasn't asked for a record for ${this.#pollIntervalMaxMs} ms (pollIntervalMaxMs). `
      + 'The member leaves the group until it does.');
    await this.#leave();
    this.#link.hangUp(); // if no broker has confirmed it
    this.#member.onLeft();
    this.#wake?.();
  }

  #rejoin() {
    this.#warn('lost', 'the member lost its partitions while the application hung, and joins again.');
    this.#resigned = undefined;
    this.#joinedAt = performance.now();
    this.#member.rejoin();
    this.#link.wake();
  }

  /** Warns once of topics that don't exist or are hidden from the user: the broker just assigns nothing. */
  async #checkTopics() {
    this.#checkTopicsAt = Infinity;
    const assigned = new Set(this.#member.partitions.map(({ topic }) => topic));
    const unassigned = this.#settings.topics.filter((topic) => !assigned.has(topic));
    const metadata = unassigned.length > 0 ? await this.#brokers.askMetadata(unassigned) : undefined;
    if (unassigned.length > 0 && !metadata) this.#checkTopicsAt = performance.now() + NEW_TOPIC_MS;
    for (const topic of metadata ? unassigned : []) {
      if (metadata?.topics.some(({ name }) => name === topic)) continue;
      this.#warn(`topic ${topic}`, `topic ${topic} doesn't exist, or the user has no right on it. Waiting for it.`);
    }
  }

  /** @param {ConsumeResponse} response */
  #onResponse(response) {
    this.#member.onResponse(response);
    this.#maybeLeave();
    this.#wake?.();
    return !response.alive;
  }

  /**
   * @param {Failure | undefined} failure
   * @param {boolean} isLoginHopeless
   */
  #onEnd(failure, isLoginHopeless) {
    const member = this.#member;
    if (member.isJoined) this.#joinedAt = performance.now();
    member.onEnd(failure);
    if (isLoginHopeless && failure instanceof CatamaranError) member.fail(failure);
    if (this.#onLeft && (!member.canResume || (this.#isLeaving && !failure))) {
      if (failure && this.#isLeaving) this.#warn('leave', `${NOT_LEFT} Cause: ${failure.message}`);
      this.#onLeft();
    }
    this.#isLeaving = false;
    if (member.error) {
      this.#stop();
    } else if (failure && performance.now() - this.#joinedAt > OUTAGE_MS) {
      this.#warn('outage', `can't join, and will retry. Cause: ${failure.message}`);
    }
  }

  async #leave() {
    if (this.#link.stream || this.#member.canResume) {
      await new Promise((resolve) => {
        const timer = setTimeout(() => {
          this.#warn('leave', NOT_LEFT);
          resolve(undefined);
        }, LEAVE_MS_MAX);
        this.#onLeft = () => resolve(clearTimeout(timer));
        this.#maybeLeave();
      });
    }
    this.#onLeft = undefined;
  }

  /** A half-close makes the broker commit and leave. A resuming stream must first learn which partitions it has. */
  #maybeLeave() {
    const member = this.#member;
    const { stream } = this.#link;
    if (!this.#onLeft || !stream || this.#isLeaving || member.isCommitting) return;
    if (!member.isJoined && member.partitions.length > 0) return;
    member.commitProgress(true);
    stream.halfClose();
    this.#isLeaving = true;
  }

  #stop() {
    clearInterval(this.#ticker);
    this.#signal?.removeEventListener('abort', this.#onAbort);
    this.#link.close();
    this.#brokers.close();
    this.#member.expire(Infinity);
    this.#wake?.();
  }
}

// A member of a consumer group behind GroupService.Consume. A core: no sockets, timers or clock.
//
// Nothing is lost: an offset is committed only after the user has processed the records before it, or has sought past
// them. Nothing is repeated while the membership lasts: a new stream resumes it with how far each partition is
// processed, and records that come again nevertheless are skipped. The broker doesn't let their acknowledgment undo
// a commit.
//
// A user of transactions calls `takeBunch` instead of `take`. Those records are processed only after `confirm`.
//
// | event                          | buffered records | progress            | a waiting commit    |
// | ------------------------------ | ---------------- | ------------------- | ------------------- |
// | a partition is revoked         | still returned   | until acknowledged  | continues           |
// | the stream ends                | dropped          | kept                | waits               |
// | the next stream has resumed    | (none)           | kept                | is sent again       |
// | the next stream is a new join  | (none)           | forgotten           | FENCED_MEMBER_EPOCH |
// | the member has left the group  | dropped          | forgotten           | FENCED_MEMBER_EPOCH |
// | a final error                  | dropped          | forgotten           | that error          |
/** @import { Failure } from './errors.js' */
/** @import { Assignment, Committed, ConsumeRequest, ConsumeResponse, Gap } from './messages.js' */
/** @import { PartitionName, PartitionOffset, Records, Stopped, WireRecord } from './messages.js' */
import { brokerTooOld, CatamaranError, fromMessage, isFinal, reasonOf } from './errors.js';
import { Fifo } from './fifo.js';

const OFFSETS_MAX = 10_000; // in one request
const BUNCH_MESSAGES_MAX = 1_000; // a transaction commits the offsets of at most so many partitions
const NO_EPOCH = -1;
const JOIN_AGAIN_REASONS = new Set(['FENCED_MEMBER_EPOCH', 'UNKNOWN_MEMBER']);

/**
 * A partition, from its assignment to its revocation.
 * @typedef {object} Claim
 * @property {PartitionName} name
 * @property {Position} [processed]
 * @property {Position} [told] the last value of `processed` that this stream knows, so that a Commit needn't name it
 * @property {boolean} isSought whether `processed` comes from a seek, after which nothing was processed
 * @property {boolean} [isRewound] whether a gap has moved it to before the committed offset, since the last transaction
 * @property {number} generation of the last seek on this stream
 * @property {number} buffered how many of its messages aren't acknowledged yet
 * @property {boolean} isLost whether its progress can't be committed any more
 *
 * @typedef {{ offset: number, leader_epoch: number }} Position
 * @typedef {{ claim: Claim, next: number, after: Assignment, records?: Records, gap?: Gap, stopped?: Stopped }} Message
 * @typedef {{ claim: Claim, records: WireRecord[] }} Part what isn't processed of a message: at least one record
 * @typedef {{ after: Assignment, parts: Part[] }} Bunch of consecutive messages after one assignment
 * @typedef {{ deadline: number, upTo: number, claim?: Claim, done: (error?: CatamaranError) => void }} Waiter
 * @typedef {{ positions: Map<Claim, Position>, waiter?: Waiter }} Commit
 */

/** @type {(name: { topic: string, partition: number }) => string} */
const keyOf = ({ topic, partition }) => `${topic}/${partition}`;

/** @type {(name: PartitionName) => Claim} */
const newClaim = ({ topic, topic_id, partition }) => (
  { name: { topic, topic_id, partition }, isSought: false, generation: 0, buffered: 0, isLost: false });

/** @type {(topics: Assignment['partitions']) => PartitionName[]} */
const namesOf = (topics) => topics.flatMap(({ topic, topic_id, partitions }) => (
  partitions.map((partition) => ({ topic, topic_id, partition }))));

/** @type {(claims: Iterable<Claim>) => Map<Claim, Position>} */
const positionsOf = (claims) => new Map([...claims].flatMap((claim) => (
  claim.processed && !claim.isLost ? [/** @type {const} */ ([claim, claim.processed])] : [])).slice(0, OFFSETS_MAX));

/** @type {(positions: Map<Claim, Position>) => PartitionOffset[]} */
const offsetsOf = (positions) => [...positions].map(([{ name }, position]) => ({ ...name, ...position }));

/**
 * Records come again if the earlier stream has committed an older offset, or if the user has processed one after
 * `open`. Those of a newer leader epoch are other records, which replace lost ones.
 * @param {WireRecord[]} records
 * @param {Position | undefined} processed
 */
function processedCount(records, processed) {
  if (!processed) return 0;
  const { offset, leader_epoch: epoch } = processed;
  const first = records.findIndex((record) => record.offset >= offset || record.leader_epoch > epoch);
  return first < 0 ? records.length : first;
}

/**
 * Whether the user must learn of this gap. The user might have passed deleted records already: by a seek, or by this gap on
 * an earlier stream.
 * @param {Message} message
 */
const isNewGap = ({ claim, gap }) => !!gap && (gap.cause !== 'CAUSE_DELETED' || gap.resumes_at > (claim.processed?.offset ?? -1));

/** @type {(message: Message) => WireRecord[]} */
const unprocessed = ({ claim, records }) => records?.read().slice(processedCount(records.read(), claim.processed)) ?? [];

export class Member {
  /** 0 until the current stream has had its first response, which is `alive`. */
  aliveIntervalMs = 0;
  /** Whether the current stream has had its first assignment. Until then, it takes only `open` and `alive`. */
  isJoined = false;
  /** Whether it has left the group, and opens no stream until `rejoin`. */
  isAway = false;
  /** @type {CatamaranError | undefined} once set, the member never opens a stream again */
  error;
  #send;
  #warn;
  /** @type {Buffer | undefined} */
  #token;
  /** @type {Map<string, Claim>} */
  #claims = new Map();
  /** @type {Fifo<Message>} of the current stream, and not acknowledged yet */
  #messages = new Fifo();
  /** @type {{ message: Message, record?: WireRecord } | undefined} what the user is processing: a record or a gap */
  #hand;
  /** @type {Bunch | undefined} what the user is processing in a transaction */
  #bunch;
  /** @type {Assignment} the last one */
  #assignment = { member_id: '', member_epoch: 0, partitions: [], revoked: [], resume_token: Buffer.of(), resumed: false };
  /** @type {Claim | undefined} of the last step */
  #lastClaim;
  #steps = 0; // counts processed records, gaps and seeks
  #reportedSteps = 0; // up to here, a waiting commit has told the user the result
  /** @type {Set<Waiter>} */
  #waiters = new Set();
  /** @type {Map<number, Commit>} on the current stream and without an answer, by their ids */
  #commits = new Map();
  #lastId = 0; // of commits and seeks

  /**
   * @param {(request: ConsumeRequest) => void} send writes to the current stream
   * @param {(cause: string, text: string) => void} warn
   */
  constructor(send, warn) {
    this.#send = send;
    this.#warn = warn;
  }

  get partitions() {
    return [...this.#claims.values()].map(({ name: { topic, partition } }) => ({ topic, partition }));
  }

  get canResume() {
    return this.#token !== undefined && !this.error;
  }

  get isProcessing() {
    return this.#hand !== undefined || this.#bunch !== undefined;
  }

  get isCommitting() {
    return this.#waiters.size > 0;
  }

  // ---- the user ----

  /**
   * Returns the next record, which is then in the user's hands, or a notice. A notice stays the next until `pass` or `handOver`.
   * @returns {{ message: Message, record?: WireRecord, bunch?: undefined } | undefined}
   */
  take() {
    this.settle();
    for (let message; (message = this.#messages.first);) {
      const { claim, records } = message;
      // A handler couldn't seek in a partition that has left.
      if (isNewGap(message) || (message.stopped && this.#has(claim))) return { message };
      if (records && records.generation >= claim.generation) {
        message.next ||= processedCount(records.read(), claim.processed);
        const record = records.read()[message.next++];
        if (record) return this.#hand = { message, record };
      }
      this.#acknowledge();
    }
    return undefined;
  }

  /** The record or gap in the user's hands is processed. */
  settle() {
    if (!this.#hand) return;
    const { message, record } = this.#hand;
    const { claim } = message;
    this.#hand = undefined;
    if (!record) return this.#moveBehind(message);
    this.#advance(claim, { offset: record.offset + 1, leader_epoch: record.leader_epoch }, false);
    if (message !== this.#messages.first || message.next !== message.records?.read().length) return;
    claim.told = claim.processed;
    this.#acknowledge();
  }

  /**
   * Like `take`, with all records up to the next notice or assignment. They stay the next until `confirm`.
   * @returns {{ message?: Message, record?: undefined, bunch?: Bunch } | undefined}
   */
  takeBunch() {
    for (let first; (first = this.#messages.first); this.#acknowledge()) {
      if (isNewGap(first) || (first.stopped && this.#has(first.claim))) return { message: first };
      if (unprocessed(first).length === 0) continue;
      const { after } = first;
      const messages = this.#messages.peek(BUNCH_MESSAGES_MAX);
      const end = messages.findIndex((message) => !message.records || message.after !== after);
      const parts = messages.slice(0, end < 0 ? undefined : end)
        .map((message) => ({ claim: message.claim, records: unprocessed(message) }));
      return { bunch: this.#bunch = { after, parts: parts.filter(({ records }) => records.length > 0) } };
    }
    return undefined;
  }

  /** A transaction has committed the offsets of the bunch. The next `takeBunch` acknowledges its messages. */
  confirm() {
    for (const { claim, records } of this.#bunch?.parts ?? []) {
      const { offset, leader_epoch } = records[records.length - 1];
      this.#advance(claim, claim.told = { offset: offset + 1, leader_epoch }, false);
      claim.isRewound = false;
    }
    this.#bunch = undefined;
  }

  /** @param {Message} message a notice that the user has taken note of */
  pass(message) {
    if (message === this.#messages.first) this.#moveBehind(message); // otherwise its stream has ended, and it comes again
  }

  /** @param {Message} message a gap that the user gets as an error. Like a record, it's passed only by `settle` */
  handOver(message) {
    this.#hand = { message };
  }

  /** @param {Message} message a notice, also of an earlier stream */
  #moveBehind(message) {
    const { claim, gap } = message;
    const at = claim.processed?.offset ?? -1;
    const isOfThisStream = message === this.#messages.first;
    if (isOfThisStream) this.#acknowledge();
    if (!gap || (claim.isSought && gap.position !== at)) return; // it was sent before the seek
    if (gap.resumes_at > at || gap.cause === 'CAUSE_LOST') {
      claim.isRewound ||= gap.resumes_at < gap.position;
      this.#advance(claim, { offset: gap.resumes_at, leader_epoch: NO_EPOCH }, false);
      if (isOfThisStream) claim.told = claim.processed;
    }
  }

  /**
   * Returns false if the partition isn't assigned.
   * @param {string} topic
   * @param {number} partition
   * @param {number} offset
   */
  seek(topic, partition, offset) {
    const claim = this.#claims.get(keyOf({ topic, partition }));
    if (!claim) return false;
    if (this.#hand?.message.claim === claim) {
      if (!this.#hand.record) this.settle(); // or the gap would be an error again
      this.#hand = undefined;
    }
    this.#advance(claim, { offset, leader_epoch: NO_EPOCH }, true);
    if (this.isJoined) this.#sendSeek(claim);
    return true;
  }

  /**
   * Commits all that the user has taken.
   * @param {number} deadline
   * @param {Waiter['done']} done runs exactly once
   */
  commit(deadline, done) {
    this.settle();
    if (this.error || this.#reportedSteps === this.#steps) return done(this.error);
    const waiter = { deadline, upTo: this.#steps, claim: this.#lastClaim, done };
    this.#waiters.add(waiter);
    if (this.isJoined) this.#sendCommit(waiter);
    else if (this.isAway) this.#fence(waiter);
  }

  /**
   * Commits the progress that no acknowledgment covers, without waiting.
   * @param {boolean} isLast false: not while the broker hasn't answered an earlier commit
   */
  commitProgress(isLast) {
    if (this.isJoined && (isLast || this.#commits.size === 0)) this.#sendCommit(undefined);
  }

  /** @param {number} now */
  expire(now) {
    for (const waiter of this.#waiters) {
      if (waiter.deadline > now) continue;
      this.#finish(waiter, new CatamaranError('OUTCOME_UNKNOWN', 'No broker confirmed the commit in time.'));
    }
  }

  // ---- the stream ----

  /** Returns the member's fields of the first request of a stream. */
  open() {
    const positions = positionsOf(this.#token ? this.#claims.values() : []);
    this.aliveIntervalMs = 0;
    return { resumable: true, resume_token: this.#token, processed: offsetsOf(positions) };
  }

  /** @param {ConsumeResponse} response throws if no supported broker would send it */
  onResponse({ alive, assignment, committed, records, gap, stopped }) {
    if (!alive && this.aliveIntervalMs === 0) throw brokerTooOld();
    const token = (alive ?? assignment)?.resume_token;
    if (token?.length) this.#token = token;
    const name = records ?? gap ?? stopped;
    if (name) {
      const claim = this.#claims.get(keyOf(name)) ?? { ...newClaim(name), isLost: true };
      claim.buffered++;
      this.#messages.push({ claim, next: 0, after: this.#assignment, records, gap, stopped });
    } else if (alive) {
      this.aliveIntervalMs = alive.interval_ms;
      this.#send({ alive: {} });
    } else if (assignment) {
      this.#onAssignment(this.#assignment = assignment);
    } else if (committed) {
      this.#onCommitted(committed);
    }
  }

  /**
   * The stream has ended, or couldn't be opened.
   * @param {Failure | undefined} failure
   */
  onEnd(failure) {
    // Only an assigned partition can be resumed.
    const inUse = [this.#lastClaim, this.#hand?.message.claim, ...[...this.#waiters].map(({ claim }) => claim)];
    for (const claim of inUse) if (claim) claim.isLost ||= !this.#has(claim);
    for (const claim of this.#claims.values()) {
      claim.generation = claim.buffered = 0;
      claim.told = undefined;
    }
    this.isJoined = false;
    this.#messages = new Fifo();
    this.#commits.clear();
    if (isFinal(failure) && !JOIN_AGAIN_REASONS.has(failure.reason)) this.fail(failure);
  }

  /** The member has left the group, between two streams. */
  onLeft() {
    for (const claim of this.#claims.values()) claim.isLost = true;
    this.#claims.clear();
    this.#token = undefined;
    this.isAway = true;
    for (const waiter of this.#waiters) this.#fence(waiter);
  }

  /** The next stream joins as a new member. */
  rejoin() {
    this.isAway = false;
  }

  /** @param {CatamaranError} error ends the member, between two streams */
  fail(error) {
    this.error = error;
    this.#claims.clear();
    for (const waiter of this.#waiters) this.#finish(waiter, error);
  }

  /** @param {Assignment} assignment */
  #onAssignment({ partitions, revoked, resumed }) {
    const isFirst = !this.isJoined;
    const before = this.#claims;
    const gone = new Set(isFirst && !resumed ? before.keys() : namesOf(revoked).map(keyOf));
    this.#claims = new Map(namesOf(partitions).map((name) => {
      const key = keyOf(name);
      const claim = gone.has(key) ? undefined : before.get(key);
      return [key, claim?.name.topic_id.equals(name.topic_id) ? claim : newClaim(name)];
    }));
    // The broker waits for the acknowledgments of what it has sent, and takes commits of that partition until then.
    for (const claim of before.values()) {
      if (this.#has(claim) || claim.buffered > 0) continue;
      claim.isLost ||= isFirst || claim.told !== claim.processed || claim === this.#hand?.message.claim;
    }
    if (!isFirst) return;
    this.isJoined = true;
    // The broker might have missed a seek, and the earlier stream might have committed a later offset since.
    for (const claim of this.#claims.values()) if (claim.isSought) this.#sendSeek(claim);
    for (const waiter of this.#waiters) {
      if (resumed) this.#sendCommit(waiter);
      else this.#fence(waiter);
    }
  }

  /** @param {Committed} committed */
  #onCommitted({ results, commit_id: id }) {
    const { positions = new Map(), waiter } = this.#commits.get(id) ?? {};
    this.#commits.delete(id);
    const errors = new Map(results.flatMap(({ error, ...name }) => (error ? [[keyOf(name), fromMessage(error)]] : [])));
    for (const [claim, position] of positions) {
      const error = errors.get(keyOf(claim.name));
      if (!error && claim.processed === position) claim.told = position;
      if (JOIN_AGAIN_REASONS.has(reasonOf(error))) claim.isLost ||= !this.#has(claim);
    }
    const [error] = errors.values();
    if (waiter) this.#finish(waiter, error);
    else if (error) this.#warn(error.reason, `some offsets weren't committed: ${error.message}`);
  }

  /**
   * @param {Claim} claim
   * @param {Position} position
   * @param {boolean} isSought
   */
  #advance(claim, position, isSought) {
    claim.processed = position;
    claim.isSought = isSought;
    this.#lastClaim = claim;
    this.#steps++;
  }

  /** @param {Claim} claim */
  #has(claim) {
    return this.#claims.get(keyOf(claim.name)) === claim;
  }

  #acknowledge() {
    const { claim, records, gap } = /** @type {Message} */ (this.#messages.shift());
    claim.buffered--;
    const id = (records ?? gap)?.message_id;
    if (id) this.#send({ acknowledge: { message_id: id } });
  }

  /** @param {Claim} claim continues where it's processed */
  #sendSeek(claim) {
    claim.generation = ++this.#lastId;
    claim.told = claim.processed;
    this.#send({ seek: { offsets: offsetsOf(positionsOf([claim])), generation: claim.generation } });
  }

  /** @param {Waiter | undefined} waiter */
  #sendCommit(waiter) {
    if (waiter?.claim?.isLost) return this.#fence(waiter);
    const claims = new Set(this.#claims.values());
    if (this.#messages.first) claims.add(this.#messages.first.claim); // it might be revoked
    const positions = positionsOf([...claims].filter((claim) => claim.told !== claim.processed));
    if (positions.size === 0 && !waiter) return;
    this.#commits.set(++this.#lastId, { positions, waiter });
    this.#send({ commit: { offsets: offsetsOf(positions), commit_id: this.#lastId, acknowledged: true } });
  }

  /** @param {Waiter} waiter */
  #fence(waiter) {
    const text = 'The member lost partitions before their offsets were committed. The group reads the records again.';
    this.#finish(waiter, new CatamaranError('FENCED_MEMBER_EPOCH', text));
  }

  /**
   * @param {Waiter} waiter
   * @param {CatamaranError | undefined} error
   */
  #finish(waiter, error) {
    if (!this.#waiters.delete(waiter)) return; // its time was over
    const isSettled = !error || JOIN_AGAIN_REASONS.has(error.reason); // another commit couldn't do better
    if (isSettled) this.#reportedSteps = Math.max(this.#reportedSteps, waiter.upTo);
    waiter.done(error);
  }
}

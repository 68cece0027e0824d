// The records of one topic that no session has: chooses their partitions, and collects them in batches. A core: no
// sockets, timers or clock. A Router owns it.
//
// Invariants:
// 1. A lane has its records in the order in which the user has sent them, and only its last batch takes more.
// 2. Records wait in the lane UNPLACED only while the number of partitions isn't known. They are newer than all others.
// 3. No record here might be stored.
/** @import { Entry } from './batch.js' */
/** @import { CatamaranError } from './errors.js' */
/** @import { Route } from './route.js' */
import { Batch } from './batch.js';

export const UNPLACED = -1;
const BATCH_BYTES = 256 << 10; // until a broker names the topic's limit, unless the user sets one
const BATCH_WEIGHT_MAX = 4 << 20;
const OPEN_BATCH_MS_MAX = 1_000; // the records of a batch time out together
// A broker stores so many batches of a partition at a time. A further one would only wait there, so it keeps filling.
const STORED_AT_ONCE_MAX = 5;

/** @typedef {{ batchBytes: number | undefined, lingerMs: number, deliveryTimeoutMs: number }} Limits */

/**
 * The batches of one partition. The Router sets the other fields.
 * @template {Entry} E
 * @typedef {object} Lane
 * @property {number} partition
 * @property {Batch<E>[]} batches
 * @property {Route<E> | undefined} route that got the last batch
 * @property {{ until: number, ms: number, cause: CatamaranError } | undefined} rest after the partition has ended a stream
 */

/** @template {Entry} E */
export class Backlog {
  /** @type {Map<number, Lane<E>>} by partition. The lane that has waited longest for its turn is the first */
  lanes = new Map();
  /** The limit of the topic, from its layout. 0: it isn't known. */
  topicBatchBytes = 0;
  #batchBytes;
  #openMsMax;
  #lingerMs;
  #partitionCount = 0;
  #flushedAt = -Infinity;
  // Records without a key fill one batch, and then one of the next partition.
  #keylessTurn = -1;
  /** @type {Batch<E> | undefined} */
  #keylessBatch;

  /** @param {Limits} limits */
  constructor({ batchBytes, lingerMs, deliveryTimeoutMs }) {
    this.#batchBytes = batchBytes;
    this.#openMsMax = Math.min(OPEN_BATCH_MS_MAX, deliveryTimeoutMs);
    this.#lingerMs = Math.min(lingerMs, this.#openMsMax);
  }

  /**
   * Returns the batch that has the record now.
   * @param {E} entry
   * @param {number} now
   */
  add(entry, now) {
    const isKeyless = entry.partition === undefined && entry.keyHash === undefined && this.#partitionCount > 0;
    if (isKeyless && !this.#fits(this.#keylessBatch, entry, now)) this.#keylessTurn++;
    const partition = this.#partitionCount === 0 ? UNPLACED
      : entry.partition ?? (entry.keyHash ?? this.#keylessTurn) % this.#partitionCount;
    const { batches } = this.laneOf(partition);
    if (!this.#fits(batches.at(-1), entry, now)) batches.push(new Batch(partition, now));
    const batch = batches[batches.length - 1];
    batch.add(entry);
    if (isKeyless) this.#keylessBatch = batch;
    return batch;
  }

  /** @param {number} partition */
  laneOf(partition) {
    let lane = this.lanes.get(partition);
    if (!lane) this.lanes.set(partition, lane = { partition, batches: [], route: undefined, rest: undefined });
    return lane;
  }

  /** @param {number} count 0: it isn't known, or might be outdated */
  setPartitionCount(count) {
    this.#partitionCount = count;
    const unplaced = this.lanes.get(UNPLACED);
    if (count > 0 && unplaced) this.#addAgain([unplaced]);
  }

  /** Forgets the partitions of all records, since they were chosen for another topic of the same name. */
  unplace() {
    this.#partitionCount = 0;
    this.#keylessBatch = undefined;
    this.#addAgain([...this.lanes.values()]);
  }

  /** @param {number} now the records so far don't wait for more */
  flush(now) {
    this.#flushedAt = now;
  }

  /**
   * When the lane's first batch has waited long enough for more records.
   * @param {Lane<E>} lane
   * @param {number} unanswered how many messages of its partition are on their way
   */
  dueAt({ batches }, unanswered) {
    const [{ isSealed, createdAt }] = batches;
    if (isSealed || batches.length > 1 || createdAt <= this.#flushedAt) return createdAt;
    return unanswered < STORED_AT_ONCE_MAX ? createdAt + this.#lingerMs : Infinity;
  }

  /**
   * Removes the lane's first batch.
   * @param {Lane<E>} lane
   */
  shift(lane) {
    const batch = /** @type {Batch<E>} */ (lane.batches.shift());
    batch.isSealed = true;
    if (batch === this.#keylessBatch) this.#keylessBatch = undefined;
    return batch;
  }

  /** @param {Batch<E>[]} batches from a session, so they are older than those of their lanes */
  putBack(batches) {
    for (const batch of batches.reverse()) this.laneOf(batch.partition).batches.unshift(batch);
  }

  /**
   * @param {Batch<E> | undefined} batch
   * @param {E} entry
   * @param {number} now
   */
  #fits(batch, entry, now) {
    if (!batch || batch.isSealed || now - batch.createdAt >= this.#openMsMax) return false;
    if (this.#batchBytes || !this.topicBatchBytes) return batch.bytes + entry.size <= (this.#batchBytes ?? BATCH_BYTES);
    return batch.weight + entry.weight <= Math.min(this.topicBatchBytes, BATCH_WEIGHT_MAX);
  }

  /** @param {Lane<E>[]} lanes */
  #addAgain(lanes) {
    for (const { partition } of lanes) this.lanes.delete(partition);
    const records = lanes.flatMap(({ batches }) => batches)
      .flatMap(({ entries, createdAt }) => entries.map((entry) => ({ entry, createdAt })));
    records.sort((a, b) => a.entry.number - b.entry.number);
    for (const { entry, createdAt } of records) this.add(entry, createdAt);
  }
}

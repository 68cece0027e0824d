// Records of one partition that travel in one message of a ProduceSession.
import { RecordEncoder } from './records.js';

/**
 * A record, as far as the cores know it.
 * @typedef {object} Entry
 * @property {number} number counts the records of the producer
 * @property {number} size of its encoded form
 * @property {number} weight what it counts towards the topic's limit for a batch
 * @property {number | undefined} partition if the user has chosen one
 * @property {number | undefined} keyHash
 */

/** @template {Entry} E */
export class Batch {
  /** @type {E[]} */
  entries = [];
  bytes = 0;
  weight = 0;
  /** Each batch has its own buffers. So a batch that waits long doesn't keep those of other partitions in memory. */
  encoder = new RecordEncoder();
  /** Whether it takes no more records. */
  isSealed = false;
  /** @type {number | undefined} with which it was last sent, in the session that has it */
  id;
  /** Whether an earlier attempt might have stored it. */
  mightBeStored = false;
  /** Whether the broker might well refuse it. Nothing is sent behind it then, which would have to be sent again. */
  isSuspect = false;

  /**
   * @param {number} partition
   * @param {number} createdAt none of its records is older
   */
  constructor(partition, createdAt) {
    this.partition = partition;
    this.createdAt = createdAt;
  }

  /** @param {E} entry */
  add(entry) {
    this.entries.push(entry);
    this.bytes += entry.size;
    this.weight += entry.weight;
  }

  /** Splits a batch that surely wasn't stored. */
  halves() {
    const middle = this.entries.length >> 1;
    return [this.entries.slice(0, middle), this.entries.slice(middle)].map((entries) => {
      /** @type {Batch<E>} */
      const half = new Batch(this.partition, this.createdAt);
      half.isSealed = true;
      half.isSuspect = this.isSuspect;
      for (const entry of entries) half.add(entry);
      return half;
    });
  }
}

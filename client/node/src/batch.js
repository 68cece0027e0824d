// Records that travel in one message of a ProduceSession.

/** @typedef {{ size: number, keyHash: number | undefined }} Entry an encoded record */

/** @template {Entry} E */
export class Batch {
  /** @type {E[]} */
  entries = [];
  bytes = 0;
  /** @type {number | undefined} with which it was sent, in the current session */
  id;
  /** @type {number | undefined} among which the broker chooses. Fixed when it's first sent in a session */
  partitionCount;
  /** Whether an earlier attempt might have stored records of it. */
  mightBeStored = false;
  /** Like `mightBeStored`, but not if it only stood behind a message that an older broker has refused. */
  isInDoubt = false;
  /** Whether the broker might well refuse it. Nothing is sent behind it then, which would have to be sent again. */
  isSuspect = false;

  /**
   * @param {number | undefined} partition undefined: the broker chooses
   * @param {number} createdAt
   */
  constructor(partition, createdAt) {
    this.partition = partition;
    this.createdAt = createdAt;
  }

  /** @param {E} entry */
  add(entry) {
    this.entries.push(entry);
    this.bytes += entry.size;
  }

  /**
   * Returns a batch with some of the records.
   * @param {E[]} entries
   * @param {number | undefined} partition
   */
  part(entries, partition) {
    /** @type {Batch<E>} */
    const part = new Batch(partition, this.createdAt);
    part.id = this.id;
    part.partitionCount = this.partitionCount;
    part.mightBeStored = this.mightBeStored;
    part.isInDoubt = this.isInDoubt;
    part.isSuspect = this.isSuspect;
    for (const entry of entries) part.add(entry);
    return part;
  }

  halves() {
    const middle = this.entries.length >> 1;
    return [this.entries.slice(0, middle), this.entries.slice(middle)].map((half) => this.part(half, this.partition));
  }

  /** Returns one batch for each partition that the broker has chosen. These can be sent with any id. */
  byPartition() {
    /** @type {Map<number, Batch<E>>} */
    const parts = new Map();
    for (const entry of this.entries) {
      const partition = this.partition ?? (entry.keyHash ?? this.id ?? 0) % (this.partitionCount ?? 1);
      const part = parts.get(partition) ?? this.part([], partition);
      part.add(entry);
      parts.set(partition, part);
    }
    return [...parts.values()];
  }
}

package io.catamaran.client;

import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Supplier;

/**
 * The batches of one partition, in their order. The first ones are <em>held</em> by a session, and the others wait
 * here. A {@link RecordQueue} owns it, on the producer's thread.
 *
 * <p>Invariants: one session holds all held batches, since sequence numbers order them only within a session. No
 * waiting batch is stored, or ever will be by an earlier attempt, so any session can send it.
 */
final class Lane {
  final int partition;
  boolean hasEndedStream; // with an error about this partition, since its last receipt

  private final ArrayDeque<Batch> waiting = new ArrayDeque<>();
  private Batch open; // the last waiting one, if it takes more records; otherwise null
  private TopicSession holder; // null: `held` is 0
  private int held;
  private boolean isOverdue; // a held batch has expired

  Lane(int partition) {
    this.partition = partition;
  }

  int held() {
    return held;
  }

  /** The number of batches without a result. */
  int size() {
    return held + waiting.size();
  }

  boolean hasWaiting() {
    return !waiting.isEmpty();
  }

  /** Whether the next batch could still get more records. */
  boolean isGathering() {
    return waiting.peekFirst() == open;
  }

  boolean hasRoomFor(PendingRecord record, long batchBytesMax) {
    return open != null && open.bytes + record.bytes <= batchBytesMax;
  }

  void add(PendingRecord record, int partitionCount, long batchBytesMax) {
    if (!hasRoomFor(record, batchBytesMax)) {
      open = new Batch(this, partitionCount);
      waiting.addLast(open);
    }
    open.add(record);
  }

  /** The last batch takes no more records. */
  void seal() {
    open = null;
  }

  boolean canGiveTo(TopicSession session) {
    return holder == null || holder == session && !isOverdue;
  }

  /** If the next waiting batch is too large for a message, splits it or fails its only record, and returns true. */
  boolean shrinkNext(long messageBytesMax) {
    Batch batch = waiting.peekFirst();
    if (batch.messageBytes() <= messageBytesMax) return false;
    if (waiting.removeFirst() == open) seal();
    if (batch.records.size() > 1) {
      waiting.addFirst(batch.split());
      waiting.addFirst(batch);
    } else {
      batch.fail(new CatamaranException("REQUEST_TOO_LARGE", "The record needs " + batch.messageBytes()
          + " bytes, and the broker reads at most " + messageBytesMax + "."));
    }
    return true;
  }

  /** The next waiting batch, which the session now holds. */
  Batch giveTo(TopicSession session) {
    // All that has gathered goes out together, so the end of a burst doesn't wait for one more round trip.
    if (held == 0 || isGathering()) seal();
    holder = session;
    held++;
    return waiting.removeFirst();
  }

  /** The holder has split a batch in two. */
  void noteSplit() {
    held++;
  }

  /** No further batch follows the held ones, so that their session can give them up when all have expired. */
  void noteOverdue() {
    isOverdue = true;
  }

  /** The holder is done with a batch. */
  void release() {
    if (--held > 0) return;
    holder = null;
    isOverdue = false;
  }

  /** Takes back the last held batch, which isn't in doubt. */
  void takeBack(Batch batch) {
    waiting.addFirst(batch);
    release();
  }

  /** Fails the waiting records whose time is over. */
  void expire(long now, Supplier<CatamaranException> error) {
    while (hasWaiting()) {
      waiting.peekFirst().expire(now, error);
      if (!waiting.peekFirst().records.isEmpty()) return;
      if (waiting.removeFirst() == open) seal();
    }
  }

  void collectWaiting(List<PendingRecord> records) {
    for (Batch batch : waiting) records.addAll(batch.records);
  }

  /** Takes the waiting records out of their batches, and adds them to the list. */
  void unpackWaiting(List<PendingRecord> records) {
    for (Batch batch : waiting) records.addAll(batch.unpack());
    waiting.clear();
    seal();
  }
}

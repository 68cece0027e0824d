package io.catamaran.client;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Carries records from the threads that send them to the producer's thread, and limits the bytes of those without a
 * result. Thread-safe, except where a method names the loop. It wakes a thread once for many records.
 *
 * <p>Invariant: while {@code incoming} has records, the loop has a task that will take them.
 */
final class SendBuffer {
  // So many records at once show a fast sender. The loop then comes back by itself, instead of being woken.
  private static final int BURST_RECORDS = 16;
  private static final long BURST_PAUSE_MS = 1;

  private final long bytesMax;
  private final Loop loop;
  private final Runnable drain;

  // Guarded by this.
  private List<PendingRecord> incoming = new ArrayList<>();
  private long bytes;
  private int largeWaiters; // threads that wait with a record above half of `bytesMax`
  private boolean isDrainDue;
  private boolean isClosed;

  private long releasedBytes; // the loop's; still counted in `bytes`

  /** {@code drain} runs on the loop, and must call {@link #take}. */
  SendBuffer(long bytesMax, Loop loop, Runnable drain) {
    this.bytesMax = bytesMax;
    this.loop = loop;
    this.drain = drain;
  }

  /**
   * Waits for room, and adds the record. Returns why there is no room, or null. A record that is larger than the buffer
   * goes alone. Small records of other threads wait behind a large one, or it might never get room.
   */
  synchronized String add(PendingRecord record) {
    if (loop.isCurrentThread()) publishRoom();
    boolean isLarge = record.bufferBytes() > bytesMax / 2;
    while (!isClosed && (bytes > 0 && bytes + record.bufferBytes() > bytesMax
        || largeWaiters > 0 && !isLarge && !loop.isCurrentThread())) {
      long waitMs = TimeUnit.NANOSECONDS.toMillis(record.deadline - System.nanoTime());
      if (waitMs <= 0) return "nothing was stored within the delivery timeout";
      if (loop.isCurrentThread()) return "a callback can't wait for room";
      if (isLarge) largeWaiters++;
      try {
        wait(waitMs);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return "the thread was interrupted";
      } finally {
        if (isLarge && --largeWaiters == 0) notifyAll();
      }
    }
    if (isClosed) throw new IllegalStateException("the producer is closed");
    bytes += record.bufferBytes();
    incoming.add(record);
    if (!isDrainDue) loop.execute(drain);
    isDrainDue = true;
    return null;
  }

  /** On the loop: the records that were added since the last call. */
  synchronized List<PendingRecord> take() {
    List<PendingRecord> taken = incoming;
    incoming = new ArrayList<>(taken.size());
    isDrainDue = taken.size() >= BURST_RECORDS;
    if (isDrainDue) loop.schedule(drain, BURST_PAUSE_MS);
    return taken;
  }

  /** Adds the records that the loop hasn't taken yet. */
  synchronized void collect(List<PendingRecord> records) {
    records.addAll(incoming);
  }

  /** On the loop: a record has its result. Senders get the room after the loop's current task. */
  void release(int recordBytes) {
    if (releasedBytes == 0) loop.execute(this::publishRoom);
    releasedBytes += recordBytes;
  }

  private synchronized void publishRoom() {
    bytes -= releasedBytes;
    releasedBytes = 0;
    notifyAll();
  }

  /** It takes no more records. Returns false if it was closed before. */
  synchronized boolean close() {
    if (isClosed) return false;
    isClosed = true;
    notifyAll();
    return true;
  }
}

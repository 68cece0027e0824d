package io.catamaran.client;

import java.util.ArrayDeque;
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
  private final ArrayDeque<PendingRecord> line = new ArrayDeque<>(); // those that wait, in the order of their arrival
  private boolean isDrainDue;
  private boolean isClosed;

  private long releasedBytes; // the loop's; still counted in `bytes`

  /** {@code drain} runs on the loop, and must call {@link #take}. */
  SendBuffer(long bytesMax, Loop loop, Runnable drain) {
    this.bytesMax = bytesMax;
    this.loop = loop;
    this.drain = drain;
  }

  /** Waits for room, and adds the record. Returns why there is no room, or null. */
  synchronized String add(PendingRecord record) {
    if (loop.isCurrentThread()) publishRoom();
    if (mustWait(record)) {
      String problem = waitInLine(record);
      if (problem != null) return problem;
    }
    if (isClosed) throw new IllegalStateException("the producer is closed");
    bytes += record.bufferBytes();
    incoming.add(record);
    if (!isDrainDue) loop.execute(drain);
    isDrainDue = true;
    return null;
  }

  /**
   * While at most half of the buffer is used, it has room for a record of any size. So a stalled partition with a few
   * records keeps none out, and the limit is exceeded by only one record. In the line, only a small record passes, and
   * only small ones: otherwise a series of one kind could keep the other out.
   */
  private boolean mustWait(PendingRecord record) {
    if (isClosed) return false;
    if (bytes + record.bufferBytes() > bytesMax && bytes > bytesMax / 2) return true;
    if (line.isEmpty() || loop.isCurrentThread()) return false;
    for (PendingRecord earlier : line) {
      if (earlier == record) break;
      if (isLarge(record) || isLarge(earlier)) return true;
    }
    return false;
  }

  private String waitInLine(PendingRecord record) {
    line.add(record);
    try {
      do {
        long waitMs = TimeUnit.NANOSECONDS.toMillis(record.deadline - System.nanoTime());
        if (waitMs <= 0) return "nothing was stored within the delivery timeout";
        if (loop.isCurrentThread()) return "a callback can't wait for room";
        wait(waitMs);
      } while (mustWait(record));
      return null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return "the thread was interrupted";
    } finally {
      line.remove(record);
      if (!line.isEmpty() && (isLarge(record) || isLarge(line.getFirst()))) notifyAll();
    }
  }

  private boolean isLarge(PendingRecord record) {
    return record.bufferBytes() > bytesMax / 2;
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

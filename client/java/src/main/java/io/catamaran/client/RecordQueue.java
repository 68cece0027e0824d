package io.catamaran.client;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The records of a topic that are in no batch yet, oldest first. Chooses their partitions and batches. */
final class RecordQueue {
  private static final int BATCH_BYTES = 256 << 10; // a topic accepts batches of 1 MiB by default
  private static final int ROUND_BYTES = 4 * BATCH_BYTES;

  private final ArrayDeque<PendingRecord> records = new ArrayDeque<>();
  private long bytes;
  private long nextNumber;
  private int rounds; // chooses the partition of records without a key

  void add(PendingRecord record) {
    record.number = nextNumber++;
    records.addLast(record);
    bytes += record.bytes;
  }

  /** Takes back records of batches, which are older than all in the queue. */
  void putBack(List<PendingRecord> older) {
    older.sort(Comparator.comparingLong((PendingRecord record) -> record.number).reversed());
    for (PendingRecord record : older) {
      records.addFirst(record);
      bytes += record.bytes;
    }
  }

  boolean isEmpty() {
    return records.isEmpty();
  }

  boolean hasFullBatch() {
    return bytes >= BATCH_BYTES;
  }

  /** Makes batches of the oldest records. Fails a record that doesn't fit into a message. */
  List<Batch> takeRound(int partitionCount, long messageBytesMax) {
    int keyless = Math.floorMod(rounds++, partitionCount);
    long batchBytesMax = Math.min(BATCH_BYTES, messageBytesMax);
    List<Batch> batches = new ArrayList<>();
    Map<Integer, Batch> open = new HashMap<>();
    for (long before = bytes; !records.isEmpty() && before - bytes < ROUND_BYTES;) {
      PendingRecord record = removeFirst();
      if (record.bytes > messageBytesMax) {
        record.result.completeExceptionally(new CatamaranException("REQUEST_TOO_LARGE", "The record needs "
            + record.bytes + " bytes, and the broker reads at most " + messageBytesMax + " (limits.request_bytes)."));
        continue;
      }
      int partition = record.record.partition();
      if (partition == Record.CHOSEN_BY_KEY) {
        partition = record.record.proto().hasKey()
            ? Partitioner.partitionOf(record.record.proto().getKey(), partitionCount) : keyless;
      }
      Batch batch = open.get(partition);
      if (batch == null || batch.bytes + record.bytes > batchBytesMax) {
        batch = new Batch(partition, partitionCount);
        open.put(partition, batch);
        batches.add(batch);
      }
      batch.add(record);
    }
    return batches;
  }

  /** Fails the records whose time is over. */
  void expire(long now, Supplier<CatamaranException> error) {
    while (!records.isEmpty() && records.peekFirst().isExpired(now)) {
      removeFirst().result.completeExceptionally(error.get());
    }
  }

  void failAll(CatamaranException error) {
    while (!records.isEmpty()) removeFirst().result.completeExceptionally(error);
  }

  private PendingRecord removeFirst() {
    bytes -= records.peekFirst().bytes;
    return records.removeFirst();
  }
}

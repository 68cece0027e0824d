package io.catamaran.client;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The records of a topic that no session holds. Chooses their partitions and batches, and says when a batch is due. A
 * {@link TopicRouter} owns it, on the producer's thread.
 *
 * <p>Invariant: records get their partitions in the order in which they came, so each {@link Lane} has that order.
 */
final class RecordQueue {
  private final ArrayDeque<PendingRecord> unplaced = new ArrayDeque<>(); // without a partition, oldest first
  private final Map<Integer, Lane> lanes = new HashMap<>(); // by partition; an empty one lasts until the next tick
  private final ArrayDeque<Lane> turns = new ArrayDeque<>(); // the same lanes, in the order in which they can send
  private long nextNumber;

  // Records without a key fill one batch at a time. It gathers until the batch before it has its result.
  private Lane keyless; // null: none is chosen
  private int keylessPartition = -1; // the last choice
  private PendingRecord lastKeyless; // null: none since the last tick
  private PendingRecord awaited; // the last record of the batch before; null: none

  void add(PendingRecord record) {
    record.number = nextNumber++;
    unplaced.addLast(record);
  }

  boolean hasUnplaced() {
    return !unplaced.isEmpty();
  }

  /** Whether no record waits here, and no session holds one. */
  boolean isEmpty() {
    return unplaced.isEmpty() && turns.stream().allMatch(lane -> lane.size() == 0);
  }

  /** Puts the new records into batches. A larger record gets a batch of its own. */
  void place(int partitionCount, long batchBytesMax) {
    for (PendingRecord record; (record = unplaced.pollFirst()) != null;) {
      chooseLane(record, partitionCount, batchBytesMax).add(record, partitionCount, batchBytesMax);
    }
  }

  private Lane chooseLane(PendingRecord pending, int partitionCount, long batchBytesMax) {
    Record record = pending.record;
    if (record.partition() != Record.CHOSEN_BY_KEY) return lane(record.partition());
    if (record.hasKey()) return lane(Partitioner.partitionOf(record.key(), partitionCount));
    if (keyless == null || !keyless.hasRoomFor(pending, batchBytesMax)) {
      if (keyless != null) keyless.seal();
      keylessPartition = leastBusyPartition(partitionCount);
      keyless = lane(keylessPartition);
      awaited = lastKeyless;
    }
    lastKeyless = pending;
    return keyless;
  }

  /** Partitions take turns, but one with fewer batches goes first. So a stalled one doesn't fill the buffer. */
  private int leastBusyPartition(int partitionCount) {
    int best = 0;
    int fewest = Integer.MAX_VALUE;
    for (int step = 1; step <= partitionCount && fewest > 0; step++) {
      int partition = (keylessPartition + step) % partitionCount;
      int batches = lanes.containsKey(partition) ? lanes.get(partition).size() : 0;
      if (batches >= fewest) continue;
      best = partition;
      fewest = batches;
    }
    return best;
  }

  private Lane lane(int partition) {
    Lane lane = lanes.get(partition);
    if (lane == null) {
      lane = new Lane(partition);
      lanes.put(partition, lane);
      turns.addLast(lane);
    }
    return lane;
  }

  /** Offers the lanes with a batch that is due in turn, until {@code take} has returned false for all of them. */
  void offer(Predicate<Lane> take) {
    for (int left = turns.size(); left > 0; left--) {
      Lane lane = turns.removeFirst();
      turns.addLast(lane);
      if (isDue(lane) && take.test(lane)) left = turns.size() + 1;
    }
  }

  /** Records gather while others of their partition are on their way. */
  private boolean isDue(Lane lane) {
    if (!lane.hasWaiting()) return false;
    if (!lane.isGathering()) return true;
    return lane.held() == 0 && (lane != keyless || awaited == null || awaited.isFinished());
  }

  /** Fails the records whose time is over. Records without a key stop waiting for a partition that might be stalled. */
  void tick(long now, Supplier<CatamaranException> error) {
    for (Lane lane : turns) lane.expire(now, error);
    while (hasUnplaced() && unplaced.peekFirst().isExpired(now)) unplaced.removeFirst().fail(error.get());
    turns.removeIf(lane -> lane.size() == 0 && lanes.remove(lane.partition, lane));
    forgetKeyless();
  }

  private void forgetKeyless() {
    keyless = null;
    lastKeyless = awaited = null;
  }

  void collect(List<PendingRecord> records) {
    for (Lane lane : turns) lane.collectWaiting(records);
    records.addAll(unplaced);
  }

  /** Takes all waiting records out of their batches, so that they get their partitions again. */
  void unplaceAll() {
    List<PendingRecord> records = new ArrayList<>(unplaced);
    for (Lane lane : turns) lane.unpackWaiting(records);
    records.sort(Comparator.comparingLong(record -> record.number));
    forgetKeyless();
    unplaced.clear();
    unplaced.addAll(records);
  }

  void failAll(CatamaranException error) {
    unplaceAll();
    while (hasUnplaced()) unplaced.removeFirst().fail(error);
  }
}

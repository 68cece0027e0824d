package io.catamaran.client;

import io.catamaran.v1.ProduceSessionRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Records of one partition that are sent in one message, and stored completely or not at all. */
final class Batch {
  static final long NOT_SENT = -1;

  final Lane lane;
  final int partitionCount; // when the partition was chosen
  final List<PendingRecord> records = new ArrayList<>();
  private EncodedRecords encoded = new EncodedRecords(); // the same records
  int bytes;
  long takenAt; // by its session, as System.nanoTime()
  long messageId = NOT_SENT; // on the current stream
  boolean isInDoubt; // an earlier stream might have stored it

  Batch(Lane lane, int partitionCount) {
    this.lane = lane;
    this.partitionCount = partitionCount;
  }

  void add(PendingRecord record) {
    records.add(record);
    bytes += record.bytes;
    encoded.add(record.record);
    record.record = null;
  }

  /** Empties the batch. Returns its records, which can be added to a batch again. */
  List<PendingRecord> unpack() {
    List<PendingRecord> unpacked = new ArrayList<>(records);
    List<io.catamaran.v1.Record> protos = encoded.decode();
    for (int i = 0; i < unpacked.size(); i++) {
      PendingRecord pending = unpacked.get(i);
      pending.record = Record.from(pending.topic, pending.partition, protos.get(i));
    }
    clear();
    return unpacked;
  }

  private void clear() {
    records.clear();
    encoded = new EncodedRecords();
    bytes = 0;
  }

  /** Moves the second half of its records into a new batch. It must not be in doubt. */
  Batch split() {
    Batch second = new Batch(lane, partitionCount);
    second.takenAt = takenAt;
    List<PendingRecord> all = unpack();
    all.subList(0, all.size() / 2).forEach(this::add);
    all.subList(all.size() / 2, all.size()).forEach(second::add);
    return second;
  }

  /** At least the size of its message. With several records, their overhead covers the message's own fields. */
  int messageBytes() {
    return records.size() == 1 ? records.get(0).bufferBytes() : bytes;
  }

  ProduceSessionRequest toRequest() {
    return encoded.toRequest(ProduceSessionRequest.Send.newBuilder()
        .setMessageId(messageId).setPartition(lane.partition).setPartitionCount(partitionCount).build());
  }

  boolean mightBeStored() {
    return isInDoubt || messageId != NOT_SENT;
  }

  /** Whether all its records have a result: only their place in the order matters. */
  boolean isExpired(long now) {
    return records.get(records.size() - 1).isExpired(now);
  }

  /** {@code baseOffset} is negative if it isn't known. */
  void succeed(long baseOffset) {
    for (int i = 0; i < records.size(); i++) {
      records.get(i).succeed(new Delivery(lane.partition, baseOffset < 0 ? -1 : baseOffset + i));
    }
  }

  void fail(CatamaranException error) {
    for (PendingRecord record : records) record.fail(error);
  }

  /** Fails the records whose time is over. A batch that might be stored keeps them, since it can't change. */
  void expire(long now, Supplier<CatamaranException> error) {
    int count = 0;
    for (; count < records.size() && records.get(count).isExpired(now); count++) {
      if (!records.get(count).isFinished()) records.get(count).fail(error.get());
    }
    if (count == 0 || mightBeStored()) return;
    if (count == records.size()) {
      clear();
    } else {
      unpack().stream().skip(count).forEach(this::add);
    }
  }
}

package io.catamaran.client;

import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnsafeByteOperations;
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
  int bytes;
  long takenAt; // by its session, as System.nanoTime()
  long messageId = NOT_SENT; // on the current stream
  boolean isInDoubt; // an earlier stream might have stored it
  boolean isFixed; // it's in doubt, and a rejection of it loses the session

  Batch(Lane lane, int partitionCount) {
    this.lane = lane;
    this.partitionCount = partitionCount;
  }

  void add(PendingRecord record) {
    records.add(record);
    bytes += record.bytes;
  }

  Batch slice(int from, int to) {
    Batch part = new Batch(lane, partitionCount);
    part.takenAt = takenAt;
    records.subList(from, to).forEach(part::add);
    return part;
  }

  /**
   * Its message. The records are encoded already, and protobuf copies an unknown field as it is. So they take that
   * way into {@code Send.records}, without a generated message for each one.
   */
  ProduceSessionRequest toRequest() {
    UnknownFieldSet.Field.Builder encoded = UnknownFieldSet.Field.newBuilder();
    for (PendingRecord record : records) encoded.addLengthDelimited(UnsafeByteOperations.unsafeWrap(record.wire));
    return ProduceSessionRequest.newBuilder().setSend(ProduceSessionRequest.Send.newBuilder()
        .setMessageId(messageId).setPartition(lane.partition).setPartitionCount(partitionCount)
        .setUnknownFields(UnknownFieldSet.newBuilder()
            .addField(ProduceSessionRequest.Send.RECORDS_FIELD_NUMBER, encoded.build()).build())).build();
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
      if (!mightBeStored()) bytes -= records.get(count).bytes;
    }
    if (!mightBeStored()) records.subList(0, count).clear();
  }
}

package io.catamaran.client;

import com.google.protobuf.ByteString;
import io.catamaran.v1.ConsumeResponse;
import io.catamaran.v1.PartitionOffset;
import io.catamaran.v1.TransactRequest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The progress that the records and gaps of one transaction make. They have all arrived under one assignment, since
 * the broker checks that the member has had each of their partitions since that assignment's epoch.
 */
final class Bunch {
  // A bunch ends with the record that reaches this size, so that an output of a similar size fits into a request.
  private static final int BYTES_MAX = 1 << 20;
  private static final int PARTITIONS_MAX = 1_000; // whose offsets one transaction can commit

  private final Map<List<Object>, TransactRequest.Processed.Builder> partitions = new LinkedHashMap<>();
  private ConsumeResponse.Assignment assignment; // null: the bunch is empty
  private long bytes;

  /** Whether it can take a record or gap that has arrived under this assignment. */
  boolean accepts(ConsumeResponse.Assignment of) {
    return assignment == null || assignment == of && bytes < BYTES_MAX && partitions.size() < PARTITIONS_MAX;
  }

  void addRecord(ConsumeResponse.Assignment of, ConsumeResponse.Records message, ConsumerRecord record) {
    assignment = of;
    bytes += record.bytes();
    next(message.getTopic(), message.getTopicId(), message.getPartition(), record.offset())
        .setOffset(record.offset() + 1).setLeaderEpoch(record.leaderEpoch());
  }

  void addGap(ConsumeResponse.Assignment of, ConsumeResponse.Gap gap) {
    assignment = of;
    next(gap.getTopic(), gap.getTopicId(), gap.getPartition(), gap.getPosition())
        .setOffset(gap.getResumesAt()).setLeaderEpoch(-1);
  }

  private PartitionOffset.Builder next(String topic, ByteString topicId, int partition, long firstOffset) {
    return partitions.computeIfAbsent(List.of(topic, partition), name -> TransactRequest.Processed.newBuilder()
        .setFirstOffset(firstOffset)
        .setNext(PartitionOffset.newBuilder().setTopic(topic).setTopicId(topicId).setPartition(partition)))
        .getNextBuilder();
  }

  /** The bunch must not be empty. */
  TransactRequest.Progress progress(String group) {
    TransactRequest.Progress.Builder progress = TransactRequest.Progress.newBuilder()
        .setGroup(group).setMemberId(assignment.getMemberId()).setMemberEpoch(assignment.getMemberEpoch());
    for (TransactRequest.Processed.Builder partition : partitions.values()) {
      boolean leadsBack = partition.getNext().getOffset() < partition.getFirstOffset(); // after a gap of lost records
      progress.addPartitions(leadsBack ? partition.clearFirstOffset() : partition);
    }
    return progress.build();
  }
}

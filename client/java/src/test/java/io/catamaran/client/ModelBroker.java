package io.catamaran.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.catamaran.v1.ConsumeRequest;
import io.catamaran.v1.ConsumeResponse;
import io.catamaran.v1.Error;
import io.catamaran.v1.PartitionOffset;
import io.catamaran.v1.PartitionOffsetResult;
import io.catamaran.v1.StoredRecord;
import io.catamaran.v1.TopicPartitions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;

/** A cluster as one member sees it: a coordinator, endless partitions, and one Consume stream at a time. */
final class ModelBroker {
  static final class Partition {
    final int index;
    final BitSet processed = new BitSet(); // by any member
    int logStart;
    int committed;
    int handled; // what the next automatic commit stores
    int progress; // acknowledgments below it don't count
    int next; // to send
    boolean isHeld; // by the member
    boolean isRevoked; // and held until its messages are acknowledged
    int tenure; // rises whenever the member can get records again; it's the timestamp of the records
    int since; // the member's epoch when it got the partition

    Partition(int index) {
      this.index = index;
    }

    boolean isRead() {
      return isHeld && !isRevoked;
    }

    void store(long offset) {
      assertTrue(offset <= processed.nextClearBit(0), "commits past an unprocessed record");
      committed = (int) offset;
    }
  }

  private static final class Sent {
    final long id;
    final Partition partition;
    final int end;

    Sent(long id, Partition partition) {
      this.id = id;
      this.partition = partition;
      this.end = partition.next;
    }
  }

  final List<Partition> partitions = List.of(new Partition(0), new Partition(1), new Partition(2));
  final ArrayDeque<ConsumeRequest> requests = new ArrayDeque<>();
  final ArrayDeque<ConsumeResponse> responses = new ArrayDeque<>();
  boolean hasJoined; // on this stream

  private final Random random;
  private final ArrayDeque<Sent> sent = new ArrayDeque<>();
  private ConsumeRequest.Open open; // null: not read yet
  private long lastMessageId;
  private int epoch;
  private int joinedAt = Integer.MAX_VALUE; // the epoch at which the membership began

  ModelBroker(Random random) {
    this.random = random;
  }

  void readRequests() {
    while (!requests.isEmpty()) {
      ConsumeRequest request = requests.removeFirst();
      assertEquals(open == null, request.hasOpen(), "`open` must be the first message");
      if (request.hasOpen()) {
        open = request.getOpen();
        sendAlive();
      } else if (request.hasAlive()) {
        if (!hasJoined) join();
      } else if (request.hasAcknowledge()) {
        acknowledge(request.getAcknowledge().getMessageId());
      } else {
        commit(request.getCommit());
      }
    }
  }

  void sendAlive() {
    if (open == null) return;
    responses.add(ConsumeResponse.newBuilder().setAlive(ConsumeResponse.Alive.getDefaultInstance()).build());
  }

  void sendRecords(Partition partition) {
    if (!hasJoined || !partition.isRead() || sent.size() > 5) return;
    ConsumeResponse.Builder response = ConsumeResponse.newBuilder();
    if (partition.next < partition.logStart) {
      partition.next = partition.logStart;
      response.getGapBuilder().setMessageId(++lastMessageId).setTopic("cars").setPartition(partition.index)
          .setCause(ConsumeResponse.Gap.Cause.CAUSE_DELETED).setResumesAt(partition.next);
    } else {
      response.getRecordsBuilder().setMessageId(++lastMessageId).setTopic("cars").setPartition(partition.index);
      ConsumeResponse.Records.Builder message = response.getRecordsBuilder();
      boolean hasBatches = open.getBatchCodecsCount() > 0 && random.nextBoolean();
      for (int parts = 1 + random.nextInt(2); parts > 0; parts--) {
        List<StoredRecord> records = new ArrayList<>();
        for (int count = 1 + random.nextInt(3); count > 0; count--) {
          records.add(StoredRecord.newBuilder().setOffset(partition.next++).setTimestampMs(partition.tenure).build());
        }
        if (hasBatches) {
          ByteString batch = StoredBatches.of(records);
          message.setBatches(message.getBatches().concat(random.nextInt(50) == 0 ? batch.substring(1) : batch));
        } else {
          message.addAllRecords(records);
        }
      }
    }
    sent.add(new Sent(lastMessageId, partition));
    responses.add(response.build());
  }

  void commitAutomatically(Partition partition) {
    if (hasJoined && partition.isHeld) partition.store(partition.handled);
  }

  /** Assigns the partition if another member has it, and revokes it otherwise. */
  void rebalance(Partition partition) {
    if (!hasJoined || partition.isHeld && partition.isRevoked) return;
    epoch++;
    if (partition.isHeld) {
      partition.isRevoked = true;
      maybeRelease(partition);
      sendAssignment(List.of(partition), false);
    } else {
      partition.processed.set(partition.committed, partition.committed += random.nextInt(4)); // by that member
      begin(partition);
      sendAssignment(List.of(), false);
    }
  }

  void endStream(boolean isFenced) {
    requests.clear();
    responses.clear();
    sent.clear();
    open = null;
    hasJoined = false;
    lastMessageId = 0;
    if (isFenced) joinedAt = Integer.MAX_VALUE;
  }

  private void begin(Partition partition) {
    partition.isHeld = true;
    partition.isRevoked = false;
    partition.tenure++;
    partition.since = epoch;
    partition.progress = 0;
    partition.next = partition.handled = partition.committed;
  }

  private void join() {
    hasJoined = true;
    int known = open.getResumeToken().isEmpty() ? -1 : Integer.parseInt(open.getResumeToken().toStringUtf8());
    boolean resumed = known >= joinedAt;
    epoch++;
    if (!resumed) joinedAt = epoch;
    Predicate<Partition> stays = partition -> resumed && partition.isRead() && partition.since <= known;
    for (PartitionOffset offset : open.getProcessedList()) {
      Partition partition = partitions.get(offset.getPartition());
      if (stays.test(partition)) partition.store(offset.getOffset());
    }
    List<Partition> revoked = new ArrayList<>();
    for (Partition partition : partitions) {
      partition.next = partition.handled = partition.committed;
      partition.progress = 0;
      if (stays.test(partition)) continue;
      if (resumed) revoked.add(partition);
      partition.isHeld = false;
      if (random.nextBoolean()) begin(partition);
    }
    sendAssignment(revoked, resumed);
  }

  private void sendAssignment(List<Partition> revoked, boolean resumed) {
    TopicPartitions.Builder held = TopicPartitions.newBuilder().setTopic("cars");
    TopicPartitions.Builder gone = held.clone();
    partitions.stream().filter(Partition::isRead).forEach(partition -> held.addPartitions(partition.index));
    revoked.forEach(partition -> gone.addPartitions(partition.index));
    responses.add(ConsumeResponse.newBuilder().setAssignment(ConsumeResponse.Assignment.newBuilder()
        .addPartitions(held).addRevoked(gone).setResumed(resumed)
        .setResumeToken(ByteString.copyFromUtf8(Integer.toString(epoch)))).build());
  }

  private void acknowledge(long id) {
    assertTrue(id <= lastMessageId, "acknowledges a message that wasn't sent");
    while (!sent.isEmpty() && sent.peekFirst().id <= id) {
      Sent message = sent.removeFirst();
      assertTrue(message.end <= message.partition.processed.nextClearBit(0), "acknowledges an unprocessed record");
      if (message.end >= message.partition.progress) message.partition.handled = message.end;
      assertTrue(message.partition.handled >= message.partition.committed, "an acknowledgment moves an offset back");
      maybeRelease(message.partition);
    }
  }

  private void maybeRelease(Partition partition) {
    if (!partition.isRevoked || sent.stream().anyMatch(message -> message.partition == partition)) return;
    partition.store(partition.handled);
    partition.isHeld = false;
  }

  private void commit(ConsumeRequest.Commit commit) {
    assertTrue(hasJoined, "commits before the assignment");
    ConsumeResponse.Committed.Builder answer = ConsumeResponse.Committed.newBuilder();
    answer.setCommitId(commit.getCommitId());
    for (PartitionOffset offset : commit.getOffsetsList()) {
      Partition partition = partitions.get(offset.getPartition());
      PartitionOffsetResult.Builder result = answer.addResultsBuilder().setTopic("cars").setPartition(partition.index);
      if (partition.isHeld) {
        partition.store(partition.handled = (int) offset.getOffset());
        if (commit.getAcknowledged()) partition.progress = partition.handled;
      } else {
        result.setError(Error.newBuilder().setReason("FENCED_MEMBER_EPOCH"));
      }
    }
    if (commit.getAcknowledged()) partitions.forEach(this::commitAutomatically);
    responses.add(ConsumeResponse.newBuilder().setCommitted(answer).build());
  }
}

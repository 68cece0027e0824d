package io.catamaran.client;

import com.google.protobuf.ByteString;
import io.catamaran.v1.ConsumeRequest;
import io.catamaran.v1.ConsumeResponse;
import io.catamaran.v1.PartitionOffset;
import io.catamaran.v1.PartitionOffsetResult;
import io.catamaran.v1.TopicPartitions;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The logic of a group's member over a series of Consume streams, without threads, clock or sockets.
 *
 * <p>MemberTest checks these invariants:
 *
 * <ul>
 *   <li>No acknowledgment, commit or {@code open} covers a record that the user hasn't processed.
 *   <li>While the membership is resumed and a partition stays, the user gets each of its records once.
 *   <li>When a commit has succeeded, the processed records of the assigned partitions are committed.
 *   <li>After a final error, every call fails with it.
 * </ul>
 *
 * <table>
 *   <caption>What the end of a stream leads to</caption>
 *   <tr><th>the next stream</th><th>progress</th><th>a waiting commit</th></tr>
 *   <tr><td>resumes the membership</td><td>stays, except for revoked partitions</td><td>is sent again</td></tr>
 *   <tr><td>is a new membership</td><td>is forgotten</td><td>fails with FENCED_MEMBER_EPOCH</td></tr>
 *   <tr><td>none, the error is final</td><td>is forgotten</td><td>fails with that error</td></tr>
 * </table>
 */
final class Member {
  private static final int OFFSETS_MAX = 10_000; // in Open.processed
  // One `take` begins no further message after so many records or bytes, however much is prefetched. It prefers to end
  // with a message, since an acknowledgment then replaces a commit.
  private static final int TAKE_RECORDS = 10_000;
  private static final long TAKE_BYTES = 4 << 20;
  // It decompresses no further batch of a message after so many bytes.
  private static final long TAKE_BYTES_MAX = 16 << 20;
  private static final long NONE = -1;
  private static final Set<String> IS_FENCED = Set.of("FENCED_MEMBER_EPOCH", "UNKNOWN_MEMBER");

  /** A partition, from its assignment until its revocation. Its messages in the inbox can outlive that. */
  private static final class Claim {
    final PartitionOffset partition; // without an offset
    PartitionOffset position; // after the last record that the user got; null: none
    PartitionOffset processed; // null: nothing
    long takenEnd = NONE; // the offset after the last message that left the inbox, until it's acknowledged
    long acknowledgedEnd = NONE; // what this stream's broker knows as processed without a Commit
    boolean isRefused; // the broker has refused its offset

    Claim(String topic, ByteString topicId, int partition) {
      this.partition = PartitionOffset.newBuilder().setTopic(topic).setTopicId(topicId).setPartition(partition).build();
    }

    void moveTo(long offset, int leaderEpoch) {
      position = partition.toBuilder().setOffset(offset).setLeaderEpoch(leaderEpoch).build();
    }

    /** A record with a newer epoch has replaced the one that the user got, after an unclean election. */
    boolean hasPassed(ConsumerRecord record) {
      return position != null && record.offset() < position.getOffset()
          && record.leaderEpoch() <= position.getLeaderEpoch();
    }

    boolean needsCommit() {
      return processed != null && processed.getOffset() != acknowledgedEnd;
    }
  }

  /** Records, a gap or a stop. */
  private static final class Message {
    final ConsumeResponse response;
    final Claim claim;
    final ConsumeResponse.Assignment assignment; // the last one before it
    final RecordReader reader; // null: it has no records
    ConsumerRecord last; // that was returned or skipped; null: none

    Message(ConsumeResponse response, Claim claim, ConsumeResponse.Assignment assignment) {
      this.response = response;
      this.claim = claim;
      this.assignment = assignment;
      this.reader = response.hasRecords() ? new RecordReader(response.getRecords()) : null;
    }
  }

  /** What ends with a stream. */
  private static final class Stream {
    final ArrayDeque<Message> inbox = new ArrayDeque<>();
    boolean isResuming; // its `open` had a token
    boolean hasJoined;
    ConsumeResponse.Assignment assignment; // the last one
    long takenId; // the last message that left the inbox
    long acknowledgedId;
    long waitingId; // of the waiting commit; 0: it isn't sent
  }

  private final Consumer<ConsumeRequest> send;
  private final Consumer<CatamaranException> onFailedCommit;

  private final Map<List<Object>, Claim> claims = new LinkedHashMap<>(); // the assignment, by name()
  private final Set<Claim> inHand = new LinkedHashSet<>(); // taken from since the last markProcessed
  private ConsumeRequest.Open settings;
  private ByteString token = ByteString.EMPTY;
  private Stream stream = new Stream();
  private boolean hasLostRecords; // the membership has ended since the user got records, and no commit said so
  private CompletableFuture<Void> waiting = CompletableFuture.completedFuture(null);
  private long lastCommitId;
  private CatamaranException failure; // null: none

  /** {@code send} writes to the current stream. {@code onFailedCommit} gets the failures that no caller waits for. */
  Member(ConsumeRequest.Open settings, Consumer<ConsumeRequest> send, Consumer<CatamaranException> onFailedCommit) {
    this.settings = settings;
    this.send = send;
    this.onFailedCommit = onFailedCommit;
  }

  // ---- the stream ----

  /** The first message of a new stream. */
  ConsumeRequest open() {
    ConsumeRequest.Open.Builder open = settings.toBuilder().setResumable(true).setResumeToken(token);
    stream.isResuming = canResume();
    for (Claim claim : claims.values()) {
      if (claim.processed == null || !canResume() || open.getProcessedCount() == OFFSETS_MAX) continue;
      open.addProcessed(claim.processed);
      claim.acknowledgedEnd = claim.processed.getOffset();
    }
    return ConsumeRequest.newBuilder().setOpen(open).build();
  }

  void onResponse(ConsumeResponse response) {
    if (response.hasAlive()) {
      if (!response.getAlive().getResumeToken().isEmpty()) token = response.getAlive().getResumeToken();
      send.accept(ConsumeRequest.newBuilder().setAlive(ConsumeRequest.Alive.getDefaultInstance()).build());
      report(List.of());
    } else if (response.hasAssignment()) {
      onAssignment(response.getAssignment());
    } else if (response.hasCommitted()) {
      onCommitted(response.getCommitted());
    } else if (response.hasRecords()) {
      ConsumeResponse.Records records = response.getRecords();
      receive(response, records.getTopic(), records.getTopicId(), records.getPartition());
    } else if (response.hasGap()) {
      ConsumeResponse.Gap gap = response.getGap();
      receive(response, gap.getTopic(), gap.getTopicId(), gap.getPartition());
    } else if (response.hasStopped()) {
      ConsumeResponse.Stopped stopped = response.getStopped();
      receive(response, stopped.getTopic(), stopped.getTopicId(), stopped.getPartition());
    }
  }

  /** Unless the error is final, call {@link #open} next. Records that the user didn't get come again. */
  void onEnd(CatamaranException error) {
    stream = new Stream();
    for (Claim claim : claims.values()) claim.takenEnd = claim.acknowledgedEnd = NONE;
    if (error.isFinal() && !IS_FENCED.contains(error.reason())) {
      failure = error;
      waiting.completeExceptionally(error);
    }
  }

  /** The member has left the group, or has given up to. Its next stream joins as a new member. */
  void onLeft() {
    stream = new Stream();
    token = ByteString.EMPTY;
    forgetMembership();
  }

  /** The final error, or null. */
  CatamaranException failure() {
    return failure;
  }

  /** The topics of which it has no partition. */
  Set<String> unassignedTopics() {
    Set<String> topics = new LinkedHashSet<>(settings.getTopicsList());
    for (Claim claim : claims.values()) topics.remove(claim.partition.getTopic());
    return topics;
  }

  boolean asksForBatches() {
    return settings.getBatchCodecsCount() > 0;
  }

  boolean canResume() {
    return !token.isEmpty();
  }

  /** Whether the broker of the open stream knows all that was processed, so that a half-close loses nothing. */
  boolean canLeave() {
    return stream.hasJoined || !stream.isResuming;
  }

  private void onAssignment(ConsumeResponse.Assignment assignment) {
    boolean isFirst = !stream.hasJoined;
    stream.hasJoined = true;
    stream.assignment = assignment;
    token = assignment.getResumeToken();
    if (isFirst && !assignment.getResumed()) forgetMembership();
    for (TopicPartitions topic : assignment.getRevokedList()) {
      for (int partition : topic.getPartitionsList()) claims.remove(name(topic.getTopic(), partition));
    }
    Set<Claim> assigned = new LinkedHashSet<>();
    for (TopicPartitions topic : assignment.getPartitionsList()) {
      for (int partition : topic.getPartitionsList()) {
        assigned.add(claim(topic.getTopic(), topic.getTopicId(), partition));
      }
    }
    claims.values().retainAll(assigned);
    if (isFirst) report(assigned);
  }

  private void forgetMembership() {
    boolean hadRecords = claims.values().stream().anyMatch(claim -> claim.position != null) || !inHand.isEmpty();
    claims.clear();
    if (!waiting.completeExceptionally(membershipEnded())) hasLostRecords |= hadRecords;
  }

  private void receive(ConsumeResponse response, String topic, ByteString topicId, int partition) {
    stream.inbox.addLast(new Message(response, claim(topic, topicId, partition), stream.assignment));
  }

  private Claim claim(String topic, ByteString topicId, int partition) {
    return claims.compute(name(topic, partition), (name, claim) ->
        claim != null && claim.partition.getTopicId().equals(topicId) ? claim : new Claim(topic, topicId, partition));
  }

  private static List<Object> name(String topic, int partition) {
    return List.of(topic, partition);
  }

  // ---- reading ----

  /**
   * The next records, or one gap: that comes alone, since it can become an exception. Call {@link #markProcessed} before
   * each call, and after one that returned nothing: it might have skipped records.
   *
   * @throws IOException if the next batch can't be decoded. End the stream: the next one asks for no batches.
   */
  ConsumerRecords take(int recordsMax) throws IOException {
    return take(recordsMax, null);
  }

  /** The same. With a bunch, it takes only what the bunch accepts, and adds that to the bunch. */
  ConsumerRecords take(int recordsMax, Bunch bunch) throws IOException {
    if (failure != null) throw failure;
    hasLostRecords = false;
    ConsumerRecords result = new ConsumerRecords();
    while (!stream.inbox.isEmpty() && result.size() < TAKE_RECORDS && result.bytes < TAKE_BYTES) {
      Message message = stream.inbox.peekFirst();
      if (!hasRoom(message, recordsMax, bunch, result)) break;
      if (message.response.hasStopped()) {
        if (result.hasContent()) break;
        throw stopped(stream.inbox.removeFirst().response.getStopped());
      }
      if (message.response.hasGap()) {
        if (!result.hasContent()) takeGap(message, bunch, result);
        if (result.hasContent()) break;
        continue;
      }
      inHand.add(message.claim);
      try {
        takeRecords(message, recordsMax, bunch, result);
      } catch (IOException e) {
        if (result.hasContent()) break; // the next call fails at the same batch
        settings = settings.toBuilder().clearBatchCodecs().build();
        throw e;
      }
    }
    return result;
  }

  private static boolean hasRoom(Message message, int recordsMax, Bunch bunch, ConsumerRecords result) {
    return result.size() < recordsMax && result.bytes < TAKE_BYTES_MAX
        && (bunch == null || bunch.accepts(message.assignment));
  }

  /** Skips deleted records that the user has already passed, by this gap on an earlier stream. */
  private void takeGap(Message message, Bunch bunch, ConsumerRecords result) {
    ConsumeResponse.Gap gap = message.response.getGap();
    Claim claim = message.claim;
    inHand.add(claim);
    boolean leadsOn = claim.position == null || claim.position.getOffset() < gap.getResumesAt();
    if (leadsOn || gap.getCause() != ConsumeResponse.Gap.Cause.CAUSE_DELETED) {
      result.gaps.add(new Gap(gap));
      if (bunch != null) bunch.addGap(message.assignment, gap);
    }
    if (leadsOn || gap.getCause() == ConsumeResponse.Gap.Cause.CAUSE_LOST) claim.moveTo(gap.getResumesAt(), -1);
    finishMessage(gap.getMessageId(), gap.getResumesAt());
  }

  private void takeRecords(Message message, int recordsMax, Bunch bunch, ConsumerRecords result) throws IOException {
    ConsumeResponse.Records records = message.response.getRecords();
    ConsumerRecord returned = null; // the last one
    try {
      while (message.reader.hasNext() && hasRoom(message, recordsMax, bunch, result)) {
        ConsumerRecord record = message.reader.next();
        message.last = record;
        if (returned == null && message.claim.hasPassed(record)) continue;
        returned = record;
        result.records.add(record);
        result.bytes += record.bytes();
        if (bunch != null) bunch.addRecord(message.assignment, records, record);
      }
    } finally {
      if (returned != null) message.claim.moveTo(returned.offset() + 1, returned.leaderEpoch());
    }
    if (!message.reader.hasNext()) finishMessage(records.getMessageId(), message.last.offset() + 1);
  }

  private void finishMessage(long id, long end) {
    stream.inbox.removeFirst().claim.takenEnd = end;
    stream.takenId = id;
  }

  private static CatamaranException stopped(ConsumeResponse.Stopped stopped) {
    Map<String, String> metadata = new HashMap<>(stopped.getError().getMetadataMap());
    metadata.put("topic", stopped.getTopic());
    metadata.put("partition", Integer.toString(stopped.getPartition()));
    metadata.put("offset", Long.toString(stopped.getOffset()));
    return new CatamaranException(stopped.getError().getReason(), stopped.getError().getMessage(), metadata, null);
  }

  // ---- committing ----

  /** The user has processed all that {@link #take} returned. */
  void markProcessed() {
    if ((hasLostRecords || failure != null) && !inHand.isEmpty()) {
      onFailedCommit.accept(failure != null ? failure : membershipEnded());
    }
    report(passInHand());
  }

  /** As {@link #markProcessed}, with the result of the commit. Cancel the result to stop waiting for it. */
  CompletableFuture<Void> commit() {
    if (failure != null) return CompletableFuture.failedFuture(failure);
    if (hasLostRecords) {
      hasLostRecords = false;
      return CompletableFuture.failedFuture(membershipEnded());
    }
    waiting = new CompletableFuture<>();
    stream.waitingId = 0;
    report(passInHand());
    if (!stream.hasJoined && claims.values().stream().allMatch(claim -> claim.processed == null)) {
      waiting.complete(null);
    }
    return waiting;
  }

  private List<Claim> passInHand() {
    List<Claim> changed = new ArrayList<>(inHand);
    inHand.clear();
    for (Claim claim : changed) {
      claim.processed = claim.position;
      if (claim.takenEnd != NONE) claim.acknowledgedEnd = claim.takenEnd;
      claim.takenEnd = NONE;
    }
    return changed;
  }

  /**
   * Sends the acknowledgment that is due, and then the offsets that it doesn't cover: inside a message, or past it.
   * Those are of {@code changed}, or of all partitions if the waiting commit is due.
   */
  private void report(Collection<Claim> changed) {
    if (!stream.hasJoined) return;
    if (inHand.isEmpty() && stream.takenId > stream.acknowledgedId) {
      stream.acknowledgedId = stream.takenId;
      send.accept(ConsumeRequest.newBuilder()
          .setAcknowledge(ConsumeRequest.Acknowledge.newBuilder().setMessageId(stream.takenId)).build());
    }
    boolean isDue = !waiting.isDone() && stream.waitingId == 0;
    // With this flag, acknowledging skipped records later doesn't move these offsets back.
    ConsumeRequest.Commit.Builder commit = ConsumeRequest.Commit.newBuilder().setAcknowledged(true);
    for (Claim claim : isDue ? claims.values() : changed) {
      if (claim.needsCommit() && current(claim) == claim) commit.addOffsets(claim.processed);
    }
    Claim revoked = partlyProcessedRevoked();
    if (revoked != null && (isDue || changed.contains(revoked))) commit.addOffsets(revoked.processed);
    if (commit.getOffsetsCount() == 0 && !isDue) return;
    commit.setCommitId(++lastCommitId);
    if (isDue) stream.waitingId = lastCommitId;
    send.accept(ConsumeRequest.newBuilder().setCommit(commit).build());
  }

  private Claim current(Claim claim) {
    return claims.get(name(claim.partition.getTopic(), claim.partition.getPartition()));
  }

  /** The broker keeps a revoked partition until its messages are acknowledged, and takes its offsets so long. */
  private Claim partlyProcessedRevoked() {
    Message head = stream.inbox.peekFirst();
    if (head == null || head.last == null || head.claim.isRefused) return null;
    return current(head.claim) == null && head.claim.needsCommit() ? head.claim : null;
  }

  private void onCommitted(ConsumeResponse.Committed committed) {
    long id = committed.getCommitId();
    CatamaranException error = null;
    Claim revoked = partlyProcessedRevoked();
    for (PartitionOffsetResult result : committed.getResultsList()) {
      if (!result.hasError()) continue;
      if (error == null || !error.isFinal()) error = CatamaranException.from(result.getError());
      if (revoked != null && revoked.partition.getPartition() == result.getPartition()
          && revoked.partition.getTopic().equals(result.getTopic())) {
        revoked.isRefused = true;
      }
    }
    if (id == 0 || id != stream.waitingId || waiting.isDone()) {
      if (error != null) onFailedCommit.accept(error);
    } else if (error == null) {
      waiting.complete(null);
    } else if (error.isFinal()) {
      waiting.completeExceptionally(error);
    } else {
      stream.waitingId = 0; // again with the next `alive`
    }
  }

  private static CatamaranException membershipEnded() {
    return new CatamaranException("FENCED_MEMBER_EPOCH",
        "The consumer has lost its membership and joined again. The group reads the records after its last "
            + "committed offsets again.");
  }
}

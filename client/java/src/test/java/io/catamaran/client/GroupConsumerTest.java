package io.catamaran.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.catamaran.client.FakeBroker.Call;
import io.catamaran.v1.ConsumeRequest;
import io.catamaran.v1.ConsumeResponse;
import io.catamaran.v1.Error;
import io.catamaran.v1.PartitionOffsetResult;
import io.catamaran.v1.StoredRecord;
import io.catamaran.v1.TopicPartitions;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class GroupConsumerTest {
  private static final Duration LONG = Duration.ofSeconds(30);

  private FakeBroker broker;
  private GroupConsumer consumer;
  private Call<ConsumeRequest, ConsumeResponse> member;

  @BeforeEach
  void start() throws Exception {
    broker = new FakeBroker();
    broker.topics.add("cars");
    consumer = new GroupConsumer(broker.brokers(), "billing", List.of("cars"), new GroupConsumerOptions());
    accept();
  }

  @AfterEach
  void stop() {
    consumer.close();
    broker.close();
  }

  private void accept() throws InterruptedException {
    member = FakeBroker.take(broker.members);
    assertEquals("billing", member.next().getOpen().getGroup());
  }

  private static ConsumeResponse records(long messageId, long offset, String... values) {
    ConsumeResponse.Records.Builder records =
        ConsumeResponse.Records.newBuilder().setMessageId(messageId).setTopic("cars");
    for (String value : values) {
      records.addRecords(StoredRecord.newBuilder().setOffset(offset++).setValue(ByteString.copyFromUtf8(value)));
    }
    return ConsumeResponse.newBuilder().setRecords(records).build();
  }

  private static ConsumeResponse alive(int intervalMs) {
    return ConsumeResponse.newBuilder().setAlive(ConsumeResponse.Alive.newBuilder().setIntervalMs(intervalMs)).build();
  }

  private static ConsumeResponse committed(long id, String... reasons) {
    ConsumeResponse.Committed.Builder committed = ConsumeResponse.Committed.newBuilder().setCommitId(id);
    for (String reason : reasons) {
      committed.addResults(PartitionOffsetResult.newBuilder().setError(Error.newBuilder().setReason(reason)));
    }
    return ConsumeResponse.newBuilder().setCommitted(committed).build();
  }

  private void join(boolean resumed) throws InterruptedException {
    member.answer(alive(FakeBroker.NEVER_MS));
    assertTrue(member.next().hasAlive());
    member.answer(ConsumeResponse.newBuilder().setAssignment(ConsumeResponse.Assignment.newBuilder()
        .setResumeToken(ByteString.copyFromUtf8("token")).setResumed(resumed)
        .addPartitions(TopicPartitions.newBuilder().setTopic("cars").addPartitions(0))).build());
  }

  /** Joins, and leaves the record at offset 5 in the user's hands. */
  private void joinAndRead() throws InterruptedException {
    join(false);
    member.answer(records(1, 5, "a"));
    assertEquals(1, consumer.poll(LONG).size());
  }

  private ConsumeRequest.Open acceptResume() throws InterruptedException {
    member = FakeBroker.take(broker.members);
    ConsumeRequest.Open open = member.next().getOpen();
    assertEquals("token", open.getResumeToken().toStringUtf8());
    return open;
  }

  private Future<Void> startCommit() {
    FutureTask<Void> commit = new FutureTask<>(() -> {
      consumer.commitSync();
      return null;
    });
    new Thread(commit).start();
    return commit;
  }

  private static String reasonOf(Future<Void> commit) {
    return ((CatamaranException) assertThrows(ExecutionException.class, commit::get).getCause()).reason();
  }

  @Test
  void leavesASilentBrokerWithoutAPollAndRepeatsNothing() throws Exception {
    joinAndRead();
    member.answer(alive(4));
    assertFalse(member.wasHalfClosed.get());
    assertEquals(0, acceptResume().getProcessedCount());
    join(true);
    member.answer(records(1, 5, "a", "b"));
    assertEquals(6, consumer.poll(LONG).get(0).offset());
  }

  @Test
  void aWaitingCommitSurvivesAReconnect() throws Exception {
    joinAndRead();
    Future<Void> commit = startCommit();
    assertTrue(member.next().hasAcknowledge());
    assertTrue(member.next().getCommit().getAcknowledged());
    member.fail(Status.Code.UNAVAILABLE, "SHUTTING_DOWN");
    assertEquals(6, acceptResume().getProcessed(0).getOffset());
    join(true);
    member.answer(committed(member.next().getCommit().getCommitId(), "LEADER_UNKNOWN"));
    member.answer(alive(FakeBroker.NEVER_MS));
    assertTrue(member.next().hasAlive());
    long id = member.next().getCommit().getCommitId();
    assertFalse(commit.isDone());
    member.answer(committed(id));
    commit.get();
  }

  @Test
  void aWaitingCommitFailsOnceIfTheMembershipEnds() throws Exception {
    joinAndRead();
    Future<Void> commit = startCommit();
    member.next();
    member.fail(Status.Code.ABORTED, "FENCED_MEMBER_EPOCH");
    acceptResume();
    join(false);
    assertEquals("FENCED_MEMBER_EPOCH", reasonOf(commit));
    commit = startCommit();
    ConsumeRequest.Commit request = member.next().getCommit();
    assertEquals(0, request.getOffsetsCount());
    member.answer(committed(request.getCommitId()));
    commit.get();
  }

  @Test
  void aWaitingCommitEndsInTime() throws Exception {
    joinAndRead();
    CatamaranException error = assertThrows(CatamaranException.class, () -> consumer.commitSync(Duration.ofMillis(1)));
    assertEquals("OUTCOME_UNKNOWN", error.reason());
  }

  @Test
  void logsAFailedCommitThatNoCallerWaitsFor() throws Exception {
    BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    Logger log = Logger.getLogger("io.catamaran.client");
    log.setFilter(line -> lines.add(List.of(line.getParameters()).toString()));
    try {
      joinAndRead();
      consumer.commit();
      member.answer(committed(0, "NOT_ENOUGH_REPLICAS"));
      assertTrue(FakeBroker.take(lines).contains("NOT_ENOUGH_REPLICAS"));
    } finally {
      log.setFilter(null);
    }
  }

  @Test
  void aReplacedMemberNeverJoinsAgain() throws Exception {
    joinAndRead();
    member.fail(Status.Code.INVALID_ARGUMENT, "INVALID_ARGUMENT");
    CatamaranException error = assertThrows(CatamaranException.class, () -> consumer.poll(LONG));
    assertSame(error, assertThrows(CatamaranException.class, () -> consumer.poll(LONG)));
    assertSame(error, assertThrows(CatamaranException.class, consumer::commitSync));
    consumer.close();
    assertTrue(broker.members.isEmpty());
  }

  @Test
  void closeResumesToCommitAndLeave() throws Exception {
    joinAndRead();
    member.breakConnection();
    acceptResume();
    consumer.commit();
    Thread closer = new Thread(consumer::close);
    closer.start();
    while (closer.getState() != Thread.State.TIMED_WAITING) Thread.yield();
    join(true);
    assertEquals(6, member.next().getCommit().getOffsets(0).getOffset());
    assertTrue(member.wasHalfClosed.get());
    closer.join();
  }

  @Test
  void commitsWhatThePollBeforeReturned() throws Exception {
    member.answer(records(1, 5, "a", "b", "c"));
    assertEquals("a", consumer.poll(LONG, 1).get(0).valueText());
    assertEquals(2, consumer.poll(LONG).size());
    assertEquals(6, member.next().getCommit().getOffsets(0).getOffset());
    consumer.commit();
    assertEquals(1, member.next().getAcknowledge().getMessageId());
  }

  @Test
  void reconnectsAndReadsAgainWhatWasNotCommitted() throws Exception {
    member.answer(records(1, 5, "a"));
    assertEquals(5, consumer.poll(LONG).get(0).offset());
    member.breakConnection();
    Thread reader = new Thread(() -> {
      try {
        accept();
        member.answer(records(1, 5, "a"));
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    });
    reader.start();
    assertEquals(5, consumer.poll(LONG).get(0).offset());
    reader.join();
  }

  @Test
  void reportsGapsAndErrors() throws Exception {
    member.answer(ConsumeResponse.newBuilder().setGap(
        ConsumeResponse.Gap.newBuilder().setMessageId(1).setTopic("cars").setRecords(3).setResumesAt(8)).build());
    assertEquals(8, consumer.poll(LONG).gaps().get(0).resumesAt());
    member.fail(Status.Code.INVALID_ARGUMENT, "INVALID_ARGUMENT");
    CatamaranException error = assertThrows(CatamaranException.class, () -> consumer.poll(LONG));
    assertEquals("INVALID_ARGUMENT", error.reason());
  }

  @Test
  void wakeupAndInterruptEndAWait() throws Exception {
    consumer.wakeup();
    assertTrue(consumer.poll(LONG).isEmpty());
    Thread.currentThread().interrupt();
    assertThrows(InterruptedException.class, () -> consumer.poll(LONG));
  }

  @Test
  void findsTheOtherBrokers() throws Exception {
    try (FakeBroker other = new FakeBroker()) {
      broker.others.addAll(List.of("unreachable", "", other.name));
      member.answer(records(1, 0, "a"));
      assertEquals(1, consumer.poll(LONG).size());
      broker.close();
      while (other.members.isEmpty()) consumer.poll(Duration.ofMillis(10));
      member = FakeBroker.take(other.members);
      member.next();
      member.answer(records(1, 0, "a"));
      assertEquals(1, consumer.poll(LONG).size());
    }
  }
}

package io.catamaran.client;

import static io.catamaran.client.FakeBroker.alive;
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
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class GroupConsumerTest {
  private static final Duration LONG = Duration.ofSeconds(30);

  private final AtomicLong now = new AtomicLong(); // of a consumer with a poll interval
  private final Semaphore clockReads = new Semaphore(0);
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

  private static ConsumeResponse gap(long messageId) {
    return ConsumeResponse.newBuilder().setGap(ConsumeResponse.Gap.newBuilder().setMessageId(messageId).setTopic("cars")
        .setCause(ConsumeResponse.Gap.Cause.CAUSE_DELETED).setPosition(5).setRecords(3).setResumesAt(8)).build();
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

  /** Replaces the consumer with one whose application hangs as soon as {@code now} advances. */
  private void limitPollInterval() throws InterruptedException {
    consumer.close();
    GroupConsumerOptions options = new GroupConsumerOptions();
    options.pollIntervalMax = Duration.ofMillis(1);
    options.clock = () -> {
      clockReads.release();
      return now.get();
    };
    consumer = new GroupConsumer(broker.brokers(), "billing", List.of("cars"), options);
    accept();
  }

  @Test
  void leavesTheGroupForAHungApplicationUntilItsNextPoll() throws Exception {
    limitPollInterval();
    joinAndRead();
    member.answer(records(2, 6, "b"));
    member.answer(records(3, 7, "c"));
    assertEquals(6, consumer.poll(LONG, 1).get(0).offset());
    assertEquals(1, member.next().getAcknowledge().getMessageId());
    now.addAndGet(LONG.toNanos());
    assertTrue(member.wasHalfClosed.get());
    assertEquals(List.of(), member.unread());
    assertEquals("FENCED_MEMBER_EPOCH", reasonOf(startCommit()));
    assertTrue(broker.members.isEmpty());

    assertTrue(consumer.poll(Duration.ZERO).isEmpty());
    member = FakeBroker.take(broker.members);
    assertTrue(member.next().getOpen().getResumeToken().isEmpty());
    join(false);
    member.answer(records(1, 6, "b"));
    assertEquals(6, consumer.poll(LONG).get(0).offset());
  }

  @Test
  void timeInsidePollDoesNotCount() throws Exception {
    limitPollInterval();
    joinAndRead();
    FutureTask<ConsumerRecords> poll = new FutureTask<>(() -> consumer.poll(LONG));
    new Thread(poll).start();
    assertTrue(member.next().hasAcknowledge()); // so the poll has begun
    now.addAndGet(LONG.toNanos());
    awaitPollIntervalCheck();
    member.answer(records(2, 6, "b"));
    assertEquals(1, poll.get().size());
    awaitPollIntervalCheck();
    assertFalse(member.wasHalfClosed.isDone());
  }

  private void awaitPollIntervalCheck() throws InterruptedException {
    clockReads.drainPermits();
    clockReads.acquire(3); // the first one might have begun before, and the last one has only begun
  }

  @Test
  void thePollIntervalIsFromASecondToADay() {
    GroupConsumerOptions options = new GroupConsumerOptions();
    options.pollIntervalMax(Duration.ofSeconds(1)).pollIntervalMax(Duration.ofDays(1));
    assertThrows(IllegalArgumentException.class, () -> options.pollIntervalMax(Duration.ofMillis(999)));
    assertThrows(IllegalArgumentException.class, () -> options.pollIntervalMax(Duration.ofDays(1).plusMillis(1)));
  }

  @Test
  void resumesWithoutBatchesAfterOneThatItCannotDecode() throws Exception {
    member.breakConnection();
    member = FakeBroker.take(broker.members);
    ConsumeRequest.Open open = member.next().getOpen();
    assertEquals(5, open.getBatchCodecsCount());
    assertFalse(open.hasCredit());
    join(false);
    ByteString batch = StoredBatches.of(records(1, 5, "a").getRecords().getRecordsList());
    member.answer(ConsumeResponse.newBuilder().setRecords(ConsumeResponse.Records.newBuilder()
        .setMessageId(1).setTopic("cars").setBatches(batch.concat(batch.substring(1)))).build());
    assertEquals("a", consumer.poll(LONG).get(0).valueText());
    assertTrue(consumer.poll(Duration.ZERO).isEmpty());
    assertFalse(member.wasHalfClosed.get());
    open = acceptResume();
    assertEquals(0, open.getBatchCodecsCount());
    assertEquals(6, open.getProcessed(0).getOffset());
    join(true);
    member.answer(ConsumeResponse.newBuilder().setRecords(ConsumeResponse.Records.newBuilder()
        .setMessageId(1).setTopic("cars").setBatches(batch.substring(1))).build());
    acceptResume(); // without a poll: it's a failure of the broker now
    join(true);
    member.answer(records(1, 6, "b"));
    assertEquals("b", consumer.poll(LONG).get(0).valueText());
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
    join(false);
    member.answer(records(1, 5, "a", "b", "c"));
    assertEquals("a", consumer.poll(LONG, 1).get(0).valueText());
    assertEquals(2, consumer.poll(LONG).size());
    assertEquals(6, member.next().getCommit().getOffsets(0).getOffset());
    consumer.commit();
    assertEquals(1, member.next().getAcknowledge().getMessageId());
  }

  @Test
  void aNewMembershipReadsAgainWhatWasNotCommitted() throws Exception {
    joinAndRead();
    member.breakConnection();
    accept();
    join(false);
    member.answer(records(1, 5, "a"));
    assertEquals(5, consumer.poll(LONG).get(0).offset());
  }

  @Test
  void aGapIsAnErrorOnceAlsoThroughAReconnect() throws Exception {
    join(false);
    member.answer(records(1, 4, "a"));
    member.answer(gap(2));
    assertEquals(4, consumer.poll(LONG).get(0).offset());
    CatamaranException error = assertThrows(CatamaranException.class, () -> consumer.poll(LONG));
    assertEquals("OFFSET_OUT_OF_RANGE", error.reason());
    assertEquals(List.of("deleted", "8"), List.of(error.metadata().get("cause"), error.metadata().get("resumes_at")));
    member.breakConnection();
    assertEquals(5, acceptResume().getProcessed(0).getOffset());
    join(true);
    member.answer(gap(1));
    member.answer(records(2, 8, "b"));
    assertEquals(8, consumer.poll(LONG).get(0).offset());
  }

  @Test
  void aHandlerOfGapsThatThrowsLosesNoRecord() throws Exception {
    consumer.close();
    consumer = new GroupConsumer(broker.brokers(), "billing", List.of("cars"), new GroupConsumerOptions().onGap(gap -> {
      throw new IllegalStateException(gap.position() + ".." + gap.resumesAt());
    }));
    accept();
    join(false);
    member.answer(gap(1));
    member.answer(records(2, 8, "b"));
    member.answer(alive(FakeBroker.NEVER_MS));
    assertTrue(member.next().hasAlive()); // so both have arrived
    assertEquals("5..8", assertThrows(IllegalStateException.class, () -> consumer.poll(LONG)).getMessage());
    assertEquals(8, consumer.poll(LONG).get(0).offset());
  }

  @Test
  void reportsErrors() throws Exception {
    member.fail(Status.Code.INVALID_ARGUMENT, "INVALID_ARGUMENT");
    CatamaranException error = assertThrows(CatamaranException.class, () -> consumer.poll(LONG));
    assertEquals("INVALID_ARGUMENT", error.reason());
  }

  @Test
  void failsAtABrokerThatIsTooOld() {
    member.answer(ConsumeResponse.newBuilder().setAssignment(ConsumeResponse.Assignment.newBuilder()).build());
    CatamaranException error = assertThrows(CatamaranException.class, () -> consumer.poll(LONG));
    assertTrue(error.getMessage().startsWith("NOT_SUPPORTED: The broker is older than version 0.5.0."), error.text());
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
      join(false);
      member.answer(records(1, 0, "a"));
      assertEquals(1, consumer.poll(LONG).size());
      broker.close();
      while (other.members.isEmpty()) consumer.poll(Duration.ofMillis(10));
      member = FakeBroker.take(other.members);
      member.next();
      join(false);
      member.answer(records(1, 0, "a"));
      assertEquals(1, consumer.poll(LONG).size());
    }
  }
}

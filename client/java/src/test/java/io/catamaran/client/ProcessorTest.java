package io.catamaran.client;

import static io.catamaran.client.WriterTest.BROKEN;
import static io.catamaran.client.WriterTest.OK;
import static io.catamaran.client.WriterTest.OTHER_WRITER;
import static io.catamaran.client.WriterTest.PROCESSED_BEFORE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.catamaran.client.FakeBroker.Call;
import io.catamaran.v1.ConsumeRequest;
import io.catamaran.v1.ConsumeResponse;
import io.catamaran.v1.IsolationLevel;
import io.catamaran.v1.StoredRecord;
import io.catamaran.v1.TopicPartitions;
import io.catamaran.v1.TransactRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ProcessorTest {
  private static ConsumeResponse assignment(int epoch) {
    return ConsumeResponse.newBuilder().setAssignment(ConsumeResponse.Assignment.newBuilder()
        .setMemberId("m").setMemberEpoch(epoch).setResumeToken(ByteString.copyFromUtf8("token")).setResumed(true)
        .addPartitions(TopicPartitions.newBuilder().setTopic("t").addPartitions(0).addPartitions(1))).build();
  }

  private static ConsumeResponse records(long id, int partition, String value, long... offsets) {
    ConsumeResponse.Records.Builder records =
        ConsumeResponse.Records.newBuilder().setMessageId(id).setTopic("t").setPartition(partition);
    for (long offset : offsets) {
      records.addRecords(StoredRecord.newBuilder().setOffset(offset).setValue(ByteString.copyFromUtf8(value)));
    }
    return ConsumeResponse.newBuilder().setRecords(records).build();
  }

  private static ConsumeResponse gap(long id, long position, long resumesAt) {
    return ConsumeResponse.newBuilder().setGap(ConsumeResponse.Gap.newBuilder()
        .setMessageId(id).setTopic("t").setPosition(position).setResumesAt(resumesAt)).build();
  }

  private static String describe(List<ConsumeRequest> requests) {
    List<String> words = new ArrayList<>();
    for (ConsumeRequest request : requests) {
      if (request.hasAcknowledge()) words.add("ack " + request.getAcknowledge().getMessageId());
      request.getCommit().getOffsetsList().forEach(offset -> words.add("commit " + offset.getOffset()));
    }
    return String.join(", ", words);
  }

  private static String describe(TransactRequest.Progress progress) {
    StringBuilder text = new StringBuilder(progress.getMemberId() + " at " + progress.getMemberEpoch());
    for (TransactRequest.Processed each : progress.getPartitionsList()) {
      text.append(", t-" + each.getNext().getPartition() + " " + each.getFirstOffset() + ".." + each.getNext().getOffset());
    }
    return text.toString();
  }

  /** A processor that copies values, fails at the value "bad", and gets one record at a time. */
  @Nested
  class Running {
    private final String group = "g".repeat(249);
    private final CatamaranException ofHandler = new CatamaranException("OVERLOADED", "The handler has failed.");
    private final GroupConsumerOptions reading = new GroupConsumerOptions().onGap(gap -> {});
    private FakeBroker broker;
    private Processor processor;
    private FutureTask<Void> run;
    private Call<ConsumeRequest, ConsumeResponse> member;

    @BeforeEach
    void start() throws Exception {
      broker = new FakeBroker();
      processor = new Processor(broker.brokers(), group, List.of("t"), new ProcessorOptions().consumer(reading).recordsMax(1));
      run = new FutureTask<>(() -> {
        processor.run(input -> {
          if (input.isEmpty()) return List.of();
          if (input.get(0).valueText().equals("bad")) throw ofHandler;
          return List.of(Record.of("out", null, input.get(0).value()));
        });
        return null;
      });
      new Thread(run).start();
    }

    @AfterEach
    void stop() {
      processor.stop();
      broker.close();
    }

    private void join(ConsumeResponse... messages) throws InterruptedException {
      member = FakeBroker.take(broker.members);
      ConsumeRequest.Open open = member.next().getOpen();
      assertEquals(IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED, open.getIsolationLevel());
      assertEquals(1_000, open.getResumeTimeoutMs());
      member.answer(FakeBroker.alive(FakeBroker.NEVER_MS));
      assertTrue(member.next().hasAlive());
      member.answer(assignment(4));
      for (ConsumeResponse message : messages) member.answer(message);
    }

    private void assertLeftAfter(String requests) throws Exception {
      assertTrue(member.wasHalfClosed.get());
      assertEquals(requests, describe(member.unread()));
    }

    @Test
    void acknowledgesAfterTheTransaction() throws Exception {
      join(records(1, 0, "a", 5), gap(2, 6, 20));
      TransactRequest request = WriterTest.answer(broker, OK);
      assertEquals("a", request.getRecords(0).getRecord().getValue().toStringUtf8());
      assertEquals(group, request.getProgress().getGroup());
      assertEquals("m at 4, t-0 5..6", describe(request.getProgress()));
      assertEquals(249, request.getWriter().length());
      assertEquals("m at 4, t-0 6..20", describe(WriterTest.answer(broker, OK).getProgress()));
      assertEquals("ack 1, ack 2", describe(List.of(member.next(), member.next())));
      processor.stop();
      assertLeftAfter("");
      run.get();
    }

    @Test
    void startsAgainAndNeverAcknowledgesWhatFailed() throws Exception {
      Set<String> writers = new HashSet<>();
      for (List<String> results : List.of(List.of(PROCESSED_BEFORE), List.of(OTHER_WRITER), List.of("FENCED_MEMBER_EPOCH"),
          List.of("UNKNOWN_MEMBER"), List.of(BROKEN, "UNKNOWN_TOPIC"), List.of("UNKNOWN_TOPIC"))) {
        join(records(1, 0, "a", 5, 6), gap(2, 7, 20));
        assertTrue(writers.add(WriterTest.answer(broker, OK).getWriter()));
        for (String result : results) WriterTest.answer(broker, result);
        assertLeftAfter("commit 6");
      }
      assertEquals("UNKNOWN_TOPIC", ((CatamaranException) assertThrows(ExecutionException.class, run::get).getCause()).reason());
    }

    @Test
    void endsAtAGapWithoutAHandler() throws Exception {
      join(records(1, 0, "a", 5));
      reading.onGap(null); // for the next consumer
      WriterTest.answer(broker, "FENCED_MEMBER_EPOCH");
      join(records(1, 0, "a", 5), gap(2, 6, 20));
      WriterTest.answer(broker, OK);
      assertLeftAfter("ack 1");
      Throwable error = assertThrows(ExecutionException.class, run::get).getCause();
      assertEquals("OFFSET_OUT_OF_RANGE", ((CatamaranException) error).reason());
    }

    @Test
    void endsWithAnErrorOfTheHandler() throws Exception {
      join(records(1, 0, "bad", 5));
      assertLeftAfter("");
      assertSame(ofHandler, assertThrows(ExecutionException.class, run::get).getCause());
    }
  }

  /** A member without a network. */
  @Nested
  class Bunches {
    private final List<ConsumeRequest> sent = new ArrayList<>();
    private final Member member = new Member(ConsumeRequest.Open.getDefaultInstance(), sent::add, error -> {});

    private void receive(ConsumeResponse... responses) {
      for (ConsumeResponse response : responses) member.onResponse(response);
    }

    /** Takes a bunch as {@code poll} does, and compares what was sent by then, and the bunch's progress. */
    private void assertNext(String requests, String progress) throws Exception {
      member.markProcessed();
      Bunch bunch = new Bunch();
      assertEquals(progress, member.take(100, bunch).hasContent() ? describe(bunch.progress("g")) : "");
      assertEquals(requests, describe(sent));
      sent.clear();
    }

    @Test
    void haveTheEpochOfTheAssignmentBeforeTheirRecords() throws Exception {
      receive(assignment(1), records(1, 0, "a", 5, 6), records(2, 1, "b", 0), records(3, 0, "after a marker", 8),
          assignment(2), gap(4, 9, 20), records(5, 0, "c", 20), assignment(3));
      assertNext("", "m at 1, t-0 5..9, t-1 0..1");
      assertNext("ack 3", "m at 2, t-0 9..20");
      assertNext("ack 4", "m at 2, t-0 20..21");
      assertNext("ack 5", "");
    }

    @Test
    void haveNoFirstOffsetAboveTheNextOne() throws Exception {
      receive(assignment(1), gap(1, 100, 90));
      Bunch bunch = new Bunch();
      member.take(100, bunch);
      assertFalse(bunch.progress("g").getPartitions(0).hasFirstOffset());
      assertEquals(90, bunch.progress("g").getPartitions(0).getNext().getOffset());
    }

    @Test
    void haveABoundedSize() throws Exception {
      receive(assignment(1), records(1, 0, "x".repeat(1 << 19), 0, 1, 2));
      assertNext("", "m at 1, t-0 0..2");
      assertNext("commit 2", "m at 1, t-0 2..3");
      for (int partition = 0; partition <= 1_000; partition++) receive(records(2 + partition, partition, "a", 10));
      assertEquals(1_000, member.take(2_000, new Bunch()).size());
    }

    @Test
    void areNotCoveredByAResumeUntilTheyAreProcessed() throws Exception {
      receive(assignment(1), records(1, 0, "a", 5));
      assertNext("", "m at 1, t-0 5..6");
      member.onEnd(new CatamaranException("SHUTTING_DOWN", ""));
      assertEquals(List.of(), member.open().getOpen().getProcessedList());
      receive(assignment(1), records(1, 1, "b", 0), records(2, 0, "a", 5)); // Skipping it must not acknowledge "b".
      assertNext("commit 6", "m at 1, t-1 0..1");
      assertNext("ack 2", "");
    }
  }

  @Test
  void onlyAConsumerCanReadUncommittedRecords() throws Exception {
    IsolationLevel level = IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED;
    GroupConsumerOptions options = new GroupConsumerOptions().isolationLevel(level);
    try (FakeBroker broker = new FakeBroker();
        GroupConsumer consumer = new GroupConsumer(broker.brokers(), "g", List.of("t"), options)) {
      assertEquals(level, FakeBroker.take(broker.members).next().getOpen().getIsolationLevel());
      assertThrows(IllegalArgumentException.class,
          () -> new Processor(broker.brokers(), "g", List.of("t"), new ProcessorOptions().consumer(options)));
    }
  }
}

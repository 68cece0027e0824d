package io.catamaran.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.catamaran.client.CatamaranException.Outcome;
import io.catamaran.client.FakeBroker.Call;
import io.catamaran.v1.Error;
import io.catamaran.v1.ProduceResponse.PartitionResult;
import io.catamaran.v1.ProduceSessionRequest;
import io.catamaran.v1.ProduceSessionResponse;
import io.catamaran.v1.ProduceSessionResume;
import io.catamaran.v1.ProducerIdentity;
import io.catamaran.v1.Receipt;
import io.grpc.Status;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ProducerTest {
  private static final Duration SHORT = Duration.ofMillis(300);

  private FakeBroker broker;
  private Producer producer;

  @BeforeEach
  void start() throws Exception {
    broker = new FakeBroker();
    producer = new Producer(broker.brokers(), new ProducerOptions());
  }

  @AfterEach
  void stop() {
    Thread.currentThread().interrupt(); // doesn't wait for results
    try {
      producer.close();
    } catch (CatamaranException e) {
      // Many tests leave records without a result.
    }
    Thread.interrupted();
    broker.close();
  }

  private void startWith(ProducerOptions options) {
    producer.close();
    producer = new Producer(broker.brokers(), options);
  }

  private static ProduceSessionResume resume(long nextMessageId) {
    return ProduceSessionResume.newBuilder()
        .setProducer(ProducerIdentity.newBuilder().setProducerId(7))
        .setPartitionCount(1).setNextMessageId(nextMessageId).build();
  }

  private Call<ProduceSessionRequest, ProduceSessionResponse> accept(ProduceSessionResume expected)
      throws InterruptedException {
    return accept(expected, FakeBroker.opened());
  }

  private Call<ProduceSessionRequest, ProduceSessionResponse> accept(
      ProduceSessionResume expected, ProduceSessionResponse.Builder answer) throws InterruptedException {
    Call<ProduceSessionRequest, ProduceSessionResponse> session = FakeBroker.take(broker.sessions);
    ProduceSessionRequest.Open open = session.next().getOpen();
    assertEquals("cars", open.getTopic());
    assertEquals(expected, open.hasResume() ? open.getResume() : null);
    session.answer(answer.setResume(expected == null ? resume(0) : expected).build());
    return session;
  }

  private static ProduceSessionResponse stored(long messageId, long offset) {
    return ProduceSessionResponse.newBuilder().setMessageId(messageId).setResume(resume(messageId + 1))
        .addResults(PartitionResult.newBuilder().setReceipt(Receipt.newBuilder().setBaseOffset(offset))).build();
  }

  private static ProduceSessionResponse rejected(long messageId, String reason) {
    return ProduceSessionResponse.newBuilder().setMessageId(messageId).setResume(resume(messageId + 1))
        .addResults(PartitionResult.newBuilder().setError(Error.newBuilder().setReason(reason))).build();
  }

  private static ProduceSessionResponse end(Long... maybeStored) {
    return ProduceSessionResponse.newBuilder().setMessageId(-2)
        .setEnd(ProduceSessionResponse.End.newBuilder().addAllMaybeStored(List.of(maybeStored))).build();
  }

  private CompletableFuture<Delivery> sendTo(int partition, String value) {
    return producer.send(Record.of("cars", null, value).withPartition(partition));
  }

  private CompletableFuture<Delivery> send(String value) {
    return producer.send(Record.of("cars", null, value));
  }

  private static CatamaranException errorOf(CompletableFuture<Delivery> result) {
    ExecutionException e = assertThrows(ExecutionException.class, () -> result.get(30, TimeUnit.SECONDS));
    return (CatamaranException) e.getCause();
  }

  @Test
  void resumesABrokenSessionWithTheSameMessages() throws Exception {
    CompletableFuture<Delivery> first = send("a");
    var session = accept(null);
    assertEquals(0, session.next().getSend().getMessageId());
    session.answer(stored(0, 40));
    assertEquals(40, first.get().offset());

    CompletableFuture<Delivery> second = send("b");
    ProduceSessionRequest lost = session.next();
    CompletableFuture<Delivery> third = send("c");
    session.breakConnection();
    session = accept(resume(1));
    assertEquals(lost, session.next());
    session.answer(stored(1, 41));
    assertEquals(41, second.get().offset());
    assertEquals("c", session.next().getSend().getRecords(0).getValue().toStringUtf8());
    session.answer(stored(2, 42));
    assertEquals(42, third.get().offset());
  }

  @Test
  void reportsAnUnknownOutcomeAndThenFencesTheOldAttempt() throws Exception {
    startWith(new ProducerOptions().deliveryTimeout(Duration.ofSeconds(5))); // enough to send it
    CompletableFuture<Delivery> result = send("a");
    accept(null).next();
    CatamaranException error = errorOf(result);
    assertEquals("OUTCOME_UNKNOWN", error.reason());
    assertEquals(Outcome.UNKNOWN, error.outcome());

    send("b");
    ProduceSessionResume next = FakeBroker.take(broker.sessions).next().getOpen().getResume();
    assertEquals(1, next.getProducer().getProducerEpoch());
  }

  @Test
  void aStreamCanEndWithItsLoginWhileARecordIsStored() throws Exception {
    CompletableFuture<Delivery> sent = send("a");
    var session = accept(null);
    ProduceSessionRequest request = session.next();
    session.answer(end(0L));
    session.fail(Status.Code.UNAUTHENTICATED, "LOGIN_EXPIRED");
    session = accept(resume(0));
    assertEquals(request, session.next());
    CompletableFuture<Delivery> later = send("b");
    session.answer(end());
    session.fail(Status.Code.PERMISSION_DENIED, "PERMISSION_DENIED");
    FakeBroker.take(broker.sessions).fail(Status.Code.PERMISSION_DENIED, "PERMISSION_DENIED"); // the resume
    assertEquals(Outcome.UNKNOWN, errorOf(sent).outcome());
    FakeBroker.take(broker.sessions).fail(Status.Code.PERMISSION_DENIED, "PERMISSION_DENIED"); // a new session
    assertEquals("PERMISSION_DENIED", errorOf(later).reason());
  }

  @Test
  void onlyRecordsInDoubtFailWhenTheTopicIsRecreated() throws Exception {
    CompletableFuture<Delivery> inDoubt = sendTo(0, "a");
    CompletableFuture<Delivery> notStored = sendTo(1, "b");
    var session = accept(null);
    session.next();
    session.next();
    session.answer(end(0L));
    session.fail(Status.Code.NOT_FOUND, "UNKNOWN_TOPIC");
    FakeBroker.take(broker.sessions).fail(Status.Code.ABORTED, "VERSION_MISMATCH");
    assertEquals("OUTCOME_UNKNOWN", errorOf(inDoubt).reason());
    session = accept(null);
    assertEquals(1, session.next().getSend().getPartition());
    session.answer(stored(0, 0));
    assertEquals(0, notStored.get().offset());
  }

  @Test
  void waitsForTheNoticeAfterARejection() throws Exception {
    CompletableFuture<Delivery> rejected = sendTo(0, "a");
    CompletableFuture<Delivery> behind = sendTo(1, "b");
    var session = accept(null);
    session.next();
    session.next();
    session.answer(rejected(0, "LIMIT_EXCEEDED"));
    session.answer(end());
    session.end();
    assertEquals("LIMIT_EXCEEDED", errorOf(rejected).reason());
    session = accept(resume(1));
    session.next();
    session.answer(rejected(1, "LIMIT_EXCEEDED"));
    session.end();
    assertEquals(Outcome.REJECTED, errorOf(behind).outcome());
  }

  @Test
  void aRejectionSaysNothingAboutAnEarlierAttempt() throws Exception {
    CompletableFuture<Delivery> result = send("a");
    var session = accept(null);
    session.next();
    session.breakConnection();
    session = accept(resume(0));
    session.next();
    session.answer(rejected(0, "INVALID_TIMESTAMP"));
    session.answer(end());
    session.end();
    assertEquals("OUTCOME_UNKNOWN", errorOf(result).reason());
    assertTrue(errorOf(result).getMessage().contains("INVALID_TIMESTAMP"));
  }

  @Test
  void usesAddedPartitionsForNewMessagesOnly() throws Exception {
    producer.send(Record.of("cars", "21", "a"));
    var session = accept(null);
    ProduceSessionRequest before = session.next();
    assertEquals(List.of(0, 1), List.of(before.getSend().getPartition(), before.getSend().getPartitionCount()));
    session.answer(ProduceSessionResponse.newBuilder().setMessageId(-2).setPartitionCount(7)
        .setAlive(ProduceSessionResponse.Alive.getDefaultInstance()).build());
    CompletableFuture<Delivery> result = producer.send(Record.of("cars", "21", "b"));
    session.breakConnection();
    session = accept(resume(0)); // this broker hasn't heard of the new partitions yet
    assertEquals(before, session.next());
    session.answer(stored(0, 0));
    ProduceSessionRequest.Send after = session.next().getSend();
    assertEquals(List.of(3, 7), List.of(after.getPartition(), after.getPartitionCount()));
    session.answer(stored(1, 0));
    assertEquals(3, result.get().partition());
  }

  @Test
  void leavesASilentBroker() throws Exception {
    CompletableFuture<Delivery> result = send("a");
    var session = accept(null, FakeBroker.opened().setAliveIntervalMs(4));
    assertFalse(session.wasHalfClosed.get());
    session = accept(resume(0));
    session.next();
    session.answer(stored(0, 3));
    assertEquals(3, result.get().offset());
  }

  @Test
  void sendsNoMessageAboveTheLimitOfTheBroker() throws Exception {
    CompletableFuture<Delivery> large = send("x".repeat(1_001));
    send("y".repeat(600));
    send("z".repeat(600));
    var session = accept(null, FakeBroker.opened().setMessageBytesMax(1_000));
    assertEquals("REQUEST_TOO_LARGE", errorOf(large).reason());
    assertEquals(1, session.next().getSend().getRecordsCount());
    assertEquals(1, session.next().getSend().getRecordsCount());
  }

  @Test
  void theBrokerDecidesAboutALargeRecord() throws Exception {
    CompletableFuture<Delivery> refused = send("x".repeat(3 << 20));
    CompletableFuture<Delivery> inDoubt = send("y".repeat(3 << 20));
    ProduceSessionResume resume = null;
    for (String reason : List.of("REQUEST_TOO_LARGE", "OUTCOME_UNKNOWN", "REQUEST_TOO_LARGE")) {
      var session = accept(resume);
      session.next();
      session.fail(Status.Code.INVALID_ARGUMENT, reason);
      resume = resume(0);
    }
    assertEquals("REQUEST_TOO_LARGE", errorOf(refused).reason());
    assertEquals(Outcome.UNKNOWN, errorOf(inDoubt).outcome());
  }

  @Test
  void recordsGetRoomInTheOrderOfTheirArrival() throws Exception {
    startWith(new ProducerOptions().bufferBytes(10_000));
    send("f".repeat(6_000));
    List<String> values = List.of("x".repeat(20_000), "small", "y".repeat(20_000), "z".repeat(20_000), "last");
    for (String value : values) {
      Thread sender = new Thread(() -> send(value));
      sender.start();
      while (sender.isAlive() && sender.getState() != Thread.State.TIMED_WAITING) Thread.yield();
    }
    var session = accept(null);
    assertEquals(1, session.next().getSend().getRecordsCount());
    for (int id = 0, arrived = 0; arrived < values.size(); id++) {
      session.answer(stored(id, arrived));
      for (var record : session.next().getSend().getRecordsList()) {
        assertEquals(values.get(arrived++).charAt(0), (char) record.getValue().byteAt(0));
      }
    }
  }

  @Test
  void oneRecordOfAnySizeFitsIntoAHalfEmptyBuffer() {
    startWith(new ProducerOptions().bufferBytes(10_000));
    send("s".repeat(4_000));
    Thread.currentThread().interrupt(); // a wait would fail at once
    assertFalse(send("x".repeat(20_000)).isDone());
    assertTrue(send("y".repeat(20_000)).isCompletedExceptionally());
  }

  @Test
  void failsItsRecordsAtABrokerThatIsTooOld() throws Exception {
    CompletableFuture<Delivery> result = send("a");
    accept(null, FakeBroker.opened().clearLayout());
    CatamaranException error = errorOf(result);
    assertTrue(error.getMessage().startsWith("NOT_SUPPORTED: The broker is older than version 0.5.0."), error.text());
  }

  @Test
  void aRecordThatNoBrokerTookWasRejected() throws Exception {
    startWith(new ProducerOptions().deliveryTimeout(SHORT));
    CompletableFuture<Delivery> result = send("a");
    while (!result.isDone()) {
      var session = broker.sessions.poll(10, TimeUnit.MILLISECONDS);
      if (session != null) session.fail(Status.Code.UNAVAILABLE, "LEADER_UNKNOWN");
    }
    CatamaranException error = errorOf(result);
    assertEquals(Outcome.REJECTED, error.outcome());
  }

  @Test
  void splitsABatchThatIsTooLarge() throws Exception {
    send("before");
    var session = accept(null);
    session.next();
    CompletableFuture<Delivery> first = send("a"); // gather while the other is on its way
    CompletableFuture<Delivery> second = send("b");
    session.answer(stored(0, 0));
    ProduceSessionRequest.Send both = session.next().getSend();
    assertEquals(2, both.getRecordsCount());
    session.answer(rejected(1, "RECORD_TOO_LARGE"));
    session.answer(end());
    session.end();
    session = accept(resume(2));
    assertEquals(both.getRecordsList().subList(0, 1), session.next().getSend().getRecordsList());
    session.answer(stored(2, 1));
    assertEquals(both.getRecordsList().subList(1, 2), session.next().getSend().getRecordsList());
    session.answer(rejected(3, "RECORD_TOO_LARGE"));
    session.answer(end());
    session.end();
    assertEquals(1, first.get().offset());
    assertEquals(Outcome.REJECTED, errorOf(second).outcome());
  }

  @Test
  void failsARecordIfTheBufferStaysFull() throws Exception {
    startWith(new ProducerOptions().deliveryTimeout(SHORT).bufferBytes(1));
    CompletableFuture<Delivery> first = send("a");
    assertEquals(Outcome.REJECTED, errorOf(send("b")).outcome());
    assertEquals(Outcome.REJECTED, errorOf(first).outcome());
  }

  @Test
  void aCallbackCannotCloseTheProducer() throws Exception {
    CompletableFuture<Void> closed = send("a").thenRun(producer::close);
    var session = accept(null);
    session.next();
    session.answer(stored(0, 0));
    assertInstanceOf(IllegalStateException.class, assertThrows(ExecutionException.class, closed::get).getCause());
    send("b");
    assertEquals(1, session.next().getSend().getMessageId());
  }

  @Test
  void sendsEachFieldOfARecord() throws Exception {
    producer.send(Record.of("cars", "", null).withTimestamp(Instant.EPOCH).withHeader("n", null));
    io.catamaran.v1.Record.Builder expected = io.catamaran.v1.Record.newBuilder().setKey(ByteString.EMPTY);
    expected.setTimestampMs(0).addHeadersBuilder().setKey("n");
    assertEquals(expected.build(), Record.from("cars", 0, expected.build()).proto());
    assertEquals(List.of(expected.build()), accept(null).next().getSend().getRecordsList());
    String longKey = "k".repeat(200);
    assertEquals(longKey, Record.of("cars", longKey, "a").key().toStringUtf8());
  }

  @Test
  void writesToALeaderAndNamesTheClusterAtEachAddressThatItHasLearned() throws Exception {
    try (FakeBroker leader = new FakeBroker()) {
      broker.others.add(leader.name);
      ProduceSessionResponse.Builder opened = FakeBroker.opened().setResume(resume(0));
      opened.getLayoutBuilder().addLeadersBuilder().setBrokerId(2).setAddress(leader.name).addPartitions(0);
      send("a");
      var shared = FakeBroker.take(broker.sessions);
      shared.next();
      shared.answer(opened.setBrokerId(1).build());
      shared.next();
      var direct = FakeBroker.take(leader.sessions);
      direct.next();
      direct.answer(opened.setBrokerId(2).build());
      shared.answer(stored(0, 0));
      CompletableFuture<Delivery> result = send("b");
      direct.next();

      direct.breakConnection();
      var detour = FakeBroker.take(broker.sessions);
      detour.next();
      detour.breakConnection();
      detour = FakeBroker.take(leader.sessions); // as any broker
      detour.next();
      detour.answer(opened.build());
      detour.next();
      detour.answer(stored(0, 1));
      assertEquals(1, result.get().offset());
      assertEquals(Set.of(""), broker.expectedClusters);
      assertEquals(Set.of(FakeBroker.CLUSTER_ID), leader.expectedClusters);
    }
  }

  @Test
  void flushWaitsForRecordsThatAreSentOrGather() throws Exception {
    send("a");
    var session = accept(null);
    session.next();
    CompletableFuture<Delivery> gathering = send("b");
    FutureTask<Boolean> flush = new FutureTask<>(() -> {
      producer.flush();
      return gathering.isDone();
    });
    Thread flusher = new Thread(flush);
    flusher.start();
    while (flusher.isAlive() && flusher.getState() != Thread.State.WAITING) Thread.yield();
    session.answer(stored(0, 0));
    session.next();
    assertFalse(flush.isDone());
    session.answer(stored(1, 1));
    assertTrue(flush.get());
  }

  @Test
  void flushReportsEachFailureThatTheApplicationHasNotTaken() throws Exception {
    startWith(new ProducerOptions().deliveryTimeout(SHORT));
    send("callback").whenComplete((delivery, error) -> {});
    send("later stage").thenApply(Delivery::offset).exceptionally(error -> -1L);
    send("callback without errors").orTimeout(1, java.util.concurrent.TimeUnit.HOURS).thenAccept(delivery -> {});
    CompletableFuture<Delivery> lateCallback = send("a");
    CompletableFuture<Delivery> reported = send("b");
    CompletableFuture<Delivery> twice = send("c");
    errorOf(twice);
    assertThrows(CompletionException.class, twice::join);
    lateCallback.handle((delivery, error) -> null);
    CatamaranException error = assertThrows(CatamaranException.class, producer::flush);
    assertEquals(List.of("DEADLINE_EXCEEDED", "2"), List.of(error.reason(), error.metadata().get("failed_records")));
    assertTrue(error.getMessage().contains("2 records failed. The first error: The record"), error.getMessage());
    producer.flush();

    send("d");
    errorOf(reported);
    assertEquals("1", assertThrows(CatamaranException.class, producer::close).metadata().get("failed_records"));
    producer.close();
  }

  @Test
  void closeReportsRecordsThatItGivesUpOrThatFoundNoRoom() {
    startWith(new ProducerOptions().bufferBytes(1));
    send("given up").cancel(false);
    Thread.currentThread().interrupt();
    send("no room");
    CatamaranException error = assertThrows(CatamaranException.class, producer::close);
    assertEquals(List.of("OVERLOADED", "2"), List.of(error.reason(), error.metadata().get("failed_records")));
  }

  @Test
  void countsAnyNumberOfDifferentFailures() {
    Failures failures = new Failures();
    List<Failures.Run> runs = new ArrayList<>();
    for (int i = 0; i < 3_000; i++) runs.add(failures.add(new CatamaranException("INTERNAL", "" + i)));
    assertEquals(1_000, Set.copyOf(runs).size());
    runs.get(0).take();
    runs.get(2_999).take();
    assertEquals("2998 records failed. The first error: 1", failures.summary().text());
  }

  /** A program that ends without {@code close}. Its broker refuses the record only when the JVM shuts down. */
  static final class Forgetful {
    public static void main(String[] args) throws Exception {
      FakeBroker broker = new FakeBroker();
      Runtime.getRuntime().addShutdownHook(new Thread(new FutureTask<Void>(() -> {
        FakeBroker.take(broker.sessions).fail(Status.Code.PERMISSION_DENIED, "PERMISSION_DENIED");
        return null;
      })));
      CompletableFuture<Delivery> result = new Producer(broker.brokers(), new ProducerOptions()).send(Record.of("cars", null, "a"));
      if (args[0].equals("exit in a callback")) {
        result.whenComplete((delivery, error) -> System.exit(1)); // blocks the producer's thread for ever
      }
      System.exit(0);
    }
  }

  private static String runForgetful(String mode) throws Exception {
    Process process = new ProcessBuilder(System.getProperty("java.home") + "/bin/java", "-cp",
        System.getProperty("java.class.path"), Forgetful.class.getName(), mode).redirectErrorStream(true).start();
    try {
      process.waitFor();
      return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    } finally {
      process.destroyForcibly();
    }
  }

  @Test
  void theEndOfAProgramWaitsForItsRecordsAndPrintsFailures() throws Exception {
    String output = runForgetful("no callback");
    assertTrue(output.contains("hasn't closed a producer. PERMISSION_DENIED: 1 record failed"), output);
  }

  @Test
  void aCallbackCanEndTheProgram() throws Exception {
    String output = runForgetful("exit in a callback");
    assertFalse(output.contains("1 record failed"), output);
  }

  @Test
  void aResultMakesRoomInAFullBuffer() throws Exception {
    startWith(new ProducerOptions().bufferBytes(1));
    send("a");
    new Thread(() -> send("b")).start();
    var session = accept(null);
    session.next();
    session.answer(stored(0, 0));
    assertEquals("b", session.next().getSend().getRecords(0).getValue().toStringUtf8());
  }

  @Test
  void choosesPartitionsAsTheBrokersDo() {
    assertEquals(3, Partitioner.partitionOf(ByteString.copyFromUtf8("21"), 7));
    assertEquals(0, Partitioner.partitionOf(ByteString.copyFromUtf8("foobar"), 7));
    assertEquals(4, Partitioner.partitionOf(ByteString.copyFromUtf8("abc"), 7));
    assertEquals(2, Partitioner.partitionOf(ByteString.copyFromUtf8("K\u00e4se"), 7));
    assertEquals(2, Partitioner.partitionOf(ByteString.EMPTY, 7));
  }
}

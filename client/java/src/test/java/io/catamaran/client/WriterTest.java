package io.catamaran.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.catamaran.client.FakeBroker.Call;
import io.catamaran.v1.Error;
import io.catamaran.v1.ListTransactionsResponse;
import io.catamaran.v1.TransactRequest;
import io.catamaran.v1.TransactResponse;
import io.catamaran.v1.TransactionSummary;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WriterTest {
  // What the broker does with an attempt. Any other word is the reason of an error.
  static final String OK = "ok";
  static final String DUPLICATE = "duplicate";
  static final String BROKEN = "broken";
  static final String OTHER_WRITER = "last_sequence";
  static final String FURTHER_WRITER = "further";
  static final String FORGOTTEN = "forgotten";
  static final String PROCESSED_BEFORE = "committed_offset";

  private static final TransactResponse.Written WRITTEN = TransactResponse.Written.newBuilder().setLastOffset(3).build();

  private FakeBroker broker;
  private Writer writer;
  private TransactRequest sent; // by the last call; null: nothing

  @BeforeEach
  void start() throws Exception {
    broker = new FakeBroker();
    writer = new Writer(broker.brokers(), "w", new WriterOptions());
  }

  @AfterEach
  void stop() {
    writer.close();
    broker.close();
  }

  /** Answers the next attempt, and returns its request. */
  static TransactRequest answer(FakeBroker broker, String result) throws InterruptedException {
    Call<TransactRequest, TransactResponse> call = FakeBroker.take(broker.transactions);
    TransactRequest request = call.next();
    if (result.equals(OK) || result.equals(DUPLICATE)) {
      call.answer(TransactResponse.newBuilder().addPartitions(WRITTEN).setDuplicate(result.equals(DUPLICATE)).build());
      call.end();
    } else if (result.equals(BROKEN)) {
      call.breakConnection();
    } else if (result.equals(OTHER_WRITER) || result.equals(PROCESSED_BEFORE)) {
      call.fail(Status.Code.ABORTED, "VERSION_MISMATCH", Map.of(result, Long.toString(request.getSequence())));
    } else if (result.equals(FURTHER_WRITER) || result.equals(FORGOTTEN)) {
      call.fail(Status.Code.ABORTED, "VERSION_MISMATCH", Map.of(OTHER_WRITER, result.equals(FORGOTTEN) ? "0" : "99"));
    } else {
      call.fail(Status.Code.UNAVAILABLE, result);
    }
    return request;
  }

  /** Makes a call whose attempts get these results, and must be equal. Returns OK or the reason of its error. */
  private String transact(String value, String state, String... results) throws InterruptedException {
    FutureTask<List<TransactResponse.Written>> call = new FutureTask<>(() ->
        writer.transact(List.of(Record.of("t", null, value)), null, state == null ? null : state.getBytes(UTF_8)));
    new Thread(call).start();
    sent = null;
    for (String result : results) {
      TransactRequest request = answer(broker, result);
      if (sent != null) assertEquals(sent, request);
      sent = request;
    }
    try {
      assertEquals(List.of(WRITTEN), call.get());
      return OK;
    } catch (ExecutionException e) {
      return ((CatamaranException) e.getCause()).reason();
    } finally {
      assertNull(broker.transactions.peek(), "an attempt too many");
    }
  }

  private void assertCommitted(long sequence, String state) {
    assertEquals(List.of(sequence, state), List.of(sent.getSequence(), sent.getState().toStringUtf8()));
    assertEquals(List.of(sequence, state), List.of(writer.sequence(), new String(writer.state(), UTF_8)));
  }

  @Test
  void countsItsTransactionsAndKeepsItsState() throws Exception {
    transact("a", null, OK);
    assertCommitted(8, "old");
    transact("b", "new", OK);
    transact("c", null, OK);
    assertCommitted(10, "new");
    transact("d", "", OK);
    assertCommitted(11, "");
  }

  @Test
  void repeatsTheSameRequest() throws Exception {
    assertEquals(OK, transact("a", null, BROKEN, "TRANSACTION_PENDING", "INTERNAL", OK));
    assertEquals("UNKNOWN_TOPIC", transact("b", null, "UNKNOWN_TOPIC"));
  }

  @Test
  void aRefusedTransactionLeavesItsNumberFree() throws Exception {
    assertEquals("UNKNOWN_TOPIC", transact("a", "new", "NOT_LEADER", "UNKNOWN_TOPIC"));
    assertEquals("VERSION_MISMATCH", transact("b", "new", PROCESSED_BEFORE));
    transact("c", null, OK);
    assertCommitted(8, "old");
  }

  @Test
  void inDoubtAcceptsOnlyTheSameTransaction() throws Exception {
    assertEquals("OUTCOME_UNKNOWN", transact("a", "new", BROKEN, "PERMISSION_DENIED"));
    assertEquals("OUTCOME_UNKNOWN", transact("b", "new"));
    assertEquals("OUTCOME_UNKNOWN", transact("a", null));
    assertEquals("OUTCOME_UNKNOWN", transact("a", "new", PROCESSED_BEFORE));
    assertEquals(OK, transact("a", "new", OK));
    assertCommitted(8, "new");
    assertEquals(OK, transact("b", null, OK));
  }

  @Test
  void anInterruptedAttemptIsInDoubt() throws Exception {
    Thread caller = Thread.currentThread();
    new Thread(new FutureTask<>(() -> {
      FakeBroker.take(broker.transactions);
      caller.interrupt();
      return null;
    })).start();
    assertEquals("OUTCOME_UNKNOWN", assertThrows(CatamaranException.class, () -> writer.transact(List.of())).reason());
    assertTrue(Thread.interrupted());
  }

  @Test
  void aBrokerThatCannotBeReachedCausesNoDoubt() throws Exception {
    writer.close();
    boolean[] isDown = {false};
    Brokers brokers = new Brokers(broker.name, name -> InProcessChannelBuilder.forName(
        (isDown[0] = !isDown[0]) ? "down" : name), FakeBroker.NEVER_MS); // every other connection fails
    writer = new Writer(brokers, "w", new WriterOptions());
    assertEquals("UNKNOWN_TOPIC", transact("a", null, "NOT_LEADER", "UNKNOWN_TOPIC"));
  }

  @Test
  void givesUpAfterItsTimeout() {
    Brokers down = new Brokers("down", InProcessChannelBuilder::forName);
    WriterOptions options = new WriterOptions().timeout(Duration.ofMillis(20));
    assertEquals("DEADLINE_EXCEEDED", assertThrows(CatamaranException.class, () -> new Writer(down, "w", options)).reason());
  }

  @Test
  void endsWhenAnotherInstanceHasUsedItsName() throws Exception {
    assertEquals("VERSION_MISMATCH", transact("a", null, BROKEN, OTHER_WRITER));
    assertEquals("VERSION_MISMATCH", transact("a", null));
  }

  @Test
  void staysInDoubtAfterAnyOtherLastSequence() throws Exception {
    assertEquals("OUTCOME_UNKNOWN", transact("a", null, BROKEN, FURTHER_WRITER));
    assertEquals("OUTCOME_UNKNOWN", transact("a", null, FORGOTTEN));
  }

  @Test
  void withoutDoubtEveryLastSequenceEndsIt() throws Exception {
    assertEquals("VERSION_MISMATCH", transact("a", null, FORGOTTEN));
    assertEquals("VERSION_MISMATCH", transact("b", null));
  }

  @Test
  void aDuplicateIsItsOwnOnlyInDoubt() throws Exception {
    assertEquals(OK, transact("a", null, BROKEN, DUPLICATE));
    assertEquals("OUTCOME_UNKNOWN", transact("b", null, BROKEN, "PERMISSION_DENIED"));
    assertEquals(OK, transact("b", null, DUPLICATE));

    assertEquals("VERSION_MISMATCH", transact("c", null, "NOT_LEADER", DUPLICATE));
    CatamaranException later = assertThrows(CatamaranException.class, () -> writer.transact(List.of()));
    assertEquals("10", later.metadata().get("last_sequence"));
    assertEquals(9, writer.sequence());
  }

  @Test
  void anAbortIsRepeatedOnlyIfItHadNoEffect() throws Exception {
    boolean[] isDown = {false};
    Brokers brokers = new Brokers(broker.name, name -> InProcessChannelBuilder.forName(
        (isDown[0] = !isDown[0]) ? "down" : name), FakeBroker.NEVER_MS); // every other connection fails
    FutureTask<String> call = new FutureTask<>(() ->
        assertThrows(CatamaranException.class, () -> new Admin(brokers, 30_000).abortTransaction("w")).reason());
    new Thread(call).start();
    FakeBroker.take(broker.aborts).fail(Status.Code.UNAVAILABLE, "NOT_LEADER");
    FakeBroker.take(broker.aborts).breakConnection();
    assertEquals("OUTCOME_UNKNOWN", call.get());
    assertNull(broker.aborts.peek(), "an attempt too many");
  }

  @Test
  void anOlderBrokerHasNoWriters() throws Exception {
    Server older = InProcessServerBuilder.forName("older").build().start();
    try {
      Brokers brokers = new Brokers("older", InProcessChannelBuilder::forName);
      assertEquals("NOT_SUPPORTED",
          assertThrows(CatamaranException.class, () -> new Writer(brokers, "w", new WriterOptions())).reason());
    } finally {
      older.shutdownNow();
    }
  }

  @Test
  void aListOfTransactionsHasAllPagesOrFails() {
    Admin admin = new Admin(broker.brokers(), 30_000);
    TransactionSummary summary = TransactionSummary.newBuilder().setId("w").build();
    ListTransactionsResponse last = ListTransactionsResponse.newBuilder().addTransactions(summary).build();
    broker.transactionPages.addAll(List.of(last.toBuilder().setNextPageToken("more").build(), last,
        last.toBuilder().setIncomplete(Error.newBuilder().setReason("LEADER_UNKNOWN")).build()));
    assertEquals(List.of(summary, summary), admin.listTransactions(true));
    assertEquals("LEADER_UNKNOWN", assertThrows(CatamaranException.class, () -> admin.listTransactions(true)).reason());
  }

  @Test
  void aLargeRequestHasItsTransferTimeWithSeveralBrokers() {
    Brokers two = new Brokers("a:1,b:1", InProcessChannelBuilder::forName);
    WriterCalls calls = new WriterCalls(two, Duration.ofSeconds(300));
    long seconds = calls.call(1_600 << 20, stub -> stub.getCallOptions().getDeadline().timeRemaining(TimeUnit.SECONDS));
    calls.close();
    assertTrue(seconds > 150 && seconds <= 205, "an attempt has " + seconds + " s");
  }
}

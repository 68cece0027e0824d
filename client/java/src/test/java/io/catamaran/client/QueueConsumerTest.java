package io.catamaran.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.catamaran.client.FakeBroker.Call;
import io.catamaran.v1.DeletedRecords;
import io.catamaran.v1.Error;
import io.catamaran.v1.ReceiveRequest;
import io.catamaran.v1.ReceiveResponse;
import io.catamaran.v1.Settlement;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Also tests QueueWorker. */
@Timeout(60)
class QueueConsumerTest {
  private static final Duration LONG = Duration.ofSeconds(30);

  private final Logger log = Logger.getLogger("io.catamaran.client");
  private final BlockingQueue<String> warnings = new LinkedBlockingQueue<>();
  private FakeBroker broker;
  private Call<ReceiveRequest, ReceiveResponse> stream;

  @BeforeEach
  void start() throws Exception {
    broker = new FakeBroker();
    log.setFilter(line -> !warnings.add(new SimpleFormatter().formatMessage(line)));
  }

  @AfterEach
  void stop() {
    broker.close();
    log.setFilter(null);
  }

  /** The answer to a message, with the reason for each settlement that fails. */
  static ReceiveResponse settled(ReceiveRequest request, String... reasons) {
    ReceiveResponse.Settled.Builder settled =
        ReceiveResponse.Settled.newBuilder().setSettleId(request.getSettle().getSettleId());
    for (int i = 0; i < reasons.length; i++) {
      if (!reasons[i].isEmpty()) settled.addFailuresBuilder().setIndex(i).getErrorBuilder().setReason(reasons[i]);
    }
    return ReceiveResponse.newBuilder().setSettled(settled).build();
  }

  static List<String> contentOf(ReceiveRequest request) {
    return request.getSettle().getSettlementsList().stream()
        .map(one -> (one.getReceipt() + " " + one.getOutcome() + " " + one.getReason()).trim())
        .collect(Collectors.toList());
  }

  static String reasonOf(Future<?> result) {
    return ((CatamaranException) assertThrows(ExecutionException.class, result::get).getCause()).reason();
  }

  private QueueConsumer open() throws InterruptedException {
    QueueConsumer consumer = new QueueConsumer(broker.brokers(), "q", new QueueConsumerOptions().maxUnsettled(3), 1);
    accept(3);
    return consumer;
  }

  private ReceiveRequest.Open accept(int credit) throws InterruptedException {
    stream = FakeBroker.take(broker.workers);
    ReceiveRequest.Open open = stream.next().getOpen();
    assertTrue(open.hasCredit() && open.getResumes());
    assertEquals(credit, open.getCredit().getRecords());
    return open;
  }

  /** Each value is also its receipt. */
  private void deliver(String... values) {
    ReceiveResponse.Builder response = ReceiveResponse.newBuilder();
    for (String value : values) {
      response.getDeliveriesBuilder().addDeliveriesBuilder().setReceipt(value).setTopic("jobs").setDeliveryCount(2)
          .getRecordBuilder().setValue(ByteString.copyFromUtf8(value));
    }
    stream.answer(response.build());
  }

  /** Confirms these settlements, in however many messages they come. */
  private void confirm(String... expected) throws InterruptedException {
    List<ReceiveRequest> requests = new ArrayList<>();
    List<String> found = new ArrayList<>();
    while (found.size() < expected.length) {
      requests.add(stream.next());
      found.addAll(contentOf(requests.get(requests.size() - 1)));
    }
    assertEquals(List.of(expected), found);
    assertFalse(stream.wasHalfClosed.isDone());
    for (ReceiveRequest request : requests) stream.answer(settled(request));
  }

  private void expectNoCredit() throws InterruptedException {
    assertEquals(ReceiveRequest.newBuilder().setCredit(ReceiveRequest.Credit.getDefaultInstance()).build(), stream.next());
  }

  private Future<Void> run(QueueWorker worker, int concurrency, QueueWorker.Handler handler) throws Exception {
    FutureTask<Void> task = new FutureTask<>(() -> {
      worker.run(concurrency, handler);
      return null;
    });
    new Thread(task).start();
    accept(concurrency);
    return task;
  }

  private static Future<Void> closeInBackground(QueueConsumer consumer) {
    FutureTask<Void> task = new FutureTask<>(consumer::close, null);
    new Thread(task).start();
    return task;
  }

  @Test
  void sendsDurationsAndCutsReasons() throws Exception {
    try (QueueConsumer consumer = open()) {
      deliver("a");
      QueueDelivery delivery = consumer.poll(LONG);
      assertEquals(2, delivery.deliveryCount());
      assertThrows(IllegalArgumentException.class, () -> delivery.release(Duration.ofHours(13), null));
      Future<Void> released = delivery.release(Duration.ZERO, "x".repeat(1_000));
      ReceiveRequest request = stream.next();
      assertEquals(Settlement.newBuilder().setReceipt("a").setOutcome(Settlement.Outcome.OUTCOME_RELEASE)
          .setDurationMs(0).setReason("x".repeat(256)).build(), request.getSettle().getSettlements(0));
      stream.answer(settled(request, "LOCK_LOST"));
      assertEquals("LOCK_LOST", reasonOf(released));
      consumer.wakeup();
      assertNull(consumer.poll(Duration.ofDays(1)));
    }
  }

  @Test
  void repeatsSettlementsOnTheNextStreamAndReturnsWhatWasNotTaken() throws Exception {
    try (QueueConsumer consumer = open()) {
      deliver("a", "b");
      Future<Void> accepted = consumer.poll(LONG).accept();
      stream.next();
      stream.breakConnection();
      accept(3);
      confirm("a OUTCOME_ACCEPT", "b OUTCOME_RETURN");
      accepted.get();
      assertNull(consumer.poll(Duration.ZERO));
    }
  }

  @Test
  void namesItsLocksOnTheNextStreamAndTellsOfEachWayToLoseOne() throws Exception {
    try (QueueConsumer consumer = open()) {
      deliver("told", "kept", "ready");
      QueueDelivery told = consumer.poll(LONG);
      QueueDelivery kept = consumer.poll(LONG);
      stream.answer(ReceiveResponse.newBuilder()
          .setLost(ReceiveResponse.Lost.newBuilder().addReceipts("told").addReceipts("ready")).build());
      confirm("ready OUTCOME_RETURN");
      assertTrue(told.isLockLost());
      assertFalse(kept.awaitLostLock(Duration.ofMillis(5)));
      Future<Void> extended = kept.extend(); // its answer comes after that of the return
      confirm("kept OUTCOME_EXTEND");
      extended.get();
      stream.breakConnection();
      List<ReceiveRequest.Held> held = accept(1).getHeldList();
      assertEquals(List.of("kept"), held.stream().map(ReceiveRequest.Held::getReceipt).collect(Collectors.toList()));
      assertTrue(held.get(0).getHeldMs() >= 5);
      told.accept();
      assertEquals(2, stream.next().getCredit().getRecords());
      confirm("told OUTCOME_ACCEPT");

      kept.extend();
      stream.answer(settled(stream.next(), "LOCK_LOST"));
      assertTrue(kept.awaitLostLock(LONG));
      deliver("last");
      QueueDelivery last = consumer.poll(LONG);
      stream.fail(Status.Code.NOT_FOUND, "UNKNOWN_QUEUE");
      assertTrue(last.awaitLostLock(LONG));
    }
  }

  @Test
  void closesAfterItsConfirmationsAlsoThroughAReconnect() throws Exception {
    QueueConsumer consumer = open();
    deliver("a", "b");
    QueueDelivery delivery = consumer.poll(LONG);
    delivery.extend();
    confirm("a OUTCOME_EXTEND");
    Future<Void> closed = closeInBackground(consumer);
    expectNoCredit();
    stream.fail(Status.Code.UNAVAILABLE, "SHUTTING_DOWN");
    accept(0);
    confirm("b OUTCOME_RETURN", "a OUTCOME_RELEASE The consumer was closed before it settled the record.");
    closed.get();
    assertTrue(stream.wasHalfClosed.get());
    assertThrows(IllegalStateException.class, delivery::accept);
    assertThrows(IllegalStateException.class, () -> consumer.poll(LONG));
  }

  @Test
  void warnsOfADelayOnceAndOfDeletedRecords() throws Exception {
    try (QueueConsumer consumer = open()) {
      ReceiveResponse.Alive.Builder alive = ReceiveResponse.Alive.newBuilder().setIntervalMs(FakeBroker.NEVER_MS)
          .setDelay(Error.newBuilder().setReason("OVERLOADED").setMessage("Too many."));
      for (int i = 0; i < 2; i++) stream.answer(ReceiveResponse.newBuilder().setAlive(alive).build());
      stream.answer(ReceiveResponse.newBuilder()
          .setDeleted(DeletedRecords.newBuilder().setTopic("jobs").setBeforeOffset(9).setRecords(4)).build());
      assertTrue(FakeBroker.take(warnings).endsWith("at present: OVERLOADED: Too many."));
      assertTrue(FakeBroker.take(warnings).contains("Up to 4 records of jobs-0 before offset 9"));
    }
  }

  @Test
  void aWorkerSettlesByTheHandlersResultUntilAFinalError() throws Exception {
    Future<Void> ended = run(new QueueWorker(broker.brokers(), "q", new QueueConsumerOptions()), 1, delivery -> {
      if (delivery.valueText().equals("fail")) throw new Exception("no luck");
      if (delivery.valueText().equals("reject")) throw new RejectException("no sense");
      if (delivery.valueText().equals("own")) delivery.release();
    });
    deliver("lost");
    stream.answer(settled(stream.next(), "LOCK_LOST"));
    assertTrue(FakeBroker.take(warnings).contains("couldn't settle offset 0 of jobs-0: LOCK_LOST"));
    deliver("fail", "reject", "own", "good");
    confirm("fail OUTCOME_RELEASE java.lang.Exception: no luck", "reject OUTCOME_REJECT no sense",
        "own OUTCOME_RELEASE", "good OUTCOME_ACCEPT");
    stream.fail(Status.Code.NOT_FOUND, "UNKNOWN_QUEUE");
    assertEquals("UNKNOWN_QUEUE", reasonOf(ended));
  }

  @Test
  void aWorkerThatStopsReturnsTheRestAndWaitsForItsHandlers() throws Exception {
    CountDownLatch running = new CountDownLatch(2);
    CountDownLatch finish = new CountDownLatch(1);
    QueueWorker worker = new QueueWorker(broker.brokers(), "q", new QueueConsumerOptions());
    Future<Void> ended = run(worker, 2, delivery -> {
      running.countDown();
      finish.await();
    });
    deliver("a", "a");
    running.await();
    worker.stop();
    expectNoCredit();
    deliver("late");
    confirm("late OUTCOME_RETURN");
    finish.countDown();
    confirm("a OUTCOME_ACCEPT", "a OUTCOME_ACCEPT");
    ended.get();
    assertTrue(stream.wasHalfClosed.get());
  }
}

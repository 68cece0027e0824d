package io.catamaran.client;

import io.catamaran.v1.DeletedRecords;
import io.catamaran.v1.Delivery;
import io.catamaran.v1.QueueServiceGrpc;
import io.catamaran.v1.ReceiveRequest;
import io.catamaran.v1.ReceiveResponse;
import io.catamaran.v1.Settlement;
import io.catamaran.v1.Settlement.Outcome;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Takes the records of a queue one by one, at least once. Settle each {@link QueueDelivery}. Thread-safe.
 *
 * <p>A background thread continues at another broker if its broker fails, and sends unconfirmed settlements again.
 * That broker renews the locks of the deliveries that {@code poll} has returned.
 */
public final class QueueConsumer implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("io.catamaran.client");

  private static final int SILENT_INTERVALS = 3; // fewer than on other streams, whose intervals are shorter
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(15);
  private static final String CLOSED_REASON = "The consumer was closed before it settled the record.";

  /** A consumer passes these in order. */
  private enum State {
    OPEN,
    DRAINING, // it takes no more records
    CLOSING, // and no more settlements
    CLOSED
  }

  private final ReceiveRequest.Open settings;
  private final Loop loop = new Loop("catamaran-queue"); // its monitor guards everything below
  private final Link<ReceiveRequest, ReceiveResponse> link;
  private final Settlements settlements = new Settlements();
  private final ArrayDeque<QueueDelivery> inbox = new ArrayDeque<>();
  private final Map<String, QueueDelivery> inHand = new LinkedHashMap<>(); // taken and not settled, by receipt
  private final Set<String> inherited = new HashSet<>(); // those of earlier streams, which the broker doesn't count

  private State state = State.OPEN;
  private int sentCredit; // of the current stream
  private boolean isWoken;
  private boolean isFlushDue;
  private String delay = ""; // the reason in the last `alive`
  private CatamaranException failure; // final; null: none

  /** The queue must exist. Addresses as {@code host:port}, separated by commas. */
  public QueueConsumer(String bootstrap, String queue) {
    this(bootstrap, queue, new QueueConsumerOptions());
  }

  public QueueConsumer(String bootstrap, String queue, QueueConsumerOptions options) {
    this(new Brokers(bootstrap, new Channels(options.clientId, options.security)::to), queue, options, 1);
  }

  QueueConsumer(Brokers brokers, String queue, QueueConsumerOptions options, int defaultCredit) {
    this.settings = ReceiveRequest.Open.newBuilder()
        .setQueue(queue).addAllTopics(options.topics).setProcessingTimeoutMs(options.processingTimeoutMs)
        .setCredit(credit(options.maxUnsettled > 0 ? options.maxUnsettled : defaultCredit)).setResumes(true).build();
    this.link = new Link<>("Queue " + queue, brokers, loop,
        (channel, responses) -> QueueServiceGrpc.newStub(channel).receive(responses), new Events());
    synchronized (loop) {
      open();
    }
    loop.schedule(this::tick, Settlements.TICK_MS);
  }

  /**
   * Waits for the next delivery. Returns null when the time is over, or after {@link #wakeup}.
   *
   * @throws CatamaranException if a broker has refused the consumer, such as with UNKNOWN_QUEUE. Each later call
   *     throws it again.
   */
  public QueueDelivery poll(Duration timeout) throws InterruptedException {
    long deadline = Loop.deadlineAfter(timeout);
    synchronized (loop) {
      requireNoCallback();
      loop.await(() -> !inbox.isEmpty() || isWoken || state != State.OPEN, deadline);
      requireUsable();
      if (inbox.isEmpty()) {
        isWoken = false;
        return null;
      }
      QueueDelivery delivery = inbox.removeFirst();
      inHand.put(delivery.receipt, delivery);
      return delivery;
    }
  }

  /** Ends one {@code poll} that is waiting, or else the next one that would wait. */
  public void wakeup() {
    synchronized (loop) {
      isWoken = true;
      loop.notifyAll();
    }
  }

  /**
   * Releases the deliveries that {@code poll} has returned and that aren't settled, and waits up to 15 seconds for all
   * confirmations. The other deliveries go back to the queue without using an attempt.
   */
  @Override
  public void close() {
    synchronized (loop) {
      requireNoCallback();
      if (state.compareTo(State.CLOSING) >= 0) return;
      drain();
      for (String receipt : List.copyOf(inHand.keySet())) {
        loseLock(receipt);
        settle(settlement(receipt, Outcome.OUTCOME_RELEASE).setReason(CLOSED_REASON).build());
      }
      state = State.CLOSING;
      flush();
      try {
        loop.await(() -> state == State.CLOSED, Loop.deadlineAfter(CLOSE_TIMEOUT));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      if (!settlements.isEmpty()) warn("closed without all confirmations", "Some records might be delivered again.");
      stop();
    }
  }

  /** Gets no more records, so {@code poll} returns null at once. The deliveries in hand can still be settled. */
  void drain() {
    synchronized (loop) {
      if (state != State.OPEN) return;
      state = State.DRAINING;
      returnInbox(delivery -> true);
      flush();
      loop.notifyAll();
    }
  }

  CompletableFuture<Void> settle(Settlement settlement) {
    synchronized (loop) {
      if (failure != null) return CompletableFuture.failedFuture(failure);
      requireUsable();
      if (settlement.getOutcome() != Outcome.OUTCOME_EXTEND) {
        inHand.remove(settlement.getReceipt());
        inherited.remove(settlement.getReceipt());
      }
      if (!isFlushDue) loop.execute(this::flush);
      isFlushDue = true;
      CompletableFuture<Void> result = settlements.add(settlement);
      result.whenComplete((confirmed, error) -> {
        if (!(error instanceof CatamaranException) || !((CatamaranException) error).reason().equals("LOCK_LOST")) return;
        synchronized (loop) {
          loseLock(settlement.getReceipt());
        }
      });
      return result;
    }
  }

  /** The broker renews the locks that this names. Unconfirmed settlements need no renewal: they are sent next. */
  private void open() {
    sentCredit = wantedCredit();
    ReceiveRequest.Open.Builder open = settings.toBuilder().setCredit(credit(sentCredit));
    for (QueueDelivery delivery : inHand.values()) {
      if (!delivery.isLockLost()) open.addHeldBuilder().setReceipt(delivery.receipt).setHeldMs(delivery.ageMs());
    }
    link.open(ReceiveRequest.newBuilder().setOpen(open).build());
  }

  private int wantedCredit() {
    return state == State.OPEN ? settings.getCredit().getRecords() - inherited.size() : 0;
  }

  private void loseLock(String receipt) {
    if (inHand.containsKey(receipt)) inHand.get(receipt).loseLock();
  }

  private void returnInbox(Predicate<QueueDelivery> which) {
    for (QueueDelivery delivery : inbox) {
      if (which.test(delivery)) settlements.add(settlement(delivery.receipt, Outcome.OUTCOME_RETURN).build());
    }
    inbox.removeIf(which);
  }

  /** Sends the credit and the settlements that wait, and continues closing. */
  private void flush() {
    isFlushDue = false;
    if (link.isOpen() && sentCredit != wantedCredit()) {
      sentCredit = wantedCredit();
      link.send(ReceiveRequest.newBuilder().setCredit(credit(sentCredit)).build());
    }
    for (ReceiveRequest next; link.isOpen() && (next = settlements.nextMessage()) != null;) link.send(next);
    if (state != State.CLOSING || !settlements.isEmpty()) return;
    if (link.isOpen()) {
      link.halfClose();
    } else {
      stop();
    }
  }

  private void tick() {
    settlements.tick();
    flush();
    loop.schedule(this::tick, Settlements.TICK_MS);
  }

  private void stop() {
    state = State.CLOSED;
    link.cancel();
    inHand.values().forEach(QueueDelivery::loseLock);
    settlements.abandon(failure);
    loop.stop();
  }

  private void requireUsable() {
    if (failure != null) throw failure;
    if (state.compareTo(State.CLOSING) >= 0) throw new IllegalStateException("the consumer is closed");
  }

  private void requireNoCallback() {
    if (loop.isCurrentThread()) throw new IllegalStateException("a callback of a settlement can't wait for the broker");
  }

  private void warn(String what, String cause) {
    LOG.log(System.Logger.Level.WARNING, "A consumer of queue {0} {1}: {2}", settings.getQueue(), what, cause);
  }

  private static ReceiveRequest.Credit credit(int records) {
    return ReceiveRequest.Credit.newBuilder().setRecords(records).build();
  }

  private static Settlement.Builder settlement(String receipt, Outcome outcome) {
    return Settlement.newBuilder().setReceipt(receipt).setOutcome(outcome);
  }

  private final class Events implements Streams.Listener<ReceiveResponse> {
    @Override
    public void onResponse(ReceiveResponse response) {
      if (response.hasAlive()) {
        onAlive(response.getAlive());
        return;
      }
      link.noteProgress();
      if (response.hasSettled()) settlements.onSettled(response.getSettled());
      if (response.hasDeleted()) onDeleted(response.getDeleted());
      if (response.hasLost()) onLost(new HashSet<>(response.getLost().getReceiptsList()));
      // The half-close returns those that arrive while the consumer closes.
      for (Delivery delivery : response.getDeliveries().getDeliveriesList()) {
        if (state != State.CLOSING) inbox.add(new QueueDelivery(QueueConsumer.this, delivery));
      }
      if (state == State.DRAINING) returnInbox(delivery -> true);
      flush();
    }

    private void onLost(Set<String> receipts) {
      receipts.forEach(QueueConsumer.this::loseLock);
      returnInbox(delivery -> receipts.contains(delivery.receipt)); // that frees their credit
    }

    private void onAlive(ReceiveResponse.Alive alive) {
      link.expectResponsesEvery(alive.getIntervalMs() * SILENT_INTERVALS / Link.SILENT_INTERVALS_MIN);
      if (alive.hasDelay() && !alive.getDelay().getReason().equals(delay)) {
        warn("gets no records of some partitions at present", CatamaranException.from(alive.getDelay()).getMessage());
      }
      delay = alive.getDelay().getReason();
    }

    private void onDeleted(DeletedRecords deleted) {
      warn("has missed records", "Up to " + deleted.getRecords() + " records of " + deleted.getTopic() + "-"
          + deleted.getPartition() + " before offset " + deleted.getBeforeOffset() + " were deleted unfinished.");
    }

    @Override
    public void onEnd(CatamaranException error, boolean isClean) {
      if (error.isFinal()) {
        failure = error;
        stop();
        return;
      }
      inherited.addAll(inHand.keySet());
      returnInbox(delivery -> true); // nothing renews their locks any more
      settlements.onEnd(error);
      flush();
      if (state != State.CLOSED) link.moveOn(error);
    }

    @Override
    public void onCanOpen() {
      open();
      flush();
    }
  }
}

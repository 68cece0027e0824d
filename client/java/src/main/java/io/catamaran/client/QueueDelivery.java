package io.catamaran.client;

import io.catamaran.v1.Settlement;
import io.catamaran.v1.Settlement.Outcome;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A record of a queue that is locked for this consumer. Thread-safe.
 *
 * <p>Each settlement returns a future that completes when the broker has stored it. It fails with LOCK_LOST if the
 * lock had ended, and with OUTCOME_UNKNOWN after 30 seconds without a confirmation. Its callbacks run on the consumer's
 * thread and must not block.
 */
public final class QueueDelivery extends ConsumerRecord {
  private static final Duration DURATION_MAX = Duration.ofHours(12);
  private static final int REASON_CHARS_MAX = 256; // the broker keeps so many bytes

  final String receipt;
  private final long deliveredAt = System.nanoTime();
  private final CountDownLatch lock = new CountDownLatch(1); // 0: lost
  private final QueueConsumer consumer;
  private final int deliveryCount;
  private volatile boolean isSettled;

  QueueDelivery(QueueConsumer consumer, io.catamaran.v1.Delivery proto) {
    super(proto.getTopic(), proto.getPartition(), proto.getRecord());
    this.consumer = consumer;
    this.receipt = proto.getReceipt();
    this.deliveryCount = proto.getDeliveryCount();
  }

  /** 1 at the record's first delivery. A count can repeat after a broker has failed. */
  public int deliveryCount() {
    return deliveryCount;
  }

  /**
   * Whether the lock has ended, or the consumer has, before the delivery was settled. Another worker can get the
   * record, so work on it should stop. Settle the delivery anyway: it counts towards {@code maxUnsettled} until then.
   */
  public boolean isLockLost() {
    return lock.getCount() == 0;
  }

  /** Waits at most so long for {@link #isLockLost}, and returns it. */
  public boolean awaitLostLock(Duration timeout) throws InterruptedException {
    return lock.await(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
  }

  /** Finishes the record. */
  public CompletableFuture<Void> accept() {
    return settle(Outcome.OUTCOME_ACCEPT, null, null);
  }

  /** Ends a failed attempt. The record is delivered again after the queue's backoff, or is dead after its last attempt. */
  public CompletableFuture<Void> release() {
    return release(null, null);
  }

  /**
   * As {@link #release()}. The delay, at most 12 hours, replaces the backoff. After the last attempt, the dead letter
   * has the reason. Both can be null.
   */
  public CompletableFuture<Void> release(Duration delay, String reason) {
    return settle(Outcome.OUTCOME_RELEASE, delay, reason);
  }

  /** Makes the record dead at once. Its dead letter has the first 256 bytes of the reason. */
  public CompletableFuture<Void> reject(String reason) {
    return settle(Outcome.OUTCOME_REJECT, null, reason);
  }

  /** Keeps the lock for at least the queue's lock duration from now on, also beyond the processing timeout. */
  public CompletableFuture<Void> extend() {
    return extend(null);
  }

  /** As {@link #extend()}, for this duration of at most 12 hours. */
  public CompletableFuture<Void> extend(Duration duration) {
    return settle(Outcome.OUTCOME_EXTEND, duration, null);
  }

  @Override
  public String toString() {
    return "offset " + offset() + " of " + topic() + "-" + partition();
  }

  /** Whether the user has accepted, released or rejected it, with or without success. */
  boolean isSettled() {
    return isSettled;
  }

  void loseLock() {
    lock.countDown();
  }

  long ageMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - deliveredAt);
  }

  static long toMillis(String name, Duration duration) {
    if (!duration.isNegative() && duration.compareTo(DURATION_MAX) <= 0) return duration.toMillis();
    throw new IllegalArgumentException(duration + " isn't a valid " + name + ": use 0 to 12 hours");
  }

  private CompletableFuture<Void> settle(Outcome outcome, Duration duration, String reason) {
    Settlement.Builder settlement = Settlement.newBuilder().setReceipt(receipt).setOutcome(outcome);
    if (duration != null) settlement.setDurationMs(toMillis("duration", duration));
    if (reason != null) settlement.setReason(reason.substring(0, Math.min(reason.length(), REASON_CHARS_MAX)));
    if (outcome != Outcome.OUTCOME_EXTEND) isSettled = true;
    return consumer.settle(settlement.build());
  }
}

package io.catamaran.client;

import io.catamaran.v1.TransactionServiceGrpc;
import io.catamaran.v1.TransactionServiceGrpc.TransactionServiceBlockingStub;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** The calls of one writer, one at a time. They use one connection as long as it works, and then the next broker. */
final class WriterCalls {
  // The limit of an attempt doubles each time that it isn't enough.
  private static final long ATTEMPT_NANOS_MIN = TimeUnit.SECONDS.toNanos(5);
  private static final long ATTEMPT_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);
  // An attempt gets one more second for so many bytes of its request.
  private static final int TRANSFER_BYTES_PER_SECOND = 8 << 20;

  private final Brokers brokers;
  private final long timeoutNanos;

  private String broker;
  private ManagedChannel channel; // null: none
  private boolean isInDoubt;

  WriterCalls(Brokers brokers, Duration timeout) {
    this.brokers = brokers;
    this.timeoutNanos = timeout.toNanos();
    this.broker = brokers.first();
  }

  /**
   * Repeats a request until it succeeds or is refused, the time is over, or the thread is interrupted. Throws the
   * error of the last attempt.
   */
  <T> T call(int requestBytes, Function<TransactionServiceBlockingStub, T> request) {
    long deadline = System.nanoTime() + timeoutNanos;
    long transferNanos = TimeUnit.SECONDS.toNanos(requestBytes / TRANSFER_BYTES_PER_SECOND);
    long limit = ATTEMPT_NANOS_MIN + transferNanos;
    isInDoubt = false;
    CatamaranException last = null;
    for (int failures = 1;; failures++) {
      if (channel == null) channel = brokers.connect(broker);
      // A broker that hangs must leave time for another one.
      long left = deadline - System.nanoTime();
      if (brokers.count() > 1) left = Math.min(left, timeoutNanos / 2 + transferNanos);
      Attempt attempt = new Attempt();
      try {
        T answer = request.apply(TransactionServiceGrpc.newBlockingStub(channel).withInterceptors(attempt)
            .withDeadlineAfter(Math.min(left, limit), TimeUnit.NANOSECONDS));
        brokers.answered(broker, channel);
        return answer;
      } catch (StatusRuntimeException e) {
        last = attempt.errorOf(e, last);
        CatamaranException error = brokers.judge(broker, last);
        isInDoubt |= attempt.isSent && error.outcome() == CatamaranException.Outcome.UNKNOWN;
        if (error.isFinal()) throw error;
        if (e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED) {
          brokers.wasSilent(broker);
          limit = Math.min(2 * limit, ATTEMPT_NANOS_MAX);
        }
        close();
        broker = brokers.next(broker);
        if (!pause(brokers.pauseMs(failures, error), deadline)) throw error;
      }
    }
  }

  /** Whether the last call has sent an attempt whose outcome is unknown. */
  boolean isInDoubt() {
    return isInDoubt;
  }

  void close() {
    if (channel != null) channel.shutdown(); // after the call of `answered`
    channel = null;
  }

  /** Returns whether another attempt can follow. */
  private static boolean pause(long milliseconds, long deadline) {
    if (System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(milliseconds) - deadline >= 0) return false;
    try {
      Thread.sleep(milliseconds);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}

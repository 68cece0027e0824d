package io.catamaran.client;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The background thread of a client. Each task runs with this object's monitor, and wakes the threads that wait on
 * it. So another thread can share state with the tasks inside {@code synchronized (loop)}.
 */
final class Loop {
  static final Duration WAIT_MAX = Duration.ofDays(365);

  private static final System.Logger LOG = System.getLogger("io.catamaran.client");

  private final ScheduledThreadPoolExecutor executor;
  private volatile Thread thread;

  Loop(String name) {
    executor = new ScheduledThreadPoolExecutor(1, task -> {
      thread = new Thread(task, name);
      thread.setDaemon(true);
      return thread;
    }, new ThreadPoolExecutor.DiscardPolicy());
  }

  void execute(Runnable task) {
    schedule(task, 0);
  }

  void schedule(Runnable task, long delayMs) {
    executor.schedule(() -> run(task), delayMs, TimeUnit.MILLISECONDS);
  }

  private synchronized void run(Runnable task) {
    try {
      if (!executor.isShutdown()) task.run();
    } catch (RuntimeException | Error e) {
      LOG.log(System.Logger.Level.ERROR, "This is a bug in the client library", e);
    }
    notifyAll();
  }

  /** A time of System.nanoTime, also for the longest Duration. */
  static long deadlineAfter(Duration timeout) {
    return System.nanoTime() + (timeout.compareTo(WAIT_MAX) < 0 ? timeout : WAIT_MAX).toNanos();
  }

  /** Waits until the condition holds, and returns false if the deadline comes first. */
  synchronized boolean await(BooleanSupplier condition, long deadline) throws InterruptedException {
    for (long wait; !condition.getAsBoolean() && (wait = deadline - System.nanoTime()) > 0;) {
      TimeUnit.NANOSECONDS.timedWait(this, wait);
    }
    return condition.getAsBoolean();
  }

  boolean isCurrentThread() {
    return Thread.currentThread() == thread;
  }

  /** Whether a task has called System.exit, which never returns. */
  boolean isExiting() {
    Thread current = thread;
    return current != null && Arrays.stream(current.getStackTrace())
        .anyMatch(frame -> frame.getClassName().equals("java.lang.Runtime") && frame.getMethodName().equals("exit"));
  }

  /** No further task starts. */
  void stop() {
    executor.shutdownNow();
  }

  void awaitStop(long timeoutMs) throws InterruptedException {
    executor.awaitTermination(timeoutMs, TimeUnit.MILLISECONDS);
  }
}

package io.catamaran.client;

import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The background thread of a client. Each task runs with this object's monitor, and wakes the threads that wait on
 * it. So another thread can share state with the tasks inside {@code synchronized (loop)}.
 */
final class Loop {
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

  boolean isCurrentThread() {
    return Thread.currentThread() == thread;
  }

  /** No further task starts. */
  void stop() {
    executor.shutdownNow();
  }

  void awaitStop(long timeoutMs) throws InterruptedException {
    executor.awaitTermination(timeoutMs, TimeUnit.MILLISECONDS);
  }
}

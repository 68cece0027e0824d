package io.catamaran.client;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/** Runs a handler for the records of a queue, and settles each by the handler's result. */
public final class QueueWorker {
  private static final System.Logger LOG = System.getLogger("io.catamaran.client");

  /** It can get a record more than once. */
  @FunctionalInterface
  public interface Handler {
    /**
     * A return accepts the record, a {@link RejectException} rejects it, and any other exception or error releases it.
     * If the handler has settled the delivery itself, that counts instead.
     */
    void handle(QueueDelivery delivery) throws Exception;
  }

  private final Brokers brokers;
  private final String queue;
  private final QueueConsumerOptions options;

  private volatile boolean isStopped;
  private volatile QueueConsumer current; // null before `run`

  /** The queue must exist. Addresses as {@code host:port}, separated by commas. */
  public QueueWorker(String bootstrap, String queue) {
    this(bootstrap, queue, new QueueConsumerOptions());
  }

  public QueueWorker(String bootstrap, String queue, QueueConsumerOptions options) {
    this(new Brokers(bootstrap, new Channels(options.clientId, options.security)::to), queue, options);
  }

  QueueWorker(Brokers brokers, String queue, QueueConsumerOptions options) {
    this.brokers = brokers;
    this.queue = queue;
    this.options = options;
  }

  /**
   * Runs the handler on so many new threads until {@link #stop}. A failed settlement, such as with LOCK_LOST, is a
   * warning. An interrupt reaches the handlers, and releases their records without waiting for them.
   *
   * @throws CatamaranException if a broker has refused the consumer, such as with UNKNOWN_QUEUE
   */
  public void run(int concurrency, Handler handler) throws InterruptedException {
    QueueConsumerOptions.checkCount("concurrency", concurrency);
    AtomicReference<Throwable> failure = new AtomicReference<>();
    List<Thread> threads = new ArrayList<>();
    try (QueueConsumer consumer = new QueueConsumer(brokers, queue, options, concurrency)) {
      current = consumer;
      while (threads.size() < concurrency) {
        Thread thread = new Thread(() -> work(consumer, handler), "catamaran-handler-" + threads.size());
        thread.setUncaughtExceptionHandler((ended, thrown) -> {
          failure.compareAndSet(null, thrown);
          stop();
        });
        threads.add(thread);
        thread.start();
      }
      for (Thread thread : threads) thread.join();
    } finally {
      stop();
      threads.forEach(Thread::interrupt);
    }
    if (failure.get() instanceof Error) throw (Error) failure.get();
    if (failure.get() != null) throw (RuntimeException) failure.get();
  }

  /**
   * Ends the current {@code run} when the running handlers have returned and their records are settled, and any later
   * one at once. The records that no handler has begun go back to the queue, and keep their attempts. Doesn't wait, and
   * can be called on any thread.
   */
  public void stop() {
    isStopped = true;
    QueueConsumer consumer = current;
    if (consumer != null) consumer.drain();
  }

  private void work(QueueConsumer consumer, Handler handler) {
    while (!isStopped) {
      try {
        QueueDelivery delivery = consumer.poll(Loop.WAIT_MAX);
        if (delivery == null) continue;
        handle(delivery, handler).whenComplete((confirmed, error) -> {
          if (error != null) warn("couldn't settle " + delivery + ": " + error.getMessage(), null);
        });
      } catch (InterruptedException e) {
        // Only `run` ends its threads. A handler might have left this interrupt behind.
      }
    }
  }

  private CompletableFuture<Void> handle(QueueDelivery delivery, Handler handler) {
    Throwable thrown = null;
    try {
      handler.handle(delivery);
    } catch (Exception | Error e) {
      thrown = e;
    }
    boolean isRejected = thrown instanceof RejectException;
    if (thrown != null && !isRejected) warn("failed on " + delivery, thrown);
    if (delivery.isSettled()) return CompletableFuture.completedFuture(null);
    if (thrown == null) return delivery.accept();
    return isRejected ? delivery.reject(thrown.getMessage()) : delivery.release(null, thrown.toString());
  }

  private void warn(String what, Throwable cause) {
    LOG.log(System.Logger.Level.WARNING, "A worker of queue " + queue + " " + what, cause);
  }
}

package io.catamaran.client;

import io.catamaran.v1.ProducerServiceGrpc;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.IntConsumer;

/**
 * Stores records. Thread-safe.
 *
 * <p>Records for one partition are stored in the order in which they were sent, and each at most once,
 * also when a broker fails. Results are completed on the producer's thread: a callback must not block.
 *
 * <p>If the JVM shuts down before {@link #close}, a shutdown hook waits for the results and prints the failures. It
 * can't change the exit code.
 */
public final class Producer implements AutoCloseable {
  private static final long STOP_MS_MAX = 10_000;
  private static final long TICK_MS = 100;

  private final ProducerOptions options;
  private final Brokers brokers;
  private final Loop loop = new Loop("catamaran-producer");
  private final SendBuffer buffer;
  private final IntConsumer release; // one object for all records
  private final Failures failures = new Failures();
  private final Thread shutdownHook = new Thread(this::finishAtExit, "catamaran-producer-exit");

  // Guarded by the loop's monitor.
  private final Map<String, TopicRouter> routers = new HashMap<>(); // by topic
  private boolean isTicking;

  /** Addresses of one or more brokers as {@code host:port}, separated by commas. */
  public Producer(String bootstrap) {
    this(bootstrap, new ProducerOptions());
  }

  public Producer(String bootstrap, ProducerOptions options) {
    this(new Brokers(bootstrap, new Channels(options.clientId, options.security)::to), options);
  }

  Producer(Brokers brokers, ProducerOptions options) {
    this.brokers = brokers;
    this.options = options;
    this.buffer = new SendBuffer(options.bufferBytes, loop, this::drain);
    this.release = buffer::release;
    unlessShuttingDown(() -> Runtime.getRuntime().addShutdownHook(shutdownHook));
  }

  /**
   * Sends a record. The future has its place, or a {@link CatamaranException}. Waits while the buffer is
   * full, up to the delivery timeout.
   */
  public CompletableFuture<Delivery> send(Record record) {
    long deadline = System.nanoTime() + options.deliveryTimeout.toNanos();
    PendingRecord pending = new PendingRecord(record, deadline, release, failures);
    String problem = buffer.add(pending);
    if (problem != null) {
      pending.result.fail(new CatamaranException("OVERLOADED",
          "The record wasn't sent: the producer's buffer is full, and " + problem + "."), failures);
    }
    return pending.result;
  }

  /**
   * Waits until all records that were sent before have a result.
   *
   * @throws CatamaranException if records have failed whose errors the application hasn't taken from their futures, with
   *     {@code get}, {@code join}, {@code whenComplete}, {@code handle} or {@code exceptionally}. It's the first of these
   *     errors, with their number as the metadata {@code failed_records}. Each failure is reported once, and the
   *     producer stays usable.
   */
  public void flush() throws InterruptedException {
    requireNoCallback();
    awaitResults();
    synchronized (loop) { // after the task that runs the callbacks
      failures.report();
    }
  }

  private void awaitResults() throws InterruptedException {
    List<PendingRecord> records = new ArrayList<>();
    synchronized (loop) {
      for (TopicRouter router : routers.values()) router.collect(records);
      buffer.collect(records);
    }
    loop.execute(this::drain); // without the pause after a burst
    try {
      CompletableFuture.allOf(records.stream().map(record -> record.result).toArray(CompletableFuture<?>[]::new)).get();
    } catch (ExecutionException e) {
      // `failures` has it.
    }
  }

  /**
   * Waits for the results, ends, and then throws as {@link #flush} does. If the thread is interrupted, records without a
   * result fail.
   */
  @Override
  public void close() {
    requireNoCallback();
    if (!buffer.close()) return;
    boolean interrupted = Thread.interrupted();
    try {
      if (!interrupted) awaitResults();
    } catch (InterruptedException e) {
      interrupted = true;
    }
    loop.execute(() -> {
      drain();
      routers.values().forEach(TopicRouter::close);
      loop.stop();
    });
    try {
      loop.awaitStop(STOP_MS_MAX);
    } catch (InterruptedException e) {
      interrupted = true;
    }
    if (interrupted) Thread.currentThread().interrupt();
    unlessShuttingDown(() -> Runtime.getRuntime().removeShutdownHook(shutdownHook));
    failures.report();
  }

  private static void unlessShuttingDown(Runnable changeHooks) {
    try {
      changeHooks.run();
    } catch (IllegalStateException e) {
      // The hooks are running already.
    }
  }

  /**
   * The shutdown hook. It leaves the producer open and its failures unreported, since another hook might still use it.
   * Another thread does the waiting, since a callback can block the loop for ever.
   */
  private void finishAtExit() {
    FutureTask<Void> results = new FutureTask<>(() -> {
      awaitResults();
      return null;
    });
    Thread waiter = new Thread(results);
    waiter.setDaemon(true);
    waiter.start();
    long deadline = Loop.deadlineAfter(options.deliveryTimeout.plusMillis(STOP_MS_MAX));
    try {
      while (waiter.isAlive() && !loop.isExiting() && deadline - System.nanoTime() > 0) waiter.join(TICK_MS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    // Not to the logger, whose own hook might have closed it.
    String prefix = "catamaran: The program ends, and hasn't closed a producer. ";
    CatamaranException error = failures.summary();
    if (error != null) System.err.println(prefix + error.getMessage());
    if (!results.isDone()) System.err.println(prefix + "Its last records might not have been stored.");
  }

  private void requireNoCallback() {
    if (loop.isCurrentThread()) throw new IllegalStateException("a callback of a result can't wait for other results");
  }

  private void drain() {
    Set<TopicRouter> changed = new HashSet<>();
    String topic = null;
    TopicRouter router = null;
    for (PendingRecord record : buffer.take()) {
      if (!record.topic.equals(topic)) {
        topic = record.topic;
        router = routers.computeIfAbsent(topic, this::newRouter);
        changed.add(router);
      }
      router.add(record);
    }
    if (!isTicking) loop.schedule(this::tick, TICK_MS);
    isTicking = true;
    changed.forEach(TopicRouter::pump);
  }

  private TopicRouter newRouter(String topic) {
    return new TopicRouter(topic, options, System::nanoTime,
        session -> new Link<>("The producer for topic " + topic, brokers, loop,
            (channel, responses) -> ProducerServiceGrpc.newStub(channel).produceSession(responses), session));
  }

  private void tick() {
    isTicking = routers.values().stream().anyMatch(TopicRouter::hasRecords);
    if (isTicking) loop.schedule(this::tick, TICK_MS);
    routers.values().forEach(TopicRouter::tick);
  }
}

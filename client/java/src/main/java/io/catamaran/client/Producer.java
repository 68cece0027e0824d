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
import java.util.function.IntConsumer;

/**
 * Stores records. Thread-safe.
 *
 * <p>Records for one partition are stored in the order in which they were sent, and each at most once,
 * also when a broker fails. Results are completed on the producer's thread: a callback must not block.
 */
public final class Producer implements AutoCloseable {
  private static final long STOP_MS_MAX = 10_000;
  private static final long TICK_MS = 100;

  private final ProducerOptions options;
  private final Brokers brokers;
  private final Loop loop = new Loop("catamaran-producer");
  private final SendBuffer buffer;
  private final IntConsumer release; // one object for all records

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
  }

  /**
   * Sends a record. The future has its place, or a {@link CatamaranException}. Waits while the buffer is
   * full, up to the delivery timeout.
   */
  public CompletableFuture<Delivery> send(Record record) {
    PendingRecord pending = new PendingRecord(record, System.nanoTime() + options.deliveryTimeout.toNanos(), release);
    String problem = buffer.add(pending);
    if (problem != null) {
      pending.result.completeExceptionally(new CatamaranException("OVERLOADED",
          "The record wasn't sent: the producer's buffer is full, and " + problem + "."));
    }
    return pending.result;
  }

  /** Waits until all records that were sent before have a result. */
  public void flush() throws InterruptedException {
    requireNoCallback();
    List<PendingRecord> records = new ArrayList<>();
    synchronized (loop) {
      for (TopicRouter router : routers.values()) router.collect(records);
      buffer.collect(records);
    }
    loop.execute(this::drain); // without the pause after a burst
    try {
      CompletableFuture.allOf(records.stream().map(record -> record.result).toArray(CompletableFuture<?>[]::new)).get();
    } catch (ExecutionException e) {
      // The result of that record has the error.
    }
  }

  /** Flushes and ends. If the thread is interrupted, records without a result fail. */
  @Override
  public void close() {
    requireNoCallback();
    if (!buffer.close()) return;
    boolean interrupted = false;
    try {
      flush();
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

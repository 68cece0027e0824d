package io.catamaran.client;

import io.catamaran.v1.ProducerServiceGrpc;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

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

  private final ConcurrentLinkedQueue<PendingRecord> incoming = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean isDraining = new AtomicBoolean();
  private final Map<String, TopicSession> sessions = new HashMap<>(); // the loop's
  private boolean isTicking; // the loop's
  private final Set<CompletableFuture<Delivery>> unfinished = ConcurrentHashMap.newKeySet();

  private final Object buffer = new Object();
  private long bufferedBytes; // guarded by buffer
  private boolean isClosed; // guarded by buffer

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
  }

  /**
   * Sends a record. The future has its place, or a {@link CatamaranException}. Waits while the buffer is
   * full, up to the delivery timeout.
   */
  public CompletableFuture<Delivery> send(Record record) {
    PendingRecord pending =
        new PendingRecord(record, System.nanoTime() + options.deliveryTimeout.toNanos());
    String problem = enqueue(pending);
    if (problem != null) {
      pending.result.completeExceptionally(new CatamaranException("OVERLOADED",
          "The record wasn't sent: the producer's buffer is full, and " + problem + "."));
      return pending.result;
    }
    pending.result.whenComplete((delivery, error) -> {
      unfinished.remove(pending.result);
      synchronized (buffer) {
        bufferedBytes -= pending.bytes;
        // Not for each record: `send` would wake up as often.
        if (bufferedBytes <= options.bufferBytes / 2) buffer.notifyAll();
      }
    });
    if (isDraining.compareAndSet(false, true)) loop.execute(this::drain);
    return pending.result;
  }

  /** Waits until all records that were sent before have a result. */
  public void flush() throws InterruptedException {
    requireNoCallback();
    try {
      CompletableFuture.allOf(unfinished.toArray(new CompletableFuture<?>[0])).get();
    } catch (ExecutionException e) {
      // The result of that record has the error.
    }
  }

  /** Flushes and ends. If the thread is interrupted, records without a result fail. */
  @Override
  public void close() {
    requireNoCallback();
    synchronized (buffer) {
      if (isClosed) return;
      isClosed = true;
      buffer.notifyAll();
    }
    boolean interrupted = false;
    try {
      flush();
    } catch (InterruptedException e) {
      interrupted = true;
    }
    loop.execute(() -> {
      drain();
      sessions.values().forEach(TopicSession::close);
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
    isDraining.set(false);
    Set<TopicSession> changed = new HashSet<>();
    for (PendingRecord record; (record = incoming.poll()) != null;) {
      TopicSession session = sessions.computeIfAbsent(record.record.topic(), this::newSession);
      session.add(record);
      changed.add(session);
    }
    if (!isTicking) loop.schedule(this::tick, TICK_MS);
    isTicking = true;
    changed.forEach(TopicSession::pump);
  }

  private TopicSession newSession(String topic) {
    return new TopicSession(topic, options, System::nanoTime,
        session -> new Link<>("The producer for topic " + topic, brokers, loop,
            (channel, responses) -> ProducerServiceGrpc.newStub(channel).produceSession(responses), session));
  }

  private void tick() {
    isTicking = sessions.values().stream().anyMatch(TopicSession::hasRecords);
    if (isTicking) loop.schedule(this::tick, TICK_MS);
    sessions.values().forEach(TopicSession::tick);
  }

  /** Waits for room in the buffer, and adds the record. Returns why there is no room, or null. */
  private String enqueue(PendingRecord record) {
    synchronized (buffer) {
      while (!isClosed && bufferedBytes > 0 && bufferedBytes + record.bytes > options.bufferBytes) {
        long waitMs = TimeUnit.NANOSECONDS.toMillis(record.deadline - System.nanoTime());
        if (waitMs <= 0) return "nothing was stored within the delivery timeout";
        if (loop.isCurrentThread()) return "a callback can't wait for room";
        try {
          buffer.wait(waitMs);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          return "the thread was interrupted";
        }
      }
      if (isClosed) throw new IllegalStateException("the producer is closed");
      bufferedBytes += record.bytes;
      unfinished.add(record.result); // with the lock, so that `close` finds the record
      incoming.add(record);
      return null;
    }
  }
}

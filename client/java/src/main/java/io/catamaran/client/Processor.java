package io.catamaran.client;

import io.catamaran.v1.IsolationLevel;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Reads as a member of a consumer group, and commits each result of a handler in one transaction with the offsets of
 * its input. So the output for each record is stored exactly once. Only {@link #stop} can be called on another thread.
 */
public final class Processor {
  private static final System.Logger LOG = System.getLogger("io.catamaran.client");

  private static final int WRITER_NAME_MAX = 249;
  // Refusals after which a new consumer and a new writer can continue.
  private static final Set<String> IS_OUTDATED =
      Set.of(Writer.VERSION_MISMATCH, "FENCED_MEMBER_EPOCH", "UNKNOWN_MEMBER");

  /** Turns input into output. It can get a record more than once, but only one result for that record is stored. */
  @FunctionalInterface
  public interface Handler<E extends Exception> {
    /** Returns the records to write, which can be none. The input has at least one record or gap. */
    List<Record> handle(ConsumerRecords records) throws E;
  }

  private final Brokers brokers;
  private final String group;
  private final List<String> topics;
  private final ProcessorOptions options;

  private final CountDownLatch stopped = new CountDownLatch(1);
  private volatile GroupConsumer current; // null before the first one
  private int restarts; // since the last transaction

  /** Addresses as {@code host:port}, separated by commas. */
  public Processor(String bootstrap, String group, Collection<String> topics) {
    this(bootstrap, group, topics, new ProcessorOptions());
  }

  public Processor(String bootstrap, String group, Collection<String> topics, ProcessorOptions options) {
    this(new Brokers(bootstrap, new Channels(options.consumer.clientId, options.consumer.security)::to),
        group, topics, options);
  }

  Processor(Brokers brokers, String group, Collection<String> topics, ProcessorOptions options) {
    if (options.consumer.isolationLevel == IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED) {
      throw new IllegalArgumentException("a processor reads only committed records: don't set isolationLevel");
    }
    this.brokers = brokers;
    this.group = group;
    this.topics = List.copyOf(topics);
    this.options = options;
  }

  /**
   * Runs on this thread until {@link #stop}. If a transaction fails because of a rebalance or of brokers that don't
   * answer, it logs a warning and continues at the committed offsets. It throws any other error, also of the handler.
   * Without {@link GroupConsumerOptions#onGap}, a gap is such an error.
   */
  public <E extends Exception> void run(Handler<E> handler) throws E, InterruptedException {
    while (!isStopped()) {
      CatamaranException error = runMember(handler);
      if (error == null) return;
      if (error.isFinal() && !IS_OUTDATED.contains(error.reason())) throw error;
      LOG.log(System.Logger.Level.WARNING, "A processor of group {0} starts again at the committed offsets: {1}",
          group, error.getMessage());
      stopped.await(Brokers.backoffMs(restarts++), TimeUnit.MILLISECONDS);
    }
  }

  /** Ends the current {@code run} after its current transaction, and any later one at once. Doesn't wait. */
  public void stop() {
    stopped.countDown();
    GroupConsumer consumer = current;
    if (consumer != null) consumer.wakeup();
  }

  /**
   * Runs one consumer and one writer, and returns the writer's error, or null after {@link #stop}. Records count as
   * processed only at the next poll or commit, so this consumer never acknowledges those whose transaction has failed.
   */
  private <E extends Exception> CatamaranException runMember(Handler<E> handler) throws E, InterruptedException {
    Writer writer;
    try {
      writer = new Writer(brokers, writerName(), options.writer);
    } catch (CatamaranException e) {
      return e;
    }
    try (writer; GroupConsumer consumer = new GroupConsumer(brokers, group, topics, options.consumer, true)) {
      current = consumer;
      while (!isStopped()) {
        Bunch bunch = new Bunch();
        ConsumerRecords input = consumer.poll(bunch, options.recordsMax);
        if (!input.hasContent()) continue;
        List<Record> output = handler.handle(input);
        try {
          writer.transact(output, bunch.progress(group), null);
        } catch (CatamaranException e) {
          return e;
        }
        consumer.commit();
        restarts = 0;
      }
      return null;
    }
  }

  private boolean isStopped() {
    return stopped.getCount() == 0;
  }

  private String writerName() {
    if (options.writerName != null) return options.writerName;
    String suffix = "." + UUID.randomUUID().toString().replace("-", "");
    return group.substring(0, Math.min(group.length(), WRITER_NAME_MAX - suffix.length())) + suffix;
  }
}

package io.catamaran.client;

import io.catamaran.v1.ConsumeRequest;
import io.catamaran.v1.ConsumeResponse;
import io.catamaran.v1.GroupServiceGrpc;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Reads topics as a member of a consumer group, at least once: {@link #poll} commits the offsets of the
 * records that the {@code poll} before returned. Only {@link #wakeup} can be called on another thread.
 *
 * <p>A background thread keeps the membership alive, and resumes it at another broker if its broker fails. After
 * {@link GroupConsumerOptions#pollIntervalMax}, that thread leaves the group for an application that hangs.
 */
public final class GroupConsumer implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("io.catamaran.client");

  // Transactions fence a former member, so a killed process needn't keep its partitions for the session timeout.
  private static final int LOOP_RESUME_TIMEOUT_MS = 1_000;
  private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(15);

  private final String group;
  private final Brokers brokers;
  private final Consumer<Gap> onGap; // null: a gap is an error
  private final LongSupplier clock; // as System.nanoTime()
  private final Loop loop = new Loop("catamaran-consumer"); // its monitor guards everything below
  private final Link<ConsumeRequest, ConsumeResponse> link;
  private final Member member;

  private boolean isFirstResponse = true; // of the stream
  private boolean isWoken;
  private boolean isPolling;
  private long polledAt; // when the last `poll` returned
  private boolean isAbsent; // it leaves or has left the group until the next `poll`
  private boolean isClosed;
  private int leavingStreamsLeft; // so many more can fail while it tries to leave; 0: it's done

  /** Joins the group. Addresses as {@code host:port}, separated by commas. */
  public GroupConsumer(String bootstrap, String group, Collection<String> topics) {
    this(bootstrap, group, topics, new GroupConsumerOptions());
  }

  public GroupConsumer(
      String bootstrap, String group, Collection<String> topics, GroupConsumerOptions options) {
    this(new Brokers(bootstrap, new Channels(options.clientId, options.security)::to), group, topics, options);
  }

  GroupConsumer(Brokers brokers, String group, Collection<String> topics, GroupConsumerOptions options) {
    this(brokers, group, topics, options, false);
  }

  /** With {@code transacts}, transactions commit the offsets, so the consumer's own commits can fail without harm. */
  GroupConsumer(
      Brokers brokers, String group, Collection<String> topics, GroupConsumerOptions options, boolean transacts) {
    ConsumeRequest.Open settings = ConsumeRequest.Open.newBuilder()
        .setGroup(group).addAllTopics(topics).setReportGaps(true)
        .setOffsetReset(options.offsetReset).setIsolationLevel(options.isolationLevel).setInstanceId(options.instanceId)
        .setSessionTimeoutMs((int) options.sessionTimeout.toMillis())
        .setResumeTimeoutMs(transacts && options.instanceId.isEmpty() ? LOOP_RESUME_TIMEOUT_MS : 0)
        .addAllBatchCodecs(Codecs.AVAILABLE)
        .build(); // without a credit: the broker lets it follow what the application takes
    this.group = group;
    this.brokers = brokers;
    this.onGap = options.onGap;
    this.clock = options.clock;
    this.link = new Link<>("Group " + group, brokers, loop,
        (channel, responses) -> GroupServiceGrpc.newStub(channel).consume(responses), new Events());
    this.member = new Member(settings, link::send, error -> {
      if (!transacts) warn("couldn't commit offsets", error.getMessage());
    });
    if (topics.isEmpty()) warn("has no topics", "It will get no records.");
    synchronized (loop) {
      link.open(member.open());
      polledAt = clock.getAsLong();
      if (options.pollIntervalMax != null) watchApplication(options.pollIntervalMax);
    }
    new TopicCheck(loop, link, member, options.topicCheckDelayMs,
        topic -> warn("waits for topic " + topic, "It doesn't exist, or the user has no right on it.")).schedule();
  }

  /** As {@link #poll(Duration, int)}, with a few megabytes as the only limit. */
  public ConsumerRecords poll(Duration timeout) throws InterruptedException {
    return poll(timeout, Integer.MAX_VALUE);
  }

  /**
   * Commits what was returned before, and waits for records. Returns none when the time is over, or after
   * {@link #wakeup}. Reconnects automatically.
   *
   * @throws CatamaranException with OFFSET_OUT_OF_RANGE and the metadata {@code resumes_at} for a gap, unless
   *     {@link GroupConsumerOptions#onGap} is set. The gap counts like a record: the next call continues behind it, but
   *     after {@link #close} the group gets it again.
   * @throws CatamaranException if a partition can't be read any further, with {@code topic}, {@code partition} and
   *     {@code offset} in its metadata. The next call continues with the other partitions. Any other error is final,
   *     such as when another consumer has taken this one's instance id: each later call throws it again.
   */
  public ConsumerRecords poll(Duration timeout, int recordsMax) throws InterruptedException {
    return poll(timeout, recordsMax, null);
  }

  /** As {@link #poll(Duration, int)}, but returns only what the bunch accepts, and waits until {@link #wakeup}. */
  ConsumerRecords poll(Bunch bunch, int recordsMax) throws InterruptedException {
    return poll(Loop.WAIT_MAX, recordsMax, bunch);
  }

  private ConsumerRecords poll(Duration timeout, int recordsMax, Bunch bunch) throws InterruptedException {
    ConsumerRecords records = awaitRecords(timeout, recordsMax, bunch);
    for (Gap gap : records.gaps) { // without the monitor, so that a slow handler doesn't stop the signs of life
      if (onGap == null) throw gap.asError();
      onGap.accept(gap);
    }
    return records;
  }

  private ConsumerRecords awaitRecords(Duration timeout, int recordsMax, Bunch bunch) throws InterruptedException {
    long deadline = Loop.deadlineAfter(timeout);
    synchronized (loop) {
      isPolling = true;
      try {
        while (true) {
          requireOpen();
          if (isAbsent && leavingStreamsLeft == 0) joinAgain();
          ConsumerRecords records = isAbsent ? new ConsumerRecords() : take(recordsMax, bunch);
          if (records.hasContent()) return records;
          long wait = deadline - System.nanoTime();
          if (isWoken || wait <= 0) {
            isWoken = false;
            return records;
          }
          TimeUnit.NANOSECONDS.timedWait(loop, wait);
        }
      } finally {
        isPolling = false;
        polledAt = clock.getAsLong();
      }
    }
  }

  private ConsumerRecords take(int recordsMax, Bunch bunch) {
    member.markProcessed();
    try {
      ConsumerRecords records = member.take(recordsMax, bunch);
      if (!records.hasContent()) member.markProcessed();
      return records;
    } catch (IOException e) {
      warn("can't decode a batch, so the broker decodes its records from now on", e.getMessage());
      link.cancel();
      member.onEnd(new CatamaranException("CANCELLED", e.getMessage()));
      openStream();
      return new ConsumerRecords();
    }
  }

  /** Leaves the group if the application hasn't asked for records within the limit. Repeats until the loop stops. */
  private void watchApplication(Duration limit) {
    long left = limit.toNanos() - (clock.getAsLong() - polledAt);
    if (isPolling || isLeaving() || member.failure() != null) {
      left = limit.toNanos();
    } else if (left <= 0) {
      warn("leaves the group", "The application hasn't called poll for " + limit.toMillis() + " ms (pollIntervalMax).");
      isAbsent = true;
      startLeaving();
    }
    loop.schedule(() -> watchApplication(limit), TimeUnit.NANOSECONDS.toMillis(left) + 1);
  }

  private void joinAgain() {
    isAbsent = false;
    if (member.failure() != null) return;
    warn("has lost its partitions, and joins again", "The group reads the records after its committed offsets again.");
    openStream();
  }

  /**
   * Marks all records that {@code poll} returned as processed, without waiting. The broker commits their offsets
   * within 200 ms, and before {@link #close} returns. A failure is logged, and the group reads the records again.
   */
  public void commit() {
    synchronized (loop) {
      if (!isClosed) member.markProcessed();
    }
  }

  /** As {@link #commitSync(Duration)}, with a timeout of 30 seconds. */
  public void commitSync() throws InterruptedException {
    commitSync(COMMIT_TIMEOUT);
  }

  /**
   * Marks all records that {@code poll} returned as processed, and waits until their offsets are committed, also
   * through a reconnect. It leaves out partitions that the group has given to another member since then.
   *
   * @throws CatamaranException with FENCED_MEMBER_EPOCH if the consumer has lost its membership or a partition: the
   *     group reads these records again, and the consumer can continue. With OUTCOME_UNKNOWN if the time is over.
   */
  public void commitSync(Duration timeout) throws InterruptedException {
    long deadline = Loop.deadlineAfter(timeout);
    synchronized (loop) {
      requireOpen();
      CompletableFuture<Void> result = member.commit();
      try {
        if (!loop.await(result::isDone, deadline)) {
          throw new CatamaranException(CatamaranException.OUTCOME_UNKNOWN, "Group " + group
              + " didn't confirm the commit within " + timeout.toMillis() + " ms. It might have been committed.");
        }
        result.join();
      } catch (CompletionException e) {
        throw (CatamaranException) e.getCause();
      } finally {
        result.cancel(false);
      }
    }
  }

  /** Ends the current {@code poll}, or else the next one. */
  public void wakeup() {
    synchronized (loop) {
      isWoken = true;
      loop.notifyAll();
    }
  }

  /**
   * Leaves the group, within 15 seconds. The group reads the records of the last {@code poll} again, unless they
   * were committed: an exception while they were processed also leads here.
   */
  @Override
  public void close() {
    synchronized (loop) {
      if (isClosed) return;
      isClosed = true;
      startLeaving();
      try {
        if (!loop.await(() -> leavingStreamsLeft == 0, Loop.deadlineAfter(CLOSE_TIMEOUT))) {
          warnNotLeft("No broker answered.");
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      link.cancel();
      loop.stop();
    }
  }

  private boolean isLeaving() {
    return isClosed || isAbsent;
  }

  /** The broker commits what was processed, and ends the membership, when it gets a half-close. */
  private void startLeaving() {
    if (member.failure() == null && (link.isOpen() || member.canResume())) {
      leavingStreamsLeft = brokers.count() + 1;
      maybeHalfClose();
    } else {
      finishLeaving();
    }
  }

  private void maybeHalfClose() {
    if (isLeaving() && link.isOpen() && member.canLeave()) link.halfClose();
  }

  private void finishLeaving() {
    leavingStreamsLeft = 0;
    member.onLeft();
  }

  private void openStream() {
    if (!link.canOpen()) return; // it has a stream, or opens one after its pause
    isFirstResponse = true;
    link.open(member.open());
  }

  private void requireOpen() {
    if (isClosed) throw new IllegalStateException("the consumer is closed");
  }

  private void warnNotLeft(String cause) {
    warn("couldn't leave, so its partitions wait for the session timeout and its last offsets might be lost", cause);
  }

  private void warn(String what, String cause) {
    LOG.log(System.Logger.Level.WARNING, "A member of group {0} {1}: {2}", group, what, cause);
  }

  private final class Events implements Streams.Listener<ConsumeResponse> {
    @Override
    public void onResponse(ConsumeResponse response) {
      if (isFirstResponse && !response.hasAlive()) {
        cancel(CatamaranException.brokerTooOld());
        return;
      }
      if (!member.asksForBatches() && !response.getRecords().getBatches().isEmpty()) {
        // As a failure of the broker, this gets pauses. Otherwise, `take` could reconnect to it without end.
        cancel(new CatamaranException("INTERNAL", "The broker sent batches that the consumer didn't ask for."));
        return;
      }
      if (response.hasAlive()) link.expectResponsesEvery(response.getAlive().getIntervalMs());
      isFirstResponse = false;
      if (response.hasRecords() || response.hasGap() || response.hasCommitted()) link.noteProgress();
      member.onResponse(response);
      maybeHalfClose();
    }

    private void cancel(CatamaranException error) {
      link.cancel();
      onEnd(error, false);
    }

    @Override
    public void onEnd(CatamaranException error, boolean isClean) {
      member.onEnd(error);
      if (!isLeaving()) {
        if (member.failure() == null) link.moveOn(error);
      } else if (!isClean && !error.isFinal() && member.canResume() && --leavingStreamsLeft > 0) {
        link.moveOn(error);
      } else {
        finishLeaving();
        if (!isClean) warnNotLeft(error.getMessage());
      }
    }

    @Override
    public void onCanOpen() {
      if (!isLeaving() || leavingStreamsLeft > 0) openStream();
    }
  }
}

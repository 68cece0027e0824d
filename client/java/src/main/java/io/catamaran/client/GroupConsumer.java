package io.catamaran.client;

import io.catamaran.v1.ConsumeRequest;
import io.catamaran.v1.ConsumeResponse;
import io.catamaran.v1.GroupServiceGrpc;
import io.catamaran.v1.PartitionOffset;
import io.catamaran.v1.StoredRecord;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Reads topics as a member of a consumer group, at least once: {@link #poll} commits the offsets of the
 * records that the {@code poll} before returned. Only {@link #wakeup} can be called on another thread.
 */
public final class GroupConsumer implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("io.catamaran.client");

  private static final int CREDIT_RECORDS = 10_000;
  private static final long CREDIT_BYTES = 16 << 20;
  private static final Duration WAIT_MAX = Duration.ofDays(365);
  private static final long LEAVE_MS_MAX = 10_000;
  /** The member was fenced: it joins again. */
  private static final Set<String> JOINS_AGAIN = Set.of("FENCED_MEMBER_EPOCH", "UNKNOWN_MEMBER");

  private final Brokers brokers;
  private final ConsumeRequest.Open open;
  private final Object lock = new Object(); // guards everything below

  private Stream stream; // null: none
  private String broker;
  private int failures; // in a row
  private long retryAt = System.nanoTime();
  private boolean isWoken;
  private boolean isClosed;

  /** Joins the group. Addresses as {@code host:port}, separated by commas. */
  public GroupConsumer(String bootstrap, String group, Collection<String> topics) {
    this(bootstrap, group, topics, new GroupConsumerOptions());
  }

  public GroupConsumer(
      String bootstrap, String group, Collection<String> topics, GroupConsumerOptions options) {
    this(new Brokers(bootstrap, new Channels(options.clientId, options.security)::to), group, topics, options);
  }

  GroupConsumer(Brokers brokers, String group, Collection<String> topics, GroupConsumerOptions options) {
    this.brokers = brokers;
    this.broker = brokers.first();
    this.open = ConsumeRequest.Open.newBuilder()
        .setGroup(group).addAllTopics(topics).setReportGaps(true)
        .setOffsetReset(options.offsetReset).setInstanceId(options.instanceId)
        .setSessionTimeoutMs((int) options.sessionTimeout.toMillis())
        .setCredit(ConsumeRequest.Credit.newBuilder().setRecords(CREDIT_RECORDS).setBytes(CREDIT_BYTES))
        .build();
    synchronized (lock) {
      stream = new Stream();
    }
  }

  /** As {@link #poll(Duration, int)}, without a limit. */
  public ConsumerRecords poll(Duration timeout) throws InterruptedException {
    return poll(timeout, Integer.MAX_VALUE);
  }

  /**
   * Commits what was returned before, and waits for records. Returns none when the time is over, or after
   * {@link #wakeup}. Reconnects automatically. Throws a {@link CatamaranException} if that can't help, or
   * if a partition can't be read any further (with {@code topic}, {@code partition} and {@code offset} in
   * its metadata). The next call continues with the other partitions.
   */
  public ConsumerRecords poll(Duration timeout, int recordsMax) throws InterruptedException {
    // Also for the longest Duration.
    long deadline = System.nanoTime() + (timeout.compareTo(WAIT_MAX) < 0 ? timeout : WAIT_MAX).toNanos();
    commit();
    synchronized (lock) {
      while (true) {
        if (isClosed) throw new IllegalStateException("the consumer is closed");
        if (stream != null && stream.hasEnded) onEnd(brokers.judge(broker, stream.error));
        long now = System.nanoTime();
        if (stream == null && retryAt - now <= 0) stream = new Stream();
        if (stream != null) {
          ConsumerRecords records = stream.take(recordsMax);
          if (!records.isEmpty() || !records.gaps.isEmpty()) return records;
        }
        long wait = deadline - now;
        if (isWoken || wait <= 0) {
          isWoken = false;
          return new ConsumerRecords();
        }
        if (stream == null) wait = Math.min(wait, retryAt - now);
        TimeUnit.NANOSECONDS.timedWait(lock, Math.max(wait, 1_000_000));
      }
    }
  }

  /**
   * Marks all records that {@code poll} returned as processed. The broker commits their offsets within 200
   * ms, and before {@link #close} returns. If that fails, the group reads the records again.
   */
  public void commit() {
    synchronized (lock) {
      if (stream != null && !stream.hasEnded) stream.acknowledge();
    }
  }

  /** Ends the current {@code poll}, or else the next one. */
  public void wakeup() {
    synchronized (lock) {
      isWoken = true;
      lock.notifyAll();
    }
  }

  /**
   * Leaves the group. The group reads the records of the last {@code poll} again, unless {@link #commit} was
   * called: an exception while they were processed also leads here.
   */
  @Override
  public void close() {
    synchronized (lock) {
      if (isClosed) return;
      isClosed = true;
      if (stream == null) return;
      if (!stream.hasEnded) stream.requests.onCompleted();
      long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(LEAVE_MS_MAX);
      try {
        for (long wait; !stream.hasEnded && (wait = deadline - System.nanoTime()) > 0;) {
          TimeUnit.NANOSECONDS.timedWait(lock, Math.max(wait, 1_000_000));
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      stream.channel.shutdownNow();
      stream = null;
    }
  }

  /** What the stream has sent, and poll hasn't returned, comes again on the next one. */
  private void onEnd(CatamaranException error) {
    stream.channel.shutdownNow();
    stream = null;
    boolean hasExpired = error.reason().equals(CatamaranException.LOGIN_EXPIRED);
    if (!hasExpired) broker = brokers.next(broker);
    retryAt = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Brokers.backoffMs(failures));
    boolean canRetry = error.isRetriable() || JOINS_AGAIN.contains(error.reason())
        || error.outcome() == CatamaranException.Outcome.UNKNOWN;
    if (!canRetry) throw error;
    // Tokens expire regularly. That needs attention only if the next one is no better.
    if (failures++ == (hasExpired ? 1 : 0)) {
      LOG.log(System.Logger.Level.WARNING, "Group {0} reconnects: {1}", open.getGroup(), error.getMessage());
    }
  }

  /** One membership on one connection. */
  private final class Stream implements StreamObserver<ConsumeResponse> {
    final ManagedChannel channel = brokers.connect(broker);
    final StreamObserver<ConsumeRequest> requests;

    private final ArrayDeque<ConsumeResponse> inbox = new ArrayDeque<>();
    private int taken; // records of the first message that poll has returned
    private long returnedId; // the last message that poll has returned completely
    private long acknowledgedId;
    private PartitionOffset partly; // the offset behind the records of an incomplete one
    private boolean hasEnded;
    private CatamaranException error;

    Stream() {
      requests = GroupServiceGrpc.newStub(channel).consume(this);
      requests.onNext(ConsumeRequest.newBuilder().setOpen(open).build());
    }

    ConsumerRecords take(int recordsMax) {
      ConsumerRecords result = new ConsumerRecords();
      while (!inbox.isEmpty() && result.size() < recordsMax) {
        ConsumeResponse response = inbox.peekFirst();
        if (response.hasStopped()) {
          if (!result.isEmpty() || !result.gaps.isEmpty()) break;
          inbox.removeFirst();
          throw stopped(response.getStopped());
        }
        if (response.hasGap()) {
          result.gaps.add(new Gap(response.getGap()));
          returnedId = response.getGap().getMessageId();
        } else if (!takeRecords(response.getRecords(), recordsMax, result)) {
          break;
        }
        inbox.removeFirst();
      }
      return result;
    }

    /** Returns whether that were all. */
    private boolean takeRecords(ConsumeResponse.Records message, int recordsMax, ConsumerRecords result) {
      List<StoredRecord> records = message.getRecordsList();
      while (taken < records.size() && result.size() < recordsMax) {
        result.records.add(
            new ConsumerRecord(message.getTopic(), message.getPartition(), records.get(taken++)));
      }
      if (taken < records.size()) {
        StoredRecord last = records.get(taken - 1);
        partly = PartitionOffset.newBuilder()
            .setTopic(message.getTopic()).setTopicId(message.getTopicId())
            .setPartition(message.getPartition())
            .setOffset(last.getOffset() + 1).setLeaderEpoch(last.getLeaderEpoch()).build();
        return false;
      }
      taken = 0;
      partly = null;
      returnedId = message.getMessageId();
      return true;
    }

    private CatamaranException stopped(ConsumeResponse.Stopped stopped) {
      Map<String, String> metadata = new HashMap<>(stopped.getError().getMetadataMap());
      metadata.put("topic", stopped.getTopic());
      metadata.put("partition", Integer.toString(stopped.getPartition()));
      metadata.put("offset", Long.toString(stopped.getOffset()));
      return new CatamaranException(
          stopped.getError().getReason(), stopped.getError().getMessage(), metadata, null);
    }

    void acknowledge() {
      if (returnedId > acknowledgedId) {
        acknowledgedId = returnedId;
        requests.onNext(ConsumeRequest.newBuilder()
            .setAcknowledge(ConsumeRequest.Acknowledge.newBuilder().setMessageId(returnedId)).build());
      }
      if (partly != null) {
        requests.onNext(ConsumeRequest.newBuilder()
            .setCommit(ConsumeRequest.Commit.newBuilder().addOffsets(partly)).build());
        partly = null;
      }
    }

    @Override
    public void onNext(ConsumeResponse response) {
      synchronized (lock) {
        failures = 0;
        if (stream == this) brokers.answered(broker, channel);
        if (!response.hasRecords() && !response.hasGap() && !response.hasStopped()) return;
        inbox.addLast(response);
        lock.notifyAll();
      }
    }

    private void end(CatamaranException cause) {
      synchronized (lock) {
        hasEnded = true;
        error = cause;
        lock.notifyAll();
      }
    }

    @Override
    public void onError(Throwable failure) {
      end(CatamaranException.from(failure));
    }

    @Override
    public void onCompleted() {
      end(new CatamaranException(CatamaranException.OUTCOME_UNKNOWN, "The broker ended the stream."));
    }
  }
}

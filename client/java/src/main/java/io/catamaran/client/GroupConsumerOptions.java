package io.catamaran.client;

import io.catamaran.v1.IsolationLevel;
import io.catamaran.v1.OffsetReset;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Settings of a {@link GroupConsumer}. */
public final class GroupConsumerOptions {
  OffsetReset offsetReset = OffsetReset.OFFSET_RESET_EARLIEST;
  IsolationLevel isolationLevel = IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED;
  Duration sessionTimeout = Duration.ZERO;
  Duration pollIntervalMax = Duration.ofMinutes(5); // null: no limit
  Consumer<Gap> onGap; // null: a gap is an error
  String instanceId = "";
  Security security;
  String clientId = Channels.CLIENT_ID_DEFAULT;
  long topicCheckDelayMs = 2_000; // a topic that was just created might not be known to every broker yet
  LongSupplier clock = System::nanoTime; // for pollIntervalMax

  /** Where a new group starts. Default: at the first record. */
  public GroupConsumerOptions offsetReset(OffsetReset reset) {
    offsetReset = reset;
    return this;
  }

  /**
   * With ISOLATION_LEVEL_READ_UNCOMMITTED, the consumer also reads the records of open and aborted transactions.
   * Default: only committed records, so an open transaction holds back the later records of its partitions.
   */
  public GroupConsumerOptions isolationLevel(IsolationLevel level) {
    isolationLevel = level;
    return this;
  }

  /**
   * If the consumer's connection breaks, its partitions stay assigned to it for this long. 1 second to 30
   * minutes. Default: 45 seconds.
   */
  public GroupConsumerOptions sessionTimeout(Duration timeout) {
    sessionTimeout = timeout;
    return this;
  }

  /**
   * If the application doesn't call {@code poll} for this long, the consumer leaves the group, so that other members
   * get its partitions: at once, or with an {@link #instanceId} after the session timeout. The next {@code poll} joins
   * again. Time inside {@code poll} doesn't count. 1 second to 24 hours. Default: 5 minutes.
   */
  public GroupConsumerOptions pollIntervalMax(Duration interval) {
    if (interval.compareTo(Duration.ofSeconds(1)) < 0 || interval.compareTo(Duration.ofHours(24)) > 0) {
      throw new IllegalArgumentException("pollIntervalMax must be from 1 second to 24 hours, not " + interval);
    }
    pollIntervalMax = interval;
    return this;
  }

  /** The consumer keeps its partitions, also if the application hangs. */
  public GroupConsumerOptions noPollIntervalMax() {
    pollIntervalMax = null;
    return this;
  }

  /** {@code poll} calls this on its thread when records can't be read any more. Default: it throws, once. */
  public GroupConsumerOptions onGap(Consumer<Gap> handler) {
    onGap = handler;
    return this;
  }

  /**
   * A name that this member keeps when its process restarts: it then continues at once. A newer consumer with the
   * same name replaces this one, whose calls then fail with INVALID_ARGUMENT.
   */
  public GroupConsumerOptions instanceId(String id) {
    instanceId = id;
    return this;
  }

  /** TLS and the login. Default: neither. */
  public GroupConsumerOptions security(Security security) {
    this.security = security;
    return this;
  }

  /** The name of this client for the brokers' quotas. Default: {@code catamaran-java}. */
  public GroupConsumerOptions clientId(String id) {
    clientId = id;
    return this;
  }
}

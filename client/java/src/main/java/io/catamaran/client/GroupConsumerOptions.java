package io.catamaran.client;

import io.catamaran.v1.IsolationLevel;
import io.catamaran.v1.OffsetReset;
import java.time.Duration;

/** Settings of a {@link GroupConsumer}. */
public final class GroupConsumerOptions {
  OffsetReset offsetReset = OffsetReset.OFFSET_RESET_EARLIEST;
  IsolationLevel isolationLevel = IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED;
  Duration sessionTimeout = Duration.ZERO;
  String instanceId = "";
  Security security;
  String clientId = Channels.CLIENT_ID_DEFAULT;
  long topicCheckDelayMs = 2_000; // a topic that was just created might not be known to every broker yet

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

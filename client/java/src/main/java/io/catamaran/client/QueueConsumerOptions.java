package io.catamaran.client;

import java.time.Duration;
import java.util.Collection;
import java.util.List;

/** Settings of a {@link QueueConsumer} or a {@link QueueWorker}. */
public final class QueueConsumerOptions {
  static final int UNSETTLED_MAX = 10_000;

  List<String> topics = List.of();
  int maxUnsettled; // 0: the default
  long processingTimeoutMs; // 0: the broker's default
  Security security;
  String clientId = Channels.CLIENT_ID_DEFAULT;

  /** The topics to read. Default: those of the queue's setting {@code share.topics}. */
  public QueueConsumerOptions topics(Collection<String> topics) {
    this.topics = List.copyOf(topics);
    return this;
  }

  /**
   * The broker sends no more records while so many are unsettled, including those that wait for {@code poll}. 1 to
   * 10,000. Default: 1, or the concurrency of a {@link QueueWorker}.
   */
  public QueueConsumerOptions maxUnsettled(int records) {
    maxUnsettled = checkCount("maxUnsettled", records);
    return this;
  }

  /** The broker renews a record's lock for this long after it has sent the record. At most 12 hours. Default: 5 minutes. */
  public QueueConsumerOptions processingTimeout(Duration timeout) {
    processingTimeoutMs = QueueDelivery.toMillis("processing timeout", timeout);
    return this;
  }

  /** TLS and the login. Default: neither. */
  public QueueConsumerOptions security(Security security) {
    this.security = security;
    return this;
  }

  /** The name of this client for the brokers' quotas. Default: {@code catamaran-java}. */
  public QueueConsumerOptions clientId(String id) {
    clientId = id;
    return this;
  }

  static int checkCount(String name, int count) {
    if (count >= 1 && count <= UNSETTLED_MAX) return count;
    throw new IllegalArgumentException(count + " isn't a valid " + name + ": use 1 to " + UNSETTLED_MAX);
  }
}

package io.catamaran.client;

import io.catamaran.v1.Acks;
import io.catamaran.v1.Compression;
import java.time.Duration;

/** Settings of a {@link Producer}. */
public final class ProducerOptions {
  Duration deliveryTimeout = Duration.ofMinutes(2);
  long bufferBytes = 32 << 20;
  Acks acks = Acks.ACKS_ALL;
  Compression compression = Compression.COMPRESSION_UNSPECIFIED;
  boolean writesToLeaders = true;
  Security security;
  String clientId = Channels.CLIENT_ID_DEFAULT;

  /** The longest time from sending a record to its result. Default: 2 minutes. */
  public ProducerOptions deliveryTimeout(Duration timeout) {
    if (timeout.isNegative() || timeout.isZero()) {
      throw new IllegalArgumentException("deliveryTimeout must be positive");
    }
    deliveryTimeout = timeout;
    return this;
  }

  /** {@code send} waits while records without a result have this size. Default: 32 MiB. */
  public ProducerOptions bufferBytes(long bytes) {
    if (bytes <= 0) throw new IllegalArgumentException("bufferBytes must be positive");
    bufferBytes = bytes;
    return this;
  }

  /** ACKS_ALL (default) or ACKS_LEADER. */
  public ProducerOptions acks(Acks acks) {
    if (acks == Acks.ACKS_NONE) {
      throw new IllegalArgumentException("ACKS_NONE isn't supported: each record gets a result");
    }
    this.acks = acks;
    return this;
  }

  /** How the broker compresses the records. Default: not at all. */
  public ProducerOptions compression(Compression compression) {
    this.compression = compression;
    return this;
  }

  /**
   * Whether records go straight to the partition leaders whose addresses can be reached. With false, one broker
   * forwards all records of a topic, which is slower and needs fewer connections. Default: true.
   */
  public ProducerOptions writeToLeaders(boolean isOn) {
    writesToLeaders = isOn;
    return this;
  }

  /** TLS and the login. Default: neither. */
  public ProducerOptions security(Security security) {
    this.security = security;
    return this;
  }

  /** The name of this client for the brokers' quotas. Default: {@code catamaran-java}. */
  public ProducerOptions clientId(String id) {
    clientId = id;
    return this;
  }
}
